//! `hexcab ride`: takes one ride with one rider and one driver through the public API, and prints
//! each step.
//!
//! - [`apps`] has the rider's and the driver's app; [`steps`] has the steps of the ride.
//!
//! If no city is running, the command starts one for the ride. The driver does not follow roads;
//! each step sets their position.

mod apps;
mod steps;

use std::process::ExitCode;

use anyhow::Context as _;
use hexcab_chassis::{Clock, ClockConfig};
use hexcab_cities::{Area, City};
use hexcab_client::{Request, ride, wire::LatLon};
use hexcab_stack::{Options, Stack, folder::CityFile, stop::Stop, terminal};
use hexcab_types::CityId;

use crate::cli::RideArguments;

/// The endpoints and the clock of the city in which the ride takes place.
struct RideTarget {
    gateway: String,
    sign_in: String,
    control: Option<String>,
    city: CityId,
    places: Places,
    clock: Clock,
}

#[derive(Clone, Copy)]
pub struct Places {
    pickup: LatLon,
    dropoff: LatLon,
    /// The driver's first position, a few streets away from the pickup.
    start: LatLon,
}

impl Places {
    /// From the Ferry Building to Golden Gate Park.
    const SAN_FRANCISCO: Self = Self {
        pickup: LatLon {
            lat: 37.7955,
            lon: -122.3937,
        },
        dropoff: LatLon {
            lat: 37.7694,
            lon: -122.4862,
        },
        start: LatLon {
            lat: 37.7936,
            lon: -122.3965,
        },
    };

    /// In other cities the ride goes from the middle of the area a quarter of the way to its
    /// north-east corner.
    pub fn inside(area: &Area) -> Self {
        let is_inside = |LatLon { lat, lon }| {
            (area.south..=area.north).contains(&lat) && (area.west..=area.east).contains(&lon)
        };
        if is_inside(Self::SAN_FRANCISCO.pickup) && is_inside(Self::SAN_FRANCISCO.dropoff) {
            return Self::SAN_FRANCISCO;
        }
        let at = |part: f64| LatLon {
            lat: area.south + (area.north - area.south) * part,
            lon: area.west + (area.east - area.west) * part,
        };
        Self {
            pickup: at(0.5),
            dropoff: at(0.625),
            start: at(0.51),
        }
    }

    pub fn quote_request(self, city: &CityId) -> Request {
        ride::quote(city.as_str(), self.pickup, self.dropoff)
    }
}

/// Takes the ride.
///
/// # Errors
/// Fails when a step is refused, or when an expected message does not arrive in time.
pub async fn run(arguments: RideArguments, stop: Stop) -> anyhow::Result<ExitCode> {
    if let (Some(gateway), Some(sign_in)) = (&arguments.gateway, &arguments.sign_in) {
        warn_unused_collector(&arguments);
        let target = RideTarget {
            gateway: gateway.clone(),
            sign_in: sign_in.clone(),
            control: None,
            city: CityId::new("sf")?,
            places: Places::SAN_FRANCISCO,
            clock: Clock::system(),
        };
        steps::run(&target, &stop).await?;
        return Ok(ExitCode::SUCCESS);
    }
    match CityFile::find(arguments.city.dir.as_deref()) {
        Ok((dir, city)) if city.public_url.is_some() => {
            anyhow::ensure!(
                arguments.city.dir.is_none(),
                "{} has the data of a real fleet, and this ride would enter its books; omit --dir to take it in a city of its own",
                dir.display()
            );
            ride_in_new_city(&arguments, &stop).await?;
        }
        Ok((_, city)) => {
            warn_unused_collector(&arguments);
            steps::run(&target(&city)?, &stop).await?;
        }
        Err(error) if arguments.city.dir.is_some() => return Err(error),
        Err(_) => ride_in_new_city(&arguments, &stop).await?,
    }
    Ok(ExitCode::SUCCESS)
}

/// Warns that `--otlp` has no effect, because a running city already has its trace settings.
fn warn_unused_collector(arguments: &RideArguments) {
    if let Some(otlp) = collector(arguments) {
        terminal::warn(format_args!(
            "--otlp {otlp} (or OTEL_EXPORTER_OTLP_ENDPOINT) has no effect, because the city is already running; \
             start the city with `hexcab up --otlp {otlp}`"
        ));
    }
}

fn collector(arguments: &RideArguments) -> Option<String> {
    arguments.otlp.clone().filter(|url| !url.is_empty())
}

fn target(city: &CityFile) -> anyhow::Result<RideTarget> {
    let clock: ClockConfig = city.clock.parse().context("cannot read the city's clock")?;
    // The file contains the `--city` argument, which may be a folder, so the id is read from the
    // city's rules.
    let rules = City::load(&city.city)
        .with_context(|| format!("cannot read the rules of {}", city.city))?;
    Ok(RideTarget {
        gateway: city.gateway.clone(),
        sign_in: city.sign_in.clone(),
        // A cluster has no control endpoint.
        control: Some(city.control.clone()).filter(|control| !control.is_empty()),
        city: rules.id,
        places: Places::inside(&rules.area),
        clock: clock.clock(),
    })
}

async fn ride_in_new_city(arguments: &RideArguments, stop: &Stop) -> anyhow::Result<()> {
    terminal::step("no test city is running; starting one for this ride");
    let options = Options {
        stores: arguments.stores,
        otlp: collector(arguments),
        ..Options::default()
    };
    let stack = Stack::start(options, stop).await?;
    let result = match target(&stack.file()) {
        Ok(target) => steps::run(&target, stop).await,
        Err(error) => Err(error),
    };
    stack.stop().await;
    result
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_ride_is_in_the_area_of_the_city() {
        let san_francisco = City::built_in("sf").unwrap();
        let request = Places::inside(&san_francisco.area).quote_request(&san_francisco.id);
        let ferry_building = json!({"lat": 37.7955, "lon": -122.3937});
        assert_eq!(request.json.unwrap()["pickup"], ferry_building);

        let area = Area {
            south: 52.0,
            west: 13.0,
            north: 53.0,
            east: 14.0,
        };
        let request = Places::inside(&area).quote_request(&CityId::new("berlin").unwrap());
        let expected = json!({"city": "berlin", "pickup": {"lat": 52.5, "lon": 13.5},
            "dropoff": {"lat": 52.625, "lon": 13.625}});
        assert_eq!(request.json, Some(expected));
    }

    #[test]
    fn a_ride_in_a_cluster_ends_without_its_trace() {
        for (control, expected) in [("", None), ("http://h:1", Some("http://h:1"))] {
            let city = CityFile {
                city: "sf".into(),
                clock: "system".into(),
                control: control.into(),
                ..CityFile::default()
            };
            assert_eq!(target(&city).unwrap().control.as_deref(), expected);
        }
    }
}
