//! The accounts of riders and drivers.

use hexcab_bus::outbox;
use hexcab_pg::PgError;
use hexcab_phone::Phone;
use hexcab_proto::identity::v1::{AccountCreated, identity_event::Event};
use hexcab_types::Timestamp;
use sqlx::PgConnection;
use uuid::Uuid;

use super::{SignInStore, invalid_row};
use crate::{
    domain::account::{AccountId, Role},
    events,
};

/// The same as [`find_or_create`] for a READ COMMITTED transaction. Nobody else can change or erase
/// the account until the transaction ends. `new` must be an id that no account has.
pub(super) async fn lock_or_create(
    connection: &mut PgConnection,
    owner: &PhoneOwner,
    new: Uuid,
    now: Timestamp,
) -> Result<Uuid, PgError> {
    // The update changes no value, but FOR UPDATE is not enough. A SERIALIZABLE transaction that
    // takes the number away is retried only if the row was written. Otherwise it would continue
    // with its old snapshot, and would not end the session that this transaction adds.
    let account = sqlx::query_scalar(
        "INSERT INTO accounts (account_id, role, phone, create_time) VALUES ($1, $2, $3, $4) \
         ON CONFLICT ON CONSTRAINT accounts_phone_once \
         DO UPDATE SET create_time = accounts.create_time RETURNING account_id",
    )
    .bind(new)
    .bind(owner.role.as_str())
    .bind(owner.phone.as_str())
    .bind(now)
    .fetch_one(&mut *connection)
    .await?;
    if account == new {
        publish_creation(connection, AccountId::new(owner.role, new), now).await?;
    }
    Ok(account)
}

/// Returns the account of a phone in one role. Creates it with the id `new` if there is none.
pub(crate) async fn find_or_create(
    connection: &mut PgConnection,
    owner: &PhoneOwner,
    new: Uuid,
    now: Timestamp,
) -> Result<Uuid, PgError> {
    let created = sqlx::query(
        "INSERT INTO accounts (account_id, role, phone, create_time) VALUES ($1, $2, $3, $4) \
         ON CONFLICT ON CONSTRAINT accounts_phone_once DO NOTHING",
    )
    .bind(new)
    .bind(owner.role.as_str())
    .bind(owner.phone.as_str())
    .bind(now)
    .execute(&mut *connection)
    .await?;
    if created.rows_affected() == 1 {
        publish_creation(connection, AccountId::new(owner.role, new), now).await?;
        return Ok(new);
    }
    // The row is visible: after a conflict with a newer one, Postgres fails a SERIALIZABLE
    // transaction.
    let known = "SELECT account_id FROM accounts WHERE role = $1 AND phone = $2";
    Ok(sqlx::query_scalar(known)
        .bind(owner.role.as_str())
        .bind(owner.phone.as_str())
        .fetch_one(connection)
        .await?)
}

async fn publish_creation(
    connection: &mut PgConnection,
    account: AccountId,
    now: Timestamp,
) -> Result<(), PgError> {
    let created = Event::AccountCreated(AccountCreated {});
    outbox::append(connection, &events::outgoing(account, created, now)).await?;
    Ok(())
}

pub fn stored_account(id: Uuid, role: &str) -> Result<AccountId, PgError> {
    let role = Role::parse(role).ok_or_else(|| invalid_row("the role is unknown"))?;
    Ok(AccountId::new(role, id))
}

impl SignInStore {
    /// The phone number of an account, and when an operator of a partner fleet has changed it.
    /// Returns none if there is no such account.
    pub async fn phone(
        &self,
        account: AccountId,
    ) -> Result<Option<(String, Option<Timestamp>)>, PgError> {
        let phone = sqlx::query_as(
            "SELECT phone, fleet_phone_time FROM accounts WHERE account_id = $1 AND role = $2 AND phone IS NOT NULL",
        );
        Ok(phone
            .bind(account.uuid())
            .bind(account.role().as_str())
            .fetch_optional(self.db.pg.pool())
            .await?)
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct PhoneOwner {
    pub phone: Phone,
    pub role: Role,
}
