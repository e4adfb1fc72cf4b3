//! Keeps a restore from bringing withdrawn access back.
//!
//! The restore lists what may have been withdrawn in `paused_access`, and each lookup of a key, a
//! desk, a voucher or a member leaves those out. If it could read the data that it replaced, it also
//! lists the changes of accounts in `restored_withdrawals`. They are repeated here, because other
//! services need their events.

use anyhow::Context as _;
use hexcab_pg::{PgError, invalid_row};
use hexcab_types::{RequestKey, Timestamp, text_enum};
use uuid::Uuid;

use crate::{
    database::Database,
    domain::account::AccountId,
    drivers::Drivers,
    privacy::store::{ErasedAccount, ErasedBy, PrivacyStore},
    sign_in::hooks::{change_phone, stored_account},
};

text_enum! {
    enum WithdrawalKind {
        Erasure = "ERASURE",
        /// The account has given up the phone number that it has in the backup.
        Phone = "PHONE",
        Suspension = "SUSPENSION",
    }
}

#[derive(Debug, sqlx::FromRow)]
struct Withdrawal {
    account_id: Uuid,
    kind: String,
    role: String,
    detail: String,
    operator_id: Option<Uuid>,
}

pub(crate) async fn is_paused(db: &Database, account: AccountId) -> Result<bool, PgError> {
    let paused = sqlx::query_scalar("SELECT EXISTS (SELECT FROM paused_access WHERE id = $1)");
    Ok(paused.bind(account.uuid()).fetch_one(db.pg.pool()).await?)
}

/// Call it before any request is served. Replicas that start together can repeat a withdrawal, which
/// is harmless.
pub(crate) async fn repeat_withdrawals(drivers: &Drivers) -> anyhow::Result<()> {
    let pool = drivers.store.pg.pool();
    // Erasures come last, because the others need their account.
    let withdrawals: Vec<Withdrawal> =
        sqlx::query_as("SELECT * FROM restored_withdrawals ORDER BY kind = 'ERASURE'")
            .fetch_all(pool)
            .await?;
    for withdrawal in withdrawals {
        repeat(drivers, &withdrawal)
            .await
            .with_context(|| format!("account {}", withdrawal.account_id))?;
        sqlx::query("DELETE FROM restored_withdrawals WHERE account_id = $1 AND kind = $2")
            .bind(withdrawal.account_id)
            .bind(&withdrawal.kind)
            .execute(pool)
            .await?;
        tracing::info!(account = %withdrawal.account_id, kind = withdrawal.kind, "a withdrawal was repeated after a restore");
    }
    Ok(())
}

async fn repeat(drivers: &Drivers, withdrawal: &Withdrawal) -> anyhow::Result<()> {
    let db = &drivers.store;
    let now = drivers.clock.now();
    let account = stored_account(withdrawal.account_id, &withdrawal.role)?;
    let kind = WithdrawalKind::parse(&withdrawal.kind)
        .ok_or_else(|| invalid_row("the kind of a withdrawal is unknown"))?;
    let request = RequestKey {
        id: Uuid::now_v7().into(),
        body_hash: [0; 32],
    };
    match kind {
        WithdrawalKind::Erasure => {
            let erased = ErasedAccount {
                id: account,
                confirmed_emails: Vec::new(),
            };
            PrivacyStore::new(db.clone())
                .erase(request.id, erased, ErasedBy::Restore, now)
                .await?;
        }
        WithdrawalKind::Phone => remove_phone(db, account, now).await?,
        WithdrawalKind::Suspension => {
            let by = withdrawal.operator_id.unwrap_or_default().into();
            drivers
                .suspend(account.uuid().into(), &request, by, &withdrawal.detail)
                .await?;
        }
    }
    Ok(())
}

/// The new number is not taken over: that would give access, and the restore may be undoing a
/// break-in.
async fn remove_phone(db: &Database, account: AccountId, now: Timestamp) -> Result<(), PgError> {
    db.pg
        .idempotent("identity.remove_restored_phone", |mut tx| async move {
            change_phone(&mut tx, account, None, None, now)
                .await
                .map(drop)
        })
        .await
}
