//! Events of rides that are paid by card, as the trip service publishes them.

use hexcab_bus::{Outgoing, topic};
use hexcab_proto::{
    common::v1::Money,
    convert::to_timestamp,
    trip::v1::{
        DriverArrived, OfferAccepted, OfferMade, PaymentMethod, Trip, TripCompleted, TripEvent,
        TripRequested, TripStarted, trip_event::Event,
    },
};
use hexcab_types::{DriverId, RiderId, Timestamp, TripId};
use prost::Message as _;
use uuid::Uuid;

/// The number of riders, and a tenth as many drivers. Each has many rides.
pub const PEOPLE: u128 = 20_000;
/// The number of events of a ride. The first one needs a hold, and the last one a capture.
pub const EVENTS: usize = 6;

/// A ride for 14.50, of which the driver gets 10.87.
pub struct Ride {
    pub trip: TripId,
    /// The key of its events, which selects their partition.
    key: String,
    state: Trip,
    now: Timestamp,
}

impl Ride {
    /// A ride whose people follow from its number.
    pub fn new(number: u128, now: Timestamp) -> Self {
        let usd = |minor| {
            Some(Money {
                currency_code: "USD".to_owned(),
                amount_minor: minor,
            })
        };
        let trip = TripId::from(Uuid::now_v7());
        // An id is never zero.
        let rider = RiderId::from(Uuid::from_u128(number % PEOPLE + 1));
        let driver = DriverId::from(Uuid::from_u128(number % (PEOPLE / 10) + 1));
        let state = Trip {
            name: trip.name(),
            city: "sf".to_owned(),
            product: "standard".to_owned(),
            rider: rider.name(),
            driver: driver.name(),
            fare: usd(1_450),
            charge: usd(1_450),
            driver_due: usd(1_087),
            tax: usd(100),
            payment_method: PaymentMethod::Card.into(),
            ..Trip::default()
        };
        Self {
            trip,
            key: state.city.clone(),
            state,
            now,
        }
    }

    /// Publishes the events of the ride with those of this city.
    pub fn with_key(self, key: String) -> Self {
        Self { key, ..self }
    }

    /// The event with this number, from 0 to [`EVENTS`].
    pub fn event(&self, number: usize) -> Outgoing {
        let event = match number {
            0 => Event::Requested(TripRequested {}),
            1 => Event::OfferMade(OfferMade::default()),
            2 => Event::OfferAccepted(OfferAccepted::default()),
            3 => Event::DriverArrived(DriverArrived {}),
            4 => Event::Started(TripStarted::default()),
            _ => Event::Completed(TripCompleted::default()),
        };
        let payload = TripEvent {
            displaced_driver: String::new(),
            trip: self.state.name.clone(),
            version: number as i64 + 1,
            occur_time: Some(to_timestamp(self.now)),
            after: Some(self.state.clone()),
            event: Some(event),
        };
        Outgoing {
            topic: topic::TRIP,
            key: self.key.clone(),
            kind: "hexcab.trip.v1.TripChanged".to_owned(),
            source: "trip",
            subject: self.state.name.clone(),
            time: self.now,
            payload: payload.encode_to_vec(),
            traceparent: None,
        }
    }
}
