//! Saves positions to ScyllaDB or Apache Cassandra, so that replicas know each other's drivers and
//! a restarted replica knows the positions from before.
//!
//! - [`connection`]: the session with the store, and whether the store works; [`tls`]: its
//!   encryption; [`replication`]: whether the keyspace has the configured number of copies
//! - [`flush`]: saves new positions every second; [`tracks`]: the table of tracks
//!
//! There are two [`Layout`]s. [`log`] is that of large fleets. The layout by cells consists of:
//! - [`cql`]: the tables and statements
//! - [`cell_writer`]: writes the rows
//! - [`read_through`]: reads other replicas' positions for the cells that clients ask about;
//!   [`coverage`] finds these cells, and [`city_cells`] has those of the cities
//! - [`warmup`]: reads all positions once after the start
//!
//! Invariants:
//! - Only tracks make a ping wait for the store ([`crate::tracks`]). A query waits only for cells
//!   that were never read before, for at most [`read_through::FIRST_READ_TIMEOUT`], and not at all
//!   while the store is unavailable.
//! - Positions that are not saved yet are in the index, one for each driver, so no queue can grow
//!   during an outage.
//! - The position with the latest `recorded_ms` wins, in the index and in the rows of the store,
//!   where it is the write's timestamp.

mod cell_writer;
mod city_cells;
mod connection;
mod coverage;
mod cql;
mod flush;
mod log;
mod read_through;
mod replication;
mod tls;
mod traced;
mod tracks;
mod warmup;

use std::{borrow::Cow, path::PathBuf, sync::Arc, time::Duration};

use hexcab_chassis::{Clock, Readiness, Secret, Tasks};
use hexcab_types::{Cell, DriverId, FeatureSet, Point};
use serde::{Deserialize, Serialize};
use tokio::time::Instant;
use uuid::Uuid;

pub(crate) use self::tracks::TrackTable;
use self::{
    cell_writer::CellWriter,
    connection::Connection,
    cql::Cql,
    flush::Flush,
    log::{LogReader, LogWriter},
    read_through::{ReadThrough, RefreshIntervals},
    warmup::Warmup,
};
pub use self::{
    city_cells::CityCells,
    cql::StoreError,
    tls::{TlsError, TlsMode},
};
use crate::domain::{
    CityNumber, FORGET_AFTER_S, FeaturesNumber, FleetIndex, Position, PositionBatch, ProductNumber,
    index::ingest::Source,
};

/// The name under which the health service reports whether the store is available. The location
/// service itself is healthy without it.
pub const HEALTH: &str = "hexcab.location.store";

/// How far the clock of another replica may be ahead, in milliseconds. Positions from further in
/// the future are ignored.
pub(crate) const CLOCK_AHEAD_MAX_MS: i64 = 15_000;

/// How positions are arranged in the store. Replicas share positions only if theirs is the same.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Layout {
    /// A row for each driver, by H3 cell. A replica reads the cells that clients ask about.
    Cells,
    /// A log for each replica, with many positions in a row. A replica reads all logs.
    Log,
}

/// The cluster that stores positions, and how it is used.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct StoreConfig {
    /// Nodes of ScyllaDB or Cassandra as `host:port`, separated by commas. When empty, positions
    /// are kept only in memory.
    pub nodes: String,
    /// The keyspace of the tables.
    pub keyspace: String,
    /// The replication of the keyspace, used when the service creates it: a CQL map.
    pub replication: String,
    /// The user name; when empty, the service connects without authentication.
    pub user: String,
    /// The user's password.
    pub password: Option<Secret>,
    /// Encryption of connections: `off`, `verify-ca` (the store's certificate must be signed by
    /// `tls_ca`) or `verify-full` (the certificate must also name the node's IP address). `auto`
    /// is `off` for nodes on this machine, and otherwise `verify-ca`.
    pub tls: TlsMode,
    /// A PEM file with the certificates of the authorities that sign the store's certificates.
    pub tls_ca: Option<PathBuf>,
    /// A PEM file with this service's certificate, for stores that require one.
    pub tls_cert: Option<PathBuf>,
    /// A PEM file with the private key of `tls_cert`.
    pub tls_key: Option<PathBuf>,
    /// Whether the service creates missing tables when it starts. Turn it off when several replicas
    /// start at the same time, and run `hexcab service location migrate` before them.
    pub make_tables: bool,
    /// `cells`, or `log` for more than 5,000 drivers.
    pub layout: Layout,
    /// Time between two writes to the store, in milliseconds of real time. A replica that is killed
    /// loses the positions of this time.
    pub flush_ms: u64,
    /// How often logs are read, and cells while clients search in them, in milliseconds of real
    /// time.
    pub refresh_ms: u64,
    /// How often cells are read while they are only counted, in milliseconds of real time.
    pub count_refresh_ms: u64,
    /// Whether positions of other replicas are read. A single replica does not need this.
    pub read_through: bool,
    /// Whether to connect to ScyllaDB's shard-aware port, if a node announces one. Cassandra does
    /// not.
    pub shard_aware_port: bool,
}

impl Default for StoreConfig {
    fn default() -> Self {
        Self {
            nodes: String::new(),
            keyspace: "hexcab_location".to_owned(),
            // ScyllaDB from 2026.2 on refuses the older SimpleStrategy.
            replication: "{'class': 'NetworkTopologyStrategy', 'replication_factor': 1}".to_owned(),
            user: String::new(),
            password: None,
            tls: TlsMode::Auto,
            tls_ca: None,
            tls_cert: None,
            tls_key: None,
            make_tables: true,
            layout: Layout::Cells,
            flush_ms: 1_000,
            refresh_ms: 600,
            count_refresh_ms: 2_000,
            read_through: true,
            shard_aware_port: true,
        }
    }
}

/// Creates the keyspace and the tables if they do not exist. Waits up to a minute for the store to
/// become available.
///
/// # Errors
/// When no store is configured, or it is unavailable, or it refuses a statement.
pub async fn migrate(config: &StoreConfig) -> Result<(), StoreError> {
    const WAIT_MAX: Duration = Duration::from_secs(60);
    const RETRY_INTERVAL: Duration = Duration::from_secs(1);
    if config.nodes.is_empty() {
        return Err(StoreError::NotConfigured);
    }
    let started = Instant::now();
    loop {
        match try_to_migrate(config).await {
            Err(StoreError::Connect(error)) if started.elapsed() < WAIT_MAX => {
                tracing::warn!(%error, "the store is unavailable; trying again in 1 s");
                tokio::time::sleep(RETRY_INTERVAL).await;
            }
            result => return result,
        }
    }
}

async fn try_to_migrate(config: &StoreConfig) -> Result<(), StoreError> {
    // First, because a wrong replication can be the reason why the tables are rejected.
    replication::warn_if_different(&cql::open_session(config).await?, config).await?;
    Cql::connect(config, true).await.map(drop)
}

/// Access to the store for the gRPC service and the supply count.
pub struct Store {
    context: StoreContext,
    layout: Layout,
    read_through: Option<Arc<ReadThrough>>,
}

/// The objects that all parts of the store module share.
#[derive(Clone)]
struct StoreContext {
    index: Arc<FleetIndex>,
    clock: Clock,
    connection: Arc<Connection>,
}

impl Store {
    /// Starts the background tasks and returns at once, even when the store is unavailable.
    /// `health` reports whether it works.
    ///
    /// # Errors
    /// When the TLS settings are invalid.
    pub fn start(
        config: &StoreConfig,
        index: Arc<FleetIndex>,
        clock: Clock,
        cities: CityCells,
        tasks: &Tasks,
        health: &Readiness,
    ) -> Result<Self, TlsError> {
        tls::client(config)?;
        let connection = Arc::new(Connection::new(health.component("store")));
        let context = StoreContext {
            index,
            clock,
            connection,
        };
        tasks.spawn(
            "store connection",
            connection::connect_until_shutdown(
                context.connection.clone(),
                config.clone(),
                tasks.shutdown(),
            ),
        );
        let read_through = match config.layout {
            Layout::Cells => start_cells(config, &context, cities, tasks),
            Layout::Log => {
                start_log(config, &context, tasks);
                None
            }
        };
        Ok(Self {
            context,
            layout: config.layout,
            read_through,
        })
    }

    pub(crate) fn track_table(&self) -> TrackTable {
        TrackTable(self.context.connection.clone())
    }

    /// Loads other replicas' positions within these circles into the index. Does nothing while the
    /// store is unavailable.
    pub async fn refresh_circles(&self, circles: &[Circle]) {
        if let Some(read_through) = &self.read_through {
            read_through.refresh_circles(circles).await;
        }
    }

    /// Loads other replicas' positions in these cells, which [`Self::covering_cells`] returns, into
    /// the index.
    pub async fn refresh_cells(&self, city: CityNumber, covering_cells: &[Cell]) {
        if let Some(read_through) = &self.read_through {
            read_through.refresh_cells(city, covering_cells).await;
        }
    }

    /// The store's cells that may contain the drivers of these cells.
    pub fn covering_cells(cells: &[Cell]) -> Vec<Cell> {
        coverage::of_cells(cells)
    }

    /// Loads other replicas' positions in a city's service area and 2 km around it into the index.
    /// These cells are read less often than those of searches.
    pub async fn refresh_city(&self, city: CityNumber) {
        if let Some(read_through) = &self.read_through {
            read_through.refresh_city(city).await;
        }
    }

    /// Loads the newest position of a driver into the index, unless the index has a recent one.
    pub async fn refresh_driver(&self, driver: DriverId) {
        const FRESH_MS: i64 = 2_000;
        if self.layout == Layout::Log {
            return; // the index has all drivers of all replicas
        }
        let now = self.context.clock.now();
        let position = self.context.index.newest_position(driver, now);
        if position.is_some_and(|(_, position)| position.age_ms(now) < FRESH_MS) {
            return;
        }
        let Some(cql) = self.context.connection.session_if_healthy() else {
            return;
        };
        let found = cql.read_newest(driver).await;
        self.context.connection.record_result(&found);
        if let Ok(Some(kept)) = found {
            self.context.update_index([kept]);
        }
    }
}

/// Starts the tasks of [`Layout::Cells`].
fn start_cells(
    config: &StoreConfig,
    context: &StoreContext,
    cities: CityCells,
    tasks: &Tasks,
) -> Option<Arc<ReadThrough>> {
    start_flush(CellWriter::new(context.clone()), config, context, tasks);
    let warmup = Warmup::new(context.clone());
    tasks.spawn("store warmup", warmup.run(tasks.shutdown()));
    config.read_through.then(|| {
        let refresh = RefreshIntervals {
            searched: Duration::from_millis(config.refresh_ms.max(1)),
            counted: Duration::from_millis(config.count_refresh_ms.max(1)),
        };
        let read_through = Arc::new(ReadThrough::new(context.clone(), refresh, cities));
        tasks.spawn("store read", read_through.clone().run(tasks.shutdown()));
        read_through
    })
}

/// Starts the tasks of [`Layout::Log`].
fn start_log(config: &StoreConfig, context: &StoreContext, tasks: &Tasks) {
    let own_log = Uuid::new_v4();
    start_flush(
        LogWriter::new(context.clone(), own_log),
        config,
        context,
        tasks,
    );
    let every = Duration::from_millis(config.refresh_ms.max(1));
    let reader = LogReader::new(context.clone(), own_log);
    tasks.spawn(
        "store read",
        reader.run(every, config.read_through, tasks.shutdown()),
    );
}

fn start_flush(
    writer: impl Flush + Send + 'static,
    config: &StoreConfig,
    context: &StoreContext,
    tasks: &Tasks,
) {
    let every = Duration::from_millis(config.flush_ms.max(1));
    let connection = context.connection.clone();
    tasks.spawn(
        "store flush",
        flush::run(writer, connection, every, tasks.shutdown()),
    );
}

/// An area around a point.
#[derive(Debug, Clone, Copy)]
pub struct Circle {
    pub city: CityNumber,
    pub point: Point,
    pub radius_m: f64,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StoredPosition {
    city: String,
    /// See [`offer_text`]. The numbers of the product and the features in `position` are not set.
    offer: String,
    position: Position,
}

/// The text of the column `product`: the product, and the features after a space. It is not a
/// separate column, so that the tables stay as they are. Replicas of the previous version skip rows
/// with features, because they know no such product.
fn offer_text<'a>(index: &'a FleetIndex, city: CityNumber, position: &Position) -> Cow<'a, str> {
    let product = index
        .products(city)
        .get(usize::from(position.product.0))
        .map_or("", |product| product.as_str());
    if position.features == FeaturesNumber::NONE {
        return product.into();
    }
    let features = index.features().names(position.features);
    format!("{product} {}", features.join(",")).into()
}

/// Reads what [`offer_text`] has written. `None` when this process does not know the product.
fn read_offer(
    index: &FleetIndex,
    city: CityNumber,
    text: &str,
) -> Option<(ProductNumber, FeaturesNumber)> {
    let (product, features) = text.split_once(' ').unwrap_or((text, ""));
    let product = index
        .products(city)
        .iter()
        .position(|known| known.as_str() == product)?;
    let product = ProductNumber(u8::try_from(product).ok()?);
    let names = features.split(',').filter(|name| !name.is_empty());
    let features = FeatureSet::parse(names).ok()?;
    Some((product, index.features().number(&features)))
}

impl StoreContext {
    /// After a long outage, positions from before this time are too old for any reader.
    fn oldest_useful_ms(&self) -> i64 {
        self.clock.now().timestamp_millis() - FORGET_AFTER_S * 1_000
    }

    /// Writes rows to the index. It skips rows of cities and products that this process does not
    /// serve, and rows that are dated too far in the future. Those remain when a simulated city is
    /// restarted at an earlier time; the drivers' new pings would all seem older and be ignored.
    fn update_index(&self, rows: impl IntoIterator<Item = StoredPosition>) {
        let latest_ms = self.clock.now().timestamp_millis() + CLOCK_AHEAD_MAX_MS;
        let mut batches: Vec<(CityNumber, PositionBatch)> = Vec::new();
        for StoredPosition {
            city,
            offer,
            position,
        } in rows
        {
            if position.recorded_ms > latest_ms {
                continue;
            }
            let Some(city) = self.index.city(&city) else {
                continue;
            };
            let Some((product, features)) = read_offer(&self.index, city, &offer) else {
                continue;
            };
            let batch = match batches.iter_mut().find(|(known, _)| *known == city) {
                Some((_, batch)) => batch,
                None => &mut batches.push_mut((city, PositionBatch::default())).1,
            };
            batch.push(
                0,
                Position {
                    product,
                    features,
                    ..position
                },
            );
        }
        for (city, mut batch) in batches {
            let now = self.clock.now();
            self.index.ingest_from(Source::Store, city, &mut batch, now);
        }
    }
}

#[cfg(test)]
mod tests {
    use hexcab_types::ProductId;

    use super::*;
    use crate::domain::Status;

    #[test]
    fn another_replica_reads_the_product_and_the_features_from_one_column() {
        let products = || ["standard", "xl"].map(|id| ProductId::new(id).unwrap());
        let index = || FleetIndex::new([("sf".to_owned(), products().to_vec())]);
        let one = index();
        let other = index();
        let (city, _) = one.cities().next().unwrap();
        let position = |features: &[&str]| {
            let features = FeatureSet::parse(features.iter().copied()).unwrap();
            Position {
                driver: DriverId::from(Uuid::from_u128(1)),
                point: Point::from_e7(1, 1).unwrap(),
                recorded_ms: 1,
                status: Status::Available,
                product: ProductNumber(1),
                features: one.features().number(&features),
                heading_deg: 0,
                moving: false,
                inaccurate: false,
            }
        };
        assert_eq!(offer_text(&one, city, &position(&[])), "xl");
        let text = offer_text(&one, city, &position(&["pets", "fleet:acme"])).into_owned();
        assert_eq!(text, "xl fleet:acme,pets");
        let (product, features) = read_offer(&other, city, &text).unwrap();
        assert_eq!(product, ProductNumber(1));
        let names = other.features().names(features);
        assert_eq!(names, ["fleet:acme", "pets"]);
        assert_eq!(read_offer(&other, city, "helicopter pets"), None);
    }
}
