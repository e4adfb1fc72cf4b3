//! The public API for apps: REST, WebSocket and gRPC. It authenticates callers, limits their rate,
//! calls the other services, and sends riders and drivers updates about their trips.
//!
//! A module imports only from those below it in this list. `tests/it/layers.rs` checks that.
//!
//! - [`app`]: connects the parts, and starts and stops them
//! - [`grpc`]: the public RPCs, which share the admission and the handlers of the routes
//! - [`server`]: HTTP connections, and the middleware of every request
//! - [`routes`]: the REST routes and their handlers; begin here to follow a request
//! - [`events`]: the consumer of trip events, and of identity's changes of access
//! - [`workflows`]: changes that need several services, such as an order
//! - [`lookups`]: what several routes read
//! - [`rest`]: how a route is declared, and the arguments and results of handlers
//! - [`gateway`]: all parts together, for the handlers above. Code below takes the parts it needs.
//! - [`pages`]: the web apps, receipts, and pages for people without an app
//! - [`console`]: the live map, recordings, alerts, dry runs, changes of rules, closures and learning
//! - [`sessions`]: the connected apps of riders and drivers
//! - [`views`]: the JSON objects of the API
//! - [`cells`]: the other cells of the installation, with their cities
//! - [`callers`]: who calls, what they may do, and how often
//! - [`cities`]: the rules and places of the cities
//! - [`peers`]: clients for the other services, with the only retries between an app and a service
//! - [`api`]: errors, checks on text and ids, and the spans of a ride
//! - [`config`]: the settings
//!
//! **Invariant:** the gateway stores nothing that other services or users depend on, only
//! recordings for replays, and files in the city's folder: changed rules, closures and what the city
//! has learned. A restart loses only its connections.
//!
//! **Invariant:** the user comes from the token, never from a message.
//!
//! Trips, prices and positions belong to other services. The gateway applies only the rules that
//! need several of them, such as open debts before a trip and the hours of drivers.

mod api;
pub mod app;
mod callers;
mod cells;
mod cities;
mod config;
mod console;
mod events;
mod gateway;
mod grpc;
mod lookups;
mod pages;
mod peers;
mod rest;
pub mod routes;
mod server;
mod sessions;
mod views;
mod workflows;

use self::peers::call;
pub use self::{
    callers::{
        access::{Access, Objects, Role, Scope, Scopes},
        auth::User,
        fleet_access::FleetRule,
        request_ids::scoped_request_id,
    },
    config::Config,
    grpc::ACCESS as SESSION_RPC_ACCESS,
    rest::route::{Route, Upload},
    server::cors::METHODS as CORS_METHODS,
};
