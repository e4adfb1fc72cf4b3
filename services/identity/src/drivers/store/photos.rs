//! Photos of drivers. What is known about them is read and written with the driver
//! ([`super::drivers`]); an image is written once, and deleted with its photo.

use hexcab_pg::{PgError, invalid_row, requests};
use hexcab_types::{DriverId, RequestKey, Timestamp};
use sqlx::PgConnection;
use uuid::Uuid;

use super::{DriverStore, drivers};
use crate::{
    database::requests::check_repeated,
    drivers::{
        DriverFailure,
        domain::{driver::Driver, image::Image, photo::Subject},
    },
    events,
};

/// How many photos one statement deletes. An image has up to 1,600 rows of its own in Postgres.
const DELETED_AT_ONCE: i64 = 100;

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
