//! Reads the positions that other replicas saved, for the cells that clients ask about.
//!
//! A search marks the cells that it covers as active and uses the positions in memory. It waits
//! only for cells that were never read, for at most [`FIRST_READ_TIMEOUT`]. A background task reads
//! active cells again and again. A watch marks the cells of its map, and a supply count those of
//! the whole city, which are read less often.
//!
//! There are at most [`CONCURRENT_READS`] reads at a time. The cells of the cities can always be
//! active; others only within [`SPARE_CELLS`]. A cell becomes inactive when nobody asked about it
//! for [`ACTIVE_FOR`]. While the store is unavailable, searches use the positions in memory.
//!
//! The trace of a search gets the reads that it waits for, and the next read of its centre's cell.

use std::{
    collections::HashMap,
    sync::{
        Arc,
        atomic::{AtomicI64, Ordering},
    },
    time::Duration,
};

use futures::{StreamExt as _, stream::FuturesUnordered};
use hexcab_types::Cell;
use parking_lot::{Mutex, RwLock};
use tokio::{
    sync::{Notify, watch},
    time::{Instant, MissedTickBehavior, interval},
};
use tokio_util::sync::CancellationToken;
use tracing::{Instrument as _, Span};

use super::{
    Circle, CityCells, StoreContext, StoreError, StoredPosition,
    coverage::CoverageCache,
    cql::{Cql, Partition, cell_of, minute_of, oldest_minute},
};
use crate::{
    domain::{CityNumber, FUTURE_MAX_MS},
    metrics::STORE_SKIPPED_CELLS,
};

/// How long a query waits for cells that were never read.
pub const FIRST_READ_TIMEOUT: Duration = Duration::from_millis(75);
/// Maximum number of cells that are read at the same time.
const CONCURRENT_READS: usize = 16;
/// Number of cells that may be active in addition to the number of the cities' cells.
const SPARE_CELLS: usize = 10_000;
/// Time between two warnings about cells that are not read, in milliseconds.
const WARN_EVERY_MS: i64 = 60_000;
/// How long a cell stays active after the last query.
const ACTIVE_FOR: Duration = Duration::from_secs(30);
/// One of this many reads covers all minutes; the others cover only the minutes that may have new
/// rows.
const FULL_READ_EVERY: u32 = 8;
/// How long after its time a position may be written to the store, in milliseconds.
const FLUSH_DELAY_MAX_MS: i64 = 10_000;
/// How often the task looks for cells that must be read.
const SCHEDULE_INTERVAL: Duration = Duration::from_millis(50);
/// Maximum number of traces that a read is linked to.
const LINKS_MAX: usize = 16;

type Key = (CityNumber, Cell);

/// Time between two reads of a cell, in real time.
#[derive(Debug, Clone, Copy)]
pub struct RefreshIntervals {
    /// For cells in which clients search or which a map shows.
    pub searched: Duration,
    /// For cells that are only counted.
    pub counted: Duration,
}

/// The active cells, and the task that reads them.
pub struct ReadThrough {
    context: StoreContext,
    intervals: RefreshIntervals,
    started: Instant,
    cities: CityCells,
    /// The time of the last warning about `cells_max`, in milliseconds since `started`.
    warned_ms: AtomicI64,
    cells: RwLock<HashMap<Key, Arc<ActiveCell>>>,
    coverage: CoverageCache,
    wake: Notify,
}

/// Why a cell is active.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Interest {
    /// A client searches in the cell or watches it.
    Search,
    /// The drivers of the whole city are counted.
    Count,
}

struct ActiveCell {
    /// The time of the last search, in milliseconds since `started`.
    searched_ms: AtomicI64,
    /// The time of the last count, in milliseconds since `started`.
    counted_ms: AtomicI64,
    /// Number of attempts to read the cell.
    reads: watch::Sender<u32>,
    /// The trace contexts that get the next read.
    traces: Mutex<Vec<String>>,
}

/// A cell that must be read now.
struct DueRead {
    key: Key,
    cell_state: Arc<ActiveCell>,
    /// Time between two reads of the cell.
    interval: Duration,
    is_full: bool,
}

/// A time before all others. Half of the minimum, so that subtraction cannot overflow.
const NEVER_MS: i64 = i64::MIN / 2;

impl ActiveCell {
    fn new() -> Self {
        Self {
            searched_ms: AtomicI64::new(NEVER_MS),
            counted_ms: AtomicI64::new(NEVER_MS),
            reads: watch::Sender::new(0),
            traces: Mutex::default(),
        }
    }

    fn mark(&self, interest: Interest, now_ms: i64) {
        let last = match interest {
            Interest::Search => &self.searched_ms,
            Interest::Count => &self.counted_ms,
        };
        last.store(now_ms, Ordering::Relaxed);
    }

    fn trace_next_read(&self, context: &str) {
        let mut traces = self.traces.lock();
        if traces.len() < LINKS_MAX && traces.iter().all(|known| known != context) {
            traces.push(context.to_owned());
        }
    }

    /// The span of a read: in the first trace that asked for it, and linked to all of them.
    fn take_span(&self, cell: Cell) -> Span {
        let traces = std::mem::take(&mut *self.traces.lock());
        let Some(first) = traces.first() else {
            return Span::none();
        };
        let span = tracing::info_span!(parent: None, "location.read_cell", hexcab.cell = %cell);
        hexcab_telemetry::set_parent(&span, first);
        for context in &traces {
            hexcab_telemetry::add_link(&span, context);
        }
        span
    }

    fn was_read(&self) -> bool {
        *self.reads.borrow() > 0
    }

    /// Time between two reads of the cell; `None` when it is inactive.
    fn interval(&self, intervals: RefreshIntervals, now_ms: i64) -> Option<Duration> {
        let active_for_ms = ACTIVE_FOR.as_millis() as i64;
        let is_active = |last: &AtomicI64| now_ms - last.load(Ordering::Relaxed) <= active_for_ms;
        if is_active(&self.searched_ms) {
            Some(intervals.searched)
        } else {
            is_active(&self.counted_ms).then_some(intervals.counted)
        }
    }
}

impl ReadThrough {
    pub fn new(context: StoreContext, intervals: RefreshIntervals, cities: CityCells) -> Self {
        Self {
            context,
            intervals,
            started: Instant::now(),
            warned_ms: AtomicI64::new(NEVER_MS),
            cities,
            cells: RwLock::default(),
            coverage: CoverageCache::default(),
            wake: Notify::new(),
        }
    }

    /// Marks the cells of these circles as active. Waits for cells that were never read, if the
    /// store works.
    pub async fn refresh_circles(&self, circles: &[Circle]) {
        let mut unread = Vec::new();
        for circle in circles {
            let disk = self.coverage.of_circle(circle);
            self.mark(Interest::Search, circle.city, &disk, &mut unread);
        }
        if let Some(context) = hexcab_telemetry::current_traceparent() {
            let cells = self.cells.read();
            let centres = circles
                .iter()
                .filter_map(|circle| cells.get(&(circle.city, cell_of(circle.point))));
            for cell_state in centres.chain(&unread) {
                cell_state.trace_next_read(&context);
            }
        }
        self.wait(unread).await;
    }

    /// Marks these cells of the store as active. Waits for cells that were never read, if the store
    /// works.
    pub async fn refresh_cells(&self, city: CityNumber, cells: &[Cell]) {
        let mut unread = Vec::new();
        self.mark(Interest::Search, city, cells, &mut unread);
        self.wait(unread).await;
    }

    /// Marks all cells of a city as active for a count. Waits for cells that were never read, if
    /// the store works.
    pub async fn refresh_city(&self, city: CityNumber) {
        let mut unread = Vec::new();
        if let Some(cells) = self.cities.get(city) {
            self.mark(Interest::Count, city, &cells, &mut unread);
        }
        self.wait(unread).await;
    }

    async fn wait(&self, unread: Vec<Arc<ActiveCell>>) {
        if unread.is_empty() {
            return;
        }
        self.wake.notify_one();
        if self.context.connection.session_if_healthy().is_none() {
            return;
        }
        let all = async {
            for cell_state in unread {
                let _ = cell_state
                    .reads
                    .subscribe()
                    .wait_for(|reads| *reads > 0)
                    .await;
            }
        };
        let _ = tokio::time::timeout(FIRST_READ_TIMEOUT, all).await;
    }

    /// Marks cells as active and adds those that were never read to `unread`.
    fn mark(
        &self,
        interest: Interest,
        city: CityNumber,
        cells: &[Cell],
        unread: &mut Vec<Arc<ActiveCell>>,
    ) {
        let now_ms = self.now_ms();
        for cell in cells {
            // The read lock ends with this statement. `add` needs the write lock.
            let known = self.cells.read().get(&(city, *cell)).cloned();
            let Some(cell_state) = known.or_else(|| self.add((city, *cell))) else {
                self.report_skipped(city, now_ms);
                continue;
            };
            cell_state.mark(interest, now_ms);
            if !cell_state.was_read() {
                unread.push(cell_state);
            }
        }
    }

    fn add(&self, key: Key) -> Option<Arc<ActiveCell>> {
        let mut cells = self.cells.write();
        if cells.len() >= self.cells_max() && !self.is_in_city(key) {
            return None;
        }
        // Another query may have added the cell since `mark` looked for it.
        let cell_state = cells
            .entry(key)
            .or_insert_with(|| Arc::new(ActiveCell::new()));
        Some(cell_state.clone())
    }

    /// With this number of active cells, only cells of the cities are added.
    fn cells_max(&self) -> usize {
        SPARE_CELLS + self.cities.count()
    }

    fn is_in_city(&self, (city, cell): Key) -> bool {
        self.cities
            .get(city)
            .is_some_and(|cells| cells.binary_search(&cell).is_ok())
    }

    fn report_skipped(&self, city: CityNumber, now_ms: i64) {
        STORE_SKIPPED_CELLS.add(1, &[]);
        if now_ms - self.warned_ms.load(Ordering::Relaxed) >= WARN_EVERY_MS {
            self.warned_ms.store(now_ms, Ordering::Relaxed);
            tracing::warn!(
                city = self.context.index.city_id(city),
                cells_max = self.cells_max(),
                "clients ask about too many H3 cells outside of the cities, so drivers of other replicas are missing there; check the area in city.toml"
            );
        }
    }

    /// Reads the active cells until `shutdown` is cancelled.
    pub async fn run(self: Arc<Self>, shutdown: CancellationToken) -> anyhow::Result<()> {
        shutdown.run_until_cancelled(self.read_all()).await;
        Ok(())
    }

    async fn read_all(&self) {
        let cql = self.context.connection.connected().await;
        let mut ticks = interval(SCHEDULE_INTERVAL);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let mut due = ReadQueue::default();
        let mut reading = FuturesUnordered::new();
        loop {
            tokio::select! {
                _ = ticks.tick() => due.schedule(self),
                () = self.wake.notified() => due.schedule(self),
                Some(done) = reading.next() => due.done(done),
            }
            while reading.len() < CONCURRENT_READS
                && let Some(next) = due.next()
            {
                reading.push(self.read(&cql, next));
            }
        }
    }

    async fn read(&self, cql: &Cql, due: DueRead) -> Key {
        let (city, cell) = due.key;
        let now_ms = self.context.clock.now().timestamp_millis();
        // A phone's clock may be a little ahead, so its row can be in the next minute.
        let last = minute_of(now_ms + FUTURE_MAX_MS);
        let first = if due.is_full {
            oldest_minute(now_ms)
        } else {
            let since = self.context.clock.to_city(due.interval * 2).as_millis();
            let since = i64::try_from(since).unwrap_or(i64::MAX / 2);
            minute_of(now_ms - FLUSH_DELAY_MAX_MS - since).max(oldest_minute(now_ms))
        };
        let read = self
            .read_minutes(cql, city, cell, first..=last)
            .instrument(due.cell_state.take_span(cell))
            .await;
        self.context.connection.record_result(&read);
        if let Ok(rows) = read {
            self.context.update_index(rows);
        }
        // A failed read also counts, so that no query waits for this cell again.
        due.cell_state
            .reads
            .send_modify(|reads| *reads = reads.saturating_add(1));
        due.key
    }

    async fn read_minutes(
        &self,
        cql: &Cql,
        city: CityNumber,
        cell: Cell,
        minutes: std::ops::RangeInclusive<i64>,
    ) -> Result<Vec<StoredPosition>, StoreError> {
        let city = self.context.index.city_id(city);
        let reads = minutes.map(|minute| cql.read_by_cell(Partition { city, cell, minute }));
        let rows = futures::future::try_join_all(reads).await?;
        Ok(rows.into_iter().flatten().collect())
    }

    fn now_ms(&self) -> i64 {
        i64::try_from(self.started.elapsed().as_millis()).unwrap_or(i64::MAX)
    }
}

/// The cells that must be read, and when each active cell was last read.
#[derive(Default)]
struct ReadQueue {
    waiting: std::collections::VecDeque<DueRead>,
    /// For each active cell: the start of the last read, the number of reads, and whether it is
    /// queued or being read.
    known: HashMap<Key, (Instant, u32, bool)>,
}

impl ReadQueue {
    /// Queues the cells that must be read again, and removes inactive ones.
    fn schedule(&mut self, read_through: &ReadThrough) {
        let now = Instant::now();
        let now_ms = read_through.now_ms();
        let known = &mut self.known;
        read_through.cells.write().retain(|key, cell_state| {
            let Some(interval) = cell_state.interval(read_through.intervals, now_ms) else {
                known.remove(key);
                return false;
            };
            let (started, reads, is_reading) = known.entry(*key).or_insert((now, 0, false));
            if !*is_reading && (*reads == 0 || now.duration_since(*started) >= interval) {
                let due = DueRead {
                    key: *key,
                    cell_state: cell_state.clone(),
                    interval,
                    is_full: reads.is_multiple_of(FULL_READ_EVERY),
                };
                (*started, *is_reading) = (now, true);
                // 0 means that the cell was never read.
                *reads = reads.wrapping_add(1).max(1);
                // A client may be waiting for the first read of a cell.
                if *reads == 1 {
                    self.waiting.push_front(due);
                } else {
                    self.waiting.push_back(due);
                }
            }
            true
        });
    }

    fn next(&mut self) -> Option<DueRead> {
        self.waiting.pop_front()
    }

    fn done(&mut self, key: Key) {
        if let Some((_, _, is_reading)) = self.known.get_mut(&key) {
            *is_reading = false;
        }
    }
}

#[cfg(test)]
mod tests {
    use hexcab_chassis::{Clock, Readiness};
    use hexcab_types::Point;

    use super::*;
    use crate::{
        domain::FleetIndex,
        store::{connection::Connection, cql::cell_of},
    };

    /// 10,981 cells around a point, sorted.
    fn cells(lat: f64, lon: f64) -> Vec<Cell> {
        let middle = cell_of(Point::from_degrees(lat, lon).unwrap());
        let mut cells: Vec<Cell> = middle.disk(60).collect();
        cells.sort_unstable();
        cells
    }

    #[tokio::test]
    async fn only_cells_outside_of_the_cities_are_skipped_and_this_is_reported() {
        let index = Arc::new(FleetIndex::new([("sf".to_owned(), Vec::new())]));
        let city = index.city("sf").unwrap();
        let context = StoreContext {
            index,
            clock: Clock::system(),
            connection: Arc::new(Connection::new(Readiness::new().component("store"))),
        };
        let intervals = RefreshIntervals {
            searched: ACTIVE_FOR,
            counted: ACTIVE_FOR,
        };
        let own = cells(37.76, -122.44);
        assert!(own.len() > SPARE_CELLS);
        let cities = CityCells::default();
        cities.insert(city, own.clone());
        let reader = ReadThrough::new(context, intervals, cities);
        let has_warned = || reader.warned_ms.load(Ordering::Relaxed) != NEVER_MS;
        reader.refresh_cells(city, &cells(48.0, 11.0)).await;
        assert!(!has_warned());
        reader.refresh_cells(city, &cells(40.0, -100.0)).await;
        assert!(has_warned());
        assert_eq!(reader.cells.read().len(), SPARE_CELLS + own.len());
        reader.refresh_city(city).await;
        let active = reader.cells.read();
        assert!(own.iter().all(|cell| active.contains_key(&(city, *cell))));
    }
}
