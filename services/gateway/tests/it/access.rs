//! Calls every route as every role and with every scope, and compares the answers with the declared
//! access. [`objects`] does so for own, foreign and missing objects.
//!
//! The routes come from the gateway's own list, and the requests from the examples in the API
//! reference. So a new route is tested without a change here.

mod fleets;
mod objects;
mod rpcs;
mod spellings;
mod trip_payments;

use std::{collections::BTreeSet, path::Path};

use futures::future::join_all;
use hexcab_gateway::{
    Access, Config, Role, Route, SESSION_RPC_ACCESS, Scope, Scopes, routes::groups,
};
use hexcab_testkit::eventually;
use hexcab_types::OperatorRole;
use prost::Message as _;
use prost_types::FileDescriptorSet;
use reqwest::RequestBuilder;
use tonic::Code;
use uuid::Uuid;

pub use self::objects::{Owners, Ownership};
use crate::{
    grpc::App,
    harness::{Harness, HttpResponse, driver, read, rider},
    reference::example_request,
    traccar::position_key,
};

fn routes() -> impl Iterator<Item = Route> {
    groups().into_iter().flat_map(|(_, routes)| routes)
}

/// The name of a new user in this role. Programs and strangers have none.
fn user(role: Role) -> Option<String> {
    match role {
        Role::Rider => Some(rider()),
        Role::Driver => Some(driver()),
        Role::Operator => Some(format!("operators/{}", Uuid::new_v4())),
        Role::Integration | Role::Tracker | Role::Stranger => None,
    }
}

/// An API key with these scopes. The fake of identity reads them from the secret.
fn key(scopes: impl IntoIterator<Item = Scope>) -> String {
    let scopes: Vec<&str> = scopes.into_iter().map(Scope::as_str).collect();
    format!("hexcab_key_{}", scopes.join(","))
}

fn token(harness: &Harness, route: &Route, role: Role) -> Option<String> {
    match role {
        Role::Integration => Some(key(route.access.scope())),
        Role::Tracker => Some(position_key(&driver())),
        Role::Rider | Role::Driver | Role::Operator | Role::Stranger => {
            user(role).map(|name| harness.token(&name))
        }
    }
}

/// Sends the example request of a route, for the object with this id.
async fn ask(
    harness: &Harness,
    route: &Route,
    token: Option<&str>,
    address: &str,
    id: &str,
) -> HttpResponse {
    read(example(harness, route, token, address, id)).await
}

/// The example request of a route for the object with this id, from a caller with this token and
/// address.
fn example(
    harness: &Harness,
    route: &Route,
    token: Option<&str>,
    address: &str,
    id: &str,
) -> RequestBuilder {
    let gateway = harness.url("");
    let request = example_request(&harness.client, &gateway, &route.method, route.path, id)
        .header("x-forwarded-for", address);
    match token {
        Some(token) => request.bearer_auth(token),
        None => request,
    }
}

/// Sends the same request with a slash at the end of its path, where no route is.
async fn ask_with_slash(
    harness: &Harness,
    route: &Route,
    token: Option<&str>,
    address: &str,
    id: &str,
) -> HttpResponse {
    let (client, request) = example(harness, route, token, address, id).build_split();
    let mut request = request.unwrap();
    let path = format!("{}/", request.url().path());
    request.url_mut().set_path(&path);
    read(RequestBuilder::from_parts(client, request)).await
}

fn new_id() -> String {
    Uuid::new_v4().to_string()
}

/// The error with which a caller is refused who may not call the route.
fn refusal(answer: &HttpResponse) -> Option<(u16, &str)> {
    let reasons = [
        "TOKEN_MISSING",
        "TOKEN_INVALID",
        "WRONG_ROLE",
        "SCOPE_MISSING",
    ];
    let reason = answer.body["reason"].as_str()?;
    let is_about_access = reasons.contains(&reason);
    is_about_access.then_some((answer.status, reason))
}

#[tokio::test]
async fn every_route_accepts_the_declared_roles_and_refuses_the_others() {
    let harness = open().await;
    for route in routes() {
        for role in Role::ALL {
            let token = token(&harness, &route, role);
            let answer = ask(&harness, &route, token.as_deref(), "", &new_id()).await;
            let expected = match (route.access.objects(role), role) {
                (None, Role::Stranger) => Some((401, "TOKEN_MISSING")),
                (None, _) => Some((403, "WRONG_ROLE")),
                (Some(_), _) => None,
            };
            let asked = format!("{} {} as {}", route.method, route.path, role.as_str());
            assert_eq!(refusal(&answer), expected, "{asked}: {answer:?}");
        }
    }
}

/// The name of a new operator in this role, as identity writes it into their token.
fn operator_in(role: OperatorRole) -> String {
    let role = role.as_str().to_lowercase();
    format!("roles/{role}/operators/{}", Uuid::new_v4())
}

#[tokio::test]
async fn every_route_accepts_only_operators_with_the_declared_right() {
    let harness = open().await;
    for route in routes().filter(|route| route.access.objects(Role::Operator).is_some()) {
        for role in OperatorRole::ALL {
            let token = harness.token(&operator_in(role));
            let answer = ask(&harness, &route, Some(&token), "", &new_id()).await;
            let is_allowed = route.access.allows_role(role);
            let expected = (!is_allowed).then_some((403, "WRONG_ROLE"));
            let asked = format!("{} {} as {role:?}", route.method, route.path);
            assert_eq!(refusal(&answer), expected, "{asked}: {answer:?}");
        }
    }
}

/// What the declared rights mean for people. A wrong scope at a route is found here.
#[test]
fn only_some_roles_move_money_see_everything_about_a_person_or_manage_others() {
    use OperatorRole::{Accountant, Administrator, Dispatcher, Viewer};
    let all = OperatorRole::ALL;
    for (method, path, allowed) in [
        (
            "POST",
            "/v1/operator/trips",
            &[Administrator, Dispatcher][..],
        ),
        (
            "POST",
            "/v1/operator/trips/{id}/assign",
            &[Administrator, Dispatcher],
        ),
        (
            "POST",
            "/v1/operator/alerts/{id}/take",
            &[Administrator, Dispatcher],
        ),
        (
            "PUT",
            "/v1/operator/riders/{id}/phone",
            &[Administrator, Dispatcher],
        ),
        ("PUT", "/v1/operator/drivers/{id}/phone", &[Administrator]),
        (
            "POST",
            "/v1/operator/trips/{id}/refund",
            &[Administrator, Accountant],
        ),
        ("POST", "/v1/operator/payouts", &[Administrator, Accountant]),
        (
            "GET",
            "/v1/operator/payouts",
            &[Administrator, Accountant, Viewer],
        ),
        ("GET", "/v1/operator/trips", &all),
        ("GET", "/v1/operator/riders/{id}", &all),
        ("POST", "/v1/operator/passkeys", &all),
        ("POST", "/v1/operator/riders/{id}/export", &[Administrator]),
        ("POST", "/v1/operator/drivers/{id}/erase", &[Administrator]),
        ("GET", "/v1/operator/drivers/{id}/photos", &all),
        (
            "POST",
            "/v1/operator/drivers/{id}/photos/reject",
            &[Administrator],
        ),
        ("POST", "/v1/operator/rules/changes", &[Administrator]),
        (
            "POST",
            "/v1/operator/customers",
            &[Administrator, Accountant],
        ),
        ("GET", "/v1/operator/customers/{id}", &all),
        (
            "GET",
            "/v1/operator/customers/{id}/vouchers",
            &[Administrator, Accountant],
        ),
        (
            "GET",
            "/v1/operator/books/file",
            &[Administrator, Accountant, Viewer],
        ),
        ("POST", "/v1/operator/keys", &[Administrator]),
        ("POST", "/v1/operator/webhooks", &[Administrator]),
        ("POST", "/v1/operator/operators", &[Administrator]),
        ("PUT", "/v1/operator/operators/{id}/role", &[Administrator]),
    ] {
        let route = routes().find(|route| route.method == method && route.path == path);
        let access = route.unwrap_or_else(|| panic!("no route {path}")).access;
        let roles = all.into_iter().filter(|role| access.allows_role(*role));
        assert_eq!(roles.collect::<Vec<_>>(), allowed, "{method} {path}");
    }
}

#[test]
fn access_md_lists_the_scopes_of_each_role() {
    let page = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/operate/access.md");
    let page = std::fs::read_to_string(page).unwrap();
    for role in OperatorRole::ALL {
        let scopes = Scopes::of_role(role);
        let scopes: Vec<String> = Scope::ALL
            .into_iter()
            .filter(|scope| scopes.contains(*scope))
            .map(|scope| format!("`{}`", scope.as_str()))
            .collect();
        let listed = if scopes.len() == Scope::ALL.len() {
            "all".to_owned()
        } else {
            scopes.join(", ")
        };
        let row = format!("| `{}` | {listed} |", role.as_str());
        assert!(
            page.contains(&row),
            "docs/operate/access.md needs this row: {row}"
        );
    }
}

#[tokio::test]
async fn an_api_key_needs_exactly_the_declared_scope() {
    let harness = open().await;
    let mut tested = BTreeSet::new();
    for route in routes() {
        let Some(needed) = route.access.scope() else {
            continue;
        };
        let others = Scope::ALL.into_iter().filter(|scope| *scope != needed);
        for (key, expected) in [
            (key([needed]), None),
            (key(others), Some((403, "SCOPE_MISSING"))),
        ] {
            let answer = ask(&harness, &route, Some(&key), "", &new_id()).await;
            let asked = format!("{} {} with {key}", route.method, route.path);
            assert_eq!(refusal(&answer), expected, "{asked}: {answer:?}");
        }
        tested.insert(needed.as_str());
    }
    assert_eq!(tested.len(), Scope::ALL.len(), "a scope has no route");
}

/// A gateway that allows everybody one request per second.
async fn with_low_limits() -> Harness {
    with_all_fakes(|config| {
        config.http.proxies = 1;
        config.rate.per_second = 1;
        config.rate.burst = 1;
        config.rate.strangers_per_second = 1;
        config.rate.strangers_burst = 1;
    })
    .await
}

#[tokio::test]
async fn every_route_counts_for_a_limit_per_user_and_per_address() {
    let harness = with_low_limits().await;
    let addresses = (1_u32..).map(|number| {
        let [_, a, b, c] = number.to_be_bytes();
        format!("10.{a}.{b}.{c}")
    });
    let addresses = std::cell::RefCell::new(addresses);
    let new_address = || addresses.borrow_mut().next().unwrap();
    let first = new_address();
    let users = [Role::Rider, Role::Driver, Role::Operator]
        .map(|role| (role, harness.token(&user(role).unwrap())));
    // The same users and the same address for all routes: their limits are mostly used up by the
    // route before.
    for route in routes() {
        let user = users
            .iter()
            .find(|(role, _)| route.access.needs_token() && route.access.objects(*role).is_some());
        // A user who changes their address is limited, and so is an address without a token.
        for (token, changes_address) in [(user.map(|(_, token)| token), true), (None, false)] {
            if changes_address && token.is_none() {
                continue;
            }
            let ask = async || {
                let other = changes_address.then(new_address);
                let address = other.as_ref().unwrap_or(&first);
                let token = token.map(String::as_str);
                ask(&harness, &route, token, address, &new_id()).await
            };
            let refused = eventually(async || {
                let answer = ask().await;
                if answer.status == 429 {
                    return Some(answer);
                }
                // On a slow machine, there can be more than a second between two requests.
                let answers = join_all([ask(), ask(), ask()]).await;
                answers.into_iter().find(|answer| answer.status == 429)
            });
            let refused = refused.await.refused(429, "RATE_LIMITED");
            assert!(refused.header("retry-after").is_some(), "{}", route.path);
        }
    }
}

#[tokio::test]
async fn every_rpc_for_apps_accepts_only_the_declared_roles() {
    let files = FileDescriptorSet::decode(hexcab_proto::FILE_DESCRIPTOR_SET).unwrap();
    let rpcs = files
        .file
        .iter()
        .filter(|file| file.package() == "hexcab.gateway.v1")
        .flat_map(|file| &file.service)
        .flat_map(|service| {
            service
                .method
                .iter()
                .map(|rpc| format!("{}/{}", service.name(), rpc.name()))
        });
    let declared: Vec<String> = SESSION_RPC_ACCESS.map(|(rpc, _)| rpc.to_owned()).into();
    let without_route = rpcs.filter(|rpc| {
        !hexcab_proto::REST_ROUTES
            .iter()
            .any(|(name, ..)| name.ends_with(rpc))
    });
    assert_eq!(without_route.collect::<Vec<_>>(), declared);

    let harness = Harness::open().await;
    let [(_, access)] = SESSION_RPC_ACCESS;
    for role in [Role::Rider, Role::Driver, Role::Operator, Role::Stranger] {
        let token = user(role).map(|name| harness.token(&name));
        let code = open_session(&harness, token.as_deref()).await;
        let expected = match (access.objects(role), role) {
            (Some(_), _) => Code::Ok,
            (None, Role::Stranger) => Code::Unauthenticated,
            (None, _) => Code::PermissionDenied,
        };
        assert_eq!(code, expected, "{}", role.as_str());
    }
    assert_eq!(access, Access::Driver);
    let key = open_session(&harness, Some(&key(Scope::ALL))).await;
    assert_eq!(key, Code::Unauthenticated);
}

async fn open_session(harness: &Harness, token: Option<&str>) -> Code {
    let opened = App::open(harness, token).await;
    opened.map_or_else(|status| status.code(), |_| Code::Ok)
}

#[tokio::test]
async fn every_rpc_for_apps_counts_for_a_limit_per_user_and_per_address() {
    let harness = with_low_limits().await;
    for token in [Some(harness.token(&driver())), None] {
        eventually(async || {
            let code = open_session(&harness, token.as_deref()).await;
            (code == Code::ResourceExhausted).then_some(())
        })
        .await;
    }
}

/// Starts a gateway with fakes of all services.
pub async fn open() -> Harness {
    with_all_fakes(|_| {}).await
}

async fn with_all_fakes(change: impl FnOnce(&mut Config)) -> Harness {
    Harness::with(|config| {
        // The fakes of all services have one address.
        config.peers.payment = config.peers.trip.clone();
        config.peers.dispatch = config.peers.trip.clone();
        change(config);
    })
    .await
}
