//! Old steps and webhooks are deleted, and no payment is repeated for that.

use crate::rig::{Ride, Rig, refund_terms, request_key};

async fn prune(rig: &Rig) -> i32 {
    sqlx::query_scalar("SELECT prune_finished_work(100)")
        .fetch_one(rig.service.pool())
        .await
        .unwrap()
}

#[tokio::test]
async fn a_pruned_payment_can_be_refunded_and_is_never_captured_again() {
    let rig = Rig::start().await;
    let paid = rig.completed_ride(2_000).await;
    rig.deliver(&Ride::new().requested()).await;
    rig.finish_all_steps().await;
    assert_eq!(prune(&rig).await, 0);

    let age = "UPDATE work SET finished_at = now() - interval '32 days'";
    sqlx::query(age).execute(rig.pg.pool()).await.unwrap();
    assert_eq!(prune(&rig).await, 2, "the step of the open hold stays");
    rig.deliver(&paid.requested()).await;
    rig.deliver(&paid.completed(2_000)).await;
    assert_eq!(rig.unfinished_steps().await, 0);
    let again = "INSERT INTO work (intent, ordinal, step) SELECT id, 3, 'capture' FROM intents WHERE captured_minor > 0";
    let error = sqlx::query(again)
        .execute(rig.service.pool())
        .await
        .unwrap_err();
    assert_eq!(
        error.as_database_error().unwrap().constraint(),
        Some("settled_hold_gets_no_step")
    );

    rig.intents
        .refund(&request_key(), paid.trip, &refund_terms(None, false))
        .await
        .unwrap();
    rig.finish_all_steps().await;
    assert_eq!(
        rig.published_kinds(&paid).await,
        ["HoldPlaced", "Captured", "Refunded"]
    );
}

#[tokio::test]
async fn a_webhook_stays_while_it_is_open_or_can_be_sent_again() {
    let rig = Rig::start().await;
    let events = "INSERT INTO webhook_events (id, type, about, object, created_at, followed_at, outcome)
        SELECT id, 'any', 'payment', 'pi_1', now() - interval '1 year', now() - days * interval '1 day', outcome
        FROM (VALUES ('old', 32, 'told'), ('recent', 30, 'told'), ('open', NULL, NULL)) event (id, days, outcome)";
    sqlx::query(events).execute(rig.pg.pool()).await.unwrap();
    assert_eq!(prune(&rig).await, 1);
    let left = sqlx::query_scalar::<_, String>("SELECT id FROM webhook_events ORDER BY id");
    assert_eq!(
        left.fetch_all(rig.pg.pool()).await.unwrap(),
        ["open", "recent"]
    );
}
