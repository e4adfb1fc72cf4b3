//! The table of tracks: a partition for each driver, with a row for each chunk.
//!
//! Rows are written and read with a quorum, so every replica reads what another has acknowledged.
//! They are ordered by their newest position, so a read of one ride skips the rest of the day.

use std::{ops::ControlFlow, pin::pin, sync::Arc, time::Duration};

use hexcab_types::DriverId;
use scylla::{
    client::session::Session,
    response::PagingState,
    statement::{Consistency, prepared::PreparedStatement},
};

use super::{
    StoreError,
    connection::Connection,
    cql::prepare,
    traced::{self, WriteSampler},
};
use crate::{
    domain::track::{Chunk, Record, Records},
    tracks::RETENTION,
};

/// A command of the gateway waits two seconds for a track.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(1);
const PAGE_ROWS: i32 = 5_000;

pub(super) const TABLE: &str = "track_chunks";

/// Chunks that end at the same time differ in their checksum, and a repeated write replaces itself.
pub(super) fn create_table(keyspace: &str) -> String {
    format!(
        "CREATE TABLE IF NOT EXISTS {keyspace}.{TABLE} (driver uuid, newest_ms bigint, checksum int, \
         count int, positions blob, PRIMARY KEY (driver, newest_ms, checksum)) \
         WITH default_time_to_live = {} \
         AND compaction = {{'class': 'TimeWindowCompactionStrategy', \
         'compaction_window_unit': 'HOURS', 'compaction_window_size': 1}}",
        RETENTION.as_secs()
    )
}

/// Keeps the tombstone of an erasure until the erased rows have expired. Otherwise a node that has
/// missed the erasure would bring them back.
pub(super) fn keep_tombstones(keyspace: &str) -> String {
    let grace_s = RETENTION.as_secs();
    format!("ALTER TABLE {keyspace}.{TABLE} WITH gc_grace_seconds = {grace_s}")
}

pub(super) struct TrackStatements {
    session: Arc<Session>,
    insert: PreparedStatement,
    select: PreparedStatement,
    delete: PreparedStatement,
    sampler: WriteSampler,
}

impl TrackStatements {
    pub(super) async fn prepare(session: Arc<Session>, keyspace: &str) -> Result<Self, StoreError> {
        let table = format!("{keyspace}.{TABLE}");
        let insert = format!(
            "INSERT INTO {table} (driver, newest_ms, checksum, count, positions) VALUES (?, ?, ?, ?, ?)"
        );
        let select = format!("SELECT positions FROM {table} WHERE driver = ? AND newest_ms >= ?");
        let delete = format!("DELETE FROM {table} WHERE driver = ?");
        Ok(Self {
            insert: prepare_for_quorum(&session, insert).await?,
            select: prepare_for_quorum(&session, select).await?,
            delete: prepare_for_quorum(&session, delete).await?,
            sampler: WriteSampler::default(),
            session,
        })
    }

    async fn append(&self, driver: DriverId, chunk: &Chunk) -> Result<(), StoreError> {
        let positions = chunk.to_archived();
        let checksum = crc32fast::hash(&positions).cast_signed();
        let count = i32::try_from(chunk.len()).unwrap_or(i32::MAX);
        let row = (driver.uuid(), chunk.newest_ms(), checksum, count, positions);
        let request = pin!(self.session.execute_unpaged(&self.insert, row));
        self.sampler.write("INSERT", &self.insert, request).await?;
        Ok(())
    }

    async fn read(&self, driver: DriverId, start_ms: i64) -> Result<Vec<Record>, StoreError> {
        let key = (driver.uuid(), start_ms);
        let mut records = Vec::new();
        let mut next = ControlFlow::Continue(PagingState::start());
        while let ControlFlow::Continue(state) = next.clone() {
            let request = Box::pin(async {
                let select = &self.select;
                let (page, rest) = self.session.execute_single_page(select, key, state).await?;
                next = rest.into_paging_control_flow();
                Ok(page)
            });
            let page = traced::read(&self.select, request)
                .await?
                .into_rows_result()
                .map_err(StoreError::invalid_response)?;
            for row in page.rows().map_err(StoreError::invalid_response)? {
                let (positions,): (&[u8],) = row.map_err(StoreError::invalid_response)?;
                records.extend(Records::from_archived(positions));
            }
        }
        Ok(records)
    }

    async fn erase(&self, driver: DriverId) -> Result<(), StoreError> {
        let key = (driver.uuid(),);
        self.session.execute_unpaged(&self.delete, key).await?;
        Ok(())
    }
}

async fn prepare_for_quorum(
    session: &Session,
    cql: String,
) -> Result<PreparedStatement, StoreError> {
    let mut statement = prepare(session, cql, REQUEST_TIMEOUT).await?;
    statement.set_consistency(Consistency::Quorum);
    statement.set_page_size(PAGE_ROWS);
    Ok(statement)
}

/// The table as an archive of tracks. During an outage, its calls fail without a request.
pub(crate) struct TrackTable(pub(super) Arc<Connection>);

impl TrackTable {
    pub(crate) fn is_down(&self) -> bool {
        self.0.session_unless_down().is_err()
    }

    pub(crate) async fn append(&self, driver: DriverId, chunk: &Chunk) -> Result<(), StoreError> {
        let cql = self.0.session_unless_down()?;
        self.recorded(cql.tracks.append(driver, chunk).await)
    }

    /// The records of the chunks that reach this time.
    pub(crate) async fn read(
        &self,
        driver: DriverId,
        start_ms: i64,
    ) -> Result<Vec<Record>, StoreError> {
        let cql = self.0.session_unless_down()?;
        self.recorded(cql.tracks.read(driver, start_ms).await)
    }

    pub(crate) async fn erase(&self, driver: DriverId) -> Result<(), StoreError> {
        let cql = self.0.session_unless_down()?;
        self.recorded(cql.tracks.erase(driver).await)
    }

    fn recorded<T>(&self, result: Result<T, StoreError>) -> Result<T, StoreError> {
        self.0.record_result(&result);
        result
    }
}
