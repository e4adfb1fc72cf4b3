//! Allows for messages that are late because of an upgrade.
//!
//! An older notification service skips the kinds of events that it does not know, and handles them
//! after its upgrade (ADR 41). Their messages can therefore follow those of later events. They
//! must still exist once, and must not be early.

use super::{ExpectedMessage, Message};

const ADDED_KINDS: &str = include_str!("../../../../../libs/bus/added-kinds.txt");

pub(super) fn may_be_late(event_kind: &str) -> bool {
    ADDED_KINDS.lines().any(|added| added == event_kind)
}

/// Moves the messages that may be late to the later places at which they were found. It works from
/// the newest message back, and stops at the first difference that a delay does not explain.
pub(super) fn move_late_messages(expected: &mut [ExpectedMessage], found: &[(i64, Message)]) {
    for (place, (_, message)) in (0..expected.len()).rev().zip(found.iter().rev()) {
        if expected[place].message == *message {
            continue;
        }
        let late = expected[..place]
            .iter()
            .rposition(|earlier| earlier.may_be_late && earlier.message == *message);
        let Some(late) = late else { return };
        expected[late..=place].rotate_left(1);
    }
}

/// The numbers of the found messages that may be late. Both lists must be in the same order.
pub(super) fn late_numbers(
    expected: &[ExpectedMessage],
    found: &[(i64, Message)],
) -> impl Iterator<Item = i64> {
    expected
        .iter()
        .rev()
        .zip(found.iter().rev())
        .filter(|(expected, _)| expected.may_be_late)
        .map(|(_, (seq, _))| *seq)
}
