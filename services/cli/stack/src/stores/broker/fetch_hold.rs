//! Holds back requests of consumers that would find nothing, so that a city without riders costs
//! little.
//!
//! Kafka answers a fetch when a record arrives, or after the client's time limit. The mock cluster
//! always waits for the whole time, so clients use a short limit and ask many times per second. A
//! client that finds nothing soon sends a fetch that it has sent before: librdkafka names the
//! partitions in turn, each time beginning with the next one. Such a fetch is forwarded when
//! someone has produced a record since, or when the client sends another request, and at the latest
//! after [`HOLD_MAX`].

use std::collections::HashMap;
use std::time::Duration;

use tokio::{sync::watch, time::Instant};

use super::message;

/// A fetch is held back for this part of the time since the client's last new one. A client that
/// gets or resumes a partition asks for it only after the answer, and that mostly happens soon after
/// other changes.
const HOLD_DIVISOR: u32 = 4;
const HOLD_MIN: Duration = Duration::from_millis(500);
const HOLD_MAX: Duration = Duration::from_secs(4);
/// Maximum number of requests that are remembered: more than a client has partitions.
const FORWARDED_MAX: usize = 100;

/// Counts the answered requests of producers.
#[derive(Debug, Clone)]
pub struct Produced(watch::Sender<u64>);

impl Default for Produced {
    fn default() -> Self {
        Self(watch::Sender::new(0))
    }
}

impl Produced {
    /// A producer got an answer, so consumers can read its records.
    pub fn add(&self) {
        self.0.send_modify(|count| *count += 1);
    }
}

#[derive(Debug)]
pub struct FetchHold {
    produced: watch::Receiver<u64>,
    /// For each fetch, the number of producers that had got an answer when it was last forwarded.
    forwarded: HashMap<Vec<u8>, u64>,
    last_new_fetch: Instant,
}

impl FetchHold {
    /// The connection of a client that has not fetched yet.
    pub fn new(produced: &Produced) -> Self {
        Self {
            produced: produced.0.subscribe(),
            forwarded: HashMap::new(),
            last_new_fetch: Instant::now(),
        }
    }

    /// Returns when a request can be forwarded. `next_request` completes when the client sends
    /// more, which cannot overtake this request.
    pub async fn wait(&mut self, request: &[u8], next_request: impl Future<Output = ()>) {
        let Some(fetch) = message::fetch(request) else {
            return;
        };
        if let Some(count) = self.forwarded.get(fetch).copied() {
            let hold = (self.last_new_fetch.elapsed() / HOLD_DIVISOR).clamp(HOLD_MIN, HOLD_MAX);
            tokio::select! {
                _ = self.produced.wait_for(|now| *now != count) => {}
                () = next_request => {}
                () = tokio::time::sleep(hold) => {}
            }
        } else {
            self.last_new_fetch = Instant::now();
            if self.forwarded.len() >= FORWARDED_MAX {
                self.forwarded.clear();
            }
        }
        let count = *self.produced.borrow();
        self.forwarded.insert(fetch.to_vec(), count);
    }
}

#[cfg(test)]
mod tests {
    use std::future::pending;

    use tokio::time::sleep;

    use super::*;

    fn fetch(id: u8, offset: u8) -> Vec<u8> {
        [&[0, 0, 0, 9, 0, 1, 0, 11, 0, 0, 0, id][..], &[offset]].concat()
    }

    /// How long a request is held back if the client sends nothing else.
    async fn held(hold: &mut FetchHold, request: &[u8]) -> Duration {
        let began = Instant::now();
        hold.wait(request, pending()).await;
        began.elapsed()
    }

    #[tokio::test(start_paused = true)]
    async fn only_a_repeated_fetch_waits_until_something_is_produced() {
        let produced = Produced::default();
        let mut hold = FetchHold::new(&produced);
        let metadata = vec![0, 0, 0, 8, 0, 3, 0, 9, 0, 0, 0, 3];
        for request in [fetch(1, 0), fetch(2, 5), fetch(3, 6), metadata] {
            assert_eq!(held(&mut hold, &request).await, Duration::ZERO);
        }
        assert_eq!(held(&mut hold, &fetch(4, 5)).await, HOLD_MIN);

        produced.add();
        let waited = held(&mut hold, &fetch(5, 6)).await;
        assert_eq!(waited, Duration::ZERO, "something may have arrived");

        let repeated = fetch(6, 6);
        let add = async {
            sleep(HOLD_MIN / 5).await;
            produced.add();
        };
        let waited = tokio::join!(held(&mut hold, &repeated), add).0;
        assert_eq!(waited, HOLD_MIN / 5);
    }

    #[tokio::test(start_paused = true)]
    async fn a_client_that_finds_nothing_for_long_waits_longer() {
        let produced = Produced::default();
        let mut hold = FetchHold::new(&produced);
        held(&mut hold, &fetch(1, 0)).await;
        sleep(Duration::from_secs(8)).await;
        assert_eq!(held(&mut hold, &fetch(2, 0)).await, Duration::from_secs(2));
        sleep(Duration::from_secs(60)).await;
        assert_eq!(held(&mut hold, &fetch(3, 0)).await, HOLD_MAX);
        held(&mut hold, &fetch(4, 1)).await;
        assert_eq!(held(&mut hold, &fetch(5, 1)).await, HOLD_MIN);
    }

    #[tokio::test(start_paused = true)]
    async fn another_request_does_not_wait_behind_a_fetch() {
        let produced = Produced::default();
        let mut hold = FetchHold::new(&produced);
        held(&mut hold, &fetch(1, 0)).await;
        let began = Instant::now();
        hold.wait(&fetch(2, 0), sleep(HOLD_MIN / 5)).await;
        assert_eq!(began.elapsed(), HOLD_MIN / 5);
    }
}
