//! Sessions. A refresh is one compare-and-set of the generation.

use hexcab_bus::outbox;
use hexcab_pg::{PgError, named};
use hexcab_proto::identity::v1::{SessionsEnded, identity_event::Event};
use hexcab_types::{SessionId, Timestamp};
use sqlx::{FromRow as _, PgConnection, PgExecutor};
use uuid::Uuid;

use super::{SignInStore, invalid_row};
use crate::{
    domain::account::{AccountId, Role},
    drivers::hooks::{revoke_position_keys, stored_or_house},
    events,
    operators::hooks::stored_or_administrator,
    sign_in::domain::session::{FIRST_GENERATION, RefreshToken, SESSION_TTL, Session},
};

#[derive(Clone, Copy)]
pub(crate) struct NewSession<'a> {
    pub id: SessionId,
    pub account: Uuid,
    pub device: &'a str,
    /// When the session of an operator ends, also if it is used; none for riders and drivers.
    pub ends_at: Option<Timestamp>,
}

/// How the owner of an account signs in.
#[derive(Debug, Clone, Default, sqlx::FromRow)]
pub struct Contact {
    /// The phone number of a rider or driver.
    pub phone: Option<String>,
    /// The e-mail address of an operator.
    pub email: Option<String>,
    /// The name of their fleet's company; none for the house.
    pub company: Option<String>,
}

pub(crate) async fn insert(
    connection: &mut PgConnection,
    new: &NewSession<'_>,
    now: Timestamp,
) -> Result<(), PgError> {
    // `least` ignores NULL, so a session without a fixed end gets the whole time to live.
    named!(
        query,
        "INSERT INTO sessions (session_id, account_id, device, generation, create_time, \
             refresh_time, expire_time, end_time) \
         VALUES ($id, $account, $device, $generation, $now, \
             $now, least($expires_at, $ends_at), $ends_at)",
        id = new.id.uuid(),
        account = new.account,
        device = new.device,
        generation = FIRST_GENERATION,
        now,
        expires_at = now + SESSION_TTL,
        ends_at = new.ends_at,
    )
    .execute(connection)
    .await?;
    Ok(())
}

/// The columns of [`SessionRow`], from `sessions s` and `accounts a`.
macro_rules! columns {
    () => {
        "s.session_id, s.account_id, a.role, a.fleet, a.operator_role, s.device, s.generation, s.create_time, s.refresh_time, s.expire_time, \
         a.create_time = s.create_time AS created_account"
    };
}

#[derive(sqlx::FromRow)]
struct SessionRow {
    session_id: Uuid,
    account_id: Uuid,
    role: String,
    fleet: Option<String>,
    operator_role: Option<String>,
    device: String,
    generation: i32,
    create_time: Timestamp,
    refresh_time: Timestamp,
    expire_time: Timestamp,
    created_account: bool,
}

impl SessionRow {
    fn session(self) -> Result<Session, PgError> {
        let role = Role::parse(&self.role).ok_or_else(|| invalid_row("the role is unknown"))?;
        Ok(Session {
            id: self.session_id.into(),
            account: AccountId::new(role, self.account_id),
            fleet: stored_or_house(self.fleet)?,
            operator_role: stored_or_administrator(self.operator_role)?,
            device: self.device,
            generation: self.generation,
            created_at: self.create_time,
            refreshed_at: self.refresh_time,
            expires_at: self.expire_time,
            created_account: self.created_account,
        })
    }
}

/// Reads a session, unless it has ended.
pub(crate) async fn session(
    executor: impl PgExecutor<'_>,
    id: SessionId,
) -> Result<Option<Session>, PgError> {
    let row: Option<SessionRow> = sqlx::query_as(concat!(
        "SELECT ",
        columns!(),
        " FROM sessions s JOIN accounts a USING (account_id) WHERE s.session_id = $1"
    ))
    .bind(id.uuid())
    .fetch_optional(executor)
    .await?;
    row.map(SessionRow::session).transpose()
}

impl SignInStore {
    /// Reads a session. Returns none if it has ended or expired.
    pub async fn session(&self, id: SessionId, now: Timestamp) -> Result<Option<Session>, PgError> {
        let session = session(self.db.pg.pool(), id).await?;
        Ok(session.filter(|session| session.expires_at > now))
    }

    /// How the owner of an account signs in. Returns an empty one if there is no such account.
    pub async fn contact(&self, account: AccountId) -> Result<Contact, PgError> {
        let contact = sqlx::query_as(
            "SELECT a.phone, a.email, f.title AS company FROM accounts a LEFT JOIN fleets f USING (fleet) \
             WHERE a.account_id = $1",
        )
        .bind(account.uuid())
        .fetch_optional(self.db.pg.pool())
        .await?;
        Ok(contact.unwrap_or_default())
    }

    /// Replaces the newest refresh token of a session by its successor. Returns none if this is not
    /// the newest one, or the session has ended.
    ///
    /// A token can be newer than the database, after that was restored from a backup. It counts as
    /// the newest one.
    pub async fn replace_newest(
        &self,
        token: RefreshToken,
        now: Timestamp,
    ) -> Result<Option<Session>, PgError> {
        let row = self.db
            .pg
            .single_statement("identity.refresh_session", || {
                sqlx::query(concat!(
                    "UPDATE sessions s SET generation = $2 + 1, refresh_time = $3, expire_time = least($4, s.end_time) FROM accounts a \
                     WHERE a.account_id = s.account_id AND s.session_id = $1 AND s.generation <= $2 \
                     AND s.expire_time > $3 RETURNING ",
                    columns!()
                ))
                .bind(token.session.uuid())
                .bind(token.generation)
                .bind(now)
                .bind(now + SESSION_TTL)
            })
            .await?;
        row.map(|row| SessionRow::from_row(&row)?.session())
            .transpose()
    }

    /// The open sessions of an account, the newest first.
    pub async fn sessions(
        &self,
        account: AccountId,
        now: Timestamp,
    ) -> Result<Vec<Session>, PgError> {
        let rows: Vec<SessionRow> = sqlx::query_as(concat!(
            "SELECT ",
            columns!(),
            " FROM sessions s JOIN accounts a USING (account_id) \
             WHERE a.account_id = $1 AND a.role = $2 AND s.expire_time > $3 ORDER BY s.create_time DESC, s.session_id"
        ))
        .bind(account.uuid())
        .bind(account.role().as_str())
        .bind(now)
        .fetch_all(self.db.pg.pool())
        .await?;
        rows.into_iter().map(SessionRow::session).collect()
    }

    /// Ends one session of an account, or all of them together with its position keys.
    pub async fn end_sessions(
        &self,
        account: AccountId,
        session: Option<SessionId>,
        now: Timestamp,
    ) -> Result<(), PgError> {
        self.db.pg
            .idempotent("identity.end_sessions", |mut tx| async move {
                let ended = sqlx::query_scalar(
                    "DELETE FROM sessions s USING accounts a WHERE a.account_id = s.account_id \
                     AND a.account_id = $1 AND a.role = $2 AND ($3::uuid IS NULL OR s.session_id = $3) RETURNING s.session_id",
                )
                .bind(account.uuid())
                .bind(account.role().as_str())
                .bind(session.map(SessionId::uuid))
                .fetch_all(&mut *tx)
                .await?;
                if let (AccountId::Driver(driver), None) = (account, session) {
                    revoke_position_keys(&mut tx, driver, now).await?;
                }
                publish_end(&mut tx, account, ended, session.is_none(), now).await
            })
            .await
    }
}

/// Tells notification that these sessions have ended, so that a lost phone is not notified.
pub(super) async fn publish_end(
    connection: &mut PgConnection,
    account: AccountId,
    ended: Vec<Uuid>,
    all: bool,
    now: Timestamp,
) -> Result<(), PgError> {
    // Operators have no devices that get notifications.
    if ended.is_empty() || account.role() == Role::Operator {
        return Ok(());
    }
    let sessions = ended.into_iter().map(|id| SessionId::from(id).name());
    let event = Event::SessionsEnded(SessionsEnded {
        sessions: sessions.collect(),
        all,
    });
    outbox::append(connection, &events::outgoing(account, event, now)).await?;
    Ok(())
}
