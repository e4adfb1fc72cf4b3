//! Random histories of several trips, riders and drivers, with a clock that also jumps back and
//! with repeated requests. The invariants must hold in memory, and Postgres must give the same
//! answers.

mod invariants;
mod steps;

use std::{
    cell::{Cell, RefCell},
    collections::{BTreeMap, HashMap},
};

use chrono::TimeDelta;
use hexcab_proto::trip::v1 as proto;
use hexcab_trip::{
    domain::{Event, NewTrip, Refusal, RefusalKind, Trip, deadline, decide},
    store::ExecuteError,
};
use hexcab_types::{RequestId, RequestKey, Timestamp};
use proptest::{
    prelude::*,
    sample::Index,
    test_runner::{RngAlgorithm, TestRng, TestRunner},
};
use uuid::Uuid;

use self::{
    invariants::{check_engagements, check_histories},
    steps::{Action, RandomRun, Step, any_command, steps},
};
use crate::{
    commands::STATES,
    deadlines::sweep,
    fixture::*,
    in_memory::{InMemoryStore, Request},
    trip_client::TripClient,
};

/// The number of histories in memory.
const RUNS_IN_MEMORY: u32 = 1_500;
/// The number of histories on Postgres. It is smaller because each step is a transaction.
const RUNS_ON_POSTGRES: u32 = 24;

/// Counts the events of all histories by kind, to show that the random steps reach every kind.
#[derive(Default)]
struct EventCounts(RefCell<BTreeMap<String, usize>>);

impl EventCounts {
    fn add(&self, store: &InMemoryStore) {
        for (_, event, after) in &store.history {
            let mut cause = String::new();
            if let Event::Released { by, .. } = event {
                cause = format!("{:?}", by.exclusion());
            }
            if let Some(cancellation) = proto::Trip::from(after).cancellation {
                cause = cancellation.reason().as_str_name().to_owned();
            }
            if let Event::Exchanged(by) = event {
                cause = format!("from a driver: {}", by.former.is_some());
            }
            let kind = format!("{} {cause}", event.kind());
            *self.0.borrow_mut().entry(kind).or_default() += 1;
        }
    }
}

/// With this seed, every kind of event occurs several times, except those of stops, which no order has.
const SEED: u8 = 12;

/// Runs the same histories each time, so that a rare one fails for the change that breaks it.
fn test_runner(cases: u32) -> TestRunner {
    let config = ProptestConfig {
        cases,
        failure_persistence: None,
        ..ProptestConfig::default()
    };
    TestRunner::new_with_rng(
        config,
        TestRng::from_seed(RngAlgorithm::ChaCha, &[SEED; 32]),
    )
}

#[test]
fn no_history_breaks_an_invariant() {
    let counts = EventCounts::default();
    let result = test_runner(RUNS_IN_MEMORY).run(&steps(), |steps| {
        let mut run = RandomRun::new(0);
        let mut answers = HashMap::new();
        for step in &steps {
            match run.next_action(step) {
                Action::Request(id) => {
                    let answer = run.run_request(id);
                    let kind = answer.as_ref().err().map(|refusal| refusal.kind());
                    if !matches!(kind, Some(RefusalKind::Stale | RefusalKind::Early)) {
                        // I6: a repeated request gets the first answer.
                        let first = answers.entry(id).or_insert_with(|| answer.clone());
                        prop_assert_eq!(&*first, &answer);
                    }
                }
                Action::Sweep => {
                    run.store.sweep(run.now);
                }
                Action::Nothing => {}
            }
            check_engagements(&run.store);
        }
        run.end_all_trips();
        check_engagements(&run.store);
        check_histories(&run.store);
        counts.add(&run.store);
        Ok(())
    });
    result.unwrap();
    let mut counts = counts.0.into_inner();
    println!("{counts:#?}");
    // Random commands hardly ever confirm a promise in time.
    counts.remove("PromiseConfirmed ");
    // There are 26 other kinds of events. Releases have three causes and cancellations seven. An
    // exchange takes a trip from a driver or from nobody.
    assert_eq!(counts.len(), 23 + 3 + 7 + 2, "{counts:?}");
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 400, ..ProptestConfig::default() })]

    #[test]
    fn of_two_acceptances_at_most_one_succeeds(
        one in (any::<Index>(), 0_u128..4, 1_i32..3, any::<bool>()), other in (any::<Index>(), 0_u128..4, 1_i32..3, any::<bool>()),
        state in 0_usize..6,
    ) {
        // If two commands run in either order, at most one acceptance succeeds (I5).
        let mut trip = trip_in(STATES[state]);
        let mut accepted = trip.driver().is_some();
        for (row, n, offer_number, right) in [one, other] {
            let command = any_command(&trip, row, driver(n), offer_number, right);
            if let Ok(event) = decide(&trip, &command, &rules(), start()) {
                if matches!(event, Event::OfferAccepted { .. }) {
                    prop_assert!(!accepted);
                    accepted = true;
                }
                if matches!(event, Event::Released { .. }) {
                    accepted = false;
                }
                trip = trip.apply(&event, start());
            }
        }
    }
}

#[test]
fn postgres_gives_the_same_answers_as_the_model() {
    let runtime = tokio::runtime::Builder::new_multi_thread()
        .worker_threads(1)
        .enable_all()
        .build()
        .unwrap();
    let store = runtime.block_on(Store::new());
    let salt = Cell::new(1);
    let result = test_runner(RUNS_ON_POSTGRES).run(&steps(), |steps| {
        salt.set(salt.get() + 1);
        runtime.block_on(compare_with_postgres(
            &store,
            RandomRun::new(salt.get()),
            &steps,
        ));
        Ok(())
    });
    result.unwrap();
}

async fn compare_with_postgres(store: &Store, mut run: RandomRun, steps: &[Step]) {
    for step in steps {
        let action = run.next_action(step);
        store.manual_clock.set(run.now);
        match action {
            Action::Request(id) => {
                let here = run.run_request(id);
                let there = request_on_postgres(&run, &store.trips, id).await;
                assert_eq!(here, there, "{:?}", run.requests[id]);
            }
            Action::Sweep => {
                let here = run.store.sweep(run.now);
                assert_eq!(here, sweep(&store.trips).await);
            }
            Action::Nothing => {}
        }
    }
    for trip in run.store.trips.values() {
        assert_eq!(store.trips.get(trip.id).await.unwrap(), *trip);
        check_rows(store, trip).await;
    }
    // End all trips, so that the next history starts with free riders and drivers.
    for _ in 0..8 {
        run.now += TimeDelta::days(8);
        store.manual_clock.set(run.now);
        run.store.sweep(run.now);
        sweep(&store.trips).await;
    }
    for trip in run.store.trips.values() {
        assert_eq!(store.trips.get(trip.id).await.unwrap(), *trip);
    }
}

async fn request_on_postgres(
    run: &RandomRun,
    trips: &TripClient,
    id: usize,
) -> Result<Trip, Refusal> {
    let request = (run.salt << 64) + 0x10_0000 + id as u128;
    let key = RequestKey {
        id: RequestId::from(Uuid::from_u128(request)),
        body_hash: [7; 32],
    };
    let answer = match &run.requests[id] {
        Request::Create(new) => trips.create(key, NewTrip::clone(new)).await,
        Request::Execute(trip, command) => trips.execute(key, *trip, command.clone()).await,
        Request::Exchange(exchange) => {
            let trips = trips.exchange(key, exchange.clone()).await;
            trips.map(|mut trips| trips.remove(0))
        }
    };
    match answer {
        Ok(trip) => Ok(trip),
        Err(ExecuteError::Refused(refusal)) => Err(refusal),
        Err(other) => panic!("{other:?}"),
    }
}

/// Checks I2, I7 and I9 in the database: each version has an event and an outbox row, and the
/// deadline is that of the domain.
async fn check_rows(store: &Store, trip: &Trip) {
    let (events, result, due_at): (i64, i64, Option<Timestamp>) = sqlx::query_as(
        "SELECT (SELECT count(*) FROM trip_events WHERE trip = t.id),
                (SELECT count(*) FROM outbox WHERE subject = 'trips/' || t.id),
                least(due_at, CASE WHEN state = 'SCHEDULED' AND NOT waits_for_call THEN
                     trip_booking_due_at(activates_at, reminded, promised_driver, promise_confirmed) END)
         FROM trips t WHERE id = $1",
    )
    .bind(trip.id.uuid())
    .fetch_one(store.pg.pool())
    .await
    .unwrap();
    assert_eq!((events, result), (trip.version, trip.version));
    assert_eq!(due_at, deadline(trip).map(|deadline| deadline.due_at));
}
