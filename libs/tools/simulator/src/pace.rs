//! Slows the city's clock down while this machine cannot follow it, so that the result of a
//! simulation does not depend on the machine.
//!
//! Riders and drivers live in city time, and the platform answers in real time. On a fast clock, a
//! slow answer costs much city time: offers run out that drivers accept in time, and riders leave.
//! So the clock runs only as fast as the platform answers within [`ANSWER_TIME_MAX`] of the city's
//! time, and slows down while the platform refuses calls because it is busy.

use std::{
    collections::BTreeMap,
    sync::Arc,
    time::{Duration, Instant},
};

use hexcab_chassis::{Clock, ClockConfig, PaceSetter};
use hexcab_client::CallError;
use parking_lot::Mutex;

/// How long the platform may take for most of its answers, in city time. Drivers have 15 s to
/// answer an offer, of which they need up to six themselves.
const ANSWER_TIME_MAX: Duration = Duration::from_secs(4);
/// The share of the answers that must be faster.
const SHARE: f64 = 0.9;
/// Time between two looks at the response times, real time.
const INTERVAL: Duration = Duration::from_millis(250);
/// How long a response time counts, real time.
const MEMORY: Duration = Duration::from_secs(1);
/// With fewer response times than this, nothing is known.
const KNOWN_MIN: usize = 8;
/// The slowest clock, in city seconds per real second.
const SPEED_MIN: f64 = 0.5;
/// The largest changes of the speed in one step. The clock slows down quickly and speeds up
/// carefully.
const SLOWER_MAX: f64 = 0.5;
const FASTER_MAX: f64 = 1.1;
/// How long a refusal slows the clock down, real time, and by how much in each step.
const REFUSAL_MEMORY: Duration = Duration::from_secs(2);
const SLOWER_WHILE_REFUSED: f64 = 0.8;
/// Refusals alone slow the clock down to this share of the wanted speed. They can have a cause that
/// no speed removes, such as all drivers connecting at once.
const REFUSED_SHARE_MIN: f64 = 0.2;

/// The response times of the platform, as its users see them.
#[derive(Debug, Default)]
pub struct ResponseTimes(Mutex<Inner>);

#[derive(Debug, Default)]
struct Inner {
    /// When each response came, and how long it took.
    known: Vec<(Instant, Duration)>,
    /// When each request without a response began, by number.
    open: BTreeMap<u64, Instant>,
    begun: u64,
    last_refusal: Option<Instant>,
}

/// A request that has no response yet. The response time ends when this value is dropped.
#[derive(Debug)]
pub struct OpenRequest {
    times: Arc<ResponseTimes>,
    number: u64,
}

impl ResponseTimes {
    /// Begins to measure a request.
    pub fn begin(self: &Arc<Self>) -> OpenRequest {
        let mut inner = self.0.lock();
        inner.begun += 1;
        let number = inner.begun;
        inner.open.insert(number, Instant::now());
        OpenRequest {
            times: Arc::clone(self),
            number,
        }
    }

    /// Adds something that took this long, in real time.
    pub(crate) fn add(&self, took: Duration) {
        self.0.lock().known.push((Instant::now(), took));
    }

    pub(crate) async fn measure<T>(
        self: &Arc<Self>,
        call: impl Future<Output = Result<T, CallError>>,
    ) -> Result<T, CallError> {
        let _open = self.begin();
        call.await.inspect_err(|error| {
            // A refusal comes at once, so by its response time a busy platform would look fast.
            if error.is_overload() {
                self.0.lock().last_refusal = Some(Instant::now());
            }
        })
    }

    fn has_recent_refusal(&self) -> bool {
        let last = self.0.lock().last_refusal;
        last.is_some_and(|at| at.elapsed() < REFUSAL_MEMORY)
    }

    /// The time within which most responses came lately. Requests that have waited longer than
    /// `late` count with the time that they have waited. `None` if too little is known.
    fn most(&self, late: Duration) -> Option<Duration> {
        let now = Instant::now();
        let mut inner = self.0.lock();
        inner
            .known
            .retain(|(at, _)| now.duration_since(*at) < MEMORY);
        // Without open requests, a platform that stops answering would look like an idle one.
        let open = inner.open.values().map(|begun| now.duration_since(*begun));
        let mut all: Vec<Duration> = inner
            .known
            .iter()
            .map(|(_, took)| *took)
            .chain(open.filter(|waited| *waited > late))
            .collect();
        drop(inner);
        all.sort_unstable();
        let at = (all.len() as f64 * SHARE) as usize;
        all.get(at).copied().filter(|_| all.len() >= KNOWN_MIN)
    }
}

impl Drop for OpenRequest {
    fn drop(&mut self) {
        let mut inner = self.times.0.lock();
        if let Some(begun) = inner.open.remove(&self.number) {
            inner.known.push((Instant::now(), begun.elapsed()));
        }
    }
}

/// Adjusts the speed of the clock until the future is dropped. `wanted` is the highest speed.
pub async fn keep_pace(mut setter: PaceSetter, clock: &Clock, wanted: f64, times: &ResponseTimes) {
    loop {
        tokio::time::sleep(INTERVAL).await;
        let speed = clock.speed();
        let most = times.most(ANSWER_TIME_MAX.div_f64(speed));
        let highest = if times.has_recent_refusal() {
            speed_while_refused(speed, wanted)
        } else {
            wanted
        };
        let next = next_speed(speed, wanted, most).min(highest);
        if next == speed {
            continue;
        }
        match setter.set(next) {
            Ok(_) => tracing::info!(speed, next, ?most, "the speed of the city's clock changes"),
            Err(error) => tracing::warn!(%error, "cannot change the speed of the city's clock"),
        }
    }
}

/// Gives the clock the speed that the user wants, because nobody needs a slow one after the
/// simulation.
pub async fn restore(clock: &ClockConfig) {
    let Some(mut setter) = PaceSetter::new(clock) else {
        return;
    };
    // An earlier change may not have begun yet.
    while matches!(setter.set(clock.speed()), Ok(false)) {
        tokio::time::sleep(INTERVAL).await;
    }
}

/// The speed that follows from the response time of most requests, in real time.
fn next_speed(speed: f64, wanted: f64, most: Option<Duration>) -> f64 {
    let possible = most.map_or(wanted, |most| {
        ANSWER_TIME_MAX.as_secs_f64() / most.as_secs_f64().max(1e-6)
    });
    // `clamp` panics if its limits cross, and the user may want less than the minimum.
    let lowest = SPEED_MIN.min(wanted);
    possible
        .clamp(speed * SLOWER_MAX, speed * FASTER_MAX)
        .clamp(lowest, wanted)
}

fn speed_while_refused(speed: f64, wanted: f64) -> f64 {
    (speed * SLOWER_WHILE_REFUSED).max(wanted * REFUSED_SHARE_MIN)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_clock_is_as_fast_as_the_platform_answers() {
        let next = |speed, ms| next_speed(speed, 20.0, Some(Duration::from_millis(ms)));
        assert_eq!(next(20.0, 100), 20.0);
        assert_eq!(next(20.0, 250), 16.0);
        assert_eq!(next(20.0, 5_000), 10.0, "not less than half at once");
        assert_eq!(next(1.0, 60_000), 0.5, "the slowest clock");
        assert_eq!(next(10.0, 50), 11.0, "faster in small steps");
        assert_eq!(next_speed(10.0, 20.0, None), 11.0);
        assert_eq!(
            next_speed(0.1, 0.1, None),
            0.1,
            "a clock that is meant to be slow"
        );
    }

    #[test]
    fn refusals_slow_the_clock_down_to_a_fifth() {
        assert_eq!(speed_while_refused(20.0, 20.0), 16.0);
        assert_eq!(speed_while_refused(4.5, 20.0), 4.0);
    }

    #[test]
    fn requests_without_a_response_count_when_they_are_late() {
        let times = Arc::new(ResponseTimes::default());
        for _ in 0..KNOWN_MIN {
            times.add(Duration::from_millis(1));
        }
        assert_eq!(times.most(Duration::ZERO), Some(Duration::from_millis(1)));
        let waiting: Vec<OpenRequest> = (0..KNOWN_MIN).map(|_| times.begin()).collect();
        std::thread::sleep(Duration::from_millis(3));
        assert!(times.most(Duration::ZERO) > Some(Duration::from_millis(1)));
        drop(waiting);
        assert!(times.0.lock().open.is_empty());
    }
}
