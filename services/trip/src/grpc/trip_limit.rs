//! Adds the city's numbers to the refusal of a rider who has too many trips. A stored refusal has
//! no data, so they are those of the present rules.

use hexcab_chassis::status;
use hexcab_types::TripId;
use tonic::{Code, Status};

use crate::{
    domain::{Refusal, TripLimits},
    status::DOMAIN,
    store::{ExecuteError, TripStore},
};

pub fn message(refusal: Refusal, limits: Option<TripLimits>) -> String {
    let (kind, rider, office) = match (refusal, limits) {
        (Refusal::TooManyOpenTrips, Some(TripLimits { rider, office })) => {
            ("open", rider.open, office.open)
        }
        (Refusal::TooManyBookedTrips, Some(TripLimits { rider, office })) => {
            ("booked", rider.booked, office.booked)
        }
        _ => return refusal.to_string(),
    };
    format!(
        "{refusal}. The limit is {rider} (trip.rider_{kind}_max), and {office} for operators and desks (trip.office_{kind}_max)"
    )
}

pub fn order_error(error: ExecuteError, limits: Option<TripLimits>) -> Status {
    match limit_refusal(&error) {
        Some(refusal) => {
            let message = message(refusal, limits);
            status::error(Code::FailedPrecondition, refusal.reason(), DOMAIN, message)
        }
        None => error.into(),
    }
}

pub async fn change_error(error: ExecuteError, trips: &TripStore, id: TripId) -> Status {
    if limit_refusal(&error).is_none() {
        return error.into();
    }
    let order = trips.get(id).await.ok().map(|trip| trip.order);
    let limits = order.and_then(|order| trips.trip_limits(&order.city, &order.product));
    order_error(error, limits)
}

const fn limit_refusal(error: &ExecuteError) -> Option<Refusal> {
    if let ExecuteError::Refused(
        refusal @ (Refusal::TooManyOpenTrips | Refusal::TooManyBookedTrips),
    ) = error
    {
        Some(*refusal)
    } else {
        None
    }
}
