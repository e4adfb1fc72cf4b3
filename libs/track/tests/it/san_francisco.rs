//! Properties of the filter on San Francisco's streets, and in the suite `recorded` on its cabs.
//! docs/fleet/gps.md has their figures, which `--nocapture` prints.

use std::{collections::BTreeMap, sync::LazyLock};

use hexcab_road::{HourOfWeek, RoadGraph, RoadTimes as _};
use hexcab_table::Rows;
use hexcab_track::{Fix, Track};
use hexcab_types::Point;
use rand::{RngExt as _, SeedableRng as _, seq::SliceRandom as _};
use rand_chacha::ChaCha8Rng;

use crate::drive::{Drive, Phone, add_jumps, add_tunnel};

const HOUR: HourOfWeek = HourOfWeek::of_day(5, 17);
const PINGS: &str = "pings-2008-05-30.csv.gz";
const DRIVES: usize = 400;
/// The filter's factors were fitted with another one.
const SEED: u64 = 2;

const PHONE: Phone = Phone {
    interval_s: 4.0,
    noise_m: 5.0,
    drift_s: 0.0,
    states_accuracy: true,
    states_speed: true,
};

/// The streets, and drives of 2 to 8 km between random junctions.
struct City {
    graph: RoadGraph,
    drives: Vec<Drive>,
}

fn city() -> &'static City {
    static CITY: LazyLock<City> = LazyLock::new(|| {
        let graph = RoadGraph::read(&hexcab_fixtures::built_in_city()).unwrap();
        let mut rng = ChaCha8Rng::seed_from_u64(SEED);
        let drives = std::iter::repeat_with(|| {
            let [from, to] = [(); 2].map(|()| rng.random_range(0..graph.nodes().len()));
            let line = route(&graph, graph.nodes()[from].point, graph.nodes()[to].point);
            (2_000.0..8_000.0)
                .contains(&length_m(&line))
                .then(|| Drive::new(&line, &mut rng))
        });
        let drives = drives.flatten().take(DRIVES).collect();
        City { graph, drives }
    });
    &CITY
}

fn route(graph: &RoadGraph, from: Point, to: Point) -> Vec<Point> {
    let route = graph.route(from, to, HOUR);
    let points = route.iter().flat_map(|route| route.points());
    points.map(|it| it.point).collect()
}

fn length_m(line: &[Point]) -> f64 {
    line.windows(2).map(|it| it[0].distance_m(it[1])).sum()
}

/// The errors of the distances in percent, ascending.
struct Errors(Vec<f64>);

impl Errors {
    /// Gaps get their route, as in the gateway.
    fn measure(city: &City, phone: Phone, fault: fn(&mut Vec<Fix>, &mut ChaCha8Rng)) -> Self {
        let mut rng = ChaCha8Rng::seed_from_u64(SEED);
        let mut errors = Vec::new();
        for drive in &city.drives {
            let mut fixes = phone.record(drive, &mut rng);
            fault(&mut fixes, &mut rng);
            let track = Track::new(fixes);
            let detours_m = track.gaps.iter().map(|gap| {
                gap.detour_m(length_m(&route(&city.graph, gap.from.point, gap.to.point)))
            });
            let distance_m = track.distance_m + detours_m.sum::<f64>();
            errors.push(100.0 * (distance_m / drive.distance_m - 1.0));
        }
        errors.sort_by(f64::total_cmp);
        let errors = Self(errors);
        println!(
            "{phone:?}: {:.1} to {:.1} %, median {:.1} %, {:.1} % of the drives within 5 %",
            errors.0[0],
            errors.0[DRIVES - 1],
            errors.median(),
            100.0 * errors.share_within_5_percent()
        );
        errors
    }

    fn median(&self) -> f64 {
        self.0[DRIVES / 2]
    }

    fn share_within_5_percent(&self) -> f64 {
        self.0.iter().filter(|it| it.abs() <= 5.0).count() as f64 / DRIVES as f64
    }
}

/// Phones with a noise of 5 to 50 m, whose errors are independent or last for 20 s.
fn phones(states_speed: bool) -> impl Iterator<Item = Phone> {
    [5.0, 15.0, 50.0].into_iter().flat_map(move |noise_m| {
        [0.0, 20.0].map(|drift_s| Phone {
            noise_m,
            drift_s,
            states_speed,
            ..PHONE
        })
    })
}

#[test]
fn noise_and_stops_change_no_distance_by_more_than_5_percent() {
    let city = city();
    for phone in phones(true) {
        let errors = Errors::measure(city, phone, |_, _| ());
        assert_eq!(errors.share_within_5_percent(), 1.0, "{phone:?}");
    }
}

#[test]
fn jumps_change_hardly_any_distance_by_more_than_5_percent() {
    let city = city();
    for phone in phones(true) {
        let errors = Errors::measure(city, phone, |fixes, rng| add_jumps(fixes, rng));
        assert!(errors.share_within_5_percent() >= 0.98, "{phone:?}");
    }
}

#[test]
fn a_tunnel_changes_hardly_any_distance_by_more_than_5_percent() {
    let city = city();
    for phone in phones(true) {
        let errors = Errors::measure(city, phone, add_tunnel);
        assert!(errors.share_within_5_percent() >= 0.97, "{phone:?}");
    }
}

#[test]
fn without_speeds_the_usual_distance_is_still_right() {
    let city = city();
    let silent = Phone {
        noise_m: 50.0,
        states_accuracy: false,
        states_speed: false,
        ..PHONE
    };
    for phone in phones(false).chain([silent]) {
        let errors = Errors::measure(city, phone, |_, _| ());
        let share_min = match phone.noise_m as u32 {
            ..=5 => 0.99,
            6..=15 => 0.93,
            16.. => 0.6,
        };
        assert!(errors.share_within_5_percent() >= share_min, "{phone:?}");
        assert!(errors.median().abs() < 4.0, "{phone:?}");
    }
}

#[test]
fn backlogs_and_repeated_positions_change_nothing() {
    let city = city();
    let mut rng = ChaCha8Rng::seed_from_u64(SEED);
    for drive in &city.drives {
        let mut fixes = PHONE.record(drive, &mut rng);
        add_jumps(&mut fixes, &mut rng);
        let in_order = Track::new(fixes.clone());
        fixes.extend_from_within(..rng.random_range(0..fixes.len()));
        fixes.shuffle(&mut rng);
        assert_eq!(Track::new(fixes), in_order);
    }
}

#[test]
fn more_than_99_percent_of_real_positions_are_kept() {
    let Some(data) = hexcab_fixtures::san_francisco(&[PINGS]) else {
        return;
    };
    let mut rows = Rows::open(&data.join(PINGS), &[]).unwrap();
    let columns = ["utc", "driver", "lat", "lon"].map(|name| rows.column(name).unwrap());
    let mut cabs: BTreeMap<u32, Vec<Fix>> = BTreeMap::new();
    while let Some(row) = rows.next_row().unwrap() {
        let [utc, cab, lat, lon] = columns
            .each_ref()
            .map(|column| row.get::<f64>(column, "a number").unwrap());
        let fix = Fix::new(Point::from_degrees(lat, lon).unwrap(), utc as i64 * 1_000);
        cabs.entry(cab as u32).or_default().push(fix);
    }
    let sent: usize = cabs.values().map(Vec::len).sum();
    let kept: usize = cabs
        .into_values()
        .map(|it| Track::new(it).points.len())
        .sum();
    println!("kept {kept} of {sent} positions");
    assert!(sent > 500_000 && kept * 100 > sent * 99, "{kept} of {sent}");
}
