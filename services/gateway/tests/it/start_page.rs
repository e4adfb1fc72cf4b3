//! The start page, and what pages learn about a test city.

use serde_json::json;

use crate::harness::{Harness, read};

const SERVER: &str = "127.0.0.1:4711";

async fn open(gateway: &Harness, path: &str, host: &str) -> (String, String) {
    let request = gateway.client.get(gateway.url(path));
    let sent = request.header("accept", "text/html").header("host", host);
    let response = sent.send().await.unwrap();
    let header = response.headers().get("content-security-policy");
    let policy = header.map_or("", |it| it.to_str().unwrap()).to_owned();
    (response.text().await.unwrap(), policy)
}

#[tokio::test]
async fn browsers_get_a_start_page_and_programs_an_error() {
    let gateway = Harness::open().await;
    let (page, _) = open(&gateway, "/", "localhost").await;
    for part in [
        "\"/console/\"",
        "\"/ride/\"",
        "\"/drive/\"",
        "\"/console/engineering\"",
        "\"/manual/\"",
        "San Francisco",
    ] {
        assert!(page.contains(part), "{part}");
    }
    let (german, _) = open(&gateway, "/?lang=de", "localhost").await;
    assert!(german.contains("<html lang=\"de\">") && german.contains("Fahrt bestellen"));

    let get = |path| read(gateway.client.get(gateway.url(path)));
    let root = get("/").await;
    let unknown = get("/nothing").await;
    assert_eq!(root.status, unknown.status);
    assert_eq!(root.body["reason"], unknown.body["reason"]);
    assert!(root.header("traceparent").is_some());

    let visit = gateway.client.get(gateway.url("/visit.json"));
    let with_cookie = visit.try_clone().unwrap().header("cookie", "hexcab=a");
    let first = json!({"has_cookie": false, "test_city": null});
    // It is no route of the API, so `read` would miss it in the reference.
    let body = async |request: reqwest::RequestBuilder| -> serde_json::Value {
        request.send().await.unwrap().json().await.unwrap()
    };
    assert_eq!(body(visit).await, first);
    assert_eq!(body(with_cookie).await["has_cookie"], true);
    gateway.close().await;
}

#[tokio::test]
async fn only_a_browser_on_the_computer_of_a_test_city_learns_its_sign_in_server() {
    for (setting, host, is_named) in [
        (Some(SERVER), "localhost:8080", true),
        (Some(SERVER), "rides.example", false),
        (Some("192.0.2.1:4711"), "localhost:8080", false),
        (None, "localhost:8080", false),
    ] {
        let server = setting.map(|it| it.parse().unwrap());
        let gateway = Harness::with(|config| config.web.test_city = server).await;
        let (page, policy) = open(&gateway, "/", host).await;
        let (visit, _) = open(&gateway, "/visit.json", host).await;
        for text in [&page, &policy, &visit] {
            assert_eq!(
                text.contains(":4711"),
                is_named,
                "{setting:?} {host}: {text}"
            );
        }
        assert_eq!(page.contains("Start some drivers"), is_named);
        gateway.close().await;
    }
}

#[tokio::test]
async fn a_page_can_avoid_the_errors_that_it_expects() {
    let gateway = Harness::open().await;
    let token = gateway.token(&crate::harness::rider());
    let unknown = gateway.url(&format!("/v1/trips/{}", uuid::Uuid::new_v4()));
    let status = async |request: reqwest::RequestBuilder| request.send().await.unwrap().status();
    let get = || gateway.client.get(&unknown);
    let prefer = || get().header("prefer", "missing=no-content");
    assert_eq!(status(get().bearer_auth(&token)).await, 404);
    assert_eq!(status(prefer().bearer_auth(&token)).await, 204);
    assert_eq!(status(prefer()).await, 401);
    let icon = gateway.client.get(gateway.url("/favicon.ico"));
    assert_eq!(status(icon).await, 200);
    gateway.close().await;
}
