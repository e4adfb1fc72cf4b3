//! Puts places and house numbers into a list: each house into its street, and nothing that is too
//! far from the streets for a ride.

use std::collections::{BTreeMap, HashMap};

use hexcab_places::{
    category,
    list::{NamedPlace, PlaceList, Street, sort_and_deduplicate},
    name_key,
};
use hexcab_types::Point;

/// A house is at most this far from the middle of its street, plus half of the street's length.
const HOUSE_FROM_STREET_M: f64 = 1_500.0;
/// A postal area keeps one house in each square of this side, in 1e-7 degrees: about 200 m.
const POSTAL_SQUARE_E7: i32 = 20_000;

pub(super) struct Collection {
    list: PlaceList,
    /// The streets by [`name_key`], because houses often spell their street differently.
    by_key: HashMap<String, Vec<usize>>,
    postal_squares: BTreeMap<(String, [i32; 2]), Point>,
}

impl Collection {
    pub fn new(streets: Vec<Street>) -> Self {
        let mut by_key: HashMap<String, Vec<usize>> = HashMap::new();
        for (number, street) in streets.iter().enumerate() {
            by_key
                .entry(name_key(&street.name))
                .or_default()
                .push(number);
        }
        Self {
            list: PlaceList {
                streets,
                ..PlaceList::default()
            },
            by_key,
            postal_squares: BTreeMap::new(),
        }
    }

    /// Leaves it out if riders do not look for its category.
    pub fn add_place(&mut self, place: NamedPlace) {
        if category::is_area(&place.category) {
            self.list.areas.push(place);
        } else if category::is_place(&place.category) {
            self.list.places.push(place);
        }
    }

    pub fn add_house(&mut self, street: &str, number: &str, at: Point) {
        let streets = &mut self.list.streets;
        let same_name = self.by_key.entry(name_key(street)).or_default();
        let beyond_m = |own: &usize| {
            let own = &streets[*own];
            own.at.distance_m(at) - f64::from(own.length_m) / 2.0
        };
        let nearest = same_name
            .iter()
            .copied()
            .filter(|own| beyond_m(own) <= HOUSE_FROM_STREET_M)
            .min_by(|a, b| beyond_m(a).total_cmp(&beyond_m(b)));
        // A village can have houses and no street names.
        let own = nearest.unwrap_or_else(|| {
            same_name.push(streets.len());
            streets.push(Street::new(street, at, 0));
            streets.len() - 1
        });
        streets[own].addresses.push((number.into(), at));
    }

    pub fn add_postal_point(&mut self, name: &str, at: Point) {
        let square = [at.lat_e7(), at.lon_e7()].map(|e7| e7.div_euclid(POSTAL_SQUARE_E7));
        let key = (name.to_owned(), square);
        self.postal_squares.entry(key).or_insert(at);
    }

    /// Also returns the number of places, streets and houses that cannot be reached.
    pub fn finish(self, is_reachable: impl Fn(Point) -> bool) -> (PlaceList, usize) {
        let mut list = self.list;
        move_airports_to_terminals(&mut list.places);
        sort_and_deduplicate(&mut list.areas);
        sort_and_deduplicate(&mut list.places);
        list.streets.iter_mut().for_each(Street::sort_addresses);
        let before = count(&list);
        list.areas.retain(|area| is_reachable(area.at));
        list.places.retain(|place| is_reachable(place.at));
        list.streets.retain_mut(|street| {
            street.addresses.retain(|(_, at)| is_reachable(*at));
            street.crossings.retain(|(_, at)| is_reachable(*at));
            let parts = street.crossings.iter().chain(&street.addresses);
            let mut points = [street.at].into_iter().chain(parts.map(|(_, at)| *at));
            let reachable = points.find(|at| is_reachable(*at));
            street.at = reachable.unwrap_or(street.at);
            reachable.is_some()
        });
        list.streets
            .sort_by_cached_key(|it| (it.name.clone(), it.at.lat_e7(), it.at.lon_e7()));
        for ((name, _), at) in self.postal_squares {
            list.add_postal_point(&name, at);
        }
        let unreachable = before - count(&list);
        (list, unreachable)
    }
}

fn count(list: &PlaceList) -> usize {
    list.areas.len() + list.places.len() + list.streets.len() + list.address_count()
}

/// The middle of an airport is on its runways, and the nearest street can be behind the fence.
fn move_airports_to_terminals(places: &mut [NamedPlace]) {
    /// For an airport that is only a point on the map.
    const AIRPORT_RADIUS_MIN_M: u32 = 1_500;
    let terminals: Vec<(u32, Point)> = places
        .iter()
        .filter(|place| place.category == "terminal")
        .map(|place| (place.size_m, place.at))
        .collect();
    for airport in places.iter_mut().filter(|it| it.category == "aerodrome") {
        let radius_m = f64::from((airport.size_m / 2).max(AIRPORT_RADIUS_MIN_M));
        let largest = terminals
            .iter()
            .filter(|(_, at)| at.distance_m(airport.at) <= radius_m)
            .max_by_key(|(size_m, _)| *size_m);
        airport.at = largest.map_or(airport.at, |(_, at)| *at);
    }
}
