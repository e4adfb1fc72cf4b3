//! Wraps the service's events for the outbox.

use hexcab_bus::{Outgoing, topic};
use hexcab_proto::payment::v1 as proto;
use hexcab_types::{EventId, Timestamp};
use prost::Message as _;

pub fn event_id(event: Option<EventId>) -> String {
    event.map(|event| event.to_string()).unwrap_or_default()
}

pub fn outgoing(
    message: &proto::PaymentEvent,
    name: &str,
    key: String,
    subject: String,
    now: Timestamp,
) -> Outgoing {
    Outgoing {
        topic: topic::PAYMENT,
        key,
        kind: format!("hexcab.payment.v1.{name}"),
        source: "payment",
        subject,
        time: now,
        payload: message.encode_to_vec(),
        traceparent: hexcab_telemetry::current_traceparent(),
    }
}
