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

pub(crate) mod alert_notices;
pub mod alerts;
pub(crate) mod calls;
pub mod deliveries;
pub mod devices;
pub(crate) mod early_events;
pub(crate) mod invoice_mails;
pub(crate) mod lines;
pub(crate) mod messages;
pub(crate) mod months;
pub(crate) mod notices;
pub(crate) mod operator_messages;
pub(crate) mod preferences;
pub(crate) mod pushes;
pub mod record;
pub mod schema;
pub(crate) mod sent_texts;
pub(crate) mod streams;
pub(crate) mod webhooks;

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

/// A statement for [`Store::delete_in_batches`], and the age from which it deletes rows.
struct Deletion {
    name: &'static str,
    sql: &'static str,
    kept_for: Duration,
}

macro_rules! deletion {
    ($table:literal, $key:literal, $time:literal, $kept_for:expr) => {
        Deletion {
            name: concat!("notification.delete_", $table),
            sql: concat!(
                "WITH deleted AS (DELETE FROM ",
                $table,
                " WHERE ",
                $key,
                " IN (SELECT ",
                $key,
                " FROM ",
                $table,
                " WHERE ",
                $time,
                " < $1 LIMIT $2) RETURNING 1) SELECT count(*) FROM deleted"
            ),
            kept_for: $kept_for,
        }
    };
}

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
    pub fn new(pg: Pg, channels: Vec<Channel>) -> Self {
        Self {
            pg,
            channels,
            text_drivers: TextDrivers::default(),
        }
    }

    /// The drivers who get offers as text messages. All clones share them.
    pub const fn text_drivers(&self) -> &TextDrivers {
        &self.text_drivers
    }

    /// Deletes what has expired at this machine time, some rows at a time.
    pub async fn delete_expired(&self, now: Timestamp, keep: &KeepConfig) -> Result<(), PgError> {
        let hours = |hours: u32| Duration::from_secs(u64::from(hours) * 3_600);
        let messages = hours(keep.messages_hours);
        let deliveries = hours(keep.deliveries_hours);
        for deletion in [
            deletion!("operator_messages", "request_id", "write_time", messages),
            deletion!("lines", "request_id", "write_time", messages),
            deletion!("calls", "request_id", "write_time", calls::KEPT_FOR),
            deletion!("deliveries", "delivery_id", "create_time", deliveries),
            deletion!("pushes", "push_id", "expire_time", Duration::ZERO),
            deletion!("notices", "notice_id", "expire_time", Duration::ZERO),
            deletion!("sent_texts", "text_id", "send_time", sent_texts::KEPT_FOR),
            deletion!("email_codes", "code_id", "create_time", CODES_WITHIN),
            deletion!("streams", "stream_id", "seen_time", streams::SEEN_WITHIN),
        ] {
            self.delete_in_batches(deletion.name, deletion.sql, now - deletion.kept_for)
                .await?;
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
