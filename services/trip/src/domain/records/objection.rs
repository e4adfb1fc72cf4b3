//! Who can object to what a trip cost or paid, and until when. The trip itself never changes after
//! its end (I3): an operator decides, and payment moves the money.

use chrono::TimeDelta;
use hexcab_types::{DriverId, Money, OperatorId, RequestId, RiderId, Timestamp};
use serde::{Deserialize, Serialize};

use crate::domain::Trip;

/// How long after the end of a trip its rider and its driver can object.
const OPEN_FOR: TimeDelta = TimeDelta::days(30);

/// The person who objects.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Objector {
    /// The rider, to what they paid.
    Rider(RiderId),
    /// The driver, to what they got.
    Driver(DriverId),
}

/// Why an objection is not possible.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum ObjectionRefusal {
    /// The person did not take part in the trip.
    #[error("no trip of this person has this id; check the id")]
    NotTheirTrip,
    /// The trip has not ended, or ended too long ago.
    #[error("objections are possible after the end of a trip, for 30 days")]
    Closed,
    #[error("the trip cost nothing, so there is nothing to object to")]
    NothingCharged,
}

/// A decision with an amount that is not recorded yet, because its money moves first. No other
/// decision is possible meanwhile.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Claim {
    /// The request that claimed the objection. Payment moves the money of a claim once, because it
    /// knows this id.
    pub id: RequestId,
    pub operator: OperatorId,
    pub answer: String,
    /// What the person gets.
    pub amount: Money,
    /// The part of it that payment has to move.
    pub payment: Money,
    /// Whether the driver pays their share of a refund.
    pub clawback: bool,
    /// When it was decided, by the city's clock.
    pub at: Timestamp,
}

impl Claim {
    /// Whether both are the same decision, whoever made it. An answer that was erased with the
    /// person's account equals any.
    pub fn is_same_decision(&self, other: &Self) -> bool {
        (self.amount, self.clawback) == (other.amount, other.clawback)
            && (self.answer == other.answer || self.answer.is_empty())
    }
}

/// The amount that this person objects to.
///
/// # Errors
/// If they cannot object to this trip now.
pub fn disputed_amount(
    trip: &Trip,
    who: Objector,
    now: Timestamp,
) -> Result<Money, ObjectionRefusal> {
    let (is_theirs, amount) = match who {
        Objector::Rider(rider) => (trip.order.rider == rider, trip.charge()),
        Objector::Driver(driver) => (trip.driver() == Some(driver), trip.driver_due()),
    };
    if !is_theirs {
        return Err(ObjectionRefusal::NotTheirTrip);
    }
    let ended_at = trip.state.ended_at();
    let is_open = ended_at.is_some_and(|ended_at| now - ended_at <= OPEN_FOR);
    let amount = amount.filter(|_| is_open).ok_or(ObjectionRefusal::Closed)?;
    match who {
        Objector::Rider(_) if amount.minor == 0 => Err(ObjectionRefusal::NothingCharged),
        // A driver can have got nothing although the rider cancelled late.
        Objector::Rider(_) | Objector::Driver(_) => Ok(amount),
    }
}
