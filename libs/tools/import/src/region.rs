//! What an import keeps around its town: main roads, the places that long rides lead to, and the
//! streets at their doors.

use std::collections::HashSet;

use hexcab_cities::Area;
use hexcab_types::Point;

use crate::{extract::Tags, places, survey::Element};

/// The side of the squares in which all streets are kept, in 1e-7 degrees: at most 550 m.
const SQUARE_E7: i32 = 50_000;

#[derive(Debug, Clone, Copy)]
pub struct Region {
    pub town: Area,
    /// From the edge of the town.
    pub radius_km: u32,
}

impl Region {
    pub fn contains(&self, point: Point) -> bool {
        self.town.distance_m(point) <= f64::from(self.radius_km) * 1_000.0
    }
}

/// Whether riders from another town ask for this place.
pub(crate) fn is_destination(tags: Tags<'_>) -> bool {
    tags.0.iter().any(|tag| match *tag {
        ("place", "city" | "town" | "village")
        | ("aeroway", "aerodrome" | "terminal")
        | ("amenity", "hospital") => true,
        ("railway", "station") => tags.get("station").is_none_or(|kind| kind == "train"),
        _ => false,
    })
}

/// The surroundings of the region's airports, stations and hospitals.
pub(crate) struct Approaches(HashSet<[i32; 2]>);

impl Approaches {
    pub fn new(region: Region, elements: &[Element]) -> Self {
        let mut squares = HashSet::new();
        for (category, at) in
            places::categories(elements).filter(|(_, at)| !region.town.contains(*at))
        {
            let reach = match category {
                "terminal" => 5,
                "aerodrome" => 3,
                "hospital" | "station" => 1,
                _ => continue,
            };
            let [row, column] = square(at);
            for north in -reach..=reach {
                squares.extend((-reach..=reach).map(|east| [row + north, column + east]));
            }
        }
        Self(squares)
    }

    pub fn contains(&self, point: Point) -> bool {
        self.0.contains(&square(point))
    }
}

fn square(point: Point) -> [i32; 2] {
    [point.lat_e7(), point.lon_e7()].map(|e7| e7.div_euclid(SQUARE_E7))
}
