//! The states of a trip, each with its own data. `decide` has the transitions between them.

use hexcab_types::{DecisionId, DriverId, Money, OperatorId, Timestamp, TripId};
use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum State {
    /// The trip is booked ahead. The search for a driver has not begun.
    Scheduled(Booking),
    /// The trip waits for a driver.
    Requested,
    Offered(Offer),
    /// The driver accepted and is on the way to the pickup.
    EnRoute(Acceptance),
    /// The driver waits at the pickup.
    Arrived(Arrival),
    InProgress(Ride),
    /// Terminal: the ride reached its destination.
    Completed {
        ride: Ride,
        /// What the rider owes: the fare, the waiting fee and the additions.
        charge: Money,
        /// The driver's part of the charge.
        driver_due: Money,
        additions: Additions,
        /// The part of the charge that the passenger did not pay in the car.
        unpaid: Option<Money>,
        /// The operator who completed the ride instead of the driver, if one did.
        completion: Option<Completion>,
        /// When the trip ended.
        at: Timestamp,
    },
    /// Terminal: the trip was cancelled.
    Cancelled {
        /// Who cancelled the trip and why, and the fee.
        cancellation: Cancellation,
        /// How far the trip had progressed.
        progress: Progress,
        /// When the trip ended.
        at: Timestamp,
    },
    /// Terminal: no driver was found in time.
    Expired {
        /// When the search ended.
        at: Timestamp,
    },
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Offer {
    pub driver: DriverId,
    /// The number of this offer in its trip, from 1.
    pub offer_number: i32,
    /// The deadline that the driver sees, by the city's clock.
    pub expires_at: Timestamp,
    /// The decision of dispatch that led to this offer.
    pub decision: Option<DecisionId>,
    /// The driver's road ETA to the pickup, in seconds.
    pub pickup_eta_s: i32,
    /// The driver's great-circle distance to the pickup, in metres.
    pub pickup_distance_m: i32,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Acceptance {
    pub driver: DriverId,
    /// The number of the offer that the driver accepted, or of the exchange that gave them the
    /// trip.
    pub offer_number: i32,
    /// When the driver got the trip.
    pub at: Timestamp,
    /// The last instant of the current state: to reach the pickup, to start or end the trip there,
    /// or to complete the ride.
    pub state_deadline: Timestamp,
    /// The last instant at which an exchange can give the trip to another driver.
    pub exchange_until: Timestamp,
    /// Whether the driver keeps the trip in every exchange: an operator chose them, they had
    /// promised the ride, a caller was told their car, or an exchange has taken the trip from
    /// another driver.
    pub is_kept: bool,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Arrival {
    /// The driver who arrived.
    pub acceptance: Acceptance,
    /// When the driver arrived.
    pub at: Timestamp,
    /// When the rider was told so. It is later after a dead spot, or after an edit of the pickup.
    pub announced_at: Timestamp,
    /// The first instant at which the driver can report a no-show.
    pub no_show_from: Timestamp,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Ride {
    pub arrival: Arrival,
    pub at: Timestamp,
    /// What the rider owes for the driver's waiting. It may be zero.
    pub waiting_fee: Money,
    /// The operator who started the ride without the code, if one did.
    pub started_by: Option<OperatorId>,
    /// One for each stop that the car has reached, in their order.
    pub stop_visits: Vec<StopVisit>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct StopVisit {
    pub reached_at: Timestamp,
    pub left_at: Option<Timestamp>,
}

/// An operator who completed a ride instead of its driver.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Completion {
    pub operator: OperatorId,
    pub note: String,
}

/// How far a trip has progressed with its current driver.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Progress {
    /// The trip has no driver.
    Searching,
    /// The driver is on the way to the pickup.
    Accepted(Acceptance),
    Arrived(Arrival),
    Started(Ride),
}

/// How a trip was cancelled.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Cancellation {
    pub by: CancelledBy,
    /// What the rider owes for the cancellation. It may be zero.
    pub fee: Money,
    /// The driver's part of the fee.
    pub driver_due: Money,
}

/// Who cancelled a trip, and why.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum CancelledBy {
    /// The rider does not want the ride any more.
    RiderChangedMind,
    RiderWaitedTooLong,
    PaymentDeclined,
    /// Only in stored trips: the rider of a booked trip had another one at the pickup time.
    RiderBusy,
    /// The trip waited for a call that did not come.
    NotCalled,
    /// The rider did not come to the pickup.
    NoShow,
    Operator {
        operator: OperatorId,
        note: String,
    },
    /// An operator has booked another trip instead.
    Replaced {
        operator: OperatorId,
        replacement: TripId,
    },
    /// The trip was in doubt after a restore, and nobody has confirmed it.
    Unconfirmed,
}

impl CancelledBy {
    /// The operator who cancelled, and their reason. API clients and `hexcab verify` recognise a
    /// replaced trip by these words.
    pub(crate) fn operator_and_note(&self) -> Option<(OperatorId, String)> {
        match self {
            Self::Operator { operator, note } => Some((*operator, note.clone())),
            Self::Replaced {
                operator,
                replacement,
            } => Some((*operator, format!("Replaced by {}", replacement.name()))),
            Self::RiderChangedMind
            | Self::RiderWaitedTooLong
            | Self::PaymentDeclined
            | Self::RiderBusy
            | Self::NotCalled
            | Self::Unconfirmed
            | Self::NoShow => None,
        }
    }

    pub(crate) const fn replacement(&self) -> Option<TripId> {
        if let Self::Replaced { replacement, .. } = self {
            Some(*replacement)
        } else {
            None
        }
    }

    /// The text in the database.
    pub const fn as_str(&self) -> &'static str {
        match self {
            Self::RiderChangedMind => "RIDER_CHANGED_MIND",
            Self::RiderWaitedTooLong => "RIDER_WAITED_TOO_LONG",
            Self::PaymentDeclined => "PAYMENT_DECLINED",
            Self::RiderBusy => "RIDER_BUSY",
            Self::NotCalled => "NOT_CALLED",
            Self::Unconfirmed => "UNCONFIRMED",
            Self::NoShow => "NO_SHOW",
            Self::Operator { .. } | Self::Replaced { .. } => "OPERATOR",
        }
    }
}

/// An offer that ended without a ride. The driver may be excluded from further offers of the trip.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Exclusion {
    pub driver: DriverId,
    /// The number of the offer or exchange.
    pub offer_number: i32,
    /// How the offer ended.
    pub reason: ExclusionReason,
}

hexcab_types::text_enum! {
    /// How an offer ended without a ride.
    pub enum ExclusionReason {
        Declined = "DECLINED",
        /// The driver did not answer. The trip can be offered to them again, because they may have
        /// been without a network.
        TimedOut = "TIMED_OUT",
        /// The driver accepted and gave the trip back.
        Released = "RELEASED",
        /// The driver accepted, but did not reach the pickup in time, or neither started nor ended
        /// the trip there.
        PickupTimeout = "STALLED",
        /// An operator took the trip from the driver.
        Reassigned = "REASSIGNED",
        /// An exchange gave the trip to another driver.
        Exchanged = "EXCHANGED",
        /// An operator withdrew the offer before the driver answered. The trip can be offered to
        /// them again.
        Withdrawn = "WITHDRAWN",
    }
}

impl ExclusionReason {
    /// Whether the trip can be offered to this driver again (I8).
    pub const fn allows_another_offer(self) -> bool {
        match self {
            Self::TimedOut | Self::Withdrawn => true,
            Self::Declined
            | Self::Released
            | Self::PickupTimeout
            | Self::Reassigned
            | Self::Exchanged => false,
        }
    }
}

impl State {
    /// How far the trip has progressed with its driver.
    pub fn progress(&self) -> Progress {
        match self {
            Self::Scheduled(_) | Self::Requested | Self::Offered(_) | Self::Expired { .. } => {
                Progress::Searching
            }
            Self::EnRoute(acceptance) => Progress::Accepted(acceptance.clone()),
            Self::Arrived(arrival) => Progress::Arrived(arrival.clone()),
            Self::InProgress(ride) | Self::Completed { ride, .. } => {
                Progress::Started(ride.clone())
            }
            Self::Cancelled { progress, .. } => progress.clone(),
        }
    }

    pub(crate) const fn booking(&self) -> Option<&Booking> {
        if let Self::Scheduled(booking) = self {
            Some(booking)
        } else {
            None
        }
    }

    pub(crate) const fn offer(&self) -> Option<&Offer> {
        if let Self::Offered(offer) = self {
            Some(offer)
        } else {
            None
        }
    }

    /// The driver who has promised the trip, has its open offer, or has accepted it.
    pub(crate) fn expected_driver(&self) -> Option<DriverId> {
        match self {
            Self::Scheduled(booking) => booking.promise.as_ref().map(|promise| promise.driver),
            Self::Offered(offer) => Some(offer.driver),
            Self::EnRoute(acceptance) => Some(acceptance.driver),
            Self::Arrived(arrival) => Some(arrival.acceptance.driver),
            Self::InProgress(ride) => Some(ride.arrival.acceptance.driver),
            Self::Requested
            | Self::Completed { .. }
            | Self::Cancelled { .. }
            | Self::Expired { .. } => None,
        }
    }

    /// When the trip ended, or `None` if it has not.
    pub fn ended_at(&self) -> Option<Timestamp> {
        match self {
            Self::Scheduled(_)
            | Self::Requested
            | Self::Offered(_)
            | Self::EnRoute(_)
            | Self::Arrived(_)
            | Self::InProgress(_) => None,
            Self::Completed { at, .. } | Self::Cancelled { at, .. } | Self::Expired { at } => {
                Some(*at)
            }
        }
    }

    /// The name of the state in the database, in traces and in messages.
    pub const fn name(&self) -> &'static str {
        match self {
            Self::Scheduled(_) => "SCHEDULED",
            Self::Requested => "REQUESTED",
            Self::Offered(_) => "OFFERED",
            Self::EnRoute(_) => "EN_ROUTE",
            Self::Arrived(_) => "ARRIVED",
            Self::InProgress(_) => "IN_PROGRESS",
            Self::Completed { .. } => "COMPLETED",
            Self::Cancelled { .. } => "CANCELLED",
            Self::Expired { .. } => "EXPIRED",
        }
    }
}

impl Progress {
    /// The acceptance, if a driver has the trip.
    pub const fn acceptance(&self) -> Option<&Acceptance> {
        match self {
            Self::Searching => None,
            Self::Accepted(acceptance) => Some(acceptance),
            Self::Arrived(arrival) => Some(&arrival.acceptance),
            Self::Started(ride) => Some(&ride.arrival.acceptance),
        }
    }

    /// The arrival, if the driver has reached the pickup.
    pub const fn arrival(&self) -> Option<&Arrival> {
        match self {
            Self::Searching | Self::Accepted(_) => None,
            Self::Arrived(arrival) => Some(arrival),
            Self::Started(ride) => Some(&ride.arrival),
        }
    }

    /// The ride, if it has started.
    pub const fn ride(&self) -> Option<&Ride> {
        match self {
            Self::Searching | Self::Accepted(_) | Self::Arrived(_) => None,
            Self::Started(ride) => Some(ride),
        }
    }
}

/// What has happened to a trip that is booked ahead.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Booking {
    /// Whether the reminders were sent, or the trip was booked so late that none are.
    pub is_reminded: bool,
    /// The promise of a driver, if there is one.
    pub promise: Option<Promise>,
}

/// A driver's promise to drive a trip.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Promise {
    pub driver: DriverId,
    /// When the driver promised it, or got it from an operator.
    pub at: Timestamp,
    /// Whether the driver has confirmed it after the reminder, or does not have to.
    pub is_confirmed: bool,
}

/// A cost that the driver had on the way, such as a toll.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Extra {
    pub kind: String,
    /// The name that the city's rules had at the end of the ride.
    pub label: String,
    pub amount: Money,
}

/// What a charge contains besides the price of the ride.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Additions {
    pub extras: Vec<Extra>,
    /// What the rounding of cash added, in minor units. It may be negative.
    pub rounding_minor: i64,
}

impl Additions {
    /// The sum of the extras. It cannot overflow, because it is a part of a checked charge.
    pub fn extras_minor(&self) -> i64 {
        self.extras.iter().map(|extra| extra.amount.minor).sum()
    }
}
