//! Edits a booking by replacing its trip. Price, payer, credit limit and dispatch are then decided
//! as for any order, and no service needs a second set of rules for a changed one.
//!
//! Invariant: the new trip is created first, so a refused edit leaves the booking as it was.

use hexcab_proto::{
    replacement,
    trip::v1::{ForceEndTripRequest, State, Trip},
};
use hexcab_types::{OperatorId, RequestId, TripId};
use http::StatusCode;

use crate::{api::problem::Problem, call, callers::request_ids, gateway::Gateway};

pub const NOT_EDITABLE: (StatusCode, &str) = (StatusCode::CONFLICT, "NOT_EDITABLE");

/// The trip, if its ride has not begun. One that was replaced passes, too, because this request may
/// have done that before its response was lost.
///
/// # Errors
/// 409 NOT_EDITABLE, or the error of the trip service.
pub async fn editable(gateway: &Gateway, id: TripId) -> Result<Trip, Problem> {
    let trip = gateway.peers.get_trip(id).await?;
    let is_editable = match trip.state() {
        State::Scheduled | State::Requested | State::Offered | State::EnRoute | State::Arrived => {
            true
        }
        State::Cancelled => replacement::was_replaced(&trip),
        State::Unspecified | State::InProgress | State::Completed | State::Expired => false,
    };
    if is_editable {
        Ok(trip)
    } else {
        Err(not_editable())
    }
}

/// Cancels the old trip without a fee. If it has ended meanwhile, the new one is cancelled instead.
///
/// # Errors
/// 409 NOT_EDITABLE, or the error of the trip service, after which the request can be retried.
pub async fn finish(
    gateway: &Gateway,
    old: &Trip,
    new: &Trip,
    operator: OperatorId,
    key: RequestId,
) -> Result<(), Problem> {
    let end = async |trip: &Trip, part: &str, note: String| {
        let request = ForceEndTripRequest {
            name: trip.name.clone(),
            request_id: request_ids::part(key, part).to_string(),
            operator: operator.name(),
            note,
        };
        call!(gateway.peers.trip, force_end_trip(request)).await
    };
    match end(old, "replaced", replacement::note(&new.name)).await {
        Ok(_) => Ok(()),
        Err(problem) if problem.comes_back() => Err(problem),
        Err(_) => {
            end(
                new,
                "undone",
                "The edited booking had already ended".to_owned(),
            )
            .await?;
            Err(not_editable())
        }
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
