//! The complete table of states and commands, written by hand, and random sequences of commands
//! that check the invariants.

use hexcab_types::Currency;
use proptest::prelude::*;

use super::*;
use crate::intents::domain::{
    AnswerState, Method,
    samples::{customer, ending, hold, intent, pi, refund, remainder, tip, usd},
    settlement::EndingKind,
};

/// Every state of an intent. The hold is 20.00.
fn states() -> Vec<(&'static str, State)> {
    let code = || "card_declined".to_owned();
    vec![
        ("requires hold", State::RequiresHold),
        ("unknown hold", State::Unknown(Unanswered::Hold)),
        ("held", State::Held(hold())),
        (
            "unknown raise",
            State::Unknown(Unanswered::IncrementAuthorization(hold())),
        ),
        (
            "unknown capture",
            State::Unknown(Unanswered::Capture(hold())),
        ),
        ("unknown void", State::Unknown(Unanswered::Void(hold()))),
        (
            "captured",
            State::Captured {
                hold: hold(),
                taken: TakenAmounts::captured(usd(2_000)),
            },
        ),
        (
            "capture failed",
            State::CaptureFailed {
                hold: hold(),
                code: code(),
                owed: usd(2_000),
            },
        ),
        ("voided", State::Voided { hold: Some(hold()) }),
        (
            "declined",
            State::Declined {
                code: code(),
                owed: None,
            },
        ),
        (
            "declined, owed",
            State::Declined {
                code: code(),
                owed: Some(usd(2_000)),
            },
        ),
        ("awaits cash", State::AwaitsPaymentInCar),
        ("cash collected", State::PaidInCar),
        ("owed", State::Owed { owed: usd(2_000) }),
        ("awaits billing", State::AwaitsBilling),
        ("billed", State::Billed),
    ]
}

fn commands() -> Vec<(&'static str, Command)> {
    let code = || "card_declined".to_owned();
    let done = || FinalAnswer::Done {
        processor_id: ProcessorId("pi_2".into()),
    };
    vec![
        ("place", Command::PlaceHold { processor_id: pi() }),
        ("decline", Command::DeclineHold { code: code() }),
        ("raise", Command::IncrementAuthorization { to: usd(2_300) }),
        ("decline raise", Command::DeclineIncrement { code: code() }),
        ("capture", Command::Capture { amount: usd(2_000) }),
        ("fail capture", Command::FailCapture { code: code() }),
        ("void", Command::Void),
        (
            "confirm",
            Command::RequireConfirmation {
                url: "https://bank.example/".to_owned(),
                until: hexcab_types::Timestamp::UNIX_EPOCH,
            },
        ),
        ("lose hold", Command::LoseAnswer(HoldStep::Place)),
        (
            "lose raise",
            Command::LoseAnswer(HoldStep::IncrementAuthorization { to: usd(2_300) }),
        ),
        ("lose capture", Command::LoseAnswer(HoldStep::Capture)),
        ("lose void", Command::LoseAnswer(HoldStep::Void)),
        ("collect", Command::CollectInCar),
        ("owe", Command::Owe),
        ("rest", Command::AnswerCharge(remainder(1), done())),
        ("tip", Command::AnswerCharge(tip(1), done())),
        ("refund", Command::AnswerRefund(refund(1), done())),
        (
            "return",
            Command::ReturnRefund {
                refund: Refund {
                    answer: AnswerState::Final(done()),
                    ..refund(1)
                },
                code: code(),
            },
        ),
        (
            "bill",
            Command::Bill {
                customer: customer(),
            },
        ),
    ]
}

fn word(result: &Result<Event, TransitionError>) -> &'static str {
    match result {
        Ok(Event::HoldPlaced { .. }) => "placed",
        Ok(Event::HoldDeclined { .. }) => "declined",
        Ok(Event::ConfirmationRequired { .. }) => "confirm",
        Ok(Event::AuthorizationIncremented { .. }) => "raised",
        Ok(Event::IncrementDeclined { .. }) => "not raised",
        Ok(Event::Captured { .. }) => "captured",
        Ok(Event::CaptureFailed { .. }) => "failed",
        Ok(Event::Voided) => "voided",
        Ok(Event::AnswerLost(_)) => "lost",
        Ok(Event::PaidInCar { .. }) => "collected",
        Ok(Event::Billed { .. }) => "billed",
        Ok(Event::DebtIncurred { .. }) => "owed",
        Ok(Event::RemainderCharged { .. }) => "rest",
        Ok(Event::RemainderDeclined { .. }) => "no rest",
        Ok(Event::Refunded(_)) => "refunded",
        Ok(Event::RefundFailed(..)) => "not refunded",
        Ok(Event::RefundReturned(..)) => "returned",
        Ok(Event::TipCharged(_)) => "tipped",
        Ok(Event::TipDeclined(..)) => "not tipped",
        Ok(Event::ChargebackOpened(_) | Event::ChargebackClosed(_)) => "disputed",
        Err(TransitionError::Finished) => "fin",
        Err(TransitionError::AlreadyHeld) => "already",
        Err(TransitionError::NotHeld) => "unheld",
        Err(TransitionError::AnswerOutstanding) => "ask",
        Err(TransitionError::NotWithinHold) => "not within",
        Err(TransitionError::NotIncremented) => "no raise",
        Err(TransitionError::NotTheCharge) => "charge",
        Err(TransitionError::OtherMethod) => "method",
        Err(TransitionError::NothingTaken) => "none",
        Err(TransitionError::MoreThanTaken) => "more",
    }
}

#[rustfmt::skip]
const TABLE: [(&str, [&str; 19]); 16] = [
    // place     decline     raise     dec. raise    capture     fail      void      confirm    l.
    // hold    l. raise   l. capt.   l. void    collect      owe       rest    tip       refund
    // return    bill
    ("requires hold",   ["placed",  "declined", "unheld", "unheld",     "unheld",   "unheld", "charge", "confirm", "lost",    "unheld",  "unheld",  "unheld",  "method",    "method", "none", "none",   "none",     "none", "method"]),
    ("unknown hold",    ["placed",  "declined", "ask",    "ask",        "ask",      "ask",    "ask",    "confirm", "lost",    "ask",     "ask",     "ask",     "method",    "method", "none", "none",   "none",     "none", "method"]),
    ("held",            ["already", "already",  "raised", "not raised", "captured", "failed", "charge", "already", "already", "lost",    "lost",    "lost",    "method",    "method", "none", "none",   "none",     "none", "method"]),
    ("unknown raise",   ["already", "already",  "raised", "not raised", "ask",      "ask",    "ask",    "already", "already", "lost",    "ask",     "ask",     "method",    "method", "none", "none",   "none",     "none", "method"]),
    ("unknown capture", ["already", "already",  "ask",    "ask",        "captured", "failed", "ask",    "already", "already", "ask",     "lost",    "ask",     "method",    "method", "none", "none",   "none",     "none", "method"]),
    ("unknown void",    ["already", "already",  "ask",    "ask",        "ask",      "ask",    "charge", "already", "already", "ask",     "ask",     "lost",    "method",    "method", "none", "none",   "none",     "none", "method"]),
    ("captured",        ["fin",     "fin",      "fin",    "fin",        "fin",      "fin",    "fin",    "fin",     "fin",     "fin",     "fin",     "fin",     "fin",       "fin",    "charge", "tipped", "refunded", "more", "fin"]),
    ("capture failed",  ["fin",     "fin",      "fin",    "fin",        "fin",      "fin",    "fin",    "fin",     "fin",     "fin",     "fin",     "fin",     "fin",       "fin",    "none", "none",   "none",     "none", "fin"]),
    ("voided",          ["fin",     "fin",      "fin",    "fin",        "fin",      "fin",    "fin",    "fin",     "fin",     "fin",     "fin",     "fin",     "fin",       "fin",    "none", "none",   "none",     "none", "fin"]),
    ("declined",        ["fin",     "fin",      "fin",    "fin",        "fin",      "fin",    "fin",    "fin",     "fin",     "fin",     "fin",     "fin",     "fin",       "owed",   "none", "none",   "none",     "none", "fin"]),
    ("declined, owed",  ["fin",     "fin",      "fin",    "fin",        "fin",      "fin",    "fin",    "fin",     "fin",     "fin",     "fin",     "fin",     "fin",       "fin",    "none", "none",   "none",     "none", "fin"]),
    ("awaits cash",     ["method",  "method",   "method", "method",     "method",   "method", "charge", "method",  "method",  "method",  "method",  "method",  "collected", "owed",   "none", "none",   "none",     "none", "method"]),
    ("cash collected",  ["fin",     "fin",      "fin",    "fin",        "fin",      "fin",    "fin",    "fin",     "fin",     "fin",     "fin",     "fin",     "fin",       "fin",    "none", "tipped", "none",     "none", "fin"]),
    ("owed",            ["fin",     "fin",      "fin",    "fin",        "fin",      "fin",    "fin",    "fin",     "fin",     "fin",     "fin",     "fin",     "fin",       "fin",    "none", "none",   "none",     "none", "fin"]),
    ("awaits billing",  ["method",  "method",   "method", "method",     "method",   "method", "charge", "method",  "method",  "method",  "method",  "method",  "method",    "method", "none", "none",   "none",     "none", "billed"]),
    ("billed",          ["fin",     "fin",      "fin",    "fin",        "fin",      "fin",    "fin",    "fin",     "fin",     "fin",     "fin",     "fin",     "fin",       "fin",    "none", "tipped", "none",     "none", "fin"]),
];

#[test]
fn every_state_answers_every_command_as_the_table_says() {
    for ((name, state), (row, expected)) in states().into_iter().zip(TABLE) {
        assert_eq!(name, row);
        let mut intent = intent(state, Some(2_000));
        intent.increment = usd(300);
        for ((command_name, command), expected) in commands().into_iter().zip(expected) {
            assert_eq!(
                word(&decide(&intent, command)),
                expected,
                "{name} × {command_name}"
            );
        }
    }
    assert_eq!(states().len(), TABLE.len());
    assert_eq!(commands().len(), TABLE[0].1.len());
}

#[test]
fn a_trip_without_a_charge_is_voided_and_never_captured_owed_or_collected() {
    #[rustfmt::skip]
    let table = [
        //                   void      capture   fail      collect   owe
        ("requires hold",   ["voided", "unheld", "unheld", "method", "method"]),
        ("unknown hold",    ["ask",    "ask",    "ask",    "method", "method"]),
        ("held",            ["voided", "charge", "charge", "method", "method"]),
        ("unknown raise",   ["ask",    "ask",    "ask",    "method", "method"]),
        ("unknown capture", ["ask",    "charge", "charge", "method", "method"]),
        ("unknown void",    ["voided", "ask",    "ask",    "method", "method"]),
        ("awaits cash",     ["voided", "method", "method", "charge", "charge"]),
        ("awaits billing",  ["voided", "method", "method", "method", "method"]),
    ];
    let commands = || {
        let code = "x".to_owned();
        [
            Command::Void,
            Command::Capture { amount: usd(2_000) },
            Command::FailCapture { code },
            Command::CollectInCar,
            Command::Owe,
        ]
    };
    let all = states();
    for (row, expected) in table {
        let (_, state) = all.iter().find(|(name, _)| *name == row).unwrap();
        for (charge, expected) in [(Some(0), expected), (None, expected.map(unended))] {
            let intent = intent(state.clone(), charge);
            for (command, expected) in commands().into_iter().zip(expected) {
                let final_answer = format!("{row}, {charge:?} × {command:?}");
                assert_eq!(word(&decide(&intent, command)), expected, "{final_answer}");
            }
        }
    }
}

/// Before the trip has ended, nothing can be voided.
const fn unended(word: &'static str) -> &'static str {
    match word.as_bytes() {
        b"voided" => "charge",
        _ => word,
    }
}

#[test]
fn a_capture_is_within_the_hold_and_equals_the_charge() {
    let held = |charge| intent(State::Held(hold()), Some(charge));
    let capture = |charge, amount| decide(&held(charge), Command::Capture { amount });
    for amount in [usd(2_001), usd(0), usd(-1), Money::new(1, Currency::Eur)] {
        assert_eq!(
            capture(2_000, amount),
            Err(TransitionError::NotWithinHold),
            "{amount}"
        );
    }
    assert_eq!(
        capture(1_800, usd(1_800)).map(|event| word(&Ok(event))),
        Ok("captured")
    );
    for amount in [1_799, 1_801, 2_000] {
        assert_eq!(
            capture(1_800, usd(amount)),
            Err(TransitionError::NotTheCharge)
        );
    }
    assert_eq!(
        capture(2_500, usd(2_000)),
        Ok(Event::Captured {
            amount: usd(2_000),
            remainder: usd(500)
        })
    );
}

#[test]
fn a_hold_must_be_more_than_zero() {
    for nothing in [0, -1] {
        let mut begun = intent(State::RequiresHold, None);
        begun.amount = usd(nothing);
        let placed = decide(&begun, Command::PlaceHold { processor_id: pi() });
        assert_eq!(placed, Err(TransitionError::NotWithinHold));
    }
}

#[test]
fn a_hold_is_increased_once_to_the_requested_total() {
    let mut held = intent(State::Held(hold()), None);
    let increment_authorization =
        |held: &Intent, to| decide(held, Command::IncrementAuthorization { to });
    let decline = |held: &Intent| decide(held, Command::DeclineIncrement { code: "x".into() });
    assert_eq!(
        increment_authorization(&held, usd(2_300)),
        Err(TransitionError::NotIncremented),
        "no increase was requested"
    );
    assert_eq!(decline(&held), Err(TransitionError::NotIncremented));
    held.increment = usd(300);
    for to in [
        usd(2_000),
        usd(1_999),
        usd(2_301),
        Money::new(2_300, Currency::Eur),
    ] {
        assert_eq!(
            increment_authorization(&held, to),
            Err(TransitionError::NotIncremented),
            "{to}"
        );
    }
    let event = increment_authorization(&held, usd(2_300)).unwrap();
    let raised = held.clone().apply(&event);
    assert_eq!(
        raised.state.hold().map(|hold| hold.amount),
        Some(usd(2_300))
    );
    assert_eq!(
        increment_authorization(&raised, usd(2_300)),
        Err(TransitionError::NotIncremented),
        "once"
    );
    assert_eq!(
        decline(&raised),
        Err(TransitionError::NotIncremented),
        "it was answered"
    );
    let declined = held.clone().apply(&decline(&held).unwrap());
    assert_eq!((declined.increment, declined.state), (usd(0), held.state));
}

#[test]
fn refunds_never_exceed_the_payments() {
    let taken = TakenAmounts {
        remainder: usd(500),
        refunded: usd(2_450),
        ..TakenAmounts::captured(usd(2_000))
    };
    let captured = intent(
        State::Captured {
            hold: hold(),
            taken,
        },
        Some(2_500),
    );
    let give_back = |minor| {
        let refund = Refund {
            amount: usd(minor),
            ..refund(1)
        };
        let processor_id = ProcessorId("re_1".into());
        let command = Command::AnswerRefund(refund, FinalAnswer::Done { processor_id });
        word(&decide(&captured, command))
    };
    assert_eq!(give_back(50), "refunded");
    assert_eq!(give_back(51), "more");
}

#[test]
fn a_refund_is_returned_once_after_it_has_succeeded() {
    let processor_id = ProcessorId("re_1".into());
    let done = FinalAnswer::Done { processor_id };
    let refunded = |answer| Refund {
        answer,
        ..refund(1)
    };
    let give_back = |refund| Command::ReturnRefund {
        refund,
        code: "x".into(),
    };
    let captured = crate::intents::domain::samples::captured();
    let event = decide(&captured, Command::AnswerRefund(refund(1), done.clone())).unwrap();
    let after = captured.clone().apply(&event);
    let not_yet = decide(&after, give_back(refund(1)));
    assert_eq!(not_yet, Err(TransitionError::AnswerOutstanding));
    let event = decide(&after, give_back(refunded(AnswerState::Final(done)))).unwrap();
    let Event::RefundReturned(returned, _) = &event else {
        panic!("{event:?}")
    };
    let again = decide(&after, give_back(returned.clone()));
    assert_eq!(again, Err(TransitionError::Finished));
    assert_eq!(after.apply(&event).state, captured.state);
}

#[test]
fn the_remainder_is_answered_once() {
    let code = || "x".to_owned();
    let mut intent = intent(
        State::Captured {
            hold: hold(),
            taken: TakenAmounts::captured(usd(2_000)),
        },
        Some(2_500),
    );
    let refused = Command::AnswerCharge(remainder(1), FinalAnswer::Refused { code: code() });
    let event = decide(&intent, refused.clone()).unwrap();
    assert_eq!(
        event,
        Event::RemainderDeclined {
            code: code(),
            owed: usd(500)
        }
    );
    intent = intent.apply(&event);
    assert_eq!(intent.state.owed(), Some(usd(500)));
    assert_eq!(decide(&intent, refused), Err(TransitionError::Finished));
}

#[test]
fn the_remainder_is_the_charge_above_the_capture_and_is_answered_before_refunds() {
    let answer = |charge, refunded| {
        let taken = TakenAmounts {
            refunded: usd(refunded),
            ..TakenAmounts::captured(usd(2_000))
        };
        let hold = hold();
        let captured = intent(State::Captured { hold, taken }, Some(charge));
        let processor_id = ProcessorId("pi_2".into());
        let final_answer = FinalAnswer::Done { processor_id };
        word(&decide(
            &captured,
            Command::AnswerCharge(remainder(1), final_answer),
        ))
    };
    assert_eq!(answer(2_500, 0), "rest");
    for charge in [2_000, 2_499, 2_501] {
        assert_eq!(answer(charge, 0), "charge", "{charge}");
    }
    for refunded in [1, 2_000] {
        assert_eq!(answer(2_500, refunded), "fin", "{refunded}");
    }
}

#[test]
fn a_fee_without_a_ride_is_not_collected_in_cash() {
    let mut fee = intent(State::AwaitsPaymentInCar, Some(500));
    fee.ending = Some(Ending {
        kind: EndingKind::NoShow,
        ..ending(500)
    });
    assert_eq!(
        decide(&fee, Command::CollectInCar),
        Err(TransitionError::NotTheCharge)
    );
}

proptest! {
    #[test]
    fn every_sequence_of_commands_keeps_the_invariants(
        cash: bool, charge in prop::sample::select(vec![None, Some(0), Some(1_500), Some(2_000), Some(2_500)]),
        choices in prop::collection::vec(0_usize..18, 0..60),
    ) {
        let begin = if cash { State::AwaitsPaymentInCar } else { State::RequiresHold };
        let mut intent = intent(begin, charge);
        let mut published = 0;
        let mut endings = 0;
        intent.increment = usd(300);
        intent.method = if cash { Method::Cash } else { Method::Card };
        for choice in choices {
            let before = intent.clone();
            let Ok(event) = decide(&intent, commands()[choice].1.clone()) else { continue };
            published += i64::from(event.is_published());
            intent = intent.apply(&event);
            if before.state.is_terminal() {
                prop_assert!(intent.state.is_terminal());
                prop_assert_eq!(before.state.hold(), intent.state.hold());
                prop_assert_eq!(before.state.taken().map(|taken| taken.captured), intent.state.taken().map(|taken| taken.captured));
            }
            endings += i32::from(!before.state.is_terminal() && intent.state.is_terminal());
            if let Some(taken) = intent.state.taken() {
                let held = intent.state.hold().map_or(0, |hold| hold.amount.minor);
                prop_assert!(taken.captured.minor <= held);
                prop_assert!(taken.refunded.minor <= taken.captured.minor + taken.remainder.minor);
                prop_assert!(taken.remainder.minor == 0 || taken.owed.minor == 0);
            }
        }
        prop_assert!(endings <= 1);
        prop_assert_eq!(intent.version, published);
    }
}
