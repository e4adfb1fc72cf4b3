//! A city of an older release is upgraded while it is in use: every service is replaced by that of
//! this release, one after the other, and no call fails that a client repeats as the API asks. Then
//! this release opens the data, and rides continue that the older one began.

use std::{fs::Permissions, os::unix::fs::PermissionsExt as _, path::Path, sync::Arc};

use chrono::TimeDelta;
use hexcab_e2e::{City, Driver, FAR_SOUTH, Rider, SERVICES, binary, old_release, old_rules};
use hexcab_proto::payment::v1::IntentState;
use serde_json::{Value, json};

use crate::{
    DROPOFF, OfferedTrip, PICKUP, accepted_trip, backups::sign_in_again, bookings::book,
    offered_trip, restarts::Load, start_code, wait_for_payment,
};

/// The launcher, which also runs the broker.
const LAUNCHER: &str = "hexcab";

fn program(service: &str) -> String {
    match service {
        "sandbox" => "hexcab-payment-sandbox".to_owned(),
        _ => format!("hexcab-{service}"),
    }
}

/// Time limits of calls. The older launcher has no option for them, and a busy machine needs more
/// than the usual seconds.
const TIME_LIMITS: [(&str, &str); 2] = [
    (
        "hexcab-gateway",
        "HEXCAB_HTTP__DEADLINE_MS=60000 HEXCAB_PEERS_TIMEOUT_MS=60000",
    ),
    (
        "hexcab-dispatch",
        "HEXCAB_TRIP_TIMEOUT_MS=60000 HEXCAB_LOCATION_TIMEOUT_MS=60000",
    ),
];

/// Puts a program into the folder from which the city runs: a copy, or a script that sets time
/// limits. A running process stays.
fn install(program: &Path, folder: &Path) {
    assert!(program.exists(), "{} is not built", program.display());
    let name = program.file_name().expect("a file");
    let new = folder.join("new");
    match TIME_LIMITS.iter().find(|(limited, _)| name == *limited) {
        Some((_, limits)) => {
            let script = format!(
                "#!/bin/sh\nexport {limits}\nexec '{}' \"$@\"\n",
                program.display()
            );
            std::fs::write(&new, script).unwrap();
            std::fs::set_permissions(&new, Permissions::from_mode(0o755)).unwrap();
        }
        None => {
            std::fs::copy(program, &new).unwrap();
        }
    }
    std::fs::rename(new, folder.join(name)).expect("replace the program");
}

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
        let searching = other.request(FAR_SOUTH, DROPOFF).await;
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

pub async fn from_an_older_release_fail_no_call(_: Arc<City>) {
    let scratch = tempfile::tempdir().unwrap();
    let [programs, data, rules] =
        ["programs", "data", "rules"].map(|folder| scratch.path().join(folder));
    std::fs::create_dir(&programs).unwrap();
    let old = old_release();
    install(&old.join(LAUNCHER), &programs);
    for service in SERVICES {
        let program = old.join(program(service));
        // Older releases have fewer services.
        if program.exists() {
            install(&program, &programs);
        }
    }
    old_rules(&rules);
    let rules = rules.display().to_string();
    let options = ["--no-fsync", "--city", &rules];
    let city = City::start_in(&data, &programs.join(LAUNCHER), &options).await;
    let inheritance = Inheritance::new(&city).await;
    let services = city.file["services"].as_object().expect("services").clone();
    // A client repeats a request that was answered with 503.
    Load::new(std::slice::from_ref(&city.api), 3)
        .run_during(async {
            // The sandbox comes last: like Stripe, it rejects the holds of an older payment.
            let mut order = SERVICES;
            order.sort_by_key(|service| *service == "sandbox");
            for service in order {
                if services.contains_key(service) {
                    install(&binary(&program(service)), &programs);
                    city.restart(service).await;
                }
            }
        })
        .await;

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
