//! Changes the phone numbers of accounts, and knows their earlier ones.

use hexcab_pg::{PgError, requests};
use hexcab_phone::Phone;
use hexcab_types::{OperatorId, RequestKey, SessionId, Timestamp};
use sqlx::PgConnection;
use uuid::Uuid;

use super::{
    SignInStore,
    accounts::stored_account,
    attempt::Attempt,
    codes,
    phone_history::{PhoneChange, change, forget, held, is_taken},
};
use crate::{
    database::requests::check_repeated,
    domain::{account::AccountId, hash_key::HashKey},
    sign_in::domain::code::CodeCheck,
};

/// Maximum number of accounts that are found by a number that they had before.
const EARLIER_MAX: i64 = 10;

impl SignInStore {
    /// Gives an account the number of `attempt`, if its code is right. Ends all sessions of the
    /// account except `kept`.
    pub async fn change_own_phone(
        &self,
        account: AccountId,
        attempt: &Attempt,
        kept: Option<SessionId>,
        key: &HashKey,
        now: Timestamp,
    ) -> Result<PhoneChange, PgError> {
        let new = &attempt.owner.phone;
        self.db
            .pg
            .idempotent("identity.change_own_phone", |mut tx| async move {
                // The code belongs to a session that never begins.
                let session = Uuid::now_v7().into();
                match codes::enter(&mut tx, attempt, session, key, now).await? {
                    CodeCheck::Right => change(&mut tx, account, Some(new), kept, now).await,
                    CodeCheck::Wrong => Ok(PhoneChange::CodeWrong),
                    CodeCheck::Repeated(_) => repeat(&mut tx, account, new).await,
                }
            })
            .await
    }

    /// Gives an account another number, or none, for an operator. Ends all sessions of the account.
    pub async fn change_phone(
        &self,
        request: &RequestKey,
        account: AccountId,
        new: Option<&Phone>,
        operator: OperatorId,
        now: Timestamp,
    ) -> Result<PhoneChange, PgError> {
        self.db
            .pg
            .idempotent("identity.change_phone", |mut tx| async move {
                if !requests::claim(&mut tx, request, now).await? {
                    check_repeated(&mut tx, request).await?;
                    return Ok(PhoneChange::Done { earlier: None });
                }
                let changed = change(&mut tx, account, new, None, now).await?;
                if matches!(changed, PhoneChange::Done { .. }) {
                    record_operator(&mut tx, account, operator, now).await?;
                } else {
                    // The same request can succeed later, when the number is free.
                    forget(&mut tx, request).await?;
                }
                Ok(changed)
            })
            .await
    }

    /// The accounts that had this number before, the latest first. They include an account that is
    /// stored with a 0 after the country code, because the number without it has its own account.
    pub async fn accounts_that_had(&self, phone: &Phone) -> Result<Vec<AccountId>, PgError> {
        let rows: Vec<(Uuid, String)> = sqlx::query_as(
            "SELECT account_id, role FROM ( \
                 SELECT account_id, role, e.end_time FROM earlier_phones e JOIN accounts a USING (account_id) \
                 WHERE e.phone IN ($1, $3) \
                 UNION ALL SELECT account_id, role, create_time FROM accounts WHERE role IN ('RIDER', 'DRIVER') AND phone = $3 \
             ) found GROUP BY account_id, role ORDER BY max(end_time) DESC, account_id LIMIT $2",
        )
        .bind(phone.as_str())
        .bind(EARLIER_MAX)
        .bind(phone.with_national_zero())
        .fetch_all(self.db.pg.pool())
        .await?;
        rows.iter()
            .map(|(id, role)| stored_account(*id, role))
            .collect()
    }

    /// The numbers that an account had before, with the times when they were changed, the latest
    /// first.
    pub async fn earlier_phones(
        &self,
        account: AccountId,
    ) -> Result<Vec<(String, Timestamp)>, PgError> {
        Ok(sqlx::query_as(
            "SELECT phone, end_time FROM earlier_phones WHERE account_id = $1 ORDER BY end_time DESC, phone",
        ).bind(account.uuid()).fetch_all(self.db.pg.pool()).await?)
    }
}

/// Answers a request whose code was used by the same request before. It changes nothing: an
/// operator can have changed the number in the meantime, and that must last.
async fn repeat(
    connection: &mut PgConnection,
    account: AccountId,
    new: &Phone,
) -> Result<PhoneChange, PgError> {
    let Some(held) = held(connection, account).await? else {
        return Ok(PhoneChange::NoAccount);
    };
    if held.as_deref() == Some(new.as_str()) {
        return Ok(PhoneChange::Done { earlier: None });
    }
    Ok(if is_taken(connection, account, new).await? {
        PhoneChange::Taken
    } else {
        PhoneChange::CodeWrong
    })
}

/// Records whether the operator who has changed a number belongs to a partner fleet.
async fn record_operator(
    connection: &mut PgConnection,
    account: AccountId,
    operator: OperatorId,
    now: Timestamp,
) -> Result<(), PgError> {
    sqlx::query(
        "UPDATE accounts SET fleet_phone_time = \
             CASE WHEN EXISTS (SELECT FROM accounts o WHERE o.account_id = $2 AND o.fleet IS NOT NULL) THEN $3 END \
         WHERE account_id = $1",
    )
    .bind(account.uuid())
    .bind(operator.uuid())
    .bind(now)
    .execute(connection)
    .await?;
    Ok(())
}
