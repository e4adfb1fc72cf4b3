//! The table of lapses, and the view of those that are broken promises.

use std::ops::Range;

use hexcab_pg::{PgError, invalid_row, named, push_page};
use hexcab_proto::{
    common::v1::Money,
    convert::{EnumText as _, name, timestamp, to_timestamp},
    notification::v1::{BrokenPromise, BrokenPromiseKind},
};
use hexcab_types::{Page, PageToken, Timestamp, TripId};
use sqlx::{FromRow, Postgres, QueryBuilder};
use uuid::Uuid;

use crate::store::Store;

#[derive(FromRow)]
struct LapseRow {
    lapse_id: Uuid,
    trip_id: Uuid,
    kind: String,
    occur_time: Timestamp,
    distance_m: Option<i32>,
    late_s: Option<i32>,
    currency: Option<String>,
    former_fare_minor: Option<i64>,
    fare_minor: Option<i64>,
}

impl From<LapseRow> for BrokenPromise {
    fn from(row: LapseRow) -> Self {
        let money = |minor: Option<i64>| {
            Some(Money {
                amount_minor: minor?,
                currency_code: row.currency.clone()?,
            })
        };
        Self {
            kind: BrokenPromiseKind::from_text(&row.kind)
                .unwrap_or_default()
                .into(),
            trip: TripId::from(row.trip_id).name(),
            occur_time: Some(to_timestamp(row.occur_time)),
            distance_m: row.distance_m,
            late_s: row.late_s,
            former_fare: money(row.former_fare_minor),
            fare: money(row.fare_minor),
        }
    }
}

impl Store {
    /// A trip keeps its first lapse of each kind, however many replicas notice it.
    pub(crate) async fn record_lapse(
        &self,
        city: &str,
        lapse: &BrokenPromise,
    ) -> Result<(), PgError> {
        let trip: TripId = name(&lapse.trip, "trip").map_err(invalid_row)?;
        let at = timestamp(lapse.occur_time, "occur_time").map_err(invalid_row)?;
        named!(
            query,
            "INSERT INTO lapses (lapse_id, trip_id, kind, city, occur_time, distance_m, late_s, currency, former_fare_minor, fare_minor) \
             VALUES ($id, $trip, $kind, $city, $at, $distance_m, $late_s, $currency, $former_fare, $fare) ON CONFLICT DO NOTHING",
            id = Uuid::now_v7(),
            trip = trip.uuid(),
            kind = lapse.kind().text(),
            city,
            at,
            distance_m = lapse.distance_m,
            late_s = lapse.late_s,
            currency = lapse.fare.as_ref().map(|fare| &fare.currency_code),
            former_fare = lapse.former_fare.as_ref().map(|fare| fare.amount_minor),
            fare = lapse.fare.as_ref().map(|fare| fare.amount_minor),
        )
        .execute(self.pg.pool())
        .await?;
        Ok(())
    }

    /// Reads a page, the newest first, and the token of the next one.
    pub(crate) async fn broken_promises(
        &self,
        city: &str,
        period: Range<Timestamp>,
        page: Page,
    ) -> Result<(Vec<BrokenPromise>, Option<PageToken>), PgError> {
        let mut query = QueryBuilder::<Postgres>::new(
            "SELECT lapse_id, trip_id, kind, occur_time, distance_m, late_s, currency, former_fare_minor, fare_minor FROM broken_promises",
        );
        query.push(" WHERE city = ").push_bind(city);
        query.push(" AND occur_time >= ").push_bind(period.start);
        query.push(" AND occur_time < ").push_bind(period.end);
        push_page(&mut query, &page, "occur_time", "lapse_id");
        let mut rows: Vec<LapseRow> = query.build_query_as().fetch_all(self.pg.pool()).await?;
        let next = page.next_token(&mut rows, |last| PageToken {
            created_at: last.occur_time,
            id: last.lapse_id,
        });
        Ok((rows.into_iter().map(Into::into).collect(), next))
    }
}
