//! Tests the built-in city: its streets, and in the suite `recorded` the data behind its profile.
#![allow(clippy::unwrap_used, reason = "a test's helpers fail as the test does")]

use std::path::{Path, PathBuf};

use chrono::{TimeZone, Utc};
use hexcab_cities::{City, Profile, build::build, replay, road_times};
use hexcab_road::{HourOfWeek, RoadGraph, RoadTimes};
use hexcab_types::Timestamp;
use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

const FRIDAY_17: HourOfWeek = HourOfWeek::of_day(5, 17);
const SEED: u64 = 30;

fn data() -> Option<PathBuf> {
    hexcab_fixtures::san_francisco(&["road-edges.csv.gz", "trips-0517-0530.csv.gz"])
}

fn repository() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..")
}

fn local(day: u32, hour: u32) -> Timestamp {
    Utc.with_ymd_and_hms(2008, 5, day, hour, 0, 0).unwrap() + chrono::Duration::hours(7)
}

/// The profile's `source.txt` lists the holes in the recording (data/README.md, filter 6). The
/// averages leave them out.
#[test]
fn the_built_in_profile_matches_a_new_build() {
    let Some(data) = data() else { return };
    let out = tempfile::tempdir().unwrap();
    let report = build(
        &City::built_in("sf").unwrap(),
        &data,
        out.path(),
        &mut |line| println!("{line}"),
    )
    .unwrap();
    println!("{report}");
    let committed = repository().join("infra/cities/sf/profile");
    assert_eq!(
        report.files.len(),
        std::fs::read_dir(&committed).unwrap().count(),
        "the committed profile has other files"
    );
    for (file, _) in &report.files {
        let name = file.file_name().unwrap();
        let built = std::fs::read(file).unwrap();
        let kept = std::fs::read(committed.join(name)).unwrap();
        assert!(
            built == kept,
            "{} differs from the result of a build; run `hexcab city build`",
            name.display()
        );
    }
    assert!(report.files.iter().map(|(_, bytes)| bytes).sum::<usize>() < 1_500_000);
}

#[test]
fn a_friday_evening_replays() {
    let Some(data) = data() else { return };
    let window = local(30, 17)..local(30, 18);
    let rides: Vec<_> = replay::rides(&data, window.clone())
        .unwrap()
        .map(Result::unwrap)
        .collect();
    let shifts: Vec<_> = replay::shifts(&data, window.clone())
        .unwrap()
        .map(Result::unwrap)
        .collect();
    assert!(rides.iter().all(|ride| window.contains(&ride.pickup_at)));
    assert!(
        rides
            .windows(2)
            .all(|pair| pair[0].pickup_at <= pair[1].pickup_at)
    );
    assert!(
        shifts
            .iter()
            .all(|shift| shift.start_at < window.end && shift.end_at > window.start)
    );
    let in_graph = rides.iter().filter(|ride| ride.in_graph).count();
    let last_positions = replay::LastPositions::read(&data, window.start).unwrap();
    let area = City::load("sf").unwrap().area;
    let placed = shifts
        .iter()
        .filter(|shift| last_positions.start(shift, window.start, &area) != shift.start)
        .count();
    println!(
        "Friday 30 May 17 h: {} rides, {in_graph} in the graph; {} shifts, {placed} with a last place",
        rides.len(),
        shifts.len()
    );
    assert_eq!(in_graph, 913);
    assert!(placed * 2 > shifts.len());
}

#[test]
fn the_table_and_the_graph_give_similar_times_for_drawn_rides() {
    let data = hexcab_fixtures::built_in_city();
    println!("seed {SEED}");
    let profile = Profile::load("sf").unwrap();
    let mut rng = ChaCha8Rng::seed_from_u64(SEED);
    let graph = road_times(&profile, Some(&data)).unwrap();
    let table = road_times(&profile, None).unwrap();
    let drawn: Vec<_> = (0..2_000)
        .map(|_| profile.draw_ride(FRIDAY_17, &mut rng).unwrap())
        .collect();
    let mut errors = Vec::new();
    let mut by_graph = 0.0;
    let mut by_table = 0.0;
    for (from, to) in drawn {
        let street = graph
            .leg(from, to, FRIDAY_17)
            .expect("places lie on streets")
            .seconds;
        let guess = table
            .leg(from, to, FRIDAY_17)
            .expect("cells of the table")
            .seconds;
        errors.push((guess - street).abs() / street);
        (by_graph, by_table) = (by_graph + street, by_table + guess);
    }
    errors.sort_by(f64::total_cmp);
    let median = errors[errors.len() / 2];
    let bias = by_table / by_graph - 1.0;
    println!(
        "table against graph: median error {:.1} %, bias {:+.1} %",
        median * 100.0,
        bias * 100.0
    );
    assert!(
        median < 0.2 && bias.abs() < 0.1,
        "median {median}, bias {bias}"
    );
}

#[test]
fn the_profile_has_the_traffic_factors_of_the_data() {
    let data = hexcab_fixtures::built_in_city();
    let profile = Profile::load("sf").unwrap();
    let graph = RoadGraph::read(&data).unwrap();
    assert_eq!(profile.factors(), graph.factors());
    let from = profile.places(profile.cells().next().unwrap())[0];
    let to = profile.places(profile.cells().last().unwrap())[0];
    let table = profile.travel().leg(from, to, FRIDAY_17).unwrap();
    let street = graph.leg(from, to, FRIDAY_17).unwrap();
    assert!(
        (table.seconds - street.seconds).abs() < 1.0
            && (table.metres - street.metres).abs() <= 5.0 + 1e-6,
        "{table:?} {street:?}"
    );
}

const AIRPORT: (f64, f64) = (37.6164, -122.386);
const UNION_SQUARE: (f64, f64) = (37.7880, -122.4075);

fn point((lat, lon): (f64, f64)) -> hexcab_types::Point {
    hexcab_types::Point::from_degrees(lat, lon).unwrap()
}

#[test]
fn the_built_in_city_and_its_folder_drive_to_the_airport_and_back() {
    let hour = hexcab_road::HourOfWeek::of_day(5, 17);
    let [town, airport] = [UNION_SQUARE, AIRPORT].map(point);
    for city in ["sf", hexcab_fixtures::built_in_city().to_str().unwrap()] {
        let roads = hexcab_cities::CityRoads::load(city, None).unwrap().times();
        assert_eq!(roads.meeting_point(airport), None);
        for (from, to) in [(town, airport), (airport, town)] {
            let route = roads.route(from, to, hour).unwrap();
            let leg = route.leg();
            assert!((20_000.0..27_000.0).contains(&leg.metres), "{leg:?}");
            assert!((900.0..2_100.0).contains(&leg.seconds), "{leg:?}");
            assert_eq!(roads.legs_to(&[from], to, hour), [Some(leg)]);
            assert!(roads.street_line(from, to).unwrap().len() > 50);
            // The car has an arrival time during the whole ride.
            for tenth in 0..10 {
                let car = route.at(leg.seconds * f64::from(tenth) / 10.0);
                assert!(roads.leg(car, to, hour).is_some(), "{car:?}");
            }
        }
        let rank = point((37.6200, -122.3950));
        assert!(roads.leg(rank, airport, hour).unwrap().metres < 1_500.0);
        let oakland = point((37.8044, -122.2712));
        assert!(roads.is_unmapped(oakland) && !roads.is_unmapped(airport));
    }
}

#[test]
fn estimates_for_the_airport_are_near_the_recorded_durations() {
    let Some(data) = data() else { return };
    let city = City::built_in("sf").unwrap();
    let roads = hexcab_cities::CityRoads::load("sf", None).unwrap().times();
    let mut ratios: Vec<f64> = replay::rides(&data, local(29, 0)..local(30, 0))
        .unwrap()
        .map(Result::unwrap)
        .filter(|ride| {
            [ride.pickup, ride.dropoff]
                .iter()
                .any(|end| end.distance_m(point(AIRPORT)) < 1_000.0)
        })
        .filter_map(|ride| {
            let leg = roads.leg(ride.pickup, ride.dropoff, city.hour_of_week(ride.pickup_at))?;
            Some(leg.seconds / f64::from(ride.duration_s))
        })
        .collect();
    ratios.sort_by(f64::total_cmp);
    let median = ratios[ratios.len() / 2];
    println!("{} rides, median ratio {median:.2}", ratios.len());
    assert!((0.8..1.25).contains(&median), "{median}");
}
