//! An operator corrects an order, or replaces its trip.

use chrono::TimeDelta;
use hexcab_trip::{
    domain::{
        Actor, Command, Edit, NewTrip, Passenger, PaymentMethod, Place, Refusal, State, Trip,
        decide,
    },
    store::{CommandResult, ExecuteError},
    wire,
};
use hexcab_types::{Point, ProductId};
use uuid::Uuid;

use crate::fixture::*;

fn edited(trip: &Trip, edit: Edit) -> Result<Trip, Refusal> {
    let event = decide(trip, &Command::Edit(Box::new(edit)), &rules(), start())?;
    Ok(trip.clone().apply(&event, start()))
}

fn place(name: &str) -> Place {
    Place {
        name: name.to_owned(),
        ..Place::default()
    }
}

fn passenger(name: &str) -> Passenger {
    Passenger {
        name: name.to_owned(),
        phone: String::new(),
    }
}

/// Every combination of a payer, a time and an orderer.
fn all_orders() -> Vec<NewTrip> {
    let payers: [fn(&mut NewTrip); 7] = [
        |_| (),
        |new| new.card = Some(Uuid::from_u128(1).into()),
        |new| new.payment_method = PaymentMethod::Cash,
        |new| new.payment_method = PaymentMethod::Terminal,
        |new| *new = on_account(rider(1), 1),
        |new| {
            *new = on_account(rider(1), 1);
            new.billing.as_mut().unwrap().voucher = Some(Uuid::from_u128(2).into());
        },
        |new| {
            *new = on_account(rider(1), 1);
            new.billing.as_mut().unwrap().desk = Some(Uuid::from_u128(3).into());
        },
    ];
    let times = [
        (None, false),
        (Some(14), false),
        (Some(600), false),
        (Some(600), true),
    ];
    let orderers: [fn(&mut NewTrip); 4] = [
        |_| (),
        |new| new.booked_by = Some(operator()),
        |new| new.passenger = Some(passenger("Guest")),
        |new| new.series = Some(Uuid::from_u128(4).into()),
    ];
    let mut orders = Vec::new();
    for payer in payers {
        for (minutes, waits_for_call) in times {
            for orderer in orderers {
                let mut new = new_trip(rider(1));
                payer(&mut new);
                orderer(&mut new);
                new.pickup_time = minutes.map(|minutes| start() + TimeDelta::minutes(minutes));
                new.waits_for_call = waits_for_call;
                new.note = Some("stairs".to_owned());
                new.places.pickup = Some(place("Hotel"));
                new.places.dropoff = Some(place("Clinic"));
                orders.push(new);
            }
        }
    }
    orders
}

/// The trip in each state in which it can be edited.
fn all_states(new: &NewTrip) -> Vec<Trip> {
    let steps = if trip_after(new.clone(), &[]).state == State::Requested {
        to_ride(driver(1))[..3].to_vec()
    } else {
        vec![Command::Promise(promise_by(driver(1)))]
    };
    (0..=steps.len())
        .map(|count| trip_after(new.clone(), &steps[..count]))
        .collect()
}

#[test]
fn what_is_not_edited_stays_as_it_was_however_the_trip_was_ordered() {
    let changes: [fn(&mut Edit, &mut Trip); 5] = [
        |edit, expected| {
            expected.order.note = None;
            edit.note = Some(None);
        },
        |edit, expected| {
            expected.order.passenger = Some(passenger("Patient"));
            edit.passenger = Some(expected.order.passenger.clone());
        },
        |edit, expected| {
            expected.order.places.pickup = Some(place("Back door"));
            edit.pickup_place = Some(expected.order.places.pickup.clone());
        },
        |edit, expected| {
            if let Some(billing) = &mut expected.order.billing {
                billing.cost_centre = "Surgery".to_owned();
                edit.payment_method = Some(PaymentMethod::Account);
                edit.billing = Some(billing.clone());
            }
        },
        |edit, expected| {
            let airport = Point::from_degrees(37.6213, -122.379).unwrap();
            edit.quote = requoted(expected, |quote| {
                quote.dropoff = airport;
                quote.price = usd(6_400);
            })
            .quote;
            expected.order.quote = edit.quote.as_ref().unwrap().quote;
            expected.order.dropoff = airport;
            expected.order.fare = usd(6_400);
            expected.order.places.dropoff = None;
            if let State::Offered(_) = expected.state {
                expected.state = State::Requested;
                expected.held_since =
                    (expected.order.payment_method == PaymentMethod::Card).then(start);
            }
        },
    ];
    for trip in all_orders().iter().flat_map(all_states) {
        for chosen in 0..1 << changes.len() {
            let mut edit = Edit::new(Actor::Operator(operator()), trip.version);
            let mut expected = Trip {
                version: trip.version + 1,
                ..trip.clone()
            };
            for (bit, change) in changes.iter().enumerate() {
                if chosen & (1 << bit) != 0 {
                    change(&mut edit, &mut expected);
                }
            }
            assert_eq!(edited(&trip, edit), Ok(expected), "changes {chosen:05b}");
        }
    }
}

#[test]
fn a_driver_keeps_the_trip_unless_it_needs_another_car_place_or_hour() {
    let states_after = |edit: fn(&Trip) -> Edit| {
        ["OFFERED", "EN_ROUTE", "ARRIVED"].map(|state| {
            let trip = trip_in(state);
            let after = edited(&trip, edit(&trip)).unwrap();
            assert_eq!(after.excluded, []);
            after.state.name()
        })
    };
    let van = |trip: &Trip| requoted(trip, |quote| quote.product = ProductId::new("xl").unwrap());
    assert_eq!(
        states_after(next_corner),
        ["REQUESTED", "EN_ROUTE", "EN_ROUTE"]
    );
    assert_eq!(states_after(far_pickup), ["REQUESTED"; 3]);
    assert_eq!(states_after(van), ["REQUESTED"; 3]);
    assert_eq!(states_after(postponed), ["SCHEDULED"; 3]);
}

#[test]
fn a_no_show_counts_from_the_corrected_pickup_time() {
    let trip = trip_in("ARRIVED");
    let later = start() + TimeDelta::minutes(10);
    let after = edited(
        &trip,
        requoted(&trip, |quote| quote.pickup_at = Some(later)),
    )
    .unwrap();
    assert_eq!(
        after.state.progress().arrival().unwrap().no_show_from,
        later + rules().no_show_after
    );
}

#[test]
fn a_booking_becomes_an_order_for_now_only_on_request() {
    let trip = trip_in("SCHEDULED");
    let mut edit = requoted(&trip, |quote| quote.pickup_at = None);
    assert_eq!(
        edited(&trip, edit.clone()),
        Err(Refusal::PickupTimeNotQuoted)
    );
    edit.is_for_now = true;
    assert_eq!(
        edited(&trip, edit).unwrap().order.activates_at,
        Some(start())
    );
}

#[test]
fn the_payment_changes_even_with_a_hold_and_a_new_payer_needs_a_quote() {
    let paid_by = |trip: &Trip, method| {
        let mut edit = Edit::new(Actor::Operator(operator()), trip.version);
        edit.payment_method = Some(method);
        edited(trip, edit).map(|after| after.order.payment_method)
    };
    let searching = trip_in("REQUESTED");
    let booked_again = edited(&searching, postponed(&searching)).unwrap();
    let billed = trip_after(on_account(rider(1), 1), &[]);
    for (trip, expected) in [
        (trip_in("SCHEDULED"), Ok(PaymentMethod::Cash)),
        (searching, Ok(PaymentMethod::Cash)),
        (booked_again, Ok(PaymentMethod::Cash)),
        (billed, Err(Refusal::QuoteForAnotherPayer)),
    ] {
        assert_eq!(paid_by(&trip, PaymentMethod::Cash), expected);
    }
}

#[tokio::test]
async fn the_database_stores_each_kind_of_edit_in_each_state() {
    let store = Store::new().await;
    let edits: [fn(&Trip) -> Edit; 4] = [
        |trip| new_note(trip.version),
        |trip| {
            requoted(trip, |quote| {
                quote.pickup_at = Some(start() + TimeDelta::minutes(10))
            })
        },
        far_pickup,
        postponed,
    ];
    let cases = edits
        .into_iter()
        .flat_map(|edit| (0..4).map(move |steps| (edit, steps)));
    for (n, (edit, steps)) in (1..).zip(cases) {
        let id = store.request(n).await.id;
        store
            .execute_all(id, to_ride(driver(n)).into_iter().take(steps))
            .await;
        let trip = store.trips.get(id).await.unwrap();
        let edit = edit(&trip);
        store
            .trips
            .edit(key(), &[(id, edit.clone())])
            .await
            .unwrap();
        assert_eq!(Ok(store.trips.get(id).await.unwrap()), edited(&trip, edit));
    }
}

#[tokio::test]
async fn a_series_is_edited_as_a_whole_or_not_at_all_and_once() {
    let store = Store::new().await;
    let first = store.book(1, 86_400).await;
    let second = store.book(1, 2 * 86_400).await;

    let outdated = [(first.id, new_note(1)), (second.id, new_note(7))];
    let refused = store.trips.edit(key(), &outdated).await;
    assert!(matches!(
        refused,
        Err(ExecuteError::Refused(Refusal::TripChanged))
    ));
    assert_eq!(store.trips.get(first.id).await.unwrap(), first);

    let key = key();
    let edits = [(first.id, new_note(1)), (second.id, new_note(1))];
    store.trips.edit(key, &edits).await.unwrap();
    let retried = store.trips.edit(key, &edits).await.unwrap();
    let [_, CommandResult::Replayed(event)] = &retried[..] else {
        panic!("{retried:?}");
    };
    assert_eq!(wire::trip_after(event).unwrap().note, "ring twice");
    assert_eq!(store.trips.get(second.id).await.unwrap().version, 2);
}

#[tokio::test]
async fn a_driver_loses_a_pre_booking_that_an_edit_puts_on_top_of_their_next_one() {
    let store = Store::new().await;
    let next = store.book(1, 7_200).await.id;
    let promise = |id| store.trips.promise(key(), id, promise_by(driver(1)));
    promise(next).await.unwrap();
    let id = store.book(2, 86_400).await.id;
    let trip = promise(id).await.unwrap();

    store
        .trips
        .edit(key(), &[(id, postponed(&trip))])
        .await
        .unwrap();

    let after = store.trips.get(id).await.unwrap();
    assert!(matches!(after.state, State::Scheduled(booking) if booking.promise.is_none()));
}

#[tokio::test]
async fn either_the_ride_starts_or_its_trip_is_replaced() {
    let store = Store::new().await;
    for n in 1..=10 {
        let old = store.en_route(n).await.id;
        let new = NewTrip {
            booked_by: Some(operator()),
            ..new_trip(rider(n))
        };
        let replacing = store.trips.replace(key(), old, &new, operator());
        let starting = store.execute(old, start_ride(driver(n)));
        let (replaced, started) = if n == 1 {
            (replacing.await, starting.await)
        } else {
            tokio::join!(replacing, starting)
        };

        assert_ne!(
            replaced.is_ok(),
            started.is_ok(),
            "{replaced:?} {started:?}"
        );
        assert_eq!(store.trips.get(new.id).await.is_ok(), replaced.is_ok());
        let old = hexcab_proto::trip::v1::Trip::from(&store.trips.get(old).await.unwrap());
        assert_eq!(
            old.cancellation.map(|it| it.replaced_by),
            replaced.is_ok().then(|| new.id.name())
        );
    }
}

#[tokio::test]
async fn a_declined_card_gives_the_ride_back_to_its_former_way_to_pay() {
    use hexcab_trip::domain::{
        Canceller,
        PaymentMethod::{Card, Cash},
    };
    let card = |n| Some(hexcab_types::CardId::from(uuid::Uuid::from_u128(n)));
    let store = Store::new().await;
    let mut trip = store.en_route(1).await;
    for (method, card) in [(Cash, None), (Card, card(1)), (Card, card(2))] {
        let mut edit = Edit::new(Actor::Operator(operator()), trip.version);
        edit.payment_method = Some(method);
        edit.card = card;
        trip = store
            .execute(trip.id, Command::Edit(Box::new(edit)))
            .await
            .unwrap();
    }
    for expected in [(Card, card(1)), (Cash, None)] {
        store
            .execute(trip.id, Command::Cancel(Canceller::PaymentDeclined))
            .await
            .unwrap();
        let after = store.trips.get(trip.id).await.unwrap();
        assert_eq!((after.order.payment_method, after.order.card), expected);
        assert_eq!(after.state, trip.state);
    }
}
