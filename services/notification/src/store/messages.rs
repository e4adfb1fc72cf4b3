//! Reads and acknowledges messages.

use hexcab_pg::PgError;
use hexcab_types::{Currency, Money, Timestamp};
use sqlx::Row as _;
use uuid::Uuid;

use super::{Store, invalid_row};
use crate::domain::{
    message::{Kind, Message},
    user::User,
};

/// How far a user's log is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, sqlx::FromRow)]
pub struct LogState {
    pub last_seq: i64,
    /// All messages up to this one are acknowledged.
    pub acknowledged_seq: i64,
}

#[derive(sqlx::FromRow)]
struct MessageRow {
    user_name: String,
    seq: i64,
    kind: String,
    trip_id: Uuid,
    offer_number: i32,
    reason: String,
    text: String,
    fleet_title: String,
    amount_minor: Option<i64>,
    currency: Option<String>,
    create_time: Timestamp,
    expire_time: Option<Timestamp>,
}

impl TryFrom<MessageRow> for Message {
    type Error = PgError;

    fn try_from(row: MessageRow) -> Result<Self, PgError> {
        let money = |(minor, currency): (i64, String)| {
            let currency: Currency = currency.parse().map_err(invalid_row)?;
            Ok::<_, PgError>(Money::new(minor, currency))
        };
        Ok(Self {
            seq: row.seq,
            // One message must not hold up the stream, which has those of all users.
            kind: Kind::parse(&row.kind),
            trip: row.trip_id.into(),
            offer_number: row.offer_number,
            reason: row.reason,
            text: row.text,
            fleet_title: row.fleet_title,
            amount: row.amount_minor.zip(row.currency).map(money).transpose()?,
            created_at: row.create_time,
            expires_at: row.expire_time,
        })
    }
}

impl Store {
    /// Reads the messages of several users, each after a number: at most `size` for each user, the
    /// oldest first. Users without such messages are left out.
    pub async fn messages(
        &self,
        users: &[(String, i64)],
        size: u32,
    ) -> Result<Vec<(String, Vec<Message>)>, PgError> {
        let (names, since): (Vec<&str>, Vec<i64>) = users
            .iter()
            .map(|(user, since)| (user.as_str(), *since))
            .unzip();
        let rows: Vec<MessageRow> = sqlx::query_as(
            "SELECT user_name, m.* FROM unnest($1::text[], $2::bigint[]) AS u (user_name, since) \
             JOIN logs l USING (user_name) CROSS JOIN LATERAL (\
             SELECT seq, kind, trip_id, offer_number, reason, amount_minor, currency, create_time, expire_time, fleet_title, \
             CASE WHEN kind = 'LINE_WRITTEN' THEN coalesce((SELECT w.text FROM lines w \
             WHERE w.log_id = messages.log_id AND w.seq = messages.seq), '') ELSE text END AS text \
             FROM messages WHERE log_id = l.log_id AND seq > u.since ORDER BY seq LIMIT $3) m \
             ORDER BY user_name, seq",
        )
        .bind(names)
        .bind(since)
        .bind(i64::from(size))
        .fetch_all(self.pg.pool())
        .await?;
        let mut read: Vec<(String, Vec<Message>)> = Vec::new();
        for row in rows {
            if read.last().is_none_or(|(user, _)| *user != row.user_name) {
                read.push((row.user_name.clone(), Vec::new()));
            }
            if let Some((_, messages)) = read.last_mut() {
                messages.push(row.try_into()?);
            }
        }
        Ok(read)
    }

    /// How far a user's log is. A user without messages is at 0.
    pub async fn log_state(&self, user: User) -> Result<LogState, PgError> {
        let state =
            sqlx::query_as("SELECT last_seq, acknowledged_seq FROM logs WHERE user_name = $1")
                .bind(user.to_string())
                .fetch_optional(self.pg.pool())
                .await?;
        Ok(state.unwrap_or_default())
    }

    /// Deletes what there is about a user: messages, both sides of their conversations, devices,
    /// preferences, and what waits to be sent. The log keeps its last number.
    pub async fn erase(&self, user: User) -> Result<(), PgError> {
        let name = user.to_string();
        self.pg
            .single_statement("notification.erase", || {
                sqlx::query(
                    "WITH erased AS (\
                     DELETE FROM messages m USING logs l WHERE l.user_name = $1 AND m.log_id = l.log_id\
                     ), chosen AS (DELETE FROM preferences WHERE user_name = $1\
                     ), address AS (DELETE FROM emails WHERE user_name = $1\
                     ), codes AS (DELETE FROM email_codes WHERE user_name = $1\
                     ), waiting AS (DELETE FROM notices WHERE user_name = $1\
                     ), early AS (DELETE FROM early_events WHERE user_name = $1\
                     ), written AS (DELETE FROM lines WHERE rider = $1 OR driver = $1\
                     ), called AS (DELETE FROM calls WHERE caller = $1\
                     ) DELETE FROM devices WHERE user_name = $1",
                )
                .bind(&name)
            })
            .await?;
        Ok(())
    }

    /// Acknowledges all messages of a user up to `seq`, and cancels the push notifications and text
    /// messages about them. Returns the last acknowledged one, or `None` if there is no message
    /// `seq`.
    pub async fn acknowledge(&self, user: User, seq: i64) -> Result<Option<i64>, PgError> {
        let name = user.to_string();
        let row = self
            .pg
            .single_statement("notification.acknowledge", || {
                // Acknowledgements can arrive in any order, so the number only grows.
                sqlx::query(
                    "WITH log AS (\
                     UPDATE logs SET acknowledged_seq = greatest(acknowledged_seq, $2) \
                     WHERE user_name = $1 AND last_seq >= $2 RETURNING log_id, acknowledged_seq\
                     ), cancelled AS (\
                     DELETE FROM pushes p USING log WHERE p.log_id = log.log_id AND p.seq <= log.acknowledged_seq\
                     ), texts AS (\
                     DELETE FROM notices n USING log WHERE n.channel = 'SMS' AND n.log_id = log.log_id \
                     AND n.seq <= log.acknowledged_seq\
                     ) SELECT acknowledged_seq FROM log",
                )
                .bind(&name)
                .bind(seq)
            })
            .await?;
        match row {
            Some(row) => Ok(Some(row.try_get(0)?)),
            // A user without messages has no log, and can still acknowledge 0.
            None => Ok((seq == 0).then_some(0)),
        }
    }
}
