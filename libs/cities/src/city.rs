//! The rules of a city in `city.toml`: its area, products, fares, surge, dispatch and trips.
//! Reading a file checks every rule. An error names the field that is unknown or invalid.

use std::{collections::BTreeMap, path::Path};

use chrono::{Datelike, Timelike};
use chrono_tz::Tz;
use hexcab_road::{HourOfWeek, ReadError};
use hexcab_types::{CityId, Currency, Point, ProductId, Timestamp};
use serde::{Deserialize, Serialize};

use crate::folder::Folder;
use problem::Problem;
use tariffs::{Tariff, dates::Holidays, zone::TariffZone};

mod books;
mod by_distance;
mod check;
mod company;
mod country;
mod dispatch;
mod extras;
mod needs;
mod percent;
mod pickup_area;
mod prices;
mod problem;
mod queues;
mod reposition;
mod rules;
mod safety;
mod shifts;
pub mod tariffs;
mod trip;

pub use books::{BookAccount, BooksRules, Chart};
pub use by_distance::{DistanceStep, TaxRate};
pub use company::Company;
pub use country::country_of_time_zone;
pub use dispatch::{DispatchPolicy, DispatchRules, ExchangeRules, ExperimentRules};
pub use extras::Extra;
pub use needs::{Need, NeedError};
pub use pickup_area::PickupArea;
pub use prices::{FarePolicy, MeterRules, Product, SurgeRules};
pub use queues::{Circle, QueueRules};
pub use reposition::{RepositionPolicy, RepositionRules};
pub use rules::Rule;
pub use safety::SafetyRules;
pub use shifts::{ShiftLimit, ShiftRules, WorkLeft, WorkSpan};
pub use trip::{StartCodeRule, TripRules};

pub const CITY_FILE: &str = "city.toml";

/// A city that cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum CityError {
    /// The file cannot be read.
    #[error(transparent)]
    Read(#[from] ReadError),
    /// The file is not valid TOML, or a rule is unknown, missing or wrong.
    #[error("{place}: {problem}")]
    Invalid {
        place: String,
        /// The rule, what is wrong, and the right form.
        problem: String,
    },
    #[error("there is no built-in city {0:?}; use {known} or the path of a city folder", known = crate::BUILT_IN.join(", "))]
    NotBuiltIn(String),
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct City {
    /// The id of the city, which is the name of its folder.
    pub id: CityId,
    pub name: String,
    /// The time zone, as an IANA name.
    #[serde(with = "time_zone")]
    pub time_zone: Tz,
    /// The country as written in the file. [`City::country`] adds the default.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub country: Option<String>,
    pub currency: Currency,
    /// How long a quote is valid, in seconds.
    pub quote_ttl_s: u32,
    /// The source of the data for the profile. Maps and statistics must show it.
    #[serde(default)]
    pub source: String,
    pub area: Area,
    /// Where rides can begin. Without it, they begin anywhere in `area`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pickup_area: Option<PickupArea>,
    /// Places beyond `area` that belong to the service area, such as an airport.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub outlying_areas: Vec<Circle>,
    /// The products. The first one is the default.
    pub products: Vec<Product>,
    pub surge: SurgeRules,
    pub dispatch: DispatchRules,
    pub trip: TripRules,
    /// The rules for suggestions to idle drivers. Without them, drivers get no suggestions.
    #[serde(default)]
    pub reposition: Option<RepositionRules>,
    /// The company as written in the file. [`City::company`] adds the defaults.
    #[serde(default)]
    pub company: Company,
    #[serde(default)]
    pub books: BooksRules,
    /// The areas between which tariffs differ, by name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub zones: BTreeMap<String, TariffZone>,
    /// The holidays by name. Tariffs can hold on holidays only.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub holidays: Holidays,
    /// The prices that differ from the products' fares at some times or places. Of those with other
    /// rates, the first that fits applies.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub tariffs: Vec<Tariff>,
    #[serde(default)]
    pub safety: SafetyRules,
    /// What riders can ask of a vehicle.
    #[serde(default = "needs::usual")]
    pub needs: Vec<Need>,
    /// The costs that a driver can add to a ride.
    #[serde(default = "extras::usual")]
    pub extras: Vec<Extra>,
    /// The limits for shifts and rests of drivers.
    #[serde(default)]
    pub shifts: ShiftRules,
    /// Where drivers queue for rides.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub queues: Vec<QueueRules>,
}

/// A service area between two latitudes and two longitudes, in degrees.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Area {
    pub south: f64,
    pub west: f64,
    pub north: f64,
    pub east: f64,
}

impl Area {
    /// Whether the area contains a point. The border belongs to the area.
    pub fn contains(&self, point: Point) -> bool {
        (self.south..=self.north).contains(&point.lat())
            && (self.west..=self.east).contains(&point.lon())
    }
}

impl City {
    /// Returns a city that is built into the binary.
    ///
    /// # Errors
    /// Fails if there is no such city. The error lists the built-in ones.
    pub fn built_in(id: &str) -> Result<Self, CityError> {
        Self::from_folder(
            &Folder::built_in(id).ok_or_else(|| CityError::NotBuiltIn(id.to_owned()))?,
        )
    }

    /// Reads the city in a folder.
    ///
    /// # Errors
    /// Fails if `city.toml` cannot be read or has an invalid rule.
    pub fn read(dir: &Path) -> Result<Self, CityError> {
        Self::from_folder(&Folder::disk(dir))
    }

    /// Returns the built-in city with this id, or else reads the city in this folder.
    ///
    /// # Errors
    /// Fails for the same reasons as [`City::read`].
    pub fn load(folder_or_id: &str) -> Result<Self, CityError> {
        Self::from_folder(&Folder::named(folder_or_id))
    }

    /// Reads a city from the text of a new or changed `city.toml`. Errors refer to it as `file`.
    ///
    /// # Errors
    /// Fails for the same reasons as [`City::read`], and asks about a share that looks like
    /// percent, such as `tax = 10`.
    pub fn parse(file: &str, text: &str) -> Result<Self, CityError> {
        Self::checked_as_new(text).map_err(|problem| problem.in_file(file))
    }

    /// Reads rules that may already be in effect. It does not ask about shares, so that a city that
    /// runs with such a file can still be started and operated.
    pub(crate) fn parse_accepted(file: &str, text: &str) -> Result<Self, CityError> {
        Self::checked(text).map_err(|problem| problem.in_file(file))
    }

    /// Asks about the first share that looks like percent.
    pub(crate) fn check_shares(file: &str, text: &str) -> Result<(), CityError> {
        Problem::of_unclear_share(text).map_or(Ok(()), |problem| Err(problem.in_file(file)))
    }

    fn checked_as_new(text: &str) -> Result<Self, Problem> {
        let city = Self::checked(text)?;
        Problem::of_unclear_share(text).map_or(Ok(city), Err)
    }

    fn checked(text: &str) -> Result<Self, Problem> {
        let city: Self = toml::from_str(text).map_err(|error| Problem::of_toml(text, &error))?;
        check::city(&city).map_err(|invalid| Problem::of_rule(text, &invalid))?;
        Ok(city)
    }

    pub(crate) fn from_folder(folder: &Folder) -> Result<Self, CityError> {
        Self::parse_accepted(&folder.file(CITY_FILE), &folder.text(CITY_FILE)?)
    }

    pub fn product(&self, id: &ProductId) -> Option<&Product> {
        self.products.iter().find(|product| product.id == *id)
    }

    /// The hour of the week at a given time, in the city's local time.
    pub fn hour_of_week(&self, at: Timestamp) -> HourOfWeek {
        let local = at.with_timezone(&self.time_zone);
        HourOfWeek::of_day(local.weekday().num_days_from_sunday(), local.hour())
    }
}

/// Stores a time zone as its IANA name.
mod time_zone {
    use chrono_tz::Tz;
    use serde::{Deserialize, Deserializer, Serializer, de::Error};

    pub(super) fn serialize<S: Serializer>(zone: &Tz, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(zone.name())
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Tz, D::Error> {
        let name = String::deserialize(deserializer)?;
        name.parse().map_err(|_| {
            D::Error::custom(format!("{name:?} is not a time zone of the IANA database"))
        })
    }
}

#[cfg(test)]
mod tests;
