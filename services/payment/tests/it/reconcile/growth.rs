//! What the reconciler reads depends on what is open or recent, and not on how many trips there
//! ever were.

use std::time::Duration;

use hexcab_chassis::Clock;
use hexcab_payment::{
    intents::domain::{Purpose, StepKind},
    reconciler::our_records::Books,
};
use hexcab_pg::{Pg, PgConfig};

use crate::rig::{Ride, Rig, Sandbox, migrated_database, with_long_timeouts};

/// Copies the only payment, charge and refund: 1,500 of this moment, and four times as many that
/// are decades old.
const COPY: &str = "
    DO $$
    DECLARE
        target record;
        copied text;
    BEGIN
        FOR target IN SELECT * FROM (VALUES ('intents', 'trip'), ('extras', 'intent'), ('refunds', 'intent')) AS t (name, parent) LOOP
            SELECT string_agg(attname, ', ') INTO copied FROM pg_attribute
            WHERE attrelid = target.name::regclass AND attnum > 0 AND NOT attisdropped AND attgenerated = ''
              AND attname NOT IN ('id', 'processor_id', target.parent);
            -- The first 13 characters of an id are its time.
            EXECUTE format(
                'INSERT INTO %1$s (id, processor_id, %2$s, %3$s)
                 SELECT overlay(gen_random_uuid()::text PLACING CASE WHEN n > 1500 THEN $1 ELSE left(id::text, 13) END FROM 1)::uuid,
                        gen_random_uuid()::text, gen_random_uuid(), %3$s
                 FROM %1$s, generate_series(1, 7500) n', target.name, target.parent, copied) USING '00000000-0000';
        END LOOP;
    END $$;
    ANALYZE intents, extras, refunds";

#[tokio::test]
async fn a_comparison_does_not_read_all_trips_that_there_ever_were() {
    let db = migrated_database().await;
    let config = with_long_timeouts(&db);
    let rig = Rig::with_database(db, Sandbox::start().await, Clock::system()).await;
    let settled = rig.completed_ride(2_700).await;
    rig.refund(&settled, 500).await;
    rig.run_due_steps().await;
    rig.without_triggers(COPY).await;
    let held = rig.held().await;
    let unanswered = rig.held().await;
    rig.lose_answer(StepKind::Charge);
    rig.deliver(&unanswered.completed(2_700)).await;
    rig.run_due_steps().await;

    // Postgres counts the rows that a transaction reads. All reads use the only connection, and so
    // the transaction that begins here.
    let config = PgConfig {
        max_connections: 1,
        idle_in_transaction_timeout_ms: config.statement_timeout_ms,
        ..config
    };
    let pg = Pg::connect(&config, "one connection").await.unwrap();
    sqlx::raw_sql("BEGIN").execute(pg.pool()).await.unwrap();
    let rows_read = async || -> i64 {
        let sql = "SELECT sum(seq_tup_read + idx_tup_fetch)::bigint FROM pg_stat_xact_user_tables
                   WHERE relname IN ('intents', 'extras', 'refunds')";
        sqlx::query_scalar(sql).fetch_one(pg.pool()).await.unwrap()
    };
    let intent = async |ride: &Ride| rig.intent(ride).await.id;
    let books = Books::new(pg.clone());
    let now = Clock::system().now();

    let before = rows_read().await;
    let stuck = books.stuck_unknown(Duration::ZERO).await.unwrap();
    let stuck: Vec<_> = stuck.iter().map(|finding| finding.intent).collect();
    assert_eq!(stuck, [Some(intent(&unanswered).await)]);
    let read = rows_read().await - before;
    assert!(read < 100, "{read} rows were read for one charge");

    let before = rows_read().await;
    let mut found = 0;
    let mut cursor = String::new();
    let since = now - Duration::from_secs(86_400);
    loop {
        let batch = books.expected_payments(since, &cursor).await.unwrap();
        let Some(last) = batch.last() else { break };
        cursor.clone_from(&last.cursor);
        found += batch.len();
    }
    // Three holds and a charge above one of them, and the copies.
    assert_eq!(found, 4 + 2 * 1_500);
    let read = rows_read().await - before;
    assert!(read < 9_000, "{read} rows were read for {found} payments");

    let later = now + Duration::from_secs(86_400);
    let open = books.expected_payments(later, "").await.unwrap();
    let open: Vec<_> = open.iter().map(|payment| payment.purpose).collect();
    assert_eq!(open, [Purpose::Trip(intent(&held).await)]);
}
