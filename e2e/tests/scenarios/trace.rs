//! The trace of a ride covers every service.

mod conventions;

use std::{collections::BTreeSet, sync::Arc};

use hexcab_e2e::{
    City, TEST_TIMEOUT,
    collector::{Span, Trace},
    within,
};
use hexcab_proto::trip::v1::{GetFairSharesRequest, queue_service_client::QueueServiceClient};
use opentelemetry_proto::tonic::trace::v1::span::SpanKind;
use parking_lot::Mutex;

use crate::{accepted_trip, service_channel};

/// The services that take part in every ride.
const SERVICES: [&str; 7] = [
    "gateway",
    "pricing",
    "trip",
    "dispatch",
    "location",
    "payment",
    "payment-sandbox",
];
const WITH_DATABASE: [&str; 3] = ["trip", "pricing", "payment"];
/// A ride causes at least this many spans of event consumers.
const CONSUMER_SPANS_MIN: usize = 10;

/// A span by its service and a part of its name, and its expected ancestors, nearest first. Other
/// spans may be in between. Dispatch learns of a request from its event or, if that is late, from a
/// listing. In both cases its calls are below the creation of the trip.
const ANCESTORS: [(&str, &str, &[&str]); 10] = [
    (
        "pricing",
        "CreateQuote",
        &["gateway", "gateway POST /v1/quotes"],
    ),
    ("trip", "CreateTrip", &["gateway", "gateway POST /v1/trips"]),
    (
        "dispatch",
        "process hexcab.trip.v1",
        &["trip send hexcab.trip.v1", "trip"],
    ),
    (
        "location",
        "FindNearby",
        &["dispatch", "trip", "gateway POST /v1/trips"],
    ),
    (
        "trip",
        "OfferTrip",
        &["dispatch", "trip", "gateway POST /v1/trips"],
    ),
    (
        "gateway",
        "process hexcab.trip.v1",
        &["trip send hexcab.trip.v1"],
    ),
    ("trip", "AcceptOffer", &["gateway"]),
    (
        "payment",
        "process hexcab.trip.v1",
        &["trip send hexcab.trip.v1"],
    ),
    (
        "payment-sandbox",
        "POST /v1/payment_intents",
        &[
            "payment",
            "trip send hexcab.trip.v1",
            "gateway POST /v1/trips",
        ],
    ),
    (
        "payment-sandbox",
        "capture",
        &["payment", "trip send hexcab.trip.v1", "trip", "gateway"],
    ),
];

pub async fn of_a_ride_contains_every_service(city: Arc<City>) {
    let ride = accepted_trip(&city).await;
    let trip = ride.finish(&city).await;
    ride.driver.go_offline(&city).await;

    let id = trip["trace_id"].as_str().expect("the trip has its trace");
    // Services export their spans at intervals, and independently of each other.
    let last = Mutex::new(Vec::new());
    let expected = || {
        format!(
            "the trace is complete; missing:\n{}",
            last.lock().join("\n")
        )
    };
    let trace = within(TEST_TIMEOUT, expected, || async {
        let trace = city.spans.trace(id).await;
        *last.lock() = missing_spans(&trace);
        last.lock().is_empty().then_some(trace)
    })
    .await;

    let root = trace.roots()[0];
    assert_eq!(
        (root.service.as_str(), root.name.as_str()),
        ("gateway", "POST /v1/quotes")
    );
    assert_eq!(root.parent, "");
    check_consumers(&trace);
    trace.0.iter().for_each(conventions::check);

    let found = city.spans.of_trip(&ride.trip).await;
    let others: Vec<_> = found.iter().filter(|(other, _)| other != id).collect();
    assert!(
        others.is_empty(),
        "these spans of the ride are in other traces: {others:#?}"
    );
    assert_eq!(found.len(), 1, "the trace is found by the trip");
}

/// Also checks every span that the city has exported so far.
pub async fn has_reads_and_writes_of_the_position_store(city: Arc<City>) {
    let ride = hexcab_e2e::grpc::over_grpc(&city, accepted_trip(&city)).await;
    let collector = city.spans.own().expect("the tests' collector");
    let has = |name| !collector.traces_with(|span| span.name == name).is_empty();
    if city.position_store().is_some() {
        hexcab_e2e::eventually("CQL requests have spans", || async {
            // Location reads the store for a driver whose position is some seconds old.
            ride.rider.trip(&ride.trip).await.ok();
            (has("SELECT driver_last") && has("INSERT driver_last")).then_some(())
        })
        .await;
    }
    ride.finish(&city).await;
    ride.driver.go_offline(&city).await;
    await_fair_shares(&city).await;
    // The trip service exports its spans in order.
    let is_lookup = |span: &Span| span.service == "trip" && span.name.ends_with("/GetTrip");
    let lookups = collector.traces_with(is_lookup).len();
    hexcab_e2e::eventually("a later span of the trip service arrives", || async {
        ride.rider.trip(&ride.trip).await.ok();
        (collector.traces_with(is_lookup).len() > lookups).then_some(())
    })
    .await;
    for span in collector
        .traces_with(|_| true)
        .iter()
        .flat_map(|(_, spans)| spans)
    {
        conventions::check(span);
        let is_read = ["/Get", "/List", "SELECT ", "GET "]
            .iter()
            .any(|verb| span.name.contains(verb));
        assert!(
            !is_read || !span.parent.is_empty() || span.service == "gateway",
            "a poll has started a trace: {span:?}"
        );
        assert!(
            !span.name.contains("QueueService/Save") || !span.parent.is_empty(),
            "a periodic save has started a trace: {span:?}"
        );
    }
}

/// Dispatch saves them within a minute of the city's first ride.
async fn await_fair_shares(city: &City) {
    let queues = QueueServiceClient::new(service_channel(city, "trip"));
    let expected = || "dispatch has saved the fair shares".to_owned();
    within(TEST_TIMEOUT, expected, || async {
        let request = GetFairSharesRequest { city: "sf".into() };
        let saved = queues.clone().get_fair_shares(request).await.ok()?;
        saved.into_inner().save_time
    })
    .await;
}

/// Describes everything that the trace of a ride must contain but does not yet.
fn missing_spans(trace: &Trace) -> Vec<String> {
    let mut missing = Vec::new();
    let roots = trace.roots();
    if roots.len() != 1 {
        missing.push(format!("one root instead of {roots:#?}"));
    }
    let services: BTreeSet<&str> = trace.0.iter().map(|span| span.service.as_str()).collect();
    let absent = SERVICES
        .iter()
        .filter(|service| !services.contains(*service));
    missing.extend(absent.map(|service| format!("spans of {service}")));
    for (service, name, ancestors) in ANCESTORS {
        let mut spans = trace.named(service, name);
        if !spans.any(|span| contains_in_order(&trace.ancestry(span)[1..], ancestors)) {
            missing.push(format!(
                "a {service} span {name:?} below {ancestors:?}:\n{}",
                describe(trace)
            ));
        }
    }
    let is_consumer = |span: &&Span| span.kind == SpanKind::Consumer;
    let consumers = trace.0.iter().filter(is_consumer).count();
    if consumers < CONSUMER_SPANS_MIN {
        missing.push(format!(
            "{CONSUMER_SPANS_MIN} consumer spans instead of {consumers}"
        ));
    }
    for service in WITH_DATABASE {
        let is_query = |span: &Span| {
            let system = span.attributes.get("db.system.name");
            span.service == service && system.is_some_and(|name| name == "postgresql")
        };
        if !trace.0.iter().any(is_query) {
            missing.push(format!("a database span of {service}"));
        }
    }
    missing
}

fn contains_in_order(lines: &[String], texts: &[&str]) -> bool {
    let mut rest = lines.iter();
    texts
        .iter()
        .all(|text| rest.any(|line| line.contains(text)))
}

/// Checks that every consumer's span is the child of its producer's, and linked to it.
fn check_consumers(trace: &Trace) {
    let consumers = trace
        .0
        .iter()
        .filter(|span| span.kind == SpanKind::Consumer);
    for span in consumers {
        let parent = trace.get(&span.parent).expect("its parent is in the trace");
        assert_eq!(
            parent.kind,
            SpanKind::Producer,
            "{span:?} has the parent {parent:?}"
        );
        assert!(
            span.links.contains(&parent.id),
            "{span:?} is not linked to its producer"
        );
    }
}

/// One line for each span, with its ancestors.
fn describe(trace: &Trace) -> String {
    trace
        .0
        .iter()
        .map(|span| trace.ancestry(span).join(" < "))
        .collect::<Vec<_>>()
        .join("\n")
}
