//! Stores a street graph with its contraction hierarchy, and finds the street of a point. [`queries`]
//! computes driving times and routes.
//!
//! A point is moved to the nearest street where people can board. It is not moved to the nearest
//! junction, because a bridge or a long block has none for hundreds of metres. The drive starts
//! there, in the directions that the street allows, and the way between the point and the street is
//! a straight line. A moving driver is placed on a street that matches their heading, and drives on
//! to its end, because they cannot turn before the next junction. [`turns`] removes forbidden turns,
//! [`penalties`] keeps routes out of restricted streets, and [`closed`] out of closed ones.
//! `directions` describes the junctions of a route for guidance.

mod arms;
mod branches;
mod build;
mod closed;
mod connected;
mod departure;
mod directions;
mod drive;
mod lines;
mod links;
mod penalties;
mod prepare;
mod queries;
mod read;
mod rings;
mod shapes;
mod street_point;
mod streets;
mod texts;
mod turns;

use std::{
    path::Path,
    sync::{Arc, OnceLock},
};

use hexcab_table::{ReadError, Rows};
use hexcab_types::Point;

use crate::{
    hierarchy::{Hierarchy, Metric},
    hours::HourFactors,
    labels::{self, HubLabels},
    learned::LearnedTimes,
};
use streets::Streets;

pub use crate::hierarchy::order_file::ORDER_FILE;
pub use closed::{OpenStreets, SECTION_RADIUS_M, StreetSection};
pub use lines::StreetLine;
pub(crate) use links::LinkDrive;
pub use links::MappedStreet;
pub use penalties::StreetRestriction;
pub use street_point::{StreetEnd, StreetPoint};
pub use streets::Snapped;

/// The maximum distance between a point and its street, in metres. A point farther away is not on
/// this map.
pub const SNAP_RADIUS_M: f64 = 150.0;

/// A rider who is farther from a street than [`SNAP_RADIUS_M`] meets the car there, up to this
/// distance in metres.
pub const MEETING_RADIUS_M: f64 = 2_000.0;

/// The speed between a point and its street, in metres per second, as on a driveway.
pub(crate) const ACCESS_SPEED_M_S: f64 = 5.0;

pub const NODES_FILE: &str = "road-nodes.csv.gz";
/// The file with the directed edges: `from,to,length_m,time_s`, and optionally `class`, `level`,
/// `name`, `shape`, `private`, `restriction`, `no_boarding` and `roundabout`.
pub const EDGES_FILE: &str = "road-edges.csv.gz";
/// The file with the forbidden turns, which can be missing. Its column `nodes` has the junctions
/// that a car must not pass one after another, with spaces between them.
pub const TURNS_FILE: &str = "road-turns.csv.gz";
/// The file with the roads that meet the graph and are no part of it, which can be missing:
/// `lat,lon,bearing_deg,class,name,can_enter`. Only the turns of routes depend on it.
pub const BRANCHES_FILE: &str = "road-branches.csv.gz";
/// The file with the traffic factors: `hour_of_week,time_factor`. Without it, all hours have the
/// factor 1.
pub const SPEED_FILE: &str = "speed-profile.csv";

/// The hierarchy stores times in whole milliseconds.
const MILLIS: f64 = 1_000.0;

/// A graph that cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum GraphError {
    /// One of the files cannot be read.
    #[error(transparent)]
    Read(#[from] ReadError),
    #[error("{0} has no edges; a road graph needs at least one")]
    Empty(String),
}

/// The street of an edge within a junction.
const NO_STREET: u32 = u32::MAX;

/// A directed edge between two junctions.
#[derive(Debug, Clone, Copy)]
struct Edge {
    from: u32,
    to: u32,
    seconds: f64,
    /// Without learned times.
    map_seconds: f64,
    metres: f64,
    /// What a route pays for entering it. Penalties decide routes, and are no part of their time.
    penalty_s: u16,
    street: u32,
    /// Whether the edge has the direction of its street's line.
    along: bool,
}

impl Edge {
    const fn ends(&self) -> [u32; 2] {
        [self.from, self.to]
    }
}

#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Node {
    pub point: Point,
    /// Whether a passenger can wait here. False if only motorways, ramps and trunk roads meet at
    /// the junction.
    pub kerb: bool,
}

/// A street graph with its contraction hierarchy. Threads can share it, and a query takes
/// microseconds.
pub struct RoadGraph {
    nodes: Vec<Node>,
    edges: Vec<Edge>,
    streets: Arc<Streets>,
    metric: Arc<Metric>,
    detours: closed::DetourCache,
    factors: HourFactors,
    map_factors: HourFactors,
    promise_factor: f64,
    labels: OnceLock<HubLabels>,
}

impl RoadGraph {
    /// Reads [`NODES_FILE`], [`EDGES_FILE`] and, if they exist, [`TURNS_FILE`], [`BRANCHES_FILE`],
    /// [`SPEED_FILE`] and the [`LearnedTimes`] from a folder. It uses the folder's [`ORDER_FILE`],
    /// and repairs it.
    ///
    /// # Errors
    /// Fails if a file is missing or invalid. The error names the file, line and field.
    pub fn read(dir: &Path) -> Result<Self, GraphError> {
        Self::read_with(dir, LearnedTimes::read(dir)?.as_ref())
    }

    /// Like [`Self::read`], with these learned times instead of the folder's.
    ///
    /// # Errors
    /// Fails for the same reasons as [`Self::read`].
    pub fn read_with(dir: &Path, learned: Option<&LearnedTimes>) -> Result<Self, GraphError> {
        let network = read::files(&|name| Rows::open(&dir.join(name), &[]))?;
        Ok(network.prepare(Some(dir), learned))
    }

    /// Like [`Self::read_with`], for files that `open` finds by their names.
    ///
    /// # Errors
    /// Fails for the same reasons as [`Self::read`].
    pub fn read_files(
        open: &dyn Fn(&str) -> Result<Rows, ReadError>,
        learned: Option<&LearnedTimes>,
    ) -> Result<Self, GraphError> {
        Ok(read::files(open)?.prepare(None, learned))
    }

    pub fn is_in(dir: &Path) -> bool {
        dir.join(NODES_FILE).is_file() && dir.join(EDGES_FILE).is_file()
    }

    pub fn nodes(&self) -> &[Node] {
        &self.nodes
    }

    pub fn edge_count(&self) -> usize {
        self.edges.len()
    }

    /// The highest speed of any edge, in metres per second.
    pub fn fastest_m_s(&self) -> f64 {
        self.edges
            .iter()
            .map(|edge| edge.metres / edge.seconds)
            .fold(0.0, f64::max)
    }

    pub fn factors(&self) -> &HourFactors {
        &self.factors
    }

    /// The nearest point on a street, or `None` if it is farther away than [`SNAP_RADIUS_M`].
    pub fn snap(&self, point: Point) -> Option<Snapped> {
        self.streets
            .nearest(point, SNAP_RADIUS_M)
            .filter(|snapped| snapped.distance_m <= SNAP_RADIUS_M)
    }

    /// Like [`Self::snap`], but also finds a street up to [`MEETING_RADIUS_M`] away.
    pub fn stop_for(&self, point: Point) -> Option<Snapped> {
        self.snap(point).or_else(|| {
            self.streets
                .nearest(point, MEETING_RADIUS_M)
                .filter(|snapped| snapped.distance_m <= MEETING_RADIUS_M)
        })
    }

    /// The nearest point where people can board within a radius, or else the nearest on any street.
    pub(crate) fn boarding_point(&self, point: Point, radius_m: f64) -> Option<Point> {
        Some(self.streets.nearest(point, radius_m)?.point)
    }

    pub(crate) fn hierarchy(&self) -> &Arc<Hierarchy> {
        self.metric.hierarchy()
    }

    /// The edges that leave each junction, without penalties. The hub labels are built from them.
    pub(crate) fn arcs(&self) -> Vec<Vec<labels::Arc>> {
        let mut out = vec![Vec::new(); self.nodes.len()];
        for edge in &self.edges {
            let ms = ((edge.seconds * MILLIS).round() as u32).max(1);
            out[edge.from as usize].push((edge.to, ms, edge.metres as f32));
        }
        out
    }

    /// The hub labels of the graph, which are computed at the first call.
    pub fn labels(&self) -> &HubLabels {
        self.labels.get_or_init(|| HubLabels::new(self))
    }

    fn edges_of(&self, street: u32) -> impl Iterator<Item = (u32, &Edge)> {
        self.streets
            .edges_of(street)
            .map(|edge| (edge, &self.edges[edge as usize]))
    }
}

#[cfg(test)]
mod tests;
