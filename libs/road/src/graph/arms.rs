//! Finds the roads that meet at a point, and describes them for guidance.
//!
//! The graph has no lists of edges by junction, which only guidance would need. The index of the
//! streets' lines answers instead.

use hexcab_types::Point;

use super::{Edge, RoadGraph};
use crate::guidance::junction::{Road, RoadClass, angle_deg};

/// A road's direction is that to its point at this distance. The first metres often only lead to
/// the middle of the junction.
const SIGHT_M: f64 = 10.0;

/// A street in one direction, whether or not cars may drive in it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Arm {
    pub street: u32,
    /// Whether it has the direction of the street's line.
    pub along: bool,
}

impl Arm {
    pub const fn reversed(self) -> Self {
        Self {
            along: !self.along,
            ..self
        }
    }
}

impl Edge {
    pub(super) const fn arm(&self) -> Arm {
        Arm {
            street: self.street,
            along: self.along,
        }
    }
}

impl RoadGraph {
    /// The roads at a point without the `known` ones, for a car that arrives with this bearing.
    pub(super) fn roads_at(
        &self,
        point: Point,
        arrival_deg: f64,
        known: &[Arm],
        can_enter: impl Fn(Arm) -> bool,
    ) -> Vec<Road<'_>> {
        let arms = self.streets.arms_at(point).into_iter();
        let streets = arms
            // Nobody takes a farm track for a street.
            .filter(|arm| !known.contains(arm) && self.streets.class(arm.street) != "track")
            .map(|arm| Road {
                can_enter: can_enter(arm),
                ..self.road(arm, 0.0, arrival_deg)
            });
        streets
            .chain(self.branches_at(point, arrival_deg))
            .collect()
    }

    pub(super) fn branches_at(
        &self,
        point: Point,
        arrival_deg: f64,
    ) -> impl Iterator<Item = Road<'_>> {
        self.streets.branches.at(point).map(move |branch| Road {
            name: &branch.name,
            class: branch.class,
            bearing_deg: branch.bearing_deg.into(),
            angle_deg: angle_deg(arrival_deg, branch.bearing_deg.into()),
            can_enter: branch.can_enter,
            is_oneway: !branch.can_enter,
            is_roundabout: false,
        })
    }

    /// An arm from a fraction of its length on.
    pub(super) fn road(&self, arm: Arm, fraction: f64, arrival_deg: f64) -> Road<'_> {
        let bearing_deg = self.bearing_deg(arm, fraction);
        Road {
            name: self.streets.name(arm.street),
            class: RoadClass::new(self.streets.class(arm.street)),
            bearing_deg,
            angle_deg: angle_deg(arrival_deg, bearing_deg),
            can_enter: true,
            is_oneway: self.is_oneway(arm.street),
            is_roundabout: false,
        }
    }

    pub(super) fn bearing_deg(&self, arm: Arm, fraction: f64) -> f64 {
        let shape = self.streets.shape(arm.street);
        let ahead = (fraction + SIGHT_M / shape.length_m()).min(1.0);
        let [here, there] =
            [fraction, ahead].map(|it| shape.at(if arm.along { it } else { 1.0 - it }));
        bearing_deg(here, there)
    }

    pub(super) fn is_oneway(&self, street: u32) -> bool {
        self.streets.edges_of(street).count() == 1
    }

    /// Whether a car at the end of an edge may drive into an arm of that junction.
    pub(super) fn may_turn(&self, from: &Edge, into: Arm) -> bool {
        self.streets
            .edges_into(into.street)
            .map(|edge| &self.edges[edge as usize])
            .filter(|edge| edge.along == into.along)
            .any(|edge| edge.from == from.to || self.streets.are_joined(from.to, edge.from))
    }
}

/// Unlike [`Point::heading_deg`], it is not rounded. Ramps part at less than a degree.
pub(super) fn bearing_deg(from: Point, to: Point) -> f64 {
    let east = (to.lon() - from.lon()) * from.lat().to_radians().cos();
    east.atan2(to.lat() - from.lat()).to_degrees()
}
