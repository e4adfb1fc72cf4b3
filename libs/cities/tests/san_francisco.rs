//! Tests the built-in city against the data from which it was computed. It needs the data folder
//! (`HEXCAB_DATA`, or `shared/data/sf` beside the checkout) and is skipped without it.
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
    let Some(data) = data() else { return };
    println!("seed {SEED}");
    let profile = Profile::built_in("sf").unwrap();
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
    let Some(data) = data() else { return };
    let profile = Profile::built_in("sf").unwrap();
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
