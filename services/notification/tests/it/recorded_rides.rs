//! Measures how often recorded rides would have been reported to the operators. Nobody was in
//! danger in them, as far as known, so these are false alerts, except that some of the drivers
//! really waited for long or drove to several places. docs/fleet/safety.md has the result.
//!
//! It belongs to the suite `recorded`.

use std::{
    collections::{HashMap, VecDeque},
    path::PathBuf,
};

use hexcab_cities::{City, Profile, SafetyRules, replay};
use hexcab_notification::domain::ride_watch::{CarTrack, WatchedRide, is_jam};
use hexcab_road::RoadTimes as _;
use hexcab_table::Rows;
use hexcab_types::{Point, Timestamp};

const PINGS: &str = "pings-2008-05-28.csv.gz";
/// Cars around a standing one, as in the service.
const JAM_RADIUS_M: f64 = 700.0;
/// Taxis sent a position each minute.
const FRESH_S: i64 = 180;

fn data() -> Option<PathBuf> {
    hexcab_fixtures::san_francisco(&[PINGS])
}

/// The last position of a taxi with a passenger.
struct Car {
    at: Timestamp,
    position: Point,
    is_moving: bool,
}

#[derive(Default)]
struct Alerts {
    rides: u32,
    stops: u32,
    stops_without_jams: u32,
    detours: u32,
}

#[test]
fn few_recorded_rides_are_reported() {
    let Some(data) = data() else { return };
    let city = City::built_in("sf").unwrap();
    let travel = Profile::load("sf").unwrap().travel();
    let day = |text: &str| text.parse::<Timestamp>().unwrap();
    let window = day("2008-05-28T10:00:00Z")..day("2008-05-29T06:00:00Z");
    let mut rides: HashMap<u32, VecDeque<replay::Ride>> = HashMap::new();
    for ride in replay::rides(&data, window).unwrap() {
        let ride = ride.unwrap();
        if ride.in_graph {
            rides.entry(ride.driver).or_default().push_back(ride);
        }
    }
    let mut current: HashMap<u32, (WatchedRide, CarTrack, [bool; 3])> = HashMap::new();
    let mut cars: HashMap<u32, Car> = HashMap::new();
    let mut alerts = Alerts::default();
    let rules = SafetyRules::default();

    let mut rows = Rows::open(&data.join(PINGS), &[]).unwrap();
    let [utc, driver, lat, lon] =
        ["utc", "driver", "lat", "lon"].map(|name| rows.column(name).unwrap());
    while let Some(row) = rows.next_row().unwrap() {
        let at: i64 = row.get(&utc, "seconds").unwrap();
        let at = Timestamp::from_timestamp(at, 0).unwrap();
        let driver: u32 = row.get(&driver, "a number").unwrap();
        let position = row.point(&lat, &lon).unwrap();
        let Some(waiting) = rides.get_mut(&driver) else {
            continue;
        };
        while waiting.front().is_some_and(|ride| ride.dropoff_at() < at) {
            waiting.pop_front();
            current.remove(&driver);
            cars.remove(&driver);
        }
        let Some(ride) = waiting.front().filter(|ride| ride.pickup_at <= at) else {
            continue;
        };
        let (watched, track, reported) = current.entry(driver).or_insert_with(|| {
            alerts.rides += 1;
            let hour = city.hour_of_week(ride.pickup_at);
            let leg = travel.leg(ride.pickup, ride.dropoff, hour);
            let watched = WatchedRide {
                waiting_places: vec![ride.pickup],
                dropoff: Some(ride.dropoff),
                expected_m: leg.unwrap().metres,
            };
            (watched, CarTrack::new(at, position, 0.0), [false; 3])
        });
        track.see(at, position);
        let before = cars.get(&driver);
        let is_moving = before.is_none_or(|car| {
            let seconds = (at - car.at).num_seconds().max(1) as f64;
            car.position.distance_m(position) / seconds >= 1.0
        });
        let car = Car {
            at,
            position,
            is_moving,
        };
        cars.insert(driver, car);
        let mut report = |number: usize, count: &mut u32| {
            *count += u32::from(!reported[number]);
            reported[number] = true;
        };
        if track.long_stop(watched, &rules).is_some() {
            report(0, &mut alerts.stops);
            let moving: Vec<bool> = cars
                .iter()
                .filter(|(other, car)| {
                    **other != driver
                        && (at - car.at).num_seconds() < FRESH_S
                        && car.position.distance_m(position) < JAM_RADIUS_M
                })
                .map(|(_, car)| car.is_moving)
                .collect();
            if !is_jam(&moving) {
                report(1, &mut alerts.stops_without_jams);
            }
        }
        if track.detour(watched, &rules).is_some() {
            report(2, &mut alerts.detours);
        }
    }
    let per_thousand = |many: u32| f64::from(many) * 1_000.0 / f64::from(alerts.rides);
    println!(
        "{} rides; per 1,000 rides: {:.2} long stops, {:.2} without traffic jams, {:.2} detours",
        alerts.rides,
        per_thousand(alerts.stops),
        per_thousand(alerts.stops_without_jams),
        per_thousand(alerts.detours)
    );
    assert!(alerts.rides > 10_000);
    assert!(per_thousand(alerts.stops_without_jams) < 2.0);
    assert!(per_thousand(alerts.detours) < 20.0);
}
