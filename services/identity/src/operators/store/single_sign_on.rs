//! Operators who sign in at a provider.

use hexcab_pg::PgError;
use hexcab_types::{Email, OperatorId, OperatorRole, RequestId, SessionId, Timestamp};
use sqlx::PgConnection;
use uuid::Uuid;

use super::{
    OperatorStore, operator_links,
    roles::{set_role, stored_or_administrator},
    tries,
};
use crate::{
    drivers::hooks::stored_or_house,
    sign_in::{
        domain::{code::UsedBy, session::Session},
        hooks::{NewSession, insert_session, session},
    },
};

#[derive(Debug, Clone)]
pub struct SingleSignOn {
    /// Its id, from which its parameters are made.
    pub id: Uuid,
    pub device: String,
    /// Until when the browser may come back.
    pub expires_at: Timestamp,
    /// The request with which it came back.
    pub used_by: Option<UsedBy>,
}

pub struct ProviderSignIn {
    /// The id of the try that the limits count.
    pub try_id: Uuid,
    pub request: RequestId,
    pub single_sign_on: SingleSignOn,
    pub issuer: String,
    /// The id of hexcab at the provider.
    pub client_id: String,
    /// The provider's id of the user.
    pub subject: String,
    /// The user's verified address.
    pub email: Email,
    /// The role in which the user becomes an operator without an invitation; none if they need one.
    pub role_of_company: Option<OperatorRole>,
    /// The role that the provider gives the user; none if it does not decide about roles.
    pub role: Option<OperatorRole>,
    pub new_account: Uuid,
    pub new_session: SessionId,
    pub session_ends_at: Timestamp,
}

pub enum ProviderSignedIn {
    Session(Session),
    /// Another request has used the browser's parameters.
    Used,
    /// The address belongs to no operator, and nobody has invited it.
    NotInvited,
    /// The address belongs to an operator, but somebody else has signed in with it before.
    Another,
}

#[derive(sqlx::FromRow)]
struct SingleSignOnRow {
    single_sign_on_id: Uuid,
    device: String,
    expire_time: Timestamp,
    sign_in_id: Option<Uuid>,
    session_id: Option<Uuid>,
}

impl OperatorStore {
    /// Stores that a browser goes to the provider.
    pub async fn create_single_sign_on(&self, new: &SingleSignOn) -> Result<(), PgError> {
        self.db.pg
            .single_statement("identity.create_single_sign_on", || {
                sqlx::query(
                    "INSERT INTO single_sign_ons (single_sign_on_id, device, expire_time) VALUES ($1, $2, $3) \
                     ON CONFLICT DO NOTHING",
                )
                .bind(new.id)
                .bind(&new.device)
                .bind(new.expires_at)
            })
            .await?;
        Ok(())
    }

    /// Finds a browser that comes back from the provider.
    pub async fn single_sign_on(&self, id: Uuid) -> Result<Option<SingleSignOn>, PgError> {
        let row: Option<SingleSignOnRow> = sqlx::query_as(
            "SELECT single_sign_on_id, device, expire_time, sign_in_id, session_id FROM single_sign_ons \
             WHERE single_sign_on_id = $1",
        )
        .bind(id)
        .fetch_optional(self.db.pg.pool())
        .await?;
        Ok(row.map(|row| SingleSignOn {
            id: row.single_sign_on_id,
            device: row.device,
            expires_at: row.expire_time,
            used_by: row
                .sign_in_id
                .zip(row.session_id)
                .map(|(request, session)| UsedBy {
                    request: request.into(),
                    session: session.into(),
                }),
        }))
    }

    /// Starts a session if the user is an operator. The account of an operator who was invited, or
    /// is of the company, is created.
    pub async fn sign_in_from_provider(
        &self,
        sign_in: &ProviderSignIn,
        now: Timestamp,
    ) -> Result<ProviderSignedIn, PgError> {
        self.db.pg
            .idempotent("identity.sign_in_from_provider", |mut tx| async move {
                let request = sign_in.request;
                let new_session = sign_in.new_session;
                let used: Option<(Option<Uuid>, Option<Uuid>)> = sqlx::query_as(
                    "SELECT sign_in_id, session_id FROM single_sign_ons WHERE single_sign_on_id = $1",
                )
                .bind(sign_in.single_sign_on.id)
                .fetch_optional(&mut *tx)
                .await?;
                match used {
                    Some((None, _)) => {}
                    Some((Some(by), Some(id))) if by == request.uuid() => {
                        let session = session(&mut *tx, id.into()).await?;
                        return Ok(session.map_or(ProviderSignedIn::Used, ProviderSignedIn::Session));
                    }
                    Some(_) | None => return Ok(ProviderSignedIn::Used),
                }
                let Some(operator) = operator(&mut tx, sign_in, now).await? else {
                    return Ok(ProviderSignedIn::NotInvited);
                };
                if !is_same_subject(&mut tx, operator, sign_in).await? {
                    return Ok(ProviderSignedIn::Another);
                }
                if let Some(role) = sign_in.role {
                    set_role(&mut tx, operator, role, now).await?;
                }
                sqlx::query(
                    "UPDATE single_sign_ons SET sign_in_id = $2, session_id = $3 WHERE single_sign_on_id = $1",
                )
                .bind(sign_in.single_sign_on.id)
                .bind(request.uuid())
                .bind(new_session.uuid())
                .execute(&mut *tx)
                .await?;
                tries::succeeded(&mut tx, sign_in.try_id).await?;
                let new = NewSession {
                    id: new_session,
                    account: operator.uuid(),
                    device: &sign_in.single_sign_on.device,
                    ends_at: Some(sign_in.session_ends_at),
                };
                insert_session(&mut tx, &new, now).await?;
                let session = session(&mut *tx, new_session).await?;
                Ok(session.map_or(ProviderSignedIn::Used, ProviderSignedIn::Session))
            })
            .await
    }

    /// Deletes browsers that have not come back in time.
    pub(crate) async fn delete_old_single_sign_ons(&self, now: Timestamp) -> Result<(), PgError> {
        self.db
            .pg
            .single_statement("identity.delete_single_sign_ons", || {
                sqlx::query("DELETE FROM single_sign_ons WHERE expire_time < $1").bind(now)
            })
            .await?;
        Ok(())
    }
}

/// The operator with the user's address. An account is created for somebody who may be an operator,
/// but not again for one who was removed, unless they were invited again.
async fn operator(
    connection: &mut PgConnection,
    sign_in: &ProviderSignIn,
    now: Timestamp,
) -> Result<Option<OperatorId>, PgError> {
    let known: Option<(Uuid, bool)> = sqlx::query_as(
        "SELECT a.account_id, o.account_id IS NOT NULL FROM accounts a LEFT JOIN operators o USING (account_id) \
         WHERE a.email = $1",
    )
    .bind(sign_in.email.as_str())
    .fetch_optional(&mut *connection)
    .await?;
    if let Some((id, true)) = known {
        return Ok(Some(id.into()));
    }
    let invitation: Option<(Option<String>, Option<String>)> = sqlx::query_as(
        "SELECT fleet, operator_role FROM operator_links WHERE email = $1 AND session_id IS NULL AND expire_time > $2 \
         ORDER BY create_time DESC LIMIT 1",
    )
    .bind(sign_in.email.as_str())
    .bind(now)
    .fetch_optional(&mut *connection)
    .await?;
    let role_of_new_colleague = sign_in.role_of_company.filter(|_| known.is_none());
    let (fleet, role) = match (invitation, role_of_new_colleague) {
        (Some((fleet, role)), _) => (stored_or_house(fleet)?, stored_or_administrator(role)?),
        (None, Some(role)) => (None, role),
        (None, None) => return Ok(None),
    };
    let email = &sign_in.email;
    let new_account = sign_in.new_account;
    let id = operator_links::find_or_create_account(connection, email, new_account, now).await?;
    // An invitation to a partner fleet must not make an operator of the house.
    operator_links::set_rights(connection, id, fleet.as_ref(), role).await?;
    // No password has an empty hash. The key of an authenticator app follows from a link, and this
    // one does not exist.
    sqlx::query(
        "INSERT INTO operators (account_id, password_hash, link_id, totp_step, sign_in_id, session_id, create_time) \
         VALUES ($1, '', gen_random_uuid(), 0, $2, $3, $4)",
    )
    .bind(id.uuid())
    .bind(sign_in.request.uuid())
    .bind(sign_in.new_session.uuid())
    .bind(now)
    .execute(connection)
    .await?;
    Ok(Some(id))
}

/// Whether the provider means the same person as at the operator's first sign-in there.
async fn is_same_subject(
    connection: &mut PgConnection,
    operator: OperatorId,
    sign_in: &ProviderSignIn,
) -> Result<bool, PgError> {
    sqlx::query(
        "INSERT INTO operator_subjects (account_id, issuer, client_id, subject) VALUES ($1, $2, $3, $4) \
         ON CONFLICT DO NOTHING",
    )
    .bind(operator.uuid())
    .bind(&sign_in.issuer)
    .bind(&sign_in.client_id)
    .bind(&sign_in.subject)
    .execute(&mut *connection)
    .await?;
    let known: String = sqlx::query_scalar(
        "SELECT subject FROM operator_subjects WHERE account_id = $1 AND issuer = $2 AND client_id = $3",
    )
    .bind(operator.uuid())
    .bind(&sign_in.issuer)
    .bind(&sign_in.client_id)
    .fetch_one(connection)
    .await?;
    Ok(known == sign_in.subject)
}
