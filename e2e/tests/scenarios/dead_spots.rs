//! A seeded property of the running services: however a ride's messages are delayed, repeated or
//! reordered, its price is within 3 % of the price with a perfect network, or the office is told.
//!
//! All cars drive the same metered ride at the same time, each with another network and clock.

use std::sync::Arc;

use chrono::TimeDelta;
use futures::future::join_all;
use hexcab_e2e::{City, LatLon, eventually};
use hexcab_types::Timestamp;
use rand::{RngExt as _, SeedableRng as _, seq::SliceRandom as _};
use rand_chacha::ChaCha8Rng;
use serde_json::{Value, json};

use crate::{
    PICKUP,
    positions::{ping, send_pings},
};

/// Seed 0 is the perfect network.
const SEEDS: u64 = 24;
const RIDE_S: i64 = 420;
/// The phone still reports while the car drives on without its passenger.
const REPORTED_S: i64 = 540;
const DELIVERED_S: i64 = 900;
const TICK_S: usize = 20;

/// Three quarters of a circle at 16 m/s, so that no straight line replaces a missing part.
fn place(second: i64) -> LatLon {
    let angle = second as f64 * 16.0 / 1_400.0;
    let mut at = PICKUP.north(1_400.0 * angle.sin());
    at.lon += 1_400.0 * (angle.cos() - 1.0) / 87_900.0;
    at
}

#[derive(Clone, Copy, PartialEq)]
enum Message {
    Position(i64),
    Complete,
}

/// The messages with the seconds at which they arrive. Those of one tick arrive in this order.
fn deliveries(seed: u64) -> Vec<(i64, Message)> {
    let mut all: Vec<(i64, Message)> = (4..=REPORTED_S)
        .step_by(4)
        .map(|s| (s, Message::Position(s)))
        .collect();
    all.push((RIDE_S, Message::Complete));
    if seed == 0 {
        return all;
    }
    let mut rng = ChaCha8Rng::seed_from_u64(seed);
    for _ in 0..rng.random_range(1..4) {
        let from_s = rng.random_range(20..RIDE_S);
        let dead = from_s..from_s + rng.random_range(20..280);
        for (at_s, _) in all.iter_mut().filter(|(at_s, _)| dead.contains(at_s)) {
            *at_s = dead.end;
        }
    }
    for (at_s, message) in all.clone() {
        if rng.random_bool(if message == Message::Complete {
            0.5
        } else {
            0.05
        }) {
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
    started_at: Timestamp,
    clock_error: TimeDelta,
    waiting: Vec<(i64, Message)>,
    charge_minor: i64,
}

impl Car {
    async fn start(city: &City, seed: u64) -> Self {
        let (token, _) = city.api.sign_in("driver").await;
        let hailed = json!({"city": "sf", "position": PICKUP.json()});
        let trip = city
            .api
            .post(&token, "/v1/driver/street-rides", &hailed)
            .await
            .ok();
        let clock_error = TimeDelta::seconds([0, 0, -240, 3_600][seed as usize % 4]);
        // The least delayed of these tells the error of the clock.
        for _ in 0..3 {
            send_pings(
                city,
                &token,
                &[ping(PICKUP, city.clock().now() + clock_error, "on_trip")],
            )
            .await;
        }
        Self {
            token,
            trip: trip["id"].as_str().unwrap().to_owned(),
            started_at: trip["started_at"].as_str().unwrap().parse().unwrap(),
            clock_error,
            waiting: deliveries(seed),
            charge_minor: 0,
        }
    }

    fn phone_time(&self, second: i64) -> Timestamp {
        self.started_at + TimeDelta::seconds(second) + self.clock_error
    }

    async fn deliver(&mut self, city: &City) {
        let now_s = (city.clock().now() - self.started_at).num_seconds();
        let due: Vec<_> = self
            .waiting
            .extract_if(.., |(at_s, _)| *at_s <= now_s)
            .collect();
        for (_, message) in due {
            if let Message::Position(second) = message {
                send_pings(
                    city,
                    &self.token,
                    &[ping(place(second), self.phone_time(second), "on_trip")],
                )
                .await;
                continue;
            }
            let path = format!("/v1/trips/{}/complete", self.trip);
            let step = json!({"position": place(RIDE_S).json(), "recorded_at_ms": self.phone_time(RIDE_S).timestamp_millis()});
            let completed = city
                .api
                .post_with_key(&self.token, &path, &self.trip, &step)
                .await
                .ok();
            self.charge_minor = completed["charge"]["amount_minor"].as_i64().unwrap();
        }
    }
}

pub async fn change_no_price_without_an_alert(city: Arc<City>) {
    let mut cars = Vec::new();
    for seed in 0..SEEDS {
        cars.push(Car::start(&city, seed).await);
    }
    let begun = city.clock().now();
    for second in (0..=DELIVERED_S).step_by(TICK_S) {
        city.advance_clock_to(begun + TimeDelta::seconds(second))
            .await;
        join_all(cars.iter_mut().map(|car| car.deliver(&city))).await;
    }
    let right_minor = cars[0].charge_minor;
    let (operator, _) = city.api.sign_in("operator").await;
    for (seed, car) in cars.iter().enumerate() {
        send_pings(
            &city,
            &car.token,
            &[ping(
                place(REPORTED_S),
                city.clock().now() + car.clock_error,
                "offline",
            )],
        )
        .await;
        if (car.charge_minor - right_minor).abs() * 100 <= right_minor * 3 {
            continue;
        }
        let what = format!(
            "seed {seed} costs {} instead of {right_minor}",
            car.charge_minor
        );
        assert_ne!(seed % 3, 2, "{what}, although its messages came in order");
        eventually(&format!("the office is told that {what}"), || async {
            let listed = city.api.get(&operator, "/v1/operator/alerts").await.ok();
            let is_it = |alert: &Value| {
                alert["trip"] == car.trip.as_str() && alert["kind"] == "DISTANCE_ESTIMATED"
            };
            listed["alerts"].as_array()?.iter().any(is_it).then_some(())
        })
        .await;
    }
}
