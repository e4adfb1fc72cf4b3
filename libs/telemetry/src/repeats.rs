//! Keeps an outage from flooding the log, which would rotate away the lines that explain it.
//!
//! A warning that repeats is written once and then counted, and one line a minute has all counts.
//! So are the errors of libraries and all lines of Kafka's client, which report each failed attempt. hexcab's own errors need a
//! person, and are always written. Traces keep every event.

use std::{
    collections::HashMap,
    fmt,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use tokio::time::Instant;
use tracing::{
    Event, Level, Metadata, callsite::Identifier, field::Field, level_filters::LevelFilter,
    subscriber::Interest,
};
use tracing_subscriber::layer::{Context, Filter};

/// A line that has not come for this long is not a repeat.
const SUMMARY_INTERVAL: Duration = Duration::from_secs(60);
/// A line that goes on is written again after this time, because its details can have changed.
const REWRITE_AFTER: Duration = Duration::from_secs(300);
/// Further ones within the interval are only counted, because an outage fails many jobs at once.
const WRITTEN_MAX: usize = 5;

/// Clones share the counts.
#[derive(Debug, Clone)]
pub(crate) struct Repeats {
    is_on: bool,
    lines: Arc<Mutex<HashMap<Identifier, Line>>>,
}

/// The events of one place in the code.
#[derive(Debug, Default)]
struct Line {
    /// That of the first counted event.
    message: String,
    written_at: Option<Instant>,
    seen_at: Option<Instant>,
    repeats: u64,
}

impl Repeats {
    /// Whoever asks for debug lines gets every line.
    pub(crate) fn new(max_level: Option<LevelFilter>) -> Self {
        Self {
            is_on: max_level < Some(LevelFilter::DEBUG),
            lines: Arc::default(),
        }
    }

    pub(crate) async fn summarize_forever(self) {
        loop {
            tokio::time::sleep(SUMMARY_INTERVAL).await;
            self.summarize();
        }
    }

    pub(crate) fn summarize(&self) {
        let mut counts: Vec<String> = self
            .lines()
            .values_mut()
            .filter(|line| line.repeats > 0)
            .map(|line| format!("{} × {}", std::mem::take(&mut line.repeats), line.message))
            .collect();
        counts.sort();
        if !counts.is_empty() {
            tracing::warn!(repeats = counts.join(" | "), "repeated lines were left out");
        }
    }

    fn admits(&self, event: &Event<'_>) -> bool {
        if !self.is_on || !can_flood(event.metadata()) {
            return true;
        }
        let now = Instant::now();
        let place = event.metadata().callsite();
        let mut lines = self.lines();
        let is_within = |time: Option<Instant>, span| time.is_some_and(|time| now - time < span);
        let written = lines
            .values()
            .filter(|line| is_within(line.written_at, SUMMARY_INTERVAL))
            .count();
        let line = lines.entry(place).or_default();
        let is_repeat = is_within(line.seen_at.replace(now), SUMMARY_INTERVAL)
            && is_within(line.written_at, REWRITE_AFTER);
        let is_written = !is_repeat && written < WRITTEN_MAX;
        if is_written {
            line.written_at = Some(now);
        } else {
            if line.repeats == 0 {
                line.message = message(event);
            }
            line.repeats += 1;
        }
        is_written
    }

    fn lines(&self) -> MutexGuard<'_, HashMap<Identifier, Line>> {
        self.lines.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn can_flood(line: &Metadata<'_>) -> bool {
    match *line.level() {
        Level::WARN => line.target() != module_path!(),
        Level::ERROR => !line.target().starts_with("hexcab"),
        // A library that uses the crate `log` has this target.
        Level::INFO => line.target() == "log" || line.target().contains("rdkafka"),
        _ => false,
    }
}

/// OpenTelemetry's events have a name instead of a message.
fn message(event: &Event<'_>) -> String {
    let mut message = String::new();
    event.record(&mut |field: &Field, value: &dyn fmt::Debug| {
        if field.name() == "message" {
            message = format!("{value:?}");
        }
    });
    if message.is_empty() {
        message.push_str(event.metadata().name());
    }
    message
}

impl<S> Filter<S> for Repeats {
    fn enabled(&self, _: &Metadata<'_>, _: &Context<'_, S>) -> bool {
        true
    }

    fn event_enabled(&self, event: &Event<'_>, _: &Context<'_, S>) -> bool {
        self.admits(event)
    }

    // With the defaults of these two, the filter beside this one would be asked for every event.
    fn callsite_enabled(&self, _: &'static Metadata<'static>) -> Interest {
        Interest::always()
    }

    fn max_level_hint(&self) -> Option<LevelFilter> {
        Some(LevelFilter::TRACE)
    }
}

#[cfg(test)]
mod tests {
    use std::io::{Read as _, pipe};

    use tracing_subscriber::{Layer as _, layer::SubscriberExt as _};

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_flood_becomes_one_line_and_its_count() {
        let (mut written, writer) = pipe().unwrap();
        let repeats = Repeats::new(Some(LevelFilter::INFO));
        let layer = tracing_subscriber::fmt::layer()
            .with_writer(Mutex::new(writer))
            .with_filter(repeats.clone());
        let logging = tracing::subscriber::set_default(tracing_subscriber::registry().with(layer));
        // The last attempt comes after a quiet minute.
        for pause_s in [1, 1, 1, 61] {
            tokio::time::advance(Duration::from_secs(pause_s)).await;
            tracing::warn!(target: "hexcab_bus", "cannot publish");
            tracing::error!(target: "rdkafka", "connection refused");
            tracing::error!(target: "hexcab_bus", "dead letter");
            tracing::error!(name: "ExportError", target: "opentelemetry_sdk", error = "timeout", "");
        }
        repeats.summarize();
        repeats.summarize();
        drop(logging);

        let mut log = String::new();
        written.read_to_string(&mut log).unwrap();
        let (lines, summary) = log.trim_end().rsplit_once('\n').unwrap();
        let counts = ["cannot publish", "connection refused", "dead letter"]
            .map(|message| lines.matches(message).count());
        assert_eq!(counts, [2, 2, 4], "{log}");
        assert!(
            summary.contains("2 × ExportError | 2 × cannot publish | 2 × connection refused"),
            "{log}"
        );
    }

    #[tokio::test(start_paused = true)]
    async fn many_different_warnings_share_five_lines_a_minute() {
        let repeats = Repeats::new(Some(LevelFilter::INFO));
        let layer = tracing_subscriber::fmt::layer()
            .with_writer(std::io::sink)
            .with_filter(repeats.clone());
        let _logging = tracing::subscriber::set_default(tracing_subscriber::registry().with(layer));
        macro_rules! warn_in_places {
            ($($job:literal)*) => { $(tracing::warn!(target: "hexcab_payment", "job {} failed", $job);)* };
        }
        warn_in_places!(1 2 3 4 5 6 7);
        let lines = repeats.lines();
        let counted = lines.values().filter(|line| line.repeats > 0);
        let mut messages = Vec::from_iter(counted.map(|line| line.message.as_str()));
        messages.sort_unstable();
        assert_eq!(messages, ["job 6 failed", "job 7 failed"]);
    }
}
