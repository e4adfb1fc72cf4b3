//! Lets a rider correct their pickup by a short distance. The price and the driver stay.

use hexcab_proto::{
    convert,
    trip::v1::{ListTripEventsRequest, Place, Trip, TripEdit, TripEvent, trip_event::Event},
};
use hexcab_types::{Point, RequestId, RiderId};
use http::StatusCode;

use super::{
    change::{Change, ChangedBy, Edit, change_trip},
    change_quote::quote_change,
    edit_request::RideChanges,
};
use crate::{
    api::problem::Problem, call, callers::request_ids, gateway::Gateway, views::PointView,
};

pub const PICKUP_FIXED: (StatusCode, &str) = (StatusCode::CONFLICT, "PICKUP_FIXED");
/// From the ordered pickup. Pricing keeps a price within the same distance.
const DISTANCE_MAX_M: f64 = 250.0;
/// Each correction lets the free waiting begin again.
const CORRECTIONS_MAX: usize = 3;

/// # Errors
/// 409 PICKUP_FIXED or NOT_EDITABLE, or the error of a service.
pub async fn correct_pickup(
    gateway: &Gateway,
    trip: Trip,
    rider: RiderId,
    request_id: RequestId,
    pickup: PointView,
    place: Option<Place>,
) -> Result<Trip, Problem> {
    let is_same_point = convert::point(trip.pickup, "").ok() == Some(pickup.point("pickup")?);
    if is_same_point && place == trip.pickup_place {
        return Ok(trip);
    }
    let request = ListTripEventsRequest {
        name: trip.name.clone(),
    };
    let events = call!(gateway.peers.trip, list_trip_events(request))
        .await?
        .events;
    if ordered_pickup(&events).is_some_and(|ordered| {
        pickup
            .point("pickup")
            .is_ok_and(|new| ordered.distance_m(new) > DISTANCE_MAX_M)
    }) {
        return Err(fixed(
            "the pickup can move by at most 250 m; order another ride, or call the office",
        ));
    }
    let changes = RideChanges {
        pickup: Some(pickup),
        ..RideChanges::default()
    };
    let token = quote_change(
        gateway,
        &trip,
        request_ids::part(request_id, "quote"),
        changes,
    )
    .await?
    .token;
    let quote = gateway.quote_verifier.verify(&token).await?;
    // A retry gets the quote of the first request, which the trip has by now.
    if quote.claims().quote.name() == trip.quote {
        return Ok(trip);
    }
    if events.iter().filter(|event| is_correction(event)).count() >= CORRECTIONS_MAX {
        return Err(fixed(
            "the pickup was already corrected three times; tell the driver where you are",
        ));
    }
    if Some(quote.claims().price.into()) != trip.fare {
        return Err(fixed(
            "the ride would have another price from there; order another ride, or call the office",
        ));
    }
    let sent = TripEdit {
        name: trip.name.clone(),
        version: trip.version,
        quote_token: token,
        pickup_place: place,
        ..TripEdit::default()
    };
    let change = Change::Edit(Box::new(Edit {
        sent,
        quote: Some(quote),
        billing: None,
    }));
    change_trip(gateway, trip, ChangedBy::Rider(rider), request_id, change).await
}

fn is_correction(event: &TripEvent) -> bool {
    matches!(&event.event, Some(Event::Edited(edited)) if edited.operator.is_empty())
}

/// The pickup before the rider's corrections, so that small steps do not add up.
fn ordered_pickup(events: &[TripEvent]) -> Option<Point> {
    let pickup = |event: &TripEvent| convert::point(event.after.as_ref()?.pickup, "").ok();
    let moved_by_office = events
        .windows(2)
        .rfind(|pair| pickup(&pair[0]) != pickup(&pair[1]) && !is_correction(&pair[1]));
    pickup(moved_by_office.map_or(events.first()?, |pair| &pair[1]))
}

fn fixed(detail: &str) -> Problem {
    let (status, reason) = PICKUP_FIXED;
    Problem::new(status, reason, detail)
}
