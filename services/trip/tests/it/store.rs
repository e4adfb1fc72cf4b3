//! The store saves a change, its event, its outbox row and its result together, and the same
//! request key always gets the same result.

use std::process::{Command as Process, Stdio};

use hexcab_chassis::Clock;
use hexcab_pg::{PgError, embedded::Binaries};
use hexcab_proto::trip::v1::{self as proto, TripEvent};
use hexcab_testkit::TestDb;
use hexcab_trip::{
    city_rules::CityRules,
    domain::{Command, NewOffer, NewTrip, PaymentMethod, Trip},
    store::{ExecuteError, TripStore},
};
use hexcab_types::{RequestKey, TripId};
use prost::Message as _;
use uuid::Uuid;

use crate::{fixture::*, trip_client::TripClient};

mod events;
mod pages;
mod repeated_requests;
mod start_codes;

async fn events_of(store: &Store, trip: TripId) -> Vec<TripEvent> {
    let payloads = store.trips.events(trip).await.unwrap();
    payloads
        .iter()
        .map(|payload| TripEvent::decode(payload.as_slice()).unwrap())
        .collect()
}

#[tokio::test]
async fn a_trip_is_read_as_it_was_written_in_every_state() {
    let store = Store::new().await;
    let trip = store.request(1).await;
    let whole_ride = [
        offer_to(driver(1)),
        decline(driver(1), 1),
        offer_to(driver(2)),
        accept(driver(2), 2),
        Command::Release { driver: driver(2) },
        offer_to(driver(3)),
        accept(driver(3), 3),
        reassign(),
        offer_to(driver(4)),
        accept(driver(4), 4),
        arrive(driver(4)),
        start_ride(driver(4)),
        complete_ride(driver(4)),
    ];
    for command in whole_ride {
        store.advance(if command == start_ride(driver(4)) {
            200
        } else {
            3
        });
        let kept = store.execute(trip.id, command).await.unwrap();
        assert_eq!(store.trips.get(trip.id).await.unwrap(), kept);
    }
    let completed = store.request_later(10).await.id;
    let ride = [
        offer_to(driver(10)),
        accept(driver(10), 1),
        start_ride(driver(10)),
        force_complete(),
    ];
    let kept = store.execute_all(completed, ride).await;
    assert_eq!(store.trips.get(completed).await.unwrap(), kept);
    for (n, command) in [
        (11, cancel(rider(11))),
        (12, force_end()),
        (13, Command::ExpireRequest),
    ] {
        let trip = store.request_later(n).await;
        if n == 13 {
            store.advance(481);
        }
        let kept = store.execute(trip.id, command).await.unwrap();
        assert!(kept.state.ended_at().is_some());
        assert_eq!(store.trips.get(trip.id).await.unwrap(), kept);
    }
    let waited = store.request_later(14).await.id;
    let to_pickup = to_ride(driver(14)).into_iter().take(3);
    store.execute_all(waited, to_pickup).await;
    store.advance(300);
    let kept = store.execute(waited, no_show(driver(14))).await.unwrap();
    assert_eq!(store.trips.get(waited).await.unwrap(), kept);
}

#[tokio::test]
async fn a_booked_trip_is_read_as_it_was_written() {
    let store = Store::new().await;
    let new = NewTrip {
        payment_method: PaymentMethod::Cash,
        ..booking(rider(1), 3600)
    };
    let booked = store.trips.create(key(), new).await.unwrap();
    assert_eq!(store.trips.get(booked.id).await.unwrap(), booked);
    store.advance(2701);
    for command in [
        Command::Activate,
        offer_to(driver(1)),
        accept(driver(1), 1),
        arrive(driver(1)),
        cancel(rider(1)),
    ] {
        let kept = store.execute(booked.id, command).await.unwrap();
        assert_eq!(kept.order, booked.order);
        assert_eq!(store.trips.get(booked.id).await.unwrap(), kept);
    }
}

impl Store {
    /// A trip of rider n with a quote that is still valid at any time of the test.
    async fn request_later(&self, n: u128) -> Trip {
        let mut new = new_trip(rider(n));
        new.quote.expires_at += chrono::TimeDelta::days(1);
        self.trips.create(key(), new).await.unwrap()
    }
}

#[tokio::test]
async fn a_rider_has_one_trip_at_a_time_and_a_quote_is_used_once() {
    let store = Store::new().await;
    let new = new_trip(rider(1));
    let trip = store.trips.create(key(), new.clone()).await.unwrap();
    let create = async |new| state_or_reason(&store.trips.create(key(), new).await);
    assert_eq!(create(new_trip(rider(1))).await, "RIDER_BUSY");
    assert_eq!(create(another(&new)).await, "QUOTE_USED");
    store.execute_all(trip.id, [cancel(rider(1))]).await;
    assert_eq!(create(another(&new)).await, "QUOTE_USED");
    assert_eq!(create(new_trip(rider(1))).await, "REQUESTED");
}

fn another(new: &hexcab_trip::domain::NewTrip) -> hexcab_trip::domain::NewTrip {
    hexcab_trip::domain::NewTrip {
        id: TripId::from(Uuid::new_v4()),
        ..new.clone()
    }
}

#[tokio::test]
async fn a_driver_has_one_offer_or_active_trip() {
    let store = Store::new().await;
    let one = store.offered(1).await;
    let two = store.request(2).await;
    let offer = async || state_or_reason(&store.execute(two.id, offer_to(driver(1))).await);
    assert_eq!(offer().await, "DRIVER_BUSY");
    let ride = to_ride(driver(1)).into_iter().skip(1);
    store.execute_all(one.id, ride).await;
    assert_eq!(offer().await, "DRIVER_BUSY");
    store.execute_all(one.id, [complete_ride(driver(1))]).await;
    assert_eq!(offer().await, "OFFERED");
}

#[tokio::test]
async fn a_city_or_product_that_is_not_served_is_refused() {
    let store = Store::new().await;
    let mut new = new_trip(rider(1));
    new.quote.product = hexcab_types::ProductId::new("submarine").unwrap();
    assert_eq!(
        state_or_reason(&store.trips.create(key(), new).await),
        "CITY_NOT_SERVED"
    );
}

#[tokio::test]
async fn a_trip_can_continue_after_the_city_has_removed_its_product() {
    let store = Store::new().await;
    let trip = store.request(1).await;
    let sf = include_str!("../../../../infra/cities/sf/city.toml");
    let folder = tempfile::tempdir().unwrap();
    let others = sf.replacen("id = \"standard\"", "id = \"classic\"", 1);
    std::fs::write(folder.path().join("city.toml"), others).unwrap();
    let rules = CityRules::load(&[folder.path().display().to_string()]).unwrap();
    let (clock, _manual_clock) = Clock::manual(start());
    let trips = TripStore::new(store.pg.clone(), clock, rules, hexcab_trip::events::encode);
    let trips = TripClient(trips);
    let offered = trips.execute(key(), trip.id, offer_to(driver(1))).await;
    assert_eq!(state_or_reason(&offered), "OFFERED");
    let new = trips.create(key(), new_trip(rider(2))).await;
    assert_eq!(state_or_reason(&new), "CITY_NOT_SERVED");
}

/// Like an operator, this uses pg_dump. The dump runs with an empty search path, and its rows must
/// satisfy the CHECKs.
#[tokio::test]
async fn a_restored_backup_has_its_trips_and_constraints() {
    let store = Store::new().await;
    let trip = store.offered(1).await.id;
    let kept = store.execute_all(trip, [accept(driver(1), 1)]).await;
    let other = store.request(2).await.id;
    let moved = store.execute_all(other, [force_end()]).await;
    store.advance(UNTIL_MOVED_S);
    store.move_ended_trips().await;
    let copy = TestDb::create("restored").await;
    restore(&store.db.url(), &copy.url());

    let pg = copy.connect().await;
    let (clock, _) = Clock::manual(start());
    let restored = Store::client(&pg, clock);
    assert_eq!(restored.get(trip).await.unwrap(), kept);
    assert_eq!(restored.get(moved.id).await.unwrap(), moved);
    let done = restored.execute(key(), trip, arrive(driver(1))).await;
    assert_eq!(done.unwrap().version, kept.version + 1);
    let back = "UPDATE trips SET state = 'REQUESTED', version = version + 1";
    let refused = sqlx::query(back).execute(pg.pool()).await.unwrap_err();
    assert!(refused.as_database_error().is_some(), "{refused:?}");
}

fn restore(from: &str, to: &str) {
    let binaries = Binaries::find(None).unwrap();
    let mut dump = Process::new(binaries.program("pg_dump"))
        .arg(from)
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    let restored = Process::new(binaries.program("psql"))
        .args(["--quiet", "--set=ON_ERROR_STOP=1", to])
        .stdin(dump.stdout.take().unwrap())
        .output()
        .unwrap();
    let errors = String::from_utf8_lossy(&restored.stderr);
    assert!(restored.status.success(), "{errors}");
    assert!(dump.wait().unwrap().success());
}
