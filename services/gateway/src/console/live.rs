//! The live map for operators: the positions of all drivers, the open trips and surge of a city,
//! and each change.
//!
//! - [`picture`]: what the map shows, and what has changed
//! - [`follow`]: reads it from the other services, while somebody is watching or the city is
//!   recorded
//! - [`arrivals`]: estimates when the drivers arrive
//! - [`fleets`]: the maps of partner fleets, with their own cars and trips
//!
//! Every gateway follows a city by itself, from location, trip, pricing and the trip events that it
//! consumes anyway. All sessions of a city share one picture and its messages, so another operator
//! costs only the transfer.

mod arrivals;
mod fleets;
mod follow;
pub mod picture;

use std::sync::Arc;

use anyhow::Context as _;
use hexcab_chassis::Tasks;
use hexcab_cities::PerCity;
use hexcab_proto::trip::v1::{Trip, TripEvent};
use hexcab_types::TripId;
use parking_lot::Mutex;
use tokio::sync::Notify;
use tokio_util::sync::CancellationToken;

pub use self::follow::Follower;
use self::{fleets::FleetMaps, picture::Picture};
use crate::{
    api::problem::Problem,
    cities::{ShownCities, ShownCity},
    sessions::registry::Session,
    views::console::live::{CityUpdate, LiveMessage, SharedLiveMessage},
};

/// The session of an operator who watches a city.
pub type Viewer = Arc<Session<SharedLiveMessage>>;

/// The live maps by the id of their city.
pub struct LiveMaps {
    /// For operators who watch a city.
    watched: PerCity<LiveMap>,
    /// For the recording ([`crate::console::recording`]). It needs fewer positions, and nobody has
    /// to watch.
    recorded: PerCity<LiveMap>,
    of_fleets: FleetMaps,
    follower: Follower,
    cities: ShownCities,
    /// Runs the maps of fleets.
    tasks: Tasks,
}

#[derive(Default)]
pub struct LiveMap {
    state: Mutex<State>,
    /// Signals a first viewer.
    watched: Notify,
    /// Signals that trip events may have been missed.
    missed: Notify,
}

#[derive(Default)]
struct State {
    /// Set while there are viewers.
    picture: Option<Picture>,
    viewers: Vec<Viewer>,
}

impl LiveMaps {
    pub fn new(cities: ShownCities, follower: Follower, tasks: Tasks) -> Self {
        Self {
            watched: PerCity::default(),
            recorded: PerCity::default(),
            of_fleets: FleetMaps::default(),
            follower,
            cities,
            tasks,
        }
    }

    pub fn add_city(&self, id: &str) {
        self.watched.add(id, LiveMap::default());
        self.recorded.add(id, LiveMap::default());
    }

    /// Shows a city to an operator until the session ends. The first message has everything that is
    /// known.
    ///
    /// # Errors
    /// 400 CITY_UNKNOWN.
    pub fn watch_city(&self, city: &str, viewer: Viewer) -> Result<(), Problem> {
        let map = self
            .watched
            .get(city)
            .ok_or_else(|| self.cities.unknown(city))?;
        self.follower.show(map, viewer);
        Ok(())
    }

    /// Follows a city whenever somebody is watching it, until shutdown.
    pub async fn follow_city(
        self: Arc<Self>,
        city: ShownCity,
        shutdown: CancellationToken,
    ) -> anyhow::Result<()> {
        let map = self.watched.get(&city.id()).context("the city has a map")?;
        let every = self.follower.positions_every();
        let follow = async {
            loop {
                map.watched.notified().await;
                tokio::select! {
                    () = self.follower.send_changes(map) => {}
                    () = self.follower.follow_drivers(map, &city, every) => {}
                    () = self.follower.follow_trips(map, &city) => {}
                    () = self.follower.follow_surge(map, &city) => {}
                    () = self.follow_arrivals(map) => {}
                }
            }
        };
        shutdown.run_until_cancelled(follow).await;
        Ok(())
    }

    pub fn recorded(&self, city: &str) -> Option<&LiveMap> {
        self.recorded.get(city)
    }

    pub fn see_event(&self, id: TripId, event: &TripEvent) {
        let Some(city) = event.after.as_ref().map(|trip| &trip.city) else {
            return;
        };
        for map in [&self.watched, &self.recorded] {
            if let Some(map) = map.get(city) {
                map.with(|picture| picture.see_event(id, event));
            }
        }
        for ((fleet, of), map) in self.of_fleets.lock().iter() {
            // Trips with a driver of the fleet, but not for its cars alone, come with the next
            // list.
            let is_for_fleet = |trip: &Trip| trip.city == *of && trip.fleet == fleet.name();
            if event.after.as_ref().is_some_and(is_for_fleet) {
                map.with(|picture| picture.see_event(id, event));
            }
        }
    }

    /// Lists the trips again, because events may have been missed.
    pub fn reload(&self) {
        for map in self.watched.values().chain(self.recorded.values()) {
            map.missed.notify_one();
        }
    }
}

impl State {
    /// Sends a message to all viewers, and forgets those who left.
    fn send(&mut self, update: CityUpdate) {
        let message = SharedLiveMessage::from(LiveMessage::City(Box::new(update)));
        self.viewers.retain(|viewer| viewer.send(message.clone()));
    }
}
