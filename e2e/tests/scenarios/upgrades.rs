//! A city of the last release is upgraded while it is in use: every service is replaced by that of
//! this release, and no call fails that a client repeats as the API asks. Then this release opens
//! the data, and rides continue that the older one began.

mod edited_booking;
mod installation;

use chrono::TimeDelta;
use futures::future::join_all;
use hexcab_e2e::{City, Driver, Rider, binary, old_rules};
use hexcab_proto::payment::v1::IntentState;
use serde_json::{Value, json};

use self::{edited_booking::EditedBooking, installation::LAUNCHER};
use crate::{
    DROPOFF, OfferedTrip, PICKUP, accepted_trip, backups::sign_in_again, bookings::book,
    offered_trip, restarts::Load, start_code, wait_for_payment,
};

/// What the older release leaves to this one: trips in every state, with their holds, and a payout.
struct Inheritance {
    paid: String,
    payout: String,
    booked: (Rider, String),
    searching: (Rider, String),
    offered: OfferedTrip,
    on_the_way: Ride,
    arrived: Ride,
    in_progress: Ride,
}

struct Ride {
    trip: OfferedTrip,
    code: String,
}

impl Ride {
    async fn new(city: &City) -> Self {
        let trip = accepted_trip(city).await;
        let accepted = trip.rider.wait_for_state(&trip.trip, "EN_ROUTE").await;
        let code = start_code(&accepted);
        // The app reconnects to the next city, which listens on the same ports and would show an
        // available driver on its map.
        trip.driver.set_status("en_route");
        Self { trip, code }
    }

    async fn arrive(&self) {
        self.trip.driver.arrive(&self.trip.trip, PICKUP).await.ok();
    }

    async fn start(&self) {
        let driver = &self.trip.driver;
        driver.start(&self.trip.trip, &self.code).await.ok();
        driver.set_status("on_trip");
    }

    /// The same ride with the apps of another city, which has its data.
    async fn continue_in(self, city: &City) -> Self {
        let OfferedTrip {
            rider,
            driver,
            trip,
            offer,
        } = self.trip;
        let token = sign_in_again(city, "driver", &driver.id).await;
        let driver = Driver::with_token(city, PICKUP, token, driver.id.clone());
        let trip = OfferedTrip {
            rider: continue_as(city, &rider).await,
            driver,
            trip,
            offer,
        };
        Self { trip, ..self }
    }

    async fn complete(self, city: &City) {
        let OfferedTrip { driver, trip, .. } = self.trip;
        driver.complete(&trip, DROPOFF).await.ok();
        wait_for_payment(city, &trip, IntentState::Captured).await;
        driver.go_offline(city).await;
    }
}

async fn continue_as(city: &City, rider: &Rider) -> Rider {
    Rider {
        api: city.api.clone(),
        token: sign_in_again(city, "rider", &rider.id).await,
        id: rider.id.clone(),
    }
}

fn id(body: &Value) -> String {
    body["id"].as_str().expect("an id").to_owned()
}

impl Inheritance {
    async fn new(city: &City) -> Self {
        let paid = accepted_trip(city).await;
        paid.finish(city).await;
        paid.driver.go_offline(city).await;
        let operator = city.api.sign_in("operator").await.0;
        let payout = json!({"currency": "USD"});
        let payout = city.api.post(&operator, "/v1/operator/payouts", &payout);
        let payout = id(&payout.await.ok());

        let in_progress = Ride::new(city).await;
        in_progress.arrive().await;
        in_progress.start().await;
        let arrived = Ride::new(city).await;
        arrived.arrive().await;
        let next = Rider::new(&city.api).await;
        let other = Rider::new(&city.api).await;
        let tomorrow = city.clock().now() + TimeDelta::days(1);
        let booked = id(&book(&next, tomorrow).await);
        let searching = other.request_unserved().await;
        Self {
            paid: paid.trip,
            payout,
            booked: (next, booked),
            searching: (other, searching),
            on_the_way: Ride::new(city).await,
            offered: offered_trip(city).await,
            arrived,
            in_progress,
        }
    }

    /// Ends everything in the city of this release.
    async fn finish(self, city: &City) {
        let operator = city.api.sign_in("operator").await.0;
        let path = format!("/v1/operator/trips/{}", self.paid);
        let paid = city.api.get(&operator, &path).await.ok();
        assert_eq!(paid["trip"]["state"], "COMPLETED", "{paid}");
        let path = format!("/v1/operator/payouts/{}/confirm", self.payout);
        let payout = city.api.post(&operator, &path, &json!({})).await.ok();
        assert_eq!(payout["state"], "CONFIRMED", "{payout}");
        assert_eq!(
            payout["lines"].as_array().map(Vec::len),
            Some(1),
            "{payout}"
        );

        for (rider, trip) in [self.booked, self.searching] {
            let cancelled = continue_as(city, &rider).await.cancel(&trip).await.ok();
            assert_eq!(cancelled["state"], "CANCELLED", "{cancelled}");
        }
        for in_progress in [self.in_progress, self.arrived] {
            in_progress.continue_in(city).await.complete(city).await;
        }
        let on_the_way = self.on_the_way.continue_in(city).await;
        on_the_way.arrive().await;
        on_the_way.start().await;
        on_the_way.complete(city).await;
    }
}

pub async fn with_trip_before_its_consumers_lose_nothing() {
    let before = ["location", "identity", "pricing", "trip", "gateway"];
    upgrade(&before, &["dispatch", "notification", "payment"]).await;
}

pub async fn with_trip_after_its_consumers_lose_nothing() {
    let before = ["payment", "notification", "dispatch", "gateway"];
    upgrade(&before, &["pricing", "trip", "identity", "location"]).await;
}

pub async fn of_all_services_at_once_lose_nothing() {
    upgrade(&[&hexcab_e2e::REPLICATED.join(" ")], &[]).await;
}

/// Each step names the services that are replaced together.
async fn upgrade(steps_before_edit: &[&str], steps_after_edit: &[&str]) {
    let scratch = tempfile::tempdir().unwrap();
    let [programs, data, rules] =
        ["programs", "data", "rules"].map(|folder| scratch.path().join(folder));
    old_rules(&rules);
    let rules = rules.display().to_string();
    let options = ["--no-fsync", "--city", &rules];
    let city = installation::start(&programs, &data, &options).await;
    let booking = EditedBooking::book(&city).await;
    let inheritance = Inheritance::new(&city).await;
    // A client repeats a request that was answered with 503.
    Load::new(std::slice::from_ref(&city.api), 3)
        .run_during(async {
            roll_out(&city, steps_before_edit).await;
            booking.edit().await;
            roll_out(&city, steps_after_edit).await;
            installation::upgrade(&city, "sandbox").await;
        })
        .await;
    booking.expect_effects().await;

    // This release has replaced the services, but not yet the launcher and its broker.
    let Inheritance {
        offered, arrived, ..
    } = &inheritance;
    offered
        .driver
        .accept(&offered.trip, &offered.offer)
        .await
        .ok();
    offered.finish(&city).await;
    offered.driver.set_status("offline");
    arrived.start().await;
    city.stop().await;

    let city = City::start_in(&data, &binary(LAUNCHER), &options).await;
    inheritance.finish(&city).await;
    city.verify().await;
    let (exit, output) = city.hexcab(&["reconcile"]).await;
    assert_eq!(exit, 0, "{output}");
    city.stop().await;
}

async fn roll_out(city: &City, steps: &[&str]) {
    for step in steps {
        let services = step.split(' ');
        join_all(services.map(|service| installation::upgrade(city, service))).await;
    }
}
