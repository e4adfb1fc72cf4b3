//! Another process can create the tables before the service starts.

use hexcab_pg::PgConfig;
use hexcab_pricing::store::DATABASE;
use hexcab_testkit::{TestDb, within_timeout};

#[tokio::test(flavor = "multi_thread")]
async fn pricing_starts_after_another_process_has_migrated() {
    let db = TestDb::create("pricing_migrate").await;
    let config = PgConfig {
        migrate_at_start: false,
        ..db.config()
    };
    let connected = async {
        let pg = DATABASE.connect(&config).await.unwrap();
        let rows: i64 = sqlx::query_scalar("SELECT count(*) FROM surge_snapshots, outbox")
            .fetch_one(pg.pool())
            .await
            .expect("the service started without its tables");
        assert_eq!(rows, 0);
    };
    let both = async { tokio::join!(connected, DATABASE.connect_and_migrate(&config)) };
    let ((), migrated) = within_timeout(Box::pin(both)).await;
    migrated.unwrap();
}
