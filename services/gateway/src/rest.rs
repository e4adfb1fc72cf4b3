//! What the handlers of all routes are made of.
//!
//! - [`route`]: how a route is declared: who may call it, its handler and its description
//! - [`input`]: extractors for bodies, queries, ids and keys; [`output`]: results other than `Json`
//! - [`signed_in`]: the response of every way to sign in
//! - [`secret_page`]: pages for everybody who has their address
//! - [`errors`], [`note`], [`paging`], [`websocket`]: parts that several routes have

use std::sync::Arc;

use axum::extract::State;

use crate::gateway::Gateway;

pub mod errors;
pub mod input;
pub mod note;
pub mod output;
pub mod paging;
pub mod route;
pub mod secret_page;
pub mod signed_in;
pub mod websocket;

pub type Shared = State<Arc<Gateway>>;
