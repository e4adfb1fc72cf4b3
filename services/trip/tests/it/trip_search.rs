//! Operators find trips by words, ids and times, and get their totals.

use chrono::TimeDelta;
use hexcab_trip::{
    domain::{NewTrip, Passenger, Place, Places, records::search_text::SearchText},
    store::TripQuery,
};
use hexcab_types::{FeatureSet, Page, QuoteClaims, TripId, id::FleetId};

use crate::fixture::*;

const SCAN_ALL: u32 = 1_000;

fn place(name: &str, address: &str) -> Place {
    Place {
        name: name.to_owned(),
        address: address.to_owned(),
        note: "secret knock".to_owned(),
        ..Place::default()
    }
}

async fn request_to(store: &Store, n: u128, destination: &str) -> TripId {
    let new = NewTrip {
        places: Places {
            dropoff: Some(place(destination, "")),
            ..Places::default()
        },
        ..new_trip(rider(n))
    };
    store.advance(1);
    store.trips.create(key(), new).await.unwrap().id
}

async fn complete(store: &Store, trip: TripId) {
    store.execute_all(trip, to_ride(driver(1))).await;
    store.execute_all(trip, [complete_ride(driver(1))]).await;
}

fn typed(text: &str) -> TripQuery {
    TripQuery {
        text: SearchText::new(text),
        ..TripQuery::default()
    }
}

async fn found(store: &Store, query: &TripQuery, scan_max: u32) -> Vec<TripId> {
    let page = store.trips.search(query, Page::first(10), scan_max).await;
    page.unwrap().0.iter().map(|trip| trip.id).collect()
}

#[tokio::test]
async fn each_word_must_begin_a_word_of_a_place_or_the_passenger() {
    let store = Store::new().await;
    let new = NewTrip {
        passenger: Some(Passenger {
            name: "Özlem O'Neill".to_owned(),
            phone: String::new(),
        }),
        places: Places {
            pickup: Some(place("Ferry Building", "Große Straße 12")),
            dropoff: Some(place("Вокзал 東京駅", "")),
            stops: vec![None, Some(place("Café Flore", ""))],
        },
        ..new_trip(rider(1))
    };
    let trip = store.trips.create(key(), new).await.unwrap().id;
    store.request(2).await;
    for text in [
        "ferry",
        "BUILD fer",
        "özlem",
        "ozlem",
        "o’neill",
        "strasse 12",
        "GROßE",
        "cafe",
        "вокзал",
        "京駅",
        "(ferry)",
    ] {
        let trips = found(&store, &typed(text), SCAN_ALL).await;
        assert_eq!(trips, [trip], "{text}");
    }
    for text in [
        "erry",
        "ferry airport",
        "secret",
        "name",
        "null",
        "%",
        ".*",
        "[",
        "\\",
        "\0",
    ] {
        let trips = found(&store, &typed(text), SCAN_ALL).await;
        assert!(trips.is_empty(), "{text:?}");
    }
}

#[tokio::test]
async fn an_id_or_its_end_finds_a_trip_of_any_age() {
    let store = Store::new().await;
    let ended = request_to(&store, 1, "Zoo").await;
    complete(&store, ended).await;
    let open = request_to(&store, 2, "Zoo").await;
    let newest = request_to(&store, 3, "Facade").await;
    for trip in [ended, open] {
        let id = trip.uuid().to_string();
        let short_id = id.get(30..).unwrap().to_uppercase();
        assert_eq!(found(&store, &typed(&id), 1).await, [trip]);
        assert_eq!(found(&store, &typed(&short_id), 1).await, [trip]);
    }
    assert_eq!(found(&store, &typed("facade"), 1).await, [newest]);
}

#[tokio::test]
async fn a_passenger_is_found_by_their_number_in_any_form() {
    let store = Store::new().await;
    let new = NewTrip {
        passenger: Some(Passenger {
            name: "Ana".to_owned(),
            phone: "+493055501234".to_owned(),
        }),
        ..new_trip(rider(1))
    };
    let trip = store.trips.create(key(), new).await.unwrap().id;
    store.request(2).await;
    for text in ["+49 30 5550 1234", "030/55501234", "5550-1234"] {
        let trips = found(&store, &typed(text), SCAN_ALL).await;
        assert_eq!(trips, [trip], "{text}");
    }
    for text in ["1234", "030 55501235"] {
        assert_eq!(found(&store, &typed(text), SCAN_ALL).await, [], "{text}");
    }
}

#[tokio::test]
async fn the_trips_of_people_whom_the_text_names_fit_it() {
    let store = Store::new().await;
    let driven = request_to(&store, 1, "Zoo").await;
    complete(&store, driven).await;
    let ordered = request_to(&store, 2, "Zoo").await;
    request_to(&store, 3, "Zoo").await;
    let query = TripQuery {
        text_riders: vec![rider(2)],
        text_drivers: vec![driver(1)],
        ..typed("ana")
    };
    assert_eq!(found(&store, &query, SCAN_ALL).await, [ordered, driven]);
}

#[tokio::test]
async fn a_call_reads_a_limited_number_of_trips_and_the_next_one_continues() {
    let store = Store::new().await;
    for (n, destination) in (1..).zip(["Zoo", "Zoo", "Pier", "Pier", "Pier", "Zoo"]) {
        request_to(&store, n, destination).await;
    }
    let query = typed("zoo");
    let mut page = Page::first(10);
    for (expected, has_next) in [(1_u8, true), (0, true), (2, false)] {
        let (trips, next) = store.trips.search(&query, page, 2).await.unwrap();
        assert_eq!((trips.len(), next.is_some()), (expected.into(), has_next));
        let (totals, rest) = store.trips.sum(&query, page.after, 2).await.unwrap();
        let count: i64 = totals.iter().map(|total| total.count).sum();
        assert_eq!((count, rest), (expected.into(), next));
        page.after = next;
    }
}

#[tokio::test]
async fn ended_trips_are_ordered_selected_and_added_up_by_their_end() {
    let store = Store::new().await;
    let first = request_to(&store, 1, "Zoo").await;
    let second = request_to(&store, 2, "Zoo").await;
    let cancelled = request_to(&store, 3, "Zoo").await;
    request_to(&store, 4, "Zoo").await;
    complete(&store, second).await;
    store.advance(1);
    complete(&store, first).await;
    store.advance(1);
    store.execute_all(cancelled, [force_end()]).await;
    let ended = TripQuery {
        has_ended: true,
        ..TripQuery::default()
    };
    let all = found(&store, &ended, SCAN_ALL).await;
    assert_eq!(all, [cancelled, first, second]);
    let one_second = TripQuery {
        from: Some(start() + TimeDelta::seconds(5)),
        to: Some(start() + TimeDelta::seconds(6)),
        ..ended.clone()
    };
    assert_eq!(found(&store, &one_second, SCAN_ALL).await, [first]);

    let (totals, _) = store.trips.sum(&ended, None, SCAN_ALL).await.unwrap();
    let sums: Vec<_> = totals
        .iter()
        .map(|total| (total.state.as_str(), total.count, total.charge_minor))
        .collect();
    let fare = store.trips.get(first).await.unwrap().order.fare.minor;
    assert_eq!(sums, [("CANCELLED", 1, 0), ("COMPLETED", 2, 2 * fare)]);
}

#[tokio::test]
async fn a_fleet_finds_and_counts_only_its_own_trips() {
    let store = Store::new().await;
    let foreign = request_to(&store, 1, "Zoo").await;
    let new = NewTrip {
        quote: QuoteClaims {
            needs: FeatureSet::parse(["fleet:acme".to_owned()]).unwrap(),
            ..quote(rider(2))
        },
        ..new_trip(rider(2))
    };
    let own = store.trips.create(key(), new).await.unwrap().id;
    let id = foreign.uuid().to_string();
    for (text, expected) in [("", vec![own]), ("zoo", vec![]), (id.as_str(), vec![])] {
        let query = TripQuery {
            fleet: Some(FleetId::new("acme").unwrap()),
            ..typed(text)
        };
        assert_eq!(found(&store, &query, SCAN_ALL).await, expected, "{text}");
        let (totals, _) = store.trips.sum(&query, None, SCAN_ALL).await.unwrap();
        assert_eq!(totals.len(), expected.len(), "{text}");
    }
}
