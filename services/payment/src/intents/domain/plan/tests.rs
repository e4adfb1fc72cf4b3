//! Complete tables of steps in every state and of the processor's responses to every request,
//! written by hand.

use hexcab_types::Timestamp;

use super::*;
use crate::intents::domain::{
    TakenAmounts,
    reported::{self, Failure, Payment, PaymentStatus, RefundStatus},
    samples::{captured, hold, intent, pi, refund, remainder, tip, usd},
};

fn states() -> Vec<(&'static str, State)> {
    let code = || "x".to_owned();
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
        ("voided", State::Voided { hold: None }),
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
    ]
}

fn word(next: &NextAction) -> &'static str {
    match next {
        NextAction::Call(_) => "call",
        NextAction::Record(_) => "record",
        NextAction::Close => "close",
        NextAction::Stuck => "stuck",
    }
}

#[test]
fn every_step_in_every_state_gives_the_action_in_the_table() {
    #[rustfmt::skip]
    let table = [
        //                   hold     raise    capture   void      charge   tip      refund
        ("requires hold",   ["call",  "stuck", "stuck",  "record", "stuck", "stuck", "stuck"]),
        ("unknown hold",    ["call",  "stuck", "stuck",  "stuck",  "stuck", "stuck", "stuck"]),
        ("held",            ["close", "call",  "call",   "call",   "stuck", "stuck", "stuck"]),
        ("unknown raise",   ["close", "call",  "stuck",  "stuck",  "stuck", "stuck", "stuck"]),
        ("unknown capture", ["close", "stuck", "call",   "stuck",  "stuck", "stuck", "stuck"]),
        ("unknown void",    ["close", "stuck", "stuck",  "call",   "stuck", "stuck", "stuck"]),
        ("captured",        ["close", "close", "close",  "close",  "call",  "call",  "call"]),
        ("capture failed",  ["close", "close", "close",  "close",  "stuck", "stuck", "stuck"]),
        ("voided",          ["close", "close", "close",  "close",  "stuck", "stuck", "stuck"]),
        ("declined",        ["close", "close", "record", "record", "stuck", "stuck", "stuck"]),
        ("declined, owed",  ["close", "close", "close",  "close",  "stuck", "stuck", "stuck"]),
        ("awaits cash",     ["stuck", "stuck", "stuck",  "stuck",  "stuck", "stuck", "stuck"]),
        ("cash collected",  ["stuck", "stuck", "stuck",  "stuck",  "stuck", "call",  "stuck"]),
        ("owed",            ["stuck", "stuck", "stuck",  "stuck",  "stuck", "stuck", "stuck"]),
    ];
    let steps = [
        Step::Hold(HoldStep::Place),
        Step::Hold(HoldStep::IncrementAuthorization { to: usd(2_300) }),
        Step::Hold(HoldStep::Capture),
        Step::Hold(HoldStep::Void),
        Step::Charge(remainder(1)),
        Step::Charge(tip(1)),
        Step::Refund(refund(1)),
    ];
    for ((name, state), (row, expected)) in states().into_iter().zip(table) {
        assert_eq!(name, row);
        let intent = intent(state, Some(2_000));
        for (step, expected) in steps.iter().zip(expected) {
            assert_eq!(word(&next(&intent, step)), expected, "{name} × {step:?}");
        }
    }
}

#[test]
fn a_capture_takes_the_charge_up_to_the_held_amount() {
    for (charge, captured) in [(1_800, 1_800), (2_000, 2_000), (2_500, 2_000)] {
        let intent = intent(State::Held(hold()), Some(charge));
        let id = pi();
        let amount = usd(captured);
        assert_eq!(
            next(&intent, &Step::Hold(HoldStep::Capture)),
            NextAction::Call(ProcessorCall::Capture { id, amount })
        );
    }
    let open = intent(State::Held(hold()), None);
    for step in [HoldStep::Capture, HoldStep::Void] {
        assert_eq!(
            next(&open, &Step::Hold(step)),
            NextAction::Stuck,
            "the trip has not ended"
        );
    }
}

#[test]
fn a_remainder_below_the_minimum_charge_is_owed_without_a_request() {
    let small = AdditionalCharge {
        amount: usd(49),
        ..remainder(1)
    };
    let final_answer = FinalAnswer::Refused {
        code: "amount_too_small".into(),
    };
    let owed = NextAction::Record(Command::AnswerCharge(small.clone(), final_answer));
    assert_eq!(next(&captured(), &Step::Charge(small)), owed);
}

#[test]
fn releasing_a_hold_with_too_small_a_charge_has_its_own_decline_code() {
    for (minor, code) in [(49, "amount_too_small"), (50, "canceled")] {
        let id = pi();
        let amount = usd(minor);
        let canceled = payment(PaymentStatus::Canceled, 2_000);
        let result = ProcessorCall::Capture { id, amount }.of_payment(Ok(canceled));
        let code = code.to_owned();
        assert_eq!(
            result,
            ProcessorResult::Known(Command::FailCapture { code })
        );
    }
}

#[test]
fn an_increase_to_the_held_amount_needs_no_request() {
    let held = intent(State::Held(hold()), None);
    let increment = Step::Hold(HoldStep::IncrementAuthorization { to: usd(2_000) });
    assert_eq!(next(&held, &increment), NextAction::Close);
}

#[test]
fn releasing_a_refused_hold_needs_no_request_if_nobody_is_owed_money() {
    let declined = State::Declined {
        code: "x".into(),
        owed: None,
    };
    assert_eq!(
        next(&intent(declined, Some(0)), &Step::Hold(HoldStep::Void)),
        NextAction::Close
    );
}

#[test]
fn an_answered_request_is_not_sent_again() {
    let done = FinalAnswer::Done { processor_id: pi() };
    let refused = FinalAnswer::Refused { code: "x".into() };
    for answer in [done, refused].map(AnswerState::Final) {
        let charge = AdditionalCharge {
            answer: answer.clone(),
            ..remainder(1)
        };
        let tip = AdditionalCharge {
            answer: answer.clone(),
            ..tip(1)
        };
        let refund = Refund {
            answer,
            ..refund(1)
        };
        for step in [
            Step::Charge(charge),
            Step::Charge(tip),
            Step::Refund(refund),
        ] {
            assert_eq!(next(&captured(), &step), NextAction::Close, "{step:?}");
        }
    }
}

fn calls() -> [(&'static str, ProcessorCall); 6] {
    [
        ("hold", ProcessorCall::Hold { amount: usd(2_000) }),
        (
            "raise",
            ProcessorCall::IncrementAuthorization {
                id: pi(),
                to: usd(2_300),
            },
        ),
        (
            "capture",
            ProcessorCall::Capture {
                id: pi(),
                amount: usd(1_800),
            },
        ),
        ("void", ProcessorCall::Void { id: pi() }),
        ("charge", ProcessorCall::Charge(remainder(1))),
        ("tip", ProcessorCall::Charge(tip(1))),
    ]
}

fn refund_call() -> ProcessorCall {
    ProcessorCall::Refund {
        refund: refund(1),
        payment: pi(),
    }
}

fn payment(status: PaymentStatus, minor: i64) -> Payment {
    Payment {
        id: pi(),
        status,
        amount: usd(minor),
        label: None,
        created_at: Timestamp::UNIX_EPOCH,
    }
}

fn meant(result: &ProcessorResult) -> &'static str {
    match result {
        ProcessorResult::Known(command) => match command {
            Command::PlaceHold { .. } => "placed",
            Command::DeclineHold { .. }
            | Command::DeclineIncrement { .. }
            | Command::FailCapture { .. }
            | Command::AnswerCharge(_, FinalAnswer::Refused { .. })
            | Command::AnswerRefund(_, FinalAnswer::Refused { .. }) => "refused",
            Command::IncrementAuthorization { .. } => "raised",
            Command::Capture { .. } => "captured",
            Command::Void => "voided",
            Command::AnswerCharge(_, FinalAnswer::Done { .. })
            | Command::AnswerRefund(_, FinalAnswer::Done { .. }) => "done",
            Command::RequireConfirmation { .. }
            | Command::LoseAnswer(_)
            | Command::CollectInCar
            | Command::Bill { .. }
            | Command::ReturnRefund { .. }
            | Command::Owe => "nonsense",
        },
        ProcessorResult::NotYet => "not yet",
        ProcessorResult::Lost(_) => "lost",
        ProcessorResult::Unconfirmed { .. } => "confirm",
        ProcessorResult::Pending(_) => "pending",
        ProcessorResult::Rejected(_) => "rejected",
        ProcessorResult::Wrong(_) => "wrong",
    }
}

#[test]
fn every_payment_status_gives_the_result_in_the_table() {
    let declined = || PaymentStatus::Declined { code: "x".into() };
    let took = |amount_minor| PaymentStatus::Captured { amount_minor };
    let open = |confirm_url: Option<&str>| PaymentStatus::Open {
        status: "processing".into(),
        confirm_url: confirm_url.map(str::to_owned),
    };
    let statuses = [
        ("held as was", PaymentStatus::Held, 2_000),
        ("held for more", PaymentStatus::Held, 2_300),
        ("took 18.00", took(1_800), 2_000),
        ("took 5.00", took(500), 500),
        ("took 2.00", took(200), 200),
        ("canceled", PaymentStatus::Canceled, 2_000),
        ("declined", declined(), 2_000),
        ("open", open(None), 2_000),
        ("unconfirmed", open(Some("https://bank.example/")), 2_000),
    ];
    #[rustfmt::skip]
    let table = [
        //                  hold      raise      capture     void       charge     tip
        ("held as was",   ["placed",  "not yet", "not yet",  "not yet", "wrong",   "wrong"]),
        ("held for more", ["wrong",   "raised",  "not yet",  "not yet", "wrong",   "wrong"]),
        ("took 18.00",    ["wrong",   "wrong",   "captured", "wrong",   "wrong",   "wrong"]),
        ("took 5.00",     ["wrong",   "wrong",   "wrong",    "wrong",   "done",    "wrong"]),
        ("took 2.00",     ["wrong",   "wrong",   "wrong",    "wrong",   "wrong",   "done"]),
        ("canceled",      ["refused", "refused", "refused",  "voided",  "refused", "refused"]),
        ("declined",      ["refused", "refused", "refused",  "wrong",   "refused", "refused"]),
        ("open",          ["lost",    "lost",    "lost",     "lost",    "lost",    "lost"]),
        ("unconfirmed",   ["confirm", "lost",    "lost",     "lost",    "confirm", "confirm"]),
    ];
    for ((name, status, minor), (row, expected)) in statuses.into_iter().zip(table) {
        assert_eq!(name, row);
        for ((of, call), expected) in calls().into_iter().zip(expected) {
            let result = call.of_payment(Ok(payment(status.clone(), minor)));
            assert_eq!(meant(&result), expected, "{of}: {name}");
        }
    }
}

#[test]
fn every_failure_gives_the_result_in_the_table() {
    let text = || "said".to_owned();
    let failures = [
        ("declined", Failure::Declined { code: text() }),
        (
            "unconfirmed",
            Failure::ConfirmationRequired { payment: pi() },
        ),
        ("unanswered", Failure::Unanswered(text())),
        ("in flight", Failure::InFlight),
        ("spent", Failure::Spent(text())),
        ("missing", Failure::Missing(text())),
        ("rejected", Failure::Rejected(text())),
        ("blocked", Failure::Blocked(text())),
    ];
    #[rustfmt::skip]
    let table = [
        //               hold        raise       capture     void        charge      tip         refund
        ("declined",   ["refused",  "refused",  "refused",  "wrong",    "refused",  "refused",  "refused"]),
        ("unconfirmed",["refused",  "refused",  "refused",  "wrong",    "refused",  "refused",  "refused"]),
        ("unanswered", ["lost",     "lost",     "lost",     "lost",     "lost",     "lost",     "lost"]),
        ("in flight",  ["lost",     "lost",     "lost",     "lost",     "lost",     "lost",     "lost"]),
        ("spent",      ["refused",  "refused",  "refused",  "wrong",    "refused",  "refused",  "refused"]),
        ("missing",    ["rejected", "rejected", "rejected", "rejected", "rejected", "rejected", "rejected"]),
        ("rejected",   ["rejected", "rejected", "rejected", "rejected", "rejected", "rejected", "refused"]),
        ("blocked",    ["rejected", "rejected", "rejected", "rejected", "rejected", "rejected", "rejected"]),
    ];
    for ((name, failure), (row, expected)) in failures.into_iter().zip(table) {
        assert_eq!(name, row);
        for ((of, call), expected) in calls().into_iter().zip(expected) {
            let result = call.of_payment(Err(failure.clone()));
            assert_eq!(meant(&result), expected, "{of}: {name}");
        }
        let result = refund_call().of_refund(Err(failure));
        assert_eq!(meant(&result), expected[6], "refund: {name}");
    }
}

#[test]
fn the_result_of_a_refund_follows_from_its_status_at_the_processor() {
    let told = |minor, status| {
        refund_call().of_refund(Ok(reported::Refund {
            id: "re_1".into(),
            payment: Some(pi()),
            amount: usd(minor),
            status,
            label: None,
            created_at: Timestamp::UNIX_EPOCH,
        }))
    };
    let failed = || RefundStatus::Failed { reason: "x".into() };
    assert_eq!(meant(&told(100, RefundStatus::Succeeded)), "done");
    assert_eq!(meant(&told(100, RefundStatus::Pending)), "pending");
    assert_eq!(meant(&told(100, failed())), "refused");
    assert_eq!(meant(&told(99, RefundStatus::Succeeded)), "wrong");
}
