//! Reads the spans of a city from Jaeger's HTTP API.

use opentelemetry_proto::tonic::trace::v1::span::SpanKind;
use serde::Deserialize;
use serde_json::Value;

use crate::collector::Span;

/// How far back to search, in microseconds.
const LOOKBACK_US: i64 = 3_600_000_000;
/// The maximum number of traces in a response.
const LIMIT: &str = "20";

#[derive(Deserialize)]
struct ApiResponse<T> {
    data: Option<Vec<T>>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct JaegerTrace {
    #[serde(rename = "traceID")]
    trace_id: String,
    spans: Vec<JaegerSpan>,
    processes: std::collections::BTreeMap<String, Process>,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Process {
    service_name: String,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct JaegerSpan {
    #[serde(rename = "spanID")]
    span_id: String,
    operation_name: String,
    references: Vec<Reference>,
    tags: Vec<Tag>,
    #[serde(rename = "processID")]
    process_id: String,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Reference {
    ref_type: String,
    #[serde(rename = "traceID")]
    trace_id: String,
    #[serde(rename = "spanID")]
    span_id: String,
}

#[derive(Deserialize)]
struct Tag {
    key: String,
    value: Value,
}

/// The spans of a trace. Empty if Jaeger does not know the trace.
pub(crate) async fn trace(jaeger: &str, id: &str) -> Vec<Span> {
    let found: Option<ApiResponse<JaegerTrace>> =
        get(&format!("{jaeger}/api/traces/{id}"), &[]).await;
    let traces = found.and_then(|answer| answer.data).unwrap_or_default();
    traces.into_iter().flat_map(spans).collect()
}

/// Every trace that has a span with this tag, with all its spans.
pub(crate) async fn with_tag(jaeger: &str, key: &str, value: &str) -> Vec<(String, Vec<Span>)> {
    let services: Option<ApiResponse<String>> = get(&format!("{jaeger}/api/services"), &[]).await;
    let services = services.and_then(|answer| answer.data);
    let now_us = hexcab_chassis::Clock::system().now().timestamp_micros();
    let start = (now_us - LOOKBACK_US).to_string();
    let end = now_us.to_string();
    let tags = serde_json::json!({ key: value }).to_string();
    let mut all: Vec<(String, Vec<Span>)> = Vec::new();
    for service in services.unwrap_or_default() {
        let query = [
            ("service", service.as_str()),
            ("tags", &tags),
            ("start", &start),
            ("end", &end),
            ("limit", LIMIT),
        ];
        let found: Option<ApiResponse<JaegerTrace>> =
            get(&format!("{jaeger}/api/traces"), &query).await;
        for trace in found.and_then(|answer| answer.data).unwrap_or_default() {
            if !all.iter().any(|(id, _)| *id == trace.trace_id) {
                all.push((trace.trace_id.clone(), spans(trace)));
            }
        }
    }
    all
}

async fn get<T: serde::de::DeserializeOwned>(url: &str, query: &[(&str, &str)]) -> Option<T> {
    let response = reqwest::Client::new().get(url).query(query).send().await;
    let answer = response.ok()?.error_for_status().ok()?;
    Some(answer.json().await.expect("a JSON response from Jaeger"))
}

fn spans(found: JaegerTrace) -> Vec<Span> {
    found
        .spans
        .into_iter()
        .map(|span| {
            let references = |kind: &'static str| {
                span.references
                    .iter()
                    .filter(move |reference| reference.ref_type == kind)
            };
            let text = |tag: &Tag| match tag.value.as_i64() {
                Some(number) => Some((format!("{}:int", tag.key), number.to_string())),
                None => Some((tag.key.clone(), tag.value.as_str()?.to_owned())),
            };
            let attributes: std::collections::BTreeMap<_, _> =
                span.tags.iter().filter_map(text).collect();
            Span {
                service: found.processes[&span.process_id].service_name.clone(),
                name: span.operation_name.clone(),
                kind: kind(attributes.get("span.kind").map_or("", String::as_str)),
                id: span.span_id.clone(),
                // If a span is also linked to its parent, as a consumer's is, Jaeger keeps only the
                // link.
                parent: references("CHILD_OF")
                    .chain(references("FOLLOWS_FROM"))
                    .find(|reference| reference.trace_id == found.trace_id)
                    .map(|reference| reference.span_id.clone())
                    .unwrap_or_default(),
                links: references("FOLLOWS_FROM")
                    .map(|reference| reference.span_id.clone())
                    .collect(),
                attributes,
            }
        })
        .collect()
}

fn kind(name: &str) -> SpanKind {
    match name {
        "server" => SpanKind::Server,
        "client" => SpanKind::Client,
        "producer" => SpanKind::Producer,
        "consumer" => SpanKind::Consumer,
        _ => SpanKind::Internal,
    }
}
