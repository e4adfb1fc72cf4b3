//! Converts the events of an edited and of an overdue trip to protos.

use hexcab_proto::trip::v1 as proto;

use hexcab_types::DriverId;

use super::{name_or_empty, state};
use crate::domain::{Actor, Edited, EditedPart, State};

pub fn edited(edited: &Edited) -> proto::TripEdited {
    proto::TripEdited {
        operator: match edited.by {
            Actor::Operator(operator) => operator.name(),
            Actor::Rider(_) | Actor::Driver(_) => String::new(),
        },
        has_new_phone: edited.has_new_phone,
        parts: edited.parts.iter().map(|it| part(*it).into()).collect(),
        former_state: state(&edited.former_state).into(),
        former_driver: name_or_empty(edited.former_driver()),
        former_fare: Some(edited.former_fare.into()),
        is_further_trip: edited.is_further_trip,
    }
}

/// The state before a ride was recorded for this driver, and the other driver who expected it.
pub(super) fn former(before: Option<&State>, driver: DriverId) -> (i32, String) {
    let other = before
        .and_then(State::expected_driver)
        .filter(|other| *other != driver);
    (
        before.map_or(0, |before| state(before).into()),
        name_or_empty(other),
    )
}

pub fn overdue(former_state: &State) -> proto::TripOverdue {
    proto::TripOverdue {
        former_state: state(former_state).into(),
        former_driver: name_or_empty(former_state.expected_driver()),
    }
}

const fn part(part: EditedPart) -> proto::EditedPart {
    match part {
        EditedPart::Time => proto::EditedPart::Time,
        EditedPart::Pickup => proto::EditedPart::Pickup,
        EditedPart::Destination => proto::EditedPart::Destination,
        EditedPart::Vehicle => proto::EditedPart::Vehicle,
        EditedPart::Payment => proto::EditedPart::Payment,
        EditedPart::Price => proto::EditedPart::Price,
        EditedPart::Passenger => proto::EditedPart::Passenger,
        EditedPart::Note => proto::EditedPart::Note,
        EditedPart::Invoice => proto::EditedPart::Invoice,
    }
}
