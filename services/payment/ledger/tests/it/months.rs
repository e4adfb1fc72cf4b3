//! The entries are partitioned by month, also those of the first release, while transfers go on.

use std::{
    borrow::Cow,
    sync::atomic::{AtomicBool, Ordering},
};

use hexcab_ledger::{Account, Period, SubmitStatus, Transfer};
use hexcab_pg::Pg;
use hexcab_testkit::TestDb;
use hexcab_types::{Currency, Timestamp};

use crate::rig::{Rig, at, driver, pend, post, post_pending, rider, usd};

/// The last migration of the first release.
const FIRST_RELEASE: i64 = 5;

async fn first_release() -> Rig {
    // `./dev guards` gives subjects that begin with "ledger" a database that is already migrated.
    let db = TestDb::create("first_ledger").await;
    let pg = db.connect().await;
    let mut migrator = hexcab_ledger::migrator();
    let released = migrator.iter().filter(|one| one.version <= FIRST_RELEASE);
    migrator.migrations = Cow::Owned(released.cloned().collect());
    sqlx::raw_sql(include_str!("../../src/role.sql"))
        .execute(pg.pool())
        .await
        .unwrap();
    pg.migrate(&migrator).await.unwrap();
    Rig { db, pg }
}

async fn submit(service: &Pg, group: &[Transfer]) -> SubmitStatus {
    service
        .serializable("test.submit", |mut tx| async move {
            hexcab_ledger::submit(&mut tx, group).await
        })
        .await
        .unwrap()
}

async fn number(rig: &Rig, sql: &'static str) -> i64 {
    let query = sqlx::query_scalar(sql);
    query.fetch_one(rig.pg.pool()).await.unwrap()
}

fn time(text: &str) -> Timestamp {
    text.parse().unwrap()
}

#[tokio::test]
async fn entries_of_the_first_release_are_divided_without_a_copy_while_the_service_writes() {
    let rig = first_release().await;
    let service = Pg::connect_as(&rig.db.config(), "test", hexcab_ledger::ROLE)
        .await
        .unwrap();
    let hold = pend(Account::Processor, rider(2), 900);
    let old = post(rider(1), driver(1), 1);
    submit(&service, &[hold]).await;
    submit(&service, &[old]).await;
    let file = number(
        &rig,
        "SELECT pg_relation_filenode('ledger.entries')::bigint",
    )
    .await;

    let is_migrated = AtomicBool::new(false);
    let migrate = async {
        hexcab_ledger::migrate(&rig.pg).await.unwrap();
        is_migrated.store(true, Ordering::Relaxed);
    };
    let write = async {
        let mut cents = 1;
        while !is_migrated.load(Ordering::Relaxed) {
            submit(&service, &[post(rider(1), driver(1), 1)]).await;
            cents += 1;
        }
        cents
    };
    let ((), cents) = tokio::join!(migrate, write);

    assert_eq!(submit(&service, &[old]).await, SubmitStatus::AlreadyApplied);
    let later = time("2200-01-15T00:00:00Z");
    hexcab_ledger::prepare_months(&rig.pg, later).await.unwrap();
    let capture = Transfer {
        at: later,
        ..post_pending(&hold, 700)
    };
    submit(&service, &[capture]).await;
    assert_eq!(rig.usd(driver(1)).await, [cents, 0, 0]);
    assert_eq!(rig.usd(rider(2)).await, [700, 0, 0]);
    for (sql, expected) in [
        (
            "SELECT pg_relation_filenode('ledger.entries_first')::bigint",
            file,
        ),
        ("SELECT count(*) FROM ledger.entries_first", 2 * (cents + 1)),
        ("SELECT count(*) FROM ledger.entries_2200_01", 2),
        (
            "SELECT count(DISTINCT seq) FROM ledger.entries",
            2 * (cents + 2),
        ),
    ] {
        assert_eq!(number(&rig, sql).await, expected, "{sql}");
    }
    // A view that read only the first partition would miss the entries of the capture.
    assert_eq!(rig.violations().await, []);
}

#[tokio::test]
async fn a_statement_has_the_entries_of_all_months_in_their_order() {
    let rig = Rig::start().await;
    hexcab_ledger::prepare_months(&rig.pg, at(0)).await.unwrap();
    // October and March have no partition.
    for (when, cents) in [
        ("2024-03-01T00:00:00Z", 1_000),
        ("2023-12-01T00:00:00Z", 100),
        ("2023-11-30T23:59:59Z", 10),
        ("2023-10-31T23:59:59Z", 1),
    ] {
        let transfer = Transfer {
            at: time(when),
            ..post(rider(1), driver(1), cents)
        };
        rig.submit(&[transfer]).await.unwrap();
    }
    let in_rest = number(&rig, "SELECT count(*) FROM ledger.entries_rest").await;
    assert_eq!(in_rest, 4);
    let period = Period {
        from: time("2023-11-01T00:00:00Z"),
        to: time("2024-04-01T00:00:00Z"),
    };
    let mut conn = rig.pg.pool().acquire().await.unwrap();
    let statement = hexcab_ledger::statement(&mut conn, (driver(1), Currency::Usd), period, 10)
        .await
        .unwrap();
    let balances: Vec<_> = statement.lines.iter().map(|line| line.balance).collect();
    assert_eq!(statement.opening, usd(1));
    assert_eq!(balances, [11, 111, 1_111].map(usd));
}
