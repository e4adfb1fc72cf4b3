//! A seeded property of the running services: however a ride's messages are delayed, repeated or
//! reordered, its price is within 3 % of the price with a perfect network, or the office is told.
//!
//! All cars drive the same metered ride at the same time, each with another network, clock and
//! transport. Some are hailed; the others are ordered, and also report their arrival and start.

mod transports;

use std::{sync::Arc, time::Duration};

use chrono::TimeDelta;
use futures::future::join_all;
use hexcab_client::wire::Status;
use hexcab_e2e::{City, LatLon, eventually, new_key};
use hexcab_types::Timestamp;
use rand::{RngExt as _, SeedableRng as _, seq::SliceRandom as _};
use rand_chacha::ChaCha8Rng;
use serde_json::{Value, json};

use self::transports::{App, Stored, Transport};
use crate::{
    PICKUP, accepted_trip,
    positions::{ping, send_pings},
    start_code,
};

/// Seed 0 is the perfect network.
const SEEDS: u64 = 18;
/// Times count from the start of the ride.
const APPROACH_S: i64 = -60;
const ARRIVAL_S: i64 = -30;
const RIDE_S: i64 = 420;
/// The phone still reports while the car drives on without its passenger.
const REPORTED_S: i64 = 540;
const DELIVERED_S: i64 = 900;
const TICK_S: usize = 20;
const STEP_CONFLICT: &str = "STEP_CONFLICT";
const COMPLETION: Message = Message::Step("complete", RIDE_S);

/// Three quarters of a circle at 16 m/s, so that no straight line replaces a missing part.
fn place(second: i64) -> LatLon {
    let angle = second.max(0) as f64 * 16.0 / 1_400.0;
    let mut at = PICKUP.north(1_400.0 * angle.sin());
    at.lon += 1_400.0 * (angle.cos() - 1.0) / 87_900.0;
    at
}

#[derive(Debug, Clone, Copy, PartialEq)]
enum Message {
    Position(i64),
    Step(&'static str, i64),
}

/// The messages with the seconds at which they arrive. Those of one tick arrive in this order.
fn deliveries(seed: u64, is_ordered: bool) -> Vec<(i64, Message)> {
    let first_s = if is_ordered { APPROACH_S } else { 4 };
    let steps = [("arrive", ARRIVAL_S), ("start", 0), ("complete", RIDE_S)];
    let mut all: Vec<(i64, Message)> = (first_s..=REPORTED_S)
        .step_by(4)
        .map(|s| (s, Message::Position(s)))
        .chain(steps.map(|(name, s)| (s, Message::Step(name, s))))
        .filter(|(s, _)| *s >= first_s)
        .collect();
    if seed == 0 {
        return all;
    }
    let mut rng = ChaCha8Rng::seed_from_u64(seed);
    for spot in 0..rng.random_range(1..4) {
        let last_s = if is_ordered && spot == 0 { 0 } else { RIDE_S };
        let from_s = rng.random_range(first_s + 16..last_s);
        let dead = from_s..from_s + rng.random_range(20..280);
        for (at_s, _) in all.iter_mut().filter(|(at_s, _)| dead.contains(at_s)) {
            *at_s = dead.end;
        }
    }
    for (at_s, message) in all.clone() {
        let is_step = matches!(message, Message::Step(..));
        if rng.random_bool(if is_step { 0.5 } else { 0.05 }) {
            all.push((at_s + rng.random_range(0..180), message));
        }
    }
    match seed % 3 {
        0 => all.shuffle(&mut rng),
        1 => all.reverse(),
        _ => {}
    }
    all
}

struct Car {
    token: String,
    trip: String,
    code: String,
    /// The idempotency key of each step begins with it.
    key: String,
    started_at: Timestamp,
    clock_error: TimeDelta,
    transport: Transport,
    waiting: Vec<(i64, Message)>,
    charge_minor: i64,
}

/// A rider's token, and their quote for a ride without a destination.
struct Quoted {
    rider: String,
    quote: Value,
}

/// One quote for each car. Their prices compare only at the same surge, which changes with time and
/// with each order.
async fn quotes_at_one_surge(city: &City) -> Vec<Quoted> {
    let journey = json!({"city": "sf", "pickup": PICKUP.json(), "dropoff": null});
    let quote = async |_| {
        let (rider, _) = city.api.sign_in("rider").await;
        let quote = city.api.post(&rider, "/v1/quotes", &journey).await.ok();
        Quoted { rider, quote }
    };
    eventually("all quotes have the same surge", || async {
        let all = join_all((0..SEEDS).map(&quote)).await;
        let surge = all[0].quote["surge_bp"].as_i64()?;
        all.iter()
            .all(|it| it.quote["surge_bp"] == surge)
            .then_some(all)
    })
    .await
}

/// Orders the ride, which this driver accepts. Returns the rider's view of it.
async fn order(city: &City, quoted: &Quoted, token: &str, driver: &str) -> Value {
    let api = &city.api;
    let (operator, _) = api.sign_in("operator").await;
    let order = json!({"quote_token": quoted.quote["token"], "payment_method": "CASH"});
    let trip = api.post(&quoted.rider, "/v1/trips", &order).await.ok();
    let id = trip["id"].as_str().unwrap();
    let path = format!("/v1/operator/trips/{id}/assign");
    api.post(
        &operator,
        &path,
        &json!({"driver": driver, "note": "is at the pickup"}),
    )
    .await
    .ok();
    let current = api.get(token, "/v1/driver/current").await.ok();
    let reply = json!({"epoch": current["offer"]["epoch"]});
    api.post(token, &format!("/v1/trips/{id}/accept"), &reply)
        .await
        .ok();
    trip
}

impl Car {
    /// Without a quote, the ride is a street hail.
    async fn new(city: &City, seed: u64, quoted: Option<&Quoted>) -> Self {
        let is_ordered = quoted.is_some();
        let (token, id) = city.api.sign_in("driver").await;
        let clock_error = TimeDelta::seconds([0, 0, -240, 3_600][seed as usize % 4]);
        // The least delayed of these tells the error of the clock.
        for _ in 0..3 {
            send_pings(
                city,
                &token,
                &[ping(
                    PICKUP,
                    city.clock().now() + clock_error,
                    Status::OnTrip,
                )],
            )
            .await;
        }
        let trip = if let Some(quoted) = quoted {
            order(city, quoted, &token, &id).await
        } else {
            let hailed = json!({"city": "sf", "position": PICKUP.json()});
            city.api
                .post(&token, "/v1/driver/street-rides", &hailed)
                .await
                .ok()
        };
        Self {
            token,
            trip: trip["id"].as_str().unwrap().to_owned(),
            code: if is_ordered {
                start_code(&trip)
            } else {
                String::new()
            },
            key: new_key(),
            started_at: trip["started_at"].as_str().map_or_else(
                || city.clock().now() - TimeDelta::seconds(APPROACH_S),
                |at| at.parse().unwrap(),
            ),
            clock_error,
            // Each transport meets each order of messages.
            transport: [Transport::Rest, Transport::WebSocket, Transport::Grpc]
                [seed as usize / 3 % 3],
            waiting: deliveries(seed, is_ordered),
            charge_minor: 0,
        }
    }

    fn phone_time(&self, second: i64) -> Timestamp {
        self.started_at + TimeDelta::seconds(second) + self.clock_error
    }

    async fn deliver(&mut self, city: &City) {
        let now_s = (city.clock().now() - self.started_at).num_seconds();
        let due: Vec<Message> = self
            .waiting
            .extract_if(.., |(at_s, _)| *at_s <= now_s)
            .map(|(_, message)| message)
            .collect();
        self.send(city, &due).await;
    }

    async fn send(&mut self, city: &City, messages: &[Message]) {
        let stored = Vec::from_iter(messages.iter().map(|message| {
            let (second, step) = match *message {
                Message::Position(second) => (second, None),
                Message::Step(name, second) => {
                    (second, Some((name, format!("{} {name}", self.key))))
                }
            };
            Stored {
                at: place(second),
                time: self.phone_time(second),
                step,
            }
        }));
        let app = App {
            city,
            token: &self.token,
            trip: &self.trip,
            code: &self.code,
        };
        app.send(self.transport, &stored).await;
        if !messages.contains(&COMPLETION) {
            return;
        }
        let trip = city
            .api
            .get(&self.token, &format!("/v1/trips/{}", self.trip))
            .await
            .ok();
        if let Some(minor) = trip["charge"]["amount_minor"].as_i64() {
            self.charge_minor = minor;
        } else {
            // It has overtaken the start, so the driver sends it again.
            self.key = new_key();
            self.waiting.push((RIDE_S, COMPLETION));
        }
    }
}

async fn wait_for_alert(city: &City, trip: &str, kinds: &[&str], what: &str) {
    let (operator, _) = city.api.sign_in("operator").await;
    eventually(&format!("the office is told that {what}"), || async {
        let listed = city.api.get(&operator, "/v1/operator/alerts").await.body;
        let is_it = |alert: &Value| {
            alert["trip"] == trip && kinds.iter().any(|kind| alert["kind"] == *kind)
        };
        listed["alerts"].as_array()?.iter().any(is_it).then_some(())
    })
    .await;
}

async fn check_prices(city: &City, quotes: &[Quoted]) {
    let mut cars = Vec::new();
    for seed in 0..SEEDS {
        cars.push(Car::new(city, seed, quotes.get(seed as usize)).await);
    }
    let begun = city.clock().now();
    for second in (0..=DELIVERED_S - APPROACH_S).step_by(TICK_S) {
        city.advance_clock_to(begun + TimeDelta::seconds(second))
            .await;
        join_all(cars.iter_mut().map(|car| car.deliver(city))).await;
    }
    let right_minor = cars[0].charge_minor;
    assert!(right_minor > 0);
    for (seed, car) in cars.iter().enumerate() {
        let last = ping(
            place(REPORTED_S),
            city.clock().now() + car.clock_error,
            Status::Offline,
        );
        send_pings(city, &car.token, &[last]).await;
        if (car.charge_minor - right_minor).abs() * 100 <= right_minor * 3 {
            continue;
        }
        let what = format!(
            "seed {seed} costs {} over {:?} instead of {right_minor}",
            car.charge_minor, car.transport
        );
        assert_ne!(seed % 3, 2, "{what}, although its messages came in order");
        wait_for_alert(
            city,
            &car.trip,
            &["DISTANCE_ESTIMATED", STEP_CONFLICT],
            &what,
        )
        .await;
    }
}

pub async fn change_no_price_of_a_street_hail_without_an_alert(city: Arc<City>) {
    check_prices(&city, &[]).await;
}

pub async fn change_no_price_of_an_order_without_an_alert(city: Arc<City>) {
    check_prices(&city, &quotes_at_one_surge(&city).await).await;
}

pub async fn raise_their_alert_after_an_outage_of_notification(city: Arc<City>) {
    let ride = accepted_trip(&city).await;
    let arrival =
        json!({"position": PICKUP.json(), "recorded_at_ms": city.clock().now().timestamp_millis()});
    ride.rider.cancel(&ride.trip).await.ok();
    city.advance_clock(Duration::from_secs(60)).await;
    city.stop_process("notification").await;
    let refused = ride.driver.command(&ride.trip, "arrive", arrival).await;
    assert_eq!(refused.status, 409);
    city.start_process("notification").await;
    wait_for_alert(&city, &ride.trip, &[STEP_CONFLICT], "an arrival is lost").await;
    ride.driver.go_offline(&city).await;
}

pub async fn that_may_be_a_slow_clock_raise_an_alert(city: Arc<City>) {
    let mut car = Car::new(&city, 2, None).await;
    assert!(car.clock_error < TimeDelta::zero());
    city.advance_clock_to(car.started_at + TimeDelta::seconds(RIDE_S))
        .await;
    city.stop_process("location").await;
    car.send(&city, &[COMPLETION]).await;
    city.start_process("location").await;
    wait_for_alert(
        &city,
        &car.trip,
        &[STEP_CONFLICT],
        "the ride may be cut short",
    )
    .await;
}
