//! What the driver's positions show before a no-show is reported, and the operator's no-show, which
//! costs the fee whatever they show.

use axum::{Json, extract::State};
use hexcab_proto::trip::v1::{ReportNoShowRequest, TrackEvidence, TrackFinding, Trip as TripState};
use http::StatusCode;
use schemars::JsonSchema;
use serde::Serialize;

use crate::{
    api::problem::Problem,
    call,
    callers::access::{Access, Scope},
    gateway::Gateway,
    peers::required_trip,
    rest::{
        Shared,
        input::{Body, Driver, IdempotencyKey, Operator, Trip},
        note::OperatorNote,
        route::{Route, get, post},
    },
    sessions::tracks::pickup::{Occasion, check_trip},
    views::{evidence::EvidenceView, trip::OperatorTripView},
};

pub fn routes() -> Vec<Route> {
    const READS: &[&str] = &["TripService/GetTrip", "LocationService/ListTrackPositions"];
    vec![
        get("/v1/trips/{id}/no-show", Access::Driver, preview_own, "Check whether a no-show would cost the fee")
            .details("It does if `evidence.finding` is WAITED, and the driver was not late.")
            .calls(READS),
        get("/v1/operator/trips/{id}/no-show", Access::Operator(Scope::TripsRead), preview, "Check whether a driver has waited at the pickup")
            .calls(READS),
        post("/v1/operator/trips/{id}/no-show", Access::Operator(Scope::TripsWrite), report, "Report a no-show in place of the driver")
            .details("The rider pays the fee even if the driver's positions do not support it, unless the driver was late.")
            .calls(&["TripService/GetTrip", "LocationService/ListTrackPositions", "TripService/ReportNoShow"])
            .fails(&[(StatusCode::CONFLICT, "NO_DRIVER")]),
    ]
}

/// What the driver's positions show at this moment.
#[derive(Serialize, JsonSchema)]
pub struct NoShowPreview {
    /// Null unless the driver is on the way to the pickup or waits there.
    evidence: Option<EvidenceView>,
}

async fn evidence(gateway: &Gateway, trip: &TripState) -> Option<TrackEvidence> {
    check_trip(&gateway.driver_context, trip, Occasion::NoShow).await
}

/// `GET /v1/trips/{id}/no-show`
pub async fn preview_own(
    State(gateway): Shared,
    Driver(driver): Driver,
    Trip(id): Trip,
) -> Result<Json<NoShowPreview>, Problem> {
    let trip = gateway.peers.get_trip(id).await?;
    if trip.driver != driver.name() {
        return Err(Problem::no_such_trip());
    }
    let evidence = evidence(&gateway, &trip).await.as_ref().map(Into::into);
    Ok(Json(NoShowPreview { evidence }))
}

/// `GET /v1/operator/trips/{id}/no-show`
pub async fn preview(
    State(gateway): Shared,
    Operator(_): Operator,
    Trip(id): Trip,
) -> Result<Json<NoShowPreview>, Problem> {
    let trip = gateway.peers.get_trip(id).await?;
    let evidence = evidence(&gateway, &trip).await.as_ref().map(Into::into);
    Ok(Json(NoShowPreview { evidence }))
}

/// `POST /v1/operator/trips/{id}/no-show`
pub async fn report(
    State(gateway): Shared,
    Operator(operator): Operator,
    Trip(id): Trip,
    key: IdempotencyKey,
    Body(body): Body<OperatorNote>,
) -> Result<Json<OperatorTripView>, Problem> {
    let note = body.note()?;
    let trip = gateway.peers.get_trip(id).await?;
    if trip.driver.is_empty() {
        let detail = "the trip has no driver who could have waited; end it instead";
        return Err(Problem::new(StatusCode::CONFLICT, "NO_DRIVER", detail));
    }
    let unknown = TrackEvidence {
        finding: TrackFinding::NoPositions.into(),
        ..TrackEvidence::default()
    };
    let request = ReportNoShowRequest {
        name: id.name(),
        request_id: key.or_generate().to_string(),
        evidence: Some(TrackEvidence {
            operator: operator.name(),
            ..evidence(&gateway, &trip).await.unwrap_or(unknown)
        }),
        driver: trip.driver,
    };
    tracing::info!(trip.id = %id, %operator, note, "an operator reports a no-show");
    let response = call!(gateway.peers.trip, report_no_show(request)).await?;
    Ok(Json(OperatorTripView::from(&required_trip(response.trip)?)))
}
