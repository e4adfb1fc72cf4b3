//! Events of rides, as the trip service publishes them.

use hexcab_bus::{Outgoing, topic};
use hexcab_proto::{
    common::v1::{LatLng, Money},
    convert::to_timestamp,
    trip::v1::{
        DriverArrived, Offer, OfferAccepted, OfferMade, Trip, TripCompleted, TripEvent,
        TripRequested, TripStarted, trip_event::Event,
    },
};
use hexcab_types::{DriverId, RiderId, Timestamp, TripId};
use prost::Message as _;
use uuid::Uuid;

/// The number of riders, and a tenth as many drivers. Each has many rides.
pub const PEOPLE: u128 = 20_000;
/// How long an offer is open, in seconds.
const OFFER_S: i64 = 15;

pub struct Ride {
    trip: Trip,
    now: Timestamp,
}

/// The name of a rider. An id is never zero.
pub fn rider(number: u128) -> String {
    RiderId::from(Uuid::from_u128(number + 1)).name()
}

pub fn driver(number: u128) -> String {
    DriverId::from(Uuid::from_u128(number + 1)).name()
}

impl Ride {
    /// A ride whose people follow from its number.
    pub fn new(number: u128, now: Timestamp) -> Self {
        Self::with(rider(number % PEOPLE), driver(number % (PEOPLE / 10)), now)
    }

    pub fn with(rider: String, driver: String, now: Timestamp) -> Self {
        let usd = |minor| {
            Some(Money {
                currency_code: "USD".to_owned(),
                amount_minor: minor,
            })
        };
        let point = |lat_e7, lon_e7| Some(LatLng { lat_e7, lon_e7 });
        let trip = Trip {
            name: TripId::from(Uuid::now_v7()).name(),
            city: "sf".to_owned(),
            product: "standard".to_owned(),
            rider,
            driver,
            pickup: point(377_793_000, -1_224_193_000),
            dropoff: point(377_950_000, -1_223_950_000),
            fare: usd(1_450),
            charge: usd(1_450),
            driver_due: usd(1_087),
            offer: Some(Offer {
                expire_time: Some(to_timestamp(now + chrono::TimeDelta::seconds(OFFER_S))),
                ..Offer::default()
            }),
            ..Trip::default()
        };
        Self { trip, now }
    }

    fn event(&self, version: i64, kind: &str, event: Event) -> Outgoing {
        let after = Trip {
            version,
            ..self.trip.clone()
        };
        let payload = TripEvent {
            displaced_driver: String::new(),
            trip: after.name.clone(),
            version,
            occur_time: Some(to_timestamp(self.now)),
            after: Some(after),
            event: Some(event),
        };
        Outgoing {
            topic: topic::TRIP,
            key: "sf".to_owned(),
            kind: format!("hexcab.trip.v1.{kind}"),
            source: "trip",
            subject: self.trip.name.clone(),
            time: self.now,
            payload: payload.encode_to_vec(),
            traceparent: None,
        }
    }

    pub fn offer(&self) -> Outgoing {
        let made = OfferMade {
            driver: self.trip.driver.clone(),
            epoch: 1,
            ..OfferMade::default()
        };
        self.event(2, "OfferMade", Event::OfferMade(made))
    }

    pub fn arrival(&self) -> Outgoing {
        self.event(4, "DriverArrived", Event::DriverArrived(DriverArrived {}))
    }

    /// All events of the ride: six events that give four messages to the rider and two to the
    /// driver.
    pub fn events(&self) -> [Outgoing; 6] {
        let accepted = OfferAccepted::default();
        [
            self.event(1, "TripRequested", Event::Requested(TripRequested {})),
            self.offer(),
            self.event(3, "OfferAccepted", Event::OfferAccepted(accepted)),
            self.arrival(),
            self.event(5, "TripStarted", Event::Started(TripStarted::default())),
            self.event(
                6,
                "TripCompleted",
                Event::Completed(TripCompleted::default()),
            ),
        ]
    }
}
