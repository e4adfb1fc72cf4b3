//! Tests of the configuration that a public address gives the services.

use std::collections::BTreeMap;

use super::*;
use crate::{
    machine::ports::Ports,
    services::{RequestedPorts, binaries},
};

const URL: &str = "https://taxi.example";

/// The settings of all services, such as `gateway.HTTP__PROXIES`.
fn configuration(public_url: Option<&str>, settings: &[&str]) -> BTreeMap<String, String> {
    let folder = Folder::open(None).unwrap();
    let specs = ServiceSpecs {
        binaries: &binaries().unwrap(),
        folder: &folder,
        ports: PortPlan::find(RequestedPorts::default(), &mut Ports::default()).unwrap(),
        links: &Links::default(),
        postgres: "postgres://127.0.0.1/".to_owned(),
        brokers: String::new(),
        kafka_password: None,
        stores: Stores::Embedded,
        otlp: String::new(),
        otlp_token: public_url.map(|_| "token".to_owned()),
        lines: false,
        clock: "system".to_owned(),
        faults: false,
        city: "sf".to_owned(),
        city_id: "sf".to_owned(),
        language: "de",
        public_url: public_url.map(|url| url.parse().unwrap()),
        access: Access::Open,
        data: None,
        forecast: None,
        policy: None,
        settings: settings.iter().map(|text| text.parse().unwrap()).collect(),
        keys: folder.keys().unwrap(),
    };
    let mut all = BTreeMap::new();
    for service in specs.services() {
        for (name, value) in specs.spec(service).unwrap().environment {
            let key = name.trim_start_matches("HEXCAB_");
            all.insert(format!("{}.{key}", service.name()), value);
        }
    }
    all
}

#[test]
fn a_city_with_a_public_address_pretends_nothing() {
    let trial = configuration(None, &[]);
    let fleet = configuration(Some(URL), &[]);
    for key in [
        "gateway.WEB__TEST_CITY",
        "notification.SMS__KIND",
        "payment.PROCESSOR__PAYMENT_METHOD",
        "payment.PROCESSOR__URL",
        "sandbox.LISTEN",
    ] {
        assert!(trial.contains_key(key) && !fleet.contains_key(key), "{key}");
    }
    for (key, expected) in [
        ("gateway.TAKES_CARDS", "false"),
        ("gateway.HTTP__PROXIES", "1"),
        (
            "trip.OTEL_EXPORTER_OTLP_HEADERS",
            "authorization=Bearer%20token",
        ),
        ("payment.TRIAL", "false"),
        ("pricing.TRIAL", "false"),
        ("notification.PUBLIC_URL", URL),
        ("notification.REQUESTS__ALLOW_PRIVATE", "false"),
        ("identity.PASSKEYS__DOMAIN", "taxi.example"),
    ] {
        assert_eq!(fleet[key], expected, "{key}");
        assert_ne!(trial.get(key), fleet.get(key), "{key}");
    }
}

#[test]
fn real_providers_replace_what_is_meant_for_the_sandbox_and_the_inbox() {
    let fleet = configuration(
        Some(URL),
        &[
            "payment.processor.url=https://processor.example",
            "payment.processor.api_key=sk_test_1",
            "identity.sender.kind=http",
            "gateway.http.proxies=2",
        ],
    );
    assert_eq!(fleet["gateway.TAKES_CARDS"], "true");
    assert_eq!(fleet["gateway.HTTP__PROXIES"], "2");
    assert!(fleet["identity.SENDER__TEXT"].contains("Anmeldung"));
    for key in [
        "payment.PROCESSOR__TIMEOUT_MS",
        "payment.PROCESSOR__API_KEY_FILE",
        "identity.SENDER__URL",
    ] {
        assert!(!fleet.contains_key(key), "{key}");
    }
}
