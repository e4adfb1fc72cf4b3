//! Tests of the routes that find trips and add them up, and of the one that finds the nearest
//! driver.

use hexcab_proto::{
    common::v1::Money,
    trip::v1::{self as pb, State, trip_search_service_server::TripSearchService},
};
use serde_json::json;
use tonic::{Request, Response};

use crate::{
    harness::{Harness, id, operator, rider, trip},
    peers::{FakeServer, GrpcResult},
};

const SEARCH: &str = "/v1/operator/trip-search";
const TOTALS: &str = "/v1/operator/trip-totals";

#[tonic::async_trait]
impl TripSearchService for FakeServer {
    async fn search_trips(
        &self,
        request: Request<pb::SearchTripsRequest>,
    ) -> GrpcResult<pb::SearchTripsResponse> {
        let request = self.0.record("search_trips", request)?;
        let fleet = request.query.unwrap_or_default().fleet;
        let trips = self.0.trips.lock();
        let seen = trips
            .values()
            .filter(|trip| fleet.is_empty() || trip.fleet == fleet);
        Ok(Response::new(pb::SearchTripsResponse {
            trips: seen.cloned().collect(),
            next_page_token: String::new(),
        }))
    }

    /// Each page has two trips. There are two pages, or endless ones for the text "endless".
    async fn sum_trips(
        &self,
        request: Request<pb::SumTripsRequest>,
    ) -> GrpcResult<pb::SumTripsResponse> {
        let request = self.0.record("sum_trips", request)?;
        let is_endless = request.query.unwrap_or_default().text == "endless";
        let has_next = is_endless || request.page_token.is_empty();
        let total = pb::TripTotal {
            state: State::Completed.into(),
            count: 2,
            charge: Some(Money {
                amount_minor: 2_500,
                currency_code: "USD".to_owned(),
            }),
        };
        Ok(Response::new(pb::SumTripsResponse {
            totals: vec![total],
            next_page_token: if has_next { "older" } else { "" }.to_owned(),
        }))
    }
}

#[tokio::test]
async fn the_days_of_a_search_are_those_of_the_city() {
    let harness = Harness::open().await;
    let ended = trip(State::Completed, 6);
    harness.peers.put(&ended);
    let named = rider();
    let body = json!({
        "city": "sf", "ended": true, "from": "2026-11-01", "to": "2026-11-01", "text": "ana", "text_riders": [id(&named)],
    });
    let found = harness.user(&operator()).post(SEARCH, body).await;
    assert_eq!(found.body["trips"][0]["id"], id(&ended.name), "{found:?}");
    let call = &harness.peers.calls("search_trips")[0];
    // Summer time ends on this day, so it has 25 hours.
    for time in ["2026-11-01T07:00:00Z", "2026-11-02T08:00:00Z"] {
        let time: hexcab_types::Timestamp = time.parse().unwrap();
        let seconds = format!("seconds: {}", time.timestamp());
        assert!(call.body.contains(&seconds), "{time}: {call:?}");
    }
    assert!(call.body.contains(&named), "{call:?}");
}

#[tokio::test]
async fn a_search_with_wrong_days_is_refused() {
    let harness = Harness::open().await;
    let me = harness.user(&operator());
    let backwards = json!({"city": "sf", "from": "2026-11-02", "to": "2026-11-01"});
    for (body, reason) in [
        (backwards, "FIELD_INVALID"),
        (json!({"from": "2026-11-02"}), "CITY_UNKNOWN"),
    ] {
        me.post(SEARCH, body).await.refused(400, reason);
    }
}

#[tokio::test]
async fn totals_add_up_a_limited_number_of_pages() {
    let harness = Harness::open().await;
    let me = harness.user(&operator());
    let all = me.post(TOTALS, json!({})).await.body;
    let charge = json!({"amount_minor": 5_000, "currency": "USD"});
    let total = json!({"state": "COMPLETED", "count": 4, "charge": charge});
    assert_eq!(all, json!({"totals": [total], "next_page_token": null}));
    let part = me.post(TOTALS, json!({"text": "endless"})).await.body;
    assert_eq!(part["totals"][0]["count"], 20);
    assert_eq!(part["next_page_token"], "older");
}

#[tokio::test]
async fn the_sum_of_charges_needs_the_same_scope_as_the_revenue() {
    let harness = Harness::open().await;
    for (role, charge) in [("dispatcher", json!(null)), ("viewer", json!(5_000))] {
        let me = harness.user(&format!("roles/{role}/{}", operator()));
        let all = me.post(TOTALS, json!({})).await.body;
        assert_eq!(all["totals"][0]["count"], 4, "{role}");
        assert_eq!(all["totals"][0]["charge"]["amount_minor"], charge, "{role}");
    }
}

#[tokio::test]
async fn the_nearest_driver_has_what_the_caller_needs() {
    let harness = Harness::open().await;
    let me = harness.user(&operator());
    let path = "/v1/operator/nearest-driver?city=sf&lat=37.79&lon=-122.40";
    let found = me.get(&format!("{path}&needs=pets")).await.body;
    assert_eq!(found["driver"], "7f1f3a52-6f3e-4f43-8e3a-1a2b3c4d5e6f");
    assert!(found["eta_s"].as_i64() > Some(0), "{found}");
    let call = &harness.peers.calls("find_nearby")[0];
    assert!(call.body.contains("pets"), "{call:?}");
    let of_fleet = me.get(&format!("{path}&needs=fleet:other")).await;
    of_fleet.refused(400, "FIELD_INVALID");
}
