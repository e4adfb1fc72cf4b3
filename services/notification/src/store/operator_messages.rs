//! Writes a message that no event causes, such as an operator's, into the log of its user, in one
//! statement with the push notifications about it.

use hexcab_pg::{PgError, named};
use hexcab_types::{RequestId, Timestamp, TripId};
use sqlx::Row as _;
use uuid::Uuid;

use super::{Store, record::ACKNOWLEDGE_WITHIN, streams::SEEN_WITHIN};
use crate::{
    domain::{
        message::{Kind, Message},
        user::User,
    },
    wake_ups::CHANNEL,
};

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct OperatorMessage {
    /// The id of the request. Repeating it writes no second message.
    pub request: RequestId,
    pub user: User,
    pub text: String,
    /// The name of the operator's partner fleet; empty for the house.
    pub fleet_title: String,
    /// The trip that it is about, if any.
    pub trip: Option<TripId>,
    /// The city's time.
    pub at: Timestamp,
}

/// The devices of a user with an open session are not notified before `$unacknowledged_at`.
const WRITE: &str = "\
WITH log AS (
    INSERT INTO logs (user_name, last_seq) VALUES ($user, 1)
    ON CONFLICT ON CONSTRAINT logs_one_per_user DO UPDATE SET last_seq = logs.last_seq + 1
    RETURNING log_id, user_name, last_seq
), message AS (
    INSERT INTO messages (log_id, seq, kind, trip_id, offer_number, reason, create_time, write_time, text, fleet_title)
    SELECT log_id, last_seq, $kind, $trip, 0, '', $at, $now, $text, $fleet_title FROM log
), request AS (
    INSERT INTO operator_messages (request_id, seq, create_time, write_time) SELECT $request, last_seq, $at, $now FROM log
), push AS (
    INSERT INTO pushes (device_id, log_id, seq, kind, trip_id, offer_number, expire_time, due_time)
    SELECT device_id, log_id, last_seq, $kind, $trip, 0, $push_until,
           CASE WHEN EXISTS (SELECT FROM stream_users s JOIN streams USING (stream_id)
                             WHERE s.user_name = $user AND seen_time > $seen_after) THEN $unacknowledged_at ELSE $now END
    FROM log JOIN devices USING (user_name)
)
SELECT last_seq, pg_notify($notify_channel, user_name) AS notified FROM log";

impl Store {
    /// Writes a message and returns it with its number. `now` is the machine's time.
    pub async fn send(
        &self,
        kind: Kind,
        new: &OperatorMessage,
        now: Timestamp,
    ) -> Result<Message, PgError> {
        let earlier = self.sent(kind, new).await?;
        if let Some(message) = earlier {
            return Ok(message);
        }
        let trip = new.trip.map_or(Uuid::nil(), TripId::uuid);
        let useful = kind.push_for(None, std::time::Duration::ZERO);
        let user = new.user.to_string();
        let written = self
            .pg
            .single_statement("notification.send", || {
                named!(
                    query,
                    WRITE,
                    user = &user,
                    kind = kind.as_str(),
                    trip,
                    at = new.at,
                    now,
                    text = &new.text,
                    fleet_title = &new.fleet_title,
                    request = new.request.uuid(),
                    seen_after = now - SEEN_WITHIN,
                    unacknowledged_at = now + ACKNOWLEDGE_WITHIN,
                    push_until = now + useful.unwrap_or_default(),
                    notify_channel = CHANNEL,
                )
            })
            .await;
        match written {
            Ok(Some(row)) => Ok(message(kind, new, row.try_get(0)?, new.at)),
            // The same request was carried out at the same time, or its outcome was unknown.
            Ok(None) | Err(_) => {
                let sent = self.sent(kind, new).await?;
                let failure = || {
                    written
                        .err()
                        .unwrap_or(PgError::Sql(sqlx::Error::RowNotFound))
                };
                sent.ok_or_else(failure)
            }
        }
    }

    /// The message that an earlier request with this id has written. It is an error if that was
    /// another message.
    async fn sent(&self, kind: Kind, new: &OperatorMessage) -> Result<Option<Message>, PgError> {
        let row: Option<(i64, Timestamp, bool)> = sqlx::query_as(
            "SELECT seq, create_time, EXISTS (SELECT FROM messages m JOIN logs l USING (log_id) \
                                              WHERE l.user_name = $2 AND m.seq = r.seq AND m.text = $3) \
             FROM operator_messages r WHERE request_id = $1",
        )
        .bind(new.request.uuid())
        .bind(new.user.to_string())
        .bind(&new.text)
        .fetch_optional(self.pg.pool())
        .await?;
        match row {
            None => Ok(None),
            Some((seq, at, true)) => Ok(Some(message(kind, new, seq, at))),
            Some((_, _, false)) => Err(PgError::RequestIdReused),
        }
    }
}

fn message(kind: Kind, new: &OperatorMessage, seq: i64, at: Timestamp) -> Message {
    Message {
        seq,
        kind: Some(kind),
        trip: new.trip.unwrap_or_else(|| Uuid::nil().into()),
        offer_number: 0,
        reason: String::new(),
        amount: None,
        text: new.text.clone(),
        fleet_title: new.fleet_title.clone(),
        created_at: at,
        expires_at: None,
    }
}
