//! Invents riders and drivers for a town without recorded rides. They are at random junctions,
//! which are densest where people live.

use std::ops::Range;

use anyhow::{Context as _, ensure};
use hexcab_cities::City;
use hexcab_types::{Point, Timestamp};
use rand::RngExt as _;

use super::Plan;
use crate::{
    config::Flags,
    demand::{self, Request},
    on_call,
    random::{SeededRandom, Stream},
    supply::{DriverPlan, OnlinePeriod},
};

/// The usual demand, which `--demand-scale` multiplies.
const RIDES_PER_DRIVER_HOUR: f64 = 2.0;

pub(super) fn plan(
    flags: &Flags,
    city: &City,
    window: &Range<Timestamp>,
    random: SeededRandom,
) -> anyhow::Result<Plan> {
    let roads = on_call::load_roads(&flags.city, city, flags.data.as_deref())?;
    let open = roads.at(window.start);
    let junctions: Vec<Point> = open
        .as_deref()
        .unwrap_or(&*roads)
        .streets()
        .context("the city has neither streets nor a profile; create it with `hexcab city import`")?
        .nodes()
        .iter()
        .filter(|node| node.kerb)
        .map(|node| node.point)
        .filter(|point| city.area.contains(*point))
        .collect();
    ensure!(
        !junctions.is_empty(),
        "no street is in the city's `area`; correct it in city.toml"
    );
    let count = flags.drivers.unwrap_or(on_call::DRIVERS);
    let per_second = count as f64 * RIDES_PER_DRIVER_HOUR * flags.demand_scale / 3_600.0;
    let mut rng = random.stream(Stream::Demand, 0, 0);
    let times = demand::arrivals(window.clone(), per_second, &mut rng);
    let mut draw = || junctions[rng.random_range(0..junctions.len())];
    let requests = (0..)
        .zip(times)
        .map(|(number, at)| Request {
            number,
            at,
            pickup: draw(),
            dropoff: draw(),
            ride_s: None,
        })
        .collect();
    let drivers = (0..count as u64)
        .map(|number| DriverPlan {
            number,
            periods: vec![OnlinePeriod {
                from: window.start,
                until: None,
                start: draw(),
            }],
        })
        .collect();
    Ok(Plan {
        roads,
        requests,
        drivers,
    })
}
