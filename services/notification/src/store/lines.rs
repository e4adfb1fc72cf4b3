//! The lines of conversations. A line is written in one transaction with the message to the other
//! side, and with the push notifications and the text message about it.

use std::time::Duration;

use hexcab_pg::{PgError, Tx, named};
use hexcab_types::{DriverId, Page, PageToken, RequestId, Timestamp, TripId};
use sqlx::PgConnection;
use uuid::Uuid;

use super::{
    Store,
    notices::PASSENGER_SMS,
    record::{ACKNOWLEDGE_WITHIN, PUSH_WITHIN},
    streams::SEEN_WITHIN,
};
use crate::{
    domain::{
        channel::Channel,
        conversation::{Conversation, LINES_MAX, TEXTED_LINES_MAX, Words},
        message::Kind,
        user::User,
    },
    wake_ups::CHANNEL,
};

const KIND: Kind = Kind::LineWritten;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NewLine {
    /// The id of the request. Repeating it writes no second line.
    pub request: RequestId,
    pub conversation: Conversation,
    pub words: Words,
    /// The city's time.
    pub at: Timestamp,
}

#[derive(Debug, Clone, PartialEq, Eq, sqlx::FromRow)]
pub struct Line {
    pub request_id: Uuid,
    pub trip_id: Uuid,
    pub number: i32,
    pub is_from_driver: bool,
    /// The name of a ready sentence, or empty.
    pub sentence: String,
    pub text: String,
    /// The city's time.
    pub create_time: Timestamp,
}

impl NewLine {
    fn numbered(&self, number: i32) -> Line {
        Line {
            request_id: self.request.uuid(),
            trip_id: self.conversation.trip.uuid(),
            number,
            is_from_driver: self.conversation.is_driver,
            sentence: self.words.sentence().to_owned(),
            text: self.words.text().to_owned(),
            create_time: self.at,
        }
    }
}

/// Devices and phones wait for an acknowledgement as they do for the message of an event.
const WRITE: &str = "\
WITH log AS (
    INSERT INTO logs (user_name, last_seq) VALUES ($reader, 1)
    ON CONFLICT ON CONSTRAINT logs_one_per_user DO UPDATE SET last_seq = logs.last_seq + 1
    RETURNING log_id, user_name, last_seq
), wait AS (
    SELECT CASE WHEN EXISTS (SELECT FROM stream_users s JOIN streams USING (stream_id)
                             WHERE s.user_name = $reader AND seen_time > $seen_after)
           THEN $unacknowledged_at::timestamptz ELSE $now::timestamptz END AS until
), message AS (
    INSERT INTO messages (log_id, seq, kind, trip_id, offer_number, reason, create_time, write_time)
    SELECT log_id, last_seq, $kind, $trip, 0, $sentence, $at, $now FROM log
), line AS (
    INSERT INTO lines (trip_id, driver, number, rider, is_from_driver, sentence, text, request_id, log_id, seq, create_time, write_time)
    SELECT $trip, $driver, $number, $rider, $is_from_driver, $sentence, $text, $request, log_id, last_seq, $at, $now FROM log
), push AS (
    INSERT INTO pushes (device_id, log_id, seq, kind, trip_id, offer_number, expire_time, due_time)
    SELECT device_id, log_id, last_seq, $kind, $trip, 0, $push_until, wait.until FROM log JOIN devices USING (user_name), wait
), notice AS (
    INSERT INTO notices (notice_id, channel, user_name, log_id, seq, kind, trip_id, city, about, due_time, expire_time)
    SELECT gen_random_uuid(), $text_channel, user_name, log_id, last_seq, $kind, $trip, $city, $driver,
           CASE WHEN $text_channel = 'PASSENGER_SMS' THEN $now
                WHEN EXISTS (SELECT FROM devices d WHERE d.user_name = $reader) THEN $unpushed_at
                ELSE wait.until END,
           $text_until
    FROM log, wait WHERE $text_channel <> ''
)
SELECT pg_notify($notify_channel, user_name) FROM log";

impl Store {
    /// Writes a line and returns it with its number, or `None` if its writer has written too many.
    /// `now` is the machine's time.
    pub async fn write_line(&self, new: &NewLine, now: Timestamp) -> Result<Option<Line>, PgError> {
        let conversation = &new.conversation;
        let write = |mut tx: Tx| async move {
            if let Some(line) = written_before(&mut tx, new).await? {
                return Ok(Some(line));
            }
            let (number, own_lines): (i32, i64) = sqlx::query_as(
                "SELECT coalesce(max(number), 0) + 1, count(*) FILTER (WHERE is_from_driver = $3) \
                 FROM lines WHERE trip_id = $1 AND driver = $2",
            )
            .bind(conversation.trip.uuid())
            .bind(conversation.driver.name())
            .bind(conversation.is_driver)
            .fetch_one(&mut *tx)
            .await?;
            if own_lines >= LINES_MAX {
                return Ok(None);
            }
            let text_channel = self
                .text_channel(conversation)
                .filter(|_| own_lines < TEXTED_LINES_MAX);
            named!(
                query,
                WRITE,
                reader = conversation.other_side().to_string(),
                kind = KIND.as_str(),
                trip = conversation.trip.uuid(),
                city = &conversation.city,
                rider = conversation.rider.name(),
                driver = conversation.driver.name(),
                is_from_driver = conversation.is_driver,
                number,
                sentence = new.words.sentence(),
                text = new.words.text(),
                request = new.request.uuid(),
                at = new.at,
                now,
                seen_after = now - SEEN_WITHIN,
                unacknowledged_at = now + ACKNOWLEDGE_WITHIN,
                unpushed_at = now + PUSH_WITHIN,
                push_until = now + KIND.push_for(None, Duration::ZERO).unwrap_or_default(),
                text_channel = text_channel.unwrap_or_default(),
                text_until = now + Channel::Sms.useful_for(Duration::ZERO),
                notify_channel = CHANNEL,
            )
            .execute(&mut *tx)
            .await?;
            Ok::<_, PgError>(Some(new.numbered(number)))
        };
        self.pg.idempotent("notification.write_line", write).await
    }

    /// The channel of the text message about a line, if the other side can get one.
    fn text_channel(&self, conversation: &Conversation) -> Option<&'static str> {
        let reader = conversation.other_side();
        let channel = Channel::for_message(KIND, reader)
            .or_else(|| self.text_drivers.channel(KIND, reader))
            .filter(|channel| self.channels.contains(channel))?;
        Some(if conversation.texts_passenger() {
            PASSENGER_SMS
        } else {
            channel.as_str()
        })
    }

    /// The lines of a conversation, the oldest first.
    pub async fn lines(&self, conversation: &Conversation) -> Result<Vec<Line>, PgError> {
        let lines = sqlx::query_as(
            "SELECT request_id, trip_id, number, is_from_driver, sentence, text, create_time FROM lines \
             WHERE trip_id = $1 AND driver = $2 ORDER BY number",
        )
        .bind(conversation.trip.uuid())
        .bind(conversation.driver.name())
        .fetch_all(self.pg.pool())
        .await?;
        Ok(lines)
    }

    pub(crate) async fn has_driver_written(
        &self,
        trip: TripId,
        driver: DriverId,
        since: Timestamp,
    ) -> Result<bool, PgError> {
        Ok(sqlx::query_scalar(
            "SELECT EXISTS (SELECT FROM lines WHERE trip_id = $1 AND driver = $2 AND is_from_driver AND create_time >= $3)",
        )
        .bind(trip.uuid())
        .bind(driver.name())
        .bind(since)
        .fetch_one(self.pg.pool())
        .await?)
    }

    /// A page of the lines that a person wrote, the oldest first.
    pub async fn written_lines(
        &self,
        writer: User,
        page: &Page,
    ) -> Result<(Vec<Line>, Option<PageToken>), PgError> {
        let mut lines: Vec<Line> = sqlx::query_as(
            "SELECT request_id, trip_id, number, is_from_driver, sentence, text, create_time FROM lines \
             WHERE (driver = $1 AND is_from_driver OR rider = $1 AND NOT is_from_driver) \
             AND ($2::timestamptz IS NULL OR (create_time, request_id) > ($2, $3)) \
             ORDER BY create_time, request_id LIMIT $4",
        )
        .bind(writer.to_string())
        .bind(page.after.map(|after| after.created_at))
        .bind(page.after.map(|after| after.id))
        .bind(page.rows())
        .fetch_all(self.pg.pool())
        .await?;
        let next = page.next_token(&mut lines, |line| PageToken {
            created_at: line.create_time,
            id: line.request_id,
        });
        Ok((lines, next))
    }
}

/// The line that an earlier request with this id has written. It is an error if that was another
/// line.
async fn written_before(tx: &mut PgConnection, new: &NewLine) -> Result<Option<Line>, PgError> {
    let found: Option<Line> = sqlx::query_as(
        "SELECT request_id, trip_id, number, is_from_driver, sentence, text, create_time FROM lines WHERE request_id = $1",
    )
    .bind(new.request.uuid())
    .fetch_optional(tx)
    .await?;
    let Some(line) = found else { return Ok(None) };
    let repeated = Line {
        create_time: line.create_time,
        ..new.numbered(line.number)
    };
    if line == repeated {
        Ok(Some(line))
    } else {
        Err(PgError::RequestIdReused)
    }
}
