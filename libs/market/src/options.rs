//! The options of the policies that follow from a city's rules.

use hexcab_cities::{DispatchRules, RepositionRules};
use hexcab_matching::{Options, reposition::FlowOptions};

/// The speed at which a driver certainly gets to a pickup, metres of the direct line per second.
pub const DIRECT_SPEED_M_S: f64 = 5.0;

pub fn matching(rules: &DispatchRules) -> Options {
    let defaults = Options::default();
    // Without `patience_s`, every driver within `radius_m` may get the offer.
    let longest_s = f64::from(rules.radius_m) / DIRECT_SPEED_M_S;
    let max_eta_s = rules
        .patience_s
        .map_or(longest_s.max(defaults.max_eta_s), f64::from);
    Options {
        max_eta_s,
        // A driver who costs more than this is never chosen.
        unassigned_price_s: defaults.unassigned_price_s.max(1.5 * max_eta_s),
        waiting_credit: f64::from(rules.waiting_credit.0) / 10_000.0,
        ride_weight: f64::from(rules.ride_weight.0) / 10_000.0,
        swap_price_s: rules.exchange.min_gain_s.into(),
        takeover: rules.exchange.takeover,
        ..defaults
    }
}

pub fn repositioning(rules: &RepositionRules) -> FlowOptions {
    FlowOptions {
        value_s: rules.rider_worth_s as f32,
        near_s: rules.near_s as f32,
        ..FlowOptions::default()
    }
}
