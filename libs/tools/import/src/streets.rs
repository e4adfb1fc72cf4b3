//! Builds a street graph from an extract, in the format of `hexcab_road`: junctions, and directed
//! edges with length and time.
//!
//! The steps are:
//! - [`collect`] reads the file in several passes.
//! - [`ferries`] computes their speeds.
//! - [`arcs`] creates the parts between neighbouring nodes, one for each direction.
//! - [`connected`] keeps the largest part in which every place can be reached from every other.
//! - [`private`] adds private roads, driveways and farm tracks as dead ends.
//! - [`branches`] lists the roads that were left out, for guidance.
//! - [`edges`] joins the parts from junction to junction and computes their times.
//! - [`turns`] finds the junctions of forbidden turns.
//! - [`write()`] writes the files.
//!
//! Lengths are the sums of the great-circle distances along the nodes. The same extract always
//! gives the same bytes. Only the nodes of streets within the area are in memory, not the whole
//! file.

mod arc;
mod arcs;
mod branches;
mod collect;
mod connected;
mod edges;
mod ferries;
mod private;
mod turns;
mod write;

use std::collections::BTreeMap;

use hexcab_cities::Area;
use hexcab_types::Point;

use crate::{
    ImportProgress, ProgressCallback,
    car::WayExclusion,
    extract::{Extract, ExtractError},
    region::Region,
};
use arcs::Arcs;
use branches::Branch;
pub use collect::nodes_inside;
pub(crate) use collect::nodes_where;
pub use edges::{Edge, Times};
pub use write::write;
pub(crate) use write::{degrees, table};

#[derive(Debug, Clone, PartialEq)]
pub struct Network {
    /// The location of each junction, and its node id in the extract.
    pub junctions: Vec<(Point, i64)>,
    /// The edges, which refer to junctions by index.
    pub edges: Vec<Edge>,
    /// The street names, to which edges refer by index.
    pub names: Vec<String>,
    /// Each has junctions that a car must not pass one after another.
    pub forbidden_turns: Vec<Vec<u32>>,
    /// The roads that were left out, where they branch off.
    branches: Vec<Branch>,
    pub found: StreetStatistics,
}

/// The statistics of an extract: what was read and what was left out.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct StreetStatistics {
    /// Ways with a `highway` tag.
    pub highways: u64,
    /// Ways that cars can use and that are at least partly within the area.
    pub streets: u64,
    /// Private roads, driveways and farm tracks.
    pub private_ways: u64,
    /// The length that was added for them, and for streets behind gates. Both directions are
    /// counted.
    pub metres_private: f64,
    /// The number of ways that cars cannot use, by reason.
    pub skipped: BTreeMap<WayExclusion, u64>,
    pub outside: u64,
    /// Nodes of streets that are not in the extract.
    pub nodes_missing: u64,
    pub nodes: u64,
    /// Nodes that close a street, such as bollards and locked gates.
    pub closed: u64,
    /// Speed limits that cannot be parsed.
    pub limits_unread: u64,
    /// Turn restrictions that forbid a turn in the graph.
    pub turn_restrictions: u64,
    /// Parts of streets that were mapped twice.
    pub doubles: u64,
    /// The length of all streets in metres. Both directions are counted.
    pub metres: f64,
    /// The part of this length that was left out because it is not connected to the largest part.
    pub metres_cut: f64,
    /// The number of parts that are not connected.
    pub parts_cut: u64,
    /// The longest of these parts, longest first.
    pub islands: Vec<Island>,
    /// Ferries and trains for cars.
    pub ferries: u64,
    /// They are not in the graph. An operator enters them in the console.
    pub dated_closures: Vec<DatedClosure>,
}

/// A street that the map closes between two dates.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DatedClosure {
    /// The id of the way in the extract.
    pub way: i64,
    pub name: Option<String>,
    pub rule: String,
}

impl StreetStatistics {
    fn skip(&mut self, reason: WayExclusion) {
        *self.skipped.entry(reason).or_default() += 1;
    }

    /// The share of the public streets that was left out because it is not connected.
    pub(crate) fn share_cut(&self) -> f64 {
        self.metres_cut / self.metres.max(1.0)
    }
}

/// A part of the streets that cannot be reached from the others, or from which the others cannot be
/// reached.
#[derive(Debug, Clone, PartialEq)]
pub struct Island {
    /// The length in metres. Both directions are counted.
    pub metres: f64,
    /// The longest named street in this part.
    pub street: Option<String>,
    /// A point in this part.
    pub at: Point,
}

/// Reads the streets of an extract: all of them, or those between the nodes `inside` an area.
///
/// # Errors
/// Fails if the extract cannot be read. It does not fail if the extract has no streets.
pub fn read(
    extract: &Extract,
    inside: Option<&[i64]>,
    region: Option<Region>,
    times: &Times,
    report: ProgressCallback<'_>,
) -> Result<Network, ExtractError> {
    let mut found = StreetStatistics::default();
    let mut ways = collect::ways(extract, inside, region, &mut found, report)?;
    report(ImportProgress::Step(&format!(
        "read the ways: {} of {} highways are streets for cars",
        found.streets, found.highways
    )));
    collect::places(extract, &mut ways, &mut found, report)?;
    report(ImportProgress::Step(&format!(
        "read the nodes: {} belong to streets",
        found.nodes
    )));
    ferries::set_speeds(&mut ways, times, &mut found);
    let arcs = Arcs::new(&mut ways, &mut found);
    let arcs = connected::largest(arcs, &ways, &mut found);
    report(ImportProgress::Step(&format!(
        "found the connected streets: {:.1} km; left out {} parts with {:.1} km",
        (found.metres - found.metres_cut) / 1e3,
        found.parts_cut,
        found.metres_cut / 1e3
    )));
    let arcs = private::add(arcs, &ways, &mut found);
    let branches = branches::find(&arcs, &ways);
    let joined = edges::join(&arcs, &ways, times);
    report(ImportProgress::Step(&format!(
        "created {} edges",
        joined.edges.len()
    )));
    let junction = |vertex| (ways.location(vertex), ways.id(vertex));
    let network = Network {
        junctions: joined.vertices.into_iter().map(junction).collect(),
        edges: joined.edges,
        names: ways.names,
        forbidden_turns: Vec::new(),
        branches,
        found: StreetStatistics::default(),
    };
    Ok(Network {
        forbidden_turns: turns::forbidden(
            &ways.restrictions,
            &network,
            &joined.edge_ways,
            &mut found,
        ),
        found,
        ..network
    })
}

impl Network {
    /// The smallest area with all junctions and `others`, rounded outwards, without the roads of a
    /// region and without ferries. Returns `None` if there are none.
    pub(crate) fn area(&self, region: Option<Region>, others: &[Point]) -> Option<Area> {
        let points = || {
            self.edges
                .iter()
                .filter(|edge| !edge.class.is_ferry())
                .flat_map(|edge| {
                    [edge.from, edge.to]
                        .map(|end| self.junctions[end as usize].0)
                        .into_iter()
                        // A main road can leave the town long after its last junction.
                        .chain(edge.shape.iter().copied().filter(|_| region.is_some()))
                })
                .chain(others.iter().copied())
                .filter(|point| region.is_none_or(|region| region.town.contains(*point)))
        };
        let south = points().map(Point::lat_e7).min()?;
        let north = points().map(Point::lat_e7).max()?;
        let west = points().map(Point::lon_e7).min()?;
        let east = points().map(Point::lon_e7).max()?;
        // Rounds outwards to a thousandth of a degree, which is about a hundred metres.
        let down = |e7: i32| f64::from(e7.div_euclid(10_000)) / 1e3;
        let up = |e7: i32| f64::from(e7.div_euclid(10_000) + 1) / 1e3;
        Some(Area {
            south: down(south).max(-90.0),
            west: down(west).max(-180.0),
            north: up(north).min(90.0),
            east: up(east).min(180.0),
        })
    }

    /// Whether streets end at the 180th meridian or cross it. OpenStreetMap splits streets there.
    pub(crate) fn meets_antimeridian(&self) -> bool {
        const BESIDE_E7: i32 = 1_799_999_000;
        let ends = self.junctions.iter().map(|(point, _)| point);
        let bends = self.edges.iter().flat_map(|edge| &edge.shape);
        ends.chain(bends)
            .any(|point| point.lon_e7().abs() >= BESIDE_E7)
            || self
                .area(None, &[])
                .is_some_and(|area| area.east - area.west > 180.0)
    }

    /// The length of all edges, in metres.
    pub fn metres(&self) -> f64 {
        self.edges.iter().map(|edge| edge.metres).sum()
    }
}
