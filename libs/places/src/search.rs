//! Finds places for what a user typed, also while they type.
//!
//! A query is not parsed in advance, because `Krems`, `3500` and `St` can each be several things.
//! Instead, every place that may be meant gets its own reading of the words, and the reading that
//! explains most of them wins:
//!
//! 1. [`terms`] finds the terms of the index that each word can stand for.
//! 2. [`candidates`] selects some hundred names with such terms.
//! 3. [`alignment`] pairs the words of the query with those of one name.
//! 4. [`reading`] explains the other words as a house number, a second street or a town, and gives
//!    points.
//!
//! Nominatim scores readings in the same way. A parser such as libpostal needs a model of some
//! gigabytes, and Photon a search server, which a fleet's small machine does not have. `tantivy`
//! does not say which word matched where, and `fst` counts two transposed letters as two typos.
//! The index has names and no houses, so it grows only with the streets. Towns and postcodes are
//! points, because extracts cut borders and often lack them.

mod alignment;
mod candidates;
mod reading;
mod terms;

use hexcab_types::Point;

use crate::{FoundPlace, Places, query::Query};
use reading::Reader;

/// A result with this many points less than the best one is left out. A word has about one point.
const POINTS_BELOW_BEST_MAX: f32 = 1.2;
/// Results of the same name that are nearer to each other are the same.
const SAME_RESULT_M: f64 = 100.0;

impl Places {
    /// Finds at most `limit` places, the best first. Places near `near` come earlier.
    pub fn search(&self, text: &str, near: Option<Point>, limit: usize) -> Vec<FoundPlace> {
        let query = Query::parse(text);
        let phone = near.map(|near| self.geography.metres(near));
        let terms = terms::find(&query, &self.index.dictionary);
        let candidates = candidates::select(&self.index, &query, &terms, phone);
        let mut readings = Reader::new(self, &query, &candidates, phone).readings();
        readings.sort_by(|a, b| {
            let by_points = b.points.total_cmp(&a.points);
            by_points.then_with(|| a.place.name.cmp(&b.place.name))
        });
        let best = readings.first().map_or(0.0, |reading| reading.points);
        let mut found: Vec<FoundPlace> = Vec::new();
        for reading in readings {
            if found.len() == limit || reading.points < best - POINTS_BELOW_BEST_MAX {
                break;
            }
            let place = reading.place;
            let is_same = |other: &FoundPlace| {
                other.name == place.name && other.at.distance_m(place.at) < SAME_RESULT_M
            };
            if !found.iter().any(is_same) {
                let area = self.area_of(place.at).filter(|area| *area != place.name);
                found.push(FoundPlace {
                    area: area.map(str::to_owned),
                    distance_m: near.map(|near| near.distance_m(place.at)),
                    ..place
                });
            }
        }
        found
    }
}

#[cfg(test)]
mod tests;
