//! The result of an evening as text that fits on one screen. The JSON report has all figures.

use std::collections::BTreeMap;

use hexcab_verify::funnel::Funnel;

use crate::report::{Report, simulated};

/// One paragraph each for rides, waits, drivers and money.
pub fn text(report: &Report) -> String {
    let sections = [
        ("rides", rides(report)),
        ("waits", waits(&report.funnel)),
        ("drivers", drivers(report)),
        ("money", money(&report.funnel)),
    ];
    sections
        .map(|(title, lines)| format!("{title:9}{}\n", lines.join("\n         ")))
        .concat()
}

fn rides(report: &Report) -> Vec<String> {
    let rides = &report.funnel;
    let mut lines = vec![
        format!(
            "{} requested, {} accepted, {} completed ({})",
            rides.requests,
            rides.accepted,
            rides.completed,
            share(rides.completed, rides.requests)
        ),
        format!(
            "{} expired, {} open, {} cancelled",
            rides.expired, rides.in_progress, rides.cancelled
        ),
    ];
    // These riders have no trip, so only the simulator knows them.
    let refused: BTreeMap<String, u64> = simulated(&report.simulator, "requests_refused");
    for (reason, count) in refused {
        lines.push(format!("{count} could not order: {reason}"));
    }
    lines.push(format!(
        "{} of {} have one connected trace",
        report.traces.connected, report.traces.rides
    ));
    lines
}

fn waits(rides: &Funnel) -> Vec<String> {
    let quantiles = |p50, p95| format!("p50 {}, p95 {}", seconds(p50), seconds(p95));
    let wait = rides.wait_seconds;
    vec![
        format!(
            "for a driver: {}",
            quantiles(rides.match_seconds.p50, rides.match_seconds.p95)
        ),
        format!(
            "for the car: {}; {} within 5 minutes",
            quantiles(wait.p50, wait.p95),
            share(wait.within_5_min, rides.requests)
        ),
    ]
}

fn drivers(report: &Report) -> Vec<String> {
    let offers = report.funnel.offers;
    let km = report.driven_km;
    vec![
        format!(
            "offers: {} accepted, {} declined, {} expired",
            offers.accepted, offers.declined, offers.expired
        ),
        format!(
            "{:.0} km with riders, {:.0} km to pickups, {:.0} km repositioning",
            km.with_riders, km.to_riders, km.to_places
        ),
    ]
}

fn money(rides: &Funnel) -> Vec<String> {
    let money = &rides.money;
    let amount = |minor| match money.currency.parse() {
        Ok(currency) => hexcab_types::Money::new(minor, currency).to_string(),
        Err(_) => minor.to_string(),
    };
    vec![
        format!(
            "{} captured, {} on hold; surge up to {}",
            amount(money.captured_minor),
            amount(money.on_hold_minor),
            multiplier(rides.surge.max_bp)
        ),
        format!(
            "{} owed to drivers, {} revenue, {} tax",
            amount(money.drivers_owed_minor),
            amount(money.revenue_minor),
            amount(money.tax_minor)
        ),
        format!("the ledger sums to {}", amount(money.ledger_sum_minor)),
    ]
}

fn share(count: i64, total: i64) -> String {
    format!("{:.1} %", 100.0 * count as f64 / total.max(1) as f64)
}

fn seconds(seconds: Option<f64>) -> String {
    seconds.map_or("–".to_owned(), |seconds| format!("{seconds:.0} s"))
}

fn multiplier(bp: Option<i32>) -> String {
    format!("× {:.2}", bp.map_or(1.0, |bp| f64::from(bp) / 10_000.0))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn riders_who_could_not_order_have_a_line() {
        let report = Report {
            simulator: serde_json::json!({"requests_refused": {"OVERLOADED": 21}}),
            ..Report::default()
        };
        assert!(text(&report).contains(" 21 could not order: OVERLOADED\n"));
    }
}
