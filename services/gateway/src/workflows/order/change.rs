//! Checks and saves every change of a trip: an edit, another time, another destination, or its start
//! because the passenger is ready. The routes only turn their requests into a [`Change`].
//!
//! The changed ride passes the same check as a new one, and only the office changes an agreed
//! price. A command names the quote or the version that was checked, so the trip service refuses it
//! if another change came in between. Credit that a crash leaves reserved expires by itself.

use hexcab_proto::{
    pricing::v1::GetQuoteRequest,
    trip::v1::{
        CallTripRequest, ChangeDestinationRequest, EditTripsRequest, ListTripEventsRequest,
        MoveTripRequest, PaymentMethod, Place, State, Trip, TripEdit, booking_change,
    },
};
use hexcab_types::{
    DriverId, OperatorId, RequestId, RiderId, Timestamp,
    id::{CustomerId, FleetId},
};
use http::StatusCode;

pub use super::call_price::CALL_TOO_LATE;
use super::{bookings::CheckedChange, call_price, replace::too_late_as_not_editable};
use crate::{
    api::{billing::BillingBody, problem::Problem},
    call,
    callers::quote_token::VerifiedQuote,
    gateway::Gateway,
    peers::{Peers, required_trip},
    views::instant,
    workflows::{
        on_account::{
            AccountOrder,
            change::{CHANGE_NEEDS_OPERATOR, ChangedOrder},
            check::check_rider,
            credit::{self, Reservation},
            ordered_ride::OrderedRide,
        },
        phone_rider::for_operator,
        trip_payment,
    },
};

#[derive(Debug)]
pub enum Change {
    /// The pickup time of the quote.
    Time(VerifiedQuote),
    Destination(VerifiedQuote, Option<Place>),
    /// The present time becomes the pickup time.
    Ready,
    Edit(Box<Edit>),
}

#[derive(Debug)]
pub struct Edit {
    pub(super) sent: TripEdit,
    pub(super) quote: Option<VerifiedQuote>,
    /// Another payer, cost centre or fields.
    pub(super) billing: Option<BillingBody>,
}

/// Who changes a trip. The route has checked that they may see it.
#[derive(Debug, Clone, Copy)]
pub enum ChangedBy {
    Rider(RiderId),
    Driver(DriverId),
    /// An operator or API key of the host fleet.
    Office(OperatorId),
    /// An operator or API key of a partner fleet, which earns more if the ride costs more.
    PartnerFleet(OperatorId),
}

impl ChangedBy {
    pub const fn operator(operator: OperatorId, fleet: Option<&FleetId>) -> Self {
        match fleet {
            Some(_) => Self::PartnerFleet(operator),
            None => Self::Office(operator),
        }
    }

    fn name(self) -> String {
        match self {
            Self::Rider(rider) => rider.name(),
            Self::Driver(driver) => driver.name(),
            Self::Office(operator) | Self::PartnerFleet(operator) => operator.name(),
        }
    }
}

impl Change {
    fn quote(&self) -> Option<&VerifiedQuote> {
        match self {
            Self::Time(quote) | Self::Destination(quote, _) => Some(quote),
            Self::Edit(edit) => edit.quote.as_ref(),
            Self::Ready => None,
        }
    }

    /// Whether the trip looks as it does after this change. The trip service then returns the first
    /// result to a retry and refuses any other request, so there is nothing to check.
    fn is_done(&self, trip: &Trip) -> bool {
        match self {
            Self::Time(quote) | Self::Destination(quote, _) => {
                quote.claims().quote.name() == trip.quote
            }
            Self::Ready => trip.state() != State::Scheduled,
            Self::Edit(edit) => edit.sent.version != trip.version,
        }
    }

    /// The pickup time after the change.
    fn pickup_at(&self, trip: &Trip) -> Option<Timestamp> {
        match (self, self.quote()) {
            (Self::Time(_) | Self::Edit(_), Some(quote)) => quote.claims().pickup_at,
            (Self::Ready, _) => None,
            (Self::Time(_) | Self::Edit(_) | Self::Destination(..), _) => {
                instant(trip.pickup_time.or(trip.create_time))
            }
        }
    }
}

/// Checks a change and applies it. Returns the changed trip.
///
/// # Errors
/// The rule or limit that the changed order would break, or the error of a service.
pub async fn change_trip(
    gateway: &Gateway,
    trip: Trip,
    by: ChangedBy,
    request_id: RequestId,
    change: Change,
) -> Result<Trip, Problem> {
    required_trip(
        change_trips(gateway, vec![(trip, change)], by, request_id)
            .await?
            .pop(),
    )
}

/// Like [`change_trip`]. Several changes must be edits, which change all of their trips or none.
///
/// # Errors
/// Those of [`change_trip`].
pub async fn change_trips(
    gateway: &Gateway,
    mut changes: Vec<(Trip, Change)>,
    by: ChangedBy,
    request_id: RequestId,
) -> Result<Vec<Trip>, Problem> {
    let request_id = request_id.to_string();
    let mut reservations = Vec::new();
    let changed = async {
        for (trip, change) in &mut changes {
            reservations.push(check(gateway, trip, by, &request_id, change).await?);
        }
        send(&gateway.peers, changes, by, request_id).await
    }
    .await;
    // Without an answer the trips may have changed, so the increases stay reserved.
    if changed.as_ref().is_err_and(credit::has_no_trip) {
        for reservation in reservations {
            reservation.release(&gateway.peers).await;
        }
    }
    changed
}

/// Checks a move, which is then sent together with others.
///
/// # Errors
/// Those of [`change_trip`].
pub async fn check_move(
    gateway: &Gateway,
    mut trip: Trip,
    by: ChangedBy,
    request_id: RequestId,
    quote: VerifiedQuote,
) -> Result<CheckedChange, Problem> {
    let request_id = request_id.to_string();
    let mut change = Change::Time(quote.clone());
    Ok(CheckedChange {
        reservation: check(gateway, &mut trip, by, &request_id, &mut change).await?,
        change: booking_change::Change::Move(move_request(&trip, by, request_id, &quote)),
    })
}

fn move_request(
    trip: &Trip,
    by: ChangedBy,
    request_id: String,
    quote: &VerifiedQuote,
) -> MoveTripRequest {
    let is_rider = matches!(by, ChangedBy::Rider(_));
    MoveTripRequest {
        name: trip.name.clone(),
        request_id,
        quote_token: quote.token().to_owned(),
        operator: if is_rider { String::new() } else { by.name() },
        checked_quote: trip.quote.clone(),
    }
}

/// A retry gets its first result, even if a later change has made the rules refuse it. It is then
/// sent for the quote that it gave the trip, so the trip service refuses anything but a retry.
async fn check(
    gateway: &Gateway,
    trip: &mut Trip,
    by: ChangedBy,
    request_id: &str,
    change: &mut Change,
) -> Result<Reservation, Problem> {
    let checked = check_rules(gateway, trip, by, request_id, change).await;
    if checked.is_err()
        && let Change::Time(quote) | Change::Destination(quote, _) = change
        && had_quote(&gateway.peers, trip, quote).await
    {
        trip.quote = quote.claims().quote.name();
        return Ok(Reservation::default());
    }
    checked
}

async fn had_quote(peers: &Peers, trip: &Trip, quote: &VerifiedQuote) -> bool {
    let request = ListTripEventsRequest {
        name: trip.name.clone(),
    };
    let name = quote.claims().quote.name();
    call!(peers.trip, list_trip_events(request))
        .await
        .is_ok_and(|history| {
            history
                .events
                .iter()
                .flat_map(|event| &event.after)
                .any(|earlier| earlier.quote == name)
        })
}

/// Also completes an edit with what the other services have answered.
async fn check_rules(
    gateway: &Gateway,
    trip: &Trip,
    by: ChangedBy,
    request_id: &str,
    change: &mut Change,
) -> Result<Reservation, Problem> {
    if change.is_done(trip) {
        return Ok(Reservation::default());
    }
    check_agreed_price(&gateway.peers, trip, by, change.quote()).await?;
    if let Change::Edit(edit) = change
        && edit.sent.payment_method() == PaymentMethod::Card
    {
        trip_payment::check_card(gateway, &trip.rider, &edit.sent.card)
            .await
            .map_err(for_operator)?;
    }
    let mut reservation = Reservation::default();
    let checked = async {
        if let Some(order) = changed_order(gateway, trip, by, change).await? {
            let (billing, reserved) = order.check(gateway, request_id, trip).await?;
            reservation = reserved;
            if let Change::Edit(edit) = change {
                edit.sent.billing = edit.billing.is_some().then_some(billing);
            }
        }
        Ok(())
    }
    .await;
    match by {
        ChangedBy::Rider(_) | ChangedBy::Office(_) => checked?,
        ChangedBy::Driver(_) | ChangedBy::PartnerFleet(_) => checked.map_err(without_customer)?,
    }
    // This change keeps the price, so it has reserved nothing.
    if matches!((by, change), (ChangedBy::Rider(_), Change::Ready)) {
        call_price::check(&gateway.peers, trip, gateway.clock.now()).await?;
    }
    Ok(reservation)
}

/// Checks the customer's rules for a rider's change whose price is only shown.
///
/// # Errors
/// The rule that the changed order would break, or the error of a service.
pub async fn preview(
    gateway: &Gateway,
    trip: &Trip,
    rider: RiderId,
    change: &Change,
) -> Result<(), Problem> {
    match changed_order(gateway, trip, ChangedBy::Rider(rider), change).await? {
        Some(order) => order.preview(gateway).await,
        None => Ok(()),
    }
}

/// # Errors
/// 409 CHANGE_NEEDS_OPERATOR if somebody else than the office would change an agreed price.
pub async fn check_agreed_price(
    peers: &Peers,
    trip: &Trip,
    by: ChangedBy,
    quote: Option<&VerifiedQuote>,
) -> Result<(), Problem> {
    let Some(claims) = quote
        .map(VerifiedQuote::claims)
        .filter(|_| !matches!(by, ChangedBy::Office(_)))
    else {
        return Ok(());
    };
    let changes_it = match claims.former.or(claims.replaces) {
        Some(_) => claims.changes_agreed_price,
        // A move can name the quote of a new order, which knows nothing of the trip.
        None => has_agreed_price(peers, trip).await?,
    };
    if !changes_it {
        return Ok(());
    }
    let (status, reason) = CHANGE_NEEDS_OPERATOR;
    Err(Problem::new(
        status,
        reason,
        "the price of this ride was agreed with the office, so only the office can change it; call it",
    ))
}

async fn has_agreed_price(peers: &Peers, trip: &Trip) -> Result<bool, Problem> {
    let request = GetQuoteRequest {
        name: trip.quote.clone(),
    };
    match call!(peers.pricing, get_quote(request)).await {
        Ok(response) => Ok(response.quote.is_some_and(|quote| quote.is_price_agreed)),
        Err(problem) if problem.status == StatusCode::NOT_FOUND => Ok(false),
        Err(problem) => Err(problem),
    }
}

/// Whether the quote orders the same ride, except for its time, its stops and its destination.
fn changes_only_time_or_route(trip: &Trip, quote: &VerifiedQuote) -> bool {
    let claims = quote.claims();
    let journey = &claims.journey;
    let agrees_on_price = claims.is_price_agreed && trip.fare != Some(claims.price.into());
    let customer = trip.billing.as_ref().map(|billing| &billing.customer);
    !agrees_on_price
        && customer == claims.customer.map(CustomerId::name).as_ref()
        && trip.pickup == Some(claims.pickup.into())
        && trip.product == claims.product.as_str()
        && trip.needs == claims.needs.names()
        // An order that names no number is for one passenger.
        && trip.passenger_count.max(1) == i32::from(journey.passenger_count.max(1))
        && trip.luggage_count == i32::from(journey.luggage_count)
}

/// The order on account after the change, if it has to be checked. On every path, the office
/// overrides the customer's rules and limits for a new time or route, so that it can help a
/// passenger. Its other changes pass them like its orders.
async fn changed_order(
    gateway: &Gateway,
    trip: &Trip,
    by: ChangedBy,
    change: &Change,
) -> Result<Option<ChangedOrder>, Problem> {
    let peers = &gateway.peers;
    let ride = || {
        if let Some(quote) = change.quote() {
            check_rider(quote, &trip.rider)?;
        }
        let pickup_at = change
            .pickup_at(trip)
            .unwrap_or_else(|| gateway.clock.now());
        Ok::<_, Problem>(OrderedRide::changed(trip, change.quote(), pickup_at))
    };
    let order = match (by, change, &trip.billing) {
        (ChangedBy::Office(_), Change::Edit(edit), _) if edit.billing.is_some() => {
            let order = AccountOrder::edited(peers, trip, edit.billing.clone()).await?;
            ChangedOrder::by_office(order, ride()?.with_new_billing())
        }
        (ChangedBy::Office(_), Change::Edit(edit), Some(_))
            if edit.sent.payment_method() == PaymentMethod::Unspecified
                && edit
                    .quote
                    .as_ref()
                    .is_some_and(|quote| !changes_only_time_or_route(trip, quote)) =>
        {
            ChangedOrder::by_office(AccountOrder::edited(peers, trip, None).await?, ride()?)
        }
        (ChangedBy::Office(_), ..) | (_, _, None) => return Ok(None),
        (_, Change::Time(_), Some(billing)) => {
            ChangedOrder::moved(peers, trip, billing, ride()?).await?
        }
        (_, Change::Destination(..) | Change::Ready | Change::Edit(_), Some(billing)) => {
            ChangedOrder::as_ordered(peers, trip, billing, ride()?).await?
        }
    };
    Ok(Some(order))
}

/// Drivers and partner fleets must not learn who pays, and the titles of a customer's areas tell it.
fn without_customer(problem: Problem) -> Problem {
    if problem.comes_back() {
        return problem;
    }
    Problem {
        detail: "the account that pays for this ride does not allow the change; ask the office"
            .to_owned(),
        ..problem
    }
}

async fn send(
    peers: &Peers,
    changes: Vec<(Trip, Change)>,
    by: ChangedBy,
    request_id: String,
) -> Result<Vec<Trip>, Problem> {
    let mut edits = Vec::new();
    for (trip, change) in changes {
        let changed = match change {
            Change::Time(quote) => {
                let request = move_request(&trip, by, request_id, &quote);
                call!(peers.bookings, move_trip(request)).await?.trip
            }
            // The new quote names the one that it replaces.
            Change::Destination(quote, dropoff_place) => {
                let request = ChangeDestinationRequest {
                    name: trip.name,
                    request_id,
                    by: by.name(),
                    quote_token: quote.token().to_owned(),
                    dropoff_place,
                };
                call!(peers.trip, change_destination(request)).await?.trip
            }
            Change::Edit(edit) => {
                edits.push(edit.sent);
                continue;
            }
            Change::Ready => {
                let request = CallTripRequest {
                    name: trip.name,
                    request_id,
                    by: by.name(),
                    checked_quote: trip.quote,
                };
                call!(peers.bookings, call_trip(request)).await?.trip
            }
        };
        return Ok(vec![required_trip(changed)?]);
    }
    let mut request = EditTripsRequest {
        request_id,
        edits,
        ..EditTripsRequest::default()
    };
    match by {
        ChangedBy::Rider(rider) => request.rider = rider.name(),
        ChangedBy::Driver(_) | ChangedBy::Office(_) | ChangedBy::PartnerFleet(_) => {
            request.operator = by.name()
        }
    }
    let edited = call!(peers.bookings, edit_trips(request)).await;
    Ok(edited.map_err(too_late_as_not_editable)?.trips)
}
