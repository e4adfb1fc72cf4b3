//! Sends notifications to apps for trip events and suggestions.
//!
//! Every replica reads every event from the time it joined. Users without a session here are
//! notified by another replica, or get a snapshot when they connect.

pub(crate) mod access;
mod in_order;

use std::sync::Arc;

use async_trait::async_trait;
use futures::FutureExt as _;
use hexcab_bus::{Failure, Handler, Incoming, topic};
use hexcab_proto::trip::v1::{Trip, TripEvent, trip_event::Event};
use hexcab_types::{DriverId, RiderId, TripId};
use tokio::sync::Notify;

use self::in_order::InOrder;
use crate::{
    api::spans,
    callers::auth::User,
    gateway::Gateway,
    sessions::{
        driver::{pause, suggestion, swap},
        trip_cache::current_driver,
        trip_state::{is_driven, is_street_ride_before_start},
    },
    views::console::operator::named_driver,
};

pub struct TripEvents {
    gateway: Arc<Gateway>,
    missed: Arc<Notify>,
    in_order: InOrder,
}

impl TripEvents {
    /// Creates the consumer. It notifies `missed` when events may have been missed.
    pub fn new(gateway: Arc<Gateway>, missed: Arc<Notify>) -> Self {
        Self {
            in_order: InOrder::new(gateway.tasks.clone()),
            gateway,
            missed,
        }
    }

    /// Notifies everyone whom the event concerns, if they are connected here.
    async fn push(&self, update: TripUpdate) {
        let users = update.connected_users(&self.gateway);
        if users.is_empty() {
            return;
        }
        let update = Arc::new(update);
        let look_up = update.clone().look_up(self.gateway.clone());
        let gateway = self.gateway.clone();
        self.in_order
            .send(users, look_up, move || update.notify(&gateway))
            .await;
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
}

/// A trip after an event, and the drivers to notify.
struct TripUpdate {
    id: TripId,
    trip: Trip,
    /// The assigned, the offered and the previous driver, and the one named in the event.
    drivers: Vec<DriverId>,
    /// Whether a newer version of the trip is cached.
    outdated: bool,
}

impl TripUpdate {
    fn connected_rider(&self, gateway: &Gateway) -> Option<RiderId> {
        let rider = RiderId::from_name(&self.trip.rider).ok()?;
        gateway.riders.has(rider).then_some(rider)
    }

    fn connected_users(&self, gateway: &Gateway) -> Vec<User> {
        self.drivers
            .iter()
            .filter(|driver| gateway.drivers.has(**driver))
            .map(|driver| User::Driver(*driver))
            .chain(self.connected_rider(gateway).map(User::Rider))
            .collect()
    }

    /// Asks identity for what rider and driver see of each other.
    async fn look_up(self: Arc<Self>, gateway: Arc<Gateway>) {
        let driver_profile = async {
            if self.connected_rider(&gateway).is_some() {
                gateway.profiles.load_driver_of(&self.trip).await;
            }
        };
        let rider_name = async {
            if current_driver(&self.trip).is_some_and(|driver| gateway.drivers.has(driver)) {
                gateway.push.rider_names.load(&self.trip).await;
            }
        };
        tokio::join!(driver_profile, rider_name);
    }

    fn notify(&self, gateway: &Gateway) {
        let span = spans::push(self.id, &self.trip).entered();
        let mut sessions = 0;
        if !self.outdated {
            sessions += gateway.push.notify_rider(self.id, &self.trip);
        }
        // If a newer version is cached, the offer in this event may be gone, so the offered driver
        // is not notified. Drivers who lost the trip are.
        let skipped = current_driver(&self.trip).filter(|_| self.outdated);
        for driver in self
            .drivers
            .iter()
            .filter(|driver| Some(**driver) != skipped)
        {
            sessions += gateway.push.notify_driver(*driver, self.id, &self.trip);
        }
        span.record("hexcab.sessions", sessions);
    }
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
        // The message can wait for identity, but no position may follow the end of the ride.
        if !is_driven(trip.state())
            && let Ok(rider) = RiderId::from_name(&trip.rider)
        {
            self.gateway.positions.follow(id, rider, trip);
        }
        self.push(TripUpdate {
            id,
            drivers,
            outdated: known.is_some_and(|ride| ride.version > trip.version),
            trip: trip.clone(),
        })
        .await;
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
