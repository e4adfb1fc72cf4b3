//! A clock that counts monotonic time, and is corrected by readings of another clock.

use std::{
    ops::RangeInclusive,
    sync::atomic::{AtomicI64, Ordering},
    time::Instant,
};

use chrono::{SubsecRound as _, TimeDelta};
use hexcab_types::Timestamp;

#[derive(Debug)]
pub(super) struct Steady {
    started: Instant,
    started_at: Timestamp,
    /// The sum of all corrections.
    shift_us: AtomicI64,
}

impl Steady {
    pub(super) fn new(now: Timestamp) -> Self {
        Self {
            started: Instant::now(),
            started_at: now,
            shift_us: AtomicI64::new(0),
        }
    }

    pub(super) fn now(&self) -> Timestamp {
        let shift = TimeDelta::microseconds(self.shift_us.load(Ordering::Relaxed));
        (self.started_at + self.started.elapsed() + shift).trunc_subsecs(6)
    }

    pub(super) fn shift(&self, by: TimeDelta) {
        let by_us = by.num_microseconds().unwrap_or_default();
        self.shift_us.fetch_add(by_us, Ordering::Relaxed);
    }
}

/// The smallest step after which this clock agrees with a reading of the other one. The reading
/// was taken at an unknown moment of `request`, so a slow response must not move a correct clock.
pub(super) fn correction(reference: Timestamp, request: RangeInclusive<Timestamp>) -> TimeDelta {
    reference - reference.max(*request.start()).min(*request.end())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_clock_moves_only_as_far_as_the_reading_proves_it_wrong() {
        let at = |seconds| Timestamp::from_timestamp(seconds, 0).unwrap();
        for (reference_s, step_s) in [(700, -300), (1_000, 0), (1_003, 0), (1_305, 300)] {
            let step = correction(at(reference_s), at(1_000)..=at(1_005));
            assert_eq!(step, TimeDelta::seconds(step_s), "{reference_s}");
        }
    }
}
