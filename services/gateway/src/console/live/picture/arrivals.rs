//! When the drivers of a picture's trips are expected at the pickup or at the destination.
//!
//! Estimates take time, so they are made without the picture's lock: [`Picture::cars`] says what to
//! estimate, and [`Picture::see_arrival`] takes the result.

use std::sync::Arc;

use chrono::{SubsecRound as _, TimeDelta};
use hexcab_cities::punctuality::AnnouncedPickup;
use hexcab_proto::trip::v1::{State, Trip};
use hexcab_types::{DriverId, Timestamp, TripId};

use super::{KnownTrip, Picture};
use crate::{
    sessions::arrival::NextStop,
    views::{PointView, console::live::LiveArrival, instant},
};

/// A smaller change of an arrival time is not sent. Operators read minutes, and nearly every
/// position changes the seconds.
const CHANGE_MIN: TimeDelta = TimeDelta::seconds(15);

/// Who drives where. An arrival time is valid only for the drive for which it was estimated.
#[derive(Debug, PartialEq)]
pub struct Drive {
    driver: DriverId,
    pub next_stop: NextStop,
    /// Set on the way to the pickup.
    pub announced: Option<AnnouncedPickup>,
}

impl Drive {
    pub(super) fn from_trip(trip: &Trip) -> Option<Self> {
        Some(Self {
            driver: DriverId::from_name(&trip.driver).ok()?,
            next_stop: NextStop::from_trip(trip)?,
            announced: instant(trip.accept_time)
                .zip(instant(trip.exchange_limit_time))
                .filter(|_| trip.state() == State::EnRoute)
                .map(|(accepted_at, exchange_limit)| AnnouncedPickup {
                    accepted_at,
                    exchange_limit,
                    booked_for: instant(trip.pickup_time),
                }),
        })
    }
}

/// The car of a trip whose arrival time is to be estimated.
#[derive(Debug)]
pub struct DrivingCar {
    trip: TripId,
    pub drive: Arc<Drive>,
    /// `None` while the driver sends no positions.
    pub position: Option<PointView>,
    pub(crate) heading_deg: Option<u32>,
}

/// Which trips get an estimate.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Estimates {
    Missing,
    All,
}

impl Picture {
    /// The cars that drive to a pickup or to a destination.
    pub fn cars(&self, wanted: Estimates) -> Vec<DrivingCar> {
        let is_wanted =
            |known: &KnownTrip| wanted == Estimates::All || known.trip.expected_at.is_none();
        self.trips
            .iter()
            .filter(|(_, known)| is_wanted(known))
            .filter_map(|(id, known)| {
                let drive = known.drive.clone()?;
                Some(DrivingCar {
                    trip: *id,
                    position: self.position(drive.driver),
                    heading_deg: self.headings_deg.get(&drive.driver).copied().flatten(),
                    drive,
                })
            })
            .collect()
    }

    /// Applies an estimate, unless the trip has got another driver or another next stop meanwhile.
    pub fn see_arrival(&mut self, car: &DrivingCar, expected_at: Option<Timestamp>) {
        let Some(known) = self.trips.get_mut(&car.trip) else {
            return;
        };
        let is_news = match (known.trip.expected_at, expected_at) {
            (Some(sent), Some(new)) => (new - sent).abs() >= CHANGE_MIN,
            (sent, new) => sent != new,
        };
        if is_news && known.drive.as_ref() == Some(&car.drive) {
            known.trip.expected_at = expected_at.map(|at| at.trunc_subsecs(0));
            self.changes.arrivals.insert(car.trip);
        }
    }

    /// Sets the time after which a car is late, unless the trip has got another driver meanwhile.
    pub fn see_late_after(&mut self, car: &DrivingCar, late_after: Option<Timestamp>) {
        if let Some(known) = self.trips.get_mut(&car.trip)
            && known.drive.as_ref() == Some(&car.drive)
            && known.trip.late_after != late_after
        {
            known.trip.late_after = late_after;
            self.changes.trips.insert(car.trip);
        }
    }

    pub(super) fn arrival(&self, trip: &TripId) -> Option<LiveArrival> {
        let known = self.trips.get(trip)?;
        Some(LiveArrival {
            trip: known.trip.id.clone(),
            expected_at: known.trip.expected_at,
        })
    }

    fn position(&self, driver: DriverId) -> Option<PointView> {
        let number = *self.numbers.get(&driver)?;
        let (_, [lat_e6, lon_e6, ..]) = self.drivers[number]?;
        Some(PointView {
            lat: f64::from(lat_e6) / 1e6,
            lon: f64::from(lon_e6) / 1e6,
        })
    }
}
