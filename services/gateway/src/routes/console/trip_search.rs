//! The routes with which operators find trips by words, ids and days, and get their totals.
//! They are `POST`s, so that names and addresses get into no log of requests.

use axum::{Json, extract::State};
use chrono::{NaiveDate, NaiveTime, TimeDelta, TimeZone as _};
use hexcab_cities::Tz;
use hexcab_proto::{
    convert::{EnumText as _, to_timestamp},
    trip::v1::{SearchTripsRequest, State as TripState, SumTripsRequest, TripQuery, TripTotal},
};
use hexcab_types::{DriverId, RiderId, id::FleetId};
use http::StatusCode;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use crate::{
    api::{
        problem::Problem,
        text::{EnumName, Label, Line, non_empty},
    },
    call,
    callers::{
        access::{Access, Scope},
        fleet_access::{self, FleetRule},
    },
    console::rider_names::add_rider_names,
    gateway::Gateway,
    lookups::city::shown_city,
    rest::{
        Shared,
        input::{Body, LoggedIn, OfFleet, Operator, has_scope},
        paging::{Page, states},
        route::{Route, post},
    },
    views::{MoneyView, trip::OperatorTripView},
};

/// Each call of the trip service adds up 50,000 trips.
const SUM_CALLS_MAX: usize = 10;

pub fn routes() -> Vec<Route> {
    const READ: Access = Access::Operator(Scope::TripsRead);
    const UNKNOWN: &[(StatusCode, &str)] = &[(StatusCode::BAD_REQUEST, "CITY_UNKNOWN")];
    vec![
        post("/v1/operator/trip-search", READ, search, "Find trips by words, id or day")
            .for_fleets(FleetRule::Limited)
            .details(
                "The newest first. One request looks for words in 50,000 trips, so a page can be short or empty although \
                 another one follows.",
            )
            .calls(&["TripSearchService/SearchTrips"])
            .fails(UNKNOWN),
        post("/v1/operator/trip-totals", READ, totals, "Count trips and add up their charges")
            .for_fleets(FleetRule::Limited)
            .details("It takes the fields of the search, and ignores `page_size`. One request reads 500,000 trips at most. \
                      The charges need the scope `payments:read`.")
            .calls(&["TripSearchService/SumTrips"])
            .fails(UNKNOWN),
    ]
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct TripSearchBody {
    /// Only trips in this city. `from` and `to` need it.
    #[serde(default)]
    #[schemars(example = &"sf")]
    city: Label,
    /// A trip's id or its last six characters, or words. Each word must begin a word in the
    /// passenger's name or in the name or address of a place. Case and accents do not count.
    #[serde(default)]
    #[schemars(example = &"ferry building")]
    text: Line<100>,
    /// Up to 20 riders whom the text names. Their trips fit it, too.
    #[serde(default)]
    #[schemars(with = "Vec<Uuid>")]
    text_riders: Vec<RiderId>,
    /// Up to 20 drivers whom the text names. Their trips fit it, too.
    #[serde(default)]
    #[schemars(with = "Vec<Uuid>")]
    text_drivers: Vec<DriverId>,
    /// Only trips in these states, separated by commas.
    #[serde(default)]
    #[schemars(example = &"COMPLETED,CANCELLED")]
    state: Option<String>,
    /// Only trips that have ended. The order and the days then refer to the end of a trip, and
    /// otherwise to its creation.
    #[serde(default)]
    ended: bool,
    /// The first day, in the city's time zone.
    #[serde(default)]
    #[schemars(example = "2026-12-01")]
    from: Option<NaiveDate>,
    /// The last day, in the city's time zone.
    #[serde(default)]
    #[schemars(example = "2026-12-31")]
    to: Option<NaiveDate>,
    /// The maximum number of trips, up to 1000. The default is 100.
    #[serde(default)]
    #[schemars(example = 50)]
    page_size: Option<u16>,
    /// `next_page_token` of the previous page.
    #[serde(default)]
    #[schemars(example = &"")]
    page_token: String,
}

impl TripSearchBody {
    fn to_proto(&self, gateway: &Gateway, fleet: Option<&FleetId>) -> Result<TripQuery, Problem> {
        let mut query = TripQuery {
            city: self.city.as_str().to_owned(),
            fleet: fleet_access::name(fleet),
            states: states(self.state.as_deref())?,
            has_ended: self.ended,
            text: self.text.clone().into(),
            text_riders: self.text_riders.iter().map(|id| id.name()).collect(),
            text_drivers: self.text_drivers.iter().map(|id| id.name()).collect(),
            ..TripQuery::default()
        };
        if self.from.zip(self.to).is_some_and(|(from, to)| to < from) {
            return Err(Problem::field("to", "must not be before `from`"));
        }
        if self.from.is_some() || self.to.is_some() {
            let zone = shown_city(gateway, self.city.as_str())?.rules().time_zone;
            let after = self.to.and_then(|last| last.succ_opt());
            query.from_time = self.from.and_then(|day| first_instant(day, zone));
            query.to_time = after.and_then(|day| first_instant(day, zone));
        }
        Ok(query)
    }
}

/// Where summer time begins at midnight, the day begins at one o'clock.
fn first_instant(day: NaiveDate, zone: Tz) -> Option<prost_types::Timestamp> {
    let midnight = day.and_time(NaiveTime::MIN);
    [midnight, midnight + TimeDelta::hours(1)]
        .iter()
        .find_map(|time| zone.from_local_datetime(time).earliest())
        .map(|time| to_timestamp(time.to_utc()))
}

/// `POST /v1/operator/trip-search`
pub async fn search(
    State(gateway): Shared,
    Operator(_): Operator,
    LoggedIn(caller): LoggedIn,
    OfFleet(fleet): OfFleet,
    Body(body): Body<TripSearchBody>,
) -> Result<Json<Page<OperatorTripView>>, Problem> {
    let request = SearchTripsRequest {
        query: Some(body.to_proto(&gateway, fleet.as_ref())?),
        page_size: body.page_size.unwrap_or_default().into(),
        page_token: body.page_token,
    };
    let page = call!(gateway.peers.trip_search, search_trips(request)).await?;
    let mut trips: Vec<OperatorTripView> = page
        .trips
        .iter()
        .map(|trip| OperatorTripView::for_caller(trip, &caller))
        .collect();
    add_rider_names(&gateway.peers, &caller, &mut trips).await;
    Ok(Json(Page {
        trips,
        next_page_token: non_empty(page.next_page_token),
    }))
}

#[derive(Serialize, JsonSchema)]
pub struct TripTotals {
    /// One total for each state and currency that has trips.
    totals: Vec<TripTotalView>,
    /// The token for the totals of older trips, or null if all trips were counted.
    #[schemars(example = &"01980a526f3e7f438e3a1a2b3c4d5e6f")]
    next_page_token: Option<String>,
}

/// The trips in one state and currency.
#[derive(Serialize, JsonSchema)]
struct TripTotalView {
    /// Their state.
    #[schemars(with = "EnumName<TripState>")]
    state: &'static str,
    /// Their number.
    #[schemars(example = 412)]
    count: i64,
    /// The sum of their charges, before refunds and without tips; null without the scope
    /// `payments:read`.
    charge: Option<MoneyView>,
}

fn add(totals: &mut Vec<TripTotal>, more: TripTotal) {
    let same = totals
        .iter_mut()
        .find(|total| total.state == more.state && currency(total) == currency(&more));
    if let Some(total) = same {
        total.count += more.count;
        if let (Some(sum), Some(charge)) = (&mut total.charge, more.charge) {
            sum.amount_minor += charge.amount_minor;
        }
    } else {
        totals.push(more);
    }
}

fn currency(total: &TripTotal) -> Option<&str> {
    Some(&total.charge.as_ref()?.currency_code)
}

/// `POST /v1/operator/trip-totals`
pub async fn totals(
    State(gateway): Shared,
    Operator(_): Operator,
    LoggedIn(caller): LoggedIn,
    OfFleet(fleet): OfFleet,
    Body(body): Body<TripSearchBody>,
) -> Result<Json<TripTotals>, Problem> {
    let selected = body.to_proto(&gateway, fleet.as_ref())?;
    let mut page_token = body.page_token;
    let mut totals = Vec::new();
    for _ in 0..SUM_CALLS_MAX {
        let request = SumTripsRequest {
            query: Some(selected.clone()),
            page_token,
        };
        let page = call!(gateway.peers.trip_search, sum_trips(request)).await?;
        for total in page.totals {
            add(&mut totals, total);
        }
        page_token = page.next_page_token;
        if page_token.is_empty() {
            break;
        }
    }
    let has_charges = has_scope(&caller, Scope::PaymentsRead);
    let totals = totals.into_iter().map(|total| TripTotalView {
        state: total.state().text(),
        count: total.count,
        charge: has_charges.then(|| total.charge.unwrap_or_default().into()),
    });
    Ok(Json(TripTotals {
        totals: totals.collect(),
        next_page_token: non_empty(page_token),
    }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_day_without_a_midnight_begins_at_one() {
        let day = NaiveDate::from_ymd_opt(2026, 9, 6).unwrap();
        let begin = first_instant(day, Tz::named("America/Santiago"));
        let expected = "2026-09-06T04:00:00Z".parse().unwrap();
        assert_eq!(begin, Some(to_timestamp(expected)));
    }
}
