//! Finds the way of a ride along the streets, for the maps and the guidance of the apps.

use std::sync::{Arc, OnceLock};

use hexcab_cities::{Area, map};
use hexcab_road::{Origin, RoadGraph, RoadTimes, guidance::Directions};
use hexcab_types::Point;

/// The streets of a city: those of its street graph, or else those of its map.
pub struct Streets {
    roads: Arc<dyn RoadTimes>,
    folder_or_id: String,
    /// Read at the first request, because that takes seconds and simulations never ask.
    of_map: OnceLock<Option<RoadGraph>>,
}

impl Streets {
    pub fn new(roads: Arc<dyn RoadTimes>, folder_or_id: &str) -> Self {
        Self {
            roads,
            folder_or_id: folder_or_id.to_owned(),
            of_map: OnceLock::new(),
        }
    }

    /// Blocks while the map is read. Returns `None` if there is no way, or the city has no streets.
    pub fn line(&self, from: Point, to: Point, area: Area) -> Option<Vec<Point>> {
        if self.roads.has_streets() {
            return self.roads.street_line(from, to);
        }
        let of_map = self.of_map.get_or_init(|| self.read_map(area));
        of_map.as_ref()?.street_line(from, to)
    }

    /// Like [`Self::line`], for a car and with the turns. The streets of a map have none, because
    /// they would lead the wrong way along one-way streets.
    pub(crate) fn directions(&self, from: Origin, to: Point, area: Area) -> Option<Directions> {
        if self.roads.has_streets() {
            return self.roads.directions(from, to);
        }
        self.line(from.at, to, area).map(Directions::without_turns)
    }

    fn read_map(&self, area: Area) -> Option<RoadGraph> {
        map::streets(&map::find(&self.folder_or_id)?, area).unwrap_or_else(|error| {
            tracing::warn!(%error, "cannot read the streets of the map, so apps show no routes");
            None
        })
    }
}
