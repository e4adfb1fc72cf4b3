//! Compares everything once: the processor's lists with our rows, our rows with the lists, and our
//! rows with the ledger. It also looks for steps and holds that make no progress. Possible
//! differences are compared again ([`super::recheck`]).
//!
//! Invariant: the lists are read page by page; only ids are kept in memory.

use std::collections::{BTreeMap, HashMap, HashSet};

use hexcab_types::{DebtPaymentId, IntentId, Timestamp};
use uuid::Uuid;

use super::{
    ReconcileError, Reconciler, Run, RunCounts,
    compare::OurRecords,
    finding::{Finding, Kind, Subject},
    listed::ListedObject,
    mismatches::Mismatch,
    recheck::read_with_retries,
    unlisted::ExpectedObject,
};
use crate::{
    database::StoreError,
    intents::domain::{ProcessorId, Purpose},
    processor::{Failure, Page, TimeRange},
};

/// Number of intents that are compared with the ledger in one query.
const LEDGER_BATCH: usize = 100;

/// The ids of payments or disputes that must be compared again, with what they seem to belong to.
type Suspects = BTreeMap<String, Option<Purpose>>;

impl Reconciler {
    /// Compares everything. `tally` is updated continuously, so it is also correct after an error.
    pub(super) async fn compare_all(
        &self,
        run: &Run,
        tally: &mut RunCounts,
    ) -> Result<(), ReconcileError> {
        let now = self.clock.now();
        // A restore has lost the comparisons since its backup, too. One that covers them is enough,
        // because its mismatches are compared again whatever their age.
        let backup = self.runs.oldest_uncompared_backup().await?;
        let within = TimeRange {
            from: backup.map_or(now, |backup| backup.min(now)) - self.window(),
            // Payments that are created while the lists are read are left for the next comparison.
            until: now + std::time::Duration::from_secs(1),
        };
        let mut payments = Suspects::new();
        let mut disputes = Suspects::new();
        let open = self.mismatches.open(None).await?;
        // Open mismatches are always compared again, also if their payments are older than the
        // window.
        for mismatch in &open {
            if let Some(ProcessorId(payment)) = mismatch.subject.payment() {
                payments.insert(payment, mismatch.intent.map(Purpose::Trip));
            }
            if let Subject::Dispute(id) = &mismatch.subject {
                disputes.insert(id.clone(), mismatch.intent.map(Purpose::Trip));
            }
        }
        let processor = &self.processor;
        let list = |after: Option<String>| async move {
            processor.payments(within, after.as_deref()).await
        };
        let listed = self.read_list(run, list, &mut payments, tally).await?;
        let books = &self.books;
        let known =
            |after: String| async move { books.expected_payments(within.from, &after).await };
        add_unlisted(known, &listed, &mut payments).await?;
        let known =
            |after: String| async move { books.expected_debt_payments(within.from, &after).await };
        add_unlisted(known, &listed, &mut payments).await?;

        let list = |after: Option<String>| async move {
            processor.refunds(within, after.as_deref()).await
        };
        let listed = self.read_list(run, list, &mut payments, tally).await?;
        let known =
            |after: String| async move { books.expected_refunds(within.from, &after).await };
        add_unlisted(known, &listed, &mut payments).await?;

        let list = |after: Option<String>| async move {
            processor.disputes(within, after.as_deref()).await
        };
        let listed = self.read_list(run, list, &mut disputes, tally).await?;
        let known = |after: String| async move { books.expected_disputes(&after).await };
        add_unlisted(known, &listed, &mut disputes).await?;

        for (id, purpose) in &payments {
            self.recheck_payment(id, *purpose, tally).await?;
            self.extend_lease(run, tally).await?;
        }
        for (id, purpose) in &disputes {
            self.recheck_dispute(id, *purpose, tally).await?;
            self.extend_lease(run, tally).await?;
        }
        self.compare_our_records(run, within.from, &open, tally)
            .await
    }

    /// Reads one of the processor's lists page by page. Adds what does not agree with our records
    /// to `suspects`, and returns the ids in the list.
    async fn read_list<T, F, Fut>(
        &self,
        run: &Run,
        read: F,
        suspects: &mut Suspects,
        tally: &mut RunCounts,
    ) -> Result<HashSet<String>, ReconcileError>
    where
        T: ListedObject,
        F: Fn(Option<String>) -> Fut,
        Fut: Future<Output = Result<Page<T>, Failure>>,
    {
        let mut listed = HashSet::new();
        let mut after = None;
        loop {
            let page = read_with_retries(|| read(after.clone())).await?;
            let our_side = self.our_side(&page.items).await?;
            for object in &page.items {
                let (purpose, ours) = our_side.find(object);
                if let Some(compared) = object.compared()
                    && !object.agrees(ours)
                {
                    suspects.insert(compared.to_owned(), purpose);
                }
                listed.insert(object.id().to_owned());
            }
            *T::count(tally) += count(page.items.len());
            self.extend_lease(run, tally).await?;
            match page.next {
                Some(next) => after = Some(next),
                None => return Ok(listed),
            }
        }
    }

    /// Compares our rows with the ledger, and looks for steps and holds that make no progress.
    async fn compare_our_records(
        &self,
        run: &Run,
        from: Timestamp,
        open: &[Mismatch],
        tally: &mut RunCounts,
    ) -> Result<(), ReconcileError> {
        let mut found = self.books.stuck_unknown(self.stuck_unknown()).await?;
        found.extend(self.books.stuck_holds(self.stuck_hold()).await?);
        found.extend(self.books.returned_refunds().await?);
        found.extend(self.books.unanswered_disputes().await?);
        let open_debts = open.iter().filter_map(|mismatch| match mismatch.subject {
            Subject::DebtPayment(id) => Some(id),
            Subject::Payment(_)
            | Subject::Refund { .. }
            | Subject::Dispute(_)
            | Subject::Intent(_) => None,
        });
        let open_debts: Vec<DebtPaymentId> = open_debts.collect();
        let stuck_since = self.clock.now() - self.stuck_unknown();
        let wrong_debts = self
            .books
            .wrong_debt_payments(from, &open_debts, stuck_since);
        found.extend(wrong_debts.await?);
        let with_open_mismatch: Vec<IntentId> = open
            .iter()
            .filter(|mismatch| mismatch.kind == Kind::LedgerDiffers)
            .filter_map(|mismatch| mismatch.intent)
            .collect();
        found.extend(self.ledger(&with_open_mismatch).await?);
        let mut after = None;
        loop {
            let intents = self.books.intents(from, after).await?;
            let Some(last) = intents.last() else { break };
            after = Some(*last);
            for batch in intents.chunks(LEDGER_BATCH) {
                // Intents with an open mismatch were compared above.
                let not_compared: Vec<IntentId> = batch
                    .iter()
                    .filter(|intent| !with_open_mismatch.contains(intent))
                    .copied()
                    .collect();
                found.extend(self.ledger(&not_compared).await?);
                tally.intents += count(batch.len());
                self.extend_lease(run, tally).await?;
            }
        }
        for finding in &found {
            self.record(finding, tally).await?;
        }
        for mismatch in open {
            let own = matches!(
                mismatch.subject,
                Subject::Intent(_) | Subject::DebtPayment(_)
            );
            let is_same = |finding: &Finding| {
                finding.kind == mismatch.kind && finding.subject == mismatch.subject
            };
            // Mismatches of payments and disputes are closed only by their own comparison.
            if own && !found.iter().any(is_same) && self.mismatches.close(mismatch.id).await? {
                tally.resolved += 1;
            }
        }
        Ok(())
    }

    async fn ledger(&self, intents: &[IntentId]) -> Result<Vec<Finding>, ReconcileError> {
        let ids = intents.iter().map(|id| id.uuid()).collect();
        let differing = self.books.ledger_differs("intent_story", ids).await?;
        let finding = |(intent, differences): (Uuid, String)| Finding {
            kind: Kind::LedgerDiffers,
            subject: Subject::Intent(intent.into()),
            intent: Some(intent.into()),
            // This text is stored. Changing it would reopen mismatches that an operator has
            // resolved.
            ours: "as its rows say".to_owned(),
            theirs: differences,
        };
        Ok(differing.into_iter().map(finding).collect())
    }

    /// Reads our records of the payments that these objects belong to.
    async fn our_side<T: ListedObject>(&self, objects: &[T]) -> Result<OurSide, ReconcileError> {
        let payments: Vec<String> = objects
            .iter()
            .filter_map(ListedObject::payment)
            .map(|payment| payment.0.clone())
            .collect();
        let owners = self.books.owners(&payments).await?;
        let labels = objects.iter().filter_map(ListedObject::label);
        let purposes: HashSet<Purpose> = owners.values().copied().chain(labels).collect();
        let purposes: Vec<Purpose> = purposes.into_iter().collect();
        Ok(OurSide {
            books: self.books.records(&purposes).await?,
            owners,
        })
    }

    async fn extend_lease(&self, run: &Run, tally: &RunCounts) -> Result<(), ReconcileError> {
        if self.runs.extend_lease(run.id, tally).await? {
            Ok(())
        } else {
            Err(ReconcileError::LeaseExpired)
        }
    }

    fn window(&self) -> std::time::Duration {
        std::time::Duration::from_secs(u64::from(self.config.window_h) * 3_600)
    }

    fn stuck_unknown(&self) -> std::time::Duration {
        std::time::Duration::from_secs(self.config.stuck_unknown_s.into())
    }

    fn stuck_hold(&self) -> std::time::Duration {
        std::time::Duration::from_secs(self.config.stuck_hold_s.into())
    }
}

/// Our records for a page of one of the processor's lists.
struct OurSide {
    owners: HashMap<String, Purpose>,
    books: HashMap<Purpose, OurRecords>,
}

impl OurSide {
    /// Returns what the object's payment is for, and our records of it. The metadata counts for
    /// payments that we do not know.
    fn find(&self, object: &impl ListedObject) -> (Option<Purpose>, Option<&OurRecords>) {
        let payment = object.payment();
        let owner = payment.and_then(|payment| self.owners.get(&payment.0).copied());
        let purpose = owner.or_else(|| object.label());
        (
            purpose,
            purpose.and_then(|purpose| self.books.get(&purpose)),
        )
    }
}

/// Adds the objects that we know and that the processor's list did not contain. They are either
/// older than the list or missing. `known` returns the batch after a cursor.
async fn add_unlisted<F, Fut>(
    known: F,
    listed: &HashSet<String>,
    suspects: &mut Suspects,
) -> Result<(), ReconcileError>
where
    F: Fn(String) -> Fut,
    Fut: Future<Output = Result<Vec<ExpectedObject>, StoreError>>,
{
    let mut after = String::new();
    loop {
        let batch = known(after).await?;
        let Some(last) = batch.last() else {
            return Ok(());
        };
        after = last.cursor.clone();
        for one in batch {
            if !listed.contains(&one.id) {
                suspects.insert(one.compared, Some(one.purpose));
            }
        }
    }
}

fn count(len: usize) -> i32 {
    i32::try_from(len).unwrap_or(i32::MAX)
}
