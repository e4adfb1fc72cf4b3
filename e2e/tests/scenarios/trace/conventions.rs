//! The attributes that OpenTelemetry's semantic conventions require of a span, with their types.

use hexcab_e2e::collector::Span;
use opentelemetry_proto::tonic::trace::v1::span::SpanKind::{
    self, Client, Consumer, Producer, Server,
};

/// The attribute by which a convention is recognised, the kind of span, and what that must have.
const REQUIRED: [(&str, SpanKind, &[&str]); 8] = [
    (
        "rpc.system.name",
        Client,
        &["rpc.method", "server.address", "server.port:int"],
    ),
    ("rpc.system.name", Server, &["rpc.method"]),
    (
        "http.request.method",
        Client,
        &["url.full", "server.address", "server.port:int"],
    ),
    (
        "http.request.method",
        Server,
        &["url.path", "url.scheme", "http.route"],
    ),
    (
        "db.system.name",
        Client,
        &["db.namespace", "db.operation.name"],
    ),
    (
        "db.query.text",
        Client,
        &["db.system.name", "db.collection.name"],
    ),
    (
        "messaging.system.name",
        Producer,
        &[
            "messaging.operation.name",
            "messaging.operation.type",
            "messaging.destination.name",
        ],
    ),
    (
        "messaging.system.name",
        Consumer,
        &[
            "messaging.operation.name",
            "messaging.operation.type",
            "messaging.destination.name",
            "messaging.destination.partition.id",
            "kafka.offset:int",
        ],
    ),
];

pub fn check(span: &Span) {
    let has = |name: &str| span.attributes.contains_key(name);
    let mut is_covered = false;
    for (_, _, names) in REQUIRED
        .iter()
        .filter(|(by, kind, _)| has(by) && span.kind == *kind)
    {
        is_covered = true;
        for name in *names {
            assert!(has(name), "{name} is missing: {span:?}");
        }
        assert!(
            has("error.type") || !has("otel.status_code"),
            "a failure has no error.type: {span:?}"
        );
    }
    assert!(
        is_covered || ![Client, Producer, Consumer].contains(&span.kind),
        "no convention: {span:?}"
    );
    assert!(
        !has("http.response.status_code"),
        "the status must be an integer: {span:?}"
    );
}
