//! An intent's columns must fit its state, and the table of transitions is equal to the state
//! machine in the domain.

use std::collections::BTreeSet;

use hexcab_payment::intents::domain::{
    AdditionalCharge, AdditionalChargeKind, AnswerState, FinalAnswer, Hold, HoldStep, Intent,
    ProcessorId, State, TakenAmounts, Unanswered,
    decide::{Command, decide},
};
use hexcab_types::{Currency, Money, Timestamp};
use uuid::Uuid;

use super::{ENDED, check, held_and_captured, refused_by, set};
use crate::rig::{Ride, Rig};

/// Adds transitions to the table, so that only the constraints on columns can refuse a change.
async fn allow(rig: &Rig, transitions: &[(&str, &str)]) {
    for (from, to) in transitions {
        sqlx::query("INSERT INTO intent_transitions VALUES ($1, $2)")
            .bind(from)
            .bind(to)
            .execute(rig.pg.pool())
            .await
            .unwrap();
    }
}

/// Sets the columns of a trip that ended as a completed ride.
fn ended(charge: i64) -> String {
    format!("charge_minor = {charge}, {ENDED}")
}

#[tokio::test]
async fn the_columns_of_an_intent_must_fit_its_state() {
    let (rig, held, captured) = held_and_captured().await;
    let declined = "intent_declined_has_code";
    let within = "intent_captured_within_hold";
    let settled = "intent_settled_as_charged";
    let refunded = "intent_refunded_within_taken";
    let taken = |captured: i64, charge: i64, owed: i64| {
        let ended = ended(charge);
        format!("state = 'CAPTURED', captured_minor = {captured}, owed_minor = {owed}, {ended}")
    };
    let failed = |owed: i64| {
        let ended = ended(2_000);
        format!("state = 'CAPTURE_FAILED', decline_code = 'x', owed_minor = {owed}, {ended}")
    };
    let partly = "state = 'PARTLY_REFUNDED', refunded_minor";
    check(
        &rig,
        &[
            (set(held, "decline_code = 'x'"), declined),
            (set(held, &failed(2_000).replace("'x'", "NULL")), declined),
            (set(held, "captured_minor = 1"), within),
            (set(held, &taken(0, 0, 0)), within),
            (set(held, &taken(2_001, 2_001, 0)), within),
            (set(held, &taken(1_999, 2_000, 0)), settled),
            (set(held, &taken(2_000, 2_500, 499)), settled),
            (
                set(
                    held,
                    &format!("rest_minor = 500, {}", taken(2_000, 2_500, 500)),
                ),
                settled,
            ),
            (set(held, &failed(1_999)), settled),
            (set(held, "rest_minor = 1"), settled),
            (set(held, "owed_minor = 1"), settled),
            (
                set(held, &format!("state = 'VOIDED', {}", ended(1))),
                settled,
            ),
            (set(captured, "rest_minor = 1"), settled),
            (set(captured, "owed_minor = 1"), settled),
            (set(held, "refunded_minor = 1"), refunded),
            (set(captured, "refunded_minor = 1"), refunded),
            (
                set(captured, "state = 'REFUNDED', refunded_minor = 1999"),
                refunded,
            ),
            (set(captured, &format!("{partly} = 2000")), refunded),
            (set(captured, &format!("{partly} = 0")), refunded),
            (set(held, "raise_minor = -1"), "intent_raise_not_negative"),
            (set(held, "extras_minor = -1"), "intent_extras_not_negative"),
        ],
    )
    .await;
}

#[tokio::test]
async fn the_ending_of_a_trip_must_be_complete() {
    let (rig, held, _) = held_and_captured().await;
    let whole = "intent_ending_whole";
    let ended = ended(5);
    check(
        &rig,
        &[
            (set(held, "charge_minor = 1"), whole),
            (set(held, "driver = gen_random_uuid()"), whole),
            (set(held, &ended.replace("= 5", "= -1")), whole),
            (
                set(held, &ended.replace("due_minor = 0", "due_minor = -1")),
                whole,
            ),
            (
                set(held, &ended.replace("tax_minor = 0", "tax_minor = 6")),
                whole,
            ),
            (
                set(held, &ended.replace("tax_minor = 0", "tax_minor = -1")),
                whole,
            ),
            (
                set(held, &ended.replace("gen_random_uuid()", "NULL")),
                whole,
            ),
            (
                set(held, &ended.replace("DRIVEN", "LOST")),
                "intent_ending_known",
            ),
        ],
    )
    .await;
}

/// Creates an intent without a hold.
async fn fresh() -> (Rig, Uuid) {
    let rig = Rig::start().await;
    let ride = Ride::new();
    rig.deliver(&ride.requested()).await;
    let id = rig.intent(&ride).await.id.uuid();
    (rig, id)
}

#[tokio::test]
async fn an_intent_has_only_known_states_methods_and_currencies() {
    let (rig, fresh) = fresh().await;
    let begins = "REQUIRES_HOLD";
    let beyond = ["LOST", "UNKNOWN", "UNKNOWN:x", "REQUIRES_HOLD:hold"];
    allow(&rig, &beyond.map(|state| (begins, state))).await;
    let new = |method: &str, state: &str, currency: &str, amount: i64| {
        format!(
            "INSERT INTO intents (id, trip, rider, method, state, currency, amount_minor, created_at, updated_at) VALUES
             (gen_random_uuid(), gen_random_uuid(), gen_random_uuid(), '{method}', '{state}', '{currency}', {amount}, now(), now())"
        )
    };
    let says = "intent_unknown_says_what";
    check(
        &rig,
        &[
            (set(fresh, "state = 'LOST'"), "intent_state_known"),
            (set(fresh, "state = 'UNKNOWN'"), says),
            (set(fresh, "state = 'UNKNOWN', asked = 'x'"), says),
            (set(fresh, "asked = 'hold'"), says),
            (new("CARD", begins, "usd", 1), "intent_currency_iso"),
            (new("BARTER", begins, "USD", 1), "intent_method_known"),
            (new("CARD", begins, "USD", -1), "intent_amount_not_negative"),
        ],
    )
    .await;
}

#[tokio::test]
async fn a_held_intent_has_its_own_payment_at_the_processor() {
    let (rig, _, _) = held_and_captured().await;
    let last = Ride::new();
    rig.deliver(&last.requested()).await;
    let last = rig.intent(&last).await.id.uuid();
    let held = "state = 'HELD', held_minor = 2000";
    let same = "processor_id = (SELECT max(processor_id) FROM intents)";
    check(
        &rig,
        &[
            (set(last, held), "intent_held_has_processor_id"),
            (
                set(last, "processor_id = 'pi'"),
                "intent_held_has_processor_id",
            ),
            (
                set(last, &format!("{held}, {same}")),
                "one_intent_per_processor_payment",
            ),
        ],
    )
    .await;
}

#[tokio::test]
async fn a_cash_intent_cannot_have_a_processor_payment() {
    let rig = Rig::start().await;
    let ride = Ride::new();
    rig.deliver(&Ride::in_cash(&ride.requested())).await;
    let id = rig.intent(&ride).await.id.uuid();
    for guard in [
        "state = 'HELD', processor_id = 'pi', held_minor = 2000",
        "state = 'REQUIRES_HOLD'",
    ] {
        let by = refused_by(&rig, &[set(id, guard)]).await;
        assert_eq!(by, "intent_transition_allowed");
    }
    let statements = [
        "INSERT INTO intent_transitions VALUES ('AWAITS_CASH', 'DECLINED')".to_owned(),
        set(id, "state = 'DECLINED', decline_code = 'x'"),
    ];
    assert_eq!(
        refused_by(&rig, &statements).await,
        "intent_state_fits_method"
    );
    let statements = [
        "INSERT INTO intent_transitions VALUES ('AWAITS_CASH', 'VOIDED')  ON CONFLICT DO NOTHING"
            .to_owned(),
        set(
            id,
            &format!("state = 'VOIDED', processor_id = 'pi', charge_minor = 0, {ENDED}"),
        ),
    ];
    assert_eq!(
        refused_by(&rig, &statements).await,
        "intent_held_has_processor_id"
    );
    // Cash collected although the rider did not appear, and a debt that differs from the charge.
    let collected = format!("state = 'CASH_COLLECTED', {}", ended(5)).replace("DRIVEN", "NO_SHOW");
    let owed = format!("state = 'OWED', owed_minor = 4, {}", ended(5));
    let at_terminal = "method = 'TERMINAL', state = 'AWAITS_TERMINAL'";
    check(
        &rig,
        &[
            (set(id, &collected), "intent_settled_as_charged"),
            (set(id, &owed), "intent_settled_as_charged"),
            // The method changes only together with the ending, and the state follows it.
            (set(id, at_terminal), "intent_identity_fixed"),
            (
                set(id, &format!("state = 'AWAITS_TERMINAL', {}", ended(5))),
                "intent_state_fits_method",
            ),
        ],
    )
    .await;
}

#[tokio::test]
async fn the_transition_table_matches_the_domain() {
    let rig = Rig::start().await;
    let ride = Ride::new();
    rig.deliver(&ride.requested()).await;
    rig.deliver(&ride.completed(2_000)).await;
    let fresh = rig.intent(&ride).await;
    let mut expected = BTreeSet::new();
    for state in states() {
        for command in commands() {
            for charge in [0, 2_000, 2_500] {
                let mut before = Intent {
                    state: state.clone(),
                    increment: Money::new(300, Currency::Usd),
                    ..fresh.clone()
                };
                if let Some(ending) = &mut before.ending {
                    ending.charge.amount.minor = charge;
                }
                let Ok(event) = decide(&before, command.clone()) else {
                    continue;
                };
                let after = before.apply(&event);
                if name(&state) != name(&after.state) {
                    expected.insert((name(&state), name(&after.state)));
                }
            }
        }
    }
    let table: Vec<(String, String)> =
        sqlx::query_as("SELECT from_state, to_state FROM intent_transitions")
            .fetch_all(rig.pg.pool())
            .await
            .unwrap();
    // The states of a payment in the car have a name for each method.
    let at_terminal = |name: &String| name.replace("CASH", "TERMINAL");
    let twins: Vec<_> = expected
        .iter()
        .map(|(from, to)| (at_terminal(from), at_terminal(to)))
        .collect();
    expected.extend(twins);
    assert_eq!(table.into_iter().collect::<BTreeSet<_>>(), expected);
}

fn states() -> Vec<State> {
    let usd = |minor| Money::new(minor, Currency::Usd);
    let code = || "x".to_owned();
    let hold = || Hold {
        id: ProcessorId("pi".into()),
        amount: usd(2_000),
    };
    let captured = |refunded| State::Captured {
        hold: hold(),
        taken: TakenAmounts {
            refunded: usd(refunded),
            ..TakenAmounts::captured(usd(2_000))
        },
    };
    let owed = usd(2_000);
    vec![
        State::RequiresHold,
        State::Held(hold()),
        captured(0),
        captured(1),
        captured(2_000),
        State::CaptureFailed {
            hold: hold(),
            code: code(),
            owed,
        },
        State::Voided { hold: None },
        State::Declined {
            code: code(),
            owed: None,
        },
        State::Unknown(Unanswered::Hold),
        State::Unknown(Unanswered::IncrementAuthorization(hold())),
        State::Unknown(Unanswered::Capture(hold())),
        State::Unknown(Unanswered::Void(hold())),
        State::AwaitsPaymentInCar,
        State::PaidInCar,
        State::AwaitsBilling,
        State::Billed,
        State::Owed { owed },
    ]
}

fn commands() -> Vec<Command> {
    let usd = |minor| Money::new(minor, Currency::Usd);
    let code = || "x".to_owned();
    let processor_id = || ProcessorId("pi".into());
    let done = || FinalAnswer::Done {
        processor_id: processor_id(),
    };
    let extra = |kind| AdditionalCharge {
        id: Uuid::from_u128(1).into(),
        kind,
        amount: usd(500),
        answer: AnswerState::Awaited,
        created_at: Timestamp::UNIX_EPOCH,
    };
    let refund = |minor| hexcab_payment::intents::domain::Refund {
        id: Uuid::from_u128(1).into(),
        source: hexcab_payment::intents::domain::refund::RefundSource::Capture,
        amount: usd(minor),
        driver_part: usd(0),
        tax_part: usd(0),
        clawback: false,
        reason: "x".into(),
        operator: Uuid::from_u128(7).into(),
        answer: AnswerState::Awaited,
        created_at: Timestamp::UNIX_EPOCH,
    };
    let tip = AdditionalChargeKind::Tip {
        driver: Uuid::from_u128(9).into(),
    };
    let returned = |minor| Command::ReturnRefund {
        refund: hexcab_payment::intents::domain::Refund {
            answer: AnswerState::Final(done()),
            ..refund(minor)
        },
        code: code(),
    };
    vec![
        Command::PlaceHold {
            processor_id: processor_id(),
        },
        Command::DeclineHold { code: code() },
        Command::IncrementAuthorization { to: usd(2_300) },
        Command::DeclineIncrement { code: code() },
        Command::Capture { amount: usd(2_000) },
        Command::FailCapture { code: code() },
        Command::Void,
        Command::CollectInCar,
        Command::Bill {
            customer: Uuid::from_u128(8).into(),
        },
        Command::Owe,
        Command::AnswerCharge(extra(AdditionalChargeKind::Remainder), done()),
        Command::AnswerCharge(extra(tip), done()),
        Command::AnswerRefund(refund(1), done()),
        Command::AnswerRefund(refund(1_999), done()),
        Command::AnswerRefund(refund(2_000), done()),
        returned(1),
        returned(2_000),
        Command::LoseAnswer(HoldStep::Place),
        Command::LoseAnswer(HoldStep::IncrementAuthorization { to: usd(2_300) }),
        Command::LoseAnswer(HoldStep::Capture),
        Command::LoseAnswer(HoldStep::Void),
    ]
}

fn name(state: &State) -> String {
    match state {
        State::RequiresHold => "REQUIRES_HOLD",
        State::Held(_) => "HELD",
        State::Captured { taken, .. } if taken.refunded.minor == 0 => "CAPTURED",
        State::Captured { taken, .. } => {
            if taken.refunded.minor < taken.captured.minor + taken.remainder.minor {
                "PARTLY_REFUNDED"
            } else {
                "REFUNDED"
            }
        }
        State::CaptureFailed { .. } => "CAPTURE_FAILED",
        State::Voided { .. } => "VOIDED",
        State::Declined { .. } => "DECLINED",
        State::Unknown(Unanswered::Hold) => "UNKNOWN:hold",
        State::Unknown(Unanswered::IncrementAuthorization(_)) => "UNKNOWN:raise",
        State::Unknown(Unanswered::Capture(_)) => "UNKNOWN:capture",
        State::Unknown(Unanswered::Void(_)) => "UNKNOWN:void",
        State::AwaitsPaymentInCar => "AWAITS_CASH",
        State::PaidInCar => "CASH_COLLECTED",
        State::Owed { .. } => "OWED",
        State::AwaitsBilling => "AWAITS_BILLING",
        State::Billed => "BILLED",
    }
    .to_owned()
}
