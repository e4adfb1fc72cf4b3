//! Drivers on call (`--on-call`): they take the rides that people order in a test city, and no
//! rider is simulated.

use std::{path::Path, sync::Arc};

use anyhow::Context as _;
use chrono::TimeDelta;
use hexcab_cities::{Area, City, Profile, map};
use hexcab_client::{CallError, Login, Request, Role, ride, wire::TripView};
use hexcab_road::RoadTimes;
use hexcab_types::{Point, Timestamp};
use rand::RngExt as _;
use serde::Deserialize;
use uuid::Uuid;

use crate::{
    accounts::DRIVERS_MAX,
    pickup::PickupDetails,
    random::{SeededRandom, Stream},
    simulation::Simulation,
    supply::{self, DriverPlan, OnlinePeriod},
    user::User,
};

/// The number of drivers without `--drivers`.
pub const DRIVERS: usize = 20;
/// How long a driver stands at the pickup, in city time. It is enough to read the app's screen.
pub const BOARDING: TimeDelta = TimeDelta::seconds(15);

/// The streets of the city's map replace a missing street graph, because people watch these cars.
///
/// # Errors
/// When the city's streets cannot be read.
pub fn load_roads(
    folder_or_id: &str,
    city: &City,
    data: Option<&Path>,
) -> anyhow::Result<Arc<dyn RoadTimes>> {
    let roads = hexcab_cities::CityRoads::load(folder_or_id, data)?.times();
    if !roads.has_streets()
        && let Some(file) = map::find(folder_or_id)
        && let Some(streets) = map::streets(&file, city.area).context("cannot read the map")?
    {
        return Ok(Arc::new(streets));
    }
    Ok(roads)
}

/// Drivers who start where rides begin or, without a profile, in the middle of the area. They have
/// the last numbers, so that their phones and plates are not those of another simulation.
pub fn drivers(
    profile: Option<&Profile>,
    area: Area,
    count: usize,
    from: Timestamp,
    random: SeededRandom,
) -> Vec<DriverPlan> {
    let in_the_middle = |number| {
        let start = near_the_middle(area, number, random)?;
        let until = None;
        let periods = vec![OnlinePeriod { from, until, start }];
        Some(DriverPlan { number, periods })
    };
    let mut plans = match profile {
        Some(profile) => supply::permanent_drivers(profile, count, from, random),
        None => (0..count as u64).filter_map(in_the_middle).collect(),
    };
    for plan in &mut plans {
        plan.number += DRIVERS_MAX.saturating_sub(count) as u64;
    }
    plans
}

fn near_the_middle(area: Area, number: u64, random: SeededRandom) -> Option<Point> {
    let mut rng = random.stream(Stream::Supply, number, 0);
    let lat = area.south + (area.north - area.south) * rng.random_range(0.35..0.65);
    let lon = area.west + (area.east - area.west) * rng.random_range(0.35..0.65);
    Point::from_degrees(lat, lon).ok()
}

#[derive(Deserialize)]
struct OperatorAnswer {
    trip: OperatorTrip,
}

#[derive(Deserialize)]
struct OperatorTrip {
    rider: Uuid,
}

/// Learns the start code. A person cannot tell it to a simulated driver, so this reads the trip as
/// its rider, with a token of the sign-in service.
///
/// # Errors
/// When the trip cannot be read.
pub async fn ask_rider(
    simulation: &Arc<Simulation>,
    trip: Uuid,
) -> Result<PickupDetails, CallError> {
    let path = format!("/v1/operator/trips/{trip}");
    let mut operator = simulation.user(Role::Operator, 0);
    let found: OperatorAnswer = operator.call(Request::get(path)).await?;
    let mut rider = User::new(simulation, Role::Rider, Login::Id(found.trip.rider), 0);
    let own: TripView = rider.call(ride::get_trip(trip)).await?;
    Ok(PickupDetails {
        code: own.start_code.unwrap_or_default(),
        ride_s: None,
        late: TimeDelta::zero(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn drivers_start_in_the_city_with_and_without_a_profile() {
        let area = City::load("sf").unwrap().area;
        let profile = Profile::load("sf").unwrap();
        let from = "2026-05-30T08:00:00Z".parse().unwrap();
        for profile in [Some(&profile), None] {
            let plans = drivers(profile, area, DRIVERS, from, SeededRandom::new(7));
            let numbers: Vec<u64> = plans.iter().map(|plan| plan.number).collect();
            assert_eq!(numbers, (19_980..20_000).collect::<Vec<u64>>());
            assert!(plans.iter().all(|it| area.contains(it.periods[0].start)));
        }
    }
}
