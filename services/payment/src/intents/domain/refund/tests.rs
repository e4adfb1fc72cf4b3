//! Examples of how refunds are divided, and random refunds that check that no cent is lost or
//! created.

use std::time::Duration;

use hexcab_types::Currency;
use proptest::prelude::*;
use uuid::Uuid;

use super::*;
use crate::intents::domain::{
    DriverPay, Ending, Hold, TakenAmounts,
    dispute::DisputeState,
    samples::{driver, ending, held, intent, pi, refund as sample, remainder, usd},
};

/// A captured trip with these amounts in the hold and in the additional charge.
fn taken(captured: i64, remainder_taken: i64) -> (Intent, Vec<AdditionalCharge>) {
    let hold = Hold {
        id: pi(),
        amount: usd(captured),
    };
    let taken = TakenAmounts {
        remainder: usd(remainder_taken),
        ..TakenAmounts::captured(usd(captured))
    };
    let intent = intent(
        State::Captured { hold, taken },
        Some(captured + remainder_taken),
    );
    let processor_id = ProcessorId("pi_rest".into());
    let additional_charges = (remainder_taken > 0).then(|| AdditionalCharge {
        amount: usd(remainder_taken),
        answer: AnswerState::Final(FinalAnswer::Done { processor_id }),
        ..remainder(4)
    });
    (intent, additional_charges.into_iter().collect())
}

fn refused() -> AnswerState {
    AnswerState::Final(FinalAnswer::Refused { code: "x".into() })
}

fn ask(amount: Option<i64>, clawback: bool) -> RefundTerms {
    RefundTerms {
        amount: amount.map(usd),
        clawback,
        earlier: Default::default(),
        reason: "late".into(),
        operator: Uuid::from_u128(7).into(),
    }
}

fn made(id: u128, part: &RefundPart, clawback: bool) -> Refund {
    Refund {
        source: part.source.clone(),
        amount: part.amount,
        driver_part: part.driver_part,
        tax_part: part.tax_part,
        clawback,
        ..sample(id)
    }
}

fn split(parts: &[RefundPart]) -> Vec<(i64, i64, i64)> {
    let minor = |part: &RefundPart| {
        (
            part.amount.minor,
            part.driver_part.minor,
            part.tax_part.minor,
        )
    };
    parts.iter().map(minor).collect()
}

#[test]
fn without_clawback_the_platform_bears_everything_except_the_tax() {
    let (intent, additional_charges) = taken(2_000, 0);
    let before = PaymentHistory {
        additional_charges: &additional_charges,
        refunds: &[],
        disputes: &[],
    };
    let whole = parts(&intent, before, &ask(None, false)).unwrap();
    assert_eq!(split(&whole), [(2_000, 0, 150)]);
    let half = parts(&intent, before, &ask(Some(1_000), false)).unwrap();
    assert_eq!(split(&half), [(1_000, 0, 75)]);
    assert_eq!(made(1, &half[0], false).platform_part(), Ok(usd(925)));
}

#[test]
fn with_clawback_the_driver_and_the_platform_bear_their_shares() {
    let (intent, additional_charges) = taken(2_000, 0);
    let before = PaymentHistory {
        additional_charges: &additional_charges,
        refunds: &[],
        disputes: &[],
    };
    let whole = parts(&intent, before, &ask(None, true)).unwrap();
    assert_eq!(split(&whole), [(2_000, 1_400, 150)]);
    let part = parts(&intent, before, &ask(Some(500), true)).unwrap();
    assert_eq!(split(&part), [(500, 350, 38)], "37.5 rounds to even");
    assert_eq!(made(1, &part[0], true).platform_part(), Ok(usd(112)));
}

#[test]
fn a_refund_above_the_capture_is_taken_from_the_additional_charge_too() {
    let (intent, additional_charges) = taken(2_000, 500);
    let before = PaymentHistory {
        additional_charges: &additional_charges,
        refunds: &[],
        disputes: &[],
    };
    let of_remainder = RefundSource::Remainder {
        charge: additional_charges[0].id,
        processor_id: ProcessorId("pi_rest".into()),
    };
    let both = parts(&intent, before, &ask(Some(2_100), false)).unwrap();
    let of: Vec<_> = both
        .iter()
        .map(|part| (part.source.clone(), part.amount))
        .collect();
    assert_eq!(
        of,
        [
            (RefundSource::Capture, usd(2_000)),
            (of_remainder.clone(), usd(100))
        ]
    );
    let earlier = [made(1, &both[0], false)];
    let before = PaymentHistory {
        refunds: &earlier,
        ..before
    };
    let left = parts(&intent, before, &ask(None, false)).unwrap();
    assert_eq!(left.len(), 1);
    assert_eq!(
        (left[0].source.clone(), left[0].amount),
        (of_remainder, usd(500))
    );
}

#[test]
fn a_refund_cannot_exceed_what_is_left() {
    let (intent, additional_charges) = taken(2_000, 0);
    let refused = Refund {
        amount: usd(2_000),
        answer: refused(),
        ..sample(1)
    };
    let given = Refund {
        amount: usd(1_500),
        ..sample(2)
    };
    let refunds = [refused, given];
    let before = PaymentHistory {
        additional_charges: &additional_charges,
        refunds: &refunds,
        disputes: &[],
    };
    let yen = RefundTerms {
        amount: Some(Money::new(1, Currency::Jpy)),
        ..ask(None, false)
    };
    assert_eq!(parts(&intent, before, &yen), Err(RefundRefusal::Amount));
    let ask = |amount| parts(&intent, before, &ask(amount, false)).map(|parts| split(&parts));
    assert_eq!(ask(None).unwrap()[0].0, 500);
    assert_eq!(ask(Some(500)).unwrap()[0].0, 500);
    assert_eq!(ask(Some(501)), Err(RefundRefusal::MoreThanTaken));
    for nonsense in [0, -1] {
        assert_eq!(ask(Some(nonsense)), Err(RefundRefusal::Amount));
    }
}

#[test]
fn the_same_money_is_not_given_back_on_two_pages() {
    let (intent, _) = taken(2_000, 0);
    let at = |minute: u64| Timestamp::UNIX_EPOCH + Duration::from_secs(60 * minute);
    let given = |id, minute, minor, answer| Refund {
        amount: usd(minor),
        created_at: at(minute),
        answer,
        ..sample(id)
    };
    let refunds = [
        given(1, 1, 200, AnswerState::Awaited),
        given(2, 5, 300, AnswerState::Awaited),
        given(3, 6, 900, refused()),
    ];
    let before = PaymentHistory {
        additional_charges: &[],
        refunds: &refunds,
        disputes: &[],
    };
    let parts = |amount, earlier| {
        let terms = RefundTerms {
            earlier,
            ..ask(amount, false)
        };
        parts(&intent, before, &terms).map(|parts| split(&parts).first().map(|part| part.0))
    };
    // The rider objected after five minutes, and got 3.00 since. A declined refund does not count.
    let since = EarlierRefunds::Included { since: at(5) };
    assert_eq!(parts(Some(500), since), Ok(Some(200)));
    assert_eq!(parts(Some(300), since), Ok(None));
    assert_eq!(parts(Some(1_801), since), Err(RefundRefusal::MoreThanTaken));
    // The page of the trip was loaded before the second refund.
    let seen = |minor| EarlierRefunds::Seen(usd(minor));
    let meanwhile = Err(RefundRefusal::RefundedMeanwhile);
    assert_eq!(parts(Some(300), seen(200)), meanwhile);
    assert_eq!(parts(None, seen(0)), meanwhile);
    assert_eq!(parts(Some(300), seen(500)), Ok(Some(300)));
    assert_eq!(parts(None, seen(500)), Ok(Some(1_500)));
}

#[test]
fn a_refund_needs_a_payment_that_is_not_refunded_yet() {
    let before = PaymentHistory {
        additional_charges: &[],
        refunds: &[],
        disputes: &[],
    };
    let early = parts(&held(), before, &ask(None, false));
    assert_eq!(early, Err(RefundRefusal::Unsettled));
    let (captured, _) = taken(2_000, 0);
    let all = [Refund {
        amount: usd(2_000),
        ..sample(1)
    }];
    let before = PaymentHistory {
        refunds: &all,
        ..before
    };
    let again = parts(&captured, before, &ask(None, false));
    assert_eq!(again, Err(RefundRefusal::NothingTaken));
}

#[test]
fn a_refund_is_refused_while_the_remainder_is_not_answered() {
    let (intent, _) = taken(2_000, 0);
    let additional_charges = [remainder(4)];
    let before = PaymentHistory {
        additional_charges: &additional_charges,
        refunds: &[],
        disputes: &[],
    };
    assert_eq!(
        parts(&intent, before, &ask(None, false)),
        Err(RefundRefusal::Unsettled)
    );
}

#[test]
fn disputed_amounts_are_not_refunded() {
    let (intent, additional_charges) = taken(2_000, 0);
    let dispute = |state| Dispute {
        id: "dp_1".into(),
        payment: pi(),
        amount: usd(1_200),
        reason: "fraudulent".into(),
        state,
        opened_at: Timestamp::UNIX_EPOCH,
        reversals: 0,
        respond_by: None,
        closed_at: Some(Timestamp::UNIX_EPOCH + Duration::from_secs(1)),
    };
    let left = |state| {
        let disputes = [dispute(state)];
        let before = PaymentHistory {
            additional_charges: &additional_charges,
            refunds: &[],
            disputes: &disputes,
        };
        parts(&intent, before, &ask(None, false)).map(|parts| parts[0].amount.minor)
    };
    assert_eq!(left(DisputeState::Open), Err(RefundRefusal::Disputed));
    assert_eq!(left(DisputeState::Lost), Ok(800));
    assert_eq!(left(DisputeState::Won), Ok(2_000));
}

proptest! {
    #[test]
    fn refunds_lose_no_cent_and_nobody_bears_more_than_they_received(
        captured in 1_i64..5_000, remainder in 0_i64..1_000, due in 0_i64..7_000, tax in 0_i64..5_000,
        asks in prop::collection::vec((1_i64..3_000, any::<bool>(), any::<bool>()), 1..25),
    ) {
        let (mut intent, additional_charges) = taken(captured, remainder);
        let driver = DriverPay { driver: driver(), amount: usd(due) };
        let charge = Charge { driver: Some(driver), tax: usd(tax.min(captured + remainder)), ..Charge::new(usd(captured + remainder)) };
        intent.ending = Some(Ending { charge, ..ending(1) });
        let mut refunds: Vec<Refund> = Vec::new();
        let give_back = |refunds: &mut Vec<Refund>, amount, clawback, is_refused| {
            let before = PaymentHistory { additional_charges: &additional_charges, refunds, disputes: &[] };
            let made_now: Vec<Refund> = parts(&intent, before, &ask(amount, clawback)).unwrap_or_default().iter()
                .map(|part| made(refunds.len() as u128 + 10, part, clawback)).collect();
            for mut one in made_now {
                if is_refused {
                    one.answer = refused();
                }
                refunds.push(one);
            }
        };
        for (minor, clawback, is_refused) in asks {
            give_back(&mut refunds, Some(minor), clawback, is_refused);
        }
        for refund in &refunds {
            let sum = refund.driver_part.plus(refund.tax_part).and_then(|sum| sum.plus(refund.platform_part().unwrap()));
            prop_assert_eq!(sum, Ok(refund.amount));
        }
        let all_clawed = refunds.iter().filter(|refund| refund.answer.counts()).all(|refund| refund.clawback);
        give_back(&mut refunds, None, true, false);
        let counted: Vec<&Refund> = refunds.iter().filter(|refund| refund.answer.counts()).collect();
        let sum = |of: fn(&Refund) -> i64| counted.iter().map(|refund| of(refund)).sum::<i64>();
        prop_assert_eq!(sum(|refund| refund.amount.minor), captured + remainder, "all of it is given back in the end");
        prop_assert_eq!(sum(|refund| refund.tax_part.minor), charge.tax.minor, "and all of the tax");
        prop_assert!(sum(|refund| refund.driver_part.minor) <= due);
        if all_clawed {
            prop_assert_eq!(sum(|refund| refund.driver_part.minor), due);
        }
        prop_assert!(counted.iter().all(|refund| refund.driver_part.minor >= 0 && refund.tax_part.minor >= 0));
    }
}
