//! What this process knows about a city: its roads, its current rules, and its newest surge and
//! supply.
//!
//! Invariants: an older snapshot or supply count never replaces a newer one. Stale values are not
//! used. A quote is calculated with one version of the rules.

use std::sync::Arc;

use arc_swap::ArcSwapOption;
use hexcab_cities::{City, CurrentRules, PerCity};
use hexcab_market::surge::{Counts, Snapshot};
use hexcab_pg::PgError;
use hexcab_road::RoadTimes;
use hexcab_types::{BasisPoints, Cell, CityId, SnapshotId, Timestamp};
use parking_lot::Mutex;
use tokio::sync::OnceCell;

use crate::{cell_drives::CellDrives, store::Store, streets::Streets};

pub type Cities = PerCity<CityState>;

/// The number of available drivers at one moment.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Supply {
    /// The time of the count, by the city's clock.
    pub counted_at: Timestamp,
    /// The number of available drivers per cell.
    pub available: Counts,
}

/// The rules of a city, and the version under which its fares are stored.
#[derive(Debug)]
pub struct CityRules {
    pub city: City,
    fare_version: OnceCell<i32>,
}

impl CityRules {
    pub const fn new(city: City) -> Self {
        Self {
            city,
            fare_version: OnceCell::const_new(),
        }
    }

    /// The version of the city's fare policies. The first call stores them.
    ///
    /// # Errors
    /// Fails when the database is not available.
    pub async fn fare_version(&self, store: &Store, now: Timestamp) -> Result<i32, PgError> {
        let version = || store.fare_version(&self.city, now);
        self.fare_version.get_or_try_init(version).await.copied()
    }
}

/// The current rules and values of one city.
pub struct CityState {
    pub id: CityId,
    rules: CurrentRules<CityRules>,
    /// Calculates drive times and distances.
    pub roads: Arc<dyn RoadTimes>,
    pub streets: Arc<Streets>,
    pub(crate) cell_drives: Arc<Mutex<CellDrives>>,
    surge: ArcSwapOption<Snapshot>,
    supply: ArcSwapOption<Supply>,
}

impl CityState {
    /// Creates the state of a city whose surge and supply are not known yet.
    pub fn new(
        rules: CurrentRules<CityRules>,
        roads: Arc<dyn RoadTimes>,
        folder_or_id: &str,
    ) -> Self {
        Self {
            id: rules.get().city.id.clone(),
            rules,
            streets: Arc::new(Streets::new(roads.clone(), folder_or_id)),
            roads,
            cell_drives: Arc::default(),
            surge: ArcSwapOption::empty(),
            supply: ArcSwapOption::empty(),
        }
    }

    pub fn rules(&self) -> Arc<CityRules> {
        self.rules.get()
    }

    /// Returns the newest snapshot, even if it is stale.
    pub fn snapshot(&self) -> Option<Arc<Snapshot>> {
        self.surge.load_full()
    }

    /// Returns the multiplier of a cell and the snapshot that contains it. Without a fresh snapshot
    /// the multiplier is 1.
    pub fn surge(&self, cell: Cell, now: Timestamp) -> (BasisPoints, Option<SnapshotId>) {
        match self.surge.load_full() {
            Some(snapshot) if snapshot.is_fresh(&self.rules().city.surge, now) => {
                (snapshot.multiplier(cell), Some(snapshot.id))
            }
            Some(_) | None => (BasisPoints::ONE, None),
        }
    }

    /// Replaces the snapshot. After the clock was set back, the new one has an earlier time.
    pub fn update_surge(&self, snapshot: Snapshot) {
        self.surge.store(Some(Arc::new(snapshot)));
    }

    /// Stores a supply count, unless a newer one is known.
    pub fn update_supply(&self, supply: Supply) {
        let supply = Some(Arc::new(supply));
        self.supply
            .rcu(|known| newest_of(known, &supply, |supply| supply.counted_at));
    }

    /// Whether any supply count has arrived since this process started.
    pub fn has_supply(&self) -> bool {
        self.supply.load().is_some()
    }

    /// Returns the newest supply count, unless it is stale.
    pub fn fresh_supply(&self, now: Timestamp) -> Option<Arc<Supply>> {
        let stale_after_s = i64::from(self.rules().city.surge.stale_after_s);
        self.supply
            .load_full()
            .filter(|supply| (now - supply.counted_at).num_seconds() <= stale_after_s)
    }
}

fn newest_of<T>(
    known: &Option<Arc<T>>,
    other: &Option<Arc<T>>,
    time: impl Fn(&T) -> Timestamp,
) -> Option<Arc<T>> {
    let time_of = |it: &Option<Arc<T>>| it.as_deref().map(&time);
    if time_of(known) >= time_of(other) {
        known.clone()
    } else {
        other.clone()
    }
}
