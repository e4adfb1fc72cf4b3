//! Tests single statements with a real Postgres, and with a proxy that cuts the connection at the
//! worst moment.

use std::time::Duration;

use hexcab_pg::{Pg, PgConfig, PgError};
use hexcab_proxy::{Proxy, Trap};
use hexcab_telemetry::metrics::{self, KeyValue};
use hexcab_testkit::{TestDb, eventually};
use sqlx::{Postgres, Row as _, postgres::PgArguments, query::Query};

use crate::proxied;

/// A table with a deferred check: a negative value is rejected only at COMMIT.
const SCHEMA: &str = "
    CREATE TABLE kept (id int PRIMARY KEY, value int NOT NULL);
    CREATE FUNCTION check_value() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
        IF NEW.value < 0 THEN
            RAISE EXCEPTION 'negative value' USING ERRCODE = 'check_violation', CONSTRAINT = 'kept_not_negative';
        END IF;
        RETURN NULL;
    END $$;
    CREATE CONSTRAINT TRIGGER check_value AFTER INSERT ON kept DEFERRABLE INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION check_value();
    CREATE FUNCTION lose() RETURNS int LANGUAGE plpgsql AS $$ BEGIN RAISE SQLSTATE '40001'; END $$;";

async fn database() -> (TestDb, Pg) {
    let db = TestDb::create("single_statement").await;
    let pg = db.connect().await;
    sqlx::raw_sql(SCHEMA).execute(pg.pool()).await.unwrap();
    (db, pg)
}

fn insert<'q>(id: i32, value: i32) -> Query<'q, Postgres, PgArguments> {
    sqlx::query("INSERT INTO kept VALUES ($1, $2) RETURNING value")
        .bind(id)
        .bind(value)
}

async fn rows(pg: &Pg) -> Vec<i32> {
    sqlx::query_scalar("SELECT value FROM kept ORDER BY id")
        .fetch_all(pg.pool())
        .await
        .unwrap()
}

#[tokio::test]
async fn a_statement_is_serializable_and_plain_reads_are_not() {
    let (_db, pg) = database().await;
    let asked = || sqlx::query("SELECT current_setting('transaction_isolation')");
    let row = pg
        .single_statement("test.isolation", asked)
        .await
        .unwrap()
        .unwrap();
    assert_eq!(row.get::<String, _>(0), "serializable");
    let row = asked().fetch_one(pg.pool()).await.unwrap();
    assert_eq!(row.get::<String, _>(0), "read committed");
}

#[tokio::test]
async fn a_failure_at_commit_is_reported_although_a_row_was_returned() {
    let (_db, pg) = database().await;
    let error = pg
        .single_statement("test.insert", || insert(1, -1))
        .await
        .unwrap_err();
    assert_eq!(error.constraint(), Some("kept_not_negative"));
    let row = pg
        .single_statement("test.insert", || insert(2, 5))
        .await
        .unwrap();
    assert_eq!(row.unwrap().get::<i32, _>(0), 5);
    assert_eq!(rows(&pg).await, [5]);
}

#[tokio::test]
async fn a_statement_that_keeps_losing_is_tried_five_times() {
    let measured = metrics::in_memory();
    let (_db, pg) = database().await;
    let attributes = [KeyValue::new("db.operation.name", "test.lose")];
    let error = pg
        .single_statement("test.lose", || sqlx::query("SELECT lose()"))
        .await
        .unwrap_err();
    assert!(
        matches!(error, PgError::Contended { tries: 5 }),
        "{error:?}"
    );
    assert_eq!(measured.value("hexcab.pg.retries", &attributes), 4.0);
    assert_eq!(measured.value("hexcab.pg.contended", &attributes), 1.0);
}

#[tokio::test]
async fn the_deadline_ends_the_tries() {
    let (_db, pg) = database().await;
    let losing = pg.single_statement("test.late", || sqlx::query("SELECT lose()"));
    let error = hexcab_chassis::deadline::scope(Duration::ZERO, losing)
        .await
        .unwrap_err();
    assert!(
        matches!(error, PgError::Contended { tries: 1 }),
        "{error:?}"
    );
}

/// Eight concurrent statements add one to the same row. Those that lose a conflict run again.
#[tokio::test(flavor = "multi_thread")]
async fn conflicting_statements_are_retried_and_applied_once() {
    let (_db, pg) = database().await;
    pg.single_statement("test.insert", || insert(1, 0))
        .await
        .unwrap();
    let adding = (0..8).map(|_| {
        pg.single_statement("test.add", || {
            sqlx::query("UPDATE kept SET value = value + 1 WHERE id = 1")
        })
    });
    let ended = futures::future::join_all(adding).await;
    let done = ended.iter().filter(|ended| ended.is_ok()).count();
    assert!(
        ended
            .iter()
            .all(|ended| matches!(ended, Ok(_) | Err(PgError::Contended { .. }))),
        "{ended:?}"
    );
    assert_eq!(rows(&pg).await, [done as i32]);
    assert!(done >= 1);
}

#[tokio::test]
async fn statements_on_different_rows_of_a_small_table_do_not_conflict() {
    let (_db, pg) = database().await;
    let mut rival = pg.pool().acquire().await.unwrap();
    for sql in [
        "INSERT INTO kept VALUES (1, 0), (2, 0); ANALYZE kept",
        "BEGIN ISOLATION LEVEL SERIALIZABLE; UPDATE kept SET value = 1 WHERE id = 1",
    ] {
        sqlx::raw_sql(sql).execute(&mut *rival).await.unwrap();
    }
    let update = || sqlx::query("UPDATE kept SET value = 2 WHERE id = 2");
    pg.single_statement("test.update", update).await.unwrap();
    sqlx::raw_sql("COMMIT").execute(&mut *rival).await.unwrap();
    assert_eq!(rows(&pg).await, [1, 2]);
}

/// Connects to the same database through a proxy.
async fn through_a_proxy(db: &TestDb) -> (Proxy, Pg) {
    let (proxy, config) = proxied(db).await;
    let pg = Pg::connect(&config, "test").await.unwrap();
    (proxy, pg)
}

#[tokio::test]
async fn a_connection_lost_before_the_answer_is_an_unknown_outcome_and_counted() {
    let measured = metrics::in_memory();
    let (db, pg) = database().await;
    let (proxy, over) = through_a_proxy(&db).await;
    over.single_statement("test.cut", || insert(1, 1))
        .await
        .unwrap();
    // The statement is already prepared, so the request contains only its parameters.
    let value = 0x0bad_cafe_i32;
    for (id, trap, expected) in [
        (2, Trap::BeforeReply(value.to_be_bytes().to_vec()), 1),
        (3, Trap::BeforeRequest(value.to_be_bytes().to_vec()), 0),
    ] {
        let before = rows(&pg).await.len();
        proxy.trap(trap);
        let error = over
            .single_statement("test.cut", || insert(id, value))
            .await
            .unwrap_err();
        assert!(matches!(error, PgError::OutcomeUnknown(_)), "{error:?}");
        assert!(proxy.has_fired());
        assert_eq!(rows(&pg).await.len(), before + expected);
        // The next statement gets a new connection.
        over.single_statement("test.cut", || insert(id + 10, 1))
            .await
            .unwrap();
    }
    let attributes = [KeyValue::new("db.operation.name", "test.cut")];
    assert_eq!(
        measured.value("hexcab.pg.unknown_outcomes", &attributes),
        2.0
    );
}

#[tokio::test]
async fn a_cancelled_statement_leaves_no_response_to_the_next_one() {
    let (_db, pg) = database().await;
    let mut lock = pg.pool().acquire().await.unwrap();
    let take = sqlx::query("SELECT pg_advisory_lock(1)");
    take.execute(&mut *lock).await.unwrap();
    let waiting = pg.single_statement("test.slow", || {
        sqlx::query("SELECT 7 FROM pg_advisory_xact_lock(1)")
    });
    tokio::select! {
        ended = waiting => panic!("{ended:?}"),
        () = waits_for_a_lock(&pg) => {}
    }
    let release = sqlx::query("SELECT pg_advisory_unlock(1)");
    release.execute(&mut *lock).await.unwrap();
    let row = pg
        .single_statement("test.insert", || insert(1, 5))
        .await
        .unwrap();
    assert_eq!(row.unwrap().get::<i32, _>(0), 5);
}

async fn waits_for_a_lock(pg: &Pg) {
    let somebody = "SELECT 1 FROM pg_stat_activity WHERE datname = current_database() AND wait_event_type = 'Lock'";
    eventually(|| async {
        let found = sqlx::query(somebody).fetch_optional(pg.pool()).await;
        found.unwrap().map(|_| ())
    })
    .await;
}

#[tokio::test]
async fn the_number_of_connections_is_limited() {
    let (db, admin) = database().await;
    let config = PgConfig {
        one_trip_connections: 2,
        ..db.config()
    };
    let pg = Pg::connect(&config, "two_lines").await.unwrap();
    let many = (0..6).map(|_| pg.single_statement("test.many", || sqlx::query("SELECT 1")));
    for ended in futures::future::join_all(many).await {
        ended.unwrap();
    }
    // The regular pool has one more connection.
    let open: i64 = sqlx::query_scalar(
        "SELECT count(*) FROM pg_stat_activity WHERE application_name = 'two_lines' AND datname = current_database()",
    )
    .fetch_one(admin.pool())
    .await
    .unwrap();
    assert_eq!(open, 3);
}
