//! Disputes (chargebacks): a rider's bank takes a payment back and later decides who keeps the
//! money.
//!
//! Invariant: a dispute is opened once and never open again after the bank has decided. Each
//! decision moves money once, however often it is reported.
//!
//! The bank can change its decision, for example because the rider withdraws the dispute.
//!
//! The caller must read the dispute from the processor; the content of a webhook is not trusted.

use hexcab_types::{Money, Timestamp};

use super::ProcessorId;

/// A payment that the rider's bank took back.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Dispute {
    /// The dispute's id at the processor.
    pub id: String,
    pub payment: ProcessorId,
    /// More than zero.
    pub amount: Money,
    /// The processor's reason code, such as `fraudulent`.
    pub reason: String,
    pub state: DisputeState,
    /// City time.
    pub opened_at: Timestamp,
    /// The time of the newest decision, by the city's clock; `None` while the dispute is open.
    pub closed_at: Option<Timestamp>,
    /// How often the bank has changed its decision.
    pub reversals: i16,
    /// Until when an operator can answer with evidence, in real time; `None` if no answer is
    /// expected.
    pub respond_by: Option<Timestamp>,
}

hexcab_types::text_enum! {
    pub enum DisputeState {
        /// The bank has taken the money back and not decided yet.
        Open = "OPEN",
        /// The platform received the money again.
        Won = "WON",
        /// The rider keeps the money.
        Lost = "LOST",
    }
}

/// A transition of a dispute. Each one moves money in the ledger.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DisputeStep {
    /// The bank takes the money back.
    Open,
    Win,
    /// The rider keeps the money.
    Lose,
}

impl Dispute {
    /// Whether the bank has not decided yet.
    pub const fn is_open(&self) -> bool {
        matches!(self.state, DisputeState::Open)
    }

    /// Whether the rider's bank has the money, temporarily or permanently.
    pub const fn counts(&self) -> bool {
        match self.state {
            DisputeState::Open | DisputeState::Lost => true,
            DisputeState::Won => false,
        }
    }
}

/// Returns the transitions from the `known` state to the state that the processor reports.
pub(crate) fn steps(known: Option<DisputeState>, reported: DisputeState) -> Vec<DisputeStep> {
    use DisputeState as S;
    match (known, reported) {
        (None, S::Open) => vec![DisputeStep::Open],
        (None, S::Won) => vec![DisputeStep::Open, DisputeStep::Win],
        (None, S::Lost) => vec![DisputeStep::Open, DisputeStep::Lose],
        (Some(S::Open | S::Lost), S::Won) => vec![DisputeStep::Win],
        (Some(S::Open | S::Won), S::Lost) => vec![DisputeStep::Lose],
        // The report arrived twice, or is older than the known state.
        (Some(S::Open | S::Won | S::Lost), S::Open)
        | (Some(S::Won), S::Won)
        | (Some(S::Lost), S::Lost) => Vec::new(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_decision_about_a_dispute_counts_once_whatever_the_order_of_reports() {
        use DisputeState as S;
        use DisputeStep as M;
        #[rustfmt::skip]
        let table = [
            (None,          S::Open, vec![M::Open]),
            (None,          S::Won,  vec![M::Open, M::Win]),
            (None,          S::Lost, vec![M::Open, M::Lose]),
            (Some(S::Open), S::Open, vec![]),
            (Some(S::Open), S::Won,  vec![M::Win]),
            (Some(S::Open), S::Lost, vec![M::Lose]),
            (Some(S::Won),  S::Open, vec![]),
            (Some(S::Won),  S::Won,  vec![]),
            (Some(S::Won),  S::Lost, vec![M::Lose]),
            (Some(S::Lost), S::Open, vec![]),
            (Some(S::Lost), S::Won,  vec![M::Win]),
            (Some(S::Lost), S::Lost, vec![]),
        ];
        for (known, reported, expected) in table {
            assert_eq!(steps(known, reported), expected, "{known:?} × {reported:?}");
        }
    }
}
