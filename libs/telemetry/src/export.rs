//! Exports spans, log lines and metrics in batches over OTLP.
//!
//! The process never waits for a collector. A full queue drops new items, and every loss is
//! counted:
//! - by the SDK in `otel.sdk.processor.span.processed` and `otel.sdk.processor.log.processed`, with
//!   the `error.type` `queue_full`;
//! - here in `otel.sdk.exporter.span.exported` and `otel.sdk.exporter.log.exported`, if the
//!   collector rejected them or was unavailable.
//!
//! Failed exports are not repeated. The next export of metrics contains the current values anyway.

use std::time::Duration;

use anyhow::Context as _;
use opentelemetry::KeyValue;
use opentelemetry_otlp::{
    WithExportConfig as _, WithTonicConfig, tonic_types::transport::ClientTlsConfig,
};
use opentelemetry_sdk::{
    Resource,
    error::OTelSdkResult,
    logs::{self, BatchLogProcessor, LogBatch, LogExporter, SdkLoggerProvider},
    metrics::{PeriodicReader, SdkMeterProvider},
    trace::{self, BatchSpanProcessor, SdkTracerProvider, SpanData, SpanExporter},
};

use crate::metrics::Counter;

/// Maximum number of spans or log lines that wait for export. The SDK reserves memory for all of
/// them, about 400 bytes each.
const QUEUE_MAX: usize = 8_192;
/// Interval at which spans and log lines are exported. A killed process loses at most this much.
const EXPORT_INTERVAL: Duration = Duration::from_secs(1);
const METRICS_INTERVAL: Duration = Duration::from_secs(5);
pub const EXPORT_TIMEOUT: Duration = Duration::from_secs(5);

static SPANS: Counter = Counter::new(
    "otel.sdk.exporter.span.exported",
    "{span}",
    "exported spans; with error.type those that were lost",
);
static LOG_LINES: Counter = Counter::new(
    "otel.sdk.exporter.log.exported",
    "{log_record}",
    "exported log lines; with error.type those that were lost",
);

/// By itself, the exporter trusts no certificate. A machine without any must still use plain HTTP.
fn with_tls<B: WithTonicConfig>(builder: B, endpoint: &str) -> B {
    if endpoint.to_ascii_lowercase().starts_with("https:") {
        builder.with_tls_config(ClientTlsConfig::new().with_enabled_roots())
    } else {
        builder
    }
}

macro_rules! exporter {
    ($kind:ident, $endpoint:expr, $timeout:expr) => {
        with_tls(opentelemetry_otlp::$kind::builder().with_tonic(), $endpoint)
            .with_endpoint($endpoint)
            .with_timeout($timeout)
            .build()
            .with_context(|| {
                format!(
                    "telemetry.otlp_endpoint {:?} is not a valid endpoint; write for example http://127.0.0.1:4317",
                    $endpoint
                )
            })
    };
}

/// Creates the metrics exporter. It must be the first one, because the others count their losses
/// with it.
pub fn meters(
    endpoint: &str,
    resource: &Resource,
    timeout: Duration,
) -> anyhow::Result<SdkMeterProvider> {
    let reader = PeriodicReader::builder(exporter!(MetricExporter, endpoint, timeout)?)
        .with_interval(METRICS_INTERVAL)
        .build();
    Ok(SdkMeterProvider::builder()
        .with_resource(resource.clone())
        .with_reader(reader)
        .build())
}

/// Creates the span exporter. Without an endpoint spans still have ids but are not exported.
pub fn spans(
    endpoint: Option<&str>,
    resource: &Resource,
    timeout: Duration,
) -> anyhow::Result<SdkTracerProvider> {
    let provider = SdkTracerProvider::builder().with_resource(resource.clone());
    let Some(endpoint) = endpoint else {
        return Ok(provider.build());
    };
    let exporter = exporter!(SpanExporter, endpoint, timeout)?;
    Ok(provider
        .with_span_processor(span_processor(exporter))
        .build())
}

fn span_processor(exporter: impl SpanExporter + 'static) -> BatchSpanProcessor {
    let config = trace::BatchConfigBuilder::default()
        .with_max_queue_size(QUEUE_MAX)
        .with_max_export_batch_size(QUEUE_MAX / 8)
        .with_scheduled_delay(EXPORT_INTERVAL)
        .build();
    BatchSpanProcessor::builder(Counted(exporter))
        .with_batch_config(config)
        .build()
}

pub fn lines(
    endpoint: &str,
    resource: &Resource,
    timeout: Duration,
) -> anyhow::Result<SdkLoggerProvider> {
    let config = logs::BatchConfigBuilder::default()
        .with_max_queue_size(QUEUE_MAX)
        .with_max_export_batch_size(QUEUE_MAX / 8)
        .with_scheduled_delay(EXPORT_INTERVAL)
        .build();
    let processor = BatchLogProcessor::builder(Counted(exporter!(LogExporter, endpoint, timeout)?))
        .with_batch_config(config)
        .build();
    Ok(SdkLoggerProvider::builder()
        .with_resource(resource.clone())
        .with_log_processor(processor)
        .build())
}

#[derive(Debug)]
struct Counted<E>(E);

fn count(counter: &Counter, many: usize, exported: &OTelSdkResult) {
    let why = KeyValue::new("error.type", "export_failed");
    let attributes = if exported.is_ok() { &[][..] } else { &[why] };
    counter.add(many as u64, attributes);
}

impl<E: SpanExporter> SpanExporter for Counted<E> {
    async fn export(&self, batch: Vec<SpanData>) -> OTelSdkResult {
        let many = batch.len();
        let exported = self.0.export(batch).await;
        count(&SPANS, many, &exported);
        exported
    }

    fn shutdown_with_timeout(&self, timeout: Duration) -> OTelSdkResult {
        self.0.shutdown_with_timeout(timeout)
    }

    fn force_flush(&self) -> OTelSdkResult {
        self.0.force_flush()
    }

    fn set_resource(&mut self, resource: &Resource) {
        self.0.set_resource(resource);
    }
}

impl<E: LogExporter> LogExporter for Counted<E> {
    async fn export(&self, batch: LogBatch<'_>) -> OTelSdkResult {
        let many = batch.iter().count();
        let exported = self.0.export(batch).await;
        count(&LOG_LINES, many, &exported);
        exported
    }

    fn shutdown_with_timeout(&self, timeout: Duration) -> OTelSdkResult {
        self.0.shutdown_with_timeout(timeout)
    }

    fn set_resource(&mut self, resource: &Resource) {
        self.0.set_resource(resource);
    }
}

#[cfg(test)]
mod tests {
    use std::sync::{Mutex, mpsc};

    use opentelemetry::trace::{Span as _, Tracer as _, TracerProvider as _};

    use super::*;

    /// A collector that does not answer until the test drops its end of the channel.
    #[derive(Debug)]
    struct Silent(Mutex<mpsc::Receiver<()>>);

    impl SpanExporter for Silent {
        async fn export(&self, _: Vec<SpanData>) -> OTelSdkResult {
            let _dropped = self.0.lock().unwrap().recv();
            Ok(())
        }
    }

    #[derive(Debug)]
    struct Unavailable;

    impl SpanExporter for Unavailable {
        async fn export(&self, _: Vec<SpanData>) -> OTelSdkResult {
            Err(opentelemetry_sdk::error::OTelSdkError::InternalFailure(
                "away".to_owned(),
            ))
        }
    }

    fn provider(exporter: impl SpanExporter + 'static) -> SdkTracerProvider {
        SdkTracerProvider::builder()
            .with_span_processor(span_processor(exporter))
            .build()
    }

    fn end_spans(provider: &SdkTracerProvider, many: usize) {
        let tracer = provider.tracer("test");
        (0..many).for_each(|_| tracer.start("work").end());
    }

    #[test]
    fn with_a_silent_collector_spans_are_dropped_and_counted() {
        let measured = crate::metrics::in_memory();
        let (silence, ends) = mpsc::channel();
        let provider = provider(Silent(Mutex::new(ends)));
        let (done, all_ended) = mpsc::channel();
        let own = provider.clone();
        std::thread::spawn(move || {
            end_spans(&own, QUEUE_MAX * 3);
            done.send(())
        });
        let ended = all_ended.recv_timeout(Duration::from_secs(300));
        assert!(ended.is_ok(), "ending a span must not block");
        let full = [KeyValue::new("error.type", "queue_full")];
        let dropped = measured.value("otel.sdk.processor.span.processed", &full);
        // The batch that is being exported is no longer in the queue.
        let least = QUEUE_MAX * 2 - QUEUE_MAX / 8;
        assert!(dropped >= least as f64, "{dropped} of {least}");
        drop(silence);
    }

    #[tokio::test]
    async fn spans_lost_by_an_unavailable_collector_are_counted() {
        let measured = crate::metrics::in_memory();
        let provider = provider(Unavailable);
        end_spans(&provider, 10);
        let attributes = [KeyValue::new("error.type", "export_failed")];
        let lost = || measured.value("otel.sdk.exporter.span.exported", &attributes);
        hexcab_testkit::eventually(|| async { (lost() == 10.0).then_some(()) }).await;
    }
}
