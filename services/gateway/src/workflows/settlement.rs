//! Settles a trip: who drove, the fare, and what was collected. The trip service completes an open
//! trip with these values. One that has ended never changes, so payment corrects its money instead.

use hexcab_proto::{
    common::v1::Money,
    identity::v1::GetDriverRequest,
    payment::v1::{self as payment, CorrectTripRequest},
    trip::v1::{ListTripsRequest, PaymentMethod, SettleTripRequest, Trip},
};
use hexcab_types::TripId;

use crate::{
    api::problem::Problem,
    call,
    callers::{
        access::{Access, Scope},
        auth::Login,
    },
    gateway::Gateway,
    peers::{Peers, required_trip},
};

const ENDED: [&str; 3] = ["TRIP_COMPLETED", "TRIP_CANCELLED", "TRIP_EXPIRED"];

/// Returns the trip, and the correction if the trip had ended.
///
/// # Errors
/// The refusal of the trip service or of payment.
pub async fn settle(
    gateway: &Gateway,
    login: Login,
    id: TripId,
    trip: &Trip,
    request: SettleTripRequest,
) -> Result<(Trip, Option<payment::Correction>), Problem> {
    let peers = &gateway.peers;
    check_driver(peers, trip, &request.driver).await?;
    // The trip service is always asked first, because a retry must get its first answer.
    match call!(peers.trip, settle_trip(request.clone())).await {
        Ok(settled) => return Ok((required_trip(settled.trip)?, None)),
        Err(problem) if !ENDED.contains(&problem.reason.as_str()) => return Err(problem),
        Err(_) => {}
    }
    let trip = peers.get_trip(id).await?;
    // Correcting a charge can give money back, which needs the right to refund.
    if is_positive(trip.charge.as_ref()) {
        Access::Operator(Scope::PaymentsWrite).check(&Ok(login))?;
    }
    if !request.extras.is_empty() {
        return Err(Problem::field(
            "costs",
            "cannot be added to a trip that has ended; include them in the fare",
        ));
    }
    let paid_with = match request.paid_with() {
        PaymentMethod::Cash => payment::PaymentMethod::Cash,
        PaymentMethod::Terminal => payment::PaymentMethod::Terminal,
        PaymentMethod::Unspecified | PaymentMethod::Card | PaymentMethod::Account => {
            payment::PaymentMethod::Unspecified
        }
    };
    let request = CorrectTripRequest {
        request_id: request.request_id,
        trip: Some(trip.clone()),
        operator: request.operator,
        note: request.note,
        driver: request.driver,
        fare: request.fare,
        collected: request.collected,
        paid_with: paid_with.into(),
    };
    let corrected = call!(peers.payment, correct_trip(request)).await?;
    Ok((trip, corrected.correction))
}

fn is_positive(amount: Option<&Money>) -> bool {
    amount.is_some_and(|amount| amount.amount_minor > 0)
}

/// A mistyped id would be paid for the ride.
async fn check_driver(peers: &Peers, trip: &Trip, driver: &str) -> Result<(), Problem> {
    if driver.is_empty() || trip.driver == driver {
        return Ok(());
    }
    // In a test city, drivers need no account.
    let request = ListTripsRequest {
        driver: driver.to_owned(),
        page_size: 1,
        ..ListTripsRequest::default()
    };
    let has_driven = !peers.list_trips(request).await?.trips.is_empty()
        || trip.excluded_drivers.iter().any(|had| had == driver);
    if let Some(identity) = peers.identity().ok().filter(|_| !has_driven) {
        let request = GetDriverRequest {
            name: driver.to_owned(),
        };
        call!(identity.drivers, get_driver(request)).await?;
    }
    Ok(())
}
