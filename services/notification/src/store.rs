//! The Postgres database of notification. Changes are SERIALIZABLE transactions, so they may run
//! several times.
//!
//! - [`schema`]: creates the tables; [`months`]: the partitions of the messages
//! - [`record`]: writes the messages, notifications and deliveries of events in one statement
//! - [`early_events`]: events of payments that wait for the event of their trip
//! - [`operator_messages`]: writes the messages of operators
//! - [`lines`]: what riders and drivers write to each other; [`calls`]: their masked calls
//! - [`messages`]: reads and acknowledges messages; [`streams`]: which users are connected
//! - [`devices`]: users' devices; [`pushes`]: notifications that wait to be sent to them
//! - [`preferences`]: what users have chosen; [`notices`]: text messages and e-mails that wait to
//!   be sent
//! - [`invoice_mails`]: invoices and reminders that wait to be sent to customers
//! - [`alerts`]: alerts for operators; [`alert_notices`]: messages about them that wait to be sent
//! - [`webhooks`]: webhooks; [`deliveries`]: the events on their way to them
//!
//! There is no trait in front of this store, because notification has no other implementation. Its
//! tests use a real Postgres.

pub mod alert_notices;
pub mod alerts;
pub mod calls;
pub mod deliveries;
pub mod devices;
pub mod early_events;
pub mod invoice_mails;
pub mod lines;
pub mod messages;
pub mod months;
pub mod notices;
pub mod operator_messages;
pub mod preferences;
pub mod pushes;
pub mod record;
pub mod schema;
pub mod sent_texts;
pub mod streams;
pub mod webhooks;

use std::time::Duration;

use hexcab_pg::{Pg, PgError, invalid_row};
use hexcab_types::Timestamp;
use sqlx::Row as _;

use crate::{
    config::KeepConfig,
    domain::{channel::Channel, email::CODES_WITHIN},
    text_drivers::TextDrivers,
};

/// Maximum number of rows that one statement deletes, so that it locks none of them for long.
const DELETED_AT_ONCE: i64 = 5_000;

#[derive(Debug, Clone)]
pub struct Store {
    pub(crate) pg: Pg,
    /// The channels besides push notifications that are configured.
    channels: Vec<Channel>,
    /// Who gets offers as text messages.
    text_drivers: TextDrivers,
}

impl Store {
    /// Creates the store of a database with the tables of [`schema`].
    pub fn new(pg: Pg) -> Self {
        Self {
            pg,
            channels: Vec::new(),
            text_drivers: TextDrivers::default(),
        }
    }

    /// The store of a service that can send text messages or e-mails through these channels.
    #[must_use]
    pub fn with_channels(self, channels: Vec<Channel>) -> Self {
        Self { channels, ..self }
    }

    /// The drivers who get offers as text messages. All clones share them.
    pub const fn text_drivers(&self) -> &TextDrivers {
        &self.text_drivers
    }

    /// Deletes what has expired at this machine time, some rows at a time.
    pub async fn delete_expired(&self, now: Timestamp, keep: &KeepConfig) -> Result<(), PgError> {
        let hours = |hours: u32| Duration::from_secs(u64::from(hours) * 3_600);
        for (name, sql, before) in [
            (
                "notification.delete_operator_messages",
                "WITH deleted AS (DELETE FROM operator_messages WHERE request_id IN \
                 (SELECT request_id FROM operator_messages WHERE write_time < $1 LIMIT $2) RETURNING seq) \
                 SELECT count(*) FROM deleted",
                now - hours(keep.messages_hours),
            ),
            (
                "notification.delete_lines",
                "WITH deleted AS (DELETE FROM lines WHERE request_id IN \
                 (SELECT request_id FROM lines WHERE write_time < $1 LIMIT $2) RETURNING number) \
                 SELECT count(*) FROM deleted",
                now - hours(keep.messages_hours),
            ),
            (
                "notification.delete_calls",
                "WITH deleted AS (DELETE FROM calls WHERE request_id IN \
                 (SELECT request_id FROM calls WHERE write_time < $1 LIMIT $2) RETURNING request_id) \
                 SELECT count(*) FROM deleted",
                now - calls::KEPT_FOR,
            ),
            (
                "notification.delete_deliveries",
                "WITH deleted AS (DELETE FROM deliveries WHERE delivery_id IN \
                 (SELECT delivery_id FROM deliveries WHERE create_time < $1 LIMIT $2) RETURNING delivery_id) \
                 SELECT count(*) FROM deleted",
                now - hours(keep.deliveries_hours),
            ),
            (
                "notification.delete_pushes",
                "WITH deleted AS (DELETE FROM pushes WHERE push_id IN \
                 (SELECT push_id FROM pushes WHERE expire_time < $1 LIMIT $2) RETURNING push_id) \
                 SELECT count(*) FROM deleted",
                now,
            ),
            (
                "notification.delete_notices",
                "WITH deleted AS (DELETE FROM notices WHERE notice_id IN \
                 (SELECT notice_id FROM notices WHERE expire_time < $1 LIMIT $2) RETURNING notice_id) \
                 SELECT count(*) FROM deleted",
                now,
            ),
            (
                "notification.delete_sent_texts",
                "WITH deleted AS (DELETE FROM sent_texts WHERE text_id IN \
                 (SELECT text_id FROM sent_texts WHERE send_time < $1 LIMIT $2) RETURNING text_id) \
                 SELECT count(*) FROM deleted",
                now - sent_texts::KEPT_FOR,
            ),
            (
                "notification.delete_email_codes",
                "WITH deleted AS (DELETE FROM email_codes WHERE code_id IN \
                 (SELECT code_id FROM email_codes WHERE create_time < $1 LIMIT $2) RETURNING code_id) \
                 SELECT count(*) FROM deleted",
                now - CODES_WITHIN,
            ),
            (
                "notification.delete_streams",
                "WITH deleted AS (DELETE FROM streams WHERE stream_id IN \
                 (SELECT stream_id FROM streams WHERE seen_time < $1 LIMIT $2) RETURNING stream_id) \
                 SELECT count(*) FROM deleted",
                now - streams::SEEN_WITHIN,
            ),
        ] {
            self.delete_in_batches(name, sql, before).await?;
        }
        self.delete_old_messages(now, keep.messages_hours).await
    }

    /// Repeats a statement that deletes at most `$2` rows from before `$1` and returns their number.
    async fn delete_in_batches(
        &self,
        name: &'static str,
        sql: &'static str,
        before: Timestamp,
    ) -> Result<(), PgError> {
        loop {
            let delete = || sqlx::query(sql).bind(before).bind(DELETED_AT_ONCE);
            let row = self.pg.single_statement(name, delete).await?;
            let deleted: i64 = row.map_or(Ok(0), |row| row.try_get(0))?;
            if deleted < DELETED_AT_ONCE {
                return Ok(());
            }
        }
    }
}

/// Converts claimed rows. One that cannot be read, for example because a newer version has written
/// it, must not stop the others. It is claimed again until it expires.
fn readable<R, T: TryFrom<R, Error = PgError>>(rows: Vec<R>) -> Vec<T> {
    let read = |row| match T::try_from(row) {
        Ok(read) => Some(read),
        Err(error) => {
            tracing::warn!(%error, "a notification cannot be read and is not sent");
            None
        }
    };
    rows.into_iter().filter_map(read).collect()
}
