//! The JSON report of a simulation. The comments of the fields document the file that `--report`
//! writes. All times are in city seconds.

use std::{collections::BTreeMap, path::Path};

use anyhow::Context as _;
use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Report {
    /// The id of the city.
    pub city: String,
    /// The seed. The same seed gives the same requests and the same behavior of riders and drivers.
    pub seed: u64,
    /// The start of the window in the city's local time.
    pub from: String,
    /// The length of the window in city seconds.
    pub window_s: u64,
    /// Whether the simulation was stopped before its end, for example by SIGTERM.
    pub ended_early: bool,
    /// Number of rides that riders wanted: `requests`, all `requests_refused`, and those still
    /// being requested at the end.
    pub wanted: u64,
    /// Number of rides that were planned in each part of the window, with `--demand-steps`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub wanted_by_step: Vec<usize>,
    /// Number of trips that the platform created.
    pub requests: u64,
    /// Number of rides for which no trip was created, by reason. With `DETERRED`, the price or the
    /// wait deterred the rider.
    pub requests_refused: BTreeMap<String, u64>,
    /// Number of trips that were offered to at least one driver.
    pub offered: u64,
    /// Number of trips that at least one driver accepted.
    pub accepted: u64,
    /// Number of trips that started.
    pub picked_up: u64,
    /// Number of completed trips.
    pub completed: u64,
    /// Number of cancelled trips, by who cancelled them: `rider`, `driver`, `system` or `operator`.
    pub cancelled: BTreeMap<String, u64>,
    /// Number of trips for which no driver was found in time.
    pub expired: u64,
    /// Number of trips that were still open at the end.
    pub in_progress: u64,
    /// Time from the request to the first accepted offer.
    pub match_seconds: Quantiles,
    /// Time from the accepted offer to the driver's arrival at the pickup.
    pub pickup_seconds: Quantiles,
    /// Offers, counted by the drivers.
    pub offers: Offers,
    /// Suggestions to wait elsewhere, counted by the drivers.
    pub suggestions: Suggestions,
    /// Distance driven.
    pub driven_km: DrivenKm,
    /// Number of accepted trips that their driver lost, because they were cancelled or given to
    /// another driver.
    pub trips_lost: u64,
    /// Number of trips that the platform assigned to a driver without an offer, in an exchange.
    pub exchanges: u64,
    /// Number of trips that drivers gave back, because the rider did not come or the platform
    /// refused a step repeatedly.
    pub trips_released: u64,
    /// Number of trips that drivers ended because the rider did not come.
    pub no_shows: u64,
    pub tips: u64,
    /// Maximum number of drivers online at the same time.
    pub drivers_peak: u64,
    /// Number of sign-ins. A phone that is signed in refreshes its tokens, which is not counted.
    pub sign_ins: u64,
    /// Number of failed or refused calls, as `who.what: REASON`. They include lost races, such as
    /// accepting a cancelled trip.
    pub errors: BTreeMap<String, u64>,
    /// Number of connections that had to be opened again.
    pub reconnects: u64,
}

/// Median and 95th percentile in seconds; null without measurements.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
pub struct Quantiles {
    /// The median.
    pub p50: Option<f64>,
    /// The 95th percentile.
    pub p95: Option<f64>,
}

/// Offers, counted by the drivers. `made` = `accepted` + `declined` + `ignored` + `withdrawn` +
/// those open at the end.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Offers {
    /// Number of offers that reached an available driver.
    pub made: u64,
    /// Number of accepted offers. For some of them the platform refused the acceptance; see
    /// `errors`.
    pub accepted: u64,
    pub declined: u64,
    /// Number of offers that drivers let expire.
    pub ignored: u64,
    /// Number of offers that ended before the driver answered.
    pub withdrawn: u64,
}

/// Suggestions, counted by the drivers. `made` = `followed` + `dismissed` + `ignored`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Suggestions {
    /// Number of suggestions that reached an available driver.
    pub made: u64,
    /// Number of suggestions that drivers confirmed and followed.
    pub followed: u64,
    pub dismissed: u64,
    /// Number of suggestions without an answer.
    pub ignored: u64,
    /// Number of followed suggestions whose destination was reached. The others were interrupted by
    /// a trip or a new suggestion.
    pub arrived: u64,
}

/// Distance driven in kilometres, by purpose.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
pub struct DrivenKm {
    /// To the destinations of suggestions, without a rider.
    pub to_places: f64,
    /// To pickups, without a rider.
    pub to_riders: f64,
    /// With a rider.
    pub with_riders: f64,
}

impl Report {
    /// Writes the report to a file.
    ///
    /// # Errors
    /// When the file cannot be written.
    pub fn write(&self, file: &Path) -> anyhow::Result<()> {
        let text = serde_json::to_string_pretty(self).context("cannot write the report as JSON")?;
        std::fs::write(file, text + "\n")
            .with_context(|| format!("cannot write {}", file.display()))
    }
}
