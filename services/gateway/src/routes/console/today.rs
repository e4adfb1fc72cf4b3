//! The route for the figures of a day, beside those of the day before. docs/fleet/console.md defines them.
//!
//! - [`broken_promises`]: where the platform has let people down on that day
//! - [`day`]: days and hours in a city's time zone

mod broken_promises;
mod day;

use std::ops::Range;

use axum::{Json, extract::State};
use chrono::{Datelike as _, NaiveDate, TimeDelta, Timelike as _};
use hexcab_cities::Tz;
use hexcab_proto::{
    convert::to_timestamp,
    identity::v1::{GetOnlineDriverCountsRequest, OnlinePeriod},
    trip::v1::{GetTripReportRequest, TripFigures},
};
use hexcab_types::{Timestamp, id::FleetId};
use http::StatusCode;
use schemars::JsonSchema;
use serde::Deserialize;

use self::day::Day;
use crate::{
    api::{problem::Problem, text::Label},
    call,
    callers::{
        access::{Access, Scope},
        fleet_access::{self, FleetRule},
    },
    gateway::Gateway,
    lookups::city::shown_city,
    rest::{
        Shared,
        input::{LoggedIn, Query, has_scope},
        route::{Route, get},
    },
    views::console::today::{DayFiguresView, DayReportView, HourView, ReportedDayView},
};

const YEAR_MIN: i32 = 1971;

pub fn routes() -> Vec<Route> {
    vec![
        get("/v1/operator/report", Access::Operator(Scope::TripsRead), report, "Get the figures of a day")
            .for_fleets(FleetRule::Limited)
            .details("With those of the day before, and by hour. A trip counts when it ends. The revenue needs the scope `payments:read`, and the drivers `drivers:read`.")
            .calls(&["ReportService/GetTripReport", "DriverCountService/GetOnlineDriverCounts"])
            .fails(&[(StatusCode::BAD_REQUEST, "CITY_UNKNOWN")]),
        get("/v1/operator/broken-promises", Access::Operator(Scope::TripsRead), broken_promises::list, "List the broken promises of a day")
            .details("Where the platform has let a rider or driver down, the newest first, 100 per page.")
            .calls(&["AlertService/ListBrokenPromises"])
            .fails(&[(StatusCode::BAD_REQUEST, "CITY_UNKNOWN"), (StatusCode::NOT_FOUND, "MESSAGES_NOT_CONFIGURED")]),
    ]
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ReportQuery {
    /// The id of the city.
    #[schemars(example = &"sf")]
    city: Label,
    /// The day in the city's time zone. By default the present one.
    #[serde(default)]
    #[schemars(example = &"2008-05-29")]
    date: Option<NaiveDate>,
}

/// `GET /v1/operator/report`
pub async fn report(
    State(gateway): Shared,
    LoggedIn(login): LoggedIn,
    Query(query): Query<ReportQuery>,
) -> Result<Json<DayReportView>, Problem> {
    let id = String::from(query.city);
    let city = shown_city(&gateway, &id)?.rules();
    let now = gateway.clock.now();
    let today = now.with_timezone(&city.time_zone).date_naive();
    let date = check_date(query.date.unwrap_or(today), today)?;
    let days = Day::with_day_before(date, city.time_zone, now);
    let periods: Vec<Range<Timestamp>> = days.iter().flat_map(Day::periods).cloned().collect();
    let boundaries = boundaries(&periods);
    let request = GetTripReportRequest {
        city: id,
        currency_code: city.currency.to_string(),
        boundary_times: boundaries.iter().copied().map(to_timestamp).collect(),
        fleet: fleet_access::name(login.fleet.as_ref()),
    };
    let trips = call!(gateway.peers.reports, get_trip_report(request)).await?;
    let drivers = if has_scope(&login, Scope::DriversRead) {
        // The figures of trips are useful without the drivers, too.
        let counted = online_drivers(&gateway, periods, login.fleet.as_ref()).await;
        counted.unwrap_or_default()
    } else {
        Vec::new()
    };
    let sources = Sources {
        trips: boundaries.into_iter().zip(trips.periods).collect(),
        drivers,
        currency: has_scope(&login, Scope::PaymentsRead).then(|| city.currency.to_string()),
    };
    let [day_before, day] = days.map(|day| sources.day(&day, city.time_zone));
    Ok(Json(DayReportView {
        day,
        day_before,
        is_today: date == today,
        drivers_of_all_cities: gateway.shown_cities.iter().count() > 1,
    }))
}

fn check_date(date: NaiveDate, today: NaiveDate) -> Result<NaiveDate, Problem> {
    if date > today || date.year() < YEAR_MIN {
        let problem = format!("must be a day from {YEAR_MIN} until {today}");
        return Err(Problem::field("date", problem));
    }
    Ok(date)
}

/// Cuts overlapping periods into parts, so that the trip service reads each trip once.
fn boundaries(periods: &[Range<Timestamp>]) -> Vec<Timestamp> {
    let mut times: Vec<Timestamp> = periods
        .iter()
        .flat_map(|period| [period.start, period.end])
        .collect();
    times.sort_unstable();
    times.dedup();
    times
}

/// The number of drivers for those periods whose work identity still has.
async fn online_drivers(
    gateway: &Gateway,
    periods: Vec<Range<Timestamp>>,
    fleet: Option<&FleetId>,
) -> Result<Vec<(Range<Timestamp>, i64)>, Problem> {
    let to_proto = |period: &Range<Timestamp>| OnlinePeriod {
        start_time: Some(to_timestamp(period.start)),
        end_time: Some(to_timestamp(period.end)),
    };
    let request = GetOnlineDriverCountsRequest {
        periods: periods.iter().map(to_proto).collect(),
        fleet: fleet_access::name(fleet),
    };
    let counts = &gateway.peers.identity()?.driver_counts;
    let online = call!(counts, get_online_driver_counts(request)).await?;
    let kept_since = gateway.clock.now() - TimeDelta::seconds(online.kept_s);
    Ok(periods
        .into_iter()
        .zip(online.drivers)
        .filter(|(period, _)| period.start >= kept_since)
        .collect())
}

/// What the services have counted.
struct Sources {
    /// By the start of each part.
    trips: Vec<(Timestamp, TripFigures)>,
    drivers: Vec<(Range<Timestamp>, i64)>,
    /// `None` for a caller who may not see money.
    currency: Option<String>,
}

impl Sources {
    fn day(&self, day: &Day, zone: Tz) -> ReportedDayView {
        let hour = |period: &Range<Timestamp>| HourView {
            start: period.start,
            hour: period.start.with_timezone(&zone).hour(),
            figures: self.figures(period),
        };
        ReportedDayView {
            date: day.date,
            until: day.counted.end,
            figures: self.figures(&day.counted),
            hours: day.hours.iter().map(hour).collect(),
        }
    }

    fn figures(&self, period: &Range<Timestamp>) -> DayFiguresView {
        let parts: Vec<&TripFigures> = self
            .trips
            .iter()
            .filter(|(start, _)| period.contains(start))
            .map(|(_, figures)| figures)
            .collect();
        let online = self.drivers.iter().find(|(counted, _)| counted == period);
        DayFiguresView::new(
            &parts,
            online.map(|(_, count)| *count),
            self.currency.clone(),
        )
    }
}
