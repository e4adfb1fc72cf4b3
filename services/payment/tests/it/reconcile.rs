//! Tests of the reconciler with the sandbox and Postgres. It must find every kind of mismatch and
//! report no false ones.
//!
//! - [`operator`]: how operators resolve mismatches
//! - [`runs`]: only one run at a time, and errors during a run
//! - [`growth`]: what a comparison reads does not depend on how many trips there ever were
//! - [`faulted`]: rides with every kind of fault and with killed workers; at the end our records
//!   and the processor's agree

mod faulted;
mod growth;
mod operator;
mod runs;

use std::sync::Arc;

use hexcab_payment::{
    config::ReconcilerConfig,
    intents::domain::{ProcessorId, Purpose, State, StepKind},
    processor::Processor as _,
    reconciler::Run,
};
use hexcab_types::{Currency, Money, RequestId, RequestKey};
use serde_json::json;
use uuid::Uuid;

use crate::{
    faulty_processor::{FaultyProcessor, Pause, ProcessorFault},
    rig::{Ride, Rig},
};

pub fn usd(minor: i64) -> Money {
    Money::new(minor, Currency::Usd)
}

pub fn request() -> RequestKey {
    let id = Uuid::now_v7();
    let mut body_hash = [0; 32];
    body_hash[..16].copy_from_slice(id.as_bytes());
    RequestKey {
        id: RequestId::from(id),
        body_hash,
    }
}

impl Rig {
    pub async fn held(&self) -> Ride {
        let ride = self.requested_ride().await;
        self.run_until_held(&ride).await;
        ride
    }

    pub async fn captured(&self) -> Ride {
        let ride = self.held().await;
        self.deliver(&ride.completed(2_000)).await;
        self.run_until(&ride, |state| matches!(state, State::Captured { .. }))
            .await;
        ride
    }

    pub async fn payment_of(&self, ride: &Ride) -> ProcessorId {
        self.intent(ride).await.state.hold().unwrap().id.clone()
    }

    pub async fn refund(&self, ride: &Ride, minor: i64) {
        let terms = hexcab_payment::intents::domain::refund::RefundTerms {
            amount: Some(usd(minor)),
            clawback: false,
            earlier: Default::default(),
            reason: "late".into(),
            operator: Uuid::now_v7().into(),
        };
        self.intents
            .refund(&request(), ride.trip, &terms)
            .await
            .unwrap();
    }

    pub async fn tip(&self, ride: &Ride, minor: i64) {
        let key = request();
        self.intents
            .tip(&key, ride.trip, ride.rider, usd(minor))
            .await
            .unwrap();
    }

    pub async fn reconcile(&self) -> Run {
        self.reconcile_with(ReconcilerConfig::default()).await
    }

    pub async fn reconcile_with(&self, config: ReconcilerConfig) -> Run {
        let reconciler = self.reconciler_with(self.sandbox.processor(), config);
        let run = reconciler
            .run(Uuid::now_v7())
            .await
            .unwrap()
            .expect("no other run is in progress");
        assert_eq!(run.error, None, "the run must not fail");
        run
    }

    /// Returns the kind and subject of open mismatches, and how often they were found.
    pub async fn open_mismatches(&self) -> Vec<(String, String, i32)> {
        sqlx::query_as("SELECT kind, subject, times_seen FROM mismatches WHERE state = 'OPEN' ORDER BY kind, subject")
            .fetch_all(self.pg.pool())
            .await
            .unwrap()
    }

    /// Changes the payment database with triggers disabled, so that its guards do not refuse it.
    pub async fn without_triggers(&self, sql: &'static str) {
        without_triggers(&self.pg, sql).await;
    }

    /// Returns the kinds of the events about mismatches in the outbox.
    pub async fn mismatch_events(&self) -> Vec<String> {
        sqlx::query_scalar("SELECT replace(kind, 'hexcab.payment.v1.', '') FROM outbox WHERE subject LIKE 'mismatches/%' ORDER BY seq")
            .fetch_all(self.pg.pool())
            .await
            .unwrap()
    }
}

/// Runs statements with all triggers disabled.
pub async fn without_triggers(pg: &hexcab_pg::Pg, sql: &str) {
    let all = format!(
        "SET session_replication_role = replica; {sql}; SET session_replication_role = DEFAULT"
    );
    let mut connection = pg.pool().acquire().await.unwrap();
    sqlx::raw_sql(sqlx::AssertSqlSafe(all))
        .execute(&mut *connection)
        .await
        .unwrap();
}

#[tokio::test]
async fn matching_records_have_no_mismatch() {
    let rig = Rig::start().await;
    rig.held().await;
    let taken = rig.captured().await;
    rig.refund(&taken, 500).await;
    rig.tip(&taken, 300).await;
    let above = rig.held().await;
    rig.deliver(&above.completed(2_700)).await;
    let voided = rig.held().await;
    rig.deliver(&voided.cancelled(0)).await;
    let waited = rig.held().await;
    rig.deliver(&waited.started(400)).await;
    let declined = Ride::new();
    let never = Ride::new();
    rig.sandbox
        .add_fault(json!({"kind": "decline", "trip": declined.trip.to_string()}))
        .await;
    rig.deliver(&declined.requested()).await;
    rig.deliver(&never.cancelled(0)).await;
    let cash = Ride::new();
    rig.deliver(&Ride::in_cash(&cash.requested())).await;
    rig.deliver_and_run(&Ride::in_cash(&cash.completed(2_000)))
        .await;
    let disputed = rig.captured().await;
    let payment = rig.payment_of(&disputed).await;
    rig.sandbox
        .trigger("disputes", json!({"payment_intent": payment.0}))
        .await;
    assert_eq!(rig.unfinished_steps().await, 0);

    let run = rig.reconcile().await;
    let subject = format!("intent:{}", rig.intent(&disputed).await.id);
    let unanswered = ("CHARGEBACK_UNANSWERED".to_owned(), subject, 1);
    assert_eq!(rig.open_mismatches().await, [unanswered]);
    let tally = run.tally;
    assert_eq!(tally.refunds, 1);
    assert_eq!(tally.disputes, 1);
    assert_eq!(tally.intents, 9);
    assert_eq!(tally.found, 1);
    assert_eq!(run.open, 1);
    assert_eq!(
        tally.payments,
        6 + 1 + 1 + 1,
        "6 holds, 1 declined hold, 1 tip, 1 separately charged remainder"
    );
}

/// A change that causes a mismatch, the expected kind, and the change that repairs it.
struct Case {
    kind: &'static str,
    /// Statements on the sandbox's database. `{payment}` is replaced with the id of the ride's
    /// payment.
    processor_sql: &'static str,
    /// Statements on the payment service's database.
    service_sql: &'static str,
    undo_processor_sql: &'static str,
    undo_service_sql: &'static str,
}

const NO_CHANGE: Case = Case {
    kind: "",
    processor_sql: "",
    service_sql: "",
    undo_processor_sql: "",
    undo_service_sql: "",
};

#[tokio::test]
async fn every_kind_of_mismatch_is_found_and_resolved_after_the_repair() {
    let cases = [
        Case {
            kind: "MISSING_THERE",
            // Without its metadata the payment does not count as ours. So it is not reported a
            // second time as missing in our records.
            processor_sql: "UPDATE payment_intents SET id = 'gone', metadata = jsonb_build_object('was', metadata::text) WHERE id = '{payment}'",
            undo_processor_sql: "UPDATE payment_intents SET id = '{payment}', metadata = (metadata->>'was')::jsonb WHERE id = 'gone'",
            ..NO_CHANGE
        },
        Case {
            kind: "MISSING_THERE",
            processor_sql: "UPDATE refunds SET payment_intent = 'gone' WHERE payment_intent = '{payment}'",
            undo_processor_sql: "UPDATE refunds SET payment_intent = '{payment}' WHERE payment_intent = 'gone'",
            ..NO_CHANGE
        },
        Case {
            kind: "MISSING_HERE",
            processor_sql: "INSERT INTO payment_intents (id, amount, currency, status, payment_method, metadata)
                    SELECT 'pi_second', amount, currency, 'requires_capture', payment_method, metadata
                    FROM payment_intents WHERE id = '{payment}'",
            undo_processor_sql: "DELETE FROM payment_intents WHERE id = 'pi_second'",
            ..NO_CHANGE
        },
        Case {
            kind: "MISSING_HERE",
            processor_sql: "INSERT INTO refunds (id, payment_intent, amount, status) VALUES ('re_by_hand', '{payment}', 1, 'succeeded')",
            undo_processor_sql: "DELETE FROM refunds WHERE id = 're_by_hand'",
            ..NO_CHANGE
        },
        Case {
            kind: "AMOUNT_DIFFERS",
            processor_sql: "UPDATE payment_intents SET amount_received = 1999 WHERE id = '{payment}'",
            undo_processor_sql: "UPDATE payment_intents SET amount_received = 2000 WHERE id = '{payment}'",
            ..NO_CHANGE
        },
        Case {
            kind: "AMOUNT_DIFFERS",
            processor_sql: "UPDATE refunds SET amount = amount + 1",
            undo_processor_sql: "UPDATE refunds SET amount = amount - 1",
            ..NO_CHANGE
        },
        Case {
            kind: "STATE_DIFFERS",
            processor_sql: "UPDATE payment_intents SET status = 'requires_capture', amount_received = 0 WHERE id = '{payment}'",
            undo_processor_sql: "UPDATE payment_intents SET status = 'succeeded', amount_received = 2000 WHERE id = '{payment}'",
            ..NO_CHANGE
        },
        Case {
            kind: "LEDGER_DIFFERS",
            service_sql: "UPDATE intents SET tax_minor = tax_minor - 1",
            undo_service_sql: "UPDATE intents SET tax_minor = tax_minor + 1",
            ..NO_CHANGE
        },
        Case {
            kind: "STUCK_UNKNOWN",
            service_sql: "UPDATE work SET finished_at = NULL, begun_at = now() - interval '1 hour', due_at = 'infinity' WHERE step = 'refund'",
            undo_service_sql: "UPDATE work SET finished_at = now() WHERE finished_at IS NULL",
            ..NO_CHANGE
        },
    ];
    for case in &cases {
        check_mismatch(case).await;
    }
}

async fn check_mismatch(case: &Case) {
    let rig = Rig::start().await;
    let ride = rig.captured().await;
    rig.refund(&ride, 500).await;
    rig.run_due_steps().await;
    let payment = rig.payment_of(&ride).await.0;
    let sandbox = &rig.sandbox.pg;
    without_triggers(sandbox, &case.processor_sql.replace("{payment}", &payment)).await;
    rig.without_triggers(case.service_sql).await;
    for seen in 1..=2 {
        let run = rig.reconcile().await;
        let open = rig.open_mismatches().await;
        let kinds: Vec<(&str, i32)> = open
            .iter()
            .map(|(kind, _, seen)| (kind.as_str(), *seen))
            .collect();
        assert_eq!(
            kinds,
            [(case.kind, seen)],
            "{} {}",
            case.processor_sql,
            case.service_sql
        );
        assert_eq!((run.tally.found, run.open), (i32::from(seen == 1), 1));
    }
    without_triggers(
        sandbox,
        &case.undo_processor_sql.replace("{payment}", &payment),
    )
    .await;
    rig.without_triggers(case.undo_service_sql).await;
    let run = rig.reconcile().await;
    assert_eq!(
        (run.tally.resolved, run.open),
        (1, 0),
        "{}{}",
        case.processor_sql,
        case.service_sql
    );
    assert_eq!(
        rig.mismatch_events().await,
        ["MismatchFound", "MismatchResolved"],
        "each mismatch is reported once"
    );
}

#[tokio::test]
async fn expired_and_forgotten_holds_are_mismatches() {
    let rig = Rig::start().await;
    let expired = rig.held().await;
    let left = rig.held().await;
    let payment = rig.payment_of(&expired).await;
    rig.sandbox
        .trigger(&format!("payment_intents/{payment}/expire"), json!({}))
        .await;
    rig.reconcile().await;
    let differs = ("STATE_DIFFERS".to_owned(), format!("payment:{payment}"), 1);
    assert_eq!(rig.open_mismatches().await, [differs]);
    rig.without_triggers("UPDATE work SET finished_at = now() - interval '13 hours'")
        .await;
    rig.reconcile().await;
    let stuck: Vec<String> = rig
        .open_mismatches()
        .await
        .into_iter()
        .filter_map(|(kind, subject, _)| (kind == "STUCK_HOLD").then_some(subject))
        .collect();
    assert_eq!(stuck.len(), 2);
    assert!(stuck.contains(&format!("intent:{}", rig.intent(&left).await.id)));
    // The trip ends late.
    rig.deliver_and_run(&left.completed(2_000)).await;
    rig.reconcile().await;
    assert_eq!(
        rig.open_mismatches().await.len(),
        2,
        "the expired hold has two mismatches"
    );
}

#[tokio::test]
async fn unfinished_steps_are_no_mismatch() {
    let rig = Rig::start().await;
    // The processor has placed the hold, but its answer was lost.
    let ride = Ride::new();
    rig.lose_answer(StepKind::Hold);
    rig.deliver(&ride.requested()).await;
    rig.worker().work_once().await.unwrap();
    assert!(matches!(rig.intent(&ride).await.state, State::Unknown(_)));
    assert_eq!(rig.sandbox.payments(&ride).await.len(), 1);
    let run = rig.reconcile().await;
    assert_eq!((run.tally.payments, run.open), (1, 0));
    // The processor has captured the money, but the answer is not stored yet.
    let taken = rig.held().await;
    rig.deliver(&taken.completed(2_000)).await;
    let payment = rig.payment_of(&taken).await;
    rig.sandbox
        .processor()
        .capture("other", &payment, usd(2_000))
        .await
        .unwrap();
    assert_eq!(rig.reconcile().await.open, 0);
}

#[tokio::test]
async fn an_unknown_payment_is_a_mismatch_after_the_grace_period() {
    let rig = Rig::start().await;
    let orphan = crate::processor::request(900);
    rig.sandbox
        .processor()
        .hold("orphan", &orphan)
        .await
        .unwrap();
    let with_long_timeouts = hexcab_payment::reconciler::Reconciler::new(
        rig.service.clone(),
        rig.db.clone(),
        rig.sandbox.processor(),
        &ReconcilerConfig {
            interval_s: 0,
            grace_s: 3_600,
            ..ReconcilerConfig::default()
        },
        hexcab_chassis::Clock::system(),
    );
    let young = with_long_timeouts
        .run(Uuid::now_v7())
        .await
        .unwrap()
        .unwrap();
    assert_eq!((young.tally.payments, young.open), (1, 0));
    assert_eq!(rig.reconcile().await.open, 1, "without a grace period");
    // Payments that another application made at the same processor are ignored.
    let foreign = [
        ("amount", "500"),
        ("currency", "usd"),
        ("capture_method", "automatic"),
        ("confirm", "true"),
        ("payment_method", "pm_card_visa"),
    ];
    let url = format!("{}/v1/payment_intents", rig.sandbox.url());
    assert_eq!(
        reqwest::Client::new()
            .post(url)
            .form(&foreign)
            .send()
            .await
            .unwrap()
            .status(),
        200
    );
    let run = rig.reconcile().await;
    assert_eq!((run.tally.payments, run.open), (2, 1));
}

#[tokio::test]
async fn a_payment_that_changes_during_the_comparison_is_no_mismatch() {
    let rig = Rig::start().await;
    let ride = rig.held().await;
    let payment = rig.payment_of(&ride).await;
    // The listed amount is wrong, so the reconciler examines the payment.
    without_triggers(&rig.sandbox.pg, "UPDATE payment_intents SET amount = 2001").await;
    let pause = Arc::new(Pause::default());
    let processor = Arc::new(FaultyProcessor {
        inner: rig.sandbox.processor(),
        with: ProcessorFault::Pauses(pause.clone()),
    });
    let moving = rig.reconciler_with(processor, ReconcilerConfig::default());
    let trip_ends = async {
        loop {
            pause.read.notified().await;
            rig.deliver_and_run(&ride.completed(2_000)).await;
            pause.go_on.notify_one();
        }
    };
    tokio::select! {
        examined = moving.examine(&payment, None) => examined.unwrap(),
        () = trip_ends => {}
    }
    assert!(matches!(
        rig.intent(&ride).await.state,
        State::Captured { .. }
    ));
    assert_eq!(rig.open_mismatches().await, []);
    rig.reconcile().await;
    assert_eq!(
        rig.open_mismatches().await,
        [],
        "only the captured amount is compared"
    );
}

#[tokio::test]
async fn a_dispute_without_a_webhook_is_found_and_applied() {
    let rig = Rig::start().await;
    let ride = rig.captured().await;
    let payment = rig.payment_of(&ride).await;
    let dispute = rig
        .sandbox
        .trigger("disputes", json!({"payment_intent": payment.0}))
        .await;
    rig.reconcile().await;
    assert_eq!(rig.open_mismatches().await[0].0, "CHARGEBACK_UNANSWERED");
    let state = async || -> String {
        let state = sqlx::query_scalar("SELECT state FROM disputes");
        state.fetch_one(rig.pg.pool()).await.unwrap()
    };
    assert_eq!(state().await, "OPEN");
    let close = format!("disputes/{}/close", dispute["id"].as_str().unwrap());
    rig.sandbox.trigger(&close, json!({"status": "lost"})).await;
    assert_eq!(rig.reconcile().await.open, 0);
    assert_eq!(state().await, "LOST");
    // The bank can change its decision about a closed dispute.
    without_triggers(&rig.sandbox.pg, "UPDATE disputes SET status = 'won'").await;
    assert_eq!(rig.reconcile().await.open, 0);
    assert_eq!(state().await, "WON");
}

#[tokio::test]
async fn examining_a_single_payment_finds_its_mismatch() {
    let rig = Rig::start().await;
    let ride = rig.held().await;
    let payment = rig.payment_of(&ride).await;
    rig.sandbox
        .trigger(&format!("payment_intents/{payment}/expire"), json!({}))
        .await;
    rig.reconciler().examine(&payment, None).await.unwrap();
    assert_eq!(rig.open_mismatches().await.len(), 1);
    rig.reconciler().examine(&payment, None).await.unwrap();
    assert_eq!(rig.open_mismatches().await[0].2, 2);
}

#[tokio::test]
async fn payments_on_all_pages_and_older_open_ones_are_compared() {
    let rig = Rig::start().await;
    let rides: Vec<Ride> = (0..105).map(|_| Ride::new()).collect();
    for ride in &rides {
        rig.deliver(&ride.requested()).await;
    }
    rig.run_due_steps().await;
    let run = rig.reconcile().await;
    assert_eq!(
        (run.tally.payments, run.tally.intents, run.open),
        (105, 105, 0)
    );
    // One payment is older than the compared period and still open. Another is equally old and has
    // a wrong amount.
    let old = rig.payment_of(&rides[0]).await;
    let wrong = rig.payment_of(&rides[1]).await;
    let age = format!(
        "UPDATE payment_intents SET created_at = now() - interval '30 days' WHERE id IN ('{old}', '{wrong}')"
    );
    without_triggers(&rig.sandbox.pg, &age).await;
    let change = format!("UPDATE payment_intents SET amount = 1 WHERE id = '{wrong}'");
    without_triggers(&rig.sandbox.pg, &change).await;
    let run = rig.reconcile().await;
    assert_eq!(run.tally.payments, 103);
    let found = ("AMOUNT_DIFFERS".to_owned(), format!("payment:{wrong}"), 1);
    assert_eq!(rig.open_mismatches().await, [found]);
}

#[tokio::test]
async fn the_reconciler_expects_the_keys_that_the_workers_use() {
    let rig = Rig::start().await;
    let ride = rig.held().await;
    rig.deliver_and_run(&ride.completed(2_700)).await;
    rig.refund(&ride, 2_500).await;
    rig.tip(&ride, 300).await;
    rig.run_due_steps().await;
    let intent = rig.intent(&ride).await.id;
    let books = hexcab_payment::reconciler::our_records::Books::new(rig.service.clone());
    let ours = books.one(Purpose::Trip(intent)).await.unwrap().unwrap();
    let mut keys: Vec<String> = ours
        .payments
        .iter()
        .map(|payment| payment.key.clone())
        .collect();
    keys.extend(ours.refunds.iter().map(|refund| refund.key.clone()));
    keys.sort();
    let mut used_keys: Vec<String> = sqlx::query_scalar(
        "SELECT metadata->>'key' FROM payment_intents UNION ALL SELECT metadata->>'key' FROM refunds",
    )
    .fetch_all(rig.sandbox.pg.pool())
    .await
    .unwrap();
    used_keys.sort();
    assert_eq!(keys, used_keys);
    assert_eq!(
        keys.len(),
        5,
        "hold, remainder, tip, and one refund for each of two payments"
    );
    rig.reconcile().await;
    assert_eq!(rig.open_mismatches().await, []);
}
