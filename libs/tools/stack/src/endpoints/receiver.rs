//! Receives the services' spans, metrics and log lines (OTLP over gRPC), and forwards them to a
//! collector if one is configured.
//!
//! Invariants: services always get an immediate response. Data that a slow or missing collector
//! does not accept in time is dropped and counted.

use std::{
    net::SocketAddr,
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicU64, Ordering},
    },
    time::Duration,
};

use anyhow::Context as _;
use hexcab_chassis::Tasks;
use hexcab_verify::trace_index::{SpanRecord, TraceIndex};
use opentelemetry_proto::tonic::{
    collector::{
        logs::v1::{
            ExportLogsServiceRequest, ExportLogsServiceResponse,
            logs_service_client::LogsServiceClient,
            logs_service_server::{LogsService, LogsServiceServer},
        },
        metrics::v1::{
            ExportMetricsServiceRequest, metrics_service_client::MetricsServiceClient,
            metrics_service_server::MetricsServiceServer,
        },
        trace::v1::{
            ExportTraceServiceRequest, ExportTraceServiceResponse,
            trace_service_client::TraceServiceClient,
            trace_service_server::{TraceService, TraceServiceServer},
        },
    },
    common::v1::{KeyValue, any_value::Value},
    trace::v1::{ResourceSpans, Span},
};
use parking_lot::Mutex;
use tokio::sync::mpsc;
use tonic::{
    Request, Response, Status,
    service::Routes,
    transport::{Channel, Endpoint},
};

use super::{access::Access, metrics::MetricStore, spans::SpanStore};

/// The largest request size.
const MAX_MESSAGE_BYTES: usize = 16 << 20;
/// The number of batches that can wait for the collector.
const FORWARD_QUEUE_LENGTH: usize = 256;
/// The timeout for sending one batch to the collector.
const FORWARD_TIMEOUT: Duration = Duration::from_secs(5);

/// Receives telemetry. Clones share the stored data.
#[derive(Debug, Clone)]
pub struct Receiver {
    trace_index: Arc<Mutex<TraceIndex>>,
    spans: Arc<Mutex<SpanStore>>,
    metrics: MetricStore,
    forward: Option<mpsc::Sender<ExportTraceServiceRequest>>,
    lines: Option<mpsc::Sender<ExportLogsServiceRequest>>,
    dropped: Arc<AtomicU64>,
}

impl Receiver {
    /// Listens on loopback. `collector` is the URL of a collector that also receives all data.
    ///
    /// # Errors
    /// Fails when the port is in use, or when the collector's URL is not valid.
    pub async fn start(
        port: u16,
        collector: Option<&str>,
        index: TraceIndex,
        access: &Access,
        tasks: &Tasks,
    ) -> anyhow::Result<Self> {
        let address = SocketAddr::from(([127, 0, 0, 1], port));
        let listener = tokio::net::TcpListener::bind(address)
            .await
            .with_context(|| format!("cannot listen on {address}"))?;
        let collector = collector
            .map(|url| Collector::new(url, tasks))
            .transpose()?;
        let receiver = Self {
            trace_index: Arc::new(Mutex::new(index)),
            spans: Arc::default(),
            metrics: MetricStore::new(collector.as_ref().map(Collector::metrics)),
            forward: collector.as_ref().map(Collector::spans),
            lines: collector.as_ref().map(Collector::lines),
            dropped: Arc::default(),
        };
        let spans =
            TraceServiceServer::new(receiver.clone()).max_decoding_message_size(MAX_MESSAGE_BYTES);
        let lines =
            LogsServiceServer::new(receiver.clone()).max_decoding_message_size(MAX_MESSAGE_BYTES);
        let metrics = MetricsServiceServer::new(receiver.metrics.clone())
            .max_decoding_message_size(MAX_MESSAGE_BYTES);
        let routes = Routes::new(spans).add_service(lines).add_service(metrics);
        let guarded = Routes::from(access.guard(routes.into_axum_router()));
        let stop = tasks.shutdown();
        let incoming = futures::stream::unfold(listener, |listener| async move {
            let (connection, _) = hexcab_chassis::accept(&listener).await;
            Some((connection.set_nodelay(true).map(|()| connection), listener))
        });
        tasks.spawn("receiver", async move {
            tonic::transport::Server::builder()
                .add_routes(guarded)
                .serve_with_incoming_shutdown(incoming, stop.cancelled_owned())
                .await
                .context("cannot receive spans, metrics and log lines")
        });
        Ok(receiver)
    }

    /// Returns the traces that were received so far.
    pub fn trace_index(&self) -> Arc<Mutex<TraceIndex>> {
        self.trace_index.clone()
    }

    pub fn spans(&self) -> &Mutex<SpanStore> {
        &self.spans
    }

    pub fn metrics(&self) -> &MetricStore {
        &self.metrics
    }

    /// Returns the number of span batches that the collector did not accept.
    pub fn dropped(&self) -> u64 {
        self.dropped.load(Ordering::Relaxed)
    }
}

#[tonic::async_trait]
impl TraceService for Receiver {
    async fn export(
        &self,
        request: Request<ExportTraceServiceRequest>,
    ) -> Result<Response<ExportTraceServiceResponse>, Status> {
        let batch = request.into_inner();
        {
            let mut trace_index = self.trace_index.lock();
            let mut store = self.spans.lock();
            batch
                .resource_spans
                .iter()
                .for_each(|spans| record(&mut trace_index, &mut store, spans));
        }
        if let Some(forward) = &self.forward
            && forward.try_send(batch).is_err()
        {
            self.dropped.fetch_add(1, Ordering::Relaxed);
        }
        Ok(Response::new(ExportTraceServiceResponse::default()))
    }
}

#[tonic::async_trait]
impl LogsService for Receiver {
    async fn export(
        &self,
        request: Request<ExportLogsServiceRequest>,
    ) -> Result<Response<ExportLogsServiceResponse>, Status> {
        if let Some(lines) = &self.lines {
            // If the queue is full, the lines are dropped. They are also in the services' log
            // files.
            let _result = lines.try_send(request.into_inner());
        }
        Ok(Response::new(ExportLogsServiceResponse::default()))
    }
}

/// The collector that receives a copy of all data.
struct Collector<'a> {
    url: &'a str,
    channel: Channel,
    tasks: &'a Tasks,
}

impl<'a> Collector<'a> {
    fn new(url: &'a str, tasks: &'a Tasks) -> anyhow::Result<Self> {
        let endpoint = Endpoint::new(url.to_owned()).with_context(|| format!("--otlp {url}"))?;
        let channel = endpoint.timeout(FORWARD_TIMEOUT).connect_lazy();
        Ok(Self {
            url,
            channel,
            tasks,
        })
    }

    fn spans(&self) -> mpsc::Sender<ExportTraceServiceRequest> {
        let client = TraceServiceClient::new(self.channel.clone());
        let url = self.url.to_owned();
        let warned = Arc::new(AtomicBool::new(false));
        self.forward("forward.spans", move |batch| {
            let mut client = client.clone();
            let url = url.clone();
            let warned = warned.clone();
            async move {
                let sent = client.export(batch).await.map(drop);
                if let Err(status) = &sent
                    && !warned.swap(true, Ordering::Relaxed)
                {
                    crate::terminal::warn(format_args!(
                        "the collector at {url} does not accept spans: {}",
                        status.message()
                    ));
                }
                sent
            }
        })
    }

    // A failure is reported only for spans. Lost metrics are replaced by the next batch, and log
    // lines are also in files.

    fn metrics(&self) -> mpsc::Sender<ExportMetricsServiceRequest> {
        let client = MetricsServiceClient::new(self.channel.clone());
        self.forward("forward.metrics", move |batch| {
            let mut client = client.clone();
            async move { client.export(batch).await.map(drop) }
        })
    }

    fn lines(&self) -> mpsc::Sender<ExportLogsServiceRequest> {
        let client = LogsServiceClient::new(self.channel.clone());
        self.forward("forward.lines", move |batch| {
            let mut client = client.clone();
            async move { client.export(batch).await.map(drop) }
        })
    }

    /// Creates a queue whose batches are sent one after another. At shutdown the waiting batches
    /// are still sent.
    fn forward<T, Sent>(
        &self,
        name: &'static str,
        mut send: impl FnMut(T) -> Sent + Send + 'static,
    ) -> mpsc::Sender<T>
    where
        T: Send + 'static,
        Sent: Future<Output = Result<(), Status>> + Send,
    {
        let (sender, mut queue) = mpsc::channel(FORWARD_QUEUE_LENGTH);
        let stop = self.tasks.shutdown();
        self.tasks.spawn(name, async move {
            loop {
                let batch = tokio::select! {
                    batch = queue.recv() => batch,
                    () = stop.cancelled() => queue.try_recv().ok(),
                };
                let Some(batch) = batch else { return Ok(()) };
                let _result = send(batch).await;
            }
        });
        sender
    }
}

fn record(trace_index: &mut TraceIndex, store: &mut SpanStore, spans: &ResourceSpans) {
    let attributes = spans
        .resource
        .as_ref()
        .map_or(&[][..], |resource| &resource.attributes);
    let service: Arc<str> = text(attributes, "service.name").unwrap_or("unknown").into();
    for span in spans.scope_spans.iter().flat_map(|scope| &scope.spans) {
        let (Some(trace), Some(id)) = (trace_id(&span.trace_id), span_id(&span.span_id)) else {
            continue;
        };
        let parent = span_id(&span.parent_span_id);
        trace_index.record(&SpanRecord {
            trace,
            span: id,
            parent,
            service: &service,
            trip: text(&span.attributes, "hexcab.trip.id"),
            quote: parent.is_none() && is_quote(span),
        });
        store.record(trace, (id, parent), &service, span);
    }
}

fn is_quote(span: &Span) -> bool {
    span.name == "POST /v1/quotes"
        || (text(&span.attributes, "http.route") == Some("/v1/quotes")
            && text(&span.attributes, "http.request.method") == Some("POST"))
}

fn text<'a>(attributes: &'a [KeyValue], key: &str) -> Option<&'a str> {
    let value = attributes
        .iter()
        .find(|attribute| attribute.key == key)?
        .value
        .as_ref()?;
    if let Some(Value::StringValue(text)) = &value.value {
        Some(text)
    } else {
        None
    }
}

fn trace_id(bytes: &[u8]) -> Option<u128> {
    bytes
        .try_into()
        .ok()
        .map(u128::from_be_bytes)
        .filter(|id| *id != 0)
}

fn span_id(bytes: &[u8]) -> Option<u64> {
    bytes
        .try_into()
        .ok()
        .map(u64::from_be_bytes)
        .filter(|id| *id != 0)
}

#[cfg(test)]
mod tests {
    use tokio::{io::AsyncReadExt as _, net::TcpListener};

    use super::*;

    #[tokio::test]
    async fn a_receiver_with_a_token_refuses_other_senders() {
        let mut ports = crate::ports::Ports::default();
        let port = ports.take(None).unwrap();
        let tasks = Tasks::new();
        let access = Access::Token("right".to_owned());
        Receiver::start(port, None, TraceIndex::default(), &access, &tasks)
            .await
            .unwrap();
        let endpoint = Endpoint::new(crate::services::url(port)).unwrap();
        let mut client = TraceServiceClient::new(endpoint.connect_lazy());
        for (token, is_accepted) in [(None, false), (Some("wrong"), false), (Some("right"), true)] {
            let mut request = Request::new(ExportTraceServiceRequest::default());
            if let Some(token) = token {
                let header = format!("Bearer {token}").parse().unwrap();
                request.metadata_mut().insert("authorization", header);
            }
            let response = client.export(request).await;
            assert_eq!(response.is_ok(), is_accepted, "{token:?}: {response:?}");
        }
    }

    #[tokio::test]
    async fn an_https_collector_gets_no_clear_text() {
        const TLS_HANDSHAKE: u8 = 22;
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("https://{}", listener.local_addr().unwrap());
        let tasks = Tasks::new();
        let spans = Collector::new(&url, &tasks).unwrap().spans();

        spans
            .send(ExportTraceServiceRequest::default())
            .await
            .unwrap();

        let (mut connection, _) = listener.accept().await.unwrap();
        assert_eq!(connection.read_u8().await.unwrap(), TLS_HANDSHAKE);
    }
}
