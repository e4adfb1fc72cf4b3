//! Learns from rides on a grid whose real times are known.

use std::{fmt::Write as _, fs, path::Path};

use tempfile::TempDir;

use super::*;
use crate::{
    graph::{EDGES_FILE, NODES_FILE, TURNS_FILE},
    learned::Group,
};

const SIZE: usize = 10;
const BOARDING_S: f64 = 60.0;
const RUSH_HOUR: u8 = 17;

fn corner(node: usize) -> Point {
    let lat = 37.0 + (node / SIZE) as f64 * 0.004;
    let lon = -122.0 + (node % SIZE) as f64 * 0.005;
    Point::from_degrees(lat, lon).unwrap()
}

/// Avenues run north, and streets east. `seconds` gets the two junctions of a block. The files
/// number the junctions from `first_id`.
fn write_grid(dir: &Path, first_id: usize, seconds: impl Fn(usize, usize) -> f64) {
    let mut nodes = "node,lat,lon\n".to_owned();
    let mut edges = "from,to,length_m,time_s,class\n".to_owned();
    for node in 0..SIZE * SIZE {
        writeln!(
            nodes,
            "{},{},{}",
            first_id + node,
            corner(node).lat(),
            corner(node).lon()
        )
        .unwrap();
        let north = Some((node + SIZE, "primary")).filter(|(next, _)| *next < SIZE * SIZE);
        let east = Some((node + 1, "residential")).filter(|(next, _)| next % SIZE != 0);
        for (next, class) in north.into_iter().chain(east) {
            for (from, to) in [(node, next), (next, node)] {
                let time = seconds(from, to);
                writeln!(
                    edges,
                    "{},{},440,{time},{class}",
                    first_id + from,
                    first_id + to
                )
                .unwrap();
            }
        }
    }
    let turn = format!(
        "nodes\n{} {} {}\n",
        first_id + 44,
        first_id + 45,
        first_id + 55
    );
    for (name, text) in [(NODES_FILE, nodes), (EDGES_FILE, edges), (TURNS_FILE, turn)] {
        fs::write(dir.join(name), text).unwrap();
    }
}

fn grid(seconds: impl Fn(usize, usize) -> f64) -> (TempDir, RoadGraph) {
    let dir = tempfile::tempdir().unwrap();
    write_grid(dir.path(), 0, seconds);
    let graph = RoadGraph::read(dir.path()).unwrap();
    (dir, graph)
}

fn map() -> RoadGraph {
    grid(|_, _| 40.0).1
}

/// Streets are slower than avenues, and the southern half is slower than the northern one.
fn real_town() -> RoadGraph {
    let seconds = |from: usize, to: usize| {
        let by_class = if from.abs_diff(to) == 1 { 70.0 } else { 45.0 };
        by_class * if from < SIZE * SIZE / 2 { 1.5 } else { 1.0 }
    };
    grid(seconds).1
}

/// Spreads the numbers evenly from 0 to 1, in another order for each prime.
fn spread(number: usize, prime: f64) -> f64 {
    (number as f64 * prime.sqrt()).fract()
}

/// One ride every ten minutes. The rush hour is 30 % slower.
fn ride(town: &RoadGraph, number: usize) -> FinishedRide {
    let [from, to] = [2.0, 3.0].map(|prime| corner((spread(number, prime) * 100.0) as usize));
    let hour = HourOfWeek::of_day(0, number as u32 / 6);
    let traffic = if hour.get() % 24 == RUSH_HOUR {
        1.3
    } else {
        1.0
    };
    FinishedRide {
        started_at: Timestamp::from_timestamp(number as i64 * 600, 0).unwrap(),
        hour,
        from,
        to,
        duration_s: BOARDING_S + town.leg(from, to, hour).unwrap().seconds * traffic,
    }
}

/// Each ride is up to 20 % faster or slower than usual.
fn noisy_rides(town: &RoadGraph, numbers: std::ops::Range<usize>) -> Vec<FinishedRide> {
    let noisy = |number| {
        let mut ride = ride(town, number);
        ride.duration_s *= 0.8 + 0.4 * spread(number, 5.0);
        ride
    };
    numbers.map(noisy).collect()
}

fn learn(
    present: Option<&LearnedTimes>,
    rides: Vec<FinishedRide>,
) -> Result<LearningResult, TooFewRides> {
    let learner = Learner {
        map: &map(),
        present,
        boarding_s: BOARDING_S,
    };
    learner.learn(rides, |_| ())
}

fn learned_from(rides: Vec<FinishedRide>) -> LearnedTimes {
    learn(None, rides).unwrap().better.unwrap()
}

fn expected_s(graph: &RoadGraph, ride: &FinishedRide) -> f64 {
    BOARDING_S + graph.leg(ride.from, ride.to, ride.hour).unwrap().seconds
}

/// The mean relative error on later rides without noise.
fn error(graph: &RoadGraph, town: &RoadGraph) -> f64 {
    let errors: Vec<f64> = (10_000..11_000)
        .map(|number| ride(town, number))
        .map(|ride| (expected_s(graph, &ride) / ride.duration_s - 1.0).abs())
        .collect();
    mean(&errors)
}

#[test]
fn classes_districts_and_hours_are_learned() {
    let town = real_town();
    let learned = learned_from(noisy_rides(&town, 0..3_000));
    assert!(error(&map(), &town) > 0.3);
    let error = error(&map().with_times(&learned), &town);
    assert!(error < 0.04, "{error}");
    let [rush, noon] = [RUSH_HOUR, 12].map(|hour| learned.hours.at(HourOfWeek::new(hour).unwrap()));
    assert!((1.2..1.4).contains(&(rush / noon)), "{rush} {noon}");
}

#[test]
fn rides_that_were_ended_much_too_late_change_little() {
    let town = real_town();
    let mut rides = noisy_rides(&town, 0..3_000);
    for (ride, seconds) in rides
        .iter_mut()
        .step_by(8)
        .zip([3_600.0, 7_000.0, 0.0].iter().cycle())
    {
        ride.duration_s = *seconds;
    }
    let learned = learned_from(rides);
    let error = error(&map().with_times(&learned), &town);
    assert!(error < 0.04, "{error}");
    assert!(
        learned.promise_factor() < 1.25,
        "{}",
        learned.promise_factor()
    );
}

#[test]
fn a_map_whose_times_are_far_too_short_is_corrected() {
    let town = grid(|_, _| 240.0).1;
    let learned = learned_from(noisy_rides(&town, 0..1_000));
    let error = error(&map().with_times(&learned), &town);
    assert!(error < 0.05, "{error}");
}

#[test]
fn the_promised_time_holds_for_nine_later_rides_of_ten() {
    let town = real_town();
    // Real durations have a long tail: the logarithm of this delay is logistic.
    let delayed = |number| {
        let mut ride = ride(&town, number);
        let luck = spread(number, 5.0);
        ride.duration_s *= (luck / (1.0 - luck)).powf(0.15);
        ride
    };
    for rides in [500, 3_000] {
        let learned = learned_from((1..=rides).map(delayed).collect());
        let graph = map().with_times(&learned);
        let kept = (10_000..11_000)
            .map(delayed)
            .filter(|ride| ride.duration_s <= expected_s(&graph, ride) * learned.promise_factor())
            .count();
        assert!((870..=930).contains(&kept), "{kept} after {rides} rides");
    }
}

#[test]
fn times_that_predict_the_newest_rides_worse_are_not_used() {
    // The town was slow during roadworks. In the newest rides it is like the map again.
    let mut rides = noisy_rides(&real_town(), 0..850);
    rides.extend(noisy_rides(&map(), 850..1_000));
    rides.reverse();
    let result = learn(None, rides).unwrap();
    assert!(result.new_error_s > result.present_error_s, "{result:?}");
    assert_eq!(result.better, None);
}

#[test]
fn present_times_are_tested_only_on_rides_that_they_do_not_know() {
    let town = real_town();
    let present = learned_from(noisy_rides(&town, 0..3_000));
    let few = learn(Some(&present), noisy_rides(&town, 0..3_099));
    assert_eq!(few, Err(TooFewRides::New(99)));

    let learner = Learner {
        map: &map(),
        present: Some(&present),
        boarding_s: BOARDING_S,
    };
    let mut steps = Vec::new();
    let result = learner.learn(noisy_rides(&town, 0..3_200), |step| steps.push(step));
    assert_eq!(steps[1], LearningStep::TestOnNewest { rides: 100 });
    // The map alone is wrong by minutes.
    assert!(result.unwrap().present_error_s < 80.0);
}

#[test]
fn rides_outside_of_the_map_do_not_count() {
    let mut rides = noisy_rides(&map(), 0..RIDES_MIN);
    rides[7].to = Point::from_degrees(38.0, -122.0).unwrap();
    assert_eq!(learn(None, rides), Err(TooFewRides::OnMap(RIDES_MIN - 1)));
}

#[test]
fn a_street_with_few_rides_does_not_appear_in_the_result() {
    let town = real_town();
    let has_lonely_street = |rides_there: usize| {
        let rides = (0..RIDES_MIN).map(|number| {
            let [from, to] = if number < rides_there {
                [98, 99]
            } else {
                [0, 3]
            };
            FinishedRide {
                from: corner(from),
                to: corner(to),
                duration_s: 110.0 * (to - from) as f64,
                ..ride(&town, number)
            }
        });
        let street = Group::Street([98, 99].map(corner).map(|it| (it.lat_e7(), it.lon_e7())));
        learned_from(rides.collect()).streets.contains_key(&street)
    };
    assert!(!has_lonely_street(4));
    assert!(has_lonely_street(5));
}

#[test]
fn a_graph_is_read_with_its_learned_times_even_after_an_import_has_renumbered_it() {
    let town = real_town();
    let learned = learned_from(noisy_rides(&town, 0..1_000));
    let dir = tempfile::tempdir().unwrap();
    write_grid(dir.path(), 500, |_, _| 40.0);
    learned.write(dir.path()).unwrap();
    let read = RoadGraph::read(dir.path()).unwrap();
    let computed = map().with_times(&learned);
    for ride in noisy_rides(&town, 0..200) {
        let difference_s = expected_s(&read, &ride) - expected_s(&computed, &ride);
        assert!(difference_s.abs() < 0.5, "{ride:?}: {difference_s}");
    }
}
