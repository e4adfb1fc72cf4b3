//! Replaces an account's phone number, and keeps the earlier ones.

use hexcab_bus::outbox;
use hexcab_pg::PgError;
use hexcab_phone::Phone;
use hexcab_proto::identity::v1::{PhoneChanged, identity_event::Event};
use hexcab_types::{RequestKey, SessionId, Timestamp};
use sqlx::PgConnection;

use super::{invalid_row, sessions};
use crate::{
    customers::hooks::DELETE_MEMBERSHIPS, domain::account::AccountId,
    drivers::hooks::revoke_position_keys, events,
};

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum PhoneChange {
    /// The account has the number, and had this one before. None if it had none, or if this was
    /// done before.
    Done { earlier: Option<Phone> },
    /// The code is wrong, used or expired.
    CodeWrong,
    /// The number belongs to another account in the same role.
    Taken,
    /// There is no account.
    NoAccount,
}

/// The number of an account, which can be none; `None` if there is no such account.
pub async fn held(
    connection: &mut PgConnection,
    account: AccountId,
) -> Result<Option<Option<String>>, PgError> {
    Ok(
        sqlx::query_scalar("SELECT phone FROM accounts WHERE account_id = $1 AND role = $2")
            .bind(account.uuid())
            .bind(account.role().as_str())
            .fetch_optional(connection)
            .await?,
    )
}

/// Whether a number belongs to another account in the role of this one, which does not have it.
pub async fn is_taken(
    connection: &mut PgConnection,
    account: AccountId,
    phone: &Phone,
) -> Result<bool, PgError> {
    let taken = "SELECT EXISTS (SELECT FROM accounts WHERE role = $1 AND phone = $2)";
    Ok(sqlx::query_scalar(taken)
        .bind(account.role().as_str())
        .bind(phone.as_str())
        .fetch_one(connection)
        .await?)
}

pub async fn change(
    connection: &mut PgConnection,
    account: AccountId,
    new: Option<&Phone>,
    kept: Option<SessionId>,
    now: Timestamp,
) -> Result<PhoneChange, PgError> {
    let Some(before) = held(connection, account).await? else {
        return Ok(PhoneChange::NoAccount);
    };
    let number = new.map(Phone::as_str);
    if before.as_deref() == number {
        return Ok(PhoneChange::Done { earlier: None });
    }
    if let Some(new) = new
        && is_taken(connection, account, new).await?
    {
        return Ok(PhoneChange::Taken);
    }
    sqlx::query(DELETE_MEMBERSHIPS)
        .bind(account.uuid())
        .execute(&mut *connection)
        .await?;
    sqlx::query("UPDATE accounts SET phone = $2 WHERE account_id = $1")
        .bind(account.uuid())
        .bind(number)
        .execute(&mut *connection)
        .await?;
    sqlx::query("DELETE FROM earlier_phones WHERE account_id = $1 AND phone = $2")
        .bind(account.uuid())
        .bind(number)
        .execute(&mut *connection)
        .await?;
    if let Some(before) = &before {
        sqlx::query("INSERT INTO earlier_phones (account_id, phone, end_time) VALUES ($1, $2, $3)")
            .bind(account.uuid())
            .bind(before)
            .bind(now)
            .execute(&mut *connection)
            .await?;
    }
    let ended = sqlx::query_scalar(
        "DELETE FROM sessions WHERE account_id = $1 AND session_id IS DISTINCT FROM $2 RETURNING session_id",
    )
    .bind(account.uuid())
    .bind(kept.map(SessionId::uuid))
    .fetch_all(&mut *connection)
    .await?;
    if let AccountId::Driver(driver) = account {
        revoke_position_keys(connection, driver, now).await?;
    }
    // Otherwise `signed_out` says that all have ended.
    if kept.is_some() {
        sessions::publish_end(connection, account, ended, false, now).await?;
    }
    let event = Event::PhoneChanged(PhoneChanged {
        signed_out: kept.is_none(),
    });
    outbox::append(connection, &events::outgoing(account, event, now)).await?;
    let earlier = before.map(|phone| phone.parse().map_err(invalid_row));
    Ok(PhoneChange::Done {
        earlier: earlier.transpose()?,
    })
}

/// Removes the claim of a request that has changed nothing.
pub async fn forget(connection: &mut PgConnection, request: &RequestKey) -> Result<(), PgError> {
    sqlx::query("DELETE FROM requests WHERE request_id = $1")
        .bind(request.id.uuid())
        .execute(connection)
        .await?;
    Ok(())
}
