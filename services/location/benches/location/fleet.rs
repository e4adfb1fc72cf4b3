//! The drivers of the benchmark. All servers get the same drivers and the same random walks, with
//! 40 m between two pings. Each driver stays near the starting point, so that the distribution does
//! not change over time.
//!
//! The city has 14 km × 14 km. Two of five drivers are spread evenly; the others are around thirty
//! places, more than half of them around the busiest five. With a million drivers the fullest r9
//! cell has about three thousand.

use hexcab_types::{DriverId, Point};
use rand::{Rng as _, RngExt as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;
use uuid::Uuid;

const CENTER: (f64, f64) = (37.76, -122.44);
/// Half of the city's side in degrees of latitude.
const HALF_SIDE: f64 = 0.063;
const PLACES: usize = 30;
/// Distance between two pings in metres.
const STEP_M: f64 = 40.0;
/// How far a driver may move from the starting point to the north, south, east or west, in metres.
const ROAM_M: f64 = 500.0;
const UNITS_PER_M: f64 = 1e7 / 111_195.0;

pub struct Fleet {
    pub drivers: Vec<Driver>,
    next: usize,
    /// The time of the pings in the current round, in which every driver sends one.
    turn_ms: i64,
    city: City,
    /// The change of latitude and longitude in a step, for each of 256 headings.
    steps: Vec<(i32, i32)>,
    /// [`ROAM_M`] in units of latitude and longitude.
    roam: (i32, i32),
    chance: ChaCha8Rng,
}

#[derive(Clone, Copy)]
pub struct Driver {
    pub id: DriverId,
    pub point: Point,
    heading: u8,
    turns: u32,
    home: Point,
}

impl Driver {
    /// The heading that leads back, when the driver is too far from the starting point.
    fn way_back(&self, lat: i32, lon: i32) -> Option<u8> {
        let north = self.point.lat_e7() - self.home.lat_e7();
        let east = self.point.lon_e7() - self.home.lon_e7();
        if north.abs() > lat {
            Some(if north > 0 { 128 } else { 0 })
        } else if east.abs() > lon {
            Some(if east > 0 { 192 } else { 64 })
        } else {
            None
        }
    }

    pub fn heading_deg(&self) -> u32 {
        u32::from(self.heading) * 360 / 256
    }
}

struct City {
    /// Latitude, longitude, spread in metres, and the cumulative share of people.
    places: Vec<(f64, f64, f64, f64)>,
}

impl City {
    fn new(chance: &mut ChaCha8Rng) -> Self {
        let total: f64 = (1..=PLACES).map(|rank| 1.0 / rank as f64).sum();
        let mut share = 0.0;
        let places = (1..=PLACES).map(|rank| {
            share += 1.0 / rank as f64 / total;
            let off = |chance: &mut ChaCha8Rng| chance.random_range(-0.8..0.8) * HALF_SIDE;
            (
                CENTER.0 + off(chance),
                CENTER.1 + off(chance) / CENTER.0.to_radians().cos(),
                chance.random_range(500.0..1_500.0),
                share,
            )
        });
        Self {
            places: places.collect(),
        }
    }

    fn point(&self, chance: &mut ChaCha8Rng) -> Point {
        let cos = CENTER.0.to_radians().cos();
        let (lat, lon) = if chance.random_bool(0.4) {
            (
                CENTER.0 + chance.random_range(-HALF_SIDE..HALF_SIDE),
                CENTER.1 + chance.random_range(-HALF_SIDE..HALF_SIDE) / cos,
            )
        } else {
            let at = chance.random_range(0.0..1.0);
            let place = self.places.iter().find(|place| at <= place.3);
            let (lat, lon, spread_m, _) = *place.unwrap_or(&self.places[0]);
            let (north, east) = normal(chance);
            (
                lat + north * spread_m * UNITS_PER_M / 1e7,
                lon + east * spread_m * UNITS_PER_M / 1e7 / cos,
            )
        };
        Point::from_degrees(lat, lon).expect("the city lies far from the poles")
    }
}

impl Fleet {
    /// A fleet of this size. Equal sizes give equal fleets and walks.
    pub fn new(size: usize) -> Self {
        Self::from_number(0, size)
    }

    /// A fleet with other drivers.
    pub fn other(size: usize) -> Self {
        Self::from_number(1 << 32, size)
    }

    /// A fleet whose drivers have numbers from `first` on.
    pub fn from_number(first: u64, size: usize) -> Self {
        let mut chance = ChaCha8Rng::seed_from_u64(7);
        let city = City::new(&mut chance);
        let drivers = (first..first + size as u64)
            .map(|number| {
                // Version 7 UUIDs, as the identity service creates them.
                let high =
                    ((0x0190_0000_0000 + number) << 16) | 0x7000 | (chance.next_u64() & 0xFFF);
                let low = (chance.next_u64() >> 2) | (1 << 63);
                let home = city.point(&mut chance);
                Driver {
                    id: DriverId::from(Uuid::from_u64_pair(high, low)),
                    point: home,
                    home,
                    heading: chance.next_u32() as u8,
                    turns: chance.next_u32() | 1,
                }
            })
            .collect();
        let steps = (0..256).map(|heading| {
            let (sin, cos) = (f64::from(heading) / 256.0 * std::f64::consts::TAU).sin_cos();
            let units = STEP_M * UNITS_PER_M;
            let east = sin * units / CENTER.0.to_radians().cos();
            ((cos * units) as i32, east as i32)
        });
        Self {
            drivers,
            next: 0,
            turn_ms: 0,
            city,
            steps: steps.collect(),
            roam: {
                let units = ROAM_M * UNITS_PER_M;
                let cos = CENTER.0.to_radians().cos();
                (units as i32, (units / cos) as i32)
            },
            chance,
        }
    }

    /// Moves the next driver by one step and returns them.
    pub fn ping(&mut self) -> Driver {
        let at = self.next;
        self.next = (at + 1) % self.drivers.len();
        let driver = &mut self.drivers[at];
        // Xorshift, because the random numbers must cost less than the work that is measured.
        driver.turns ^= driver.turns << 13;
        driver.turns ^= driver.turns >> 17;
        driver.turns ^= driver.turns << 5;
        let turn = (driver.turns % 41) as u8;
        let (roam_lat, roam_lon) = self.roam;
        let straight = driver
            .way_back(roam_lat, roam_lon)
            .unwrap_or(driver.heading);
        driver.heading = straight.wrapping_add(turn).wrapping_sub(20);
        let (north, east) = self.steps[usize::from(driver.heading)];
        let lat = driver.point.lat_e7() + north;
        let lon = driver.point.lon_e7() + east;
        driver.point = Point::from_e7(lat, lon).expect("the city lies far from the poles");
        *driver
    }

    /// The next driver's ping and its time: now, or one millisecond after the driver's last ping. A
    /// small fleet may send two rounds in a millisecond, and a ping with the same time as the last
    /// one would be ignored.
    pub fn ping_at(&mut self, now_ms: i64) -> (Driver, i64) {
        if self.next == 0 {
            self.turn_ms = now_ms.max(self.turn_ms + 1);
        }
        (self.ping(), self.turn_ms)
    }

    /// A random place of a rider, with the same distribution as the drivers.
    pub fn rider(&mut self) -> Point {
        self.city.point(&mut self.chance)
    }
}

/// Two random numbers with a standard normal distribution.
fn normal(chance: &mut ChaCha8Rng) -> (f64, f64) {
    let radius = (-2.0 * (1.0 - chance.random_range(0.0..1.0_f64)).ln()).sqrt();
    let (sin, cos) = chance.random_range(0.0..std::f64::consts::TAU).sin_cos();
    (radius * cos, radius * sin)
}
