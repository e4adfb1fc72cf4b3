//! Reads the spans of a trip from Jaeger, or from another server with the same HTTP API:
//! `hexcab up` has one.

use std::{collections::HashMap, time::Duration};

use anyhow::Context as _;
use hexcab_types::Timestamp;
use http::StatusCode;
use reqwest::{Client, Url, redirect};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{api::problem::Problem, config::TracesConfig};

const TIMEOUT: Duration = Duration::from_secs(8);
/// Maximum size of a trace. Jaeger sends all attributes of all spans.
const BYTES_MAX: usize = 32 << 20;
/// Maximum number of spans in an answer. The first ones are shown.
const SPANS_MAX: usize = 2_000;

#[derive(Debug)]
pub struct Traces {
    client: Client,
    jaeger: Option<Url>,
}

/// The spans of a trip in all services.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct TraceView {
    /// The id of the trace.
    #[schemars(example = &"0af7651916cd43dd8448eb211c80319c")]
    pub trace_id: String,
    /// When the first span began, in the machines' time. The city's clock can differ in a
    /// simulation.
    pub began_at: Option<Timestamp>,
    /// The spans, the earliest first.
    pub spans: Vec<SpanView>,
    /// The number of later spans that are left out.
    pub left_out: usize,
}

/// One step in a service.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct SpanView {
    /// The id of the span.
    #[schemars(example = &"b7ad6b7169203331")]
    pub id: String,
    /// The id of the span that caused this one.
    #[schemars(example = &"00f067aa0ba902b7")]
    pub parent: Option<String>,
    /// The service.
    #[schemars(example = &"trip")]
    pub service: String,
    /// What the service did. The type of an event follows in parentheses.
    #[schemars(example = &"hexcab.trip.v1.TripService/AcceptOffer")]
    pub name: String,
    /// When it began, in microseconds after the first span.
    #[schemars(example = 4_200)]
    pub start_us: u64,
    /// How long it took, microseconds.
    #[schemars(example = 1_800)]
    pub duration_us: u64,
    /// Whether it failed.
    pub failed: bool,
}

#[derive(Deserialize)]
struct Answer {
    data: Option<Vec<Trace>>,
}

#[derive(Deserialize)]
struct Trace {
    spans: Vec<Span>,
    processes: HashMap<String, Process>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Process {
    service_name: String,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Span {
    #[serde(rename = "spanID")]
    span_id: String,
    operation_name: String,
    /// Microseconds since 1970.
    start_time: u64,
    /// Microseconds.
    duration: u64,
    #[serde(rename = "processID")]
    process_id: String,
    #[serde(default)]
    references: Vec<Reference>,
    #[serde(default)]
    tags: Vec<Tag>,
}

#[derive(Deserialize)]
struct Reference {
    #[serde(rename = "traceID")]
    trace_id: String,
    #[serde(rename = "spanID")]
    span_id: String,
}

#[derive(Deserialize)]
struct Tag {
    key: String,
    value: serde_json::Value,
}

impl Traces {
    /// Creates the client.
    ///
    /// # Errors
    /// If the address is not a URL.
    pub fn new(config: &TracesConfig) -> anyhow::Result<Self> {
        let jaeger = match config.jaeger.trim_end_matches('/') {
            "" => None,
            url => Some(Url::parse(url).with_context(|| format!("traces.jaeger {url:?}"))?),
        };
        let client = Client::builder()
            .timeout(TIMEOUT)
            .redirect(redirect::Policy::none())
            .no_proxy()
            .build()
            .context("cannot create the client for Jaeger")?;
        Ok(Self { client, jaeger })
    }

    /// The spans of a trace.
    ///
    /// # Errors
    /// 404 TRACES_OFF, 404 TRACE_NOT_FOUND, or 503 DEPENDENCY_UNAVAILABLE.
    pub async fn get(&self, trace_id: &str) -> Result<TraceView, Problem> {
        let missing = |reason, detail| Problem::new(StatusCode::NOT_FOUND, reason, detail);
        let off = "this gateway does not know where traces are: set traces.jaeger";
        let jaeger = self
            .jaeger
            .as_ref()
            .ok_or_else(|| missing("TRACES_OFF", off))?;
        let unknown = "the trace of this trip is not stored, or no longer";
        // Without an id, Jaeger would search for traces.
        if trace_id.is_empty() {
            return Err(missing("TRACE_NOT_FOUND", unknown));
        }
        let answer = self.read(jaeger, trace_id).await.map_err(|error| {
            let error = format!("{:#}", error);
            tracing::warn!(%error, "cannot read a trace from Jaeger");
            let detail = "the traces cannot be read at the moment; try again";
            Problem::new(
                StatusCode::SERVICE_UNAVAILABLE,
                "DEPENDENCY_UNAVAILABLE",
                detail,
            )
        })?;
        let traces = answer.and_then(|answer| answer.data).unwrap_or_default();
        let spans: Vec<_> = traces
            .into_iter()
            .flat_map(|trace| spans(trace, trace_id))
            .collect();
        if spans.is_empty() {
            return Err(missing("TRACE_NOT_FOUND", unknown));
        }
        Ok(view(trace_id, spans))
    }

    /// `None` if Jaeger does not know the trace.
    /// The errors do not show the address, which may contain a password.
    async fn read(&self, jaeger: &Url, trace_id: &str) -> anyhow::Result<Option<Answer>> {
        let url = format!(
            "{}/api/traces/{trace_id}",
            jaeger.as_str().trim_end_matches('/')
        );
        let sent = self.client.get(url).send().await;
        let mut response = sent.map_err(reqwest::Error::without_url)?;
        if response.status() == StatusCode::NOT_FOUND {
            return Ok(None);
        }
        response = response
            .error_for_status()
            .map_err(reqwest::Error::without_url)?;
        let mut body = Vec::new();
        while let Some(chunk) = response
            .chunk()
            .await
            .map_err(reqwest::Error::without_url)?
        {
            anyhow::ensure!(
                body.len() + chunk.len() <= BYTES_MAX,
                "the trace is too large"
            );
            body.extend_from_slice(&chunk);
        }
        Ok(Some(serde_json::from_slice(&body)?))
    }
}

/// The spans of a trace with their start since 1970.
fn spans(trace: Trace, trace_id: &str) -> Vec<SpanView> {
    let processes = trace.processes;
    let view = |span: Span| {
        // The first reference within the trace is the parent. Others are links, such as those of
        // batches.
        let parent = span
            .references
            .into_iter()
            .into_iter()
            .find(|parent| parent.trace_id == trace_id);
        let failed = span.tags.iter().any(|tag| match tag.key.as_str() {
            "error" => tag.value == true,
            "otel.status_code" => tag.value == "ERROR",
            _ => false,
        });
        let process = processes.get(&span.process_id);
        SpanView {
            id: span.span_id,
            parent: parent.map(|parent| parent.span_id),
            service: process.map_or_else(String::new, |process| process.service_name.clone()),
            name: match event_type(&span.tags) {
                Some(event) => format!("{} ({event})", span.operation_name),
                None => span.operation_name,
            },
            start_us: span.start_time,
            duration_us: span.duration,
            failed,
        }
    };
    trace.spans.into_iter().map(view).collect()
}

/// `TripRequested` for a span that sends or handles `hexcab.trip.v1.TripRequested`.
fn event_type(tags: &[Tag]) -> Option<&str> {
    let tag = tags.iter().find(|tag| tag.key == "hexcab.event")?;
    tag.value.as_str()?.rsplit('.').next()
}

fn view(trace_id: &str, mut spans: Vec<SpanView>) -> TraceView {
    spans.sort_by_key(|span| span.start_us);
    let left_out = spans.len().saturating_sub(SPANS_MAX);
    spans.truncate(SPANS_MAX);
    let began_us = spans.first().map_or(0, |span| span.start_us);
    for span in &mut spans {
        span.start_us -= began_us;
    }
    let began_at = i64::try_from(began_us).ok();
    TraceView {
        trace_id: trace_id.to_owned(),
        began_at: began_at.and_then(Timestamp::from_timestamp_micros),
        spans,
        left_out,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_trace_of_jaeger_becomes_a_list_of_spans() {
        let id = "0af7651916cd43dd8448eb211c80319c";
        let span = |span: &str, start: u64, references: serde_json::Value| {
            json!({
                "traceID": id, "spanID": span, "operationName": "process", "startTime": start, "duration": 7,
                "processID": "p1", "references": references, "logs": [], "warnings": null,
                "tags": [
                    {"key": "error", "type": "bool", "value": span == "b"},
                    {"key": "hexcab.event", "type": "string", "value": "hexcab.trip.v1.OfferMade"},
                ],
            })
        };
        let to = |trace: &str| json!([{"refType": "CHILD_OF", "traceID": trace, "spanID": "a"}]);
        let spans_json = [
            span("b", 1_700_000_000_000_050, to(id)),
            span("a", 1_700_000_000_000_000, json!([])),
            span("c", 1_700_000_000_000_060, to("another")),
        ];
        let processes = json!({"p1": {"serviceName": "gateway", "tags": []}});
        let trace =
            json!({"traceID": id, "spans": spans_json, "processes": processes, "warnings": null});
        let trace = view(id, spans(serde_json::from_value(trace).unwrap(), id));
        let seen = trace
            .spans
            .iter()
            .map(|span| {
                (
                    span.id.as_str(),
                    span.parent.as_deref(),
                    span.start_us,
                    span.failed,
                )
            })
            .collect::<Vec<_>>();
        assert_eq!(
            seen,
            [
                ("a", None, 0, false),
                ("b", Some("a"), 50, true),
                ("c", None, 60, false)
            ]
        );
        assert_eq!(trace.began_at, Timestamp::from_timestamp(1_700_000_000, 0));
        assert_eq!(trace.spans[0].service, "gateway");
        assert_eq!(trace.spans[0].name, "process (OfferMade)");
    }
}
