//! Tests of the links with which people without an app follow a trip or drive it.

use hexcab_proto::{
    convert::to_timestamp,
    trip::v1::{self as trip, State, link_service_server::LinkService},
};
use serde_json::{Value, json};
use tonic::{Code, Request, Response, Status};

use crate::{
    harness::{Harness, driver, evening, id, offered, rider, trip},
    peers::{FakeServer, GrpcResult, record_only, refuse},
};

/// The key of a link is the id of its trip. This is before it for the link of an offer.
const OFFER: &str = "offer-";

fn link(trip: &trip::Trip, driver: &str) -> trip::Link {
    let prefix = if driver.is_empty() { "" } else { OFFER };
    trip::Link {
        key: format!("{prefix}{}", id(&trip.name)),
        trip: trip.name.clone(),
        driver: driver.to_owned(),
        epoch: i32::from(!driver.is_empty()),
        ..trip::Link::default()
    }
}

fn linked_trip(fake: &FakeServer, name: &str, missing: &str) -> Result<trip::Trip, Status> {
    let found = fake.0.trips.lock().get(name).cloned();
    found.ok_or_else(|| refuse(Code::NotFound, missing))
}

#[tonic::async_trait]
impl LinkService for FakeServer {
    record_only! {
        set_text_offers(trip::SetTextOffersRequest) -> trip::SetTextOffersResponse;
        list_text_offer_drivers(trip::ListTextOfferDriversRequest) -> trip::ListTextOfferDriversResponse;
    }

    async fn create_follow_link(
        &self,
        request: Request<trip::CreateFollowLinkRequest>,
    ) -> GrpcResult<trip::CreateFollowLinkResponse> {
        let request = self.0.record("create_follow_link", request)?;
        let found = linked_trip(self, &request.trip, "TRIP_NOT_FOUND")?;
        Ok(Response::new(trip::CreateFollowLinkResponse {
            link: Some(link(&found, "")),
            trip: Some(found),
        }))
    }

    async fn find_link(
        &self,
        request: Request<trip::FindLinkRequest>,
    ) -> GrpcResult<trip::FindLinkResponse> {
        let key = self.0.record("find_link", request)?.key;
        let name = format!("trips/{}", key.trim_start_matches(OFFER));
        let found = linked_trip(self, &name, "LINK_NOT_FOUND")?;
        let driver = match (key.starts_with(OFFER), &found.offer) {
            (false, _) => "",
            (true, Some(offer)) => &offer.driver,
            (true, None) => &found.driver,
        };
        Ok(Response::new(trip::FindLinkResponse {
            link: Some(link(&found, driver)),
            trip: Some(found.clone()),
        }))
    }

    async fn end_follow_link(
        &self,
        request: Request<trip::EndFollowLinkRequest>,
    ) -> GrpcResult<trip::EndFollowLinkResponse> {
        let trip = self.0.record("end_follow_link", request)?.trip;
        let is_known = self.0.trips.lock().contains_key(&trip);
        is_known
            .then(|| Response::new(trip::EndFollowLinkResponse {}))
            .ok_or_else(|| refuse(Code::NotFound, "TRIP_NOT_FOUND"))
    }
}

#[tokio::test]
async fn everybody_who_has_the_link_of_a_rider_follows_the_trip_and_learns_nothing_else() {
    let harness = Harness::open().await;
    let trip = trip::Trip {
        driver: driver(),
        start_code: "4711".to_owned(),
        note: "the red door".to_owned(),
        ..trip(State::EnRoute, 3)
    };
    harness.peers.put(&trip);
    let path = format!("/v1/trips/{}/link", id(&trip.name));
    let answer = harness.user(&trip.rider).post(&path, Value::Null).await;
    let page = answer.body["path"].as_str().unwrap().to_owned();
    assert_eq!(page, format!("/f/{}", id(&trip.name)));
    let other = harness.user(&rider()).post(&path, Value::Null).await;
    other.refused(404, "TRIP_NOT_FOUND");

    let data = harness.get(&page.replace("/f/", "/v1/links/")).await;
    assert_eq!(data.status, 200);
    assert_eq!(data.body["state"], "EN_ROUTE");
    let text = data.body.to_string();
    for secret in ["4711", "the red door", id(&trip.rider), id(&trip.driver)] {
        assert!(!text.contains(secret), "{secret}: {text}");
    }
    let response = harness.client.get(harness.url(&page)).send().await.unwrap();
    let policy = response.headers()["content-security-policy"]
        .to_str()
        .unwrap();
    assert!(
        policy.starts_with("default-src 'none'; script-src 'sha256-"),
        "{policy}"
    );
    let html = response.text().await.unwrap();
    assert!(html.contains("\"state\":\"EN_ROUTE\""));

    // The link of an offer is another kind, and the page of one that has ended says so.
    let wrong = format!("/v1/links/{OFFER}{}", id(&trip.name));
    harness.get(&wrong).await.refused(404, "LINK_NOT_FOUND");
    let ended = harness
        .client
        .get(harness.url("/f/ended"))
        .send()
        .await
        .unwrap();
    assert_eq!(ended.status(), 404);
    assert!(ended.text().await.unwrap().contains("id=\"data\">null<"));
}

#[tokio::test]
async fn a_driver_without_the_app_accepts_and_drives_by_link() {
    let harness = Harness::open().await;
    let driver = driver();
    let mut trip = offered(&driver, 1);
    let until = evening() + chrono::TimeDelta::seconds(90);
    trip.offer.as_mut().unwrap().expire_time = Some(to_timestamp(until));
    trip.needs = ["fleet:acme", "roof_box", "wheelchair"]
        .map(str::to_owned)
        .to_vec();
    harness.peers.put(&trip);
    let path = format!("/v1/offer-links/{OFFER}{}", id(&trip.name));
    let offer = harness.get(&path).await;
    assert_eq!(offer.body["state"], "OFFERED");
    assert_eq!(offer.body["answer_within_s"], 90, "{offer:?}");
    let needs = &offer.body["needs"];
    assert_eq!(needs[0], json!({"id": "roof_box", "names": {}}));
    assert_eq!(needs[1]["names"]["de"], "Rollstuhlgerecht");
    assert_eq!(needs[2], Value::Null);

    let step = async |body: Value| harness.post(&path, &[], body).await;
    let accepted = step(json!({"step": "ACCEPT"})).await;
    assert_eq!(accepted.body["state"], "EN_ROUTE", "{accepted:?}");
    // No app reports the position, and the page has none.
    step(json!({"step": "ARRIVE"}))
        .await
        .refused(400, "FIELD_INVALID");
    let position = json!({"lat": 37.77, "lon": -122.41});
    let arrived = step(json!({"step": "ARRIVE", "position": position})).await;
    assert_eq!(arrived.body["state"], "ARRIVED");
    let started = step(json!({"step": "START", "code": "4711"})).await;
    assert_eq!(started.body["state"], "IN_PROGRESS");
    let completed = step(json!({"step": "COMPLETE"})).await;
    assert_eq!(completed.body["state"], "COMPLETED");
    harness.assert_sent("accept_offer", &[&driver]);
}
