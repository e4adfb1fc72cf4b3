//! Changes several booked trips at once. A trip that cannot be changed does not stop the others.

use futures::{StreamExt as _, TryFutureExt as _, stream};
use hexcab_proto::{
    convert::EnumText as _,
    trip::v1::{
        CancelReason, CancelTripRequest, State as TripState, Trip as TripProto,
        cancel_trip_request::By,
    },
};
use hexcab_types::{RequestId, RiderId, TripId};
use http::StatusCode;
use schemars::JsonSchema;
use serde::Serialize;
use uuid::Uuid;

use crate::{
    api::problem::Problem,
    gateway::Gateway,
    sessions::tracks::pickup::{Occasion, check_trip},
    views::resource_id,
    workflows::{
        order::bookings::{self, CheckedChange},
        series::plan::RIDES_MAX,
    },
};

/// How many trips are changed at the same time.
const AT_ONCE: usize = 8;

/// What became of the trips.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "ChangedBookingsOf{T}")]
pub struct ChangedBookings<T> {
    /// The trips after the change.
    trips: Vec<T>,
    /// The trips that did not change.
    failed: Vec<UnchangedTrip>,
}

/// A trip that did not change.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
struct UnchangedTrip {
    /// The id of the trip.
    #[schemars(with = "Uuid")]
    trip: String,
    /// The reason code.
    #[schemars(example = &"NOT_SCHEDULED")]
    reason: String,
    /// What is wrong, for people.
    #[schemars(example = &"the trip is not waiting for a booked time")]
    detail: String,
}

/// Checks each trip, and then changes those that have passed in one transaction.
pub(super) async fn change_all<F: Future<Output = Result<CheckedChange, Problem>>>(
    gateway: &Gateway,
    trips: Vec<TripId>,
    check: impl Fn(TripId) -> F,
) -> Result<ChangedBookings<TripProto>, Problem> {
    let checked = for_each_trip(trips, |id| check(id).map_ok(move |change| (id, change))).await?;
    let (ids, changes): (Vec<TripId>, Vec<CheckedChange>) = checked.trips.into_iter().unzip();
    let results = bookings::apply(&gateway.peers, changes).await;
    let mut changed = sort_out(ids.into_iter().zip(results).collect())?;
    changed.failed.splice(..0, checked.failed);
    Ok(changed)
}

pub(super) async fn for_each_trip<T, F: Future<Output = Result<T, Problem>>>(
    trips: Vec<TripId>,
    change: impl Fn(TripId) -> F,
) -> Result<ChangedBookings<T>, Problem> {
    if trips.is_empty() || trips.len() > RIDES_MAX {
        let problem = format!("must have 1 to {RIDES_MAX} entries");
        return Err(Problem::field("trips", problem));
    }
    let results: Vec<(TripId, Result<T, Problem>)> = stream::iter(trips)
        .map(|trip| {
            let changed = change(trip);
            async move { (trip, changed.await) }
        })
        .buffered(AT_ONCE)
        .collect()
        .await;
    sort_out(results)
}

/// An error that a retry can resolve fails the whole request.
fn sort_out<T>(results: Vec<(TripId, Result<T, Problem>)>) -> Result<ChangedBookings<T>, Problem> {
    let mut all = ChangedBookings {
        trips: Vec::new(),
        failed: Vec::new(),
    };
    for (id, result) in results {
        match result {
            Ok(trip) => all.trips.push(trip),
            Err(problem) if problem.comes_back() => return Err(problem),
            Err(problem) => all.failed.push(UnchangedTrip {
                trip: resource_id(&id.name()),
                reason: problem.reason,
                detail: problem.detail,
            }),
        }
    }
    Ok(all)
}

impl ChangedBookings<TripProto> {
    pub(super) fn with<T>(self, view: impl Fn(&TripProto) -> T) -> ChangedBookings<T> {
        ChangedBookings {
            trips: self.trips.iter().map(view).collect(),
            failed: self.failed,
        }
    }
}

/// The trip if it is booked ahead, or cancelled: an earlier attempt of the same request may have
/// done that, and the trip service knows whether it was this request. `owner` limits it to the
/// trips of a rider.
pub(super) async fn booked(
    gateway: &Gateway,
    id: TripId,
    owner: Option<RiderId>,
) -> Result<TripProto, Problem> {
    let trip = own_trip(gateway, id, owner).await?;
    if ![TripState::Scheduled, TripState::Cancelled].contains(&trip.state()) {
        let detail = format!(
            "the trip is {}; only trips whose search has not begun can be changed here",
            trip.state().text()
        );
        return Err(Problem::new(StatusCode::CONFLICT, "NOT_SCHEDULED", detail));
    }
    Ok(trip)
}

/// Like [`booked`], but the search for a driver may have begun.
pub(super) async fn movable(
    gateway: &Gateway,
    id: TripId,
    owner: Option<RiderId>,
) -> Result<TripProto, Problem> {
    let trip = own_trip(gateway, id, owner).await?;
    let detail = match trip.state() {
        TripState::Scheduled | TripState::Requested | TripState::Offered | TripState::Cancelled => {
            return Ok(trip);
        }
        TripState::EnRoute | TripState::Arrived | TripState::InProgress => {
            "a driver has accepted the trip; cancel it and book another one"
        }
        TripState::Unspecified | TripState::Completed | TripState::Expired => "the trip has ended",
    };
    Err(Problem::new(StatusCode::CONFLICT, "NOT_SCHEDULED", detail))
}

async fn own_trip(
    gateway: &Gateway,
    id: TripId,
    owner: Option<RiderId>,
) -> Result<TripProto, Problem> {
    let trip = gateway.peers.get_trip(id).await?;
    if owner.is_some_and(|rider| trip.rider != rider.name()) {
        return Err(Problem::no_such_trip());
    }
    Ok(trip)
}

pub(super) async fn cancellation(
    gateway: &Gateway,
    trip: &TripProto,
    request_id: RequestId,
    by: By,
) -> CheckedChange {
    let request = CancelTripRequest {
        name: trip.name.clone(),
        request_id: request_id.to_string(),
        by: Some(by),
        reason: CancelReason::ChangedMind.into(),
        evidence: check_trip(&gateway.driver_context, trip, Occasion::Cancellation).await,
    };
    CheckedChange::cancel(request)
}
