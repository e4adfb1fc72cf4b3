//! Several replicas of the trip service on one database. Each has its own cache; all use the same
//! clock.

use std::sync::{Arc, Mutex};

use hexcab_bus::BusConfig;
use hexcab_chassis::{
    Clock, ManualClock, Tasks,
    client::{self, Channel},
    token::{Signer, generate_keys},
};
use hexcab_pg::Pg;
use hexcab_proto::trip::v1::{self as proto, trip_service_client::TripServiceClient};
use hexcab_testkit::{Broker, TestDb};
use hexcab_trip::{
    app,
    config::Config,
    domain::{Canceller, Command, RiderReason},
};
use hexcab_types::{DecisionId, QUOTE_TOKEN_TYPE, Timestamp};
use tonic::Status;

use crate::{
    api::id,
    fixture::{client_with_long_timeout, config_with_long_timeouts, quote, rider, start},
};

pub struct Replicas {
    pub clients: Vec<TripServiceClient<Channel>>,
    pub pg: Pg,
    pub clock: CityClock,
    pricing: Signer,
    _broker: Broker,
    tasks: Tasks,
}

impl Replicas {
    pub async fn start(count: usize) -> Self {
        hexcab_testkit::telemetry();
        let db = TestDb::create("trip_replicas").await;
        let broker = Broker::start();
        for topic in hexcab_bus::topic::ALL {
            broker.create_topic(topic, 1);
        }
        let (private, public) = generate_keys().unwrap();
        let mut config = Config {
            kafka: BusConfig::for_tests(broker.brokers()).with_changing_members(),
            postgres: config_with_long_timeouts(&db),
            quote_public_key: public,
            ..Config::default()
        };
        // Otherwise slow calls lower the server's limit to about the number of clients.
        config.server.expected_ms = client_with_long_timeout().timeout_ms;
        let (clock, manual_clock) = Clock::manual(start());
        let tasks = Tasks::new();
        let mut clients = Vec::new();
        for _ in 0..count {
            let app = app::build(config.clone(), clock.clone()).await.unwrap();
            let address = format!("http://{}", app.addr());
            let channel = client::channel(&address, &client_with_long_timeout()).unwrap();
            clients.push(TripServiceClient::new(channel));
            tasks.spawn("app", app.run(tasks.shutdown().cancelled_owned()));
        }
        Self {
            clients,
            pg: db.connect().await,
            clock: CityClock {
                manual_clock: Arc::new(manual_clock),
                read: Arc::new(Mutex::new(vec![start()])),
            },
            pricing: Signer::from_pem(&private).unwrap(),
            _broker: broker,
            tasks,
        }
    }

    pub async fn create(&self, n: u128) -> proto::Trip {
        let request = proto::CreateTripRequest {
            request_id: id(),
            rider: rider(n).name(),
            quote_token: self
                .pricing
                .sign(QUOTE_TOKEN_TYPE, &quote(rider(n)))
                .unwrap(),
            ..proto::CreateTripRequest::default()
        };
        let mut client = self.clients[n as usize % self.clients.len()].clone();
        let made = client.create_trip(request).await.unwrap();
        made.into_inner().trip.unwrap()
    }

    pub async fn stop(self) {
        self.tasks.stop(std::time::Duration::from_secs(10)).await;
    }
}

/// The clock of all replicas, and every time that it has shown.
#[derive(Clone)]
pub struct CityClock {
    manual_clock: Arc<ManualClock>,
    read: Arc<Mutex<Vec<Timestamp>>>,
}

impl CityClock {
    pub fn advance(&self, by: std::time::Duration) {
        let mut read = self.read.lock().unwrap();
        // Record the time before the clock shows it, so that every time that a replica reads is in
        // the list.
        let next = *read.last().unwrap() + by;
        read.push(next);
        self.manual_clock.advance(by);
    }

    pub fn ticks(&self) -> usize {
        self.read.lock().unwrap().len()
    }

    pub fn since(&self, tick: usize) -> Vec<Timestamp> {
        self.read.lock().unwrap()[tick - 1..].to_vec()
    }
}

/// Sends a command with this request id.
#[expect(
    clippy::wildcard_enum_match_arm,
    reason = "not every command has an RPC, and the test fails if a request is missing"
)]
pub async fn send(
    client: &mut TripServiceClient<Channel>,
    name: &str,
    request_id: &str,
    command: &Command,
) -> Result<proto::Trip, Status> {
    let name = name.to_owned();
    let request_id = request_id.to_owned();
    macro_rules! call {
        ($method:ident, $request:ident { $($field:ident: $value:expr),* $(,)? }) => {
            client
                .$method(proto::$request { name, request_id, $($field: $value),* })
                .await
                .map(|answer| answer.into_inner().trip)
        };
    }
    let answer = match command.clone() {
        Command::Offer(to) => call!(
            offer_trip,
            OfferTripRequest {
                driver: to.driver.name(),
                version: to.version.unwrap_or(0),
                decision: to.decision.map(DecisionId::name).unwrap_or_default(),
                pickup_eta_s: to.pickup_eta_s,
                pickup_distance_m: to.pickup_distance_m,
            }
        ),
        Command::Accept(offer) => call!(
            accept_offer,
            AcceptOfferRequest {
                driver: offer.driver.name(),
                epoch: offer.offer_number,
            }
        ),
        Command::Decline(offer) => call!(
            decline_offer,
            DeclineOfferRequest {
                driver: offer.driver.name(),
                epoch: offer.offer_number,
            }
        ),
        Command::Arrive {
            driver,
            position,
            accuracy_m,
        } => call!(
            arrive_trip,
            ArriveTripRequest {
                driver: driver.name(),
                position: Some(position.into()),
                accuracy_m: accuracy_m,
                tap_time: None,
            }
        ),
        Command::Start { driver, code } => call!(
            start_trip,
            StartTripRequest {
                evidence: None,
                driver: driver.name(),
                start_code: code.unwrap().as_str().to_owned(),
                tap_time: None,
            }
        ),
        Command::Complete { driver, .. } => call!(
            complete_trip,
            CompleteTripRequest {
                is_unpaid: false,
                evidence: None,
                driver: driver.name(),
                position: None,
                metered: None,
                extras: Vec::new(),
                paid_with: 0,
                metered_tax_bp: None,
                tap_time: None,
            }
        ),
        Command::NoShow { driver } => call!(
            report_no_show,
            ReportNoShowRequest {
                evidence: None,
                driver: driver.name(),
            }
        ),
        Command::Release { driver } => call!(
            release_trip,
            ReleaseTripRequest {
                driver: driver.name(),
            }
        ),
        Command::Reassign { operator, note } => call!(
            reassign_trip,
            ReassignTripRequest {
                operator: operator.name(),
                note: note,
            }
        ),
        Command::ForceComplete { operator, note, .. } => call!(
            force_complete_trip,
            ForceCompleteTripRequest {
                evidence: None,
                operator: operator.name(),
                note: note,
                metered: None,
                extras: Vec::new(),
            }
        ),
        Command::ForceEnd { operator, note } => call!(
            force_end_trip,
            ForceEndTripRequest {
                operator: operator.name(),
                note: note,
            }
        ),
        Command::Cancel(Canceller::Rider {
            rider,
            reason: RiderReason::ChangedMind,
        }) => {
            call!(
                cancel_trip,
                CancelTripRequest {
                    evidence: None,
                    reason: proto::CancelReason::ChangedMind.into(),
                    by: Some(proto::cancel_trip_request::By::Rider(rider.name())),
                }
            )
        }
        other => panic!("add the request for {other:?} to this function"),
    };
    answer.map(Option::unwrap)
}
