//! Stores trips in Postgres. [`TripStore`] is the only implementation.
//!
//! - A command is one SERIALIZABLE transaction: the state, the event, the outbox row and the result
//!   are committed together (I7). It takes one round trip if the trip is cached
//!   (`single_statement`), and otherwise four (`postgres`).
//! - The rides of a series are created in one SERIALIZABLE transaction (`book_trips`), and
//!   edited in one (`edit`). A trip and its replacement change together, too (`replace`).
//! - When an account is erased, its trips lose personal data (`erasure`).
//! - An operator's choice of a driver is one SERIALIZABLE transaction with up to two events
//!   (`assignment`).
//! - A driver's promise to drive a booked trip is one, too, because it depends on the driver's
//!   other trips (`bookings`).
//! - So is the call of a passenger (`call`), and a ride from the street with its four events
//!   (`street`).
//! - Ratings change no trip, and have a table of their own (`ratings`), and so do objections
//!   (`objections`).
//! - Links change no trip, and have a table of their own (`links`).
//! - An exchange is one SERIALIZABLE transaction over all its trips (`exchange`).
//! - Fleets hand trips to each other ([`handovers`]). `fleets` has their drivers.
//! - Trips that have ended move into tables by month (`months`).
//! - The same request key always gets the same result, also if it is a refusal (I6). Errors such as
//!   an unknown trip, contention or an outdated version are not stored, so the caller can retry
//!   with the same key.
//! - The domain sees one trip only. Postgres detects conflicts between trips, for example a second
//!   trip of the same rider, and the store returns them as a [`Refusal`].

mod assignment;
mod booking;
mod command_batch;
mod exchange;
mod fetch;
mod guards;
pub mod handovers;
mod metrics;
mod overdue_ride;
mod postgres;
mod queries;
mod records;
mod requests;
mod restored;
mod row;
mod save;
mod shortage;
mod single_statement;
mod start_codes;
mod street;
mod trip_cache;
mod trip_limit;

use std::sync::Arc;

use hexcab_pg::{PgError, PgFailure};
use hexcab_types::{CityId, DriverId, OperatorId, Page, RiderId, TripId, id::FleetId};

use crate::domain::{Event, Refusal, Trip};

pub use booking::bookings::BookingFilter;
pub(crate) use booking::changes::{BookingAction, BookingChange};
pub(crate) use postgres::CACHED_TRIPS;
pub use postgres::TripStore;
pub use queries::report::{Figures, ReportFilter};
pub use queries::trip_records::TripRecord;
pub use queries::trip_search::{TripQuery, TripTotal};
pub use records::blocks::{Block, BlockedBy};
pub(crate) use records::fair_shares::StoredShares;
pub use records::links::StoredLink;
pub use records::objections::{
    Decided, Decision, Objected, Objection, ObjectionFilter, ObjectionState,
};
pub use records::queues::StoredPlace;
pub use records::ratings::DriverRating;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EncodedEvent {
    /// The type of the event, `hexcab.trip.v1.…`.
    pub kind: String,
    pub payload: Vec<u8>,
}

/// The result of a command that was not refused.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum CommandResult {
    /// The command was executed now. This is the trip after it.
    Executed(Arc<Trip>),
    /// The command was executed earlier under the same key. This is its event, as [`EncodeEvent`]
    /// encoded it.
    Replayed(Vec<u8>),
}

/// The result of an exchange that was not refused.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ExchangeResult {
    /// The exchange was executed now. These are the trips after it, in the order of the request.
    Executed(Vec<Arc<Trip>>),
    /// The exchange was executed earlier under the same key. This is the event of its first trip,
    /// which names the others.
    Replayed(Vec<u8>),
}

/// Encodes an event. The first argument is the trip after the event.
pub type EncodeEvent = fn(&Trip, &Event) -> EncodedEvent;

/// Why a command failed.
#[derive(Debug, thiserror::Error)]
pub enum ExecuteError {
    /// The command is not allowed.
    #[error(transparent)]
    Refused(#[from] Refusal),
    #[error("no trip has this id")]
    NoSuchTrip,
    /// The row changed between reading and writing. SERIALIZABLE should prevent this.
    #[error("another command changed the trip; retry")]
    VersionConflict,
    /// A row or a stored result cannot be decoded. This is a bug.
    #[error("cannot decode {0}")]
    Unreadable(String),
    #[error(transparent)]
    Pg(#[from] PgError),
}

impl From<sqlx::Error> for ExecuteError {
    fn from(error: sqlx::Error) -> Self {
        Self::Pg(PgError::from(error))
    }
}

impl PgFailure for ExecuteError {
    fn pg(&self) -> Option<&PgError> {
        match self {
            Self::Pg(error) => Some(error),
            Self::Refused(_) | Self::NoSuchTrip | Self::VersionConflict | Self::Unreadable(_) => {
                None
            }
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ConsumeResult {
    /// The event's command was executed.
    Executed(Arc<Trip>),
    /// The trip's state does not allow the command. The event has no effect.
    Refused(Refusal),
    /// The event was consumed earlier.
    Duplicate,
    /// The event has no meaning for trips.
    Ignored,
}

/// A trip whose deadline has passed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DueTrip {
    pub trip: TripId,
    /// The trace context of the ride.
    pub traceparent: Option<String>,
}

/// Selects the trips of a listing, which has the newest first.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct TripFilter {
    /// Only trips in this city.
    pub city: Option<CityId>,
    /// Only trips of this rider.
    pub rider: Option<RiderId>,
    /// Only trips that this driver has or had, or that are offered to them now.
    pub driver: Option<DriverId>,
    /// Only trips that this fleet may see.
    pub fleet: Option<FleetId>,
    /// Only trips that this operator has booked.
    pub booked_by: Option<OperatorId>,
    /// Only this trip.
    pub trip: Option<TripId>,
    /// Only trips in one of these states. An empty list selects all states.
    pub states: Vec<&'static str>,
    pub page: Page,
}
