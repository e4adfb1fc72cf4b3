//! How operators sign in. A code is used by one compare-and-set of its time step.

use hexcab_pg::{PgError, push_page};
use hexcab_types::{
    Email, OperatorId, OperatorRole, Page, PageToken, RequestId, SessionId, Timestamp, id::FleetId,
};
use sqlx::{PgConnection, PgExecutor, Postgres, QueryBuilder};
use uuid::Uuid;

use super::{
    OperatorStore, recovery_codes,
    roles::{revoke_grants, set_role, stored_or_administrator},
    tries,
};
use crate::{
    drivers::hooks::stored_or_house,
    operators::domain::totp::{self, LastCode},
    sign_in::{
        domain::{code::CodeCheck, session::Session},
        hooks::{NewSession, insert_session, session},
    },
};

/// An operator who can sign in.
#[derive(Debug, Clone)]
pub struct Operator {
    pub id: OperatorId,
    pub email: String,
    /// The fleet for which they work; none for the house.
    pub fleet: Option<FleetId>,
    pub role: OperatorRole,
    /// When they set up their account.
    pub created_at: Timestamp,
}

#[derive(Debug, Clone, sqlx::FromRow)]
pub struct Profile {
    /// Their address.
    pub email: String,
    /// Whether they have a password. Others sign in by single sign-on.
    pub has_password: bool,
}

/// What is needed to check a password and a code.
#[derive(Clone)]
pub struct Credentials {
    pub operator: OperatorId,
    pub password_hash: String,
    /// The link to which the key of the authenticator app belongs.
    pub link: Uuid,
    pub last_code: LastCode,
}

/// An attempt to sign in whose password was right.
pub struct OperatorSignIn {
    /// The id of the try that the limits count.
    pub try_id: Uuid,
    pub request: RequestId,
    pub email: Email,
    /// The hash that the password had.
    pub password_hash: String,
    pub second_factor: EnteredFactor,
    pub device: String,
    pub new_session: SessionId,
    pub session_ends_at: Timestamp,
}

pub enum EnteredFactor {
    /// The time step of the code of the authenticator app, if it is valid now.
    App(Option<i64>),
    /// The hash of the recovery code.
    Recovery([u8; 32]),
}

#[derive(sqlx::FromRow)]
struct CredentialsRow {
    account_id: Uuid,
    password_hash: String,
    link_id: Uuid,
    totp_step: i64,
    sign_in_id: Uuid,
    session_id: Uuid,
}

impl From<CredentialsRow> for Credentials {
    fn from(row: CredentialsRow) -> Self {
        Self {
            operator: row.account_id.into(),
            password_hash: row.password_hash,
            link: row.link_id,
            last_code: totp::used(row.totp_step, row.sign_in_id.into(), row.session_id.into()),
        }
    }
}

#[derive(sqlx::FromRow)]
struct OperatorRow {
    account_id: Uuid,
    email: String,
    fleet: Option<String>,
    operator_role: Option<String>,
    create_time: Timestamp,
}

impl OperatorRow {
    fn operator(self) -> Result<Operator, PgError> {
        Ok(Operator {
            id: self.account_id.into(),
            email: self.email,
            fleet: stored_or_house(self.fleet)?,
            role: stored_or_administrator(self.operator_role)?,
            created_at: self.create_time,
        })
    }
}

/// What has become of a request to change or remove an operator.
#[derive(Debug, Clone)]
pub enum Changed<T> {
    Done(T),
    /// There is no such operator.
    NotFound,
    /// Nobody could manage the other operators any more.
    LastAdministrator,
}

impl OperatorStore {
    pub async fn credentials(&self, email: &Email) -> Result<Option<Credentials>, PgError> {
        credentials(self.db.pg.pool(), email).await
    }

    /// Reads what an operator can sign in with. Returns none if there is no such operator.
    pub async fn operator_profile(&self, id: OperatorId) -> Result<Option<Profile>, PgError> {
        Ok(sqlx::query_as(
            "SELECT a.email, o.password_hash <> '' AS has_password \
             FROM operators o JOIN accounts a USING (account_id) WHERE o.account_id = $1",
        )
        .bind(id.uuid())
        .fetch_optional(self.db.pg.pool())
        .await?)
    }

    /// Starts a session if the code is right. A repeated request gets the same session. Returns
    /// none if the code is wrong, or the password was changed in the meantime.
    pub async fn sign_in_operator(
        &self,
        sign_in: &OperatorSignIn,
        now: Timestamp,
    ) -> Result<Option<Session>, PgError> {
        self.db
            .pg
            .idempotent("identity.sign_in_operator", |mut tx| async move {
                let current = credentials(&mut *tx, &sign_in.email).await?;
                // The password was checked before this transaction, because hashing takes long.
                let unchanged = |it: &Credentials| it.password_hash == sign_in.password_hash;
                let Some(current) = current.filter(unchanged) else {
                    return Ok(None);
                };
                let operator = current.operator;
                let request = sign_in.request;
                let check = match &sign_in.second_factor {
                    EnteredFactor::App(step) => totp::check(*step, current.last_code, request),
                    EnteredFactor::Recovery(hash) => {
                        recovery_codes::check(&mut tx, operator, hash, request).await?
                    }
                };
                if check == CodeCheck::Wrong {
                    return Ok(None);
                }
                tries::succeeded(&mut tx, sign_in.try_id).await?;
                if let CodeCheck::Repeated(id) = check {
                    return session(&mut *tx, id).await;
                }
                match &sign_in.second_factor {
                    EnteredFactor::App(step) => {
                        // The stored time step keeps the same code from being used a second time.
                        sqlx::query(
                            "UPDATE operators SET totp_step = $2, sign_in_id = $3, session_id = $4 \
                             WHERE account_id = $1",
                        )
                        .bind(operator.uuid())
                        .bind(step)
                        .bind(request.uuid())
                        .bind(sign_in.new_session.uuid())
                        .execute(&mut *tx)
                        .await?;
                    }
                    EnteredFactor::Recovery(hash) => {
                        let session = sign_in.new_session;
                        recovery_codes::used(&mut tx, operator, hash, request, session).await?;
                    }
                }
                let new = NewSession {
                    id: sign_in.new_session,
                    account: operator.uuid(),
                    device: &sign_in.device,
                    ends_at: Some(sign_in.session_ends_at),
                };
                insert_session(&mut tx, &new, now).await?;
                session(&mut *tx, sign_in.new_session).await
            })
            .await
    }

    /// Reads a page of operators, newest first, and the token of the next page.
    pub async fn operators(
        &self,
        page: &Page,
    ) -> Result<(Vec<Operator>, Option<PageToken>), PgError> {
        let mut query = QueryBuilder::<Postgres>::new(
            "SELECT o.account_id, a.email, a.fleet, a.operator_role, o.create_time \
             FROM operators o JOIN accounts a USING (account_id) WHERE true",
        );
        push_page(&mut query, page, "o.create_time", "o.account_id");
        let rows: Vec<OperatorRow> = query.build_query_as().fetch_all(self.db.pg.pool()).await?;
        let mut operators: Vec<Operator> = rows
            .into_iter()
            .map(OperatorRow::operator)
            .collect::<Result<_, PgError>>()?;
        let next = page.next_token(&mut operators, |last| PageToken {
            created_at: last.created_at,
            id: last.id.uuid(),
        });
        Ok((operators, next))
    }

    pub async fn set_operator_role(
        &self,
        operator: OperatorId,
        role: OperatorRole,
        now: Timestamp,
    ) -> Result<Changed<Operator>, PgError> {
        self.db
            .pg
            .idempotent("identity.set_operator_role", |mut tx| async move {
                // SERIALIZABLE keeps two administrators from demoting each other at the same
                // moment.
                if role != OperatorRole::Administrator
                    && is_last_administrator(&mut tx, operator).await?
                {
                    return Ok(Changed::LastAdministrator);
                }
                set_role(&mut tx, operator, role, now).await?;
                let mut changed = operators_among(&mut *tx, &[operator.uuid()]).await?;
                Ok(changed.pop().map_or(Changed::NotFound, Changed::Done))
            })
            .await
    }

    /// Ends an operator's sessions and open links, deletes their credentials, and revokes the keys
    /// and links that they have created.
    pub async fn remove_operator(
        &self,
        operator: OperatorId,
        now: Timestamp,
    ) -> Result<Changed<()>, PgError> {
        let id = operator.uuid();
        self.db.pg
            .idempotent("identity.remove_operator", |mut tx| async move {
                if is_last_administrator(&mut tx, operator).await? {
                    return Ok(Changed::LastAdministrator);
                }
                for statement in [
                    "DELETE FROM operators WHERE account_id = $1",
                    "DELETE FROM sessions s USING accounts a \
                     WHERE a.account_id = s.account_id AND a.account_id = $1 AND a.role = 'OPERATOR'",
                    "DELETE FROM operator_links l USING accounts a \
                     WHERE a.email = l.email AND a.account_id = $1 AND l.session_id IS NULL",
                ] {
                    sqlx::query(statement).bind(id).execute(&mut *tx).await?;
                }
                revoke_grants(&mut tx, operator, now).await?;
                Ok(Changed::Done(()))
            })
            .await
    }
}

/// Those of these accounts that are operators.
pub(crate) async fn operators_among(
    executor: impl PgExecutor<'_>,
    ids: &[Uuid],
) -> Result<Vec<Operator>, PgError> {
    let rows: Vec<OperatorRow> = sqlx::query_as(
        "SELECT o.account_id, a.email, a.fleet, a.operator_role, o.create_time \
         FROM operators o JOIN accounts a USING (account_id) WHERE o.account_id = ANY ($1)",
    )
    .bind(ids)
    .fetch_all(executor)
    .await?;
    rows.into_iter().map(OperatorRow::operator).collect()
}

/// Whether this operator is the only administrator of the house, and there are other operators.
async fn is_last_administrator(
    connection: &mut PgConnection,
    operator: OperatorId,
) -> Result<bool, PgError> {
    Ok(sqlx::query_scalar(
        "SELECT count(*) > 1 AND bool_or(account_id = $1 AND fleet IS NULL AND operator_role IS NULL) \
             AND NOT bool_or(account_id <> $1 AND fleet IS NULL AND operator_role IS NULL) \
         FROM operators JOIN accounts USING (account_id)",
    )
    .bind(operator.uuid())
    .fetch_one(connection)
    .await?)
}

async fn credentials(
    executor: impl PgExecutor<'_>,
    email: &Email,
) -> Result<Option<Credentials>, PgError> {
    let row: Option<CredentialsRow> = sqlx::query_as(
        "SELECT o.account_id, o.password_hash, o.link_id, o.totp_step, o.sign_in_id, o.session_id \
         FROM operators o JOIN accounts a USING (account_id) WHERE a.email = $1",
    )
    .bind(email.as_str())
    .fetch_optional(executor)
    .await?;
    Ok(row.map(Into::into))
}
