//! The note of a trip that was cancelled because an operator edited it. The edited booking is a
//! new trip, so the rider must not be told that their ride is cancelled.

use crate::trip::v1::{CancelledBy, Trip};

const PREFIX: &str = "Replaced by trips/";

/// `replacement` is the name of the new trip.
pub fn note(replacement: &str) -> String {
    format!("Replaced by {replacement}")
}

pub fn was_replaced(trip: &Trip) -> bool {
    let cancellation = trip.cancellation.as_ref();
    cancellation.is_some_and(|it| it.by() == CancelledBy::Operator && it.note.starts_with(PREFIX))
}
