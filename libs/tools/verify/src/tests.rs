//! Inserts a violation for every check and expects the check to find it. The tests use copies of
//! the services' tables without constraints and triggers.

use hexcab_chassis::Clock;
use hexcab_pg::Pg;
use hexcab_testkit::TestDb;
use serde_json::{Value, json};
use sqlx::migrate::Migrator;

use super::*;

static TRIP: Migrator = sqlx::migrate!("../../../services/trip/migrations");
static PAYMENT: Migrator = sqlx::migrate!("../../../services/payment/migrations");
static PRICING: Migrator = sqlx::migrate!("../../../services/pricing/migrations");
static SANDBOX: Migrator = sqlx::migrate!("../../../services/payment/sandbox/migrations");
static NOTIFICATION: Migrator = sqlx::migrate!("../../../services/notification/migrations");

const T: &str = "00000000-0000-0000-0000-000000000001";
const RIDER: &str = "00000000-0000-0000-0000-00000000000a";
const DRIVER: &str = "00000000-0000-0000-0000-00000000000d";
const INTENT: &str = "00000000-0000-0000-0000-000000000011";

mod credit;
mod invoices;
mod messages;
mod money;

/// Creates a database with copies of a service's tables, without constraints and triggers.
async fn unguarded(
    name: &'static str,
    migrator: &Migrator,
    tables: &[&str],
) -> (TestDb, PgConnection) {
    let db = TestDb::copy_of(name, async |pg| {
        hexcab_bus::migrate(&pg).await.unwrap();
        hexcab_pg::months::migrate(&pg).await.unwrap();
        pg.migrate(migrator).await.unwrap();
        plant(&pg, tables).await;
    })
    .await;
    let connection = connect_to_planted(&db).await;
    (db, connection)
}

/// Copies these tables without constraints and triggers into the schema `planted`.
async fn plant(pg: &Pg, tables: &[&str]) {
    let mut sql = "CREATE SCHEMA planted;".to_owned();
    for table in tables {
        sql += &format!("CREATE TABLE planted.{table} (LIKE public.{table} INCLUDING DEFAULTS);");
    }
    if tables.contains(&"bus_tables") {
        sql += "INSERT INTO planted.bus_tables SELECT * FROM public.bus_tables;";
    }
    sqlx::raw_sql(AssertSqlSafe(sql))
        .execute(pg.pool())
        .await
        .unwrap();
}

/// Connects so that statements use the tables of [`plant`].
async fn connect_to_planted(db: &TestDb) -> PgConnection {
    // The pool waits for a free connection when other tests use all connections of the server.
    let pg = db.connect().await;
    let mut connection = pg.pool().acquire().await.unwrap().detach();
    change(&mut connection, "SET search_path = planted, public").await;
    connection
}

struct City {
    databases: Databases,
    /// The databases are deleted when these values are dropped.
    _servers: Vec<TestDb>,
}

async fn city() -> City {
    let bus = ["outbox", "inbox", "bus_tables"];
    let (a, trip) = unguarded(
        "vtrip",
        &TRIP,
        &[&["trips", "trip_events", "requests"][..], &bus].concat(),
    )
    .await;
    let (b, payment) = money::database(&bus).await;
    let (c, pricing) = unguarded("vpricing", &PRICING, &bus).await;
    let (d, sandbox) = unguarded(
        "vsandbox",
        &SANDBOX,
        &["payment_intents", "refunds", "disputes"],
    )
    .await;
    let (e, notification) = messages::database(&bus).await;
    City {
        databases: Databases {
            trip,
            payment,
            pricing,
            sandbox: Some(sandbox),
            notification: Some(notification),
        },
        _servers: vec![a, b, c, d, e],
    }
}

async fn put(connection: &mut PgConnection, table: &str, row: Value) {
    let columns: Vec<&str> = row
        .as_object()
        .unwrap()
        .keys()
        .map(String::as_str)
        .collect();
    let list = columns.join(", ");
    let sql = format!(
        "INSERT INTO {table} ({list}) SELECT {list} FROM jsonb_populate_record(NULL::{table}, $1)"
    );
    sqlx::query(AssertSqlSafe(sql))
        .bind(&row)
        .execute(connection)
        .await
        .unwrap_or_else(|error| panic!("{table}: {error}"));
}

async fn change(connection: &mut PgConnection, sql: &'static str) {
    sqlx::raw_sql(sql).execute(connection).await.unwrap();
}

fn trip_row(state: &str) -> Value {
    let at = "2008-05-31T00:00:00Z";
    json!({"id": T, "version": 1, "epoch": 0, "state": state, "last_event": "TripRequested", "rider": RIDER, "city": "sf",
        "product": "standard", "pickup_lat_e7": 0, "pickup_lon_e7": 0, "dropoff_lat_e7": 0, "dropoff_lon_e7": 0,
        "quote": T, "currency": "USD", "fare_minor": 1000, "driver_pay_minor": 700, "tax_minor": 50,
        "cancellation_minor": 0, "duration_s": 60, "distance_m": 500, "start_code": "1234", "created_at": at,
        "request_expires_at": "2008-05-31T00:08:00Z", "excluded_drivers": [], "excluded_epochs": [],
        "excluded_reasons": [], "payment_method": "CARD", "updated_at": at})
}

fn event_id(version: i32) -> String {
    format!("00000000-0000-0000-0000-0000000001{version:02}")
}

/// Inserts a trip with these events, their outbox and inbox rows, and its payment: a city without
/// violations.
async fn ride(city: &mut City, kinds: &[&str], state: &str, money: &str) {
    let mut row = trip_row(state);
    let ended = matches!(state, "COMPLETED" | "CANCELLED" | "EXPIRED");
    let charge = if state == "COMPLETED" { 1000 } else { 0 };
    row["version"] = json!(kinds.len());
    row["last_event"] = json!(kinds.last().unwrap());
    row["charge_minor"] = if ended { json!(charge) } else { Value::Null };
    row["driver_due_minor"] = if ended {
        json!(charge * 7 / 10)
    } else {
        Value::Null
    };
    row["driver"] = if state == "COMPLETED" {
        json!(DRIVER)
    } else {
        Value::Null
    };
    let databases = &mut city.databases;
    put(&mut databases.trip, "trips", row).await;
    for (version, kind) in (1..).zip(kinds) {
        let event = json!({"trip": T, "version": version, "kind": kind, "occurred_at": "2008-05-31T00:00:00Z",
            "event": event_id(version), "payload": ""});
        put(&mut databases.trip, "trip_events", event).await;
        let published_kind = format!("hexcab.trip.v1.{kind}");
        publish(
            &mut databases.trip,
            &event_id(version),
            "hexcab.trip.v1",
            &published_kind,
            &format!("trips/{T}"),
        )
        .await;
        let notification = databases.notification.as_mut().unwrap();
        process(
            notification,
            "notification",
            &event_id(version),
            &published_kind,
        )
        .await;
        if matches!(
            *kind,
            "TripRequested" | "TripActivated" | "TripCompleted" | "TripCancelled" | "TripExpired"
        ) {
            process(
                &mut databases.payment,
                "payment",
                &event_id(version),
                &published_kind,
            )
            .await;
        }
        if matches!(*kind, "TripRequested" | "TripActivated") {
            process(
                &mut databases.pricing,
                "pricing",
                &event_id(version),
                &published_kind,
            )
            .await;
        }
    }
    match money {
        "BILLED" => invoices::put_billed(databases).await,
        _ => money::put(databases, money).await,
    }
}

async fn publish(connection: &mut PgConnection, id: &str, topic: &str, kind: &str, subject: &str) {
    sqlx::query(
        "INSERT INTO outbox (seq, event_id, topic, key, kind, source, subject, occur_time, payload)
         VALUES ((SELECT count(*) FROM outbox), $1::text::uuid, $2, '', $3, '', $4, now(), '')",
    )
    .bind(id)
    .bind(topic)
    .bind(kind)
    .bind(subject)
    .execute(connection)
    .await
    .unwrap();
}

async fn process(connection: &mut PgConnection, consumer: &str, id: &str, kind: &str) {
    sqlx::query(
        "INSERT INTO inbox (consumer, event_id, kind, subject) VALUES ($1, $2::text::uuid, $3, '')",
    )
    .bind(consumer)
    .bind(id)
    .bind(kind)
    .execute(connection)
    .await
    .unwrap();
}

/// Returns the names of the checks that find a violation before any deadline. The events of these
/// tests have no payload, so the check that decodes payloads is ignored. It has its own tests.
async fn failed(city: &mut City) -> Vec<&'static str> {
    let now = "2008-05-31T00:01:00Z".parse().unwrap();
    let by = Clock::system().now();
    let at = round::Times {
        now,
        slack_s: 5.0,
        by,
    };
    let results = round::run_once(&mut city.databases, round::Step::all(), at)
        .await
        .unwrap();
    results
        .iter()
        .filter(|one| one.violations > 0 && one.name != "I2 readable")
        .map(|one| one.name)
        .collect()
}

/// Each violation is the name of a check, and statements in trip's database that make it fail.
async fn assert_found_in_trips(city: &mut City, violations: &[(&'static str, &'static str)]) {
    for (check, sql) in violations {
        let failed = failed_after(city, |databases| &mut databases.trip, sql).await;
        assert!(
            failed.contains(check),
            "{check} not in {failed:?} after {sql}"
        );
    }
}

/// Returns the failed checks after these statements in one of the databases, and undoes the
/// statements. A test needs only one city for all its violations.
async fn failed_after(
    city: &mut City,
    database: fn(&mut Databases) -> &mut PgConnection,
    sql: &'static str,
) -> Vec<&'static str> {
    change(database(&mut city.databases), "BEGIN").await;
    change(database(&mut city.databases), sql).await;
    let failed = failed(city).await;
    change(database(&mut city.databases), "ROLLBACK").await;
    failed
}

const COMPLETED_RIDE: [&str; 6] = [
    "TripRequested",
    "OfferMade",
    "OfferAccepted",
    "DriverArrived",
    "TripStarted",
    "TripCompleted",
];

#[tokio::test]
async fn a_correct_city_has_no_violations() {
    let mut city = city().await;
    assert!(
        failed(&mut city).await.is_empty(),
        "an empty city has no violations"
    );
    ride(&mut city, &COMPLETED_RIDE, "COMPLETED", "CAPTURED").await;
    assert_eq!(failed(&mut city).await, Vec::<&str>::new());
}

/// The reconciler compares the payments of a city with Stripe.
#[tokio::test]
async fn a_city_without_the_sandbox_has_no_violations() {
    let mut city = city().await;
    ride(&mut city, &COMPLETED_RIDE, "COMPLETED", "CAPTURED").await;
    city.databases.sandbox = None;
    assert_eq!(failed(&mut city).await, Vec::<&str>::new());
}

#[tokio::test]
async fn a_scheduled_trip_has_no_hold_before_its_activation() {
    let mut city = city().await;
    ride(&mut city, &["TripScheduled"], "SCHEDULED", "HELD").await;
    assert!(failed(&mut city).await.contains(&"money of trips"));

    let mut city = self::city().await;
    let activated = ["TripScheduled", "TripActivated"];
    ride(&mut city, &activated, "REQUESTED", "HELD").await;
    assert_eq!(failed(&mut city).await, Vec::<&str>::new());
}

#[tokio::test]
async fn an_event_can_keep_the_state_that_it_finds() {
    let mut city = city().await;
    let events = [
        "TripRequested",
        "TripHandedOver",
        "OfferMade",
        "OfferAccepted",
        "DestinationChanged",
        "DriverKept",
        "TripStarted",
        "DestinationChanged",
    ];
    ride(&mut city, &events, "IN_PROGRESS", "HELD").await;
    assert!(!failed(&mut city).await.contains(&"I2 state"));
    let early = "UPDATE trip_events SET kind = 'DestinationChanged' WHERE version = 2";
    assert_found_in_trips(&mut city, &[("I2 state", early)]).await;
}

/// The tests of the trip service compare the table of its database with the rules that decide on
/// commands.
#[tokio::test]
async fn the_known_transitions_are_those_of_the_trip_service() {
    let mut city = city().await;
    let differences: Vec<String> = sqlx::query_scalar(concat!(
        "WITH known (was, kind, becomes) AS (VALUES ",
        rows::trip_transitions!(),
        "), allowed AS (SELECT from_state, event, to_state FROM public.trip_transitions)
        SELECT format('add %s', a) FROM (TABLE allowed EXCEPT TABLE known) a
        UNION ALL SELECT format('remove %s', k) FROM (TABLE known EXCEPT TABLE allowed) k"
    ))
    .fetch_all(&mut city.databases.trip)
    .await
    .unwrap();
    assert!(
        differences.is_empty(),
        "change libs/tools/verify/src/transitions.sql: {differences:#?}"
    );
}

#[tokio::test]
async fn violations_in_a_completed_trip_are_found() {
    let violations: &[(&str, &str)] = &[
        ("I2 numbers", "UPDATE trips SET version = 7"),
        (
            "overdue fees",
            "WITH late AS (UPDATE trip_events SET kind = 'TripActivated' WHERE version = 2 RETURNING occurred_at)
             UPDATE trips SET state = 'CANCELLED', charge_minor = 500, ended_at = created_at, pickup_time = (TABLE late) - interval '8 hours'",
        ),
        (
            "replaced trips",
            "UPDATE trips SET started_at = now(), ended_at = created_at, cancel_note = 'Replaced by trips/' || gen_random_uuid()",
        ),
        ("I2 numbers", "DELETE FROM trip_events WHERE version = 3"),
        (
            "I2 orphans",
            "INSERT INTO trip_events SELECT gen_random_uuid(), 1, kind, occurred_at, event, payload FROM trip_events WHERE version = 1",
        ),
        ("I2 state", "UPDATE trips SET state = 'EXPIRED'"),
        (
            "I2 state",
            "UPDATE trip_events SET kind = 'TripStarted' WHERE version = 4",
        ),
        (
            "I3 terminal",
            "UPDATE trip_events SET kind = 'TripCancelled' WHERE version = 5",
        ),
        (
            "I6 requests",
            "INSERT INTO requests (request_id, body_hash, asked_at) VALUES (gen_random_uuid(), '', now())",
        ),
        ("I6 quotes", "INSERT INTO trips SELECT * FROM trips"),
        (
            "I7 outbox",
            "DELETE FROM outbox WHERE kind LIKE '%OfferMade'",
        ),
        (
            "I7 outbox",
            "UPDATE outbox SET event_id = gen_random_uuid() WHERE kind LIKE '%OfferMade'",
        ),
        (
            "events trip→payment",
            "UPDATE trip_events SET event = gen_random_uuid() WHERE version = 6; UPDATE outbox SET event_id = (SELECT event FROM trip_events WHERE version = 6) WHERE kind LIKE '%Completed'",
        ),
        ("money of trips", "UPDATE trips SET charge_minor = 900"),
        (
            "money of trips",
            "UPDATE trips SET rider = gen_random_uuid()",
        ),
        ("money of trips", "UPDATE trips SET driver_due_minor = 701"),
        ("money of trips", "UPDATE trips SET tax_minor = 51"),
        ("money of trips", "UPDATE trips SET payment_method = 'CASH'"),
    ];
    let mut city = city().await;
    ride(&mut city, &COMPLETED_RIDE, "COMPLETED", "CAPTURED").await;
    assert_found_in_trips(&mut city, violations).await;
}

/// Events that the outbox has deleted are not violations. The remaining events are still compared.
#[tokio::test]
async fn events_deleted_by_the_outbox_are_not_violations() {
    let mut city = city().await;
    ride(&mut city, &COMPLETED_RIDE, "COMPLETED", "CAPTURED").await;
    for database in [&mut city.databases.trip, &mut city.databases.payment] {
        change(database, "DELETE FROM outbox").await;
    }
    assert!(failed(&mut city).await.contains(&"I7 outbox"));
    let dropped = "UPDATE bus_tables SET kept_from = '00000000-0000-0000-ffff-000000000000'";
    for database in [&mut city.databases.trip, &mut city.databases.payment] {
        change(database, dropped).await;
    }
    assert_eq!(failed(&mut city).await, Vec::<&str>::new());
}

#[tokio::test]
async fn violations_in_an_open_trip_are_found() {
    let second = "INSERT INTO trips (id, version, epoch, state, last_event, rider, city, product, pickup_lat_e7, pickup_lon_e7, \
        dropoff_lat_e7, dropoff_lon_e7, quote, currency, fare_minor, driver_pay_minor, tax_minor, cancellation_minor, duration_s, \
        distance_m, start_code, created_at, request_expires_at, excluded_drivers, excluded_epochs, excluded_reasons, updated_at, \
        offer_driver, payment_method) SELECT gen_random_uuid(), version, epoch, state, last_event, rider, city, product, 0, 0, 0, 0, \
        gen_random_uuid(), currency, fare_minor, 0, 0, 0, 0, 0, start_code, created_at, request_expires_at, '{}', '{}', '{}', \
        updated_at, offer_driver, payment_method FROM trips";
    let booked = format!(
        "{second}; UPDATE trips SET state = 'SCHEDULED', activates_at = '2008-05-30T23:00:00Z' WHERE driver_pay_minor = 0"
    );
    let violations: &[(&str, &str)] = &[
        ("I1 rider", second),
        ("I1 driver", second),
        (
            "I9 deadlines",
            "UPDATE trips SET request_expires_at = '2008-05-30T23:00:00Z', offer_expires_at = '2008-05-30T23:00:00Z'",
        ),
        ("I9 deadlines", "UPDATE trips SET offer_expires_at = NULL"),
        ("I9 deadlines", booked.leak()),
    ];
    let mut city = city().await;
    ride(
        &mut city,
        &["TripRequested", "OfferMade"],
        "OFFERED",
        "HELD",
    )
    .await;
    let open = "UPDATE trips SET offer_driver = rider, offer_expires_at = '2008-05-31T00:02:00Z'";
    change(&mut city.databases.trip, open).await;
    assert_eq!(failed(&mut city).await, Vec::<&str>::new());
    let for_guest =
        format!("{second}; UPDATE trips SET passenger = '{{}}' WHERE driver_pay_minor = 0");
    let found = failed_after(&mut city, |databases| &mut databases.trip, for_guest.leak()).await;
    assert!(!found.contains(&"I1 rider"), "{found:?}");
    assert_found_in_trips(&mut city, violations).await;
}

#[tokio::test]
async fn an_unknown_payment_and_an_event_that_pricing_missed_are_found() {
    let mut city = city().await;
    ride(&mut city, &COMPLETED_RIDE, "COMPLETED", "CAPTURED").await;
    change(city.databases.sandbox.as_mut().unwrap(), "INSERT INTO payment_intents SELECT 'pi_9', 9, 5, 0, currency, 'requires_capture', payment_method FROM payment_intents").await;
    change(&mut city.databases.pricing, "DELETE FROM inbox").await;
    let failed = failed(&mut city).await;
    assert_eq!(failed, ["events trip→pricing", "processor"]);
}

#[tokio::test]
async fn a_busy_city_has_only_its_lasting_violations() {
    const ALWAYS_OTHER_CAPTURES: &str = "ALTER TABLE payment_intents RENAME TO lasting;
        CREATE VIEW payment_intents AS SELECT id, status, currency, amount, amount_received, metadata FROM lasting
        UNION ALL SELECT gen_random_uuid()::text, 'succeeded', 'usd', 5, 5, NULL FROM generate_series(1, 30)";
    async fn reported(city: &mut City, settle_s: u64) -> Vec<(&'static str, String)> {
        let settle = std::time::Duration::from_secs(settle_s);
        let results = run_checks(&mut city.databases, &Clock::system(), settle, |_, _| {}).await;
        results
            .unwrap()
            .into_iter()
            .filter(|result| result.name.starts_with("processor"))
            .flat_map(|result| {
                result
                    .findings
                    .into_iter()
                    .map(move |it| (result.name, it.id))
            })
            .collect()
    }
    let mut city = city().await;
    ride(&mut city, &COMPLETED_RIDE, "COMPLETED", "CAPTURED").await;
    change(
        city.databases.sandbox.as_mut().unwrap(),
        ALWAYS_OTHER_CAPTURES,
    )
    .await;
    assert_eq!(reported(&mut city, 0).await.len(), 2 * MAX_FINDINGS);
    assert_eq!(reported(&mut city, 1).await, []);

    let too_little = "UPDATE lasting SET amount_received = amount_received - 1";
    change(city.databases.sandbox.as_mut().unwrap(), too_little).await;
    let lasting = ["processor", "processor account"].map(|check| (check, INTENT.to_owned()));
    assert_eq!(reported(&mut city, 1).await, lasting);
}

#[test]
fn the_parameters_of_a_server_apply_to_its_databases() {
    for (server, expected) in [
        ("postgres://h", "postgres://h/trip"),
        ("postgres://u:p@h:1/", "postgres://u:p@h:1/trip"),
        (
            "postgres://u:p@h:1?sslmode=verify-full&sslrootcert=/keys/rds.pem",
            "postgres://u:p@h:1/trip?sslmode=verify-full&sslrootcert=/keys/rds.pem",
        ),
        (
            "postgres://h/postgres?sslmode=require",
            "postgres://h/trip?sslmode=require",
        ),
        ("postgres:///?host=/run/pg", "postgres:///trip?host=/run/pg"),
    ] {
        assert_eq!(database_url(server, "trip"), expected, "{server}");
    }
}

#[tokio::test]
async fn a_verify_session_is_read_only() {
    let db = TestDb::create("readonly").await;
    let mut connection = open(&db.url()).await.unwrap();
    let error = sqlx::raw_sql("CREATE TABLE t ()")
        .execute(&mut connection)
        .await
        .unwrap_err();
    assert!(error.to_string().contains("read-only"), "{error}");
}
