//! Reads the places and times of rides and unserved requests, for learning and for reports.

use std::ops::Range;

use hexcab_pg::named;
use hexcab_types::{CityId, Page, PageToken, Timestamp};
use sqlx::FromRow;
use uuid::Uuid;

use super::report::{GAVE_UP_AFTER_S, is_unserved};
use crate::{
    domain::records::erasure::STEP_E7,
    store::{ExecuteError, TripStore},
};

const RECORDS_PER_HOUR_MAX: i64 = 20;

/// The fields of `TripRecord` in the proto, which describes them.
#[derive(Debug, Clone, PartialEq, Eq, FromRow)]
pub struct TripRecord {
    pub id: Uuid,
    pub quote: Uuid,
    pub driver: Option<Uuid>,
    pub pickup_lat_e7: i32,
    pub pickup_lon_e7: i32,
    pub dropoff_lat_e7: i32,
    pub dropoff_lon_e7: i32,
    pub created_at: Timestamp,
    pub pickup_time: Option<Timestamp>,
    pub accepted_at: Option<Timestamp>,
    pub exchange_until: Option<Timestamp>,
    pub arrived_at: Option<Timestamp>,
    pub started_at: Option<Timestamp>,
    pub ended_at: Timestamp,
    pub duration_s: i32,
    pub is_street_ride: bool,
    pub is_direct: bool,
}

/// The records of `$city`. An erased rider's places are rounded, so they would teach nonsense.
macro_rules! records {
    () => {
        concat!(
            "SELECT t.id, quote, CASE WHEN t.state = 'COMPLETED' THEN driver END AS driver,
                    pickup_lat_e7, pickup_lon_e7, dropoff_lat_e7, dropoff_lon_e7, created_at, pickup_time, accepted_at,
                    exchange_until, arrived_at, started_at, ended_at, duration_s, is_street_ride,
                    t.state = 'COMPLETED' AND cancel_operator IS NULL
                        AND (journey ?| '{stops,has_no_destination}') IS NOT TRUE AS is_direct
             FROM trips t, LATERAL (SELECT greatest(t.pickup_time, t.created_at) AS since) waits
             WHERE t.city = $city AND (pickup_lat_e7 % $erased_e7 <> 0 OR pickup_lon_e7 % $erased_e7 <> 0)
               AND (t.state = 'COMPLETED' OR ",
            is_unserved!(),
            ")"
        )
    };
}

impl TripStore {
    /// A page of the records from a time on, the newest first, and the token of the next page.
    pub async fn trip_records(
        &self,
        city: &CityId,
        from: Timestamp,
        page: Page,
    ) -> Result<(Vec<TripRecord>, Option<PageToken>), ExecuteError> {
        let mut records: Vec<TripRecord> = named!(
            query_as,
            concat!(
                records!(),
                " AND ended_at >= $from
                  AND (ended_at, t.id) < (coalesce($before::timestamptz, 'infinity'), $before_id)
                  ORDER BY ended_at DESC, t.id DESC LIMIT $rows"
            ),
            city = city.as_str(),
            erased_e7 = STEP_E7,
            gave_up_s = GAVE_UP_AFTER_S,
            from,
            before = page.after.map(|token| token.created_at),
            before_id = page.after.map_or(Uuid::nil(), |token| token.id),
            rows = page.rows(),
        )
        .fetch_all(self.pg.pool())
        .await?;
        let next = page.next_token(&mut records, |record| PageToken {
            created_at: record.ended_at,
            id: record.id,
        });
        Ok((records, next))
    }

    /// The last records of each hour of a period.
    pub async fn sample_trip_records(
        &self,
        city: &CityId,
        period: Range<Timestamp>,
    ) -> Result<Vec<TripRecord>, ExecuteError> {
        let records = named!(
            query_as,
            concat!(
                "SELECT sample.* FROM generate_series($start::timestamptz, $end, interval '1 hour') AS hour, LATERAL (",
                records!(),
                " AND ended_at >= hour AND ended_at < least(hour + interval '1 hour', $end)
                  ORDER BY ended_at DESC, t.id DESC LIMIT $rows) AS sample"
            ),
            start = period.start,
            end = period.end,
            city = city.as_str(),
            erased_e7 = STEP_E7,
            gave_up_s = GAVE_UP_AFTER_S,
            rows = RECORDS_PER_HOUR_MAX,
        );
        Ok(records.fetch_all(self.pg.pool()).await?)
    }
}
