//! Creates the map of a small town: a grid of streets with names.

use std::path::Path;

use hexcab_cities::Tz;
use hexcab_import::{
    Extract, ImportRequest,
    recording::Reading,
    streets::{self, Network, Times},
};
use hexcab_road::RoadGraph;
use hexcab_types::{CityId, Currency, Point};

use crate::pbf::{DEFAULT_STYLE, Map, pairs};

pub const LAT: i32 = 525_000_000;
pub const LON: i32 = 134_000_000;
/// About 222 m to the north, in 1e-7 degrees.
pub const NORTH: i32 = 20_000;
/// About 203 m to the east at this latitude, in 1e-7 degrees.
pub const EAST: i32 = 30_000;

/// The location `x` steps to the east and `y` steps to the north of corner 0.
pub fn at(x: f64, y: f64) -> Point {
    let lat = LAT + (y * f64::from(NORTH)).round() as i32;
    let lon = LON + (x * f64::from(EAST)).round() as i32;
    Point::from_e7(lat, lon).unwrap()
}

/// A map without streets.
pub fn empty() -> Map {
    Map::default()
}

impl Map {
    pub fn node(mut self, id: i64, x: f64, y: f64, tags: &str) -> Self {
        let place = at(x, y);
        self.nodes
            .push((id, place.lat_e7(), place.lon_e7(), pairs(tags)));
        self
    }

    pub fn way(mut self, refs: &[i64], tags: &str) -> Self {
        let id = self.ways.len() as i64 + 1;
        self.ways.push((id, refs.to_vec(), pairs(tags)));
        self
    }

    /// `members` are like `from=w1 via=n11 to=w5`. Ways are numbered from 1.
    pub fn relation(mut self, members: &str, tags: &str) -> Self {
        self.relations.push((pairs(members), pairs(tags)));
        self
    }

    /// The streets that the import reads from a PBF file of this map.
    pub fn network(&self) -> Network {
        self.network_with(&SPEED_LIMIT_ONLY)
    }

    pub fn network_with(&self, times: &Times) -> Network {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("town.osm.pbf");
        self.write(&path, DEFAULT_STYLE);
        streets::read(
            &Extract::open(&path).unwrap(),
            None,
            None,
            times,
            &mut |_| {},
        )
        .unwrap()
    }

    pub fn graph(&self) -> RoadGraph {
        graph(&self.network())
    }
}

/// Driving times at the speed limit, without waits at junctions.
pub const SPEED_LIMIT_ONLY: Times = Times {
    driven_of_limit: 1.0,
    junction_s: 0.0,
    within_junction_m: 0.0,
};

pub fn graph(network: &Network) -> RoadGraph {
    let dir = tempfile::tempdir().unwrap();
    streets::write(network, dir.path()).unwrap();
    RoadGraph::read(dir.path()).unwrap()
}

/// A grid of three by three corners. All streets are two-way with a limit of 36 km/h, which is 10
/// m/s.
pub fn grid() -> Map {
    let mut map = empty();
    for y in 0..3_i64 {
        for x in 0..3_i64 {
            map = map.node(y * 10 + x, x as f64, y as f64, "");
        }
    }
    for y in 0..3 {
        let name = ["First", "Second", "Third"][y as usize];
        let tags = format!("highway=residential maxspeed=36 name={name}");
        map = map.way(&[y * 10, y * 10 + 1, y * 10 + 2], &tags);
    }
    for x in 0..3 {
        map = map.way(&[x, 10 + x, 20 + x], "highway=residential maxspeed=36");
    }
    map
}

pub fn request(dir: &Path, zone: Tz) -> ImportRequest {
    ImportRequest {
        osm: dir.join("town.osm.pbf"),
        trips: None,
        shifts: None,
        reading: Reading::default(),
        area: None,
        region_km: 0,
        id: CityId::new("town").unwrap(),
        name: "Town".to_owned(),
        time_zone: zone,
        currency: Currency::Eur,
        times: SPEED_LIMIT_ONLY,
        out: dir.join("out"),
    }
}
