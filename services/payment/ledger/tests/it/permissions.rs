//! The service's role can add transfers but cannot change the ledger, even without the triggers.

use futures::future::join_all;
use hexcab_chassis::Secret;
use hexcab_ledger::{Account, SubmitStatus};
use hexcab_pg::{Pg, PgConfig, embedded};
use hexcab_testkit::TEST_TIMEOUT;
use hexcab_types::Currency;
use sqlx::{AssertSqlSafe, Connection as _, PgConnection};

use crate::rig::{Rig, driver, pend, post, post_pending, rider};

/// The SQLSTATE `insufficient_privilege`.
const NO_RIGHT: &str = "42501";

async fn as_service(rig: &Rig) -> Pg {
    Pg::connect_as(&rig.db.config(), "test", hexcab_ledger::ROLE)
        .await
        .expect("connect as the service")
}

async fn sqlstate(pg: &Pg, statement: &str) -> Option<String> {
    let ran = sqlx::query(AssertSqlSafe(statement.to_owned()))
        .execute(pg.pool())
        .await;
    let error = ran.err()?.into_database_error()?;
    error.code().map(|code| code.into_owned())
}

#[tokio::test]
async fn the_service_role_can_submit_and_read() {
    let rig = Rig::start().await;
    let service = Rig {
        pg: as_service(&rig).await,
        ..rig
    };
    let who: String = sqlx::query_scalar("SELECT current_user::text")
        .fetch_one(service.pg.pool())
        .await
        .unwrap();
    assert_eq!(who, hexcab_ledger::ROLE);
    let hold = pend(Account::Processor, rider(1), 900);
    let capture = [post_pending(&hold, 500), post(rider(1), driver(1), 500)];
    assert_eq!(
        service.submit(&[hold]).await.unwrap(),
        SubmitStatus::Applied
    );
    assert_eq!(
        service.submit(&capture).await.unwrap(),
        SubmitStatus::Applied
    );
    assert_eq!(
        service.submit(&capture).await.unwrap(),
        SubmitStatus::AlreadyApplied
    );
    assert_eq!(service.usd(driver(1)).await, [500, 0, 0]);
    let mut conn = service.pg.pool().acquire().await.unwrap();
    let trial = hexcab_ledger::trial_balance(&mut conn).await.unwrap();
    assert!(
        trial
            .iter()
            .all(|balance| balance.currency == Currency::Usd)
    );
    drop(conn);
    assert_eq!(service.violations().await, []);
}

#[tokio::test]
async fn the_service_cannot_change_the_ledger_even_without_triggers() {
    let rig = Rig::start().await;
    rig.submit(&[post(rider(1), driver(1), 5)]).await.unwrap();
    let triggers: Vec<(String, String)> = sqlx::query_as(
        "SELECT tgrelid::regclass::text, tgname::text FROM pg_trigger JOIN pg_class c ON c.oid = tgrelid
         WHERE NOT tgisinternal AND tgparentid = 0 AND relnamespace = 'ledger'::regnamespace AND tgname <> 'transfers_post'",
    )
    .fetch_all(rig.pg.pool())
    .await
    .unwrap();
    assert!(triggers.len() > 8, "{triggers:?}");
    for (table, trigger) in triggers {
        let drop = format!("DROP TRIGGER {trigger} ON {table}");
        sqlx::query(AssertSqlSafe(drop))
            .execute(rig.pg.pool())
            .await
            .unwrap();
    }
    let service = as_service(&rig).await;
    for statement in [
        "UPDATE ledger.transfers SET amount_minor = 1",
        "DELETE FROM ledger.transfers",
        "TRUNCATE ledger.transfers",
        "INSERT INTO ledger.entries OVERRIDING SYSTEM VALUE SELECT * FROM ledger.entries",
        "UPDATE ledger.entries SET posted_minor = 1",
        "DELETE FROM ledger.entries",
        "TRUNCATE ledger.entries",
        "INSERT INTO ledger.pendings SELECT * FROM ledger.pendings",
        "UPDATE ledger.pendings SET amount_minor = 1",
        "DELETE FROM ledger.pendings",
        "TRUNCATE ledger.pendings",
        "INSERT INTO ledger.balances SELECT * FROM ledger.balances",
        "UPDATE ledger.balances SET credits_posted = 1",
        "DELETE FROM ledger.balances",
        "TRUNCATE ledger.balances",
        "UPDATE ledger.settings SET hot_shards = 1",
        "DELETE FROM ledger.settings",
        "ALTER TABLE ledger.transfers DISABLE TRIGGER ALL",
        "DROP TABLE ledger.transfers",
        "DELETE FROM ledger.entries_rest",
        "SELECT prepare_months('ledger.entries', now())",
        "SET session_replication_role = replica",
    ] {
        assert_eq!(
            sqlstate(&service, statement).await.as_deref(),
            Some(NO_RIGHT),
            "{statement}"
        );
    }
    assert_eq!(rig.usd(driver(1)).await, [5, 0, 0]);
    assert_eq!(rig.violations().await, []);
}

#[tokio::test]
async fn no_other_role_has_permissions() {
    let rig = Rig::start().await;
    let granted: Vec<(String, String)> = sqlx::query_as(
        "SELECT c.oid::regclass::text, a.grantee::regrole::text FROM pg_class c, aclexplode(c.relacl) a
         WHERE relnamespace = 'ledger'::regnamespace AND a.grantee NOT IN (c.relowner, 'hexcab_payment'::regrole)
         UNION ALL
         SELECT p.oid::regprocedure::text, a.grantee::text
         FROM pg_proc p, aclexplode(coalesce(p.proacl, acldefault('f', p.proowner))) a
         WHERE pronamespace = 'ledger'::regnamespace AND a.grantee NOT IN (p.proowner, 'hexcab_payment'::regrole)",
    )
    .fetch_all(rig.pg.pool())
    .await
    .unwrap();
    assert_eq!(granted, []);
}

/// As on a managed Postgres: the role that migrates owns the databases and may create roles, but is
/// not a superuser.
#[tokio::test]
async fn many_databases_of_a_new_cluster_can_be_migrated_at_once() {
    let dir = tempfile::tempdir().unwrap();
    let options = embedded::Options::for_tests(dir.path().join("pg"));
    let server = embedded::Postgres::start(options)
        .await
        .expect("start Postgres");
    let names: Vec<String> = (0..8).map(|n| format!("ledger_{n}")).collect();
    let mut admin = PgConnection::connect(&server.url("postgres"))
        .await
        .unwrap();
    let mut run = async |sql: String| {
        let ran = sqlx::query(AssertSqlSafe(sql)).execute(&mut admin).await;
        ran.unwrap();
    };
    run("CREATE ROLE app LOGIN CREATEROLE PASSWORD 'app'".to_owned()).await;
    for name in &names {
        run(format!("CREATE DATABASE {name} OWNER app")).await;
    }
    let server_url = server.url("");
    let (_, host) = server_url.split_once('@').unwrap();
    let timeout_ms = TEST_TIMEOUT.as_millis() as u64;
    let migrated = join_all(names.iter().map(async |name| {
        let config = PgConfig {
            url: Secret::new(format!("postgres://app:app@{host}{name}")),
            max_connections: 2,
            statement_timeout_ms: timeout_ms,
            acquire_timeout_ms: timeout_ms,
            lock_timeout_ms: timeout_ms,
            ..PgConfig::default()
        };
        let pg = Pg::connect(&config, "test").await.unwrap();
        // Two replicas of the service start at the same time.
        let both = join_all([hexcab_ledger::migrate(&pg), hexcab_ledger::migrate(&pg)]).await;
        both.into_iter().collect::<Result<Vec<()>, _>>()?;
        Pg::connect_as(&config, "test", hexcab_ledger::ROLE).await
    }))
    .await;
    for (name, migrated) in names.iter().zip(migrated) {
        migrated.unwrap_or_else(|error| panic!("{name}: {error:?}"));
    }
    server.stop().await;
}
