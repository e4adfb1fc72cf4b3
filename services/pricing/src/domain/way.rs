//! The way of a ride: from the pickup through its stops, and through the places where the car was
//! when its destination changed.

use hexcab_road::Leg;
use hexcab_types::Point;

use super::quote::QuoteRequest;

/// A way through the car's positions is a detour if it is longer than this multiple of the direct
/// one, plus [`DETOUR_MIN_M`]. The margin is for positions that are beside the fastest route.
const DETOUR: f64 = 1.25;
const DETOUR_MIN_M: f64 = 1_000.0;

#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Way {
    /// The whole drive, without boarding and waiting.
    pub leg: Leg,
    /// Whether the car has left the way to the present destination. A fixed price does not cover
    /// that.
    pub is_detour: bool,
}

impl Way {
    /// If `passed_stops` is known, the newest position follows these stops. Returns `None` if `leg`
    /// has no route for a part of the way.
    pub fn new(
        request: &QuoteRequest,
        vias: &[Point],
        passed_stops: Option<usize>,
        leg: impl Fn(Point, Point) -> Option<Leg>,
    ) -> Option<Self> {
        let points: Vec<Point> = request.places().collect();
        let direct = drive(&points, &leg)?;
        let whole = match (vias.split_last(), passed_stops) {
            (None, _) => direct,
            (Some(_), None) => drive(&with_vias(points, vias), &leg)?,
            (Some((car, earlier)), Some(passed)) => {
                let (behind, ahead) = points.split_at((passed + 1).min(points.len() - 1));
                let driven = with_vias([behind, &[*car]].concat(), earlier);
                drive(&[&driven, ahead].concat(), &leg)?
            }
        };
        Some(Self {
            leg: whole,
            is_detour: whole.metres > direct.metres * DETOUR + DETOUR_MIN_M,
        })
    }
}

fn drive(points: &[Point], leg: impl Fn(Point, Point) -> Option<Leg>) -> Option<Leg> {
    parts(points).map(|(from, to)| leg(from, to)).sum()
}

/// Puts each position where it makes the way least longer, after the position before it.
fn with_vias(mut points: Vec<Point>, vias: &[Point]) -> Vec<Point> {
    let mut last = 0;
    for &via in vias {
        let longer_m = |(from, to): (Point, Point)| {
            from.distance_m(via) + via.distance_m(to) - from.distance_m(to)
        };
        let best = parts(&points)
            .map(longer_m)
            .enumerate()
            .skip(last)
            .min_by(|(_, one), (_, other)| one.total_cmp(other));
        last = 1 + best.map_or(last, |(part, _)| part);
        points.insert(last, via);
    }
    points
}

fn parts(points: &[Point]) -> impl Iterator<Item = (Point, Point)> {
    points.iter().copied().zip(points.iter().copied().skip(1))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn north(hundredths: &[i32]) -> Vec<Point> {
        let point = |step: &i32| Point::from_e7(step * 100_000, 0).unwrap();
        hundredths.iter().map(point).collect()
    }

    #[test]
    fn the_positions_of_the_car_are_put_between_the_nearest_stops_in_their_order() {
        for (points, vias, expected) in [
            (&[0, 9][..], &[12][..], &[0, 12, 9][..]),
            (&[0, 5, 9], &[2], &[0, 2, 5, 9]),
            (&[0, 5, 9], &[7], &[0, 5, 7, 9]),
            (&[0, 5, 9], &[7, 2], &[0, 5, 7, 2, 9]),
        ] {
            assert_eq!(with_vias(north(points), &north(vias)), north(expected));
        }
    }
}
