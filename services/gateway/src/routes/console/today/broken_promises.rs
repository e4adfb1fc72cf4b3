//! The broken promises of a day. docs/concepts/guarantees.md defines their kinds.

use axum::{Json, extract::State};
use chrono::NaiveDate;
use hexcab_proto::{
    convert::{EnumText as _, to_timestamp},
    notification::v1::{BrokenPromise, BrokenPromiseKind, ListBrokenPromisesRequest},
};
use hexcab_types::Timestamp;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::{check_date, day::Day};
use crate::{
    api::{
        problem::Problem,
        text::{EnumName, Label, non_empty},
    },
    call,
    lookups::city::shown_city,
    rest::{
        Shared,
        input::{Operator, Query},
    },
    views::{MoneyView, instant, resource_id},
};

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct BrokenPromisesQuery {
    /// The id of the city.
    #[schemars(example = &"sf")]
    city: Label,
    /// The day in the city's time zone. By default the present one.
    #[serde(default)]
    #[schemars(example = &"2008-05-29")]
    date: Option<NaiveDate>,
    /// `next_page_token` of the previous page.
    #[serde(default)]
    page_token: String,
}

/// A page of broken promises.
#[derive(Serialize, JsonSchema)]
pub(super) struct BrokenPromisesPage {
    /// The newest first.
    promises: Vec<BrokenPromiseView>,
    /// The token of the next page, or null on the last page.
    #[schemars(example = &"01980a526f3e7f438e3a1a2b3c4d5e6f")]
    next_page_token: Option<String>,
}

/// How the platform has let a rider or driver down.
#[derive(Serialize, JsonSchema)]
struct BrokenPromiseView {
    /// What happened.
    #[schemars(with = "EnumName<BrokenPromiseKind>")]
    kind: &'static str,
    /// The id of the trip.
    #[schemars(with = "Uuid")]
    trip: String,
    /// When it happened, by the city's clock.
    occurred_at: Option<Timestamp>,
    /// CAR_NOT_ASKED, DRIVER_STOOD: the straight line from the car to the pickup, metres.
    #[schemars(example = 8_000)]
    distance_m: Option<i32>,
    /// BOOKING_LATE: how long the rider waited after the booked time, seconds.
    #[schemars(example = 420)]
    late_s: Option<i32>,
    /// PRICE_CHANGED: the price before.
    former_fare: Option<MoneyView>,
    /// PRICE_CHANGED: the price afterwards.
    fare: Option<MoneyView>,
}

impl From<BrokenPromise> for BrokenPromiseView {
    fn from(promise: BrokenPromise) -> Self {
        Self {
            kind: promise.kind().text(),
            trip: resource_id(&promise.trip),
            occurred_at: instant(promise.occur_time),
            distance_m: promise.distance_m,
            late_s: promise.late_s,
            former_fare: promise.former_fare.map(Into::into),
            fare: promise.fare.map(Into::into),
        }
    }
}

/// `GET /v1/operator/broken-promises`
pub(super) async fn list(
    State(gateway): Shared,
    Operator(_): Operator,
    Query(query): Query<BrokenPromisesQuery>,
) -> Result<Json<BrokenPromisesPage>, Problem> {
    let city = shown_city(&gateway, query.city.as_str())?.rules();
    let now = gateway.clock.now();
    let today = city.local_time(now).date;
    let date = check_date(query.date.unwrap_or(today), today)?;
    let [_, day] = Day::with_day_before(date, city.time_zone, now);
    let request = ListBrokenPromisesRequest {
        city: query.city.into(),
        start_time: Some(to_timestamp(day.counted.start)),
        end_time: Some(to_timestamp(day.counted.end)),
        page_size: 0,
        page_token: query.page_token,
    };
    let alerts = &gateway.peers.notification()?.alerts;
    let page = call!(alerts, list_broken_promises(request)).await?;
    Ok(Json(BrokenPromisesPage {
        promises: page.promises.into_iter().map(Into::into).collect(),
        next_page_token: non_empty(page.next_page_token),
    }))
}
