//! Holds back fetches that would find nothing, until a record arrives.
//!
//! Kafka answers a fetch at the first record, or after the client's time limit. The mock cluster
//! always waits for the whole time, so clients use a short limit and would ask many times per
//! second. A fetch that is at the end of all its partitions goes on when one of their [`Tails`]
//! grows, when the client sends another request, and at the latest after [`HOLD_MAX`].

use std::time::Duration;

use tokio::time::Instant;

use super::{
    message::fetch::{Fetch, FetchPosition},
    tails::Tails,
};

/// A fetch is held back for this part of the time since the client's partitions or offsets last
/// changed. A client that gets or resumes a partition asks for it only after the answer, and that
/// mostly happens soon after other changes.
const HOLD_DIVISOR: u32 = 4;
const HOLD_MIN: Duration = Duration::from_millis(500);
const HOLD_MAX: Duration = Duration::from_secs(4);

/// The fetches of one connection.
#[derive(Debug)]
pub struct FetchHold<'a> {
    tails: &'a Tails,
    positions: Vec<FetchPosition>,
    changed_at: Instant,
}

impl<'a> FetchHold<'a> {
    pub fn new(tails: &'a Tails) -> Self {
        Self {
            tails,
            positions: Vec::new(),
            changed_at: Instant::now(),
        }
    }

    /// Returns when a fetch can go on. `next_request` completes when the client sends more, which
    /// cannot overtake this request.
    pub async fn wait(&mut self, fetch: &Fetch, next_request: impl Future<Output = ()>) {
        // While a client gets its partitions one by one, each would wait for the fetch before.
        let before = self.positions.iter().map(|position| &position.partition);
        let has_same_partitions =
            before.eq(fetch.positions.iter().map(|position| &position.partition));
        if fetch.positions != self.positions {
            self.positions.clone_from(&fetch.positions);
            self.changed_at = Instant::now();
        }
        if !has_same_partitions {
            return;
        }
        let hold = (self.changed_at.elapsed() / HOLD_DIVISOR).clamp(HOLD_MIN, HOLD_MAX);
        tokio::select! {
            biased;
            () = self.tails.until_changed(fetch) => {}
            () = next_request => {}
            () = tokio::time::sleep(hold) => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use std::future::pending;

    use tokio::time::sleep;

    use super::{
        super::tails::tests::{EPOCH, batch, fetch},
        *,
    };

    /// How long a request is held back if the client sends nothing else.
    async fn held(hold: &mut FetchHold<'_>, request: &Fetch) -> Duration {
        let began = Instant::now();
        hold.wait(request, pending()).await;
        began.elapsed()
    }

    #[tokio::test(start_paused = true)]
    async fn a_fetch_at_the_end_waits_until_its_own_partition_grows() {
        let tails = Tails::new(EPOCH);
        tails.push(batch("t", 0..5));
        let mut hold = FetchHold::new(&tails);
        for request in [fetch(0), fetch(4), fetch(4), fetch(9)] {
            assert_eq!(held(&mut hold, &request).await, Duration::ZERO);
        }
        let at_end = fetch(5);
        assert_eq!(held(&mut hold, &at_end).await, HOLD_MIN);

        let produce = async {
            for topic in ["other", "t"] {
                sleep(HOLD_MIN / 5).await;
                tails.push(batch(topic, 5..6));
            }
        };
        let waited = tokio::join!(held(&mut hold, &at_end), produce).0;
        assert_eq!(waited, 2 * HOLD_MIN / 5);
    }

    #[tokio::test(start_paused = true)]
    async fn a_client_that_finds_nothing_for_long_waits_longer() {
        let tails = Tails::new(EPOCH);
        let mut hold = FetchHold::new(&tails);
        held(&mut hold, &fetch(0)).await;
        sleep(Duration::from_secs(8)).await;
        assert_eq!(held(&mut hold, &fetch(0)).await, Duration::from_secs(2));
        sleep(Duration::from_secs(60)).await;
        assert_eq!(held(&mut hold, &fetch(0)).await, HOLD_MAX);
        tails.push(batch("t", 0..1));
        assert_eq!(held(&mut hold, &fetch(1)).await, HOLD_MIN);
    }

    #[tokio::test(start_paused = true)]
    async fn another_request_does_not_wait_behind_a_fetch() {
        let tails = Tails::new(EPOCH);
        let mut hold = FetchHold::new(&tails);
        held(&mut hold, &fetch(0)).await;
        let began = Instant::now();
        hold.wait(&fetch(0), sleep(HOLD_MIN / 5)).await;
        assert_eq!(began.elapsed(), HOLD_MIN / 5);
    }
}
