//! What the live map of one city shows, and what has changed since the last message.
//!
//! Pure: the callers pass what they heard and the time.

pub mod arrivals;

use std::{
    collections::{BTreeMap, BTreeSet, HashMap, VecDeque},
    sync::Arc,
};

use hexcab_proto::{
    location::v1::{WatchAreaResponse, WatchedDriver},
    pricing::v1::SurgeCell,
    trip::v1::{State, Trip, TripEvent},
};
use hexcab_types::{Cell, DriverId, TripId};

use self::arrivals::Drive;
use crate::{
    sessions::trip_state::is_terminal,
    views::{
        console::{
            live::{CityUpdate, LiveEvent, LiveTrip, NumberedDriver, SurgeArea, ring},
            operator::EventView,
        },
        resource_id,
    },
};

/// Maximum number of events in a message. More of them would only scroll past.
const EVENTS_MAX: usize = 100;

/// Where the map gets its data.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Source {
    Location,
    Trip,
    Pricing,
}

impl Source {
    const ALL: [Self; 3] = [Self::Location, Self::Trip, Self::Pricing];

    const fn name(self) -> &'static str {
        match self {
            Self::Location => "location",
            Self::Trip => "trip",
            Self::Pricing => "pricing",
        }
    }
}

#[derive(Debug)]
pub struct Picture {
    numbers: HashMap<DriverId, usize>,
    /// Only moving cars have one.
    headings_deg: HashMap<DriverId, Option<u32>>,
    /// The drivers by number. The numbers of drivers who left are used again.
    drivers: Vec<Option<(DriverId, [i32; 4])>>,
    free_numbers: BTreeSet<usize>,
    trips: HashMap<TripId, KnownTrip>,
    /// The number of the latest list of trips.
    round: u64,
    /// Trips that ended while the list of open trips was being read, with their last version. The
    /// list can still contain them.
    ended: Option<HashMap<TripId, i64>>,
    surge: BTreeMap<u64, i32>,
    unavailable: BTreeSet<Source>,
    changes: Changes,
}

#[derive(Debug)]
struct KnownTrip {
    trip: LiveTrip,
    /// Set while the driver drives to the pickup or to the destination.
    drive: Option<Arc<Drive>>,
    version: i64,
    /// The round in which it was last listed or changed.
    round: u64,
}

/// What has changed since the last message.
#[derive(Debug, Default)]
struct Changes {
    left: BTreeSet<usize>,
    came: BTreeSet<usize>,
    moved: BTreeSet<usize>,
    trips: BTreeSet<TripId>,
    arrivals: BTreeSet<TripId>,
    ended: BTreeSet<TripId>,
    events: VecDeque<LiveEvent>,
    surge: bool,
    sources: bool,
}

impl Default for Picture {
    fn default() -> Self {
        Self {
            numbers: HashMap::new(),
            headings_deg: HashMap::new(),
            drivers: Vec::new(),
            free_numbers: BTreeSet::new(),
            trips: HashMap::new(),
            round: 0,
            ended: None,
            surge: BTreeMap::new(),
            // Until a source has answered, its empty part of the map must not look like a quiet
            // city.
            unavailable: Source::ALL.into(),
            changes: Changes::default(),
        }
    }
}

impl Picture {
    pub fn set_available(&mut self, source: Source, available: bool) {
        let changed = if available {
            self.unavailable.remove(&source)
        } else {
            self.unavailable.insert(source)
        };
        self.changes.sources |= changed;
    }

    /// Applies the drivers who moved, and those who left.
    pub fn see_drivers(&mut self, seen: &WatchAreaResponse) {
        for driver in &seen.drivers {
            self.see_driver(driver);
        }
        let left = seen.left_drivers.iter();
        for driver in left.filter_map(|name| DriverId::from_name(name).ok()) {
            self.remove_driver(driver);
        }
    }

    /// Applies the first answer of a watch, which has all drivers. Drivers who left while there was
    /// no watch are removed.
    pub fn see_all_drivers(&mut self, seen: &WatchAreaResponse) {
        let present: BTreeSet<DriverId> = seen
            .drivers
            .iter()
            .filter_map(|driver| DriverId::from_name(&driver.driver).ok())
            .collect();
        let known: Vec<DriverId> = self.numbers.keys().copied().collect();
        for driver in known.iter().filter(|driver| !present.contains(driver)) {
            self.remove_driver(*driver);
        }
        self.see_drivers(seen);
    }

    fn see_driver(&mut self, seen: &WatchedDriver) {
        let (Ok(driver), Some(at)) = (DriverId::from_name(&seen.driver), seen.position) else {
            return;
        };
        let number = self.numbers.get(&driver).copied().unwrap_or_else(|| {
            let number = self.free_numbers.pop_first().unwrap_or_else(|| {
                self.drivers.push(None);
                self.drivers.len() - 1
            });
            self.numbers.insert(driver, number);
            self.changes.came.insert(number);
            number
        });
        self.headings_deg
            .insert(driver, seen.moving.then_some(seen.heading_deg));
        let heading = i32::try_from(seen.heading_deg).unwrap_or_default();
        let record = [at.lat_e7 / 10, at.lon_e7 / 10, heading, seen.status];
        // A car that has not moved is left out of the message.
        let known = self.drivers[number].replace((driver, record));
        if known.is_none_or(|(_, known)| known != record) {
            self.changes.moved.insert(number);
        }
    }

    fn remove_driver(&mut self, driver: DriverId) {
        if let Some(number) = self.numbers.remove(&driver) {
            self.headings_deg.remove(&driver);
            self.drivers[number] = None;
            self.free_numbers.insert(number);
            self.changes.moved.remove(&number);
            self.changes.came.remove(&number);
            // Also if the driver came since the last message: a viewer who joined in between has
            // got them with the full picture.
            self.changes.left.insert(number);
        }
    }

    /// Applies the state of a trip, unless a newer one is known.
    pub fn see_trip(&mut self, id: TripId, trip: &Trip) {
        let known = self.trips.get(&id).map(|known| known.version);
        let ended = self
            .ended
            .as_ref()
            .and_then(|ended| ended.get(&id).copied());
        if known.max(ended).is_some_and(|newest| newest > trip.version) {
            return;
        }
        if is_terminal(trip.state()) || trip.state() == State::Scheduled {
            if let Some(ended) = &mut self.ended {
                ended.insert(id, trip.version);
            }
            self.remove_trip(id);
            return;
        }
        let drive = Drive::from_trip(trip).map(Arc::new);
        let same_drive = self.trips.get(&id).filter(|known| known.drive == drive);
        let seen = KnownTrip {
            trip: LiveTrip {
                expected_at: same_drive.and_then(|known| known.trip.expected_at),
                late_after: same_drive.and_then(|known| known.trip.late_after),
                ..LiveTrip::from(trip)
            },
            drive,
            version: trip.version,
            round: self.round,
        };
        if known != Some(trip.version) {
            self.changes.trips.insert(id);
        }
        // Also with the same version: the new round keeps `end_list` from removing the trip.
        self.trips.insert(id, seen);
    }

    fn remove_trip(&mut self, id: TripId) {
        if self.trips.remove(&id).is_some() {
            self.changes.trips.remove(&id);
            self.changes.ended.insert(id);
        }
    }

    pub fn see_event(&mut self, id: TripId, event: &TripEvent) {
        if self.changes.events.len() == EVENTS_MAX {
            self.changes.events.pop_front();
        }
        self.changes.events.push_back(LiveEvent {
            trip: resource_id(&event.trip),
            event: EventView::from(event),
        });
        if let Some(trip) = &event.after {
            self.see_trip(id, trip);
        }
    }

    pub fn begin_list(&mut self) {
        self.round += 1;
        self.ended = Some(HashMap::new());
    }

    /// Removes the trips that were neither listed nor changed since [`Picture::begin_list`],
    /// because they have ended.
    pub fn end_list(&mut self) {
        self.ended = None;
        let gone = self
            .trips
            .iter()
            .filter(|(_, known)| known.round != self.round);
        for id in gone.map(|(id, _)| *id).collect::<Vec<_>>() {
            self.remove_trip(id);
        }
    }

    pub fn see_surge(&mut self, cells: &[SurgeCell]) {
        let surge: BTreeMap<u64, i32> = cells
            .iter()
            .map(|cell| (cell.cell, cell.surge_bp))
            .collect();
        if surge != self.surge {
            self.surge = surge;
            self.changes.surge = true;
        }
    }

    /// The message with everything, for a session that has got none yet. The caller sets the time.
    pub fn full(&self) -> CityUpdate {
        CityUpdate {
            full: true,
            unavailable: self.unavailable(),
            new_drivers: self.numbered(0..self.drivers.len()),
            drivers: self.records(0..self.drivers.len()),
            trips: self
                .trips
                .values()
                .map(|known| known.trip.clone())
                .collect(),
            surge: Some(self.surge_areas()),
            ..CityUpdate::default()
        }
    }

    /// The message with everything, and with the events since the last one. A part of a recording
    /// begins with it.
    pub fn take_everything(&mut self) -> CityUpdate {
        let events = std::mem::take(&mut self.changes).events.into();
        CityUpdate {
            events,
            ..self.full()
        }
    }

    /// The message with the changes since the last one, if there are any. The caller sets the time.
    pub fn take_changes(&mut self) -> Option<CityUpdate> {
        let changes = std::mem::take(&mut self.changes);
        let trips = changes.trips.iter().filter_map(|id| self.trips.get(id));
        // A changed trip contains its arrival time.
        let arrivals = changes.arrivals.difference(&changes.trips);
        let update = CityUpdate {
            unavailable: self.unavailable(),
            left_drivers: changes.left.into_iter().collect(),
            new_drivers: self.numbered(changes.came),
            drivers: self.records(changes.moved),
            trips: trips.map(|known| known.trip.clone()).collect(),
            arrivals: arrivals.filter_map(|id| self.arrival(id)).collect(),
            ended_trips: changes.ended.iter().map(ToString::to_string).collect(),
            events: changes.events.into(),
            surge: changes.surge.then(|| self.surge_areas()),
            ..CityUpdate::default()
        };
        let is_empty = update.left_drivers.is_empty()
            && update.drivers.is_empty()
            && update.trips.is_empty()
            && update.arrivals.is_empty()
            && update.ended_trips.is_empty()
            && update.events.is_empty()
            && update.surge.is_none()
            && !changes.sources;
        (!is_empty).then_some(update)
    }

    fn unavailable(&self) -> Vec<&'static str> {
        self.unavailable
            .iter()
            .map(|source| source.name())
            .collect()
    }

    fn numbered(&self, numbers: impl IntoIterator<Item = usize>) -> Vec<NumberedDriver> {
        numbers
            .into_iter()
            .filter_map(|number| {
                let (driver, _) = self.drivers[number].as_ref()?;
                let id = driver.to_string();
                Some(NumberedDriver { number, id })
            })
            .collect()
    }

    fn records(&self, numbers: impl IntoIterator<Item = usize>) -> Vec<i32> {
        let mut records = Vec::new();
        for number in numbers {
            if let (Some((_, record)), Ok(number)) = (&self.drivers[number], i32::try_from(number))
            {
                records.push(number);
                records.extend(record);
            }
        }
        records
    }

    fn surge_areas(&self) -> Vec<SurgeArea> {
        self.surge
            .iter()
            .filter_map(|(cell, surge_bp)| {
                let cell = Cell::from_u64(*cell).ok()?;
                Some(SurgeArea {
                    cell: cell.to_string(),
                    surge_bp: *surge_bp,
                    ring: ring(cell),
                })
            })
            .collect()
    }
}

#[cfg(test)]
mod tests;
