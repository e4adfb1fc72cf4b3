//! Runs the examples in docs/api in a shell, exactly as a reader would.
//!
//! The values of their variables come from `hexcab env`, from the responses to earlier examples
//! and, for the payment and dispatch services, from a completed ride. A new RPC needs a line in
//! [`fixture`] if its example requires something that the earlier examples did not create.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use hexcab_e2e::{
    City, eventually,
    reference::{self, CODES, Rpc},
    wait_until_no_drivers_near,
};
use serde_json::Value;
use tokio::process::Command;

use crate::{PICKUP, accepted_trip, cards::add_card, customers::bill_a_ride, sign_in::Phone};

/// grpcurl's exit code is the gRPC status code plus this number.
const EXIT_CODE_OFFSET: usize = 64;
/// The maximum number of attempts when a call is too late.
const ATTEMPTS_MAX: usize = 20;
/// The error reasons of calls that were too late: the offer has expired, or the driver's last
/// position is too old.
const TOO_LATE: [&str; 2] = ["OFFER_EXPIRED", "DRIVER_NOT_SEEN"];
/// gRPC status codes of calls that can succeed when they are repeated.
const TRANSIENT_CODES: [&str; 2] = ["UNAVAILABLE", "DEADLINE_EXCEEDED"];

/// What must exist before an example is run.
enum Fixture {
    /// Nothing in addition to what the earlier examples created.
    Nothing,
    /// A new rider and a new driver, and the results of these examples.
    After(&'static [&'static str]),
    /// A completed ride.
    CompletedRide,
    /// Another completed ride, because a ride gets only one tip.
    AppRide,
    /// The code that the example of SendCode sent.
    SentCode(&'static str),
    /// A driver who has signed in by phone.
    SignedInDriver,
}

fn is_too_late(response: &str) -> bool {
    TOO_LATE.iter().any(|reason| response.contains(reason))
}

const REQUESTED: &[&str] = &["CreateQuote", "CreateTrip"];
const OFFERED: &[&str] = &["CreateQuote", "CreateTrip", "OfferTrip"];
const ACCEPTED: &[&str] = &["CreateQuote", "CreateTrip", "OfferTrip", "AcceptOffer"];

fn fixture(path: &str) -> Fixture {
    let (service, rpc) = path.split_once('/').expect("service/rpc");
    match (service.rsplit('.').next().unwrap_or_default(), rpc) {
        (_, "BookTrips") => Fixture::After(&["CreateQuote"]),
        (
            "DispatchService"
            | "PaymentService"
            | "PaymentMethodService"
            | "DebtService"
            | "ReceiptService"
            | "RatingService"
            | "BookingService"
            | "CompensationService"
            | "CreditService"
            | "InvoiceService",
            _,
        ) => Fixture::CompletedRide,
        ("IdentityService", "SignIn") => Fixture::SentCode("+14155550100"),
        ("SignInService", "SignIn") => Fixture::SentCode("+14155550177"),
        ("RiderAppService", "WatchTrip" | "GetPayment" | "GetReceipt" | "TipTrip") => {
            Fixture::AppRide
        }
        ("DriverTripService", "ReportNoShow") => Fixture::After(ACCEPTED),
        ("LocationService", "GetDriverPosition" | "GetDriverPositions" | "GetDriverTrack") => {
            Fixture::After(&["StreamPings"])
        }
        (_, "SubmitDriver" | "SubmitProfile") => Fixture::SignedInDriver,
        (_, "CreateTrip") => Fixture::After(&["CreateQuote"]),
        // Objections are possible after the end of a trip, and links to follow it until some time
        // after.
        (
            _,
            "CreateObjection" | "CancelTrip" | "ForceEndTrip" | "AssignTrip" | "CreateFollowLink",
        ) => Fixture::After(REQUESTED),
        (_, "AcceptOffer" | "DeclineOffer") => Fixture::After(OFFERED),
        (_, "CorrectPickup" | "EditCallerTrip") => Fixture::After(REQUESTED),
        (_, "QuoteDestination") => Fixture::After(ACCEPTED),
        (_, "ReleaseTrip" | "ReassignTrip") => Fixture::After(ACCEPTED),
        // The trip in the example of DeclineOffer has no driver.
        (_, "ArriveTrip") => Fixture::After(ACCEPTED),
        _ => Fixture::Nothing,
    }
}

struct Shell<'a> {
    city: &'a City,
    env: String,
    rpcs: Vec<Rpc>,
    variables: BTreeMap<String, String>,
    trips: BTreeSet<String>,
    app_ride: BTreeMap<String, String>,
}

pub async fn examples_return_the_documented_results(city: Arc<City>) {
    let (exit, env) = city.hexcab(&["env"]).await;
    assert_eq!(exit, 0, "{env}");
    let mut shell = Shell {
        city: &city,
        env,
        rpcs: reference::rpcs().unwrap(),
        variables: BTreeMap::new(),
        trips: BTreeSet::new(),
        app_ride: complete_app_ride(&city).await,
    };
    let completed = complete_ride(&city).await;
    let paths: Vec<String> = shell.rpcs.iter().map(|rpc| rpc.path.clone()).collect();
    // A driver is compensated only after an objection. `hexcab verify` finds any other
    // compensation.
    let later = [".TripService/ReportNoShow", "/CompensateDriver"];
    // The examples of internal services use each other's variables.
    let (public, internal): (Vec<_>, Vec<_>) =
        paths.iter().partition(|path| path.contains(".gateway."));
    for path in internal.into_iter().chain(public) {
        if !later.iter().any(|rpc| path.ends_with(rpc)) {
            shell.run_example(path, &completed).await;
        }
    }
    shell
        .prepare("NoShow", &[ACCEPTED, &["ArriveTrip"]].concat())
        .await;
    city.advance_clock(city.no_show_after()).await;
    eventually(
        "the driver has waited long enough to report a no-show",
        || async {
            let (code, text) = shell.call("ReportNoShow").await;
            assert!(code == 0 || text.contains("NO_SHOW_TOO_EARLY"), "{text}");
            (code == 0).then_some(())
        },
    )
    .await;
    shell.end_trips().await;
    wait_until_no_drivers_near(&city, PICKUP).await;
}

impl Shell<'_> {
    /// Creates a new rider and a new driver, and runs these examples.
    async fn prepare(&mut self, what: &str, before: &[&str]) {
        for _ in 0..ATTEMPTS_MAX {
            match self.try_to_prepare(what, before).await {
                Ok(()) => return,
                Err(too_late) => eprintln!("{too_late}: trying again"),
            }
        }
        panic!("every attempt was too late before {what}");
    }

    /// Fails if a call is too late, which can happen on a busy machine.
    async fn try_to_prepare(&mut self, what: &str, before: &[&str]) -> Result<(), String> {
        // Riders of earlier examples who still wait would become a shortage, which rejects orders.
        if before.contains(&"CreateTrip") {
            self.end_trips().await;
        }
        for name in ["RIDER", "DRIVER"] {
            let (token, new) = self.city.api.sign_in(&name.to_lowercase()).await;
            self.variables.insert(format!("{name}_TOKEN"), token);
            self.variables.insert(name.to_owned(), new);
        }
        for rpc in before {
            let (code, text) = self.call(rpc).await;
            if is_too_late(&text) {
                return Err(format!("{rpc} before {what} was too late"));
            }
            assert_eq!(code, 0, "{rpc} before {what}: {text}");
            self.store_variables(&text);
        }
        Ok(())
    }

    /// Runs the example of an RPC, and checks that it returns the documented status code.
    async fn run_example(&mut self, path: &str, completed: &BTreeMap<String, String>) {
        let example = self.rpc(path).example.as_ref();
        let expected = example
            .unwrap_or_else(|| panic!("{path} has no example"))
            .code
            .clone();
        let mut response = None;
        for _ in 0..ATTEMPTS_MAX {
            match fixture(path) {
                Fixture::Nothing => {}
                Fixture::After(before) => self.prepare(path, before).await,
                Fixture::CompletedRide => self.variables.extend(completed.clone()),
                Fixture::AppRide => self.variables.extend(self.app_ride.clone()),
                Fixture::SentCode(phone) => {
                    let code = self.city.api.sign_in_code(phone).await;
                    self.variables.insert("CODE".to_owned(), code);
                }
                Fixture::SignedInDriver => {
                    let session = Phone::new("driver").sign_in(self.city).await;
                    let id = session["id"].as_str().expect("an id").to_owned();
                    self.variables.insert("DRIVER".to_owned(), id);
                    let token = session["access_token"]
                        .as_str()
                        .expect("a token")
                        .to_owned();
                    self.variables.insert("DRIVER_TOKEN".to_owned(), token);
                }
            }
            response = Some(self.call(path).await).filter(|(_, text)| !is_too_late(text));
            if response.is_some() {
                break;
            }
        }
        let (code, text) = response.expect("a call that is not too late");
        let code = CODES.get(code).copied().unwrap_or("not a gRPC status code");
        assert_eq!(code, expected, "{path}: {text}");
        self.store_variables(&text);
    }

    /// Returns the gRPC status code and grpcurl's output. Repeats the call while a service is
    /// unavailable, and while the ledger is being compared, which also starts automatically.
    async fn call(&self, rpc: &str) -> (usize, String) {
        let example = self.rpc(rpc).example.as_ref().expect("an example");
        eventually(rpc, || async {
            let (exit, text) = self.run(&example.command()).await;
            assert!(!text.contains("unbound variable"), "{rpc}: {text}");
            let code = match exit {
                0 => Some(0),
                exit => exit.checked_sub(EXIT_CODE_OFFSET),
            };
            let name = code.and_then(|code| CODES.get(code).copied());
            let is_transient =
                name.is_none_or(|name| name != example.code && TRANSIENT_CODES.contains(&name));
            if is_transient {
                eprintln!("{rpc}: {text}");
            }
            let is_busy = text.contains("another comparison is already running");
            code.filter(|_| !is_transient && !is_busy)
                .map(|code| (code, text))
        })
        .await
    }

    fn rpc(&self, name: &str) -> &Rpc {
        self.rpcs
            .iter()
            .find(|rpc| {
                rpc.path == name
                    || !rpc.path.contains(".gateway.") && rpc.path.ends_with(&format!("/{name}"))
            })
            .unwrap_or_else(|| panic!("no RPC {name}"))
    }

    /// Runs a command. Returns the exit code and the output.
    async fn run(&self, command: &str) -> (usize, String) {
        let known: String = self
            .variables
            .iter()
            .map(|(name, value)| format!("{name}='{value}'\n"))
            .collect();
        // An unset variable is an error.
        let script = format!("{}\n{known}set -u\n{command}", self.env);
        let output = Command::new("bash")
            .args(["-c", &script])
            .output()
            .await
            .expect("run bash");
        let exit = output
            .status
            .code()
            .and_then(|code| usize::try_from(code).ok());
        let text = [output.stdout, output.stderr].concat();
        (
            exit.expect("an exit code"),
            String::from_utf8_lossy(&text).into_owned(),
        )
    }

    /// Stores the names and tokens of a response in variables, as a reader would.
    fn store_variables(&mut self, response: &str) {
        let Ok(Value::Object(response)) = serde_json::from_str(response) else {
            return;
        };
        // BookTrips returns several trips.
        let several: Vec<Value> = response
            .get("trips")
            .and_then(Value::as_array)
            .into_iter()
            .flatten()
            .filter_map(|one| one.get("trip").cloned())
            .collect();
        for one in response.into_values().chain(several) {
            if let Some(token) = one["refreshToken"].as_str() {
                self.variables
                    .insert("REFRESH_TOKEN".to_owned(), token.to_owned());
            }
            let Some((of, id)) = one["name"].as_str().and_then(|name| name.split_once('/')) else {
                continue;
            };
            if of == "trips" {
                self.trips.insert(id.to_owned());
            }
            let known = [
                (of.trim_end_matches('s').to_uppercase(), Some(id)),
                ("QUOTE_TOKEN".to_owned(), one["token"].as_str()),
                ("START_CODE".to_owned(), one["startCode"].as_str()),
            ];
            for (name, value) in known {
                if let Some(value) = value {
                    self.variables.insert(name, value.to_owned());
                }
            }
            if let Some(epoch) = one["epoch"].as_i64() {
                self.variables.insert("EPOCH".to_owned(), epoch.to_string());
            }
        }
    }

    async fn end_trips(&mut self) {
        let trips = std::mem::take(&mut self.trips);
        for trip in trips {
            self.variables.insert("TRIP".to_owned(), trip);
            let (code, text) = self.call("ForceEndTrip").await;
            assert!(
                ["OK", "FAILED_PRECONDITION"].contains(&CODES[code]),
                "{text}"
            );
        }
    }
}

async fn complete_app_ride(city: &City) -> BTreeMap<String, String> {
    let ride = accepted_trip(city).await;
    ride.finish(city).await;
    ride.receipt_number().await;
    ride.driver.go_offline(city).await;
    [
        ("TRIP".to_owned(), ride.trip),
        ("RIDER_TOKEN".to_owned(), ride.rider.token),
    ]
    .into()
}

/// Completes a ride and its payment. Returns variables with its trip, rider and driver, a card of
/// the rider, a customer with a ride that is on no invoice, and the ID of a mismatch that does not
/// exist.
async fn complete_ride(city: &City) -> BTreeMap<String, String> {
    let ride = accepted_trip(city).await;
    ride.finish(city).await;
    let card = add_card(city, &ride.rider, "4242424242424242").await;
    let billed = bill_a_ride(city, &ride.driver).await;
    let variables = [
        ("CUSTOMER", billed.customer),
        ("CARD", card["id"].as_str().expect("an id").to_owned()),
        ("TRIP", ride.trip),
        ("RIDER", ride.rider.id),
        ("DRIVER", ride.driver.id.clone()),
        ("MISMATCH", uuid::Uuid::now_v7().to_string()),
    ];
    ride.driver.go_offline(city).await;
    variables
        .map(|(name, value)| (name.to_owned(), value))
        .into()
}
