//! Tests imports of San Francisco's street graph, and in the suite `recorded` of its rides.

use std::{path::PathBuf, time::Instant};

use hexcab_cities::{Tz, replay};
use hexcab_import::{
    Extract, ImportRequest, import,
    streets::{self, Network},
};
use hexcab_road::{HourOfWeek, RoadGraph, RoadTimes as _};
use hexcab_types::{Point, Timestamp};
use rand::{RngExt as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;

use crate::{
    pbf::DEFAULT_STYLE,
    roads,
    town::{SPEED_LIMIT_ONLY, request},
};

const SEED: u64 = 28;
const HOUR: HourOfWeek = HourOfWeek::of_day(5, 17);

fn data() -> Option<PathBuf> {
    hexcab_fixtures::san_francisco(&["road-edges.csv.gz", "trips-0517-0530.csv.gz"])
}

/// Writes the street graph as an extract and reads it again.
fn write_and_read(data: &std::path::Path, dir: &std::path::Path) -> Network {
    let path = dir.join("town.osm.pbf");
    roads::map_of(data).write(&path, DEFAULT_STYLE);
    let start = Instant::now();
    let extract = Extract::open(&path).unwrap();
    let network = streets::read(&extract, None, None, &SPEED_LIMIT_ONLY, &mut |_| {}).unwrap();
    let nodes = network.found.nodes;
    let took = start.elapsed();
    println!(
        "{nodes} nodes, {} ways, {} bytes: read in {took:?}, {:.0} nodes a second",
        network.found.streets,
        extract.bytes(),
        nodes as f64 / took.as_secs_f64()
    );
    network
}

#[test]
fn an_exported_and_imported_street_graph_gives_the_same_routes() {
    let data = hexcab_fixtures::built_in_city();
    println!("seed {SEED}");
    let dir = tempfile::tempdir().unwrap();
    let network = write_and_read(&data, dir.path());
    let found = &network.found;
    assert!(
        found.metres_cut < 1.0,
        "the graph has only one component: {found:?}"
    );
    let kilometres = network.metres() / 1e3;
    assert!((kilometres - 4_126.0).abs() < 5.0, "{kilometres} km");

    let out = tempfile::tempdir().unwrap();
    streets::write(&network, out.path()).unwrap();
    std::fs::copy(
        data.join("speed-profile.csv"),
        out.path().join("speed-profile.csv"),
    )
    .unwrap();
    let before = RoadGraph::read(&data).unwrap();
    let after = RoadGraph::read(out.path()).unwrap();
    println!(
        "junctions {} and {}, edges {} and {}",
        before.nodes().len(),
        after.nodes().len(),
        before.edge_count(),
        after.edge_count()
    );
    let mut rng = ChaCha8Rng::seed_from_u64(SEED);
    let mut worst = 0.0_f64;
    let mut routes = 0;
    let mut others = 0;
    while routes < 1_000 {
        let mut place = || {
            let lat = rng.random_range(37.70..37.81);
            Point::from_degrees(lat, rng.random_range(-122.51..-122.37)).unwrap()
        };
        let from = place();
        let to = place();
        let (Some(was), Some(is)) = (before.leg(from, to, HOUR), after.leg(from, to, HOUR)) else {
            assert_eq!(before.snap(from).is_some(), after.snap(from).is_some());
            assert_eq!(before.snap(to).is_some(), after.snap(to).is_some());
            continue;
        };
        routes += 1;
        let off = (is.seconds - was.seconds).abs();
        // A point with about the same distance to two streets may be placed on the other one.
        if off >= 0.5 || (is.metres - was.metres).abs() >= 0.01 * was.metres + 20.0 {
            println!("{from:?} to {to:?}: {was:?}, and now {is:?}");
            others += 1;
        } else {
            worst = worst.max(off);
        }
    }
    println!("1,000 routes: {others} differ, and the others differ by at most {worst:.3} s");
    assert!(others <= 10, "{others} of 1,000 routes differ");
}

#[test]
fn importing_the_recording_gives_the_same_rides_and_traffic_factors() {
    let Some(data) = data() else { return };
    let dir = tempfile::tempdir().unwrap();
    roads::map_of(&data).write(&dir.path().join("town.osm.pbf"), DEFAULT_STYLE);
    let request = ImportRequest {
        trips: Some(data.join("trips-0517-0530.csv.gz")),
        shifts: Some(data.join("shifts-0517-0530.csv.gz")),
        ..request(dir.path(), Tz::named("America/Los_Angeles"))
    };
    let start = Instant::now();
    let summary = import(&request, &mut |_| {}).unwrap();
    println!("{summary}imported in {:?}", start.elapsed());

    let all = || Timestamp::MIN_UTC..Timestamp::MAX_UTC;
    let rides = |dir: &std::path::Path| {
        replay::rides(dir, all())
            .unwrap()
            .map(Result::unwrap)
            .collect::<Vec<_>>()
    };
    let was = rides(&data);
    let is = rides(&request.out);
    assert_eq!(is.len(), was.len());
    let ends = |rides: &[replay::Ride]| {
        let mut ends: Vec<_> = rides
            .iter()
            .map(|ride| {
                (
                    ride.pickup_at,
                    ride.duration_s,
                    ride.pickup.lat_e7(),
                    ride.dropoff.lon_e7(),
                )
            })
            .collect();
        ends.sort_unstable();
        ends
    };
    assert!(ends(&is) == ends(&was));
    let shifts = |dir: &std::path::Path| {
        replay::shifts(dir, all())
            .unwrap()
            .map(Result::unwrap)
            .count()
    };
    assert_eq!(shifts(&request.out), shifts(&data));
    // The data folder counts rides within 150 m of a junction, and the import those within 150 m of
    // a street.
    let share = |rides: &[replay::Ride]| {
        rides.iter().filter(|ride| ride.in_graph).count() as f64 / rides.len() as f64
    };
    assert!(
        (0.0..0.01).contains(&(share(&is) - share(&was))),
        "{} and {}",
        share(&was),
        share(&is)
    );

    let known = RoadGraph::read(&data).unwrap();
    let fitted = summary.speeds.unwrap();
    let off: Vec<f64> = HourOfWeek::all()
        .map(|hour| fitted.factors[hour.index()] / known.factors().at(hour) - 1.0)
        .collect();
    let mean = off.iter().map(|off| off.abs()).sum::<f64>() / off.len() as f64;
    let worst = off.iter().map(|off| off.abs()).fold(0.0, f64::max);
    println!(
        "factors against those of the data: {:.1} % off, {:.1} % at most",
        mean * 100.0,
        worst * 100.0
    );
    // The largest difference is in an hour of the night with few rides.
    assert!(mean < 0.05 && worst < 0.25, "{off:?}");
    assert!(fitted.median_error < 0.2, "{}", fitted.median_error);
}
