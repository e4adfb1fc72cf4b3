//! The report of a simulated evening as JSON. It is documented in `docs/reference/report.md`; a test checks
//! that every field is listed there.

use std::path::Path;

use anyhow::Context as _;
use hexcab_verify::{funnel::Funnel, rides::Traces, summary::CheckSummary};
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use serde_json::Value;

/// The version of the format. It changes when a field is removed or changes its meaning.
pub const SCHEMA: u32 = 1;

#[derive(Debug, Default, Serialize)]
pub struct Report {
    /// The version of the format, [`SCHEMA`].
    pub schema: u32,
    pub city: String,
    /// The start time of the evening, as the user wrote it.
    pub from: String,
    /// How long riders sent requests, in city time, as the user wrote it.
    #[serde(rename = "for")]
    pub window: String,
    /// The speed of the city's clock, in city seconds per real second.
    pub speed: f64,
    pub seed: u64,
    /// The real time from the start of the city to this report, in seconds.
    pub took_s: f64,
    /// What happened to the requests, and the money.
    #[serde(flatten)]
    pub funnel: Funnel,
    /// The repositioning suggestions that drivers received.
    pub suggestions: Suggestions,
    /// The distances that drivers drove.
    pub driven_km: DrivenKm,
    /// Whether every ride is one connected trace.
    pub traces: Traces,
    pub verify: CheckSummary,
    /// The number of restarts of each service that crashed.
    pub restarts: std::collections::BTreeMap<String, u32>,
    /// The simulator's own report, or null when there is none.
    pub simulator: Value,
}

/// The repositioning suggestions, from the simulator's report.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Suggestions {
    pub made: u64,
    pub followed: u64,
    pub dismissed: u64,
    pub ignored: u64,
    /// Suggestions whose destination a driver reached.
    pub arrived: u64,
}

/// The distances in kilometres, from the simulator's report.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct DrivenKm {
    /// Without a rider, to suggested places.
    pub to_places: f64,
    /// Without a rider, to pickups.
    pub to_riders: f64,
    /// With a rider.
    pub with_riders: f64,
}

/// The part of the simulator's report with this name. Without a report everything in it is zero.
pub fn simulated<T: Default + DeserializeOwned>(simulator: &Value, name: &str) -> T {
    let part = simulator.get(name).cloned().unwrap_or_default();
    serde_json::from_value(part).unwrap_or_default()
}

pub fn write_json(file: &Path, value: &impl Serialize) -> anyhow::Result<()> {
    let text = serde_json::to_string_pretty(value)?;
    std::fs::write(file, text + "\n").with_context(|| format!("cannot write {}", file.display()))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn report() -> Value {
        serde_json::to_value(Report::default()).unwrap()
    }

    #[test]
    fn the_report_has_its_main_fields() {
        let report = report();
        for field in [
            "requests",
            "offered",
            "completed",
            "cancelled",
            "expired",
            "in_progress",
            "captured_minor",
            "ledger_sum_minor",
        ] {
            assert!(report[field].is_number(), "{field}");
        }
        for (object, fields) in [
            ("match_seconds", ["p50", "p95"]),
            ("pickup_seconds", ["p50", "p95"]),
            ("traces", ["rides", "connected"]),
            ("verify", ["checks", "violations"]),
        ] {
            for field in fields {
                assert!(
                    report[object].as_object().unwrap().contains_key(field),
                    "{object}.{field}"
                );
            }
        }
    }

    #[test]
    fn suggestions_and_distances_come_from_the_simulators_report() {
        let simulator = serde_json::json!({
            "suggestions": {"made": 4, "followed": 3, "dismissed": 1, "ignored": 0, "arrived": 2},
            "driven_km": {"to_places": 1.5, "to_riders": 2.5, "with_riders": 9.0},
        });
        let suggestions: Suggestions = simulated(&simulator, "suggestions");
        let driven: DrivenKm = simulated(&simulator, "driven_km");
        assert_eq!((suggestions.followed, driven.to_riders), (3, 2.5));
        assert_eq!(
            simulated::<Suggestions>(&Value::Null, "suggestions").made,
            0
        );
    }

    #[test]
    fn every_field_is_documented() {
        let document = include_str!("../../../docs/reference/report.md");
        let report = report();
        let mut fields: Vec<&String> = report.as_object().unwrap().keys().collect();
        for value in report
            .as_object()
            .unwrap()
            .values()
            .filter_map(Value::as_object)
        {
            fields.extend(value.keys());
        }
        for field in fields {
            assert!(
                document.contains(&format!("`{field}`")),
                "add the field {field} to docs/reference/report.md"
            );
        }
    }
}
