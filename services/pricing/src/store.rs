//! The Postgres database of pricing. Write transactions are SERIALIZABLE, so they may run several
//! times.
//!
//! - `quotes`: the quotes; each of them also counts as demand
//! - `fares`: the dated versions of a city's fare policies
//! - `surge`: demand from trips, and surge snapshots; `surge_report`: quotes by multiplier
//! - `waiting`: the riders who wait for a car
//!
//! There is no trait in front of this store, because pricing has no other implementation. Its tests
//! use a real Postgres.

mod fares;
mod quotes;
mod surge;
mod surge_report;
mod waiting;

use std::sync::Arc;

use hexcab_bus::ServiceDatabase;
use hexcab_pg::{Pg, PgError, column as values, invalid_row};
use hexcab_types::{Cell, RiderId, Timestamp};
use sqlx::PgConnection;
use tokio::sync::Mutex;
use uuid::Uuid;

pub use surge::{ComputedSurge, DemandCounts, PickupTimes, RequestedTrip, SurgeRun};
pub use surge_report::SurgeLevel;
pub(crate) use waiting::{StartedWait, WaitChanges};

pub static DATABASE: ServiceDatabase = ServiceDatabase {
    service: "pricing",
    migrations: sqlx::migrate!("./migrations"),
};

#[derive(Debug, Clone)]
pub struct Store {
    pg: Pg,
    /// All cities compute their surge at the same instant. They wait here, because waiting for the
    /// lock in Postgres would take all connections of the pool.
    surge_turn: Arc<Mutex<()>>,
}

impl Store {
    /// Creates the store of a database with the tables of [`DATABASE`].
    pub fn new(pg: Pg) -> Self {
        Self {
            pg,
            surge_turn: Arc::default(),
        }
    }
}

/// One quote or trip request, counted as demand.
struct DemandRecord<'a> {
    kind: &'static str,
    subject: Uuid,
    city: &'a str,
    cell: Cell,
    rider: RiderId,
    at: Timestamp,
}

/// Stores demand in the open transaction. Demand that is stored already is not counted again.
async fn add_demand(
    connection: &mut PgConnection,
    records: &[DemandRecord<'_>],
) -> Result<(), PgError> {
    sqlx::query(
        "INSERT INTO demand (kind, subject_id, city, cell, rider_id, occur_time) \
         SELECT * FROM unnest($1::text[], $2::uuid[], $3::text[], $4::bigint[], $5::uuid[], $6::timestamptz[]) \
         ON CONFLICT ON CONSTRAINT demand_once DO NOTHING",
    )
    .bind(values(records, |record| record.kind))
    .bind(values(records, |record| record.subject))
    .bind(values(records, |record| record.city))
    .bind(values(records, |record| column(record.cell)))
    .bind(values(records, |record| record.rider.uuid()))
    .bind(values(records, |record| record.at))
    .execute(connection)
    .await?;
    Ok(())
}

/// Converts a cell to a `bigint`. The top bit of an H3 index is always 0, so it fits.
fn column(cell: Cell) -> i64 {
    cell.to_u64().cast_signed()
}
