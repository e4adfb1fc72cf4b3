//! Finds valid settings with which a city loses rides.

use hexcab_types::{BasisPoints, Point};

use super::{City, DispatchPolicy};

/// The largest radius that location searches.
const RADIUS_MAX_M: f64 = 200_000.0;
/// A shorter search ends before many a ride does.
const SEARCH_MIN_S: u32 = 1_200;

impl City {
    /// One sentence for each such setting, with its remedy.
    pub fn advice(&self) -> Vec<String> {
        let dispatch = &self.dispatch;
        let mut advice = Vec::new();
        let needed_m = (self.longest_pickup_m().min(RADIUS_MAX_M) / 1_000.0).ceil() * 1_000.0;
        if f64::from(dispatch.radius_m) < needed_m {
            advice.push(format!(
                "dispatch.radius_m = {} does not reach every pickup that is sold, so orders can expire while cars are free; set it to {needed_m}",
                dispatch.radius_m
            ));
        }
        if dispatch.request_ttl_s < SEARCH_MIN_S {
            advice.push(format!(
                "dispatch.request_ttl_s = {} can end a search before the next car is free; in a small fleet, set it to 1800",
                dispatch.request_ttl_s
            ));
        }
        if let Some(seconds) = dispatch.patience_s {
            advice.push(format!(
                "dispatch.patience_s = {seconds} sends no car that would arrive later, even to a rider who waits; remove it"
            ));
        }
        if self.has_surge() {
            advice.push(format!(
                "surge.cap = {} earns more per ride, but deters riders; `hexcab evaluate surge` shows how many, and 10000 turns it off",
                self.surge.cap.0
            ));
        }
        advice
    }

    /// Whether any fare can rise with demand. A taximeter's cannot.
    pub fn has_surge(&self) -> bool {
        self.surge.cap > BasisPoints::ONE && self.products.iter().any(|it| it.meter.is_none())
    }

    pub fn has_swaps(&self) -> bool {
        self.dispatch.policy == DispatchPolicy::Swaps && self.dispatch.exchange.on
    }

    /// The farthest that a pickup can be from a car in the area.
    fn longest_pickup_m(&self) -> f64 {
        let area = self.area;
        let corners: Vec<Point> = [area.south, area.north]
            .into_iter()
            .flat_map(|lat| [area.west, area.east].map(|lon| Point::from_degrees(lat, lon)))
            .flatten()
            .collect();
        let reach_km = self.reach_km.filter(|_| self.pickup_area.is_none());
        let reach_m = f64::from(reach_km.unwrap_or(0)) * 1_000.0;
        self.outlying_areas
            .iter()
            .filter_map(|circle| Some((circle.centre()?, f64::from(circle.radius_m))))
            .chain(corners.iter().map(|corner| (*corner, reach_m)))
            .flat_map(|(point, beyond_m)| {
                corners
                    .iter()
                    .map(move |car| car.distance_m(point) + beyond_m)
            })
            .fold(0.0, f64::max)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_search_must_reach_as_far_as_rides_are_sold() {
        let mut city = City::built_in("sf").unwrap();
        city.surge.cap = BasisPoints::ONE;
        city.dispatch.request_ttl_s = 1_800;
        assert_eq!(city.advice(), [""; 0]);
        city.reach_km = Some(50);
        assert!(
            city.advice()[0].ends_with("set it to 72000"),
            "{:?}",
            city.advice()
        );
    }
}
