//! Creates the spans of the gateway. All steps of a ride are in one trace.
//!
//! - A quote starts a new trace. Pricing signs its context into the quote.
//! - The request for a trip continues the quote's trace.
//! - Every later command continues the trip's trace. Its context comes from the cache or from the
//!   trip service.
//! - A read request has a trace of its own. That of a poll is not exported.
//!
//! If the client sent a trace context, the span links to it.
//!
//! Invariant: only spans in the ride's trace have `hexcab.trip.id`, so a search for the trip finds
//! one trace.

use hexcab_proto::trip::v1::Trip;
use hexcab_types::TripId;
use tracing::{Span, field::Empty};

use crate::api::problem::Problem;

/// The parts of an HTTP request that its span records.
#[derive(Debug)]
pub struct RequestInfo<'a> {
    pub method: &'a str,
    /// The template of the matched route; empty when none matched.
    pub route: &'a str,
    /// The path without the query, which may contain a token, and [without a
    /// secret](path_without_secret).
    pub path: &'a str,
    /// The trace context that the client sent.
    pub traceparent: Option<&'a str>,
    pub trip: Option<TripId>,
}

/// The path for a span: that of the route if one of its parts is a secret. A path without a route is
/// left out, because people also type secret addresses, for example with a slash at the end.
pub fn path_without_secret<'a>(route: &'a str, path: &'a str) -> &'a str {
    if route.is_empty() || route.contains("{key}") {
        route
    } else {
        path
    }
}

/// Creates the span of an HTTP request, as a child of the ride's context `ride` if there is one.
pub fn request(info: &RequestInfo<'_>, ride: Option<&str>) -> Span {
    let name = if info.route.is_empty() {
        info.method.to_owned()
    } else {
        format!("{} {}", info.method, info.route)
    };
    let span = tracing::info_span!(
        parent: None,
        "gateway.request",
        otel.name = name,
        otel.kind = "server",
        otel.status_code = Empty,
        http.request.method = info.method,
        http.route = info.route,
        url.path = info.path,
        url.scheme = "http",
        http.response.status_code = Empty,
        error.type = Empty,
        hexcab.user = Empty,
        hexcab.trip.id = Empty,
    );
    set_ride_parent(&span, ride, info.trip);
    if let Some(client) = info.traceparent {
        hexcab_telemetry::add_link(&span, client);
    }
    span
}

/// Like [`request`], for a public RPC.
pub(crate) fn rpc(name: &'static str, info: &RequestInfo<'_>, ride: Option<&str>) -> Span {
    let span = tracing::info_span!(
        parent: None,
        "gateway.rpc",
        otel.name = name,
        otel.kind = "server",
        otel.status_code = Empty,
        rpc.system.name = "grpc",
        rpc.method = name,
        rpc.status_code = Empty,
        // The deprecated name, which dashboards may still use.
        rpc.response.status_code = Empty,
        error.type = Empty,
        hexcab.user = Empty,
        hexcab.trip.id = Empty,
    );
    set_ride_parent(&span, ride, info.trip);
    if let Some(client) = info.traceparent {
        hexcab_telemetry::add_link(&span, client);
    }
    span
}

/// Whether the client records this trace: the lowest bit of the fourth field, by W3C Trace Context.
pub(crate) fn is_sampled(traceparent: &str) -> bool {
    traceparent
        .split('-')
        .nth(3)
        .and_then(|flags| u8::from_str_radix(flags, 16).ok())
        .is_some_and(|flags| flags & 1 == 1)
}

/// A parent whose trace is not exported. Its id is still in logs and errors.
pub(crate) fn unsampled_context() -> String {
    format!(
        "00-{:032x}-{:016x}-00",
        rand::random::<u128>(),
        rand::random::<u64>()
    )
}

/// A span ignores the status of the other transport, because it has no such field.
pub(crate) fn record_response(span: &Span, status: http::StatusCode, problem: Option<&Problem>) {
    let code = problem.map_or(tonic::Code::Ok, Problem::grpc_code);
    span.record("http.response.status_code", i64::from(status.as_u16()));
    let name = hexcab_proto::errors::CODES[code as usize];
    span.record("rpc.status_code", name);
    span.record("rpc.response.status_code", name);
    record_error(span, problem);
}

/// Creates the span of a command in a session, as a child of the ride's context `ride` if there is
/// one.
pub fn command(verb: &'static str, trip: TripId, ride: Option<&str>) -> Span {
    let span = tracing::info_span!(
        parent: None,
        "gateway.command",
        otel.name = verb,
        otel.kind = "server",
        otel.status_code = Empty,
        error.type = Empty,
        hexcab.trip.id = Empty,
    );
    set_ride_parent(&span, ride, Some(trip));
    span
}

/// Creates the span for sending a trip event to sessions. It is a child of the event consumer's
/// span, and names the trip only when that span is in the ride's trace.
pub fn push(id: TripId, trip: &Trip) -> Span {
    let span = tracing::info_span!(
        "gateway.push",
        hexcab.trip.id = Empty,
        hexcab.version = trip.version,
        hexcab.sessions = Empty,
    );
    let own = hexcab_telemetry::traceparent_of(&span);
    let trace = own.as_deref().and_then(hexcab_telemetry::trace_id);
    if trace.is_some() && trace == hexcab_telemetry::trace_id(&trip.traceparent) {
        record_trip_id(&span, id);
    }
    span
}

fn set_ride_parent(span: &Span, ride: Option<&str>, trip: Option<TripId>) {
    let Some(ride) = ride.filter(|text| hexcab_telemetry::trace_id(text).is_some()) else {
        return;
    };
    hexcab_telemetry::set_parent(span, ride);
    if let Some(trip) = trip {
        record_trip_id(span, trip);
    }
}

fn record_trip_id(span: &Span, trip: TripId) {
    span.record("hexcab.trip.id", tracing::field::display(trip));
}

/// Records the error of a request or command.
pub fn record_error(span: &Span, problem: Option<&Problem>) {
    let Some(problem) = problem else { return };
    span.record("error.type", problem.reason.as_str());
    if problem.status.is_server_error() {
        span.record("otel.status_code", "ERROR");
    }
}

#[cfg(test)]
mod tests {

    use super::*;

    #[test]
    fn a_path_has_no_secret() {
        for (route, path, recorded) in [
            (
                "/v1/traccar/{key}",
                "/v1/traccar/pos_09jv4dpz",
                "/v1/traccar/{key}",
            ),
            ("/f/{key}", "/f/q83vEjRW", "/f/{key}"),
            (
                "/v1/desks/{key}/trips",
                "/v1/desks/q83vEjRW/trips",
                "/v1/desks/{key}/trips",
            ),
            ("", "/f/q83vEjRW/", ""),
            (
                "/v1/trips/{id}/tip",
                "/v1/trips/%37/tip",
                "/v1/trips/%37/tip",
            ),
        ] {
            assert_eq!(path_without_secret(route, path), recorded);
        }
    }
}
