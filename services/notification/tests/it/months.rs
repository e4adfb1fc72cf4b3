//! Messages are partitioned by month, and old months are dropped.

use std::{
    borrow::Cow,
    sync::atomic::{AtomicBool, Ordering},
};

use hexcab_notification::{
    config::KeepConfig,
    store::{Store, schema},
};
use hexcab_pg::Pg;
use hexcab_testkit::TestDb;
use hexcab_types::Timestamp;
use sqlx::migrate::Migrator;

use crate::test_service::TestService;

/// The last migration of the first release that had this service.
const FIRST_RELEASE: i64 = 161;
/// Writes a message for user `$1` at the time `$2`, as every release does.
const WRITE: &str = "\
    WITH log AS (INSERT INTO logs (user_name, last_seq) VALUES ($1, 1)
                 ON CONFLICT ON CONSTRAINT logs_one_per_user DO UPDATE SET last_seq = logs.last_seq + 1
                 RETURNING log_id, last_seq)
    INSERT INTO messages (log_id, seq, kind, trip_id, offer_number, reason, create_time, write_time)
    SELECT log_id, last_seq, 'DRIVER_ARRIVED', gen_random_uuid(), 0, '', $2, $2 FROM log";
const RIDER: &str = "riders/1";

fn time(text: &str) -> Timestamp {
    text.parse().unwrap()
}

async fn write(pg: &Pg, at: &str) {
    let write = || sqlx::query(WRITE).bind(RIDER).bind(time(at));
    pg.single_statement("test.write", write).await.unwrap();
}

async fn numbers(store: &Store) -> Vec<i64> {
    let read = store.messages(&[(RIDER.to_owned(), 0)], u32::MAX).await;
    let messages = read.unwrap().into_iter().flat_map(|(_, all)| all);
    messages.map(|message| message.seq).collect()
}

async fn partitions(pg: &Pg) -> Vec<String> {
    let names = "SELECT relid::text FROM pg_partition_tree('messages') WHERE isleaf";
    let query = sqlx::query_scalar(names);
    let mut names: Vec<String> = query.fetch_all(pg.pool()).await.unwrap();
    names.sort();
    names
}

#[tokio::test]
async fn messages_of_the_first_release_are_divided_while_the_service_writes_and_dropped_later() {
    // `./dev guards` gives subjects that begin with "notification" a migrated database.
    let db = TestDb::create("first_notification").await;
    let pg = db.connect().await;
    let released = schema::MIGRATOR
        .iter()
        .filter(|one| one.version <= FIRST_RELEASE);
    let released = Migrator {
        migrations: Cow::Owned(released.cloned().collect()),
        ..Migrator::DEFAULT
    };
    pg.migrate(&released).await.unwrap();
    write(&pg, "2020-01-15T00:00:00Z").await;

    let is_migrated = AtomicBool::new(false);
    let migrate = async {
        schema::migrate(&pg).await.unwrap();
        is_migrated.store(true, Ordering::Relaxed);
    };
    let keep_writing = async {
        let mut last = 1;
        while !is_migrated.load(Ordering::Relaxed) {
            write(&pg, "2020-02-15T00:00:00Z").await;
            last += 1;
        }
        last
    };
    let ((), last) = tokio::join!(migrate, keep_writing);

    let store = Store::new(pg.clone(), Vec::new());
    store.prepare_months(time("2200-01-01T00:00:00Z")).await;
    write(&pg, "2200-01-31T23:59:59Z").await;
    write(&pg, "2200-02-01T00:00:00Z").await;
    let keep = KeepConfig::default();
    for (now, first_left, partitions_left) in [
        ("2020-03-01T00:00:00Z", 1, 5),
        // The first partition loses the rows of January, and stays.
        ("2020-03-02T00:00:00Z", 2, 5),
        ("2200-03-02T23:59:59Z", last + 1, 4),
        ("2200-03-03T00:00:00Z", last + 2, 3),
    ] {
        // Autovacuum can hold a lock, and then a later run drops the partition.
        hexcab_testkit::eventually(|| async {
            store.delete_expired(time(now), &keep).await.unwrap();
            (partitions(&pg).await.len() == partitions_left).then_some(())
        })
        .await;
        let expected: Vec<i64> = (first_left..=last + 2).collect();
        assert_eq!(numbers(&store).await, expected, "{now}");
    }
    let left = ["messages_2200_02", "messages_2200_03", "messages_rest"];
    assert_eq!(partitions(&pg).await, left);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_service_creates_three_months_at_its_start() {
    let service = TestService::start().await;
    let names = partitions(&service.db.connect().await).await;
    let this_month = service.clock.now().format("messages_%Y_%m").to_string();
    assert_eq!(names[0], this_month);
    assert_eq!(names[3..], ["messages_rest"]);
}

#[tokio::test]
async fn messages_of_different_users_do_not_conflict() {
    let db = TestDb::create("notification").await;
    let pg = db.connect().await;
    schema::migrate(&pg).await.unwrap();
    let now = time("2030-02-15T00:00:00Z");
    let store = Store::new(pg.clone(), Vec::new());
    store.prepare_months(time("2030-01-15T00:00:00Z")).await;
    write(&pg, "2030-01-15T00:00:00Z").await;
    let mut open = Vec::new();
    for user in [RIDER, "riders/2"] {
        let serializable = "BEGIN ISOLATION LEVEL SERIALIZABLE";
        let mut tx = pg.pool().begin_with(serializable).await.unwrap();
        let write = sqlx::query(WRITE).bind(user).bind(now);
        write.execute(&mut *tx).await.unwrap();
        open.push(tx);
    }
    for tx in open {
        tx.commit().await.unwrap();
    }
}
