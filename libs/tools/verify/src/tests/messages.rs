//! Lost, repeated and reordered messages are found, and deleted ones are not violations.

use hexcab_proto::{
    payment::v1::PaymentEvent,
    trip::v1::{
        DriverArrived, EditedPart, OfferAccepted, Trip, TripCompleted, TripEdited, TripEvent,
        TripStarted, trip_event::Event,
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

/// Publishes and records the events of an edited ride with a corrected fare, and gives its rider
/// these messages. The edit and the correction are kinds that may be late.
async fn corrected_ride(databases: &mut Databases, messages: &str) {
    let after = Trip {
        name: format!("trips/{T}"),
        rider: format!("riders/{RIDER}"),
        ..Trip::default()
    };
    let of_trip = |event| TripEvent {
        trip: after.name.clone(),
        after: Some(after.clone()),
        event: Some(event),
        ..TripEvent::default()
    };
    let accepted = of_trip(Event::OfferAccepted(OfferAccepted::default()));
    let edited = of_trip(Event::Edited(TripEdited {
        parts: vec![EditedPart::Pickup.into()],
        ..TripEdited::default()
    }));
    let started = of_trip(Event::Started(TripStarted::default()));
    let of_payment = PaymentEvent {
        trip: after.name.clone(),
        rider: after.rider.clone(),
        trip_event: event_id(3),
        ..PaymentEvent::default()
    };
    let notification = databases.notification.as_mut().unwrap();
    for (number, (topic, event, payload)) in (1..).zip([
        ("hexcab.trip.v1", "OfferAccepted", accepted.encode_to_vec()),
        ("hexcab.trip.v1", "TripEdited", edited.encode_to_vec()),
        ("hexcab.trip.v1", "TripStarted", started.encode_to_vec()),
        ("hexcab.payment.v1", "Refunded", of_payment.encode_to_vec()),
        (
            "hexcab.payment.v1",
            "TripCorrected",
            of_payment.encode_to_vec(),
        ),
        (
            "hexcab.payment.v1",
            "ReceiptIssued",
            of_payment.encode_to_vec(),
        ),
    ]) {
        let id = event_id(number);
        let kind = format!("{topic}.{event}");
        let outbox = if topic == "hexcab.trip.v1" {
            &mut databases.trip
        } else {
            &mut databases.payment
        };
        publish(outbox, &id, topic, &kind, &after.name).await;
        sqlx::query("UPDATE outbox SET payload = $1 WHERE event_id = $2::text::uuid")
            .bind(payload)
            .bind(&id)
            .execute(outbox)
            .await
            .unwrap();
        process(notification, "notification", &id, &kind).await;
    }
    sqlx::query(
        "WITH log AS (INSERT INTO logs (log_id, user_name, last_seq) VALUES (1, $1, cardinality($2)))
         INSERT INTO messages SELECT 1, seq, kind, $3, 0, '', NULL, NULL, now(), NULL, now()
         FROM unnest($2) WITH ORDINALITY AS message (kind, seq)",
    )
    .bind(&after.rider)
    .bind(messages.split(' ').collect::<Vec<_>>())
    .bind(T.parse::<Uuid>().unwrap())
    .execute(notification)
    .await
    .unwrap();
}

#[tokio::test]
async fn a_message_that_is_caught_up_after_an_upgrade_may_be_late_but_not_early_lost_or_repeated() {
    let of_trip = &["messages sent"][..];
    let of_payment = &["messages of payments"][..];
    let mut city = city().await;
    for (messages, expected) in [
        (
            "DRIVER_FOUND RIDE_EDITED RIDE_STARTED REFUNDED FARE_CORRECTED RECEIPT_ISSUED",
            &[][..],
        ),
        (
            "DRIVER_FOUND RIDE_EDITED RIDE_STARTED REFUNDED RECEIPT_ISSUED FARE_CORRECTED",
            &[],
        ),
        (
            "DRIVER_FOUND RIDE_STARTED REFUNDED RECEIPT_ISSUED RIDE_EDITED FARE_CORRECTED",
            &[],
        ),
        (
            "RIDE_EDITED DRIVER_FOUND RIDE_STARTED REFUNDED FARE_CORRECTED RECEIPT_ISSUED",
            of_trip,
        ),
        (
            "RIDE_STARTED DRIVER_FOUND RIDE_EDITED REFUNDED FARE_CORRECTED RECEIPT_ISSUED",
            of_trip,
        ),
        (
            "DRIVER_FOUND RIDE_STARTED REFUNDED FARE_CORRECTED RECEIPT_ISSUED",
            of_trip,
        ),
        (
            "DRIVER_FOUND RIDE_EDITED RIDE_STARTED FARE_CORRECTED REFUNDED RECEIPT_ISSUED",
            of_payment,
        ),
        (
            "DRIVER_FOUND RIDE_EDITED RIDE_STARTED REFUNDED RECEIPT_ISSUED",
            of_payment,
        ),
        (
            "DRIVER_FOUND RIDE_EDITED RIDE_STARTED REFUNDED FARE_CORRECTED RECEIPT_ISSUED FARE_CORRECTED",
            of_payment,
        ),
        (
            "DRIVER_FOUND RIDE_EDITED REFUNDED RIDE_STARTED FARE_CORRECTED RECEIPT_ISSUED",
            of_payment,
        ),
    ] {
        change(&mut city.databases.trip, "TRUNCATE outbox").await;
        change(&mut city.databases.payment, "TRUNCATE outbox").await;
        let notification = city.databases.notification.as_mut().unwrap();
        change(notification, "TRUNCATE inbox, logs, messages").await;
        corrected_ride(&mut city.databases, messages).await;
        let results = crate::messages::run(&mut city.databases).await.unwrap();
        let failed: Vec<_> = results.iter().filter(|one| one.violations > 0).collect();
        let names: Vec<_> = failed.iter().map(|one| one.name).collect();
        assert_eq!(names, expected, "{messages}: {failed:?}");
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
