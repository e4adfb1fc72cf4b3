//! Creates the monthly partitions of the messages, and deletes old messages with them.

use chrono::{Datelike as _, NaiveTime, TimeDelta};
use hexcab_pg::{PgError, months};
use hexcab_telemetry::with_causes;
use hexcab_types::Timestamp;

use super::Store;

const TABLE: &str = "messages";
/// With a shorter `keep.messages_hours`, messages are deleted on time, row by row. Waiting for the
/// end of their month would keep them many times as long as the operator has chosen.
const WHOLE_MONTHS_FROM_HOURS: u32 = 30 * 24;

impl Store {
    /// Creates the partitions of this month of the machine's time and of the next ones. A failure
    /// is only logged, because messages without a partition go to the default partition.
    pub async fn prepare_months(&self, now: Timestamp) {
        if let Err(error) = months::prepare(&self.pg, TABLE, now).await {
            let error = with_causes(&error);
            tracing::warn!(error, "cannot create the next months of messages; retrying");
        }
    }

    pub(super) async fn delete_old_messages(
        &self,
        now: Timestamp,
        keep_hours: u32,
    ) -> Result<(), PgError> {
        let before = kept_from(now, keep_hours);
        match months::drop_before(&self.pg, TABLE, before).await {
            Ok(_) => {}
            Err(error) if error.is_lock_timeout() => {
                tracing::info!("the messages are in use; a later run drops their old months");
                return Ok(());
            }
            Err(error) => {
                let error = with_causes(&error);
                tracing::warn!(error, "cannot drop old months; deleting their rows instead");
            }
        }
        // The first partition and the default partition can have rows of several months.
        let delete = "WITH deleted AS (DELETE FROM messages WHERE write_time < $1 AND (log_id, seq) IN \
                      (SELECT log_id, seq FROM messages WHERE write_time < $1 LIMIT $2) RETURNING seq) \
                      SELECT count(*) FROM deleted";
        self.delete_in_batches("notification.delete_messages", delete, before)
            .await
    }
}

/// The time before which messages are deleted.
fn kept_from(now: Timestamp, keep_hours: u32) -> Timestamp {
    let expired = now
        .checked_sub_signed(TimeDelta::hours(keep_hours.into()))
        .unwrap_or_default()
        .max(Timestamp::UNIX_EPOCH);
    if keep_hours < WHOLE_MONTHS_FROM_HOURS {
        return expired;
    }
    let first_day = expired.date_naive() - TimeDelta::days(expired.day0().into());
    first_day.and_time(NaiveTime::MIN).and_utc()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn messages_are_kept_until_their_whole_month_has_expired_unless_the_time_is_short() {
        let time = |text: &str| text.parse::<Timestamp>().unwrap();
        for (now, keep_hours, expected) in [
            ("2031-01-30T23:59:59Z", 720, "2030-12-01T00:00:00Z"),
            ("2031-01-31T00:00:00Z", 720, "2031-01-01T00:00:00Z"),
            ("2031-01-30T12:00:00Z", 719, "2030-12-31T13:00:00Z"),
            ("2031-01-30T12:00:00Z", u32::MAX, "1970-01-01T00:00:00Z"),
        ] {
            assert_eq!(kept_from(time(now), keep_hours), time(expected), "{now}");
        }
    }
}
