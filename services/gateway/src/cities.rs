//! The cities that the console shows, from their folders: the current rules, where rides begin, and
//! the places for the address search.

use std::{
    collections::BTreeSet,
    fmt,
    path::Path,
    sync::{Arc, OnceLock},
};

use hexcab_basemap::MapFile;
use hexcab_chassis::{Clock, config::state_directory};
use hexcab_cities::{
    City, CurrentRoads, CurrentRules, PerCity, Profile, current::RulesFile, load_road_times,
    messages::ReceiptLanguages,
};
use hexcab_places::Places;
use hexcab_road::{Origin, RoadTimes};
use hexcab_types::{Cell, Point, Timestamp};
use http::StatusCode;

use crate::api::{problem::Problem, text::Label};

/// The H3 resolution at which location watches a city. It is the coarsest one that it accepts: a
/// cell has 36 km².
const WATCHED_RESOLUTION: u8 = 6;
const WATCHED_CELLS_MAX: usize = 500;
/// How far around the service area drivers are shown, in degrees of latitude (10 km). Many drive to
/// the airport.
const MARGIN_DEG: f64 = 0.09;
/// The distance of the points that find the cells. It is shorter than the radius of a cell.
const STEP_DEG: f64 = 0.02;
/// Where a city has no driving times, a driver needs this many seconds for a metre of the straight
/// line: 18 km/h.
const SECONDS_PER_METRE: f64 = 0.2;

/// A city on the live map. Clones share the data.
#[derive(Debug, Clone)]
pub struct ShownCity(Arc<Data>);

struct Data {
    /// The id cannot change while the gateway runs.
    id: String,
    rules: CurrentRules<ShownRules>,
    /// The rides that begin in each cell on an average day.
    pickups: Vec<(Cell, f64)>,
    /// The id of a built-in city, or the folder.
    folder_or_id: String,
    receipt_languages: ReceiptLanguages,
    /// Read when somebody searches for the first time. The text is the error.
    places: OnceLock<Result<Option<Places>, String>>,
    streets: Option<CurrentRoads>,
    /// The driving times of a city without a street graph. Read when they are first needed.
    table: OnceLock<Option<Arc<dyn RoadTimes>>>,
}

impl fmt::Debug for Data {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.folder_or_id)
    }
}

/// The rules of a city, and since when they are in effect.
#[derive(Debug)]
pub struct ShownRules {
    city: Arc<City>,
    pub since: Timestamp,
}

/// The texts of a city's receipts. They are the built-in ones if the gateway does not have its
/// folder.
pub fn receipt_languages<'a>(cities: &'a ShownCities, id: &str) -> &'a ReceiptLanguages {
    cities
        .get(id)
        .map_or(ReceiptLanguages::built_in(), ShownCity::receipt_languages)
}

/// The cities whose folders this gateway has. Clones share the data.
#[derive(Debug, Clone)]
pub struct ShownCities {
    shown: PerCity<ShownCity>,
    /// All cities that the gateway serves, with or without their folders.
    served: PerCity<()>,
}

impl ShownCities {
    /// The cities with these ids are served. None is shown yet.
    pub fn new(served: &[String]) -> Self {
        Self {
            shown: PerCity::default(),
            served: served.iter().map(|id| (id, ())).collect(),
        }
    }

    pub fn show(&self, city: ShownCity) {
        self.shown.add(city.id(), city);
    }

    pub fn serve(&self, id: &str) {
        self.served.add(id, ());
    }

    pub fn is_served(&self, id: &str) -> bool {
        self.served.contains(id)
    }

    pub fn served_ids(&self) -> Vec<&str> {
        self.served.ids().collect()
    }

    pub fn iter(&self) -> impl Iterator<Item = &ShownCity> + Clone {
        self.shown.values()
    }

    /// `None` also for a city that the gateway serves without having its folder.
    pub fn get(&self, id: &str) -> Option<&ShownCity> {
        self.shown.get(id)
    }

    /// The country of national phone numbers: that of this city, or else the one in which all
    /// cities are.
    pub fn country(&self, city: Option<&str>) -> Option<String> {
        let country = |city: &ShownCity| city.rules().country().map(str::to_owned);
        if let Some(city) = city.and_then(|id| self.get(id)) {
            return country(city);
        }
        let mut countries = self.iter().map(country);
        let first = countries.next()?;
        countries.all(|other| other == first).then_some(first)?
    }

    /// The error 400 CITY_UNKNOWN.
    pub fn unknown(&self, city: &str) -> Problem {
        let known = self.served_ids().join(", ");
        // The detail becomes a gRPC header, so a long name must not be repeated in it.
        let detail = match Label::try_from(city.to_owned()) {
            Ok(city) => format!(
                "unknown city {:?}; this gateway serves {known}",
                city.as_str()
            ),
            Err(error) => format!("the name of the city {error}; this gateway serves {known}"),
        };
        let mut problem = Problem::new(StatusCode::BAD_REQUEST, "CITY_UNKNOWN", detail);
        problem.field = Some("city".to_owned());
        problem
    }

    /// The driving time between two points of a city at this time, in seconds.
    pub fn driving_time_s(&self, city: &str, from: Point, to: Point, at: Timestamp) -> f64 {
        self.arrival_s(city, Origin::standing(from), to, at)
    }

    /// The drive of a car to a point, as dispatch computes it, in seconds.
    pub(crate) fn arrival_s(&self, city: &str, car: Origin, to: Point, at: Timestamp) -> f64 {
        self.get(city)
            .and_then(|city| city.arrival_s(car, to, at))
            .unwrap_or_else(|| car.at.distance_m(to) * SECONDS_PER_METRE)
    }
}

impl ShownCity {
    /// Loads the rules, and the street graph if there is a data folder.
    ///
    /// # Errors
    /// Fails when the rules or the street graph cannot be read.
    pub fn load(
        folder_or_id: &str,
        data_dir: Option<&Path>,
        clock: &Clock,
    ) -> anyhow::Result<Self> {
        let clock = clock.clone();
        let rules = CurrentRules::load(folder_or_id, state_directory(), move |city| {
            Ok(ShownRules {
                city: Arc::new(city),
                since: clock.now(),
            })
        })?;
        // A city without recorded rides has no profile, and a map without them.
        let pickups = Profile::rides_per_day(folder_or_id).unwrap_or_default();
        Ok(Self(Arc::new(Data {
            id: rules.get().city.id.to_string(),
            rules,
            pickups,
            folder_or_id: folder_or_id.to_owned(),
            receipt_languages: ReceiptLanguages::load(folder_or_id),
            places: OnceLock::new(),
            streets: CurrentRoads::find(folder_or_id, data_dir)?,
            table: OnceLock::new(),
        })))
    }

    /// The places for the address search; none if the city's folder has none. The first call reads
    /// the file, which needs up to a second for a large city.
    ///
    /// # Errors
    /// Returns the error as text if the file cannot be read.
    pub fn places(&self) -> Result<Option<&Places>, &str> {
        let read = || {
            let (places, problems) =
                Places::load(&self.0.folder_or_id).map_err(|error| error.to_string())?;
            for error in problems {
                tracing::warn!(%error, "the address search lacks some of the fleet's own places");
            }
            Ok(places)
        };
        match self.0.places.get_or_init(read) {
            Ok(places) => Ok(places.as_ref()),
            Err(error) => Err(error.as_str()),
        }
    }

    /// The driving time between two points at this time, in seconds, from the source that dispatch
    /// uses.
    pub fn driving_time_s(&self, from: Point, to: Point, at: Timestamp) -> Option<f64> {
        self.arrival_s(Origin::standing(from), to, at)
    }

    fn arrival_s(&self, car: Origin, to: Point, at: Timestamp) -> Option<f64> {
        let read_table = || load_road_times(&self.0.folder_or_id, None).ok();
        let roads: &dyn RoadTimes = match &self.0.streets {
            Some(streets) => streets,
            None => self.0.table.get_or_init(read_table).as_deref()?,
        };
        let hour = self.rules().hour_of_week(at);
        // A position can be far from the street, and there is no route from there.
        let leg = roads
            .legs_from(&[car], to, hour)
            .pop()?
            .or_else(|| roads.leg(roads.kerb(car.at), roads.kerb(to), hour))?;
        Some(leg.seconds)
    }

    /// `None` if the city has no street graph.
    pub fn streets(&self) -> Option<&CurrentRoads> {
        self.0.streets.as_ref()
    }

    pub fn map(&self) -> Option<MapFile> {
        hexcab_cities::map::find(&self.0.folder_or_id)
    }

    pub fn id(&self) -> String {
        self.0.id.clone()
    }

    pub fn folder_or_id(&self) -> &str {
        &self.0.folder_or_id
    }

    pub fn receipt_languages(&self) -> &ReceiptLanguages {
        &self.0.receipt_languages
    }

    /// The rules at this moment.
    pub fn rules(&self) -> Arc<City> {
        self.0.rules.get().city.clone()
    }

    pub fn current_rules(&self) -> &CurrentRules<ShownRules> {
        &self.0.rules
    }

    pub fn rules_file(&self) -> RulesFile {
        RulesFile::find(&self.0.folder_or_id)
    }

    /// The rides that begin in each cell on an average day.
    pub fn pickups(&self) -> &[(Cell, f64)] {
        &self.0.pickups
    }

    /// The cells in which location watches drivers: the service area with a margin. The outer cells
    /// of a very large area are left out.
    pub fn watched_cells(&self) -> Vec<u64> {
        let area = self.rules().area;
        let middle = Point::from_degrees(
            f64::midpoint(area.south, area.north),
            f64::midpoint(area.west, area.east),
        );
        // A degree of longitude is shorter in the north.
        let shrink = area
            .north
            .abs()
            .max(area.south.abs())
            .to_radians()
            .cos()
            .max(0.1);
        let steps = |from: f64, to: f64, scale: f64| {
            let from = from - MARGIN_DEG / scale;
            let to = to + MARGIN_DEG / scale;
            let step = STEP_DEG / scale;
            let count = ((to - from) / step).ceil() as u32;
            (0..=count).map(move |number| f64::from(number).mul_add(step, from))
        };
        let cells: BTreeSet<Cell> = steps(area.south, area.north, 1.0)
            .flat_map(|lat| {
                steps(area.west, area.east, shrink)
                    .filter_map(move |lon| Point::from_degrees(lat, lon).ok())
            })
            .filter_map(|point| point.cell(WATCHED_RESOLUTION).ok())
            .collect();
        let mut cells: Vec<Cell> = cells.into_iter().collect();
        if let Ok(middle) = middle {
            cells.sort_by(|a, b| {
                let distance = |cell: &Cell| cell.center().distance_m(middle);
                distance(a).total_cmp(&distance(b))
            });
        }
        cells.truncate(WATCHED_CELLS_MAX);
        cells.into_iter().map(Cell::to_u64).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_watched_cells_contain_the_city_and_its_airport() {
        let cells = ShownCity::load("sf", None, &Clock::system())
            .unwrap()
            .watched_cells();
        let contains = |lat, lon| {
            let cell = Point::from_degrees(lat, lon)
                .unwrap()
                .cell(WATCHED_RESOLUTION);
            cells.contains(&cell.unwrap().to_u64())
        };
        assert!(contains(37.7793, -122.4193) && contains(37.6213, -122.3790));
        assert!(!contains(37.3382, -121.8863), "San Jose");
        assert!(cells.len() < 60, "{}", cells.len());
    }
}
