//! The payments with which riders paid debts or customers paid invoices by card, and how much of
//! them can be refunded.
//!
//! One payment can cover the debts of several trips. The platform therefore bears all of a refund,
//! and the payer does not owe the amount again. The same holds for a rider's lost chargeback. That
//! of a customer reopens their invoice.

use hexcab_stripe::card;
use hexcab_types::{
    DebtPaymentId, Money, RiderId, Timestamp,
    id::{CustomerId, InvoiceId},
};

use crate::intents::domain::{
    ProcessorId, Refund,
    dispute::Dispute,
    refund::{EarlierRefunds, RefundRefusal},
};

/// Who uses a page of the processor.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Payer {
    Rider(RiderId),
    Customer {
        customer: CustomerId,
        /// The invoice that they pay.
        invoice: InvoiceId,
    },
}

impl Payer {
    pub const fn rider(self) -> Option<RiderId> {
        match self {
            Self::Rider(rider) => Some(rider),
            Self::Customer { .. } => None,
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DebtPayment {
    pub id: DebtPaymentId,
    pub payer: Payer,
    /// More than zero.
    pub amount: Money,
    pub processor_id: ProcessorId,
    /// Real time.
    pub paid_at: Timestamp,
    /// All refunds, including refused ones, oldest first.
    pub refunds: Vec<Refund>,
    /// All disputes, including closed ones, oldest first.
    pub disputes: Vec<Dispute>,
}

impl DebtPayment {
    /// Returns the amount to refund. Without a requested amount, it is everything that is left. Of
    /// `earlier`, only the sum that the operator has seen counts.
    ///
    /// # Errors
    /// Returns why the refund is not possible.
    pub fn refundable(
        &self,
        requested: Option<Money>,
        earlier: EarlierRefunds,
    ) -> Result<Money, RefundRefusal> {
        let refunds = self.refunds.iter().filter(|refund| refund.answer.counts());
        let refunded = Money {
            minor: refunds.map(|refund| refund.amount.minor).sum(),
            ..self.amount
        };
        if matches!(earlier, EarlierRefunds::Seen(seen) if seen != refunded) {
            return Err(RefundRefusal::RefundedMeanwhile);
        }
        if self.disputes.iter().any(Dispute::is_open) {
            return Err(RefundRefusal::Disputed);
        }
        let disputed: i64 = self
            .disputes
            .iter()
            .filter(|dispute| dispute.counts())
            .map(|dispute| dispute.amount.minor)
            .sum();
        let left = self.amount.minor.saturating_sub(refunded.minor + disputed);
        if left <= 0 {
            return Err(RefundRefusal::MoreThanTaken);
        }
        match requested {
            None => Ok(Money {
                minor: left,
                ..self.amount
            }),
            Some(amount)
                if amount.currency != self.amount.currency
                    || amount.minor <= 0
                    || !card::is_payable(amount) =>
            {
                Err(RefundRefusal::Amount)
            }
            Some(amount) if amount.minor > left => Err(RefundRefusal::MoreThanTaken),
            Some(amount) => Ok(amount),
        }
    }
}

#[cfg(test)]
mod tests {
    use hexcab_types::Currency;
    use uuid::Uuid;

    use super::*;
    use crate::intents::domain::{
        AnswerState, FinalAnswer,
        dispute::DisputeState,
        samples::{refund, usd},
    };

    fn paid(returned: &[(i64, AnswerState)], disputed: Option<DisputeState>) -> DebtPayment {
        let at = Timestamp::UNIX_EPOCH;
        let refunds = returned.iter().map(|(minor, answer)| Refund {
            amount: usd(*minor),
            answer: answer.clone(),
            ..refund(1)
        });
        let dispute = |state| Dispute {
            id: "dp_1".into(),
            payment: ProcessorId("pi_1".into()),
            amount: usd(500),
            reason: "general".into(),
            state,
            opened_at: at,
            reversals: 0,
            respond_by: None,
            closed_at: None,
        };
        DebtPayment {
            id: Uuid::from_u128(1).into(),
            payer: Payer::Rider(Uuid::from_u128(2).into()),
            amount: usd(500),
            processor_id: ProcessorId("pi_1".into()),
            paid_at: at,
            refunds: refunds.collect(),
            disputes: disputed.map(dispute).into_iter().collect(),
        }
    }

    #[test]
    fn a_refund_that_the_operator_does_not_know_refuses_another_one() {
        let payment = paid(&[(200, AnswerState::Awaited)], None);
        let refund = |seen| payment.refundable(Some(usd(200)), EarlierRefunds::Seen(usd(seen)));
        assert_eq!(refund(0), Err(RefundRefusal::RefundedMeanwhile));
        assert_eq!(refund(200), Ok(usd(200)));
    }

    #[test]
    fn at_most_the_rest_of_a_debt_payment_is_refunded() {
        use RefundRefusal as R;
        let refused = || {
            let code = "x".into();
            AnswerState::Final(FinalAnswer::Refused { code })
        };
        let euro = Money::new(100, Currency::Eur);
        #[rustfmt::skip]
        let table = [
            (paid(&[], None),                                  None,            Ok(usd(500))),
            (paid(&[], None),                                  Some(usd(200)),  Ok(usd(200))),
            (paid(&[], None),                                  Some(usd(501)),  Err(R::MoreThanTaken)),
            (paid(&[], None),                                  Some(usd(0)),    Err(R::Amount)),
            (paid(&[], None),                                  Some(euro),      Err(R::Amount)),
            (paid(&[(200, AnswerState::Unknown)], None),       None,            Ok(usd(300))),
            (paid(&[(200, AnswerState::Unknown)], None),       Some(usd(301)),  Err(R::MoreThanTaken)),
            (paid(&[(200, refused())], None),                  None,            Ok(usd(500))),
            (paid(&[(500, AnswerState::Awaited)], None),       None,            Err(R::MoreThanTaken)),
            (paid(&[], Some(DisputeState::Open)),              None,            Err(R::Disputed)),
            (paid(&[], Some(DisputeState::Lost)),              None,            Err(R::MoreThanTaken)),
            (paid(&[], Some(DisputeState::Won)),               None,            Ok(usd(500))),
        ];
        for (payment, requested, expected) in table {
            assert_eq!(
                payment.refundable(requested, EarlierRefunds::Added),
                expected,
                "{payment:?} {requested:?}"
            );
        }
    }
}
