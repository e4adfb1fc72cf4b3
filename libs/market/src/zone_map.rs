//! The zones of a city's forecast, between which idle drivers are moved.
//! Invariant: every point belongs to exactly one zone, the one with the nearest waiting point.

use std::sync::Arc;

use chrono::NaiveDate;
use hexcab_cities::{Forecast, ForecastError, Rates, Zone};
use hexcab_matching::reposition::Travel;
use hexcab_road::{HourOfWeek, RoadTimes};
use hexcab_types::Point;
use rstar::{RTree, primitives::GeomWithData};

/// The zones of a city. See the module.
#[derive(Debug)]
pub struct ZoneMap {
    forecast: Forecast,
    points: Vec<Point>,
    /// The waiting points in metres on a plane, each with the index of its zone.
    tree: RTree<GeomWithData<[f64; 2], u32>>,
}

impl ZoneMap {
    pub fn new(forecast: Forecast) -> Self {
        let points: Vec<Point> = forecast.zones.iter().map(|zone| zone.at).collect();
        let on_plane = (0..)
            .zip(&points)
            .map(|(zone, at)| GeomWithData::new(flat(points[0], *at), zone));
        Self {
            tree: RTree::bulk_load(on_plane.collect()),
            points,
            forecast,
        }
    }

    pub fn zones(&self) -> &[Zone] {
        &self.forecast.zones
    }

    pub fn zone_of(&self, point: Point) -> u32 {
        let nearest = self.tree.nearest_neighbor(flat(self.points[0], point));
        nearest.map_or(0, |zone| zone.data)
    }

    /// The expected requests of a day.
    ///
    /// # Errors
    /// Fails when the forecast includes data of this day or later days.
    pub fn rates(&self, day: NaiveDate) -> Result<Rates, ForecastError> {
        self.forecast.rates(day)
    }

    /// Driving times between all zones at an hour. This is CPU-bound, so do not call it on an async
    /// thread.
    pub fn travel(&self, road: &dyn RoadTimes, hour: HourOfWeek) -> Travel {
        let zones = self.points.len();
        let mut seconds = vec![f32::INFINITY; zones * zones];
        for (to, point) in self.points.iter().enumerate() {
            for (from, leg) in road.legs_to(&self.points, *point, hour).iter().enumerate() {
                if let Some(leg) = leg {
                    seconds[from * zones + to] = leg.seconds as f32;
                }
            }
            seconds[to * zones + to] = 0.0;
        }
        Travel::new(zones, seconds).expect("the vector has an entry for each pair of zones")
    }
}

/// For each zone, what it costs to be free there and not in the best zone. Repositioning updates
/// the costs.
#[derive(Debug, Clone)]
pub struct ZoneCosts {
    pub zone_map: Arc<ZoneMap>,
    /// The cost per zone, seconds.
    pub cost_s: Vec<f32>,
}

impl ZoneCosts {
    /// The cost of the zone of a point, seconds.
    pub fn at(&self, point: Point) -> f64 {
        let zone = self.zone_map.zone_of(point) as usize;
        self.cost_s.get(zone).map_or(0.0, |cost| f64::from(*cost))
    }
}

/// Metres east and north of a nearby origin.
pub(crate) fn flat(origin: Point, point: Point) -> [f64; 2] {
    const METRES_A_DEGREE: f64 = 111_195.0;
    let east = (point.lon() - origin.lon()) * origin.lat().to_radians().cos();
    [
        east * METRES_A_DEGREE,
        (point.lat() - origin.lat()) * METRES_A_DEGREE,
    ]
}
