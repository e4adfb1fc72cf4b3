//! Compares the messages about payments with the events of payments: each rider got them once and
//! in order, and none before the event of the trip that it follows.
//!
//! Events of trips and payments come from different topics, so their order is a rule of
//! notification. An event of a payment names the last event of the trip that payment had recorded
//! before it.

use std::collections::{BTreeMap, HashMap, HashSet};

use anyhow::Context as _;
use futures::TryStreamExt as _;
use hexcab_proto::payment::v1::{PaymentEvent, payment_event::Event};
use prost::Message as _;
use sqlx::PgConnection;
use uuid::Uuid;

use super::{ExpectedMessage, KINDS, Log, Message, catch_up, difference};
use crate::{CheckResult, Finding, across::KEPT_FROM};

/// The events of payments that a rider gets a message about, and its kind.
pub const NOTIFIED: [(&str, &str); 9] = [
    ("hexcab.payment.v1.HoldDeclined", "PAYMENT_REFUSED"),
    ("hexcab.payment.v1.CaptureFailed", "PAYMENT_REFUSED"),
    ("hexcab.payment.v1.RestDeclined", "PAYMENT_REFUSED"),
    ("hexcab.payment.v1.TipDeclined", "PAYMENT_REFUSED"),
    (
        "hexcab.payment.v1.ConfirmationRequired",
        "CONFIRMATION_REQUIRED",
    ),
    ("hexcab.payment.v1.Refunded", "REFUNDED"),
    ("hexcab.payment.v1.RefundReturned", "REFUND_RETURNED"),
    ("hexcab.payment.v1.ReceiptIssued", "RECEIPT_ISSUED"),
    ("hexcab.payment.v1.TripCorrected", "FARE_CORRECTED"),
];

/// The messages about the payments of trips that follow from the recorded events, in the order in
/// which these were published.
#[derive(Debug, Default)]
pub struct ExpectedPayments {
    by_trip: BTreeMap<(String, Uuid), Vec<ExpectedMessage>>,
    /// The events of trips that events of payments follow.
    trip_events: HashSet<Uuid>,
    has_deleted_events: bool,
}

/// How many messages about a trip its rider must have got: in total, and until an event that a
/// payment follows. Those that may be late do not count.
#[derive(Debug, Default)]
pub struct TripMessageCounts {
    total: HashMap<Uuid, usize>,
    until: HashMap<Uuid, usize>,
}

impl ExpectedPayments {
    /// Reads the events of payments that notification has recorded.
    pub async fn read(
        payment: &mut PgConnection,
        recorded: &HashSet<Uuid>,
    ) -> anyhow::Result<Self> {
        const EVENTS: &str =
            "SELECT event_id, kind, payload FROM outbox WHERE kind = ANY ($1) ORDER BY tx_id, seq";
        let kept_from: Uuid = sqlx::query_scalar(KEPT_FROM)
            .fetch_one(&mut *payment)
            .await
            .context("cannot read payment events")?;
        let mut expected = Self {
            has_deleted_events: !kept_from.is_nil(),
            ..Self::default()
        };
        let kinds = NOTIFIED.map(|(event, _)| event);
        let mut events = sqlx::query_as::<_, (Uuid, String, Vec<u8>)>(EVENTS)
            .bind(&kinds[..])
            .fetch(payment);
        while let Some((id, event, payload)) = events
            .try_next()
            .await
            .context("cannot read payment events")?
        {
            let message = NOTIFIED.iter().find(|(notified, _)| *notified == event);
            if recorded.contains(&id)
                && let Some((event_kind, kind)) = message
                && let Ok(event) = PaymentEvent::decode(payload.as_slice())
            {
                expected.add(event, kind, catch_up::may_be_late(event_kind));
            }
        }
        Ok(expected)
    }

    fn add(&mut self, event: PaymentEvent, kind: &str, may_be_late: bool) {
        let Some(trip) = event
            .trip
            .strip_prefix("trips/")
            .and_then(|trip| trip.parse().ok())
        else {
            return;
        };
        let trip_event: Option<Uuid> = event.trip_event.parse().ok();
        self.trip_events.extend(trip_event);
        let kind = kind.to_owned();
        let is_optional = is_below_minimum_charge(&event);
        let messages = self.by_trip.entry((event.rider, trip)).or_default();
        messages.push(ExpectedMessage {
            message: Message { trip, kind },
            may_be_late,
            is_optional,
            trip_event,
        });
    }

    /// Counts the messages that the rider of a trip gets from this event. Events of a trip come in
    /// their order.
    pub fn count(&self, event: Uuid, trip: Uuid, messages: usize, counts: &mut TripMessageCounts) {
        let total = counts.total.entry(trip).or_default();
        *total += messages;
        if self.trip_events.contains(&event) {
            counts.until.insert(event, *total);
        }
    }

    pub fn compare(
        mut self,
        logs: &HashMap<String, Log>,
        counts: &TripMessageCounts,
    ) -> CheckResult {
        let checked = self.by_trip.values().map(Vec::len).sum();
        let mut findings = Vec::new();
        for ((rider, trip), expected) in &mut self.by_trip {
            let empty = Log::default();
            let log = logs.get(rider).unwrap_or(&empty);
            let is_about_trip = |(_, message): &&(i64, Message)| message.trip == *trip;
            let (of_trip, of_payment): (Vec<_>, Vec<_>) = log
                .messages
                .iter()
                .filter(is_about_trip)
                .filter(|(seq, message)| {
                    is_checked(&message.kind) && !log.may_be_late.contains(seq)
                })
                .cloned()
                .partition(|(_, message)| KINDS.contains(&&*message.kind));
            drop_unsent_optional(expected, &of_payment);
            catch_up::move_late_messages(expected, &of_payment);
            let detail = difference(expected, &of_payment, log.deleted, self.has_deleted_events)
                .or_else(|| {
                    expected.iter().rev().zip(of_payment.iter().rev()).find_map(
                        |(expected, found)| {
                            let until = counts.until.get(&expected.trip_event?)?;
                            let later = counts.total.get(trip)?.checked_sub(*until)?;
                            overtaking(found, &of_trip, later)
                        },
                    )
                });
            findings.extend(detail.map(|detail| Finding {
                id: rider.clone(),
                detail,
            }));
        }
        let rule = "every rider got the messages about their payments, each once, in order, and after the messages about the trip that they follow";
        CheckResult::new("messages of payments", rule, checked, findings)
    }
}

/// Whether the amount was too small for any card.
fn is_below_minimum_charge(event: &PaymentEvent) -> bool {
    let code = match &event.event {
        Some(Event::CaptureFailed(failed)) => &failed.code,
        Some(Event::RestDeclined(declined)) => &declined.code,
        _ => return false,
    };
    code == "amount_too_small"
}

/// Drops optional messages as long as fewer of their kind were found than are expected.
fn drop_unsent_optional(expected: &mut Vec<ExpectedMessage>, found: &[(i64, Message)]) {
    while let Some(unsent) = expected.iter().position(|one| {
        let wanted = expected.iter().filter(|it| it.message == one.message);
        let sent = found.iter().filter(|(_, it)| *it == one.message);
        one.is_optional && sent.count() < wanted.count()
    }) {
        expected.remove(unsent);
    }
}

fn is_checked(kind: &str) -> bool {
    KINDS.contains(&kind) || NOTIFIED.iter().any(|(_, message)| *message == kind)
}

/// Describes a message about a payment that more than `later` messages about the trip follow.
fn overtaking(
    (seq, message): &(i64, Message),
    of_trip: &[(i64, Message)],
    later: usize,
) -> Option<String> {
    let following: Vec<_> = of_trip.iter().filter(|(other, _)| other > seq).collect();
    let overtaken = following.len().checked_sub(later + 1)?;
    let (overtaken, kind) = following.get(overtaken).map(|(seq, of)| (seq, &of.kind))?;
    Some(format!(
        "message {seq}, {} of trip {}, must follow message {overtaken}, {kind}",
        message.kind, message.trip
    ))
}

#[cfg(test)]
mod tests {
    use hexcab_proto::payment::v1::RestDeclined;

    use super::*;

    #[test]
    fn the_refusal_of_an_amount_below_the_minimum_charge_may_be_missing() {
        let trip = Uuid::from_u128(1);
        for (code, messages, violations) in [
            ("amount_too_small", "RECEIPT_ISSUED", 0),
            ("amount_too_small", "PAYMENT_REFUSED RECEIPT_ISSUED", 0),
            ("amount_too_small", "RECEIPT_ISSUED PAYMENT_REFUSED", 1),
            ("amount_too_small", "PAYMENT_REFUSED", 1),
            ("insufficient_funds", "RECEIPT_ISSUED", 1),
        ] {
            let event = |event| PaymentEvent {
                trip: format!("trips/{trip}"),
                event,
                ..PaymentEvent::default()
            };
            let declined = Event::RestDeclined(RestDeclined {
                code: code.to_owned(),
                owed: None,
            });
            let mut expected = ExpectedPayments::default();
            expected.add(event(Some(declined)), "PAYMENT_REFUSED", false);
            expected.add(event(None), "RECEIPT_ISSUED", false);
            let kinds = messages.split(' ').map(str::to_owned);
            let found = kinds.map(|kind| Message { trip, kind });
            let log = Log {
                messages: (1..).zip(found).collect(),
                ..Log::default()
            };

            let logs = HashMap::from([(String::new(), log)]);
            let result = expected.compare(&logs, &TripMessageCounts::default());
            assert_eq!(result.violations, violations, "{code}: {messages}");
        }
    }
}
