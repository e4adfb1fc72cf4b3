//! Joins the multipliers of quotes, which pricing has, with what became of their trips.

use std::{collections::BTreeMap, ops::Range};

use axum::{Json, extract::State};
use futures::{StreamExt as _, TryStreamExt as _, stream};
use hexcab_cities::City;
use hexcab_proto::{
    convert::to_timestamp,
    pricing::v1::{GetSurgeReportRequest, GetSurgeReportResponse},
    trip::v1::TripRecord,
};
use hexcab_types::Timestamp;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    api::{problem::Problem, text::Label},
    call,
    console::trip_records,
    lookups::city::shown_city,
    peers::Peers,
    rest::{
        Shared,
        input::{Operator, Query},
    },
    views::instant,
};

/// Pricing keeps the quotes without an order for 30 days.
const WEEKS: u8 = 4;
/// Each takes a database connection that rides could use.
const WEEKS_AT_ONCE: usize = 2;

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SurgeReportQuery {
    /// The id of the city.
    #[schemars(example = &"sf")]
    city: Label,
}

/// What riders did and got at each multiplier. Booked rides and street hails have no surge, and are
/// left out.
#[derive(Serialize, JsonSchema)]
pub struct SurgeReportView {
    /// The lowest multiplier first.
    levels: Vec<SurgeLevelView>,
}

/// The sampled quotes and trips with one multiplier.
#[derive(Default, Serialize, JsonSchema)]
struct SurgeLevelView {
    /// The multiplier in basis points; 10000 means no surge.
    #[schemars(example = 12_000)]
    surge_bp: i32,
    /// The number of looks at a price. A rider's quotes up to an order or a pause count once.
    #[schemars(example = 310)]
    quotes: i64,
    /// How many of them became an order.
    #[schemars(example = 190)]
    orders: i64,
    /// The number of riders who were picked up.
    #[schemars(example = 240)]
    served: i64,
    /// The number of riders who got no car.
    #[schemars(example = 12)]
    unserved: i64,
    /// The mean time from the order until the car was at the pickup, seconds; null without a ride.
    #[schemars(example = 230)]
    mean_wait_s: Option<i64>,
    #[serde(skip)]
    wait_s: i64,
}

/// `GET /v1/operator/surge-report`
pub async fn report(
    State(gateway): Shared,
    Operator(_): Operator,
    Query(query): Query<SurgeReportQuery>,
) -> Result<Json<SurgeReportView>, Problem> {
    let city = shown_city(&gateway, query.city.as_str())?.rules();
    let mut levels: BTreeMap<i32, SurgeLevelView> = BTreeMap::new();
    let mut weeks = stream::iter(super::weeks(&city, gateway.clock.now(), WEEKS))
        .map(|(_, period)| read_week(&gateway.peers, &city, period))
        .buffer_unordered(WEEKS_AT_ONCE);
    while let Some((records, quotes)) = weeks.try_next().await? {
        for counted in quotes.levels {
            let level = levels.entry(counted.surge_bp).or_default();
            level.quotes += counted.quotes;
            level.orders += counted.orders;
        }
        for (record, surge_bp) in records.iter().zip(quotes.quote_surge_bp) {
            levels.entry(surge_bp).or_default().add_trip(record);
        }
    }
    // The trips whose quote is unknown.
    levels.remove(&0);
    let view = |(surge_bp, level): (i32, SurgeLevelView)| SurgeLevelView {
        surge_bp,
        mean_wait_s: level.wait_s.checked_div(level.served),
        ..level
    };
    Ok(Json(SurgeReportView {
        levels: levels.into_iter().map(view).collect(),
    }))
}

/// The sampled trips of a week, and what pricing knows about them and about the week's quotes.
async fn read_week(
    peers: &Peers,
    city: &City,
    period: Range<Timestamp>,
) -> Result<(Vec<TripRecord>, GetSurgeReportResponse), Problem> {
    let mut records = trip_records::sample(peers, city, &period).await?;
    records.retain(|record| record.pickup_time.is_none() && !record.is_street_ride);
    let request = GetSurgeReportRequest {
        city: city.id.to_string(),
        start_time: Some(to_timestamp(period.start)),
        end_time: Some(to_timestamp(period.end)),
        quotes: records.iter().map(|record| record.quote.clone()).collect(),
    };
    let quotes = call!(peers.pricing, get_surge_report(request)).await?;
    Ok((records, quotes))
}

impl SurgeLevelView {
    fn add_trip(&mut self, record: &TripRecord) {
        let arrived_at = instant(record.arrive_time).filter(|_| !record.driver.is_empty());
        if let Some((arrived_at, ordered_at)) = arrived_at.zip(instant(record.create_time)) {
            self.served += 1;
            self.wait_s += (arrived_at - ordered_at).num_seconds();
        } else {
            self.unserved += 1;
        }
    }
}
