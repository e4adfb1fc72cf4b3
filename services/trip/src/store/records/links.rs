//! Stores the secret keys of links by which people without an app follow a trip or drive it, and
//! which drivers get their offers as text messages with such a link.

use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use hexcab_types::{DriverId, Timestamp, TripId};
use uuid::Uuid;

use crate::{
    domain::records::link::{DRIVEN_FOR, LinkKind},
    store::{ExecuteError, TripStore},
};

/// The length of a key. Nobody guesses one with this many random bytes.
const KEY_BYTES: usize = 16;
/// How long a link is kept at least. It stays until its trip has ended, which can be half a year
/// later.
const KEPT_FOR: chrono::TimeDelta = chrono::TimeDelta::days(60);

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StoredLink {
    /// The secret, in base64url.
    pub key: String,
    pub trip: TripId,
    /// Who can use it.
    pub kind: LinkKind,
    /// When it was created, by the city's clock.
    pub created_at: Timestamp,
}

#[derive(sqlx::FromRow)]
struct Row {
    key: String,
    trip: Uuid,
    driver: Option<Uuid>,
    offer_number: i32,
    created_at: Timestamp,
}

impl From<Row> for StoredLink {
    fn from(row: Row) -> Self {
        let offer_number = row.offer_number;
        let kind = row
            .driver
            .map_or(LinkKind::Follow, |driver| LinkKind::Offer {
                driver: driver.into(),
                offer_number,
            });
        Self {
            key: row.key,
            trip: row.trip.into(),
            kind,
            created_at: row.created_at,
        }
    }
}

impl TripStore {
    /// The time of the city's clock.
    pub fn now(&self) -> Timestamp {
        self.clock.now()
    }

    /// The link of this kind. It is created if there is none.
    pub async fn link(&self, trip: TripId, kind: LinkKind) -> Result<StoredLink, ExecuteError> {
        let (driver, offer_number) = match kind {
            LinkKind::Follow => (None, 0),
            LinkKind::Offer {
                driver,
                offer_number,
            } => (Some(driver.uuid()), offer_number),
        };
        // The update changes nothing, but returns the row that exists.
        let row: Row = sqlx::query_as(
            "INSERT INTO links (trip, offer_number, driver, key, created_at) VALUES ($1, $2, $3, $4, $5)
             ON CONFLICT ON CONSTRAINT links_one_per_offer DO UPDATE SET key = links.key
             RETURNING key, trip, driver, offer_number, created_at",
        )
        .bind(trip.uuid())
        .bind(offer_number)
        .bind(driver)
        .bind(URL_SAFE_NO_PAD.encode(rand::random::<[u8; KEY_BYTES]>()))
        .bind(self.clock.now())
        .fetch_one(self.pg.pool())
        .await?;
        Ok(row.into())
    }

    pub async fn find_link(&self, key: &str) -> Result<Option<StoredLink>, ExecuteError> {
        let row: Option<Row> = sqlx::query_as(
            "SELECT key, trip, driver, offer_number, created_at FROM links WHERE key = $1",
        )
        .bind(key)
        .fetch_optional(self.pg.pool())
        .await?;
        Ok(row.map(StoredLink::from))
    }

    /// Deletes the link to follow a trip. The next one has another key.
    pub async fn end_follow_link(&self, trip: TripId) -> Result<(), ExecuteError> {
        end_tracking_link(self.pg.pool(), trip).await?;
        Ok(())
    }

    /// Deletes old links that do not work any more.
    pub async fn delete_old_links(&self) -> Result<u64, ExecuteError> {
        let deleted = sqlx::query(
            "DELETE FROM links l USING trips t WHERE l.written_at < now() - $1 AND t.id = l.trip AND t.ended_at < $2",
        )
        .bind(KEPT_FOR)
        .bind(self.clock.now() - DRIVEN_FOR)
        .execute(self.pg.pool())
        .await?;
        Ok(deleted.rows_affected())
    }

    pub async fn set_text_offers(
        &self,
        driver: DriverId,
        enabled: bool,
    ) -> Result<(), ExecuteError> {
        let statement = if enabled {
            "INSERT INTO text_offer_drivers (driver) VALUES ($1) ON CONFLICT DO NOTHING"
        } else {
            "DELETE FROM text_offer_drivers WHERE driver = $1"
        };
        sqlx::query(statement)
            .bind(driver.uuid())
            .execute(self.pg.pool())
            .await?;
        self.load_text_offers().await
    }

    /// Reads again which drivers get offers as text messages.
    pub async fn load_text_offers(&self) -> Result<(), ExecuteError> {
        let drivers: Vec<Uuid> = sqlx::query_scalar("SELECT driver FROM text_offer_drivers")
            .fetch_all(self.pg.pool())
            .await?;
        let drivers = drivers.into_iter().map(DriverId::from);
        self.text_offers.set_drivers(drivers.collect());
        Ok(())
    }
}

pub(crate) async fn end_tracking_link(
    executor: impl sqlx::PgExecutor<'_>,
    trip: TripId,
) -> Result<(), ExecuteError> {
    sqlx::query("DELETE FROM links WHERE trip = $1 AND offer_number = 0")
        .bind(trip.uuid())
        .execute(executor)
        .await?;
    Ok(())
}
