//! The figures of a day, and what waits for a decision.

use std::collections::BTreeSet;

use chrono::NaiveDate;
use hexcab_proto::trip::v1::TripFigures;
use hexcab_types::Timestamp;
use schemars::JsonSchema;
use serde::Serialize;

use crate::views::MoneyView;

/// A day beside the day before.
#[derive(Debug, Serialize, JsonSchema)]
pub struct DayReportView {
    /// The requested day.
    pub day: ReportedDayView,
    /// The day before. Beside the present day, its `figures` end at the same time of day.
    pub day_before: ReportedDayView,
    /// Whether the requested day is the present one.
    pub is_today: bool,
    /// Whether `drivers_online` includes other cities. Drivers do not belong to a city.
    pub drivers_of_all_cities: bool,
}

/// A day in the city's time zone.
#[derive(Debug, Serialize, JsonSchema)]
pub struct ReportedDayView {
    /// The date.
    #[schemars(example = &"2008-05-29")]
    pub date: NaiveDate,
    /// The end of the time that `figures` are about.
    pub until: Timestamp,
    /// The figures from the start of the day.
    pub figures: DayFiguresView,
    /// All hours that have begun, also those after `until`. A whole day has 23 or 25 when the
    /// clocks change.
    pub hours: Vec<HourView>,
}

/// An hour of a day.
#[derive(Debug, Serialize, JsonSchema)]
pub struct HourView {
    /// When it began.
    pub start: Timestamp,
    /// The hour on the city's clocks, 0 to 23.
    #[schemars(example = 17)]
    pub hour: u32,
    /// Its figures.
    pub figures: DayFiguresView,
}

/// What became of the trips that ended in some time.
#[derive(Debug, Serialize, JsonSchema)]
pub struct DayFiguresView {
    /// Completed trips.
    #[schemars(example = 412)]
    rides: i64,
    /// What riders were charged, with fees and tax, without tips and before refunds. Null without
    /// the scope `payments:read`.
    revenue: Option<MoneyView>,
    /// The mean time from the order or the booked time until the car was at the pickup, seconds.
    /// Null without an ordered ride.
    #[schemars(example = 252)]
    mean_wait_s: Option<i64>,
    /// Ordered rides as a share of these and `unserved`, 0 to 1. Null without either.
    #[schemars(example = 0.94)]
    served_share: Option<f64>,
    /// Riders who got no car: the search expired, or they gave up.
    #[schemars(example = 26)]
    unserved: i64,
    /// All other cancelled trips.
    #[schemars(example = 9)]
    cancelled: i64,
    /// Different drivers who were online. Null if that is not known, such as after 8 days.
    #[schemars(example = 60)]
    drivers_online: Option<i64>,
}

impl DayFiguresView {
    /// Adds the parts of a period. Without a currency there is no revenue.
    pub fn new(
        parts: &[&TripFigures],
        drivers_online: Option<i64>,
        currency: Option<String>,
    ) -> Self {
        let sum = |value: fn(&TripFigures) -> i64| parts.iter().copied().map(value).sum::<i64>();
        let ordered = sum(|part| part.ordered_rides);
        let unserved = sum(|part| part.unserved);
        let wanted = ordered + unserved;
        let amount_minor = sum(|part| part.revenue.as_ref().map_or(0, |money| money.amount_minor));
        Self {
            rides: sum(|part| part.rides),
            revenue: currency.map(|currency| MoneyView {
                amount_minor,
                currency,
            }),
            mean_wait_s: (sum(|part| part.wait_s) + ordered / 2).checked_div(ordered),
            served_share: (wanted > 0).then(|| ordered as f64 / wanted as f64),
            unserved,
            cancelled: sum(|part| part.cancelled),
            drivers_online,
        }
    }
}

/// What waits for an operator. A number is null if the caller may not see its list, or if its
/// service does not respond.
#[derive(Debug, Serialize, JsonSchema)]
pub struct PendingWorkView {
    /// Drivers who have applied, or have submitted something new.
    #[schemars(example = 3)]
    pub applications: Option<i64>,
    /// Drivers with a document that has expired or expires within 30 days.
    #[schemars(example = 2)]
    pub expiring_papers: Option<i64>,
    /// Open disputes in the city, at most 100.
    #[schemars(example = 1)]
    pub objections: Option<usize>,
    /// Payout batches among the newest 100 that wait for the bank's result.
    #[schemars(example = 1)]
    pub payouts: Option<usize>,
    /// Whether a service rejects the city's changed rules. Always false for partner fleets.
    pub rules_refused: bool,
    /// What the rules lack before the first real ride: COMPANY, FARES while one is an unconfirmed
    /// example, TAX and SOS_CONTACT. Empty for partner fleets.
    #[schemars(example = ["COMPANY"])]
    pub missing_setup: BTreeSet<&'static str>,
    /// Whether orders fail with `SETUP_INCOMPLETE` until company, fares and tax are entered or
    /// confirmed. Always false in a trial, and for partner fleets.
    pub refuses_orders: bool,
    /// Whether all services have responded.
    pub complete: bool,
}
