//! The table of who gets the money of a simulated day.

use comfy_table::Table;
use hexcab_evaluate::earnings::Earnings;
use hexcab_types::{Currency, Money};

use crate::table::aligned;

pub(super) const NAMES: [&str; 4] = [
    "riders pay",
    "drivers earn",
    "the fleet keeps",
    "shifts earn, % of an equal share (p10 to p90)",
];

/// In the order of [`NAMES`].
pub(super) fn cells(earnings: &Earnings, currency: Currency) -> [String; 4] {
    let money = |minor| Money::new(minor, currency).to_string();
    [
        money(earnings.riders_pay_minor),
        money(earnings.drivers_get_minor),
        money(earnings.fleet_keeps_minor),
        earnings.spread.map_or_else(String::new, |[low, high]| {
            format!("{:.0} to {:.0}", low * 100.0, high * 100.0)
        }),
    ]
}

/// Each row has its label.
pub(super) fn table(
    rows: impl IntoIterator<Item = (String, Earnings)>,
    currency: Currency,
) -> Table {
    let [riders, drivers, fleet, spread] = NAMES;
    let rows = rows.into_iter().map(|(label, earnings)| {
        let [riders, drivers, fleet, spread] = cells(&earnings, currency);
        [label, riders, drivers, fleet, spread]
    });
    aligned(["a day", riders, drivers, fleet, spread], rows, 1)
}
