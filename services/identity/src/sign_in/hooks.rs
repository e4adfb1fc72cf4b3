//! What other capabilities may use of accounts, codes and sessions.

use hexcab_pg::PgError;
use hexcab_phone::Phone;
use hexcab_types::{SessionId, Timestamp};

pub(crate) use super::store::{
    accounts::{PhoneOwner, find_or_create as find_or_create_account_of_phone, stored_account},
    attempt::Attempt,
    codes::enter as enter_code,
    phone_history::change as change_phone,
    sessions::{NewSession, insert as insert_session, session},
};
use super::{domain::session::Session, store::SignInStore};
use crate::{database::Database, domain::account::AccountId};

pub(crate) async fn find_session(
    db: &Database,
    id: SessionId,
    now: Timestamp,
) -> Result<Option<Session>, PgError> {
    SignInStore::new(db.clone()).session(id, now).await
}

pub(crate) async fn list_sessions(
    db: &Database,
    account: AccountId,
    now: Timestamp,
) -> Result<Vec<Session>, PgError> {
    SignInStore::new(db.clone()).sessions(account, now).await
}

pub(crate) async fn accounts_that_had(
    db: &Database,
    phone: &Phone,
) -> Result<Vec<AccountId>, PgError> {
    SignInStore::new(db.clone()).accounts_that_had(phone).await
}

pub(crate) async fn earlier_phones(
    db: &Database,
    account: AccountId,
) -> Result<Vec<(String, Timestamp)>, PgError> {
    SignInStore::new(db.clone()).earlier_phones(account).await
}
