//! Counters, gauges and histograms, exported over OTLP.
//!
//! An instrument is a static beside the code that uses it. It is created on first use after
//! [`super::init`], because the SDK returns instruments without effect before that. Without an
//! exporter, recording costs almost nothing. docs/reference/metrics.md lists all metrics.

use std::sync::{
    Mutex, OnceLock,
    atomic::{AtomicBool, Ordering},
};

pub use opentelemetry::KeyValue;
use opentelemetry::{global, metrics as otel};
use opentelemetry_sdk::metrics::{
    InMemoryMetricExporter, PeriodicReader, SdkMeterProvider,
    data::{AggregatedMetrics, MetricData},
};

/// Whether a meter provider is installed. Instruments that are created earlier would never record
/// anything.
static INSTALLED: AtomicBool = AtomicBool::new(false);

/// Installs the meter provider of the process. Later calls have no effect.
pub(crate) fn install(provider: SdkMeterProvider) {
    if !INSTALLED.load(Ordering::Acquire) {
        global::set_meter_provider(provider);
        INSTALLED.store(true, Ordering::Release);
    }
}

/// Histogram boundaries in seconds: from a fast call to a rider's waiting time.
const BOUNDARIES: [f64; 17] = [
    0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1.0, 2.0, 5.0, 10.0, 30.0, 60.0, 300.0,
    900.0,
];

/// Whether metrics are exported. Check this first if the attributes are expensive to compute.
pub fn are_exported() -> bool {
    INSTALLED.load(Ordering::Acquire)
}

fn meter() -> Option<otel::Meter> {
    are_exported().then(|| global::meter("hexcab"))
}

macro_rules! instrument {
    ($(#[$doc:meta])* $name:ident, $inner:ty, $value:ty, $builder:ident $(.$with:ident($bounds:expr))?, $verb:ident, $(#[$verb_doc:meta])*) => {
        $(#[$doc])*
        pub struct $name {
            name: &'static str,
            unit: &'static str,
            description: &'static str,
            inner: OnceLock<$inner>,
        }

        impl $name {
            /// Creates an instrument from its name (`hexcab.…`), its unit (UCUM: `s`, `By`,
            /// `{retry}`) and a description.
            pub const fn new(
                name: &'static str,
                unit: &'static str,
                description: &'static str,
            ) -> Self {
                Self { name, unit, description, inner: OnceLock::new() }
            }

            $(#[$verb_doc])*
            pub fn $verb(&self, value: $value, attributes: &[KeyValue]) {
                let inner = match self.inner.get() {
                    Some(inner) => inner,
                    None => {
                        let Some(meter) = meter() else { return };
                        self.inner.get_or_init(|| {
                            meter
                                .$builder(self.name)
                                .with_unit(self.unit)
                                .with_description(self.description)
                                $(.$with($bounds))?
                                .build()
                        })
                    }
                };
                inner_call!($verb, inner, value, attributes);
            }
        }
    };
}

macro_rules! inner_call {
    (add, $inner:ident, $value:ident, $attributes:ident) => {
        $inner.add($value, $attributes)
    };
    ($verb:ident, $inner:ident, $value:ident, $attributes:ident) => {
        $inner.record($value, $attributes)
    };
}

instrument!(
    /// A value that only increases.
    Counter, otel::Counter<u64>, u64, u64_counter, add,
    /// Adds to the value.
);
instrument!(
    /// A current value.
    Gauge, otel::Gauge<f64>, f64, f64_gauge, set,
    /// Sets the value.
);
instrument!(
    /// A distribution of values, such as latencies.
    Histogram, otel::Histogram<f64>, f64, f64_histogram.with_boundaries(BOUNDARIES.to_vec()), record,
    /// Records one value.
);

/// The metrics of this process in memory, for tests.
///
/// A process has one meter provider, so all tests of a binary share it. Compare differences, or use
/// attributes that belong to one test.
#[derive(Debug, Clone)]
pub struct InMemoryMetrics {
    exporter: InMemoryMetricExporter,
    provider: SdkMeterProvider,
}

/// Keeps the metrics of this process in memory. Call it before the first use of an instrument.
/// Every call returns the same metrics.
pub fn in_memory() -> InMemoryMetrics {
    static METRICS: OnceLock<InMemoryMetrics> = OnceLock::new();
    METRICS
        .get_or_init(|| {
            let exporter = InMemoryMetricExporter::default();
            let provider = SdkMeterProvider::builder()
                .with_reader(PeriodicReader::builder(exporter.clone()).build())
                .build();
            install(provider.clone());
            InMemoryMetrics { exporter, provider }
        })
        .clone()
}

impl InMemoryMetrics {
    /// The current value of a counter or gauge, summed over the series with at least these
    /// attributes, or 0 if there is none. For a histogram it is the number of recorded values.
    pub fn value(&self, name: &str, attributes: &[KeyValue]) -> f64 {
        // The exporter keeps every export. Without the reset, each call of a test that waits for a
        // value would take longer than the previous one.
        static ONE_AT_A_TIME: Mutex<()> = Mutex::new(());
        let _guard = ONE_AT_A_TIME.lock();
        self.exporter.reset();
        let _ = self.provider.force_flush();
        let exported = self.exporter.get_finished_metrics().unwrap_or_default();
        exported
            .iter()
            .rev()
            .flat_map(|resource| resource.scope_metrics())
            .flat_map(|scope| scope.metrics())
            .find(|metric| metric.name() == name)
            .map_or(0.0, |metric| sum(metric.data(), attributes))
    }
}

fn sum(data: &AggregatedMetrics, wanted: &[KeyValue]) -> f64 {
    match data {
        AggregatedMetrics::F64(data) => sum_of(data, wanted, |value| value),
        AggregatedMetrics::U64(data) => sum_of(data, wanted, |value| value as f64),
        AggregatedMetrics::I64(data) => sum_of(data, wanted, |value| value as f64),
    }
}

fn sum_of<T: Copy>(data: &MetricData<T>, wanted: &[KeyValue], read: impl Fn(T) -> f64) -> f64 {
    let fits = |mut has: Box<dyn Iterator<Item = &KeyValue> + '_>| {
        let has: Vec<&KeyValue> = has.by_ref().collect();
        wanted.iter().all(|wanted| has.contains(&wanted))
    };
    match data {
        MetricData::Gauge(gauge) => gauge
            .data_points()
            .filter(|point| fits(Box::new(point.attributes())))
            .map(|point| read(point.value()))
            .sum(),
        MetricData::Sum(sum) => sum
            .data_points()
            .filter(|point| fits(Box::new(point.attributes())))
            .map(|point| read(point.value()))
            .sum(),
        MetricData::Histogram(histogram) => histogram
            .data_points()
            .filter(|point| fits(Box::new(point.attributes())))
            .map(|point| point.count() as f64)
            .sum(),
        MetricData::ExponentialHistogram(_) => 0.0,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    static TRIES: Counter = Counter::new("test.tries", "{try}", "tries of this test");
    static DEPTH: Gauge = Gauge::new("test.depth", "1", "depth of this test");
    static TOOK: Histogram = Histogram::new("test.took", "s", "length of this test");

    #[test]
    fn recorded_values_are_found_by_their_attributes() {
        let measured = in_memory();
        let a = KeyValue::new("who", "a");
        let b = KeyValue::new("who", "b");
        TRIES.add(2, std::slice::from_ref(&a));
        TRIES.add(3, std::slice::from_ref(&b));
        TRIES.add(1, std::slice::from_ref(&b));
        DEPTH.set(7.0, &[]);
        DEPTH.set(5.0, &[]);
        TOOK.record(0.1, &[]);
        TOOK.record(0.2, &[]);
        assert_eq!(measured.value("test.tries", &[a]), 2.0);
        assert_eq!(measured.value("test.tries", &[b]), 4.0);
        assert_eq!(measured.value("test.tries", &[]), 6.0);
        assert_eq!(measured.value("test.depth", &[]), 5.0);
        assert_eq!(measured.value("test.took", &[]), 2.0);
        assert_eq!(measured.value("test.nothing", &[]), 0.0);
    }
}
