//! Drives around streets that are closed.
//!
//! Each set of closed streets gets a metric of its own, with which a query costs no more than
//! without closures. A closure makes no route faster, so the metric is not needed before a route
//! meets one.
//!
//! Invariant: a closure makes no place unreachable. A ride that begins or ends behind one uses as
//! few closed streets as possible.

use std::sync::{Arc, Mutex, OnceLock, PoisonError};

use hexcab_types::Point;

use super::{RoadGraph, prepare::weigh};
use crate::{HourOfWeek, Leg, Origin, RoadTimes, Route, guidance::Directions, hierarchy::Metric};

/// A point names a street only within this distance of it, in metres.
pub const SECTION_RADIUS_M: f64 = 30.0;
/// What the search adds for a closed street. It is longer than any detour.
pub(super) const CLOSED_S: f64 = 86_400.0;
/// Bookings ask for the closures of other times. Their metrics are kept up to this many links in
/// total, which is about 30 MB, and at least one is.
const CACHED_LINKS_MAX: usize = 1_500_000;

/// The numbers of the closed streets, sorted.
pub(super) type Closed = [u32];

/// A street from one junction to the next, in both of its directions.
#[derive(Debug, Clone, PartialEq)]
pub struct StreetSection {
    pub line: Vec<Point>,
    /// Names this section, also on a newer map. A point near a junction could mean another one.
    pub middle: Point,
}

/// A street graph without some of its streets.
pub struct OpenStreets {
    pub(crate) graph: Arc<RoadGraph>,
    detours: Option<Arc<Detours>>,
}

impl OpenStreets {
    /// Closes the section at each point. A point that is on no street is ignored.
    pub fn new(graph: Arc<RoadGraph>, closed_at: impl IntoIterator<Item = Point>) -> Self {
        let mut closed: Vec<u32> = closed_at
            .into_iter()
            .filter_map(|point| graph.streets.street_at(point, SECTION_RADIUS_M))
            .collect();
        closed.sort_unstable();
        closed.dedup();
        let detours = (!closed.is_empty()).then(|| graph.detours_around(closed));
        Self { graph, detours }
    }
}

impl RoadTimes for OpenStreets {
    fn leg(&self, from: Point, to: Point, hour: HourOfWeek) -> Option<Leg> {
        self.legs_to(&[from], to, hour).pop()?
    }

    fn legs_to(&self, from: &[Point], to: Point, hour: HourOfWeek) -> Vec<Option<Leg>> {
        self.graph
            .legs_around(self.detours.as_deref(), from, to, hour)
    }

    fn legs_from(&self, from: &[Origin], to: Point, hour: HourOfWeek) -> Vec<Option<Leg>> {
        self.graph
            .legs_around(self.detours.as_deref(), from, to, hour)
    }

    fn kerb(&self, of: Point) -> Point {
        self.graph.kerb(of)
    }

    fn meeting_point(&self, point: Point) -> Option<Point> {
        self.graph.meeting_point(point)
    }

    fn streets(&self) -> Option<&RoadGraph> {
        Some(&self.graph)
    }

    fn street_line(&self, from: Point, to: Point) -> Option<Vec<Point>> {
        self.graph
            .street_line_around(self.detours.as_deref(), from, to)
    }

    fn directions(&self, from: Origin, to: Point) -> Option<Directions> {
        self.graph
            .directions_around(self.detours.as_deref(), from, to)
    }

    fn promise_factor(&self) -> f64 {
        self.graph.promise_factor
    }

    fn prepare(&self) {
        if let Some(detours) = &self.detours {
            detours.prepare(&self.graph);
        }
    }

    fn route(&self, from: Point, to: Point, hour: HourOfWeek) -> Option<Route> {
        self.graph
            .route_around(self.detours.as_deref(), from, to, hour)
    }

    fn route_from(&self, from: Origin, to: Point, hour: HourOfWeek) -> Option<Route> {
        self.graph
            .route_around(self.detours.as_deref(), from, to, hour)
    }
}

impl RoadGraph {
    /// The nearest section of any street, also of a motorway or a tunnel.
    pub fn section_at(&self, point: Point) -> Option<StreetSection> {
        let street = self.streets.street_at(point, SECTION_RADIUS_M)?;
        Some(self.streets.section(street))
    }

    fn detours_around(&self, closed: Vec<u32>) -> Arc<Detours> {
        let mut cache = self
            .detours
            .0
            .lock()
            .unwrap_or_else(PoisonError::into_inner);
        let detours = match cache.iter().position(|known| known.closed == closed) {
            Some(at) => cache.remove(at),
            None => Arc::new(Detours {
                closed,
                metric: OnceLock::new(),
            }),
        };
        cache.insert(0, detours.clone());
        let spare_max = (CACHED_LINKS_MAX / self.hierarchy().link_count()).max(1);
        let mut spare = 0;
        cache.retain(|known| {
            let is_in_use = Arc::strong_count(known) > 1;
            spare += usize::from(!is_in_use && known.prepared().is_some());
            is_in_use || known.prepared().is_some() && spare <= spare_max
        });
        detours
    }
}

/// The most recently used come first.
#[derive(Default)]
pub(super) struct DetourCache(Mutex<Vec<Arc<Detours>>>);

pub(super) struct Detours {
    pub closed: Vec<u32>,
    metric: OnceLock<Arc<Metric>>,
}

impl Detours {
    pub fn prepare(&self, graph: &RoadGraph) {
        self.metric
            .get_or_init(|| weigh(graph.hierarchy().clone(), &graph.edges, &self.closed));
    }

    pub fn prepared(&self) -> Option<(&Closed, &Arc<Metric>)> {
        Some((&self.closed, self.metric.get()?))
    }
}
