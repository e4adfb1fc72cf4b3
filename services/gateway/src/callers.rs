//! Finds out who calls, and decides what they may do and how often.
//!
//! - [`auth`]: users with a token, which [`user_keys`] verify
//! - [`browser`], [`api_keys`], [`position_keys`]: browsers, other programs, and apps that only
//!   report positions
//! - [`withdrawals`]: what identity has withdrawn from all of these
//! - [`access`]: who may call what; [`fleet_access`]: the same for partner fleets
//! - [`quote_token`]: the signed quotes that they order with
//! - [`limits`]: rate limits; [`request_ids`]: idempotency keys per user
//! - [`audit`]: the record of what operators do

pub mod access;
pub mod api_keys;
pub mod audit;
pub mod auth;
pub mod browser;
pub mod fleet_access;
pub mod limits;
pub(crate) mod own_orders;
pub mod position_keys;
pub mod quote_token;
pub mod request_ids;
pub mod user_keys;
pub mod withdrawals;
