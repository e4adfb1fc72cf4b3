//! Which riders raise the price, through the whole service.

use std::time::Duration;

use chrono::TimeDelta;
use futures::future::join_all;
use hexcab_bus::topic;
use hexcab_proto::{
    convert::to_timestamp,
    pricing::v1::{CreateQuoteRequest, GetPriceAtRequest},
    trip::v1::{State, TripCancelled, TripEvent, trip_event::Event},
};
use hexcab_testkit::eventually;
use prost::Message as _;
use tokio::sync::Mutex;
use uuid::Uuid;

use crate::{
    surge::next_surge,
    test_service::{PICKUP, TestService, quote_request, trip_requested},
};

async fn publish(service: &TestService, event: TripEvent) {
    let kind = "hexcab.trip.v1.TripEvent";
    let payload = event.encode_to_vec();
    service.publish(topic::TRIP, kind, payload).await;
}

/// Publishes an event for each of five trips, and waits until the service has them.
pub async fn set_trips(service: &TestService, state: State) {
    let now = service.clock.now();
    for number in 1..=5 {
        let mut event = trip_requested(Uuid::from_u128(number).into(), now);
        event.after.as_mut().unwrap().set_state(state);
        if state == State::Cancelled {
            event.event = Some(Event::Cancelled(TripCancelled::default()));
        }
        publish(service, event).await;
    }
    let expected: i64 = if state == State::Requested { 5 } else { 0 };
    let pg = service.db.connect().await;
    eventually(async || {
        let waiting: i64 = sqlx::query_scalar(
            "SELECT count(*) FROM waiting_trips WHERE start_time = $1 OR $2 = 0",
        )
        .bind(now)
        .bind(expected)
        .fetch_one(pg.pool())
        .await
        .unwrap();
        (waiting == expected).then_some(())
    })
    .await;
}

/// Lets riders wait without a free car until the multiplier is above 1.5, and returns it.
pub async fn rush(service: &mut TestService) -> i32 {
    let service = Mutex::new(service);
    // The service misses the supply until its consumer has started.
    eventually(async || {
        let service = &mut *service.lock().await;
        service.publish_supply(0).await;
        set_trips(service, State::Requested).await;
        for _ in 0..20 {
            let surge_bp = next_surge(service).await;
            if surge_bp > 15_000 {
                return Some(surge_bp);
            }
        }
        None
    })
    .await
}

#[tokio::test]
async fn only_riders_who_really_wait_raise_the_price() {
    let mut service = TestService::start().await;
    rush(&mut service).await;
    set_trips(&service, State::Cancelled).await;
    // The next snapshot starts without this stale one.
    service.manual_clock.advance(Duration::from_secs(600));
    for _ in 0..3 {
        set_trips(&service, State::Requested).await;
        for _ in 0..6 {
            service.quote(quote_request()).await.unwrap();
            assert_eq!(next_surge(&mut service).await, 10_000);
        }
        set_trips(&service, State::Cancelled).await;
    }
}

#[tokio::test]
async fn events_that_arrive_together_count_in_their_order() {
    let service = TestService::start().await;
    let now = service.clock.now();
    let event = |trip: u128, state: State, kind: Event| {
        let mut event = trip_requested(Uuid::from_u128(trip).into(), now);
        let after = event.after.as_mut().unwrap();
        after.set_state(state);
        after.exchange_limit_time = (state == State::EnRoute).then(|| to_timestamp(now));
        event.event = Some(kind);
        publish(&service, event)
    };
    let requested = |trip| event(trip, State::Requested, Event::Requested(Default::default()));
    let accepted = |trip| {
        event(
            trip,
            State::EnRoute,
            Event::OfferAccepted(Default::default()),
        )
    };
    join_all([
        requested(1),
        requested(2),
        requested(3),
        accepted(1),
        accepted(2),
        event(2, State::Requested, Event::Released(Default::default())),
        event(3, State::Cancelled, Event::Cancelled(Default::default())),
        event(4, State::Scheduled, Event::Scheduled(Default::default())),
        event(4, State::Requested, Event::Activated(Default::default())),
    ])
    .await;
    let pg = service.db.connect().await;
    eventually(async || {
        let counted = sqlx::query_scalar("SELECT count(*) = 4 FROM demand").fetch_one(pg.pool());
        bool::then_some(counted.await.unwrap(), ())
    })
    .await;
    let have_car: Vec<(Uuid, bool)> =
        sqlx::query_as("SELECT trip_id, arrive_time IS NOT NULL FROM waiting_trips ORDER BY 1")
            .fetch_all(pg.pool())
            .await
            .unwrap();
    let expected = [(1, true), (2, false), (4, false)];
    assert_eq!(
        have_car,
        expected.map(|(trip, has_car)| (Uuid::from_u128(trip), has_car))
    );
}

#[tokio::test]
async fn a_rider_who_needs_a_special_vehicle_does_not_count_as_waiting() {
    let service = TestService::start().await;
    let mut event = trip_requested(Uuid::from_u128(6).into(), service.clock.now());
    let trip = event.after.as_mut().unwrap();
    trip.set_state(State::Requested);
    trip.needs = vec!["wheelchair".to_owned()];
    publish(&service, event).await;
    set_trips(&service, State::Requested).await;
    let pg = service.db.connect().await;
    let stored: Vec<Uuid> = sqlx::query_scalar("SELECT trip_id FROM waiting_trips ORDER BY 1")
        .fetch_all(pg.pool())
        .await
        .unwrap();
    assert_eq!(stored, [1, 2, 3, 4, 5].map(Uuid::from_u128));
}

#[tokio::test]
async fn a_quote_says_what_surge_adds_and_a_booking_cannot_avoid_it() {
    let mut service = TestService::start().await;
    rush(&mut service).await;
    let now = service.clock.now();
    let surged = service.quote(quote_request()).await.unwrap();
    let next_week = CreateQuoteRequest {
        pickup_time: Some(to_timestamp(now + TimeDelta::weeks(1))),
        ..quote_request()
    };
    let booked = service.quote(next_week).await.unwrap();
    assert_eq!(booked.surge_amount, None);
    assert_eq!(
        booked.price.unwrap().amount_minor + surged.surge_amount.unwrap().amount_minor,
        surged.price.as_ref().unwrap().amount_minor
    );

    let just_ahead = CreateQuoteRequest {
        pickup_time: Some(to_timestamp(now + TimeDelta::minutes(17))),
        ..quote_request()
    };
    assert_eq!(
        service.quote(just_ahead).await.unwrap().surge_bp,
        surged.surge_bp
    );

    let called = GetPriceAtRequest {
        quote: booked.name,
        pickup_time: Some(to_timestamp(now)),
    };
    let response = service.client.get_price_at(called).await.unwrap();
    assert_eq!(response.into_inner().price, surged.price);

    let mut round_the_corner = quote_request();
    round_the_corner.dropoff.insert(PICKUP).lat_e7 += 15_000;
    let minimum = service.quote(round_the_corner).await.unwrap();
    assert_eq!(
        (minimum.surge_bp, minimum.surge_amount),
        (surged.surge_bp, None)
    );
}
