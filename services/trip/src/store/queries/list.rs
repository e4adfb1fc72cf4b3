//! Reads trips and events outside of transactions. The result can be outdated when it arrives, so
//! no decision uses it.

use hexcab_pg::push_page;
use hexcab_types::{PageToken, Timestamp, TripId};
use sqlx::{PgPool, Postgres, QueryBuilder};
use uuid::Uuid;

use crate::{
    domain::Trip,
    store::{
        DueTrip, ExecuteError, TripFilter, fetch,
        row::{TripRow, columns},
    },
};

/// The states from the search to the ride. Apps ask for such trips all the time, so they must be
/// found without reading all trips that a rider or driver ever had.
const ACTIVE: [&str; 5] = ["REQUESTED", "OFFERED", "EN_ROUTE", "ARRIVED", "IN_PROGRESS"];

pub async fn get(pool: &PgPool, id: TripId) -> Result<Trip, ExecuteError> {
    let mut conn = pool.acquire().await?;
    let trip = fetch::fetch(&mut conn, id).await?;
    trip.ok_or(ExecuteError::NoSuchTrip)
}

/// Reads a page of trips, newest first, and the token of the next page.
pub async fn list(
    pool: &PgPool,
    filter: &TripFilter,
) -> Result<(Vec<Trip>, Option<PageToken>), ExecuteError> {
    let mut states = filter.states.iter();
    let is_active = !filter.states.is_empty() && states.all(|state| ACTIVE.contains(state));
    let mut query = QueryBuilder::<Postgres>::new(concat!("SELECT ", columns!(), " FROM "));
    query.push(if is_active { "ONLY trips t" } else { "trips t" });
    // The trips of a fleet are few, and have their own index for this order.
    let (time, id) = match &filter.fleet {
        Some(fleet) => {
            query.push(" JOIN trip_fleets f ON f.trip = t.id WHERE f.fleet = ");
            query.push_bind(fleet.as_str());
            ("f.created_at", "f.trip")
        }
        None => {
            query.push(" WHERE true");
            ("t.created_at", "t.id")
        }
    };
    if let Some(trip) = filter.trip {
        query.push(" AND t.id = ").push_bind(trip.uuid());
    }
    if let Some(operator) = filter.booked_by {
        query.push(" AND t.booked_by = ").push_bind(operator.uuid());
    }
    if let Some(city) = &filter.city {
        query.push(" AND t.city = ").push_bind(city.as_str());
    }
    if let Some(rider) = filter.rider {
        query.push(" AND t.rider = ").push_bind(rider.uuid());
        if is_active {
            // The condition of the index `trips_one_alive_per_rider`.
            query.push(" AND t.state NOT IN ('SCHEDULED', 'COMPLETED', 'CANCELLED', 'EXPIRED')");
        }
    }
    if let Some(driver) = filter.driver {
        query
            .push(" AND (t.engaged_driver = ")
            .push_bind(driver.uuid());
        if !is_active {
            query.push(" OR t.driver = ").push_bind(driver.uuid());
        }
        query.push(")");
    }
    if !filter.states.is_empty() {
        query
            .push(" AND t.state = ANY (")
            .push_bind(&filter.states)
            .push(")");
    }
    push_page(&mut query, &filter.page, time, id);
    let rows: Vec<TripRow> = query.build_query_as().fetch_all(pool).await?;
    let mut trips = rows
        .into_iter()
        .map(TripRow::trip)
        .collect::<Result<Vec<_>, _>>()?;
    let next = filter.page.next_token(&mut trips, |last| PageToken {
        created_at: last.created_at,
        id: last.id.uuid(),
    });
    Ok((trips, next))
}

pub async fn events(pool: &PgPool, id: TripId) -> Result<Vec<Vec<u8>>, ExecuteError> {
    let payloads: Vec<Vec<u8>> =
        sqlx::query_scalar("SELECT payload FROM trip_events WHERE trip = $1 ORDER BY version")
            .bind(id.uuid())
            .fetch_all(pool)
            .await?;
    // Every trip has at least one event.
    if payloads.is_empty() {
        Err(ExecuteError::NoSuchTrip)
    } else {
        Ok(payloads)
    }
}

pub async fn event(pool: &PgPool, id: TripId, version: i64) -> Result<Vec<u8>, ExecuteError> {
    let payload: Option<Vec<u8>> =
        sqlx::query_scalar("SELECT payload FROM trip_events WHERE trip = $1 AND version = $2")
            .bind(id.uuid())
            .bind(version)
            .fetch_optional(pool)
            .await?;
    payload.ok_or(ExecuteError::NoSuchTrip)
}

/// Finds trips whose deadline is before `now`, the longest overdue first. Leaves out the trips in
/// `without`.
pub async fn due(
    pool: &PgPool,
    now: Timestamp,
    limit: u32,
    without: &[TripId],
) -> Result<Vec<DueTrip>, ExecuteError> {
    let without: Vec<Uuid> = without.iter().map(|trip| trip.uuid()).collect();
    let rows: Vec<(Uuid, Option<String>)> = sqlx::query_as(
        "SELECT id, traceparent FROM (
             (SELECT id, traceparent, due_at AS due FROM ONLY trips WHERE due_at < $1 AND id <> ALL ($3) ORDER BY due_at LIMIT $2)
             UNION ALL
             (SELECT id, traceparent, trip_booking_due_at(activates_at, reminded, promised_driver, promise_confirmed) AS due
              FROM ONLY trips WHERE state = 'SCHEDULED' AND NOT waits_for_call AND due_at >= $1 AND id <> ALL ($3)
                AND trip_booking_due_at(activates_at, reminded, promised_driver, promise_confirmed) < $1
              ORDER BY due LIMIT $2)
         ) AS trips ORDER BY due LIMIT $2",
    )
    .bind(now)
    .bind(i64::from(limit))
    .bind(without)
    .fetch_all(pool)
    .await?;
    Ok(rows
        .into_iter()
        .map(|(trip, traceparent)| DueTrip {
            trip: trip.into(),
            traceparent,
        })
        .collect())
}
