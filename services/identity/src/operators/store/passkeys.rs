//! Passkeys of operators: adding, listing and removing them, and signing in with one.

use hexcab_pg::{PgError, push_page};
use hexcab_types::{OperatorId, Page, PageToken, PasskeyId, RequestId, SessionId, Timestamp};
use sqlx::{FromRow as _, PgConnection, Postgres, QueryBuilder};
use uuid::Uuid;

use super::{OperatorStore, challenges, tries};
use crate::sign_in::{
    domain::session::Session,
    hooks::{NewSession, insert_session, session},
};

pub const PASSKEYS_MAX: usize = 20;

/// A passkey without its key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Passkey {
    pub id: PasskeyId,
    pub title: String,
    /// When it was added.
    pub created_at: Timestamp,
    /// When an operator last signed in with it.
    pub last_used_at: Option<Timestamp>,
}

/// What is needed to check the use of a passkey.
#[derive(Debug, Clone, sqlx::FromRow)]
pub struct PasskeyKey {
    pub passkey_id: Uuid,
    /// The operator to whom it belongs.
    pub account_id: Uuid,
    pub public_key: Vec<u8>,
    /// What changes with each use.
    pub state: Vec<u8>,
}

pub struct NewPasskey {
    pub id: PasskeyId,
    pub request: RequestId,
    pub operator: OperatorId,
    pub title: String,
    /// The id that the authenticator has chosen.
    pub credential_id: Vec<u8>,
    pub public_key: Vec<u8>,
    /// What changes with each use.
    pub state: Vec<u8>,
    pub challenge: Uuid,
}

pub enum AddedPasskey {
    /// It was added now, or by the same request before.
    Added(Passkey),
    TooMany,
    /// There is a passkey with the same id.
    Known,
    /// Another request has used the challenge.
    ChallengeUsed,
}

pub struct PasskeySignIn {
    /// The id of the try that the limits count.
    pub try_id: Uuid,
    pub request: RequestId,
    pub challenge: Uuid,
    /// The passkey as it was when it was checked.
    pub passkey: PasskeyKey,
    /// Its state after this use.
    pub new_state: Vec<u8>,
    pub device: String,
    pub new_session: SessionId,
    pub session_ends_at: Timestamp,
}

macro_rules! columns {
    () => {
        "passkey_id, title, create_time, last_use_time"
    };
}

#[derive(sqlx::FromRow)]
struct PasskeyRow {
    passkey_id: Uuid,
    title: String,
    create_time: Timestamp,
    last_use_time: Option<Timestamp>,
}

impl From<PasskeyRow> for Passkey {
    fn from(row: PasskeyRow) -> Self {
        Self {
            id: row.passkey_id.into(),
            title: row.title,
            created_at: row.create_time,
            last_used_at: row.last_use_time,
        }
    }
}

impl OperatorStore {
    pub async fn credential_ids(&self, operator: OperatorId) -> Result<Vec<Vec<u8>>, PgError> {
        Ok(
            sqlx::query_scalar("SELECT credential_id FROM passkeys WHERE account_id = $1")
                .bind(operator.uuid())
                .fetch_all(self.db.pg.pool())
                .await?,
        )
    }

    /// Adds a passkey, and uses its challenge. A repeated request gets the same passkey.
    ///
    /// # Errors
    /// [`PgError::RequestIdReused`] if the request was for another passkey, or the error of
    /// Postgres.
    pub async fn add_passkey(
        &self,
        new: &NewPasskey,
        now: Timestamp,
    ) -> Result<AddedPasskey, PgError> {
        self.db.pg
            .idempotent("identity.add_passkey", |mut tx| async move {
                // Before the challenge, which the first attempt of this request has used up.
                if let Some(known) = find_by_request(&mut tx, new).await? {
                    return Ok(AddedPasskey::Added(known));
                }
                if !challenges::used(&mut tx, new.challenge, new.request, None).await? {
                    return Ok(AddedPasskey::ChallengeUsed);
                }
                let passkeys: i64 =
                    sqlx::query_scalar("SELECT count(*) FROM passkeys WHERE account_id = $1")
                        .bind(new.operator.uuid())
                        .fetch_one(&mut *tx)
                        .await?;
                if usize::try_from(passkeys).is_ok_and(|passkeys| passkeys >= PASSKEYS_MAX) {
                    return Ok(AddedPasskey::TooMany);
                }
                let row: Option<PasskeyRow> = sqlx::query_as(concat!(
                    "INSERT INTO passkeys \
                     (passkey_id, request_id, account_id, title, credential_id, public_key, state, create_time) \
                     VALUES ($1, $2, $3, $4, $5, $6, $7, $8) \
                     ON CONFLICT ON CONSTRAINT passkeys_credential_once DO NOTHING RETURNING ",
                    columns!()
                ))
                .bind(new.id.uuid())
                .bind(new.request.uuid())
                .bind(new.operator.uuid())
                .bind(&new.title)
                .bind(&new.credential_id)
                .bind(&new.public_key)
                .bind(&new.state)
                .bind(now)
                .fetch_optional(&mut *tx)
                .await?;
                Ok(row.map_or(AddedPasskey::Known, |row| AddedPasskey::Added(row.into())))
            })
            .await
    }

    /// Reads a page of an operator's passkeys, newest first, and the token of the next page.
    pub async fn passkeys(
        &self,
        operator: OperatorId,
        page: &Page,
    ) -> Result<(Vec<Passkey>, Option<PageToken>), PgError> {
        let mut query = QueryBuilder::<Postgres>::new(concat!(
            "SELECT ",
            columns!(),
            " FROM passkeys WHERE account_id = "
        ));
        query.push_bind(operator.uuid());
        push_page(&mut query, page, "create_time", "passkey_id");
        let rows: Vec<PasskeyRow> = query.build_query_as().fetch_all(self.db.pg.pool()).await?;
        let mut passkeys: Vec<Passkey> = rows.into_iter().map(Into::into).collect();
        let next = page.next_token(&mut passkeys, |last| PageToken {
            created_at: last.created_at,
            id: last.id.uuid(),
        });
        Ok((passkeys, next))
    }

    /// Changes the title of an operator's passkey. Returns none if they have no such passkey.
    pub async fn rename_passkey(
        &self,
        operator: OperatorId,
        id: PasskeyId,
        title: &str,
    ) -> Result<Option<Passkey>, PgError> {
        let row = self.db
            .pg
            .single_statement("identity.rename_passkey", || {
                sqlx::query(concat!(
                    "UPDATE passkeys SET title = $3 WHERE passkey_id = $1 AND account_id = $2 RETURNING ",
                    columns!()
                ))
                .bind(id.uuid())
                .bind(operator.uuid())
                .bind(title)
            })
            .await?;
        row.map(|row| Ok(PasskeyRow::from_row(&row)?.into()))
            .transpose()
    }

    pub async fn remove_passkey(&self, operator: OperatorId, id: PasskeyId) -> Result<(), PgError> {
        self.db
            .pg
            .single_statement("identity.remove_passkey", || {
                sqlx::query("DELETE FROM passkeys WHERE passkey_id = $1 AND account_id = $2")
                    .bind(id.uuid())
                    .bind(operator.uuid())
            })
            .await?;
        Ok(())
    }

    /// Finds the passkey with the id that its authenticator has chosen.
    pub async fn passkey_key(&self, credential_id: &[u8]) -> Result<Option<PasskeyKey>, PgError> {
        Ok(sqlx::query_as(
            "SELECT passkey_id, account_id, public_key, state FROM passkeys WHERE credential_id = $1",
        )
        .bind(credential_id)
        .fetch_optional(self.db.pg.pool())
        .await?)
    }

    /// Uses the challenge and starts a session. A repeated request gets the same session. Returns
    /// none if the challenge or the passkey was used by another sign-in, or the passkey was removed
    /// in the meantime.
    pub async fn sign_in_with_passkey(
        &self,
        sign_in: &PasskeySignIn,
        now: Timestamp,
    ) -> Result<Option<Session>, PgError> {
        self.db.pg
            .idempotent("identity.sign_in_with_passkey", |mut tx| async move {
                let challenge = challenges::read(&mut *tx, sign_in.challenge).await?;
                match challenge.and_then(|challenge| challenge.used_by) {
                    Some(used) if used.request == sign_in.request => {
                        tries::succeeded(&mut tx, sign_in.try_id).await?;
                        return session(&mut *tx, used.session).await;
                    }
                    Some(_) => return Ok(None),
                    None => {}
                }
                let request = sign_in.request;
                let session_id = sign_in.new_session;
                if !challenges::used(&mut tx, sign_in.challenge, request, Some(session_id)).await? {
                    return Ok(None);
                }
                // The signature counter was checked against this state. If it has changed, the
                // check is void.
                let used = sqlx::query(
                    "UPDATE passkeys SET state = $3, last_use_time = $4 WHERE passkey_id = $1 AND state = $2",
                )
                .bind(sign_in.passkey.passkey_id)
                .bind(&sign_in.passkey.state)
                .bind(&sign_in.new_state)
                .bind(now)
                .execute(&mut *tx)
                .await?;
                if used.rows_affected() == 0 {
                    return Ok(None);
                }
                tries::succeeded(&mut tx, sign_in.try_id).await?;
                let new = NewSession {
                    id: sign_in.new_session,
                    account: sign_in.passkey.account_id,
                    device: &sign_in.device,
                    ends_at: Some(sign_in.session_ends_at),
                };
                insert_session(&mut tx, &new, now).await?;
                session(&mut *tx, sign_in.new_session).await
            })
            .await
    }
}

/// The passkey that the same request has added.
async fn find_by_request(
    connection: &mut PgConnection,
    new: &NewPasskey,
) -> Result<Option<Passkey>, PgError> {
    #[derive(sqlx::FromRow)]
    struct Known {
        account_id: Uuid,
        credential_id: Vec<u8>,
        #[sqlx(flatten)]
        passkey: PasskeyRow,
    }
    let known: Option<Known> = sqlx::query_as(concat!(
        "SELECT account_id, credential_id, ",
        columns!(),
        " FROM passkeys WHERE request_id = $1"
    ))
    .bind(new.request.uuid())
    .fetch_optional(connection)
    .await?;
    match known {
        None => Ok(None),
        Some(known)
            if known.account_id == new.operator.uuid()
                && known.credential_id == new.credential_id =>
        {
            Ok(Some(known.passkey.into()))
        }
        Some(_) => Err(PgError::RequestIdReused),
    }
}
