//! The route with which operators find out who calls: their name, open trips, usual addresses and
//! cards.

mod addresses;

use axum::{Json, extract::State};
use hexcab_proto::{
    payment::v1::ListCardsRequest,
    trip::v1::{ListTripsRequest, State as TripState},
};
use hexcab_types::RiderId;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use self::addresses::{UsualAddress, usual_addresses, with_names};
use crate::{
    api::{
        problem::Problem,
        text::{Label, non_empty},
    },
    call,
    callers::{
        access::{Access, Scope},
        audit::ActionDetails,
        fleet_access::{self, FleetRule, Relation},
    },
    gateway::Gateway,
    lookups::order_forms::{order_forms, order_forms_of_phone},
    peers::RIDER_STATES,
    rest::{
        Shared,
        errors::NOT_CONFIGURED,
        input::{Body, LoggedIn, OfFleet, Operator},
        route::{Route, post},
    },
    views::{
        billing::OrderFormView, optional_resource_id, payments::card::CardView,
        trip::OperatorTripView,
    },
    workflows::phone_rider::{caller_phone, find_rider},
};

/// How many of the caller's newest trips are searched for usual addresses.
const TRIPS_SEARCHED: i32 = 100;
/// Maximum number of open trips in an answer, as many as the trip service lists at once. A series
/// alone can have 200 rides.
const OPEN_MAX: i32 = 1_000;

pub fn routes() -> Vec<Route> {
    const WRITE: Access = Access::Operator(Scope::TripsWrite);
    vec![
        post("/v1/operator/callers/find", WRITE, find, "Find a caller by their phone number")
            .for_fleets(FleetRule::Limited)
            .details(
                "With their open trips, usual addresses and cards. A number without an account is no error. A partner fleet knows only \
                 the riders of its own rides, and the cards of those who have requested one of them in the app.",
            )
            .calls(&["RiderService/FindRider", "TripService/ListTrips"])
            .fails(NOT_CONFIGURED),
    ]
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct CallerBody {
    /// The phone number, national or international. Spaces, dashes and brackets are ignored.
    #[schemars(example = &"+14155550100")]
    phone: Label,
    /// The id of the city, for the country of a national number. It is needed only if the gateway
    /// serves several countries.
    #[serde(default)]
    city: Option<Label>,
}

/// A caller.
#[derive(Serialize, JsonSchema)]
pub struct CallerView {
    /// The phone number in international form, without spaces.
    #[schemars(example = &"+14155550100")]
    phone: String,
    /// The id of the rider; null if the number has no account.
    #[schemars(with = "Option<Uuid>")]
    rider: Option<String>,
    /// The name, as an operator wrote it.
    #[schemars(example = &"Ana Silva")]
    name: Option<String>,
    /// All running trips and pre-bookings, the next one first.
    open_trips: Vec<OperatorTripView>,
    /// Where the last trips began, stopped and ended, the most frequent and recent first. At most 8.
    addresses: Vec<UsualAddress>,
    /// The cards that can pay. Without a card, the caller pays in cash.
    cards: Vec<CardView>,
    /// The customers of which the caller is a member. A partner fleet gets none.
    customers: Vec<OrderFormView>,
}

/// `POST /v1/operator/callers/find`. The number is in the body, so that it gets into no log of
/// addresses.
pub async fn find(
    State(gateway): Shared,
    Operator(_): Operator,
    LoggedIn(caller): LoggedIn,
    OfFleet(fleet): OfFleet,
    details: ActionDetails,
    Body(body): Body<CallerBody>,
) -> Result<Json<CallerView>, Problem> {
    let phone = caller_phone(&gateway, &body.phone, body.city.as_ref().map(Label::as_str))?;
    let mut found = find_rider(&gateway, phone).await?;
    let mut has_cards = true;
    if let (Some(fleet), Some(rider)) = (&fleet, &mut found.rider) {
        let id = RiderId::from_name(&rider.name).map_err(|_| Problem::internal())?;
        let relation = fleet_access::relation(&gateway.peers, fleet, id).await?;
        has_cards = relation == Relation::Requested;
        match relation {
            Relation::None => found.rider = None,
            Relation::Booked => rider.full_name.clear(),
            Relation::Driven | Relation::Requested => {}
        }
    }
    let Some(rider) = found.rider else {
        let customers = match fleet {
            Some(_) => Vec::new(),
            None => or_none(order_forms_of_phone(&gateway.peers, found.phone.clone()).await),
        };
        return Ok(Json(CallerView {
            phone: found.phone,
            rider: None,
            name: None,
            open_trips: Vec::new(),
            addresses: Vec::new(),
            cards: Vec::new(),
            customers,
        }));
    };
    details.set_object(&rider.name);
    let newest = ListTripsRequest {
        rider: rider.name.clone(),
        page_size: TRIPS_SEARCHED,
        fleet: fleet_access::name(fleet.as_ref()),
        ..ListTripsRequest::default()
    };
    // The next rides of a long series are not among the newest trips.
    let open = ListTripsRequest {
        states: RIDER_STATES
            .into_iter()
            .chain([TripState::Scheduled])
            .map(i32::from)
            .collect(),
        page_size: OPEN_MAX,
        ..newest.clone()
    };
    let peers = &gateway.peers;
    let (newest, open) = tokio::try_join!(peers.list_trips(newest), peers.list_trips(open))?;
    let trips = newest.trips;
    let mut open = open.trips;
    open.sort_by_key(|trip| trip.pickup_time.map_or(0, |at| at.seconds));
    Ok(Json(CallerView {
        phone: found.phone,
        rider: optional_resource_id(&rider.name),
        name: non_empty(rider.full_name),
        open_trips: open
            .iter()
            .map(|trip| OperatorTripView::for_caller(trip, &caller))
            .collect(),
        addresses: with_names(&gateway, usual_addresses(&trips)).await,
        customers: match fleet {
            Some(_) => Vec::new(),
            None => customers(&gateway, &rider.name).await,
        },
        cards: if has_cards {
            cards(&gateway, rider.name).await
        } else {
            Vec::new()
        },
    }))
}

/// The cards of a rider. While payment is unavailable, the operator can book a trip in cash.
async fn cards(gateway: &Gateway, rider: String) -> Vec<CardView> {
    let request = ListCardsRequest { rider };
    let cards = call!(gateway.peers.cards, list_cards(request));
    match cards.await {
        Ok(listed) => listed.cards.into_iter().map(Into::into).collect(),
        Err(problem) => {
            tracing::warn!(%problem, "payment cannot list the cards of a caller");
            Vec::new()
        }
    }
}

/// The customers of which a rider is a member. Without them, the operator can still choose any one.
async fn customers(gateway: &Gateway, rider: &str) -> Vec<OrderFormView> {
    let Ok(rider) = RiderId::from_name(rider) else {
        return Vec::new();
    };
    or_none(order_forms(&gateway.peers, rider).await)
}

fn or_none(forms: Result<Vec<OrderFormView>, Problem>) -> Vec<OrderFormView> {
    forms.unwrap_or_else(|problem| {
        tracing::warn!(%problem, "identity cannot list the customers of a caller");
        Vec::new()
    })
}
