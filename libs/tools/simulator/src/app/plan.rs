//! Plans who rides and drives in a simulation, and on which streets.

use std::{ops::Range, path::Path, sync::Arc};

use anyhow::Context as _;
use hexcab_cities::{
    City, Profile, ProfileError,
    replay::{self, LastPositions},
};
use hexcab_market::people::BusyPlaces;
use hexcab_road::RoadTimes;
use hexcab_types::{Point, Timestamp};

use crate::{
    config::Flags,
    demand::{self, Request},
    on_call,
    random::{SeededRandom, Stream},
    supply::{self, DriverPlan},
};

mod new_town;

pub struct Plan {
    pub roads: Arc<dyn RoadTimes>,
    pub requests: Vec<Request>,
    pub drivers: Vec<DriverPlan>,
}

impl Plan {
    pub fn new(
        flags: &Flags,
        city: &City,
        window: &Range<Timestamp>,
        random: SeededRandom,
    ) -> anyhow::Result<Self> {
        let mut plan = if flags.on_call {
            Self::on_call(flags, city, window.start, random)?
        } else if flags.random_demand
            && matches!(Profile::load(&flags.city), Err(ProfileError::Missing(_)))
        {
            new_town::plan(flags, city, window, random)?
        } else {
            Self::with_riders(flags, city, window, random)?
        };
        if plan.roads.has_streets() {
            // Recorded requests stay on the street graph, so a shift at an outlying airport would get none.
            let open = flags
                .data
                .as_ref()
                .and_then(|_| plan.roads.at(window.start));
            if let Some(streets) = open.as_deref().and_then(RoadTimes::streets) {
                plan.begin_in_town(streets, random);
            }
            snap_to_streets(
                |point| plan.roads.kerb(point),
                &mut plan.requests,
                &mut plan.drivers,
            );
        }
        Ok(plan)
    }

    fn begin_in_town(&mut self, streets: &dyn RoadTimes, random: SeededRandom) {
        let places: BusyPlaces = self.requests.iter().map(|request| request.pickup).collect();
        for driver in &mut self.drivers {
            let mut random = random.stream(Stream::Supply, driver.number, 2);
            for period in &mut driver.periods {
                period.start = places.shift_start(period.start, streets, &mut random);
            }
        }
    }

    fn with_riders(
        flags: &Flags,
        city: &City,
        window: &Range<Timestamp>,
        random: SeededRandom,
    ) -> anyhow::Result<Self> {
        let profile =
            Profile::load(&flags.city).with_context(|| format!("--city {}", flags.city))?;
        let roads = hexcab_cities::CityRoads::load(&flags.city, flags.data.as_deref())?.times();
        let (requests, drivers) = plan(flags, city, &profile, window, random)?;
        Ok(Self {
            roads,
            requests,
            drivers,
        })
    }

    fn on_call(
        flags: &Flags,
        city: &City,
        from: Timestamp,
        random: SeededRandom,
    ) -> anyhow::Result<Self> {
        let roads = on_call::load_roads(&flags.city, city, flags.data.as_deref())?;
        let profile = Profile::load(&flags.city).ok();
        let count = flags.drivers.unwrap_or(on_call::DRIVERS);
        Ok(Self {
            roads,
            requests: Vec::new(),
            drivers: on_call::drivers(profile.as_ref(), city.area, count, from, random),
        })
    }
}

fn plan(
    flags: &Flags,
    city: &City,
    profile: &Profile,
    window: &Range<Timestamp>,
    random: SeededRandom,
) -> anyhow::Result<(Vec<Request>, Vec<DriverPlan>)> {
    if let Some(dir) = &flags.data
        && !flags.random_demand
    {
        return recorded_plan(dir, flags, city, window, random)
            .with_context(|| format!("--data {}", dir.display()));
    }
    let default_count = || {
        profile
            .supply(city.hour_of_week(window.start))
            .online
            .round() as usize
    };
    let requests = if flags.demand_steps.is_empty() {
        demand::random_requests(profile, city, window, flags.demand_scale, random)
    } else {
        demand::random_requests_in_steps(
            profile,
            city,
            window,
            flags.demand_scale,
            &flags.demand_steps,
            random,
        )
    };
    let drivers = supply::permanent_drivers(
        profile,
        flags.drivers.unwrap_or_else(default_count),
        window.start,
        random,
    );
    Ok((requests, drivers))
}

fn recorded_plan(
    dir: &Path,
    flags: &Flags,
    city: &City,
    window: &Range<Timestamp>,
    random: SeededRandom,
) -> anyhow::Result<(Vec<Request>, Vec<DriverPlan>)> {
    let rides = replay::rides(dir, window.clone())?.collect::<Result<Vec<_>, _>>()?;
    let shifts = replay::shifts(dir, window.clone())?.collect::<Result<Vec<_>, _>>()?;
    let seen = LastPositions::read(dir, window.start)?;
    let requests =
        demand::recorded_requests(rides.into_iter(), city, window, flags.demand_scale, random);
    let drivers = supply::from_shifts(
        shifts.into_iter(),
        &seen,
        city,
        window,
        flags.drivers,
        random,
    );
    Ok((requests, drivers))
}

/// Moves pickups, dropoffs and the drivers' starting points to the nearest street. Recorded
/// positions are beside it only because of GPS errors. `hexcab evaluate` does the same.
fn snap_to_streets(
    kerb: impl Fn(Point) -> Point,
    requests: &mut [Request],
    drivers: &mut [DriverPlan],
) {
    for request in requests {
        request.pickup = kerb(request.pickup);
        request.dropoff = kerb(request.dropoff);
    }
    for period in drivers.iter_mut().flat_map(|driver| &mut driver.periods) {
        period.start = kerb(period.start);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn place(lat: f64, lon: f64) -> Point {
        Point::from_degrees(lat, lon).unwrap()
    }

    #[test]
    fn recorded_positions_are_moved_to_the_nearest_street() {
        let at: Timestamp = "2008-05-31T00:00:00Z".parse().unwrap();
        let mut requests = [Request {
            number: 0,
            at,
            pickup: place(37.76, -122.41),
            dropoff: place(37.78, -122.39),
            ride_s: None,
        }];
        let period = |lat| supply::OnlinePeriod {
            from: at,
            until: None,
            start: place(lat, -122.41),
        };
        let mut drivers = [DriverPlan {
            number: 0,
            periods: vec![period(37.77), period(37.79)],
        }];
        let meridian = |of: Point| place(of.lat(), -122.4);
        snap_to_streets(meridian, &mut requests, &mut drivers);
        assert_eq!(requests[0].pickup, place(37.76, -122.4));
        assert_eq!(requests[0].dropoff, place(37.78, -122.4));
        let starts = drivers[0].periods.iter().map(|period| period.start);
        let expected = [place(37.77, -122.4), place(37.79, -122.4)];
        assert_eq!(starts.collect::<Vec<_>>(), expected);
    }

    #[test]
    fn a_recorded_shift_from_the_airport_begins_in_town() {
        let Some(data) =
            hexcab_fixtures::san_francisco(&["shifts-0517-0530.csv.gz", "trips-0517-0530.csv.gz"])
        else {
            return;
        };
        let words = [
            "simulate",
            "--gateway=http://localhost",
            "--sign-in=http://localhost",
            "--data",
            data.to_str().unwrap(),
        ];
        let flags = <Flags as clap::Parser>::parse_from(words);
        let city = City::built_in("sf").unwrap();
        let from: Timestamp = "2008-05-30T02:00:00Z".parse().unwrap();
        let window = from..from + chrono::TimeDelta::hours(1);
        let plan = Plan::new(&flags, &city, &window, SeededRandom::new(1)).unwrap();
        let mut periods = plan.drivers.iter().flat_map(|driver| &driver.periods);
        assert!(plan.drivers.len() > 100);
        assert!(periods.all(|period| city.area.distance_m(period.start) < 1_000.0));
    }
}
