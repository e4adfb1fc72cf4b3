//! Surge rises while riders wait, and falls again. These tests use the whole service.

use std::{sync::Arc, time::Duration};

use async_trait::async_trait;
use hexcab_bus::{Consumer, Failure, Handler, Incoming, topic};
use hexcab_chassis::{Clock, Readiness};
use hexcab_cities::{City, Profile, road_times};
use hexcab_market::surge::Counts;
use hexcab_pricing::{
    city_state::{Cities, CityRules, CityState, Supply},
    events,
    store::{ComputedSurge, Store, SurgeRun},
    surge_task::SurgeTask,
};
use hexcab_proto::{
    convert::to_timestamp,
    pricing::v1::{
        CreateQuoteRequest, DemandObserved, GetQuoteRequest, GetSurgeReportRequest,
        GetSurgeResponse, SurgeComputed, SurgeLevel,
    },
    trip::v1::{State, Trip, TripEvent, trip_event::Event},
};
use hexcab_testkit::eventually;
use hexcab_types::{BasisPoints, Cell, CityId, QuoteId, Timestamp};
use parking_lot::Mutex;
use prost::Message as _;
use tonic::Code;
use uuid::Uuid;

use crate::{
    scarcity::{rush, set_trips},
    test_service::{
        SUPPLY_FRESH, TestService, migrated_database, pickup_cell, price, quote_request,
        trip_requested,
    },
};

/// The time between two surge computations.
const INTERVAL: Duration = Duration::from_secs(15);

async fn create_quotes(service: &mut TestService, quotes: i32) {
    for _ in 0..quotes {
        service.quote(quote_request()).await.unwrap();
    }
}

/// Advances the city's clock by one interval and returns the new multiplier at the pickup.
pub async fn next_surge(service: &mut TestService) -> i32 {
    service.manual_clock.advance(INTERVAL);
    current_surge(service)
        .await
        .cells
        .iter()
        .find(|cell| cell.cell == pickup_cell())
        .map_or(10_000, |cell| cell.surge_bp)
}

/// Waits until the surge of the current interval is computed, and returns it.
async fn current_surge(service: &mut TestService) -> GetSurgeResponse {
    let now = Some(to_timestamp(service.clock.now()));
    let service = tokio::sync::Mutex::new(service);
    eventually(async || {
        let surge = service.lock().await.surge().await;
        (surge.create_time == now).then_some(surge)
    })
    .await
}

/// Computes a snapshot in which the multiplier of every cell is 1.
async fn compute_surge(store: &Store, city: &City, now: Timestamp) -> ComputedSurge {
    let run = SurgeRun {
        city: &city.id,
        rules: &city.surge,
        now,
        id: Uuid::now_v7().into(),
        pickup_times: None,
    };
    let computed = store.compute_surge(run, |snapshot, observed| {
        [
            events::surge_computed(&city.id, snapshot),
            events::demand_observed(&city.id, snapshot.created_at, observed),
        ]
    });
    computed.await.unwrap()
}

#[tokio::test]
async fn surge_rises_while_riders_wait_and_falls_again() {
    let mut service = TestService::start().await;
    let normal = service.quote(quote_request()).await.unwrap();
    let high = rush(&mut service).await;
    assert!(high <= 25_000, "{high}");
    let surged = service.quote(quote_request()).await.unwrap();
    assert!(
        surged.surge_bp > 10_000 && surged.surge_snapshot.starts_with("snapshots/"),
        "{surged:?}"
    );

    assert!(price(&surged) > price(&normal));
    assert!(
        surged.lines.iter().any(|line| line.label == "surge"),
        "{:?}",
        surged.lines
    );
    set_trips(&service, State::Cancelled).await;
    let mut intervals = 0;
    while next_surge(&mut service).await > 10_000 {
        intervals += 1;
        assert!(intervals < 100, "the surge did not end after 100 intervals");
    }
    let later = service.quote(quote_request()).await.unwrap();
    assert_eq!(later.surge_bp, 10_000);
}

#[tokio::test]
async fn a_street_hail_has_no_surge() {
    let mut service = TestService::start().await;
    let open_ride = |is_street_hail| CreateQuoteRequest {
        is_street_hail,
        has_no_destination: true,
        dropoff: None,
        ..quote_request()
    };
    let usual = service.quote(open_ride(true)).await.unwrap();
    rush(&mut service).await;
    let ordered = service.quote(open_ride(false)).await.unwrap();
    assert!(ordered.surge_bp > 10_000, "{ordered:?}");
    let hailed = service.quote(open_ride(true)).await.unwrap();
    assert_eq!(hailed.surge_bp, 10_000);
    assert_eq!(hailed.meter, usual.meter);
}

#[tokio::test]
async fn without_fresh_supply_the_multiplier_is_one() {
    let mut service = TestService::start().await;
    rush(&mut service).await;
    // No more supply is published, but the riders still wait.
    service
        .manual_clock
        .advance(SUPPLY_FRESH + Duration::from_secs(121));
    let quote = service.quote(quote_request()).await.unwrap();
    assert_eq!(quote.surge_bp, 10_000);
    for _ in 0..3 {
        assert_eq!(next_surge(&mut service).await, 10_000);
    }
}

#[tokio::test]
async fn surge_continues_after_a_restart() {
    let mut service = TestService::start().await;
    rush(&mut service).await;
    let before = current_surge(&mut service).await;
    service.restart().await;
    assert_eq!(service.surge().await.cells, before.cells);
    assert!(service.quote(quote_request()).await.unwrap().surge_bp > 10_000);
}

#[tokio::test]
async fn surge_continues_after_a_clock_that_was_ahead_is_corrected() {
    let mut service = TestService::start().await;
    // This calls the service before the clock changes, so the surge task has started.
    rush(&mut service).await;
    let correct = service.clock.now() + INTERVAL;
    service.manual_clock.advance(20 * INTERVAL);
    current_surge(&mut service).await;

    service.manual_clock.set(correct);
    let corrected = current_surge(&mut service).await;
    assert_eq!(corrected.create_time, Some(to_timestamp(correct)));
    next_surge(&mut service).await;
}

/// The first supply count arrives up to five seconds after the start.
#[tokio::test]
async fn surge_continues_if_a_process_starts_shortly_before_the_next_computation() {
    let db = migrated_database().await;
    let pg = db.connect().await;
    let store = Store::new(pg.clone());
    let (clock, manual_clock) = Clock::manual(Timestamp::from_timestamp(1_212_192_000, 0).unwrap());
    let cell = Cell::from_u64(pickup_cell()).unwrap();
    sqlx::query(
        "INSERT INTO waiting_trips (trip_id, city, cell, rider, start_time) \
         SELECT gen_random_uuid(), 'sf', $1, gen_random_uuid(), $2 FROM generate_series(1, 5)",
    )
    .bind(pickup_cell().cast_signed())
    .bind(clock.now() - chrono::TimeDelta::minutes(3))
    .execute(pg.pool())
    .await
    .unwrap();

    // Each process computes once. The second one has no supply count yet.
    let mut multipliers = Vec::new();
    for has_supply in [true, false, true] {
        let rules = CityRules::new(City::built_in("sf").unwrap());
        let roads = road_times(&Profile::load("sf").unwrap(), None).unwrap();
        let state = CityState::new(rules.into(), roads, "sf");
        let city = state.id.clone();
        if has_supply {
            state.update_supply(Supply {
                counted_at: clock.now(),
                available: Counts::new(),
            });
        }
        let task = SurgeTask {
            cities: Cities::from_iter([(city.clone(), state)]),
            city: city.clone(),
            store: store.clone(),
            clock: clock.clone(),
        };
        let state = task.cities.get(city.as_str()).unwrap();
        task.compute(state, clock.now()).await.unwrap();
        multipliers.push(state.surge(cell, clock.now()).0);
        manual_clock.advance(INTERVAL);
    }
    let [first, second, third] = multipliers[..] else {
        panic!("{multipliers:?}");
    };
    assert!(
        BasisPoints::ONE < first && first == second && second < third,
        "{multipliers:?}"
    );
}

#[derive(Default)]
struct ReceivedEvents(Mutex<Vec<Incoming>>);

#[async_trait]
impl Handler for ReceivedEvents {
    async fn handle(&self, event: &Incoming) -> Result<(), Failure> {
        self.0.lock().push(event.clone());
        Ok(())
    }
}

#[tokio::test]
async fn surge_and_demand_events_are_published() {
    let mut service = TestService::start().await;
    let received = Arc::new(ReceivedEvents::default());
    let topics = [topic::SURGE, topic::DEMAND];
    let consumer = Consumer::new(
        &service.kafka(),
        "test",
        &topics,
        received.clone(),
        Readiness::new().component("test"),
    );
    service
        .tasks
        .spawn("consumer", consumer.run(service.tasks.shutdown()));
    let quotes_created = 10;
    create_quotes(&mut service, quotes_created).await;
    rush(&mut service).await;
    let (surge, observed) = eventually(async || {
        let events = received.0.lock();
        let surge = events
            .iter()
            .filter(|event| event.topic == topic::SURGE)
            .map(|event| SurgeComputed::decode(event.payload.clone()).unwrap())
            .into_iter()
            .find(|event| event.cells.iter().any(|cell| cell.surge_bp > 12_000));
        let quotes: i32 = events
            .iter()
            .filter(|event| event.topic == topic::DEMAND)
            .map(|event| DemandObserved::decode(event.payload.clone()).unwrap())
            .flat_map(|event| event.cells)
            .map(|cell| cell.quotes)
            .sum();
        // The events are in two topics, so one may arrive later than the other.
        surge
            .filter(|_| quotes >= quotes_created)
            .map(|surge| (surge, quotes))
    })
    .await;
    assert_eq!(surge.city, "sf");
    assert_eq!(
        observed, quotes_created,
        "each quote must be published once"
    );
}

#[tokio::test]
async fn surge_continues_when_the_length_of_its_interval_changes() {
    let db = migrated_database().await;
    let store = Store::new(db.connect().await);
    let mut city = City::built_in("sf").unwrap();
    for (interval_s, second, is_new) in [
        (15, 0, true),
        (15, 14, false),
        (60, 60, true),
        (60, 119, false),
        (5, 120, true),
    ] {
        city.surge.interval_s = interval_s;
        let now = Timestamp::from_timestamp(1_212_192_000 + second, 0).unwrap();
        let computed = compute_surge(&store, &city, now).await;
        assert_eq!(computed.is_new, is_new, "second {second}");
    }
}

#[tokio::test]
async fn the_surge_of_ten_cities_is_computed_without_a_conflict() {
    let db = migrated_database().await;
    let store = Store::new(db.connect().await);
    let rules = City::built_in("sf").unwrap().surge;
    let attempts = Mutex::new(0);
    let compute = async |number: i32| {
        let city: CityId = format!("city_{number}").parse().unwrap();
        let run = SurgeRun {
            city: &city,
            rules: &rules,
            now: Timestamp::from_timestamp(1_212_192_000, 0).unwrap(),
            id: Uuid::now_v7().into(),
            pickup_times: None,
        };
        let computed = store.compute_surge(run, |snapshot, observed| {
            *attempts.lock() += 1;
            [
                events::surge_computed(&city, snapshot),
                events::demand_observed(&city, snapshot.created_at, observed),
            ]
        });
        assert!(computed.await.unwrap().is_new);
    };
    futures::future::join_all((0..10).map(compute)).await;
    assert_eq!(*attempts.lock(), 10);
}

#[tokio::test]
async fn only_one_of_two_replicas_computes_an_interval_and_both_get_its_snapshot() {
    let db = migrated_database().await;
    let pg = db.connect().await;
    // A sequence also counts the attempts that were rolled back.
    sqlx::query("ALTER TABLE surge_snapshots ADD attempt serial")
        .execute(pg.pool())
        .await
        .unwrap();
    let replicas = [Store::new(pg.clone()), Store::new(db.connect().await)];
    let city = City::built_in("sf").unwrap();
    for minute in 0..20 {
        let now = Timestamp::from_timestamp(1_212_192_000 + minute * 60, 0).unwrap();
        let compute = |store| compute_surge(store, &city, now);
        let (one, other) = tokio::join!(compute(&replicas[0]), compute(&replicas[1]));
        assert_eq!(one.snapshot.id, other.snapshot.id);
        assert_ne!(one.is_new, other.is_new);
    }
    let attempts: i64 = sqlx::query_scalar("SELECT last_value FROM surge_snapshots_attempt_seq")
        .fetch_one(pg.pool())
        .await
        .unwrap();
    assert_eq!(attempts, 20);
}

#[tokio::test]
async fn a_quote_that_nobody_has_booked_is_deleted_after_a_month() {
    let mut service = TestService::start().await;
    let booked = service.quote(quote_request()).await.unwrap();
    let unbooked = service.quote(quote_request()).await.unwrap();
    let trip = trip_requested(Uuid::now_v7().into(), service.clock.now());
    let after = Trip {
        quote: booked.name.clone(),
        ..trip.after.clone().unwrap()
    };
    // A trip that is booked ahead is no demand yet.
    let scheduled = TripEvent {
        after: Some(after),
        event: Some(Event::Scheduled(Default::default())),
        ..trip
    };
    let kind = "hexcab.trip.v1.TripScheduled";
    service
        .publish(topic::TRIP, kind, scheduled.encode_to_vec())
        .await;
    let pg = service.db.connect().await;
    let count = async |table: &str| {
        let count = sqlx::AssertSqlSafe(format!("SELECT count(*) FROM {table}"));
        let count: i64 = sqlx::query_scalar(count)
            .fetch_one(pg.pool())
            .await
            .unwrap();
        count
    };
    eventually(async || (count("unbooked_quotes").await == 1).then_some(())).await;
    assert_eq!(count("quotes").await, 2);

    sqlx::query("UPDATE unbooked_quotes SET create_time = create_time - interval '32 days'")
        .execute(pg.pool())
        .await
        .unwrap();
    // The surge task deletes old rows.
    service.manual_clock.advance(INTERVAL);
    eventually(async || (count("quotes").await == 1).then_some(())).await;
    assert_eq!(count("unbooked_quotes").await, 0);
    let mut read = async |name: String| {
        let read = service.client.get_quote(GetQuoteRequest { name }).await;
        read.map(|_| ()).map_err(|status| status.code())
    };
    assert_eq!(read(booked.name).await, Ok(()));
    assert_eq!(read(unbooked.name).await, Err(Code::NotFound));
}

#[tokio::test]
async fn old_demand_is_deleted_faster_than_new_demand_arrives() {
    let db = migrated_database().await;
    let pg = db.connect().await;
    let city = City::built_in("sf").unwrap();
    let now = Timestamp::from_timestamp(1_212_192_000, 0).unwrap();
    for (rows, age_days) in [(2_000, 31), (1_000, 0)] {
        sqlx::query(
            "INSERT INTO demand (kind, subject_id, city, cell, rider_id, occur_time, observed_by) \
             SELECT 'quote', gen_random_uuid(), 'sf', $1, gen_random_uuid(), $2, $3 FROM generate_series(1, $4)",
        )
        .bind(pickup_cell().cast_signed())
        .bind(now - chrono::TimeDelta::days(age_days))
        .bind((age_days > 0).then(Uuid::now_v7))
        .bind(rows)
        .execute(pg.pool())
        .await
        .unwrap();
    }
    let store = Store::new(pg.clone());
    assert!(compute_surge(&store, &city, now).await.is_new);
    let left: i64 = sqlx::query_scalar("SELECT count(*) FROM demand")
        .fetch_one(pg.pool())
        .await
        .unwrap();
    assert_eq!(left, 1_000);
}

#[tokio::test]
async fn drivers_who_have_just_gone_offline_still_count_as_supply() {
    let mut service = TestService::start().await;
    let high = rush(&mut service).await;
    let service = tokio::sync::Mutex::new(service);
    eventually(async || {
        let service = &mut *service.lock().await;
        service.publish_recent_supply(0, 10_000).await;
        (next_surge(service).await < high).then_some(())
    })
    .await;
}

#[tokio::test]
async fn the_report_counts_each_look_once() {
    let mut service = TestService::start().await;
    let start = service.clock.now();
    let mut quotes = Vec::new();
    for rider in [(); 3].map(|()| quote_request().rider) {
        for product in ["standard", "xl", "accessible"] {
            let mut request = quote_request();
            request.rider.clone_from(&rider);
            request.product = product.to_owned();
            quotes.push(service.quote(request).await.unwrap().name);
        }
    }
    let ordered = quotes.swap_remove(1);
    let store = Store::new(service.db.connect().await);
    let id = QuoteId::from_name(&ordered).unwrap();
    store.quote_was_booked(id).await.unwrap();

    let request = GetSurgeReportRequest {
        city: "sf".to_owned(),
        start_time: Some(to_timestamp(start)),
        end_time: Some(to_timestamp(start + INTERVAL)),
        quotes: vec![QuoteId::from(Uuid::new_v4()).name(), ordered],
    };
    let report = service.client.get_surge_report(request).await.unwrap();
    let level = SurgeLevel {
        surge_bp: 10_000,
        quotes: 3,
        orders: 1,
    };
    assert_eq!(report.get_ref().levels, [level]);
    assert_eq!(report.get_ref().quote_surge_bp, [0, 10_000]);
}
