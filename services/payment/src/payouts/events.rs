//! Creates the messages about a payout batch, which is their key.

use hexcab_bus::Outgoing;
use hexcab_proto::{
    convert,
    payment::v1::{self as proto, payment_event::Event as Body},
};
use hexcab_types::{Money, Timestamp};

use super::domain::payout::Batch;
use crate::wire::envelope::outgoing;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PayoutEvent {
    Created {
        total: Money,
        lines: usize,
    },
    /// An operator confirmed what the bank paid.
    Confirmed {
        paid: Money,
        paid_lines: usize,
        /// The sum of the lines that the bank did not pay.
        failed: Money,
        /// The number of lines that the bank did not pay.
        failed_lines: usize,
    },
}

pub fn of_payout(batch: &Batch, event: &PayoutEvent, now: Timestamp) -> Outgoing {
    let count = |lines: usize| i32::try_from(lines).unwrap_or(i32::MAX);
    let (name, version, body) = match *event {
        PayoutEvent::Created { total, lines } => {
            let created = proto::PayoutBatchCreated {
                total: Some(total.into()),
                lines: count(lines),
            };
            ("PayoutBatchCreated", 1, Body::PayoutBatchCreated(created))
        }
        PayoutEvent::Confirmed {
            paid,
            paid_lines,
            failed,
            failed_lines,
        } => {
            let confirmed = proto::PayoutBatchConfirmed {
                paid: Some(paid.into()),
                paid_lines: count(paid_lines),
                failed: Some(failed.into()),
                failed_lines: count(failed_lines),
            };
            let body = Body::PayoutBatchConfirmed(confirmed);
            ("PayoutBatchConfirmed", 2, body)
        }
    };
    let message = proto::PaymentEvent {
        version,
        occur_time: Some(convert::to_timestamp(now)),
        payout: batch.id.name(),
        event: Some(body),
        ..proto::PaymentEvent::default()
    };
    outgoing(&message, name, batch.id.to_string(), batch.id.name(), now)
}
