//! A complete ride.

use std::{sync::Arc, time::Duration};

use hexcab_chassis::client::{ClientConfig, channel};
use hexcab_client::wire::{AppMessage, Command, Ping, Status};
use hexcab_e2e::{Api, City, Rider, TEST_TIMEOUT, eventually, new_key, wait_until_no_drivers_near};
use hexcab_proto::{
    gateway::v1::{
        driver_app_service_client::DriverAppServiceClient,
        open_session_response::Message as DriverMessage,
    },
    payment::v1::IntentState,
};
use serde_json::Value;
use tokio::time::MissedTickBehavior;
use tonic::Request;

use crate::{
    DROPOFF, OfferedTrip, PICKUP, offered_trip, start_code, wait_for_payment,
    websocket::next_message,
};

/// The time between two pings, in city time.
const PING_INTERVAL: Duration = Duration::from_secs(4);

pub async fn is_completed_and_paid(city: Arc<City>) {
    let OfferedTrip {
        rider,
        driver,
        trip,
        offer,
    } = offered_trip(&city).await;
    let pay = offer["driver_pay"]["amount_minor"].as_i64();
    assert!(pay.is_some_and(|pay| pay > 0), "{offer}");

    let accepted = driver.accept(&trip, &offer).await.ok();
    assert_eq!(accepted["state"], "EN_ROUTE");
    assert!(
        accepted["start_code"].is_null(),
        "the code is shown only to the rider"
    );
    let accepted = rider.wait_for_state(&trip, "EN_ROUTE").await;
    assert_eq!(accepted["driver"], driver.id.as_str());
    let code = start_code(&accepted);

    driver.arrive(&trip, PICKUP).await.ok();
    driver
        .start(&trip, different_code(&code))
        .await
        .expect_error(409, "WRONG_START_CODE");
    driver.start(&trip, &code).await.ok();
    driver.complete(&trip, DROPOFF).await.ok();
    let completed = rider.wait_for_state(&trip, "COMPLETED").await;
    assert_eq!(completed["charge"], completed["fare"]);

    let intent = wait_for_payment(&city, &trip, IntentState::Captured).await;
    assert_eq!(
        completed["fare"]["amount_minor"],
        intent.captured.unwrap().amount_minor
    );
    check_messages(&rider.api, &rider.token, &RIDER_MESSAGES).await;
    check_messages(&rider.api, &driver.token, &DRIVER_MESSAGES).await;
    driver.go_offline(&city).await;
}

/// The messages of a ride without surprises.
pub const RIDER_MESSAGES: [&str; 5] = [
    "DRIVER_FOUND",
    "DRIVER_ARRIVED",
    "RIDE_STARTED",
    "RIDE_COMPLETED",
    "RECEIPT_ISSUED",
];
const DRIVER_MESSAGES: [&str; 2] = ["OFFER_MADE", "RIDE_COMPLETED"];

/// Waits until a user has these messages, and checks that they have no others.
pub async fn check_messages(api: &Api, token: &str, expected: &[&str]) {
    let kinds = eventually("all messages of the ride are there", || async {
        let page = api.get(token, "/v1/messages").await.ok();
        let kind = |message: &Value| message["kind"].as_str().map(str::to_owned);
        let mut kinds: Vec<String> = page["messages"]
            .as_array()?
            .iter()
            .filter_map(kind)
            .collect();
        // On a busy machine, the first offer can expire before the driver has answered.
        kinds.dedup();
        (kinds.len() >= expected.len()).then_some(kinds)
    })
    .await;
    assert_eq!(kinds, expected);
}

fn different_code(code: &str) -> &'static str {
    if code == "0000" { "1111" } else { "0000" }
}

/// The driver's app uses only gRPC, and the rider follows the trip only over the WebSocket.
pub async fn works_for_a_grpc_driver_and_a_websocket_rider(city: Arc<City>) {
    let (token, driver) = city.api.sign_in("driver").await;
    let config = ClientConfig {
        timeout_ms: 0,
        ..ClientConfig::default()
    };
    let gateway = city.file["gateway_grpc"].as_str().unwrap();
    let mut client = DriverAppServiceClient::new(channel(gateway, &config).unwrap());
    let (outgoing, queue) = tokio::sync::mpsc::channel(16);
    let mut request = Request::new(tokio_stream::wrappers::ReceiverStream::new(queue));
    request
        .metadata_mut()
        .insert("authorization", format!("Bearer {token}").parse().unwrap());
    let outgoing = &outgoing;
    let send = |message: AppMessage| async move {
        outgoing
            .send(message.into())
            .await
            .expect("the session is open")
    };
    let ping = |status| {
        send(AppMessage::Ping(Ping::new(
            PICKUP,
            city.clock().now(),
            status,
        )))
    };
    let command = |command| send(AppMessage::command(new_key(), command, None));
    ping(Status::Available).await;
    let mut incoming = client.open_session(request).await.unwrap().into_inner();

    let rider = Rider::new(&city.api).await;
    let mut updates = city.api.open_rider_socket(&rider.token).await;
    let trip = rider.request(PICKUP, DROPOFF).await;
    let name = format!("trips/{trip}");
    let id = trip.parse().unwrap();

    let mut pings = tokio::time::interval(city.clock().to_real(PING_INTERVAL));
    pings.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let mut states = Vec::new();
    let mut code = None;
    let ride = async {
        loop {
            let response = tokio::select! {
                _ = pings.tick() => {
                    ping(Status::Available).await;
                    continue;
                }
                update = next_message(&mut updates) => {
                    code = code.or_else(|| shown_code(&update));
                    continue;
                }
                response = incoming.message() => response.unwrap(),
            };
            let message = response.expect("the session stays open").message.unwrap();
            let result = match message {
                DriverMessage::Offer(offer) if offer.trip == name => {
                    command(Command::Accept {
                        trip: id,
                        epoch: offer.epoch,
                    })
                    .await;
                    continue;
                }
                DriverMessage::Offer(_)
                | DriverMessage::Trip(_)
                | DriverMessage::Suggestion(_)
                | DriverMessage::SuggestionOver(_)
                | DriverMessage::Shift(_)
                | DriverMessage::PingInterval(_)
                | DriverMessage::Notification(_) => continue,
                DriverMessage::Error(error) => panic!("{error:?}"),
                DriverMessage::Result(result) => result,
            };
            assert_eq!(result.reason, "", "{result:?}");
            states.push(result.state.clone());
            let step = match result.state.as_str() {
                "EN_ROUTE" => Command::Arrive {
                    trip: id,
                    at: PICKUP,
                },
                "ARRIVED" => {
                    // The rider's app may receive its updates later than the driver's app.
                    while code.is_none() {
                        code = shown_code(&next_message(&mut updates).await);
                    }
                    Command::Start {
                        trip: id,
                        code: code.clone().unwrap(),
                    }
                }
                "IN_PROGRESS" => Command::complete(id, PICKUP),
                _ => break,
            };
            command(step).await;
        }
    };
    tokio::time::timeout(TEST_TIMEOUT, ride)
        .await
        .expect("the ride is completed");
    assert_eq!(states, ["EN_ROUTE", "ARRIVED", "IN_PROGRESS", "COMPLETED"]);
    let completed = rider.wait_for_state(&trip, "COMPLETED").await;
    assert_eq!(completed["driver"], driver.as_str());
    ping(Status::Offline).await;
    wait_until_no_drivers_near(&city, PICKUP).await;
}

/// The start code in an update of the rider's app, if it has one.
fn shown_code(update: &Value) -> Option<String> {
    update["trip"]["start_code"].as_str().map(str::to_owned)
}
