//! The objects in the processor's lists, and whether each of them agrees with our records. If not,
//! its payment or dispute is compared again ([`super::recheck`]).

use super::{
    RunCounts,
    compare::{self, OurRecords},
};
use crate::{
    intents::domain::{ProcessorId, Purpose},
    processor::{Dispute, Payment, Refund, RefundStatus},
};

pub(super) trait ListedObject {
    fn id(&self) -> &str;
    /// The payment that it is or belongs to; `None` for payments that were not made with a
    /// PaymentIntent.
    fn payment(&self) -> Option<&ProcessorId>;
    /// What the payment is for according to its metadata.
    fn label(&self) -> Option<Purpose>;
    /// The payment or dispute that must be compared again if the object does not agree with our
    /// records.
    fn compared(&self) -> Option<&str>;
    fn agrees(&self, ours: Option<&OurRecords>) -> bool;
    fn count(tally: &mut RunCounts) -> &mut i32;
}

impl ListedObject for Payment {
    fn id(&self) -> &str {
        &self.id.0
    }

    fn payment(&self) -> Option<&ProcessorId> {
        Some(&self.id)
    }

    fn label(&self) -> Option<Purpose> {
        self.label.as_ref().map(|label| label.purpose)
    }

    fn compared(&self) -> Option<&str> {
        Some(&self.id.0)
    }

    fn agrees(&self, ours: Option<&OurRecords>) -> bool {
        ours.is_some_and(|ours| ours.busy) || compare::payment(ours, self).is_none()
    }

    fn count(tally: &mut RunCounts) -> &mut i32 {
        &mut tally.payments
    }
}

impl ListedObject for Refund {
    fn id(&self) -> &str {
        &self.id
    }

    fn payment(&self) -> Option<&ProcessorId> {
        self.payment.as_ref()
    }

    fn label(&self) -> Option<Purpose> {
        None
    }

    fn compared(&self) -> Option<&str> {
        self.payment.as_ref().map(|payment| payment.0.as_str())
    }

    fn agrees(&self, ours: Option<&OurRecords>) -> bool {
        let Some(ours) = ours else {
            // The payment does not belong to this service, unless the service created the refund.
            return self.label.is_none();
        };
        let known = ours
            .refunds
            .iter()
            .find(|own| own.id.as_ref() == Some(&self.id));
        ours.busy
            || known.is_some_and(|own| {
                let has_failed = matches!(self.status, RefundStatus::Failed { .. });
                own.done == Some(!has_failed) && own.amount == self.amount.minor
            })
    }

    fn count(tally: &mut RunCounts) -> &mut i32 {
        &mut tally.refunds
    }
}

impl ListedObject for Dispute {
    fn id(&self) -> &str {
        &self.id
    }

    fn payment(&self) -> Option<&ProcessorId> {
        self.payment.as_ref()
    }

    fn label(&self) -> Option<Purpose> {
        None
    }

    fn compared(&self) -> Option<&str> {
        Some(&self.id)
    }

    fn agrees(&self, ours: Option<&OurRecords>) -> bool {
        compare::dispute(ours, &self.id, Some(self)).is_none()
    }

    fn count(tally: &mut RunCounts) -> &mut i32 {
        &mut tally.disputes
    }
}
