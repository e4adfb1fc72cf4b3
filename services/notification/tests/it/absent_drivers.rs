//! A driver who has accepted a trip and stands: who is asked, who loses the trip, and who is told
//! about a pause.

use std::{sync::Arc, time::Duration};

use hexcab_chassis::Tasks;
use hexcab_proto::{
    common::v1::TrackPosition,
    convert::to_timestamp,
    location::v1::NearbyDriver,
    notification::v1::{
        AlertKind, MessageKind, ReportPausedDriverRequest, Sentence, WriteLineRequest,
    },
    trip::v1::{State, Trip},
};
use hexcab_testkit::eventually;
use hexcab_types::Timestamp;
use parking_lot::Mutex;

use crate::{
    alerts::{place, start},
    fake_peers::Known,
    test_service::{Ride, TestService, request_id},
};

/// A car that has stood 2 km from the pickup since its driver accepted.
struct StandingCar {
    service: TestService,
    known: Arc<Mutex<Known>>,
    ride: Ride,
    accepted_at: Timestamp,
    _peers: Tasks,
}

impl StandingCar {
    async fn start(cars_nearby: usize) -> Self {
        let peers = Tasks::new();
        let known = Arc::new(Mutex::new(Known::default()));
        let service = start(&peers, known.clone()).await;
        let ride = Ride::new();
        let accepted_at = service.clock.now();
        known.lock().rides = vec![Trip {
            state: State::EnRoute.into(),
            pickup: Some(place(0.0).into()),
            accept_time: Some(to_timestamp(accepted_at)),
            exchange_limit_time: Some(to_timestamp(accepted_at + Duration::from_secs(300))),
            epoch: 1,
            ..ride.accepted()
        }];
        known.lock().nearby = vec![NearbyDriver::default(); cars_nearby];
        Self {
            service,
            known,
            ride,
            accepted_at,
            _peers: peers,
        }
    }

    /// Lets at least this time pass, and waits until the service has looked at the trip afterwards.
    async fn stand(&self, seconds: u64) {
        self.pass(seconds);
        let listed = self.known.lock().rides_listed;
        eventually(async || {
            self.pass(15);
            // The first of these looks can have begun before, and the last has only just begun.
            (self.known.lock().rides_listed >= listed + 3).then_some(())
        })
        .await;
    }

    fn pass(&self, seconds: u64) {
        let then = self.service.clock.now() + Duration::from_secs(seconds);
        self.known.lock().track = [self.accepted_at, then]
            .map(|at| TrackPosition {
                point: Some(place(0.02).into()),
                record_time_ms: at.timestamp_millis(),
                ..TrackPosition::default()
            })
            .into();
        self.service.pass(seconds);
    }

    async fn was_asked(&self) -> bool {
        let log = self.service.list(&self.ride.driver, 0).await;
        log.messages
            .iter()
            .any(|message| message.kind() == MessageKind::DepartureCheck)
    }

    fn was_released(&self) -> bool {
        self.known.lock().released == [self.ride.trip.clone()]
    }
}

#[tokio::test]
async fn a_silent_driver_loses_the_trip_only_if_another_car_would_be_sooner() {
    let car = StandingCar::start(0).await;
    car.stand(120).await;
    assert!(car.was_asked().await);
    car.stand(120).await;
    assert!(!car.was_released());
    let alerts = car.service.open_alerts(&car.ride.driver).await;
    assert_eq!(alerts[0].kind(), AlertKind::DriverStanding);

    car.known.lock().nearby = vec![NearbyDriver::default()];
    car.stand(0).await;
    assert!(car.was_released());
}

#[tokio::test]
async fn a_failed_search_releases_nobody_and_the_office_still_gets_its_alert() {
    let car = StandingCar::start(1).await;
    car.known.lock().is_search_down = true;
    car.stand(120).await;
    car.stand(120).await;
    assert!(!car.was_released());
    let alerts = car.service.open_alerts(&car.ride.driver).await;
    assert_eq!(alerts[0].kind(), AlertKind::DriverStanding);

    car.known.lock().is_search_down = false;
    car.stand(0).await;
    assert!(car.was_released());
}

#[tokio::test]
async fn a_driver_who_answers_keeps_the_trip() {
    let car = StandingCar::start(0).await;
    car.stand(120).await;
    let answer = WriteLineRequest {
        trip: car.ride.trip.clone(),
        request_id: request_id(),
        writer: car.ride.driver.clone(),
        sentence: Sentence::Coming.into(),
        text: String::new(),
    };
    let mut conversations = car.service.conversations.clone();
    conversations.write_line(answer).await.unwrap();

    car.known.lock().nearby = vec![NearbyDriver::default()];
    car.stand(120).await;
    assert!(car.was_asked().await && !car.was_released());
}

#[tokio::test]
async fn a_driver_in_a_jam_is_not_asked() {
    let car = StandingCar::start(3).await;
    car.stand(600).await;
    assert!(!car.was_asked().await && !car.was_released());
}

#[tokio::test]
async fn a_pause_is_one_message_however_many_gateways_report_it() {
    let service = TestService::start().await;
    let report = ReportPausedDriverRequest {
        request_id: request_id(),
        driver: Ride::new().driver,
    };
    for _ in 0..2 {
        let mut messages = service.messages.clone();
        messages.report_paused_driver(report.clone()).await.unwrap();
    }
    let log = service.list(&report.driver, 0).await;
    let kinds = Vec::from_iter(log.messages.iter().map(|message| message.kind()));
    assert_eq!(kinds, [MessageKind::DriverPaused]);
}
