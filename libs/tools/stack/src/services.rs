//! The services of a city.
//!
//! - [`port_plan`]: on which ports they listen; [`programs`]: where the binary is
//! - [`specs`]: how each is started and configured, with the [`environment`] of its process
//!
//! Invariants: services start in the order of [`Service::ALL`] and stop in reverse. They get their
//! configuration through environment variables and their secrets through files.

mod environment;
mod port_plan;
mod programs;
mod specs;

use serde::{Deserialize, Serialize};

pub(crate) use environment::Environment;
pub use port_plan::{PortPlan, RequestedPorts, listen, url};
pub use programs::{binaries, hexcab};
pub(crate) use programs::{link_own_program, replacement};
pub(crate) use specs::ServiceSpecs;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Service {
    /// A sandbox that replaces the payment processor.
    Sandbox,
    /// The positions of drivers.
    Location,
    /// The state of every trip.
    Trip,
    /// Fares, quotes and surge.
    Pricing,
    /// Payments, payouts and the ledger.
    Payment,
    /// The assignment of drivers to requests.
    Dispatch,
    /// Accounts of riders and drivers, sign-in by phone, and sessions.
    Identity,
    /// Messages to riders and drivers, push notifications and webhooks.
    Notification,
    /// The public API.
    Gateway,
}

impl Service {
    /// All services, in the order in which they start.
    pub const ALL: [Self; 9] = [
        Self::Sandbox,
        Self::Location,
        Self::Trip,
        Self::Pricing,
        Self::Payment,
        Self::Dispatch,
        Self::Identity,
        Self::Notification,
        Self::Gateway,
    ];

    /// Returns the name that is used for the log, the health status and `city.json`.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Sandbox => "sandbox",
            Self::Location => "location",
            Self::Trip => "trip",
            Self::Pricing => "pricing",
            Self::Payment => "payment",
            Self::Dispatch => "dispatch",
            Self::Identity => "identity",
            Self::Notification => "notification",
            Self::Gateway => "gateway",
        }
    }

    /// Returns the name with which `hexcab service` runs it.
    pub const fn program(self) -> &'static str {
        match self {
            Self::Sandbox => "payment-sandbox",
            Self::Location
            | Self::Trip
            | Self::Pricing
            | Self::Payment
            | Self::Dispatch
            | Self::Identity
            | Self::Notification
            | Self::Gateway => self.name(),
        }
    }

    /// Returns the services that this service calls.
    pub(crate) const fn peers(self) -> &'static [Self] {
        match self {
            Self::Sandbox | Self::Location | Self::Trip | Self::Pricing | Self::Identity => &[],
            Self::Notification => &[Self::Identity, Self::Payment, Self::Trip, Self::Location],
            Self::Payment => &[
                Self::Sandbox,
                Self::Trip,
                Self::Pricing,
                Self::Location,
                Self::Identity,
            ],
            Self::Dispatch => &[Self::Trip, Self::Location],
            Self::Gateway => &[
                Self::Trip,
                Self::Pricing,
                Self::Location,
                Self::Dispatch,
                Self::Payment,
                Self::Identity,
                Self::Notification,
            ],
        }
    }

    /// Returns the name of the service's database, if it has one.
    pub const fn database(self) -> Option<&'static str> {
        match self {
            Self::Sandbox
            | Self::Trip
            | Self::Pricing
            | Self::Payment
            | Self::Identity
            | Self::Notification => Some(self.name()),
            Self::Location | Self::Dispatch | Self::Gateway => None,
        }
    }

    /// Whether the service uses the city's clock. The payment processor is an external company in
    /// production, and codes and sessions follow real time.
    const fn follows_city(self) -> bool {
        match self {
            Self::Sandbox | Self::Identity => false,
            Self::Location
            | Self::Trip
            | Self::Pricing
            | Self::Payment
            | Self::Dispatch
            | Self::Notification
            | Self::Gateway => true,
        }
    }
}
