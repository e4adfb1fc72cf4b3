//! Removes personal data from the trips of an erased account. This is the only change of a trip
//! that has ended.

use hexcab_pg::Tx;
use hexcab_proto::erased::ErasedPerson;
use hexcab_types::{Page, PageToken, Point, Timestamp};
use uuid::Uuid;

use crate::{
    domain::records::erasure::rounded,
    store::{ExecuteError, TripStore},
};

/// How many trips are changed in one transaction.
const TRIPS_AT_ONCE: u32 = 200;

/// Returns an encoded event without personal data of a person, or none if it has no such data.
pub type EraseEvent = fn(&[u8], ErasedPerson) -> Result<Option<Vec<u8>>, ExecuteError>;

#[derive(sqlx::FromRow)]
struct Places {
    id: Uuid,
    created_at: Timestamp,
    pickup_lat_e7: i32,
    pickup_lon_e7: i32,
    dropoff_lat_e7: i32,
    dropoff_lon_e7: i32,
}

impl TripStore {
    /// Removes personal data from all trips of a person that have ended, and from their events.
    /// Nothing changes if this was done before.
    ///
    /// # Errors
    /// If an event cannot be decoded, or Postgres is not available.
    pub async fn erase(
        &self,
        person: ErasedPerson,
        erase_event: EraseEvent,
    ) -> Result<(), ExecuteError> {
        self.erase_blocks(person).await?;
        let mut page = Page::first(TRIPS_AT_ONCE);
        loop {
            let next = self.pg.idempotent("trip.erase", |mut tx| async move {
                let (trips, next) = trips_of(&mut tx, person, page).await?;
                erase_events(&mut tx, &trips, person, erase_event).await?;
                erase_rows(&mut tx, &trips, person).await?;
                Ok::<_, ExecuteError>(next)
            });
            page.after = next.await?;
            if page.after.is_none() {
                return Ok(());
            }
        }
    }
}

/// A page of the trips that have ended, newest first, and the token of the next page.
async fn trips_of(
    tx: &mut Tx,
    person: ErasedPerson,
    page: Page,
) -> Result<(Vec<Places>, Option<PageToken>), ExecuteError> {
    let (query, id) = match person {
        ErasedPerson::Rider(rider) => (
            "SELECT id, created_at, pickup_lat_e7, pickup_lon_e7, dropoff_lat_e7, dropoff_lon_e7 FROM trips
             WHERE rider = $1 AND ended_at IS NOT NULL AND ($2::timestamptz IS NULL OR (created_at, id) < ($2, $3))
             ORDER BY created_at DESC, id DESC LIMIT $4",
            rider.uuid(),
        ),
        ErasedPerson::Driver(driver) => (
            "SELECT id, created_at, pickup_lat_e7, pickup_lon_e7, dropoff_lat_e7, dropoff_lon_e7 FROM trips
             WHERE driver = $1 AND ended_at IS NOT NULL AND ($2::timestamptz IS NULL OR (created_at, id) < ($2, $3))
             ORDER BY created_at DESC, id DESC LIMIT $4",
            driver.uuid(),
        ),
    };
    let mut trips: Vec<Places> = sqlx::query_as(query)
        .bind(id)
        .bind(page.after.map(|last| last.created_at))
        .bind(page.after.map(|last| last.id))
        .bind(page.rows())
        .fetch_all(&mut **tx)
        .await?;
    let next = page.next_token(&mut trips, |last| PageToken {
        created_at: last.created_at,
        id: last.id,
    });
    Ok((trips, next))
}

async fn erase_events(
    tx: &mut Tx,
    trips: &[Places],
    person: ErasedPerson,
    erase_event: EraseEvent,
) -> Result<(), ExecuteError> {
    let ids: Vec<Uuid> = trips.iter().map(|trip| trip.id).collect();
    let events: Vec<(Uuid, i64, Vec<u8>)> =
        sqlx::query_as("SELECT trip, version, payload FROM trip_events WHERE trip = ANY ($1)")
            .bind(ids)
            .fetch_all(&mut **tx)
            .await?;
    let mut trip_of_row = Vec::new();
    let mut versions = Vec::new();
    let mut payloads = Vec::new();
    for (trip, version, payload) in events {
        if let Some(erased) = erase_event(&payload, person)? {
            trip_of_row.push(trip);
            versions.push(version);
            payloads.push(erased);
        }
    }
    sqlx::query(
        "UPDATE trip_events e SET payload = erased.payload
         FROM unnest($1::uuid[], $2::bigint[], $3::bytea[]) AS erased (trip, version, payload)
         WHERE e.trip = erased.trip AND e.version = erased.version",
    )
    .bind(trip_of_row)
    .bind(versions)
    .bind(payloads)
    .execute(&mut **tx)
    .await?;
    Ok(())
}

/// Removes the passenger, the places in words, the stops, and what the invoice says about the ride.
async fn erase_directions(tx: &mut Tx, trips: &[Uuid]) -> Result<(), ExecuteError> {
    sqlx::query(
        "UPDATE trips SET passenger = NULL, places = NULL, journey = journey - 'stops', billing = billing - 'cost_centre' - 'fields'
         WHERE id = ANY ($1)
           AND (passenger IS NOT NULL OR places IS NOT NULL OR journey ? 'stops' OR billing ?| '{cost_centre,fields}')",
    )
    .bind(trips)
    .execute(&mut **tx)
    .await?;
    Ok(())
}

async fn erase_rows(
    tx: &mut Tx,
    trips: &[Places],
    person: ErasedPerson,
) -> Result<(), ExecuteError> {
    let left = |lat_e7, lon_e7| match person {
        ErasedPerson::Rider(_) => Point::from_e7(lat_e7, lon_e7)
            .map(rounded)
            .map(|place| (place.lat_e7(), place.lon_e7()))
            .map_err(|error| ExecuteError::Unreadable(format!("the place of a trip: {error}"))),
        ErasedPerson::Driver(_) => Ok((lat_e7, lon_e7)),
    };
    let mut ids = Vec::new();
    let mut places = [const { Vec::<i32>::new() }; 4];
    for trip in trips {
        let (pickup_lat, pickup_lon) = left(trip.pickup_lat_e7, trip.pickup_lon_e7)?;
        let (dropoff_lat, dropoff_lon) = left(trip.dropoff_lat_e7, trip.dropoff_lon_e7)?;
        ids.push(trip.id);
        let all = [pickup_lat, pickup_lon, dropoff_lat, dropoff_lon];
        for (column, value) in places.iter_mut().zip(all) {
            column.push(value);
        }
    }
    if let ErasedPerson::Rider(_) = person {
        erase_directions(tx, &ids).await?;
    }
    let [pickup_lats, pickup_lons, dropoff_lats, dropoff_lons] = places;
    sqlx::query(
        "UPDATE trips t SET (pickup_lat_e7, pickup_lon_e7, dropoff_lat_e7, dropoff_lon_e7, cancel_note, note, needs) =
             (it.pickup_lat, it.pickup_lon, it.dropoff_lat, it.dropoff_lon, CASE WHEN t.cancel_note IS NOT NULL THEN '' END,
              CASE WHEN t.note IS NOT NULL AND $6 THEN '' ELSE t.note END, CASE WHEN $6 THEN '{}' ELSE t.needs END)
         FROM unnest($1::uuid[], $2::integer[], $3::integer[], $4::integer[], $5::integer[])
             AS it (id, pickup_lat, pickup_lon, dropoff_lat, dropoff_lon)
         WHERE t.id = it.id AND (t.pickup_lat_e7, t.pickup_lon_e7, t.dropoff_lat_e7, t.dropoff_lon_e7, coalesce(t.cancel_note, ''),
                (coalesce(t.note, '') <> '' OR t.needs <> '{}') AND $6)
             IS DISTINCT FROM (it.pickup_lat, it.pickup_lon, it.dropoff_lat, it.dropoff_lon, '', false)",
    )
    .bind(ids)
    .bind(pickup_lats)
    .bind(pickup_lons)
    .bind(dropoff_lats)
    .bind(dropoff_lons)
    .bind(matches!(person, ErasedPerson::Rider(_)))
    .execute(&mut **tx)
    .await?;
    Ok(())
}
