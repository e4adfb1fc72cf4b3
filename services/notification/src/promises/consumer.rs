//! Looks for lapses in trip events, after their messages are recorded.

use std::sync::Arc;

use async_trait::async_trait;
use hexcab_bus::{Failure, Handler, Incoming};
use hexcab_cities::{City, CurrentRules, PerCity};
use hexcab_proto::{
    notification::v1::BrokenPromise,
    trip::v1::{ListTripEventsRequest, Trip, TripEvent},
};

use super::rules;
use crate::{consumer::TripEvents, peers::Trips};

const ENDS_OF_WAITING: [&str; 4] = [
    "DriverArrived",
    "TripStarted",
    "TripCancelled",
    "TripExpired",
];
const CHANGES: [&str; 3] = ["DestinationChanged", "TripEdited", "TripMoved"];

pub(crate) struct CheckedEvents {
    pub messages: Arc<TripEvents>,
    pub rules: PerCity<CurrentRules<City>>,
    pub trips: Option<Trips>,
}

#[async_trait]
impl Handler for CheckedEvents {
    async fn handle(&self, event: &Incoming) -> Result<(), Failure> {
        self.handle_together(std::slice::from_ref(event)).await
    }

    async fn handle_together(&self, events: &[Incoming]) -> Result<(), Failure> {
        self.messages.handle_together(events).await?;
        let mut trips = self.trips.as_ref();
        for event in events {
            let kind = event.kind.trim_start_matches("hexcab.trip.v1.");
            if !ENDS_OF_WAITING.contains(&kind) && !CHANGES.contains(&kind) {
                continue;
            }
            let event: TripEvent = event.decode()?;
            let Some(trip) = &event.after else { continue };
            let lapse = if CHANGES.contains(&kind) {
                self.check_price(&event, trip, &mut trips).await
            } else {
                rules::check_booking(trip)
            };
            if let Some(lapse) = lapse {
                self.messages
                    .store
                    .record_lapse(&trip.city, &lapse)
                    .await
                    .map_err(|error| Failure::Dependency(error.into()))?;
            }
        }
        Ok(())
    }
}

impl CheckedEvents {
    /// Messages must not wait for the trip service. So a failure takes `trips` away for the rest of
    /// the batch, and is not retried.
    async fn check_price(
        &self,
        event: &TripEvent,
        trip: &Trip,
        trips: &mut Option<&Trips>,
    ) -> Option<BrokenPromise> {
        let city = self.rules.get(&trip.city)?.get();
        let request = ListTripEventsRequest {
            name: trip.name.clone(),
        };
        let history = trips
            .cloned()?
            .list_trip_events(request)
            .await
            .inspect_err(|error| {
                tracing::warn!(trip.id = trip.name, %error, "a changed price is not checked");
                *trips = None;
            })
            .ok()?;
        let previous = history
            .get_ref()
            .events
            .iter()
            .find(|earlier| earlier.version == event.version - 1)?;
        rules::check_price(previous.after.as_ref()?, event, &city)
    }
}
