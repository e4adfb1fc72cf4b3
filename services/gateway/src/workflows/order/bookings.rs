//! Sends the checked changes of several bookings as one command, so that a crash leaves all of them
//! or none.

use hexcab_proto::trip::v1::{
    BookingChange, CancelTripRequest, ChangeBookingsRequest, ForceEndTripRequest, Trip,
    booking_change::Change,
};
use http::StatusCode;

use crate::{
    api::problem::Problem,
    call,
    peers::{Peers, required_trip},
    workflows::on_account::credit::{self, Reservation},
};

pub struct CheckedChange {
    pub(super) change: Change,
    pub(super) reservation: Reservation,
}

impl CheckedChange {
    pub fn cancel(request: CancelTripRequest) -> Self {
        Self {
            change: Change::Cancel(request),
            reservation: Reservation::default(),
        }
    }

    pub fn force_end(request: ForceEndTripRequest) -> Self {
        Self {
            change: Change::ForceEnd(request),
            reservation: Reservation::default(),
        }
    }
}

/// Returns a result for each change, in their order.
pub async fn apply(peers: &Peers, checked: Vec<CheckedChange>) -> Vec<Result<Trip, Problem>> {
    let results = match checked.as_slice() {
        [] => Vec::new(),
        [only] => vec![send_one(peers, only.change.clone()).await],
        several => send_together(peers, several)
            .await
            .unwrap_or_else(|problem| vec![Err(problem); several.len()]),
    };
    for (checked, result) in checked.into_iter().zip(&results) {
        // Without an answer the trip may have changed, so the increase stays reserved.
        if result.as_ref().is_err_and(credit::has_no_trip) {
            checked.reservation.release(peers).await;
        }
    }
    results
}

async fn send_one(peers: &Peers, change: Change) -> Result<Trip, Problem> {
    required_trip(match change {
        Change::Cancel(request) => call!(peers.trip, cancel_trip(request)).await?.trip,
        Change::ForceEnd(request) => call!(peers.trip, force_end_trip(request)).await?.trip,
        Change::Move(request) => call!(peers.bookings, move_trip(request)).await?.trip,
    })
}

async fn send_together(
    peers: &Peers,
    checked: &[CheckedChange],
) -> Result<Vec<Result<Trip, Problem>>, Problem> {
    let changes = checked.iter().map(|it| BookingChange {
        change: Some(it.change.clone()),
    });
    let request = ChangeBookingsRequest {
        changes: changes.collect(),
    };
    let changed = call!(peers.bookings, change_bookings(request)).await?.trips;
    Ok(changed
        .into_iter()
        .map(|it| {
            it.trip
                .ok_or_else(|| Problem::new(StatusCode::CONFLICT, &it.reason, it.detail))
        })
        .collect())
}
