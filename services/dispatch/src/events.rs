//! Consumes trip events, and takes over or gives up cities when Kafka partitions are assigned or
//! revoked.
//!
//! A process owns a city if it has the partition with the city's events. All members of the
//! consumer group must get the same list of cities. A city has no owner while its partition belongs
//! to a process that does not know it. The partition of a city is determined when the city is added
//! and when partitions are assigned, so dispatch must be restarted after partitions were added to
//! the topic (ADR 4).

use std::{
    collections::{BTreeSet, HashMap},
    sync::Arc,
    time::Duration,
};

use async_trait::async_trait;
use futures::{StreamExt as _, stream::FuturesUnordered};
use hexcab_bus::{Failure, Handler, Incoming, Outgoing, Producer, topic};
use hexcab_chassis::{Clock, Component};
use hexcab_cities::City;
use hexcab_proto::trip::v1::{Trip, TripEvent};
use hexcab_types::CityId;
use prost::Message as _;
use tokio::sync::{Mutex, mpsc};
use tokio_util::sync::CancellationToken;

use crate::{
    city_state::{Cities, CityState},
    domain::Decision,
    fairness,
    peers::Trips,
    resync, wire,
};

/// Maximum number of concurrent publish calls.
const PUBLISHED_AT_ONCE: usize = 100;
/// Timeout for publishing the last decisions at shutdown, real time.
const FLUSH: Duration = Duration::from_secs(2);

pub struct TripEvents {
    cities: Cities,
    trips: Trips,
    clock: Clock,
    /// Determines the partition of a city's events.
    bus: Producer,
    /// It is locked while Kafka is asked, so that a new city and a rebalance do not miss each other.
    partitions: Mutex<Partitions>,
    trips_loaded: Component,
}

#[derive(Default)]
struct Partitions {
    assigned: BTreeSet<i32>,
    /// The partition with the events of each city; complete while any partition is assigned.
    of_cities: HashMap<CityId, i32>,
}

impl Partitions {
    fn is_among(&self, city: &CityId, partitions: &[(String, i32)]) -> bool {
        let own = self.of_cities.get(city);
        partitions.iter().any(|(_, number)| Some(number) == own)
    }
}

impl TripEvents {
    /// Creates the consumer. `trips_loaded` is ready when the active trips of all owned cities were
    /// loaded.
    pub fn new(
        cities: Cities,
        trips: Trips,
        clock: Clock,
        bus: Producer,
        trips_loaded: Component,
    ) -> Self {
        Self {
            cities,
            trips,
            clock,
            bus,
            partitions: Mutex::default(),
            trips_loaded,
        }
    }

    /// Adds a city, and takes it over if this process has its partition. The resync loop then loads
    /// its active trips.
    ///
    /// # Errors
    /// If Kafka does not name the partition. The city is not added then.
    pub async fn add_city(&self, state: Arc<CityState>) -> anyhow::Result<()> {
        let mut partitions = self.partitions.lock().await;
        if !partitions.assigned.is_empty() {
            let number = self.partition_of(&state).await?;
            partitions.of_cities.insert(state.id.clone(), number);
            if partitions.assigned.contains(&number) {
                state.take_over();
            }
        }
        self.cities.add(state.id.clone(), state);
        Ok(())
    }

    /// Takes over the cities of these partitions.
    async fn take_over(&self, assigned: &[(String, i32)]) -> anyhow::Result<()> {
        let mut partitions = self.partitions.lock().await;
        for state in self.cities.values() {
            let number = self.partition_of(state).await?;
            partitions.of_cities.insert(state.id.clone(), number);
        }
        let numbers = assigned.iter().map(|(_, number)| *number);
        partitions.assigned.extend(numbers);
        for state in self.cities.values() {
            if partitions.is_among(&state.id, assigned) {
                state.take_over();
            }
        }
        Ok(())
    }

    async fn partition_of(&self, state: &CityState) -> anyhow::Result<i32> {
        self.bus.partition_of(topic::TRIP, state.id.as_str()).await
    }
}

#[async_trait]
impl Handler for TripEvents {
    async fn handle(&self, event: &Incoming) -> Result<(), Failure> {
        let event: TripEvent = event.decode()?;
        let Some(after) = &event.after else {
            return Err(Failure::Poison(
                "the event has no field `after` with the trip".to_owned(),
            ));
        };
        // The partition also has the events of cities that other processes dispatch.
        let Some(state) = self.cities.get(&after.city) else {
            return Ok(());
        };
        let update =
            wire::trip_update(after).map_err(|error| Failure::Poison(error.to_string()))?;
        state.fairness.lock().on_event(&event, after);
        state.on_event(update, ride_context(after));
        Ok(())
    }

    fn keeps_effects(&self) -> bool {
        false
    }

    async fn assigned(&self, partitions: &[(String, i32)]) -> Result<(), Failure> {
        let taken = self.take_over(partitions).await;
        taken.map_err(Failure::Dependency)?;
        for state in self.cities.values() {
            if let Err(error) = fairness::restore(state, &self.trips).await {
                tracing::warn!(city = %state.id, %error, "cannot load the fair shares yet, trying again");
            }
            // If the trip service is unavailable, events are consumed anyway, and the resync loop
            // tries again.
            if let Err(error) = resync::compare(state, &self.trips, &self.clock).await {
                tracing::warn!(city = %state.id, %error, "cannot load the active trips yet, trying again");
            }
        }
        resync::update_readiness(&self.cities, &self.trips_loaded);
        Ok(())
    }

    async fn revoked(&self, revoked: &[(String, i32)]) {
        let mut partitions = self.partitions.lock().await;
        for (_, number) in revoked {
            partitions.assigned.remove(number);
        }
        for state in self.cities.values() {
            if partitions.is_among(&state.id, revoked) {
                state.give_up();
            }
        }
    }
}

/// The trace context in which an event is handled, if it is in the ride's trace.
fn ride_context(trip: &Trip) -> Option<String> {
    let ride = hexcab_telemetry::trace_id(&trip.traceparent)?;
    hexcab_telemetry::current_traceparent()
        .filter(|context| hexcab_telemetry::trace_id(context) == Some(ride))
}

/// The event of a decision, for the topic `hexcab.dispatch.v1` with the trip as key.
pub fn decision_made(city: &City, decision: &Decision, traceparent: Option<String>) -> Outgoing {
    Outgoing {
        topic: topic::DISPATCH,
        key: decision.trip.to_string(),
        kind: "hexcab.dispatch.v1.DecisionMade".to_owned(),
        source: "dispatch",
        subject: decision.trip.name(),
        time: decision.at,
        payload: wire::decision(city, decision).encode_to_vec(),
        traceparent,
    }
}

pub async fn publish_decisions(
    producer: Producer,
    mut decisions: mpsc::Receiver<Outgoing>,
    shutdown: CancellationToken,
) -> anyhow::Result<()> {
    // The outer `None` is the shutdown, and the inner one a closed channel.
    while let Some(Some(event)) = shutdown.run_until_cancelled(decisions.recv()).await {
        let mut batch = FuturesUnordered::from_iter([producer.publish(event)]);
        while batch.len() < PUBLISHED_AT_ONCE
            && let Ok(event) = decisions.try_recv()
        {
            batch.push(producer.publish(event));
        }
        while let Some(published) = batch.next().await {
            if let Err(error) = published {
                tracing::debug!(%error, "cannot publish a decision event, dropping it");
            }
        }
    }
    producer.flush(FLUSH).await;
    Ok(())
}
