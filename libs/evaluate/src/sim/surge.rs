//! Computes surge with the rules of the pricing service, from the counts that events would bring it.

use std::{borrow::Cow, cmp::Reverse, collections::HashMap};

use chrono::TimeDelta;
use foldhash::fast::FixedState;
use hexcab_cities::SurgeRules;
use hexcab_market::surge::{
    CellSurge, Counts, Targets,
    pickup_time::{self, CellRoads},
    surge_cell,
};
use hexcab_road::graph::StreetPoint;
use hexcab_types::{BasisPoints, Cell, Point};

use super::{Event, Sim, cabs::Activity};
use crate::scenario::{RoadNetwork, Trip};

pub(super) struct Surge<'a> {
    rules: &'a SurgeRules,
    cells: Vec<CellSurge>,
    cell_of_trip: Vec<Cell>,
    /// Only of the junctions at which a cab was free.
    cell_of_node: Vec<Option<Cell>>,
    roads: CachedRoads<'a>,
    /// In a small fleet, the counts are often those of the previous snapshot.
    last_inputs: Inputs,
    targets: Targets,
}

/// All that the targets depend on.
#[derive(Default, PartialEq)]
struct Inputs {
    waiting: Counts,
    supply: Counts,
    traffic_factor: f64,
}

type Cache<K, V> = HashMap<K, V, FixedState>;

/// A day asks for the same few drives millions of times. The keys are the cells' indices.
struct CachedRoads<'a> {
    network: &'a RoadNetwork,
    traffic_factor: f64,
    streets: Streets<'a>,
    centres: Cache<u64, Point>,
    kerbs: Cache<Cell, Option<StreetPoint>>,
    streets_within: Cache<(u64, u32), Vec<Cell>>,
    drives_ms: Cache<(u64, u64), Option<u32>>,
}

struct Streets<'a> {
    network: &'a RoadNetwork,
    known: Cache<Cell, bool>,
}

impl<'a> Surge<'a> {
    /// `None` if the rules turn surge off.
    pub fn new(rules: &'a SurgeRules, network: &'a RoadNetwork, trips: &[Trip]) -> Option<Self> {
        (rules.cap > BasisPoints::ONE).then(|| Self {
            rules,
            cells: Vec::new(),
            cell_of_trip: trips
                .iter()
                .map(|trip| surge_cell(trip.pickup.street_point.at))
                .collect(),
            cell_of_node: vec![None; network.graph.nodes().len()],
            roads: CachedRoads {
                network,
                traffic_factor: 1.0,
                streets: Streets {
                    network,
                    known: Cache::default(),
                },
                centres: Cache::default(),
                kerbs: Cache::default(),
                streets_within: Cache::default(),
                drives_ms: Cache::default(),
            },
            last_inputs: Inputs::default(),
            targets: Targets::default(),
        })
    }

    fn next_cells(&mut self, inputs: Inputs, elapsed_s: f64) -> Vec<CellSurge> {
        let roads = &mut self.roads;
        if inputs != self.last_inputs {
            roads.traffic_factor = inputs.traffic_factor;
            self.targets = pickup_time::targets(self.rules, &inputs.waiting, &inputs.supply, roads);
            self.last_inputs = inputs;
        }
        pickup_time::next_cells(self.rules, &self.cells, elapsed_s, &self.targets, roads)
    }

    pub fn multiplier(&self, trip: usize) -> BasisPoints {
        self.cells
            .binary_search_by_key(&self.cell_of_trip[trip], |surge| surge.cell)
            .map_or(BasisPoints::ONE, |at| self.cells[at].shown)
    }
}

impl Streets<'_> {
    fn cross(&mut self, cell: Cell) -> bool {
        *self
            .known
            .entry(cell)
            .or_insert_with(|| pickup_time::has_street(&self.network.graph, cell))
    }
}

impl CachedRoads<'_> {
    fn route_ms(&mut self, from: Cell, to: Cell) -> Option<u32> {
        let [from, to] = [from, to].map(|cell| {
            *self
                .kerbs
                .entry(cell)
                .or_insert_with(|| self.network.graph.street_point(cell.center()))
        });
        self.network.drive_ms(&from?, &to?)
    }
}

impl CellRoads for CachedRoads<'_> {
    fn has_street(&mut self, cell: Cell) -> bool {
        self.streets.cross(cell)
    }

    fn drive_s(&mut self, from: Cell, to: Cell) -> Option<f64> {
        let key = (from.to_u64(), to.to_u64());
        let drive_ms = self.drives_ms.get(&key).copied().unwrap_or_else(|| {
            let drive_ms = self.route_ms(from, to);
            self.drives_ms.insert(key, drive_ms);
            drive_ms
        });
        drive_ms.map(|ms| f64::from(ms) * self.traffic_factor / 1_000.0)
    }

    fn centre(&mut self, cell: Cell) -> Point {
        *self
            .centres
            .entry(cell.to_u64())
            .or_insert_with(|| cell.center())
    }

    fn streets_within(&mut self, cell: Cell, steps: u32) -> Cow<'_, [Cell]> {
        let cells = self
            .streets_within
            .entry((cell.to_u64(), steps))
            .or_insert_with(|| {
                pickup_time::street_cells(cell, steps, |near| self.streets.cross(near))
            });
        Cow::Borrowed(cells)
    }
}

impl Sim<'_> {
    fn has_timely_cab(&self, trip: usize, rules: &SurgeRules) -> bool {
        let activity = self.trip_states[trip]
            .cab
            .map(|cab| &self.cabs[cab].activity);
        let Some(Activity::Fetching(_, drive)) = activity else {
            return false;
        };
        let wait_ms = drive.arrive_ms.max(self.now) - self.trips[trip].request_ms;
        pickup_time::comes_in_time(rules, TimeDelta::milliseconds(wait_ms))
    }

    pub(super) fn compute_surge(&mut self) {
        let Some(mut state) = self.surge.take() else {
            return;
        };
        let rules = state.rules;
        let elapsed_s = f64::from(rules.interval_s);
        let nodes = self.network.graph.nodes();
        let supply = count(self.free_cabs().map(|(_, from)| {
            let node = from.starts()[0].node as usize;
            *state.cell_of_node[node].get_or_insert_with(|| surge_cell(nodes[node].point))
        }));
        let ordered = self.looks_until(self.now - pickup_time::WAITING_AFTER.num_milliseconds());
        let waiting = count(
            self.waiting
                .range(..ordered)
                .filter(|&&trip| !self.has_timely_cab(trip, rules))
                .map(|&trip| state.cell_of_trip[trip]),
        );
        let inputs = Inputs {
            waiting,
            supply,
            traffic_factor: self.scenario.factor(self.now),
        };
        state.cells = state.next_cells(inputs, elapsed_s);
        self.surge = Some(state);
        let next = self.now + i64::from(rules.interval_s) * 1_000;
        if next < self.scenario.length_ms {
            self.queue.push(Reverse((next, Event::Surge)));
        }
    }
}

fn count(cells: impl Iterator<Item = Cell>) -> Counts {
    let mut counts = Counts::new();
    for cell in cells {
        *counts.entry(cell).or_default() += 1;
    }
    counts
}
