//! Decides whether a rider can tip the driver after the ride. A tip is an additional charge that
//! the driver receives in full.
//!
//! The rule (docs/concepts/ledger.md): a trip has one tip. The rider can give it until a time limit after the
//! trip's end. It is at least the minimum charge of cards and at most a multiple of the trip's
//! charge. A tip that the processor refused does not count. Riders who owe money for the trip
//! cannot tip, because their card was refused before. A tip needs a card, which the store checks.

use std::time::Duration;

use hexcab_stripe::card;
use hexcab_types::{BasisPoints, DriverId, Money, RiderId, Timestamp};

use super::{AdditionalCharge, AdditionalChargeKind, Ending, Intent, State};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TipRules {
    /// The time limit after the end of the trip, in city time.
    pub within: Duration,
    /// The highest tip as a fraction of the trip's charge.
    pub at_most: BasisPoints,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum TipRefusal {
    #[error("the trip belongs to another rider")]
    NotYourTrip,
    /// The trip has no completed ride.
    #[error("the rider was not driven on this trip")]
    NotDriven,
    /// The event that ends the trip has not been consumed, or the capture has no result yet.
    #[error("the ride has not ended, or its payment is not complete yet; try again in a moment")]
    Unsettled,
    #[error("the rider has no card that could pay the tip; add one first")]
    NoCard,
    /// The processor refused the trip's charge.
    #[error("the rider still owes money for this trip")]
    RiderOwes,
    #[error("the trip already has a tip")]
    AlreadyTipped,
    #[error("the time limit for a tip has passed")]
    TooLate,
    /// The amount exceeds the limit, which protects riders from typing errors.
    #[error("the tip is too large for this trip")]
    TooLarge,
    /// The amount is below the minimum charge, cannot be paid, or has another currency than the
    /// trip.
    #[error("amount: must be an amount that a card can be charged, in the trip's currency")]
    Amount,
}

/// Returns the driver who receives the tip.
///
/// # Errors
/// Returns why the rider cannot give this tip.
pub fn tip(
    intent: &Intent,
    additional_charges: &[AdditionalCharge],
    rider: RiderId,
    amount: Money,
    rules: TipRules,
    now: Timestamp,
) -> Result<DriverId, TipRefusal> {
    if intent.rider != rider {
        return Err(TipRefusal::NotYourTrip);
    }
    if intent.ending.is_none() {
        return Err(TipRefusal::Unsettled);
    }
    let driven = intent.ending.filter(Ending::is_driven);
    let (Some(ending), Some(pay)) = (driven, driven.and_then(|ending| ending.charge.driver)) else {
        return Err(TipRefusal::NotDriven);
    };
    match &intent.state {
        State::Captured { taken, .. } if taken.owed.minor == 0 => {}
        State::PaidInCar | State::Billed => {}
        State::Captured { .. }
        | State::CaptureFailed { .. }
        | State::Declined { .. }
        | State::Owed { .. } => return Err(TipRefusal::RiderOwes),
        State::Voided { .. } => return Err(TipRefusal::NotDriven),
        State::RequiresHold
        | State::Held(_)
        | State::Unknown(_)
        | State::AwaitsPaymentInCar
        | State::AwaitsBilling => return Err(TipRefusal::Unsettled),
    }
    let is_tip = |additional_charge: &&AdditionalCharge| {
        matches!(additional_charge.kind, AdditionalChargeKind::Tip { .. })
    };
    if additional_charges
        .iter()
        .filter(is_tip)
        .any(|tip| tip.answer.counts())
    {
        return Err(TipRefusal::AlreadyTipped);
    }
    let age = now.signed_duration_since(ending.at);
    if age.to_std().is_ok_and(|age| age > rules.within) {
        return Err(TipRefusal::TooLate);
    }
    let same_currency = amount.currency == intent.amount.currency;
    if !same_currency || card::is_too_small(amount) || !card::is_payable(amount) {
        return Err(TipRefusal::Amount);
    }
    let cap = ending.charge.amount.times(rules.at_most);
    if cap.is_ok_and(|cap| amount.minor > cap.minor) {
        return Err(TipRefusal::TooLarge);
    }
    Ok(pay.driver)
}

#[cfg(test)]
mod tests {
    use hexcab_types::Currency;
    use uuid::Uuid;

    use super::*;
    use crate::intents::domain::{
        AnswerState, Ending, FinalAnswer, Intent, Method, ProcessorId,
        samples::{captured, cash_collected, driver, ending, held, tip as sample, usd},
        settlement::EndingKind,
    };

    const RULES: TipRules = TipRules {
        within: Duration::from_secs(30 * 86_400),
        at_most: BasisPoints(20_000),
    };

    fn now() -> Timestamp {
        Timestamp::UNIX_EPOCH + Duration::from_secs(30 * 86_400)
    }

    fn ask(
        intent: &Intent,
        additional_charges: &[AdditionalCharge],
        minor: i64,
    ) -> Result<DriverId, TipRefusal> {
        tip(
            intent,
            additional_charges,
            intent.rider,
            usd(minor),
            RULES,
            now(),
        )
    }

    #[test]
    fn a_rider_can_tip_after_a_paid_ride() {
        for intent in [captured(), cash_collected()] {
            assert_eq!(ask(&intent, &[], 50), Ok(driver()), "the least charge");
            assert_eq!(ask(&intent, &[], 4_000), Ok(driver()), "twice the charge");
            assert_eq!(ask(&intent, &[], 4_001), Err(TipRefusal::TooLarge));
            for too_small in [0, 10, 49] {
                assert_eq!(ask(&intent, &[], too_small), Err(TipRefusal::Amount));
            }
        }
    }

    #[test]
    fn a_tip_must_come_from_the_rider_in_time_and_in_the_trips_currency() {
        let intent = captured();
        let give = |rider, amount, now| tip(&intent, &[], rider, amount, RULES, now);
        let stranger = Uuid::from_u128(99).into();
        assert_eq!(give(stranger, usd(50), now()), Err(TipRefusal::NotYourTrip));
        let late = now() + Duration::from_micros(1);
        assert_eq!(give(intent.rider, usd(50), late), Err(TipRefusal::TooLate));
        let yen = Money::new(50, Currency::Jpy);
        assert_eq!(give(intent.rider, yen, now()), Err(TipRefusal::Amount));
    }

    #[test]
    fn a_trip_has_one_tip_and_refused_tips_do_not_count() {
        let intent = captured();
        let with = |answer| {
            ask(
                &intent,
                &[AdditionalCharge {
                    answer,
                    ..sample(1)
                }],
                50,
            )
        };
        let done = AnswerState::Final(FinalAnswer::Done {
            processor_id: ProcessorId("pi_9".into()),
        });
        let refused = AnswerState::Final(FinalAnswer::Refused { code: "x".into() });
        for counts in [AnswerState::Awaited, AnswerState::Unknown, done] {
            assert_eq!(with(counts), Err(TipRefusal::AlreadyTipped));
        }
        assert_eq!(with(refused), Ok(driver()));
        let remainder = AdditionalCharge {
            kind: AdditionalChargeKind::Remainder,
            ..sample(1)
        };
        assert_eq!(ask(&intent, &[remainder], 50), Ok(driver()));
    }

    #[test]
    fn a_tip_must_wait_for_the_end_of_the_ride_and_its_capture() {
        let mut intent = held();
        assert_eq!(ask(&intent, &[], 50), Err(TipRefusal::Unsettled));
        intent.ending = Some(ending(2_000));
        assert_eq!(ask(&intent, &[], 50), Err(TipRefusal::Unsettled));
    }

    #[test]
    fn riders_without_a_ride_or_with_a_debt_cannot_tip() {
        let mut fee = captured();
        fee.ending = Some(Ending {
            kind: EndingKind::Cancelled,
            ..ending(2_000)
        });
        assert_eq!(ask(&fee, &[], 1), Err(TipRefusal::NotDriven));
        let mut owing = captured();
        owing.state = State::Declined {
            code: "x".into(),
            owed: Some(usd(2_000)),
        };
        assert_eq!(ask(&owing, &[], 1), Err(TipRefusal::RiderOwes));
        let mut partly = captured();
        if let State::Captured { taken, .. } = &mut partly.state {
            taken.owed = usd(1);
        }
        assert_eq!(ask(&partly, &[], 1), Err(TipRefusal::RiderOwes));
        assert_eq!(partly.method, Method::Card);
    }
}
