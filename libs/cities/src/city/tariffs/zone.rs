//! The named areas of a city between which tariffs differ, such as an airport.

use hexcab_types::Point;
use serde::{Deserialize, Serialize};

use crate::Area;

/// An area: a circle, or a polygon.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct TariffZone {
    /// The latitude of a circle's centre, degrees.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lat: Option<f64>,
    /// The longitude of its centre, degrees.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lon: Option<f64>,
    /// Its radius, in metres.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub radius_m: Option<u32>,
    /// The corners of a polygon along its border, latitude first: `[[37.78, -122.42], …]`. At most
    /// 20,000.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub corners: Vec<[f64; 2]>,
    /// How long drivers wait without a charge for riders who are picked up here, seconds. Without
    /// it, the rule of the product applies.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub waiting_free_s: Option<u32>,
}

impl TariffZone {
    pub fn contains(&self, point: Point) -> bool {
        match self.circle() {
            Some((center, radius_m)) => center.distance_m(point) <= radius_m,
            None => self.polygon_contains(point),
        }
    }

    /// The centre and the radius in metres, if the area is a circle.
    fn circle(&self) -> Option<(Point, f64)> {
        let center = Point::from_degrees(self.lat?, self.lon?).ok()?;
        Some((center, self.radius_m?.into()))
    }

    /// A point in the area: the centre, if it is inside.
    pub fn some_point(&self) -> Option<Point> {
        let count = self.corners.len() as f64;
        let mean = |of: fn(&[f64; 2]) -> f64| self.corners.iter().map(of).sum::<f64>() / count;
        let middle =
            || Point::from_degrees(mean(|corner| corner[0]), mean(|corner| corner[1])).ok();
        let center = self.circle().map(|(center, _)| center).or_else(middle);
        center.filter(|center| self.contains(*center))
    }

    /// Counts how many sides of the polygon are east of the point. The number is odd inside of it.
    fn polygon_contains(&self, point: Point) -> bool {
        let lat = point.lat();
        let lon = point.lon();
        let ends = self.corners.iter().skip(1).chain(self.corners.first());
        let sides = self.corners.iter().zip(ends);
        let is_east = |([lat_1, lon_1], [lat_2, lon_2]): &(&[f64; 2], &[f64; 2])| {
            (*lat_1 > lat) != (*lat_2 > lat)
                && lon < lon_1 + (lat - lat_1) / (lat_2 - lat_1) * (lon_2 - lon_1)
        };
        sides.filter(is_east).count() % 2 == 1
    }

    /// Whether a part of the zone can be in the service area.
    pub(in crate::city) fn is_near(&self, area: &Area) -> bool {
        if let Some((center, radius_m)) = self.circle() {
            let lat = center.lat().clamp(area.south, area.north);
            let lon = center.lon().clamp(area.west, area.east);
            let nearest = Point::from_degrees(lat, lon);
            return nearest.is_ok_and(|nearest| center.distance_m(nearest) <= radius_m);
        }
        let any = |is_beyond: fn(&[f64; 2], &Area) -> bool| {
            self.corners.iter().any(|corner| is_beyond(corner, area))
        };
        any(|[lat, _], area| *lat >= area.south)
            && any(|[lat, _], area| *lat <= area.north)
            && any(|[_, lon], area| *lon >= area.west)
            && any(|[_, lon], area| *lon <= area.east)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(lat: f64, lon: f64) -> Point {
        Point::from_degrees(lat, lon).unwrap()
    }

    #[test]
    fn a_circle_contains_what_is_within_its_radius() {
        let circle = TariffZone {
            lat: Some(37.0),
            lon: Some(-122.0),
            radius_m: Some(1_000),
            corners: Vec::new(),
            waiting_free_s: None,
        };
        // A hundredth of a degree of latitude is 1,112 m.
        assert!(circle.contains(at(37.0089, -122.0)) && !circle.contains(at(37.0091, -122.0)));
    }

    #[test]
    fn a_polygon_contains_what_is_inside_of_its_border() {
        // An L whose upper right quarter is missing.
        let corners = [
            [0.0, 0.0],
            [0.0, 2.0],
            [1.0, 2.0],
            [1.0, 1.0],
            [2.0, 1.0],
            [2.0, 0.0],
        ];
        let zone = TariffZone {
            lat: None,
            lon: None,
            radius_m: None,
            corners: corners.to_vec(),
            waiting_free_s: None,
        };
        for (lat, lon, is_inside) in [
            (0.5, 0.5, true),
            (0.5, 1.5, true),
            (1.5, 0.5, true),
            (1.5, 1.5, false),
            (-0.1, 0.5, false),
            (0.5, 2.1, false),
            (0.5, -0.1, false),
        ] {
            assert_eq!(zone.contains(at(lat, lon)), is_inside, "{lat} {lon}");
        }
    }
}
