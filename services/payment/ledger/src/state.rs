//! The rules of the ledger as pure code: which groups of transfers are accepted, and what they
//! change.
//!
//! - [`LedgerState`] contains accounts, transfers and pending transfers. In memory it contains all
//!   of them. For Postgres it contains only the rows that a group concerns, which the caller has
//!   read and locked.
//! - [`LedgerState::decide`] accepts or refuses a group and changes nothing. [`LedgerState::apply`]
//!   applies an accepted group and cannot fail.
//!
//! Invariants:
//! - A group is applied as a whole.
//! - A pending transfer is resolved once.
//! - A transfer changes both of its accounts by the same amount.

use std::collections::{BTreeMap, HashMap};

use hexcab_types::Currency;

use crate::{
    Account, Action, GROUP_MAX, Movement, Refusal, SubmitStatus, Totals, Transfer, TransferId,
};

mod staged_group;

use staged_group::StagedGroup;

pub type AccountKey = (Account, Currency);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct PendingTransfer {
    /// The accounts and the reserved amount.
    pub movement: Movement,
    /// Whether it is open, posted or voided.
    pub status: PendingStatus,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum PendingStatus {
    /// It is not resolved yet.
    Open,
    /// All or part of it was posted.
    Posted,
    Voided,
}

/// The ledger's contents, or the part of them that a group concerns.
#[derive(Debug, Clone, Default)]
pub struct LedgerState {
    totals: HashMap<AccountKey, Totals>,
    transfers: HashMap<TransferId, Transfer>,
    pendings: HashMap<TransferId, PendingTransfer>,
}

/// The decision about a group that is not refused.
#[derive(Debug, Clone, PartialEq, Eq)]
#[must_use]
pub(crate) enum Decision {
    /// The whole group was applied before, with the same content.
    AlreadyApplied,
    Apply(GroupChanges),
}

#[derive(Debug, Clone, PartialEq, Eq)]
#[must_use]
pub(crate) struct GroupChanges {
    /// The transfers of the group, in the order in which they were submitted.
    pub transfers: Vec<AcceptedTransfer>,
    totals: BTreeMap<AccountKey, Totals>,
    pendings: HashMap<TransferId, PendingTransfer>,
}

/// An accepted transfer, with the values that follow from the pending transfer that it creates or
/// resolves.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct AcceptedTransfer {
    pub transfer: Transfer,
    /// The accounts, and the amount that is posted or reserved (zero when a pending transfer is
    /// voided).
    pub movement: Movement,
    /// The whole amount of the pending transfer that this transfer resolves, in minor units.
    pub released_minor: Option<i64>,
}

impl LedgerState {
    /// Decides about a group and applies it when it is accepted.
    ///
    /// # Errors
    /// Returns the reason when the group is refused. Then nothing has changed.
    pub fn submit(&mut self, group: &[Transfer]) -> Result<SubmitStatus, Refusal> {
        match self.decide(group)? {
            Decision::AlreadyApplied => Ok(SubmitStatus::AlreadyApplied),
            Decision::Apply(changes) => {
                self.apply(changes);
                Ok(SubmitStatus::Applied)
            }
        }
    }

    /// Decides about a group without applying it.
    ///
    /// # Errors
    /// Returns the first reason for a refusal, in the order of [`Refusal`].
    pub(crate) fn decide(&self, group: &[Transfer]) -> Result<Decision, Refusal> {
        Self::check_shape(group)?;
        if self.was_applied(group)? {
            return Ok(Decision::AlreadyApplied);
        }
        let mut staged = StagedGroup::new(self);
        for transfer in group {
            staged.add(transfer)?;
        }
        Ok(Decision::Apply(staged.finish()))
    }

    /// Checks the rules that do not depend on the contents of the ledger.
    ///
    /// # Errors
    /// Returns [`Refusal::EmptyGroup`], [`Refusal::GroupTooLarge`] or [`Refusal::DuplicateId`].
    pub(crate) fn check_shape(group: &[Transfer]) -> Result<(), Refusal> {
        if group.is_empty() {
            return Err(Refusal::EmptyGroup);
        }
        if group.len() > GROUP_MAX {
            return Err(Refusal::GroupTooLarge);
        }
        let twice = group
            .iter()
            .enumerate()
            .find(|(n, transfer)| group[..*n].iter().any(|other| other.id == transfer.id));
        twice.map_or(Ok(()), |(_, transfer)| {
            Err(Refusal::DuplicateId(transfer.id))
        })
    }

    pub(crate) fn apply(&mut self, changes: GroupChanges) {
        let GroupChanges {
            transfers,
            totals,
            pendings,
        } = changes;
        self.totals.extend(totals);
        self.pendings.extend(pendings);
        self.transfers.extend(
            transfers
                .iter()
                .map(|accepted| (accepted.transfer.id, accepted.transfer)),
        );
    }

    /// Returns the totals of an account. They are zero when it was never used.
    pub fn totals(&self, key: AccountKey) -> Totals {
        self.totals.get(&key).copied().unwrap_or_default()
    }

    /// Returns the totals of every account that was used.
    pub fn accounts(&self) -> impl Iterator<Item = (AccountKey, Totals)> + '_ {
        self.totals.iter().map(|(key, totals)| (*key, *totals))
    }

    /// Returns the accounts and amount of a transfer, or `None` when it resolves a pending transfer
    /// that is not known here.
    pub(crate) fn movement_of(&self, transfer: &Transfer) -> Option<Movement> {
        match transfer.action {
            Action::Post(movement) | Action::Pend(movement) => Some(movement),
            Action::PostPending { pending, .. } | Action::VoidPending { pending } => {
                self.pendings.get(&pending).map(|known| known.movement)
            }
        }
    }

    pub(crate) fn insert_account(&mut self, key: AccountKey, totals: Totals) {
        self.totals.insert(key, totals);
    }

    pub(crate) fn insert_pending(&mut self, id: TransferId, pending: PendingTransfer) {
        self.pendings.insert(id, pending);
    }

    pub(crate) fn insert_transfer(&mut self, transfer: Transfer) {
        self.transfers.insert(transfer.id, transfer);
    }

    /// Returns whether the whole group was applied before. Refuses a group of which only a part was
    /// applied, and an existing id with different content.
    fn was_applied(&self, group: &[Transfer]) -> Result<bool, Refusal> {
        let existing: Vec<_> = group
            .iter()
            .filter_map(|transfer| Some((transfer, self.transfers.get(&transfer.id)?)))
            .collect();
        if existing.is_empty() {
            return Ok(false);
        }
        if existing.len() < group.len() {
            return Err(Refusal::PartlyApplied);
        }
        let other = existing
            .iter()
            .find(|(given, known)| !given.has_same_content(known));
        other.map_or(Ok(true), |(given, _)| {
            Err(Refusal::TransferExists(given.id))
        })
    }
}
