//! The messages for an operator's live map.

use std::sync::Arc;

use hexcab_proto::{
    convert::EnumText as _,
    trip::v1::{State, Trip},
};
use hexcab_types::{Cell, Timestamp};
use schemars::JsonSchema;
use serde::{Serialize, Serializer};
use uuid::Uuid;

use super::operator::EventView;
use crate::{
    api::text::{EnumName, non_empty},
    views::{
        MoneyView, PointView, instant,
        message::ErrorView,
        optional_resource_id,
        place::{OrderView, PlaceView, StopView, destination},
        resource_id,
    },
};

/// A message to an operator's live map.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum LiveMessage {
    /// What has changed in the city. The first message has everything.
    City(Box<CityUpdate>),
    /// The operator sent a message, but this WebSocket accepts none.
    Error(ErrorView),
}

#[derive(Debug, Clone)]
pub struct SharedLiveMessage(Arc<LiveMessage>);

impl From<LiveMessage> for SharedLiveMessage {
    fn from(message: LiveMessage) -> Self {
        Self(Arc::new(message))
    }
}

impl Serialize for SharedLiveMessage {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.0.serialize(serializer)
    }
}

/// What has changed in a city since the previous message. Lists without entries are left out. Apply
/// them in this order.
#[derive(Debug, Clone, Default, PartialEq, Serialize, JsonSchema)]
pub struct CityUpdate {
    /// Whether this message contains everything. The client then forgets what it had.
    pub full: bool,
    /// The time on the city's clock.
    pub now: Timestamp,
    /// How many seconds pass on the city's clock in one real second.
    #[schemars(example = 1.0)]
    pub speed: f64,
    /// Services that do not respond. Their part of the map is missing or out of date.
    #[schemars(example = ["location"])]
    pub unavailable: Vec<&'static str>,
    /// The numbers of drivers who went offline.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(example = [4])]
    pub left_drivers: Vec<usize>,
    /// Drivers who came online, with the number that stands for them in other messages.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub new_drivers: Vec<NumberedDriver>,
    /// Drivers who moved or changed, with five numbers for each: the driver's number, latitude and
    /// longitude in millionths of a degree, degrees clockwise from north, and the status (1
    /// available, 2 on the way to a rider, 3 with a rider, 4 offline).
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(example = [4, 37_779_300, -122_419_300, 90, 1])]
    pub drivers: Vec<i32>,
    /// Open trips that are new or changed. Trips that are booked for later are not included.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub trips: Vec<LiveTrip>,
    /// New arrival times of trips that have not changed otherwise.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub arrivals: Vec<LiveArrival>,
    /// The ids of trips that ended.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schemars(with = "Vec<Uuid>")]
    pub ended_trips: Vec<String>,
    /// What happened, the oldest event first. Only the latest 100 are sent.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub events: Vec<LiveEvent>,
    /// All cells with surge, if they have changed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub surge: Option<Vec<SurgeArea>>,
}

impl CityUpdate {
    /// The message for a recording, which must not say who rode: it outlasts an erased account.
    pub fn without_riders(mut self) -> Self {
        for trip in &mut self.trips {
            trip.rider = None;
            trip.passenger_name = None;
        }
        self
    }
}

/// A driver's number on the live map.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct NumberedDriver {
    /// The number. It can stand for another driver after this one has gone offline.
    #[schemars(example = 4)]
    pub number: usize,
    /// The id of the driver.
    #[schemars(with = "Uuid")]
    pub id: String,
}

/// An open trip on the live map.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
pub struct LiveTrip {
    /// The id of the trip.
    #[schemars(with = "Uuid")]
    pub id: String,
    /// The state.
    #[schemars(with = "EnumName<State>")]
    pub state: &'static str,
    /// The product, such as standard.
    #[schemars(example = &"standard")]
    pub product: String,
    /// The rider who has ordered. It is missing for a street hail, and in recordings.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(with = "Option<Uuid>")]
    pub rider: Option<String>,
    /// Who rides, if that is not the rider. It is missing in recordings.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(example = &"Ana Lopez")]
    pub passenger_name: Option<String>,
    /// The pickup point.
    pub pickup: Option<PointView>,
    /// The dropoff point; null for an open order.
    pub dropoff: Option<PointView>,
    /// What was chosen for the pickup, without its note: recordings outlast an erased account.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pickup_place: Option<PlaceView>,
    /// What was chosen for the destination, without its note.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub dropoff_place: Option<PlaceView>,
    /// The intermediate stops, without their notes.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub stops: Vec<StopView>,
    /// Since when the rider wants to be picked up: the time of the request, or the booked pickup
    /// time.
    pub waiting_since: Option<Timestamp>,
    /// The driver who accepted the trip.
    #[schemars(with = "Option<Uuid>")]
    pub driver: Option<String>,
    /// The driver who has the open offer.
    #[schemars(with = "Option<Uuid>")]
    pub offered_driver: Option<String>,
    /// The number of offers until now.
    #[schemars(example = 1)]
    pub offers: i32,
    /// When a driver accepted the trip.
    pub accepted_at: Option<Timestamp>,
    /// When the driver arrived at the pickup.
    pub arrived_at: Option<Timestamp>,
    /// When the ride started.
    pub started_at: Option<Timestamp>,
    /// When the driver is expected at the pickup, and during the ride at the destination, as the
    /// rider's app estimates it. It is missing without a position or a destination.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub expected_at: Option<Timestamp>,
    /// A driver who reaches the pickup after this time is late. It comes with `expected_at`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub late_after: Option<Timestamp>,
    /// The price in the quote.
    pub fare: Option<MoneyView>,
}

impl From<&Trip> for LiveTrip {
    fn from(trip: &Trip) -> Self {
        let offered = trip.offer.as_ref();
        let passenger = trip.passenger.as_ref();
        let order = OrderView::without_notes(trip);
        Self {
            id: resource_id(&trip.name),
            state: trip.state().text(),
            product: trip.product.clone(),
            rider: optional_resource_id(&trip.rider).filter(|_| !trip.is_street_ride),
            passenger_name: passenger.and_then(|passenger| non_empty(passenger.name.clone())),
            pickup: trip.pickup.map(Into::into),
            dropoff: destination(trip),
            pickup_place: order.pickup_place,
            dropoff_place: order.dropoff_place,
            stops: order.stops,
            waiting_since: instant(trip.pickup_time.or(trip.create_time)),
            driver: optional_resource_id(&trip.driver),
            offered_driver: offered.and_then(|offer| optional_resource_id(&offer.driver)),
            offers: trip.epoch,
            accepted_at: instant(trip.accept_time),
            arrived_at: instant(trip.arrive_time),
            started_at: instant(trip.start_time),
            expected_at: None,
            late_after: None,
            fare: trip.fare.clone().map(Into::into),
        }
    }
}

/// A new arrival time of a trip. It is sent when the estimate has changed by 15 seconds or more.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct LiveArrival {
    /// The id of the trip.
    #[schemars(with = "Uuid")]
    pub trip: String,
    /// The trip's new `expected_at`; null if the driver's position is not known any more.
    pub expected_at: Option<Timestamp>,
}

/// An event of a trip on the live map.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct LiveEvent {
    /// The id of the trip.
    #[schemars(with = "Uuid")]
    pub trip: String,
    /// The event.
    #[serde(flatten)]
    pub event: EventView,
}

/// A cell with surge on the live map.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
pub struct SurgeArea {
    /// The H3 cell at resolution 8, hexadecimal.
    #[schemars(example = &"882830828dfffff")]
    pub cell: String,
    /// The surge multiplier in basis points; 10000 means no surge.
    #[schemars(example = 12_000)]
    pub surge_bp: i32,
    /// The corners of the cell, longitude first, with the first one again at the end.
    #[schemars(example = [[-122.42, 37.77], [-122.41, 37.78], [-122.42, 37.77]])]
    pub ring: Vec<[f64; 2]>,
}

/// The corners of a cell as a closed ring of GeoJSON, longitude first.
pub fn ring(cell: Cell) -> Vec<[f64; 2]> {
    // A hundred-thousandth of a degree is one metre.
    let round = |degrees: f64| (degrees * 1e5).round() / 1e5;
    let mut ring: Vec<[f64; 2]> = cell
        .h3()
        .boundary()
        .iter()
        .map(|corner| [round(corner.lng()), round(corner.lat())])
        .collect();
    ring.extend(ring.first().copied());
    ring
}
