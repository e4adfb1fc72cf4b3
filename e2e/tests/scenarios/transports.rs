//! REST and gRPC are the same API.

use std::{collections::BTreeSet, sync::Arc};

use hexcab_chassis::{
    Secret,
    client::{ClientConfig, channel},
};
use hexcab_e2e::{
    City, Driver, Rider, TEST_TIMEOUT,
    grpc::{differences, over_grpc},
};
use hexcab_proto::{
    gateway::v1::{
        WatchCallerTripRequest, WatchCallerTripResponse, caller_service_client::CallerServiceClient,
    },
    trip::v1::State,
};
use serde_json::{Value, json};
use tokio::time::timeout;
use tonic::Streaming;

use crate::{DROPOFF, OfferedTrip, PICKUP, start_code};

/// What only one transport has on purpose.
const INTENDED: &[&str] = &[
    // For the web apps' maps and cookies, and for forwarding to other cells.
    "REST: City.area",
    "REST: City.cell",
    "REST: City.cells",
    "REST: City.has_map",
    "REST: City.price_lines",
    "REST: ListCitiesResponse.default_price_lines",
    "REST: SignInRequest.X-Hexcab",
    // Only the office's routes set these.
    "REST: GetPaymentResponse.disputes",
    "REST: Refund.driver_part",
    // A toll is an extra of the kind `toll`, and a request's label is ignored.
    "REST: CompleteTripRequest.toll",
    "REST: TripAction.toll",
    "gRPC: Extra.label",
    // The `type` of a WebSocket's message says this.
    "gRPC: OfferAnswer.accept",
    "gRPC: SuggestionAnswer.follow",
    "gRPC: TripAction.complete",
    "gRPC: TripAction.give_back",
    "gRPC: TripAction.no_show",
    // These follow from `reason` and `trip`.
    "REST: CommandResult.ok",
    "gRPC: CommandResult.state",
    // OpenAPI takes it from location, but the gateway refuses such a batch first.
    "error of ReportPings: BATCH_TOO_LARGE",
    // A device is only named, and its keys and a list of stops are nested otherwise.
    "REST: AddDeviceResponse.created_at",
    "REST: AddDeviceResponse.id",
    "REST: AddDeviceResponse.provider",
    "REST: AddDeviceResponse.title",
    "REST: NextStops.lat",
    "REST: NextStops.lon",
    "REST: NextStops.wait_s",
    "REST: WebPushAddress.keys",
    "gRPC: AddDeviceResponse.device",
    "gRPC: NextStops.stops",
    "gRPC: WebPushAddress.auth",
    "gRPC: WebPushAddress.p256dh",
    // Another system lists and edits its own orders; the rest is for the console.
    "REST: GetCallerTripResponse.events",
    "REST: ListCallerTripsRequest.city",
    "REST: ListCallerTripsRequest.driver",
    "REST: ListCallerTripsRequest.own_orders",
    "REST: ListCallerTripsRequest.rider",
    "REST: Trip.booked_by",
    "REST: Trip.completed_by",
    "REST: Trip.driver_due",
    "REST: Trip.driver_pay",
    "REST: Trip.excluded_drivers",
    "REST: Trip.note",
    "REST: Trip.offer",
    "REST: Trip.quote",
    "REST: Trip.rider",
    "REST: Trip.rider_name",
    "REST: Trip.tax",
    "REST: Trip.traceparent",
    "gRPC: GetCallerTripResponse.office",
    // REST has `pickup_at: null`.
    "gRPC: QuoteCallerEditRequest.is_for_now",
    // REST has `paid_with: UNPAID`.
    "gRPC: CompleteTripRequest.is_unpaid",
    // Only the trip service sets these. Apps read `reached_stops`.
    "gRPC: Stop.arrive_time",
    "gRPC: Stop.leave_time",
];

pub async fn have_the_same_fields_and_errors(city: Arc<City>) {
    let intended: BTreeSet<String> = INTENDED.iter().map(|&it| it.to_owned()).collect();
    let unexpected = &differences(&city).await ^ &intended;
    assert!(unexpected.is_empty(), "{unexpected:#?}");
}

pub async fn show_the_same_ride_and_share_idempotency_keys(city: Arc<City>) {
    let driver = Driver::new(&city, PICKUP).await;
    let rider = Rider::new(&city.api).await;
    let post = async |path, key, body: Value| {
        let send = || city.api.post_with_key(&rider.token, path, key, &body);
        let first = over_grpc(&city, send()).await.ok();
        // If a field got lost on either way, the key would count as reused.
        let mut second = send().await.ok();
        // This is looked up each time, and replicas of location learn of a driver one by one.
        second["is_suitable_online"] = first["is_suitable_online"].clone();
        assert_eq!(without_nulls(&first), without_nulls(&second), "{path}");
        first
    };
    let wish = json!({"city": "sf", "product": "standard", "pickup": PICKUP.json(), "dropoff": DROPOFF.json(),
        "stops": [{"lat": 37.7849, "lon": -122.4094, "wait_s": 60}], "passengers": 2, "luggage": 1});
    let quote = post("/v1/quotes", "quote 4711", wish).await;
    let order = json!({"quote_token": quote["token"], "note": "the red door", "payment_method": "CARD",
        "passenger": {"name": "Guest", "phone": "+14155550101"}, "stop_places": [{"name": "Pharmacy"}],
        "pickup_place": {"name": "Hall", "address": "1 Polk St", "entrance": "east", "note": "ring"},
        "dropoff_place": {"name": "Ferry Building"}});
    let trip = post("/v1/trips", "Bestellung für 4711", order).await["id"]
        .as_str()
        .unwrap()
        .to_owned();
    let ride = OfferedTrip::accept(rider, driver, trip).await;
    ride.finish(&city).await;
    ride.receipt_number().await;
    for part in ["", "/payment", "/receipt"] {
        let path = format!("/v1/trips/{}{part}", ride.trip);
        let get = async || without_nulls(&city.api.get(&ride.rider.token, &path).await.ok());
        assert_eq!(over_grpc(&city, get()).await, get().await, "{path}");
    }
    ride.driver.go_offline(&city).await;
}

/// REST leaves some unset fields out.
fn without_nulls(value: &Value) -> Value {
    match value {
        Value::Object(fields) => fields
            .iter()
            .filter(|(_, value)| !value.is_null())
            .map(|(name, value)| (name, without_nulls(value)))
            .collect(),
        Value::Array(entries) => entries.iter().map(without_nulls).collect(),
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => value.clone(),
    }
}

pub async fn let_an_api_key_order_and_watch_for_a_caller(city: Arc<City>) {
    let driver = Driver::new(&city, PICKUP).await;
    let (operator, _) = city.api.sign_in("operator").await;
    let wanted = json!({"title": "hotel", "scopes": ["trips:read", "trips:write"]});
    let created = city
        .api
        .post(&operator, "/v1/operator/keys", &wanted)
        .await
        .ok();
    let key = created["secret"].as_str().unwrap();
    let booked = over_grpc(&city, async {
        let phone = "+14155550179";
        let wish = json!({"phone": phone, "city": "sf", "pickup": PICKUP.json(), "dropoff": DROPOFF.json()});
        let quote = city.api.post(key, "/v1/operator/quotes", &wish).await.ok();
        let order = json!({"phone": phone, "quote_token": quote["token"], "payment_method": "CASH"});
        city.api.post(key, "/v1/operator/trips", &order).await.ok()
    })
    .await;
    let trip = booked["id"].as_str().unwrap();

    let mut updates = watch(&city, key, trip, 1).await;
    driver.take(trip).await;
    let mut seen = Vec::new();
    let position = loop {
        let update = timeout(TEST_TIMEOUT, updates.message())
            .await
            .unwrap()
            .unwrap()
            .unwrap();
        seen.extend(update.trip);
        if let Some(position) = update.driver_position {
            break position;
        }
    };
    assert!(position.eta_s.is_some(), "{position:?}");
    drop(updates);

    driver
        .drive(trip, &start_code(&booked), PICKUP, DROPOFF)
        .await;
    let mut resumed = watch(&city, key, trip, seen.last().unwrap().version).await;
    while let Some(update) = timeout(TEST_TIMEOUT, resumed.message())
        .await
        .unwrap()
        .unwrap()
    {
        seen.extend(update.trip);
    }
    assert!(
        seen.iter()
            .zip(2..)
            .all(|(trip, version)| trip.version == version),
        "{seen:?}"
    );
    assert_eq!(seen.last().unwrap().state(), State::Completed);
    driver.go_offline(&city).await;
}

async fn watch(
    city: &City,
    key: &str,
    trip: &str,
    after_version: i64,
) -> Streaming<WatchCallerTripResponse> {
    let config = ClientConfig {
        timeout_ms: 0,
        service_token: Some(Secret::new(key)),
    };
    let gateway = channel(city.file["gateway_grpc"].as_str().unwrap(), &config).unwrap();
    let request = WatchCallerTripRequest {
        name: format!("trips/{trip}"),
        after_version,
    };
    CallerServiceClient::new(gateway)
        .watch_caller_trip(request)
        .await
        .unwrap()
        .into_inner()
}
