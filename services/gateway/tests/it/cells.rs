//! Two gateways of different cells: one address reaches both, and one that fails does not harm the
//! other.

use std::path::Path;

use hexcab_gateway::Config;
use hexcab_proto::trip::v1::State;
use hexcab_testkit::eventually;
use reqwest::RequestBuilder;
use serde_json::{Value, json};
use tempfile::TempDir;
use tokio::net::TcpListener;

use crate::{
    harness::{Harness, HttpResponse, User, driver, id, offered, rider, then},
    peers::MEMBER_EMAIL,
};

/// The cell without a name, and the cell `west`.
struct TwoCells {
    front: Harness,
    west: Harness,
    folder: TempDir,
    west_services: String,
}

impl TwoCells {
    /// Starts both with an empty directory, and then enters `west`.
    async fn open(change: fn(&mut Config)) -> Self {
        let folder = TempDir::new().unwrap();
        write_directory(folder.path(), &[]);
        let configure = |config: &mut Config| {
            config.cell.directory = Some(folder.path().join("cells.json"));
            config.cell.interval_ms = 200;
            // The fakes of all services have one address.
            config.peers.payment = config.peers.trip.clone();
            change(config);
        };
        let front = Harness::with(configure).await;
        assert_eq!(cells_in(&front, "/v1/cities").await, [Value::Null]);
        let mut west_services = String::new();
        let west = Harness::with(|config| {
            config.cell.name = "west".to_owned();
            configure(config);
            west_services.clone_from(&config.peers.trip);
        })
        .await;
        let cells = Self {
            front,
            west,
            folder,
            west_services,
        };
        write_directory(cells.folder.path(), &[cells.west_entry()]);
        let is_listed = async || cells_in(&cells.front, "/v1/cities").await.len() == 2;
        eventually(async || is_listed().await.then_some(())).await;
        cells
    }

    fn west_entry(&self) -> Value {
        self.entry("west", &self.west.url(""))
    }

    fn entry(&self, name: &str, gateway: &str) -> Value {
        let services = &self.west_services;
        json!({
            "name": name, "gateway": gateway, "trip": services, "pricing": services,
            "location": services, "dispatch": services, "payment": services,
            "notification": services,
        })
    }

    /// A request to the first gateway, with a token that only `west` accepts.
    fn get(&self, path: &str, user: &str) -> RequestBuilder {
        let request = self.front.client.get(self.front.url(path));
        request.bearer_auth(self.west.token(user))
    }
}

fn write_directory(folder: &Path, cells: &[Value]) {
    let content = json!({"cells": cells}).to_string();
    std::fs::write(folder.join("cells.json"), content).unwrap();
}

/// The cell of each city in a list.
async fn cells_in(harness: &Harness, path: &str) -> Vec<Value> {
    let operator = format!("operators/{}", id(&rider()));
    let listed = harness.user(&operator).get(path).await.body;
    let cities = listed["cities"].as_array().unwrap();
    cities.iter().map(|city| city["cell"].clone()).collect()
}

/// The reference has no paths with a prefix, so the answer is not compared with it.
async fn send(request: RequestBuilder) -> HttpResponse {
    let response = request.send().await.unwrap();
    HttpResponse {
        status: response.status().as_u16(),
        headers: response.headers().clone(),
        body: response.json().await.unwrap(),
    }
}

#[tokio::test]
async fn requests_and_websockets_reach_the_cell_in_their_path() {
    let cells = TwoCells::open(|_| {}).await;
    for path in ["/v1/cities", "/v1/operator/cities"] {
        assert_eq!(cells_in(&cells.front, path).await, ["default", "west"]);
    }
    let car = driver();
    let ride = then(&offered(&car, 2), State::EnRoute, &car);
    cells.west.peers.put(&ride);
    let path = format!("/cells/west/v1/trips/{}", id(&ride.name));
    let shown = send(cells.get(&path, &ride.rider)).await;
    assert_eq!(shown.body["state"], "EN_ROUTE", "{shown:?}");
    let own = send(cells.get("/cells/default/v1/cities", &ride.rider)).await;
    own.refused(401, "TOKEN_INVALID");
    let unknown = send(cells.get("/cells/east/v1/cities", &ride.rider)).await;
    unknown.refused(404, "CELL_UNKNOWN");
    let internal = send(cells.get("/cells/default/cell.json", &ride.rider)).await;
    assert_eq!(internal.body["reason"], "NOT_A_GATEWAY");

    let traveller = User {
        harness: &cells.front,
        token: cells.west.token(&ride.rider),
    };
    let mut session = traveller.ws("/cells/west/v1/rider/ws").await;
    assert_eq!(session.receive().await["trip"]["id"], id(&ride.name));
    session.send_text("no JSON").await;
    while session.receive().await["type"] != "error" {}
    cells.west.stop.cancel();
    let (_, close) = session.receive_all().await;
    assert_eq!(u16::from(close.unwrap().code), 1001);
}

#[tokio::test]
async fn the_other_cell_limits_each_client_by_an_address_that_only_a_gateway_can_state() {
    let cells = TwoCells::open(|config| {
        // Only the first gateway is behind a proxy, so `west` ignores `X-Forwarded-For`.
        config.http.proxies = usize::from(config.cell.name.is_empty());
        config.rate.strangers_per_second = 1;
        config.rate.strangers_burst = 1;
    })
    .await;
    let is_limited = async |gateway: &Harness, client: &str, claimed: &str| {
        let request = gateway
            .client
            .get(gateway.url("/cells/west/v1/trips"))
            .header("x-forwarded-for", client)
            .header("x-hexcab-client", claimed);
        send(request).await.status == 429
    };
    let mut count = 0;
    for (gateway, client) in [(&cells.front, "192.0.2.1"), (&cells.west, "192.0.2.2")] {
        loop {
            count += 1;
            assert!(count < 250, "{client} is never limited");
            if is_limited(gateway, client, &format!("198.51.100.{count}")).await {
                break;
            }
        }
    }
    assert!(!is_limited(&cells.front, "192.0.2.3", "192.0.2.2").await);
}

#[tokio::test]
async fn a_cell_that_hangs_or_is_down_does_not_harm_the_others() {
    let cells = TwoCells::open(|config| config.http.max_concurrent = 4).await;
    let silent = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let hanging = format!("http://{}", silent.local_addr().unwrap());
    let entries = [
        cells.west_entry(),
        cells.entry("hanging", &hanging),
        cells.entry("loop", &cells.front.url("")),
    ];
    write_directory(cells.folder.path(), &entries);
    // Both gateways ask for the cities when they have read the directory.
    let _of_one = silent.accept().await.unwrap();
    let _of_other = silent.accept().await.unwrap();
    let me = rider();
    let get = async |cell: &str| send(cells.get(&format!("/cells/{cell}/v1/cities"), &me)).await;
    let meanwhile = async {
        let waiting = silent.accept().await.unwrap();
        get("hanging").await.refused(429, "RATE_LIMITED");
        assert_eq!(get("west").await.status, 200);
        drop(waiting);
    };
    let (broken, ()) = tokio::join!(get("hanging"), meanwhile);
    broken.refused(503, "CELL_UNAVAILABLE");
    get("loop").await.refused(503, "CELL_UNAVAILABLE");

    cells.west.stop.cancel();
    eventually(async || (get("west").await.body["reason"] == "CELL_UNAVAILABLE").then_some(()))
        .await;
    assert_eq!(
        cells_in(&cells.front, "/v1/cities").await,
        ["default", "west"]
    );
}

#[tokio::test]
async fn export_and_erasure_cover_all_cells() {
    let cells = TwoCells::open(|_| {}).await;
    let car = driver();
    let ride = then(&offered(&car, 2), State::EnRoute, &car);
    cells.west.peers.put(&ride);
    let me = cells.front.user(&car);
    let export = me.get("/v1/account/export").await;
    assert_eq!(export.status, 200, "{export:?}");
    let parts = export.body["parts"].as_array().unwrap();
    let sizes = |name: &str| -> Value {
        let named = parts.iter().filter(|part| part["name"] == name);
        named
            .map(|part| json!([part["cell"], part["data"].as_array().unwrap().len()]))
            .collect()
    };
    assert_eq!(sizes("trips"), json!([["default", 0], ["west", 1]]));
    assert_eq!(sizes("work"), json!([[null, 0]]));

    let refused = me.post("/v1/account/erase", json!({"code": "123456"}));
    let detail = refused.await.refused(409, "TRIP_OPEN").body["detail"].to_string();
    assert!(detail.contains("in the cell west"), "{detail}");
    assert!(cells.front.peers.calls("erase_account").is_empty());
}

#[tokio::test]
async fn an_address_that_is_confirmed_in_another_cell_is_exported_and_erased() {
    let cells = TwoCells::open(|_| {}).await;
    *cells.front.peers.email.lock() = Some(("other@example.org".to_owned(), true));
    *cells.west.peers.email.lock() = Some((MEMBER_EMAIL.to_owned(), true));
    let name = rider();
    let me = cells.front.user(&name);
    let export = me.get("/v1/account/export").await.body;
    let parts = export["parts"].as_array().unwrap();
    let part = parts
        .iter()
        .find(|part| part["name"] == "memberships")
        .unwrap();
    assert_eq!(part["data"].as_array().unwrap().len(), 1, "{part}");
    assert_eq!(part["data"][0]["contact"], MEMBER_EMAIL);

    for cell in [&cells.front, &cells.west] {
        cell.peers.debtless.lock().insert(name.clone());
    }
    let erased = me
        .post("/v1/account/erase", json!({"code": "123456"}))
        .await;
    assert_eq!(erased.status, 200, "{erased:?}");
    let call = cells.front.peers.calls("erase_account").remove(0);
    for email in ["other@example.org", MEMBER_EMAIL] {
        assert!(call.body.contains(email), "{call:?}");
    }
}
