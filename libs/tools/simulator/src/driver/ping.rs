//! When a driver pings. A city of 1,500 drivers at twenty times real speed sends 7,500 pings a
//! second. So drivers ping at a few fixed moments, which saves timer wake-ups.

use chrono::TimeDelta;
use hexcab_types::Timestamp;

/// Time between two pings of a driver, in city time, until the platform asks for another one.
const INTERVAL_MS: i64 = 4_000;
/// Drivers are spread over this many moments of the interval.
const MOMENTS: u64 = 20;

#[derive(Debug)]
pub struct Pinger {
    phase_ms: i64,
    interval_ms: i64,
}

impl Pinger {
    pub fn new(number: u64) -> Self {
        let phase_ms = (number % MOMENTS) as i64 * (INTERVAL_MS / MOMENTS as i64);
        Self {
            phase_ms,
            interval_ms: INTERVAL_MS,
        }
    }

    /// Pings at the interval that the platform asks for.
    pub fn set_interval(&mut self, seconds: u32) {
        self.interval_ms = i64::from(seconds.max(1)) * 1_000;
    }

    pub fn next(&self, now: Timestamp) -> Timestamp {
        let since = (now.timestamp_millis() - self.phase_ms).rem_euclid(self.interval_ms);
        let at_ms = now.timestamp_millis() + self.interval_ms - since;
        Timestamp::from_timestamp_millis(at_ms)
            .unwrap_or(now + TimeDelta::milliseconds(self.interval_ms))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pings_are_four_seconds_apart_and_drivers_are_spread_over_the_interval() {
        let now = Timestamp::from_timestamp_millis(1_000_123).unwrap();
        let mut moments = std::collections::BTreeSet::new();
        for number in 0..100 {
            let pinger = Pinger::new(number);
            let next = pinger.next(now);
            assert!(next > now && next - now <= TimeDelta::milliseconds(4_000));
            assert_eq!(pinger.next(next) - next, TimeDelta::milliseconds(4_000));
            let mut busy = Pinger::new(number);
            busy.set_interval(8);
            let later = busy.next(now);
            assert_eq!(busy.next(later) - later, TimeDelta::milliseconds(8_000));
            moments.insert(next);
        }
        assert_eq!(moments.len(), 20);
    }
}
