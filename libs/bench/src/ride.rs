//! The events of a ride that is paid by card, as the trip service publishes them.

use hexcab_bus::{Outgoing, topic};
use hexcab_proto::{
    common::v1::Money,
    convert::to_timestamp,
    trip::v1::{self as proto, Offer, PaymentMethod, State, Trip, TripEvent, trip_event::Event},
};
use hexcab_types::{DriverId, Point, QuoteId, RiderId, Timestamp, TripId};
use prost::Message as _;
use uuid::Uuid;

/// The number of events of a ride. The first one needs a hold, and the last one a capture.
pub const EVENTS: usize = 6;
/// The number of a ride's first event.
pub const REQUESTED: usize = 0;
/// The number of the event with the offer to the driver.
pub const OFFERED: usize = 1;
const ACCEPTED: usize = 2;
const ARRIVED: usize = 3;
const STARTED: usize = 4;
const CITY: &str = "sf";

/// A ride for 14.50, of which the driver gets 10.87.
#[derive(Debug)]
pub struct Ride {
    pub trip: TripId,
    pub rider: RiderId,
    pub driver: DriverId,
    /// The key of its events, which selects their partition.
    pub key: String,
    /// The pickup and the drop-off.
    pub route: Option<[Point; 2]>,
    quote: QuoteId,
}

impl Ride {
    pub fn new(rider: RiderId, driver: DriverId) -> Self {
        Self {
            trip: Uuid::now_v7().into(),
            rider,
            driver,
            key: CITY.to_owned(),
            route: None,
            quote: Uuid::now_v7().into(),
        }
    }

    /// The event with this number, below [`EVENTS`].
    pub fn event(&self, number: usize, now: Timestamp) -> Outgoing {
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
            key: self.key.clone(),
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
            city: CITY.to_owned(),
            product: "standard".to_owned(),
            rider: self.rider.name(),
            quote: self.quote.name(),
            pickup: self.route.map(|[pickup, _]| pickup.into()),
            dropoff: self.route.map(|[_, dropoff]| dropoff.into()),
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
