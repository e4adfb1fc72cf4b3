//! The events about a mismatch: it was found, or it was resolved.

use hexcab_bus::{Outgoing, outbox, topic};
use hexcab_proto::{
    convert,
    payment::v1::{self as proto, payment_event},
};
use hexcab_types::{IntentId, RiderId, Timestamp, TripId};
use prost::Message as _;
use sqlx::PgConnection;
use uuid::Uuid;

use super::{Mismatch, name};
use crate::database::StoreError;

/// Writes an event about the mismatch to the outbox. Its key is the trip, if the trip is known.
/// `now` is city time.
pub(super) async fn publish(
    conn: &mut PgConnection,
    mismatch: Mismatch,
    now: Timestamp,
) -> Result<(), StoreError> {
    let trip: Option<(Uuid, Uuid)> = match mismatch.intent {
        Some(intent) => {
            sqlx::query_as("SELECT trip, rider FROM intents WHERE id = $1")
                .bind(intent.uuid())
                .fetch_optional(&mut *conn)
                .await?
        }
        None => None,
    };
    let resolved = mismatch.resolution.is_some();
    let key = trip.map_or(mismatch.id, |(trip, _)| trip).to_string();
    let subject = name(mismatch.id);
    let names = trip.map(|(trip, rider)| (TripId::from(trip).name(), RiderId::from(rider).name()));
    let (trip, rider) = names.unwrap_or_default();
    let intent = mismatch.intent.map(IntentId::name).unwrap_or_default();
    let shown = Some(proto::Mismatch::from(mismatch));
    let (kind, event) = if resolved {
        let resolved = proto::MismatchResolved { mismatch: shown };
        (
            "MismatchResolved",
            payment_event::Event::MismatchResolved(resolved),
        )
    } else {
        let found = proto::MismatchFound { mismatch: shown };
        ("MismatchFound", payment_event::Event::MismatchFound(found))
    };
    let message = proto::PaymentEvent {
        intent,
        trip,
        rider,
        version: if resolved { 2 } else { 1 },
        occur_time: Some(convert::to_timestamp(now)),
        event: Some(event),
        ..proto::PaymentEvent::default()
    };
    let outgoing = Outgoing {
        topic: topic::PAYMENT,
        key,
        kind: format!("hexcab.payment.v1.{kind}"),
        source: "payment",
        subject,
        time: now,
        payload: message.encode_to_vec(),
        traceparent: hexcab_telemetry::current_traceparent(),
    };
    outbox::append(conn, &outgoing).await?;
    Ok(())
}
