//! Payment's database was lost and restored from a backup. The processor still has everything that
//! happened since then.

use std::sync::Arc;

use hexcab_bus::Handler as _;
use hexcab_chassis::Clock;
use hexcab_payment::{
    app::{self, consumer::TripListener},
    config::{Config, ReconcilerConfig, cities::Cities},
    database::Database,
    intents::{domain::State, worker::Worker},
    invoices::store::InvoiceKey,
};
use hexcab_pg::Pg;
use hexcab_testkit::TestDb;

use crate::{
    invoice_cards::issue,
    on_account::OnAccount,
    rig::{Ride, Rig, Sandbox},
};

/// What the backup has: the fares of these rides are on hold.
async fn back_up(pg: Pg, sandbox: &Sandbox, rides: &[Ride]) {
    app::migrate(&pg).await.unwrap();
    let store = Database::new(pg, Clock::system(), Config::default().rules());
    let listener = TripListener::new(store.clone(), Arc::default(), Cities::default());
    for ride in rides {
        listener.handle(&ride.requested()).await.unwrap();
    }
    let worker = Worker::new(store, sandbox.processor(), Arc::default());
    while worker.work_once().await.unwrap() {}
}

fn is_captured(state: &State) -> bool {
    matches!(state, State::Captured { .. })
}

#[tokio::test]
async fn payments_after_the_backup_are_not_repeated_and_unknown_ones_are_reported() {
    hexcab_testkit::telemetry();
    let sandbox = Sandbox::start().await;
    let open = Ride::new();
    let prepare = async |pg: Pg| back_up(pg, &sandbox, &[open]).await;
    let lost = TestDb::copy_of("payment_backup", prepare).await;
    let restored = TestDb::copy_of("payment_backup", async |_| {}).await;

    let lost = Rig::with_database(lost, sandbox, Clock::system()).await;
    lost.deliver(&open.completed(2_000)).await;
    lost.run_until(&open, is_captured).await;
    let unknown = lost.captured().await;
    let unknown = lost.payment_of(&unknown).await;

    let rig = Rig::with_database(restored, lost.sandbox, Clock::system()).await;
    assert!(matches!(rig.intent(&open).await.state, State::Held(_)));
    // The driver completes the trip again, because the trip service was restored, too.
    rig.deliver(&open.completed(2_000)).await;
    rig.run_until(&open, is_captured).await;
    let payments = rig.sandbox.payments(&open).await;
    assert_eq!(payments, [("succeeded".to_owned(), 2_000)]);
    rig.reconcile().await;
    let expected = (
        "MISSING_HERE".to_owned(),
        format!("payment:{}", unknown.0),
        1,
    );
    assert_eq!(rig.open_mismatches().await, [expected]);
    assert_eq!(rig.ledger_violations().await, []);
}

/// The ride took place after the backup and was paid. Nobody completes it again, so the restored
/// trip ends without a charge.
#[tokio::test]
async fn a_fare_that_was_taken_for_a_trip_that_ends_for_free_is_reported() {
    hexcab_testkit::telemetry();
    let sandbox = Sandbox::start().await;
    let open = Ride::new();
    let prepare = async |pg: Pg| back_up(pg, &sandbox, &[open]).await;
    let lost = TestDb::copy_of("payment_taken", prepare).await;
    let restored = TestDb::copy_of("payment_taken", async |_| {}).await;

    let lost = Rig::with_database(lost, sandbox, Clock::system()).await;
    lost.deliver(&open.completed(2_000)).await;
    lost.run_until(&open, is_captured).await;

    let rig = Rig::with_database(restored, lost.sandbox, Clock::system()).await;
    rig.deliver(&open.cancelled(0)).await;
    rig.run_due_steps().await;
    // The processor refuses to void a payment that was taken. An operator gets to know that after a
    // quarter of an hour.
    let at_once = ReconcilerConfig {
        stuck_unknown_s: 0,
        ..ReconcilerConfig::default()
    };
    rig.reconcile_with(at_once).await;
    let subject = format!("intent:{}", rig.intent(&open).await.id);
    assert_eq!(
        rig.open_mismatches().await,
        [("STUCK_UNKNOWN".to_owned(), subject, 1)]
    );
}

#[tokio::test]
async fn numbers_of_lost_invoices_are_not_used_again() {
    let (clock, _manual) = Clock::manual("2026-12-22T12:00:00Z".parse().unwrap());
    let rig = Rig::start_at(clock).await;
    let account = OnAccount::new();
    let next_number = async || {
        account.completed_ride(&rig).await;
        let key = InvoiceKey::Id(issue(&rig, account).await);
        rig.invoices.invoice(&key).await.unwrap().unwrap().number
    };
    assert_eq!(next_number().await, "SF-INV-2026-000001");
    sqlx::query("INSERT INTO restores VALUES ('2026-12-22T04:15Z', '2026-12-22T03:15Z')")
        .execute(rig.pg.pool())
        .await
        .unwrap();
    assert_eq!(next_number().await, "SF-INV-R12220415-2026-000001");
}
