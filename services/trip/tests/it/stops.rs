//! Stops are passed in their order, and waiting there costs as at the pickup.

use chrono::TimeDelta;
use hexcab_trip::domain::{Command, decide};

use crate::fixture::*;

#[test]
fn waiting_at_a_stop_is_charged_once_beyond_the_free_time() {
    for (waited_s, fee_minor) in [(100, 0), (120, 0), (360, 180)] {
        let riding = trip_after(with_stop(new_trip(rider(1))), &to_ride(driver(1)));
        let reach = Command::ReachStop {
            driver: driver(1),
            index: 0,
        };
        let last_seen = start() + TimeDelta::seconds(waited_s);
        let leave = Command::LeaveStop {
            driver: driver(1),
            index: 0,
            last_seen,
        };
        assert!(decide(&riding, &leave, &rules(), start()).is_err());

        let later = last_seen + TimeDelta::seconds(600);
        let left = apply_command(apply_command(riding, &reach, start()), &leave, later);
        for repeated in [reach, leave] {
            assert_eq!(
                event_or_reason(&decide(&left, &repeated, &rules(), later)),
                "TRIP_CHANGED"
            );
        }
        let completed = apply_command(left, &complete_ride(driver(1)), later);
        assert_eq!(
            completed.charge(),
            Some(usd(1_840 + fee_minor)),
            "{waited_s}"
        );
    }
}
