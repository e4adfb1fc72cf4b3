//! Books a trip instead of another one. The trip service does both in one transaction.

mod inherit;

use hexcab_proto::trip::v1::{
    CreateTripRequest, ListTripEventsRequest, ReplaceTripRequest, State, Trip,
};
use hexcab_types::TripId;
use http::StatusCode;

pub use self::inherit::inherited;
use crate::{
    api::problem::Problem,
    call,
    callers::quote_token::VerifiedQuote,
    gateway::Gateway,
    peers::required_trip,
    views::instant,
    workflows::on_account::{
        AccountOrder, addresses,
        change::ChangedOrder,
        credit::{self, Reservation},
        ordered_ride::OrderedRide,
    },
};

pub const NOT_EDITABLE: (StatusCode, &str) = (StatusCode::CONFLICT, "NOT_EDITABLE");

/// The trip that has already replaced this one with this quote, if the request is a retry.
///
/// # Errors
/// 409 NOT_EDITABLE if the ride has begun or ended otherwise, or the error of the trip service.
pub async fn earlier_result(
    gateway: &Gateway,
    old: &Trip,
    quote: &VerifiedQuote,
) -> Result<Option<Trip>, Problem> {
    if let Some(cancellation) = &old.cancellation
        && let Ok(id) = TripId::from_name(&cancellation.replaced_by)
    {
        // The new trip can have been edited since, so its first event has the first answer.
        let request = ListTripEventsRequest { name: id.name() };
        let events = call!(gateway.peers.trip, list_trip_events(request))
            .await?
            .events;
        let created = events.into_iter().next().and_then(|event| event.after);
        if let Some(new) = created.filter(|new| new.quote == quote.claims().quote.name()) {
            return Ok(Some(new));
        }
        return Err(Problem {
            detail: format!("somebody has replaced this booking meanwhile; edit the trip {id}"),
            ..not_editable()
        });
    }
    match old.state() {
        State::Scheduled | State::Requested | State::Offered | State::EnRoute | State::Arrived => {
            Ok(None)
        }
        State::Unspecified
        | State::InProgress
        | State::Completed
        | State::Cancelled
        | State::Expired => Err(not_editable()),
    }
}

/// # Errors
/// 409 NOT_EDITABLE, or the error of a service. A refusal leaves the old trip as it is.
pub async fn replace(
    gateway: &Gateway,
    old: &Trip,
    mut new: CreateTripRequest,
    quote: &VerifiedQuote,
    account: Option<&AccountOrder>,
) -> Result<Trip, Problem> {
    let mut reservation = Reservation::default();
    if let Some(order) = account {
        addresses::add_to_order(gateway, &mut new, quote.claims()).await;
        let pickup_at = instant(new.pickup_time)
            .or(quote.claims().pickup_at)
            .unwrap_or_else(|| gateway.clock.now());
        let ride = OrderedRide::new(quote, pickup_at, new.passenger.is_some());
        let (billing, reserved) = ChangedOrder::by_office(order.clone(), ride)
            .check(gateway, &new.request_id, old)
            .await?;
        new.billing = Some(billing);
        reservation = reserved;
    }
    let request = ReplaceTripRequest {
        name: old.name.clone(),
        request_id: new.request_id.clone(),
        replacement: Some(new),
    };
    let replaced = call!(gateway.peers.bookings, replace_trip(request)).await;
    // Without an answer the trip may exist, so its price stays reserved.
    if replaced.as_ref().is_err_and(credit::has_no_trip) {
        reservation.release(&gateway.peers).await;
    }
    let trip = required_trip(replaced.map_err(too_late_as_not_editable)?.trip)?;
    super::observe(gateway, &trip);
    Ok(trip)
}

pub(super) fn too_late_as_not_editable(problem: Problem) -> Problem {
    match problem.reason.as_str() {
        "TRIP_STARTED" | "TRIP_COMPLETED" | "TRIP_CANCELLED" | "TRIP_EXPIRED" => not_editable(),
        _ => problem,
    }
}

fn not_editable() -> Problem {
    let (status, reason) = NOT_EDITABLE;
    Problem::new(
        status,
        reason,
        "the ride has begun or ended, so the booking cannot be edited",
    )
}
