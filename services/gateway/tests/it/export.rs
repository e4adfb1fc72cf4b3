//! Tests of the file with everything that hexcab has about a person.

use hexcab_proto::{
    identity::v1::{self as pb, privacy_service_server::PrivacyService},
    notification::v1::Line,
    trip::v1::{Block, BlockedBy, State},
};
use serde_json::{Value, json};
use tonic::{Request, Response};

use crate::{
    harness::{Harness, driver, id, offered, then},
    peers::{FakeServer, GrpcResult, record_only},
};

#[tonic::async_trait]
impl PrivacyService for FakeServer {
    record_only! {
        erase_account(pb::EraseAccountRequest) -> pb::EraseAccountResponse;
    }

    async fn export_account(
        &self,
        request: Request<pb::ExportAccountRequest>,
    ) -> GrpcResult<pb::ExportAccountResponse> {
        let request = self.0.record("export_account", request)?;
        let driver = self.0.drivers.lock().get(&request.account).cloned();
        Ok(Response::new(pb::ExportAccountResponse {
            driver,
            ..pb::ExportAccountResponse::default()
        }))
    }
}

#[tokio::test]
async fn a_driver_who_is_offline_gets_their_data() {
    let harness = Harness::with(|config| {
        // The fakes of all services have one address.
        config.peers.payment = config.peers.trip.clone();
        config.peers.notification = String::new();
    })
    .await;
    let export = harness.user(&driver()).get("/v1/account/export").await;
    assert_eq!(export.status, 200, "{export:?}");
    assert_eq!(harness.peers.calls("get_driver_position").len(), 1);
    let parts = export.body["parts"].as_array().unwrap();
    let position = parts.iter().find(|part| part["name"] == "position");
    assert_eq!(position.unwrap()["data"], Value::Array(Vec::new()));
}

#[tokio::test]
async fn an_export_has_conversations_and_only_the_own_blocks() {
    let harness = Harness::with(|config| config.peers.payment = config.peers.trip.clone()).await;
    let car = driver();
    let ride = then(&offered(&car, 2), State::Completed, &car);
    harness.peers.put(&ride);
    let line = Line {
        text: "at the red door".to_owned(),
        trip: ride.name.clone(),
        is_from_driver: true,
        ..Line::default()
    };
    let lines = vec![line];
    harness.peers.lines.lock().insert(ride.name.clone(), lines);
    let blocks = [BlockedBy::Rider, BlockedBy::Driver, BlockedBy::Operator].map(|by| Block {
        driver: car.clone(),
        trip: ride.name.clone(),
        by: by.into(),
        ..Block::default()
    });
    harness.peers.blocks.lock().extend(blocks);
    let export = harness.user(&car).get("/v1/account/export").await;
    assert_eq!(export.status, 200, "{export:?}");
    let parts = export.body["parts"].as_array().unwrap();
    let data = |name: &str| parts.iter().find(|part| part["name"] == name).unwrap()["data"].clone();
    assert_eq!(data("lines")[0]["text"], "at the red door");
    let own = json!([{"trip": id(&ride.name), "created_at": null}]);
    assert_eq!(data("blocks"), own);
}
