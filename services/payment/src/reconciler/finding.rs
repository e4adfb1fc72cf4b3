//! Describes a difference between two sides of the records.

use hexcab_types::{DebtPaymentId, IntentId};

use crate::intents::domain::ProcessorId;

hexcab_types::text_enum! {
    #[derive(PartialOrd, Ord, Hash)]
    pub enum Kind {
        /// Our records contain a payment, refund or dispute that the processor does not have.
        MissingThere = "MISSING_THERE",
        /// The processor holds, took or refunded money that our records do not contain.
        MissingHere = "MISSING_HERE",
        AmountDiffers = "AMOUNT_DIFFERS",
        StateDiffers = "STATE_DIFFERS",
        /// The ledger does not agree with the intent.
        LedgerDiffers = "LEDGER_DIFFERS",
        /// A step was started long ago, and its result is still unknown.
        StuckUnknown = "STUCK_UNKNOWN",
        /// A hold is old, and no step captures or releases it.
        StuckHold = "STUCK_HOLD",
        /// The rider's bank returned a refund, and nobody has refunded the amount again.
        RefundReturned = "REFUND_RETURNED",
        /// A rider's bank has taken a payment back, and the processor expects our evidence.
        ChargebackUnanswered = "CHARGEBACK_UNANSWERED",
    }
}

/// A difference that a comparison found. Findings with the same kind and subject are the same
/// mismatch.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Finding {
    pub kind: Kind,
    /// The payment, refund, dispute or intent that differs.
    pub subject: Subject,
    /// The intent that it belongs to, if it is known.
    pub intent: Option<IntentId>,
    pub ours: String,
    /// The record of the processor or the ledger, in words.
    pub theirs: String,
}

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Subject {
    Payment(String),
    Refund {
        /// The refund's id at the processor.
        id: String,
        /// The payment's id at the processor.
        payment: String,
    },
    Dispute(String),
    /// An intent, if its rows, steps and ledger transfers do not agree.
    Intent(IntentId),
    /// A payment of a debt, if its rows, refunds and ledger transfers do not agree.
    DebtPayment(DebtPaymentId),
}

impl Subject {
    /// The payment that must be compared again; `None` for disputes and our own records.
    pub fn payment(&self) -> Option<ProcessorId> {
        match self {
            Self::Payment(id) | Self::Refund { payment: id, .. } => Some(ProcessorId(id.clone())),
            Self::Dispute(_) | Self::Intent(_) | Self::DebtPayment(_) => None,
        }
    }

    /// The value in database columns and API responses.
    pub fn name(&self) -> String {
        match self {
            Self::Payment(id) => format!("payment:{id}"),
            Self::Refund { id, .. } => format!("refund:{id}"),
            Self::Dispute(id) => format!("dispute:{id}"),
            Self::Intent(id) => format!("intent:{id}"),
            Self::DebtPayment(id) => format!("debt:{id}"),
        }
    }

    pub fn parse(name: &str, payment: Option<&str>) -> Option<Self> {
        let (area, id) = name.split_once(':')?;
        match area {
            "payment" => Some(Self::Payment(id.to_owned())),
            "refund" => Some(Self::Refund {
                id: id.to_owned(),
                payment: payment?.to_owned(),
            }),
            "dispute" => Some(Self::Dispute(id.to_owned())),
            "intent" => Some(Self::Intent(id.parse().ok()?)),
            "debt" => Some(Self::DebtPayment(id.parse().ok()?)),
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use uuid::Uuid;

    use super::*;

    #[test]
    fn kinds_and_subjects_are_parsed_from_their_own_names() {
        for kind in Kind::ALL {
            assert_eq!(Kind::parse(kind.as_str()), Some(kind));
        }
        assert_eq!(Kind::parse("ODD"), None);
        for subject in [
            Subject::Payment("pi_1".into()),
            Subject::Refund {
                id: "re_1".into(),
                payment: "pi_1".into(),
            },
            Subject::Dispute("dp_1".into()),
            Subject::Intent(Uuid::from_u128(7).into()),
            Subject::DebtPayment(Uuid::from_u128(8).into()),
        ] {
            let payment = subject.payment().map(|id| id.0);
            assert_eq!(
                Subject::parse(&subject.name(), payment.as_deref()),
                Some(subject)
            );
        }
        assert_eq!(Subject::parse("refund:re_1", None), None);
    }
}
