//! The number of requests expected on a day, for each zone and each quarter of an hour. A forecast
//! uses only days before that day. The evaluation makes forecasts from its recordings. Dispatch
//! reads them from a city's `forecast.json`, which `hexcab city forecast` writes.
//!
//! A forecast cannot be used for a day that it was made from, or for an earlier one. A day begins
//! at 04:00 local time, when there are few rides. The evaluation crate finds the zones.

use std::{ops::Range, path::Path};

use chrono::{Datelike as _, Duration, NaiveDate, TimeZone as _};
use hexcab_types::{Cell, CityId, Point, Timestamp};
use serde::{Deserialize, Serialize};

use crate::{City, current::RulesFile, folder::Folder};

pub const FORECAST_FILE: &str = "forecast.json";
/// The local hour at which a day begins.
pub const DAY_BEGINS_H: u32 = 4;
/// The number of time bins per hour.
const BINS_PER_HOUR: usize = 4;
/// The number of time bins per day.
pub(crate) const BINS: usize = 24 * BINS_PER_HOUR;
const BIN_MS: i64 = 3_600_000 / BINS_PER_HOUR as i64;
/// The expected requests of a bin are smoothed over this number of bins before and after it.
const SMOOTH_BINS: i64 = 3;
const WEEKDAYS: usize = 7;
/// The maximum number of zones. A file with more is not the forecast of a city.
const ZONES_MAX: usize = 2_000;

/// A forecast that cannot be made or used.
#[derive(Debug, thiserror::Error)]
pub enum ForecastError {
    /// The forecast was made from the requested day or a later one.
    #[error("the forecast for {judged} cannot use rides of {from}; use only days before {judged}")]
    LooksAhead {
        /// The day of the forecast.
        judged: NaiveDate,
        /// The day whose rides were used.
        from: NaiveDate,
    },
    #[error(
        "there are no recorded rides before {0}, so no forecast is possible; choose a later day"
    )]
    NothingBefore(NaiveDate),
    #[error(
        "there are no recorded rides on the chosen days, so no forecast is possible; choose other days"
    )]
    NoRides,
    /// The file cannot be read or written.
    #[error("{file}")]
    File {
        file: String,
        #[source]
        source: std::io::Error,
    },
    #[error(
        "{file} is not a valid forecast: {problem}; create a new one with `hexcab city forecast`"
    )]
    Invalid { file: String, problem: String },
}

/// A cell with requests, and a junction near the middle of its pickups where a driver can wait.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Zone {
    /// The cell. It is smaller where there are many rides.
    pub cell: Cell,
    /// The place where a driver can wait, in degrees.
    #[serde(flatten, with = "degrees")]
    pub at: Point,
}

/// The pickups that were counted on some days.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Forecast {
    pub city: CityId,
    pub source: String,
    /// The days that were counted, in ascending order.
    pub days: Vec<NaiveDate>,
    pub zones: Vec<Zone>,
    /// The pickups by weekday (0 is Monday), zone and time bin. All days with the same weekday are
    /// added up.
    counts: Vec<Vec<Vec<u32>>>,
}

/// The requests per second expected in each zone, for each time bin of one day.
#[derive(Debug, Clone, PartialEq)]
pub struct Rates(Vec<Vec<f32>>);

impl Forecast {
    /// Creates a forecast without any pickups.
    pub fn new(city: CityId, source: String, mut days: Vec<NaiveDate>, zones: Vec<Zone>) -> Self {
        days.sort_unstable();
        days.dedup();
        let of_weekday = vec![vec![0; BINS]; zones.len()];
        Self {
            city,
            source,
            days,
            counts: vec![of_weekday; WEEKDAYS],
            zones,
        }
    }

    /// Counts a pickup. `at_ms` is the time since the beginning of the day.
    pub fn count(&mut self, day: NaiveDate, at_ms: i64, zone: usize) {
        let bin = (at_ms / BIN_MS).rem_euclid(BINS as i64) as usize;
        self.counts[weekday(day)][zone][bin] += 1;
    }

    /// The expected requests of a day. Each counted day has a weight for its similarity to that
    /// day, and neighbouring time bins are smoothed.
    ///
    /// # Errors
    /// Fails if the day was counted, or if a later day was.
    pub fn rates(&self, judged: NaiveDate) -> Result<Rates, ForecastError> {
        if let Some(&from) = self.days.iter().find(|&&day| day >= judged) {
            return Err(ForecastError::LooksAhead { judged, from });
        }
        let total: f64 = self.days.iter().map(|&day| day_weight(judged, day)).sum();
        let kernel: f64 = (-SMOOTH_BINS..=SMOOTH_BINS).map(bin_weight).sum();
        let mut sums = vec![vec![0.0_f64; self.zones.len()]; BINS];
        for (weekday, zones) in self.counts.iter().enumerate() {
            let weight = weekday_weight(judged.weekday().num_days_from_monday(), weekday as u32);
            for (zone, bins) in zones.iter().enumerate() {
                for (bin, &count) in bins.iter().enumerate().filter(|(_, count)| **count > 0) {
                    for shift in -SMOOTH_BINS..=SMOOTH_BINS {
                        let bin = (bin as i64 + shift).rem_euclid(BINS as i64) as usize;
                        sums[bin][zone] += f64::from(count) * weight * bin_weight(shift) / kernel;
                    }
                }
            }
        }
        let per_second = 1_000.0 / (BIN_MS as f64 * total.max(f64::MIN_POSITIVE));
        let rates = |zones: &Vec<f64>| zones.iter().map(|sum| (sum * per_second) as f32).collect();
        Ok(Rates(sums.iter().map(rates).collect()))
    }

    /// Reads the forecast in a city's folder, if there is one.
    ///
    /// # Errors
    /// Fails if the file cannot be read or belongs to another city.
    pub fn load(folder_or_id: &str, city: &City) -> Result<Option<Self>, ForecastError> {
        let folder = Folder::named(folder_or_id);
        let file = folder.file(FORECAST_FILE);
        match folder.optional(FORECAST_FILE) {
            Ok(Some(text)) => Self::parse(&file, &text, city).map(Some),
            Ok(None) => Ok(None),
            Err(source) => Err(ForecastError::File { file, source }),
        }
    }

    /// Like [`Self::load`], but a built-in city prefers the forecast that it has learned.
    ///
    /// # Errors
    /// Fails if the file cannot be read or belongs to another city.
    pub fn load_current(folder_or_id: &str, city: &City) -> Result<Option<Self>, ForecastError> {
        let rules = RulesFile::find(folder_or_id);
        let learned = rules.folder().map(|folder| folder.join(FORECAST_FILE));
        match learned.filter(|file| file.is_file()) {
            Some(file) => Self::read(&file, city).map(Some),
            None => Self::load(folder_or_id, city),
        }
    }

    /// Reads a forecast from a file.
    ///
    /// # Errors
    /// Fails if the file cannot be read or belongs to another city.
    pub fn read(path: &Path, city: &City) -> Result<Self, ForecastError> {
        let file = path.display().to_string();
        match std::fs::read_to_string(path) {
            Ok(text) => Self::parse(&file, &text, city),
            Err(source) => Err(ForecastError::File { file, source }),
        }
    }

    fn parse(file: &str, text: &str, city: &City) -> Result<Self, ForecastError> {
        let invalid = |problem| ForecastError::Invalid {
            file: file.to_owned(),
            problem,
        };
        let read: Self = serde_json::from_str(text).map_err(|error| invalid(error.to_string()))?;
        read.problem(city).map_or(Ok(read), |it| Err(invalid(it)))
    }

    /// Writes the forecast to a file.
    ///
    /// # Errors
    /// Fails if the file cannot be written.
    pub fn write(&self, path: &Path) -> Result<(), ForecastError> {
        let file = || path.display().to_string();
        let text = serde_json::to_string(self).map_err(|error| ForecastError::Invalid {
            file: file(),
            problem: error.to_string(),
        })?;
        std::fs::write(path, text + "\n").map_err(|source| ForecastError::File {
            file: file(),
            source,
        })
    }

    fn problem(&self, city: &City) -> Option<String> {
        let zones = self.zones.len();
        if self.city != city.id {
            return Some(format!(
                "it belongs to the city {}, not to {}",
                self.city, city.id
            ));
        }
        if self.days.is_empty() || !self.days.windows(2).all(|pair| pair[0] < pair[1]) {
            return Some("`days` must have at least one day, in ascending order".to_owned());
        }
        if !(1..=ZONES_MAX).contains(&zones) {
            return Some(format!("it has {zones} zones; expected 1 to {ZONES_MAX}"));
        }
        let whole = |weekday: &Vec<Vec<u32>>| {
            weekday.len() == zones && weekday.iter().all(|bins| bins.len() == BINS)
        };
        (self.counts.len() != WEEKDAYS || !self.counts.iter().all(whole))
            .then(|| format!("`counts` must have {WEEKDAYS} × {zones} × {BINS} numbers"))
    }
}

impl Rates {
    /// Multiplies the expected requests by a factor.
    #[must_use]
    pub fn times(mut self, demand: f64) -> Self {
        for rate in self.0.iter_mut().flatten() {
            *rate *= demand as f32;
        }
        self
    }

    /// The requests per second expected in each zone. `now_ms` is the time since the beginning of
    /// the day.
    pub fn at(&self, now_ms: i64) -> &[f32] {
        &self.0[(now_ms / BIN_MS).rem_euclid(BINS as i64) as usize]
    }
}

/// The time from 04:00 of a day to 04:00 of the next one. Returns `None` if a change of the clock
/// skips that time.
pub fn day_time(city: &City, day: NaiveDate) -> Option<Range<Timestamp>> {
    let at = |day: NaiveDate| {
        let local = day.and_hms_opt(DAY_BEGINS_H, 0, 0)?;
        Some(
            city.time_zone
                .from_local_datetime(&local)
                .earliest()?
                .to_utc(),
        )
    };
    Some(at(day)?..at(day.succ_opt()?)?)
}

pub fn day_of(city: &City, at: Timestamp) -> NaiveDate {
    let local = at.with_timezone(&city.time_zone).naive_local();
    (local - Duration::hours(i64::from(DAY_BEGINS_H))).date()
}

fn weekday(day: NaiveDate) -> usize {
    day.weekday().num_days_from_monday() as usize
}

/// The weight of a neighbouring time bin. It falls linearly with the distance.
fn bin_weight(shift: i64) -> f64 {
    1.0 - shift.abs() as f64 / (SMOOTH_BINS + 1) as f64
}

/// The weight of a counted day for the forecast of another day.
fn day_weight(judged: NaiveDate, day: NaiveDate) -> f64 {
    let from_monday = |day: NaiveDate| day.weekday().num_days_from_monday();
    weekday_weight(from_monday(judged), from_monday(day))
}

/// The same weight by weekday (0 is Monday). Monday to Thursday are similar to each other, and
/// Friday is partly similar to them. All other pairs have a low weight.
fn weekday_weight(judged: u32, day: u32) -> f64 {
    let kind = |day: u32| if day <= 3 { 0 } else { day };
    let a = kind(judged);
    let b = kind(day);
    if judged == day {
        1.0
    } else if a == b {
        0.7
    } else if a.max(b) == 4 && a.min(b) == 0 {
        0.5
    } else {
        0.1
    }
}

/// Stores a point as `lat` and `lon` in degrees.
mod degrees {
    use hexcab_types::Point;
    use serde::{Deserialize, Deserializer, Serialize, Serializer, de::Error};

    #[derive(Serialize, Deserialize)]
    struct Degrees {
        lat: f64,
        lon: f64,
    }

    pub(super) fn serialize<S: Serializer>(at: &Point, serializer: S) -> Result<S::Ok, S::Error> {
        let lat = at.lat();
        let lon = at.lon();
        Degrees { lat, lon }.serialize(serializer)
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(from: D) -> Result<Point, D::Error> {
        let at = Degrees::deserialize(from)?;
        Point::from_degrees(at.lat, at.lon).map_err(D::Error::custom)
    }
}

#[cfg(test)]
mod tests;
