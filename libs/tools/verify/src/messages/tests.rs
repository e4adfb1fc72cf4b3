//! The rules are those of notification, and the newest difference between two lists is found.

#[path = "../../../../../services/notification/src/events/tests/samples.rs"]
mod samples;

use super::*;

#[test]
fn the_same_people_are_notified_as_by_the_service() {
    for (event, expected) in samples::samples() {
        let found = notified(&event);
        assert_eq!(found, expected, "{event:?}");
        assert!(found.iter().all(|(_, kind)| KINDS.contains(kind)));
    }
}

#[test]
fn numbers_have_no_gaps_except_after_a_restore() {
    for (seqs, last_seq, is_right) in [
        (&[][..], 7, true),
        (&[3, 4, 5], 5, true),
        (&[3, 5], 5, false),
        (&[3, 4], 5, false),
        (&[3, 4], 3, false),
        (&[3, 101, 102], 102, true),
        (&[3, 102], 102, false),
        (&[3, 4], 100, true),
    ] {
        let found = are_without_gaps(seqs, last_seq, &[100]);
        assert_eq!(found, is_right, "{seqs:?} until {last_seq}");
    }
}

#[test]
fn the_newest_difference_is_described() {
    let message = |kind: char| Message {
        trip: Uuid::nil(),
        kind: kind.to_string(),
    };
    // Expected and found messages, how many the log has deleted, and whether the outbox has deleted
    // events.
    for (expected, found, deleted, has_deleted_events, problem) in [
        ("abc", "abc", 0, false, None),
        ("abc", "c", 2, false, None),
        ("abc", "c", 1, false, Some("2 messages are missing")),
        ("abc", "ac", 0, false, Some("message 1 is a")),
        ("abc", "abbc", 0, false, Some("message 2 is b")),
        ("bc", "abc", 0, true, None),
        ("bc", "abc", 0, false, Some("message 1, a of trip")),
        ("ab", "ba", 0, false, Some("message 2 is a")),
    ] {
        let expected: Vec<_> = expected
            .chars()
            .map(|kind| ExpectedMessage {
                message: message(kind),
                may_be_late: false,
                is_optional: false,
                trip_event: None,
            })
            .collect();
        let found: Vec<_> = (1..).zip(found.chars().map(message)).collect();
        let described = difference(&expected, &found, deleted, has_deleted_events);
        match problem {
            None => assert_eq!(described, None, "{found:?}"),
            Some(start) => {
                let described = described.unwrap_or_default();
                assert!(described.starts_with(start), "{described} for {found:?}");
            }
        }
    }
}
