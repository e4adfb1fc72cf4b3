//! When a driver counts as absent. The services and the evaluation use these same limits.

use chrono::TimeDelta;

/// A driver who lets the offers of this many trips expire in a row is paused.
pub const MISSED_TRIPS_MAX: usize = 3;
/// A driver who has not set out by then is asked. It is longer than a red light.
pub const ASK_AFTER: TimeDelta = TimeDelta::minutes(2);
/// The time to answer that question, or to drive off.
pub const ANSWER_WITHIN: TimeDelta = TimeDelta::seconds(90);

/// Metres of the direct line per second.
const APPROACH_M_S: f64 = 8.0;

/// The distance from the pickup within which another car would be there sooner. A driver who has
/// stood for some time is expected to stand as long again.
pub fn sooner_within_m(distance_m: f64, stood: TimeDelta) -> f64 {
    distance_m + stood.as_seconds_f64() * APPROACH_M_S
}
