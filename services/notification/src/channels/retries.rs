//! When a failed request is repeated.

use std::{ops::RangeInclusive, time::Duration};

use hexcab_pg::leased::retry_delay;

const fn minutes(minutes: u64) -> Duration {
    Duration::from_secs(minutes * 60)
}

/// The waits between the attempts to deliver an event to a webhook: the schedule that Standard
/// Webhooks recommends. Its ten attempts take 76 hours, and with [`JITTER`] up to 84.
const WEBHOOK_WAITS: [Duration; 9] = [
    Duration::from_secs(5),
    minutes(5),
    minutes(30),
    minutes(2 * 60),
    minutes(5 * 60),
    minutes(10 * 60),
    minutes(14 * 60),
    minutes(20 * 60),
    minutes(24 * 60),
];
/// Part of a wait that is added at random, so that the requests after an outage do not arrive all
/// at once.
const JITTER: f64 = 0.1;
/// The longest wait that a receiver can ask for.
const ASKED_MAX: Duration = minutes(24 * 60);

/// The wait after this many failed attempts to deliver an event, or `None` after the last one.
/// `random` is between 0 and 1. The receiver can ask for a longer wait (`Retry-After`).
pub fn webhook_delay(failed: u32, random: f64, asked: Option<Duration>) -> Option<Duration> {
    let index = usize::try_from(failed.saturating_sub(1)).unwrap_or(usize::MAX);
    let wait = WEBHOOK_WAITS.get(index)?.mul_f64(1.0 + JITTER * random);
    Some(wait.max(asked.unwrap_or_default().min(ASKED_MAX)))
}

/// The maximum is 17 minutes: longer than a push notification or text message is useful.
const MESSAGE_BACKOFF: RangeInclusive<Duration> =
    Duration::from_secs(1)..=Duration::from_secs(1_024);

/// The delay after this attempt to send a push notification, text message or e-mail has failed. The
/// provider can ask for a longer one.
pub fn message_delay(attempt: i32, asked: Option<Duration>) -> Duration {
    retry_delay(&MESSAGE_BACKOFF, attempt).max(asked.unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_event_is_sent_ten_times_over_75_hours() {
        let waits: Vec<Duration> = (1..)
            .map_while(|failed| webhook_delay(failed, 0.0, None))
            .collect();
        assert_eq!(waits.len() + 1, 10);
        let total: Duration = waits.iter().sum();
        assert_eq!(total.as_secs() / 3_600, 75);
    }

    #[test]
    fn waits_have_jitter_and_respect_the_receiver() {
        let second = Duration::from_secs(1);
        assert_eq!(webhook_delay(1, 1.0, None), Some(second.mul_f64(5.5)));
        assert_eq!(webhook_delay(1, 0.0, Some(60 * second)), Some(60 * second));
        assert_eq!(webhook_delay(2, 0.0, Some(60 * second)), Some(300 * second));
        assert_eq!(webhook_delay(1, 0.0, Some(Duration::MAX)), Some(ASKED_MAX));
        assert_eq!(message_delay(1, Some(30 * second)), 30 * second);
    }
}
