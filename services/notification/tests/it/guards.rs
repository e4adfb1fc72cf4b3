//! The database refuses invalid rows even if the code does not.

use hexcab_notification::store::schema;
use hexcab_pg::PgError;
use hexcab_testkit::TestDb;
use sqlx::AssertSqlSafe;

const ROWS: &str = "\
    INSERT INTO logs (user_name, last_seq) VALUES ('riders/1', 1);
    INSERT INTO messages VALUES (1, 1, 'DRIVER_ARRIVED', gen_random_uuid(), 0, '', NULL, NULL, now(), NULL, now());
    INSERT INTO devices VALUES (gen_random_uuid(), 'riders/1', '', 'FCM', 'token', NULL, NULL, now());
    INSERT INTO webhooks VALUES (gen_random_uuid(), gen_random_uuid(), '', '', '{}', now(), now());
    INSERT INTO deliveries (webhook_id, event_id, event, body, create_time, next_attempt_time)
        SELECT webhook_id, gen_random_uuid(), '', '', now(), now() FROM webhooks;
    INSERT INTO preferences VALUES ('riders/1', '', true, true, '22:00', '07:00', 'UTC');
    INSERT INTO notices VALUES (gen_random_uuid(), 'SMS', 'riders/1', 1, 1, '', gen_random_uuid(), '', '', now(), now());
    INSERT INTO early_events (event_id, trip_id, user_name, kind, subject, payload, until_time)
        VALUES (gen_random_uuid(), gen_random_uuid(), 'riders/1', '', '', '', now())";

#[tokio::test]
async fn the_database_refuses_what_breaks_a_log_a_device_or_a_webhook() {
    let pg = TestDb::create("notification").await.connect().await;
    schema::migrate(&pg).await.unwrap();
    sqlx::raw_sql(ROWS).execute(pg.pool()).await.unwrap();
    for (sql, guard) in [
        (
            "INSERT INTO logs (user_name, last_seq) VALUES ('riders/1', 1)",
            "logs_one_per_user",
        ),
        ("UPDATE logs SET last_seq = 0", "logs_never_count_back"),
        (
            "UPDATE logs SET acknowledged_seq = 2",
            "logs_acknowledged_was_written",
        ),
        (
            "INSERT INTO messages SELECT * FROM messages",
            "messages_numbered_once",
        ),
        (
            "UPDATE messages SET kind = 'RIDE_STARTED'",
            "messages_never_change",
        ),
        (
            "INSERT INTO stream_users VALUES ('riders/1', gen_random_uuid())",
            "stream_users_stream_known",
        ),
        (
            "INSERT INTO devices SELECT gen_random_uuid(), 'riders/2', '', provider, address, NULL, NULL, now() FROM devices",
            "devices_address_once",
        ),
        (
            "UPDATE devices SET provider = 'WEB_PUSH'",
            "devices_keys_of_web_push",
        ),
        (
            "INSERT INTO pushes (device_id, log_id, seq, kind, trip_id, offer_number, due_time, expire_time) \
             VALUES (gen_random_uuid(), 1, 1, '', gen_random_uuid(), 0, now(), now())",
            "pushes_device_known",
        ),
        (
            "INSERT INTO webhooks SELECT gen_random_uuid(), request_id, '', '', '{}', now() FROM webhooks",
            "webhooks_request_once",
        ),
        (
            "UPDATE webhooks SET end_time = NULL",
            "webhooks_end_for_ever",
        ),
        (
            "INSERT INTO deliveries (webhook_id, event_id, event, body, create_time, next_attempt_time) \
             VALUES (gen_random_uuid(), gen_random_uuid(), '', '', now(), now())",
            "deliveries_webhook_known",
        ),
        (
            "INSERT INTO deliveries (webhook_id, event_id, event, body, create_time, next_attempt_time) \
             SELECT webhook_id, event_id, '', '', now(), now() FROM deliveries",
            "deliveries_event_once",
        ),
        (
            "UPDATE preferences SET time_zone = NULL",
            "preferences_quiet_hours_complete",
        ),
        (
            "INSERT INTO notices SELECT gen_random_uuid(), channel, user_name, log_id, seq, '', trip_id, '', '', now(), now() FROM notices",
            "notices_one_per_message",
        ),
        (
            "INSERT INTO early_events (event_id, trip_id, user_name, kind, subject, payload, until_time) \
             SELECT event_id, trip_id, user_name, kind, subject, payload, until_time FROM early_events",
            "early_events_once",
        ),
        (
            "UPDATE deliveries SET next_attempt_time = NULL",
            "deliveries_next_while_pending",
        ),
    ] {
        let refused = sqlx::query(sql)
            .execute(pg.pool())
            .await
            .map_err(PgError::from)
            .expect_err(sql);
        assert_eq!(refused.constraint(), Some(guard), "{sql}");
    }
}

#[tokio::test]
async fn a_number_of_a_message_cannot_be_used_again_in_another_month() {
    let pg = TestDb::create("notification").await.connect().await;
    schema::migrate(&pg).await.unwrap();
    let insert = |table: &str, day: &str| {
        format!(
            "INSERT INTO {table} VALUES (1, 1, 'DRIVER_ARRIVED', gen_random_uuid(), 0, '', NULL, NULL, now(), NULL, '{day}Z')"
        )
    };
    let february = insert("messages", "2030-02-15");
    let rows = format!("SELECT prepare_months('messages', '2030-01-15Z'); {february}");
    sqlx::raw_sql(AssertSqlSafe(rows))
        .execute(pg.pool())
        .await
        .unwrap();
    for (table, day) in [
        ("messages", "2030-01-31"),
        ("messages", "2030-03-01"),
        ("messages", "2020-01-01"),
        ("messages_2030_03", "2030-03-01"),
        ("messages_rest", "2020-01-01"),
    ] {
        let refused = sqlx::query(AssertSqlSafe(insert(table, day)))
            .execute(pg.pool())
            .await
            .map_err(PgError::from)
            .expect_err(day);
        let guard = Some("messages_numbered_once_in_all_months");
        assert_eq!(refused.constraint(), guard, "{table} {day}");
    }
}
