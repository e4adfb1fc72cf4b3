//! Another process can create the tables before the service starts.

use hexcab_pg::{Pg, PgConfig};
use hexcab_pricing::store::{DATABASE, upgrade};
use hexcab_testkit::{TestDb, eventually, within_timeout};

#[tokio::test(flavor = "multi_thread")]
async fn pricing_starts_after_another_process_has_migrated() {
    let db = TestDb::create("pricing_migrate").await;
    let config = PgConfig {
        migrate_at_start: false,
        ..db.config()
    };
    let connected = async {
        let pg = upgrade::connect(&config).await.unwrap();
        let rows: i64 = sqlx::query_scalar("SELECT count(*) FROM surge_snapshots, outbox")
            .fetch_one(pg.pool())
            .await
            .expect("the service started without its tables");
        assert_eq!(rows, 0);
    };
    let both = async { tokio::join!(connected, upgrade::migrate(&config)) };
    let ((), migrated) = within_timeout(Box::pin(both)).await;
    migrated.unwrap();
}

/// Makes the tables those of the first release.
const FIRST_RELEASE: &str = "ALTER TABLE quotes DROP needs, DROP pickup_at, DROP tax_bp, DROP waiting_free_s, DROP meter_hold_minor, \
    DROP meter_limit_minor, DROP waiting_paid_after_s, DROP waiting_minute_minor, \
    DROP has_no_destination, DROP meter_is_by_way, DROP stop_lats_e7, DROP stop_lons_e7, DROP stop_waits_s, DROP passenger_count, \
    DROP luggage_count, DROP replaces, DROP via_lats_e7, DROP via_lons_e7, DROP tariff_time, DROP customer, DROP price_terms; \
    DROP FUNCTION delete_unbooked_quotes CASCADE; DROP TABLE changed_quotes, unbooked_quotes, surge_turn, waiting_trips; \
    ALTER TABLE fare_policies DROP tariffs; DELETE FROM _sqlx_migrations WHERE version > 2";

#[tokio::test(flavor = "multi_thread")]
async fn a_replica_of_the_first_release_can_read_quotes_after_the_migration() {
    let db = TestDb::create("pricing_upgrade").await;
    let config = db.config();
    upgrade::migrate(&config).await.unwrap();
    let earlier = Pg::connect(&config, DATABASE.service).await.unwrap();
    sqlx::raw_sql(FIRST_RELEASE)
        .execute(earlier.pool())
        .await
        .unwrap();
    let read = async || {
        sqlx::query("SELECT * FROM quotes WHERE city = $1")
            .bind("sf")
            .fetch_all(earlier.pool())
            .await
    };
    read().await.unwrap();
    // The pool tests a connection when it comes back, and would silently drop one that has ended.
    let pool = earlier.pool();
    eventually(async || (pool.num_idle() == pool.size() as usize).then_some(())).await;

    let present = upgrade::connect(&config).await.unwrap();
    // Each call that loses its session can be repeated.
    let mut lost = 0;
    while let Err(error) = read().await {
        assert!(hexcab_pg::PgError::from(error).is_unavailable());
        lost += 1;
        assert!(lost <= config.max_connections);
    }
    assert!(lost > 0);
    let needs = sqlx::query("SELECT needs FROM quotes");
    needs.fetch_all(present.pool()).await.unwrap();
}
