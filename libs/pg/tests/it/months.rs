//! Dividing a table by month, and creating and dropping its partitions.

use std::borrow::Cow;

use hexcab_pg::{Pg, months};
use hexcab_testkit::{TestDb, eventually};
use hexcab_types::Timestamp;
use sqlx::migrate::{Migration, MigrationType, Migrator};

const NOTES: &str = "
    CREATE TABLE authors (id int PRIMARY KEY);
    INSERT INTO authors VALUES (1);
    CREATE TABLE notes (
        seq bigint GENERATED ALWAYS AS IDENTITY,
        author int NOT NULL DEFAULT 1 CONSTRAINT notes_of_an_author REFERENCES authors,
        at timestamptz NOT NULL CONSTRAINT notes_once UNIQUE);
    CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE '%', TG_NAME; END $$;
    CREATE TRIGGER no_update BEFORE UPDATE ON notes FOR EACH ROW EXECUTE FUNCTION refuse();
    CREATE TRIGGER no_truncate BEFORE TRUNCATE ON notes EXECUTE FUNCTION refuse();
    CREATE VIEW numbers AS SELECT seq FROM notes;
    GRANT SELECT ON notes TO PUBLIC;";
const PLACES: &str = "SELECT string_agg(tableoid::regclass::text, ' ' ORDER BY seq) FROM notes";

async fn notes() -> (TestDb, Pg) {
    let db = TestDb::create("months").await;
    let pg = db.connect().await;
    months::migrate(&pg).await.unwrap();
    run(&pg, NOTES).await.unwrap();
    (db, pg)
}

async fn divide(pg: &Pg) {
    let migration = Migration::new(
        1,
        Cow::Borrowed("months"),
        MigrationType::Simple,
        sqlx::SqlStr::from_static("CALL divide_by_month('notes', 'at');"),
        true,
    );
    let migrator = Migrator {
        migrations: Cow::Owned(vec![migration]),
        ..Migrator::DEFAULT
    };
    pg.migrate(&migrator).await.unwrap();
}

async fn run(pg: &Pg, sql: &'static str) -> sqlx::Result<()> {
    sqlx::raw_sql(sql).execute(pg.pool()).await.map(drop)
}

async fn text(pg: &Pg, sql: &'static str) -> String {
    sqlx::query_scalar(sql).fetch_one(pg.pool()).await.unwrap()
}

fn time(text: &str) -> Timestamp {
    text.parse().unwrap()
}

/// Repeats the call while an autovacuum has one of its locks.
async fn prepare(pg: &Pg, now: &str) -> u32 {
    eventually(|| async { months::prepare(pg, "notes", time(now)).await.ok() }).await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_divided_table_keeps_its_rows_guards_rights_and_views() {
    let (_db, pg) = notes().await;
    // The constraint is what an interrupted division leaves.
    let before = "INSERT INTO notes (at) VALUES ('2300-01-31Z');
        ALTER TABLE notes ADD CONSTRAINT fits_first_partition CHECK (at < '2000-01-01Z') NOT VALID";
    run(&pg, before).await.unwrap();
    let file = text(&pg, "SELECT pg_relation_filepath('notes')").await;
    divide(&pg).await;
    let first = text(&pg, "SELECT pg_relation_filepath('notes_first')").await;
    assert_eq!(first, file, "the rows were copied");

    assert_eq!(prepare(&pg, "2300-02-10T00:00:00Z").await, 2);
    assert_eq!(prepare(&pg, "2300-02-10T00:00:00Z").await, 0);
    let more = "INSERT INTO notes (at) VALUES ('2300-02-28Z'), ('2300-03-01Z'), ('2300-05-01Z')";
    run(&pg, more).await.unwrap();
    assert_eq!(
        text(&pg, PLACES).await,
        "notes_first notes_first notes_2300_03 notes_rest"
    );
    let numbers = "SELECT string_agg(seq::text, ' ' ORDER BY seq) FROM numbers";
    assert_eq!(text(&pg, numbers).await, "1 2 3 4");
    let may_read = "SELECT has_table_privilege('public', 'notes', 'SELECT')::text";
    assert_eq!(text(&pg, may_read).await, "true");
    for (sql, guard) in [
        ("UPDATE notes_first SET author = 1", "no_update"),
        ("UPDATE notes_2300_03 SET author = 1", "no_update"),
        ("TRUNCATE notes", "no_truncate"),
        ("TRUNCATE notes_rest", "no_truncate"),
        ("TRUNCATE notes_2300_03", "no_truncate"),
        ("INSERT INTO notes (at) VALUES ('2300-03-01Z')", "_at_key"),
        (
            "INSERT INTO notes (author, at) VALUES (2, '2300-04-01Z')",
            "notes_of_an_author",
        ),
    ] {
        let error = run(&pg, sql).await.unwrap_err().to_string();
        assert!(error.contains(guard), "{sql}: {error}");
    }

    // May has begun in the default partition.
    assert_eq!(prepare(&pg, "2300-04-01T00:00:00Z").await, 1);
    let dropped = eventually(|| async {
        let before = time("2300-03-31T00:00:00Z");
        months::drop_before(&pg, "notes", before).await.ok()
    });
    assert_eq!(dropped.await, 1);
    assert_eq!(text(&pg, PLACES).await, "notes_2300_03 notes_rest");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_division_waits_for_a_transaction_and_lets_others_write_meanwhile() {
    let (db, pg) = notes().await;
    let other = db.connect().await;
    #[expect(
        clippy::disallowed_methods,
        reason = "it is another program's transaction"
    )]
    let mut reader = other.pool().begin().await.unwrap();
    let read = "SET LOCAL idle_in_transaction_session_timeout = 0; SELECT FROM notes";
    sqlx::raw_sql(read).execute(&mut *reader).await.unwrap();
    let pauses = "SELECT count(*)::text FROM pg_stat_activity
        WHERE datname = current_database() AND wait_event = 'PgSleep'";
    tokio::join!(divide(&pg), async {
        eventually(|| async { (text(&other, pauses).await == "1").then_some(()) }).await;
        let write = "SET LOCAL lock_timeout = 0; INSERT INTO notes (at) VALUES ('2000-01-01Z')";
        run(&other, write).await.unwrap();
        reader.commit().await.unwrap();
    });
    assert_eq!(text(&pg, PLACES).await, "notes_first");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_empty_table_gets_months_of_any_year() {
    let (_db, pg) = notes().await;
    divide(&pg).await;
    assert_eq!(prepare(&pg, "2015-12-31T23:00:00Z").await, 3);
    let insert = "INSERT INTO notes (at) VALUES ('2016-01-01Z')";
    run(&pg, insert).await.unwrap();
    assert_eq!(text(&pg, PLACES).await, "notes_2016_01");
}
