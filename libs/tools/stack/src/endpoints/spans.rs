//! Keeps the newest spans of trips, and serves them like Jaeger's HTTP API, so that the console of
//! a city on one machine shows the trace of a trip without Jaeger.
//!
//! Invariant: memory is limited by [`MAX_SPANS`], about 150 bytes each. Traces without a trip are
//! deleted first.

use std::{
    collections::{HashMap, VecDeque},
    sync::Arc,
};

use opentelemetry_proto::tonic::{
    common::v1::any_value,
    trace::v1::{Span, status::StatusCode},
};
use serde_json::{Value, json};

/// The largest number of spans in memory: those of about a thousand trips.
const MAX_SPANS: usize = 200_000;
/// The attribute with the type of the event that a span sends or handles.
const EVENT: &str = "hexcab.event";

#[derive(Debug, Default)]
pub struct SpanStore {
    traces: HashMap<u128, Trace>,
    /// The traces in the order in which they are deleted.
    order: VecDeque<u128>,
    count: usize,
    max: Option<usize>,
}

#[derive(Debug, Default)]
struct Trace {
    spans: Vec<StoredSpan>,
    has_trip: bool,
    /// Whether it was kept once because it has a trip.
    was_spared: bool,
}

#[derive(Debug)]
struct StoredSpan {
    id: u64,
    parent: Option<u64>,
    service: Arc<str>,
    name: Box<str>,
    event: Option<Box<str>>,
    start_us: u64,
    duration_us: u64,
    failed: bool,
}

impl SpanStore {
    pub fn record(
        &mut self,
        trace: u128,
        ids: (u64, Option<u64>),
        service: &Arc<str>,
        span: &Span,
    ) {
        let stored = self.traces.entry(trace).or_insert_with(|| {
            self.order.push_back(trace);
            Trace::default()
        });
        let start = span.start_time_unix_nano;
        let end = span.end_time_unix_nano;
        let error = StatusCode::Error;
        stored.has_trip |= span
            .attributes
            .iter()
            .any(|one| one.key == "hexcab.trip.id");
        stored.spans.push(StoredSpan {
            id: ids.0,
            parent: ids.1,
            service: service.clone(),
            name: span.name.as_str().into(),
            event: event_type(span).map(Into::into),
            start_us: start / 1_000,
            duration_us: end.saturating_sub(start) / 1_000,
            failed: span
                .status
                .as_ref()
                .is_some_and(|status| status.code() == error),
        });
        self.count += 1;
        self.enforce_limit();
    }

    fn enforce_limit(&mut self) {
        while self.count > self.max.unwrap_or(MAX_SPANS) {
            let Some(oldest) = self.order.pop_front() else {
                return;
            };
            match self.traces.get_mut(&oldest) {
                Some(trace) if trace.has_trip && !trace.was_spared => {
                    trace.was_spared = true;
                    self.order.push_back(oldest);
                }
                Some(_) | None => {
                    let deleted = self.traces.remove(&oldest);
                    self.count -= deleted.map_or(0, |trace| trace.spans.len());
                }
            }
        }
    }

    /// The answer of Jaeger's `GET /api/traces/{id}`, or `None` if the trace is unknown.
    pub fn jaeger(&self, id: &str) -> Option<Value> {
        let trace = self.traces.get(&u128::from_str_radix(id, 16).ok()?)?;
        let mut processes = serde_json::Map::new();
        let spans = trace.spans.iter().map(|span| {
            let parent = span.parent.map(|parent| {
                json!({"refType": "CHILD_OF", "traceID": id, "spanID": format!("{parent:016x}")})
            });
            let error = span
                .failed
                .then(|| json!({"key": "error", "type": "bool", "value": true}));
            let event = span
                .event
                .as_ref()
                .map(|event| json!({"key": EVENT, "type": "string", "value": event}));
            processes
                .entry(span.service.to_string())
                .or_insert_with(|| json!({"serviceName": &*span.service, "tags": []}));
            json!({
                "traceID": id,
                "spanID": format!("{:016x}", span.id),
                "operationName": span.name,
                "references": Vec::from_iter(parent),
                "startTime": span.start_us,
                "duration": span.duration_us,
                "tags": Vec::from_iter(error.into_iter().chain(event)),
                "logs": [],
                "processID": &*span.service,
                "warnings": null,
            })
        });
        let spans: Vec<Value> = spans.collect();
        let trace =
            json!({"traceID": id, "spans": spans, "processes": processes, "warnings": null});
        Some(json!({"data": [trace], "total": 0, "limit": 0, "offset": 0, "errors": null}))
    }
}

fn event_type(span: &Span) -> Option<&str> {
    let attribute = span.attributes.iter().find(|one| one.key == EVENT)?;
    let any_value::Value::StringValue(text) = attribute.value.as_ref()?.value.as_ref()? else {
        return None;
    };
    Some(text)
}

#[cfg(test)]
mod tests {
    use opentelemetry_proto::tonic::common::v1::KeyValue;

    use super::*;

    fn record(store: &mut SpanStore, trace: u128, attribute: &str) {
        let key = attribute.to_owned();
        let attributes = vec![KeyValue {
            key,
            ..KeyValue::default()
        }];
        let span = Span {
            name: "GET /v1".to_owned(),
            start_time_unix_nano: 5_000,
            end_time_unix_nano: 9_000,
            attributes,
            ..Span::default()
        };
        store.record(trace, (7, Some(6)), &"gateway".into(), &span);
    }

    #[test]
    fn a_trace_has_the_form_of_jaeger() {
        let mut store = SpanStore::default();
        record(&mut store, 0xab, "hexcab.trip.id");
        let id = format!("{:032x}", 0xab);
        let answer = store.jaeger(&id).unwrap();
        let span = &answer["data"][0]["spans"][0];
        assert_eq!(
            (&span["startTime"], &span["duration"]),
            (&json!(5), &json!(4))
        );
        assert_eq!(span["references"][0]["spanID"], "0000000000000006");
        let process = span["processID"].as_str().unwrap();
        assert_eq!(
            answer["data"][0]["processes"][process]["serviceName"],
            "gateway"
        );
        assert!(store.jaeger("ac").is_none() && store.jaeger("x").is_none());
    }

    #[test]
    fn traces_of_trips_are_kept_longer() {
        let mut store = SpanStore {
            max: Some(3),
            ..SpanStore::default()
        };
        record(&mut store, 1, "hexcab.trip.id");
        for trace in 2..6 {
            record(&mut store, trace, "other");
        }
        let known = |trace: u128| store.jaeger(&format!("{trace:x}")).is_some();
        assert_eq!([1, 2, 3, 4, 5].map(known), [true, false, false, true, true]);
        assert_eq!(store.count, 3);
    }
}
