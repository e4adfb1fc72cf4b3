//! What an API key with `orders:read` or `orders:write` may do: order rides, and follow, call and
//! cancel those that it has ordered. Every other route is closed to it, and another trip gives the
//! same answer as a missing one.

use hexcab_types::{OperatorId, TripId};
use http::{Extensions, StatusCode};

use super::access::Access;
use crate::{
    api::{path_parameter::PathParameter, problem::Problem},
    peers::Peers,
};

/// Their handlers limit the request to the key.
const ORDERS: [&str; 2] = ["/v1/operator/quotes", "/v1/operator/trips"];
const OF_ORDER: [&str; 3] = [
    "/v1/operator/trips/{id}",
    "/v1/operator/trips/{id}/end",
    "/v1/operator/trips/{id}/ready",
];

pub(crate) async fn check(
    peers: &Peers,
    key: OperatorId,
    path: &str,
    access: Access,
    request: &Extensions,
) -> Result<(), Problem> {
    if ORDERS.contains(&path) || matches!(access, Access::UsersAndKeys(_)) {
        return Ok(());
    }
    if !OF_ORDER.contains(&path) {
        return Err(refusal("use this route"));
    }
    let id: TripId = PathParameter::get(request)?.id()?.into();
    let is_own = peers
        .get_trip(id)
        .await
        .map(|trip| trip.booked_by == key.name());
    match is_own {
        Ok(true) => Ok(()),
        Err(problem) if problem.status != StatusCode::NOT_FOUND => Err(problem),
        Ok(false) | Err(_) => Err(Problem::no_such_trip()),
    }
}

pub(crate) fn refusal(action: &str) -> Problem {
    let detail = format!(
        "this API key is limited to its own orders, and may not {action}; that needs a key with trips:read or trips:write"
    );
    Problem::new(StatusCode::FORBIDDEN, "SCOPE_MISSING", detail)
}
