//! The complete service over gRPC: every RPC twice, and every error with its reason code.

use chrono::TimeDelta;
use hexcab_bus::BusConfig;
use hexcab_chassis::{
    Clock, ClockConfig, ManualClock, Tasks,
    client::{self, Channel},
    status,
    token::{Signer, generate_keys},
};
use hexcab_proto::{
    common::v1::LatLng,
    trip::v1::{self as proto, State, trip_service_client::TripServiceClient},
};
use hexcab_telemetry::metrics::{self, KeyValue};
use hexcab_testkit::{Broker, eventually};
use hexcab_trip::{app, config::Config};
use hexcab_types::QUOTE_TOKEN_TYPE;
use tonic::{Code, Status};
use uuid::Uuid;

use crate::fixture::*;

mod errors;

/// A trip service with its own database and broker.
pub struct Service {
    pub client: TripServiceClient<Channel>,
    pub manual_clock: ManualClock,
    pub broker: Broker,
    pub pricing: Signer,
    tasks: Tasks,
}

impl Service {
    pub async fn start() -> Self {
        Self::with_clock(|manual| manual).await
    }

    /// `choose` gets the manual clock, and returns the one that the service uses.
    async fn with_clock(choose: impl FnOnce(Clock) -> Clock) -> Self {
        hexcab_testkit::telemetry();
        let db = migrated_database().await;
        let broker = Broker::for_consumers();
        for topic in hexcab_bus::topic::ALL {
            broker.create_topic(topic, 1);
        }
        let (private, public) = generate_keys().unwrap();
        let config = Config {
            kafka: BusConfig::for_tests(broker.brokers()),
            postgres: config_with_long_timeouts(&db),
            quote_public_key: public,
            ..Config::default()
        };
        let (clock, manual_clock) = Clock::manual(start());
        let app = app::build(config, choose(clock)).await.unwrap();
        let channel = client::channel(
            &format!("http://{}", app.addr()),
            &client_with_long_timeout(),
        )
        .unwrap();
        let tasks = Tasks::new();
        tasks.spawn("app", app.run(tasks.shutdown().cancelled_owned()));
        Self {
            client: TripServiceClient::new(channel),
            manual_clock,
            broker,
            pricing: Signer::from_pem(&private).unwrap(),
            tasks,
        }
    }

    pub async fn stop(self) {
        self.tasks.stop(std::time::Duration::from_secs(10)).await;
    }

    pub fn request(&self, n: u128) -> proto::CreateTripRequest {
        proto::CreateTripRequest {
            request_id: id(),
            rider: rider(n).name(),
            quote_token: self
                .pricing
                .sign(QUOTE_TOKEN_TYPE, &quote(rider(n)))
                .unwrap(),
            ..proto::CreateTripRequest::default()
        }
    }

    pub async fn create(&mut self, n: u128) -> proto::Trip {
        self.create_from(self.request(n)).await
    }

    pub async fn create_from(&mut self, request: proto::CreateTripRequest) -> proto::Trip {
        let response = self.client.create_trip(request).await.unwrap();
        response.into_inner().trip.unwrap()
    }

    pub async fn get(&self, name: &str) -> proto::Trip {
        let request = proto::GetTripRequest {
            name: name.to_owned(),
        };
        let response = self.client.clone().get_trip(request).await.unwrap();
        response.into_inner().trip.unwrap()
    }

    pub async fn offer(&mut self, name: &str, n: u128) -> proto::Trip {
        self.client
            .offer_trip(offer_request(name, n))
            .await
            .unwrap()
            .into_inner()
            .trip
            .unwrap()
    }
}

pub fn id() -> String {
    Uuid::new_v4().to_string()
}

pub fn offer_request(name: &str, n: u128) -> proto::OfferTripRequest {
    proto::OfferTripRequest {
        name: name.to_owned(),
        request_id: id(),
        driver: driver(n).name(),
        version: 0,
        decision: format!("decisions/{}", Uuid::new_v4()),
        pickup_eta_s: 240,
        pickup_distance_m: 900,
    }
}

pub fn accept_request(name: &str, n: u128, epoch: i32) -> proto::AcceptOfferRequest {
    proto::AcceptOfferRequest {
        name: name.to_owned(),
        request_id: id(),
        driver: driver(n).name(),
        epoch,
    }
}

pub fn no_show_request(name: &str, n: u128) -> proto::ReportNoShowRequest {
    proto::ReportNoShowRequest {
        name: name.to_owned(),
        request_id: id(),
        driver: driver(n).name(),
        evidence: None,
    }
}

pub fn arrive_request(name: &str, n: u128, position: Option<LatLng>) -> proto::ArriveTripRequest {
    proto::ArriveTripRequest {
        name: name.to_owned(),
        request_id: id(),
        driver: driver(n).name(),
        position,
        ..Default::default()
    }
}

pub fn start_request(name: &str, n: u128, start_code: String) -> proto::StartTripRequest {
    proto::StartTripRequest {
        name: name.to_owned(),
        request_id: id(),
        driver: driver(n).name(),
        start_code,
        ..Default::default()
    }
}

pub fn complete_request(name: &str, n: u128) -> proto::CompleteTripRequest {
    proto::CompleteTripRequest {
        name: name.to_owned(),
        request_id: id(),
        driver: driver(n).name(),
        ..Default::default()
    }
}

/// Rider n has changed their mind.
pub fn cancel_request(name: &str, n: u128) -> proto::CancelTripRequest {
    proto::CancelTripRequest {
        name: name.to_owned(),
        request_id: id(),
        reason: proto::CancelReason::ChangedMind.into(),
        by: Some(proto::cancel_trip_request::By::Rider(rider(n).name())),
        evidence: None,
    }
}

pub fn at_pickup() -> Option<LatLng> {
    Some(pickup().into())
}

/// Sends a request twice with the same request id, and checks that both answers are equal.
macro_rules! twice {
    ($service:ident, $method:ident, $request:expr, $state:ident) => {{
        let request = $request;
        let first = $service
            .client
            .$method(request.clone())
            .await
            .unwrap()
            .into_inner();
        let second = $service
            .client
            .$method(request.clone())
            .await
            .unwrap()
            .into_inner();
        assert_eq!(first, second);
        let trip = first.trip.unwrap();
        assert_eq!(trip.state(), proto::State::$state);
        trip
    }};
}
pub(crate) use twice;

#[tokio::test(flavor = "multi_thread")]
async fn repeated_requests_do_not_change_a_ride() {
    let measured = metrics::in_memory();
    let waits = || {
        let city = [KeyValue::new("hexcab.city", "sf")];
        let city_value = |name| measured.value(name, &city);
        (
            city_value("hexcab.trip.match.duration"),
            city_value("hexcab.trip.pickup.duration"),
        )
    };
    let before = waits();
    let mut service = Service::start().await;
    let trip = twice!(service, create_trip, service.request(1), Requested);
    let name = trip.name.clone();
    assert_eq!((trip.version, trip.epoch), (1, 0));
    assert_eq!(trip.start_code.len(), 4);

    twice!(service, offer_trip, offer_request(&name, 1), Offered);
    let decline = proto::DeclineOfferRequest {
        name: name.clone(),
        request_id: id(),
        driver: driver(1).name(),
        epoch: 1,
    };
    let declined = twice!(service, decline_offer, decline, Requested);
    assert_eq!(declined.excluded_drivers, [driver(1).name()]);

    let offered = twice!(service, offer_trip, offer_request(&name, 2), Offered);
    let offer = offered.offer.unwrap();
    assert_eq!(
        (offer.driver, offer.epoch, offer.pickup_eta_s),
        (driver(2).name(), 2, 240)
    );
    let accept = accept_request(&name, 2, 2);
    twice!(service, accept_offer, accept, EnRoute);
    let release = proto::ReleaseTripRequest {
        name: name.clone(),
        request_id: id(),
        driver: driver(2).name(),
    };
    twice!(service, release_trip, release, Requested);

    twice!(service, offer_trip, offer_request(&name, 3), Offered);
    let accept = accept_request(&name, 3, 3);
    twice!(service, accept_offer, accept, EnRoute);
    let arrive = arrive_request(&name, 3, at_pickup());
    twice!(service, arrive_trip, arrive, Arrived);
    let start = start_request(&name, 3, trip.start_code);
    twice!(service, start_trip, start, InProgress);
    let complete = complete_request(&name, 3);
    let done = twice!(service, complete_trip, complete, Completed);
    assert_eq!(done.charge, done.fare);
    // Two drivers accepted and one arrived. Other tests add to the same metrics.
    let after = waits();
    assert!(after.0 >= before.0 + 2.0 && after.1 >= before.1 + 1.0);

    assert_eq!(service.get(&name).await, done);
    let events = service
        .client
        .list_trip_events(proto::ListTripEventsRequest { name })
        .await
        .unwrap()
        .into_inner()
        .events;
    assert_eq!(
        events.iter().map(|event| event.version).collect::<Vec<_>>(),
        (1..=11).collect::<Vec<_>>()
    );
    assert_eq!(events.last().unwrap().after, Some(done));
    service.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_rider_and_an_operator_can_cancel_a_trip() {
    let mut service = Service::start().await;
    let one = service.create(1).await.name;
    let two = service.create(2).await.name;
    let cancel = cancel_request(&one, 1);
    let cancelled = twice!(service, cancel_trip, cancel, Cancelled)
        .cancellation
        .unwrap();
    assert_eq!(
        (cancelled.by(), cancelled.reason()),
        (proto::CancelledBy::Rider, proto::CancelReason::ChangedMind)
    );
    let end = proto::ForceEndTripRequest {
        name: two,
        request_id: id(),
        operator: operator().name(),
        note: "crash".into(),
    };
    let ended = twice!(service, force_end_trip, end, Cancelled)
        .cancellation
        .unwrap();
    assert_eq!(
        (ended.by(), ended.note.as_str()),
        (proto::CancelledBy::Operator, "crash")
    );
    service.stop().await;
}

pub fn code_and_reason(result: Result<impl std::fmt::Debug, Status>) -> (Code, String) {
    let status = result.expect_err("an error");
    let reason = status::reason(&status).unwrap_or_else(|| panic!("no ErrorInfo: {status:?}"));
    (status.code(), reason)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_page_starts_after_the_previous_one() {
    let mut service = Service::start().await;
    for n in 1..=5 {
        service.create(n).await;
    }
    let mut seen = Vec::new();
    let mut page_token = String::new();
    loop {
        let request = proto::ListTripsRequest {
            city: "sf".into(),
            page_size: 2,
            page_token,
            ..Default::default()
        };
        let page = service
            .client
            .list_trips(request)
            .await
            .unwrap()
            .into_inner();
        seen.extend(page.trips.into_iter().map(|trip| trip.name));
        page_token = page.next_page_token;
        if page_token.is_empty() {
            break;
        }
    }
    seen.sort();
    seen.dedup();
    assert_eq!(seen.len(), 5);
    service.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_running_service_executes_deadlines() {
    let mut service = Service::start().await;
    let name = service.create(1).await.name;
    service.offer(&name, 1).await;
    service
        .manual_clock
        .advance(std::time::Duration::from_secs(17));
    let trip = eventually(|| async {
        let trip = service.get(&name).await;
        (trip.state() == State::Requested).then_some(trip)
    })
    .await;
    assert_eq!(trip.excluded_drivers, [driver(1).name()]);
    service.stop().await;
}

#[tokio::test]
async fn a_replica_whose_clock_is_ahead_decides_by_the_clock_of_the_database() {
    // The city is slow, so that the quote does not expire on a slow machine.
    let config = Config {
        clock: ClockConfig::starting_now(start(), 0.1).unwrap(),
        ..Config::default()
    };
    let (_, clock) = (app::SERVICE.common)(&config);
    let tomorrow = async { anyhow::Ok(Clock::system().now() + TimeDelta::days(1)) };
    clock.synchronize(tomorrow).await.unwrap();
    assert!(clock.now() > quote(rider(1)).expires_at);

    let mut service = Service::with_clock(|_| clock).await;
    assert_eq!(service.create(1).await.state(), State::Requested);
    service.stop().await;
}
