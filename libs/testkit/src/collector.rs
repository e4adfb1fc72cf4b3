//! An OTLP collector for tests. It stores all spans and log lines, and the names of all metrics.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use opentelemetry_proto::tonic::{
    collector::{
        logs::v1::{
            ExportLogsServiceRequest, ExportLogsServiceResponse,
            logs_service_server::{LogsService, LogsServiceServer},
        },
        metrics::v1::{
            ExportMetricsServiceRequest, ExportMetricsServiceResponse,
            metrics_service_server::{MetricsService, MetricsServiceServer},
        },
        trace::v1::{
            ExportTraceServiceRequest, ExportTraceServiceResponse,
            trace_service_server::{TraceService, TraceServiceServer},
        },
    },
    common::v1::{AnyValue, KeyValue, any_value},
    resource::v1::Resource,
    trace::v1::{span::SpanKind, status::StatusCode},
};
use parking_lot::Mutex;
use tonic::{Request, Response, Status, transport::server::TcpIncoming};

#[derive(Debug, Clone)]
pub struct Span {
    pub service: String,
    pub name: String,
    /// Server, client, producer, consumer or internal.
    pub kind: SpanKind,
    pub id: String,
    /// The id of the parent span in hexadecimal; empty for a root span.
    pub parent: String,
    pub links: Vec<String>,
    /// The text attributes. Like in Jaeger, a failed span has the attribute `otel.status_code` with
    /// the value `ERROR`. The name of an integer ends with `:int`.
    pub attributes: BTreeMap<String, String>,
}

type Traces = Arc<Mutex<BTreeMap<String, Vec<Span>>>>;
/// Pairs of service and metric name.
type MetricNames = Arc<Mutex<BTreeSet<(String, String)>>>;
/// The received log lines, without duplicates.
type LogLines = Arc<Mutex<BTreeSet<LogLine>>>;

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct LogLine {
    pub service: String,
    /// The id of its trace in hexadecimal; empty if it has none.
    pub trace: String,
    pub text: String,
}

#[derive(Debug, Clone)]
pub struct Collector {
    traces: Traces,
    metric_names: MetricNames,
    log_lines: LogLines,
    url: String,
}

impl Collector {
    pub async fn start() -> Self {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0")
            .await
            .expect("bind a free port");
        let url = format!(
            "http://{}",
            listener.local_addr().expect("the port is bound")
        );
        let collector = Self {
            traces: Traces::default(),
            metric_names: MetricNames::default(),
            log_lines: LogLines::default(),
            url,
        };
        let max = 64 << 20;
        let spans = TraceServiceServer::new(collector.clone()).max_decoding_message_size(max);
        let metric_names =
            MetricsServiceServer::new(collector.clone()).max_decoding_message_size(max);
        let log_lines = LogsServiceServer::new(collector.clone()).max_decoding_message_size(max);
        let incoming = TcpIncoming::from(listener);
        let serving = tonic::transport::Server::builder()
            .add_service(spans)
            .add_service(metric_names)
            .add_service(log_lines)
            .serve_with_incoming(incoming);
        #[expect(clippy::disallowed_methods, reason = "a test's own task")]
        tokio::spawn(serving);
        collector
    }

    /// The metrics received so far, as pairs of service and metric name.
    pub fn metric_names(&self) -> BTreeSet<(String, String)> {
        self.metric_names.lock().clone()
    }

    /// The log lines received so far, without duplicates.
    pub fn log_lines(&self) -> BTreeSet<LogLine> {
        self.log_lines.lock().clone()
    }

    /// The spans of a trace received so far.
    pub fn trace(&self, id: &str) -> Vec<Span> {
        self.traces.lock().get(id).cloned().unwrap_or_default()
    }

    /// The traces that contain a matching span, with their ids.
    pub fn traces_with(&self, matches: impl Fn(&Span) -> bool) -> Vec<(String, Vec<Span>)> {
        let traces = self.traces.lock();
        let found = traces
            .iter()
            .filter(|(_, spans)| spans.iter().any(&matches));
        found
            .map(|(id, spans)| (id.clone(), spans.clone()))
            .collect()
    }

    /// The endpoint for OTLP clients.
    pub fn url(&self) -> String {
        self.url.clone()
    }
}

#[tonic::async_trait]
impl TraceService for Collector {
    async fn export(
        &self,
        request: Request<ExportTraceServiceRequest>,
    ) -> Result<Response<ExportTraceServiceResponse>, Status> {
        let mut traces = self.traces.lock();
        for resource in request.into_inner().resource_spans {
            let service = service(resource.resource);
            for span in resource
                .scope_spans
                .into_iter()
                .flat_map(|scope| scope.spans)
            {
                let is_error = span
                    .status
                    .as_ref()
                    .is_some_and(|status| status.code() == StatusCode::Error);
                let mut attributes = text_attributes(span.attributes.clone());
                if is_error {
                    attributes.insert("otel.status_code".to_owned(), "ERROR".to_owned());
                }
                traces.entry(hex(&span.trace_id)).or_default().push(Span {
                    service: service.clone(),
                    kind: span.kind(),
                    id: hex(&span.span_id),
                    parent: hex(&span.parent_span_id),
                    links: span.links.iter().map(|link| hex(&link.span_id)).collect(),
                    name: span.name,
                    attributes,
                });
            }
        }
        Ok(Response::new(ExportTraceServiceResponse {
            partial_success: None,
        }))
    }
}

#[tonic::async_trait]
impl MetricsService for Collector {
    async fn export(
        &self,
        request: Request<ExportMetricsServiceRequest>,
    ) -> Result<Response<ExportMetricsServiceResponse>, Status> {
        let mut metric_names = self.metric_names.lock();
        for resource in request.into_inner().resource_metrics {
            let service = service(resource.resource);
            let metrics = resource
                .scope_metrics
                .into_iter()
                .flat_map(|scope| scope.metrics);
            metric_names.extend(metrics.map(|metric| (service.clone(), metric.name)));
        }
        Ok(Response::new(ExportMetricsServiceResponse::default()))
    }
}

#[tonic::async_trait]
impl LogsService for Collector {
    async fn export(
        &self,
        request: Request<ExportLogsServiceRequest>,
    ) -> Result<Response<ExportLogsServiceResponse>, Status> {
        let mut log_lines = self.log_lines.lock();
        for resource in request.into_inner().resource_logs {
            let service = service(resource.resource);
            let records = resource
                .scope_logs
                .into_iter()
                .flat_map(|scope| scope.log_records);
            log_lines.extend(records.map(|record| LogLine {
                service: service.clone(),
                trace: hex(&record.trace_id),
                text: record.body.and_then(text).unwrap_or_default(),
            }));
        }
        Ok(Response::new(ExportLogsServiceResponse::default()))
    }
}

fn service(resource: Option<Resource>) -> String {
    let attributes = resource.map(|resource| text_attributes(resource.attributes));
    attributes
        .and_then(|mut attributes| attributes.remove("service.name"))
        .unwrap_or_default()
}

fn text_attributes(all: Vec<KeyValue>) -> BTreeMap<String, String> {
    all.into_iter()
        .filter_map(|pair| match pair.value? {
            AnyValue {
                value: Some(any_value::Value::IntValue(number)),
            } => Some((format!("{}:int", pair.key), number.to_string())),
            value => Some((pair.key, text(value)?)),
        })
        .collect()
}

fn text(value: AnyValue) -> Option<String> {
    if let any_value::Value::StringValue(text) = value.value? {
        Some(text)
    } else {
        None
    }
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}
