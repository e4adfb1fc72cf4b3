//! The session, and the tables and statements of the layout by cells.
//!
//! `driver_by_cell` has a partition for each city, r7 cell and minute; `driver_last` has one for
//! each driver. Rows are only inserted, always complete and with the same time to live. There are
//! no deletes, NULLs or conditional writes, so reads do not have to skip tombstones. Partitions
//! older than [`oldest_minute`] are not read, because their rows begin to expire. The timestamp of
//! a write is the time of the position, so a late write does not replace a newer position.

use std::{borrow::Cow, pin::pin, sync::Arc, time::Duration};

use hexcab_types::{Cell, DriverId, Point};
use scylla::{
    client::{
        execution_profile::ExecutionProfile, session::Session, session_builder::SessionBuilder,
    },
    errors::{DbError, ExecutionError, NewSessionError, PrepareError, RequestAttemptError},
    policies::{
        retry::FallthroughRetryPolicy, speculative_execution::SimpleSpeculativeExecutionPolicy,
    },
    statement::{
        Consistency,
        batch::{Batch, BatchType},
        prepared::PreparedStatement,
        unprepared::Statement,
    },
};
use uuid::Uuid;

use super::{
    StoreConfig, StoredPosition,
    log::{self, cql::Logs},
    replication,
    tls::{self, TlsError},
    traced::{self, WriteSampler},
    tracks::{self, TrackStatements},
};
use crate::domain::{FeaturesNumber, Position, ProductNumber, Status};

/// The H3 resolution of the cells in `driver_by_cell`: 5 km².
pub const RESOLUTION: u8 = 7;
/// Number of minutes that are read, including the current one.
const READ_MINUTES: i64 = 3;
/// A minute is no longer read this long before its rows begin to expire, because positions may be
/// dated one second in the future.
const READ_MARGIN_MS: i64 = 2_000;
/// Maximum number of rows in one batch statement: 3 kB.
pub const BATCH_MAX: usize = 32;

const READ_TIMEOUT: Duration = Duration::from_millis(300);
const WRITE_TIMEOUT: Duration = Duration::from_millis(500);
const SCAN_TIMEOUT: Duration = Duration::from_secs(5);
const TABLES_TIMEOUT: Duration = Duration::from_secs(30);
const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);
/// A connection that has silently died is replaced after twice this time. With the driver's default
/// of 30 s and its pause before reconnecting, that would take more than a minute.
const KEEPALIVE: Duration = Duration::from_secs(10);
/// When a node has not responded after this time, the request is also sent to another node.
const SPECULATE_AFTER: Duration = Duration::from_millis(100);
const SCAN_PAGE: i32 = 5_000;

const MINUTE_MS: i64 = 60_000;

/// Rows expire after 180 seconds of real time, when the index has forgotten the driver, too.
/// Tombstones are kept for a shorter time.
pub const TABLE_OPTIONS: &str = "default_time_to_live = 180 AND gc_grace_seconds = 120 \
     AND compaction = {'class': 'TimeWindowCompactionStrategy', 'compaction_window_unit': 'MINUTES', 'compaction_window_size': 5}";
/// Lets ScyllaDB drop expired rows as soon as it compacts them. By default it waits for a repair
/// when there are several replicas, and the disk fills up. Waiting only protects deletes.
const DROP_EXPIRED: &str = "tombstone_gc = {'mode': 'immediate'}";
/// The same for tracks, which are deleted. Only this mode respects `gc_grace_seconds`.
const DROP_AFTER_GRACE: &str = "tombstone_gc = {'mode': 'timeout'}";
/// The columns that both tables have besides their keys.
const COLUMN_DEFINITIONS: &str = "lat_e7 int, lon_e7 int, recorded_ms bigint, status tinyint, product text, heading_deg smallint, \
     inaccurate boolean";
const COLUMN_NAMES: &str = "lat_e7, lon_e7, recorded_ms, status, product, heading_deg, inaccurate";

/// Why a request to the store failed.
#[derive(Debug, thiserror::Error)]
pub enum StoreError {
    #[error(
        "store.nodes is empty, so there is no store; set it to the nodes of ScyllaDB or Cassandra"
    )]
    NotConfigured,
    /// The first connection has not succeeded yet.
    #[error("there is no connection to the store yet")]
    NotConnected,
    #[error(transparent)]
    Tls(#[from] TlsError),
    #[error("cannot connect to the store")]
    Connect(#[source] Box<NewSessionError>),
    /// The store refused to prepare a statement, for example because a table is missing.
    #[error(
        "the store refused to prepare a statement; run `hexcab service location migrate` if a table is missing"
    )]
    Prepare(#[source] Box<PrepareError>),
    /// The request timed out or the store returned an error.
    #[error("a request to the store failed")]
    Execute(#[source] Box<ExecutionError>),
    /// The response does not have the expected format.
    #[error("cannot read the store's response: {0}")]
    InvalidResponse(String),
}

impl StoreError {
    #[expect(clippy::needless_pass_by_value, reason = "for `map_err`")]
    pub(super) fn invalid_response(error: impl ToString) -> Self {
        Self::InvalidResponse(error.to_string())
    }
}

impl From<NewSessionError> for StoreError {
    fn from(error: NewSessionError) -> Self {
        Self::Connect(Box::new(error))
    }
}

impl From<PrepareError> for StoreError {
    fn from(error: PrepareError) -> Self {
        Self::Prepare(Box::new(error))
    }
}

impl From<ExecutionError> for StoreError {
    fn from(error: ExecutionError) -> Self {
        Self::Execute(Box::new(error))
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Partition<'a> {
    pub city: &'a str,
    /// An r7 cell.
    pub cell: Cell,
    /// Minutes since 1970 by the city's clock.
    pub minute: i64,
}

impl<'a> Partition<'a> {
    pub fn new(city: &'a str, position: &Position) -> Self {
        Self {
            city,
            cell: cell_of(position.point),
            minute: minute_of(position.recorded_ms),
        }
    }
}

/// The r7 cell of a point.
pub fn cell_of(point: Point) -> Cell {
    point
        .cell(RESOLUTION)
        .expect("every point on earth has a cell of every resolution")
}

pub const fn minute_of(ms: i64) -> i64 {
    ms.div_euclid(MINUTE_MS)
}

/// The oldest minute that is read at this time. None of its rows has expired.
pub const fn oldest_minute(now_ms: i64) -> i64 {
    minute_of(now_ms + READ_MARGIN_MS) - (READ_MINUTES - 1)
}

/// A session with prepared statements.
pub struct Cql {
    session: Arc<Session>,
    pub logs: Logs,
    pub(super) tracks: TrackStatements,
    keep_by_cell: PreparedStatement,
    keep_last: PreparedStatement,
    by_cell: PreparedStatement,
    last: PreparedStatement,
    scan: PreparedStatement,
    by_cell_sampler: WriteSampler,
    last_sampler: WriteSampler,
}

impl Cql {
    /// Connects, creates the tables if `make_tables` is set, and prepares the statements.
    pub async fn connect(config: &StoreConfig, make_tables: bool) -> Result<Self, StoreError> {
        let session = open_session(config).await?;
        if make_tables {
            let keyspace = &config.keyspace;
            // Even with IF NOT EXISTS, the statement needs the right to create any keyspace.
            if replication::read_existing(&session, keyspace)
                .await?
                .is_none()
            {
                session.query_unpaged(create_keyspace(config), ()).await?;
            }
            let statements = create_tables(keyspace)
                .into_iter()
                .chain(log::cql::create_tables(keyspace))
                .chain([
                    tracks::create_table(keyspace),
                    tracks::keep_tombstones(keyspace),
                ]);
            for statement in statements {
                session.query_unpaged(statement, ()).await?;
            }
            for (table, option) in TABLES
                .into_iter()
                .chain(log::cql::TABLES)
                .map(|table| (table, DROP_EXPIRED))
                .chain([(tracks::TABLE, DROP_AFTER_GRACE)])
            {
                let statement = format!("ALTER TABLE {keyspace}.{table} WITH {option}");
                let altered = session.query_unpaged(statement, ()).await;
                if let Err(error) = altered
                    && !is_syntax_error(&error)
                {
                    return Err(error.into());
                }
            }
        }
        Self::prepare(Arc::new(session), &config.keyspace).await
    }

    async fn prepare(session: Arc<Session>, keyspace: &str) -> Result<Self, StoreError> {
        let keep = |table: &str, key: &str, marks: &str| {
            format!(
                "INSERT INTO {keyspace}.{table} ({key}, {COLUMN_NAMES}) VALUES ({marks}, ?, ?, ?, ?, ?, ?, ?) USING TIMESTAMP ?"
            )
        };
        let keep_by_cell = keep(
            "driver_by_cell",
            "city, cell_r7, minute, driver",
            "?, ?, ?, ?",
        );
        let keep_last = keep("driver_last", "driver, city", "?, ?");
        let by_cell = format!(
            "SELECT driver, city, {COLUMN_NAMES} FROM {keyspace}.driver_by_cell WHERE city = ? AND cell_r7 = ? AND minute = ?"
        );
        let last = format!(
            "SELECT driver, city, {COLUMN_NAMES} FROM {keyspace}.driver_last WHERE driver = ?"
        );
        let scan = format!(
            "SELECT driver, city, {COLUMN_NAMES} FROM {keyspace}.driver_last WHERE token(driver) >= ? AND token(driver) <= ?"
        );
        let mut scan = prepare(&session, scan, SCAN_TIMEOUT).await?;
        scan.set_page_size(SCAN_PAGE);
        Ok(Self {
            keep_by_cell: prepare(&session, keep_by_cell, WRITE_TIMEOUT).await?,
            keep_last: prepare(&session, keep_last, WRITE_TIMEOUT).await?,
            by_cell: prepare(&session, by_cell, READ_TIMEOUT).await?,
            last: prepare(&session, last, READ_TIMEOUT).await?,
            scan,
            by_cell_sampler: WriteSampler::default(),
            last_sampler: WriteSampler::default(),
            logs: Logs::prepare(session.clone(), keyspace).await?,
            tracks: TrackStatements::prepare(session.clone(), keyspace).await?,
            session,
        })
    }

    /// Writes positions of one partition, each with the text of the column `product`. At most
    /// [`BATCH_MAX`] at a time.
    pub async fn write_by_cell(
        &self,
        at: Partition<'_>,
        rows: &[(Position, Cow<'_, str>)],
    ) -> Result<(), StoreError> {
        let mut batch = Batch::new(BatchType::Unlogged);
        batch.set_is_idempotent(true);
        batch.set_request_timeout(Some(WRITE_TIMEOUT));
        let mut values = Vec::with_capacity(rows.len());
        for (position, offer) in rows {
            batch.append_statement(self.keep_by_cell.clone());
            let cell = at.cell.to_u64() as i64;
            let row = row(position, offer);
            values.push((
                at.city, cell, at.minute, row.0, row.1, row.2, row.3, row.4, row.5, row.6, row.7,
                row.8,
            ));
        }
        let request = pin!(self.session.batch(&batch, values));
        self.by_cell_sampler
            .write("BATCH INSERT", &self.keep_by_cell, request)
            .await?;
        Ok(())
    }

    pub async fn write_newest(
        &self,
        city: &str,
        position: &Position,
        offer: &str,
    ) -> Result<(), StoreError> {
        let row = row(position, offer);
        let values = (
            row.0, city, row.1, row.2, row.3, row.4, row.5, row.6, row.7, row.8,
        );
        let request = pin!(self.session.execute_unpaged(&self.keep_last, values));
        self.last_sampler
            .write("INSERT", &self.keep_last, request)
            .await?;
        Ok(())
    }

    pub async fn read_by_cell(&self, at: Partition<'_>) -> Result<Vec<StoredPosition>, StoreError> {
        let key = (at.city, at.cell.to_u64() as i64, at.minute);
        let request = pin!(self.session.execute_unpaged(&self.by_cell, key));
        let answer = traced::read(&self.by_cell, request).await?;
        rows(answer)
    }

    pub async fn read_newest(
        &self,
        driver: DriverId,
    ) -> Result<Option<StoredPosition>, StoreError> {
        let key = (driver.uuid(),);
        let request = pin!(self.session.execute_unpaged(&self.last, key));
        let answer = traced::read(&self.last, request).await?;
        Ok(rows(answer)?.pop())
    }

    /// Reads the newest positions of all drivers whose token is in this range, page by page.
    pub async fn scan(
        &self,
        tokens: std::ops::RangeInclusive<i64>,
        mut visit: impl FnMut(Vec<StoredPosition>),
    ) -> Result<(), StoreError> {
        let mut state = scylla::response::PagingState::start();
        loop {
            let (answer, next) = self
                .session
                .execute_single_page(&self.scan, (tokens.start(), tokens.end()), state)
                .await?;
            visit(rows(answer)?);
            match next.into_paging_control_flow() {
                std::ops::ControlFlow::Break(()) => return Ok(()),
                std::ops::ControlFlow::Continue(more) => state = more,
            }
        }
    }
}

pub async fn open_session(config: &StoreConfig) -> Result<Session, StoreError> {
    let profile = ExecutionProfile::builder()
        .consistency(Consistency::One)
        .request_timeout(Some(TABLES_TIMEOUT))
        // Do not retry: all requests are repeated after a short time anyway.
        .retry_policy(Arc::new(FallthroughRetryPolicy::new()))
        .speculative_execution_policy(Some(Arc::new(SimpleSpeculativeExecutionPolicy {
            max_retry_count: 1,
            retry_interval: SPECULATE_AFTER,
        })))
        .build();
    let nodes = config.nodes.split(',').map(str::trim);
    let mut builder = SessionBuilder::new()
        .known_nodes(nodes.filter(|node| !node.is_empty()))
        .connection_timeout(CONNECT_TIMEOUT)
        .keepalive_interval(KEEPALIVE)
        .keepalive_timeout(KEEPALIVE)
        // With the keyspace's metadata the driver sends each request to a node that has the
        // row.
        .keyspaces_to_fetch([&config.keyspace])
        .disallow_shard_aware_port(!config.shard_aware_port)
        .tls_context(tls::client(config)?)
        .default_execution_profile_handle(profile.into_handle());
    if !config.user.is_empty() {
        let password = config
            .password
            .as_ref()
            .map_or("", |secret| secret.expose());
        builder = builder.user(&config.user, password);
    }
    Ok(builder.build().await?)
}

/// Prepares a statement that may be sent twice.
pub async fn prepare(
    session: &Session,
    cql: String,
    timeout: Duration,
) -> Result<PreparedStatement, StoreError> {
    let mut statement = Statement::new(cql);
    statement.set_is_idempotent(true);
    statement.set_request_timeout(Some(timeout));
    Ok(session.prepare(statement).await?)
}

/// Whether the store does not know an option. Cassandra does not have `tombstone_gc`.
const fn is_syntax_error(error: &ExecutionError) -> bool {
    matches!(
        error,
        ExecutionError::LastAttemptError(RequestAttemptError::DbError(DbError::SyntaxError, _))
    )
}

const TABLES: [&str; 2] = ["driver_by_cell", "driver_last"];

fn create_keyspace(config: &StoreConfig) -> String {
    let StoreConfig {
        keyspace,
        replication,
        ..
    } = config;
    format!("CREATE KEYSPACE IF NOT EXISTS {keyspace} WITH replication = {replication}")
}

fn create_tables(keyspace: &str) -> [String; 2] {
    [
        format!(
            "CREATE TABLE IF NOT EXISTS {keyspace}.driver_by_cell (city text, cell_r7 bigint, minute bigint, driver uuid, \
             {COLUMN_DEFINITIONS}, PRIMARY KEY ((city, cell_r7, minute), driver)) WITH {TABLE_OPTIONS}"
        ),
        format!(
            "CREATE TABLE IF NOT EXISTS {keyspace}.driver_last (driver uuid PRIMARY KEY, city text, {COLUMN_DEFINITIONS}) WITH {TABLE_OPTIONS}"
        ),
    ]
}

type Row<'a> = (Uuid, i32, i32, i64, i8, &'a str, i16, bool, i64);

/// The column values of a position. The last one is the timestamp of the write in microseconds.
fn row<'a>(position: &Position, offer: &'a str) -> Row<'a> {
    (
        position.driver.uuid(),
        position.point.lat_e7(),
        position.point.lon_e7(),
        position.recorded_ms,
        position.status.bits() as i8,
        offer,
        heading_column(position),
        position.inaccurate,
        position.recorded_ms.saturating_mul(1_000),
    )
}

fn rows(
    answer: scylla::response::query_result::QueryResult,
) -> Result<Vec<StoredPosition>, StoreError> {
    type Read = (Uuid, String, i32, i32, i64, i8, String, i16, bool);
    let answer = answer
        .into_rows_result()
        .map_err(StoreError::invalid_response)?;
    let mut all = Vec::with_capacity(answer.rows_num());
    for row in answer
        .rows::<Read>()
        .map_err(StoreError::invalid_response)?
    {
        let (driver, city, lat_e7, lon_e7, recorded_ms, status, offer, heading_deg, inaccurate) =
            row.map_err(StoreError::invalid_response)?;
        let point = Point::from_e7(lat_e7, lon_e7).map_err(StoreError::invalid_response)?;
        let (heading_deg, moving) = heading_from_column(heading_deg);
        all.push(StoredPosition {
            city,
            offer,
            position: Position {
                driver: DriverId::from(driver),
                point,
                recorded_ms,
                status: Status::from_bits(status as u8),
                product: ProductNumber(0),
                features: FeaturesNumber::NONE,
                heading_deg,
                moving,
                inaccurate,
            },
        });
    }
    Ok(all)
}

/// The heading, negative for a moving driver and -360 for a moving driver who heads north. It is
/// not a separate column, so that replicas of the previous version can still read the row; for them
/// the heading has the same meaning.
const fn heading_column(position: &Position) -> i16 {
    let heading_deg = position.heading_deg as i16;
    match (position.moving, heading_deg) {
        (false, _) => heading_deg,
        (true, 0) => -360,
        (true, _) => -heading_deg,
    }
}

/// The heading, and whether the driver moved.
const fn heading_from_column(column: i16) -> (u16, bool) {
    if column < 0 {
        (column.unsigned_abs() % 360, true)
    } else {
        (column.unsigned_abs(), false)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_heading_column_also_stores_whether_the_driver_moves() {
        for (heading_deg, moving) in [
            (0, false),
            (0, true),
            (90, false),
            (359, true),
            (360, false),
        ] {
            let position = Position {
                driver: DriverId::from(Uuid::from_u128(1)),
                point: Point::from_e7(1, 1).unwrap(),
                recorded_ms: 1,
                status: Status::Available,
                product: ProductNumber(0),
                features: FeaturesNumber::NONE,
                heading_deg,
                moving,
                inaccurate: false,
            };
            let column = heading_column(&position);
            assert_eq!(heading_from_column(column), (heading_deg, moving));
            assert_eq!(column.unsigned_abs() % 360, heading_deg % 360);
        }
    }

    #[test]
    fn partitions_are_not_read_after_their_rows_begin_to_expire() {
        // A position may be dated one second in the future. Its row expires 180 seconds after the
        // write.
        for now_ms in (0..600_000).step_by(500) {
            let first_written_ms = oldest_minute(now_ms) * MINUTE_MS - 1_000;
            assert!(now_ms < first_written_ms + 180_000, "{now_ms}");
            assert!(oldest_minute(now_ms) < minute_of(now_ms));
        }
    }
}
