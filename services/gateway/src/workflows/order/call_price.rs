//! Checks the price of a booked trip whose rider is ready long before or after its pickup time.
//!
//! The trip keeps its booked price, so a rider could book for the morning and ride at night for the
//! price of the day. Tariffs and surge are compared, but not the traffic.

use chrono::TimeDelta;
use hexcab_proto::{convert::to_timestamp, pricing::v1::GetPriceAtRequest, trip::v1::Trip};
use hexcab_types::Timestamp;
use http::StatusCode;

use crate::{api::problem::Problem, call, peers::Peers, views::instant};

pub const CALL_TOO_LATE: (StatusCode, &str) = (StatusCode::CONFLICT, "CALL_TOO_LATE");

/// How far from the booked time a will-call trip keeps its price under any tariff. Its time is an
/// estimate, and a treatment can end hours earlier or later.
const WILL_CALL_GRACE: TimeDelta = TimeDelta::hours(3);
/// The same for a trip with a fixed pickup time.
const GRACE: TimeDelta = TimeDelta::minutes(30);
/// Pricing refuses a pickup time that has passed when the request arrives.
const PRICED_AHEAD: TimeDelta = TimeDelta::minutes(1);

/// Checks that the trip is near its booked time, or costs no more now. If pricing does not answer,
/// the booked price counts.
///
/// # Errors
/// 409 CALL_TOO_EARLY or CALL_TOO_LATE.
pub async fn check(peers: &Peers, trip: &Trip, now: Timestamp) -> Result<(), Problem> {
    let booked_at = instant(trip.pickup_time).unwrap_or(now);
    let grace = if trip.waits_for_call {
        WILL_CALL_GRACE
    } else {
        GRACE
    };
    // A taximeter has the tariff of the ride's real time.
    let has_taximeter = trip.meter.as_ref().is_some_and(|meter| !meter.is_by_way);
    // Otherwise a rider could avoid surge by booking for a little later, and calling immediately.
    let is_just_booked =
        now < booked_at && instant(trip.create_time).is_some_and(|at| now - at < GRACE);
    if ((booked_at - now).abs() <= grace && !is_just_booked) || has_taximeter {
        return Ok(());
    }
    let request = GetPriceAtRequest {
        quote: trip.quote.clone(),
        pickup_time: Some(to_timestamp(now + PRICED_AHEAD)),
    };
    let price = match call!(peers.pricing, get_price_at(request)).await {
        Ok(response) => response.price.unwrap_or_default(),
        Err(problem) => {
            tracing::warn!(%problem, "cannot compare the booked price of a called trip with the present one");
            return Ok(());
        }
    };
    if trip
        .fare
        .as_ref()
        .is_none_or(|fare| price.amount_minor <= fare.amount_minor)
    {
        return Ok(());
    }
    let (status, reason) = if now < booked_at {
        (StatusCode::CONFLICT, "CALL_TOO_EARLY")
    } else {
        CALL_TOO_LATE
    };
    let detail = "the ride costs more now than at its booked time; move it to the time that you need, or call the office";
    Err(Problem::new(status, reason, detail))
}
