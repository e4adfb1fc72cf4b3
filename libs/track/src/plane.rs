//! Metres east and north of a point. Over some kilometres, distances in this plane are wrong by
//! less than a thousandth.

use std::ops::{Add, Mul, Sub};

use hexcab_types::{EARTH_RADIUS_M, Point};

const DEGREE_M: f64 = EARTH_RADIUS_M * std::f64::consts::PI / 180.0;

#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub struct Vector {
    east: f64,
    north: f64,
}

pub struct Plane {
    origin: Point,
    /// The length of a degree of longitude.
    east_degree_m: f64,
}

impl Plane {
    pub fn new(origin: Point) -> Self {
        Self {
            origin,
            east_degree_m: DEGREE_M * origin.lat().to_radians().cos(),
        }
    }

    pub fn project(&self, point: Point) -> Vector {
        Vector {
            east: wrap(point.lon() - self.origin.lon()) * self.east_degree_m,
            north: (point.lat() - self.origin.lat()) * DEGREE_M,
        }
    }

    /// `None` beyond a pole.
    pub fn unproject(&self, vector: Vector) -> Option<Point> {
        let lon = wrap(self.origin.lon() + vector.east / self.east_degree_m);
        Point::from_degrees(self.origin.lat() + vector.north / DEGREE_M, lon).ok()
    }
}

/// Crosses the 180th meridian by the short side.
fn wrap(lon: f64) -> f64 {
    if lon.abs() > 180.0 {
        lon - 360.0_f64.copysign(lon)
    } else {
        lon
    }
}

impl Vector {
    pub fn dot(self, other: Self) -> f64 {
        self.east * other.east + self.north * other.north
    }

    pub fn length(self) -> f64 {
        self.dot(self).sqrt()
    }
}

impl Add for Vector {
    type Output = Self;

    fn add(self, other: Self) -> Self {
        Self {
            east: self.east + other.east,
            north: self.north + other.north,
        }
    }
}

impl Sub for Vector {
    type Output = Self;

    fn sub(self, other: Self) -> Self {
        self + other * -1.0
    }
}

impl Mul<f64> for Vector {
    type Output = Self;

    fn mul(self, factor: f64) -> Self {
        Self {
            east: self.east * factor,
            north: self.north * factor,
        }
    }
}
