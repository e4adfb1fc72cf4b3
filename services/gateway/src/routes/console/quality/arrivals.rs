//! Compares the announced drives to pickups and destinations with the real ones.

use std::collections::BTreeMap;

use axum::{Json, extract::State};
use chrono::{NaiveDate, TimeDelta, Timelike as _};
use hexcab_cities::{
    City,
    punctuality::{AnnouncedPickup, Punctuality},
};
use hexcab_proto::{convert::point, trip::v1::TripRecord};
use hexcab_types::Cell;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    api::{problem::Problem, text::Label},
    console::trip_records,
    lookups::city::shown_city,
    rest::{
        Shared,
        input::{Operator, Query},
    },
    views::{PointView, instant},
};

const WEEKS_MAX: u8 = 8;
/// A cell has 5 km².
const DISTRICT_RESOLUTION: u8 = 7;

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ArrivalQuery {
    /// The id of the city.
    #[schemars(example = &"sf")]
    city: Label,
    /// The number of weeks, with the present one. By default 4.
    #[serde(default)]
    #[schemars(range(min = 1, max = 8), example = 4)]
    weeks: Option<u8>,
}

/// Announced against real times. Weeks, hours and districts without rides are left out.
#[derive(Serialize, JsonSchema)]
pub struct ArrivalReportView {
    /// The oldest week first.
    weeks: Vec<ArrivalWeekView>,
    /// By the hour of the day, for all weeks together.
    hours: Vec<ArrivalHourView>,
    /// By the H3 cell of the pickup, of resolution 7. The busiest is the first.
    districts: Vec<ArrivalDistrictView>,
}

/// The arrivals of a week.
#[derive(Serialize, JsonSchema)]
struct ArrivalWeekView {
    /// The week begins on this day at 04:00.
    monday: NaiveDate,
    /// Its figures.
    figures: ArrivalsView,
}

/// The arrivals of the rides that began in an hour of the day.
#[derive(Serialize, JsonSchema)]
struct ArrivalHourView {
    /// The hour on the city's clocks, 0 to 23.
    #[schemars(example = 17)]
    hour: u32,
    /// Its figures.
    figures: ArrivalsView,
}

/// The arrivals of the rides that began in a district.
#[derive(Serialize, JsonSchema)]
struct ArrivalDistrictView {
    /// The middle of the district.
    centre: PointView,
    /// Its figures.
    figures: ArrivalsView,
}

/// The two drives of some trips.
#[derive(Serialize, JsonSchema)]
struct ArrivalsView {
    /// From the acceptance to the pickup, without booked rides; null if there is none.
    pickups: Option<DrivesView>,
    /// From the pickup to the destination, without stops; null if there is none.
    rides: Option<DrivesView>,
}

/// How some drives compare with their announced times.
#[derive(Serialize, JsonSchema)]
struct DrivesView {
    /// The number of drives in the sample.
    #[schemars(example = 412)]
    count: usize,
    /// The mean announced time, seconds.
    #[schemars(example = 158)]
    announced_s: i64,
    /// The mean real time, seconds.
    #[schemars(example = 204)]
    real_s: i64,
    /// The mean absolute difference, seconds.
    #[schemars(example = 61)]
    error_s: i64,
    /// The share that took three minutes and half of the announced time longer.
    #[schemars(example = 0.07)]
    late_share: f64,
}

#[derive(Clone, Copy)]
struct Drive {
    announced: TimeDelta,
    real: TimeDelta,
}

#[derive(Default)]
struct Arrivals {
    pickups: Vec<Drive>,
    rides: Vec<Drive>,
}

/// `GET /v1/operator/arrival-report`
pub async fn report(
    State(gateway): Shared,
    Operator(_): Operator,
    Query(query): Query<ArrivalQuery>,
) -> Result<Json<ArrivalReportView>, Problem> {
    let city = shown_city(&gateway, query.city.as_str())?.rules();
    let count = query.weeks.unwrap_or(4);
    if !(1..=WEEKS_MAX).contains(&count) {
        return Err(Problem::field("weeks", format!("must be 1 to {WEEKS_MAX}")));
    }
    let mut weeks: BTreeMap<NaiveDate, Arrivals> = BTreeMap::new();
    let mut hours: BTreeMap<u32, Arrivals> = BTreeMap::new();
    let mut districts: BTreeMap<Cell, Arrivals> = BTreeMap::new();
    for (monday, period) in super::weeks(&city, gateway.clock.now(), count) {
        for record in trip_records::sample(&gateway.peers, &city, &period).await? {
            let Some((hour, district)) = hour_and_district(&record, &city) else {
                continue;
            };
            for arrivals in [
                weeks.entry(monday).or_default(),
                hours.entry(hour).or_default(),
                districts.entry(district).or_default(),
            ] {
                arrivals.pickups.extend(pickup(&record, &city));
                arrivals.rides.extend(ride(&record));
            }
        }
    }
    let mut districts = Vec::from_iter(districts);
    districts.sort_by_key(|(_, it)| std::cmp::Reverse(it.pickups.len() + it.rides.len()));
    let week = |(monday, it): (NaiveDate, Arrivals)| ArrivalWeekView {
        monday,
        figures: it.view(),
    };
    let hour = |(hour, it): (u32, Arrivals)| ArrivalHourView {
        hour,
        figures: it.view(),
    };
    let district = |(cell, it): (Cell, Arrivals)| ArrivalDistrictView {
        centre: cell.center().into(),
        figures: it.view(),
    };
    Ok(Json(ArrivalReportView {
        weeks: weeks.into_iter().map(week).collect(),
        hours: hours.into_iter().map(hour).collect(),
        districts: districts.into_iter().map(district).collect(),
    }))
}

/// `None` if there was no ride.
fn hour_and_district(record: &TripRecord, city: &City) -> Option<(u32, Cell)> {
    let hour = instant(record.start_time)?
        .with_timezone(&city.time_zone)
        .hour();
    Some((
        hour,
        point(record.pickup, "")
            .ok()?
            .cell(DISTRICT_RESOLUTION)
            .ok()?,
    ))
}

fn pickup(record: &TripRecord, city: &City) -> Option<Drive> {
    let announced = AnnouncedPickup {
        accepted_at: instant(record.accept_time)?,
        exchange_limit: instant(record.exchange_limit_time)?,
        booked_for: instant(record.pickup_time),
    };
    Some(Drive {
        // The driver of a booked ride has no reason to drive at once.
        announced: announced
            .drive(city)
            .filter(|_| announced.booked_for.is_none())?,
        real: instant(record.arrive_time)? - announced.accepted_at,
    })
}

fn ride(record: &TripRecord) -> Option<Drive> {
    let announced = TimeDelta::seconds(record.trip_duration_s.into());
    let real = instant(record.end_time)? - instant(record.start_time)?;
    // Otherwise the driver forgot to end the ride, or started it only at the destination.
    let is_plausible = (announced / 4..=announced * 4).contains(&real);
    (record.is_direct && is_plausible).then_some(Drive { announced, real })
}

impl Arrivals {
    fn view(&self) -> ArrivalsView {
        ArrivalsView {
            pickups: DrivesView::new(&self.pickups),
            rides: DrivesView::new(&self.rides),
        }
    }
}

impl DrivesView {
    fn new(drives: &[Drive]) -> Option<Self> {
        let count = drives.len();
        let mean = |value: fn(&Drive) -> f64| drives.iter().map(value).sum::<f64>() / count as f64;
        (count > 0).then(|| Self {
            count,
            announced_s: mean(|it| it.announced.as_seconds_f64()).round() as i64,
            real_s: mean(|it| it.real.as_seconds_f64()).round() as i64,
            error_s: mean(|it| (it.real - it.announced).abs().as_seconds_f64()).round() as i64,
            late_share: mean(|it| {
                f64::from(Punctuality::new(it.announced, it.real) == Punctuality::Late)
            }),
        })
    }
}
