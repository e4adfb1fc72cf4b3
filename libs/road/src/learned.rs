//! What a city has learned about its driving times: factors for hours and for groups of streets.
//!
//! The time of a street is the time on the map, multiplied by one factor for each [`Group`] that
//! the street belongs to. Groups are named by class and place, not by node numbers, so the factors
//! still apply after a newer map is imported. [`crate::learning`] computes them.

mod file;

use std::collections::BTreeMap;

use hexcab_types::{Cell, Point, Timestamp};

use crate::hours::HourFactors;

pub use file::LEARNED_FILE;

/// [`LearnedTimes::promise_factor`] of a city that has learned nothing.
pub const USUAL_PROMISE_FACTOR: f64 = 1.5;

/// The H3 resolutions of a district (5 km²), a neighbourhood (0.7 km²) and a few blocks (0.1 km²).
const RESOLUTIONS: [u8; 3] = [7, 8, 9];

/// The number of groups that each link belongs to.
pub(crate) const LEVELS: usize = 6;

#[derive(Debug, Clone, PartialEq)]
pub struct LearnedTimes {
    /// A group without an entry has the factor 1.
    pub(crate) streets: BTreeMap<Group, f64>,
    /// They replace the factors of the map.
    pub(crate) hours: HourFactors,
    pub(crate) promise_factor: f64,
    /// The start of the newest ride. Only later rides can show how good these times are.
    pub(crate) until: Timestamp,
}

impl LearnedTimes {
    /// Nine rides of ten take at most their expected duration times this factor.
    pub const fn promise_factor(&self) -> f64 {
        self.promise_factor
    }

    pub(crate) fn factor(&self, link: Link<'_>) -> f64 {
        (0..LEVELS)
            .filter_map(|level| self.streets.get(&link.group(level)))
            .product()
    }
}

/// One direction of a street between two junctions.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Link<'a> {
    pub class: &'a str,
    pub from: Point,
    pub to: Point,
}

impl Link<'_> {
    /// Level 0 has the largest group, and the last one the smallest.
    pub fn group(self, level: usize) -> Group {
        match level {
            0 => Group::City,
            1 => Group::Class(self.class.to_owned()),
            2..=4 => Group::Cell(
                self.from
                    .toward(self.to, 0.5)
                    .cell(RESOLUTIONS[level - 2])
                    .expect("H3 has these resolutions"),
            ),
            _ => Group::Street([self.from, self.to].map(|end| (end.lat_e7(), end.lon_e7()))),
        }
    }
}

/// Links that share a factor.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Group {
    City,
    /// A value of OpenStreetMap's `highway`.
    Class(String),
    Cell(Cell),
    /// The start and the end of a link: latitude and longitude in 10⁻⁷ degrees.
    Street([(i32, i32); 2]),
}
