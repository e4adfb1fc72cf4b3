//! Stores all streets and finds the nearest street to a point.
//!
//! A street is one line with an edge in one or both directions. Fractions run from 0 to 1 along the
//! line. A point is moved to a street where people can board, if there is one nearby. So nobody is
//! picked up on the motorway behind their house or in the tunnel under it.

use std::collections::{BTreeSet, HashMap};

use hexcab_types::{Point, place::EARTH_RADIUS_M};
use rstar::{
    RTree,
    primitives::{GeomWithData, Line},
};

use super::{
    Edge, NO_STREET, StreetSection,
    arms::Arm,
    branches::Branches,
    shapes::{Shape, Shapes},
    texts::Texts,
};

#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Snapped {
    pub point: Point,
    /// The distance between the given point and the street, in metres.
    pub distance_m: f64,
    pub(super) street: u32,
    /// The position along the street's line, from 0 to 1.
    fraction: f64,
}

/// The position of a moving driver on a street.
#[derive(Debug, Clone, Copy)]
pub(super) struct DrivenPosition {
    pub(super) on: Snapped,
    pub(super) edge: u32,
}

/// A candidate position of a moving driver. It combines the distance to the street and the
/// difference of the directions.
struct HeadingMatch {
    passed: DrivenPosition,
    /// The distance in metres, plus one metre for each [`DEGREES_PER_METRE`] degrees.
    error: f64,
}

/// A moving driver is not placed on a street whose direction differs by more than this.
const HEADING_DIFFERENCE_MAX_DEG: f64 = 60.0;
/// The difference in direction that counts like one metre of distance.
const DEGREES_PER_METRE: f64 = 3.0;

impl Snapped {
    pub(super) fn fraction_on(&self, edge: &Edge) -> f64 {
        if edge.along {
            self.fraction
        } else {
            1.0 - self.fraction
        }
    }

    /// The position moved forward by a fraction of the edge, but not past its end.
    pub(super) fn driven_on(mut self, edge: &Edge, by: f64) -> Self {
        let on = (self.fraction_on(edge) + by).min(1.0);
        self.fraction = if edge.along { on } else { 1.0 - on };
        self
    }
}

/// What the map says about a street.
#[derive(Clone, Copy)]
pub(super) struct StreetTags<'a> {
    pub class: &'a str,
    pub name: &'a str,
    /// `None` if the graph does not mark roundabouts.
    pub is_roundabout: Option<bool>,
    pub boarding: Boarding,
}

struct Street {
    /// An index into the texts, as is `name`.
    class: u32,
    name: u32,
    is_roundabout: Option<bool>,
    boarding: Boarding,
    along: Option<u32>,
    against: Option<u32>,
}

#[derive(Clone, Copy)]
struct Segment {
    street: u32,
    /// The index of the segment's first point in the street's line.
    first: u32,
    boarding: Boarding,
}

/// Whether people can board on a street.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Boarding {
    /// On a ferry. No point is moved there, even without another street.
    Impossible,
    Forbidden,
    /// On a private road, a driveway or a farm track.
    Private,
    Public,
}

/// A public street within this distance is preferred, because the track behind a house can begin
/// far away.
const PUBLIC_PREFERRED_M: f64 = 40.0;

type Segments = RTree<GeomWithData<Line<[f64; 2]>, Segment>>;

pub(super) struct Streets {
    plane: Plane,
    streets: Vec<Street>,
    segments: Segments,
    shapes: Shapes,
    texts: Vec<Box<str>>,
    /// The further edges of streets in the middle of a forbidden turn.
    copies: HashMap<u32, Vec<u32>>,
    /// The ends of the edges within split junctions, sorted.
    joins: Vec<[u32; 2]>,
    pub(super) branches: Branches,
}

impl Streets {
    pub(super) fn builder() -> Builder {
        Builder {
            streets: Vec::new(),
            shapes: Shapes::default(),
            texts: Texts::default(),
            unpaired: BTreeSet::new(),
        }
    }

    pub(super) fn len(&self) -> usize {
        self.streets.len()
    }

    pub(super) fn class(&self, street: u32) -> &str {
        &self.texts[self.streets[street as usize].class as usize]
    }

    /// Empty if the street has no name.
    pub(super) fn name(&self, street: u32) -> &str {
        &self.texts[self.streets[street as usize].name as usize]
    }

    pub(super) fn is_roundabout(&self, street: u32) -> Option<bool> {
        self.streets[street as usize].is_roundabout
    }

    pub(super) fn is_private(&self, street: u32) -> bool {
        self.streets[street as usize].boarding == Boarding::Private
    }

    pub(super) fn add_copies<'a>(&mut self, edges: impl Iterator<Item = (u32, &'a Edge)>) {
        for (number, edge) in edges {
            if edge.street == NO_STREET {
                self.joins.push(edge.ends());
            } else {
                self.copies.entry(edge.street).or_default().push(number);
            }
        }
        self.joins.sort_unstable();
    }

    /// Whether an edge within a split junction leads from one of its nodes to the other.
    pub(super) fn are_joined(&self, from: u32, to: u32) -> bool {
        self.joins.binary_search(&[from, to]).is_ok()
    }

    pub(super) fn shape(&self, street: u32) -> Shape<'_> {
        self.shapes.get(street)
    }

    /// The streets that begin or end at a point, each in the direction away from it.
    pub(super) fn arms_at(&self, point: Point) -> BTreeSet<Arm> {
        // The radius only allows for rounding.
        let near = self
            .segments
            .locate_within_distance(self.plane.flat(point), 1e-4);
        near.filter_map(|segment| {
            let street = segment.data.street;
            let line = self.shapes.get(street).line;
            let along = line[0] == point;
            (along || line[line.len() - 1] == point).then_some(Arm { street, along })
        })
        .collect()
    }

    /// All edges on which a drive can end in this street.
    pub(super) fn edges_into(&self, street: u32) -> impl Iterator<Item = u32> {
        self.edges_of(street)
            .chain(self.copies.get(&street).into_iter().flatten().copied())
    }

    pub(super) fn edges_of(&self, street: u32) -> impl Iterator<Item = u32> {
        let street = &self.streets[street as usize];
        street.along.into_iter().chain(street.against)
    }

    /// The nearest point where people can board. If there is none within `radius_m`, the nearest
    /// point on any street.
    pub(super) fn nearest(&self, point: Point, radius_m: f64) -> Option<Snapped> {
        let at = self.plane.flat(point);
        let nearest = self.segments.nearest_neighbor(at)?;
        let snapped = self.snapped(nearest, point);
        if nearest.data.boarding == Boarding::Public {
            return Some(snapped);
        }
        let within = |radius_m: f64, is_wanted: fn(Boarding) -> bool| {
            self.segments
                .nearest_neighbor_iter(at)
                .map(|segment| (segment.data.boarding, self.snapped(segment, point)))
                .take_while(|(_, snapped)| snapped.distance_m <= radius_m)
                .find(|(boarding, _)| is_wanted(*boarding))
        };
        let best = within(PUBLIC_PREFERRED_M, |boarding| boarding == Boarding::Public)
            .or_else(|| {
                within(radius_m, |boarding| {
                    matches!(boarding, Boarding::Public | Boarding::Private)
                })
            })
            .or_else(|| within(f64::INFINITY, |boarding| boarding != Boarding::Impossible));
        best.map(|(_, snapped)| snapped)
    }

    /// The nearest street within a radius, whether people can board there or not.
    pub(super) fn street_at(&self, point: Point, radius_m: f64) -> Option<u32> {
        let nearest = self.segments.nearest_neighbor(self.plane.flat(point))?;
        let snapped = self.snapped(nearest, point);
        (snapped.distance_m <= radius_m).then_some(snapped.street)
    }

    pub(super) fn section(&self, street: u32) -> StreetSection {
        let street = self.shapes.get(street);
        StreetSection {
            line: street.line.to_vec(),
            middle: street.at(0.5),
        }
    }

    /// The position within a radius that best matches a driver with this heading, if any does.
    pub(super) fn nearest_toward(
        &self,
        point: Point,
        heading_deg: f64,
        radius_m: f64,
    ) -> Option<DrivenPosition> {
        let at = self.plane.flat(point);
        let near = self
            .segments
            // rstar takes the square of the radius.
            .locate_within_distance(at, radius_m * radius_m);
        let fits = near.flat_map(|segment| self.fits(segment, point, heading_deg));
        fits.min_by(|a, b| a.error.total_cmp(&b.error))
            .map(|fit| fit.passed)
    }

    /// The two directions of a segment, if the street allows them and they match the heading.
    fn fits(
        &self,
        segment: &GeomWithData<Line<[f64; 2]>, Segment>,
        point: Point,
        heading_deg: f64,
    ) -> impl Iterator<Item = HeadingMatch> {
        let along_deg = bearing_deg(segment.geom());
        let street = &self.streets[segment.data.street as usize];
        let ways = [
            (street.along, along_deg),
            (street.against, along_deg + 180.0),
        ];
        let on = self.snapped(segment, point);
        ways.into_iter().filter_map(move |(edge, bearing_deg)| {
            let difference_deg = angle_between_deg(bearing_deg, heading_deg);
            let error = on.distance_m + difference_deg / DEGREES_PER_METRE;
            let passed = DrivenPosition { on, edge: edge? };
            (difference_deg <= HEADING_DIFFERENCE_MAX_DEG).then_some(HeadingMatch { passed, error })
        })
    }

    fn snapped(&self, segment: &GeomWithData<Line<[f64; 2]>, Segment>, point: Point) -> Snapped {
        let Segment { street, first, .. } = segment.data;
        let way = along_segment(segment.geom(), self.plane.flat(point));
        let street_of = self.shapes.get(street);
        let a = first as usize;
        let b = first as usize + 1;
        let on_street = street_of.line[a].toward(street_of.line[b], way);
        let fraction =
            street_of.fractions[a] + (street_of.fractions[b] - street_of.fractions[a]) * way;
        Snapped {
            point: on_street,
            distance_m: point.distance_m(on_street),
            street,
            fraction,
        }
    }

    /// The points of a street's line after `from` up to `to`, which are fractions in the edge's
    /// direction. Each point has the share of the edge since the previous point.
    pub(super) fn line_between(
        &self,
        street: u32,
        along: bool,
        from: f64,
        to: f64,
    ) -> impl Iterator<Item = (Point, f64)> {
        let street = self.shapes.get(street);
        let last = street.line.len() - 1;
        let mut at = from;
        let within = (0..=last)
            .map(move |i| {
                if along {
                    (street.line[i], street.fractions[i])
                } else {
                    (street.line[last - i], 1.0 - street.fractions[last - i])
                }
            })
            .filter(move |(_, fraction)| from < *fraction && *fraction < to);
        within
            .chain([(street.at(if along { to } else { 1.0 - to }), to)])
            .map(move |(point, fraction)| {
                let share = fraction - at;
                at = fraction;
                (point, share)
            })
    }
}

/// Builds the street lines. It combines two edges into one street if they are its two directions.
pub(super) struct Builder {
    streets: Vec<Street>,
    shapes: Shapes,
    texts: Texts,
    /// The streets with one direction so far: start, end and street.
    unpaired: BTreeSet<[u32; 3]>,
}

impl Builder {
    /// Adds an edge with its line from junction to junction. Returns its street and whether the
    /// edge has the direction of the street's line.
    pub(super) fn add(
        &mut self,
        from: u32,
        to: u32,
        line: &[Point],
        edge: u32,
        tags: StreetTags<'_>,
    ) -> (u32, bool) {
        let opposite = self
            .unpaired
            .extract_if([to, from, 0]..=[to, from, u32::MAX], |[.., street]| {
                self.shapes.get(*street).line.iter().rev().eq(line)
            })
            .next();
        if let Some([.., street]) = opposite {
            self.streets[street as usize].against = Some(edge);
            return (street, false);
        }
        let street = self.streets.len() as u32;
        self.streets.push(Street {
            class: self.texts.intern(tags.class),
            name: self.texts.intern(tags.name),
            is_roundabout: tags.is_roundabout,
            boarding: tags.boarding,
            along: Some(edge),
            against: None,
        });
        self.shapes.push(line);
        self.unpaired.insert([from, to, street]);
        (street, true)
    }

    /// Builds the index of all streets, or returns `None` if there are no streets.
    pub(super) fn build(self, branches: Branches) -> Option<Streets> {
        let plane = self
            .streets
            .first()
            .map(|_| Plane::new(self.shapes.get(0).line[0]))?;
        let mut segments = Vec::new();
        for (street, &Street { boarding, .. }) in (0..).zip(&self.streets) {
            for (first, pair) in self
                .shapes
                .get(street)
                .line
                .windows(2)
                .enumerate()
                // A segment without a length has no direction, and `along_segment` would divide by
                // zero.
                .filter(|(_, pair)| pair[0] != pair[1])
            {
                let segment = Segment {
                    street,
                    first: first as u32,
                    boarding,
                };
                segments.push(GeomWithData::new(
                    Line::new(plane.flat(pair[0]), plane.flat(pair[1])),
                    segment,
                ));
            }
        }
        Some(Streets {
            plane,
            streets: self.streets,
            segments: RTree::bulk_load(segments),
            shapes: self.shapes,
            texts: self.texts.into_list(),
            copies: HashMap::new(),
            joins: Vec::new(),
            branches,
        })
    }
}

/// Converts points to metres east and north of an origin. The error is negligible within a city.
#[derive(Debug, Clone, Copy)]
pub(super) struct Plane {
    origin: Point,
}

impl Plane {
    pub(super) const fn new(origin: Point) -> Self {
        Self { origin }
    }

    pub(super) fn flat(self, point: Point) -> [f64; 2] {
        let east =
            (point.lon() - self.origin.lon()).to_radians() * self.origin.lat().to_radians().cos();
        [
            east * EARTH_RADIUS_M,
            (point.lat() - self.origin.lat()).to_radians() * EARTH_RADIUS_M,
        ]
    }
}

/// The fraction of a segment, from 0 to 1, at which it is nearest to a point.
pub(super) fn along_segment(segment: &Line<[f64; 2]>, point: [f64; 2]) -> f64 {
    let direction = [
        segment.to[0] - segment.from[0],
        segment.to[1] - segment.from[1],
    ];
    let offset = [point[0] - segment.from[0], point[1] - segment.from[1]];
    let length_2 = direction[0].powi(2) + direction[1].powi(2);
    ((offset[0] * direction[0] + offset[1] * direction[1]) / length_2).clamp(0.0, 1.0)
}

/// The direction of a segment in degrees clockwise from north.
fn bearing_deg(segment: &Line<[f64; 2]>) -> f64 {
    let east = segment.to[0] - segment.from[0];
    let north = segment.to[1] - segment.from[1];
    east.atan2(north).to_degrees()
}

/// The angle between two directions, from 0 to 180 degrees.
fn angle_between_deg(a: f64, b: f64) -> f64 {
    let apart = (a - b).rem_euclid(360.0);
    apart.min(360.0 - apart)
}
