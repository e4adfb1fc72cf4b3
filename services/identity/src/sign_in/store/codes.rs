//! Signing in with the codes that were sent. [`super::code_requests`] has the codes and their
//! limits.
//!
//! An attempt locks the codes of its phone, so attempts for one phone run one after another, and
//! those for different phones do not wait for each other. It is READ COMMITTED, because the ids of
//! new accounts and sessions share index pages, on which SERIALIZABLE transactions would conflict.
//! What it reads without a lock is not protected, so a new rule needs a lock and a test in
//! `tests/it/replicas.rs`. A sign-in writes its account's row although no value changes, so that a
//! concurrent change of the number or an erasure is retried, and sees the new session.

use std::time::Duration;

use hexcab_pg::PgError;
use hexcab_types::{RequestId, SessionId, Timestamp};
use sqlx::PgConnection;
use uuid::Uuid;

use super::{
    SignInStore,
    accounts::{self, PhoneOwner},
    attempt::{Attempt, NewSignIn},
    installations,
    sessions::{self, NewSession},
    unused_numbers,
};
use crate::{
    database::read_committed,
    domain::hash_key::HashKey,
    sign_in::domain::{
        code::{self, CodeCheck, SentCode, TRIES_MAX, UsedBy},
        installation::Installation,
        session::Session,
    },
};

impl SignInStore {
    /// Starts a session for the right code, and creates the account if there is none. A wrong code
    /// counts as a try and gets no session. A repeated request gets the same session.
    pub async fn sign_in(
        &self,
        sign_in: &NewSignIn,
        key: &HashKey,
    ) -> Result<Option<Session>, PgError> {
        let new = sign_in.new_session;
        self.db
            .pg
            .idempotent("identity.sign_in", |mut tx| async move {
                read_committed(&mut tx).await?;
                let id = match enter(&mut tx, &sign_in.attempt, new, key, sign_in.at).await? {
                    CodeCheck::Right => {
                        start_session(&mut tx, sign_in, self.db.numbers_unused_for).await?;
                        new
                    }
                    CodeCheck::Repeated(earlier) => earlier,
                    // An error would roll back the count of tries.
                    CodeCheck::Wrong => return Ok(None),
                };
                sessions::session(&mut *tx, id).await
            })
            .await
    }
}

/// Checks a code. The right one is used up by `session`, and a wrong one counts as a try.
pub(crate) async fn enter(
    connection: &mut PgConnection,
    attempt: &Attempt,
    session: SessionId,
    key: &HashKey,
    now: Timestamp,
) -> Result<CodeCheck, PgError> {
    let valid = lock_valid_codes(connection, &attempt.owner, now).await?;
    let installation = attempt.installation.as_ref().map(Installation::as_bytes);
    let own: Vec<SentCode> = valid
        .iter()
        .filter(|row| row.installation.as_deref() == installation)
        .map(CodeRow::sent_code)
        .collect();
    let check = code::check(&own, &attempt.code, attempt.request, key);
    match check {
        CodeCheck::Right => {
            // The owner needs no other code, so those of other installations are used up, too.
            let ids: Vec<Uuid> = valid.iter().map(|row| row.code_id).collect();
            use_codes(connection, &ids, attempt.request, session).await?;
        }
        CodeCheck::Wrong => {
            let ids: Vec<Uuid> = own.iter().map(|code| code.id).collect();
            count_try(connection, &ids).await?;
        }
        CodeCheck::Repeated(_) => {}
    }
    Ok(check)
}

#[derive(sqlx::FromRow)]
struct CodeRow {
    code_id: Uuid,
    code_hash: Vec<u8>,
    installation: Option<Vec<u8>>,
    tries: i32,
    sign_in_id: Option<Uuid>,
    session_id: Option<Uuid>,
}

impl CodeRow {
    fn sent_code(&self) -> SentCode {
        SentCode {
            id: self.code_id,
            hash: self.code_hash.clone(),
            tries: self.tries,
            used_by: self
                .sign_in_id
                .zip(self.session_id)
                .map(|(request, session)| UsedBy {
                    request: request.into(),
                    session: session.into(),
                }),
        }
    }
}

async fn lock_valid_codes(
    connection: &mut PgConnection,
    owner: &PhoneOwner,
    now: Timestamp,
) -> Result<Vec<CodeRow>, PgError> {
    // All attempts lock the rows in the same order, so they cannot deadlock.
    Ok(sqlx::query_as(
        "SELECT code_id, code_hash, installation, tries, sign_in_id, session_id FROM codes \
         WHERE phone = $1 AND role = $2 AND expire_time > $3 ORDER BY code_id FOR UPDATE",
    )
    .bind(owner.phone.as_str())
    .bind(owner.role.as_str())
    .bind(now)
    .fetch_all(connection)
    .await?)
}

async fn count_try(connection: &mut PgConnection, codes: &[Uuid]) -> Result<(), PgError> {
    sqlx::query(
        "UPDATE codes SET tries = tries + 1 \
         WHERE code_id = ANY($1) AND session_id IS NULL AND tries < $2",
    )
    .bind(codes)
    .bind(TRIES_MAX)
    .execute(connection)
    .await?;
    Ok(())
}

async fn use_codes(
    connection: &mut PgConnection,
    codes: &[Uuid],
    request: RequestId,
    session: SessionId,
) -> Result<(), PgError> {
    sqlx::query(
        "UPDATE codes SET sign_in_id = $2, session_id = $3 \
         WHERE code_id = ANY($1) AND session_id IS NULL AND tries < $4",
    )
    .bind(codes)
    .bind(request.uuid())
    .bind(session.uuid())
    .bind(TRIES_MAX)
    .execute(connection)
    .await?;
    Ok(())
}

async fn start_session(
    connection: &mut PgConnection,
    sign_in: &NewSignIn,
    unused_for: Option<Duration>,
) -> Result<(), PgError> {
    let NewSignIn { attempt, at, .. } = sign_in;
    let new = sign_in.new_account;
    let mut account = accounts::lock_or_create(connection, &attempt.owner, new, *at).await?;
    if account != new
        && let Some(unused_for) = unused_for
        && unused_numbers::release(connection, account, sign_in, unused_for).await?
    {
        account = accounts::lock_or_create(connection, &attempt.owner, new, *at).await?;
    }
    if let Some(installation) = &attempt.installation {
        installations::signed_in(connection, account, installation, *at).await?;
    }
    let session = NewSession {
        id: sign_in.new_session,
        account,
        device: &attempt.device,
        ends_at: None,
    };
    sessions::insert(connection, &session, *at).await
}
