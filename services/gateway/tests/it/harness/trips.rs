//! Trips, their events and people for tests.

use hexcab_proto::{
    common::v1::{LatLng, Money},
    trip::v1::{Offer, OfferMade, PaymentMethod, State, Trip, TripEvent, trip_event::Event},
};
use serde_json::{Value, json};
use uuid::Uuid;

pub const PICKUP: LatLng = LatLng {
    lat_e7: 377_700_000,
    lon_e7: -1_224_100_000,
};
pub const RIDE: &str = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";
pub const RIDE_TRACE: &str = "0af7651916cd43dd8448eb211c80319c";

pub fn trip(state: State, version: i64) -> Trip {
    Trip {
        name: format!("trips/{}", Uuid::new_v4()),
        city: "sf".to_owned(),
        product: "standard".to_owned(),
        rider: format!("riders/{}", Uuid::new_v4()),
        state: state.into(),
        version,
        pickup: Some(PICKUP),
        dropoff: Some(PICKUP),
        fare: Some(usd(1_500)),
        driver_pay: Some(usd(1_100)),
        start_code: "1234".to_owned(),
        payment_method: PaymentMethod::Card.into(),
        traceparent: RIDE.to_owned(),
        ..Trip::default()
    }
}

pub fn offered(driver: &str, version: i64) -> Trip {
    let offer = Offer {
        driver: driver.to_owned(),
        epoch: 1,
        pickup_eta_s: 120,
        ..Offer::default()
    };
    Trip {
        offer: Some(offer),
        epoch: 1,
        ..trip(State::Offered, version)
    }
}

pub fn offer_made(driver: &str) -> Event {
    Event::OfferMade(OfferMade {
        driver: driver.to_owned(),
        epoch: 1,
        ..OfferMade::default()
    })
}

pub fn then(before: &Trip, state: State, driver: &str) -> Trip {
    let version = before.version + 1;
    let driver = driver.to_owned();
    Trip {
        state: state.into(),
        version,
        driver,
        offer: None,
        ..before.clone()
    }
}

pub fn event(after: &Trip, event: Event) -> TripEvent {
    TripEvent {
        displaced_driver: String::new(),
        trip: after.name.clone(),
        version: after.version,
        occur_time: None,
        after: Some(after.clone()),
        event: Some(event),
    }
}

pub fn usd(amount_minor: i64) -> Money {
    Money {
        currency_code: "USD".to_owned(),
        amount_minor,
    }
}

pub fn operator() -> String {
    format!("operators/{}", Uuid::new_v4())
}

pub fn rider() -> String {
    format!("riders/{}", Uuid::new_v4())
}

pub fn driver() -> String {
    format!("drivers/{}", Uuid::new_v4())
}

pub fn id(name: &str) -> &str {
    name.split_once('/').unwrap().1
}

pub fn ping(recorded_at_ms: i64) -> Value {
    json!({"type": "ping", "lat": 37.77, "lon": -122.41, "recorded_at_ms": recorded_at_ms, "status": "available"})
}
