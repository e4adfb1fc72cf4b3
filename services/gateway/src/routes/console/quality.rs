//! The routes that show how good a city's arrival times are, and what its surge does.
//!
//! Both read a sample of the trips, week by week. docs/operate/driving-times.md defines the figures.

mod arrivals;
mod surge;

use std::ops::Range;

use chrono::{Datelike as _, Days, NaiveDate};
use hexcab_cities::{
    City,
    forecast::{day_of, day_time},
};
use hexcab_types::Timestamp;
use http::StatusCode;

use crate::{
    callers::access::{Access, Scope},
    rest::route::{Route, get},
};

pub fn routes() -> Vec<Route> {
    const READ: Access = Access::Operator(Scope::TripsRead);
    vec![
        get("/v1/operator/arrival-report", READ, arrivals::report, "Compare announced and real times")
            .details("By week, hour and district, from at most 20 trips of each hour.")
            .calls(&["ReportService/SampleTripRecords"])
            .fails(&[(StatusCode::BAD_REQUEST, "CITY_UNKNOWN")]),
        get("/v1/operator/surge-report", READ, surge::report, "Get the effect of surge")
            .details("Orders, waits and unserved riders by multiplier, from a sample of the looks at a price, and at most 20 trips of each hour. It has this week and the three before it.")
            .calls(&["ReportService/SampleTripRecords", "PricingService/GetSurgeReport"])
            .fails(&[(StatusCode::BAD_REQUEST, "CITY_UNKNOWN")]),
    ]
}

/// The present week and those before it, the oldest first, each with its Monday.
fn weeks(city: &City, now: Timestamp, count: u8) -> Vec<(NaiveDate, Range<Timestamp>)> {
    let today = day_of(city, now);
    let monday = today - Days::new(today.weekday().num_days_from_monday().into());
    let week = |before: u8| {
        let first = monday - Days::new(7 * u64::from(before));
        let start = day_time(city, first)?.start;
        Some((first, start..day_time(city, first + Days::new(6))?.end))
    };
    (0..count).rev().filter_map(week).collect()
}
