//! Tests the lower bounds for driving times.

use hexcab_evaluate::{landmarks::lower_bound_ms, scenario::RoadNetwork};
use hexcab_road::RoadGraph;
use hexcab_types::Point;
use rand::{RngExt as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;

use crate::town::Town;

/// Checks random pairs of places: no drive is shorter than its bound, and the bounds reach at least
/// this share of the driving times on average.
fn check(graph: RoadGraph, share: f64) {
    let network = RoadNetwork::new(graph);
    let mut random = ChaCha8Rng::seed_from_u64(1);
    let nodes = network.graph.nodes();
    let mut place = || {
        let node = nodes[random.random_range(0..nodes.len())].point;
        let mut off = || random.random_range(-0.001..0.001);
        let beside = Point::from_degrees(node.lat() + off(), node.lon() + off()).unwrap();
        network.graph.street_point(beside).unwrap()
    };
    let mut bounds = 0.0;
    let mut drives = 0.0;
    for _ in 0..20_000 {
        let from = place();
        let to = place();
        let starts = from
            .leave
            .iter()
            .flatten()
            .map(|end| (end.node, end.ms as f32));
        let leaving = network.landmarks.times_from(starts);
        let bound = lower_bound_ms(&leaving, &network.landmarks.times_to(&to));
        let (drive, _) = network.drive(&from, &to).unwrap();
        assert!(bound <= drive as f32, "{bound} {drive}: {from:?} {to:?}");
        bounds += f64::from(bound);
        drives += f64::from(drive);
    }
    assert!(bounds > drives * share, "{}", bounds / drives);
}

#[test]
fn no_drive_is_shorter_than_its_bound() {
    let dir = tempfile::tempdir().unwrap();
    Town::default().write(dir.path());
    check(RoadGraph::read(dir.path()).unwrap(), 0.9);
}

#[test]
fn no_drive_in_san_francisco_is_shorter_than_its_bound() {
    let dir = hexcab_fixtures::built_in_city();
    check(RoadGraph::read(&dir).unwrap(), 0.8);
}
