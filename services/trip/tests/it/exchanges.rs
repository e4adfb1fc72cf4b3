//! Exchanges of trips between drivers: all trips change or none, in time, and no driver gets a trip
//! back.

use chrono::TimeDelta;
use hexcab_chassis::Clock;
use hexcab_proto::trip::v1::{TripEvent, trip_event::Event as PublishedEvent};
use hexcab_telemetry::metrics::{self, KeyValue};
use hexcab_trip::{
    domain::{
        Command, ProductRules, Refusal, State, Takeover, Trip, decide,
        reassignment::exchange as rule,
    },
    events,
    store::{ExecuteError, TripStore},
};
use hexcab_types::CityId;
use prost::Message as _;

use crate::{fixture::*, trip_client::TripClient};

fn refused<T: std::fmt::Debug>(result: Result<T, ExecuteError>) -> &'static str {
    match result {
        Err(ExecuteError::Refused(refusal)) => refusal.reason(),
        other => panic!("{other:?}"),
    }
}

async fn last_event(store: &Store, trip: &Trip) -> TripEvent {
    let events = store.trips.events(trip.id).await.unwrap();
    TripEvent::decode(events.last().unwrap().as_slice()).unwrap()
}

#[tokio::test]
async fn two_drivers_swap_trips_in_one_transaction() {
    let store = Store::new().await;
    let one = store.en_route(1).await;
    let two = store.en_route(2).await;
    let swap = exchange(vec![leg(&one, driver(2)), leg(&two, driver(1))]);
    let after = store.exchange(swap.clone()).await.unwrap();
    for (trip, before, new_driver) in [(&after[0], &one, driver(2)), (&after[1], &two, driver(1))] {
        assert_eq!((trip.id, trip.state.name()), (before.id, "EN_ROUTE"));
        assert_eq!(
            (trip.driver(), trip.offer_number, trip.version),
            (Some(new_driver), 2, 4)
        );
        assert!(trip.is_excluded(before.driver().unwrap()));
        assert_eq!(store.trips.get(trip.id).await.unwrap(), *trip);
        let Some(PublishedEvent::Exchanged(result)) = last_event(&store, trip).await.event else {
            panic!("the last event must be an exchange");
        };
        assert_eq!(result.exchange, swap.id.name());
        assert_eq!(result.former_driver, before.driver().unwrap().name());
        assert_eq!(result.compensation.unwrap().amount_minor, 100);
        assert_eq!(result.trips.len(), 2);
    }
    let (events, outbox, rows): (i64, i64, i64) = sqlx::query_as(
        "SELECT (SELECT count(*) FROM trip_events WHERE kind = 'TripExchanged'),
                (SELECT count(*) FROM outbox WHERE kind = 'hexcab.trip.v1.TripExchanged'),
                (SELECT count(DISTINCT xmin::text) FROM trips)",
    )
    .fetch_one(store.pg.pool())
    .await
    .unwrap();
    assert_eq!(
        (events, outbox, rows),
        (2, 2, 1),
        "one transaction wrote both"
    );
    // Each driver continues with the new trip, and learns that the old one was exchanged.
    assert_eq!(
        state_or_reason(&store.execute(one.id, arrive(driver(2))).await),
        "ARRIVED"
    );
    assert_eq!(
        state_or_reason(&store.execute(one.id, arrive(driver(1))).await),
        "TRIP_EXCHANGED"
    );
}

#[tokio::test]
async fn a_driver_without_a_trip_takes_over_and_the_former_driver_gets_a_waiting_trip() {
    let store = Store::new().await;
    let one = store.en_route(1).await;
    let waits = store.request(2).await;
    let chain = exchange(vec![leg(&one, driver(3)), leg(&waits, driver(1))]);
    let after = store.exchange(chain).await.unwrap();
    assert_eq!(
        [after[0].driver(), after[1].driver()],
        [Some(driver(3)), Some(driver(1))]
    );
    assert_eq!((after[1].offer_number, after[1].excluded.len()), (1, 0));
    let Some(PublishedEvent::Exchanged(result)) = last_event(&store, &after[1]).await.event else {
        panic!("the last event must be an exchange");
    };
    assert_eq!(
        (result.former_driver.as_str(), result.compensation),
        ("", None)
    );
}

#[tokio::test]
async fn a_driver_left_without_a_trip_gets_a_higher_compensation() {
    let store = Store::new().await;
    let one = store.en_route(1).await;
    let after = store
        .exchange(exchange(vec![leg(&one, driver(3))]))
        .await
        .unwrap();
    let Some(PublishedEvent::Exchanged(result)) = last_event(&store, &after[0]).await.event else {
        panic!("the last event must be an exchange");
    };
    assert_eq!(result.compensation.unwrap().amount_minor, 250);
    // The driver is free for other trips, but not for this one.
    let other = store.request(2).await;
    store.execute(other.id, offer_to(driver(1))).await.unwrap();
    store
        .execute(after[0].id, Command::Release { driver: driver(3) })
        .await
        .unwrap();
    assert_eq!(
        state_or_reason(&store.execute(after[0].id, offer_to(driver(3))).await),
        "DRIVER_EXCLUDED"
    );
}

#[tokio::test]
async fn an_exchange_with_one_outdated_trip_is_refused() {
    let store = Store::new().await;
    let one = store.en_route(1).await;
    let two = store.en_route(2).await;
    let swap = exchange(vec![leg(&one, driver(2)), leg(&two, driver(1))]);
    store.execute(two.id, cancel(rider(2))).await.unwrap();
    let key = key();
    for _ in 0..2 {
        let answer = store.trips.exchange(key, swap.clone()).await;
        assert!(
            matches!(refused(answer), "EXCHANGE_STALE" | "TRIP_CANCELLED"),
            "the refusal may depend on which trip is checked first"
        );
    }
    assert_eq!(store.trips.get(one.id).await.unwrap(), one);
}

#[tokio::test]
async fn a_repeated_exchange_returns_all_its_trips() {
    let store = Store::new().await;
    let one = store.en_route(1).await;
    let two = store.en_route(2).await;
    let swap = exchange(vec![leg(&one, driver(2)), leg(&two, driver(1))]);
    let key = key();
    let first = store.trips.exchange(key, swap.clone()).await.unwrap();
    store.execute(one.id, arrive(driver(2))).await.unwrap();
    assert_eq!(store.trips.exchange(key, swap).await.unwrap(), first);
}

#[tokio::test]
async fn a_busy_driver_cannot_take_over_a_trip() {
    let store = Store::new().await;
    let one = store.en_route(1).await;
    store.offered(3).await;
    let key = key();
    for _ in 0..2 {
        let take = exchange(vec![leg(&one, driver(3))]);
        assert_eq!(
            refused(store.trips.exchange(key, take).await),
            "DRIVER_BUSY"
        );
    }
    assert_eq!(store.trips.get(one.id).await.unwrap(), one);
}

#[tokio::test]
async fn of_two_exchanges_of_one_trip_one_succeeds() {
    let store = Store::new().await;
    let one = store.en_route(1).await;
    let take = |n| store.exchange(exchange(vec![leg(&one, driver(n))]));
    let (third, fourth) = tokio::join!(take(3), take(4));
    assert_eq!(u8::from(third.is_ok()) + u8::from(fourth.is_ok()), 1);
    let lost = [third, fourth].into_iter().find(Result::is_err).unwrap();
    assert_eq!(refused(lost), "EXCHANGE_STALE");
}

/// The city has no other trips, so that its metrics belong to this test.
#[tokio::test]
async fn an_exchange_does_not_count_as_a_second_match() {
    let measured = metrics::in_memory();
    let city = CityId::new("turnabout").unwrap();
    let (clock, _manual_clock) = Clock::manual(start());
    let mut store = Store::new().await;
    let rule = (city.clone(), quote(rider(1)).product, rules());
    let rules = ProductRules::from_iter([rule]);
    let trips = TripStore::new(store.pg.clone(), clock, rules, events::encode);
    store.trips = TripClient(trips);
    let mut trips = Vec::new();
    for n in [1, 2] {
        let mut new = new_trip(rider(n));
        new.quote.city = city.clone();
        trips.push(store.trips.create(key(), new).await.unwrap());
    }
    let matched = || {
        let of_city = [KeyValue::new("hexcab.city", "turnabout")];
        measured.value("hexcab.trip.match.duration", &of_city)
    };
    let to_one = [offer_to(driver(1)), accept(driver(1), 1)];
    let one = store.execute_all(trips[0].id, to_one).await;
    assert_eq!(matched(), 1.0);
    let chain = exchange(vec![leg(&one, driver(3)), leg(&trips[1], driver(1))]);
    let after = store.exchange(chain).await.unwrap();
    assert_eq!(matched(), 2.0, "only the second rider was still waiting");
    let takeover = exchange(vec![leg(&after[1], driver(4))]);
    store.exchange(takeover).await.unwrap();
    assert_eq!(matched(), 2.0);
    // Without a driver the rider waits again.
    let release = Command::Release { driver: driver(3) };
    let again = [release, offer_to(driver(5)), accept(driver(5), 3)];
    store.execute_all(one.id, again).await;
    assert_eq!(matched(), 3.0);
}

fn hand_over(trip: &Trip, change: impl FnOnce(&mut Takeover)) -> Command {
    let Command::Exchange(mut to) = exchange_to(trip, driver(2)) else {
        panic!("no exchange");
    };
    change(&mut to);
    Command::Exchange(to)
}

#[test]
fn a_driver_near_the_pickup_keeps_the_trip() {
    let trip = trip_in("EN_ROUTE");
    let at =
        |command: &Command, s| decide(&trip, command, &rules(), start() + TimeDelta::seconds(s));
    // The driver's ETA was 240 s at the acceptance.
    let far = hand_over(&trip, |_| ());
    assert_eq!(event_or_reason(&at(&far, 210)), "TripExchanged");
    assert_eq!(event_or_reason(&at(&far, 211)), "EXCHANGE_TOO_LATE");
    let seen = |eta_s| {
        hand_over(&trip, |to| {
            to.current_driver.as_mut().unwrap().eta_s = eta_s
        })
    };
    assert_eq!(event_or_reason(&at(&seen(30), 0)), "TripExchanged");
    assert_eq!(event_or_reason(&at(&seen(29), 0)), "EXCHANGE_TOO_LATE");
}

#[test]
fn a_trip_is_taken_from_a_driver_once() {
    let first = trip_in("EN_ROUTE");
    let exchanged = apply_command(first.clone(), &exchange_to(&first, driver(2)), start());
    let searched_again = [
        Command::Release { driver: driver(2) },
        offer_to(driver(3)),
        accept(driver(3), 3),
    ]
    .iter()
    .fold(exchanged.clone(), |trip, command| {
        apply_command(trip, command, start())
    });
    for trip in [exchanged, searched_again] {
        let again = decide(&trip, &exchange_to(&trip, driver(5)), &rules(), start());
        assert_eq!(event_or_reason(&again), "DRIVER_KEEPS_TRIP");
        // Dispatch does not plan another exchange.
        let published = hexcab_proto::trip::v1::Trip::from(&trip);
        assert_eq!(published.exchange_until_time, None);
    }
}

#[test]
fn a_callers_trip_can_be_exchanged_until_they_are_told_the_car() {
    let mut new = new_trip(rider(1));
    new.booked_by = Some(operator());
    let trip = trip_after(new, &to_ride(driver(1))[..2]);
    let decided = |trip: &Trip, command| outcome(trip, &command, start());
    let keep = |n| Command::KeepDriver {
        driver: driver(n),
        operator: operator(),
    };
    assert_eq!(
        decided(&trip, exchange_to(&trip, driver(2))),
        "TripExchanged"
    );
    assert_eq!(decided(&trip, keep(2)), "TRIP_CHANGED");
    let kept = apply_command(trip, &keep(1), start());
    assert_eq!(
        decided(&kept, exchange_to(&kept, driver(2))),
        "DRIVER_KEEPS_TRIP"
    );
}

#[test]
fn an_exchange_cannot_give_a_trip_to_an_excluded_driver() {
    let declined = apply_command(trip_in("OFFERED"), &decline(driver(1), 1), start());
    let trip = [offer_to(driver(4)), accept(driver(4), 2)]
        .iter()
        .fold(declined, |trip, command| {
            apply_command(trip, command, start())
        });
    let to_1 = exchange_to(&trip, driver(1));
    assert_eq!(outcome(&trip, &to_1, start()), "DRIVER_EXCLUDED");
    // A driver who missed an offer can get another offer, but an exchange cannot give them the
    // trip.
    let late = start() + TimeDelta::seconds(17);
    let missed = apply_command(
        trip_in("OFFERED"),
        &Command::ExpireOffer { offer_number: 1 },
        late,
    );
    let to_1 = exchange_to(&missed, driver(1));
    assert_eq!(outcome(&missed, &to_1, late), "DRIVER_EXCLUDED");
    let exchanged = apply_command(trip.clone(), &exchange_to(&trip, driver(5)), start());
    let back = exchange_to(&exchanged, driver(4));
    assert_eq!(outcome(&exchanged, &back, start()), "DRIVER_EXCLUDED");
}

#[test]
fn an_exchange_based_on_an_outdated_trip_is_refused() {
    let trip = trip_in("EN_ROUTE");
    let decided = |command| outcome(&trip, &command, start());
    assert_eq!(
        decided(hand_over(&trip, |to| to.version -= 1)),
        "EXCHANGE_STALE"
    );
    let another = hand_over(&trip, |to| {
        to.current_driver.as_mut().unwrap().driver = driver(7)
    });
    assert_eq!(decided(another), "EXCHANGE_STALE");
    assert_eq!(
        decided(hand_over(&trip, |to| to.current_driver = None)),
        "EXCHANGE_STALE"
    );
}

#[test]
fn the_city_can_forbid_exchanges_and_takeovers() {
    let trip = trip_in("EN_ROUTE");
    let mut off = rules();
    off.exchange.enabled = false;
    let command = exchange_to(&trip, driver(2));
    assert_eq!(
        event_or_reason(&decide(&trip, &command, &off, start())),
        "EXCHANGE_OFF"
    );
    let mut asks = rules();
    asks.exchange.allows_takeover = false;
    let take = exchange(vec![leg(&trip, driver(2))]);
    let fits = |rules| rule::check_city_rules(&take, std::slice::from_ref(&trip), rules);
    assert_eq!(fits(&asks), Err(Refusal::ExchangeOff));
    assert_eq!(fits(&rules()), Ok(()));
}

#[test]
fn an_exchange_must_give_each_driver_one_new_trip() {
    let one = trip_in("EN_ROUTE");
    let mut two = trip_in("EN_ROUTE");
    let open = trip_in("REQUESTED");
    if let State::EnRoute(by) = &mut two.state {
        by.driver = driver(2);
    }
    let is_one = |legs| rule::commands(&exchange(legs)).is_ok();
    assert!(is_one(vec![leg(&one, driver(2)), leg(&two, driver(1))]));
    assert!(is_one(vec![leg(&one, driver(3)), leg(&open, driver(1))]));
    for (legs, why) in [
        (vec![], "no trips"),
        (
            vec![leg(&one, driver(1))],
            "the driver already has the trip",
        ),
        (
            vec![leg(&open, driver(3))],
            "a waiting trip and a driver without a trip",
        ),
        (
            vec![leg(&one, driver(3)), leg(&one, driver(4))],
            "one trip twice",
        ),
        (
            vec![leg(&one, driver(3)), leg(&two, driver(3))],
            "one driver twice",
        ),
        (
            vec![
                leg(&one, driver(2)),
                leg(&two, driver(1)),
                leg(&open, driver(3)),
            ],
            "a waiting trip for a driver without a trip",
        ),
    ] {
        assert!(!is_one(legs), "{why}");
    }
}
