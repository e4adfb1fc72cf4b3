//! The errors of a route by status: those of its arguments, of its access, of the RPCs that it
//! calls, and of the middleware.

use std::collections::{BTreeMap, BTreeSet};

use hexcab_proto::errors::{Errors, of_rpcs};
use http::StatusCode;
use serde_json::{Map, Value, json};
use tonic::Code;

use super::Route;
use crate::{
    api::{operation::Operation, problem},
    callers::{
        access::{Access, Role},
        fleet_access::FleetRule,
    },
};

/// Errors of every route, from the middleware.
const OF_EVERY_ROUTE: [(StatusCode, &str); 4] = [
    (StatusCode::TOO_MANY_REQUESTS, "RATE_LIMITED"),
    (StatusCode::INTERNAL_SERVER_ERROR, "INTERNAL"),
    (StatusCode::SERVICE_UNAVAILABLE, "OVERLOADED"),
    (StatusCode::GATEWAY_TIMEOUT, "DEADLINE_EXCEEDED"),
];

/// Errors of RPCs that the same call for an operator or a desk never gets.
const OF_RIDERS_ONLY: [&str; 1] = ["NO_CAR_IN_TIME"];

/// The Response Objects for errors. Routes with the same reasons share one.
pub struct ErrorResponses {
    problem: Value,
    rpcs: BTreeMap<String, Errors>,
    known: BTreeMap<(u16, BTreeSet<String>), String>,
}

impl ErrorResponses {
    pub fn new(problem: Value) -> Self {
        Self {
            problem,
            rpcs: of_rpcs().expect("a test reads the comments of all RPCs"),
            known: BTreeMap::new(),
        }
    }

    /// The errors of a route: references to the responses, by status.
    pub fn for_route(&mut self, route: &Route, operation: &Operation<'_>) -> Map<String, Value> {
        let mut errors = operation.errors.clone();
        let mut add = |status: StatusCode, reason: &str| {
            errors.insert((status.as_u16(), reason.to_owned()));
        };
        for (status, reason) in OF_EVERY_ROUTE.iter().chain(route.errors) {
            add(*status, reason);
        }
        if route.access.needs_token() && !route.method.is_safe() {
            add(StatusCode::FORBIDDEN, "HEADER_MISSING");
        }
        for (status, reason) in of_access(route.access) {
            add(status, reason);
        }
        if let Some(reason) = route.fleets.and_then(FleetRule::not_found) {
            add(StatusCode::NOT_FOUND, reason);
        }
        for rpc in route.rpcs {
            let of_rpc = self
                .rpcs
                .get(*rpc)
                .unwrap_or_else(|| panic!("{}: there is no RPC {rpc}", route.path));
            // An interrupted connection has no reason.
            let interrupted = (Code::Unavailable, String::new());
            for (code, reason) in of_rpc.iter().chain([&interrupted]) {
                if OF_RIDERS_ONLY.contains(&reason.as_str())
                    && !matches!(route.access, Access::Rider)
                {
                    continue;
                }
                let (status, reason) = problem::for_apps(*code, reason);
                add(status, &reason);
            }
        }
        let mut by_status: BTreeMap<u16, BTreeSet<String>> = BTreeMap::new();
        for (status, reason) in errors {
            by_status.entry(status).or_default().insert(reason);
        }
        by_status
            .into_iter()
            .map(|(status, reasons)| (status.to_string(), self.reference(status, reasons)))
            .collect()
    }

    fn reference(&mut self, status: u16, reasons: BTreeSet<String>) -> Value {
        let next = self
            .known
            .keys()
            .filter(|(known, _)| *known == status)
            .count()
            + 1;
        let name = self
            .known
            .entry((status, reasons))
            .or_insert_with(|| format!("Error{status}.{next}"));
        json!({"$ref": format!("#/components/responses/{name}")})
    }

    pub fn into_components(self) -> Map<String, Value> {
        let response = |status: u16, reasons: &BTreeSet<String>| {
            let names: Vec<String> = reasons.iter().map(|reason| format!("`{reason}`")).collect();
            json!({
                "description": names.join(", "),
                "content": {"application/problem+json": {"schema": {
                    "allOf": [self.problem],
                    "properties": {"status": {"const": status}, "reason": {"enum": reasons}},
                }}},
            })
        };
        self.known
            .iter()
            .map(|((status, reasons), name)| (name.clone(), response(*status, reasons)))
            .collect()
    }
}

fn of_access(access: Access) -> Vec<(StatusCode, &'static str)> {
    if !access.needs_token() {
        return Vec::new();
    }
    let mut errors: Vec<_> = [
        "TOKEN_MISSING",
        "TOKEN_EXPIRED",
        "TOKEN_INVALID",
        "SESSION_ENDED",
    ]
    .map(|reason| (StatusCode::UNAUTHORIZED, reason))
    .into();
    // The gateway may have to ask identity who the caller is.
    errors.push((StatusCode::SERVICE_UNAVAILABLE, "DEPENDENCY_UNAVAILABLE"));
    let refuses = |role: Role| role != Role::Stranger && access.objects(role).is_none();
    if Role::ALL.into_iter().any(refuses) {
        errors.push((StatusCode::FORBIDDEN, "WRONG_ROLE"));
    }
    if access.scope().is_some() {
        errors.push((StatusCode::FORBIDDEN, "SCOPE_MISSING"));
    }
    errors
}
