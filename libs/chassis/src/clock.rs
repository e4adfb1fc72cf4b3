//! The only source of time. A city's clock can run faster than the machine's clock, equally in all
//! processes of the city. [`ClockConfig`] says how; [`pace`] changes the speed of a running city.
//!
//! City time applies to everything that riders and drivers notice: offers, dispatch windows,
//! quotes, surge, and the age of positions. Network timeouts, leases and user tokens use the
//! machine's time and do not come from here.

mod config;
pub mod pace;
pub(crate) mod skew;
mod steady;

use std::{sync::Arc, time::Duration};

use chrono::{DateTime, SubsecRound as _, TimeDelta, Utc};
use hexcab_types::Timestamp;
use tokio::sync::watch;

pub use config::ClockConfig;
use pace::PaceReader;
use steady::Steady;

/// Longest sleep before the clock is read again, because it can be changed while a task sleeps.
const MAX_SLEEP: Duration = Duration::from_secs(1);

/// A part of a city's time with one speed. At the machine time `epoch_ms` (milliseconds since 1970)
/// the city's clock shows `base_ms`, and from there it runs at `speed`.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) struct Segment {
    epoch_ms: i64,
    base_ms: i64,
    speed: f64,
}

impl Segment {
    const SYSTEM: Self = Self {
        epoch_ms: 0,
        base_ms: 0,
        speed: 1.0,
    };

    /// The city's time at this machine time.
    fn at(&self, machine: Timestamp) -> Timestamp {
        let since = machine - from_millis(self.epoch_ms);
        let micros = since.num_microseconds().unwrap_or(i64::MAX);
        let city_micros = if self.speed == 1.0 {
            micros
        } else {
            (micros as f64 * self.speed) as i64
        };
        from_millis(self.base_ms) + TimeDelta::microseconds(city_micros)
    }
}

fn from_millis(millis: i64) -> Timestamp {
    DateTime::<Utc>::from_timestamp_millis(millis).unwrap_or_default()
}

/// A clock. Clones show the same time.
#[derive(Debug, Clone)]
pub struct Clock {
    kind: Kind,
    /// Replaces the machine's clock as the source of a running or paced clock.
    steady: Option<Arc<Steady>>,
}

#[derive(Debug, Clone)]
enum Kind {
    Running(Segment),
    Paced(Arc<PaceReader>),
    Manual(Arc<watch::Sender<Timestamp>>),
}

impl Clock {
    const fn new(kind: Kind) -> Self {
        Self { kind, steady: None }
    }

    pub fn system() -> Self {
        ClockConfig::default().clock()
    }

    /// A clock that starts at the machine's time and is not affected when the machine's clock is
    /// set. Only [`Clock::synchronize`] sets it.
    pub fn steady() -> Self {
        Self::system().into_steady()
    }

    /// This clock, with a [`Clock::steady`] in place of the machine's clock. A city's clock keeps
    /// its speed and its offset.
    #[must_use]
    pub fn into_steady(self) -> Self {
        Self {
            steady: Some(Arc::new(Steady::new(machine_now()))),
            ..self
        }
    }

    /// Sets a steady clock to the time that `read` gets from another machine. Other kinds of clocks
    /// do not run `read`.
    ///
    /// # Errors
    /// The error of `read`. The clock then keeps running as it is.
    pub async fn synchronize<E>(
        &self,
        read: impl Future<Output = Result<Timestamp, E>>,
    ) -> Result<(), E> {
        if let Some(steady) = &self.steady {
            let asked = steady.now();
            let reference = read.await?;
            steady.shift(steady::correction(reference, asked..=steady.now()));
        }
        Ok(())
    }

    /// A clock for tests, which changes only through its [`ManualClock`].
    pub fn manual(at: Timestamp) -> (Self, ManualClock) {
        let (sender, _) = watch::channel(at.trunc_subsecs(6));
        let sender = Arc::new(sender);
        (Self::new(Kind::Manual(sender.clone())), ManualClock(sender))
    }

    /// The current time in whole microseconds.
    pub fn now(&self) -> Timestamp {
        let (machine, error) = match &self.steady {
            Some(steady) => (steady.now(), TimeDelta::zero()),
            None => (machine_now(), skew::now()),
        };
        match &self.kind {
            Kind::Running(segment) => {
                let is_city = *segment != Segment::SYSTEM;
                let forward = if is_city {
                    skew::forward()
                } else {
                    TimeDelta::zero()
                };
                segment.at(machine) + error + forward
            }
            Kind::Paced(pace) => pace.segment(machine).at(machine) + error + skew::forward(),
            Kind::Manual(sender) => *sender.borrow(),
        }
    }

    /// City seconds per machine second.
    pub fn speed(&self) -> f64 {
        match &self.kind {
            Kind::Running(segment) => segment.speed,
            Kind::Paced(pace) => pace.segment(machine_now()).speed,
            Kind::Manual(_) => 1.0,
        }
    }

    /// Converts a duration of city time to machine time.
    pub fn to_real(&self, city: Duration) -> Duration {
        city.div_f64(self.speed())
    }

    /// Converts a duration of machine time to city time.
    pub fn to_city(&self, real: Duration) -> Duration {
        real.mul_f64(self.speed())
    }

    /// Sleeps for this much city time. See [`Clock::pause`] for a clock that is set back.
    pub async fn sleep(&self, city: Duration) {
        let began = self.now();
        let end = began + TimeDelta::from_std(city).unwrap_or(TimeDelta::MAX);
        self.pause(began, end).await;
    }

    /// Sleeps until the clock shows `end`, however often it is set. This is for deadlines.
    pub async fn sleep_until(&self, end: Timestamp) {
        self.pause(Timestamp::MIN_UTC, end).await;
    }

    /// Like [`Clock::sleep_until`], for a process with thousands of sleepers. It does not wake up
    /// to check the clock, and so is late if the machine's clock is set forward.
    pub async fn sleep_until_unchecked(&self, end: Timestamp) {
        let speed_max = match &self.kind {
            Kind::Running(segment) => segment.speed,
            Kind::Paced(pace) => pace.speed_max,
            Kind::Manual(_) => return self.sleep_until(end).await,
        };
        while let Ok(left) = (end - self.now()).to_std()
            && !left.is_zero()
        {
            tokio::time::sleep(left.div_f64(speed_max)).await;
        }
    }

    /// Sleeps until `end`, or until the clock is set back to before `began`. This is for periodic
    /// work, which would otherwise stop for as long as the clock's step.
    pub async fn pause(&self, began: Timestamp, end: Timestamp) {
        let is_over = |now: &Timestamp| !(began..end).contains(now);
        let max_sleep = match &self.kind {
            Kind::Running(_) => MAX_SLEEP,
            // A change of the speed is announced this much earlier, so no sleep misses one.
            Kind::Paced(_) => pace::ANNOUNCED_BEFORE,
            Kind::Manual(sender) => {
                // The wait cannot fail, because this clock owns the sender.
                let _ = sender.subscribe().wait_for(is_over).await;
                return;
            }
        };
        loop {
            let now = self.now();
            if is_over(&now) {
                return;
            }
            let left = (end - now).to_std().unwrap_or_default();
            tokio::time::sleep(self.to_real(left).min(max_sleep)).await;
        }
    }
}

#[derive(Debug, Clone)]
pub struct ManualClock(Arc<watch::Sender<Timestamp>>);

impl ManualClock {
    pub fn advance(&self, by: Duration) {
        let by = TimeDelta::from_std(by).unwrap_or(TimeDelta::MAX);
        self.0.send_modify(|now| *now += by);
    }

    pub fn set(&self, at: Timestamp) {
        self.0.send_replace(at.trunc_subsecs(6));
    }
}

/// The only function that reads the machine's clock.
#[expect(
    clippy::disallowed_methods,
    reason = "this function is the source of time"
)]
fn machine_now() -> Timestamp {
    // Postgres stores microseconds. With more digits a time would differ after it was read back.
    Utc::now().trunc_subsecs(6)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_fast_clock_runs_fast() {
        let epoch_ms = machine_now().timestamp_millis() - 1_000;
        let config: ClockConfig = format!("{epoch_ms},0,100").parse().unwrap();
        let read = config.clock().now().timestamp_millis();
        let most = (machine_now().timestamp_millis() - epoch_ms + 1) * 100;
        assert!((100_000..=most).contains(&read), "{read} of {most}");
        assert_eq!(
            config.clock().to_real(Duration::from_secs(100)),
            Duration::from_secs(1)
        );
    }

    #[tokio::test]
    async fn a_steady_city_clock_moves_by_the_correction_at_its_speed() {
        const DAY: TimeDelta = TimeDelta::days(1);
        let config = ClockConfig::starting_now(Timestamp::UNIX_EPOCH, 10.0).unwrap();
        let clock = config.clock().into_steady();
        let tomorrow = async { anyhow::Ok(machine_now() + DAY) };
        clock.synchronize(tomorrow).await.unwrap();
        let ahead = clock.now() - config.clock().now();
        assert!((DAY * 9..DAY * 11).contains(&ahead), "{ahead}");
    }

    #[tokio::test]
    async fn a_sleep_ends_at_its_time() {
        let start = Timestamp::from_timestamp(1_000, 0).unwrap();
        let (clock, hand) = Clock::manual(start);
        let sleeper = clock.sleep(Duration::from_secs(10));
        tokio::pin!(sleeper);
        assert!(futures::poll!(&mut sleeper).is_pending());
        hand.advance(Duration::from_secs(9));
        assert!(futures::poll!(&mut sleeper).is_pending());
        hand.advance(Duration::from_secs(1));
        sleeper.await;
        assert_eq!(clock.now(), start + TimeDelta::seconds(10));
    }

    #[tokio::test]
    async fn a_clock_that_is_set_back_ends_a_pause_but_not_the_wait_for_a_deadline() {
        let start = Timestamp::from_timestamp(1_000, 0).unwrap();
        let (clock, hand) = Clock::manual(start);
        let mut pause = Box::pin(clock.sleep(Duration::from_secs(10)));
        let mut deadline = Box::pin(clock.sleep_until(start + TimeDelta::seconds(10)));
        assert!(futures::poll!(&mut pause).is_pending());
        assert!(futures::poll!(&mut deadline).is_pending());
        hand.set(start - TimeDelta::seconds(300));
        assert!(futures::poll!(&mut pause).is_ready());
        assert!(futures::poll!(&mut deadline).is_pending());
    }
}
