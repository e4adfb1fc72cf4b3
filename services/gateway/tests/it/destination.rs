//! Another destination for a trip that has a driver.

use hexcab_proto::{
    location::v1::GetDriverPositionResponse,
    trip::v1::{State, Trip},
};
use serde_json::json;
use uuid::Uuid;

use crate::harness::{Harness, PICKUP, driver, id, trip};

#[tokio::test]
async fn the_new_price_replaces_the_quote_and_includes_the_way_to_the_car() {
    let harness = Harness::open().await;
    let car = driver();
    let position = GetDriverPositionResponse {
        position: Some(PICKUP),
        ..GetDriverPositionResponse::default()
    };
    harness.peers.positions.lock().insert(car.clone(), position);
    let operator = format!("operators/{}", Uuid::new_v4());
    let body = json!({"dropoff": {"lat": 37.79, "lon": -122.39}});
    for (state, via) in [
        (State::EnRoute, "via: None"),
        (State::InProgress, "via: Some"),
    ] {
        let ride = Trip {
            driver: car.clone(),
            quote: format!("quotes/{}", Uuid::new_v4()),
            start_time: Some(hexcab_proto::convert::to_timestamp(
                hexcab_chassis::Clock::system().now(),
            )),
            ..trip(state, 4)
        };
        for (user, trips) in [
            (&ride.rider, "/v1/trips"),
            (&car, "/v1/trips"),
            (&operator, "/v1/operator/trips"),
        ] {
            harness.peers.put(&ride);
            harness.peers.forget_calls();
            let me = harness.user(user);
            let path = format!("{trips}/{}/destination", id(&ride.name));
            let quote = me.post(&format!("{path}/quote"), body.clone()).await;
            assert_eq!(quote.status, 201, "{quote:?}");
            let asked = &harness.peers.calls("create_quote")[0].body;
            for part in [ride.quote.as_str(), &ride.rider, via] {
                assert!(asked.contains(part), "{part}: {asked}");
            }

            let change = json!({"quote_token": quote.body["token"], "dropoff_place": {"name": "Ferry Building"}});
            let changed = me.post(&path, change).await;
            assert_eq!(changed.status, 200, "{changed:?}");
            assert_eq!(
                changed.body.get("start_code").is_some(),
                *user == ride.rider
            );
            let sent = &harness.peers.calls("change_destination")[0].body;
            for part in [user.as_str(), "Ferry Building"] {
                assert!(sent.contains(part), "{part}: {sent}");
            }
        }
    }

    for (state, reason) in [
        (State::Requested, "NO_DRIVER"),
        (State::Completed, "TRIP_COMPLETED"),
    ] {
        let ride = trip(state, 1);
        harness.peers.put(&ride);
        let path = format!("/v1/trips/{}/destination/quote", id(&ride.name));
        let refused = harness.user(&ride.rider).post(&path, body.clone()).await;
        refused.refused(409, reason);
    }
}

#[tokio::test]
async fn only_the_driver_lowers_the_price_of_a_car_that_is_not_seen() {
    let harness = Harness::open().await;
    let mut ride = Trip {
        driver: driver(),
        start_time: Some(prost_types::Timestamp::default()),
        ..trip(State::InProgress, 4)
    };
    ride.fare.get_or_insert_default().amount_minor = 100_000;
    harness.peers.put(&ride);
    let path = format!("/v1/trips/{}/destination", id(&ride.name));
    for (user, reason) in [(&ride.rider, Some("CAR_NOT_SEEN")), (&ride.driver, None)] {
        let me = harness.user(user);
        let quote = me
            .post(
                &format!("{path}/quote"),
                json!({"dropoff": {"lat": 37.79, "lon": -122.39}}),
            )
            .await;
        let changed = me
            .post(&path, json!({"quote_token": quote.body["token"]}))
            .await;
        assert_eq!(changed.body["reason"].as_str(), reason, "{changed:?}");
    }
}
