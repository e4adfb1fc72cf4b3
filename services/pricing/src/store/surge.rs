//! Demand and surge snapshots in Postgres. The state of the computation is stored with the
//! snapshots, so a restarted process or another replica continues from the last one.

use std::collections::BTreeMap;

use hexcab_bus::{Incoming, Outgoing, inbox, outbox};
use hexcab_cities::SurgeRules;
use hexcab_market::surge::{
    CellSurge, Snapshot, Targets,
    pickup_time::{self, RoadsAt},
};
use hexcab_pg::PgError;
use hexcab_types::{Cell, CityId, RiderId, SnapshotId, Timestamp, TripId};
use sqlx::{PgConnection, types::Json};
use uuid::Uuid;

use super::{DemandRecord, Store, add_demand, invalid_row};

/// How long snapshots are stored, in seconds of the city's clock. They explain the quotes of the
/// last day.
const SNAPSHOTS_KEEP_S: i64 = 86_400;
/// How long demand is stored, in seconds of the city's clock. `hexcab verify` compares it with the
/// trips.
const DEMAND_KEEP_S: i64 = 30 * 86_400;
/// How long a quote is stored that nobody has booked, in seconds of the city's clock: longer than
/// the demand that it was.
const UNBOOKED_KEEP_S: i64 = 31 * 86_400;
/// The number of rows of each table that a computation may delete without new demand, so that its
/// transaction stays short.
const PRUNE_MAX: i64 = 500;
/// The number of rows that it may delete in addition for each row of new demand. With less than
/// one, the table of a busy city would grow for ever.
const PRUNE_PER_NEW: i64 = 2;

pub struct RequestedTrip {
    pub trip: TripId,
    pub rider: RiderId,
    pub city: CityId,
    pub cell: Cell,
    pub at: Timestamp,
}

#[derive(Clone, Copy)]
pub struct SurgeRun<'a> {
    pub city: &'a CityId,
    pub rules: &'a SurgeRules,
    /// The time by the city's clock.
    pub now: Timestamp,
    pub id: SnapshotId,
    /// `None` makes the multiplier of every cell 1.
    pub pickup_times: Option<&'a PickupTimes<'a>>,
}

/// These need routes, which are computed before the transaction begins.
pub struct PickupTimes<'a> {
    pub targets: Targets,
    pub roads: RoadsAt<'a>,
}

impl SurgeRun<'_> {
    /// The number of the interval at this time, counted by the city's clock. Each interval is
    /// computed once, by any replica.
    fn slot(&self, at: Timestamp) -> i64 {
        at.timestamp().div_euclid(self.rules.interval_s.into())
    }

    /// Another replica can have begun the next interval. A snapshot after this time is from a clock
    /// that was ahead, and surge would stand still until then if it counted as the newest.
    fn horizon(&self) -> Timestamp {
        self.now + chrono::TimeDelta::seconds(2 * i64::from(self.rules.interval_s))
    }
}

/// The number of quotes and of trip requests per cell since the previous demand event.
pub type DemandCounts = BTreeMap<Cell, (i32, i32)>;

#[derive(Debug, Clone)]
pub struct ComputedSurge {
    pub snapshot: Snapshot,
    /// Whether this call computed the snapshot. If it is false, another replica had done it before.
    pub is_new: bool,
}

impl Store {
    /// Counts a requested trip as demand. Returns false when the event was handled before.
    pub async fn count_request(
        &self,
        consumer: &str,
        event: &Incoming,
        request: &RequestedTrip,
    ) -> Result<bool, PgError> {
        Ok(self.count_requests(consumer, &[(event, request)]).await? > 0)
    }

    /// Returns how many of the events were not handled before.
    pub(crate) async fn count_requests(
        &self,
        consumer: &str,
        requests: &[(&Incoming, &RequestedTrip)],
    ) -> Result<usize, PgError> {
        if requests.is_empty() {
            return Ok(0);
        }
        let events = &hexcab_pg::column(requests, |(event, _)| *event);
        self.pg
            .idempotent("pricing.count_request", |mut tx| async move {
                let new = inbox::record_new(&mut tx, consumer, events).await?;
                let records: Vec<_> = requests
                    .iter()
                    .filter(|(event, _)| new.contains(&event.id))
                    .map(|(_, request)| DemandRecord {
                        kind: "request",
                        subject: request.trip.uuid(),
                        city: request.city.as_str(),
                        cell: request.cell,
                        rider: request.rider,
                        at: request.at,
                    })
                    .collect();
                add_demand(&mut tx, &records).await?;
                Ok(new.len())
            })
            .await
    }

    pub async fn newest_snapshot(&self, city: &CityId) -> Result<Option<Snapshot>, PgError> {
        let mut connection = self.pg.pool().acquire().await?;
        newest_snapshot_row(&mut connection, city, None).await
    }

    /// Computes the snapshot of an interval. Stores it in one transaction with the events that
    /// `events_of` builds from it and from the new demand. If the interval already has a snapshot,
    /// returns that one.
    pub async fn compute_surge(
        &self,
        run: SurgeRun<'_>,
        events_of: impl Fn(&Snapshot, &DemandCounts) -> [Outgoing; 2] + Sync,
    ) -> Result<ComputedSurge, PgError> {
        let events_of = &events_of;
        let _turn = self.surge_turn.lock().await;
        self.pg
            .serializable("pricing.surge_tick", |mut tx| async move {
                wait_for_other_replicas(&mut tx).await?;
                let before = newest_snapshot_row(&mut tx, run.city, Some(run.horizon())).await?;
                // The stored number does not count here, because it depends on the length that the
                // interval had at that time.
                if let Some(snapshot) = before.clone()
                    && run.slot(snapshot.created_at) >= run.slot(run.now)
                {
                    return Ok(ComputedSurge {
                        snapshot,
                        is_new: false,
                    });
                }
                let snapshot = compute(&run, before);
                insert(&mut tx, &run, &snapshot).await?;
                let observed = mark_demand_published(&mut tx, &run).await?;
                for event in events_of(&snapshot, &observed) {
                    outbox::append(&mut tx, &event).await?;
                }
                let new: i64 = observed
                    .values()
                    .map(|(quotes, requests)| i64::from(*quotes) + i64::from(*requests))
                    .sum();
                prune(&mut tx, &run, PRUNE_MAX + PRUNE_PER_NEW * new).await?;
                Ok(ComputedSurge {
                    snapshot,
                    is_new: true,
                })
            })
            .await
    }
}

/// Must come before the first query, which fixes what the transaction can see. It then sees the
/// result of the replica before it, and does not conflict with it. An advisory lock would not do
/// that, because it is taken by a query.
async fn wait_for_other_replicas(connection: &mut PgConnection) -> Result<(), PgError> {
    // A large city can take longer than `lock_timeout`. `statement_timeout` still limits the wait.
    for statement in [
        "SET LOCAL lock_timeout = 0",
        "LOCK TABLE surge_turn IN EXCLUSIVE MODE",
    ] {
        sqlx::query(statement).execute(&mut *connection).await?;
    }
    Ok(())
}

/// If the previous snapshot is stale, the computation starts without it.
fn compute(run: &SurgeRun<'_>, before: Option<Snapshot>) -> Snapshot {
    let start = before.filter(|snapshot| snapshot.is_fresh(run.rules, run.now));
    let elapsed_s = start
        .as_ref()
        .map_or(f64::from(run.rules.interval_s), |start| {
            (run.now - start.created_at).as_seconds_f64()
        });
    let before = start.map(|start| start.cells).unwrap_or_default();
    let cells = run.pickup_times.map_or_else(Vec::new, |times| {
        let mut roads = times.roads;
        pickup_time::next_cells(run.rules, &before, elapsed_s, &times.targets, &mut roads)
    });
    Snapshot {
        id: run.id,
        created_at: run.now,
        cells,
    }
}

/// Marks all new demand as published with this snapshot, and returns its counts.
async fn mark_demand_published(
    connection: &mut PgConnection,
    run: &SurgeRun<'_>,
) -> Result<DemandCounts, PgError> {
    // By a mark and not by time: demand that is committed late is then published with the next
    // snapshot.
    let published: Vec<(i64, String, i64)> = sqlx::query_as(
        "WITH published AS (UPDATE demand SET observed_by = $2 WHERE city = $1 AND observed_by IS NULL RETURNING cell, kind) \
         SELECT cell, kind, count(*) FROM published GROUP BY cell, kind",
    )
    .bind(run.city.as_str())
    .bind(run.id.uuid())
    .fetch_all(connection)
    .await?;
    let mut observed = DemandCounts::new();
    for (cell, kind, count) in published {
        let count = i32::try_from(count).unwrap_or(i32::MAX);
        let counts = observed.entry(cell_from_column(cell)?).or_default();
        if kind == "quote" {
            counts.0 += count
        } else {
            counts.1 += count
        }
    }
    Ok(observed)
}

async fn newest_snapshot_row(
    connection: &mut PgConnection,
    city: &CityId,
    until: Option<Timestamp>,
) -> Result<Option<Snapshot>, PgError> {
    type Row = (Uuid, Timestamp, Json<Vec<CellSurge>>);
    let row: Option<Row> = sqlx::query_as(
        "SELECT snapshot_id, create_time, cells FROM surge_snapshots \
         WHERE city = $1 AND create_time <= coalesce($2::timestamptz, 'infinity') ORDER BY create_time DESC LIMIT 1",
    )
    .bind(city.as_str())
    .bind(until)
    .fetch_optional(connection)
    .await?;
    Ok(row.map(|(id, created_at, Json(cells))| Snapshot {
        id: id.into(),
        created_at,
        cells,
    }))
}

async fn insert(
    connection: &mut PgConnection,
    run: &SurgeRun<'_>,
    snapshot: &Snapshot,
) -> Result<(), PgError> {
    // During an upgrade, a replica that takes no lock can have just inserted this interval. ON
    // CONFLICT makes that a serialization failure, so the next attempt finds its snapshot.
    sqlx::query(
        "INSERT INTO surge_snapshots (snapshot_id, city, slot, create_time, cells) VALUES ($1, $2, $3, $4, $5) \
         ON CONFLICT (city, slot) DO NOTHING RETURNING snapshot_id",
    )
        .bind(snapshot.id.uuid())
        .bind(run.city.as_str())
        .bind(run.slot(run.now))
        .bind(snapshot.created_at)
        .bind(Json(&snapshot.cells))
        .fetch_one(connection)
        .await?;
    Ok(())
}

/// Deletes old snapshots, old demand, and old quotes that nobody has booked, of each at most
/// `rows_max` rows.
async fn prune(
    connection: &mut PgConnection,
    run: &SurgeRun<'_>,
    rows_max: i64,
) -> Result<(), PgError> {
    let before = |keep_s| run.now - chrono::TimeDelta::seconds(keep_s);
    sqlx::query(
        "DELETE FROM surge_snapshots WHERE snapshot_id IN \
         (SELECT snapshot_id FROM surge_snapshots WHERE city = $1 AND create_time < $2 LIMIT $3)",
    )
    .bind(run.city.as_str())
    .bind(before(SNAPSHOTS_KEEP_S))
    .bind(rows_max)
    .execute(&mut *connection)
    .await?;
    sqlx::query(
        "DELETE FROM demand WHERE (kind, subject_id) IN \
         (SELECT kind, subject_id FROM demand WHERE city = $1 AND occur_time < $2 LIMIT $3)",
    )
    .bind(run.city.as_str())
    .bind(before(DEMAND_KEEP_S))
    .bind(rows_max)
    .execute(&mut *connection)
    .await?;
    sqlx::query(
        "DELETE FROM quotes WHERE quote_id IN \
         (SELECT quote_id FROM unbooked_quotes WHERE create_time < $1 ORDER BY create_time LIMIT $2)",
    )
    .bind(before(UNBOOKED_KEEP_S))
    .bind(rows_max)
    .execute(connection)
    .await?;
    Ok(())
}

pub(super) fn cell_from_column(column: i64) -> Result<Cell, PgError> {
    // Postgres has no unsigned integers, so the column has the same bits as a bigint.
    Cell::from_u64(column.cast_unsigned()).map_err(invalid_row)
}
