//! Decides when the next test binary starts.
//!
//! Cities and browsers use CPU time for as long as they run, even while they wait. An overloaded
//! machine therefore needs more of it for the same tests. `nice` cannot prevent that: each process
//! of PostgreSQL has a session of its own, and Linux's autogroups share the CPU among sessions.

use std::{
    fs,
    sync::{Condvar, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

/// Long enough for a binary that has just started to show its load.
const SAMPLE: Duration = Duration::from_secs(2);
/// With this share of the CPU time unused, a further binary starts.
const IDLE_MIN_PERCENT: u64 = 20;
/// The scenarios with cities of their own run this many at a time. Each counts as a binary.
const OWN_CITIES: usize = 4;

/// What a binary runs for most of its time.
#[derive(Debug, Clone, Copy)]
pub(super) enum Load {
    SharedCity,
    OwnCities,
    Tests,
    /// It starts when all earlier binaries have ended, so it must come last.
    WholeMachine,
}

#[derive(Debug)]
pub(super) struct Admission {
    /// This many binaries run however busy the machine is.
    guaranteed: usize,
    running: Mutex<usize>,
    ended: Condvar,
    /// The position of the binary that starts next.
    turn: Mutex<usize>,
    started: Condvar,
}

/// Counts as `weight` running binaries until it is dropped.
#[derive(Debug)]
pub(super) struct Permit<'a> {
    admission: &'a Admission,
    weight: usize,
}

impl Admission {
    pub(super) fn new(guaranteed: usize) -> Self {
        Self {
            guaranteed,
            running: Mutex::default(),
            ended: Condvar::new(),
            turn: Mutex::default(),
            started: Condvar::new(),
        }
    }

    /// Waits until the binaries at all lower positions have started, and then for room.
    pub(super) fn wait(&self, position: usize, load: Load) -> Permit<'_> {
        let turn = self.turn.lock().unwrap_or_else(PoisonError::into_inner);
        let mut turn = self
            .started
            .wait_while(turn, |turn| *turn < position)
            .unwrap_or_else(PoisonError::into_inner);
        let weight = match load {
            Load::SharedCity => 1,
            Load::OwnCities => {
                // One idle sample says little about the minutes for which these cities run.
                let is_full = |count: &mut usize| *count >= self.guaranteed;
                drop(self.ended.wait_while(self.running(), is_full));
                OWN_CITIES
            }
            Load::Tests => {
                while !self.finds_room() {}
                1
            }
            Load::WholeMachine => {
                drop(self.ended.wait_while(self.running(), |count| *count > 0));
                1
            }
        };
        *self.running() += weight;
        *turn += 1;
        self.started.notify_all();
        Permit {
            admission: self,
            weight,
        }
    }

    fn finds_room(&self) -> bool {
        let before = CpuTicks::read();
        let has_slot = self
            .ended
            .wait_timeout_while(self.running(), SAMPLE, |count| *count >= self.guaranteed)
            .is_ok_and(|(_running, sample)| !sample.timed_out());
        has_slot || CpuTicks::read().was_idle_since(before)
    }

    fn running(&self) -> MutexGuard<'_, usize> {
        self.running.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Drop for Permit<'_> {
    fn drop(&mut self) {
        *self.admission.running() -= self.weight;
        self.admission.ended.notify_one();
    }
}

#[derive(Debug, Clone, Copy)]
struct CpuTicks {
    idle: u64,
    total: u64,
}

impl CpuTicks {
    fn read() -> Self {
        Self::parse(&fs::read_to_string("/proc/stat").unwrap_or_default())
    }

    /// The columns are user, nice, system, idle, iowait, irq, softirq and steal.
    fn parse(stat: &str) -> Self {
        let ticks = stat.split_whitespace().flat_map(str::parse::<u64>).take(8);
        Self {
            idle: ticks.clone().skip(3).take(2).sum(),
            total: ticks.sum(),
        }
    }

    fn was_idle_since(self, before: Self) -> bool {
        self.idle.saturating_sub(before.idle) * 100
            >= self.total.saturating_sub(before.total) * IDLE_MIN_PERCENT
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn waiting_for_the_disk_is_idle_time_and_stolen_time_is_not() {
        let before = CpuTicks::parse("cpu  100 0 0 900 0 0 0 0 0 0\ncpu0 1 2");
        for (stat, is_idle) in [
            ("cpu  180 0 0 910 10 0 0 0 0 0", true),
            ("cpu  190 0 0 910 0 0 0 0 0 0", false),
            ("cpu  110 0 0 910 0 0 0 80 0 0", false),
        ] {
            assert_eq!(
                CpuTicks::parse(stat).was_idle_since(before),
                is_idle,
                "{stat}"
            );
        }
    }

    #[test]
    fn a_binary_that_ends_makes_room() {
        let admission = Admission::new(1);
        drop(admission.wait(0, Load::Tests));
        assert_eq!(*admission.running(), 0);
        assert!(admission.finds_room());
    }

    #[test]
    fn own_cities_start_after_a_shared_one_has_ended_and_count_as_several() {
        assert_waits_for_a_shared_city(&Admission::new(1), Load::OwnCities, OWN_CITIES);
    }

    #[test]
    fn a_binary_that_needs_the_whole_machine_waits_although_there_is_room() {
        assert_waits_for_a_shared_city(&Admission::new(3), Load::WholeMachine, 1);
    }

    fn assert_waits_for_a_shared_city(admission: &Admission, load: Load, weight: usize) {
        std::thread::scope(|scope| {
            let shared = admission.wait(0, Load::SharedCity);
            let next = scope.spawn(|| admission.wait(1, load));
            // A binary keeps its turn while it waits for room.
            while !next.is_finished() && admission.turn.try_lock().is_ok() {
                std::thread::yield_now();
            }
            assert_eq!(*admission.running(), 1);
            drop(shared);
            let _next = next.join().unwrap();
            assert_eq!(*admission.running(), weight);
        });
    }
}
