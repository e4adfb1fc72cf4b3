//! Books the rides of a series as ordinary trips that share its id.
//!
//! The trip service does that in one transaction, so neither the end of a process nor a closed page
//! leaves a part of a series. Each trip has a request id that follows from the key of the request,
//! so a repeated request books nothing twice.

use futures::{StreamExt as _, TryStreamExt as _, stream};
use hexcab_proto::{
    convert::to_timestamp,
    trip::v1::{CreateTripRequest, PaymentMethod, Place, Trip as TripProto},
};
use hexcab_types::{CardId, RequestId, SeriesId, Timestamp};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::{AT_ONCE, plan::RIDES_MAX};
use crate::{
    api::{
        billing::BillingBody,
        order::{PassengerBody, PlaceBody},
        problem::Problem,
        text::{EnumName, FreeText, optional_enum_value},
    },
    callers::{quote_token::VerifiedQuote, request_ids},
    gateway::Gateway,
    workflows::{
        on_account::{self, AccountOrder, OrderedBy},
        order::{OrderDetails, book_trips},
        trip_payment::pickup_price,
    },
};

/// A ride to book.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct RideToBook {
    /// The `token` of the ride's quote.
    #[schemars(with = "String", example = &"eyJ0eXAiOiJxdW90ZStqd3QiLCJhbGciOiJFZERTQSJ9.…")]
    quote_token: String,
    /// The pickup time of the ride.
    pickup_at: Timestamp,
    /// Whether this is the return trip, as the prices of the series say. Without it, a ride is the
    /// return trip if it begins elsewhere than the first one.
    #[serde(default)]
    is_back: Option<bool>,
}

/// The rides of a series with their prices, and how they are paid.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SeriesOrder {
    /// The rides, at most 200.
    rides: Vec<RideToBook>,
    /// How the rider pays. The default is by card, or on account with `billing`. An API key must
    /// send this, `card` or `billing`.
    #[serde(default, deserialize_with = "optional_enum_value")]
    #[schemars(with = "Option<EnumName<PaymentMethod>>")]
    payment_method: Option<PaymentMethod>,
    /// The customer who pays by invoice, at its own prices. Without it, the rider pays.
    #[serde(default)]
    billing: Option<BillingBody>,
    /// The id of the rider's card that pays. Without it, their default card pays.
    #[serde(default)]
    #[schemars(with = "Option<Uuid>")]
    pub card: Option<CardId>,
    /// What the drivers should know. At most 200 characters.
    #[serde(default)]
    #[schemars(example = &"needs help with the stairs")]
    note: FreeText,
    /// Who rides, if it is not the one who orders.
    #[serde(default)]
    passenger: Option<PassengerBody>,
    /// What was chosen for the pickup. The return trip ends there.
    #[serde(default)]
    pickup_place: Option<PlaceBody>,
    /// What was chosen for the destination. The return trip begins there.
    #[serde(default)]
    dropoff_place: Option<PlaceBody>,
    /// What was chosen for the stops, in the order of the outward trip.
    #[serde(default)]
    stop_places: Vec<Option<PlaceBody>>,
    /// Whether each return trip begins only when the passenger is ready. Its pickup time is then an
    /// estimate.
    #[serde(default)]
    back_waits_for_call: bool,
}

/// A booked series.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "SeriesOf{T}")]
pub struct BookedSeries<T> {
    /// The id of the series, which its trips have.
    #[schemars(with = "Uuid")]
    series: String,
    /// The trips, in the order of the request.
    trips: Vec<T>,
    /// The rides that could not be booked.
    failed: Vec<FailedRide>,
}

/// A ride that could not be booked.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
struct FailedRide {
    /// The pickup time.
    pickup_at: Timestamp,
    /// The reason code.
    #[schemars(example = &"QUOTE_EXPIRED")]
    reason: String,
    /// What is wrong, for people.
    #[schemars(example = &"the quote has expired; request a new one")]
    detail: String,
}

impl SeriesOrder {
    pub const fn names_payment(&self) -> bool {
        self.payment_method.is_some() || self.card.is_some() || self.billing.is_some()
    }

    pub fn payment_method(&self) -> Result<PaymentMethod, Problem> {
        on_account::payment_method(self.payment_method, self.card, self.billing.as_ref())
    }

    /// What all rides on the way there have in common, but for their rider.
    pub fn way_there(
        &self,
        gateway: &Gateway,
        quote: &VerifiedQuote,
        method: PaymentMethod,
    ) -> Result<CreateTripRequest, Problem> {
        let details = OrderDetails {
            passenger: self.passenger.clone(),
            pickup_place: self.pickup_place.clone(),
            dropoff_place: self.dropoff_place.clone(),
            stop_places: self.stop_places.clone(),
        };
        Ok(CreateTripRequest {
            payment_method: method.into(),
            card: self.card.map(CardId::name).unwrap_or_default(),
            note: self.note.clone().into(),
            ..details.request(&gateway.shown_cities, quote)?
        })
    }
}

/// The way back has the same places in reverse order.
fn way_back(there: &CreateTripRequest, stops: usize, waits_for_call: bool) -> CreateTripRequest {
    let mut stop_places = there.stop_places.clone();
    // An order can leave out the places of its last stops.
    stop_places.resize_with(stops.max(stop_places.len()), Place::default);
    stop_places.reverse();
    CreateTripRequest {
        pickup_place: there.dropoff_place.clone(),
        dropoff_place: there.pickup_place.clone(),
        stop_places,
        waits_for_call,
        ..there.clone()
    }
}

/// The quotes of the rides, in their order.
pub async fn verified_quotes(
    gateway: &Gateway,
    order: &SeriesOrder,
) -> Result<Vec<VerifiedQuote>, Problem> {
    if order.rides.len() > RIDES_MAX {
        let problem = format!("has more than {RIDES_MAX} entries; book them in two series");
        return Err(Problem::field("rides", problem));
    }
    let mut quotes = Vec::new();
    for ride in &order.rides {
        quotes.push(gateway.quote_verifier.verify(&ride.quote_token).await?);
    }
    Ok(quotes)
}

pub fn first_quote(quotes: &[VerifiedQuote]) -> Result<&VerifiedQuote, Problem> {
    quotes
        .first()
        .ok_or_else(|| Problem::field("rides", "is empty"))
}

/// Books the rides, all or none of them, except for those that the trip service or the rules of a
/// customer refuse. The series has the id of the request.
///
/// # Errors
/// The first error, if no ride could be booked, or if a service is not available. Then the request
/// can be repeated.
pub async fn booked(
    gateway: &Gateway,
    id: RequestId,
    by: OrderedBy<'_>,
    order: SeriesOrder,
    quotes: &[VerifiedQuote],
    there: CreateTripRequest,
) -> Result<BookedSeries<TripProto>, Problem> {
    check_prices(gateway, &order.rides, quotes).await?;
    let first_pickup = first_quote(quotes)?.claims().pickup;
    let account = AccountOrder::read(&gateway.peers, by, order.billing).await?;
    let mut requests = Vec::new();
    for (number, (ride, quote)) in order.rides.iter().zip(quotes).enumerate() {
        let claims = quote.claims();
        let way = if ride.is_back.unwrap_or(claims.pickup != first_pickup) {
            way_back(
                &there,
                claims.journey.stops.len(),
                order.back_waits_for_call,
            )
        } else {
            there.clone()
        };
        requests.push(CreateTripRequest {
            request_id: request_ids::part(id, number).to_string(),
            quote_token: quote.token().to_owned(),
            pickup_time: Some(to_timestamp(ride.pickup_at)),
            series: SeriesId::from(id.uuid()).name(),
            ..way
        });
    }
    let results = book_trips(gateway, requests, account.as_ref()).await?;
    let mut series = BookedSeries {
        series: id.to_string(),
        trips: Vec::new(),
        failed: Vec::new(),
    };
    for (ride, result) in order.rides.iter().zip(results) {
        match result.trip {
            Some(trip) => series.trips.push(trip),
            None => series.failed.push(FailedRide {
                pickup_at: ride.pickup_at,
                reason: result.reason,
                detail: result.detail,
            }),
        }
    }
    series.failed.sort_by_key(|ride| ride.pickup_at);
    Ok(series)
}

/// Checks that no ride costs more at its pickup time than in its quote.
async fn check_prices(
    gateway: &Gateway,
    rides: &[RideToBook],
    quotes: &[VerifiedQuote],
) -> Result<(), Problem> {
    let checks: Vec<_> = rides
        .iter()
        .zip(quotes)
        .map(|(ride, quote)| pickup_price::check(&gateway.peers, quote, Some(ride.pickup_at)))
        .collect();
    stream::iter(checks)
        .buffered(AT_ONCE)
        .try_collect::<Vec<()>>()
        .await?;
    Ok(())
}

impl BookedSeries<TripProto> {
    pub fn with<T>(self, view: impl Fn(&TripProto) -> T) -> BookedSeries<T> {
        BookedSeries {
            series: self.series,
            trips: self.trips.iter().map(view).collect(),
            failed: self.failed,
        }
    }
}
