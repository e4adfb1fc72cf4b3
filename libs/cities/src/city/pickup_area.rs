//! The home area of a fleet. A taxi licence usually allows pickups in one town, and destinations
//! everywhere.

use std::fmt;

use hexcab_types::Point;
use serde::{
    Deserialize, Deserializer, Serialize,
    de::{self, MapAccess, Visitor, value::MapAccessDeserializer},
};

use super::{
    Area, City,
    check::{self, CheckResult, require},
    tariffs::check::known_zone,
};

/// How far a ride can lead out of the service area, metres in a straight line. A city without
/// streets has an estimate for every place on earth.
const FAR_MAX_M: f64 = REACH_MAX_KM as f64 * 1_000.0;
const REACH_MAX_KM: u32 = 1_000;

#[derive(Debug, Clone, PartialEq, Serialize)]
#[serde(untagged)]
pub enum PickupArea {
    Bounds(Area),
    /// The name of one of the city's zones.
    Zone(String),
}

impl City {
    /// Whether a point is in the service area, with its outlying areas.
    pub fn serves(&self, point: Point) -> bool {
        self.area.contains(point)
            || self
                .outlying_areas
                .iter()
                .any(|area| area.contains(point, 0.0))
    }

    /// Whether a ride can begin at a point.
    pub fn picks_up_at(&self, point: Point) -> bool {
        let is_at_home = match &self.pickup_area {
            None => true,
            Some(PickupArea::Bounds(bounds)) => bounds.contains(point),
            Some(PickupArea::Zone(name)) => self.zone_contains(name, point),
        };
        is_at_home && self.serves(point)
    }

    /// Whether a ride from `pickup` can stop or end at a point.
    pub fn drives_to(&self, pickup: Point, point: Point) -> bool {
        self.serves(point) || (self.reaches(point) && pickup.distance_m(point) <= FAR_MAX_M)
    }

    /// Whether a point is in the service area, or within `reach_km` of it.
    pub fn reaches(&self, point: Point) -> bool {
        let usual_m = if self.pickup_area.is_some() {
            FAR_MAX_M
        } else {
            0.0
        };
        let reach_m = self.reach_km.map_or(usual_m, |km| f64::from(km) * 1_000.0);
        self.serves(point) || self.area.distance_m(point) < reach_m
    }

    /// Whether a ride can begin beyond the service area, because it leads into it.
    pub fn brings_home(&self, pickup: Point, dropoff: Point) -> bool {
        self.pickup_area.is_none() && self.reaches(pickup) && self.serves(dropoff)
    }

    /// These rules with the largest `reach_km`, which applies to rides at an agreed price.
    #[must_use]
    pub fn with_full_reach(&self) -> Self {
        Self {
            reach_km: Some(REACH_MAX_KM),
            ..self.clone()
        }
    }

    pub(crate) fn zone_contains(&self, name: &str, point: Point) -> bool {
        self.zones
            .get(name)
            .is_some_and(|zone| zone.contains(point))
    }
}

pub(super) fn check(city: &City) -> CheckResult {
    check::within("reach_km", city.reach_km.unwrap_or(0), 0, REACH_MAX_KM)?;
    for (at, area) in city.outlying_areas.iter().enumerate() {
        super::queues::circle(&format!("outlying_areas[{at}]"), area)?;
    }
    match &city.pickup_area {
        None => Ok(()),
        Some(PickupArea::Zone(name)) => {
            known_zone("pickup_area", name, city)?;
            let zone = city.zones.get(name);
            in_service_area(zone.is_some_and(|zone| zone.is_near(&city.area)))
        }
        Some(PickupArea::Bounds(bounds)) => {
            check::area("pickup_area", bounds)?;
            let area = &city.area;
            let overlaps = bounds.south < area.north
                && area.south < bounds.north
                && bounds.west < area.east
                && area.west < bounds.east;
            in_service_area(overlaps)
        }
    }
}

fn in_service_area(overlaps: bool) -> CheckResult {
    let rule = "must be in the service area, or no ride can begin";
    require("pickup_area", overlaps, rule, &"outside of it")
}

// Not derived, because the error of an untagged enum does not name the wrong field.
impl<'de> Deserialize<'de> for PickupArea {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(NameOrBounds)
    }
}

struct NameOrBounds;

impl<'de> Visitor<'de> for NameOrBounds {
    type Value = PickupArea;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("the name of a zone, or a table with south, west, north and east")
    }

    fn visit_str<E: de::Error>(self, name: &str) -> Result<PickupArea, E> {
        Ok(PickupArea::Zone(name.to_owned()))
    }

    fn visit_map<A: MapAccess<'de>>(self, map: A) -> Result<PickupArea, A::Error> {
        Area::deserialize(MapAccessDeserializer::new(map)).map(PickupArea::Bounds)
    }
}
