//! Own, foreign and missing objects: what a caller learns about them, and in whose name the gateway
//! asks the other services.
//!
//! [`Ownership`] stands before the fakes of all services and refuses what the real ones refuse: a
//! request about an object that does not exist, or belongs to somebody whom the request does not
//! name. So these tests show that the gateway passes on the object of the path and the user of the
//! token. Each service has its own tests that it compares them. Only trips are compared in the
//! gateway, too.

use std::{
    collections::{BTreeSet, HashMap},
    convert::Infallible,
    pin::Pin,
    sync::Arc,
    task::{Context, Poll},
};

use hexcab_chassis::status;
use hexcab_gateway::{Objects, Role, Route};
use hexcab_proto::trip::v1::{State, Trip};
use hexcab_telemetry::trace_id;
use http::{Request, Response};
use http_body_util::{BodyExt as _, Full};
use parking_lot::Mutex;
use serde_json::{Value, json};
use tonic::{Code, Status, body::Body};
use tower::{Layer, Service};
use uuid::Uuid;

use super::{ask_with_slash, new_id, open, routes, spellings::SPELLINGS, token, user};
use crate::{
    harness::{Harness, HttpResponse, RIDE_TRACE, driver, id, offered, rider, then},
    operator_accounts::KEY,
    peers::{Peers, signed_quote},
};

/// Calls that are not about an object, or whose request never ends.
const NOT_CHECKED: [&str; 4] = [
    "/RecordAction",
    "/StreamPings",
    "/WatchAccess",
    "/WatchArea",
];
/// These routes for own objects ask no service with the example request of the API reference.
const WITHOUT_CALLS: [&str; 8] = [
    // The session of the token. Tokens of tests have none.
    "DELETE /v1/sessions/current",
    // The city of the example has no ranks.
    "GET /v1/driver/queue",
    "GET /v1/driver/ws",
    "GET /v1/rider/ws",
    "GET /v1/sessions/current",
    // These first read the named trips, and compare their rider.
    "POST /v1/bookings/cancel",
    "POST /v1/bookings/move",
    "POST /v1/bookings/move/prices",
];

/// The objects that exist, and the users that were named.
#[derive(Debug, Default)]
pub struct Owners {
    /// The owner of each object by name; empty for an object without an owner. While there is no
    /// object, nothing is checked.
    owners: Mutex<HashMap<String, String>>,
    /// The users that the calls have named.
    named: Mutex<BTreeSet<String>>,
}

impl Owners {
    pub fn add(&self, object: &str, owner: &str) {
        let mut owners = self.owners.lock();
        owners.insert(object.to_owned(), owner.to_owned());
    }

    fn check(&self, request: &[u8], trips: Option<&HashMap<String, Trip>>) -> Result<(), Status> {
        let owners = self.owners.lock();
        let mut names = names(request);
        // A photo is in the query, not in the path. Identity compares it with the named driver.
        names.retain(|name| !name.starts_with("photos/"));
        // So are the members, desks and vouchers of a customer.
        let of_customer = ["members/", "desks/", "vouchers/"];
        names.retain(|name| !of_customer.iter().any(|kind| name.starts_with(kind)));
        // The customers of a key are in the body. Identity checks that they exist.
        if names.iter().any(|name| name.starts_with("keys/")) {
            names.retain(|name| !name.starts_with("customers/"));
        }
        // Positions have the id of their driver as bytes.
        let drivers = owners.keys().filter(|name| name.starts_with("drivers/"));
        names.extend(drivers.filter(|name| contains_id(request, name)).cloned());
        let users = ["riders/", "drivers/", "operators/"];
        let users = names
            .iter()
            .filter(|name| users.iter().any(|kind| name.starts_with(kind)));
        self.named.lock().extend(users.cloned());
        for name in &names {
            let is_owned = if name.starts_with("trips/") {
                trips.is_none_or(|trips| trips.contains_key(name))
            } else {
                owners
                    .get(name)
                    .is_some_and(|owner| owner.is_empty() || names.contains(owner))
            };
            if !is_owned {
                // The same error for a foreign and a missing object. Every RPC can return it.
                let code = Code::InvalidArgument;
                let reason = "FIELD_INVALID";
                let message = "there is no such object";
                return Err(status::error(code, reason, "test.hexcab", message));
            }
        }
        Ok(())
    }
}

fn contains_id(message: &[u8], name: &str) -> bool {
    let id: Uuid = id(name).parse().unwrap();
    message.windows(16).any(|bytes| bytes == id.as_bytes())
}

/// The resource names in a message, such as `cards/…`.
fn names(message: &[u8]) -> BTreeSet<String> {
    const ID: usize = 36;
    let slashes = message
        .iter()
        .enumerate()
        .filter(|(_, byte)| **byte == b'/');
    let named = slashes.filter_map(|(at, _)| {
        let id = std::str::from_utf8(message.get(at + 1..at + 1 + ID)?).ok()?;
        let id = Uuid::parse_str(id).ok()?;
        let kind: Vec<u8> = message[..at]
            .iter()
            .rev()
            .copied()
            .take_while(u8::is_ascii_alphabetic)
            .collect();
        let kind: String = kind.into_iter().rev().map(char::from).collect();
        (!kind.is_empty()).then(|| format!("{kind}/{id}"))
    });
    named.collect()
}

/// Checks every call before it comes to a fake.
#[derive(Clone)]
pub struct Ownership(pub Arc<Peers>);

impl<S> Layer<S> for Ownership {
    type Service = Checked<S>;
    fn layer(&self, inner: S) -> Checked<S> {
        let peers = self.0.clone();
        Checked { peers, inner }
    }
}

#[derive(Clone)]
pub struct Checked<S> {
    peers: Arc<Peers>,
    inner: S,
}

impl<S> Service<Request<Body>> for Checked<S>
where
    S: Service<Request<Body>, Response = Response<Body>, Error = Infallible>
        + Clone
        + Send
        + 'static,
    S::Future: Send + 'static,
{
    type Response = Response<Body>;
    type Error = Infallible;
    type Future = Pin<Box<dyn Future<Output = Result<Response<Body>, Infallible>> + Send>>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        self.inner.poll_ready(context)
    }

    fn call(&mut self, request: Request<Body>) -> Self::Future {
        let spare = self.inner.clone();
        let mut inner = std::mem::replace(&mut self.inner, spare);
        let path = request.uri().path();
        let is_unused = self.peers.owners.owners.lock().is_empty();
        if is_unused || NOT_CHECKED.iter().any(|method| path.ends_with(method)) {
            return Box::pin(inner.call(request));
        }
        // The fakes of the trip service and of conversations know which trips exist. They or the
        // gateway compare their owners.
        let knows_trips =
            path.starts_with("/hexcab.trip.v1.") || path.contains(".ConversationService/");
        let peers = self.peers.clone();
        Box::pin(async move {
            let (parts, body) = request.into_parts();
            let body = body.collect().await.unwrap().to_bytes();
            let trips = (!knows_trips).then(|| peers.trips.lock().clone());
            if let Err(refused) = peers.owners.check(&body, trips.as_ref()) {
                return Ok(refused.into_http());
            }
            let body = Body::new(Full::from(body));
            inner.call(Request::from_parts(parts, body)).await
        })
    }
}

/// What a caller learns from an answer: its status, its body without the id of the trace, and
/// whether this is the trace of a ride.
pub fn content(answer: &HttpResponse) -> (u16, Value, bool) {
    let mut body = answer.body.clone();
    if let Some(body) = body.as_object_mut() {
        body.remove("instance");
    }
    let trace = answer.header("traceparent").and_then(trace_id);
    (answer.status, body, trace == Some(RIDE_TRACE))
}

/// The kind of the object in a path, as in resource names: `debtPayments` for
/// `/v1/operator/debt-payments/{id}/refund`.
fn kind(route: &Route) -> Option<String> {
    let (before, _) = route.path.split_once("/{id}")?;
    let (_, kind) = before.rsplit_once('/')?;
    let mut words = kind.split('-');
    let first = words.next()?.to_owned();
    Some(words.fold(first, |name, word| {
        let (initial, rest) = word.split_at(1);
        name + &initial.to_uppercase() + rest
    }))
}

/// Adds an object of this kind, and returns its id. `owner` is empty for an object without an
/// owner.
fn add(harness: &Harness, kind: &str, owner: &str) -> String {
    if kind != "trips" {
        let object = new_id();
        harness.peers.owners.add(&format!("{kind}/{object}"), owner);
        return object;
    }
    let or_owner = |role: &str, other: String| {
        if owner.starts_with(role) {
            owner.to_owned()
        } else {
            other
        }
    };
    let rider = or_owner("riders/", rider());
    let driver = or_owner("drivers/", driver());
    let trip = then(&offered(&driver, 2), State::EnRoute, &driver);
    let trip = Trip { rider, ..trip };
    harness.peers.put(&trip);
    for user in [&trip.rider, &trip.driver] {
        harness.peers.owners.add(user, "");
    }
    id(&trip.name).to_owned()
}

#[tokio::test]
async fn a_foreign_object_answers_as_a_missing_one() {
    let harness = open().await;
    let mut compared = BTreeSet::new();
    for route in routes() {
        let Some(kind) = kind(&route) else {
            // The key in the path is the right to see the object.
            assert!(
                !route.path.contains('{') || route.path.contains("/{key}"),
                "{} has another parameter",
                route.path
            );
            continue;
        };
        // These are in the city's folder and have no owner. driving_times.rs tests them.
        if kind == "closures" {
            continue;
        }
        for role in Role::ALL {
            let Some(objects) = route.access.objects(role) else {
                continue;
            };
            // The fakes compare each request with all objects.
            harness.peers.owners.owners.lock().clear();
            harness.peers.trips.lock().clear();
            // For the services, an API key is an operator with the id of the key.
            let name = user(role).unwrap_or_else(|| format!("operators/{}", id(KEY)));
            harness.peers.owners.add(&name, "");
            let token = match role {
                Role::Integration | Role::Tracker => token(&harness, &route, role).unwrap(),
                _ => harness.token(&name),
            };
            let caller = Some(&*token);
            let ask = async |id: &str| content(&super::ask(&harness, &route, caller, "", id).await);
            let missing = ask(&new_id()).await;
            let asked = format!("{} {} as {}", route.method, route.path, role.as_str());
            assert!((400..500).contains(&missing.0), "{asked}: {missing:?}");
            let owner = match objects {
                Objects::Own => name.as_str(),
                Objects::Any => "",
            };
            let other = user(role).filter(|_| objects == Objects::Own);
            if let Some(other) = &other {
                harness.peers.owners.add(other, "");
            }
            // Operators have no trips of their own.
            let can_own = !(owner.starts_with("operators/") && kind == "trips");
            let mut statuses = BTreeSet::new();
            for (spelling, write) in SPELLINGS {
                let asked = format!("{asked}, {spelling}");
                assert_eq!(ask(&write(&new_id())).await, missing, "{asked}");
                if let Some(other) = &other {
                    let foreign = add(&harness, &kind, other);
                    assert_eq!(ask(&write(&foreign)).await, missing, "{asked}");
                }
                if can_own {
                    let own = ask(&write(&add(&harness, &kind, owner))).await;
                    assert_ne!(own, missing, "{asked}");
                    statuses.insert(own.0);
                }
            }
            assert!(statuses.len() <= 1, "{asked}: {statuses:?}");
            let own = add(&harness, &kind, owner);
            let with_slash = ask_with_slash(&harness, &route, caller, "", &own).await;
            with_slash.refused(404, "ROUTE_NOT_FOUND");
            compared.insert((kind.clone(), role.as_str()));
        }
    }
    assert!(compared.len() > 10, "{compared:?}");
}

/// The gateway rejects the unsigned token of an example before it calls any service.
fn with_signed_quote(request: reqwest::RequestBuilder, user: &str) -> reqwest::RequestBuilder {
    let built = request.try_clone().unwrap().build().unwrap();
    let bytes = built.body().and_then(|body| body.as_bytes());
    let mut body: Value = serde_json::from_slice(bytes.unwrap_or_default()).unwrap_or_default();
    let Some(rider) = user.strip_prefix("riders/") else {
        return request;
    };
    if let Some(token) = body.get_mut("quote_token") {
        *token = signed_quote(&json!({"rider": rider})).into();
    } else if let Some(ride) = body.pointer_mut("/rides/0") {
        let claims = json!({"rider": rider, "pickup_at": ride["pickup_at"]});
        ride["quote_token"] = signed_quote(&claims).into();
    } else {
        return request;
    }
    request.body(body.to_string())
}

#[tokio::test]
async fn a_route_for_own_objects_asks_only_in_the_name_of_its_caller() {
    let harness = open().await;
    let mut without_calls = BTreeSet::new();
    for route in routes().filter(|route| !route.path.contains('{')) {
        for role in [Role::Rider, Role::Driver, Role::Operator] {
            if route.access.objects(role) != Some(Objects::Own) {
                continue;
            }
            let name = user(role).unwrap();
            harness.peers.owners.add(&name, "");
            harness.peers.owners.named.lock().clear();
            let token = harness.token(&name);
            let request = super::example(&harness, &route, Some(&token), "", "");
            let answer = super::read(with_signed_quote(request, &name)).await;
            let mut named = std::mem::take(&mut *harness.peers.owners.named.lock());
            if route.path == "/v1/driver/street-rides" {
                // The quote is for a new rider without an account.
                named.retain(|name| !name.starts_with("riders/"));
            }
            if route.path == "/v1/quotes" && role == Role::Rider {
                // The gateway reads the pre-bookings of the cars that location has found. The
                // rider learns only whether one of them is free.
                named.retain(|name| !name.starts_with("drivers/"));
            }
            let asked = format!("{} {} as {}", route.method, route.path, role.as_str());
            if named.is_empty() {
                without_calls.insert(format!("{} {}", route.method, route.path));
            } else {
                assert_eq!(named, BTreeSet::from([name]), "{asked}: {answer:?}");
            }
        }
    }
    assert_eq!(Vec::from_iter(without_calls), WITHOUT_CALLS);
}
