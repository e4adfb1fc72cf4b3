//! Counts the available drivers per H3 cell. The count runs in short steps, so that it does not
//! block other requests on the same thread.
//!
//! Finished: change it only to correct a fault, and run `./dev bench location` before and after.

use std::{collections::HashMap, sync::atomic::Ordering};

use hexcab_types::{Cell, Timestamp};

use super::{CityNumber, FleetIndex, records::Slot};
use crate::domain::{COUNT_RESOLUTION, FORGET_AFTER_S, Status};

/// Number of records read in one step, which takes about 30 µs.
const RECORDS_PER_STEP: u32 = 128;

pub struct SupplyCounter<'a> {
    index: &'a FleetIndex,
    city: CityNumber,
    oldest_ms: i64,
    next: u32,
    counts: HashMap<Cell, u32>,
    recent: Option<RecentCounter<'a>>,
}

/// When each driver was last counted as available, by record. A record gets another driver only
/// after [`FORGET_AFTER_S`], when its time here has run out.
#[derive(Debug, Default)]
pub struct LastAvailable(Vec<Option<i64>>);

/// Counts the drivers who went offline or silent without a trip within [`FORGET_AFTER_S`].
struct RecentCounter<'a> {
    last_available: &'a mut LastAvailable,
    oldest_ms: i64,
    counts: HashMap<Cell, u32>,
}

impl RecentCounter<'_> {
    fn last_available_ms(&mut self, slot: Slot) -> &mut Option<i64> {
        let index = slot.0 as usize;
        let all = &mut self.last_available.0;
        all.resize(all.len().max(index + 1), None);
        &mut all[index]
    }
}

impl FleetIndex {
    /// Starts a count of the city's available drivers whose position is at most `max_age_ms` old.
    pub fn supply_counter(
        &self,
        city: CityNumber,
        max_age_ms: i64,
        now: Timestamp,
    ) -> SupplyCounter<'_> {
        SupplyCounter {
            index: self,
            city,
            oldest_ms: now.timestamp_millis().saturating_sub(max_age_ms),
            next: 0,
            counts: HashMap::new(),
            recent: None,
        }
    }
}

impl<'a> SupplyCounter<'a> {
    /// Also counts the drivers who were available a moment ago, for [`Self::recent_counts`].
    #[must_use]
    pub fn remembering(mut self, last_available: &'a mut LastAvailable, now: Timestamp) -> Self {
        self.recent = Some(RecentCounter {
            last_available,
            oldest_ms: now.timestamp_millis() - FORGET_AFTER_S * 1_000,
            counts: HashMap::new(),
        });
        self
    }

    /// Counts the next records. Returns `false` when all have been counted. Drivers who appear
    /// during the count may be left out.
    pub fn step(&mut self) -> bool {
        let allocated = self.index.allocated.load(Ordering::Acquire);
        let until = self.next.saturating_add(RECORDS_PER_STEP).min(allocated);
        for slot in (self.next..until).map(Slot) {
            self.count(slot);
        }
        self.next = until;
        until < allocated
    }

    /// The number of drivers per r8 cell. A driver counts in the parent of their r9 cell. Near a
    /// border this may differ from the r8 cell of their position, because H3's children extend
    /// beyond the border of their parent.
    pub fn counts(self) -> Vec<(Cell, u32)> {
        by_parent(&self.counts)
    }

    /// Like [`Self::counts`], for the drivers who went offline or silent without a trip.
    pub fn recent_counts(&self) -> Vec<(Cell, u32)> {
        let recent = self.recent.as_ref();
        recent.map_or_else(Vec::new, |recent| by_parent(&recent.counts))
    }

    fn count(&mut self, slot: Slot) {
        let record = self.index.records.get(slot);
        let Some((_, position)) = record.read().filter(|(city, _)| *city == self.city) else {
            return;
        };
        let cell = || {
            let cells = &self.index.cell_cache;
            cells.cell_of(position.point, record.cell_hint())
        };
        let is_available =
            position.status == Status::Available && position.recorded_ms >= self.oldest_ms;
        if is_available {
            *self.counts.entry(cell()).or_default() += 1;
        }
        let Some(recent) = &mut self.recent else {
            return;
        };
        let oldest_ms = recent.oldest_ms;
        let last_ms = recent.last_available_ms(slot);
        match position.status {
            Status::Available if is_available => *last_ms = Some(position.recorded_ms),
            Status::EnRoute | Status::OnTrip => *last_ms = None,
            Status::Available | Status::Offline => {
                if last_ms.is_some_and(|ms| ms >= oldest_ms) {
                    *recent.counts.entry(cell()).or_default() += 1;
                }
            }
        }
    }
}

fn by_parent(counts: &HashMap<Cell, u32>) -> Vec<(Cell, u32)> {
    let mut parents: HashMap<Cell, u32> = HashMap::new();
    for (cell, count) in counts {
        if let Some(parent) = cell.parent(COUNT_RESOLUTION) {
            *parents.entry(parent).or_default() += count;
        }
    }
    let mut counts: Vec<_> = parents.into_iter().collect();
    counts.sort_unstable();
    counts
}
