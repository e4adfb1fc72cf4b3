//! The routes with which operators book trips for callers: the price and the order.
//! [`super::phone_callers`] says who calls.
//!
//! A trip belongs to the rider with the caller's phone number. Their account is created with the
//! first order, not with the first price, so that nobody who only asks leaves data. Until then the
//! price is for the id that identity derives from the number, and the order creates the account
//! with this id.

use axum::extract::State;
use hexcab_proto::{
    convert::{self, to_timestamp},
    payment::v1::ListCardsRequest,
    trip::v1::{CreateTripRequest, PaymentMethod},
};
use hexcab_types::{CardId, RiderId, Timestamp, TripId, id::FleetId};
use http::StatusCode;
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::json;
use uuid::Uuid;

use crate::{
    api::{
        billing::BillingBody,
        order::{PassengerBody, PlaceBody},
        problem::Problem,
        text::{EnumName, FreeText, Label, optional_enum_value},
    },
    call,
    callers::{
        access::{Access, Scope},
        audit::ActionDetails,
        fleet_access::{self, FleetRule},
        own_orders,
        quote_token::QuoteToken,
    },
    gateway::Gateway,
    rest::{
        Shared,
        errors::NO_IDENTITY,
        input::{Body, HasQuote, IdempotencyKey, LoggedIn, OfFleet, Operator, Quoted, RequiredKey},
        output::Created,
        route::{Route, post},
    },
    views::{
        PointView,
        money::AmountParam,
        quote::{QuoteView, QuotedStop},
        trip::OperatorTripView,
    },
    workflows::{
        on_account::{self, AccountOrder, OrderedBy, payer_of_quotes},
        order::{OrderDetails, create_trip, payment_in_car, replace},
        phone_rider::{PhoneRider, caller_phone, for_operator, rider_of, rider_to_quote},
        quote_request::{PriceBasis, QuoteRequest, create_quote_at},
        trip_payment::{self, DEBTS_OPEN, pickup_price},
    },
};

pub fn routes() -> Vec<Route> {
    const WRITE: Access = Access::Operator(Scope::TripsWrite);
    vec![
        post("/v1/operator/quotes", WRITE, audited_quote, "Get the price of a ride for a caller")
            .for_fleets(FleetRule::Limited)
            .details("The price is signed and valid for some minutes. This creates no account.")
            .calls(&["RiderService/FindRider", "CustomerService/FindPayer", "PricingService/CreateQuote"])
            .fails(&[NO_IDENTITY, on_account::IN_OTHER_CITY]),
        post("/v1/operator/trips", WRITE, book, "Book a trip for a caller")
            .continues_quote::<PhoneOrder>()
            .for_fleets(FleetRule::Limited)
            .details(
                "The trip belongs to the rider with this phone number, whose account is created if there is none. They can sign \
                 in with the number and see the trip. With `pickup_at` the trip is pre-booked; send it with the quote, too. What a \
                 partner fleet books for a rider who has never requested one of its rides in the app is paid in the car, and not with \
                 their card. So is an order of a key with `orders:write`. A caller can have several trips at the same time. Only the host fleet can book with `billing`.",
            )
            .calls(&[
                "RiderService/FindRider",
                "RiderService/AddRider",
                "TripService/CreateTrip",
                "PaymentMethodService/CheckTripPayment",
                "PricingService/GetPriceAt",
                "CustomerService/FindPayer",
                "CustomerService/AuthorizeOrder",
                "CreditService/ReserveCredit",
                "TripService/GetTrip",
                "BookingService/ReplaceTrip",
            ])
            .fails(&[trip_payment::CARDS_NOT_TAKEN, (StatusCode::CONFLICT, DEBTS_OPEN), NO_IDENTITY, on_account::DESTINATION_REQUIRED, replace::NOT_EDITABLE]),
    ]
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PhoneQuote {
    /// The caller's phone number, in national or international form.
    #[schemars(example = &"+14155550100")]
    pub(crate) phone: Label,
    /// The id of the city.
    #[schemars(example = &"sf")]
    pub(crate) city: Label,
    /// The product. The default is standard.
    #[serde(default)]
    pub(crate) product: Option<Label>,
    /// Where the ride begins.
    pub(crate) pickup: PointView,
    /// Where the ride ends. Without it, the order is open: the taximeter or the distance driven
    /// decides the price.
    #[serde(default)]
    #[schemars(example = json!({"lat": 37.7955, "lon": -122.3937}))]
    pub(crate) dropoff: Option<PointView>,
    /// The stops between the pickup and the destination, in order. At most 4.
    #[serde(default)]
    pub(crate) stops: Vec<QuotedStop>,
    /// The number of passengers, at most the `seats` of the product.
    #[serde(default)]
    #[schemars(example = 2)]
    pub(crate) passengers: Option<u8>,
    /// The number of pieces of luggage, at most 20.
    #[serde(default)]
    #[schemars(example = 1)]
    pub(crate) luggage: Option<u8>,
    /// What the vehicle must offer, such as wheelchair or pets.
    #[serde(default)]
    #[schemars(example = ["child_seat"])]
    pub(crate) needs: Vec<Label>,
    /// When a pre-booked ride begins. The price is valid for this time only. Without it, the pickup
    /// is as soon as possible.
    #[serde(default)]
    pub(crate) pickup_at: Option<Timestamp>,
    /// The customer who pays by invoice, at its own prices. Without it, the caller pays.
    #[serde(default)]
    pub(crate) billing: Option<BillingBody>,
    /// The whole price, with tax, instead of the tariff. The ride can then lead up to 1,000 km
    /// beyond the service area. Only the host fleet can send this, and the audit log records it.
    #[serde(default)]
    pub(crate) agreed_price: Option<AmountParam>,
}

/// `POST /v1/operator/quotes`. An agreed price is recorded here, because its token can be used in
/// an order, an edit or a series.
pub(crate) async fn audited_quote(
    state: Shared,
    operator: Operator,
    LoggedIn(login): LoggedIn,
    fleet: OfFleet,
    key: IdempotencyKey,
    details: ActionDetails,
    body: Body<PhoneQuote>,
) -> Result<Created<QuoteView>, Problem> {
    if login.has_only_own_orders() && body.0.agreed_price.is_some() {
        return Err(own_orders::refusal("agree a price"));
    }
    let agreed = convert::money(body.0.agreed_price.clone().map(Into::into), "").ok();
    let Created(quote) = quote(state, operator, fleet, key, body).await?;
    if let Some(price) = agreed {
        details.set_object(format!("quotes/{}", quote.id));
        details.set_agreed_price(price);
    }
    Ok(Created(quote))
}

/// The price of a ride for a caller.
pub async fn quote(
    State(gateway): Shared,
    Operator(_): Operator,
    OfFleet(fleet): OfFleet,
    key: IdempotencyKey,
    Body(body): Body<PhoneQuote>,
) -> Result<Created<QuoteView>, Problem> {
    if body.agreed_price.is_some() && fleet.is_some() {
        return Err(Problem::field(
            "agreed_price",
            "is only for operators of the host fleet",
        ));
    }
    let basis = body
        .agreed_price
        .map_or(PriceBasis::Tariff, |price| PriceBasis::Agreed(price.into()));
    let id = key.or_generate();
    let phone = caller_phone(&gateway, &body.phone, Some(body.city.as_str()))?;
    let rider = rider_to_quote(&gateway, phone, id).await?;
    let ride = QuoteRequest {
        city: body.city,
        product: body.product,
        pickup: body.pickup,
        dropoff: body.dropoff,
        stops: body.stops,
        passengers: body.passengers,
        luggage: body.luggage,
        needs: body.needs,
        pickup_at: body.pickup_at,
        billing: None,
    };
    let by = OrderedBy::Operator(fleet.as_ref());
    let payer = payer_of_quotes(&gateway.peers, by, body.billing).await?;
    let quote = create_quote_at(
        &gateway,
        rider,
        id,
        ride,
        fleet.as_ref(),
        payer.as_ref(),
        basis,
    )
    .await?;
    Ok(Created(quote))
}

/// A trip that a caller orders.
#[derive(Clone, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PhoneOrder {
    /// The caller's phone number, in national or international form.
    #[schemars(example = &"+14155550100")]
    pub(crate) phone: Label,
    /// The caller's name, at most 100 characters. It replaces the one that is known.
    #[serde(default)]
    #[schemars(example = &"Ana Silva")]
    pub(crate) name: FreeText,
    /// The `token` of the quote from `POST /v1/operator/quotes` for this phone number.
    #[schemars(with = "String", example = &"eyJ0eXAiOiJxdW90ZStqd3QiLCJhbGciOiJFZERTQSJ9.…")]
    pub(crate) quote_token: QuoteToken,
    /// The pickup time of a pre-booking. Without it, the trip has the pickup time of the quote, or
    /// it begins as soon as possible.
    #[serde(default)]
    pub(crate) pickup_at: Option<Timestamp>,
    /// How the caller pays. The default is by card, or on account with `billing`.
    #[serde(default, deserialize_with = "optional_enum_value")]
    #[schemars(with = "Option<EnumName<PaymentMethod>>")]
    pub(crate) payment_method: Option<PaymentMethod>,
    /// The customer who pays by invoice, at its own prices. Without it, the caller pays.
    #[serde(default)]
    pub(crate) billing: Option<BillingBody>,
    /// The id of the caller's card that pays. Without it, their default card pays.
    #[serde(default)]
    #[schemars(with = "Option<Uuid>")]
    pub(crate) card: Option<CardId>,
    /// What the driver should know. At most 200 characters.
    #[serde(default)]
    #[schemars(example = &"rings at the back door")]
    pub(crate) note: FreeText,
    /// Who rides, if it is not the one who orders.
    #[serde(default)]
    pub(crate) passenger: Option<PassengerBody>,
    /// What was chosen for the pickup. Without it, apps show the nearest address.
    #[serde(default)]
    pub(crate) pickup_place: Option<PlaceBody>,
    /// What was chosen for the destination.
    #[serde(default)]
    pub(crate) dropoff_place: Option<PlaceBody>,
    /// What was chosen for the stops of the quote, in their order.
    #[serde(default)]
    pub(crate) stop_places: Vec<Option<PlaceBody>>,
    /// Whether the search for a driver begins only when the passenger is ready (`…/ready`). The
    /// trip needs a pickup time, which is then an estimate.
    #[serde(default)]
    pub(crate) waits_for_call: bool,
    /// The id of this caller's trip that the order corrects. That trip is cancelled without a fee
    /// and without a message to the rider. It stays as it is if the order is rejected. Only the
    /// host fleet can send this. To keep the trip, use `POST /v1/operator/trips/{id}/edit`.
    #[serde(default)]
    #[schemars(with = "Option<Uuid>")]
    pub(crate) replaces: Option<TripId>,
}

impl HasQuote for PhoneOrder {
    fn quote(&self) -> &QuoteToken {
        &self.quote_token
    }
}

/// `POST /v1/operator/trips`
pub async fn book(
    State(gateway): Shared,
    Operator(operator): Operator,
    LoggedIn(login): LoggedIn,
    OfFleet(fleet): OfFleet,
    key: RequiredKey,
    details: ActionDetails,
    Quoted(body, quote): Quoted<PhoneOrder>,
) -> Result<Created<OperatorTripView>, Problem> {
    let request_id = key.id()?.to_string();
    let quote = &quote;
    if quote.claims().is_price_agreed {
        details.set_agreed_price(quote.claims().price);
    }
    if login.has_only_own_orders() && body.replaces.is_some() {
        return Err(own_orders::refusal("replace a trip"));
    }
    if login.has_only_own_orders()
        && (body.card.is_some() || body.payment_method == Some(PaymentMethod::Card))
    {
        return Err(own_orders::refusal("charge a card"));
    }
    let replaced = match body.replaces {
        None => None,
        Some(_) if fleet.is_some() => {
            return Err(Problem::field(
                "replaces",
                "is only for operators of the host fleet",
            ));
        }
        Some(id) => Some(gateway.peers.get_trip(id).await?),
    };
    if replaced
        .as_ref()
        .is_some_and(|old| old.rider != quote.claims().rider.name())
    {
        return Err(Problem::field(
            "replaces",
            "is a trip of another caller; cancel it and book a new one",
        ));
    }
    if let Some(old) = &replaced
        && let Some(trip) = replace::earlier_result(&gateway, old, quote).await?
    {
        details.set_object(&trip.name);
        return Ok(Created(OperatorTripView::with_phone(&trip)));
    }
    let caller = PhoneRider {
        phone: caller_phone(&gateway, &body.phone, Some(quote.claims().city.as_str()))?,
        name: body.name,
    };
    let order = OrderDetails {
        passenger: body.passenger,
        pickup_place: body.pickup_place,
        dropoff_place: body.dropoff_place,
        stop_places: body.stop_places,
    }
    .request(&gateway.shown_cities, quote)?;
    let mut method =
        on_account::payment_method(body.payment_method, body.card, body.billing.as_ref())?;
    let by = OrderedBy::Operator(fleet.as_ref());
    let account = AccountOrder::read(&gateway.peers, by, body.billing).await?;
    let rider = rider_of(&gateway, &caller, quote, fleet.as_ref(), &request_id).await?;
    let cities = &gateway.shown_cities;
    let mut card = body.card;

    let pickup_at = body.pickup_at.or(quote.claims().pickup_at);
    let may_not_charge = method == PaymentMethod::Card
        && match &fleet {
            // Otherwise a phone number would be enough to charge somebody's card.
            _ if login.has_only_own_orders() => true,
            Some(fleet) => is_card_of_stranger(&gateway, fleet, rider, pickup_at).await?,
            None => false,
        };
    if may_not_charge {
        method = payment_in_car(cities, quote).unwrap_or(PaymentMethod::Cash);
        card = None;
    }
    pickup_price::check(&gateway.peers, quote, body.pickup_at).await?;
    let checked = trip_payment::check(&gateway, rider, method, card, quote).await;
    checked.map_err(for_operator)?;
    let request = CreateTripRequest {
        request_id,
        rider: rider.name(),
        quote_token: quote.token().to_owned(),
        pickup_time: body.pickup_at.map(to_timestamp),
        payment_method: method.into(),
        card: card.map(CardId::name).unwrap_or_default(),
        note: body.note.into(),
        booked_by: operator.name(),
        waits_for_call: body.waits_for_call,
        ..order
    };
    let trip = match &replaced {
        Some(old) => replace::replace(&gateway, old, request, quote, account.as_ref()).await?,
        None => create_trip(&gateway, request, account.as_ref()).await?,
    };
    details.set_object(&trip.name);
    Ok(Created(OperatorTripView::with_phone(&trip)))
}

/// Whether a trip by card could be paid with the card of a rider who has nothing to do with this
/// fleet. They pay in the car instead.
async fn is_card_of_stranger(
    gateway: &Gateway,
    fleet: &FleetId,
    rider: RiderId,
    pickup_at: Option<Timestamp>,
) -> Result<bool, Problem> {
    if fleet_access::can_fleet_charge(&gateway.peers, fleet, rider).await? {
        return Ok(false);
    }
    // The card for a trip that is booked ahead is chosen shortly before the pickup. The rider can
    // add their first one until then.
    if pickup_at.is_some() {
        return Ok(true);
    }
    let request = ListCardsRequest {
        rider: rider.name(),
    };
    let listed = call!(gateway.peers.cards, list_cards(request));
    Ok(!listed.await?.cards.is_empty())
}
