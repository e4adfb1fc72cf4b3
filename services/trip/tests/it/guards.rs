//! Tests of the database constraints. Raw SQL that bypasses the service is refused by the expected
//! constraint. Without this constraint, the same SQL succeeds. So each constraint is necessary.

use hexcab_pg::PgError;
use hexcab_trip::domain::Command;
use hexcab_types::TripId;
use sqlx::AssertSqlSafe;

use crate::fixture::*;

mod constraints;
mod engagements;
mod exchanges;
mod history;
mod months;
mod offers;
mod states;
mod transitions;

/// A constraint, by the way to remove it.
enum Guard {
    /// A rule in the CHECK of the table `trips`.
    Check,
    /// A CHECK or a key of this table.
    Table(&'static str),
    /// A unique index.
    Index,
    /// A rule in a trigger: the table and the trigger.
    Trigger(&'static str, &'static str),
}

const ON_UPDATE: Guard = Guard::Trigger("trips", "guard_update");
const ON_INSERT: Guard = Guard::Trigger("trips", "guard_insert");
const ON_ORDER: Guard = Guard::Trigger("trips", "guard_order");
const ON_VERSION: Guard = Guard::Trigger("trips", "guard_told");
const ON_EVENT: Guard = Guard::Trigger("trip_events", "guard_happened");

async fn run(store: &Store, sql: &str) -> Result<(), PgError> {
    store
        .pg
        .serializable("test", |mut tx| async move {
            sqlx::raw_sql(AssertSqlSafe(sql.to_owned()))
                .execute(&mut *tx)
                .await?;
            Ok::<_, PgError>(())
        })
        .await
}

/// Checks that this constraint refuses the SQL, and that no other one does. The data and the
/// constraints stay as they are.
async fn assert_guarded_by(store: &Store, guard: Guard, name: &str, sql: &str) {
    let refused = run(store, sql).await.expect_err(name);
    assert_eq!(refused.constraint(), Some(name), "{refused:?}");
    let removal = match guard {
        Guard::Check => remove_rule(store, name).await,
        Guard::Table(table) => format!("ALTER TABLE {table} DROP CONSTRAINT {name} CASCADE"),
        Guard::Index => format!("DROP INDEX {name}"),
        Guard::Trigger(table, trigger) => format!("ALTER TABLE {table} DISABLE TRIGGER {trigger}"),
    };
    // Some triggers run at the end of the transaction, which is rolled back.
    let without = format!("BEGIN; {removal}; {sql}; SET CONSTRAINTS ALL IMMEDIATE; ROLLBACK");
    sqlx::raw_sql(AssertSqlSafe(without))
        .execute(store.pg.pool())
        .await
        .unwrap_or_else(|error| panic!("{name} is not the only guard: {error:?}"));
}

/// Removes all trips, so that the next case of a table can begin with the same people. A new
/// database would cost more.
async fn remove_trips(store: &Store) {
    let removal = "SET LOCAL session_replication_role = replica;
         DELETE FROM trips; DELETE FROM trip_events; DELETE FROM requests; DELETE FROM start_code_attempts;
         DELETE FROM trip_keys; DELETE FROM outbox";
    run(store, removal).await.unwrap();
}

/// SQL that removes one rule from the CHECK of `trips` and keeps the others.
async fn remove_rule(store: &Store, rule: &str) -> String {
    let check: String = sqlx::query_scalar("SELECT pg_get_functiondef('trip_is_sound'::regproc)")
        .fetch_one(store.pg.pool())
        .await
        .unwrap();
    let (before_rule, rest) = check.split_once(&format!("THEN '{rule}'")).expect(rule);
    let (before, _) = before_rule.rsplit_once("WHEN NOT (").expect(rule);
    format!("{before}{rest}")
}

/// SQL for a valid change of a trip with its event and outbox row, except for the columns in `set`.
fn change_trip(trip: TripId, version: i64, event: &str, set: &str) -> String {
    with_event(
        trip,
        version,
        event,
        &format!(
            "UPDATE trips SET version = {version}, last_event = '{event}', {set} WHERE id = '{trip}'"
        ),
    )
}

fn with_event(trip: TripId, version: i64, event: &str, change: &str) -> String {
    format!(
        "WITH new_event AS (
            INSERT INTO trip_events (trip, version, kind, occurred_at, event, payload)
            VALUES ('{trip}', {version}, '{event}', now(), gen_random_uuid(), '') RETURNING event),
        outbox_row AS (
            INSERT INTO outbox (event_id, topic, key, kind, source, subject, occur_time, payload)
            SELECT event, 'hexcab.trip.v1', 'sf', 'x', 'trip', 'trips/{trip}', now(), '' FROM new_event)
        {change}"
    )
}

const NO_OFFER: &str = "offer_driver = NULL, offer_expires_at = NULL, offer_decision = NULL, offer_eta_s = NULL, offer_distance_m = NULL";
const ENDED: &str = "ended_at = now(), charge_minor = 0, driver_due_minor = 0";

const CANCELLED: &str =
    "state = 'CANCELLED', cancelled_by = 'RIDER_CHANGED_MIND', ended_at = now()";
/// The change happens just after the deadline of the state.
const LATE: &str = "updated_at = due_at + interval '1 microsecond'";

fn offer(n: u128) -> String {
    format!(
        "state = 'OFFERED', epoch = epoch + 1, offer_driver = '{}', offer_expires_at = now(), offer_eta_s = 1, offer_distance_m = 1",
        driver(n)
    )
}

fn accepted(n: u128, offer_number: i32, after_deadline: &str) -> String {
    format!(
        "state = 'EN_ROUTE', {NO_OFFER}, driver = '{}', accepted_epoch = {offer_number}, \
         accepted_at = (SELECT offer_expires_at + interval '{after_deadline}' FROM trips t WHERE t.id = trips.id), stalls_at = now(), exchange_until = now()",
        driver(n)
    )
}

/// SQL that copies a trip as a new request, with these columns changed.
fn copy_trip(from: TripId, id: TripId, changed: &[(&str, String)]) -> String {
    let columns = [
        "id",
        "version",
        "epoch",
        "state",
        "last_event",
        "rider",
        "city",
        "product",
        "pickup_lat_e7",
        "pickup_lon_e7",
        "dropoff_lat_e7",
        "dropoff_lon_e7",
        "quote",
        "currency",
        "fare_minor",
        "driver_pay_minor",
        "tax_minor",
        "cancellation_minor",
        "duration_s",
        "distance_m",
        "start_code",
        "payment_method",
        "created_at",
        "request_expires_at",
        "excluded_drivers",
        "excluded_epochs",
        "excluded_reasons",
        "updated_at",
    ];
    let value = |column: &str| match changed.iter().find(|(name, _)| *name == column) {
        Some((_, value)) => value.clone(),
        None if column == "id" => format!("'{id}'"),
        None if column == "quote" => "gen_random_uuid()".to_owned(),
        None if column == "rider" => "gen_random_uuid()".to_owned(),
        None => column.to_owned(),
    };
    let values = columns.map(value).join(", ");
    with_event(
        id,
        1,
        "TripRequested",
        &format!(
            "INSERT INTO trips ({}) SELECT {values} FROM trips WHERE id = '{from}'",
            columns.join(", ")
        ),
    )
}

fn new_trip_id() -> TripId {
    TripId::from(uuid::Uuid::new_v4())
}

#[tokio::test]
async fn valid_changes_are_allowed() {
    let store = Store::new().await;
    let trip = store.request(1).await.id;
    run(&store, &change_trip(trip, 2, "OfferMade", &offer(1)))
        .await
        .unwrap();
    run(
        &store,
        &change_trip(trip, 3, "OfferAccepted", &accepted(1, 1, "1 second")),
    )
    .await
    .unwrap();
    run(
        &store,
        &copy_trip(
            trip,
            new_trip_id(),
            &[
                ("version", "1".into()),
                ("epoch", "0".into()),
                ("state", "'REQUESTED'".into()),
                ("last_event", "'TripRequested'".into()),
            ],
        ),
    )
    .await
    .unwrap();
}
