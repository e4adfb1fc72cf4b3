//! Finds the fastest drive between two points: along one street, or by junctions.
//!
//! [`RoadTimes::leg`] and [`RoadTimes::route`] return the same time and length. Times are the sum
//! of the edges' times, multiplied by the traffic factor of the hour. A U-turn at a junction costs
//! no time, unless it is forbidden.

use std::sync::PoisonError;

use fast_paths::PathCalculator;
use hexcab_types::Point;

use super::{
    ACCESS_SPEED_M_S, MILLIS, NO_STREET, RoadGraph, SNAP_RADIUS_M, Snapped, closed::Closed,
    departure::Departure,
};
use crate::{
    hours::HourOfWeek,
    labels::NO_ROUTE,
    route::{Leg, Origin, RoadTimes, Route, RouteLine},
};

/// A part of an edge. `from` and `to` are fractions from 0 to 1 in the edge's direction.
#[derive(Debug, Clone, Copy)]
pub(super) struct Piece {
    pub edge: u32,
    pub from: f64,
    pub to: f64,
}

impl Piece {
    pub const fn whole(edge: u32) -> Self {
        Self {
            edge,
            from: 0.0,
            to: 1.0,
        }
    }
}

impl RoadTimes for RoadGraph {
    fn leg(&self, from: Point, to: Point, hour: HourOfWeek) -> Option<Leg> {
        self.leg_around(&[], from, to, hour)
    }

    fn legs_to(&self, from: &[Point], to: Point, hour: HourOfWeek) -> Vec<Option<Leg>> {
        let from: Vec<Origin> = from.iter().copied().map(Origin::standing).collect();
        self.legs_from(&from, to, hour)
    }

    fn legs_from(&self, from: &[Origin], to: Point, hour: HourOfWeek) -> Vec<Option<Leg>> {
        self.legs_around(&[], from, to, hour)
    }

    fn kerb(&self, of: Point) -> Point {
        let on = self.streets.nearest(of, SNAP_RADIUS_M);
        on.map_or(of, |on| on.point)
    }

    fn meeting_point(&self, point: Point) -> Option<Point> {
        let stop = self.stop_for(point)?;
        (stop.distance_m > SNAP_RADIUS_M).then_some(stop.point)
    }

    fn streets(&self) -> Option<&RoadGraph> {
        Some(self)
    }

    fn promise_factor(&self) -> f64 {
        self.promise_factor
    }

    fn prepare(&self) {
        self.labels();
    }

    fn route(&self, from: Point, to: Point, hour: HourOfWeek) -> Option<Route> {
        self.route_from(Origin::standing(from), to, hour)
    }

    fn route_from(&self, from: Origin, to: Point, hour: HourOfWeek) -> Option<Route> {
        self.route_around(&[], from, to, hour)
    }
}

impl RoadGraph {
    /// The line of the fastest drive on the streets alone, from where a car stops for one point to
    /// where it stops for the other. It has at least two points.
    pub fn street_line(&self, from: Point, to: Point) -> Option<Vec<Point>> {
        self.street_line_around(&[], from, to)
    }

    pub(super) fn street_line_around(
        &self,
        closed: &Closed,
        from: Point,
        to: Point,
    ) -> Option<Vec<Point>> {
        let start = Departure {
            on: self.stop_for(from)?,
            edge: None,
        };
        let pieces = self.drive(closed, &start, &self.stop_for(to)?)?;
        let mut line = RouteLine::new(start.on.point);
        self.extend(&mut line, &pieces, 1.0);
        Some(line.finish().points().iter().map(|it| it.point).collect())
    }

    pub(super) fn leg_around(
        &self,
        closed: &Closed,
        from: Point,
        to: Point,
        hour: HourOfWeek,
    ) -> Option<Leg> {
        let factor = self.factors.at(hour);
        let departure = self.departure(Origin::standing(from), factor)?;
        self.leg_between(closed, (from, &departure), (to, &self.snap(to)?), factor)
    }

    pub(super) fn legs_around(
        &self,
        closed: &Closed,
        from: &[Origin],
        to: Point,
        hour: HourOfWeek,
    ) -> Vec<Option<Leg>> {
        let Some(target) = self.snap(to) else {
            return vec![None; from.len()];
        };
        let factor = self.factors.at(hour);
        let leg = |&start: &Origin| {
            let departure = self.departure(start, factor)?;
            self.leg_between(closed, (start.at, &departure), (to, &target), factor)
        };
        from.iter().map(leg).collect()
    }

    pub(super) fn route_around(
        &self,
        closed: &Closed,
        from: Origin,
        to: Point,
        hour: HourOfWeek,
    ) -> Option<Route> {
        let factor = self.factors.at(hour);
        let start = self.departure(from, factor)?;
        let end = self.snap(to)?;
        if let Some(leg) = straight_across((from.at, &start), (to, &end), factor) {
            return Some(Route::straight(from.at, to, leg));
        }
        let pieces = self.drive(closed, &start, &end)?;
        let mut line = RouteLine::new(from.at);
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

    /// The parts of edges that form the fastest drive between two points on streets.
    pub(super) fn drive(
        &self,
        closed: &Closed,
        from: &Departure,
        to: &Snapped,
    ) -> Option<Vec<Piece>> {
        let round = self.drive_by_junctions(closed, from, to);
        let Some(direct) = self.drive_along_street(from, to) else {
            return round;
        };
        match round {
            // A detour can be faster than a long, slow street, also between two points on that
            // street.
            Some(round) if self.seconds(&round) < self.seconds(&[direct]) => Some(round),
            Some(_) | None => Some(vec![direct]),
        }
    }

    /// The drive along one street, without passing a junction.
    fn drive_along_street(&self, from: &Departure, to: &Snapped) -> Option<Piece> {
        if from.on.street != to.street {
            return None;
        }
        self.ways_from(from)
            .map(|(edge, piece)| Piece {
                to: to.fraction_on(edge),
                ..piece
            })
            .find(|piece| piece.from <= piece.to)
    }

    fn drive_by_junctions(
        &self,
        closed: &Closed,
        from: &Departure,
        to: &Snapped,
    ) -> Option<Vec<Piece>> {
        let starts: Vec<_> = self
            .ways_from(from)
            .map(|(edge, piece)| (edge.to as usize, piece))
            .collect();
        let ends: Vec<_> = self
            .edges_of(to.street)
            .map(|(id, edge)| {
                (
                    edge.from as usize,
                    Piece {
                        edge: id,
                        from: 0.0,
                        to: to.fraction_on(edge),
                    },
                )
            })
            .collect();
        let nodes = self.junctions(&starts, &ends)?;
        let fastest = |ways: &[(usize, Piece)], node: usize| {
            ways.iter()
                .filter(|(at, _)| *at == node)
                .map(|(_, piece)| *piece)
                .min_by(|a, b| self.piece_seconds(a).total_cmp(&self.piece_seconds(b)))
        };
        let mut pieces = Vec::with_capacity(nodes.len() + 1);
        pieces.push(fastest(&starts, *nodes.first()?)?);
        for pair in nodes.windows(2) {
            pieces.push(Piece::whole(self.edge_between(pair[0], pair[1])?));
        }
        pieces.push(fastest(&ends, *nodes.last()?)?);
        if !closed.is_empty() && pieces.iter().any(|piece| self.is_closed(closed, piece)) {
            return self.detour(closed, &starts, &ends);
        }
        Some(pieces)
    }

    /// The junctions of the fastest drive from one of `starts` to one of `ends`. Each start and end
    /// has its part of a street.
    fn junctions(&self, starts: &[(usize, Piece)], ends: &[(usize, Piece)]) -> Option<Vec<usize>> {
        let weighed = |ways: &[(usize, Piece)]| -> Vec<(usize, usize)> {
            ways.iter()
                .map(|(node, piece)| (*node, (self.piece_seconds(piece) * MILLIS).round() as usize))
                .collect()
        };
        let starts = weighed(starts);
        let ends = weighed(ends);
        // The labels take a second to compute. Until somebody asks for them, the hierarchy answers.
        let Some(labels) = self.labels.get() else {
            let path = self.with_calculator(|calculator| {
                calculator.calc_path_multiple_sources_and_targets(&self.hierarchy, starts, ends)
            });
            return path.map(|path| path.get_nodes().clone());
        };
        let pairs = starts
            .iter()
            .flat_map(|start| ends.iter().map(move |end| (start, end)));
        let drives = pairs.filter_map(|(&(from, before), &(to, after))| {
            let ms = labels.ms(from as u32, to as u32);
            (ms != NO_ROUTE).then_some((before + ms as usize + after, from as u32, to as u32))
        });
        let (_, from, to) = drives.min_by_key(|&(ms, ..)| ms)?;
        labels.nodes(from, to)
    }

    fn with_calculator<T>(&self, query: impl FnOnce(&mut PathCalculator) -> T) -> T {
        // A calculator has memory for every junction, so it is reused. The lock is not held while
        // it searches.
        let spare = self
            .calculators
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .pop();
        let mut calculator =
            spare.unwrap_or_else(|| fast_paths::create_calculator(&self.hierarchy));
        let answer = query(&mut calculator);
        self.calculators
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .push(calculator);
        answer
    }

    fn edge_between(&self, from: usize, to: usize) -> Option<u32> {
        let leaving = self.first_edge[from]..self.first_edge[from + 1];
        leaving
            .into_iter()
            .find(|&edge| self.edges[edge as usize].to as usize == to)
    }

    pub(super) fn piece_seconds(&self, piece: &Piece) -> f64 {
        self.edges[piece.edge as usize].seconds * (piece.to - piece.from)
    }

    fn piece_metres(&self, piece: &Piece) -> f64 {
        self.edges[piece.edge as usize].metres * (piece.to - piece.from)
    }

    fn seconds(&self, pieces: &[Piece]) -> f64 {
        pieces.iter().map(|piece| self.piece_seconds(piece)).sum()
    }

    /// The drive between two points whose nearest streets are known.
    fn leg_between(
        &self,
        closed: &Closed,
        from: (Point, &Departure),
        to: (Point, &Snapped),
        factor: f64,
    ) -> Option<Leg> {
        let access_m = from.1.access_m() + to.1.distance_m;
        if let Some(leg) = straight_across(from, to, factor) {
            return Some(leg);
        }
        let pieces = self.drive(closed, from.1, to.1)?;
        let metres: f64 = pieces.iter().map(|piece| self.piece_metres(piece)).sum();
        Some(Leg {
            seconds: (self.seconds(&pieces) + access_m / ACCESS_SPEED_M_S) * factor,
            metres: metres + access_m,
        })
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
