//! Traces, metrics and logs of a process.
//!
//! - [`init`] installs everything. Call it once per process, inside the Tokio runtime: a batch
//!   exporter that is created outside of it silently loses every span.
//! - `context` reads and writes trace contexts as text.
//! - [`metrics`] has counters, gauges and histograms; [`process`] measures the process itself.
//! - `export` sends everything in batches over OTLP.
//! - `log` formats log lines: text on a terminal, JSON with trace ids elsewhere. `repeats` counts
//!   repeated warnings instead of writing each.

mod context;
mod export;
mod log;
pub mod metrics;
pub mod process;
mod repeats;

use std::time::Duration;

use anyhow::Context as _;
use opentelemetry::trace::TracerProvider as _;
use opentelemetry_appender_tracing::layer::OpenTelemetryTracingBridge;
use opentelemetry_sdk::{
    Resource, logs::SdkLoggerProvider, metrics::SdkMeterProvider, trace::SdkTracerProvider,
};
use serde::{Deserialize, Serialize};
use tracing_subscriber::{
    EnvFilter, Layer as _,
    filter::{FilterExt as _, LevelFilter, Targets},
    layer::SubscriberExt as _,
    util::SubscriberInitExt as _,
};

pub use context::{
    add_link, annotate, current_traceparent, record_failure, set_parent, trace_id, traceparent_of,
};
pub use log::{LogFormat, with_causes};
use repeats::Repeats;

/// Filter directives for the libraries that export log lines. Their own lines go only to stderr.
const EXPORTER_TARGETS: [&str; 5] = [
    "h2=off",
    "hyper=off",
    "tower=off",
    "tonic=off",
    "opentelemetry=off",
];

/// What is recorded, and where it is sent.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct TelemetryConfig {
    /// OTLP gRPC endpoint, such as `http://127.0.0.1:4317`. Without one, no spans and metrics are
    /// exported.
    pub otlp_endpoint: Option<String>,
    /// Whether log lines are also sent to the endpoint. They are always written to stderr.
    pub otlp_logs: bool,
    /// The log filter, in the syntax of `tracing`.
    pub log: String,
    /// `auto`, `text` or `json`. `auto` is text on a terminal and JSON elsewhere.
    pub log_format: LogFormat,
    /// Time limit of one export. Not a configuration key, because only tests change it.
    #[serde(skip)]
    pub export_timeout: Duration,
}

impl Default for TelemetryConfig {
    fn default() -> Self {
        Self {
            otlp_endpoint: None,
            otlp_logs: true,
            log: "info".to_owned(),
            log_format: LogFormat::Auto,
            export_timeout: export::EXPORT_TIMEOUT,
        }
    }
}

/// The telemetry of the process. [`Telemetry::shutdown`] exports what is still buffered.
#[must_use = "without a call of `shutdown` the last spans are lost"]
#[derive(Debug)]
pub struct Telemetry {
    provider: SdkTracerProvider,
    meters: Option<SdkMeterProvider>,
    lines: Option<SdkLoggerProvider>,
    repeats: Repeats,
    export_timeout: Duration,
}

/// Installs telemetry for the process. Call it once, inside the Tokio runtime.
///
/// # Errors
/// If the log filter or the endpoint is invalid, or telemetry is already installed.
pub fn init(service: &'static str, config: &TelemetryConfig) -> anyhow::Result<Telemetry> {
    let resource = Resource::builder()
        .with_service_name(service)
        .with_attribute(opentelemetry::KeyValue::new("service.namespace", "hexcab"))
        .with_attribute(opentelemetry::KeyValue::new(
            "service.version",
            env!("CARGO_PKG_VERSION"),
        ))
        // Identifies the replica and its current run. Without it the metrics of replicas would
        // overwrite each other.
        .with_attribute(opentelemetry::KeyValue::new(
            "service.instance.id",
            uuid::Uuid::new_v4().to_string(),
        ))
        .build();
    let endpoint = config.otlp_endpoint.as_deref();
    let timeout = config.export_timeout;
    let meters = endpoint
        .map(|to| export::meters(to, &resource, timeout))
        .transpose()?;
    if let Some(meters) = &meters {
        metrics::install(meters.clone());
        process::observe(meters);
    }
    let provider = export::spans(endpoint, &resource, timeout)?;
    let lines = endpoint
        .filter(|_| config.otlp_logs)
        .map(|to| export::lines(to, &resource, timeout))
        .transpose()?;

    let filter = EnvFilter::try_new(&config.log).with_context(|| {
        format!(
            "telemetry.log {:?} is not a valid log filter; write for example info,hexcab_bus=debug",
            config.log
        )
    })?;
    // Spans do not depend on the log level, so that a quiet log does not break a trace.
    let spans = Targets::new().with_default(LevelFilter::INFO).with_targets(
        ["h2", "hyper", "tower", "tonic", "opentelemetry", "sqlx"]
            .map(|library| (library, LevelFilter::OFF)),
    );
    let max_level = filter.max_level_hint();
    let repeats = Repeats::new(max_level);
    tracing_subscriber::registry()
        .with(
            tracing_opentelemetry::layer()
                .with_tracer(provider.tracer("hexcab"))
                .with_threads(false)
                .with_location(false)
                .with_target(false)
                .with_tracked_inactivity(false)
                .with_filter(spans),
        )
        .with(log::layer(config.log_format).with_filter(filter.clone().and(repeats.clone())))
        .with(lines.as_ref().map(|lines| {
            // Exporting the exporter's own log lines would create more of them.
            let filter = EXPORTER_TARGETS.iter().fold(filter, |filter, line| {
                filter.add_directive(line.parse().expect("a constant, valid directive"))
            });
            OpenTelemetryTracingBridge::new(lines).with_filter(filter.and(Repeats::new(max_level)))
        }))
        .try_init()
        .context("cannot install telemetry")?;
    #[expect(
        clippy::disallowed_methods,
        reason = "it lasts as long as the process, and cannot fail"
    )]
    tokio::spawn(repeats.clone().summarize_forever());
    Ok(Telemetry {
        repeats,
        provider,
        meters,
        lines,
        export_timeout: timeout,
    })
}

impl Telemetry {
    /// Exports what is buffered, and stops.
    pub async fn shutdown(self) {
        let Self {
            provider,
            meters,
            lines,
            repeats,
            export_timeout: timeout,
        } = self;
        repeats.summarize();
        // The SDK blocks its thread until the last export has finished.
        let flushed = tokio::task::spawn_blocking(move || {
            if let Some(meters) = meters {
                // A failure is acceptable, because the next process reports current values again.
                let _ = meters.shutdown_with_timeout(timeout);
            }
            if let Some(lines) = lines {
                // A failure is acceptable, because the lines were also written to stderr.
                let _ = lines.shutdown_with_timeout(timeout);
            }
            provider.shutdown_with_timeout(timeout)
        })
        .await;
        if let Ok(Err(error)) = flushed {
            tracing::warn!(%error, "cannot export the last spans; they are lost");
        }
    }
}
