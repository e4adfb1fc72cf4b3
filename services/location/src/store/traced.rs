//! The spans of CQL requests, by OpenTelemetry's conventions for databases.
//!
//! A read has a span if its caller has one. Nobody waits for a write, so writes are sampled, each in
//! a trace of its own.

#![expect(clippy::result_large_err, reason = "the driver defines the error")]

use std::time::Duration;

use parking_lot::Mutex;
use scylla::{
    errors::ExecutionError, response::query_result::QueryResult,
    statement::prepared::PreparedStatement,
};
use tokio::time::Instant;
use tracing::{Span, field::Empty};

/// Time between two traced writes to a table.
const WRITE_SAMPLE_INTERVAL: Duration = Duration::from_secs(60);

type Response = Result<QueryResult, ExecutionError>;

pub(super) async fn read(
    statement: &PreparedStatement,
    request: impl Future<Output = Response>,
) -> Response {
    let span = (!Span::current().is_none()).then(|| span("SELECT", statement));
    finish(span, request.await)
}

/// Chooses the writes of one statement that are traced.
#[derive(Default)]
pub(super) struct WriteSampler {
    last: Mutex<Option<Instant>>,
}

impl WriteSampler {
    pub(super) async fn write(
        &self,
        operation: &str,
        statement: &PreparedStatement,
        request: impl Future<Output = Response>,
    ) -> Response {
        let span = self.is_due().then(|| span(operation, statement));
        finish(span, request.await)
    }

    fn is_due(&self) -> bool {
        let mut last = self.last.lock();
        let is_due = last.is_none_or(|last| last.elapsed() >= WRITE_SAMPLE_INTERVAL);
        if is_due {
            *last = Some(Instant::now());
        }
        is_due
    }
}

fn span(operation: &str, statement: &PreparedStatement) -> Span {
    let table = statement.get_table_name().unwrap_or_default();
    tracing::info_span!(
        "db.request",
        otel.name = format!("{operation} {table}"),
        otel.kind = "client",
        // The conventions have no name for ScyllaDB, which speaks the same protocol.
        db.system.name = "cassandra",
        db.namespace = statement.get_keyspace_name(),
        db.collection.name = table,
        db.operation.name = operation,
        db.query.text = statement.get_statement(),
        server.address = Empty,
        server.port = Empty,
    )
}

fn finish(span: Option<Span>, response: Response) -> Response {
    let Some(span) = span else { return response };
    match &response {
        Ok(result) => {
            let node = result.request_coordinator().connection_address();
            span.record("server.address", node.ip().to_string());
            span.record("server.port", i64::from(node.port()));
        }
        Err(ExecutionError::RequestTimeout(_)) => {
            hexcab_telemetry::record_failure(&span, "TIMEOUT")
        }
        Err(_) => hexcab_telemetry::record_failure(&span, "_OTHER"),
    }
    response
}
