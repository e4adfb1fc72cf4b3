//! The statistics of an average week in a city: rides by cell and hour, their destinations, the
//! drivers online, and the driving times between cells. Random rides can be drawn from it.
//!
//! [`crate::build`] computes the statistics from a recording. They are in the folder `profile/`
//! next to the city's `city.toml`:
//!
//! | file | content |
//! |---|---|
//! | `points.csv` | `cell,lat,lon`: up to eight places on streets of each cell; the first is its anchor |
//! | `rides.csv` | one row per cell and one column per hour of the week: the average pickups in that hour |
//! | `flows.csv` | one row per origin and one column per destination: the rides between them |
//! | `supply.csv` | `hour_of_week,online,serving`: average drivers |
//! | `starts.csv` | `cell,weight`: where drivers come online |
//! | `travel-seconds.csv`, `travel-metres.csv` | one row per origin and one column per destination: the drive between anchors |
//! | `speed-profile.csv` | `hour_of_week,time_factor` |
//! | `source.txt` | the source of the data, and how the statistics were computed |
//!
//! Every cell has at least one place on a street. Every number is finite and not negative.
//!
//! A city without recorded rides has no profile. Services run without it
//! ([`crate::load_road_times`]).

mod draw;
mod matrix;
mod read;

use std::{collections::HashMap, sync::Arc};

use hexcab_road::{CellTable, HourFactors, HourOfWeek, TableError};
use hexcab_table::ReadError;
use hexcab_types::{Cell, Point};
use rand::Rng;

use crate::folder::Folder;
use draw::Weighted;

pub(crate) mod file {
    pub(crate) const POINTS: &str = "points.csv";
    pub(crate) const RIDES: &str = "rides.csv";
    pub(crate) const FLOWS: &str = "flows.csv";
    pub(crate) const SUPPLY: &str = "supply.csv";
    pub(crate) const STARTS: &str = "starts.csv";
    pub(crate) const SECONDS: &str = "travel-seconds.csv";
    pub(crate) const METRES: &str = "travel-metres.csv";
    pub(crate) const SPEED: &str = "speed-profile.csv";
    pub(crate) const SOURCE: &str = "source.txt";
}

/// A profile that cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum ProfileError {
    /// A file cannot be read.
    #[error(transparent)]
    Read(#[from] ReadError),
    /// The table of driving times is invalid.
    #[error("{file}")]
    Travel {
        file: String,
        #[source]
        source: TableError,
    },
    /// The city has no profile. The text is the name of the missing folder.
    #[error(
        "there is no directory {0}; `hexcab city build` computes it from recorded rides and shifts, and `hexcab up` runs the city without it"
    )]
    Missing(String),
}

/// The average drivers in an hour of the week.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Supply {
    /// All drivers on a shift.
    pub online: f64,
    /// The online drivers who could take a ride in the city. Drivers at the airport or in another
    /// town are not included.
    pub serving: f64,
}

/// An average week of a city.
pub struct Profile {
    places: HashMap<Cell, Vec<Point>>,
    /// The cells where rides begin, by hour.
    origins: Vec<Weighted<Cell>>,
    destinations: HashMap<Cell, Weighted<Cell>>,
    /// The destinations of all rides, for an origin without recorded rides.
    any_destination: Weighted<Cell>,
    supply: Vec<Supply>,
    starts: Weighted<Cell>,
    travel: Arc<CellTable>,
    source: String,
}

impl Profile {
    /// Returns the profile of the built-in city with this id, or else reads the one in this folder.
    ///
    /// # Errors
    /// Fails if there is no profile, or if a file is missing or invalid. The error names the file,
    /// line and field.
    pub fn load(folder_or_id: &str) -> Result<Self, ProfileError> {
        read::profile(&Folder::named(folder_or_id))
    }

    /// Reads only how many rides begin in each cell on an average day, from the built-in city with
    /// this id or else from this folder. A map can show them.
    ///
    /// # Errors
    /// Fails if the file with the rides is missing or invalid.
    pub fn rides_per_day(folder_or_id: &str) -> Result<Vec<(Cell, f64)>, ProfileError> {
        Ok(read::rides_per_day(&Folder::named(folder_or_id))?)
    }

    /// The H3 cells of resolution 8 that have streets, in ascending order.
    pub fn cells(&self) -> impl Iterator<Item = Cell> {
        self.travel.cells().iter().map(|(cell, _)| *cell)
    }

    /// The places on streets in a cell. The first one is the anchor for the driving times. Empty
    /// for a cell outside the city.
    pub fn places(&self, cell: Cell) -> &[Point] {
        self.places.get(&cell).map_or(&[], Vec::as_slice)
    }

    /// The average rides that begin in the city in this hour of the week.
    pub fn rides_per_hour(&self, hour: HourOfWeek) -> f64 {
        self.origins[hour.index()].total()
    }

    pub fn supply(&self, hour: HourOfWeek) -> Supply {
        self.supply[hour.index()]
    }

    /// The driving times between cells.
    pub fn travel(&self) -> Arc<CellTable> {
        Arc::clone(&self.travel)
    }

    pub fn factors(&self) -> &HourFactors {
        self.travel.factors()
    }

    /// The source of the data, and how the statistics were computed.
    pub fn source(&self) -> &str {
        &self.source
    }

    /// Draws the cell where a ride in this hour begins. Returns `None` if the hour has no rides.
    pub fn draw_origin(&self, hour: HourOfWeek, rng: &mut impl Rng) -> Option<Cell> {
        self.origins[hour.index()].draw(rng).copied()
    }

    /// Draws the destination of a ride from this cell. For a cell without rides, it uses the
    /// destinations of all rides. Returns `None` if the city has no rides.
    pub fn draw_destination(&self, origin: Cell, rng: &mut impl Rng) -> Option<Cell> {
        let known = self
            .destinations
            .get(&origin)
            .and_then(|destinations| destinations.draw(rng));
        known.or_else(|| self.any_destination.draw(rng)).copied()
    }

    /// Draws the cell where a driver comes online. Returns `None` if the city has no shifts.
    pub fn draw_start(&self, rng: &mut impl Rng) -> Option<Cell> {
        self.starts.draw(rng).copied()
    }

    /// Draws a place on a street in a cell. Returns `None` for a cell outside the city.
    pub fn draw_place(&self, cell: Cell, rng: &mut impl Rng) -> Option<Point> {
        draw::one_of(self.places(cell), rng).copied()
    }

    /// Draws the pickup and the destination of a ride in this hour. Both are on streets and they
    /// are different. Returns `None` if the hour has no rides.
    pub fn draw_ride(&self, hour: HourOfWeek, rng: &mut impl Rng) -> Option<(Point, Point)> {
        const TRIES: usize = 100;
        for _ in 0..TRIES {
            let origin = self.draw_origin(hour, rng)?;
            let destination = self.draw_destination(origin, rng)?;
            let from = self.draw_place(origin, rng)?;
            let to = self.draw_place(destination, rng)?;
            if from != to {
                return Some((from, to));
            }
        }
        None
    }
}

#[cfg(test)]
mod tests;
