//! Text messages that the provider has got. It reports later whether they have arrived.

use std::time::Duration;

use hexcab_pg::PgError;
use hexcab_types::{RiderId, Timestamp, TripId};
use sqlx::Row as _;
use uuid::Uuid;

use super::{Store, notices::Notice};

/// How long a message is remembered. Providers report a landline and an unreachable network with
/// the same code, so such a number is tried again after this time.
pub const KEPT_FOR: Duration = Duration::from_secs(30 * 24 * 3_600);

/// A text message to a rider about their trip.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RideText {
    pub id: Uuid,
    pub rider: RiderId,
    pub trip: TripId,
    /// The id of the city, or empty if it is unknown.
    pub city: String,
}

impl Store {
    pub async fn add_sent_text(&self, text: &RideText, now: Timestamp) -> Result<(), PgError> {
        self.pg
            .single_statement("notification.add_sent_text", || {
                sqlx::query(
                    "INSERT INTO sent_texts (text_id, rider, trip_id, city, send_time) VALUES ($1, $2, $3, $4, $5) \
                     ON CONFLICT DO NOTHING",
                )
                .bind(text.id)
                .bind(text.rider.uuid())
                .bind(text.trip.uuid())
                .bind(&text.city)
                .bind(now)
            })
            .await?;
        Ok(())
    }

    /// [`Self::hand_over`] and [`Self::add_sent_text`] in one statement. Also returns false if the
    /// rider [has a landline](Self::has_landline).
    pub(crate) async fn hand_over_text(
        &self,
        notice: &Notice,
        text: &RideText,
        now: Timestamp,
    ) -> Result<bool, PgError> {
        let row = self
            .pg
            .single_statement("notification.hand_over", || {
                sqlx::query(
                    "WITH notice AS (
                         UPDATE notices SET handed_over = true WHERE notice_id = $1 AND attempts = $2
                             AND NOT EXISTS (SELECT FROM sent_texts WHERE rider = $3 AND to_landline)
                         RETURNING notice_id
                     ), sent AS (
                         INSERT INTO sent_texts (text_id, rider, trip_id, city, send_time)
                         SELECT notice_id, $3, $4, $5, $6 FROM notice ON CONFLICT DO NOTHING)
                     SELECT notice_id FROM notice",
                )
                .bind(notice.id)
                .bind(notice.attempt)
                .bind(text.rider.uuid())
                .bind(text.trip.uuid())
                .bind(&text.city)
                .bind(now)
            })
            .await?;
        Ok(row.is_some())
    }

    /// Records that a message has not arrived. Returns none if it is unknown.
    pub async fn text_was_not_delivered(
        &self,
        id: Uuid,
        to_landline: bool,
    ) -> Result<Option<RideText>, PgError> {
        let row = self
            .pg
            .single_statement("notification.text_not_delivered", || {
                sqlx::query(
                    "UPDATE sent_texts SET to_landline = to_landline OR $2 WHERE text_id = $1 RETURNING rider, trip_id, city",
                )
                .bind(id)
                .bind(to_landline)
            })
            .await?;
        let Some(row) = row else { return Ok(None) };
        Ok(Some(RideText {
            id,
            rider: row.try_get::<Uuid, _>("rider")?.into(),
            trip: row.try_get::<Uuid, _>("trip_id")?.into(),
            city: row.try_get("city")?,
        }))
    }

    /// Whether the provider has reported that the rider's number is a landline.
    pub async fn has_landline(&self, rider: RiderId) -> Result<bool, PgError> {
        let found = "SELECT EXISTS (SELECT FROM sent_texts WHERE rider = $1 AND to_landline)";
        let found = sqlx::query_scalar(found).bind(rider.uuid());
        Ok(found.fetch_one(self.pg.pool()).await?)
    }

    /// Forgets the messages to a rider who has another number, or whose account is erased.
    pub async fn forget_sent_texts(&self, rider: RiderId) -> Result<(), PgError> {
        self.pg
            .single_statement("notification.forget_sent_texts", || {
                sqlx::query("DELETE FROM sent_texts WHERE rider = $1").bind(rider.uuid())
            })
            .await?;
        Ok(())
    }
}
