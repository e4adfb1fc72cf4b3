//! Another process can create the tables before a service starts.

use std::borrow::Cow;

use hexcab_bus::BusConfig;
use hexcab_chassis::Clock;
use hexcab_payment::{
    app,
    config::{Config, ProcessorConfig},
};
use hexcab_pg::Pg;
use hexcab_testkit::{ReservedPort, TestDb};
use sqlx::migrate::Migrator;

use crate::rig::{build_during_migration, with_long_timeouts, without_migration};

#[tokio::test(flavor = "multi_thread")]
async fn the_service_starts_after_another_process_has_migrated() {
    let db = TestDb::create("payment_migrate").await;
    // The default addresses of Kafka and the processor may belong to a city on this machine.
    let closed = ReservedPort::reserve();
    let config = Config {
        postgres: without_migration(&db),
        kafka: BusConfig::for_tests(closed.addr().to_string()),
        processor: ProcessorConfig {
            url: format!("http://{}", closed.addr()),
            ..ProcessorConfig::default()
        },
        ..Config::default()
    };
    let build = app::build(config.clone(), Clock::system());
    let tables = "SELECT count(*) FROM intents, ledger.transfers, outbox";
    let migrate = Box::pin(app::migrate_database(&config));
    build_during_migration(&db, build, migrate, tables).await;
    let has_months: bool = sqlx::query_scalar("SELECT EXISTS (SELECT FROM month_partitions)")
        .fetch_one(db.connect().await.pool())
        .await
        .unwrap();
    assert!(has_months, "the start creates the months of the ledger");
}

/// Returns the permissions of the service's role on tables, functions, schemas and future objects.
async fn rights(pg: &Pg) -> Vec<(String, String)> {
    sqlx::query_as(
        "SELECT c.oid::regclass::text, a.privilege_type FROM pg_class c, aclexplode(c.relacl) a
         WHERE a.grantee = 'hexcab_payment'::regrole
         UNION ALL SELECT p.oid::regprocedure::text, a.privilege_type FROM pg_proc p, aclexplode(p.proacl) a
         WHERE a.grantee = 'hexcab_payment'::regrole
         UNION ALL SELECT n.oid::regnamespace::text, a.privilege_type FROM pg_namespace n, aclexplode(n.nspacl) a
         WHERE a.grantee = 'hexcab_payment'::regrole
         UNION ALL SELECT 'new ' || d.defaclobjtype::text, a.privilege_type FROM pg_default_acl d, aclexplode(d.defaclacl) a
         WHERE a.grantee = 'hexcab_payment'::regrole ORDER BY 1, 2",
    )
    .fetch_all(pg.pool())
    .await
    .unwrap()
}

/// `pg_dump` does not include roles. After a restore into another cluster the service's role has no
/// permissions.
#[tokio::test]
async fn migrating_restores_the_permissions_of_the_service_role() {
    let db = TestDb::create("payment_restored").await;
    let pg = Pg::connect(&with_long_timeouts(&db), "test").await.unwrap();
    app::migrate(&pg).await.unwrap();
    let before = rights(&pg).await;
    assert!(before.len() > 50, "{before:?}");
    sqlx::query("DROP OWNED BY hexcab_payment")
        .execute(pg.pool())
        .await
        .unwrap();
    assert_eq!(rights(&pg).await, []);
    app::migrate(&pg).await.unwrap();
    assert_eq!(rights(&pg).await, before);
}

/// The version of the migration that adds receipts.
const RECEIPTS: i64 = 40;

#[tokio::test]
async fn trips_that_were_settled_before_an_upgrade_get_no_receipt() {
    let db = TestDb::create("payment_upgraded").await;
    let pg = Pg::connect(&with_long_timeouts(&db), "test").await.unwrap();
    hexcab_ledger::migrate(&pg).await.unwrap();
    let earlier = app::MIGRATOR.iter().filter(|one| one.version < RECEIPTS);
    let earlier = Migrator {
        migrations: Cow::Owned(earlier.cloned().collect()),
        ..Migrator::DEFAULT
    };
    pg.migrate(&earlier).await.unwrap();
    let trips = "INSERT INTO intents (id, trip, rider, method, state, currency, amount_minor, created_at, updated_at)
             VALUES (gen_random_uuid(), gen_random_uuid(), gen_random_uuid(), 'CASH', 'AWAITS_CASH', 'USD', 2000, now(), now());
         SET session_replication_role = replica;
         INSERT INTO intents (id, trip, rider, method, state, currency, amount_minor, created_at, updated_at, ended_as, ended_at,
                              charge_minor, driver, driver_due_minor, tax_minor)
             VALUES (gen_random_uuid(), gen_random_uuid(), gen_random_uuid(), 'CASH', 'CASH_COLLECTED', 'USD', 2000, now(), now(),
                     'DRIVEN', now(), 2000, gen_random_uuid(), 1400, 150);
         SET session_replication_role = origin";
    sqlx::raw_sql(trips).execute(pg.pool()).await.unwrap();
    app::migrate(&pg).await.unwrap();
    let receipts: Vec<(String, bool)> =
        sqlx::query_as("SELECT state, gets_receipt FROM intents ORDER BY state")
            .fetch_all(pg.pool())
            .await
            .unwrap();
    let expected = [("AWAITS_CASH", true), ("CASH_COLLECTED", false)];
    assert_eq!(
        receipts,
        expected.map(|(state, gets)| (state.to_owned(), gets))
    );
}
