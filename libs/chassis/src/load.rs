//! Limits the work in progress of a server by its latency, so that an overloaded server does as
//! much as on its best day, and refuses the rest at once.
//!
//! While most work is done within the time that the configuration allows, the limit rises. When
//! more than a tenth is late, it falls below the work that was in progress (additive increase,
//! multiplicative decrease, as in TCP). The least important work may use only a part of the limit,
//! so it is refused first. Rides in progress are refused only at the fixed maximum.
//!
//! A call that waits for an event, such as a long poll, is no work: see [`waiting`]. Neither is an
//! open stream, because a call ends here when its response begins.
//!
//! Without such a limit, a server that gets a little too much work does almost none: it answers
//! every call after its caller has stopped waiting (Bronson et al., "Metastable Failures in
//! Distributed Systems", HotOS 2021).

use std::{
    cell::Cell,
    sync::Arc,
    time::{Duration, Instant},
};

use hexcab_telemetry::metrics::{Counter, Gauge, KeyValue};
use parking_lot::Mutex;

use crate::Priority;

static REFUSED: Counter = Counter::new(
    "hexcab.load.refused",
    "{call}",
    "calls that were rejected because the server was overloaded, by priority",
);
static LIMIT: Gauge = Gauge::new(
    "hexcab.load.limit",
    "{call}",
    "how many calls the server (http or grpc) handles concurrently before it sheds load",
);

/// How often the limit is adjusted: at the shorter interval if there were enough calls.
const ADJUST_INTERVAL_MIN: Duration = Duration::from_millis(100);
const ADJUST_INTERVAL_MAX: Duration = Duration::from_secs(1);
/// With fewer calls than this, slow ones say nothing about the load: they may wait for another
/// system, such as a bank.
const CALLS_MIN: usize = 10;
/// The share of late calls from which on the limit falls.
const LATE_MAX: f64 = 0.1;
/// The lowest limit. Fewer calls cannot overload a server.
const LIMIT_MIN: f64 = 32.0;
const DECREASE: f64 = 0.8;
const INCREASE: f64 = 1.1;
/// How long a server counts as overloaded after calls were late.
const OVERLOADED_FOR: Duration = Duration::from_secs(5);
/// The most calls that wait at the same time in one server. Each needs only memory.
const WAITING_MAX: usize = 10_000;

tokio::task_local! {
    /// The permit of the current call. It is taken out while the call waits.
    static PERMIT: Cell<Option<LoadPermit>>;
}

/// The part of the limit that work of this priority may use.
const fn share(priority: Priority) -> f64 {
    match priority {
        Priority::Ride => f64::INFINITY,
        Priority::Offer => 1.0,
        Priority::Order => 0.75,
        Priority::Information => 0.5,
    }
}

#[derive(Debug)]
pub struct LoadLimit {
    /// `http` or `grpc`.
    server: &'static str,
    max: usize,
    /// The time within which most calls should be done.
    expected: Duration,
    state: Mutex<State>,
}

#[derive(Debug)]
struct State {
    in_progress: usize,
    /// Calls in [`waiting`]. They are not in progress.
    waiting: usize,
    limit: f64,
    adjusted_at: Instant,
    /// Calls that ended after the last adjustment.
    done: usize,
    /// Those of them that took too long.
    late: usize,
    /// The most calls in progress after the last adjustment.
    peak: usize,
    /// When too many calls were late.
    overloaded_at: Option<Instant>,
}

/// A call in progress. It ends when this value is dropped.
#[derive(Debug)]
pub struct LoadPermit {
    limit: Arc<LoadLimit>,
    /// `None` once the call has waited: its duration then says nothing about the load.
    began: Option<Instant>,
}

/// The server has too much work.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Busy {
    /// When the caller may try again. Less important callers wait longer, each for a different
    /// time, so that they do not come back together.
    pub retry_after: Duration,
}

impl LoadLimit {
    /// A server (`http` or `grpc`) that handles at most `max` calls at the same time, and most of
    /// them within the `expected` time.
    pub fn new(server: &'static str, max: usize, expected: Duration) -> Arc<Self> {
        let max = max.max(1);
        Arc::new(Self {
            server,
            max,
            expected,
            state: Mutex::new(State {
                in_progress: 0,
                waiting: 0,
                limit: max as f64,
                adjusted_at: Instant::now(),
                done: 0,
                late: 0,
                peak: 0,
                overloaded_at: None,
            }),
        })
    }

    /// Begins a call.
    ///
    /// # Errors
    /// When the server has too much work for a call of this priority.
    pub fn begin(self: &Arc<Self>, priority: Priority) -> Result<LoadPermit, Busy> {
        let mut state = self.state.lock();
        if !self.has_room(&state, priority) {
            drop(state);
            return Err(refuse(priority));
        }
        state.in_progress += 1;
        state.peak = state.peak.max(state.in_progress);
        Ok(LoadPermit {
            limit: Arc::clone(self),
            began: Some(Instant::now()),
        })
    }

    /// Refuses a call before anything is done for it. [`LoadLimit::begin`] decides again when the
    /// work begins.
    ///
    /// # Errors
    /// When the server has too much work for a call of this priority.
    pub fn check(&self, priority: Priority) -> Result<(), Busy> {
        if self.has_room(&self.state.lock(), priority) {
            Ok(())
        } else {
            Err(refuse(priority))
        }
    }

    /// Whether too many calls were late within the last seconds.
    pub fn is_overloaded(&self) -> bool {
        let at = self.state.lock().overloaded_at;
        at.is_some_and(|at| at.elapsed() < OVERLOADED_FOR)
    }

    fn has_room(&self, state: &State, priority: Priority) -> bool {
        let allowed = (state.limit * share(priority)).ceil().max(1.0);
        state.in_progress < self.max && (state.in_progress as f64) < allowed
    }

    fn end(&self, took: Option<Duration>) {
        let mut state = self.state.lock();
        state.in_progress -= 1;
        let Some(took) = took else { return };
        state.done += 1;
        state.late += usize::from(took > self.expected);
        let interval = if state.done < CALLS_MIN {
            ADJUST_INTERVAL_MAX
        } else {
            ADJUST_INTERVAL_MIN
        };
        if state.adjusted_at.elapsed() < interval {
            return;
        }
        state.limit = self.next_limit(&state);
        state.adjusted_at = Instant::now();
        if state.is_overloaded() {
            state.overloaded_at = Some(state.adjusted_at);
        }
        (state.done, state.late, state.peak) = (0, 0, state.in_progress);
        let limit = state.limit;
        drop(state);
        LIMIT.set(
            limit.floor(),
            &[KeyValue::new("hexcab.server", self.server)],
        );
    }

    fn next_limit(&self, state: &State) -> f64 {
        let max = self.max as f64;
        let lowest = LIMIT_MIN.min(max);
        if state.is_overloaded() {
            // From the peak, because a limit far above the work would need many steps to have an
            // effect.
            (state.limit.min(state.peak as f64) * DECREASE).max(lowest)
        } else {
            (state.limit * INCREASE).min(max)
        }
    }
}

impl State {
    /// Whether too many of many calls were late.
    fn is_overloaded(&self) -> bool {
        self.peak >= CALLS_MIN && self.late as f64 > self.done as f64 * LATE_MAX
    }
}

impl LoadPermit {
    /// Holds the permit until the work ends, except while the work is [`waiting`].
    pub fn scope<F: Future>(self, work: F) -> impl Future<Output = F::Output> {
        PERMIT.scope(Cell::new(Some(self)), work)
    }
}

impl Drop for LoadPermit {
    fn drop(&mut self) {
        self.limit.end(self.began.map(|began| began.elapsed()));
    }
}

/// Waits for an event without counting as load: the current call leaves its capacity to others, and
/// is never late. The caller limits the time. Do not use this for calls to a database or another
/// service, because their latency is the sign of overload.
///
/// # Errors
/// When too many calls are waiting already.
pub async fn waiting<F: Future>(event: F) -> Result<F::Output, Busy> {
    let permit = PERMIT.try_with(Cell::take).ok().flatten();
    let _wait = permit.map(Wait::begin).transpose()?;
    Ok(event.await)
}

/// A call that waits. It is in progress again when this value is dropped.
struct Wait(Arc<LoadLimit>);

impl Wait {
    fn begin(mut permit: LoadPermit) -> Result<Self, Busy> {
        permit.began = None;
        let mut state = permit.limit.state.lock();
        if state.waiting >= WAITING_MAX {
            return Err(refuse(Priority::current()));
        }
        state.waiting += 1;
        Ok(Self(Arc::clone(&permit.limit)))
    }
}

impl Drop for Wait {
    fn drop(&mut self) {
        let mut state = self.0.state.lock();
        state.waiting -= 1;
        // The call was admitted before its wait, so it continues even above the limit.
        state.in_progress += 1;
        drop(state);
        let permit = LoadPermit {
            limit: Arc::clone(&self.0),
            began: None,
        };
        // If the call has ended, the permit is dropped with the closure.
        let _ended = PERMIT.try_with(|current| current.set(Some(permit)));
    }
}

fn refuse(priority: Priority) -> Busy {
    REFUSED.add(1, &[KeyValue::new("hexcab.priority", priority.name())]);
    let longest = match priority {
        Priority::Ride | Priority::Offer => Duration::from_secs(1),
        Priority::Order | Priority::Information => Duration::from_secs(20),
    };
    Busy {
        retry_after: longest.mul_f64(0.5 + rand::random::<f64>() / 2.0),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const EXPECTED: Duration = Duration::from_millis(100);

    /// A state after these calls.
    fn after(limit: f64, peak: usize, done: usize, late: usize) -> State {
        State {
            in_progress: 0,
            waiting: 0,
            limit,
            adjusted_at: Instant::now(),
            done,
            late,
            peak,
            overloaded_at: None,
        }
    }

    #[test]
    fn the_limit_follows_the_latency() {
        let server = LoadLimit::new("grpc", 1_000, EXPECTED);
        let next = |limit, peak, late| server.next_limit(&after(limit, peak, 100, late));
        assert_eq!(
            next(1_000.0, 200, 50),
            160.0,
            "it falls below what was in progress"
        );
        assert_eq!(next(100.0, 100, 11), 80.0);
        assert_eq!(next(100.0, 100, 10).round(), 110.0);
        assert_eq!(next(1_000.0, 1_000, 0), 1_000.0, "the fixed maximum");
        assert_eq!(next(33.0, 33, 100), 32.0, "the lowest limit");
        let small = LoadLimit::new("grpc", 4, EXPECTED);
        assert_eq!(small.next_limit(&after(4.0, 4, 100, 100)), 4.0);
    }

    #[test]
    fn a_few_slow_calls_are_no_overload() {
        assert!(!after(1_000.0, 9, 9, 9).is_overloaded());
        assert!(after(1_000.0, 10, 10, 2).is_overloaded());
    }

    #[test]
    fn the_least_important_work_is_refused_first() {
        let server = LoadLimit::new("grpc", 100, EXPECTED);
        let begun = |priority| {
            // Each time, because calls that end adjust the limit after enough real time.
            server.state.lock().limit = 20.0;
            let permits: Vec<LoadPermit> =
                std::iter::from_fn(|| server.begin(priority).ok()).collect();
            permits.len()
        };
        assert_eq!(Priority::ALL.map(begun), [100, 20, 15, 10]);
        assert_eq!(server.state.lock().in_progress, 0);
    }

    /// The calls in progress, those that wait, and those whose duration was measured.
    fn counts(server: &LoadLimit) -> [usize; 3] {
        let state = server.state.lock();
        [state.in_progress, state.waiting, state.done]
    }

    #[tokio::test]
    async fn a_call_uses_no_capacity_while_it_waits_and_is_never_late() {
        let server = LoadLimit::new("grpc", 1, Duration::ZERO);
        let call = server.begin(Priority::Ride).unwrap().scope(async {
            let outer = waiting(async {
                waiting(async {}).await.unwrap();
                counts(&server)
            });
            assert_eq!(outer.await, Ok([0, 1, 0]));
            assert_eq!(counts(&server), [1, 0, 0]);
        });
        call.await;
        assert_eq!(counts(&server), [0, 0, 0]);
    }

    #[tokio::test]
    async fn waiting_calls_have_their_own_limit_until_they_are_cancelled() {
        let server = LoadLimit::new("grpc", 1, EXPECTED);
        let mut calls = Vec::new();
        for number in 0..=WAITING_MAX {
            let permit = server.begin(Priority::Information).unwrap();
            let mut call = Box::pin(permit.scope(waiting(std::future::pending::<()>())));
            let is_refused = futures::poll!(&mut call).is_ready();
            assert_eq!(is_refused, number == WAITING_MAX);
            calls.push(call);
        }
        assert_eq!(counts(&server), [0, WAITING_MAX, 0]);
        drop(calls);
        assert_eq!(counts(&server), [0, 0, 0]);
    }

    #[test]
    fn a_server_that_allows_one_call_allows_it_to_everybody() {
        let server = LoadLimit::new("grpc", 1, EXPECTED);
        for priority in Priority::ALL {
            let permit = server.begin(priority).unwrap();
            assert!(server.check(Priority::Ride).is_err());
            drop(permit);
        }
    }
}
