//! The rows of the table `photos`, which are read and written with their driver.

use hexcab_pg::{PgError, invalid_row};
use hexcab_types::{DriverId, Timestamp};
use serde::{Deserialize, Serialize};
use sqlx::{PgConnection, types::Json};
use uuid::Uuid;

use super::stored;
use crate::drivers::domain::photo::{Photo, PhotoState, Subject};

#[derive(Serialize, Deserialize)]
pub struct PhotoRow {
    photo_id: Uuid,
    account_id: Uuid,
    subject: String,
    document: Option<String>,
    plate: Option<String>,
    state: String,
    rejection_reason: Option<String>,
    create_time: Timestamp,
    delete_time: Option<Timestamp>,
}

impl PhotoRow {
    fn new(driver: DriverId, photo: &Photo) -> Self {
        let subject = &photo.subject;
        Self {
            photo_id: photo.id,
            account_id: driver.uuid(),
            subject: subject.as_str().to_owned(),
            document: subject.document().map(|kind| kind.as_str().to_owned()),
            plate: subject.plate().map(ToString::to_string),
            state: photo.state.as_str().to_owned(),
            rejection_reason: photo.state.rejection_reason().map(str::to_owned),
            create_time: photo.created_at,
            delete_time: photo.delete_at,
        }
    }

    pub(super) fn photo(self) -> Result<Photo, PgError> {
        let document = self.document.as_deref().map(stored).transpose()?;
        let plate = self.plate.as_deref().map(stored).transpose()?;
        Ok(Photo {
            id: self.photo_id,
            subject: Subject::parse(&self.subject, document, plate)
                .ok_or_else(|| invalid_row("the subject of a photo is unknown"))?,
            state: PhotoState::parse(&self.state, self.rejection_reason)
                .ok_or_else(|| invalid_row("the state of a photo is unknown"))?,
            created_at: self.create_time,
            delete_at: self.delete_time,
        })
    }
}

/// Writes the photos of a driver, and deletes their other ones.
pub async fn save(
    connection: &mut PgConnection,
    driver: DriverId,
    photos: &[Photo],
) -> Result<(), PgError> {
    let kept: Vec<Uuid> = photos.iter().map(|photo| photo.id).collect();
    sqlx::query("DELETE FROM photos WHERE account_id = $1 AND photo_id <> ALL ($2)")
        .bind(driver.uuid())
        .bind(kept)
        .execute(&mut *connection)
        .await?;
    if photos.is_empty() {
        return Ok(());
    }
    let rows: Vec<_> = photos.iter().map(|it| PhotoRow::new(driver, it)).collect();
    sqlx::query(
        "INSERT INTO photos (photo_id, account_id, subject, document, plate, state, rejection_reason, create_time, delete_time) \
         SELECT photo_id, account_id, subject, document, plate, state, rejection_reason, create_time, delete_time \
         FROM jsonb_populate_recordset(NULL::photos, $1) \
         ON CONFLICT (photo_id) DO UPDATE SET (state, rejection_reason, delete_time) \
         = (excluded.state, excluded.rejection_reason, excluded.delete_time)",
    )
    .bind(Json(rows))
    .execute(connection)
    .await?;
    Ok(())
}
