//! Says how well a point fits a town, a postcode or a street, and which streets meet.

use std::collections::HashMap;

use hexcab_types::{Point, place::EARTH_RADIUS_M};
use rstar::RTree;

use crate::{category, index::Entry, list::PlaceList};

/// At this distance from the nearest known house of a postal area, a point fits it by half.
const POSTAL_RADIUS_M: f32 = 700.0;
/// The same for the houses and crossings of a street.
const STREET_RADIUS_M: f32 = 150.0;

/// Metres east and north of a point in the city.
pub(crate) type Metres = [f32; 2];

pub(crate) fn distance_m(one: Metres, other: Metres) -> f32 {
    let east = one[0] - other[0];
    let north = one[1] - other[1];
    (east * east + north * north).sqrt()
}

#[derive(Debug, Clone, Copy)]
pub(crate) struct Crossing {
    /// The index of the other street.
    pub other: usize,
    pub at: Point,
    /// Whether the list has the crossing below this street, so that its name comes first.
    pub is_own: bool,
}

#[derive(Debug)]
pub(crate) struct Geography {
    origin: [f64; 2],
    /// The length of a degree of longitude and of latitude, in metres.
    degree_m: [f64; 2],
    /// By street. A crossing is in the lists of both of its streets.
    crossings: Vec<Vec<Crossing>>,
    postal_areas: Vec<RTree<Metres>>,
}

impl Geography {
    pub fn new(list: &PlaceList) -> Self {
        let streets = list.streets.iter().map(|street| street.at);
        let places = list.places.iter().map(|place| place.at);
        let first = streets.chain(places).next();
        let origin = first.map_or([0.0; 2], |at| [at.lon(), at.lat()]);
        let degree_m = EARTH_RADIUS_M.to_radians();
        let mut geography = Self {
            origin,
            degree_m: [degree_m * origin[1].to_radians().cos(), degree_m],
            crossings: crossings(list),
            postal_areas: Vec::new(),
        };
        geography.postal_areas = list
            .postal_areas
            .iter()
            .map(|postal| postal.points.iter().map(|at| geography.metres(*at)))
            .map(|points| RTree::bulk_load(points.collect()))
            .collect();
        geography
    }

    pub fn metres(&self, at: Point) -> Metres {
        [
            ((at.lon() - self.origin[0]) * self.degree_m[0]) as f32,
            ((at.lat() - self.origin[1]) * self.degree_m[1]) as f32,
        ]
    }

    pub fn crossings(&self, street: usize) -> &[Crossing] {
        &self.crossings[street]
    }

    /// The known point of a street that is nearest to `to`.
    pub fn nearest_on_street(&self, list: &PlaceList, street: usize, to: Metres) -> Point {
        /// A long street has thousands of houses, and some of them show its course.
        const HOUSES_MAX: usize = 30;
        let houses = &list.streets[street].addresses;
        let some_houses = houses.iter().step_by(houses.len() / HOUSES_MAX + 1);
        let middle = list.streets[street].at;
        self.crossings[street]
            .iter()
            .map(|crossing| crossing.at)
            .chain(some_houses.map(|(_, at)| *at))
            .chain([middle])
            .map(|at| (distance_m(self.metres(at), to), at))
            .min_by(|a, b| a.0.total_cmp(&b.0))
            .map_or(middle, |(_, at)| at)
    }

    /// How likely a person who names `entry` means a place at this point, from 0 to 1. Extracts
    /// often cut the borders of towns, so only distances are used.
    pub fn fit(&self, list: &PlaceList, entry: Entry, at: Metres) -> f32 {
        let radii = match entry {
            Entry::Area(number) => {
                let area = &list.areas[number];
                let radius_m = category::area_radius_m(&area.category) as f32;
                distance_m(self.metres(area.at), at) / radius_m
            }
            Entry::Postal(number) => self.postal_areas[number]
                .nearest_neighbor(at)
                .map_or(f32::MAX, |house| distance_m(*house, at) / POSTAL_RADIUS_M),
            Entry::Street(number) => {
                let nearest = self.nearest_on_street(list, number, at);
                distance_m(self.metres(nearest), at) / STREET_RADIUS_M
            }
            Entry::Place(_) => return 0.0,
        };
        1.0 / (1.0 + radii * radii)
    }
}

fn crossings(list: &PlaceList) -> Vec<Vec<Crossing>> {
    let mut by_name: HashMap<&str, Vec<usize>> = HashMap::new();
    for (number, street) in list.streets.iter().enumerate() {
        by_name.entry(&street.name).or_default().push(number);
    }
    let mut crossings = vec![Vec::new(); list.streets.len()];
    for (number, street) in list.streets.iter().enumerate() {
        for (name, at) in &street.crossings {
            // The file has only the name of the other street, which several streets can have.
            let away_m = |other: &&usize| list.streets[**other].at.distance_m(*at) as u32;
            let same_name = by_name.get(&**name).into_iter().flatten();
            let Some(&other) = same_name.min_by_key(away_m) else {
                continue;
            };
            let at = *at;
            crossings[number].push(Crossing {
                other,
                at,
                is_own: true,
            });
            crossings[other].push(Crossing {
                other: number,
                at,
                is_own: false,
            });
        }
    }
    crossings
}
