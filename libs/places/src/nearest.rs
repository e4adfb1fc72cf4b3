//! Finds the address of a point: the nearest house number or crossing.

use hexcab_types::Point;
use rstar::{RTree, primitives::GeomWithData};

use crate::{
    FoundPlace, PlaceKind, Places,
    geography::{Geography, Metres},
    list::{PlaceList, Street, StreetPart},
    naming::crossing_name,
};

/// A house number is the address of a point at most this far away.
const ADDRESS_RADIUS_M: f64 = 60.0;
/// A crossing describes a point at most this far away.
const CROSSING_RADIUS_M: f64 = 400.0;
/// A point within a crossing is nearer to it than this, and can still be nearer to a house.
const WITHIN_CROSSING_M: f64 = 12.0;

/// A house number or crossing: the index of its street, and its own one.
type Located = GeomWithData<Metres, (u32, u32)>;

/// All house numbers and crossings by position.
#[derive(Debug)]
pub(crate) struct AddressTree {
    addresses: RTree<Located>,
    crossings: RTree<Located>,
}

impl AddressTree {
    pub(crate) fn new(list: &PlaceList, geography: &Geography) -> Self {
        let tree = |parts: fn(&Street) -> &Vec<StreetPart>| {
            let points = (0..).zip(&list.streets).flat_map(|(street, data)| {
                (0..)
                    .zip(parts(data))
                    .map(move |(part, (_, at))| Located::new(geography.metres(*at), (street, part)))
            });
            RTree::bulk_load(points.collect())
        };
        Self {
            addresses: tree(|street| &street.addresses),
            crossings: tree(|street| &street.crossings),
        }
    }
}

impl Places {
    /// The address of a point. Returns `None` if no street is near.
    pub fn nearest(&self, to: Point) -> Option<FoundPlace> {
        let point = self.geography.metres(to);
        let address = self.addresses.addresses.nearest_neighbor(point).map(|it| {
            let street = &self.list.streets[it.data.0 as usize];
            let (number, at) = &street.addresses[it.data.1 as usize];
            let name = self.address_name(&street.name, number);
            FoundPlace::new(PlaceKind::Address, name, *at)
        });
        let crossing = self.addresses.crossings.nearest_neighbor(point).map(|it| {
            let street = &self.list.streets[it.data.0 as usize];
            let (other, at) = &street.crossings[it.data.1 as usize];
            FoundPlace::new(PlaceKind::Crossing, crossing_name(&street.name, other), *at)
        });
        let (place, _) = [
            (&crossing, WITHIN_CROSSING_M),
            (&address, ADDRESS_RADIUS_M),
            (&crossing, CROSSING_RADIUS_M),
        ]
        .into_iter()
        .filter_map(|(place, radius_m)| Some((place.as_ref()?, radius_m)))
        .find(|(place, radius_m)| to.distance_m(place.at) <= *radius_m)?;
        Some(FoundPlace {
            area: self.area_of(place.at).map(str::to_owned),
            distance_m: Some(to.distance_m(place.at)),
            ..place.clone()
        })
    }
}
