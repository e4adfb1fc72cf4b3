//! Reads the promises that were broken although the books agree. The notification service records
//! them. They are no violations: no data is wrong, but a rider or driver was let down.

use std::fmt;

use anyhow::Context as _;
use hexcab_proto::{convert::EnumText as _, notification::v1::BrokenPromiseKind as Kind};
use hexcab_types::{Money, Timestamp};
use serde::Serialize;
use sqlx::FromRow;
use uuid::Uuid;

use crate::{Databases, MAX_FINDINGS};

#[derive(Debug, Clone, Serialize, FromRow)]
pub struct BrokenPromise {
    /// Such as `CAR_NOT_ASKED`.
    pub kind: String,
    pub trip: Uuid,
    occurred_at: Timestamp,
    distance_m: Option<i32>,
    late_s: Option<i32>,
    currency: Option<String>,
    former_fare_minor: Option<i64>,
    fare_minor: Option<i64>,
}

impl BrokenPromise {
    fn amount(&self, minor: Option<i64>) -> Option<String> {
        Some(Money::new(minor?, self.currency.as_ref()?.parse().ok()?).to_string())
    }
}

impl fmt::Display for BrokenPromise {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let metres = self.distance_m.unwrap_or_default();
        let minutes = self.late_s.unwrap_or_default() / 60;
        let before = self.amount(self.former_fare_minor).unwrap_or_default();
        let after = self.amount(self.fare_minor).unwrap_or_default();
        write!(f, "{}: ", self.kind)?;
        match Kind::from_text(&self.kind).unwrap_or_default() {
            Kind::CarNotAsked => write!(
                f,
                "the order expired, and a free car {metres} m away was never asked"
            ),
            Kind::BookingLate => write!(
                f,
                "the booked car was {minutes} minutes late, without an alert"
            ),
            Kind::BookingExpired => write!(f, "the booking got no car, without an alert"),
            Kind::DriverStood => write!(
                f,
                "the driver stood {metres} m from the pickup, without an alert"
            ),
            Kind::PriceChanged => write!(f, "{before} became {after} for the same ride"),
            Kind::RideUnpaid => write!(f, "the end of the ride was refused, without an alert"),
            Kind::Unspecified => write!(f, "a later release has recorded this"),
        }
    }
}

/// All that are stored, the newest first.
pub async fn read(databases: &mut Databases) -> anyhow::Result<Vec<BrokenPromise>> {
    let Some(database) = &mut databases.notification else {
        return Ok(Vec::new());
    };
    if !crate::has_table(database, "broken_promises").await? {
        return Ok(Vec::new());
    }
    sqlx::query_as(
        "SELECT kind, trip_id AS trip, occur_time AS occurred_at, distance_m, late_s, currency, former_fare_minor, fare_minor \
         FROM broken_promises ORDER BY occur_time DESC",
    )
    .fetch_all(database)
    .await
    .context("cannot read the broken promises")
}

/// Prints their number, and the newest ones.
pub fn print(promises: &[BrokenPromise]) {
    println!("broken promises: {}", promises.len());
    for promise in promises.iter().take(MAX_FINDINGS) {
        let at = promise.occurred_at.format("%F %R UTC");
        println!("  {}  {at}  {promise}", promise.trip);
    }
    if promises.len() > MAX_FINDINGS {
        println!(
            "  … and {} more; --json has all",
            promises.len() - MAX_FINDINGS
        );
    }
}
