//! Computes the requests expected on a day from the pickups of earlier days. The pickups are
//! counted in zones on the street graph. `hexcab_cities::forecast` stores the counts and computes
//! the expected requests, and dispatch uses the same code.
//!
//! Zones are H3 cells. They are smaller where there are many rides. The place of a zone is a
//! junction near the middle of its pickups. A forecast never uses rides of its own day or of a
//! later one.

use std::{collections::HashMap, sync::Arc};

use chrono::NaiveDate;
use hexcab_cities::{
    City,
    forecast::{self, Rates, Zone, day_time},
    replay::Ride,
};
use hexcab_market::zone_map::ZoneMap;
use hexcab_matching::reposition::Travel;
use hexcab_types::Cell;

use hexcab_cities::ForecastError;

use crate::{
    recording::Recording,
    scenario::{PlanePoint, RoadNetwork, plane_distance_m},
};

/// The H3 resolution of zones with many rides.
pub(crate) const FINE: u8 = 9;
/// The H3 resolution of all other zones.
pub(crate) const COARSE: u8 = 8;
/// A small cell becomes a zone of its own if it has this number of rides per day.
pub(crate) const OWN_ZONE_RIDES: f64 = 6.0;

/// The zones, the driving times between them, and the requests expected in each.
pub struct Forecast {
    /// The driving times between zones.
    pub travel: Travel,
    /// The junction of each zone.
    pub nodes: Vec<u32>,
    pub zone_of_node: Vec<u32>,
    pub(crate) zone_map: Arc<ZoneMap>,
    /// The expected requests per second.
    rates: Rates,
    /// The time between the beginning of the day and the beginning of the simulation.
    after_ms: i64,
}

impl Forecast {
    /// Computes the forecast from the days in `from`, which must all be before the day `judged`.
    ///
    /// # Errors
    /// Fails if a day is not before `judged`, or if the days have no rides.
    pub fn new(
        network: &RoadNetwork,
        city: &City,
        recording: &Recording,
        judged: NaiveDate,
        from: &[NaiveDate],
    ) -> Result<Self, ForecastError> {
        if let Some(&ahead) = from.iter().find(|&&day| day >= judged) {
            return Err(ForecastError::LooksAhead {
                judged,
                from: ahead,
            });
        }
        let (counted, zones) = match counted(network, city, recording, from) {
            Err(ForecastError::NoRides) => return Err(ForecastError::NothingBefore(judged)),
            counted => counted?,
        };
        Self::in_zones(network, zones, counted, judged)
    }

    /// The forecast for a day from the counts that dispatch reads.
    ///
    /// # Errors
    /// Fails if that day or a later one was counted.
    pub(crate) fn from_counts(
        network: &RoadNetwork,
        counted: &forecast::Forecast,
        judged: NaiveDate,
    ) -> Result<Self, ForecastError> {
        let node = |zone: &Zone| nearest_node(network, network.plane_point(zone.at));
        let zones = Zones {
            of_cell: HashMap::new(),
            cells: counted.zones.iter().map(|zone| zone.cell).collect(),
            nodes: counted.zones.iter().map(node).collect(),
        };
        Self::in_zones(network, zones, counted.clone(), judged)
    }

    fn in_zones(
        network: &RoadNetwork,
        zones: Zones,
        counted: forecast::Forecast,
        judged: NaiveDate,
    ) -> Result<Self, ForecastError> {
        Ok(Self {
            travel: zones.travel(network),
            zone_of_node: zones.zone_of_node(network),
            nodes: zones.nodes,
            rates: counted.rates(judged)?,
            zone_map: Arc::new(ZoneMap::new(counted)),
            after_ms: 0,
        })
    }

    /// Multiplies the expected requests by a factor.
    #[must_use]
    pub fn times(self, demand: f64) -> Self {
        Self {
            rates: self.rates.times(demand),
            ..self
        }
    }

    /// Sets the time between the beginning of the day and the beginning of the simulation.
    #[must_use]
    pub fn later(self, after_ms: i64) -> Self {
        Self { after_ms, ..self }
    }

    /// The driving times between zones under this traffic factor.
    pub(crate) fn travel_with(&self, factor: f64) -> Travel {
        let zones = self.nodes.len() as u32;
        let seconds = (0..zones * zones)
            .map(|pair| self.travel.seconds(pair / zones, pair % zones) * factor as f32)
            .collect();
        Travel::new(self.nodes.len(), seconds)
            .expect("the vector has an entry for each pair of zones")
    }

    /// The requests per second expected in each zone at this time of the simulation.
    pub fn rates(&self, now_ms: i64) -> &[f32] {
        self.rates.at(now_ms + self.after_ms)
    }
}

/// Counts the pickups of these days for a city's `forecast.json`.
///
/// # Errors
/// Fails if the days have no rides.
pub fn count(
    network: &RoadNetwork,
    city: &City,
    recording: &Recording,
    from: &[NaiveDate],
) -> Result<forecast::Forecast, ForecastError> {
    Ok(counted(network, city, recording, from)?.0)
}

fn counted(
    network: &RoadNetwork,
    city: &City,
    recording: &Recording,
    from: &[NaiveDate],
) -> Result<(forecast::Forecast, Zones), ForecastError> {
    let rides: Vec<(NaiveDate, i64, &Ride)> = from
        .iter()
        .filter_map(|&day| Some((day, day_time(city, day)?)))
        .flat_map(|(day, time)| {
            recording
                .rides_within(&time)
                .iter()
                .filter(|ride| ride.in_graph)
                .map(move |ride| (day, (ride.pickup_at - time.start).num_milliseconds(), ride))
        })
        .collect();
    if rides.is_empty() {
        return Err(ForecastError::NoRides);
    }
    let zones = Zones::new(
        network,
        rides.iter().map(|(_, _, ride)| *ride),
        from.len() as f64,
    );
    let places = zones
        .cells
        .iter()
        .zip(&zones.nodes)
        .map(|(&cell, &node)| Zone {
            cell,
            at: network.graph.nodes()[node as usize].point,
        });
    let mut counted = forecast::Forecast::new(
        city.id.clone(),
        city.source.clone(),
        from.to_vec(),
        places.collect(),
    );
    for (day, at_ms, ride) in &rides {
        counted.count(*day, *at_ms, zones.zone_of(ride));
    }
    Ok((counted, zones))
}

struct Zones {
    of_cell: HashMap<Cell, usize>,
    cells: Vec<Cell>,
    nodes: Vec<u32>,
}

impl Zones {
    fn new<'a>(
        network: &RoadNetwork,
        rides: impl Iterator<Item = &'a Ride> + Clone,
        days: f64,
    ) -> Self {
        let mut fine: HashMap<Cell, usize> = HashMap::new();
        for ride in rides.clone() {
            if let Ok(cell) = ride.pickup.cell(FINE) {
                *fine.entry(cell).or_default() += 1;
            }
        }
        let own = |cell: &Cell| {
            fine.get(cell)
                .is_some_and(|&count| count as f64 >= OWN_ZONE_RIDES * days)
        };
        let mut sums: HashMap<Cell, (f64, f64, f64)> = HashMap::new();
        for ride in rides {
            let Ok(cell) = ride.pickup.cell(FINE) else {
                continue;
            };
            let Some(zone) = (if own(&cell) {
                Some(cell)
            } else {
                cell.parent(COARSE)
            }) else {
                continue;
            };
            let plane_point = network.plane_point(ride.pickup);
            let sum = sums.entry(zone).or_default();
            *sum = (
                sum.0 + f64::from(plane_point[0]),
                sum.1 + f64::from(plane_point[1]),
                sum.2 + 1.0,
            );
        }
        let mut cells: Vec<_> = sums.into_iter().filter(|(_, sum)| sum.2 >= days).collect();
        cells.sort_by_key(|(cell, _)| *cell);
        let nodes = cells
            .iter()
            .map(|(_, (east, north, count))| {
                nearest_node(network, [(east / count) as f32, (north / count) as f32])
            })
            .collect();
        let mut of_cell: HashMap<Cell, usize> = HashMap::new();
        for (zone, (cell, _)) in cells.iter().enumerate() {
            of_cell.insert(*cell, zone);
        }
        let cells = cells.into_iter().map(|(cell, _)| cell).collect();
        let mut zones = Self {
            of_cell,
            cells,
            nodes,
        };
        // Small cells that are not zones belong to the larger cell around them if it is a zone, and
        // otherwise to the nearest zone.
        for cell in fine.keys() {
            let zone = zones
                .of_cell
                .get(cell)
                .copied()
                .or_else(|| zones.of_cell.get(&cell.parent(COARSE)?).copied())
                .unwrap_or_else(|| zones.nearest(network, network.plane_point(cell.center())));
            zones.of_cell.insert(*cell, zone);
        }
        zones
    }

    fn zone_of(&self, ride: &Ride) -> usize {
        ride.pickup
            .cell(FINE)
            .ok()
            .and_then(|cell| self.of_cell.get(&cell).copied())
            .unwrap_or(0)
    }

    fn nearest(&self, network: &RoadNetwork, plane_point: PlanePoint) -> usize {
        let apart = |&node: &u32| plane_distance_m(network.nodes[node as usize], plane_point);
        self.nodes
            .iter()
            .map(apart)
            .enumerate()
            .min_by(|a, b| a.1.total_cmp(&b.1))
            .map_or(0, |(zone, _)| zone)
    }

    fn zone_of_node(&self, network: &RoadNetwork) -> Vec<u32> {
        network
            .nodes
            .iter()
            .map(|&plane_point| self.nearest(network, plane_point) as u32)
            .collect()
    }

    fn travel(&self, network: &RoadNetwork) -> Travel {
        let mut one_to_many = network.one_to_many();
        let mut seconds = Vec::with_capacity(self.nodes.len() * self.nodes.len());
        for &from in &self.nodes {
            one_to_many.set_origin([(from, 0)]);
            for &to in &self.nodes {
                let ms = one_to_many.ms(to);
                seconds.push(if ms == hexcab_road::labels::NO_ROUTE {
                    f32::INFINITY
                } else {
                    ms as f32 / 1_000.0
                });
            }
        }
        Travel::new(self.nodes.len(), seconds).expect("a row for each zone")
    }
}

fn nearest_node(network: &RoadNetwork, plane_point: PlanePoint) -> u32 {
    let kerbs = network.graph.nodes().iter().zip(&network.nodes).enumerate();
    kerbs
        .filter(|(_, (node, _))| node.kerb)
        .min_by(|a, b| {
            plane_distance_m(*a.1.1, plane_point).total_cmp(&plane_distance_m(*b.1.1, plane_point))
        })
        .map_or(0, |(node, _)| node as u32)
}
