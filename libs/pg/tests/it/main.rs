//! Tests transactions with a real Postgres.

#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

mod cancelled;
mod clock;
mod failover;
mod months;
mod requests;
mod schema;
mod single_statement;
mod tls;
mod unavailable;

use std::sync::atomic::{AtomicU32, Ordering};

use hexcab_chassis::Secret;
use hexcab_pg::{Pg, PgConfig, PgError};
use hexcab_proxy::Proxy;
use hexcab_testkit::TestDb;
use tokio::sync::Notify;

/// Starts a proxy in front of the database server, and returns a configuration that uses it.
async fn proxied(db: &TestDb) -> (Proxy, PgConfig) {
    let url = db.url();
    let (before, rest) = url.split_once('@').unwrap();
    let (address, name) = rest.split_once('/').unwrap();
    let upstream = address.parse().unwrap();
    let proxy = Proxy::start("127.0.0.1:0".parse().unwrap(), upstream)
        .await
        .unwrap();
    let config = PgConfig {
        url: Secret::new(format!("{before}@{}/{name}", proxy.addr())),
        ..db.config()
    };
    (proxy, config)
}

async fn counter() -> (TestDb, Pg) {
    let db = TestDb::create("pg").await;
    let pg = db.connect().await;
    sqlx::raw_sql("CREATE TABLE counter (id int PRIMARY KEY, value int NOT NULL CONSTRAINT counter_small CHECK (value < 1000)); INSERT INTO counter VALUES (1, 0)")
        .execute(pg.pool())
        .await
        .unwrap();
    (db, pg)
}

/// A pool whose statements fail after 100 ms without their lock.
async fn with_short_lock_timeout(db: &TestDb) -> Pg {
    let config = PgConfig {
        lock_timeout_ms: 100,
        ..db.config()
    };
    Pg::connect(&config, "test").await.unwrap()
}

async fn add(pg: &Pg, by: i32, runs: &AtomicU32) -> Result<i32, PgError> {
    pg.serializable("test.add", |mut tx| async move {
        runs.fetch_add(1, Ordering::Relaxed);
        let value: i32 = sqlx::query_scalar("SELECT value FROM counter WHERE id = 1")
            .fetch_one(&mut *tx)
            .await?;
        sqlx::query("UPDATE counter SET value = $1 WHERE id = 1")
            .bind(value + by)
            .execute(&mut *tx)
            .await?;
        Ok(value + by)
    })
    .await
}

async fn value(pg: &Pg) -> i32 {
    sqlx::query_scalar("SELECT value FROM counter")
        .fetch_one(pg.pool())
        .await
        .unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn concurrent_changes_are_retried_and_applied_once() {
    let (_db, pg) = counter().await;
    let runs = AtomicU32::new(0);
    let results = futures::future::join_all((0..4).map(|_| add(&pg, 1, &runs))).await;
    let done = results.iter().filter(|result| result.is_ok()).count();
    assert!(
        results
            .iter()
            .all(|result| matches!(result, Ok(_) | Err(PgError::Contended { .. }))),
        "{results:?}"
    );
    assert_eq!(value(&pg).await, done as i32);
    assert!(done >= 1);
}

#[tokio::test]
async fn a_rejected_change_is_rolled_back_and_names_its_constraint() {
    let (_db, pg) = counter().await;
    let runs = AtomicU32::new(0);
    let error = add(&pg, 5000, &runs).await.unwrap_err();
    assert_eq!(error.constraint(), Some("counter_small"));
    assert_eq!((value(&pg).await, runs.load(Ordering::Relaxed)), (0, 1));
}

#[tokio::test]
async fn a_dropped_transaction_is_rolled_back() {
    let (_db, pg) = counter().await;
    let updated = &Notify::new();
    let half_way = pg.serializable("test.drop", |mut tx| async move {
        sqlx::query("UPDATE counter SET value = 7")
            .execute(&mut *tx)
            .await?;
        updated.notify_one();
        std::future::pending::<()>().await;
        Ok::<_, PgError>(())
    });
    tokio::select! {
        ended = half_way => panic!("{ended:?}"),
        () = updated.notified() => {}
    }
    assert_eq!(add(&pg, 1, &AtomicU32::new(0)).await.unwrap(), 1);
}

#[tokio::test]
async fn the_deadline_ends_the_retries() {
    let (_db, pg) = counter().await;
    let runs = AtomicU32::new(0);
    let runs = &runs;
    // No other test uses this name, because tests count retries by it.
    let always_losing = pg.serializable("test.deadline", |mut tx| async move {
        runs.fetch_add(1, Ordering::Relaxed);
        sqlx::raw_sql("DO $$ BEGIN RAISE SQLSTATE '40001'; END $$")
            .execute(&mut *tx)
            .await?;
        Ok::<_, PgError>(())
    });
    let error = hexcab_chassis::deadline::scope(std::time::Duration::ZERO, always_losing)
        .await
        .unwrap_err();
    assert!(
        matches!(error, PgError::Contended { tries: 1 }),
        "{error:?}"
    );
    assert_eq!(runs.load(Ordering::Relaxed), 1);
}

/// The server process is killed right when the transaction commits, so the outcome is unknown.
#[tokio::test]
async fn a_connection_lost_at_commit_is_an_unknown_outcome() {
    let (_db, pg) = counter().await;
    let admin = pg.pool().clone();
    let admin = &admin;
    let lost = pg.serializable("test.lost", |mut tx| async move {
        let pid: i32 = sqlx::query_scalar("SELECT pg_backend_pid()")
            .fetch_one(&mut *tx)
            .await?;
        sqlx::query("UPDATE counter SET value = 7")
            .execute(&mut *tx)
            .await?;
        sqlx::query("SELECT pg_terminate_backend($1)")
            .bind(pid)
            .execute(admin)
            .await?;
        Ok::<_, PgError>(())
    });
    let error = lost.await.unwrap_err();
    assert!(matches!(error, PgError::OutcomeUnknown(_)), "{error:?}");
    assert_eq!(error.status("test.hexcab").code(), tonic::Code::Unavailable);
}

#[tokio::test]
async fn an_idempotent_transaction_is_retried_after_an_unknown_outcome() {
    let (_db, pg) = counter().await;
    let admin = pg.pool().clone();
    let runs = AtomicU32::new(0);
    let admin = &admin;
    let runs = &runs;
    let value = pg
        .idempotent("test.keyed", |mut tx| async move {
            let run = runs.fetch_add(1, Ordering::Relaxed);
            let pid: i32 = sqlx::query_scalar("SELECT pg_backend_pid()")
                .fetch_one(&mut *tx)
                .await?;
            sqlx::query("UPDATE counter SET value = value + 1")
                .execute(&mut *tx)
                .await?;
            if run == 0 {
                sqlx::query("SELECT pg_terminate_backend($1)")
                    .bind(pid)
                    .execute(admin)
                    .await?;
            }
            Ok::<_, PgError>(run)
        })
        .await
        .unwrap();
    assert_eq!(value, 1);
}
