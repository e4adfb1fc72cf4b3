//! The requests in the documentation match the API reference: those with curl, and those in the
//! text, such as `GET /v1/trips`.

use hexcab_testkit::documentation::{ID, pages};
use http::Method;
use serde_json::Value;

use crate::reference::check_request;

/// The servers of a test city that are not the gateway. The tests of `services/cli` check their
/// routes.
const OTHER_SERVERS: [&str; 2] = ["https://sandbox.test", "https://sign-in.test"];
const WITH_VALUE: [&str; 7] = ["-H", "-X", "-d", "-o", "--json", "--data", "--data-binary"];

/// Reads a call of curl: the method, the URL, and the body.
fn request(words: &[String]) -> (Method, &str, Option<Value>) {
    let mut method = None;
    let mut url = "";
    let mut body = None;
    let mut words = words.iter().map(String::as_str);
    while let Some(word) = words.next() {
        let value = if WITH_VALUE.contains(&word) {
            words.next()
        } else {
            None
        };
        match (word, value) {
            ("-X", Some(name)) => method = Some(name.parse().unwrap()),
            ("-d" | "--data" | "--json", Some(json)) => {
                body = Some(
                    serde_json::from_str(json).unwrap_or_else(|error| panic!("{json}: {error}")),
                )
            }
            // A file, which is no JSON.
            ("--data-binary", Some(_)) => method = method.or(Some(Method::POST)),
            _ if word.contains("://") => url = word,
            _ => {}
        }
    }
    let default = if body.is_some() {
        Method::POST
    } else {
        Method::GET
    };
    (method.unwrap_or(default), url, body)
}

#[test]
fn requests_in_the_documentation_match_the_reference() {
    let mut count = 0;
    let mut problems = Vec::new();
    for page in pages() {
        let mut check = |method: &Method, path: &str, body: Option<&Value>| {
            count += 1;
            let problem = check_request(method, path, body);
            problems.extend(
                problem
                    .err()
                    .map(|problem| format!("{}: {method} {path}: {problem}", page.name)),
            );
        };
        for call in page.calls().iter().filter(|call| call.words[0] == "curl") {
            let (method, url, body) = request(&call.words[1..]);
            if OTHER_SERVERS.iter().any(|server| url.starts_with(server)) {
                continue;
            }
            let path = url
                .split_once("://")
                .and_then(|(_, rest)| rest.find('/').map(|at| &rest[at..]));
            check(&method, path.unwrap_or_default(), body.as_ref());
        }
        for code in page.spans() {
            let Some((method, path)) = code.split_once(' ') else {
                continue;
            };
            let is_request =
                ["GET", "POST", "PUT", "DELETE"].contains(&method) && path.starts_with("/v1/");
            if is_request {
                let path = path.split(' ').next().unwrap_or_default();
                check(&method.parse().unwrap(), path.trim_end_matches('…'), None);
            }
        }
    }
    assert!(count > 200, "only {count} requests were found");
    assert!(problems.is_empty(), "{}", problems.join("\n"));
}

#[test]
fn a_wrong_request_is_found() {
    let body = serde_json::json!({"title": "Pixel 9", "city": "sf"});
    let keys = format!("/v1/operator/drivers/{ID}/position-keys");
    assert_eq!(check_request(&Method::POST, &keys, Some(&body)), Ok(()));
    assert!(check_request(&Method::GET, "/v1/journeys", None).is_err());
    assert!(check_request(&Method::GET, "/v1/nearby?town=sf", None).is_err());
    assert!(check_request(&Method::POST, &keys, Some(&serde_json::json!({"title": 9}))).is_err());
}
