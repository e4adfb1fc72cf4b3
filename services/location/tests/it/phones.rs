//! Pings as real phones send them: with a wrong clock, without a GPS fix, late, and from two phones
//! of one driver.

use std::time::Duration;

use hexcab_proto::{
    common::v1::LatLng,
    location::v1::{DriverStatus, GetDriverTrackRequest, ListTrackPositionsRequest, Ping},
};

use crate::service::{Service, around_centre, batch, driver, north};

/// A ping of driver 1 from a phone whose clock is off by `clock_s` seconds.
fn ping(service: &Service, at: LatLng, clock_s: i64, status: DriverStatus) -> Ping {
    Ping {
        lat_e7: at.lat_e7,
        lon_e7: at.lon_e7,
        record_time_ms: service.now_ms() + clock_s * 1_000,
        status: status.into(),
        ..service.ping(1)
    }
}

async fn position(service: &Service) -> Option<LatLng> {
    service.position(driver(1)).await.unwrap().position
}

#[tokio::test]
async fn a_driver_whose_phones_clock_is_wrong_is_found() {
    for clock_s in [-60, -240, 3_600] {
        let mut service = Service::start().await;
        for metres in [10, 20, 30] {
            service.manual_clock.advance(Duration::from_secs(4));
            let ping = ping(&service, north(metres), clock_s, DriverStatus::Available);
            assert_eq!(service.report(vec![ping]).await, (1, 0, 0), "{clock_s} s");
            let found = service.find(around_centre()).await;
            assert_eq!(found[0].position, Some(north(metres)), "{clock_s} s");
        }
    }
}

#[tokio::test]
async fn a_position_without_a_gps_fix_does_not_replace_the_last_one() {
    let mut service = Service::start().await;
    let good = ping(&service, north(10), 0, DriverStatus::EnRoute);
    service.report(vec![good]).await;
    service.manual_clock.advance(Duration::from_secs(2));
    let nowhere = LatLng::default();
    let pings = vec![
        ping(&service, north(20), 0, DriverStatus::EnRoute),
        ping(&service, nowhere, 0, DriverStatus::EnRoute),
    ];
    let answer = service.send(batch(pings)).await;
    assert_eq!(answer.accepted, 1);
    let [refused] = answer.rejected.as_slice() else {
        panic!("{answer:?}");
    };
    assert_eq!(
        (refused.index, refused.reason.as_str()),
        (1, "POSITION_MISSING")
    );
    assert_eq!(position(&service).await, Some(north(20)));
}

#[tokio::test]
async fn pings_of_a_second_phone_are_refused_during_a_trip() {
    let mut service = Service::start().await;
    let at_home = north(8_000);
    for (metres, status) in [
        (10, DriverStatus::EnRoute),
        (300, DriverStatus::OnTrip),
        (600, DriverStatus::OnTrip),
    ] {
        service.manual_clock.advance(Duration::from_secs(4));
        let driving = ping(&service, north(metres), 0, status);
        assert_eq!(service.report(vec![driving]).await, (1, 0, 0));
        service.manual_clock.advance(Duration::from_secs(2));
        let lying = ping(&service, at_home, 0, DriverStatus::Available);
        assert_eq!(
            service.report(vec![lying]).await,
            (0, 0, 1),
            "the phone at home is refused"
        );
        assert_eq!(position(&service).await, Some(north(metres)));
    }
    // The phone on the trip reports the end of the trip, which counts.
    let free = ping(&service, north(650), 0, DriverStatus::Available);
    service.manual_clock.advance(Duration::from_secs(2));
    assert_eq!(service.report(vec![free]).await, (1, 0, 0));
    assert_eq!(position(&service).await, Some(north(650)));
}

#[tokio::test]
async fn a_phone_that_has_ended_its_ride_in_a_dead_spot_is_no_second_phone() {
    let mut service = Service::start().await;
    let before = ping(&service, north(0), 0, DriverStatus::OnTrip);
    service.report(vec![before]).await;
    service.manual_clock.advance(Duration::from_secs(120));
    let stored = ping(&service, north(1_200), -60, DriverStatus::OnTrip);
    service.report(vec![stored]).await;
    service.manual_clock.advance(Duration::from_secs(1));
    let free = ping(&service, north(2_400), 0, DriverStatus::Available);
    assert_eq!(service.report(vec![free]).await, (1, 0, 0));
}

#[tokio::test]
async fn positions_sent_after_a_tunnel_are_part_of_the_track() {
    let mut service = Service::start().await;
    let before = ping(&service, north(0), 0, DriverStatus::EnRoute);
    service.report(vec![before]).await;
    service.manual_clock.advance(Duration::from_secs(45));
    // The newest position comes first, followed by those that the phone had stored.
    let sent = [(0, 0), (-30, 150), (-20, 300), (-10, 150)];
    let pings = sent.map(|(recorded_s, metres)| {
        ping(&service, north(metres), recorded_s, DriverStatus::EnRoute)
    });
    assert_eq!(service.report(pings.to_vec()).await, (1, 3, 0));
    assert_eq!(position(&service).await, Some(north(0)));
    let asked = GetDriverTrackRequest { driver: driver(1) };
    let track = service.client.get_driver_track(asked).await.unwrap();
    let distance_m = track.into_inner().legs[0].distance_m;
    assert!((570.0..630.0).contains(&distance_m), "{distance_m}");
}

#[tokio::test]
async fn a_position_is_doubtful_after_a_jump_or_with_the_accuracy_of_a_radio_mast() {
    let mut service = Service::start().await;
    for (metres, accuracy_m, is_doubtful) in [
        (0, 5, false),
        (40, 200, false),
        (3_000, 5, true),
        (80, 5, false),
        (120, 5_000, true),
    ] {
        service.manual_clock.advance(Duration::from_secs(4));
        let sent = Ping {
            accuracy_m,
            ..ping(&service, north(metres), 0, DriverStatus::Available)
        };
        service.report(vec![sent]).await;
        let near = service.find(around_centre()).await.remove(0);
        assert_eq!(
            near.doubtful, is_doubtful,
            "{metres} m within {accuracy_m} m"
        );
        assert!(near.heading_deg < 360);
    }
}

#[tokio::test]
async fn a_faked_position_is_rejected_and_kept_as_evidence() {
    let mut service = Service::start().await;
    let faked = Ping {
        is_mock: true,
        ..ping(&service, north(0), 0, DriverStatus::EnRoute)
    };
    assert_eq!(service.report(vec![faked]).await, (0, 0, 1));
    let unknown = service.position(driver(1)).await.unwrap_err();
    assert_eq!(unknown.code(), tonic::Code::NotFound);
    let asked = ListTrackPositionsRequest {
        driver: driver(1),
        ..ListTrackPositionsRequest::default()
    };
    let listed = service.client.list_track_positions(asked).await.unwrap();
    assert!(listed.into_inner().positions[0].is_mock);
}
