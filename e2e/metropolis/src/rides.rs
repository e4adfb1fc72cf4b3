//! The events of rides that are paid by card, as the trip service publishes them.

use std::time::Duration;

use futures::{StreamExt as _, TryStreamExt as _, stream};
use hexcab_bus::{Outgoing, Producer, topic};
use hexcab_chassis::Clock;
use hexcab_proto::{
    common::v1::Money,
    convert::to_timestamp,
    trip::v1::{self as proto, Offer, PaymentMethod, State, Trip, TripEvent, trip_event::Event},
};
use hexcab_types::{DriverId, QuoteId, RiderId, Timestamp, TripId};
use prost::Message as _;
use tokio::time::{Instant, sleep_until};
use uuid::Uuid;

use crate::fleet::place;

const EVENTS_PER_RIDE: usize = 6;
/// The numbers of a ride's events.
pub(crate) const REQUESTED: usize = 0;
pub(crate) const OFFERED: usize = 1;
const ACCEPTED: usize = 2;
const ARRIVED: usize = 3;
const STARTED: usize = 4;
const PUBLISHED_AT_ONCE: usize = 1_000;

pub(crate) struct Ride {
    pub trip: TripId,
    pub rider: RiderId,
    pub driver: DriverId,
    quote: QuoteId,
    number: usize,
}

impl Ride {
    pub fn new(number: usize) -> Self {
        Self {
            trip: Uuid::now_v7().into(),
            rider: Uuid::now_v7().into(),
            driver: Uuid::now_v7().into(),
            quote: Uuid::now_v7().into(),
            number,
        }
    }

    fn event(&self, number: usize, now: Timestamp) -> Outgoing {
        let (event, state, kind) = match number {
            REQUESTED => (
                Event::Requested(proto::TripRequested {}),
                State::Requested,
                "TripRequested",
            ),
            OFFERED => (
                Event::OfferMade(proto::OfferMade::default()),
                State::Offered,
                "OfferMade",
            ),
            ACCEPTED => (
                Event::OfferAccepted(proto::OfferAccepted::default()),
                State::EnRoute,
                "OfferAccepted",
            ),
            ARRIVED => (
                Event::DriverArrived(proto::DriverArrived {}),
                State::Arrived,
                "DriverArrived",
            ),
            STARTED => (
                Event::Started(proto::TripStarted::default()),
                State::InProgress,
                "TripStarted",
            ),
            _ => (
                Event::Completed(proto::TripCompleted::default()),
                State::Completed,
                "TripCompleted",
            ),
        };
        let after = self.after(number, state, now);
        Outgoing {
            topic: topic::TRIP,
            key: after.city.clone(),
            kind: format!("hexcab.trip.v1.{kind}"),
            source: "trip",
            subject: after.name.clone(),
            time: now,
            payload: TripEvent {
                trip: after.name.clone(),
                version: after.version,
                occur_time: Some(to_timestamp(now)),
                event: Some(event),
                after: Some(after),
                ..TripEvent::default()
            }
            .encode_to_vec(),
            traceparent: None,
        }
    }

    fn after(&self, event: usize, state: State, now: Timestamp) -> Trip {
        let usd = |amount_minor| {
            Some(Money {
                currency_code: "USD".to_owned(),
                amount_minor,
            })
        };
        let offer = Offer {
            driver: self.driver.name(),
            epoch: 1,
            ..Offer::default()
        };
        Trip {
            name: self.trip.name(),
            version: event as i64 + 1,
            state: state.into(),
            city: "sf".to_owned(),
            product: "standard".to_owned(),
            rider: self.rider.name(),
            quote: self.quote.name(),
            pickup: Some(place(self.number).into()),
            dropoff: Some(place(self.number + 1).into()),
            offer: (event == OFFERED).then_some(offer),
            driver: if event >= ACCEPTED {
                self.driver.name()
            } else {
                String::new()
            },
            arrive_time: (event >= ARRIVED).then(|| to_timestamp(now)),
            fare: usd(1_450),
            charge: usd(1_450),
            driver_due: usd(1_087),
            tax: usd(100),
            payment_method: PaymentMethod::Card.into(),
            ..Trip::default()
        }
    }
}

/// Rides that overlap: between two events of a ride, this many other rides begin.
pub(crate) struct Traffic<'a> {
    pub rides: &'a [Ride],
    pub rides_between_events: usize,
}

impl Traffic<'_> {
    /// Publishes all events at this rate, or at once if it is infinite. `on_event` gets the number
    /// of a ride and of its event, and the time at which that is due.
    pub async fn publish(
        &self,
        producer: &Producer,
        clock: &Clock,
        events_per_s: f64,
        on_event: impl Fn(usize, usize, Instant),
    ) -> anyhow::Result<()> {
        let began = Instant::now();
        let ticks = self.rides.len() + (EVENTS_PER_RIDE - 1) * self.rides_between_events;
        let on_event = &on_event;
        stream::iter(0..ticks * EVENTS_PER_RIDE)
            .filter_map(|slot| async move {
                let event = slot % EVENTS_PER_RIDE;
                let ride =
                    (slot / EVENTS_PER_RIDE).checked_sub(event * self.rides_between_events)?;
                let of_ride = self.rides.get(ride)?;
                let due = began + Duration::from_secs_f64(slot as f64 / events_per_s);
                if due > Instant::now() {
                    sleep_until(due).await;
                }
                on_event(ride, event, due);
                Some(producer.publish(of_ride.event(event, clock.now())))
            })
            .buffered(PUBLISHED_AT_ONCE)
            .try_collect::<()>()
            .await?;
        Ok(())
    }
}
