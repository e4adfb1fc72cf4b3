//! Applies groups of transfers in Postgres. It reads and locks the rows that a group concerns, lets
//! [`LedgerState`] decide, and inserts the transfers.
//!
//! [`submit`] needs two to three statements: lock the pending transfers that the group resolves,
//! lock its accounts, insert its transfers.
//!
//! Invariants:
//! - Rows are always locked in the same order, to prevent deadlocks: pending transfers, accounts by
//!   name, shards of hot accounts.
//! - `submit` reads no index page that other groups append to. Under SERIALIZABLE such a read would
//!   make captures of different riders conflict. For this reason the INSERT finds out whether an id
//!   exists, not a SELECT before it.
//! - Triggers derive entries and balances from the transfers, and refuse whatever [`LedgerState`]
//!   would refuse.

use std::collections::BTreeSet;

use sqlx::PgConnection;

use crate::{
    AccountKey, LedgerError, LedgerState, SubmitStatus, Transfer, TransferId, rows,
    state::{Decision, GroupChanges, PendingStatus, PendingTransfer},
};

/// Applies a group in the caller's open SERIALIZABLE transaction, completely or not at all.
/// Submitting a group again changes nothing.
///
/// After a refusal the ledger is unchanged and the transaction can still be used. The exception is
/// [`crate::Refusal::PartlyApplied`], which can come from a failed statement. So return the error
/// from the transaction's body, which rolls it back.
///
/// # Errors
/// Returns [`LedgerError::Refused`] with the first reason, or [`LedgerError::Pg`] with the error of
/// Postgres. After SQLSTATE 40001 the caller must run the whole transaction again.
pub async fn submit(
    conn: &mut PgConnection,
    group: &[Transfer],
) -> Result<SubmitStatus, LedgerError> {
    // A malformed group is refused before any row is locked.
    LedgerState::check_shape(group)?;
    let mut state = LedgerState::default();
    load_pendings(conn, &mut state, group).await?;
    load_accounts(conn, &mut state, group).await?;
    let refusal = match state.decide(group) {
        Ok(Decision::Apply(changes)) => match rows::add(conn, &[changes]).await? {
            0 => None, // all of these ids exist already
            _ => return Ok(SubmitStatus::Applied),
        },
        Ok(Decision::AlreadyApplied) => None,
        Err(refusal) => Some(refusal),
    };
    // The ids exist, or the group was refused without knowing whether they do. Load the stored
    // transfers and decide again.
    for recorded in rows::by_ids(conn, &ids(group)).await? {
        state.insert_transfer(recorded.transfer);
    }
    match (state.decide(group)?, refusal) {
        (Decision::AlreadyApplied, _) => Ok(SubmitStatus::AlreadyApplied),
        (Decision::Apply(_), Some(refusal)) => Err(refusal.into()),
        (Decision::Apply(_), None) => {
            Err(LedgerError::Unreadable(format!("transfer {}", group[0].id)))
        }
    }
}

/// Like [`submit`] for each group in turn. If all are new and accepted, it needs no more statements
/// than one of them.
///
/// # Errors
/// See [`submit`]. Earlier groups may have been applied, so the transaction must be rolled back.
pub async fn submit_all(
    conn: &mut PgConnection,
    groups: &[Vec<Transfer>],
) -> Result<(), LedgerError> {
    if groups.len() > 1 && submit_new(conn, groups).await? {
        return Ok(());
    }
    for group in groups {
        submit(conn, group).await?;
    }
    Ok(())
}

/// Returns false if a group exists or is refused. Only [`submit`] can tell these cases apart.
async fn submit_new(
    conn: &mut PgConnection,
    groups: &[Vec<Transfer>],
) -> Result<bool, LedgerError> {
    let transfers = groups.concat();
    let mut state = LedgerState::default();
    load_pendings(conn, &mut state, &transfers).await?;
    load_accounts(conn, &mut state, &transfers).await?;
    let mut accepted: Vec<GroupChanges> = Vec::new();
    for group in groups {
        let Ok(Decision::Apply(changes)) = state.decide(group) else {
            return Ok(false);
        };
        state.apply(changes.clone());
        accepted.push(changes);
    }
    Ok(rows::add(conn, &accepted).await? == transfers.len() as u64)
}

/// Locks the open pending transfers that the group resolves. For the others, loads whether they
/// were posted, voided or never existed.
async fn load_pendings(
    conn: &mut PgConnection,
    state: &mut LedgerState,
    group: &[Transfer],
) -> Result<(), LedgerError> {
    let mut wanted: BTreeSet<TransferId> = group.iter().filter_map(Transfer::resolves).collect();
    if wanted.is_empty() {
        return Ok(());
    }
    for row in rows::lock_open_pendings(conn, &wanted).await? {
        wanted.remove(&TransferId::from(row.id));
        let pending = PendingTransfer {
            movement: row.movement()?,
            status: PendingStatus::Open,
        };
        state.insert_pending(TransferId::from(row.id), pending);
    }
    if wanted.is_empty() {
        return Ok(());
    }
    let closed: Vec<TransferId> = wanted.into_iter().collect();
    for (recorded, status) in rows::pending_statuses(conn, &closed).await? {
        // The group may contain the pending transfer itself, so load it as an existing transfer,
        // too.
        state.insert_transfer(recorded.transfer);
        if let Some(status) = status {
            let pending = PendingTransfer {
                movement: recorded.movement,
                status,
            };
            state.insert_pending(recorded.transfer.id, pending);
        }
    }
    Ok(())
}

/// Locks the accounts of the group, including those of the pending transfers that it resolves. Hot
/// accounts are not locked.
async fn load_accounts(
    conn: &mut PgConnection,
    state: &mut LedgerState,
    group: &[Transfer],
) -> Result<(), LedgerError> {
    let cold: BTreeSet<AccountKey> = group
        .iter()
        .filter_map(|transfer| state.movement_of(transfer))
        .flat_map(|movement| {
            let currency = movement.amount.currency;
            [(movement.debit, currency), (movement.credit, currency)]
        })
        .filter(|(account, _)| !account.is_hot())
        .collect();
    if cold.is_empty() {
        return Ok(());
    }
    for row in rows::lock_accounts(conn, &cold).await? {
        state.insert_account(row.key()?, row.totals());
    }
    Ok(())
}

fn ids(group: &[Transfer]) -> Vec<TransferId> {
    group.iter().map(|transfer| transfer.id).collect()
}
