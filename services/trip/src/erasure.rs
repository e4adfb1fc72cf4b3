//! Removes what leads to a person from their trips, when their account is erased: the exact places
//! and the stops of a rider's trips, their passengers, what the vehicle had to offer, their notes
//! for the driver, cost centres and fields for invoices, their objections, and the notes of
//! operators. Trips, their times, their prices and who paid them stay.

use hexcab_bus::{Failure, Incoming};
use hexcab_proto::{
    common::v1::LatLng,
    convert::point,
    erased::ErasedPerson,
    trip::v1::{TripEvent, trip_event::Event},
};
use prost::Message as _;

use crate::{
    domain::records::erasure::rounded,
    store::{ExecuteError, TripStore},
};

/// Handles an event of identity. Repeating this does no harm, so the inbox has no record of it.
///
/// # Errors
/// If the event is invalid, or the database is not available.
pub async fn handle(trips: &TripStore, event: &Incoming) -> Result<(), Failure> {
    let Some(person) = ErasedPerson::from_event(&event.decode()?)
        .map_err(|error| Failure::Poison(error.to_string()))?
    else {
        return Ok(());
    };
    let erased = trips.erase(person, without_personal_data).await;
    erased.map_err(|error| Failure::Dependency(error.into()))?;
    let erased = trips.erase_objections(person).await;
    erased.map_err(|error| Failure::Dependency(error.into()))?;
    if let ErasedPerson::Driver(driver) = person {
        let forgotten = trips.set_text_offers(driver, false).await;
        forgotten.map_err(|error| Failure::Dependency(error.into()))?;
    }
    tracing::info!(
        ?person,
        "removed personal data from the trips of an erased account"
    );
    Ok(())
}

/// Returns a stored event without personal data of this person, or none if it has no such data.
///
/// # Errors
/// If the event cannot be decoded, which is a bug.
fn without_personal_data(
    payload: &[u8],
    person: ErasedPerson,
) -> Result<Option<Vec<u8>>, ExecuteError> {
    let unreadable = |error| ExecuteError::Unreadable(format!("the event of a trip: {error}"));
    let before = TripEvent::decode(payload).map_err(unreadable)?;
    let mut event = before.clone();
    if let Some(trip) = &mut event.after {
        if matches!(person, ErasedPerson::Rider(_)) {
            trip.pickup = trip.pickup.map(rounded_place);
            trip.dropoff = trip.dropoff.map(rounded_place);
            trip.pickup_place = None;
            trip.dropoff_place = None;
            trip.stops.clear();
            trip.passenger = None;
            trip.note.clear();
            trip.needs.clear();
            if let Some(billing) = &mut trip.billing {
                billing.cost_centre.clear();
                billing.fields.clear();
            }
        }
        if let Some(cancellation) = &mut trip.cancellation {
            cancellation.note.clear();
        }
        if let Some(completion) = &mut trip.completion {
            completion.note.clear();
        }
    }
    if let Some(Event::Released(released)) = &mut event.event {
        released.note.clear();
    }
    if let Some(Event::Started(started)) = &mut event.event {
        started.note.clear();
    }
    if let Some(Event::OfferMade(made)) = &mut event.event {
        made.note.clear();
    }
    if let Some(Event::Promised(promised)) = &mut event.event {
        promised.note.clear();
    }
    if let Some(Event::PromiseEnded(ended)) = &mut event.event {
        ended.note.clear();
    }
    Ok((event != before).then(|| event.encode_to_vec()))
}

fn rounded_place(place: LatLng) -> LatLng {
    point(Some(place), "place").map_or(place, |place| rounded(place).into())
}
