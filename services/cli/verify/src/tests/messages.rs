//! Lost, repeated and reordered messages are found, and deleted ones are not violations.

use hexcab_proto::{
    payment::v1::PaymentEvent,
    trip::v1::{
        DriverArrived, OfferAccepted, Trip, TripCompleted, TripEvent, TripStarted,
        trip_event::Event,
    },
};
use prost::Message as _;
use uuid::Uuid;

use super::*;

/// Creates the tables of notification, as in a city that had this service from its beginning.
pub async fn database(bus: &[&str]) -> (TestDb, PgConnection) {
    let tables = [
        &["logs", "messages", "restores", "_sqlx_migrations"][..],
        bus,
    ]
    .concat();
    let (db, mut connection) = unguarded("vnotification", &NOTIFICATION, &tables).await;
    change(
        &mut connection,
        "INSERT INTO _sqlx_migrations SELECT * FROM public._sqlx_migrations;
         UPDATE _sqlx_migrations SET installed_on = 'epoch'",
    )
    .await;
    (db, connection)
}

/// Records four events of a ride, which give its rider four messages and its driver one.
async fn notified_ride(databases: &mut Databases) {
    let after = Trip {
        name: format!("trips/{T}"),
        rider: format!("riders/{RIDER}"),
        driver: format!("drivers/{DRIVER}"),
        city: "sf".to_owned(),
        ..Trip::default()
    };
    let notification = databases.notification.as_mut().unwrap();
    for (version, event) in (1..).zip([
        Event::OfferAccepted(OfferAccepted::default()),
        Event::DriverArrived(DriverArrived {}),
        Event::Started(TripStarted::default()),
        Event::Completed(TripCompleted::default()),
    ]) {
        let id = event_id(version);
        let kind = format!("hexcab.trip.v1.{version}");
        let event = TripEvent {
            trip: after.name.clone(),
            after: Some(after.clone()),
            event: Some(event),
            ..TripEvent::default()
        };
        publish(
            &mut databases.trip,
            &id,
            "hexcab.trip.v1",
            &kind,
            &after.name,
        )
        .await;
        sqlx::query("UPDATE outbox SET payload = $1 WHERE event_id = $2::text::uuid")
            .bind(event.encode_to_vec())
            .bind(&id)
            .execute(&mut databases.trip)
            .await
            .unwrap();
        process(notification, "notification", &id, &kind).await;
    }
    let log = "INSERT INTO logs (log_id, user_name, last_seq) VALUES ($1, $2, $3)";
    for (id, user, last_seq) in [(1_i64, &after.rider, 4_i64), (2, &after.driver, 1)] {
        sqlx::query(log)
            .bind(id)
            .bind(user)
            .bind(last_seq)
            .execute(&mut *notification)
            .await
            .unwrap();
    }
    for (log, seq, kind) in [
        (1_i64, 1_i64, "DRIVER_FOUND"),
        (1, 2, "DRIVER_ARRIVED"),
        (1, 3, "RIDE_STARTED"),
        (1, 4, "RIDE_COMPLETED"),
        (2, 1, "RIDE_COMPLETED"),
    ] {
        sqlx::query(
            "INSERT INTO messages VALUES ($1, $2, $3, $4, 0, '', NULL, NULL, now(), NULL, now())",
        )
        .bind(log)
        .bind(seq)
        .bind(kind)
        .bind(T.parse::<Uuid>().unwrap())
        .execute(&mut *notification)
        .await
        .unwrap();
    }
}

#[tokio::test]
async fn lost_repeated_and_reordered_messages_are_found() {
    let sent = "messages sent";
    let numbered = "messages numbered";
    let mut city = city().await;
    for (change_sql, expected) in [
        ("SELECT", &[][..]),
        // Old messages are deleted from the beginning of a log.
        ("DELETE FROM messages WHERE log_id = 1 AND seq < 3", &[]),
        ("DELETE FROM messages", &[]),
        ("DELETE FROM messages WHERE log_id = 1 AND seq = 2", &[numbered, sent]),
        ("DELETE FROM messages WHERE log_id = 1 AND seq = 4", &[numbered, sent]),
        (
            "DELETE FROM messages WHERE log_id = 1 AND seq = 4; UPDATE logs SET last_seq = 3 WHERE log_id = 1",
            &[sent],
        ),
        ("DELETE FROM messages WHERE log_id = 2; DELETE FROM logs WHERE log_id = 2", &[sent]),
        (
            "UPDATE messages SET seq = seq + 1; UPDATE logs SET last_seq = last_seq + 1;
             INSERT INTO messages SELECT log_id, 1, kind, trip_id, 0, '', NULL, NULL, now(), NULL, now() FROM messages WHERE seq = 2",
            &[sent],
        ),
        ("UPDATE messages SET seq = 5 - seq WHERE log_id = 1", &[sent]),
        ("UPDATE messages SET trip_id = gen_random_uuid() WHERE log_id = 2", &[sent]),
        // Messages about payments do not follow from events of trips.
        (
            "INSERT INTO messages SELECT log_id, 2, 'SOMETHING_ELSE', trip_id, 0, '', NULL, NULL, now(), NULL, now()
             FROM messages WHERE log_id = 2;
             UPDATE logs SET last_seq = 2 WHERE log_id = 2",
            &[],
        ),
    ] {
        change(&mut city.databases.trip, "TRUNCATE outbox").await;
        let notification = city.databases.notification.as_mut().unwrap();
        change(notification, "TRUNCATE inbox, logs, messages").await;
        notified_ride(&mut city.databases).await;
        change(city.databases.notification.as_mut().unwrap(), change_sql).await;
        let results = crate::messages::run(&mut city.databases).await.unwrap();
        let failed: Vec<_> = results.iter().filter(|one| one.violations > 0).collect();
        let mut names: Vec<_> = failed.iter().map(|one| one.name).collect();
        names.sort_unstable();
        assert_eq!(names, expected, "{change_sql}: {failed:?}");
    }
}

/// Adds a receipt, whose message follows the end of the ride.
async fn receipt(databases: &mut Databases) {
    const KIND: &str = "hexcab.payment.v1.ReceiptIssued";
    let id = event_id(5);
    let event = PaymentEvent {
        trip: format!("trips/{T}"),
        rider: format!("riders/{RIDER}"),
        trip_event: event_id(4),
        ..PaymentEvent::default()
    };
    publish(
        &mut databases.payment,
        &id,
        "hexcab.payment.v1",
        KIND,
        "receipts/1",
    )
    .await;
    sqlx::query("UPDATE outbox SET payload = $1 WHERE event_id = $2::text::uuid")
        .bind(event.encode_to_vec())
        .bind(&id)
        .execute(&mut databases.payment)
        .await
        .unwrap();
    let notification = databases.notification.as_mut().unwrap();
    process(notification, "notification", &id, KIND).await;
    change(
        notification,
        "INSERT INTO messages SELECT log_id, 5, 'RECEIPT_ISSUED', trip_id, 0, '', NULL, NULL, now(), NULL, now()
         FROM messages WHERE log_id = 1 AND seq = 4;
         UPDATE logs SET last_seq = 5 WHERE log_id = 1",
    )
    .await;
}

#[tokio::test]
async fn a_receipt_that_is_lost_or_overtakes_the_ride_is_found() {
    let mut city = city().await;
    for (change_sql, expected) in [
        ("SELECT", &[][..]),
        ("DELETE FROM messages WHERE log_id = 1 AND seq < 5", &[]),
        (
            "UPDATE messages SET seq = CASE seq WHEN 5 THEN 3 ELSE seq + 1 END WHERE log_id = 1 AND seq >= 3",
            &["messages of payments"],
        ),
        (
            "DELETE FROM messages WHERE seq = 5; UPDATE logs SET last_seq = 4 WHERE log_id = 1",
            &["messages of payments"],
        ),
    ] {
        change(&mut city.databases.trip, "TRUNCATE outbox").await;
        change(&mut city.databases.payment, "TRUNCATE outbox").await;
        let notification = city.databases.notification.as_mut().unwrap();
        change(notification, "TRUNCATE inbox, logs, messages").await;
        notified_ride(&mut city.databases).await;
        receipt(&mut city.databases).await;
        change(city.databases.notification.as_mut().unwrap(), change_sql).await;
        let results = crate::messages::run(&mut city.databases).await.unwrap();
        let failed: Vec<_> = results.iter().filter(|one| one.violations > 0).collect();
        let names: Vec<_> = failed.iter().map(|one| one.name).collect();
        assert_eq!(names, expected, "{change_sql}: {failed:?}");
    }
}

#[tokio::test]
async fn an_event_that_notification_missed_is_found_if_it_had_to_record_it() {
    let mut city = city().await;
    ride(&mut city, &COMPLETED_RIDE, "COMPLETED", "CAPTURED").await;
    let notification = city.databases.notification.as_mut().unwrap();
    change(notification, "DELETE FROM inbox").await;
    assert_eq!(failed(&mut city).await, ["events trip→notification"]);
    // The service is newer than the event.
    let notification = city.databases.notification.as_mut().unwrap();
    change(
        notification,
        "UPDATE _sqlx_migrations SET installed_on = now()",
    )
    .await;
    assert_eq!(failed(&mut city).await, Vec::<&str>::new());
    city.databases.notification = None;
    assert_eq!(failed(&mut city).await, Vec::<&str>::new());
}
