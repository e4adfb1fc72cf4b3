//! Creates the message about an issued receipt. Its key is the trip.

use hexcab_bus::Outgoing;
use hexcab_proto::{
    convert,
    payment::v1::{self as proto, payment_event::Event as Body},
};
use hexcab_types::Timestamp;

use super::domain::NewReceipt;
use crate::{
    intents::domain::Intent,
    wire::{
        envelope::{event_id, outgoing},
        fields::some,
    },
};

pub fn page_path(key: &str) -> String {
    format!("/receipts/{key}")
}

/// Creates the message for a receipt, credit note or debit note of this intent that got its number.
pub fn of_receipt(new: &NewReceipt, number: &str, payer: &Intent, now: Timestamp) -> Outgoing {
    let document = &new.document;
    let kind = match document.receipt_number {
        None => proto::ReceiptKind::Receipt,
        Some(_) if document.total.minor > 0 => proto::ReceiptKind::DebitNote,
        Some(_) => proto::ReceiptKind::CreditNote,
    };
    let issued = proto::ReceiptIssued {
        receipt: new.id.name(),
        kind: kind.into(),
        number: number.to_owned(),
        total: some(document.total),
        page_path: page_path(&new.page_key),
        city: document.city.to_string(),
        company: document.company.name.clone(),
        receipt_number: document.receipt_number.clone().unwrap_or_default(),
    };
    let message = proto::PaymentEvent {
        intent: payer.id.name(),
        trip: payer.trip.name(),
        rider: payer.rider.name(),
        version: 1,
        occur_time: Some(convert::to_timestamp(now)),
        payout: String::new(),
        trip_event: event_id(payer.trip_event),
        event: Some(Body::ReceiptIssued(issued)),
    };
    let key = payer.trip.to_string();
    let subject = new.id.name();
    outgoing(&message, "ReceiptIssued", key, subject, now)
}
