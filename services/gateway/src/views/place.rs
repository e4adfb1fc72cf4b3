//! What was ordered besides the two points of a trip: places in words, stops, and who rides.

use hexcab_proto::trip::v1::{Passenger, Place, Stop, Trip};
use schemars::JsonSchema;
use serde::Serialize;

use super::PointView;
use crate::api::text::non_empty;

/// What was chosen for a point, in words.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
#[schemars(rename = "ChosenPlaceView")]
pub struct PlaceView {
    /// The name of the place.
    #[schemars(example = &"General Hospital")]
    pub name: Option<String>,
    /// The street and the house number.
    #[schemars(example = &"1001 Potrero Avenue")]
    pub address: Option<String>,
    /// Which entrance. It is null for drivers who do not have the trip.
    #[schemars(example = &"Dialysis, gate 2")]
    pub entrance: Option<String>,
    /// What the driver should know there. It is null for drivers who do not have the trip.
    #[schemars(example = &"back door, ring twice")]
    pub note: Option<String>,
}

impl From<&Place> for PlaceView {
    fn from(place: &Place) -> Self {
        Self {
            name: non_empty(place.name.clone()),
            address: non_empty(place.address.clone()),
            entrance: non_empty(place.entrance.clone()),
            note: non_empty(place.note.clone()),
        }
    }
}

impl From<PlaceView> for Place {
    fn from(place: PlaceView) -> Self {
        Self {
            name: place.name.unwrap_or_default(),
            address: place.address.unwrap_or_default(),
            entrance: place.entrance.unwrap_or_default(),
            note: place.note.unwrap_or_default(),
        }
    }
}

impl PlaceView {
    /// The place for somebody who does not drive there. A note can say how to get into a house.
    #[must_use]
    pub fn without_note(self) -> Self {
        Self { note: None, ..self }
    }
}

/// The name, address and entrance of a place in one line. It is `None` for a place with neither a
/// name nor an address, for which the nearest address of the point says more.
pub fn place_label(place: Option<&Place>) -> Option<String> {
    let place = place.filter(|place| !place.name.is_empty() || !place.address.is_empty())?;
    let mut parts = vec![place.name.as_str(), &place.address, &place.entrance];
    parts.retain(|part| !part.is_empty());
    parts.dedup();
    Some(parts.join(", "))
}

/// The destination of a trip; `None` for an open order.
pub fn destination(trip: &Trip) -> Option<PointView> {
    let dropoff = trip.dropoff.filter(|_| !trip.has_no_destination);
    dropoff.map(Into::into)
}

/// An intermediate stop.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
pub struct StopView {
    /// Latitude in degrees.
    #[schemars(example = 37.7793)]
    pub lat: f64,
    /// Longitude in degrees.
    #[schemars(example = -122.4193)]
    pub lon: f64,
    /// The waiting time that the price includes, seconds.
    #[schemars(example = 300)]
    pub wait_s: i32,
    /// What was chosen for the stop; null if only the point is known.
    pub place: Option<PlaceView>,
}

impl From<&Stop> for StopView {
    fn from(stop: &Stop) -> Self {
        let at = PointView::from(stop.point.unwrap_or_default());
        Self {
            lat: at.lat,
            lon: at.lon,
            wait_s: stop.wait_s,
            place: stop.place.as_ref().map(Into::into),
        }
    }
}

/// The places, stops and counts of an order.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
pub struct OrderView {
    /// What was chosen for the pickup; null if only the point is known.
    pub pickup_place: Option<PlaceView>,
    /// What was chosen for the destination; null if only the point is known.
    pub dropoff_place: Option<PlaceView>,
    /// The stops between the pickup and the destination, in order.
    pub stops: Vec<StopView>,
    /// The number of passengers; null if the order does not say.
    #[schemars(example = 2)]
    pub passengers: Option<i32>,
    /// The number of pieces of luggage.
    #[schemars(example = 1)]
    pub luggage: i32,
}

impl OrderView {
    pub fn with_notes(trip: &Trip) -> Self {
        Self {
            pickup_place: trip.pickup_place.as_ref().map(Into::into),
            dropoff_place: trip.dropoff_place.as_ref().map(Into::into),
            stops: trip.stops.iter().map(Into::into).collect(),
            passengers: (trip.passenger_count > 0).then_some(trip.passenger_count),
            luggage: trip.luggage_count,
        }
    }

    /// The order for the live map.
    pub fn without_notes(trip: &Trip) -> Self {
        Self::with_notes(trip).map_places(PlaceView::without_note)
    }

    /// The order for drivers and fleets who do not have the trip. An entrance such as "Dialysis,
    /// gate 2" can reveal an illness.
    pub fn for_offer(trip: &Trip) -> Self {
        Self::without_notes(trip).map_places(|place| PlaceView {
            entrance: None,
            ..place
        })
    }

    /// The order in the list that every driver reads. The name of a place can be a patient's house
    /// or a hospital, so only its district is shown.
    pub fn for_all_drivers(trip: &Trip) -> Self {
        Self::for_offer(trip).map_places(|place| PlaceView {
            name: None,
            address: place
                .address
                .filter(|address| !address.contains(|it: char| it.is_ascii_digit())),
            ..place
        })
    }

    fn map_places(mut self, change: fn(PlaceView) -> PlaceView) -> Self {
        let stops = self.stops.iter_mut().map(|stop| &mut stop.place);
        for place in stops.chain([&mut self.pickup_place, &mut self.dropoff_place]) {
            *place = place.take().map(change);
        }
        self
    }
}

/// The person who rides, if it is not the one who ordered.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct PassengerView {
    /// Their name.
    #[schemars(example = &"Maria Gruber")]
    pub name: String,
    /// Their phone number, if the order has one. The rider sees it, and so do signed-in operators
    /// of the host fleet with `trips:write`. Drivers call with `POST /v1/trips/{id}/call`.
    #[schemars(example = &"+14155550101")]
    pub phone: Option<String>,
}

impl PassengerView {
    pub fn with_phone(passenger: &Passenger) -> Self {
        Self {
            name: passenger.name.clone(),
            phone: non_empty(passenger.phone.clone()),
        }
    }

    pub fn without_phone(passenger: &Passenger) -> Self {
        Self {
            name: passenger.name.clone(),
            phone: None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_label_of_a_place_has_everything_but_its_note() {
        for (name, address, label) in [
            ("Clinic", "Main St 1", Some("Clinic, Main St 1, gate 2")),
            ("Main St 1", "Main St 1", Some("Main St 1, gate 2")),
            ("", "Main St 1", Some("Main St 1, gate 2")),
            ("", "", None),
        ] {
            let place = Place {
                name: name.to_owned(),
                address: address.to_owned(),
                entrance: "gate 2".to_owned(),
                note: "ring twice".to_owned(),
            };
            assert_eq!(place_label(Some(&place)).as_deref(), label);
        }
    }
}
