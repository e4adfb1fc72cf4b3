//! Calls every route as an operator and with an API key of a partner fleet, and compares the
//! answers with the declared [`FleetRule`]. A route without a rule is closed to them.

use std::collections::BTreeSet;

use hexcab_gateway::{FleetRule, Role, Route, Scope};
use hexcab_proto::{
    identity::v1::{Driver, DriverState},
    trip::v1::{State, Trip},
};
use serde_json::json;

use super::{
    ask, ask_with_slash, new_id, objects::content, open, refusal, routes, spellings::SPELLINGS,
};
use crate::{
    fleets::{ACME, of_acme, trip_of_acme},
    harness::{Harness, driver, id, rider, then, trip},
};

/// These limited routes name no fleet to another service with the example request of the API
/// reference. Tests in `fleets` and `dispatcher` show their limits.
const WITHOUT_CALLS: [&str; 4] = [
    // It asks about the driver of each alert, and there is none.
    "GET /v1/operator/alerts",
    // It needs a quote.
    "POST /v1/operator/trips",
    // It is a WebSocket.
    "GET /v1/operator/live",
    // It removes what is for the house from the answer.
    "GET /v1/operator/fleets",
];

fn for_operators() -> impl Iterator<Item = Route> {
    let is_for_operators = |route: &Route| {
        route.access.needs_token() && route.access.objects(Role::Operator).is_some()
    };
    routes().filter(is_for_operators)
}

/// The tokens of an operator of acme, and of an API key if the route is for keys, too.
fn callers(harness: &Harness, route: &Route) -> Vec<String> {
    let scopes = Scope::ALL.map(Scope::as_str).join(",");
    let key = route
        .access
        .scope()
        .map(|_| format!("hexcab_key_{scopes}@acme"));
    std::iter::once(harness.token(&of_acme()))
        .chain(key)
        .collect()
}

#[tokio::test]
async fn a_route_without_a_rule_is_closed_to_partner_fleets() {
    let harness = open().await;
    let mut closed = 0;
    for route in for_operators() {
        for token in callers(&harness, &route) {
            let answer = ask(&harness, &route, Some(&token), "", &new_id()).await;
            let expected = route.fleets.is_none().then_some((403, "WRONG_ROLE"));
            let asked = format!("{} {} with {token}", route.method, route.path);
            assert_eq!(refusal(&answer), expected, "{asked}: {answer:?}");
        }
        closed += usize::from(route.fleets.is_none());
    }
    assert!(closed > 20, "{closed}");
}

/// Adds an object to which the rule applies, of acme or of somebody else, and returns its id.
fn add(harness: &Harness, rule: FleetRule, is_own: bool) -> String {
    let new_trip = |driver: &str| {
        let before = if is_own {
            trip_of_acme(State::Offered)
        } else {
            trip(State::Offered, 1)
        };
        let rider = rider();
        Trip {
            rider,
            ..then(&before, State::EnRoute, driver)
        }
    };
    match rule {
        FleetRule::Trip | FleetRule::OwnTrip => {
            let trip = new_trip(&driver());
            harness.peers.put(&trip);
            id(&trip.name).to_owned()
        }
        FleetRule::Rider | FleetRule::Caller => {
            let trip = new_trip(&driver());
            harness.peers.put(&trip);
            id(&trip.rider).to_owned()
        }
        FleetRule::Driver => {
            let fleet = if is_own { ACME } else { "fleets/other" };
            let driver = Driver {
                name: driver(),
                fleet: fleet.to_owned(),
                state: DriverState::Approved.into(),
                ..Driver::default()
            };
            let mut drivers = harness.peers.drivers.lock();
            drivers.insert(driver.name.clone(), driver.clone());
            id(&driver.name).to_owned()
        }
        FleetRule::Limited | FleetRule::Own | FleetRule::Shared => new_id(),
    }
}

#[tokio::test]
async fn an_object_of_another_fleet_answers_as_a_missing_one() {
    let harness = open().await;
    let mut compared = BTreeSet::new();
    for route in for_operators() {
        let Some((rule, reason)) = route
            .fleets
            .and_then(|rule| Some((rule, rule.not_found()?)))
        else {
            continue;
        };
        for token in callers(&harness, &route) {
            let caller = Some(&*token);
            let ask = async |id: &str| content(&ask(&harness, &route, caller, "", id).await);
            for (spelling, write) in SPELLINGS {
                let asked = format!("{} {} with {token}, {spelling}", route.method, route.path);
                let missing = ask(&write(&new_id())).await;
                assert_eq!(
                    (missing.0, &missing.1["reason"]),
                    (404, &json!(reason)),
                    "{asked}"
                );
                let foreign = add(&harness, rule, false);
                assert_eq!(ask(&write(&foreign)).await, missing, "{asked}");
                let own = add(&harness, rule, true);
                assert_ne!(ask(&write(&own)).await, missing, "{asked}");
            }
            let own = add(&harness, rule, true);
            let with_slash = ask_with_slash(&harness, &route, caller, "", &own).await;
            with_slash.refused(404, "ROUTE_NOT_FOUND");
            // An id that cannot be read is refused, too.
            for no_id in ["7", "%00", "%ff", "all"] {
                let (status, body, _) = ask(no_id).await;
                assert_eq!((status, &body["reason"]), (400, &json!("FIELD_INVALID")));
            }
        }
        compared.insert(rule.as_str());
    }
    assert_eq!(compared.len(), 5, "{compared:?}");
}

#[tokio::test]
async fn a_limited_route_names_the_fleet_to_the_other_services() {
    let harness = open().await;
    let token = harness.token(&of_acme());
    let mut without_calls = BTreeSet::new();
    for route in for_operators().filter(|route| route.fleets == Some(FleetRule::Limited)) {
        harness.peers.forget_calls();
        ask(&harness, &route, Some(&token), "", &new_id()).await;
        let calls = harness.peers.all_calls();
        let names_fleet = calls.iter().any(|call| call.body.contains("acme"));
        if !names_fleet {
            without_calls.insert(format!("{} {}", route.method, route.path));
        }
    }
    let expected = WITHOUT_CALLS.map(str::to_owned);
    assert_eq!(without_calls, BTreeSet::from(expected));
}

#[tokio::test]
async fn a_fleet_may_act_only_on_trips_of_its_own_cars() {
    let harness = open().await;
    let me = harness.user(&of_acme());
    // Acme has handed this trip to another fleet, so it only sees it.
    let handed = Trip {
        fleet: "fleets/other".to_owned(),
        ..then(&trip(State::Offered, 1), State::EnRoute, &driver())
    };
    harness.peers.put(&handed);
    let seen = (handed.name.clone(), ACME.to_owned());
    harness.peers.handed.lock().insert(seen);
    let path = format!("/v1/operator/trips/{}", id(&handed.name));
    assert_eq!(me.get(&path).await.status, 200);
    let reassign = format!("{path}/reassign");
    let refused = me.post(&reassign, json!({"note": "x"})).await;
    refused.refused(404, "TRIP_NOT_FOUND");

    // A driver of another fleet cannot get a trip of acme.
    let own = trip_of_acme(State::Requested);
    let foreign = driver();
    harness.peers.put(&own);
    let path = format!("/v1/operator/trips/{}/assign", id(&own.name));
    let body = json!({"driver": id(&foreign), "note": "is near"});
    me.post(&path, body).await.refused(404, "DRIVER_NOT_FOUND");
}
