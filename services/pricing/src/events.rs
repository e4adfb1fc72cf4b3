//! Consumes events about requested trips (demand), available drivers (supply) and erased accounts,
//! and builds the surge and demand events that pricing publishes.
//!
//! Invariants: a trip is counted once, even if its event is delivered several times. The newest
//! supply count is used, whatever the order of delivery.

use std::{slice, sync::Arc};

use async_trait::async_trait;
use chrono::TimeDelta;
use hexcab_bus::{Failure, Handler, Incoming, Outgoing, topic};
use hexcab_market::surge::{CellSurge, Snapshot, surge_cell};
use hexcab_pg::PgError;
use hexcab_proto::{
    convert::{FieldError, name, parsed, point, required, timestamp, to_timestamp},
    erased::ErasedPerson,
    identity::v1::IdentityEvent,
    location::v1::SupplyCounted,
    pricing::v1 as pb,
    trip::v1::{State, Trip, TripEvent, trip_event::Event},
};
use hexcab_types::{BasisPoints, Cell, CityId, QuoteId, Timestamp};
use prost::Message;

use crate::{
    city_state::{Cities, Supply},
    store::{DemandCounts, RequestedTrip, StartedWait, Store, WaitChanges},
};

/// The consumer group for trip and identity events, which is also the consumer's name in the inbox.
pub const TRIP_CONSUMER: &str = "pricing";
pub const SUPPLY_CONSUMER: &str = "pricing-supply";
const SOURCE: &str = "pricing";

/// Counts trips that look for a driver as demand: requested trips, and trips booked ahead when they
/// are activated. Keeps the quotes of trips, and deletes those of a rider whose account was erased.
/// Tracks which riders wait for a car.
pub struct TripHandler {
    pub cities: Cities,
    pub store: Store,
}

#[async_trait]
impl Handler for TripHandler {
    async fn handle(&self, event: &Incoming) -> Result<(), Failure> {
        self.handle_together(slice::from_ref(event)).await
    }

    async fn handle_together(&self, events: &[Incoming]) -> Result<(), Failure> {
        let mut effects = TripEffects::default();
        for event in events {
            if event.topic == topic::IDENTITY {
                self.erase(&decode(event)?).await?;
            } else {
                self.add_effects(&mut effects, event)?;
            }
        }
        self.store_effects(&effects)
            .await
            .map_err(|error| Failure::Dependency(error.into()))
    }
}

/// What trip events change. Any number of them needs at most five transactions, and each of these
/// can be repeated.
#[derive(Default)]
struct TripEffects<'a> {
    booked_quotes: Vec<QuoteId>,
    waits: WaitChanges,
    requests: Vec<(&'a Incoming, RequestedTrip)>,
}

impl TripHandler {
    fn add_effects<'a>(
        &self,
        effects: &mut TripEffects<'a>,
        incoming: &'a Incoming,
    ) -> Result<(), Failure> {
        let event: TripEvent = decode(incoming)?;
        // A booking has a quote long before it counts as demand.
        effects
            .booked_quotes
            .extend(new_quote(&event).map_err(invalid_event)?);
        self.track_wait(&mut effects.waits, &event)
            .map_err(invalid_event)?;
        if matches!(event.event, Some(Event::Requested(_) | Event::Activated(_))) {
            let request = RequestedTrip::read(&event).map_err(invalid_event)?;
            // Otherwise another process prices this city.
            if self.cities.contains(request.city.as_str()) {
                effects.requests.push((incoming, request));
            }
        }
        Ok(())
    }

    async fn store_effects(&self, effects: &TripEffects<'_>) -> Result<(), PgError> {
        self.store.keep_quotes(&effects.booked_quotes).await?;
        self.store.change_waits(&effects.waits).await?;
        let requests = hexcab_pg::column(&effects.requests, |(event, request)| (*event, request));
        self.store.count_requests(TRIP_CONSUMER, &requests).await?;
        Ok(())
    }

    fn track_wait(&self, waits: &mut WaitChanges, event: &TripEvent) -> Result<(), FieldError> {
        let Some(trip) = event
            .after
            .as_ref()
            .filter(|trip| self.cities.contains(&trip.city))
        else {
            return Ok(());
        };
        match trip.state() {
            // A rider who waits for a special vehicle says nothing about the usual ones.
            State::Requested | State::Offered | State::EnRoute
                if trip.needs.is_empty()
                    && matches!(event.event, Some(Event::Requested(_) | Event::Activated(_))) =>
            {
                let request = RequestedTrip::read(event)?;
                // The search for a pre-booking begins before its rider waits.
                let since = timestamp(trip.pickup_time, "after.pickup_time")
                    .map_or(request.at, |at| at.max(request.at));
                waits.start(StartedWait { request, since });
            }
            State::Requested | State::EnRoute
                if matches!(
                    event.event,
                    Some(
                        Event::OfferAccepted(_)
                            | Event::Exchanged(_)
                            | Event::Released(_)
                            | Event::Edited(_)
                    )
                ) =>
            {
                waits.expect_car(name(&event.trip, "trip")?, self.announced_arrival(trip));
            }
            State::Unspecified | State::Requested | State::Offered | State::EnRoute => {}
            // The arrival has ended the wait.
            State::InProgress | State::Completed if trip.arrive_time.is_some() => {}
            State::Arrived
            | State::InProgress
            | State::Completed
            | State::Cancelled
            | State::Expired
            | State::Scheduled => waits.end(name(&event.trip, "trip")?),
        }
        Ok(())
    }

    fn announced_arrival(&self, trip: &Trip) -> Option<Timestamp> {
        let margin_s = self
            .cities
            .get(&trip.city)?
            .rules()
            .city
            .dispatch
            .exchange
            .until_s;
        Some(timestamp(trip.exchange_limit_time, "").ok()? + TimeDelta::seconds(margin_s.into()))
    }

    /// Repeating this does no harm, so the inbox has no record of it.
    async fn erase(&self, event: &IdentityEvent) -> Result<(), Failure> {
        match ErasedPerson::from_event(event).map_err(invalid_event)? {
            Some(ErasedPerson::Rider(rider)) => {
                let deleted = self.store.delete_quotes(rider).await;
                deleted.map_err(|error| Failure::Dependency(error.into()))?;
                tracing::info!(%rider, "deleted the quotes of an erased account");
            }
            Some(ErasedPerson::Driver(_)) | None => {}
        }
        Ok(())
    }
}

/// The quote that an event gives its trip.
fn new_quote(event: &TripEvent) -> Result<Option<QuoteId>, FieldError> {
    let has_new_quote = matches!(
        event.event,
        Some(
            Event::Requested(_)
                | Event::Scheduled(_)
                | Event::Moved(_)
                | Event::Edited(_)
                | Event::DestinationChanged(_)
        )
    );
    event
        .after
        .as_ref()
        .filter(|trip| has_new_quote && !trip.quote.is_empty())
        .map(|trip| name(&trip.quote, "after.quote"))
        .transpose()
}

impl RequestedTrip {
    fn read(event: &TripEvent) -> Result<Self, FieldError> {
        let after = required(event.after.as_ref(), "after")?;
        Ok(Self {
            trip: name(&event.trip, "trip")?,
            rider: name(&after.rider, "after.rider")?,
            city: parsed(&after.city, "after.city")?,
            cell: surge_cell(point(after.pickup, "after.pickup")?),
            at: timestamp(event.occur_time, "occur_time")?,
        })
    }
}

/// Stores how many drivers are available in each cell.
pub struct SupplyHandler {
    pub cities: Cities,
}

#[async_trait]
impl Handler for SupplyHandler {
    async fn handle(&self, event: &Incoming) -> Result<(), Failure> {
        let counted: SupplyCounted = decode(event)?;
        let city: CityId = parsed(&counted.city, "city").map_err(invalid_event)?;
        let Some(city_state) = self.cities.get(city.as_str()) else {
            return Ok(());
        };
        let counted_at = timestamp(counted.occur_time, "occur_time").map_err(invalid_event)?;
        let available = counted.cells.iter().map(|cell| {
            // Otherwise drivers could raise the price by going offline together.
            let available = u32::try_from(cell.available.saturating_add(cell.recently_available))
                .map_err(|error| Failure::Poison(error.to_string()))?;
            Ok((
                Cell::from_u64(cell.cell).map_err(|error| Failure::Poison(error.to_string()))?,
                available,
            ))
        });
        city_state.update_supply(Supply {
            counted_at,
            available: available.collect::<Result<_, Failure>>()?,
        });
        Ok(())
    }
}

pub fn surge_computed(city: &CityId, snapshot: &Snapshot) -> Outgoing {
    let event = pb::SurgeComputed {
        snapshot: snapshot.id.name(),
        city: city.to_string(),
        occur_time: Some(to_timestamp(snapshot.created_at)),
        cells: surging_cells(snapshot),
    };
    outgoing(
        topic::SURGE,
        "SurgeComputed",
        city,
        snapshot.id.name(),
        snapshot.created_at,
        &event,
    )
}

/// Builds the event with the demand since the previous snapshot, for the topic DEMAND.
pub fn demand_observed(city: &CityId, at: Timestamp, observed: &DemandCounts) -> Outgoing {
    let cells = observed
        .iter()
        .map(|(cell, (quotes, requests))| pb::DemandCell {
            cell: cell.to_u64(),
            quotes: *quotes,
            requests: *requests,
        });
    let event = pb::DemandObserved {
        city: city.to_string(),
        occur_time: Some(to_timestamp(at)),
        cells: cells.collect(),
    };
    outgoing(
        topic::DEMAND,
        "DemandObserved",
        city,
        format!("cities/{city}"),
        at,
        &event,
    )
}

/// Converts the cells of a snapshot whose multiplier is not 1.
pub fn surging_cells(snapshot: &Snapshot) -> Vec<pb::SurgeCell> {
    let cell = |surge: &CellSurge| pb::SurgeCell {
        cell: surge.cell.to_u64(),
        surge_bp: surge.shown.0.cast_signed(),
        demand: i32::try_from(surge.demand).unwrap_or(i32::MAX),
        supply: i32::try_from(surge.supply).unwrap_or(i32::MAX),
    };
    snapshot
        .cells
        .iter()
        .filter(|surge| surge.shown != BasisPoints::ONE)
        .map(cell)
        .collect()
}

fn outgoing(
    topic: &'static str,
    kind: &str,
    city: &CityId,
    subject: String,
    time: Timestamp,
    event: &impl Message,
) -> Outgoing {
    Outgoing {
        topic,
        key: city.to_string(),
        kind: format!("hexcab.pricing.v1.{kind}"),
        source: SOURCE,
        subject,
        time,
        payload: event.encode_to_vec(),
        traceparent: hexcab_telemetry::current_traceparent(),
    }
}

fn decode<M: Message + Default>(event: &Incoming) -> Result<M, Failure> {
    M::decode(event.payload.clone())
        .map_err(|error| Failure::Poison(format!("{}: {error}", event.kind)))
}

fn invalid_event(error: FieldError) -> Failure {
    Failure::Poison(error.to_string())
}

/// Creates the handlers for trip events and for supply events.
pub fn handlers(cities: &Cities, store: &Store) -> (Arc<dyn Handler>, Arc<dyn Handler>) {
    let trips = TripHandler {
        cities: cities.clone(),
        store: store.clone(),
    };
    (
        Arc::new(trips),
        Arc::new(SupplyHandler {
            cities: cities.clone(),
        }),
    )
}
