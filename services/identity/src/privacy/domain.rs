//! How often a person can export their data, and when the event of an erased account is repeated.

use std::time::Duration;

use hexcab_types::Timestamp;

/// How many exports a person can start within [`EXPORTS_WINDOW`].
pub const EXPORTS_MAX: usize = 3;
/// The time in which exports are counted.
pub const EXPORTS_WINDOW: Duration = Duration::from_secs(24 * 3_600);

const HOUR: Duration = Duration::from_secs(3_600);
/// When the event of an erased account is published again, counted from the erasure. At the first
/// time all access tokens of the person have expired, at the second time also the pages on which
/// they could add a card, and at the third time trips that they could book ahead have ended.
const REPEATS: [Duration; 3] = [HOUR, HOUR.saturating_mul(25), HOUR.saturating_mul(31 * 24)];

/// When the event is published again, after it was repeated this many times. None after the last
/// time.
pub fn next_repeat(erased_at: Timestamp, repeats: usize) -> Option<Timestamp> {
    REPEATS.get(repeats).map(|after| erased_at + *after)
}

/// After which time the next export is allowed, if the limit is reached. `started` are the times of
/// the person's exports in the window, the newest first.
pub fn export_allowed_after(started: &[Timestamp], now: Timestamp) -> Option<Duration> {
    let oldest_counted = started.get(EXPORTS_MAX - 1)?;
    let wait = *oldest_counted + EXPORTS_WINDOW - now;
    wait.to_std().ok().filter(|wait| !wait.is_zero())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn three_exports_are_allowed_within_a_day() {
        let at = |hour: u64| Timestamp::UNIX_EPOCH + HOUR * u32::try_from(hour).unwrap();
        assert_eq!(export_allowed_after(&[], at(0)), None);
        assert_eq!(export_allowed_after(&[at(2), at(1)], at(3)), None);
        let three = [at(2), at(2), at(1)];
        assert_eq!(export_allowed_after(&three, at(3)), Some(HOUR * 22));
        assert_eq!(export_allowed_after(&three, at(25)), None);
    }

    #[test]
    fn the_event_of_an_erasure_is_repeated_three_times() {
        let erased = Timestamp::UNIX_EPOCH;
        let times: Vec<_> = (0..5).map(|done| next_repeat(erased, done)).collect();
        let after = |hours: u32| Some(erased + HOUR * hours);
        assert_eq!(times, [after(1), after(25), after(744), None, None]);
    }
}
