//! Processes that are killed in the middle of a transaction, and replicas that work at the same
//! time.

use hexcab_proto::{identity::v1::InvoicePeriod, payment::v1::InvoiceState};
use hexcab_testkit::eventually;
use sqlx::AssertSqlSafe;

use super::{IN_MAY, InvoiceRig, JUNE, new_id, time};

/// Lets the work run until it waits for this lock, and then ends its connection, as `kill -9` does.
async fn kill_at(rig: &InvoiceRig, lock: &str, work: impl Future<Output: std::fmt::Debug>) {
    let pool = rig.rig.pg.pool();
    let mut gate = pool.begin_with("BEGIN").await.unwrap();
    sqlx::raw_sql(AssertSqlSafe(lock))
        .execute(&mut *gate)
        .await
        .unwrap();
    let waiting = eventually(|| async {
        sqlx::query_scalar::<_, i32>(
            "SELECT pid FROM pg_stat_activity WHERE datname = current_database() AND wait_event_type = 'Lock'",
        )
        .fetch_optional(pool)
        .await
        .unwrap()
    });
    let session = tokio::select! {
        ended = work => panic!("the work did not wait: {ended:?}"),
        session = waiting => session,
    };
    sqlx::query("SELECT pg_terminate_backend($1, 300000)")
        .bind(session)
        .execute(pool)
        .await
        .unwrap();
    gate.rollback().await.unwrap();
    // The pool drops the ended connection when it has noticed its end.
    let service = rig.rig.service.pool();
    eventually(|| async { (service.num_idle() == service.size() as usize).then_some(()) }).await;
}

#[tokio::test]
async fn a_killed_process_loses_no_number_and_repeats_no_invoice_reminder_or_payment() {
    const OUTBOX: &str = "LOCK TABLE outbox IN SHARE MODE";
    let rig = InvoiceRig::start().await;
    for _ in 0..2 {
        rig.ride(rig.customer(InvoicePeriod::Monthly), IN_MAY).await;
    }
    // The event for the e-mail is the last that a transaction writes.
    for (now, mails) in [(JUNE, 2), ("2008-06-22T18:00:00Z", 4)] {
        rig.manual_clock.set(time(now));
        kill_at(&rig, OUTBOX, Box::pin(rig.worker().do_what_is_due())).await;
        assert_eq!(rig.mails().await.len(), mails - 2);
        // Of two replicas, the one that loses a conflict may give up until its next round.
        let mut workers = [rig.worker(), rig.worker()];
        let rounds = workers.iter_mut().map(|worker| worker.do_what_is_due());
        futures::future::try_join_all(rounds).await.unwrap();
        rig.work_at(now).await;
        assert_eq!(rig.mails().await.len(), mails);
    }
    let invoices = rig.list(InvoiceState::Open).await;
    let numbers: Vec<&str> = invoices.iter().map(|one| one.number.as_str()).collect();
    assert_eq!(numbers, ["SF-INV-2008-000001", "SF-INV-2008-000002"]);

    let transfers = [
        ("R1", 20, "CRDT", numbers[0]),
        ("R2", 20, "CRDT", numbers[1]),
    ];
    let second = "SELECT FROM invoice_balances WHERE invoice = (SELECT id FROM invoices WHERE number = 2) FOR UPDATE";
    let request = new_id();
    kill_at(&rig, second, rig.import(&transfers, &request)).await;
    assert_eq!(rig.balance("bank").await, -2_000);
    assert_eq!(rig.import(&transfers, &request).await.entries.len(), 2);
    assert_eq!(rig.balance("bank").await, -4_000);
    rig.assert_ledger_agrees().await;
}
