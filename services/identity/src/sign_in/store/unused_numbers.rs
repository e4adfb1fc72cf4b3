//! Phone companies give a number to somebody else some months after its owner has left. The new
//! owner gets the codes for it, and must not open the account with the trips and cards of the
//! former one.

use std::time::Duration;

use hexcab_pg::PgError;
use sqlx::PgConnection;
use uuid::Uuid;

use super::{attempt::NewSignIn, phone_history};
use crate::{
    domain::account::{AccountId, Role},
    sign_in::domain::installation::Installation,
};

/// Takes the number away from a rider's account that was not used for `unused_for`, unless its
/// owner has signed in with the same installation before. Returns whether it did.
pub(super) async fn release(
    connection: &mut PgConnection,
    account: Uuid,
    sign_in: &NewSignIn,
    unused_for: Duration,
) -> Result<bool, PgError> {
    // A driver can work for months without the app, and would get no offers without the number.
    if sign_in.attempt.owner.role != Role::Rider {
        return Ok(false);
    }
    let is_unused: bool = sqlx::query_scalar(
        "SELECT greatest(create_time, use_time) < $2 \
             AND NOT EXISTS (SELECT FROM sessions WHERE account_id = $1 AND refresh_time >= $2) \
             AND NOT EXISTS (SELECT FROM installations WHERE account_id = $1 AND installation = $3) \
         FROM accounts WHERE account_id = $1",
    )
    .bind(account)
    .bind(sign_in.at - unused_for)
    .bind(sign_in.attempt.installation.as_ref().map(Installation::as_bytes))
    .fetch_one(&mut *connection)
    .await?;
    if is_unused {
        let account = AccountId::new(Role::Rider, account);
        phone_history::change(connection, account, None, None, sign_in.at).await?;
    }
    Ok(is_unused)
}
