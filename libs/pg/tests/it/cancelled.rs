//! Callers that stop waiting for their transaction.

use std::sync::atomic::AtomicU32;

use hexcab_pg::{Pg, PgConfig, PgError};
use hexcab_proxy::Mode;
use hexcab_testkit::{Log, eventually};
use tracing::{
    Dispatch, Level,
    dispatcher::{self, DefaultGuard},
};

use crate::{add, counter, proxied, value};

/// sqlx would reuse the connection with an open transaction that is never committed.
#[tokio::test(flavor = "multi_thread")]
async fn a_cancelled_begin_leaves_no_open_transaction_in_the_pool() {
    let (db, direct) = counter().await;
    let (proxy, config) = proxied(&db).await;
    let config = PgConfig {
        max_connections: 1,
        ..config
    };
    let pg = Pg::connect(&config, "test").await.unwrap();
    assert_eq!(value(&pg).await, 0);
    // The pool waits for one more response before the connection can be reused.
    eventually(|| async { (pg.pool().num_idle() == 1).then_some(()) }).await;

    proxy.set(Mode::HoldReplies);
    let runs = AtomicU32::new(0);
    tokio::select! {
        added = add(&pg, 1, &runs) => panic!("{added:?}"),
        () = is_in_a_transaction(&direct) => {}
    }
    proxy.set(Mode::Pass);

    sqlx::query("UPDATE counter SET value = 7")
        .execute(pg.pool())
        .await
        .unwrap();
    assert_eq!(value(&direct).await, 7, "the update must be committed");
}

/// sqlx would send a ROLLBACK after each, and Postgres would warn that there is no transaction.
#[tokio::test]
async fn a_failed_or_cancelled_commit_causes_no_warning_and_does_not_undo_the_next_transaction() {
    let log = Log::default();
    let _capturing = capture_warnings(&log).await;
    let (db, direct) = counter().await;
    let (proxy, config) = proxied(&db).await;
    let config = PgConfig {
        max_connections: 1,
        ..config
    };
    let pg = Pg::connect(&config, "test").await.unwrap();
    let runs = AtomicU32::new(0);
    // The constraint is checked at COMMIT.
    sqlx::raw_sql("CREATE TABLE once (id int UNIQUE DEFERRABLE INITIALLY DEFERRED)")
        .execute(direct.pool())
        .await
        .unwrap();
    let refused = pg.serializable("test.late", |mut tx| async move {
        sqlx::query("INSERT INTO once VALUES (1), (1)")
            .execute(&mut *tx)
            .await?;
        Ok::<_, PgError>(())
    });
    assert!(refused.await.unwrap_err().constraint().is_some());
    assert_eq!(add(&pg, 1, &runs).await.unwrap(), 1);
    assert_eq!(value(&direct).await, 1);

    let proxy = &proxy;
    let cancelled = pg.serializable("test.cancelled", |mut tx| async move {
        sqlx::query("UPDATE counter SET value = 10")
            .execute(&mut *tx)
            .await?;
        proxy.set(Mode::HoldReplies);
        Ok::<_, PgError>(())
    });
    let is_committed = || async { (value(&direct).await == 10).then_some(()) };
    tokio::select! {
        ended = cancelled => panic!("{ended:?}"),
        () = eventually(is_committed) => {}
    }
    proxy.set(Mode::Pass);
    assert_eq!(add(&pg, 1, &runs).await.unwrap(), 11);
    assert_eq!(value(&direct).await, 11);
    assert_eq!(stray_rollbacks(&log), 0);

    // The log shows such a warning if there is one.
    sqlx::raw_sql("ROLLBACK").execute(pg.pool()).await.unwrap();
    assert_eq!(stray_rollbacks(&log), 1);
}

/// Captures the warnings of all tasks of this thread. The pool cleans a connection in its own task.
async fn capture_warnings(log: &Log) -> DefaultGuard {
    let current = async { dispatcher::get_default(Dispatch::clone) };
    dispatcher::set_default(&log.capture(Level::WARN, current).await)
}

fn stray_rollbacks(log: &Log) -> usize {
    log.lines()
        .iter()
        .filter(|line| line.contains("there is no transaction in progress"))
        .count()
}

/// This happens to a service that stands still for some seconds. Its caller must be told to retry.
#[tokio::test]
async fn a_transaction_that_was_idle_for_too_long_fails_as_unavailable() {
    let (db, direct) = counter().await;
    let direct = &direct;
    let pg = db.connect().await;
    let idle = pg.serializable("test.idle", |mut tx| async move {
        let pid: i32 = sqlx::query_scalar("SELECT pg_backend_pid()")
            .fetch_one(&mut *tx)
            .await?;
        sqlx::raw_sql("SET LOCAL idle_in_transaction_session_timeout = '1ms'")
            .execute(&mut *tx)
            .await?;
        has_ended(direct, pid).await;
        sqlx::query("UPDATE counter SET value = 7")
            .execute(&mut *tx)
            .await?;
        Ok::<_, PgError>(())
    });
    let error = idle.await.unwrap_err();
    let code = error.status("test.hexcab").code();
    assert_eq!(code, tonic::Code::Unavailable, "{error:?}");
    assert_eq!(value(direct).await, 0);
}

/// Waits until the session with this process id has ended.
async fn has_ended(pg: &Pg, pid: i32) {
    eventually(|| async {
        let session = sqlx::query("SELECT 1 FROM pg_stat_activity WHERE pid = $1").bind(pid);
        let found = session.fetch_optional(pg.pool()).await;
        found.unwrap().is_none().then_some(())
    })
    .await;
}

/// Waits until another session has an open, idle transaction.
async fn is_in_a_transaction(pg: &Pg) {
    let somebody = "SELECT 1 FROM pg_stat_activity WHERE datname = current_database() AND state = 'idle in transaction'";
    eventually(|| async {
        let found = sqlx::query(somebody).fetch_optional(pg.pool()).await;
        found.unwrap().map(|_| ())
    })
    .await;
}
