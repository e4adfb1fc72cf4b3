//! The views of quotes and of a city's surge.

use hexcab_proto::pricing::v1::{GetSurgeResponse, Quote, Stop};
use hexcab_types::{Cell, Timestamp};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::{
    MoneyView, PointView, console::live::ring, instant, optional_resource_id, resource_id,
};

/// A signed price for one ride.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
pub struct QuoteView {
    /// The id of the quote.
    #[schemars(with = "Uuid")]
    pub id: String,
    /// The id of the city.
    #[schemars(example = &"sf")]
    pub city: String,
    /// The product, such as standard.
    #[schemars(example = &"standard")]
    pub product: String,
    /// The pickup point. If no car can come within 150 m of the requested one, this is the meeting
    /// point at the nearest street.
    pub pickup: Option<PointView>,
    /// The dropoff point, or the nearest one that a car can reach. It is null for an open order,
    /// whose `price` is the lowest price of a ride.
    pub dropoff: Option<PointView>,
    /// The stops between the pickup and the destination, in order.
    pub stops: Vec<QuotedStop>,
    /// The number of passengers; null if the request does not say.
    #[schemars(example = 2)]
    pub passengers: Option<i32>,
    /// The number of pieces of luggage.
    #[schemars(example = 1)]
    pub luggage: i32,
    /// The price that the rider pays, or an estimate (`is_estimate`).
    pub price: Option<MoneyView>,
    /// Whether the taximeter or the distance driven decides the price at the end of the ride.
    pub is_estimate: bool,
    /// The pickup time for which the price is valid. It is null for a pickup as soon as possible.
    pub pickup_at: Option<Timestamp>,
    /// What the vehicle must offer.
    #[schemars(example = ["child_seat"])]
    pub needs: Vec<String>,
    /// Whether a vehicle that offers this is online within reach of the pickup. If not, a request
    /// now would probably find no driver. Null for a pre-booked ride, and while the service
    /// that knows it is unavailable.
    pub is_suitable_online: Option<bool>,
    /// The parts of the price.
    pub lines: Vec<LineView>,
    /// The surge multiplier in basis points; 10000 means no surge.
    #[schemars(example = 12_000)]
    pub surge_bp: i32,
    /// How much higher the price is than without surge. Null if it is the same, as with a minimum
    /// fare.
    pub surge_amount: Option<MoneyView>,
    /// Estimated duration of the ride, seconds.
    #[schemars(example = 840)]
    pub duration_s: i32,
    /// Nine rides of ten take no longer, seconds. Plan a booked ride with this time.
    #[schemars(example = 1_200)]
    pub promised_duration_s: i32,
    /// Estimated distance of the ride, metres.
    #[schemars(example = 5_200)]
    pub distance_m: i32,
    /// When the quote expires, by the city's clock.
    pub expires_at: Option<Timestamp>,
    /// The signed quote. `POST /v1/trips` needs it.
    #[schemars(example = &"eyJ0eXAiOiJxdW90ZStqd3QiLCJhbGciOiJFZERTQSJ9.…")]
    pub token: String,
}

/// An intermediate stop.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct QuotedStop {
    /// Latitude in degrees.
    #[schemars(example = 37.7793)]
    pub lat: f64,
    /// Longitude in degrees.
    #[schemars(example = -122.4193)]
    pub lon: f64,
    /// How long the car waits there, at most 3600 seconds.
    #[serde(default)]
    #[schemars(example = 300)]
    pub wait_s: i32,
}

impl From<&Stop> for QuotedStop {
    fn from(stop: &Stop) -> Self {
        let at = PointView::from(stop.point.unwrap_or_default());
        Self {
            lat: at.lat,
            lon: at.lon,
            wait_s: stop.wait_s,
        }
    }
}

/// A part of the price.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct LineView {
    /// base, distance, time, surge, minimum, booking, stops, passengers, luggage, discount or tax, or
    /// the name of a tariff of the city, such as Night.
    #[schemars(example = &"distance")]
    pub label: String,
    /// The amount of this part.
    pub amount: Option<MoneyView>,
}

impl From<Quote> for QuoteView {
    fn from(quote: Quote) -> Self {
        let dropoff = quote.dropoff.filter(|_| !quote.has_no_destination);
        let lines = quote.lines.into_iter();
        Self {
            id: resource_id(&quote.name),
            city: quote.city,
            product: quote.product,
            pickup: quote.pickup.map(Into::into),
            dropoff: dropoff.map(Into::into),
            stops: quote.stops.iter().map(Into::into).collect(),
            passengers: (quote.passenger_count > 0).then_some(quote.passenger_count),
            luggage: quote.luggage_count,
            price: quote.price.map(Into::into),
            is_estimate: quote.meter.is_some(),
            pickup_at: instant(quote.pickup_time),
            needs: quote.needs,
            is_suitable_online: None,
            lines: lines
                .map(|line| LineView {
                    label: line.label,
                    amount: line.amount.map(Into::into),
                })
                .collect(),
            surge_bp: quote.surge_bp,
            surge_amount: quote.surge_amount.map(Into::into),
            duration_s: quote.trip_duration_s,
            promised_duration_s: quote.promised_duration_s.max(quote.trip_duration_s),
            distance_m: quote.trip_distance_m,
            expires_at: instant(quote.expire_time),
            token: quote.token,
        }
    }
}

/// The surge of a city.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct SurgeView {
    /// The id of the snapshot, or null before the first one.
    #[schemars(with = "Option<Uuid>")]
    pub snapshot: Option<String>,
    /// When the snapshot was taken, by the city's clock.
    pub created_at: Option<Timestamp>,
    /// The cells with surge. Cells with a multiplier of 1.0 are left out.
    pub cells: Vec<SurgeCellView>,
}

/// The surge of one cell.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
pub struct SurgeCellView {
    /// The H3 cell at resolution 8, hexadecimal.
    #[schemars(example = &"882830828dfffff")]
    pub cell: String,
    /// The surge multiplier in basis points; 10000 means no surge.
    #[schemars(example = 12_000)]
    pub surge_bp: i32,
    /// The riders who wait nearby.
    #[schemars(example = 14)]
    pub demand: i32,
    /// The number of available drivers with a recent position.
    #[schemars(example = 5)]
    pub supply: i32,
    /// The outline of the cell, counter-clockwise.
    pub corners: Vec<PointView>,
}

// Corners are never NaN.
impl Eq for SurgeCellView {}

fn corners(cell: Cell) -> Vec<PointView> {
    // The ring has its first corner twice.
    ring(cell)
        .into_iter()
        .skip(1)
        .map(|[lon, lat]| PointView { lat, lon })
        .collect()
}

impl From<GetSurgeResponse> for SurgeView {
    fn from(surge: GetSurgeResponse) -> Self {
        let cells = surge.cells.into_iter().map(|cell| SurgeCellView {
            cell: format!("{:x}", cell.cell),
            surge_bp: cell.surge_bp,
            demand: cell.demand,
            supply: cell.supply,
            corners: Cell::from_u64(cell.cell).map(corners).unwrap_or_default(),
        });
        Self {
            snapshot: optional_resource_id(&surge.snapshot),
            created_at: instant(surge.create_time),
            cells: cells.collect(),
        }
    }
}
