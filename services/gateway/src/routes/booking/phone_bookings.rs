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
    trip::v1::{CreateTripRequest, Passenger, PaymentMethod, Trip},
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
        order::{PassengerBody, PlaceBody, present},
        problem::Problem,
        text::{EnumName, FreeText, Label, Line, non_empty, optional_enum_value},
    },
    call,
    callers::{
        access::{Access, Scope},
        audit::ActionDetails,
        auth::Login,
        fleet_access::{self, FleetRule},
        own_orders,
        quote_token::VerifiedQuote,
    },
    gateway::Gateway,
    rest::{
        Shared,
        errors::NO_IDENTITY,
        input::{Body, HasQuote, IdempotencyKey, LoggedIn, Operator, Quoted, RequiredKey},
        output::Created,
        route::{Route, post},
    },
    views::{
        PointView, instant,
        money::AmountParam,
        quote::{QuoteView, QuotedStop},
        trip::OperatorTripView,
    },
    workflows::{
        on_account::{self, AccountOrder, OrderedBy, payer_of_quotes},
        order::{OrderDetails, create_trip, payment_in_car, replace},
        phone_rider::{
            PhoneRider, caller_phone, for_operator, require_payment, rider_of, rider_to_quote,
        },
        quote_request::{PriceBasis, QuoteRequest, create_quote},
        trip_payment::{self, DEBTS_OPEN, pickup_price},
    },
};

pub fn routes() -> Vec<Route> {
    const WRITE: Access = Access::Operator(Scope::TripsWrite);
    vec![
        post("/v1/operator/quotes", WRITE, quote, "Get the price of a ride for a caller")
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
                 their card. So is an order of a key with `orders:write`. A caller can have several trips at the same time. Only the host fleet can book with `billing`, and a key with `orders:write` only for the customers that it names.",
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

/// `POST /v1/operator/quotes`
pub async fn quote(
    State(gateway): Shared,
    Operator(_): Operator,
    LoggedIn(login): LoggedIn,
    key: IdempotencyKey,
    details: ActionDetails,
    Body(body): Body<PhoneQuote>,
) -> Result<Created<QuoteView>, Problem> {
    if body.agreed_price.is_some() && login.has_only_own_orders() {
        return Err(own_orders::refusal("agree a price"));
    }
    if body.agreed_price.is_some() && login.fleet.is_some() {
        return Err(Problem::field(
            "agreed_price",
            "is only for operators of the host fleet",
        ));
    }
    let agreed = convert::money(body.agreed_price.clone().map(Into::into), "").ok();
    let basis = body
        .agreed_price
        .map_or(PriceBasis::Tariff, |price| PriceBasis::Agreed(price.into()));
    let id = key.or_generate();
    let phone = caller_phone(&gateway, &body.phone, Some(body.city.as_str()))?;
    let rider = rider_to_quote(&gateway, phone).await?;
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
    let payer = payer_of_quotes(&gateway.peers, OrderedBy::office(&login), body.billing).await?;
    let quote = create_quote(
        &gateway,
        rider,
        id,
        ride,
        login.fleet.as_ref(),
        payer.as_ref(),
        basis,
    )
    .await?;
    // An agreed price is recorded here, because its token can be used in an order, an edit or a
    // series.
    if let Some(price) = agreed {
        details.set_object(format!("quotes/{}", quote.id));
        details.set_agreed_price(price);
    }
    Ok(Created(quote))
}

/// A trip that a caller orders.
#[derive(Clone, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PhoneOrder {
    /// The caller's phone number, in national or international form.
    #[schemars(example = &"+14155550100")]
    pub(crate) phone: Label,
    /// The caller's name, at most 100 characters. It replaces the one that is known. A key with
    /// `orders:write` renames nobody: the name is that of the trip's passenger, unless the order
    /// has `passenger`.
    #[serde(default)]
    #[schemars(example = &"Ana Silva")]
    pub(crate) name: FreeText,
    /// The `token` of the quote from `POST /v1/operator/quotes` for this phone number.
    #[schemars(with = "String", example = &"eyJ0eXAiOiJxdW90ZStqd3QiLCJhbGciOiJFZERTQSJ9.…")]
    pub(crate) quote_token: String,
    /// The pickup time of a pre-booking. Without it, the trip has the pickup time of the quote, or
    /// it begins as soon as possible.
    #[serde(default)]
    pub(crate) pickup_at: Option<Timestamp>,
    /// How the caller pays. The default is on account with `billing`. Otherwise it is by card for
    /// an operator, and in the car for a key with `orders:write`. Other API keys must send this,
    /// or `card`.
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
    pub(crate) note: Option<FreeText>,
    /// Who rides, if it is not the one who orders.
    #[serde(default, deserialize_with = "present")]
    #[schemars(with = "Option<PassengerBody>")]
    pub(crate) passenger: Option<Option<PassengerBody>>,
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
    pub(crate) waits_for_call: Option<bool>,
    /// The id of this caller's trip that the order corrects. That trip is cancelled without a fee
    /// and without a message to the rider. It stays as it is if the order is rejected. Only the
    /// host fleet can send this. What the order leaves out stays as that trip has it, as in an
    /// edit. A quote that lacks something of that trip, such as a need, is rejected unless it is
    /// from `…/edit/quote`. To keep the trip, use `POST /v1/operator/trips/{id}/edit`.
    #[serde(default)]
    #[schemars(with = "Option<Uuid>")]
    pub(crate) replaces: Option<TripId>,
}

impl HasQuote for PhoneOrder {
    fn quote(&self) -> &str {
        &self.quote_token
    }
}

/// How an order is paid.
struct Payment {
    method: PaymentMethod,
    card: Option<CardId>,
    account: Option<AccountOrder>,
}

impl PhoneOrder {
    /// The trip that the order corrects.
    async fn replaced(
        &self,
        gateway: &Gateway,
        login: &Login,
        quote: &VerifiedQuote,
    ) -> Result<Option<Trip>, Problem> {
        let Some(id) = self.replaces else {
            return Ok(None);
        };
        if login.has_only_own_orders() {
            return Err(own_orders::refusal("replace a trip"));
        }
        if login.fleet.is_some() {
            let problem = "is only for operators of the host fleet";
            return Err(Problem::field("replaces", problem));
        }
        let old = gateway.peers.get_trip(id).await?;
        if old.rider != quote.claims().rider.name() {
            let problem = "is a trip of another caller; cancel it and book a new one";
            return Err(Problem::field("replaces", problem));
        }
        Ok(Some(old))
    }

    /// Who rides, from where and when. `defaults` has what the order leaves out.
    fn ride(
        &self,
        gateway: &Gateway,
        quote: &VerifiedQuote,
        defaults: CreateTripRequest,
    ) -> Result<CreateTripRequest, Problem> {
        let named = OrderDetails {
            passenger: self.passenger.clone().flatten(),
            pickup_place: self.pickup_place.clone(),
            dropoff_place: self.dropoff_place.clone(),
            stop_places: self.stop_places.clone(),
        }
        .request(&gateway.shown_cities, quote)?;
        let mut ride = CreateTripRequest {
            pickup_time: self.pickup_at.map(to_timestamp).or(defaults.pickup_time),
            note: self.note.clone().map_or(defaults.note, Into::into),
            waits_for_call: self.waits_for_call.unwrap_or(defaults.waits_for_call),
            ..defaults
        };
        if self.passenger.is_some() {
            ride.passenger = named.passenger;
        }
        if self.pickup_place.is_some() {
            ride.pickup_place = named.pickup_place;
        }
        if self.dropoff_place.is_some() {
            ride.dropoff_place = named.dropoff_place;
        }
        if !self.stop_places.is_empty() {
            ride.stop_places = named.stop_places;
        }
        Ok(ride)
    }

    /// The caller as the passenger. The driver and the invoice then have the name of this order,
    /// whatever the caller's account says.
    fn caller_as_passenger(&self) -> Result<Option<Passenger>, Problem> {
        let name = Line::<100>::try_from(String::from(self.name.clone()))
            .map_err(|problem| Problem::field("name", problem.to_string()))?;
        Ok(non_empty(name.into()).map(|name| Passenger {
            name,
            phone: String::new(),
        }))
    }

    async fn payment(
        &self,
        gateway: &Gateway,
        login: &Login,
        replaced: Option<&Trip>,
    ) -> Result<Payment, Problem> {
        let billing = self.billing.clone();
        let names_card = self.card.is_some() || self.payment_method == Some(PaymentMethod::Card);
        if names_card && login.has_only_own_orders() {
            return Err(own_orders::refusal("charge a card"));
        }
        let names_other_method = names_card
            || self
                .payment_method
                .is_some_and(|method| method != PaymentMethod::Account);
        if let Some(old) = replaced.filter(|old| old.billing.is_some() && !names_other_method) {
            return Ok(Payment {
                method: PaymentMethod::Account,
                card: None,
                account: Some(AccountOrder::edited(&gateway.peers, old, billing).await?),
            });
        }
        let is_named = self.payment_method.is_some() || names_card || billing.is_some();
        require_payment(login, is_named || replaced.is_some(), "payment_method")?;
        let method = match replaced {
            Some(old) if !is_named => old.payment_method(),
            Some(_) | None => {
                on_account::payment_method(self.payment_method, self.card, billing.as_ref())?
            }
        };
        let former_card = replaced
            .filter(|_| method == PaymentMethod::Card)
            .and_then(|old| CardId::from_name(&old.card).ok());
        Ok(Payment {
            method,
            card: self.card.or(former_card),
            account: AccountOrder::read(&gateway.peers, OrderedBy::office(login), billing).await?,
        })
    }
}

/// `POST /v1/operator/trips`
pub async fn book(
    State(gateway): Shared,
    Operator(operator): Operator,
    LoggedIn(login): LoggedIn,
    key: RequiredKey,
    details: ActionDetails,
    Quoted(body, quote): Quoted<PhoneOrder>,
) -> Result<Created<OperatorTripView>, Problem> {
    let request_id = key.id()?.to_string();
    let quote = &quote;
    if quote.claims().is_price_agreed {
        details.set_agreed_price(quote.claims().price);
    }
    let replaced = body.replaced(&gateway, &login, quote).await?;
    let mut defaults = CreateTripRequest::default();
    if let Some(old) = &replaced {
        if let Some(trip) = replace::earlier_result(&gateway, old, quote).await? {
            details.set_object(&trip.name);
            return Ok(Created(OperatorTripView::with_phone(&trip)));
        }
        defaults = replace::inherited(old, quote.claims(), gateway.clock.now())?;
    } else if login.has_only_own_orders() {
        defaults.passenger = body.caller_as_passenger()?;
    }
    let caller = PhoneRider {
        phone: caller_phone(&gateway, &body.phone, Some(quote.claims().city.as_str()))?,
        name: body.name.clone(),
    };
    let ride = body.ride(&gateway, quote, defaults)?;
    let Payment {
        mut method,
        mut card,
        account,
    } = body.payment(&gateway, &login, replaced.as_ref()).await?;
    let rider = rider_of(&gateway, &caller, quote, &login, &request_id).await?;

    let pickup_at = instant(ride.pickup_time).or(quote.claims().pickup_at);
    let may_not_charge = method == PaymentMethod::Card
        && match &login.fleet {
            // Otherwise a phone number would be enough to charge somebody's card.
            _ if login.has_only_own_orders() => true,
            Some(fleet) => is_card_of_stranger(&gateway, fleet, rider, pickup_at).await?,
            None => false,
        };
    if may_not_charge {
        method = payment_in_car(&gateway.shown_cities, quote).unwrap_or(PaymentMethod::Cash);
        card = None;
    }
    pickup_price::check(&gateway.peers, quote, pickup_at).await?;
    let checked = trip_payment::check(&gateway, rider, method, card, quote).await;
    checked.map_err(for_operator)?;
    let request = CreateTripRequest {
        request_id,
        rider: rider.name(),
        quote_token: quote.token().to_owned(),
        payment_method: method.into(),
        card: card.map(CardId::name).unwrap_or_default(),
        booked_by: operator.name(),
        ..ride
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
