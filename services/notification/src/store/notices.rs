//! Text messages and e-mails that wait to be sent. The replica that sends one holds a lease on it,
//! so that no other sends it, too.

use std::time::Duration;

use hexcab_pg::{PgError, Tx};
use hexcab_types::{Named as _, Timestamp, TripId};
use sqlx::FromRow;
use uuid::Uuid;

use super::{Store, invalid_row, preferences::PreferencesRow, readable};
use crate::domain::{channel::Channel, message::Kind, preferences::Preferences, user::User};

/// The channel of text messages to the passenger of a user's trip. Unlike those to the user, they
/// are not cancelled when the user reads the message in the app.
pub(super) const PASSENGER_SMS: &str = "PASSENGER_SMS";

/// The values of the column `channel` that the sender of a channel handles.
fn handled_by(channel: Channel) -> Vec<&'static str> {
    match channel {
        Channel::Sms => vec![channel.as_str(), PASSENGER_SMS],
        Channel::Email => vec![channel.as_str()],
    }
}

/// A text message or e-mail that must be sent now.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Notice {
    /// Its id, which is the same in all attempts.
    pub id: Uuid,
    pub user: User,
    /// Whether it goes to the passenger of the user's trip, and not to the user.
    pub is_to_passenger: bool,
    pub kind: Kind,
    /// The reason of its message, or the name of a ready sentence, or empty.
    pub reason: String,
    /// The text of a line, or empty.
    pub text: String,
    /// When the new car of an exchange arrives, seconds. Otherwise 0.
    pub pickup_eta_s: i32,
    /// The id of the city, or empty if it is unknown.
    pub city: String,
    pub trip: TripId,
    /// The driver or receipt that it is about, the number of the offer in a message to a driver, or
    /// empty.
    pub about: String,
    /// The number of this attempt, from 1.
    pub attempt: i32,
    /// Whether an earlier attempt was interrupted after the provider may have got it.
    pub was_handed_over: bool,
    pub preferences: Preferences,
    /// The confirmed address for receipts.
    pub email: Option<String>,
}

#[derive(FromRow)]
struct NoticeRow {
    notice_id: Uuid,
    user_name: String,
    channel: String,
    kind: String,
    reason: Option<String>,
    text: Option<String>,
    pickup_eta_s: i32,
    trip_id: Uuid,
    city: String,
    about: String,
    attempts: i32,
    handed_over: bool,
    #[sqlx(flatten)]
    preferences: PreferencesRow,
    email: Option<String>,
}

impl TryFrom<NoticeRow> for Notice {
    type Error = PgError;

    fn try_from(row: NoticeRow) -> Result<Self, PgError> {
        let kind = Kind::parse(&row.kind);
        Ok(Self {
            id: row.notice_id,
            user: User::from_name(&row.user_name).map_err(invalid_row)?,
            kind: kind.ok_or_else(|| invalid_row(format!("kind {:?}", row.kind)))?,
            is_to_passenger: row.channel == PASSENGER_SMS,
            reason: row.reason.unwrap_or_default(),
            text: row.text.unwrap_or_default(),
            pickup_eta_s: row.pickup_eta_s,
            trip: row.trip_id.into(),
            city: row.city,
            about: row.about,
            attempt: row.attempts,
            was_handed_over: row.handed_over,
            preferences: row.preferences.try_into()?,
            email: row.email,
        })
    }
}

impl Store {
    /// Takes up to `many` notices of a channel that are due. Nobody else gets them during the
    /// lease.
    pub async fn claim_notices(
        &self,
        channel: Channel,
        now: Timestamp,
        lease: Duration,
        many: i64,
    ) -> Result<Vec<Notice>, PgError> {
        let claim = |mut tx: Tx| async move {
            let rows: Vec<NoticeRow> = sqlx::query_as(
                "WITH taken AS MATERIALIZED (SELECT notice_id FROM notices WHERE channel = ANY ($1) AND due_time <= $2 \
                 AND expire_time > $2 ORDER BY due_time LIMIT $4 FOR UPDATE SKIP LOCKED), \
                 claimed AS (UPDATE notices n SET due_time = $3, attempts = attempts + 1 FROM taken \
                 WHERE n.notice_id = taken.notice_id RETURNING n.*) \
                 SELECT c.notice_id, c.user_name, c.kind, c.trip_id, c.city, c.about, c.attempts, c.handed_over, p.language, p.push, p.sms, \
                 p.quiet_from, p.quiet_to, p.time_zone, e.address AS email, c.channel, c.pickup_eta_s, m.reason, l.text \
                 FROM claimed c \
                 LEFT JOIN preferences p USING (user_name) LEFT JOIN emails e ON e.user_name = c.user_name AND e.confirmed \
                 LEFT JOIN messages m ON m.log_id = c.log_id AND m.seq = c.seq \
                 LEFT JOIN lines l ON l.log_id = c.log_id AND l.seq = c.seq",
            )
            .bind(handled_by(channel))
            .bind(now)
            .bind(now + lease)
            .bind(many)
            .fetch_all(&mut *tx)
            .await?;
            Ok::<_, PgError>(rows)
        };
        let rows = self
            .pg
            .serializable("notification.claim_notices", claim)
            .await?;
        Ok(readable(rows))
    }

    /// Records that the provider gets a notice now. Returns false if it must not be sent any more,
    /// because the user has read the message in the meantime, or another replica has taken the
    /// notice.
    pub async fn hand_over(&self, notice: &Notice) -> Result<bool, PgError> {
        let row = self
            .pg
            .single_statement("notification.hand_over", || {
                sqlx::query(
                    "UPDATE notices SET handed_over = true WHERE notice_id = $1 AND attempts = $2 RETURNING notice_id",
                )
                .bind(notice.id)
                .bind(notice.attempt)
            })
            .await?;
        Ok(row.is_some())
    }

    /// Sends a notice again at this time. `handed_over` is false if the provider has certainly not
    /// taken it.
    pub async fn retry_notice(
        &self,
        notice: &Notice,
        at: Timestamp,
        handed_over: bool,
    ) -> Result<(), PgError> {
        self.pg
            .single_statement("notification.retry_notice", || {
                sqlx::query(
                    "UPDATE notices SET due_time = $3, handed_over = $4 WHERE notice_id = $1 AND attempts = $2",
                )
                .bind(notice.id)
                .bind(notice.attempt)
                .bind(at)
                .bind(handed_over)
            })
            .await?;
        Ok(())
    }

    /// Deletes a notice that was sent or must not be sent.
    pub async fn delete_notice(&self, notice: Uuid) -> Result<(), PgError> {
        self.pg
            .single_statement("notification.delete_notice", || {
                sqlx::query("DELETE FROM notices WHERE notice_id = $1").bind(notice)
            })
            .await?;
        Ok(())
    }

    pub async fn next_notice(
        &self,
        channel: Channel,
        now: Timestamp,
    ) -> Result<Option<Timestamp>, PgError> {
        // The subqueries hide the values from the planner, which would otherwise plan each call.
        let next = sqlx::query_scalar(
            "SELECT due_time FROM notices WHERE channel = ANY (ARRAY (SELECT unnest($1::text[]))) AND expire_time > (SELECT $2)
             ORDER BY due_time LIMIT 1",
        );
        Ok(next
            .bind(handled_by(channel))
            .bind(now)
            .fetch_optional(self.pg.pool())
            .await?)
    }
}
