//! Answers [`RoadTimes`] on a street graph: moves both ends to their streets, and adds the ways
//! there and the traffic factor of the hour.
//!
//! Invariant: a leg and its route have the same time and length.

use hexcab_types::Point;

use super::{
    ACCESS_SPEED_M_S, MEETING_RADIUS_M, NO_STREET, RoadGraph, SNAP_RADIUS_M, Snapped,
    closed::Detours,
    departure::Departure,
    drive::{Destination, Piece},
};
use crate::{
    guidance::Directions,
    hours::HourOfWeek,
    route::{Leg, Origin, RoadTimes, Route, RouteLine},
};

impl RoadTimes for RoadGraph {
    fn leg(&self, from: Point, to: Point, hour: HourOfWeek) -> Option<Leg> {
        self.legs_to(&[from], to, hour).pop()?
    }

    fn legs_to(&self, from: &[Point], to: Point, hour: HourOfWeek) -> Vec<Option<Leg>> {
        self.legs_around(None, from, to, hour)
    }

    fn legs_from(&self, from: &[Origin], to: Point, hour: HourOfWeek) -> Vec<Option<Leg>> {
        self.legs_around(None, from, to, hour)
    }

    fn kerb(&self, of: Point) -> Point {
        self.boarding_point(of, SNAP_RADIUS_M).unwrap_or(of)
    }

    fn meeting_point(&self, point: Point) -> Option<Point> {
        let stop = self.streets.nearest(point, MEETING_RADIUS_M)?;
        (SNAP_RADIUS_M < stop.distance_m && stop.distance_m <= MEETING_RADIUS_M)
            .then_some(stop.point)
    }

    fn streets(&self) -> Option<&RoadGraph> {
        Some(self)
    }

    fn directions(&self, from: Origin, to: Point) -> Option<Directions> {
        self.directions_around(None, from, to)
    }

    fn promise_factor(&self) -> f64 {
        self.promise_factor
    }

    fn route(&self, from: Point, to: Point, hour: HourOfWeek) -> Option<Route> {
        self.route_around(None, from, to, hour)
    }

    fn route_from(&self, from: Origin, to: Point, hour: HourOfWeek) -> Option<Route> {
        self.route_around(None, from, to, hour)
    }
}

/// What a drive begins with: an address, or a car.
pub(super) trait Start: Copy {
    fn point(self) -> Point;
    fn departure(self, graph: &RoadGraph, factor: f64) -> Option<Departure>;
}

impl Start for Point {
    fn point(self) -> Point {
        self
    }

    fn departure(self, graph: &RoadGraph, _: f64) -> Option<Departure> {
        graph.snap(self).map(|on| Departure { on, edge: None })
    }
}

impl Start for Origin {
    fn point(self) -> Point {
        self.at
    }

    fn departure(self, graph: &RoadGraph, factor: f64) -> Option<Departure> {
        graph.departure(self, factor)
    }
}

impl RoadGraph {
    /// The line of the fastest drive on the streets alone, from where a car stops for one point to
    /// where it stops for the other. It has at least two points.
    pub fn street_line(&self, from: Point, to: Point) -> Option<Vec<Point>> {
        self.street_line_around(None, from, to)
    }

    pub(super) fn street_line_around(
        &self,
        detours: Option<&Detours>,
        from: Point,
        to: Point,
    ) -> Option<Vec<Point>> {
        let start = self.departure(Origin::standing(from), 1.0)?;
        let pieces = Destination::new(self, detours, self.stop_for(to)?).pieces(&start)?;
        let mut line = RouteLine::new(start.on.point);
        self.extend(&mut line, &pieces, 1.0);
        Some(line.finish().points().iter().map(|it| it.point).collect())
    }

    pub(super) fn legs_around(
        &self,
        detours: Option<&Detours>,
        from: &[impl Start],
        to: Point,
        hour: HourOfWeek,
    ) -> Vec<Option<Leg>> {
        let Some(end) = self.snap(to) else {
            return vec![None; from.len()];
        };
        let factor = self.factors.at(hour);
        let mut destination = Destination::new(self, detours, end);
        let legs = from.iter().map(|from| {
            let start = from.departure(self, factor)?;
            if let Some(leg) = straight_across((from.point(), &start), (to, &end), factor) {
                return Some(leg);
            }
            let on_streets = destination.leg(&start)?;
            let access_m = start.access_m() + end.distance_m;
            Some(Leg {
                seconds: (on_streets.seconds + access_m / ACCESS_SPEED_M_S) * factor,
                metres: on_streets.metres + access_m,
            })
        });
        legs.collect()
    }

    pub(super) fn route_around(
        &self,
        detours: Option<&Detours>,
        from: impl Start,
        to: Point,
        hour: HourOfWeek,
    ) -> Option<Route> {
        let factor = self.factors.at(hour);
        let start = from.departure(self, factor)?;
        let end = self.snap(to)?;
        if let Some(leg) = straight_across((from.point(), &start), (to, &end), factor) {
            return Some(Route::straight(from.point(), to, leg));
        }
        let pieces = Destination::new(self, detours, end).pieces(&start)?;
        let mut line = RouteLine::new(from.point());
        let access_m = start.access_m();
        line.push(
            start.on.point,
            access_m / ACCESS_SPEED_M_S * factor,
            access_m,
        );
        self.extend(&mut line, &pieces, factor);
        line.push(
            to,
            end.distance_m / ACCESS_SPEED_M_S * factor,
            end.distance_m,
        );
        Some(line.finish())
    }

    fn extend(&self, line: &mut RouteLine, pieces: &[Piece], factor: f64) {
        for piece in pieces {
            let edge = &self.edges[piece.edge as usize];
            if edge.street == NO_STREET {
                continue;
            }
            for (point, share) in
                self.streets
                    .line_between(edge.street, edge.along, piece.from, piece.to)
            {
                line.push(point, edge.seconds * share * factor, edge.metres * share);
            }
        }
    }
}

/// The straight way between two points that are closer to each other than to their streets. Not for
/// a moving driver, who is on a street.
fn straight_across(from: (Point, &Departure), to: (Point, &Snapped), factor: f64) -> Option<Leg> {
    let metres = from.0.distance_m(to.0);
    let nearer = from.1.edge.is_none() && metres <= from.1.access_m() + to.1.distance_m;
    nearer.then(|| Leg {
        seconds: metres / ACCESS_SPEED_M_S * factor,
        metres,
    })
}
