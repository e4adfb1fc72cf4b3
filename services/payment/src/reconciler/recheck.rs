//! Compares a single payment or dispute again. Only this comparison opens or closes mismatches of
//! payments and disputes.
//!
//! Invariant: it has no result if a step is unfinished, or if our records changed while the
//! processor was read.

use std::{future::Future, time::Duration};

use super::{
    ReconcileError, Reconciler, RunCounts,
    compare::{self, OurRecords},
    finding::{Finding, Subject},
    mismatches::FindingStatus,
};
use crate::{
    intents::domain::{ProcessorId, Purpose},
    processor::{Failure, Payment, Refund, RefundStatus},
};

const ATTEMPTS_MAX: u32 = 4;
/// The delay after the first attempt; it grows with each one.
const RETRY_DELAY: Duration = Duration::from_millis(200);

/// The result of comparing a payment again.
enum Recheck {
    /// The comparison is valid. The list contains the differences and may be empty.
    Compared(Vec<Finding>),
    /// The payment is changing, so the comparison is not valid.
    InProgress,
}

/// Reads from the processor, with a few attempts if there is no clear response. Reading changes
/// nothing, so repeating it is safe.
pub(super) async fn read_with_retries<T, F, Fut>(read: F) -> Result<T, Failure>
where
    F: Fn() -> Fut,
    Fut: Future<Output = Result<T, Failure>>,
{
    let mut attempts = 1;
    loop {
        match read().await {
            Err(Failure::Unanswered(why)) if attempts < ATTEMPTS_MAX => {
                tracing::debug!(why, attempts, "reading from the processor again");
                tokio::time::sleep(RETRY_DELAY * attempts).await;
                attempts += 1;
            }
            answer => return answer,
        }
    }
}

impl Reconciler {
    /// Compares a payment and its refunds, and opens or closes mismatches. `purpose` is what the
    /// payment seems to belong to, if there is something.
    pub(super) async fn recheck_payment(
        &self,
        id: &str,
        purpose: Option<Purpose>,
        tally: &mut RunCounts,
    ) -> Result<(), ReconcileError> {
        // They are read before the comparison, so that a mismatch that opens in the meantime is not
        // closed by an older result.
        let open = self.mismatches.open(Some(id)).await?;
        let Recheck::Compared(found) = self.compare(id, purpose).await? else {
            return Ok(());
        };
        for finding in &found {
            self.record(finding, tally).await?;
        }
        for mismatch in open {
            let is_same = |finding: &Finding| {
                finding.kind == mismatch.kind && finding.subject == mismatch.subject
            };
            if !found.iter().any(is_same) && self.mismatches.close(mismatch.id).await? {
                tally.resolved += 1;
            }
        }
        Ok(())
    }

    async fn compare(&self, id: &str, purpose: Option<Purpose>) -> Result<Recheck, ReconcileError> {
        let payment = &ProcessorId(id.to_owned());
        let owner = self.books.owners(&[id.to_owned()]).await?.remove(id);
        let purpose = match owner.or(purpose) {
            Some(purpose) => Some(purpose),
            None => self.label_of(payment).await?,
        };
        let before = self.our_records(purpose).await?;
        if before.as_ref().is_some_and(|ours| ours.busy) {
            return Ok(Recheck::InProgress);
        }
        let theirs = match read_with_retries(|| self.processor.get(payment)).await {
            Ok(theirs) => Some(theirs),
            Err(Failure::Missing(_)) => None,
            Err(failure) => return Err(failure.into()),
        };
        let refunds = match theirs {
            Some(_) => read_with_retries(|| self.processor.refunds_of(payment)).await?,
            None => Vec::new(),
        };
        // After a returned refund, the next comparison finds the new records.
        self.record_returned_refunds(before.as_ref(), payment, &refunds)
            .await?;
        let after = self.our_records(purpose).await?;
        // A step can finish while the processor is read. A difference would then be a false alarm.
        if before != after {
            return Ok(Recheck::InProgress);
        }
        Ok(match (&theirs, &after) {
            (Some(theirs), None) if self.is_young(theirs) => Recheck::InProgress,
            (Some(theirs), ours) => {
                let mut found = compare::refunds(ours.as_ref(), theirs, &refunds);
                found.extend(compare::payment(ours.as_ref(), theirs));
                Recheck::Compared(found)
            }
            (None, Some(ours)) => {
                Recheck::Compared(compare::missing_payment(ours, id).into_iter().collect())
            }
            (None, None) => Recheck::Compared(Vec::new()),
        })
    }

    /// Records refunds that failed at the processor after they had succeeded.
    async fn record_returned_refunds(
        &self,
        ours: Option<&OurRecords>,
        payment: &ProcessorId,
        theirs: &[Refund],
    ) -> Result<(), ReconcileError> {
        let has_succeeded = |id: &String| {
            ours.iter()
                .flat_map(|ours| &ours.refunds)
                .any(|own| own.id.as_ref() == Some(id) && own.done == Some(true))
        };
        for refund in theirs {
            if let RefundStatus::Failed { reason } = &refund.status
                && has_succeeded(&refund.id)
            {
                let id = ProcessorId(refund.id.clone());
                self.store.return_refund(payment, &id, reason).await?;
            }
        }
        Ok(())
    }

    /// Records a dispute if its state is new, then compares it and opens or closes mismatches.
    pub(super) async fn recheck_dispute(
        &self,
        id: &str,
        purpose: Option<Purpose>,
        tally: &mut RunCounts,
    ) -> Result<(), ReconcileError> {
        let subject = Subject::Dispute(id.to_owned());
        let theirs = match read_with_retries(|| self.processor.dispute(id)).await {
            Ok(theirs) => Some(theirs),
            Err(Failure::Missing(_)) => None,
            Err(failure) => return Err(failure.into()),
        };
        if let Some(theirs) = &theirs {
            // No webhook may have arrived for this state of the dispute.
            if let Err(error) = self.store.dispute(theirs).await {
                let error = format!("{:#}", anyhow::Error::from(error));
                tracing::warn!(dispute.id = id, error, "a dispute could not be recorded");
            }
        }
        let payment = theirs.as_ref().and_then(|theirs| theirs.payment.clone());
        let owner = match payment {
            Some(ProcessorId(payment)) => {
                let payments = [payment];
                self.books.owners(&payments).await?.remove(&payments[0])
            }
            None => None,
        };
        let ours = self.our_records(owner.or(purpose)).await?;
        let found = compare::dispute(ours.as_ref(), id, theirs.as_ref());
        if let Some(finding) = &found {
            self.record(finding, tally).await?;
        }
        for mismatch in self.mismatches.open(None).await? {
            let is_same = found
                .as_ref()
                .is_some_and(|finding| finding.kind == mismatch.kind);
            if mismatch.subject == subject && !is_same && self.mismatches.close(mismatch.id).await?
            {
                tally.resolved += 1;
            }
        }
        Ok(())
    }

    pub(super) async fn record(
        &self,
        finding: &Finding,
        tally: &mut RunCounts,
    ) -> Result<(), ReconcileError> {
        match self.mismatches.record(finding).await? {
            FindingStatus::New => {
                tally.found += 1;
                tracing::error!(
                    kind = finding.kind.as_str(),
                    subject = finding.subject.name(),
                    ours = finding.ours,
                    theirs = finding.theirs,
                    "a payment needs an operator; see `hexcab reconcile list`"
                );
            }
            FindingStatus::AlreadyOpen | FindingStatus::Accepted => {}
        }
        Ok(())
    }

    async fn our_records(
        &self,
        purpose: Option<Purpose>,
    ) -> Result<Option<OurRecords>, ReconcileError> {
        Ok(match purpose {
            Some(purpose) => self.books.one(purpose).await?,
            None => None,
        })
    }

    async fn label_of(&self, id: &ProcessorId) -> Result<Option<Purpose>, ReconcileError> {
        match read_with_retries(|| self.processor.get(id)).await {
            Ok(payment) => Ok(payment.label.map(|label| label.purpose)),
            Err(Failure::Missing(_)) => Ok(None),
            Err(failure) => Err(failure.into()),
        }
    }

    fn is_young(&self, theirs: &Payment) -> bool {
        self.clock.now() < theirs.created_at + self.grace()
    }
}
