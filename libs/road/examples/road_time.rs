//! Measures how long route queries take: `cargo run --release -p hexcab-road --example road_time --
//! DIR`.

use std::{hint::black_box, path::PathBuf, time::Instant};

use hexcab_road::{HourOfWeek, HubLabels, Movement, OneToMany, Origin, RoadGraph, RoadTimes};

const PICKUPS: usize = 1_000;
const CANDIDATES: usize = 30;

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let dir = std::env::args_os()
        .nth(1)
        .ok_or("usage: road_time DIR, where DIR is the directory with the road graph")?;
    let start = Instant::now();
    let graph = RoadGraph::read(&PathBuf::from(dir))?;
    println!("read and contracted in {:?}", start.elapsed());
    let start = Instant::now();
    let labels = HubLabels::new(&graph);
    println!(
        "labels of {} junctions in {:?}, {:.0} hubs each",
        labels.node_count(),
        start.elapsed(),
        labels.mean_size()
    );
    let count = labels.node_count();
    // The strides have no common factor with the count. So the pairs are spread over the city and
    // are the same in every run.
    let node = |i: usize| ((i * 7_919 + 13) % count) as u32;
    let points: Vec<_> = (0..PICKUPS)
        .map(|i| graph.nodes()[node(i) as usize].point)
        .collect();
    let pairs = points.iter().zip(points.iter().rev());

    for (how, labelled) in [("by the hierarchy", false), ("by labels", true)] {
        if labelled {
            graph.labels();
        }
        let start = Instant::now();
        for (&from, &to) in pairs.clone() {
            black_box(graph.leg(from, to, HourOfWeek::of_day(1, 8)));
        }
        println!(
            "one to one, points, including the search for the street, {how}: {:?}",
            start.elapsed() / PICKUPS as u32
        );
        let start = Instant::now();
        for pickup in 0..PICKUPS {
            let from: Vec<_> = (0..CANDIDATES)
                .map(|i| points[(pickup + i * 31) % PICKUPS])
                .collect();
            black_box(graph.legs_to(&from, points[pickup], HourOfWeek::of_day(1, 8)));
        }
        println!(
            "{PICKUPS} pickups x {CANDIDATES} candidates, points, {how}: {:?}",
            start.elapsed()
        );
        let driving = |i: usize| Origin {
            at: points[i % PICKUPS],
            movement: Some(Movement {
                heading_deg: (i * 37 % 360) as u16,
                age_s: 2.0,
            }),
        };
        let start = Instant::now();
        for (pickup, &to) in points.iter().enumerate() {
            let from: Vec<_> = (0..CANDIDATES).map(|i| driving(pickup + i * 31)).collect();
            black_box(graph.legs_from(&from, to, HourOfWeek::of_day(1, 8)));
        }
        println!(
            "{PICKUPS} pickups x {CANDIDATES} on the move, points, {how}: {:?}",
            start.elapsed()
        );
    }

    let start = Instant::now();
    for i in 0..100_000 {
        black_box(labels.ms(node(i), node(i * 31 + 7)));
    }
    println!("one to one, junctions: {:?}", start.elapsed() / 100_000);

    let mut spread = OneToMany::new(&labels);
    let start = Instant::now();
    for pickup in 0..PICKUPS {
        spread.set_destination([(node(pickup), 0)]);
        for candidate in 0..CANDIDATES {
            black_box(spread.ms(node(pickup * CANDIDATES + candidate)));
        }
    }
    println!(
        "{PICKUPS} pickups x {CANDIDATES} candidates: {:?}",
        start.elapsed()
    );

    let start = Instant::now();
    for i in 0..10_000 {
        black_box(labels.path(node(i), node(i * 31 + 7)));
    }
    println!(
        "a path, junction by junction: {:?}",
        start.elapsed() / 10_000
    );
    Ok(())
}
