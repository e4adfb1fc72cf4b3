//! Sample data for the tests of the domain: a ride for 20.00, of which the driver earns 14.00 and
//! 1.50 is tax.

use hexcab_types::{Currency, DriverId, Money, Timestamp, id::CustomerId};
use uuid::Uuid;

use super::{
    AdditionalCharge, AdditionalChargeKind, AnswerState, Charge, DriverPay, Ending, Hold, Intent,
    Method, ProcessorId, Refund, State, TakenAmounts, refund::RefundSource, settlement::EndingKind,
};

pub const fn usd(minor: i64) -> Money {
    Money::new(minor, Currency::Usd)
}

pub fn driver() -> DriverId {
    Uuid::from_u128(9).into()
}

pub fn customer() -> CustomerId {
    Uuid::from_u128(8).into()
}

pub fn pi() -> ProcessorId {
    ProcessorId("pi_1".into())
}

pub fn hold() -> Hold {
    Hold {
        id: pi(),
        amount: usd(2_000),
    }
}

/// A trip's ending with this charge. It is a completed ride if the charge is more than zero,
/// otherwise a cancellation.
pub fn ending(charge: i64) -> Ending {
    let driver = DriverPay {
        driver: driver(),
        amount: usd(1_400),
    };
    Ending {
        charge: Charge {
            driver: (charge > 0).then_some(driver),
            tax: usd(charge.min(150)),
            ..Charge::new(usd(charge))
        },
        kind: if charge > 0 {
            EndingKind::Driven
        } else {
            EndingKind::Cancelled
        },
        at: Timestamp::UNIX_EPOCH,
    }
}

/// An intent in this state. If `charge` is set, the trip has ended with this charge.
pub fn intent(state: State, charge: Option<i64>) -> Intent {
    Intent {
        id: Uuid::from_u128(1).into(),
        trip: Uuid::from_u128(2).into(),
        rider: Uuid::from_u128(3).into(),
        method: Method::Card,
        amount: usd(2_000),
        increment: usd(0),
        state,
        ending: charge.map(ending),
        version: 0,
        trip_event: None,
        created_at: Timestamp::UNIX_EPOCH,
        updated_at: Timestamp::UNIX_EPOCH,
    }
}

pub fn held() -> Intent {
    intent(State::Held(hold()), None)
}

pub fn captured() -> Intent {
    let taken = TakenAmounts::captured(usd(2_000));
    intent(
        State::Captured {
            hold: hold(),
            taken,
        },
        Some(2_000),
    )
}

pub fn cash_collected() -> Intent {
    Intent {
        method: Method::Cash,
        ..intent(State::PaidInCar, Some(2_000))
    }
}

/// A tip of 2.00.
pub fn tip(id: u128) -> AdditionalCharge {
    AdditionalCharge {
        id: Uuid::from_u128(id).into(),
        kind: AdditionalChargeKind::Tip { driver: driver() },
        amount: usd(200),
        answer: AnswerState::Awaited,
        created_at: Timestamp::UNIX_EPOCH,
    }
}

/// A remainder of 5.00.
pub fn remainder(id: u128) -> AdditionalCharge {
    AdditionalCharge {
        kind: AdditionalChargeKind::Remainder,
        amount: usd(500),
        ..tip(id)
    }
}

/// A refund of 1.00, of which the driver bears 0.70.
pub fn refund(id: u128) -> Refund {
    Refund {
        id: Uuid::from_u128(id).into(),
        source: RefundSource::Capture,
        amount: usd(100),
        driver_part: usd(70),
        tax_part: usd(8),
        clawback: true,
        reason: "late".into(),
        operator: Uuid::from_u128(7).into(),
        answer: AnswerState::Awaited,
        created_at: Timestamp::UNIX_EPOCH,
    }
}
