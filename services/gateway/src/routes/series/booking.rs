//! Books the rides of a series as ordinary trips that share its id.
//!
//! The trip service does that in one transaction, so neither the end of a process nor a closed page
//! leaves a part of a series. Each trip has a request id that follows from the key of the request,
//! so a repeated request books nothing twice.

use axum::extract::State;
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
        text::{EnumName, FreeText, Label, optional_enum_value},
    },
    callers::{
        audit::ActionDetails,
        quote_token::{QuoteToken, VerifiedQuote},
        request_ids,
    },
    gateway::Gateway,
    routes::{
        Shared,
        input::{Body, Operator, RequiredKey, Rider},
        on_account::{self, AccountOrder, OrderedBy},
        order::{OrderDetails, book_trips},
        output::Created,
        phone_bookings::{PhoneRider, for_operator, rider_of},
        phone_callers::caller_phone,
        trip_payment::{self, pickup_price},
    },
    views::trip::{OperatorTripView, TripView},
};

/// A ride to book.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct RideToBook {
    /// The `token` of the ride's quote.
    #[schemars(with = "String", example = &"eyJ0eXAiOiJxdW90ZStqd3QiLCJhbGciOiJFZERTQSJ9.…")]
    quote_token: QuoteToken,
    /// The pickup time of the ride.
    pickup_at: Timestamp,
    /// Whether this is the way back, as the prices of the series say. Without it, a ride is the way
    /// back if it begins elsewhere than the first one.
    #[serde(default)]
    is_back: Option<bool>,
}

/// The rides of a series with their prices, and how they are paid.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct SeriesOrder {
    /// The rides, at most 200.
    rides: Vec<RideToBook>,
    /// How the rider pays. The default is by card, or on account with `billing`.
    #[serde(default, deserialize_with = "optional_enum_value")]
    #[schemars(with = "Option<EnumName<PaymentMethod>>")]
    payment_method: Option<PaymentMethod>,
    /// The customer who pays by invoice, at its own prices. Without it, the rider pays.
    #[serde(default)]
    billing: Option<BillingBody>,
    /// The id of the rider's card that pays. Without it, their default card pays.
    #[serde(default)]
    #[schemars(with = "Option<Uuid>")]
    card: Option<CardId>,
    /// What the drivers should know. At most 200 characters.
    #[serde(default)]
    #[schemars(example = &"needs help with the stairs")]
    note: FreeText,
    /// Who rides, if it is not the one who orders.
    #[serde(default)]
    passenger: Option<PassengerBody>,
    /// What was chosen for the pickup. The way back ends there.
    #[serde(default)]
    pickup_place: Option<PlaceBody>,
    /// What was chosen for the destination. The way back begins there.
    #[serde(default)]
    dropoff_place: Option<PlaceBody>,
    /// What was chosen for the stops, in the order of the way there.
    #[serde(default)]
    stop_places: Vec<Option<PlaceBody>>,
    /// Whether each way back begins only when the passenger is ready. Its pickup time is then an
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

/// `POST /v1/series`
pub async fn book(
    State(gateway): Shared,
    Rider(rider): Rider,
    key: RequiredKey,
    Body(body): Body<SeriesOrder>,
) -> Result<Created<BookedSeries<TripView>>, Problem> {
    let quotes = verified_quotes(&gateway, &body).await?;
    let first = first_quote(&quotes)?;
    let method = body.payment_method()?;
    let there = CreateTripRequest {
        rider: rider.name(),
        ..body.way_there(&gateway, first, method)?
    };
    trip_payment::check(&gateway, rider, method, body.card, first).await?;
    let booked = booked(
        &gateway,
        key.id()?,
        OrderedBy::Rider(rider),
        body,
        &quotes,
        there,
    )
    .await?;
    Ok(Created(booked.with(TripView::for_rider)))
}

/// A series that a caller orders.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PhoneSeriesOrder {
    /// The caller's phone number, in national or international form.
    #[schemars(example = &"+14155550100")]
    phone: Label,
    /// The caller's name, at most 100 characters. It replaces the one that is known.
    #[serde(default)]
    #[schemars(example = &"Ana Silva")]
    name: FreeText,
    /// The rides.
    series: SeriesOrder,
}

/// `POST /v1/operator/series`
pub async fn book_for_caller(
    State(gateway): Shared,
    Operator(operator): Operator,
    key: RequiredKey,
    details: ActionDetails,
    Body(body): Body<PhoneSeriesOrder>,
) -> Result<Created<BookedSeries<OperatorTripView>>, Problem> {
    let quotes = verified_quotes(&gateway, &body.series).await?;
    let first = first_quote(&quotes)?;
    let id = key.id()?;
    let caller = PhoneRider {
        phone: caller_phone(&gateway, &body.phone, Some(first.claims().city.as_str()))?,
        name: body.name,
    };
    let card = body.series.card;
    let method = body.series.payment_method()?;
    let mut there = body.series.way_there(&gateway, first, method)?;
    let rider = rider_of(&gateway, &caller, first, None, &id.to_string()).await?;
    there.rider = rider.name();
    there.booked_by = operator.name();
    let checked = trip_payment::check(&gateway, rider, method, card, first).await;
    checked.map_err(for_operator)?;
    let booked = booked(
        &gateway,
        id,
        OrderedBy::Operator(None),
        body.series,
        &quotes,
        there,
    )
    .await?;
    details.set_object(SeriesId::from(id.uuid()).name());
    Ok(Created(booked.with(OperatorTripView::with_phone)))
}

impl SeriesOrder {
    fn payment_method(&self) -> Result<PaymentMethod, Problem> {
        on_account::payment_method(self.payment_method, self.card, self.billing.as_ref())
    }

    /// What all rides on the way there have in common, but for their rider.
    fn way_there(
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
async fn verified_quotes(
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

fn first_quote(quotes: &[VerifiedQuote]) -> Result<&VerifiedQuote, Problem> {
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
async fn booked(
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
    fn with<T>(self, view: impl Fn(&TripProto) -> T) -> BookedSeries<T> {
        BookedSeries {
            series: self.series,
            trips: self.trips.iter().map(view).collect(),
            failed: self.failed,
        }
    }
}
