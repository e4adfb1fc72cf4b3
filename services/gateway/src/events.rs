//! Sends notifications to apps for trip events and suggestions.
//!
//! Every replica reads every event from the time it joined. Users without a session here are
//! notified by another replica, or get a snapshot when they connect.

use std::sync::Arc;

use async_trait::async_trait;
use futures::FutureExt as _;
use hexcab_bus::{Failure, Handler, Incoming, topic};
use hexcab_proto::trip::v1::{Trip, TripEvent, trip_event::Event};
use hexcab_types::{DriverId, TripId};
use tokio::sync::Notify;

use crate::{
    api::spans,
    gateway::Gateway,
    sessions::{
        driver::{pause, suggestion, swap},
        trip_cache::current_driver,
        trip_state::is_street_ride_before_start,
    },
    views::console::operator::named_driver,
};

pub struct TripEvents {
    gateway: Arc<Gateway>,
    missed: Arc<Notify>,
}

impl TripEvents {
    /// Creates the consumer. It notifies `missed` when events may have been missed.
    pub fn new(gateway: Arc<Gateway>, missed: Arc<Notify>) -> Self {
        Self { gateway, missed }
    }

    /// Notifies everyone whom the event concerns and returns the number of sessions.
    fn notify(&self, update: &TripUpdate<'_>) -> usize {
        let TripUpdate { id, trip, .. } = *update;
        if !update.outdated {
            return self.gateway.push.notify_rider(id, trip)
                + self.notify_drivers(update, |_| true);
        }
        // A newer version is cached. The offer in this event may be gone, so the offered driver is
        // not notified. Drivers who lost the trip are.
        let offered = current_driver(trip);
        self.notify_drivers(update, |driver| offered != Some(driver))
    }

    fn notify_drivers(
        &self,
        update: &TripUpdate<'_>,
        concerns: impl Fn(DriverId) -> bool,
    ) -> usize {
        update
            .drivers
            .iter()
            .filter(|driver| concerns(**driver))
            .map(|driver| {
                self.gateway
                    .push
                    .notify_driver(*driver, update.id, update.trip)
            })
            .sum()
    }

    /// Notifies drivers of suggestions and swaps. Decisions need no notification, because drivers
    /// get the resulting offers.
    async fn dispatch_event(&self, event: &Incoming) -> Result<(), Failure> {
        match event.kind.as_str() {
            "hexcab.dispatch.v1.SuggestionMade" => {
                suggestion::notify_made(&self.gateway.drivers, &event.decode()?)
            }
            "hexcab.dispatch.v1.SuggestionEnded" => {
                suggestion::notify_ended(&self.gateway.drivers, &event.decode()?);
            }
            "hexcab.dispatch.v1.SwapOffered" => {
                let offered = event.decode()?;
                swap::notify(&self.gateway.driver_context, offered).await;
            }
            _ => {}
        }
        Ok(())
    }

    fn observe_driver(&self, driver: DriverId, trip: TripId, event: &TripEvent) {
        let gateway = &self.gateway;
        if matches!(event.event, Some(Event::OfferMade(_))) {
            gateway.driver_context.swaps.forget(driver);
        }
        if gateway
            .profiles
            .attention
            .observe(driver, event, gateway.clock.now())
        {
            let pause = pause::begin(gateway.driver_context.clone(), driver, trip, event.version);
            // The next events must not wait for its calls.
            gateway.tasks.spawn("pause", pause.map(Ok));
        }
    }

    fn is_rider_connected(&self, update: &TripUpdate<'_>) -> bool {
        let rider = hexcab_types::RiderId::from_name(&update.trip.rider);
        rider.is_ok_and(|rider| self.gateway.riders.has(rider))
    }

    fn is_anyone_connected(&self, update: &TripUpdate<'_>) -> bool {
        self.is_rider_connected(update)
            || update
                .drivers
                .iter()
                .any(|driver| self.gateway.drivers.has(*driver))
    }
}

/// A trip after an event, and the drivers to notify.
struct TripUpdate<'a> {
    id: TripId,
    trip: &'a Trip,
    /// The assigned, the offered and the previous driver, and the one named in the event.
    drivers: Vec<DriverId>,
    /// Whether a newer version of the trip is cached.
    outdated: bool,
}

#[async_trait]
impl Handler for TripEvents {
    async fn handle(&self, event: &Incoming) -> Result<(), Failure> {
        if event.topic == topic::DISPATCH {
            return self.dispatch_event(event).await;
        }
        let event: TripEvent = event.decode()?;
        let id = TripId::from_name(&event.trip)
            .map_err(|error| Failure::Poison(format!("trip: {error}")))?;
        let trip = event.after.as_ref().ok_or_else(|| {
            Failure::Poison("the event has no field `after` with the trip".to_owned())
        })?;
        let known = self.gateway.trip_cache.observe(id, trip);
        self.gateway.positions.note_trip_event();
        self.gateway.driver_context.stops.observe(trip);
        self.gateway.watches.notify(id, trip);
        if is_street_ride_before_start(trip) {
            return Ok(());
        }
        self.gateway.live.see_event(id, &event);
        let named = named_driver(&event).and_then(|name| DriverId::from_name(name).ok());
        if let Some(driver) = current_driver(trip).or(named) {
            self.observe_driver(driver, id, &event);
        }
        // The driver who has just lost the trip may be named only in the cached version.
        let before = known.as_ref().and_then(|ride| ride.driver);
        let mut drivers: Vec<DriverId> = [current_driver(trip), named, before]
            .into_iter()
            .flatten()
            .collect();
        drivers.sort_unstable();
        drivers.dedup();
        for driver in &drivers {
            self.gateway.driver_trips.forget(*driver);
        }
        let update = TripUpdate {
            id,
            trip,
            drivers,
            outdated: known.is_some_and(|ride| ride.version > trip.version),
        };
        if self.is_anyone_connected(&update) {
            if self.is_rider_connected(&update) {
                self.gateway.profiles.load_driver_of(trip).await;
            }
            if current_driver(trip).is_some_and(|driver| self.gateway.drivers.has(driver)) {
                self.gateway.push.rider_names.load(trip).await;
            }
            let span = spans::push(id, trip);
            let sessions = span.in_scope(|| self.notify(&update));
            span.record("hexcab.sessions", sessions);
        }
        Ok(())
    }

    async fn assigned(&self, _partitions: &[(String, i32)]) -> Result<(), Failure> {
        // The consumer reads from the end of its partitions, so events before this moment are
        // missed.
        self.missed.notify_one();
        self.gateway.live.reload();
        let context = self.gateway.driver_context.clone();
        self.gateway.tasks.spawn("stops", async move {
  if let Err(problem) = context.stops.reload(&context.peers).await {
   tracing::info!(%problem, "cannot read the rides in progress; their stops are followed from their next event");
  }
  Ok(())
 });
        self.gateway.watches.reload();
        Ok(())
    }

    /// Trips change without Kafka, too, so streams follow them by reading.
    fn interrupted(&self) {
        self.missed.notify_one();
        self.gateway.watches.reload();
    }
}
