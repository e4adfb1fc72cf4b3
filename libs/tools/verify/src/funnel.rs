//! Counts what happened to the requests of an evening, from the rows of the city's databases.
//!
//! Invariant: `requests` = `completed` + `cancelled` + `expired` + `in_progress`. Times are in city
//! seconds, and money is in minor units of the city's currency.

use std::collections::BTreeMap;

use anyhow::Context as _;
use serde::{Deserialize, Serialize};
use sqlx::{FromRow, PgConnection};

use crate::Databases;

/// The median and the 95th percentile in city seconds. They are null without any measurement.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize, FromRow)]
pub struct Quantiles {
    pub p50: Option<f64>,
    /// The 95th percentile.
    pub p95: Option<f64>,
}

/// The waiting times of the riders who were picked up, in city seconds.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize, FromRow)]
pub struct Waits {
    /// The mean, or null when nobody was picked up.
    pub mean: Option<f64>,
    pub p50: Option<f64>,
    /// The 95th percentile.
    pub p95: Option<f64>,
    /// The number of riders who waited at most five minutes.
    pub within_5_min: i64,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, FromRow)]
pub struct Offers {
    pub made: i64,
    pub accepted: i64,
    pub declined: i64,
    /// Offers whose deadline passed.
    pub expired: i64,
    /// Trips that a driver gave back after accepting the offer.
    pub released: i64,
}

/// The surge multipliers of the quotes that became trips, in basis points (10 000 is 1.0).
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Surge {
    pub min_bp: Option<i32>,
    pub max_bp: Option<i32>,
}

/// The money of all trips in minor units.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Money {
    /// The ISO 4217 code, or an empty text when there was no payment.
    pub currency: String,
    pub held_minor: i64,
    pub captured_minor: i64,
    pub on_hold_minor: i64,
    pub drivers_owed_minor: i64,
    /// The amount that the platform keeps.
    pub revenue_minor: i64,
    pub tax_minor: i64,
    /// The sum of all ledger entries, which must be zero.
    pub ledger_sum_minor: i64,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Funnel {
    pub requests: i64,
    /// Trips that were offered to at least one driver before the search ended.
    pub offered: i64,
    /// Trips that a driver accepted at least once.
    pub accepted: i64,
    /// Trips whose ride started.
    pub picked_up: i64,
    pub completed: i64,
    pub cancelled: i64,
    /// The number of cancellations by person and reason.
    pub cancelled_by: BTreeMap<String, i64>,
    /// Trips for which no driver was found in time.
    pub expired: i64,
    /// Trips that are still open.
    pub in_progress: i64,
    /// The time from the request to the first acceptance.
    pub match_seconds: Quantiles,
    /// The time from the acceptance to the arrival at the pickup.
    pub pickup_seconds: Quantiles,
    /// The time from the request to the arrival at the pickup. `hexcab evaluate` measures the
    /// waiting time in the same way.
    pub wait_seconds: Waits,
    pub offers: Offers,
    /// The number of offers per requested trip.
    pub offers_per_trip: f64,
    pub surge: Surge,
    #[serde(flatten)]
    pub money: Money,
}

#[derive(FromRow)]
struct Counts {
    requests: i64,
    completed: i64,
    cancelled: i64,
    expired: i64,
    in_progress: i64,
    offered: i64,
    accepted: i64,
    picked_up: i64,
}

pub async fn count(databases: &mut Databases) -> anyhow::Result<Funnel> {
    let trip = &mut databases.trip;
    let counts = counts(trip).await.context("cannot count trips")?;
    let offers = offers(trip).await.context("cannot count offers")?;
    Ok(Funnel {
        requests: counts.requests,
        offered: counts.offered,
        accepted: counts.accepted,
        picked_up: counts.picked_up,
        completed: counts.completed,
        cancelled: counts.cancelled,
        cancelled_by: cancelled_by(trip)
            .await
            .context("cannot count cancellations")?,
        expired: counts.expired,
        in_progress: counts.in_progress,
        match_seconds: match_seconds(trip)
            .await
            .context("cannot measure the time to match")?,
        pickup_seconds: pickup_seconds(trip)
            .await
            .context("cannot measure the time to pick up")?,
        wait_seconds: wait_seconds(trip)
            .await
            .context("cannot measure the waiting time")?,
        offers,
        offers_per_trip: if counts.requests == 0 {
            0.0
        } else {
            offers.made as f64 / counts.requests as f64
        },
        surge: surge(trip, &mut databases.pricing)
            .await
            .context("cannot read surge")?,
        money: money(&mut databases.payment)
            .await
            .context("cannot read the ledger")?,
    })
}

async fn counts(trip: &mut PgConnection) -> Result<Counts, sqlx::Error> {
    sqlx::query_as(
        "SELECT count(*) AS requests,
                count(*) FILTER (WHERE state = 'COMPLETED') AS completed,
                count(*) FILTER (WHERE state = 'CANCELLED') AS cancelled,
                count(*) FILTER (WHERE state = 'EXPIRED') AS expired,
                count(*) FILTER (WHERE state NOT IN ('COMPLETED', 'CANCELLED', 'EXPIRED')) AS in_progress,
                count(*) FILTER (WHERE first_offer <= request_expires_at) AS offered,
                count(*) FILTER (WHERE accepts > 0) AS accepted,
                count(*) FILTER (WHERE starts > 0) AS picked_up
         FROM trips t LEFT JOIN (
             SELECT trip, min(occurred_at) FILTER (WHERE kind IN ('OfferMade', 'TripExchanged')) AS first_offer,
                    count(*) FILTER (WHERE kind IN ('OfferAccepted', 'TripExchanged')) AS accepts,
                    count(*) FILTER (WHERE kind = 'TripStarted') AS starts
             FROM trip_events GROUP BY trip) e ON e.trip = t.id",
    )
    .fetch_one(trip)
    .await
}

async fn offers(trip: &mut PgConnection) -> Result<Offers, sqlx::Error> {
    sqlx::query_as(
        "SELECT count(*) FILTER (WHERE kind = 'OfferMade') AS made, count(*) FILTER (WHERE kind = 'OfferAccepted') AS accepted,
                count(*) FILTER (WHERE kind = 'OfferDeclined') AS declined, count(*) FILTER (WHERE kind = 'OfferExpired') AS expired,
                count(*) FILTER (WHERE kind = 'TripReleased') AS released
         FROM trip_events",
    )
    .fetch_one(trip)
    .await
}

async fn cancelled_by(trip: &mut PgConnection) -> Result<BTreeMap<String, i64>, sqlx::Error> {
    let sql =
        "SELECT lower(cancelled_by), count(*) FROM trips WHERE state = 'CANCELLED' GROUP BY 1";
    let rows: Vec<(String, i64)> = sqlx::query_as(sql).fetch_all(trip).await?;
    Ok(rows.into_iter().collect())
}

async fn match_seconds(trip: &mut PgConnection) -> Result<Quantiles, sqlx::Error> {
    sqlx::query_as(
        "SELECT percentile_cont(0.5) WITHIN GROUP (ORDER BY s) AS p50, percentile_cont(0.95) WITHIN GROUP (ORDER BY s) AS p95
         FROM (SELECT extract(epoch FROM min(e.occurred_at) - t.created_at)::float8 AS s
               FROM trips t JOIN trip_events e ON e.trip = t.id AND e.kind IN ('OfferAccepted', 'TripExchanged') GROUP BY t.id, t.created_at) matched",
    )
    .fetch_one(trip)
    .await
}

async fn pickup_seconds(trip: &mut PgConnection) -> Result<Quantiles, sqlx::Error> {
    sqlx::query_as(
        "SELECT percentile_cont(0.5) WITHIN GROUP (ORDER BY s) AS p50, percentile_cont(0.95) WITHIN GROUP (ORDER BY s) AS p95
         FROM (SELECT extract(epoch FROM arrived_at - accepted_at)::float8 AS s FROM trips
               WHERE arrived_at IS NOT NULL AND accepted_at IS NOT NULL) picked_up",
    )
    .fetch_one(trip)
    .await
}

/// Scheduled rides are excluded, because their riders sent the request long before the pickup.
async fn wait_seconds(trip: &mut PgConnection) -> Result<Waits, sqlx::Error> {
    sqlx::query_as(
        "SELECT avg(s) AS mean, percentile_cont(0.5) WITHIN GROUP (ORDER BY s) AS p50,
                percentile_cont(0.95) WITHIN GROUP (ORDER BY s) AS p95, count(*) FILTER (WHERE s <= 300) AS within_5_min
         FROM (SELECT extract(epoch FROM t.arrived_at - t.created_at)::float8 AS s FROM trips t
               WHERE t.arrived_at IS NOT NULL
                 AND EXISTS (SELECT FROM trip_events e WHERE e.trip = t.id AND e.kind = 'TripStarted')
                 AND NOT EXISTS (SELECT FROM trip_events e WHERE e.trip = t.id AND e.kind = 'TripScheduled')) waited",
    )
    .fetch_one(trip)
    .await
}

async fn surge(trip: &mut PgConnection, pricing: &mut PgConnection) -> Result<Surge, sqlx::Error> {
    let quotes: Vec<uuid::Uuid> = sqlx::query_scalar("SELECT quote FROM trips")
        .fetch_all(trip)
        .await?;
    let sql = "SELECT min(surge_bp), max(surge_bp) FROM quotes WHERE quote_id = ANY ($1)";
    let (min_bp, max_bp) = sqlx::query_as(sql).bind(&quotes).fetch_one(pricing).await?;
    Ok(Surge { min_bp, max_bp })
}

async fn money(payment: &mut PgConnection) -> Result<Money, sqlx::Error> {
    let intents: Option<(String, i64, i64, i64)> = sqlx::query_as(
        "SELECT currency, coalesce(sum(held_minor) FILTER (WHERE processor_id IS NOT NULL AND state <> 'DECLINED'), 0)::bigint,
                sum(captured_minor)::bigint, coalesce(sum(held_minor) FILTER (WHERE state = 'HELD'), 0)::bigint
         FROM intents GROUP BY currency ORDER BY count(*) DESC LIMIT 1",
    )
    .fetch_optional(&mut *payment)
    .await?;
    let Some((currency, held_minor, captured_minor, on_hold_minor)) = intents else {
        return Ok(Money::default());
    };
    let (drivers_owed_minor, revenue_minor, tax_minor, ledger_sum_minor) = sqlx::query_as(
        "SELECT coalesce(sum(minor) FILTER (WHERE account LIKE 'drivers/%'), 0)::bigint,
                coalesce(sum(minor) FILTER (WHERE account = 'platform:revenue'), 0)::bigint,
                coalesce(sum(minor) FILTER (WHERE account = 'platform:tax'), 0)::bigint,
                coalesce(sum(minor), 0)::bigint
         FROM (SELECT account, CASE side WHEN 'credit' THEN posted_minor ELSE -posted_minor END AS minor
               FROM ledger.entries WHERE currency = $1) entry",
    )
    .bind(&currency)
    .fetch_one(&mut *payment)
    .await?;
    Ok(Money {
        currency,
        held_minor,
        captured_minor,
        on_hold_minor,
        drivers_owed_minor,
        revenue_minor,
        tax_minor,
        ledger_sum_minor,
    })
}
