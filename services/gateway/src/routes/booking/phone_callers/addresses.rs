//! The usual addresses of a caller, from their last trips.

use std::collections::HashMap;

use hexcab_proto::{
    common::v1::LatLng,
    trip::v1::{Place, Trip as TripProto},
};
use schemars::JsonSchema;
use serde::Serialize;

use crate::{
    gateway::Gateway,
    lookups::places::with_places,
    views::{
        PointView,
        place::{PlaceView, place_label},
    },
};

const ADDRESSES_MAX: usize = 8;
/// After this time, a trip counts half for the order of addresses: somebody who has moved soon has
/// their new address first.
const HALF_LIFE_DAYS: f64 = 60.0;
/// Addresses of a rider that are nearer to each other are the same, metres.
const SAME_ADDRESS_M: f64 = 50.0;

/// An address that a rider has used.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
pub struct UsualAddress {
    /// Latitude in degrees.
    #[schemars(example = 37.7793)]
    lat: f64,
    /// Longitude in degrees.
    #[schemars(example = -122.4193)]
    lon: f64,
    /// The id of the city.
    #[schemars(example = &"sf")]
    city: String,
    /// The chosen place in one line, or else the nearest house number or crossing; null if the city
    /// has no places.
    #[schemars(example = &"Valencia Street & 16th Street")]
    name: Option<String>,
    /// What the newest order with words chose there, with its entrance and note. Send it with the
    /// next order.
    place: Option<PlaceView>,
    /// How many of the last trips began or ended there.
    #[schemars(example = 3)]
    used: u32,
    /// The number of these trips, in which earlier ones count less.
    #[serde(skip)]
    weight: f64,
}

impl UsualAddress {
    /// A hotel and the pharmacy next door are two addresses, and so are two entrances.
    fn is_same(&self, other: &Self) -> bool {
        let point = |&Self { lat, lon, .. }: &Self| PointView { lat, lon }.point("").ok();
        let is_near = point(self)
            .zip(point(other))
            .is_some_and(|(one, other)| one.distance_m(other) < SAME_ADDRESS_M);
        is_near && (self.name.is_none() || other.name.is_none() || self.name == other.name)
    }

    fn add_earlier(&mut self, earlier: Self) {
        let used = self.used + earlier.used;
        let weight = self.weight + earlier.weight;
        if self.place.is_none() && earlier.place.is_some() {
            *self = earlier;
        }
        self.used = used;
        self.weight = weight;
    }
}

/// The points of a trip, with what was chosen for them.
fn visited(trip: &TripProto) -> impl Iterator<Item = (PointView, Option<&Place>)> {
    let dropoff: Option<LatLng> = trip.dropoff.filter(|_| !trip.has_no_destination);
    let stops = trip.stops.iter().map(|stop| (stop.point, &stop.place));
    [
        (trip.pickup, &trip.pickup_place),
        (dropoff, &trip.dropoff_place),
    ]
    .into_iter()
    .chain(stops)
    .filter_map(|(at, place)| Some((at?.into(), place.as_ref())))
}

/// Where these trips, the newest first, began and ended.
pub fn usual_addresses(trips: &[TripProto]) -> Vec<UsualAddress> {
    let mut addresses: Vec<UsualAddress> = Vec::new();
    let second = |trip: &TripProto| trip.create_time.map_or(0, |at| at.seconds);
    let newest = trips.first().map_or(0, second);
    for trip in trips {
        let days = (newest - second(trip)) as f64 / 86_400.0;
        let weight = 0.5_f64.powf(days / HALF_LIFE_DAYS);
        for (at, place) in visited(trip) {
            let visit = UsualAddress {
                lat: at.lat,
                lon: at.lon,
                city: trip.city.clone(),
                name: place_label(place),
                place: place.map(Into::into),
                used: 1,
                weight,
            };
            match addresses.iter_mut().find(|known| known.is_same(&visit)) {
                Some(known) => known.add_earlier(visit),
                None => addresses.push(visit),
            }
        }
    }
    // The sort is stable, so of two addresses the one of the newer trip comes first.
    addresses.sort_by(|a, b| b.weight.total_cmp(&a.weight));
    addresses.truncate(ADDRESSES_MAX);
    addresses
}

/// Names the addresses for which no place was chosen, as far as their cities have places.
pub async fn with_names(gateway: &Gateway, mut addresses: Vec<UsualAddress>) -> Vec<UsualAddress> {
    let mut by_city: HashMap<String, Vec<usize>> = HashMap::new();
    for (number, address) in addresses.iter().enumerate() {
        if address.name.is_some() {
            continue;
        }
        by_city
            .entry(address.city.clone())
            .or_default()
            .push(number);
    }
    for (city, numbers) in by_city {
        let points: Vec<_> = numbers
            .iter()
            .map(|number| {
                let UsualAddress { lat, lon, .. } = addresses[*number];
                PointView { lat, lon }.point("").ok()
            })
            .collect();
        let names = with_places(gateway, &city, move |places| {
            let name = |point: Option<_>| Some(places.nearest(point?)?.name);
            points.into_iter().map(name).collect::<Vec<_>>()
        });
        // A city without places has addresses without names.
        for (number, name) in numbers.into_iter().zip(names.await.unwrap_or_default()) {
            addresses[number].name = name;
        }
    }
    addresses
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_keeps_the_words_of_its_newest_order_that_has_some() {
        let from = |words: Option<[&str; 2]>| TripProto {
            pickup: Some(LatLng::default()),
            dropoff: Some(LatLng::default()),
            has_no_destination: true,
            pickup_place: words.map(|[name, note]| Place {
                name: name.to_owned(),
                note: note.to_owned(),
                ..Place::default()
            }),
            ..TripProto::default()
        };
        let trips = [
            from(None),
            from(Some(["Hotel", "back door"])),
            from(Some(["Pharmacy", "ring"])),
            from(Some(["Hotel", "front door"])),
        ];
        let found = usual_addresses(&trips);
        let notes: Vec<_> = found
            .iter()
            .map(|address| {
                (
                    address.place.as_ref().unwrap().note.as_deref(),
                    address.used,
                )
            })
            .collect();
        assert_eq!(notes, [(Some("back door"), 3), (Some("ring"), 1)]);
    }

    #[test]
    fn the_most_frequent_addresses_come_first() {
        let at = |lat_e7| {
            Some(LatLng {
                lat_e7,
                lon_e7: -1_224_000_000,
            })
        };
        let trip = |pickup, dropoff| TripProto {
            pickup: at(pickup),
            dropoff: at(dropoff),
            ..TripProto::default()
        };
        // Home is twice a few metres away.
        let trips = [
            trip(377_000_000, 378_000_000),
            trip(379_000_000, 377_001_000),
        ];
        let found: Vec<_> = usual_addresses(&trips)
            .iter()
            .map(|place| (place.lat, place.used))
            .collect();
        assert_eq!(found, [(37.7, 2), (37.8, 1), (37.9, 1)]);
        let on_day = |day: i64, trip| TripProto {
            create_time: Some(prost_types::Timestamp {
                seconds: day * 86_400,
                nanos: 0,
            }),
            ..trip
        };
        // They have moved: three trips from the old address, and two from the new one.
        let moved = [
            on_day(400, trip(377_000_000, 370_000_000)),
            on_day(399, trip(377_000_000, 371_000_000)),
            on_day(200, trip(379_000_000, 372_000_000)),
            on_day(199, trip(379_000_000, 373_000_000)),
            on_day(198, trip(379_000_000, 374_000_000)),
        ];
        assert_eq!(usual_addresses(&moved)[0].lat, 37.7);
        let many: Vec<_> = (0..20)
            .map(|n| trip(370_000_000 + n * 100_000, 380_000_000))
            .collect();
        assert_eq!(usual_addresses(&many).len(), ADDRESSES_MAX);
    }
}
