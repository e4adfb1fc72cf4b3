//! Exports and erasures of accounts.

use std::time::Duration;

use hexcab_bus::outbox;
use hexcab_pg::{PgError, Tx, invalid_row};
use hexcab_phone::Phone;
use hexcab_proto::identity::v1::{AccountErased, identity_event::Event};
use hexcab_types::{Email, OperatorId, RequestId, Timestamp};
use sqlx::PgConnection;
use uuid::Uuid;

use super::domain::{EXPORTS_WINDOW, export_allowed_after, next_repeat};
use crate::{
    customers::hooks::{DELETE_MEMBERSHIPS, delete_memberships_by_email},
    database::Database,
    domain::{account::AccountId, hash_key::HashKey},
    events,
    sign_in::{
        domain::code::{Code, CodeCheck},
        hooks::{Attempt, PhoneOwner, earlier_phones, enter_code, stored_account},
    },
};

/// The phone of an account, and the codes that were requested for it.
#[derive(Debug, Clone)]
pub struct PhoneRecords {
    /// The phone number; none if it belongs to another person now.
    pub phone: Option<String>,
    /// The numbers that the account had before, with the times when they were changed, the latest
    /// first.
    pub earlier: Vec<(String, Timestamp)>,
    /// The name of a rider who ordered by phone.
    pub full_name: Option<String>,
    /// When the account was created.
    pub created_at: Timestamp,
    /// When and from which network codes were requested for the phone, the newest first. Codes of
    /// an earlier owner of the number are not in the list.
    pub codes: Vec<(Timestamp, Option<String>)>,
}

/// An account to erase, with what only other services know about it.
#[derive(Debug, Clone)]
pub struct ErasedAccount {
    pub id: AccountId,
    /// Customers can list a rider as a member by these addresses.
    pub confirmed_emails: Vec<Email>,
}

/// Who wants to erase an account.
#[derive(Clone, Copy)]
pub enum ErasedBy<'a> {
    /// Its owner, with a code that was sent to their phone.
    Owner(&'a Code, &'a HashKey),
    Operator(OperatorId),
    /// A restore, which has found the erasure in the data that it replaced.
    Restore,
}

/// The store of exports and erasures.
#[derive(Debug, Clone)]
pub struct PrivacyStore {
    db: Database,
}

impl PrivacyStore {
    pub const fn new(db: Database) -> Self {
        Self { db }
    }

    /// Counts an export that a person starts. A repeated request is counted once. Returns after
    /// which time the next export is allowed, if the limit is reached.
    pub async fn start_export(
        &self,
        request: RequestId,
        account: AccountId,
        now: Timestamp,
    ) -> Result<Option<Duration>, PgError> {
        self.db.pg
            .idempotent("identity.start_export", |mut tx| async move {
                let known = "SELECT EXISTS (SELECT FROM exports WHERE request_id = $1)";
                let is_repeated: bool = sqlx::query_scalar(known)
                    .bind(request.uuid())
                    .fetch_one(&mut *tx)
                    .await?;
                if is_repeated {
                    return Ok(None);
                }
                let started: Vec<Timestamp> = sqlx::query_scalar(
                    "SELECT create_time FROM exports WHERE account_id = $1 AND create_time > $2 ORDER BY create_time DESC",
                )
                .bind(account.uuid())
                .bind(now - EXPORTS_WINDOW)
                .fetch_all(&mut *tx)
                .await?;
                if let Some(retry_after) = export_allowed_after(&started, now) {
                    return Ok(Some(retry_after));
                }
                sqlx::query("INSERT INTO exports (request_id, account_id, create_time) VALUES ($1, $2, $3)")
                    .bind(request.uuid())
                    .bind(account.uuid())
                    .bind(now)
                    .execute(&mut *tx)
                    .await?;
                Ok(None)
            })
            .await
    }

    /// The phone of an account and its codes. Returns none if there is no such account.
    pub async fn phone_records(&self, account: AccountId) -> Result<Option<PhoneRecords>, PgError> {
        let row: Option<(Option<String>, Option<String>, Timestamp)> = sqlx::query_as(
            "SELECT phone, full_name, create_time FROM accounts WHERE account_id = $1 AND role = $2",
        )
        .bind(account.uuid())
        .bind(account.role().as_str())
        .fetch_optional(self.db.pg.pool())
        .await?;
        let Some((phone, full_name, created_at)) = row else {
            return Ok(None);
        };
        let earlier = earlier_phones(&self.db, account).await?;
        // The account began with a code, or got its last number with one, that was valid at that
        // time.
        let has_phone_since = earlier
            .first()
            .map_or(created_at, |(_, ended_at)| *ended_at);
        let codes = sqlx::query_as(
            "SELECT create_time, address FROM codes WHERE phone = $1 AND role = $2 AND expire_time > $3 ORDER BY create_time DESC",
        )
        .bind(&phone)
        .bind(account.role().as_str())
        .bind(has_phone_since)
        .fetch_all(self.db.pg.pool())
        .await?;
        Ok(Some(PhoneRecords {
            phone,
            earlier,
            full_name,
            created_at,
            codes,
        }))
    }

    /// The accounts of a phone number, at most one for each role.
    pub async fn accounts_of_phone(&self, phone: &Phone) -> Result<Vec<AccountId>, PgError> {
        let rows: Vec<(Uuid, String)> = sqlx::query_as(
            "SELECT account_id, role FROM accounts WHERE role IN ('RIDER', 'DRIVER') AND phone = $1 ORDER BY role",
        )
        .bind(phone.as_str())
        .fetch_all(self.db.pg.pool())
        .await?;
        rows.iter()
            .map(|(id, role)| stored_account(*id, role))
            .collect()
    }

    pub async fn has_other_role(&self, account: AccountId) -> Result<bool, PgError> {
        let other = "SELECT EXISTS (SELECT FROM accounts WHERE account_id = $1 AND role <> $2)";
        Ok(sqlx::query_scalar(other)
            .bind(account.uuid())
            .bind(account.role().as_str())
            .fetch_one(self.db.pg.pool())
            .await?)
    }

    /// Deletes an account with everything that belongs to it, and publishes the event for the other
    /// services. A repeated request returns the time of the first one. Returns none if the code is
    /// wrong.
    pub async fn erase(
        &self,
        request: RequestId,
        erased: ErasedAccount,
        by: ErasedBy<'_>,
        now: Timestamp,
    ) -> Result<Option<Timestamp>, PgError> {
        let account = erased.id;
        let emails = erased.confirmed_emails.as_slice();
        let erase = |mut tx: Tx| async move {
            if let Some(erased_at) = erased_by_request(&mut tx, account, request).await? {
                return Ok(Some(erased_at));
            }
            let operator = match by {
                ErasedBy::Owner(code, key) => {
                    if !is_code_right(&mut tx, request, account, code, key, now).await? {
                        return Ok(None);
                    }
                    None
                }
                ErasedBy::Operator(operator) => Some(operator.uuid()),
                ErasedBy::Restore => None,
            };
            delete_account(&mut tx, account).await?;
            delete_memberships_by_email(&mut tx, emails).await?;
            sqlx::query(
                "INSERT INTO erasures (account_id, role, request_id, operator_id, erase_time, repeat_time) \
                 VALUES ($1, $2, $3, $4, $5, $6) ON CONFLICT (account_id) DO UPDATE SET (request_id, operator_id, \
                 erase_time, repeat_time, repeats) = (excluded.request_id, excluded.operator_id, excluded.erase_time, \
                 excluded.repeat_time, 0)",
            )
            .bind(account.uuid())
            .bind(account.role().as_str())
            .bind(request.uuid())
            .bind(operator)
            .bind(now)
            .bind(next_repeat(now, 0))
            .execute(&mut *tx)
            .await?;
            publish(&mut tx, account, now).await?;
            Ok(Some(now))
        };
        self.db.pg.idempotent("identity.erase", erase).await
    }

    /// Publishes the events of erased accounts again that are due.
    pub async fn repeat_erasures(&self, now: Timestamp) -> Result<(), PgError> {
        self.db.pg
            .serializable("identity.repeat_erasures", |mut tx| async move {
                let due: Vec<(Uuid, String, Timestamp, i32)> = sqlx::query_as(
                    "SELECT account_id, role, erase_time, repeats FROM erasures WHERE repeat_time <= $1 \
                     ORDER BY repeat_time LIMIT 1000 FOR UPDATE SKIP LOCKED",
                )
                .bind(now)
                .fetch_all(&mut *tx)
                .await?;
                for (id, role, erased_at, repeats) in due {
                    let done = repeats + 1;
                    let next = next_repeat(erased_at, usize::try_from(done).unwrap_or(usize::MAX));
                    sqlx::query(
                        "UPDATE erasures SET repeats = $2, repeat_time = $3 WHERE account_id = $1",
                    )
                    .bind(id)
                    .bind(done)
                    .bind(next)
                    .execute(&mut *tx)
                    .await?;
                    publish(&mut tx, stored_account(id, &role)?, now).await?;
                }
                Ok(())
            })
            .await
    }

    /// Deletes the records of exports that the limit does not count any more.
    pub(crate) async fn delete_old_exports(&self, now: Timestamp) -> Result<(), PgError> {
        self.db
            .pg
            .single_statement("identity.delete_exports", || {
                sqlx::query("DELETE FROM exports WHERE create_time < $1").bind(now - EXPORTS_WINDOW)
            })
            .await?;
        Ok(())
    }
}

/// When this request has erased the account.
async fn erased_by_request(
    connection: &mut PgConnection,
    account: AccountId,
    request: RequestId,
) -> Result<Option<Timestamp>, PgError> {
    Ok(sqlx::query_scalar(
        "SELECT erase_time FROM erasures WHERE account_id = $1 AND request_id = $2",
    )
    .bind(account.uuid())
    .bind(request.uuid())
    .fetch_optional(connection)
    .await?)
}

/// Checks the code that the owner of an account has entered, and uses it up.
async fn is_code_right(
    tx: &mut Tx,
    request: RequestId,
    account: AccountId,
    code: &Code,
    key: &HashKey,
    now: Timestamp,
) -> Result<bool, PgError> {
    let phone: Option<String> =
        sqlx::query_scalar("SELECT phone FROM accounts WHERE account_id = $1 AND role = $2")
            .bind(account.uuid())
            .bind(account.role().as_str())
            .fetch_optional(&mut **tx)
            .await?
            .flatten();
    let Some(phone) = phone else {
        return Ok(false);
    };
    let attempt = Attempt {
        request,
        owner: PhoneOwner {
            phone: phone.parse().map_err(invalid_row)?,
            role: account.role(),
        },
        code: code.clone(),
        device: String::new(),
        installation: None,
    };
    // The code belongs to a session that never begins.
    let session = Uuid::now_v7().into();
    Ok(enter_code(tx, &attempt, session, key, now).await? == CodeCheck::Right)
}

async fn delete_account(connection: &mut PgConnection, account: AccountId) -> Result<(), PgError> {
    for statement in [
        // A sign-in also locks the account first. In another order the two could deadlock.
        "SELECT FROM accounts WHERE account_id = $1 FOR UPDATE",
        "DELETE FROM sessions WHERE account_id = $1",
        "DELETE FROM position_keys WHERE account_id = $1",
        "DELETE FROM driver_work WHERE account_id = $1",
        "DELETE FROM vehicle_uses WHERE account_id = $1",
        "DELETE FROM documents WHERE account_id = $1",
        "DELETE FROM vehicles WHERE account_id = $1",
        "DELETE FROM drivers WHERE account_id = $1",
        "DELETE FROM exports WHERE account_id = $1",
        "DELETE FROM earlier_phones WHERE account_id = $1",
        "DELETE FROM installations WHERE account_id = $1",
        DELETE_MEMBERSHIPS,
        "DELETE FROM accounts WHERE account_id = $1",
    ] {
        sqlx::query(statement)
            .bind(account.uuid())
            .execute(&mut *connection)
            .await?;
    }
    Ok(())
}

async fn publish(
    connection: &mut PgConnection,
    account: AccountId,
    now: Timestamp,
) -> Result<(), PgError> {
    let erased = Event::AccountErased(AccountErased {});
    outbox::append(connection, &events::outgoing(account, erased, now)).await?;
    Ok(())
}
