//! Reads the spans of a city from version 3 of Jaeger's HTTP API, which returns OTLP as JSON.

use std::collections::BTreeMap;

use chrono::TimeDelta;
use serde_json::{Value, json};

use crate::collector::Span;

const LOOKBACK: TimeDelta = TimeDelta::hours(1);
/// The maximum number of traces in a response.
const LIMIT: &str = "20";
/// `STATUS_CODE_ERROR` of OTLP.
const FAILED: i64 = 2;

/// The spans of a trace. Empty if Jaeger does not know the trace.
pub(crate) async fn trace(jaeger: &str, id: &str) -> Vec<Span> {
    let found = get(jaeger, &format!("traces/{id}"), &[]).await;
    read_traces(&found).into_values().flatten().collect()
}

/// Every trace that has a span with this tag, with all its spans.
pub(crate) async fn with_tag(jaeger: &str, key: &str, value: &str) -> Vec<(String, Vec<Span>)> {
    let services = get(jaeger, "services", &[]).await;
    let now = hexcab_chassis::Clock::system().now();
    let mut traces = BTreeMap::new();
    for service in items(&services["services"]) {
        let query = [
            ("query.serviceName", text(service)),
            ("query.attributes", json!({ key: value }).to_string()),
            ("query.startTimeMin", (now - LOOKBACK).to_rfc3339()),
            ("query.startTimeMax", now.to_rfc3339()),
            ("query.searchDepth", LIMIT.to_owned()),
        ];
        traces.extend(read_traces(&get(jaeger, "traces", &query).await));
    }
    traces.into_iter().collect()
}

/// Null if there is no response, or if nothing is found, which Jaeger reports as 404.
async fn get(jaeger: &str, path: &str, query: &[(&str, String)]) -> Value {
    let request = reqwest::Client::new().get(format!("{jaeger}/api/v3/{path}"));
    let Ok(response) = request.query(query).send().await else {
        return Value::Null;
    };
    let status = response.status();
    assert_ne!(status, 400, "{path}: {:?}", response.text().await);
    if status.is_success() {
        response.json().await.expect("JSON from Jaeger")
    } else {
        Value::Null
    }
}

/// The spans by the id of their trace.
fn read_traces(response: &Value) -> BTreeMap<String, Vec<Span>> {
    let mut traces = BTreeMap::<_, Vec<_>>::new();
    for resource in items(&response["result"]["resourceSpans"]) {
        let service = read_attributes(&resource["resource"])
            .remove("service.name")
            .unwrap_or_default();
        for span in items(&resource["scopeSpans"]).flat_map(|scope| items(&scope["spans"])) {
            traces
                .entry(text(&span["traceId"]))
                .or_default()
                .push(read_span(&service, span));
        }
    }
    traces
}

fn read_span(service: &str, span: &Value) -> Span {
    let mut attributes = read_attributes(span);
    if span["status"]["code"] == FAILED {
        attributes.insert("otel.status_code".to_owned(), "ERROR".to_owned());
    }
    let kind = span["kind"].as_i64().unwrap_or_default() as i32;
    Span {
        service: service.to_owned(),
        name: text(&span["name"]),
        kind: kind.try_into().expect("a kind of span"),
        id: text(&span["spanId"]),
        parent: text(&span["parentSpanId"]),
        links: items(&span["links"])
            .map(|link| text(&link["spanId"]))
            .collect(),
        attributes,
    }
}

/// OTLP writes integers as strings, too.
fn read_attributes(owner: &Value) -> BTreeMap<String, String> {
    items(&owner["attributes"])
        .filter_map(|pair| {
            let key = text(&pair["key"]);
            match pair["value"].get("intValue") {
                Some(number) => Some((format!("{key}:int"), text(number))),
                None => Some((key, text(pair["value"].get("stringValue")?))),
            }
        })
        .collect()
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

fn text(value: &Value) -> String {
    value.as_str().unwrap_or_default().to_owned()
}
