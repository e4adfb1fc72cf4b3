//! What a replacement takes over from its trip. The rule is that of an edit: what it does not name
//! stays. A signed quote cannot be completed, so one that lacks something is refused.

use hexcab_proto::{
    common::v1::LatLng,
    trip::v1::{CreateTripRequest, Place, State, Trip},
};
use hexcab_types::{Point, QuoteClaims, Timestamp};
use http::StatusCode;

use crate::{
    api::problem::Problem,
    views::{instant, resource_id, trip::chosen_needs},
};

/// What a quote is for if its request names no product.
const DEFAULT_PRODUCT: &str = "standard";

/// The order that replaces a trip and names nothing, apart from its way to pay.
///
/// # Errors
/// 400 QUOTE_FOR_ANOTHER_RIDE if the quote lacks something that the trip has.
pub fn inherited(
    old: &Trip,
    quote: &QuoteClaims,
    now: Timestamp,
) -> Result<CreateTripRequest, Problem> {
    // The quote of an edit is derived from the trip, so each difference was asked for.
    let is_derived = quote.former.is_some();
    let lacking = lacking(old, quote);
    if !is_derived && !lacking.is_empty() {
        return Err(incomplete(old, &lacking));
    }
    let is_scheduled = old.state() == State::Scheduled;
    let lacks_time =
        quote.pickup_at.is_none() && instant(old.pickup_time).is_some_and(|at| at > now);
    let is_for_now = lacks_time && is_derived;
    Ok(CreateTripRequest {
        pickup_time: old.pickup_time.filter(|_| lacks_time && !is_for_now),
        waits_for_call: old.waits_for_call && is_scheduled && !is_for_now,
        note: old.note.clone(),
        passenger: old.passenger.clone(),
        pickup_place: unmoved(old.pickup_place.as_ref(), old.pickup, quote.pickup),
        dropoff_place: unmoved(old.dropoff_place.as_ref(), old.dropoff, quote.dropoff),
        stop_places: quote
            .journey
            .stops
            .iter()
            .map(|new| {
                old.stops
                    .iter()
                    .find_map(|stop| unmoved(stop.place.as_ref(), stop.point, new.point))
                    .unwrap_or_default()
            })
            .collect(),
        ..CreateTripRequest::default()
    })
}

/// The words for a point that has moved would send the driver to the wrong door.
fn unmoved(place: Option<&Place>, before: Option<LatLng>, after: Point) -> Option<Place> {
    place.filter(|_| before == Some(after.into())).cloned()
}

/// What the trip has, and the request for the quote has left out.
fn lacking(old: &Trip, quote: &QuoteClaims) -> Vec<String> {
    let journey = &quote.journey;
    let quoted_needs = quote.needs.names();
    let needs = chosen_needs(old)
        .into_iter()
        .filter(|need| !quoted_needs.contains(need))
        .map(|need| format!("the need {need}"));
    let others = [
        (
            old.product != DEFAULT_PRODUCT && quote.product.as_str() == DEFAULT_PRODUCT,
            format!("the product {}", old.product),
        ),
        (
            !old.has_no_destination && journey.has_no_destination,
            "the destination".to_owned(),
        ),
        (
            !old.stops.is_empty() && journey.stops.is_empty(),
            "the stops".to_owned(),
        ),
        (
            old.passenger_count > 1 && journey.passenger_count == 0,
            format!("the {} passengers", old.passenger_count),
        ),
        (
            old.luggage_count > 0 && journey.luggage_count == 0,
            "the luggage".to_owned(),
        ),
    ]
    .into_iter()
    .filter_map(|(is_lacking, what)| is_lacking.then_some(what));
    needs.chain(others).collect()
}

fn incomplete(old: &Trip, lacking: &[String]) -> Problem {
    let detail = format!(
        "the quote lacks {} of the trip that it replaces; get it from POST /v1/operator/trips/{}/edit/quote, which changes only what you name",
        lacking.join(" and "),
        resource_id(&old.name)
    );
    Problem {
        field: Some("quote_token".to_owned()),
        ..Problem::new(StatusCode::BAD_REQUEST, "QUOTE_FOR_ANOTHER_RIDE", detail)
    }
}
