//! Computes driving times between two points for an hour of the week. All functions are pure: they
//! use no clock, no randomness and no network.
//!
//! - `hours`: the hour of the week and its traffic factor
//! - `route`: [`Leg`], [`Route`], [`Origin`], and the port [`RoadTimes`] that dispatch, pricing
//!   and the simulator use
//! - [`graph`]: a street graph, which finds the nearest street and the line of a route
//! - `hierarchy`: the shortest paths of that graph
//! - [`guidance`]: the turns of a route
//! - [`labels`]: driving times between junctions of the same graph in well under a microsecond, for
//!   simulations
//! - [`learning`]: learns driving times from finished rides; [`learned`] is the result, which a
//!   street graph applies
//! - [`OutlyingRoads`]: estimates for places beyond the street graph, such as an airport
//! - `table`: driving times from a small table between H3 cells, for a city without a street
//!   graph
//!
//! Times include only the drive. Callers add the time for boarding, parking and payment.

pub mod graph;
pub mod guidance;
mod hierarchy;
mod hours;
pub mod labels;
pub mod learned;
pub mod learning;
mod outlying;
mod route;
mod table;

pub use graph::{GraphError, RoadGraph};
pub use hours::{HourFactors, HourOfWeek};
pub use labels::{HubLabels, OneToMany};
pub use learned::LearnedTimes;
pub use outlying::OutlyingRoads;
pub use route::{Leg, Movement, Origin, RoadTimes, Route};
pub use table::{CELL_RESOLUTION, CellTable, TableError};
