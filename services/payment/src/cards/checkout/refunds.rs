//! Refunds of the payments with which riders paid debts. An operator requests a refund in the
//! database, and this task requests it from the processor.
//!
//! Refunds are rare, so there are no leases: several replicas may carry out the same refund. The
//! idempotency key and the row's final state allow it one effect. The processor forgets keys after
//! some days, so it is first asked for the refund.

use std::time::Duration;

use hexcab_types::{DebtPaymentId, RequestKey};
use tokio_util::sync::CancellationToken;

use super::Checkout;
use crate::{
    cards::domain::debt_payment::DebtPayment,
    database::{RequestError, StoreError},
    intents::domain::{
        FinalAnswer, Purpose, Refund,
        decide::Command,
        plan::{ProcessorCall, ProcessorResult},
        refund::RefundTerms,
    },
    processor::{Failure, Processor as _, RefundRequest},
};

/// How often refunds without an answer are tried again.
const RETRY_INTERVAL: Duration = Duration::from_secs(30);

impl Checkout {
    /// Starts a refund of a debt payment.
    ///
    /// # Errors
    /// See [`CardStore::refund_debt_payment`](crate::cards::store::CardStore::refund_debt_payment).
    pub async fn refund_debt_payment(
        &self,
        key: &RequestKey,
        id: DebtPaymentId,
        terms: &RefundTerms,
    ) -> Result<Refund, RequestError> {
        let refund = self.store.refund_debt_payment(key, id, terms).await?;
        self.refund_requested.notify_one();
        Ok(refund)
    }

    /// Carries out refunds until `shutdown` is cancelled.
    pub async fn refund_debt_payments(self, shutdown: CancellationToken) -> anyhow::Result<()> {
        while !shutdown.is_cancelled() {
            if let Err(error) = self.carry_out_refunds().await {
                tracing::warn!(%error, "cannot carry out the refunds of debts; retrying");
            }
            tokio::select! {
                () = shutdown.cancelled() => {}
                () = self.refund_requested.notified() => {}
                () = tokio::time::sleep(RETRY_INTERVAL) => {}
            }
        }
        Ok(())
    }

    /// Requests each refund once that the processor has not answered yet.
    pub async fn carry_out_refunds(&self) -> Result<(), StoreError> {
        for payment in self.store.debt_payments_to_refund().await? {
            let outstanding = payment
                .refunds
                .iter()
                .filter(|refund| refund.answer.is_outstanding());
            for refund in outstanding {
                let answer = self.request_refund(&payment, refund).await;
                self.store
                    .answer_debt_refund(payment.id, refund.id, answer.as_ref())
                    .await?;
            }
        }
        Ok(())
    }

    /// Returns the final answer, or `None` if there is none yet.
    async fn request_refund(&self, payment: &DebtPayment, refund: &Refund) -> Option<FinalAnswer> {
        let key = refund.key(Purpose::Debt(payment.id));
        let request = RefundRequest {
            payment: payment.processor_id.clone(),
            purpose: Purpose::Debt(payment.id),
            amount: refund.amount,
        };
        // These refunds have no lease. A lookup and the idempotency key prevent that one is made
        // twice.
        let known = self
            .processor
            .find_refund(&payment.processor_id, &key)
            .await;
        let answer = match known {
            Ok(Some(refund)) => Ok(refund),
            Ok(None) | Err(Failure::Missing(_)) => self.processor.refund(&key, &request).await,
            Err(failure) => Err(failure),
        };
        let call = ProcessorCall::Refund {
            refund: refund.clone(),
            payment: payment.processor_id.clone(),
        };
        match call.of_refund(answer) {
            ProcessorResult::Known(Command::AnswerRefund(_, answer)) => Some(answer),
            result @ (ProcessorResult::Known(_)
            | ProcessorResult::NotYet
            | ProcessorResult::Lost(_)
            | ProcessorResult::Unconfirmed { .. }
            | ProcessorResult::Pending(_)
            | ProcessorResult::Rejected(_)
            | ProcessorResult::Wrong(_)) => {
                tracing::warn!(refund.id = %refund.id, ?result, "the refund of a debt is not complete; asking again later");
                None
            }
        }
    }
}
