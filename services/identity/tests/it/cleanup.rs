//! Old rows are deleted.

use std::time::Duration;

use hexcab_identity::database::Database;
use hexcab_pg::Pg;
use hexcab_testkit::eventually;

use crate::test_service::{PHONE, TestService};

async fn rows(pg: &Pg) -> (i64, i64) {
    sqlx::query_as("SELECT (SELECT count(*) FROM codes), (SELECT count(*) FROM sessions)")
        .fetch_one(pg.pool())
        .await
        .unwrap()
}

#[tokio::test]
async fn codes_are_deleted_after_a_day_and_sessions_when_they_expire() {
    let mut service = TestService::start().await;
    service.sign_in(PHONE).await;
    let pg = service.db.connect().await;
    let now = service.clock.now();
    let store = Database::new(pg.clone());
    let day = Duration::from_secs(24 * 3_600);
    for (age, left) in [
        (day, (1, 1)),
        (day * 2, (0, 1)),
        (day * 60, (0, 1)),
        (day * 61, (0, 0)),
    ] {
        store.delete_expired(now + age).await.unwrap();
        assert_eq!(rows(&pg).await, left, "after {age:?}");
    }
}

#[tokio::test]
async fn the_service_deletes_old_rows_by_itself() {
    let mut service = TestService::start().await;
    service.sign_in(PHONE).await;
    let pg = service.db.connect().await;
    eventually(|| async {
        service.pass(24 * 3_600);
        (rows(&pg).await == (0, 0)).then_some(())
    })
    .await;
}
