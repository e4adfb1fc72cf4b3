//! Tests of the console's search for riders and drivers, and of the names for its lists.

use hexcab_proto::{
    identity::v1::{self as pb, MatchedField, directory_service_server::DirectoryService},
    trip::v1::{State, Trip},
};
use serde_json::{Value, json};
use tonic::{Request, Response};

use crate::{
    fleets::{of_acme, trip_of_acme},
    harness::{Harness, driver, id, operator, rider},
    peers::{ACCOUNT, FakeServer, GrpcResult},
};

const SEARCH: &str = "/v1/operator/accounts/search";

fn summary(name: &str) -> pb::AccountSummary {
    pb::AccountSummary {
        name: name.to_owned(),
        full_name: "Ana Silva".to_owned(),
        first_name: "Ana".to_owned(),
        phone: "+14155550100".to_owned(),
        ..pb::AccountSummary::default()
    }
}

/// Every text finds the rider [`ACCOUNT`]: digits by phone, and letters by name. Every id is known.
#[tonic::async_trait]
impl DirectoryService for FakeServer {
    async fn search_accounts(
        &self,
        request: Request<pb::SearchAccountsRequest>,
    ) -> GrpcResult<pb::SearchAccountsResponse> {
        let text = self.0.record("search_accounts", request)?.text;
        let field = if text.contains(char::is_alphabetic) {
            MatchedField::Name
        } else {
            MatchedField::Phone
        };
        Ok(Response::new(pb::SearchAccountsResponse {
            riders: vec![pb::AccountMatch {
                account: Some(summary(ACCOUNT)),
                field: field.into(),
            }],
            drivers: Vec::new(),
        }))
    }

    async fn get_account_summaries(
        &self,
        request: Request<pb::GetAccountSummariesRequest>,
    ) -> GrpcResult<pb::GetAccountSummariesResponse> {
        let names = self.0.record("get_account_summaries", request)?.names;
        Ok(Response::new(pb::GetAccountSummariesResponse {
            accounts: names.iter().map(|name| summary(name)).collect(),
            erased: Vec::new(),
        }))
    }
}

#[tokio::test]
async fn a_search_has_the_country_of_the_city_and_its_text_is_not_in_the_audit_log() {
    let harness = Harness::open().await;
    let operator = harness.user(&operator());
    let found = operator.post(SEARCH, json!({"text": "silva"})).await.body;
    let expected = json!([{
        "id": id(ACCOUNT), "name": "Ana Silva", "phone": "+14155550100",
        "plate": null, "state": null, "found_by": "NAME",
    }]);
    assert_eq!(found["riders"], expected);
    let asked = harness.peers.calls("search_accounts").remove(0);
    assert!(asked.body.contains("\"US\""), "{asked:?}");
    let recorded = harness.peers.calls("record_action");
    assert!(!recorded.is_empty());
    assert!(recorded.iter().all(|call| !call.body.contains("silva")));
}

#[tokio::test]
async fn a_search_for_places_changes_nothing_and_is_not_in_the_audit_log() {
    let harness = Harness::open().await;
    let operator = harness.user(&operator());
    let body = json!({"city": "sf", "query": "16th and valencia"});
    let found = operator.post("/v1/places/search", body).await;
    assert_eq!(found.body["places"][0]["kind"], "CROSSING", "{found:?}");
    assert!(harness.peers.calls("record_action").is_empty());
}

#[tokio::test]
async fn a_fleet_finds_only_its_riders_and_by_name_only_those_whom_it_has_driven() {
    let harness = Harness::open().await;
    let me = harness.user(&of_acme());
    let names = |list: &Value| -> Value {
        let riders = list["riders"].as_array().unwrap();
        riders.iter().map(|rider| rider["name"].clone()).collect()
    };
    // The names that the fleet gets by phone, by name, and by id.
    let seen = async || {
        let by_phone = me.post(SEARCH, json!({"text": "0100"})).await.body;
        let by_name = me.post(SEARCH, json!({"text": "silva"})).await.body;
        let path = format!("/v1/operator/names?riders={}", id(ACCOUNT));
        let by_id = me.get(&path).await.body;
        json!([names(&by_phone), names(&by_name), names(&by_id)])
    };
    let booked = |state| Trip {
        rider: ACCOUNT.to_owned(),
        booked_by: operator(),
        ..trip_of_acme(state)
    };
    assert_eq!(seen().await, json!([[], [], []]));
    harness.peers.put(&booked(State::Cancelled));
    assert_eq!(seen().await, json!([[null], [], [null]]));
    harness.peers.put(&booked(State::Completed));
    let named = json!(["Ana Silva"]);
    assert_eq!(seen().await, json!([named, named, named]));
}

#[tokio::test]
async fn the_names_of_a_list_need_one_call() {
    let harness = Harness::open().await;
    let operator = harness.user(&operator());
    let drivers = |count: usize| {
        let ids: Vec<String> = (0..count).map(|_| id(&driver()).to_owned()).collect();
        ids.join(",")
    };
    let rider = rider();
    let path = format!(
        "/v1/operator/names?riders={}&drivers={}",
        id(&rider),
        drivers(100)
    );
    let found = operator.get(&path).await.body;
    assert_eq!(found["drivers"].as_array().unwrap().len(), 100);
    let expected = json!([{"id": id(&rider), "name": "Ana Silva", "phone_end": "0100"}]);
    assert_eq!(found["riders"], expected);
    assert_eq!(harness.peers.calls("get_account_summaries").len(), 1);
    for ids in [drivers(101), "7".to_owned()] {
        let path = format!("/v1/operator/names?drivers={ids}");
        operator.get(&path).await.refused(400, "FIELD_INVALID");
    }
}

#[tokio::test]
async fn a_viewer_neither_reads_nor_guesses_the_phone_number_of_a_rider() {
    let harness = Harness::open().await;
    for (role, text, count, has_phone) in [
        ("dispatcher", "+1415555", 1, true),
        ("viewer", "silva", 1, false),
        ("viewer", "(415) 555-0100", 1, false),
        ("viewer", "0100", 0, false),
        ("viewer", "+1415555", 0, false),
    ] {
        let me = harness.user(&format!("roles/{role}/{}", operator()));
        let riders = me.post(SEARCH, json!({"text": text})).await.body["riders"].take();
        assert_eq!(riders.as_array().unwrap().len(), count, "{role} {text}");
        assert_eq!(riders[0]["phone"].is_string(), has_phone, "{role} {text}");
    }
}
