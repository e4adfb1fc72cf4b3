//! Waiting for tables that another process creates.

use std::borrow::Cow;

use hexcab_chassis::Secret;
use hexcab_pg::{Pg, PgConfig, PgError};
use hexcab_proxy::Mode;
use hexcab_testkit::{Log, TestDb};
use sqlx::migrate::{MigrateError, Migration, MigrationType, Migrator};
use tracing::Level;

use crate::{proxied, with_short_lock_timeout};

/// Returns these statements as migrations 1, 2, …
fn migrator(table: &'static str, statements: &[&'static str]) -> Migrator {
    let migrations = statements.iter().zip(1..).map(|(sql, version)| {
        Migration::new(
            version,
            Cow::Borrowed("a table"),
            MigrationType::Simple,
            sqlx::SqlStr::from_static(sql),
            false,
        )
    });
    let mut migrator = Migrator {
        migrations: Cow::Owned(migrations.collect()),
        ..Migrator::DEFAULT
    };
    migrator.dangerous_set_table_name(table);
    migrator
}

const A: &str = "CREATE TABLE a (id int)";
const B: &str = "CREATE TABLE b (id int)";
/// Fails if a statement has a time limit, or would continue without its client.
const CHANGE_A: &str = "
    DO $$ BEGIN ASSERT current_setting('statement_timeout') = '0'; END $$;
    DO $$ BEGIN ASSERT current_setting('client_connection_check_interval') <> '0'; END $$;
    ALTER TABLE a ADD COLUMN name text;";

/// Waits until a service that waits for its tables logs this reason.
async fn waits(config: &PgConfig, schema: &[&Migrator], why: &str) {
    let log = Log::default();
    let connecting = log.capture(Level::WARN, Pg::connect_migrated(config, "test", schema));
    tokio::select! {
        connected = connecting => panic!("{connected:?}"),
        _line = log.until(why) => {}
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_service_waits_for_all_migrations() {
    let db = TestDb::create("schema").await;
    let pg = db.connect().await;
    let config = db.config();
    let one = migrator("one", &[A]);
    let two = migrator("two", &[B]);
    waits(&config, &[&one], "lacks migration 1").await;
    pg.migrate(&one).await.unwrap();
    waits(&config, &[&one, &two], "lacks migration 1").await;
    let both = [&one, &two];
    let waiting = Pg::connect_migrated(&config, "test", &both);
    let (connected, migrated) = tokio::join!(waiting, pg.migrate(&two));
    migrated.unwrap();
    assert!(connected.unwrap().is_available().await);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_newer_schema_is_accepted_and_a_different_one_is_not() {
    let db = TestDb::create("schema").await;
    let pg = db.connect().await;
    let config = db.config();
    pg.migrate(&migrator("one", &[A, B])).await.unwrap();
    let older = migrator("one", &[A]);
    Pg::connect_migrated(&config, "test", &[&older])
        .await
        .unwrap();
    pg.migrate(&older).await.unwrap();
    let other = migrator("one", &[B]);
    let connected = Pg::connect_migrated(&config, "test", &[&other]).await;
    for refused in [connected.map(drop), pg.migrate(&other).await] {
        assert!(
            matches!(
                refused,
                Err(PgError::Migrate(MigrateError::VersionMismatch(1)))
            ),
            "{refused:?}"
        );
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_service_waits_for_the_server_but_rejects_an_invalid_url() {
    let db = TestDb::create("schema").await;
    let one = migrator("one", &[A]);
    let (proxy, config) = proxied(&db).await;
    proxy.set(Mode::Refuse);
    waits(&config, &[&one], "waiting for Postgres").await;
    let migrating = async {
        let pg = Pg::connect_to_migrate(&config, "test").await.unwrap();
        pg.migrate(&one).await.unwrap();
    };
    let comes = async {
        tokio::task::yield_now().await;
        proxy.set(Mode::Pass);
    };
    let schema = [&one];
    let (served, (), ()) = tokio::join!(
        Pg::connect_migrated(&config, "test", &schema),
        migrating,
        comes
    );
    assert!(served.unwrap().is_available().await);

    let wrong = PgConfig {
        url: Secret::new("no URL"),
        ..PgConfig::default()
    };
    assert!(Pg::connect_migrated(&wrong, "test", &[]).await.is_err());
    assert!(Pg::connect_to_migrate(&wrong, "test").await.is_err());
}

/// Migrating a large table may take hours, and a lock that is taken is requested again and again.
#[tokio::test(flavor = "multi_thread")]
async fn a_migration_has_no_time_limit_and_waits_for_locks() {
    let db = TestDb::create("schema").await;
    let pg = with_short_lock_timeout(&db).await;
    let one = migrator("one", &[A, CHANGE_A]);
    pg.migrate(&migrator("one", &[A])).await.unwrap();
    let mut reader = pg.pool().begin_with("BEGIN").await.unwrap();
    sqlx::query("SELECT FROM a")
        .execute(&mut *reader)
        .await
        .unwrap();
    let log = Log::default();
    let migrating = log.capture(Level::WARN, pg.migrate(&one));
    let (migrated, ()) = tokio::join!(migrating, async {
        log.until("lock timeout").await;
        reader.commit().await.unwrap();
    });
    migrated.unwrap();
}
