//! The rules of a city in `city.toml`: its area, products, fares, surge, dispatch and trips.
//! Reading a file checks every rule. An error names the field that is unknown or invalid.

use std::{collections::BTreeMap, path::Path};

use chrono::{Datelike, Timelike};
use hexcab_road::HourOfWeek;
use hexcab_table::ReadError;
use hexcab_types::{CityId, Currency, Point, ProductId, Timestamp};
use serde::{Deserialize, Serialize};

use crate::{Tz, folder::Folder};
use problem::Problem;
use tariffs::{Tariff, dates::Holidays, zone::TariffZone};

mod advice;
mod books;
mod brand;
mod by_distance;
mod check;
mod company;
mod country;
mod dispatch;
mod extras;
mod fairness;
mod needs;
mod percent;
mod pickup_area;
mod prices;
mod problem;
mod queues;
mod reposition;
mod retired;
mod rules;
mod safety;
pub mod setup;
mod shifts;
pub mod tariffs;
mod trip;

pub use books::{BookAccount, BooksRules, Chart};
pub use brand::Brand;
pub use by_distance::{DistanceStep, TaxRate};
pub use company::Company;
pub use country::country_of_time_zone;
pub use dispatch::{DispatchPolicy, DispatchRules, ExchangeRules, ExperimentRules};
pub use extras::Extra;
pub use fairness::FairnessRules;
pub use needs::{Need, NeedError};
pub use pickup_area::PickupArea;
pub use prices::{FarePolicy, MeterRules, Product, SurgeRules};
pub use queues::{Circle, QueueRules};
pub use reposition::{RepositionPolicy, RepositionRules};
pub use rules::Rule;
pub use safety::SafetyRules;
pub use setup::{Confirmed, MissingSetup};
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
    #[error("there is no built-in city {0:?}; use {known} or the path of a city directory", known = crate::BUILT_IN.join(", "))]
    NotBuiltIn(String),
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct City {
    /// Lower-case letters, digits and `_`. It is also the name of the city's directory.
    pub id: CityId,
    /// The display name.
    pub name: String,
    /// An IANA name, such as `Europe/Berlin`.
    pub time_zone: Tz,
    /// ISO 3166, such as `AT`; by default that of the time zone. Phone numbers without a country
    /// code belong to it. With `AT`, `DE` or `LI`, SMS and e-mails are in German.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub country: Option<String>,
    /// ISO 4217, such as `EUR`. All fares of a city have this currency.
    pub currency: Currency,
    /// How long a quote is valid, in seconds.
    pub quote_ttl_s: u32,
    /// The credit for the city's data, which is shown with maps.
    #[serde(default)]
    pub source: String,
    /// The service area. Rides stay in it, unless `reach_km` or `pickup_area` is set.
    pub area: Area,
    /// The home area, where rides can begin: the name of a zone, or a table with `south`, `west`,
    /// `north` and `east`. Without it, they begin anywhere in `area`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pickup_area: Option<PickupArea>,
    /// How far beyond `area` a ride can end, in kilometres of a straight line, at most 1000. Without
    /// a `pickup_area`, a ride into `area` can also begin there. The default is 0, or 1000 with a
    /// `pickup_area`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reach_km: Option<u32>,
    /// Circles beyond `area` in which rides can begin and end, such as an airport. Beyond the
    /// street graph or the profile, their driving times are estimates, from the next restart on.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub outlying_areas: Vec<Circle>,
    /// The vehicle types, each with its fare. The first one is preselected. Drivers select theirs
    /// when they go online.
    pub products: Vec<Product>,
    /// Prices rise where more riders want a car than drivers are available, for each H3 cell of
    /// resolution 8.
    pub surge: SurgeRules,
    /// How requests are matched with drivers.
    pub dispatch: DispatchRules,
    /// How work is shared between drivers. The policy `nearest` and queues ignore it.
    #[serde(default)]
    pub fairness: FairnessRules,
    /// Pickups, pre-bookings and payment methods.
    pub trip: TripRules,
    /// Suggestions to idle drivers where to wait. They need a forecast, `forecast.json`, which a
    /// city learns every night. Without this table, there are none.
    #[serde(default)]
    pub reposition: Option<RepositionRules>,
    /// What receipts and invoices show about your company. A real installation takes no orders
    /// without its name and address. Most countries also require the tax id.
    #[serde(default)]
    pub company: Company,
    /// A real installation takes no orders at an example fare, or without tax, until you confirm
    /// that here or on the console's first page.
    #[serde(default, skip_serializing_if = "Confirmed::is_empty")]
    pub confirmed: Confirmed,
    /// The name and colour of the apps for riders and drivers. Their logo is `logo.png` beside this
    /// file. With several cities, the first one's brand counts.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub brand: Option<Brand>,
    /// Settings of the exports for accounting software. Your tax adviser has these numbers.
    #[serde(default)]
    pub books: BooksRules,
    /// Areas for tariffs and tax rates, by name: a circle or a polygon.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub zones: BTreeMap<String, TariffZone>,
    /// Public holidays by name, each with one or several dates, such as `12-25`, `2027-06-19` or
    /// `easter+1`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub holidays: Holidays,
    /// Prices by time, place and need. A condition that is left out always matches; of several
    /// values, one must match. The first matching rates or fixed price apply, and all matching
    /// surcharges.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub tariffs: Vec<Tariff>,
    /// Who is notified of an SOS, and which rides raise an alert.
    #[serde(default)]
    pub safety: SafetyRules,
    /// What riders can require of a vehicle. A list of your own replaces the default: `wheelchair`
    /// (with `kept_s` 300 and `last_kept_s` 900), `child_seat`, `pets` and `large_luggage`.
    #[serde(default = "needs::usual")]
    pub needs: Vec<Need>,
    /// Costs that a driver can add to a ride, and gets in full. A list of your own replaces the
    /// default, `toll` up to 5000. `extras = []` at the top of the file allows none.
    #[serde(default = "extras::usual")]
    pub extras: Vec<Extra>,
    /// Working time limits. Waiting for a ride counts for the `online_` limits; only the time with
    /// a trip counts for the `driving_` limits.
    #[serde(default)]
    pub shifts: ShiftRules,
    /// Ranks and airports, where the driver who came first gets the next ride.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub queues: Vec<QueueRules>,
}

/// A service area between two latitudes and two longitudes, in degrees.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Area {
    /// The southern edge, in degrees of latitude.
    pub south: f64,
    /// The western edge, in degrees of longitude.
    pub west: f64,
    /// The northern edge.
    pub north: f64,
    /// The eastern edge.
    pub east: f64,
}

impl Area {
    /// Whether the area contains a point. The border belongs to the area.
    pub fn contains(&self, point: Point) -> bool {
        (self.south..=self.north).contains(&point.lat())
            && (self.west..=self.east).contains(&point.lon())
    }

    /// The distance of a point from the area, in metres. It is 0 inside.
    pub fn distance_m(&self, point: Point) -> f64 {
        let nearest = Point::from_degrees(
            point.lat().max(self.south).min(self.north),
            point.lon().max(self.west).min(self.east),
        );
        nearest.map_or(f64::INFINITY, |nearest| nearest.distance_m(point))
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
        let city = retired::parse_without(text).map_err(|error| Problem::of_toml(text, &error))?;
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

#[cfg(test)]
mod tests;
