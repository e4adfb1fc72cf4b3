//! Changes an order: its time, its destination, or its start because the passenger is ready.
//!
//! The changed ride passes the same check as a new one. Only the office of the host fleet may
//! override it. A command names the quote that the trip had at the check, so the trip service
//! refuses it if another change came in between.

use hexcab_proto::trip::v1::{
    CallTripRequest, ChangeDestinationRequest, MoveTripRequest, Place, State, Trip, booking_change,
};
use hexcab_types::{DriverId, OperatorId, RequestId, RiderId, Timestamp, id::FleetId};

pub use super::call_price::CALL_TOO_LATE;
use super::{bookings::CheckedChange, call_price};
use crate::{
    api::problem::Problem,
    call,
    callers::quote_token::VerifiedQuote,
    gateway::Gateway,
    peers::{Peers, required_trip},
    views::instant,
    workflows::on_account::{
        change::ChangedOrder,
        check::check_rider,
        credit::{self, Reservation},
        ordered_ride::OrderedRide,
    },
};

#[derive(Debug)]
pub enum Change {
    /// The pickup time of the quote.
    Time(VerifiedQuote),
    Destination(VerifiedQuote, Option<Place>),
    /// The present time becomes the pickup time.
    Ready,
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
    const fn quote(&self) -> Option<&VerifiedQuote> {
        match self {
            Self::Time(quote) | Self::Destination(quote, _) => Some(quote),
            Self::Ready => None,
        }
    }

    /// Whether the trip looks as it does after this change. The trip service then returns the first
    /// result to a retry and refuses any other request, so there is nothing to check.
    fn is_done(&self, trip: &Trip) -> bool {
        match self.quote() {
            Some(quote) => quote.claims().quote.name() == trip.quote,
            None => trip.state() != State::Scheduled,
        }
    }

    /// The pickup time after the change.
    fn pickup_at(&self, trip: &Trip) -> Option<Timestamp> {
        match self {
            Self::Time(quote) => quote.claims().pickup_at,
            Self::Destination(..) => instant(trip.pickup_time.or(trip.create_time)),
            Self::Ready => None,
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
    let request_id = request_id.to_string();
    let reservation = check_as(gateway, &trip, by, &request_id, &change).await?;
    let changed = send(&gateway.peers, trip, by, request_id, change).await;
    // Without an answer the trip may have changed, so the increase stays reserved.
    if changed.as_ref().is_err_and(credit::has_no_trip) {
        reservation.release(&gateway.peers).await;
    }
    changed
}

/// Checks a move, which is then sent together with others.
///
/// # Errors
/// Those of [`change_trip`].
pub async fn check_move(
    gateway: &Gateway,
    trip: Trip,
    by: ChangedBy,
    request_id: RequestId,
    quote: VerifiedQuote,
) -> Result<CheckedChange, Problem> {
    let request = move_request(&trip, by, request_id.to_string(), &quote);
    Ok(CheckedChange {
        reservation: check_as(
            gateway,
            &trip,
            by,
            &request.request_id,
            &Change::Time(quote),
        )
        .await?,
        change: booking_change::Change::Move(request),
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

async fn check_as(
    gateway: &Gateway,
    trip: &Trip,
    by: ChangedBy,
    request_id: &str,
    change: &Change,
) -> Result<Reservation, Problem> {
    Ok(match by {
        ChangedBy::Office(_) => Reservation::default(),
        ChangedBy::Rider(_) => {
            let reservation = check(gateway, trip, request_id, change).await?;
            // This change keeps the price, so it has reserved nothing.
            if matches!(change, Change::Ready) && !change.is_done(trip) {
                call_price::check(&gateway.peers, trip, gateway.clock.now()).await?;
            }
            reservation
        }
        ChangedBy::Driver(_) | ChangedBy::PartnerFleet(_) => {
            let checked = check(gateway, trip, request_id, change).await;
            checked.map_err(without_customer)?
        }
    })
}

/// Checks the customer's rules for a rider's change whose price is only shown.
///
/// # Errors
/// The rule that the changed order would break, or the error of a service.
pub async fn preview(gateway: &Gateway, trip: &Trip, change: &Change) -> Result<(), Problem> {
    match changed_order(gateway, trip, change).await? {
        Some(order) => order.preview(gateway).await,
        None => Ok(()),
    }
}

async fn check(
    gateway: &Gateway,
    trip: &Trip,
    request_id: &str,
    change: &Change,
) -> Result<Reservation, Problem> {
    match changed_order(gateway, trip, change).await? {
        Some(order) => order.check(gateway, request_id).await,
        None => Ok(Reservation::default()),
    }
}

/// The order after the change; none if the rider pays, or if the change is done.
async fn changed_order(
    gateway: &Gateway,
    trip: &Trip,
    change: &Change,
) -> Result<Option<ChangedOrder>, Problem> {
    let Some(billing) = trip.billing.as_ref().filter(|_| !change.is_done(trip)) else {
        return Ok(None);
    };
    if let Some(quote) = change.quote() {
        check_rider(quote, &trip.rider)?;
    }
    let pickup_at = change
        .pickup_at(trip)
        .unwrap_or_else(|| gateway.clock.now());
    let ride = OrderedRide::changed(trip, change.quote(), pickup_at);
    let peers = &gateway.peers;
    let order = match change {
        Change::Time(_) => ChangedOrder::moved(peers, trip, billing, ride).await?,
        Change::Destination(..) | Change::Ready => {
            ChangedOrder::as_ordered(peers, trip, billing, ride).await?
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
    trip: Trip,
    by: ChangedBy,
    request_id: String,
    change: Change,
) -> Result<Trip, Problem> {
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
    required_trip(changed)
}
