//! When drivers were online, and when they drove.

use chrono::TimeDelta;
use hexcab_pg::PgError;
use hexcab_types::{DriverId, Timestamp};
use sqlx::{FromRow, PgConnection};

use super::DriverStore;

/// How long work is kept after it was recorded. The limits look back a week at most.
pub const KEPT: TimeDelta = TimeDelta::days(8);

#[derive(Debug, Clone, Copy, PartialEq, Eq, FromRow)]
pub struct WorkSpan {
    /// When it began, by the city's clock.
    pub start_time: Timestamp,
    pub end_time: Timestamp,
    /// Whether the driver drove to or with a rider, and was not only online.
    pub driving: bool,
}

impl DriverStore {
    /// Records work, and returns all of the driver's work that ended after `since`. Work that is
    /// recorded twice counts once.
    pub async fn record_work(
        &self,
        driver: DriverId,
        spans: &[WorkSpan],
        since: Timestamp,
        now: Timestamp,
    ) -> Result<Vec<WorkSpan>, PgError> {
        self.db.pg
            .idempotent("identity.record_work", |mut tx| async move {
                for span in spans {
                    add(&mut tx, driver, *span, now).await?;
                }
                Ok(sqlx::query_as(
                    "SELECT start_time, end_time, driving FROM driver_work WHERE account_id = $1 AND end_time > $2 \
                     ORDER BY start_time, driving",
                )
                .bind(driver.uuid())
                .bind(since)
                .fetch_all(&mut *tx)
                .await?)
            })
            .await
    }

    pub(crate) async fn delete_old_work(&self, now: Timestamp) -> Result<(), PgError> {
        self.db
            .pg
            .single_statement("identity.delete_work", || {
                sqlx::query("DELETE FROM driver_work WHERE record_time < $1").bind(now - KEPT)
            })
            .await?;
        Ok(())
    }
}

/// Adds a span, joined with those that it touches.
async fn add(
    connection: &mut PgConnection,
    driver: DriverId,
    span: WorkSpan,
    now: Timestamp,
) -> Result<(), PgError> {
    // The aggregates read all deleted rows first, so the new row can have the key of one of them.
    sqlx::query(
        "WITH touched AS ( \
             DELETE FROM driver_work WHERE account_id = $1 AND driving = $2 AND start_time <= $4 AND end_time >= $3 \
             RETURNING start_time, end_time) \
         INSERT INTO driver_work (account_id, driving, start_time, end_time, record_time) \
         SELECT $1, $2, least($3, min(start_time)), greatest($4, max(end_time)), $5 FROM touched",
    )
    .bind(driver.uuid())
    .bind(span.driving)
    .bind(span.start_time)
    .bind(span.end_time)
    .bind(now)
    .execute(connection)
    .await?;
    Ok(())
}
