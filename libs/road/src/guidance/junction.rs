//! A junction on a route, as the driver sees it on arrival.

use super::names::is_same_street;

pub(crate) struct Junction<'a> {
    pub line_index: usize,
    /// The distance from the start of the route.
    pub along_m: f64,
    /// The road on which the car arrives. Its bearing is the car's.
    pub from: Road<'a>,
    /// The road on which the car leaves.
    pub onto: Road<'a>,
    pub others: Vec<Road<'a>>,
    /// Whether the car returns on the street on which it came.
    pub is_reversal: bool,
    /// The change of direction over a longer stretch than in [`Road::angle_deg`]. It shows the turn
    /// of a slip road that curves before it joins.
    pub curve_deg: f64,
    /// Set if the car enters a roundabout here, and the map has all of it.
    pub ring: Option<Ring<'a>>,
}

impl<'a> Junction<'a> {
    /// The other roads that the car could take.
    pub(super) fn alternatives(&self) -> impl Iterator<Item = &Road<'a>> + Clone {
        self.others.iter().filter(|road| road.can_enter)
    }
}

pub(crate) struct Road<'a> {
    pub name: &'a str,
    pub class: RoadClass,
    /// Degrees clockwise from north, away from the junction.
    pub bearing_deg: f64,
    /// The change of direction into this road, from -180 (left) to 180 (right).
    pub angle_deg: f64,
    /// False against a one-way street, and for a forbidden turn.
    pub can_enter: bool,
    pub is_oneway: bool,
    /// Known only for the roads of the route.
    pub is_roundabout: bool,
}

impl Road<'_> {
    /// How far the road is from straight ahead.
    pub(super) const fn deviation_deg(&self) -> f64 {
        self.angle_deg.abs()
    }

    /// The angle between two roads that leave a junction, from 0 to 180.
    pub(super) fn spread_deg(&self, other: &Self) -> f64 {
        angle_deg(self.bearing_deg, other.bearing_deg).abs()
    }

    /// Whether two roads that leave a junction look like one that passes through it.
    pub(super) fn is_opposite(&self, other: &Self) -> bool {
        const SPREAD_MIN_DEG: f64 = 155.0;
        self.spread_deg(other) > SPREAD_MIN_DEG
    }

    pub(super) fn is_same_street(&self, other: &Self) -> bool {
        is_same_street(self.name, other.name)
    }
}

/// A whole roundabout.
pub(crate) struct Ring<'a> {
    pub length_m: f64,
    /// The roads that meet it.
    pub arms: Vec<Road<'a>>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct RoadClass {
    /// 0 for a motorway, and higher for smaller roads.
    pub rank: i8,
    pub is_link: bool,
    pub is_ferry: bool,
}

impl RoadClass {
    const TRUNK_RANK: i8 = 1;
    const SERVICE_RANK: i8 = 7;

    /// From a value of OpenStreetMap's `highway`. A graph can lack classes, so an unknown one is an
    /// ordinary street.
    pub fn new(highway: &str) -> Self {
        let road = highway.strip_suffix("_link");
        let rank = match road.unwrap_or(highway) {
            "motorway" => 0,
            "trunk" => Self::TRUNK_RANK,
            "primary" => 2,
            "secondary" => 3,
            "tertiary" => 4,
            "living_street" => 6,
            "service" | "alley" | "road" | "track" | "ferry" => Self::SERVICE_RANK,
            _ => 5,
        };
        Self {
            rank,
            is_link: road.is_some(),
            is_ferry: highway == "ferry",
        }
    }

    /// A motorway or a trunk road, without their ramps.
    pub(super) const fn is_highway(self) -> bool {
        self.rank <= Self::TRUNK_RANK && !self.is_link
    }

    pub(super) const fn is_ramp(self) -> bool {
        self.rank <= Self::TRUNK_RANK && self.is_link
    }

    /// A driveway or a similar road, which nobody mistakes for a street.
    pub(super) const fn is_minor(self) -> bool {
        self.rank >= Self::SERVICE_RANK
    }
}

/// The change from one bearing to another, from -180 (left) to 180 (right).
pub(crate) fn angle_deg(from_deg: f64, to_deg: f64) -> f64 {
    (to_deg - from_deg + 180.0).rem_euclid(360.0) - 180.0
}
