//! Counts a city's waiting riders and busy cars for [`crate::domain::order::shortage`].
//!
//! They are counted when an order needs them, and at most every few seconds. The count is outside
//! of the order's transaction, which would otherwise conflict with every change in the city.

use std::{collections::HashMap, sync::Arc, time::Duration};

use chrono::TimeDelta;
use hexcab_pg::named;
use hexcab_types::{CityId, Point, RequestKey, Timestamp};
use parking_lot::Mutex;
use sqlx::PgPool;

use super::{ExecuteError, postgres::TripStore};
use crate::domain::{
    NewTrip,
    order::shortage::{
        BusyCars, STRANDED_AFTER, STRANDED_MIN, Search, Shortage, WaitingRiders, can_reject,
    },
};

/// How long a count is used, by the city's clock.
const COUNT_VALID_FOR: TimeDelta = TimeDelta::seconds(10);

/// The last count of each city, and its time.
#[derive(Default)]
pub(super) struct Shortages(Mutex<HashMap<CityId, (Timestamp, Arc<Shortage>)>>);

impl Shortages {
    /// Returns `None` if the caller must count. Other orders get the old count meanwhile.
    fn recent(&self, city: &CityId, now: Timestamp) -> Option<Arc<Shortage>> {
        let mut cities = self.0.lock();
        let (counted_at, shortage) = cities
            .entry(city.clone())
            .or_insert_with(|| (Timestamp::MIN_UTC, Arc::default()));
        if (*counted_at..*counted_at + COUNT_VALID_FOR).contains(&now) {
            return Some(shortage.clone());
        }
        if *counted_at + STRANDED_AFTER < now {
            *shortage = Arc::default();
        }
        *counted_at = now;
        None
    }
}

impl TripStore {
    /// The real time after which to order again, if this order has no chance of a car.
    pub(crate) async fn retry_after_shortage(
        &self,
        key: &RequestKey,
        new: &NewTrip,
    ) -> Result<Option<Duration>, ExecuteError> {
        let quote = &new.quote;
        let Some(search) = self
            .rules
            .limited_search(&quote.city)
            .filter(|_| can_reject(new))
        else {
            return Ok(None);
        };
        let shortage = self.shortage(&quote.city, search).await?;
        let Some(after) = shortage.retry_after(quote.product.as_str(), quote.pickup, search) else {
            return Ok(None);
        };
        // A retry must get its trip, and a rider who has one must hear that instead.
        let has_other_answer: bool = named!(
            query_scalar,
            "SELECT EXISTS (SELECT FROM requests WHERE request_id = $request)
                 OR EXISTS (SELECT FROM ONLY trips WHERE $is_own AND rider = $rider AND passenger IS NULL AND pickup_time IS NULL
                            AND booked_by IS NULL AND state NOT IN ('SCHEDULED', 'COMPLETED', 'CANCELLED', 'EXPIRED'))",
            request = key.id.uuid(),
            rider = new.rider.uuid(),
            is_own = new.passenger.is_none(),
        )
        .fetch_one(self.pg.pool())
        .await?;
        Ok((!has_other_answer).then(|| self.clock.to_real(after)))
    }

    async fn shortage(&self, city: &CityId, search: Search) -> Result<Arc<Shortage>, ExecuteError> {
        let now = self.clock.now();
        if let Some(recent) = self.shortages.recent(city, now) {
            return Ok(recent);
        }
        let counted = Arc::new(count(self.pg.pool(), city, search, now).await?);
        self.shortages
            .0
            .lock()
            .insert(city.clone(), (now, counted.clone()));
        Ok(counted)
    }
}

async fn count(
    pool: &PgPool,
    city: &CityId,
    search: Search,
    now: Timestamp,
) -> Result<Shortage, ExecuteError> {
    let riders = waiting_riders(pool, city, now).await?;
    let stranded: i64 = riders.iter().map(|riders| riders.stranded).sum();
    if stranded < STRANDED_MIN || has_unused_car(pool, city, now).await? {
        return Ok(Shortage::default());
    }
    let cars = busy_cars(pool, city, search, now).await?;
    Ok(Shortage { riders, cars })
}

/// Trips that need a special vehicle, or a car of a certain fleet, are left out.
async fn waiting_riders(
    pool: &PgPool,
    city: &CityId,
    now: Timestamp,
) -> Result<Vec<WaitingRiders>, ExecuteError> {
    let rows: Vec<(String, i32, i32, i64, i64)> = named!(
        query_as,
        "SELECT product, avg(pickup_lat_e7)::integer, avg(pickup_lon_e7)::integer, count(*),
                count(DISTINCT rider) FILTER (WHERE greatest(created_at, pickup_time, updated_at) <= $stranded_since)
         FROM ONLY trips WHERE city = $city AND state = 'REQUESTED' AND cardinality(needs) = 0 AND fleet IS NULL
         GROUP BY product, pickup_lat_e7 / 100000, pickup_lon_e7 / 100000",
        city = city.as_str(),
        stranded_since = now - STRANDED_AFTER,
    )
    .fetch_all(pool)
    .await?;
    rows.into_iter()
        .map(|(product, lat_e7, lon_e7, count, stranded)| {
            Ok(WaitingRiders {
                product,
                at: point(lat_e7, lon_e7)?,
                count,
                stranded,
            })
        })
        .collect()
}

/// Whether a ride has ended a while ago, and no driver has accepted an offer since. Then riders wait
/// because of an outage, and their orders are served when it is over.
async fn has_unused_car(
    pool: &PgPool,
    city: &CityId,
    now: Timestamp,
) -> Result<bool, ExecuteError> {
    let found = named!(
        query_scalar,
        "SELECT EXISTS (SELECT FROM ONLY trips WHERE city = $city AND state = 'COMPLETED' AND ended_at <= $ended_until
                        AND ended_at > (SELECT max(accepted_at) FROM ONLY trips
                                        WHERE city = $city AND state IN ('EN_ROUTE', 'ARRIVED', 'IN_PROGRESS') AND NOT is_street_ride))",
        city = city.as_str(),
        ended_until = now - STRANDED_AFTER,
    );
    Ok(found.fetch_one(pool).await?)
}

async fn busy_cars(
    pool: &PgPool,
    city: &CityId,
    search: Search,
    now: Timestamp,
) -> Result<Vec<BusyCars>, ExecuteError> {
    let rows: Vec<(String, i32, i32, i64)> = named!(
        query_as,
        "SELECT product, avg(dropoff_lat_e7)::integer, avg(dropoff_lon_e7)::integer,
                count(*) FILTER (WHERE coalesce(started_at, $now) + duration_s * interval '1 second' <= $search_ends)
         FROM ONLY trips WHERE city = $city AND state IN ('EN_ROUTE', 'ARRIVED', 'IN_PROGRESS')
         GROUP BY product, dropoff_lat_e7 / 100000, dropoff_lon_e7 / 100000",
        city = city.as_str(),
        now,
        search_ends = now + search.lasts,
    )
    .fetch_all(pool)
    .await?;
    rows.into_iter()
        .map(|(product, lat_e7, lon_e7, free_in_time)| {
            Ok(BusyCars {
                product,
                at: point(lat_e7, lon_e7)?,
                free_in_time,
            })
        })
        .collect()
}

fn point(lat_e7: i32, lon_e7: i32) -> Result<Point, ExecuteError> {
    Point::from_e7(lat_e7, lon_e7).map_err(|error| ExecuteError::Unreadable(error.to_string()))
}
