//! Holds back fetches that would find nothing, until a record arrives.
//!
//! Kafka answers a fetch at the first record, or after the client's time limit. The mock cluster
//! always waits for the whole time, so clients use a short limit and would ask many times per
//! second. The proxy learns the end of each partition from the responses to producers. A fetch that
//! is at the end of all its partitions is forwarded when one of them grows, when the client sends
//! another request, and at the latest after [`HOLD_MAX`].

use std::{collections::HashMap, time::Duration};

use tokio::{sync::watch, time::Instant};

use super::message::{self, Partition};

/// A fetch is held back for this part of the time since the client's partitions or offsets last
/// changed. A client that gets or resumes a partition asks for it only after the answer, and that
/// mostly happens soon after other changes.
const HOLD_DIVISOR: u32 = 4;
const HOLD_MIN: Duration = Duration::from_millis(500);
const HOLD_MAX: Duration = Duration::from_secs(4);

/// The next offset of each partition that has records. Clones share them.
#[derive(Debug, Clone, Default)]
pub struct PartitionEnds(watch::Sender<HashMap<Partition, i64>>);

impl PartitionEnds {
    pub fn advance(&self, partition: Partition, end: i64) {
        self.0.send_modify(|ends| {
            let known = ends.entry(partition).or_default();
            *known = end.max(*known);
        });
    }
}

/// The fetches of one connection.
#[derive(Debug)]
pub struct FetchHold {
    ends: watch::Receiver<HashMap<Partition, i64>>,
    offsets: HashMap<Partition, i64>,
    changed_at: Instant,
}

impl FetchHold {
    pub fn new(ends: &PartitionEnds) -> Self {
        Self {
            ends: ends.0.subscribe(),
            offsets: HashMap::new(),
            changed_at: Instant::now(),
        }
    }

    /// Returns when a request can be forwarded. `next_request` completes when the client sends
    /// more, which cannot overtake this request.
    pub async fn wait(&mut self, request: &[u8], next_request: impl Future<Output = ()>) {
        let Some(offsets) = message::fetch_offsets(request) else {
            return;
        };
        // While a client gets its partitions one by one, each would wait for the fetch before.
        let has_same_partitions = offsets.len() == self.offsets.len()
            && offsets.keys().all(|it| self.offsets.contains_key(it));
        if offsets != self.offsets {
            self.offsets = offsets;
            self.changed_at = Instant::now();
        }
        if !has_same_partitions {
            return;
        }
        let hold = (self.changed_at.elapsed() / HOLD_DIVISOR).clamp(HOLD_MIN, HOLD_MAX);
        // An offset beyond the end is forwarded, too, because the client must get the error.
        let has_answer = |ends: &HashMap<Partition, i64>| {
            self.offsets
                .iter()
                .any(|(partition, offset)| ends.get(partition).unwrap_or(&0) != offset)
        };
        tokio::select! {
            biased;
            _ = self.ends.wait_for(has_answer) => {}
            () = next_request => {}
            () = tokio::time::sleep(hold) => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use std::future::pending;

    use tokio::time::sleep;

    use super::*;

    /// A fetch of version 11 for the first partition of the topic `t`.
    fn fetch(offset: u8) -> Vec<u8> {
        let header = [0, 0, 0, 0, 0, 1, 0, 11, 0, 0, 0, 7, 0xff, 0xff];
        let topic = [0, 0, 0, 1, 0, 1, b't', 0, 0, 0, 1];
        [&header[..], &[0; 25], &topic, &[0; 15], &[offset], &[0; 12]].concat()
    }

    fn partition(topic: &str) -> Partition {
        Partition {
            topic: topic.into(),
            index: 0,
        }
    }

    /// How long a request is held back if the client sends nothing else.
    async fn held(hold: &mut FetchHold, request: &[u8]) -> Duration {
        let began = Instant::now();
        hold.wait(request, pending()).await;
        began.elapsed()
    }

    #[tokio::test(start_paused = true)]
    async fn a_fetch_at_the_end_waits_until_its_own_partition_grows() {
        let ends = PartitionEnds::default();
        ends.advance(partition("t"), 5);
        let mut hold = FetchHold::new(&ends);
        let metadata = vec![0, 0, 0, 8, 0, 3, 0, 9, 0, 0, 0, 3];
        for request in [fetch(0), fetch(4), fetch(4), fetch(9), metadata] {
            assert_eq!(held(&mut hold, &request).await, Duration::ZERO);
        }
        let at_end = fetch(5);
        assert_eq!(held(&mut hold, &at_end).await, HOLD_MIN);

        let produce = async {
            for topic in ["other", "t"] {
                sleep(HOLD_MIN / 5).await;
                ends.advance(partition(topic), 6);
            }
        };
        let waited = tokio::join!(held(&mut hold, &at_end), produce).0;
        assert_eq!(waited, 2 * HOLD_MIN / 5);
    }

    #[tokio::test(start_paused = true)]
    async fn a_client_that_finds_nothing_for_long_waits_longer() {
        let ends = PartitionEnds::default();
        let mut hold = FetchHold::new(&ends);
        held(&mut hold, &fetch(0)).await;
        sleep(Duration::from_secs(8)).await;
        assert_eq!(held(&mut hold, &fetch(0)).await, Duration::from_secs(2));
        sleep(Duration::from_secs(60)).await;
        assert_eq!(held(&mut hold, &fetch(0)).await, HOLD_MAX);
        ends.advance(partition("t"), 1);
        assert_eq!(held(&mut hold, &fetch(1)).await, HOLD_MIN);
    }

    #[tokio::test(start_paused = true)]
    async fn another_request_does_not_wait_behind_a_fetch() {
        let ends = PartitionEnds::default();
        let mut hold = FetchHold::new(&ends);
        held(&mut hold, &fetch(0)).await;
        let began = Instant::now();
        hold.wait(&fetch(0), sleep(HOLD_MIN / 5)).await;
        assert_eq!(began.elapsed(), HOLD_MIN / 5);
    }
}
