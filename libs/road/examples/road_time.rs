//! Measures the router on the street graph in a directory: `road_time DIR [QUERIES]`. It writes its
//! pickups and candidates to the file QUERIES, so that another router can be given the same.

use std::{error::Error, hint::black_box, path::Path, sync::Arc, time::Instant};

use hexcab_road::{HourOfWeek, RoadGraph, RoadTimes, graph::OpenStreets};
use hexcab_types::Point;

const PICKUPS: usize = 1_000;
const CARS: usize = 2_000;
const CANDIDATES: usize = 30;
const CLOSURES: u32 = 20;
const HOUR: HourOfWeek = HourOfWeek::of_day(1, 8);

fn main() -> Result<(), Box<dyn Error>> {
    let mut arguments = std::env::args_os().skip(1);
    let dir = arguments.next().ok_or("usage: road_time DIR [QUERIES]")?;
    let graph = Arc::new(measure("open the graph", || {
        RoadGraph::read(Path::new(&dir))
    })?);
    let nodes = graph.nodes();
    // A prime stride spreads the points over the map, and gives the same ones in every run.
    let points: Vec<Point> = (0..PICKUPS + CARS)
        .map(|i| nodes[(i * 7_919 + 13) % nodes.len()].point)
        .collect();
    let (pickups, cars) = points.split_at(PICKUPS);
    let queries: Vec<Vec<Point>> = pickups
        .iter()
        .map(|pickup| with_candidates(*pickup, cars))
        .collect();
    if let Some(file) = arguments.next() {
        std::fs::write(
            file,
            queries
                .iter()
                .map(|points| line(points))
                .collect::<String>(),
        )?;
    }
    graph.prepare();
    measure("1,000 pickups with 30 candidates", || {
        for points in &queries {
            black_box(graph.legs_to(&points[1..], points[0], HOUR));
        }
    });
    measure("1,000 random rides", || {
        for (from, to) in pickups.iter().zip(cars) {
            black_box(graph.leg(*from, *to, HOUR));
        }
    });
    measure_closures(&graph, pickups).ok_or_else(|| "the map has no long route".into())
}

/// Closes streets along a ride from the south to the north of the map.
fn measure_closures(graph: &Arc<RoadGraph>, points: &[Point]) -> Option<()> {
    let from = *points.iter().min_by_key(|point| point.lat_e7())?;
    let to = *points.iter().max_by_key(|point| point.lat_e7())?;
    let route = graph.route(from, to, HOUR)?;
    let step_s = route.leg().seconds / f64::from(CLOSURES + 1);
    let open = OpenStreets::new(
        graph.clone(),
        (1..=CLOSURES).map(|i| route.at(f64::from(i) * step_s)),
    );
    measure("apply 20 closures", || open.prepare());
    let cases: [(&str, &dyn RoadTimes); 2] = [
        ("a long ride, 100 times", &**graph),
        ("the same with closures", &open),
    ];
    for (name, roads) in cases {
        measure(name, || {
            for _ in 0..100 {
                black_box(roads.leg(from, to, HOUR));
            }
        });
    }
    Some(())
}

/// The pickup, and then the nearest cars.
fn with_candidates(pickup: Point, cars: &[Point]) -> Vec<Point> {
    let mut points = [&[pickup], cars].concat();
    points.sort_by_cached_key(|point| point.distance_m(pickup).to_bits());
    points.truncate(CANDIDATES + 1);
    points
}

fn line(points: &[Point]) -> String {
    let pairs: Vec<String> = points
        .iter()
        .map(|point| format!("{},{}", point.lon(), point.lat()))
        .collect();
    pairs.join(" ") + "\n"
}

fn measure<T>(name: &str, work: impl FnOnce() -> T) -> T {
    let start = Instant::now();
    let result = work();
    println!("{name}: {:.1?}", start.elapsed());
    result
}
