//! An operator takes over a refund that somebody has made at the processor, or a payment that a
//! restore has lost, and thereby resolves its mismatch.

use hexcab_types::Money;

use super::{
    Mismatch, Reconciler, compare,
    finding::{Kind, Subject},
    mismatches::{ResolveError, ResolveRequest},
    recheck::read_with_retries,
};
use crate::{
    database::{RequestError, StoreError},
    intents::{
        domain::{
            ProcessorId,
            refund::{EarlierRefunds, RefundTerms},
            reported::{Failure, PaymentStatus, RefundStatus},
        },
        hooks::ForeignRefund,
    },
};

/// Why a refund was not taken over.
#[derive(Debug, thiserror::Error)]
pub enum AdoptError {
    #[error(
        "only a refund that is missing here can be taken over, and after a restore a trip's captured payment; correct this difference, and resolve the mismatch"
    )]
    NotARefund,
    /// The processor can still refuse the refund, or has refused it.
    #[error("the refund has not succeeded at the processor; try again when it has")]
    NotSucceeded,
    #[error("the processor does not answer: {0}")]
    Processor(Failure),
    /// Our records do not allow this refund.
    #[error(transparent)]
    Refused(#[from] RequestError),
    #[error(transparent)]
    Resolve(#[from] ResolveError),
}

impl From<StoreError> for AdoptError {
    fn from(error: StoreError) -> Self {
        Self::Refused(RequestError::Store(error))
    }
}

impl Reconciler {
    /// Records the refund of a mismatch as if it had been requested here, and resolves the
    /// mismatch. With `clawback` the driver bears their share. A repeated request gets the same
    /// answer.
    ///
    /// # Errors
    /// Returns why the refund cannot be taken over.
    pub async fn adopt(
        &self,
        request: &ResolveRequest,
        clawback: bool,
    ) -> Result<Mismatch, AdoptError> {
        let mismatch = self
            .mismatches
            .get(request.id)
            .await?
            .ok_or(ResolveError::NotFound)?;
        if let Some(payment) = mismatch.subject.payment()
            && let Some(missing) = self.lost_amount(&mismatch, &payment).await?
        {
            if mismatch.resolution.is_none() {
                self.store.set_adopted(&payment, missing).await?;
            }
            return Ok(self.mismatches.resolve(request).await?);
        }
        let (Kind::MissingHere, Subject::Refund { id, payment }) =
            (mismatch.kind, &mismatch.subject)
        else {
            return Err(AdoptError::NotARefund);
        };
        if mismatch.resolution.is_none() {
            let terms = RefundTerms {
                amount: None,
                clawback,
                earlier: EarlierRefunds::Added,
                reason: request.reason.clone(),
                operator: request.operator,
            };
            let foreign = self.foreign_refund(id, payment).await?;
            self.store.adopt_refund(&foreign, &terms).await?;
        }
        Ok(self.mismatches.resolve(request).await?)
    }

    /// What the processor has of a trip's captured payment beyond our records, after a restore.
    /// `None` for a refund of a capture that we know, because that becomes a refund of its trip.
    async fn lost_amount(
        &self,
        mismatch: &Mismatch,
        id: &ProcessorId,
    ) -> Result<Option<Money>, AdoptError> {
        if mismatch.intent.is_none()
            || mismatch.kind == Kind::MissingThere
            || self.store.recent_restores().await?.is_empty()
        {
            return Ok(None);
        }
        let theirs = read_with_retries(|| self.processor.get(id))
            .await
            .map_err(AdoptError::Processor)?;
        let PaymentStatus::Captured { amount_minor } = theirs.status else {
            return Ok(None);
        };
        let ours = match self
            .books
            .owners(std::slice::from_ref(&id.0))
            .await?
            .remove(&id.0)
        {
            Some(owner) => self.books.one(owner).await?,
            None => None,
        };
        let deducted_minor = match ours.and_then(|ours| compare::taken_here(&ours, &theirs)) {
            Some(_) if matches!(mismatch.subject, Subject::Refund { .. }) => return Ok(None),
            Some(taken_minor) => taken_minor,
            None => {
                let refunds = read_with_retries(|| self.processor.refunds_of(id)).await;
                compare::refunded(&theirs, &refunds.map_err(AdoptError::Processor)?)
            }
        };
        Ok(Some(Money::new(
            amount_minor - deducted_minor,
            theirs.amount.currency,
        )))
    }

    async fn foreign_refund(&self, id: &str, payment: &str) -> Result<ForeignRefund, AdoptError> {
        let payment = ProcessorId(payment.to_owned());
        let refund = read_with_retries(|| self.processor.refunds_of(&payment))
            .await
            .map_err(AdoptError::Processor)?
            .into_iter()
            .find(|refund| refund.id == id && refund.status == RefundStatus::Succeeded)
            .ok_or(AdoptError::NotSucceeded)?;
        Ok(ForeignRefund {
            id: ProcessorId(refund.id),
            payment,
            amount: refund.amount,
        })
    }
}
