//! A trip that was cancelled because an operator booked another one instead. The rider must not be
//! told that their ride is cancelled. Stored events without `replaced_by` name the replacement only
//! in the cancellation's note.

use crate::trip::v1::{CancelledBy, Trip};

const PREFIX: &str = "Replaced by trips/";

pub fn was_replaced(trip: &Trip) -> bool {
    let cancellation = trip.cancellation.as_ref();
    cancellation.is_some_and(|it| {
        !it.replaced_by.is_empty()
            || (it.by() == CancelledBy::Operator && it.note.starts_with(PREFIX))
    })
}
