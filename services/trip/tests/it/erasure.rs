//! When an account is erased, the trips that have ended lose exact places and notes.

use hexcab_bus::{Handler as _, Incoming, topic};
use hexcab_proto::{
    identity::v1::{AccountErased, IdentityEvent, identity_event},
    trip::v1::TripEvent,
};
use hexcab_trip::{
    domain::{Passenger, Place, Places, Trip},
    events::PaymentEvents,
};
use hexcab_types::{EventId, FeatureSet, Point, Stop, TripId};
use prost::Message as _;
use uuid::Uuid;

use crate::fixture::*;

fn erased(account: String) -> Incoming {
    of_account(
        account,
        "AccountErased",
        identity_event::Event::AccountErased(AccountErased {}),
    )
}

pub fn of_account(account: String, kind: &str, event: identity_event::Event) -> Incoming {
    let event = IdentityEvent {
        account: account.clone(),
        occur_time: None,
        event: Some(event),
    };
    Incoming {
        topic: topic::IDENTITY.to_owned(),
        partition: 0,
        offset: 0,
        key: account.clone(),
        id: EventId::from(Uuid::new_v4()),
        kind: format!("hexcab.identity.v1.{kind}"),
        source: "identity".into(),
        subject: account,
        time: start(),
        traceparent: None,
        payload: event.encode_to_vec().into(),
    }
}

impl Store {
    /// A trip of rider n with all kinds of personal data, whose driver n is on the way.
    async fn with_note(&self, n: u128) -> TripId {
        let mut new = on_account(rider(n), 1);
        new.note = Some("rings at the back door".to_owned());
        new.quote.needs = FeatureSet::parse(["wheelchair"]).unwrap();
        new.passenger = Some(Passenger {
            name: "Maria Huber".to_owned(),
            phone: "+436647654321".to_owned(),
        });
        let place = Some(Place {
            name: "Dialysis".to_owned(),
            ..Place::default()
        });
        new.places = Places {
            pickup: place.clone(),
            dropoff: place.clone(),
            stops: vec![place],
        };
        new.quote.journey.stops = vec![Stop {
            point: pickup(),
            wait_s: 60,
        }];
        let trip = self.trips.create(key(), new).await.unwrap().id;
        let commands = [offer_to(driver(n)), accept(driver(n), 1)];
        self.execute_all(trip, commands).await;
        trip
    }
}

async fn events(store: &Store, trip: TripId) -> Vec<TripEvent> {
    let events = store.trips.events(trip).await.unwrap();
    let decode = |event: &Vec<u8>| TripEvent::decode(&event[..]).unwrap();
    events.iter().map(decode).collect()
}

/// The trip as it was, with other places.
fn moved(trip: &Trip, pickup: Point, dropoff: Point) -> Trip {
    let mut trip = trip.clone();
    (trip.order.pickup, trip.order.dropoff) = (pickup, dropoff);
    trip
}

#[tokio::test]
async fn the_ended_trips_of_an_erased_rider_lose_places_and_notes() {
    let store = Store::new().await;
    let handler = PaymentEvents::new(store.trips.0.clone());
    let ended = store.with_note(1).await;
    let foreign = store.with_note(2).await;
    store
        .execute_all(
            ended,
            [
                reassign(),
                offer_to(driver(3)),
                accept(driver(3), 2),
                force_start(),
                force_end(),
            ],
        )
        .await;
    let foreign = store.execute_all(foreign, [force_end()]).await;
    let open = store.request(1).await;
    let event = erased(rider(1).name());
    for _ in 0..2 {
        handler.handle(&event).await.unwrap();
        let left = store.trips.get(ended).await.unwrap();
        let degrees = |lat, lon| Point::from_degrees(lat, lon).unwrap();
        let pickup = degrees(37.8, -122.4);
        let dropoff = degrees(37.8, -122.4);
        assert_eq!(left, moved(&left, pickup, dropoff));
        let text = format!("{left:?} {:?}", events(&store, ended).await);
        for personal in [
            "lost property",
            "broke down",
            "back door",
            "wheelchair",
            "Huber",
            "7654321",
            "Dialysis",
            "Nephrology",
            "P-OXYZ",
            "wait_s",
            "their name",
            "377749000",
            "-1223937000",
        ] {
            assert!(!text.contains(personal), "{personal}: {text}");
        }
        assert_eq!(events(&store, ended).await.len(), 8);
    }
    assert_eq!(store.trips.get(foreign.id).await.unwrap(), foreign);
    assert_eq!(store.trips.get(open.id).await.unwrap(), open);

    // For a driver, the places are those of other people.
    handler.handle(&erased(driver(2).name())).await.unwrap();
    let left = store.trips.get(foreign.id).await.unwrap();
    assert_eq!(left.order, foreign.order);
    assert!(!format!("{left:?}").contains("lost property"));
}
