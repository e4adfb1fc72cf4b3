//! The routes for what is said on the phone around a pickup: the passenger is ready or stands elsewhere,
//! which car comes, and that the ride may begin without the code.

use axum::{Json, extract::State};
use hexcab_proto::trip::v1::{ForceStartTripRequest, KeepDriverRequest};
use hexcab_types::DriverId;
use http::StatusCode;
use schemars::JsonSchema;
use serde::Deserialize;
use uuid::Uuid;

use crate::{
    api::{
        order::{PlaceBody, chosen_place},
        problem::Problem,
    },
    call,
    callers::{
        access::{Access, Scope},
        fleet_access::FleetRule,
    },
    peers::required_trip,
    rest::{
        Shared,
        input::{Body, IdempotencyKey, OfFleet, Operator, Rider, Trip},
        note::OperatorNote,
        route::{Route, post},
    },
    views::{
        PointView,
        trip::{OperatorTripView, TripView},
    },
    workflows::{
        on_account::DESTINATION_REQUIRED,
        order::{
            change::{CALL_TOO_LATE, Change, ChangedBy, change_trip},
            pickup::{PICKUP_FIXED, correct_pickup},
            replace::NOT_EDITABLE,
        },
    },
};

pub fn routes() -> Vec<Route> {
    const WRITE: Access = Access::Operator(Scope::TripsWrite);
    const READY: &str = "The search for a driver begins at once, at the booked price. A trip with `waits_for_call` begins only so. This is \
         possible from 12 hours before the pickup time. A ride on account must keep to the customer's rules at the present time, \
         unless an operator of the host fleet calls. A rider is refused if the ride costs more now and the booked time is more than 30 \
         minutes away, or 3 hours with `waits_for_call`.";
    const READY_CALLS: &[&str] = &[
        "TripService/GetTrip",
        "CustomerService/AuthorizeOrder",
        "BookingService/CallTrip",
    ];
    vec![
        post("/v1/trips/{id}/ready", Access::Rider, ready_own, "Dispatch your pre-booking now, because the passenger is ready")
            .details(READY)
            .calls(READY_CALLS)
            .fails(&[CALL_TOO_LATE, DESTINATION_REQUIRED]),
        post("/v1/trips/{id}/pickup", Access::Rider, correct, "Correct the pickup of your trip")
            .details("By at most 250 m and three times, until the ride starts. The price and the driver stay.")
            .calls(&["TripService/GetTrip", "TripService/ListTripEvents", "PricingService/CreateQuote", "BookingService/EditTrips"])
            .fails(&[PICKUP_FIXED, NOT_EDITABLE]),
        post("/v1/operator/trips/{id}/ready", WRITE, ready, "Begin a booked trip, because the passenger is ready")
            .for_fleets(FleetRule::OwnTrip)
            .details(READY)
            .calls(READY_CALLS)
            .fails(&[DESTINATION_REQUIRED]),
        post("/v1/operator/trips/{id}/keep", WRITE, keep, "Keep the car that a caller was told")
            .for_fleets(FleetRule::OwnTrip)
            .details("No swap takes the trip from this driver afterwards. Send it before you read the plate to the caller.")
            .calls(&["TripService/GetTrip", "TripService/KeepDriver"]),
        post("/v1/operator/trips/{id}/start", WRITE, start, "Start a ride without the code")
            .for_fleets(FleetRule::OwnTrip)
            .details("Use this when the rider's phone is empty. The trip's events name the operator and the reason.")
            .calls(&["TripService/ForceStartTrip"]),
    ]
}

/// `POST /v1/trips/{id}/ready`
pub async fn ready_own(
    State(gateway): Shared,
    Rider(rider): Rider,
    Trip(id): Trip,
    key: IdempotencyKey,
) -> Result<Json<TripView>, Problem> {
    let booked = gateway.peers.get_trip(id).await?;
    if booked.rider != rider.name() {
        return Err(Problem::no_such_trip());
    }
    let by = ChangedBy::Rider(rider);
    let trip = change_trip(&gateway, booked, by, key.or_generate(), Change::Ready).await?;
    Ok(Json(TripView::for_rider(&trip)))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct CorrectedPickup {
    /// Where the rider is.
    pub(crate) pickup: PointView,
    /// What was chosen for the pickup. Without it, the former words stay; `{}` removes them.
    #[serde(default)]
    pub(crate) pickup_place: Option<PlaceBody>,
}

/// `POST /v1/trips/{id}/pickup`
pub async fn correct(
    State(gateway): Shared,
    Rider(rider): Rider,
    Trip(id): Trip,
    key: IdempotencyKey,
    Body(body): Body<CorrectedPickup>,
) -> Result<Json<TripView>, Problem> {
    let trip = gateway.peers.get_trip(id).await?;
    if trip.rider != rider.name() {
        return Err(Problem::no_such_trip());
    }
    let place = body.pickup_place.map_or_else(
        || trip.pickup_place.clone(),
        |place| chosen_place(Some(place)),
    );
    let trip = correct_pickup(&gateway, trip, rider, key.or_generate(), body.pickup, place).await?;
    gateway.profiles.load_driver_of(&trip).await;
    Ok(Json(TripView {
        driver_profile: gateway.profiles.seen_driver(&trip),
        ..TripView::for_rider(&trip)
    }))
}

/// `POST /v1/operator/trips/{id}/ready`
pub async fn ready(
    State(gateway): Shared,
    Operator(operator): Operator,
    OfFleet(fleet): OfFleet,
    Trip(id): Trip,
    key: IdempotencyKey,
) -> Result<Json<OperatorTripView>, Problem> {
    let booked = gateway.peers.get_trip(id).await?;
    let by = ChangedBy::operator(operator, fleet.as_ref());
    let trip = change_trip(&gateway, booked, by, key.or_generate(), Change::Ready).await?;
    Ok(Json(OperatorTripView::from(&trip)))
}

/// The car that the operator sees.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct KeptDriver {
    /// The id of its driver. If another one has the trip, the response is `TRIP_CHANGED`. Without
    /// it, the trip stays with the driver in the response.
    #[serde(default)]
    #[schemars(with = "Option<Uuid>")]
    driver: Option<DriverId>,
}

/// `POST /v1/operator/trips/{id}/keep`
pub async fn keep(
    State(gateway): Shared,
    Operator(operator): Operator,
    Trip(id): Trip,
    key: IdempotencyKey,
    Body(body): Body<KeptDriver>,
) -> Result<Json<OperatorTripView>, Problem> {
    let driver = match body.driver {
        Some(driver) => driver.name(),
        None => gateway.peers.get_trip(id).await?.driver,
    };
    if driver.is_empty() {
        let detail = "no driver has accepted the trip, so there is no car to keep";
        return Err(Problem::new(StatusCode::CONFLICT, "NO_DRIVER", detail));
    }
    let request = KeepDriverRequest {
        name: id.name(),
        request_id: key.or_generate().to_string(),
        operator: operator.name(),
        driver,
    };
    let kept = call!(gateway.peers.trip, keep_driver(request)).await?;
    let trip = required_trip(kept.trip)?;
    // The operator reads the plate from this answer.
    gateway.profiles.load_driver_of(&trip).await;
    let mut view = OperatorTripView::from(&trip);
    view.trip.driver_profile = gateway.profiles.seen_driver(&trip);
    Ok(Json(view))
}

/// `POST /v1/operator/trips/{id}/start`
pub async fn start(
    State(gateway): Shared,
    Operator(operator): Operator,
    Trip(id): Trip,
    key: IdempotencyKey,
    Body(body): Body<OperatorNote>,
) -> Result<Json<OperatorTripView>, Problem> {
    let request = ForceStartTripRequest {
        name: id.name(),
        request_id: key.or_generate().to_string(),
        operator: operator.name(),
        note: body.note()?,
    };
    let started = call!(gateway.peers.trip, force_start_trip(request)).await?;
    Ok(Json(OperatorTripView::from(&required_trip(started.trip)?)))
}
