//! The API reference: an OpenAPI 3.1 document, generated from the declarations of the routes
//! ([`crate::rest::route`]).
//!
//! - [`operation`] collects what the types of a handler say about its request and its result.
//! - [`errors`] has the errors of a route by status; [`example`] makes examples from schemas.
//! - [`sessions`] describes the messages of the WebSockets as AsyncAPI 3.0.
//! - [`pages`] serves both documents and a page that shows them.

mod errors;
mod example;
pub(super) mod pages;
pub mod sessions;

use http::Method;
use schemars::{SchemaGenerator, generate::SchemaSettings};
use serde_json::{Map, Value, json};

use self::errors::ErrorResponses;
use crate::{
    api::{
        operation::{Operation, Schemas},
        problem,
    },
    callers::{access::Role, browser, fleet_access::FleetRule},
    rest::route::Route,
};

const SCHEMAS: &str = "/components/schemas";

/// The routes that a group of callers uses, with the name of the group.
pub type Group = (&'static str, Vec<Route>);

pub fn document(groups: &[Group]) -> Value {
    let mut schemas = Schemas {
        // Every request has its own schema in place, because a type can differ in requests and
        // responses.
        requests: generator(|settings| settings.inline_subschemas = true),
        responses: generator(|settings| {
            settings.contract = schemars::generate::Contract::Serialize
        }),
    };
    let problem = schemas.responses.subschema_for::<problem::Body<'_>>();
    let mut errors = ErrorResponses::new(problem.to_value());
    let mut paths: Map<String, Value> = Map::new();
    let routes = groups
        .iter()
        .flat_map(|(group, routes)| routes.iter().map(move |route| (group, route)));
    for (number, (group, route)) in routes.enumerate() {
        let mut operation = operation(group, route, &mut schemas, &mut errors);
        // JSON sorts the paths, but the page shows the routes in the order of their declaration.
        operation["x-order"] = json!(number);
        let path = paths.entry(route.path).or_insert_with(|| json!({}));
        path[route.method.as_str().to_lowercase()] = operation;
    }
    let tags: Vec<Value> = groups
        .iter()
        .map(|(name, _)| json!({"name": name}))
        .collect();
    let mut document = json!({
        "openapi": "3.1.0",
        "info": {
            "title": "hexcab",
            "version": env!("CARGO_PKG_VERSION"),
            "description": include_str!("reference/introduction.md"),
            "license": {"name": "Apache-2.0", "identifier": "Apache-2.0"},
        },
        "servers": [{"url": "/"}],
        "tags": tags,
        "paths": paths,
        "components": {
            "schemas": schemas.responses.take_definitions(true),
            "responses": errors.into_components(),
            "securitySchemes": {
                "token": {
                    "type": "http",
                    "scheme": "bearer",
                    "description": "The access token of a rider, driver or operator, or an API key.",
                },
                "browser": {
                    "type": "apiKey",
                    "in": "cookie",
                    "name": browser::COOKIE_NAME,
                    "description": "The session of a web app of this server. Scripts cannot read it. Requests that change \
                                    something also need the header `X-Hexcab: 1`. A city on your own computer calls the cookie \
                                    `hexcab`.",
                },
            },
        },
    });
    example::add(&mut document);
    document
}

fn generator(change: impl FnOnce(&mut SchemaSettings)) -> SchemaGenerator {
    let settings = SchemaSettings::draft2020_12().with(|settings| {
        settings.definitions_path = SCHEMAS.into();
        settings.meta_schema = None;
    });
    settings.with(change).into_generator()
}

fn operation(
    group: &str,
    route: &Route,
    schemas: &mut Schemas,
    errors: &mut ErrorResponses,
) -> Value {
    let mut operation = Operation::new(schemas);
    (route.describe)(&mut operation);
    let mut described = json!({
        "operationId": id(&route.method, route.path),
        "tags": [group],
        "summary": route.summary,
        "description": format!("{}\n\n{}", callers(route), route.details).trim(),
        "x-access": access(route),
        "x-fleets": route.fleets.map(FleetRule::as_str),
        "security": if route.access.needs_token() { json!([{"token": []}, {"browser": []}]) } else { json!([]) },
        "parameters": operation.parameters,
    });
    if let Some(body) = operation.body.take() {
        described["requestBody"] = json!({
            "required": true,
            "content": body,
        });
    }
    let mut responses = errors.for_route(route, &operation);
    let pages = operation.error_pages.into_iter();
    for (status, response) in pages.chain([operation.result]) {
        responses.insert(status.to_string(), response);
    }
    described["responses"] = responses.into();
    described
}

/// A name for generated clients: `POST /v1/trips/{id}/no-show` becomes `post_trips_id_no_show`.
fn id(method: &Method, path: &str) -> String {
    let words: Vec<&str> = path
        .split(['/', '-', '{', '}', '.'])
        .filter(|word| !word.is_empty() && *word != "v1")
        .collect();
    format!("{}_{}", method.as_str().to_lowercase(), words.join("_"))
}

/// Whose objects each role may use: `{"rider": "own"}`.
fn access(route: &Route) -> Value {
    let roles = Role::ALL.into_iter().filter_map(|role| {
        let objects = route.access.objects(role)?;
        Some((role.as_str().to_owned(), objects.as_str().into()))
    });
    Value::Object(roles.collect())
}

/// A sentence about who may call the route.
fn callers(route: &Route) -> String {
    let scope = route.access.scope().map(|scope| {
        let name = scope.as_str();
        format!(" An API key needs the scope `{name}`.")
    });
    let callers = route.access.callers();
    let fleets = route.fleets.map(|rule| {
        let objects = rule.as_str();
        format!(" An operator of a partner fleet may use it for {objects}.")
    });
    let scope = scope.unwrap_or_default();
    let fleets = fleets.unwrap_or_default();
    format!("For: {callers}.{scope}{fleets}")
}
