//! The loop of periodic work: run, pause, and run again.

use std::{convert::Infallible, time::Duration};

use crate::Clock;

/// Work that is repeated: a closure that returns a future, or a type that keeps state between runs.
pub trait Periodic {
    /// Handles its own failures, because the next run is the retry.
    fn run_once(&mut self) -> impl Future<Output = ()> + Send;
}

impl<Work, Run> Periodic for Work
where
    Work: FnMut() -> Run,
    Run: Future<Output = ()> + Send,
{
    fn run_once(&mut self) -> impl Future<Output = ()> + Send {
        self()
    }
}

/// When periodic work runs. The interval is the pause between two runs, so slow runs never overlap
/// and never follow each other without a pause.
#[derive(Debug, Clone)]
#[must_use]
pub struct Schedule {
    interval: Duration,
    clock: Option<Clock>,
    is_delayed: bool,
}

impl Schedule {
    /// Runs immediately, and then after each interval of real time.
    pub const fn every(interval: Duration) -> Self {
        Self {
            interval,
            clock: None,
            is_delayed: false,
        }
    }

    /// Waits for one interval before the first run.
    pub const fn delayed(mut self) -> Self {
        self.is_delayed = true;
        self
    }

    /// Measures the interval on this clock, which can be a city's fast one.
    pub fn on(mut self, clock: &Clock) -> Self {
        self.clock = Some(clock.clone());
        self
    }

    /// Repeats `work` until the future is dropped. Services use [`Tasks::every`](crate::Tasks::every);
    /// this is for work that borrows.
    pub async fn forever(mut self, mut work: impl Periodic) -> Infallible {
        loop {
            self.wait().await;
            work.run_once().await;
        }
    }

    async fn wait(&mut self) {
        if !std::mem::replace(&mut self.is_delayed, true) {
            return;
        }
        match &self.clock {
            Some(clock) => clock.sleep(self.interval).await,
            None => tokio::time::sleep(self.interval).await,
        }
    }
}

#[cfg(test)]
mod tests {
    use hexcab_types::Timestamp;
    use tokio::time::{Instant, sleep, timeout};

    use super::*;

    const SECOND: Duration = Duration::from_secs(1);

    /// The seconds at which runs of 2 s begin within 25 s.
    async fn starts_s(schedule: Schedule) -> Vec<u64> {
        let began = Instant::now();
        let mut starts = Vec::new();
        let runs = schedule.forever(|| {
            starts.push(began.elapsed().as_secs());
            sleep(2 * SECOND)
        });
        timeout(25 * SECOND, runs).await.unwrap_err();
        starts
    }

    #[tokio::test(start_paused = true)]
    async fn the_interval_is_the_pause_between_two_runs() {
        let schedule = Schedule::every(10 * SECOND);
        assert_eq!(starts_s(schedule.clone()).await, [0, 12, 24]);
        assert_eq!(starts_s(schedule.delayed()).await, [10, 22]);
    }

    #[tokio::test(start_paused = true)]
    async fn a_schedule_on_a_clock_waits_for_that_clock() {
        let (clock, manual) = Clock::manual(Timestamp::UNIX_EPOCH);
        let advance = async {
            sleep(7 * SECOND).await;
            manual.advance(SECOND);
        };
        let (starts, ()) = tokio::join!(starts_s(Schedule::every(SECOND).on(&clock)), advance);
        assert_eq!(starts, [0, 7]);
    }
}
