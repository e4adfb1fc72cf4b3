//! One part of the city is unavailable, and the others behave as described in docs/concepts/guarantees.md.
//!
//! In most scenarios a ride is in progress when the part is stopped. The scenario checks what still
//! works and what is refused, restarts the part, and completes the ride, including its payment.
//!
//! Requests that must work are repeated after a transient error, because any request can time out
//! on a busy machine.

pub mod stores;

use std::sync::Arc;

use hexcab_client::{Request, ride};
use hexcab_e2e::{City, Driver, LatLon, Rider, eventually, new_key};
use hexcab_proto::payment::v1::IntentState;
use serde_json::{Value, json};

use crate::{
    DROPOFF, PICKUP, accepted_trip,
    customers::id,
    ride::{RIDER_MESSAGES, check_messages},
    sign_in::{self, Phone},
    start_code, wait_for_payment,
};

/// The Outer Sunset. The map of the pickup does not show drivers here, because it covers five
/// kilometres.
const ELSEWHERE: LatLon = LatLon {
    lat: 37.7450,
    lon: -122.5000,
};

/// A trip whose driver is waiting at the pickup.
pub struct ArrivedTrip {
    pub rider: Rider,
    pub driver: Driver,
    pub trip: String,
    code: String,
}

impl ArrivedTrip {
    pub async fn new(city: &City) -> Self {
        let ride = accepted_trip(city).await;
        ride.driver.arrive(&ride.trip, PICKUP).await.ok();
        let arrived = ride.rider.wait_for_state(&ride.trip, "ARRIVED").await;
        Self {
            code: start_code(&arrived),
            rider: ride.rider,
            driver: ride.driver,
            trip: ride.trip,
        }
    }

    pub async fn start(&self) {
        self.driver.start(&self.trip, &self.code).await.ok();
    }

    async fn complete(&self) {
        self.driver.complete(&self.trip, DROPOFF).await.ok();
    }

    fn get_trip(&self) -> Request {
        ride::get_trip(&self.trip).token(&self.rider.token)
    }

    fn get_payment(&self) -> Request {
        Request::get(format!("/v1/trips/{}/payment", self.trip)).token(&self.rider.token)
    }

    /// Waits until a tip is refused because the payment service is unavailable.
    async fn tip_is_refused(&self, city: &City) {
        let body = json!({"amount": {"currency": "USD", "amount_minor": 200}});
        let tip = ride::command(&self.trip, "tip", body).key(new_key());
        is_refused(city, || tip.clone().token(&self.rider.token)).await;
    }

    /// Waits until the payment is captured, and takes the driver offline.
    async fn wait_until_paid(self, city: &City) {
        wait_for_payment(city, &self.trip, IntentState::Captured).await;
        self.driver.go_offline(city).await;
    }

    /// Starts and completes the ride, and waits for its payment.
    pub async fn finish(self, city: &City) {
        self.start().await;
        self.end(city).await;
    }

    /// Completes the started ride, and waits for its payment.
    pub async fn end(self, city: &City) {
        self.complete().await;
        self.wait_until_paid(city).await;
    }
}

/// Repeats a request until it fails with 503 because a dependency is unavailable. Requests may time
/// out until the failure is detected, and while a part hangs. Panics if the request succeeds.
async fn is_refused(city: &City, request: impl Fn() -> Request) {
    let Request { method, path, .. } = request();
    let expected = format!("{method} {path} fails because a dependency is unavailable");
    eventually(&expected, || async {
        let response = city.api.send_once(request()).await;
        assert!(response.is_transient(), "{method} {path}: {response:?}");
        let is_known = response.status == 503 && response.reason() == "DEPENDENCY_UNAVAILABLE";
        (is_known || (response.status == 504 && City::outages_hang())).then_some(())
    })
    .await;
}

fn get_quote(rider: &Rider) -> Request {
    ride::quote("sf", PICKUP, DROPOFF)
        .token(&rider.token)
        .key(new_key())
}

fn get_map(rider: &Rider, position: LatLon) -> Request {
    ride::nearby("sf", position).token(&rider.token)
}

const SURGE: &str = "/v1/surge?city=sf";

/// Waits until the map at this position shows drivers, or none.
async fn wait_for_map(rider: &Rider, position: LatLon, has_drivers: bool) {
    let expected = format!("the map at {position:?} has drivers: {has_drivers}");
    eventually(&expected, || async {
        let map = rider.api.send(get_map(rider, position)).await.ok();
        let drivers = map["drivers"].as_array()?;
        (drivers.is_empty() != has_drivers).then_some(())
    })
    .await;
}

async fn surge_works(rider: &Rider) {
    rider.api.get(&rider.token, SURGE).await.ok();
}

/// Requests a trip elsewhere, and checks that it is offered to an available driver there.
async fn offers_work(city: &City) {
    let driver = Driver::new(city, ELSEWHERE).await;
    let rider = Rider::new(&city.api).await;
    let trip = rider.request(ELSEWHERE, DROPOFF).await;
    driver.wait_for_offer(&trip).await;
    rider.cancel(&trip).await.ok();
    driver.go_offline(city).await;
}

pub async fn without_trip_prices_and_positions_work(city: Arc<City>) {
    let ride = ArrivedTrip::new(&city).await;
    let key = new_key();
    let rider = Rider::new(&city.api).await;
    city.stop_process("trip").await;
    let quote = rider.quote_token(PICKUP, DROPOFF).await;
    surge_works(&rider).await;
    ride.driver.move_to(ELSEWHERE);
    wait_for_map(&rider, ELSEWHERE, true).await;
    let order = ride::order(&quote).token(&rider.token).key(&key);
    is_refused(&city, || order.clone()).await;
    is_refused(&city, || ride.get_trip()).await;
    let start = ride::start(&ride.trip, &ride.code)
        .token(&ride.driver.token)
        .key(new_key());
    is_refused(&city, || start.clone()).await;

    city.start_process("trip").await;
    // A refused request had no effect, so its key can be used for another quote. One that has timed
    // out may have reached the service.
    let quote = if City::outages_hang() {
        quote
    } else {
        rider.unserved_quote_token().await
    };
    let trip = rider.request_with_quote(&quote, &key).await.ok();
    let repeated = rider.request_with_quote(&quote, &key).await.ok();
    assert_eq!(id(&repeated), id(&trip));
    rider.cancel(id(&trip)).await.ok();
    city.api.send(start).await.ok();
    ride.end(&city).await;
    offers_work(&city).await;
}

pub async fn without_dispatch_requests_are_accepted_and_wait(city: Arc<City>) {
    let ride = ArrivedTrip::new(&city).await;
    let driver = Driver::new(&city, ELSEWHERE).await;
    let rider = Rider::new(&city.api).await;
    city.stop_process("dispatch").await;
    let trip = rider.request(ELSEWHERE, DROPOFF).await;
    ride.start().await;
    let operator = city.api.sign_in("operator").await.0;
    let decision = format!("/v1/operator/trips/{trip}/decision");
    is_refused(&city, || Request::get(&decision).token(&operator)).await;
    assert_eq!(rider.trip(&trip).await.ok()["state"], "REQUESTED");

    city.start_process("dispatch").await;
    driver.wait_for_offer(&trip).await;
    rider.cancel(&trip).await.ok();
    driver.go_offline(&city).await;
    ride.end(&city).await;
}

/// How old the driver's position can be that the rider's gateway shows without the location
/// service, in milliseconds of city time.
const POSITION_AGE_MAX_MS: i64 = 6_000;

pub async fn without_location_the_map_is_unavailable(city: Arc<City>) {
    let ride = ArrivedTrip::new(&city).await;
    let driver = Driver::new(&city, ELSEWHERE).await;
    let rider = Rider::new(&city.api).await;
    city.stop_process("location").await;
    is_refused(&city, || get_map(&rider, ELSEWHERE)).await;
    let quote = rider.quote_token(ELSEWHERE, DROPOFF).await;
    let trip = rider.order(&quote).await;
    // The rider's gateway shows a position that it forwarded itself for a few seconds, but nothing
    // older.
    let shown = ride.rider.trip(&ride.trip).await.ok();
    let position = &shown["driver_position"];
    assert!(
        position.is_null() || position["age_ms"].as_i64() <= Some(POSITION_AGE_MAX_MS),
        "{shown}"
    );
    ride.start().await;
    assert!(!driver.was_offered(&trip, 0));

    city.start_process("location").await;
    wait_for_map(&rider, ELSEWHERE, true).await;
    driver.wait_for_offer(&trip).await;
    rider.cancel(&trip).await.ok();
    driver.go_offline(&city).await;
    ride.end(&city).await;
}

pub async fn without_pricing_existing_quotes_are_valid(city: Arc<City>) {
    let ride = ArrivedTrip::new(&city).await;
    let driver = Driver::new(&city, ELSEWHERE).await;
    let rider = Rider::new(&city.api).await;
    let quote = rider.quote_token(ELSEWHERE, DROPOFF).await;
    city.stop_process("pricing").await;
    let trip = rider.order(&quote).await;
    driver.wait_for_offer(&trip).await;
    is_refused(&city, || get_quote(&rider)).await;
    is_refused(&city, || Request::get(SURGE).token(&rider.token)).await;
    rider.cancel(&trip).await.ok();
    driver.go_offline(&city).await;
    ride.start().await;

    city.start_process("pricing").await;
    rider.quote_token(PICKUP, DROPOFF).await;
    ride.end(&city).await;
}

pub async fn without_payment_rides_continue_and_are_paid_later(city: Arc<City>) {
    city.stop_process("payment").await;
    let ride = ArrivedTrip::new(&city).await;
    is_refused(&city, || ride.get_payment()).await;
    ride.start().await;
    ride.complete().await;
    ride.tip_is_refused(&city).await;

    city.start_process("payment").await;
    ride.wait_until_paid(&city).await;
}

pub async fn without_the_processor_rides_continue_and_are_paid_later(city: Arc<City>) {
    city.stop_process("sandbox").await;
    let ride = ArrivedTrip::new(&city).await;
    ride.start().await;
    ride.complete().await;
    let pending = eventually("the pending payment is shown", || async {
        Some(city.api.send_once(ride.get_payment()).await).filter(|response| response.status == 200)
    })
    .await;
    assert_ne!(pending.body["state"], "CAPTURED");

    city.start_process("sandbox").await;
    ride.wait_until_paid(&city).await;
}

pub async fn without_identity_access_tokens_are_valid(city: Arc<City>) {
    let ride = ArrivedTrip::new(&city).await;
    let phone = Phone::new("rider");
    let session = phone.sign_in(&city).await;
    city.stop_process("identity").await;
    sign_in_is_refused(&city, &phone, &session).await;
    let rider = sign_in::rider(&city, &session);
    rider.quote_token(PICKUP, DROPOFF).await;
    ride.start().await;
    // The token of this driver comes from another sign-in service, so they need no approval.
    offers_work(&city).await;

    city.start_process("identity").await;
    sign_in::refresh(&city, &session).await.ok();
    ride.end(&city).await;
}

/// Waits until new codes and new tokens are refused because identity is unavailable.
async fn sign_in_is_refused(city: &City, phone: &Phone, session: &Value) {
    is_refused(city, || phone.code_request()).await;
    is_refused(city, || sign_in::refresh_request(session)).await;
}

/// Notification is stopped, too, and for longer: the gateway starts without it, and the ride ends
/// without it.
pub async fn without_the_gateway_nothing_is_lost(city: Arc<City>) {
    let ride = ArrivedTrip::new(&city).await;
    city.stop_process("notification").await;
    city.stop_process("gateway").await;
    let response = city.api.send_once(ride.get_trip()).await;
    assert_eq!(response.status, 0, "there is no connection");
    // A session can outlast a gateway that hangs, and then gets nothing again.
    let count = if City::outages_hang() {
        0
    } else {
        ride.driver.received_messages().len()
    };

    city.start_process("gateway").await;
    eventually("the driver's app has the current state", || async {
        let messages = ride.driver.received_messages();
        messages[count..]
            .iter()
            .any(|message| message["trip"]["id"] == ride.trip.as_str())
            .then_some(())
    })
    .await;
    let token = ride.rider.token.clone();
    is_refused(&city, || Request::get("/v1/messages").token(&token)).await;
    ride.finish(&city).await;
    offers_work(&city).await;

    city.start_process("notification").await;
    check_messages(&city.api, &token, &RIDER_MESSAGES).await;
}

pub async fn without_a_street_graph_prices_use_the_speed_profile() {
    let rules = tempfile::tempdir().expect("create a folder");
    hexcab_e2e::san_francisco_without_streets(rules.path(), &[]);
    let city = City::start_with_rules(rules.path()).await;
    let rider = Rider::new(&city.api).await;
    let quote = rider.quote(PICKUP, DROPOFF).await.ok();
    let metres = quote["distance_m"].as_f64().expect("a distance");
    // The straight-line distance from Civic Center to the Ferry Building is 2.8 km.
    assert!((2_800.0..6_000.0).contains(&metres), "{quote}");
    let seconds = quote["duration_s"].as_f64().expect("a duration");
    assert!(seconds > 120.0, "{quote}");
    city.stop().await;
}

/// Enough calls to fill a service's span queue if each of them waited for the collector.
const CALLS: usize = 40;

/// First the collector accepts connections but does not respond, then it is unreachable.
pub async fn without_a_collector_everything_works(city: Arc<City>) {
    let rider = Rider::new(&city.api).await;
    city.pause_collector().await;
    calls_succeed(&rider).await;
    ArrivedTrip::new(&city).await.finish(&city).await;
    city.stop_collector().await;
    calls_succeed(&rider).await;
    offers_work(&city).await;
    city.start_collector().await;
    let ride = ArrivedTrip::new(&city).await;
    let trip = ride.rider.trip(&ride.trip).await.ok();
    let trace = trip["trace_id"].as_str().expect("a trace");
    ride.finish(&city).await;
    eventually("spans arrive again", || async {
        (!city.spans.trace(trace).await.0.is_empty()).then_some(())
    })
    .await;
}

async fn calls_succeed(rider: &Rider) {
    for _ in 0..CALLS {
        rider.quote(PICKUP, DROPOFF).await.ok();
    }
}
