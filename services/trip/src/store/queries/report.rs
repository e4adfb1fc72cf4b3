//! Counts what became of the trips that ended in some periods. docs/fleet/console.md defines the figures.

use hexcab_pg::named;
use hexcab_types::{CityId, Currency, Timestamp, id::FleetId};
use sqlx::FromRow;

use crate::store::{ExecuteError, TripStore};

/// A trip that is cancelled after this time without a driver counts as unserved, whatever the
/// reason says. Callers who give up tell an operator, and riders rarely choose a reason.
pub(super) const GAVE_UP_AFTER_S: i32 = 120;

/// Whether the rider of the trip `t` got no car. It needs `waits.since` and `$gave_up_s`.
macro_rules! is_unserved {
    () => {
        "t.state = 'EXPIRED' OR (t.state = 'CANCELLED' AND NOT t.waits_for_call AND CASE
            WHEN t.cancelled_by = 'RIDER_WAITED_TOO_LONG' THEN t.arrived_at IS NULL AND t.ended_at >= waits.since
            WHEN t.cancelled_by IN ('RIDER_CHANGED_MIND', 'OPERATOR')
                THEN t.driver IS NULL AND t.ended_at >= waits.since + $gave_up_s * interval '1 second'
            ELSE false END)"
    };
}
pub(super) use is_unserved;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ReportFilter {
    pub city: CityId,
    pub currency: Currency,
    /// At least two rising times. A period begins at one, and ends before the next one.
    pub boundaries: Vec<Timestamp>,
    /// A fleet also sees trips that it has handed to others, but these are not its figures.
    pub fleet: Option<FleetId>,
}

/// The fields of `TripFigures` in the proto, which describes them.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, FromRow)]
pub struct Figures {
    pub rides: i64,
    pub ordered_rides: i64,
    pub wait_s: i64,
    pub unserved: i64,
    pub cancelled: i64,
    pub revenue_minor: i64,
}

#[derive(FromRow)]
struct PeriodRow {
    /// The first period is 1.
    period: i32,
    #[sqlx(flatten)]
    figures: Figures,
}

impl TripStore {
    /// The figures of each period. It reads each trip once, through the index `trips_ended`.
    pub async fn report(&self, filter: &ReportFilter) -> Result<Vec<Figures>, ExecuteError> {
        let rows: Vec<PeriodRow> = named!(
            query_as,
            concat!("SELECT period,
                    count(*) FILTER (WHERE is_ride) AS rides,
                    count(*) FILTER (WHERE is_ordered_ride) AS ordered_rides,
                    coalesce(round(sum(wait_s) FILTER (WHERE is_ordered_ride)), 0)::bigint AS wait_s,
                    count(*) FILTER (WHERE is_unserved) AS unserved,
                    count(*) FILTER (WHERE NOT is_ride AND NOT is_unserved) AS cancelled,
                    coalesce(sum(charge_minor) FILTER (WHERE currency = $currency), 0)::bigint AS revenue_minor
             FROM (
                 SELECT width_bucket(t.ended_at, $boundaries::timestamptz[]) AS period, t.charge_minor, t.currency,
                        t.state = 'COMPLETED' AS is_ride,
                        t.state = 'COMPLETED' AND NOT t.is_street_ride AS is_ordered_ride,
                        greatest(extract(epoch FROM t.arrived_at - waits.since), 0) AS wait_s,
                        ", is_unserved!(), " AS is_unserved
                 FROM trips t, LATERAL (SELECT greatest(t.pickup_time, t.created_at) AS since) waits
                 WHERE t.city = $city AND t.ended_at >= $first AND t.ended_at < $last AND t.replaced_by IS NULL
                   AND ($fleet::text IS NULL OR (t.driver IS NULL AND t.fleet = $fleet)
                        OR EXISTS (SELECT FROM trip_fleets f WHERE f.trip = t.id AND f.fleet = $fleet AND f.drives))
             ) ended
             GROUP BY period"),
            currency = filter.currency.code(),
            boundaries = &filter.boundaries,
            gave_up_s = GAVE_UP_AFTER_S,
            city = filter.city.as_str(),
            first = filter.boundaries.first().copied(),
            last = filter.boundaries.last().copied(),
            fleet = filter.fleet.as_ref().map(FleetId::as_str),
        )
        .fetch_all(self.pg.pool())
        .await?;
        let figures = |period: i32| {
            let row = rows.iter().find(|row| row.period == period);
            row.map(|row| row.figures).unwrap_or_default()
        };
        let periods = filter.boundaries.len().saturating_sub(1);
        Ok((1..).take(periods).map(figures).collect())
    }
}
