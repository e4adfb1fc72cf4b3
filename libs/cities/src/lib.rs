//! Reads the folder of a city: its rules (`city.toml`) and its statistics (`profile/`). A city is
//! built into the binary or read from disk.
//!
//! - [`city`]: [`City`] with the area, products, fares, surge, dispatch and trip rules, and the
//!   hour of the week
//! - [`city::tariffs`]: prices that depend on time, place and needs
//! - [`calendar`]: the rules of time zones
//! - [`fare`]: the price of a ride
//! - [`current`]: the rules and the streets in a running service, which follow their files
//! - [`closures`]: the streets that operators have closed; [`punctuality`]: when a car is late
//! - `list`: the cities of a running service, to which new ones are added; `per_city`: what it
//!   has for each
//! - `profile`: [`Profile`] with the statistics of an average week, from which random rides can
//!   be drawn
//! - [`replay`]: the recorded rides and shifts of a data folder, one at a time
//! - [`forecast`]: the requests expected on a day, computed from earlier days; it shows where idle
//!   drivers should wait
//! - [`messages`]: finds the texts of messages to riders and drivers
//! - [`build`]: computes a profile from a data folder (`hexcab city build`)
//! - [`folder`]: finds the files of a city
//! - [`map`]: finds its map, and reads the streets from it
//!
//! Fares and surge are computed by the pricing service.

pub mod absence;
pub mod build;
mod built_in_streets;
pub mod calendar;
pub mod city;
pub mod closures;
pub mod current;
pub mod fare;
pub mod folder;
pub mod forecast;
mod list;
pub mod map;
pub mod messages;
mod per_city;
mod profile;
pub mod punctuality;
pub mod replay;

use std::{path::Path, sync::Arc};

use anyhow::Context as _;
use hexcab_road::{CellTable, GraphError, RoadGraph, RoadTimes};

pub use calendar::Tz;
pub use city::tariffs::Journey;
pub use city::{
    Area, BookAccount, BooksRules, Brand, Chart, Circle, City, CityError, Company, DispatchPolicy,
    DispatchRules, ExchangeRules, Extra, FarePolicy, Need, NeedError, Product, QueueRules,
    RepositionPolicy, RepositionRules, SafetyRules, ShiftLimit, ShiftRules, StartCodeRule,
    SurgeRules, TripRules, WorkLeft, WorkSpan,
};
pub use current::{CityRoads, CurrentRoads, CurrentRules, RULES_HEALTH};
pub use folder::BUILT_IN;
pub use forecast::{Forecast, ForecastError, Rates, Zone};
pub use list::{AddCity, CityList};
pub use per_city::PerCity;
pub use profile::{Profile, ProfileError, Supply};

/// Returns the best available source of driving times: the street graph if the data folder has one,
/// and otherwise the table of the profile.
///
/// # Errors
/// Fails if the data folder has a street graph that cannot be read.
pub fn road_times(
    profile: &Profile,
    data_dir: Option<&Path>,
) -> Result<Arc<dyn RoadTimes>, GraphError> {
    match data_dir.filter(|dir| RoadGraph::is_in(dir)) {
        Some(dir) => Ok(Arc::new(RoadGraph::read(dir)?)),
        None => Ok(profile.travel()),
    }
}

/// Returns the best available source of driving times for the built-in city with this id, or else
/// for the city in this folder. It is that of [`road_times`], if the city has a profile. A city
/// without one uses the street graph of the data folder or of its own folder, and otherwise
/// estimates.
///
/// # Errors
/// Fails if the profile or the street graph exists, but cannot be read.
pub fn load_road_times(
    folder_or_id: &str,
    data_dir: Option<&Path>,
) -> anyhow::Result<Arc<dyn RoadTimes>> {
    let unread = || format!("cannot load the street graph of city {folder_or_id}");
    match Profile::load(folder_or_id) {
        Ok(profile) => road_times(&profile, data_dir).with_context(unread),
        Err(ProfileError::Missing(_)) => {
            let mut dirs = data_dir.into_iter().chain([Path::new(folder_or_id)]);
            if let Some(dir) = dirs.find(|dir| RoadGraph::is_in(dir)) {
                tracing::info!(
                    city = folder_or_id,
                    "the city has no profile of recorded rides, so driving times come from its street graph alone"
                );
                return Ok(Arc::new(RoadGraph::read(dir).with_context(unread)?));
            }
            tracing::warn!(
                city = folder_or_id,
                "the city has neither a profile of recorded rides nor a street graph, so driving times and prices are estimated from \
                 straight lines; `hexcab city import` makes a street graph from a map"
            );
            Ok(Arc::new(CellTable::estimated()))
        }
        Err(error) => {
            Err(error).with_context(|| format!("cannot load the profile of city {folder_or_id}"))
        }
    }
}
