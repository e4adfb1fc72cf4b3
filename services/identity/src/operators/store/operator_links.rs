//! One-time links of operators, and the account that an operator sets up with one.

use hexcab_pg::{PgError, invalid_row};
use hexcab_types::{Email, OperatorId, OperatorRole, RequestId, SessionId, Timestamp, id::FleetId};
use sqlx::{PgConnection, PgExecutor};
use uuid::Uuid;

use super::{
    OperatorStore,
    actions::{self, Action},
    roles::{stored_or_administrator, stored_role},
};
use crate::{
    drivers::hooks::stored_or_house,
    operators::domain::operator_link::OperatorLink,
    sign_in::{
        domain::{
            code::{CodeCheck, UsedBy},
            session::Session,
        },
        hooks::{NewSession, insert_session, session},
    },
};

/// A link that is about to be made.
#[derive(Debug, Clone)]
pub struct NewLink {
    pub id: Uuid,
    pub request: RequestId,
    /// The operator's address; none for the first operator.
    pub email: Option<Email>,
    /// The fleet for which the operator will work; none for the house.
    pub fleet: Option<FleetId>,
    /// It may be missing for the first operator, and for somebody who is an operator.
    pub role: Option<OperatorRole>,
    pub invited_by: Option<OperatorId>,
    pub created_at: Timestamp,
    pub expires_at: Timestamp,
    /// What the audit log says, if the gateway does not record the request.
    pub action: Option<Action>,
}

pub enum CreatedLink {
    Link(OperatorLink),
    /// The link is for the first operator, and there is one.
    OperatorExists,
    RoleMissing,
}

pub struct SetUp {
    pub request: RequestId,
    pub link: Uuid,
    pub email: Email,
    pub password_hash: String,
    /// The time step of the code that they have entered.
    pub totp_step: i64,
    pub device: String,
    pub new_account: Uuid,
    pub new_session: SessionId,
    pub session_ends_at: Timestamp,
}

#[derive(sqlx::FromRow)]
struct LinkRow {
    link_id: Uuid,
    email: Option<String>,
    fleet: Option<String>,
    operator_role: Option<String>,
    expire_time: Timestamp,
    set_up_id: Option<Uuid>,
    session_id: Option<Uuid>,
}

impl LinkRow {
    fn link(self) -> Result<OperatorLink, PgError> {
        let email = self.email.map(|email| email.parse()).transpose();
        let used_by = self.set_up_id.zip(self.session_id);
        Ok(OperatorLink {
            id: self.link_id,
            email: email.map_err(invalid_row)?,
            fleet: stored_or_house(self.fleet)?,
            role: stored_or_administrator(self.operator_role)?,
            expires_at: self.expire_time,
            used_by: used_by.map(|(request, session)| UsedBy {
                request: request.into(),
                session: session.into(),
            }),
        })
    }
}

macro_rules! select {
    ($condition:literal) => {
        concat!(
            "SELECT link_id, email, fleet, operator_role, expire_time, set_up_id, session_id FROM operator_links WHERE ",
            $condition
        )
    };
}

impl OperatorStore {
    /// Stores a link. A repeated request gets the same one.
    ///
    /// # Errors
    /// [`PgError::RequestIdReused`] if the request was for another address, or the error of
    /// Postgres.
    pub async fn create_link(&self, new: &NewLink) -> Result<CreatedLink, PgError> {
        self.db
            .pg
            .idempotent("identity.create_link", |mut tx| async move {
                if let Some(link) = find_by_request(&mut *tx, new.request).await? {
                    let is_same =
                        (&link.email, &link.fleet) == (&new.email, &new.fleet) && new.role.is_none_or(|role| role == link.role);
                    return if is_same {
                        Ok(CreatedLink::Link(link))
                    } else {
                        Err(PgError::RequestIdReused)
                    };
                }
                if new.email.is_none() && operator_exists(&mut tx).await? {
                    return Ok(CreatedLink::OperatorExists);
                }
                let Some(role) = role_of_link(&mut tx, new).await? else {
                    return Ok(CreatedLink::RoleMissing);
                };
                let row: LinkRow = sqlx::query_as(
                    "INSERT INTO operator_links \
                     (link_id, request_id, email, create_time, expire_time, fleet, operator_role, invited_by) \
                     VALUES ($1, $2, $3, $4, $5, $6, $7, $8) \
                     RETURNING link_id, email, fleet, operator_role, expire_time, set_up_id, session_id",
                )
                .bind(new.id)
                .bind(new.request.uuid())
                .bind(new.email.as_ref().map(Email::as_str))
                .bind(new.created_at)
                .bind(new.expires_at)
                .bind(new.fleet.as_ref().map(FleetId::as_str))
                .bind(stored_role(role))
                .bind(new.invited_by.map(OperatorId::uuid))
                .fetch_one(&mut *tx)
                .await?;
                if let Some(action) = &new.action {
                    actions::insert(&mut *tx, action).await?;
                }
                row.link().map(CreatedLink::Link)
            })
            .await
    }

    pub async fn link(&self, id: Uuid) -> Result<Option<OperatorLink>, PgError> {
        link(self.db.pg.pool(), id).await
    }

    /// Uses a link: replaces the operator's password and second factor, ends their sessions, and
    /// starts a new one. A repeated request gets the same session. Returns none if the link is not
    /// valid.
    pub async fn use_link(
        &self,
        set_up: &SetUp,
        now: Timestamp,
    ) -> Result<Option<Session>, PgError> {
        self.db
            .pg
            .idempotent("identity.use_link", |mut tx| async move {
                let Some(link) = link(&mut *tx, set_up.link).await? else {
                    return Ok(None);
                };
                match link.check(set_up.request, now) {
                    CodeCheck::Wrong => return Ok(None),
                    CodeCheck::Repeated(id) => return session(&mut *tx, id).await,
                    CodeCheck::Right => {}
                }
                if link.email.is_none() && operator_exists(&mut tx).await? {
                    return Ok(None);
                }
                let operator =
                    find_or_create_account(&mut tx, &set_up.email, set_up.new_account, now).await?;
                set_rights(&mut tx, operator, link.fleet.as_ref(), link.role).await?;
                replace_credentials(&mut tx, operator, set_up, now).await?;
                let new = NewSession {
                    id: set_up.new_session,
                    account: operator.uuid(),
                    device: &set_up.device,
                    ends_at: Some(set_up.session_ends_at),
                };
                insert_session(&mut tx, &new, now).await?;
                end_links(&mut tx, set_up).await?;
                session(&mut *tx, set_up.new_session).await
            })
            .await
    }
}

async fn link(executor: impl PgExecutor<'_>, id: Uuid) -> Result<Option<OperatorLink>, PgError> {
    let row: Option<LinkRow> = sqlx::query_as(select!("link_id = $1"))
        .bind(id)
        .fetch_optional(executor)
        .await?;
    row.map(LinkRow::link).transpose()
}

async fn find_by_request(
    executor: impl PgExecutor<'_>,
    request: RequestId,
) -> Result<Option<OperatorLink>, PgError> {
    let row: Option<LinkRow> = sqlx::query_as(select!("request_id = $1"))
        .bind(request.uuid())
        .fetch_optional(executor)
        .await?;
    row.map(LinkRow::link).transpose()
}

async fn role_of_link(
    connection: &mut PgConnection,
    new: &NewLink,
) -> Result<Option<OperatorRole>, PgError> {
    if new.role.is_some() {
        return Ok(new.role);
    }
    let Some(email) = &new.email else {
        // The first operator must be able to invite the others.
        return Ok(Some(OperatorRole::Administrator));
    };
    sqlx::query_scalar(
        "SELECT operator_role FROM operators JOIN accounts USING (account_id) WHERE email = $1",
    )
    .bind(email.as_str())
    .fetch_optional(connection)
    .await?
    .map(stored_or_administrator)
    .transpose()
}

async fn operator_exists(connection: &mut PgConnection) -> Result<bool, PgError> {
    Ok(sqlx::query_scalar("SELECT EXISTS (SELECT FROM operators)")
        .fetch_one(connection)
        .await?)
}

pub(super) async fn find_or_create_account(
    connection: &mut PgConnection,
    email: &Email,
    new_account: Uuid,
    now: Timestamp,
) -> Result<OperatorId, PgError> {
    sqlx::query(
        "INSERT INTO accounts (account_id, role, email, create_time) VALUES ($1, 'OPERATOR', $2, $3) \
         ON CONFLICT ON CONSTRAINT accounts_email_once DO NOTHING",
    )
    .bind(new_account)
    .bind(email.as_str())
    .bind(now)
    .execute(&mut *connection)
    .await?;
    let id: Uuid = sqlx::query_scalar("SELECT account_id FROM accounts WHERE email = $1")
        .bind(email.as_str())
        .fetch_one(connection)
        .await?;
    Ok(id.into())
}

/// Sets the fleet and the role of a new operator, or of one who was removed. Somebody who is an
/// operator keeps theirs, so that a new link for a lost phone gives them no other rights.
pub(super) async fn set_rights(
    connection: &mut PgConnection,
    operator: OperatorId,
    fleet: Option<&FleetId>,
    role: OperatorRole,
) -> Result<(), PgError> {
    sqlx::query(
        "UPDATE accounts SET fleet = $2, operator_role = $3 WHERE account_id = $1 \
         AND (fleet IS DISTINCT FROM $2 OR operator_role IS DISTINCT FROM $3) \
         AND NOT EXISTS (SELECT FROM operators WHERE account_id = $1)",
    )
    .bind(operator.uuid())
    .bind(fleet.map(FleetId::as_str))
    .bind(stored_role(role))
    .execute(connection)
    .await?;
    Ok(())
}

async fn replace_credentials(
    connection: &mut PgConnection,
    operator: OperatorId,
    set_up: &SetUp,
    now: Timestamp,
) -> Result<(), PgError> {
    // Somebody else may have used the old password, and added a passkey of their own.
    for statement in [
        "DELETE FROM sessions WHERE account_id = $1",
        "DELETE FROM passkeys WHERE account_id = $1",
        "DELETE FROM recovery_codes WHERE account_id = $1",
        "DELETE FROM operator_subjects WHERE account_id = $1",
    ] {
        sqlx::query(statement)
            .bind(operator.uuid())
            .execute(&mut *connection)
            .await?;
    }
    sqlx::query(
        "INSERT INTO operators (account_id, password_hash, link_id, totp_step, sign_in_id, session_id, create_time) \
         VALUES ($1, $2, $3, $4, $5, $6, $7) ON CONFLICT (account_id) DO UPDATE \
         SET password_hash = excluded.password_hash, link_id = excluded.link_id, totp_step = excluded.totp_step, \
         sign_in_id = excluded.sign_in_id, session_id = excluded.session_id",
    )
    .bind(operator.uuid())
    .bind(&set_up.password_hash)
    .bind(set_up.link)
    .bind(set_up.totp_step)
    .bind(set_up.request.uuid())
    .bind(set_up.new_session.uuid())
    .bind(now)
    .execute(connection)
    .await?;
    Ok(())
}

/// Uses the link up, and deletes the operator's other open links.
async fn end_links(connection: &mut PgConnection, set_up: &SetUp) -> Result<(), PgError> {
    sqlx::query("UPDATE operator_links SET set_up_id = $2, session_id = $3 WHERE link_id = $1")
        .bind(set_up.link)
        .bind(set_up.request.uuid())
        .bind(set_up.new_session.uuid())
        .execute(&mut *connection)
        .await?;
    sqlx::query("DELETE FROM operator_links WHERE email = $1 AND session_id IS NULL")
        .bind(set_up.email.as_str())
        .execute(connection)
        .await?;
    Ok(())
}
