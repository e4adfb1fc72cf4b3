//! Finds what only one transport has, by comparing the gateway's OpenAPI and AsyncAPI documents with
//! the protos.

use std::collections::BTreeSet;

use super::{
    SESSION, Transport,
    shape::{Pairing, websocket_types},
};
use crate::City;

/// Reasons that the protos leave out: those of every call, and those of JSON and cookies.
const COMMON_REASONS: [&str; 20] = [
    "BODY_BROKEN",
    "BODY_NOT_JSON",
    "BODY_TOO_LARGE",
    "CONTENDED",
    "DEADLINE_EXCEEDED",
    "DEPENDENCY_UNAVAILABLE",
    "FIELD_INVALID",
    "HEADER_MISSING",
    "INTERNAL",
    "OVERLOADED",
    "RATE_LIMITED",
    "REQUEST_ID_REUSED",
    "REQUEST_IN_FLIGHT",
    "REQUEST_TIMEOUT",
    "SESSION_ENDED",
    "TOKEN_EXPIRED",
    "TOKEN_INVALID",
    "TOKEN_MISSING",
    "UNAVAILABLE",
    "WRONG_ROLE",
];

/// The fields, session messages and error reasons that only one transport has.
pub async fn differences(city: &City) -> BTreeSet<String> {
    let transport = Transport::new(city).await;
    &of_routes(&transport) | &of_sessions(&transport)
}

fn of_routes(transport: &Transport) -> BTreeSet<String> {
    let mut pairing = Pairing::new(&transport.openapi);
    let errors = hexcab_proto::errors::of_rpcs().expect("lists of errors");
    for (name, method, route) in hexcab_proto::REST_ROUTES {
        let rpc = transport.rpc(name);
        // The messages of a watch are those of GetTrip and CreateCallerTrip.
        if rpc.is_server_streaming() {
            continue;
        }
        pairing.operation(&rpc, method, route);
        let responses = &transport.openapi["paths"][route][method.to_lowercase()]["responses"];
        let over_rest: BTreeSet<&str> = responses
            .as_object()
            .expect("responses")
            .values()
            .flat_map(|response| pairing.parts(response))
            .filter_map(|response| {
                response
                    .pointer("/content/application~1problem+json/schema/properties/reason/enum")?
                    .as_array()
            })
            .flatten()
            .filter_map(|reason| reason.as_str())
            .collect();
        let documented = &errors[name.trim_start_matches("hexcab.gateway.v1.")];
        let over_grpc = documented
            .iter()
            .map(|(_, reason)| reason.as_str())
            .collect();
        let differing = over_rest
            .symmetric_difference(&over_grpc)
            .filter(|reason| !COMMON_REASONS.contains(reason));
        pairing
            .unpaired
            .extend(differing.map(|reason| format!("error of {}: {reason}", rpc.name())));
    }
    pairing.unpaired
}

fn of_sessions(transport: &Transport) -> BTreeSet<String> {
    let mut pairing = Pairing::new(&transport.asyncapi);
    let session = transport.rpc(SESSION);
    let mut messages = transport.asyncapi["channels"]["driver"]["messages"]
        .as_object()
        .expect("messages")
        .clone();
    for case in session.input().fields().chain(session.output().fields()) {
        pairing.session_message(&case);
        messages.retain(|name, _| websocket_types(&case).all(|paired| paired != name));
    }
    pairing
        .unpaired
        .extend(messages.keys().map(|name| format!("REST: {name}")));
    pairing.unpaired
}
