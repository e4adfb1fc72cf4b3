//! Only one reconciliation runs at a time, and a failed run resolves no mismatch.

use std::time::Duration;

use hexcab_payment::{
    intents::domain::State,
    reconciler::{RunCounts, RunStart},
};
use hexcab_telemetry::metrics::{self, KeyValue};
use serde_json::json;
use uuid::Uuid;

use super::without_triggers;
use crate::rig::Rig;

#[tokio::test]
async fn one_reconciliation_runs_at_a_time() {
    let rig = Rig::start().await;
    let runs = rig.reconciler().runs().clone();
    let first = Uuid::now_v7();
    let second = Uuid::now_v7();
    assert!(matches!(
        runs.begin(first).await.unwrap(),
        RunStart::Started(_)
    ));
    assert!(matches!(
        runs.begin(first).await.unwrap(),
        RunStart::Existing(_)
    ));
    assert_eq!(runs.begin(second).await.unwrap(), RunStart::AnotherRuns);
    assert_eq!(rig.reconciler().run(second).await.unwrap(), None);
    let guard = sqlx::query("INSERT INTO reconciliations (id, lease_until) VALUES ($1, now())")
        .bind(second)
        .execute(rig.service.pool())
        .await
        .unwrap_err();
    let constraint = guard
        .as_database_error()
        .unwrap()
        .constraint()
        .unwrap()
        .to_owned();
    assert_eq!(constraint, "one_running_reconciliation");
    runs.end(first, &RunCounts::default(), None)
        .await
        .unwrap()
        .unwrap();
    assert!(matches!(
        runs.begin(second).await.unwrap(),
        RunStart::Started(_)
    ));
}

#[tokio::test]
async fn the_next_reconciliation_ends_one_whose_process_died() {
    let rig = Rig::start().await;
    let runs = rig.reconciler().runs().clone();
    let dead = Uuid::now_v7();
    runs.begin(dead).await.unwrap();
    sqlx::query("UPDATE reconciliations SET lease_until = now() - interval '1 s'")
        .execute(rig.pg.pool())
        .await
        .unwrap();
    let run = rig.reconcile().await;
    assert_eq!(run.error, None);
    let dead_run = runs.get(dead).await.unwrap().unwrap();
    assert_eq!(dead_run.error.as_deref(), Some("its process died"));
    assert!(
        !runs
            .extend_lease(dead, &RunCounts::default())
            .await
            .unwrap(),
        "an ended run cannot be extended"
    );
    assert_eq!(
        runs.end(dead, &RunCounts::default(), None).await.unwrap(),
        None
    );
    assert!(runs.began_within(Duration::from_secs(3_600)).await.unwrap());
}

#[tokio::test]
async fn a_failed_reconciliation_resolves_no_mismatch() {
    let rig = Rig::start().await;
    rig.captured().await;
    without_triggers(
        &rig.sandbox.pg,
        "UPDATE payment_intents SET amount_received = 1",
    )
    .await;
    rig.reconcile().await;
    assert_eq!(rig.open_mismatches().await.len(), 1);
    without_triggers(
        &rig.sandbox.pg,
        "UPDATE payment_intents SET amount_received = 2000",
    )
    .await;
    rig.sandbox
        .add_fault(json!({"kind": "error_500", "on": "read"}))
        .await;
    let failed = rig.reconciler().run(Uuid::now_v7()).await.unwrap().unwrap();
    assert!(failed.error.unwrap().contains("processor"));
    assert_eq!(
        rig.open_mismatches().await.len(),
        1,
        "a failed run resolves nothing"
    );
    rig.sandbox.clear_faults().await;
    rig.reconcile().await;
    assert_eq!(rig.open_mismatches().await, []);
}

#[tokio::test]
async fn reading_the_processors_lists_is_retried_after_errors() {
    let rig = Rig::start().await;
    rig.captured().await;
    rig.sandbox
        .add_fault(json!({"kind": "error_500", "on": "read", "count": 3}))
        .await;
    assert_eq!(rig.reconcile().await.tally.payments, 1);
}

#[tokio::test]
async fn a_metric_counts_open_mismatches_by_kind() {
    let measured = metrics::in_memory();
    let rig = Rig::start().await;
    rig.captured().await;
    without_triggers(
        &rig.sandbox.pg,
        "UPDATE payment_intents SET metadata = metadata || '{\"key\": \"other\"}', id = 'pi_other'",
    )
    .await;
    // The metric belongs to the process and other tests set it, too. So wait until this value
    // appears.
    let open_count = |kind: &'static str| {
        measured.value(
            "hexcab.reconciler.mismatches",
            &[KeyValue::new("kind", kind)],
        )
    };
    hexcab_testkit::eventually(|| async {
        rig.reconcile().await;
        let both = open_count("MISSING_THERE") == 1.0 && open_count("MISSING_HERE") == 1.0;
        both.then_some(())
    })
    .await;
    let kinds: Vec<String> = rig
        .open_mismatches()
        .await
        .into_iter()
        .map(|(kind, _, _)| kind)
        .collect();
    assert_eq!(kinds, ["MISSING_HERE", "MISSING_THERE"]);
}

#[tokio::test]
async fn metrics_show_held_and_captured_money_by_currency() {
    let measured = metrics::in_memory();
    let rig = Rig::start().await;
    let first = rig.held().await;
    let waiting = rig.held().await;
    rig.deliver(&first.completed(1_987)).await;
    rig.run_until(&first, |state| matches!(state, State::Captured { .. }))
        .await;
    let waiting = rig.intent(&waiting).await;
    let on_hold = waiting.state.hold().unwrap().amount.minor as f64;
    // The metrics belong to the process and other tests set them, too. So wait until both values
    // appear together.
    let usd_value = |name| measured.value(name, &[KeyValue::new("hexcab.currency", "USD")]);
    hexcab_testkit::eventually(|| async {
        rig.reconcile().await;
        let both = usd_value("hexcab.money.held") == on_hold
            && usd_value("hexcab.money.captured") == 1_987.0;
        both.then_some(())
    })
    .await;
}
