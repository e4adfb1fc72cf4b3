//! The Postgres database of identity. Changes are SERIALIZABLE transactions, so they may run
//! several times. Requests for codes and sign-ins with them take locks instead (`read_committed`).
//!
//! - [`code_requests`]: the codes that were sent, and their limits; [`codes`]: the sign-in that
//!   uses them
//! - [`sessions`]: sessions, refreshed by one compare-and-set; [`signing_keys`]: the keys of access
//!   tokens
//! - `accounts`: the accounts of riders and drivers; `installations`: the apps with which they sign
//!   in; [`privacy`]: exports and erasures
//! - [`phones`]: changes of phone numbers; [`riders`]: riders whom operators find and create by
//!   their number
//! - [`drivers`]: drivers with their vehicles and documents; [`fleets`]: the partner fleets to
//!   which some belong
//! - [`customers`]: who pays by invoice; `members`, `desks` and `vouchers`: who orders for them
//! - [`photos`]: their photos, with the images
//! - [`directory`]: the search for riders and drivers, and their names
//! - [`driver_counts`]: how many drivers need a decision
//! - [`work`]: when drivers were online; `vehicle_uses`: who is online with which vehicle
//! - [`operators`]: how operators sign in; [`operator_links`]: the links with which they set this
//!   up; [`tries`]: the limits
//! - [`passkeys`]: passkeys of operators; [`challenges`]: what browsers sign with them;
//!   [`recovery_codes`]: for a lost phone
//! - [`single_sign_on`]: operators who sign in at a provider
//! - [`api_keys`]: API keys; [`position_keys`]: keys that write a driver's position; [`actions`]:
//!   the audit log
//!
//! There is no trait in front of this store, because identity has no other implementation. Its
//! tests use a real Postgres.

pub(crate) mod accounts;
pub mod code_requests;
pub mod codes;
mod installations;
pub mod phones;
pub mod sessions;
pub mod signing_keys;
mod unused_numbers;

// Released paths.
pub use crate::{
    customers::store::customers,
    database::{DATABASE, Database as Store},
    directory::store::{directory, riders},
    drivers::store::{driver_counts, drivers, fleets, photos, position_keys, work},
    operators::store::{
        actions, api_keys, challenges, operator_links, operators, passkeys, recovery_codes,
        single_sign_on, tries,
    },
    privacy::store as privacy,
};

use std::{sync::Arc, time::Duration};

use hexcab_bus::ServiceDatabase;
use hexcab_pg::{Pg, PgError, Tx, invalid_row};
use hexcab_types::Timestamp;
use tokio::sync::Semaphore;

use crate::domain::limits::{Interval, WINDOW_MAX};
