//! A store is unavailable. Every service uses it again when it is back, without being restarted.

use std::sync::Arc;

use hexcab_chassis::DEPENDENCIES_HEALTH;
use hexcab_client::{Socket, ride};
use hexcab_e2e::{City, Driver, Rider, TEST_TIMEOUT, eventually, new_key};
use tonic::transport::{Channel, Endpoint};
use tonic_health::pb::{
    HealthCheckRequest, health_check_response::ServingStatus, health_client::HealthClient,
};

use super::{
    ArrivedTrip, DROPOFF, ELSEWHERE, PICKUP, get_quote, is_refused, offers_work,
    sign_in_is_refused, surge_works, wait_for_map,
};
use crate::{
    sign_in::{self, Phone},
    websocket::next_message,
};

pub async fn without_kafka_commands_work_and_events_follow_later(city: Arc<City>) {
    let ride = ArrivedTrip::new(&city).await;
    let rider = Rider::new(&city.api).await;
    let run_ids = city.service_run_ids().await;
    city.stop_process("kafka").await;
    stay_in_service(&city, &["trip", "pricing", "dispatch", "payment"]).await;
    let mut socket = city.api.open_rider_socket(&ride.rider.token).await;
    let quote = rider.quote_token(ELSEWHERE, DROPOFF).await;
    let trip = rider.order(&quote).await;
    ride.driver.move_to(ELSEWHERE);
    wait_for_map(&rider, ELSEWHERE, true).await;
    ride.start().await;
    ride.complete().await;
    rider.cancel(&trip).await.ok();
    wait_for_completion(&mut socket).await;

    city.start_process("kafka").await;
    ride.wait_until_paid(&city).await;
    offers_work(&city).await;
    assert_eq!(city.service_run_ids().await, run_ids);
}

/// Its connections stay open, so its clients report nothing.
pub async fn while_kafka_hangs_a_rider_sees_the_end_of_the_ride(city: Arc<City>) {
    let ride = ArrivedTrip::new(&city).await;
    let mut socket = city.api.open_rider_socket(&ride.rider.token).await;
    city.pause_process("kafka").await;
    ride.start().await;
    ride.complete().await;
    wait_for_completion(&mut socket).await;

    city.remove_faults().await;
    ride.wait_until_paid(&city).await;
}

async fn wait_for_completion(socket: &mut Socket) {
    let completed = async { while next_message(socket).await["trip"]["state"] != "COMPLETED" {} };
    tokio::time::timeout(TEST_TIMEOUT, completed)
        .await
        .expect("the rider's app shows the end");
}

/// Waits until these services have noticed the outage. A load balancer must still send them calls.
async fn stay_in_service(city: &City, services: &[&str]) {
    for service in services {
        let endpoint = Endpoint::from_shared(city.service(service).to_owned()).expect("an address");
        let client = HealthClient::new(endpoint.connect_lazy());
        eventually(&format!("{service} reports the outage"), || async {
            (health(&client, DEPENDENCIES_HEALTH).await? == ServingStatus::NotServing).then_some(())
        })
        .await;
        let probed = eventually(&format!("{service} answers the probe"), || {
            health(&client, "")
        })
        .await;
        assert_eq!(probed, ServingStatus::Serving, "{service}");
    }
}

/// The whole server is unavailable.
pub async fn without_postgres_only_positions_work(city: Arc<City>) {
    let ride = ArrivedTrip::new(&city).await;
    let rider = Rider::new(&city.api).await;
    let run_ids = city.service_run_ids().await;
    city.stop_process("postgres").await;
    stay_in_service(
        &city,
        &["trip", "pricing", "payment", "identity", "notification"],
    )
    .await;
    tokio::join!(
        is_refused(&city, || get_quote(&rider)),
        is_refused(&city, || ride.get_trip()),
        is_refused(&city, || ride.get_payment()),
    );
    surge_works(&rider).await;
    ride.driver.move_to(ELSEWHERE);
    wait_for_map(&rider, ELSEWHERE, true).await;

    city.start_process("postgres").await;
    ride.finish(&city).await;
    offers_work(&city).await;
    assert_eq!(city.service_run_ids().await, run_ids);
}

pub async fn without_the_database_of_trip_prices_and_positions_work(city: Arc<City>) {
    let ride = ArrivedTrip::new(&city).await;
    let rider = Rider::new(&city.api).await;
    let run_ids = city.service_run_ids().await;
    city.disconnect("trip->postgres").await;
    let quote = rider.quote_token(PICKUP, DROPOFF).await;
    let order = ride::order(&quote).token(&rider.token).key(new_key());
    tokio::join!(
        is_refused(&city, || ride.get_trip()),
        is_refused(&city, || order.clone()),
    );
    ride.driver.move_to(ELSEWHERE);
    wait_for_map(&rider, ELSEWHERE, true).await;

    city.reconnect("trip->postgres").await;
    ride.finish(&city).await;
    offers_work(&city).await;
    assert_eq!(city.service_run_ids().await, run_ids);
}

pub async fn without_the_database_of_pricing_existing_quotes_are_valid(city: Arc<City>) {
    let ride = ArrivedTrip::new(&city).await;
    let driver = Driver::new(&city, ELSEWHERE).await;
    let rider = Rider::new(&city.api).await;
    let run_ids = city.service_run_ids().await;
    let quote = rider.quote_token(ELSEWHERE, DROPOFF).await;
    city.disconnect("pricing->postgres").await;
    is_refused(&city, || get_quote(&rider)).await;
    surge_works(&rider).await;
    let trip = rider.order(&quote).await;
    driver.wait_for_offer(&trip).await;
    rider.cancel(&trip).await.ok();
    driver.go_offline(&city).await;
    ride.start().await;

    city.reconnect("pricing->postgres").await;
    rider.quote_token(PICKUP, DROPOFF).await;
    ride.end(&city).await;
    assert_eq!(city.service_run_ids().await, run_ids);
}

pub async fn without_the_database_of_payment_rides_are_paid_later(city: Arc<City>) {
    let run_ids = city.service_run_ids().await;
    city.disconnect("payment->postgres").await;
    let ride = ArrivedTrip::new(&city).await;
    ride.start().await;
    ride.complete().await;
    tokio::join!(
        is_refused(&city, || ride.get_payment()),
        ride.tip_is_refused(&city),
    );

    city.reconnect("payment->postgres").await;
    ride.wait_until_paid(&city).await;
    assert_eq!(city.service_run_ids().await, run_ids);
}

pub async fn without_the_database_of_identity_access_tokens_are_valid(city: Arc<City>) {
    let ride = ArrivedTrip::new(&city).await;
    let phone = Phone::new("rider");
    let session = phone.sign_in(&city).await;
    let run_ids = city.service_run_ids().await;
    city.disconnect("identity->postgres").await;
    sign_in_is_refused(&city, &phone, &session).await;
    let rider = sign_in::rider(&city, &session);
    rider.quote_token(PICKUP, DROPOFF).await;
    ride.start().await;

    city.reconnect("identity->postgres").await;
    sign_in::refresh(&city, &session).await.ok();
    ride.end(&city).await;
    assert_eq!(city.service_run_ids().await, run_ids);
}

/// Location keeps positions in memory, and in ScyllaDB or Cassandra.
pub async fn without_the_position_store_everything_works(city: Arc<City>) {
    let store = city.position_store().expect("this stack has one");
    let ride = ArrivedTrip::new(&city).await;
    let rider = Rider::new(&city.api).await;
    let run_ids = city.service_run_ids().await;
    wait_for_store_health(&city, ServingStatus::Serving).await;
    city.stop_process(&store).await;
    wait_for_store_health(&city, ServingStatus::NotServing).await;
    ride.driver.move_to(ELSEWHERE);
    wait_for_map(&rider, ELSEWHERE, true).await;
    wait_for_map(&rider, PICKUP, false).await;
    ride.driver.move_to(DROPOFF);
    offers_work(&city).await;

    city.start_process(&store).await;
    wait_for_store_health(&city, ServingStatus::Serving).await;
    ride.finish(&city).await;
    offers_work(&city).await;
    assert_eq!(city.service_run_ids().await, run_ids);
}

/// Waits until location reports this health of its store. Location itself must be serving.
async fn wait_for_store_health(city: &City, expected: ServingStatus) {
    let address = city.service("location").to_owned();
    let endpoint = Endpoint::from_shared(address).expect("an address");
    let client = HealthClient::new(endpoint.connect_lazy());
    eventually(&format!("location's store is {expected:?}"), || async {
        (health(&client, "hexcab.location.store").await? == expected).then_some(())
    })
    .await;
    let own = eventually("location reports its health", || health(&client, "")).await;
    assert_eq!(own, ServingStatus::Serving);
}

async fn health(client: &HealthClient<Channel>, service: &str) -> Option<ServingStatus> {
    let service = service.to_owned();
    let response = client.clone().check(HealthCheckRequest { service }).await;
    Some(response.ok()?.into_inner().status())
}
