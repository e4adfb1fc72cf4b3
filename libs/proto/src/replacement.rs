//! A trip that was cancelled because an operator booked another one instead. The rider must not be
//! told that their ride is cancelled. Trips of 0.1.4 name their replacement only in a note.

use crate::trip::v1::{CancelledBy, Trip};

const PREFIX: &str = "Replaced by trips/";

/// `replacement` is the name of the new trip.
pub fn note(replacement: &str) -> String {
    format!("Replaced by {replacement}")
}

pub fn was_replaced(trip: &Trip) -> bool {
    let cancellation = trip.cancellation.as_ref();
    cancellation.is_some_and(|it| {
        !it.replaced_by.is_empty()
            || (it.by() == CancelledBy::Operator && it.note.starts_with(PREFIX))
    })
}
