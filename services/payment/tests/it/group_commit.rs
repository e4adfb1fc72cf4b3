//! Results of the processor that arrive while another one is recorded.

use futures::future::join_all;
use hexcab_payment::intents::domain::State;
use hexcab_testkit::eventually;

use crate::rig::{Ride, Rig};

const RIDES: usize = 8;

async fn count(rig: &Rig, query: &'static str) -> usize {
    let count: i64 = sqlx::query_scalar(query)
        .fetch_one(rig.pg.pool())
        .await
        .unwrap();
    count.try_into().unwrap()
}

/// Places the holds of new rides. None is recorded until the processor has responded to all, and
/// `meanwhile` has run.
async fn hold_together(rig: &Rig, meanwhile: &'static str) -> Vec<Ride> {
    let rides: Vec<Ride> = (0..RIDES).map(|_| Ride::new()).collect();
    let events: Vec<_> = rides.iter().map(Ride::requested).collect();
    rig.deliver_together(&events).await.unwrap();
    let mut blocker = rig.pg.pool().acquire().await.unwrap();
    sqlx::raw_sql("BEGIN; LOCK outbox IN SHARE MODE")
        .execute(&mut *blocker)
        .await
        .unwrap();
    let worker = rig.worker();
    let working = join_all((0..RIDES).map(|_| worker.work_once()));
    let releasing = async {
        for ride in &rides {
            eventually(async || rig.sandbox.payments(ride).await.pop()).await;
        }
        sqlx::raw_sql(meanwhile)
            .execute(&mut *blocker)
            .await
            .unwrap();
    };
    let (worked, ()) = tokio::join!(working, releasing);
    assert!(worked.into_iter().all(|has_worked| has_worked.unwrap()));
    rides
}

#[tokio::test]
async fn results_share_transactions() {
    let rig = Rig::start().await;
    for ride in hold_together(&rig, "COMMIT").await {
        assert!(matches!(rig.intent(&ride).await.state, State::Held(_)));
        assert_eq!(rig.published_kinds(&ride).await, ["HoldPlaced"]);
    }
    let transactions = count(&rig, "SELECT count(DISTINCT finished_at) FROM work").await;
    assert!(transactions < RIDES, "{transactions}");
}

#[tokio::test]
async fn a_lost_lease_does_not_keep_the_other_results_from_being_recorded() {
    let rig = Rig::start().await;
    let take_over = "UPDATE work SET attempts = attempts + 1
                     WHERE intent = (SELECT intent FROM work LIMIT 1 FOR UPDATE SKIP LOCKED); COMMIT";
    hold_together(&rig, take_over).await;
    assert_eq!(
        count(&rig, "SELECT count(*) FROM intents WHERE state = 'HELD'").await,
        RIDES - 1
    );
    assert_eq!(
        count(
            &rig,
            "SELECT count(*) FROM work WHERE attempts = 2 AND finished_at IS NULL"
        )
        .await,
        1
    );
}
