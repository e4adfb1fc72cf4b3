//! Cancels booked trips, such as the rest of a series.

use axum::{Json, extract::State};
use hexcab_proto::trip::v1::{ForceEndTripRequest, cancel_trip_request::By};
use hexcab_types::TripId;
use schemars::JsonSchema;
use serde::Deserialize;
use uuid::Uuid;

use super::change::{ChangedBookings, booked, cancellation, change_all};
use crate::{
    api::{problem::Problem, text::FreeText},
    callers::request_ids,
    rest::{
        Shared,
        input::{Body, Operator, RequiredKey, Rider},
    },
    views::trip::{OperatorTripView, TripView},
    workflows::order::bookings::CheckedChange,
};

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct CancelOwnBody {
    /// The ids of the trips, at most 200.
    #[schemars(with = "Vec<Uuid>")]
    trips: Vec<TripId>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct CancelBody {
    /// The ids of the trips, at most 200.
    #[schemars(with = "Vec<Uuid>")]
    trips: Vec<TripId>,
    /// The reason.
    #[schemars(example = &"the patient is in hospital")]
    note: FreeText,
}

/// `POST /v1/bookings/cancel`
pub async fn cancel_own(
    State(gateway): Shared,
    Rider(rider): Rider,
    key: RequiredKey,
    Body(body): Body<CancelOwnBody>,
) -> Result<Json<ChangedBookings<TripView>>, Problem> {
    let key = key.id()?;
    let by = By::Rider(rider.name());
    let gateway = &gateway;
    let changed = change_all(gateway, body.trips, |id| {
        let by = by.clone();
        async move {
            let trip = booked(gateway, id, Some(rider)).await?;
            Ok(cancellation(gateway, &trip, request_ids::part(key, id), by).await)
        }
    });
    Ok(Json(changed.await?.with(TripView::for_rider)))
}

/// `POST /v1/operator/bookings/cancel`
pub async fn cancel(
    State(gateway): Shared,
    Operator(operator): Operator,
    key: RequiredKey,
    Body(body): Body<CancelBody>,
) -> Result<Json<ChangedBookings<OperatorTripView>>, Problem> {
    let key = key.id()?;
    let note = String::from(body.note);
    if note.trim().is_empty() {
        return Err(Problem::field("note", "is required: state the reason"));
    }
    let gateway = &gateway;
    let changed = change_all(gateway, body.trips, |id| {
        let request = ForceEndTripRequest {
            name: id.name(),
            request_id: request_ids::part(key, id).to_string(),
            operator: operator.name(),
            note: note.clone(),
        };
        async move {
            booked(gateway, id, None).await?;
            Ok(CheckedChange::force_end(request))
        }
    });
    Ok(Json(
        changed.await?.with(|trip| OperatorTripView::from(trip)),
    ))
}
