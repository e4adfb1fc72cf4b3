//! Extends a street graph to places beyond the map: outlying areas, and all that is out of town.
//!
//! A drive follows the streets to the edge of the map. The rest is a straight line with an
//! estimated time and distance.

use std::panic::{RefUnwindSafe, UnwindSafe};

use hexcab_types::Point;

use crate::{
    RoadGraph,
    graph::{ACCESS_SPEED_M_S, MEETING_RADIUS_M, OpenStreets},
    guidance::Directions,
    hours::HourOfWeek,
    route::{Leg, Origin, RoadTimes, Route, RouteLine},
};

/// The distance driven beyond the map, per metre of the straight line.
const DETOUR_FACTOR: f64 = 1.2;
/// The speed on main roads out of town, before the traffic factor.
const SPEED_M_S: f64 = 25.0;
/// The edge of a map cuts main roads, so its nearest street can mean a long detour. The straight
/// line may therefore reach into the map, by this share of its length and at most this far.
const OVERLAP_SHARE: f64 = 0.4;
const OVERLAP_MAX_M: f64 = 3_000.0;
/// Far from all streets, the nearest one can be in the wrong direction. So the streets at these
/// shares of the direct line are tried, too.
const DIRECT_SHARES: [f64; 3] = [0.5, 0.75, 1.0];

/// Driving times on open streets, and estimates from there to outlying areas.
pub struct OutlyingRoads {
    streets: OpenStreets,
    areas: Vec<OutlyingArea>,
    is_in_town: Box<dyn Fn(Point) -> bool + Send + Sync + UnwindSafe + RefUnwindSafe>,
}

struct OutlyingArea {
    centre: Point,
    radius_m: f64,
    /// A car between the map and the area is within this distance of the centre.
    approach_m: f64,
}

impl OutlyingRoads {
    /// Each area is a centre with a radius in metres.
    pub fn new(streets: OpenStreets, areas: &[(Point, f64)]) -> Self {
        let areas = areas
            .iter()
            // The graph serves an area that it covers, with meeting points instead of estimates.
            .filter(|(centre, _)| streets.graph.stop_for(*centre).is_none())
            .map(|&(centre, radius_m)| OutlyingArea {
                centre,
                radius_m,
                approach_m: centre.distance_m(streets.kerb(centre)) + radius_m + OVERLAP_MAX_M,
            })
            .collect();
        Self {
            streets,
            areas,
            is_in_town: Box::new(|_| true),
        }
    }

    /// Out of town, the map has main roads at most. So a place there that is far from a street gets
    /// an estimate, and no meeting point.
    #[must_use]
    pub fn around(
        self,
        is_in_town: impl Fn(Point) -> bool + Send + Sync + UnwindSafe + RefUnwindSafe + 'static,
    ) -> Self {
        Self {
            is_in_town: Box::new(is_in_town),
            ..self
        }
    }

    fn is_beyond_map(&self, point: Point) -> bool {
        (!(self.is_in_town)(point) || self.is_on_approach(point))
            && self.streets.graph.snap(point).is_none()
    }

    fn is_on_approach(&self, point: Point) -> bool {
        self.areas
            .iter()
            .any(|area| area.centre.distance_m(point) <= area.approach_m)
    }

    fn is_outlying(&self, point: Point) -> bool {
        self.areas
            .iter()
            .any(|area| area.centre.distance_m(point) <= area.radius_m)
    }

    /// Whether a car has to leave the map, because the point has no meeting point on it.
    fn is_remote(&self, point: Point) -> bool {
        self.is_beyond_map(point) && self.meeting_point(point).is_none()
    }

    fn leaves_map(&self, from: Point, to: Point) -> bool {
        self.is_beyond_map(from) || self.is_beyond_map(to)
    }

    /// Where a drive between this point and another one can join or leave the streets.
    fn connections(&self, point: Point, other_end: Point) -> Vec<Point> {
        if !self.is_beyond_map(point) {
            return vec![point];
        }
        let nearest = self.streets.kerb(point);
        let overlap_m = (point.distance_m(nearest) * OVERLAP_SHARE).min(OVERLAP_MAX_M);
        let overlap = (overlap_m / nearest.distance_m(other_end)).min(1.0);
        let is_far = !self.is_on_approach(point) && point.distance_m(nearest) > MEETING_RADIUS_M;
        let direct = DIRECT_SHARES
            .into_iter()
            .filter(|_| is_far)
            .map(|share| point.toward(other_end, share));
        [0.0, 0.5, 1.0]
            .into_iter()
            .map(|share| nearest.toward(other_end, overlap * share))
            .chain(direct)
            .filter_map(|near| self.streets.graph.boarding_point(near, MEETING_RADIUS_M))
            .collect()
    }

    /// The drive between a place beyond the map and another point. Main roads lead to an outlying
    /// area. Elsewhere, the last part is as slow as the way out of a yard.
    fn estimate(&self, place: Point, other: Point, hour: HourOfWeek) -> Leg {
        let direct_m = place.distance_m(other);
        let slow_m = if self.is_on_approach(place) {
            0.0
        } else {
            direct_m.min(MEETING_RADIUS_M)
        };
        let seconds = slow_m / ACCESS_SPEED_M_S + (direct_m - slow_m) * DETOUR_FACTOR / SPEED_M_S;
        Leg {
            seconds: seconds * self.streets.graph.factors().at(hour),
            metres: direct_m * DETOUR_FACTOR,
        }
    }

    /// A straight line would beat every real road, so it counts twice in the choice of a route.
    fn doubt_s(&self, place: Point, street: Point, hour: HourOfWeek) -> f64 {
        if self.is_on_approach(place) {
            0.0
        } else {
            self.estimate(place, street, hour).seconds
        }
    }

    fn route_beyond_map(&self, from: Origin, to: Point, hour: HourOfWeek) -> Option<Route> {
        let exits = self.connections(to, from.at);
        self.connections(from.at, to)
            .into_iter()
            .flat_map(|entry| {
                exits.iter().filter_map(move |&exit| {
                    let route = self.route_via(from, entry, exit, to, hour)?;
                    let doubt_s = self.doubt_s(from.at, entry, hour) + self.doubt_s(to, exit, hour);
                    Some((route.leg().seconds + doubt_s, route))
                })
            })
            .min_by(|a, b| a.0.total_cmp(&b.0))
            .map(|(_, route)| route)
    }

    fn route_via(
        &self,
        from: Origin,
        entry: Point,
        exit: Point,
        to: Point,
        hour: HourOfWeek,
    ) -> Option<Route> {
        let inbound = self.estimate(from.at, entry, hour);
        let outbound = self.estimate(to, exit, hour);
        let direct = self.estimate(from.at, to, hour);
        if entry != from.at && exit != to && direct.metres <= inbound.metres + outbound.metres {
            return Some(Route::straight(from.at, to, direct));
        }
        let start = if entry == from.at {
            from
        } else {
            Origin::standing(entry)
        };
        let mut line = RouteLine::new(from.at);
        line.push(entry, inbound.seconds, inbound.metres);
        for [before, next] in self
            .streets
            .route_from(start, exit, hour)?
            .points()
            .array_windows()
        {
            line.push(
                next.point,
                next.seconds - before.seconds,
                next.metres - before.metres,
            );
        }
        line.push(to, outbound.seconds, outbound.metres);
        Some(line.finish())
    }
}

impl RoadTimes for OutlyingRoads {
    fn leg(&self, from: Point, to: Point, hour: HourOfWeek) -> Option<Leg> {
        if self.leaves_map(from, to) {
            return Some(self.route(from, to, hour)?.leg());
        }
        self.streets.leg(from, to, hour)
    }

    fn legs_to(&self, from: &[Point], to: Point, hour: HourOfWeek) -> Vec<Option<Leg>> {
        let from: Vec<Origin> = from.iter().copied().map(Origin::standing).collect();
        self.legs_from(&from, to, hour)
    }

    fn legs_from(&self, from: &[Origin], to: Point, hour: HourOfWeek) -> Vec<Option<Leg>> {
        let mut legs = self.streets.legs_from(from, to, hour);
        for (leg, &origin) in legs.iter_mut().zip(from) {
            if self.leaves_map(origin.at, to) {
                *leg = self
                    .route_beyond_map(origin, to, hour)
                    .map(|route| route.leg());
            }
        }
        legs
    }

    fn kerb(&self, of: Point) -> Point {
        if self.is_remote(of) {
            of
        } else {
            self.streets.kerb(of)
        }
    }

    fn meeting_point(&self, point: Point) -> Option<Point> {
        if self.is_outlying(point) || !(self.is_in_town)(point) {
            return None;
        }
        self.streets.meeting_point(point)
    }

    fn is_unmapped(&self, point: Point) -> bool {
        !(self.is_in_town)(point)
            && !self.is_outlying(point)
            && self.streets.graph.stop_for(point).is_none()
    }

    fn prepare(&self) {
        self.streets.prepare();
    }

    fn streets(&self) -> Option<&RoadGraph> {
        self.streets.streets()
    }

    fn street_line(&self, from: Point, to: Point) -> Option<Vec<Point>> {
        if !self.is_remote(from) && !self.is_remote(to) {
            return self.streets.street_line(from, to);
        }
        // The line is the same at every hour.
        let route = self.route(from, to, HourOfWeek::of_day(0, 0))?;
        Some(route.points().iter().map(|step| step.point).collect())
    }

    fn directions(&self, from: Origin, to: Point) -> Option<Directions> {
        if self.is_remote(from.at) || self.is_remote(to) {
            return self.street_line(from.at, to).map(Directions::without_turns);
        }
        self.streets.directions(from, to)
    }

    fn promise_factor(&self) -> f64 {
        self.streets.promise_factor()
    }

    fn route(&self, from: Point, to: Point, hour: HourOfWeek) -> Option<Route> {
        if self.leaves_map(from, to) {
            return self.route_beyond_map(Origin::standing(from), to, hour);
        }
        self.streets.route(from, to, hour)
    }

    fn route_from(&self, from: Origin, to: Point, hour: HourOfWeek) -> Option<Route> {
        if self.leaves_map(from.at, to) {
            return self.route_beyond_map(from, to, hour);
        }
        self.streets.route_from(from, to, hour)
    }
}
