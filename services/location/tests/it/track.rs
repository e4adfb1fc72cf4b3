//! The track of a driver's trip through the real service.

use std::time::Duration;

use hexcab_proto::location::v1::{
    DriverStatus, GetDriverTrackRequest, ListTrackPositionsRequest, Ping,
};

use crate::service::{CENTRE, Service, driver, refusal};

/// Reports a ping of driver 1 north of the centre, eight seconds after the previous one.
async fn drive(service: &mut Service, north_e7: i32, status: DriverStatus) {
    service.manual_clock.advance(Duration::from_secs(8));
    let ping = Ping {
        lat_e7: CENTRE.lat_e7 + north_e7,
        status: status.into(),
        ..service.ping(1)
    };
    assert_eq!(service.report(vec![ping]).await, (1, 0, 0));
}

fn asked() -> GetDriverTrackRequest {
    GetDriverTrackRequest { driver: driver(1) }
}

#[tokio::test]
async fn the_track_of_a_trip_has_two_legs() {
    let mut service = Service::start().await;
    drive(&mut service, 0, DriverStatus::Available).await;
    let (reason, code, _) = refusal(service.client.get_driver_track(asked()).await);
    assert_eq!(
        (reason.as_str(), code),
        ("DRIVER_NOT_SEEN", tonic::Code::NotFound)
    );
    for (north_e7, status) in [
        (0, DriverStatus::EnRoute),
        (10_000, DriverStatus::EnRoute),
        (20_000, DriverStatus::OnTrip),
        (30_000, DriverStatus::OnTrip),
        (40_000, DriverStatus::OnTrip),
        (90_000, DriverStatus::Available),
    ] {
        drive(&mut service, north_e7, status).await;
    }
    let track = service
        .client
        .get_driver_track(asked())
        .await
        .unwrap()
        .into_inner();
    assert_eq!(track.driver, driver(1));
    let legs: Vec<(i32, f64, Vec<i32>)> = track
        .legs
        .iter()
        .map(|leg| {
            let line = leg
                .line
                .iter()
                .map(|point| (point.lat_e7 - CENTRE.lat_e7 + 500) / 1_000);
            (
                leg.status,
                (leg.distance_m / 10.0).round() * 10.0,
                line.collect(),
            )
        })
        .collect();
    assert_eq!(
        legs,
        [
            (DriverStatus::EnRoute.into(), 110.0, vec![0, 10]),
            (DriverStatus::OnTrip.into(), 330.0, vec![10, 40]),
        ]
    );
    let seconds = |time: Option<prost_types::Timestamp>| time.unwrap().seconds;
    let leg = track.legs[1].clone();
    assert_eq!(seconds(leg.end_time) - seconds(leg.start_time), 16);
}

#[tokio::test]
async fn the_track_of_a_silent_driver_is_not_returned() {
    let mut service = Service::start().await;
    drive(&mut service, 0, DriverStatus::OnTrip).await;
    service.manual_clock.advance(Duration::from_secs(181));
    let (reason, ..) = refusal(service.client.get_driver_track(asked()).await);
    assert_eq!(reason, "DRIVER_NOT_SEEN");
    let listed = ListTrackPositionsRequest {
        driver: driver(1),
        ..ListTrackPositionsRequest::default()
    };
    let listed = service.client.list_track_positions(listed).await.unwrap();
    assert_eq!(listed.into_inner().positions.len(), 1, "the ride goes on");
}
