//! Finds where a drive starts on the street graph. From a standstill, it can start in both
//! directions of the street. A moving driver continues to the end of the street.
//!
//! A moving driver is placed on an edge that matches their heading. The age of the position moves
//! them forward along that edge, but not past its end, because their choice at the junction is
//! unknown. If no street matches the heading, the driver is treated as standing. A car in a yard
//! drives straight to the nearest street.

use crate::route::{Movement, Origin};

use super::{RoadGraph, SNAP_RADIUS_M, Snapped, drive::Piece};

/// The maximum distance between a moving driver's position and their street, in metres. It is the
/// typical GPS error of a phone between buildings.
pub(super) const DRIVER_SNAP_RADIUS_M: f64 = 40.0;

/// The start of a drive on the street graph.
#[derive(Debug, Clone, Copy)]
pub(super) struct Departure {
    pub on: Snapped,
    /// The only edge on which a moving driver can leave.
    pub edge: Option<u32>,
}

impl Departure {
    /// The distance to the street in metres. It is 0 for a moving driver.
    pub fn access_m(&self) -> f64 {
        match self.edge {
            Some(_) => 0.0,
            None => self.on.distance_m,
        }
    }
}

impl RoadGraph {
    /// Places a car on the map, or returns `None` if no street is near. `factor` is the traffic
    /// factor of the hour.
    pub(super) fn departure(&self, start: Origin, factor: f64) -> Option<Departure> {
        if let Some(movement) = start.movement
            && let Some(driving) = self.driving(start, movement, factor)
        {
            return Some(driving);
        }
        let on = self.stop_for(start.at)?;
        Some(Departure { on, edge: None })
    }

    fn driving(&self, start: Origin, movement: Movement, factor: f64) -> Option<Departure> {
        let heading_deg = f64::from(movement.heading_deg);
        let passed = self.streets.nearest_toward(
            start.at,
            heading_deg,
            DRIVER_SNAP_RADIUS_M.min(SNAP_RADIUS_M),
        )?;
        let edge = &self.edges[passed.edge as usize];
        let by = movement.age_s.max(0.0) / (edge.seconds * factor);
        Some(Departure {
            on: passed.on.driven_on(edge, by),
            edge: Some(passed.edge),
        })
    }

    /// The edges on which the drive can leave, and the remaining part of each.
    pub(super) fn ways_from(&self, from: &Departure) -> impl Iterator<Item = Piece> {
        let on = from.on;
        let only = from.edge;
        self.edges_of(on.street)
            .filter(move |(id, _)| only.is_none_or(|only| only == *id))
            .map(move |(id, edge)| Piece {
                edge: id,
                from: on.fraction_on(edge),
                to: 1.0,
            })
    }
}
