//! Orders while more riders wait than cars become free.

use std::time::Duration;

use chrono::TimeDelta;
use hexcab_chassis::status;
use hexcab_proto::{convert::to_timestamp, trip::v1 as proto};
use hexcab_types::{FeatureSet, Point, ProductId, QUOTE_TOKEN_TYPE, QuoteClaims};

use crate::{
    api::{Service, accept_request, complete_request, id},
    fixture::*,
};

const TAKEN: &str = "";
const REJECTED: &str = "NO_CAR_IN_TIME";

async fn answer(service: &mut Service, request: proto::CreateTripRequest) -> String {
    let created = service.client.create_trip(request).await;
    created
        .err()
        .and_then(|error| status::reason(&error))
        .unwrap_or_default()
}

fn order(
    service: &Service,
    n: u128,
    change: impl FnOnce(&mut QuoteClaims),
) -> proto::CreateTripRequest {
    let mut quote = quote(rider(n));
    change(&mut quote);
    proto::CreateTripRequest {
        quote_token: service.pricing.sign(QUOTE_TOKEN_TYPE, &quote).unwrap(),
        ..service.request(n)
    }
}

/// A driver accepts a ride of this duration. A search lasts 480 s.
async fn occupy_car(service: &mut Service, n: u128, duration_s: i32) -> String {
    let request = order(service, n, |quote| quote.duration_s = duration_s);
    let name = service.create_from(request).await.name;
    service.offer(&name, n).await;
    let accept = accept_request(&name, n, 1);
    service.client.accept_offer(accept).await.unwrap();
    name
}

/// Five riders order, and wait for a minute. Returns the order of the first one.
async fn strand_riders(service: &mut Service) -> proto::CreateTripRequest {
    let first = service.request(11);
    assert_eq!(answer(service, first.clone()).await, TAKEN);
    for n in 12..=15 {
        service.create(n).await;
    }
    service.manual_clock.advance(Duration::from_secs(61));
    first
}

#[tokio::test(flavor = "multi_thread")]
async fn only_a_new_order_of_a_rider_for_now_is_rejected() {
    let mut service = Service::start().await;
    occupy_car(&mut service, 1, 720).await;
    let earlier = strand_riders(&mut service).await;

    let request = service.request(20);
    let error = service.client.create_trip(request).await.unwrap_err();
    assert_eq!(status::reason(&error).as_deref(), Some(REJECTED));
    assert_eq!(status::retry_after(&error), Some(Duration::from_secs(480)));

    let booking = proto::CreateTripRequest {
        pickup_time: Some(to_timestamp(start() + TimeDelta::hours(1))),
        ..service.request(21)
    };
    let by_office = proto::CreateTripRequest {
        booked_by: operator().name(),
        ..service.request(22)
    };
    let wheelchair = FeatureSet::parse(["wheelchair"]).unwrap();
    let with_need = order(&service, 23, |quote| quote.needs = wheelchair);
    let suburb = Point::from_degrees(37.71, -122.45).unwrap();
    let in_suburb = order(&service, 24, |quote| quote.pickup = suburb);
    let larger_car = order(&service, 25, |quote| {
        quote.product = ProductId::new("xl").unwrap()
    });
    for (what, request, expected) in [
        ("a retry", earlier, TAKEN),
        ("a second tap", service.request(12), "RIDER_BUSY"),
        ("a pre-booking", booking, TAKEN),
        ("the office", by_office, TAKEN),
        ("a special vehicle", with_need, TAKEN),
        ("a suburb", in_suburb, TAKEN),
        ("another product", larger_car, TAKEN),
    ] {
        assert_eq!(answer(&mut service, request).await, expected, "{what}");
    }
    service.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_time_to_try_again_falls_with_each_car_that_becomes_free() {
    // Without any car at work, nobody knows when a driver comes online.
    for (short_rides, expected_s) in [(0, None), (2, Some(288)), (5, None)] {
        let mut service = Service::start().await;
        for n in 1..=short_rides {
            occupy_car(&mut service, n, 300).await;
        }
        strand_riders(&mut service).await;
        let request = service.request(20);
        let error = service.client.create_trip(request).await.err();
        let retry_after = error.map(|error| status::retry_after(&error).unwrap());
        assert_eq!(
            retry_after,
            expected_s.map(Duration::from_secs),
            "{short_rides}"
        );
        service.stop().await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_rejected_order_is_taken_when_cars_are_on_their_way_to_the_others() {
    let mut service = Service::start().await;
    occupy_car(&mut service, 1, 720).await;
    let first = strand_riders(&mut service).await;
    let request = service.request(20);
    assert_eq!(answer(&mut service, request.clone()).await, REJECTED);

    let waiting = service.create_from(first).await;
    service.offer(&waiting.name, 2).await;
    service.manual_clock.advance(Duration::from_secs(11));
    assert_eq!(answer(&mut service, request).await, TAKEN);
    service.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn orders_are_taken_while_dispatch_leaves_a_free_car_unused() {
    let mut service = Service::start().await;
    occupy_car(&mut service, 1, 720).await;
    let name = occupy_car(&mut service, 2, 720).await;
    service.manual_clock.advance(Duration::from_secs(1));
    let start = proto::ForceStartTripRequest {
        name: name.clone(),
        request_id: id(),
        operator: operator().name(),
        note: "The phone is off.".to_owned(),
    };
    service.client.force_start_trip(start).await.unwrap();
    let complete = complete_request(&name, 2);
    service.client.complete_trip(complete).await.unwrap();
    strand_riders(&mut service).await;

    let request = service.request(20);
    assert_eq!(answer(&mut service, request).await, TAKEN);
    service.stop().await;
}
