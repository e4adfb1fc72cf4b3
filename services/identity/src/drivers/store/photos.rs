//! Photos of drivers. What is known about them is read and written with the driver
//! ([`super::drivers`]); an image is written once, and deleted with its photo.

use hexcab_pg::{PgError, invalid_row, requests};
use hexcab_types::{DriverId, RequestKey, Timestamp};
use serde::{Deserialize, Serialize};
use sqlx::{PgConnection, types::Json};
use uuid::Uuid;

use super::{
    DriverStore,
    drivers::{self, stored},
};
use crate::{
    database::requests::check_repeated,
    drivers::{
        DriverFailure,
        domain::{
            driver::Driver,
            image::Image,
            photo::{Photo, PhotoState, Subject},
        },
    },
    events,
};

/// How many photos one statement deletes. An image has up to 1,600 rows of its own in Postgres.
const DELETED_AT_ONCE: i64 = 100;

#[derive(Serialize, Deserialize)]
pub(super) struct PhotoRow {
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

pub struct NewPhoto {
    pub id: Uuid,
    pub subject: Subject,
    pub image: Image,
}

impl DriverStore {
    /// Adds a photo with its image. A repeated request changes nothing, and returns the driver.
    ///
    /// # Errors
    /// If there is no such driver, the photo is refused, or the database is not available.
    pub async fn add_photo(
        &self,
        id: DriverId,
        key: &RequestKey,
        new: &NewPhoto,
        now: Timestamp,
    ) -> Result<Driver, DriverFailure> {
        self.db
            .pg
            .idempotent("identity.add_photo", |mut tx| async move {
                let is_new = requests::claim(&mut tx, key, now).await?;
                let found = drivers::driver(&mut *tx, id).await?;
                let mut driver = found.ok_or(DriverFailure::NotFound)?;
                if is_new {
                    driver.add_photo(new.id, new.subject.clone(), now)?;
                    drivers::save(&mut tx, &mut driver, None).await?;
                    insert_image(&mut tx, new).await?;
                    drivers::publish(&mut tx, &driver, Some(events::driver_submitted), now).await?;
                } else {
                    check_repeated(&mut tx, key).await?;
                }
                Ok(driver)
            })
            .await
    }

    /// Reads the image of a photo. Returns none if this driver has no such photo.
    pub async fn image(&self, driver: DriverId, photo: Uuid) -> Result<Option<Image>, PgError> {
        let content: Option<Vec<u8>> = sqlx::query_scalar(
            "SELECT i.content FROM photos p JOIN photo_images i USING (photo_id) \
             WHERE p.photo_id = $1 AND p.account_id = $2",
        )
        .bind(photo)
        .bind(driver.uuid())
        .fetch_optional(self.db.pg.pool())
        .await?;
        content.map(Image::new).transpose().map_err(invalid_row)
    }

    /// Deletes the photos whose time has come. The driver's version stays: an operator who approves
    /// it has seen more than is left.
    pub(crate) async fn delete_old_photos(&self, now: Timestamp) -> Result<(), PgError> {
        let delete = || {
            sqlx::query(
                "DELETE FROM photos WHERE delete_time <= $1 \
                 AND photo_id IN (SELECT photo_id FROM photos WHERE delete_time <= $1 LIMIT $2) \
                 RETURNING photo_id",
            )
            .bind(now)
            .bind(DELETED_AT_ONCE)
        };
        let name = "identity.delete_photos";
        while self.db.pg.single_statement(name, delete).await?.is_some() {}
        Ok(())
    }
}

async fn insert_image(connection: &mut PgConnection, new: &NewPhoto) -> Result<(), PgError> {
    sqlx::query("INSERT INTO photo_images (photo_id, content) VALUES ($1, $2)")
        .bind(new.id)
        .bind(new.image.content())
        .execute(connection)
        .await?;
    Ok(())
}

/// Writes the photos of a driver, and deletes their other ones.
pub(super) async fn save(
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
