//! The parts of a fare that change with the length of the ride: the price of a kilometre, and the
//! tax rate.

use hexcab_types::BasisPoints;
use serde::{Deserialize, Serialize};

use super::{
    City,
    check::{AMOUNT_MAX, CheckResult, require, share, within},
    percent,
    tariffs::check::known_zone,
};

const ENTRIES_MAX: usize = 20;
/// A shorter distance was probably meant in kilometres.
const DISTANCE_MIN_M: u32 = 101;
const DISTANCE_MAX_M: u32 = 10_000_000;

/// The price of the kilometres from a distance up to the next step.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct DistanceStep {
    /// The distance at which this step begins, in metres.
    pub from_m: u32,
    /// The price per kilometre after that distance.
    pub per_km_minor: i64,
}

/// Another tax rate for the whole of a ride that meets all conditions.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct TaxRate {
    /// Matches a ride that is longer than this, in metres.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub above_m: Option<u32>,
    /// Matches a ride whose pickup, stops and destination are in this zone.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub within: Option<String>,
    /// The rate for such rides.
    #[serde(deserialize_with = "percent::required")]
    pub tax: BasisPoints,
}

pub(super) fn check_steps(field: &str, steps: &[DistanceStep]) -> CheckResult {
    count(field, steps.len())?;
    let mut before_m = 0;
    for step in steps {
        distance(&format!("{field}.from_m"), step.from_m)?;
        let rule = "must be sorted by `from_m`, with one entry for each distance";
        let given = format!("{} after {before_m}", step.from_m);
        require(field, before_m < step.from_m, rule, &given)?;
        before_m = step.from_m;
        let fits = (0..=AMOUNT_MAX).contains(&step.per_km_minor);
        let rule = format!("must be 0 to {AMOUNT_MAX}");
        let price = format!("{field}.per_km_minor");
        require(&price, fits, &rule, &step.per_km_minor)?;
    }
    Ok(())
}

pub(super) fn check_tax_rates(field: &str, rates: &[TaxRate], city: &City) -> CheckResult {
    count(field, rates.len())?;
    for (at, rate) in rates.iter().enumerate() {
        let has_condition = rate.above_m.is_some() || rate.within.is_some();
        let rule = "needs `above_m` or `within` in each entry";
        require(field, has_condition, rule, &"without both")?;
        if let Some(above_m) = rate.above_m {
            distance(&format!("{field}.above_m"), above_m)?;
        }
        if let Some(zone) = &rate.within {
            known_zone(&format!("{field}.within"), zone, city)?;
        }
        share(&format!("{field}.tax"), rate.tax)?;
        let is_hidden = rates.iter().take(at).any(|above| {
            above.above_m <= rate.above_m && (above.within.is_none() || above.within == rate.within)
        });
        let rule = "must have the more specific entry first, or it can never apply";
        require(field, !is_hidden, rule, &format_args!("entry {}", at + 1))?;
    }
    Ok(())
}

fn count(field: &str, entries: usize) -> CheckResult {
    let rule = format!("must have at most {ENTRIES_MAX} entries");
    require(field, entries <= ENTRIES_MAX, &rule, &entries)
}

fn distance(field: &str, metres: u32) -> CheckResult {
    let rule = "is in metres and must be more than 100; write 3000 for 3 km";
    require(field, metres >= DISTANCE_MIN_M, rule, &metres)?;
    within(field, metres, DISTANCE_MIN_M, DISTANCE_MAX_M)
}
