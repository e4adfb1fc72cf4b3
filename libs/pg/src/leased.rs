//! Runs work that waits in a table. A replica leases the rows that are due, and handles several at
//! the same time. If it stops, the leases expire and another replica takes the rows.
//!
//! A service implements [`LeasedWork`] with its own statements, and passes it to a [`Runner`].
//! [`retry_delay`] says when a row that failed is due again.
//!
//! Invariants:
//! - A row is leased only if there is room to begin it at once, so no lease runs out in a queue.
//! - Rows that are being handled make progress during a claim. They use the same connections to
//!   Postgres, so a claim that stopped them could wait for a connection that only they can give
//!   back.
//! - A row that ends without a backlog costs one claim and one question for the next due time.

use std::{future::pending, ops::RangeInclusive, pin::pin, sync::Arc, time::Duration};

use backon::{BackoffBuilder as _, ExponentialBuilder};
use futures::{StreamExt as _, stream::FuturesUnordered};
use hexcab_chassis::Clock;
use hexcab_types::Timestamp;
use sqlx::PgPool;
use tokio::sync::Notify;
use tokio_util::sync::CancellationToken;
use uuid::Uuid;

use crate::PgError;

/// The pause after a query for rows has failed.
const ERROR_PAUSE: Duration = Duration::from_millis(500);

/// How long after the begin of a row the runner asks when the next one is due, if none has ended.
const WORKING_PAUSE: Duration = Duration::from_millis(250);

/// Every delay has reached its maximum after this many attempts.
const DOUBLINGS_MAX: i32 = 64;

/// Rows that one replica at a time handles, for as long as its lease on them lasts.
pub trait LeasedWork: Sync {
    type Row: Send;

    /// What the rows are, for the log.
    const ROWS: &'static str;

    /// Whether a claim is only made after [`Self::next_due`] has found a due row. This is cheaper
    /// if nothing is due most of the time, and more expensive if many rows are waiting.
    const CHECKS_BEFORE_CLAIM: bool = false;

    /// Takes leases on at most `round.room` rows that are due.
    fn claim(
        &self,
        round: Round<'_>,
    ) -> impl Future<Output = anyhow::Result<Vec<Self::Row>>> + Send;

    /// When the next row is due or its lease expires, by the runner's clock. After `None`, the
    /// runner waits for [`Runner::poll_interval`].
    fn next_due(
        &self,
        round: Round<'_>,
    ) -> impl Future<Output = anyhow::Result<Option<Timestamp>>> + Send;

    /// Handles a row and records the result.
    fn handle(&self, row: Self::Row) -> impl Future<Output = ()> + Send;

    /// Who gets the row, if there is a limit for each receiver.
    fn receiver(_row: &Self::Row) -> Uuid {
        Uuid::nil()
    }
}

/// The state of a [`Runner`] when it looks for rows.
#[derive(Debug, Clone, Copy)]
pub struct Round<'a> {
    pub now: Timestamp,
    /// How many more rows can begin; at least 1.
    pub room: i64,
    /// The receiver of each row that is being handled.
    pub receivers: &'a [Uuid],
}

/// The loop that claims and handles the rows of a [`LeasedWork`].
#[derive(Debug, Clone)]
pub struct Runner {
    /// How many rows are handled at the same time.
    pub at_once: u32,
    /// The pause if a row is due but was not claimed, for example because another replica is
    /// taking it. A signal on `wake` and the end of a row cut it short.
    pub pause_min: Duration,
    /// The longest pause. It limits how late the rows that another replica adds are found.
    pub poll_interval: Duration,
    /// The machine's time. If [`Round::now`] reaches a table, this clock must follow the database
    /// (see [`crate::Pg::synchronize`]).
    pub clock: Clock,
    /// Signals that there are new rows.
    pub wake: Arc<Notify>,
}

impl Runner {
    /// Works until `shutdown` is cancelled, and then finishes the rows that have begun. Dropping
    /// the future interrupts them instead.
    pub async fn run<W: LeasedWork>(&self, work: &W, shutdown: &CancellationToken) {
        let mut running = Running {
            rows: FuturesUnordered::new(),
            receivers: Vec::new(),
            has_new_room: false,
        };
        let handle = |row, receiver| async move {
            work.handle(row).await;
            receiver
        };
        let mut cause = Cause::Poll;
        while !shutdown.is_cancelled() {
            running.has_new_room = false;
            let round_began = self.clock.now();
            let filled = self.fill(work, &mut running, handle, cause).await;
            let pause = filled.unwrap_or_else(|error| {
                let error = format!("{error:#}");
                tracing::warn!(error, "cannot read the {}; retrying", W::ROWS);
                Pause::Until(self.clock.now() + ERROR_PAUSE, Cause::Poll)
            });
            let after_row = match pause {
                Pause::Full => Cause::Due,
                Pause::Working | Pause::Until(..) => Cause::RowEnded,
            };
            if running.has_new_room {
                cause = after_row;
                continue;
            }
            cause = tokio::select! {
                () = shutdown.cancelled() => break,
                Some(receiver) = running.rows.next() => {
                    running.remove(receiver);
                    after_row
                }
                () = self.wake.notified() => Cause::Woken,
                cause = self.wait(round_began, pause) => cause,
            };
        }
        while running.rows.next().await.is_some() {}
    }

    async fn wait(&self, round_began: Timestamp, pause: Pause) -> Cause {
        match pause {
            Pause::Full => pending().await,
            Pause::Working => {
                tokio::time::sleep(self.poll_interval.min(WORKING_PAUSE)).await;
                Cause::RowEnded
            }
            Pause::Until(at, cause) => {
                self.clock.pause(round_began, at).await;
                cause
            }
        }
    }

    /// Begins the due rows for which there is room.
    async fn fill<W: LeasedWork, F: Future<Output = Uuid>>(
        &self,
        work: &W,
        running: &mut Running<F>,
        handle: impl Fn(W::Row, Uuid) -> F,
        cause: Cause,
    ) -> anyhow::Result<Pause> {
        // The time is read before the queries, so a clock that jumps during them ends the pause.
        let now = self.clock.now();
        let receivers = running.receivers.clone();
        let Some(round) = self.round(now, &receivers) else {
            return Ok(Pause::Full);
        };
        let checks_first = match cause {
            Cause::Due => false,
            Cause::RowEnded => true,
            Cause::Woken | Cause::Poll => W::CHECKS_BEFORE_CLAIM,
        };
        if checks_first {
            let next_due = running.during(work.next_due(round)).await?;
            // The time of an overdue row can be that at which the answer has arrived.
            if next_due.is_none_or(|due| due > self.clock.now()) {
                return Ok(self.pause(now, next_due));
            }
        }
        let rows = running.during(work.claim(round)).await?;
        let claimed = rows.len();
        for row in rows {
            let receiver = W::receiver(&row);
            running.receivers.push(receiver);
            running.rows.push(handle(row, receiver));
        }
        if claimed as i64 >= round.room {
            return Ok(Pause::Full);
        }
        if claimed > 0 || running.has_new_room {
            return Ok(Pause::Working);
        }
        let next_due = running.during(work.next_due(round)).await?;
        Ok(self.pause(now, next_due))
    }

    fn round<'a>(&self, now: Timestamp, receivers: &'a [Uuid]) -> Option<Round<'a>> {
        let room = i64::from(self.at_once) - receivers.len() as i64;
        (room > 0).then_some(Round {
            now,
            room,
            receivers,
        })
    }

    fn pause(&self, now: Timestamp, next_due: Option<Timestamp>) -> Pause {
        let next_poll = now + self.poll_interval;
        let earliest = now + self.pause_min;
        match next_due.filter(|due| *due < next_poll) {
            Some(due) => Pause::Until(due.max(earliest), Cause::Due),
            None => Pause::Until(next_poll.max(earliest), Cause::Poll),
        }
    }
}

/// Why the runner looks for rows. This decides whether a claim is likely to find one.
#[derive(Debug, Clone, Copy)]
enum Cause {
    Woken,
    Poll,
    /// A row is known to be due.
    Due,
    RowEnded,
}

/// When the runner looks for rows again, unless it is woken or a row ends before.
#[derive(Debug, Clone, Copy)]
enum Pause {
    /// There is no room, and more rows may be due.
    Full,
    /// Rows have begun. Most end at once, and asking for the next one before would be wasted.
    Working,
    Until(Timestamp, Cause),
}

/// The rows that are being handled. The future of each returns its receiver.
struct Running<F> {
    rows: FuturesUnordered<F>,
    receivers: Vec<Uuid>,
    /// Whether a row has ended since the round began.
    has_new_room: bool,
}

impl<F: Future<Output = Uuid>> Running<F> {
    /// Lets the rows make progress until the query has its answer.
    async fn during<T>(&mut self, query: impl Future<Output = T>) -> T {
        let mut query = pin!(query);
        loop {
            tokio::select! {
                answer = &mut query => return answer,
                Some(receiver) = self.rows.next() => self.remove(receiver),
            }
        }
    }

    fn remove(&mut self, receiver: Uuid) {
        if let Some(index) = self.receivers.iter().position(|other| *other == receiver) {
            self.receivers.swap_remove(index);
        }
        self.has_new_room = true;
    }
}

/// The delay after this attempt for a row has failed; the first attempt is 1. The delays double
/// from the start of the range to its end. Up to half of each is taken off at random, so that rows
/// that failed together are not all due at the same moment.
pub fn retry_delay(delays: &RangeInclusive<Duration>, attempt: i32) -> Duration {
    // backon's jitter adds up to the whole delay.
    ExponentialBuilder::new()
        .with_min_delay(*delays.start() / 2)
        .with_max_delay(*delays.end() / 2)
        .with_max_times(attempt.clamp(1, DOUBLINGS_MAX) as usize)
        .with_jitter()
        .build()
        .last()
        .unwrap_or(*delays.end())
}

/// [`LeasedWork::next_due`] for a table whose times come from the database's clock, which can
/// differ from the machine's. `seconds_left` selects the time until the next row is due as a
/// `float8`, or NULL.
///
/// # Errors
/// If the query fails.
pub async fn next_due_in(
    pool: &PgPool,
    seconds_left: &'static str,
) -> Result<Option<Timestamp>, PgError> {
    let seconds: Option<f64> = sqlx::query_scalar(seconds_left).fetch_one(pool).await?;
    // The number is negative if the row is overdue.
    let left = seconds.map(|seconds| Duration::try_from_secs_f64(seconds).unwrap_or_default());
    Ok(left.map(|left| Clock::system().now() + left))
}

/// A lease or a delay as the parameter of `$1 * interval '1 millisecond'`. sqlx refuses to bind a
/// `Duration` that is not a whole number of microseconds.
pub fn millis(duration: Duration) -> f64 {
    duration.as_secs_f64() * 1_000.0
}

#[cfg(test)]
mod tests {
    use parking_lot::Mutex;
    use tokio::{sync::Semaphore, time};

    use super::*;

    const ROWS: i64 = 5;

    /// Claims and rows share one connection, and each row wakes the runner while it has it.
    struct OneConnection {
        connection: Semaphore,
        rows_per_claim: i64,
        counts: Mutex<Counts>,
        wake: Arc<Notify>,
        shutdown: CancellationToken,
    }

    #[derive(Default, Clone, Copy)]
    struct Counts {
        claimed: i64,
        handled: i64,
        most_leased: i64,
    }

    impl LeasedWork for OneConnection {
        type Row = ();

        const ROWS: &'static str = "rows";

        async fn claim(&self, round: Round<'_>) -> anyhow::Result<Vec<()>> {
            let _connection = self.connection.acquire().await?;
            let mut counts = self.counts.lock();
            let rows = self
                .rows_per_claim
                .min(round.room)
                .min(ROWS - counts.claimed)
                .max(0);
            counts.claimed += rows;
            counts.most_leased = counts.most_leased.max(counts.claimed - counts.handled);
            if counts.claimed == ROWS {
                self.shutdown.cancel();
            }
            Ok(vec![(); rows as usize])
        }

        async fn next_due(&self, _: Round<'_>) -> anyhow::Result<Option<Timestamp>> {
            Ok(None)
        }

        async fn handle(&self, (): ()) {
            let _connection = self.connection.acquire().await.unwrap();
            self.wake.notify_one();
            time::sleep(Duration::from_millis(10)).await;
            self.counts.lock().handled += 1;
        }
    }

    fn one_connection(rows_per_claim: i64) -> OneConnection {
        OneConnection {
            connection: Semaphore::new(1),
            rows_per_claim,
            counts: Mutex::default(),
            wake: Arc::default(),
            shutdown: CancellationToken::new(),
        }
    }

    /// Runs until the last row is claimed, which begins the shutdown.
    async fn run(at_once: u32, rows_per_claim: i64) -> Counts {
        let work = one_connection(rows_per_claim);
        let runner = Runner {
            at_once,
            pause_min: Duration::from_secs(3_600),
            poll_interval: Duration::from_secs(3_600),
            clock: Clock::system(),
            wake: work.wake.clone(),
        };
        let all = runner.run(&work, &work.shutdown);
        time::timeout(Duration::from_secs(60), all).await.unwrap();
        *work.counts.lock()
    }

    #[tokio::test(start_paused = true)]
    async fn a_claim_does_not_stop_the_row_whose_connection_it_waits_for() {
        assert_eq!(run(8, 1).await.handled, ROWS);
    }

    #[tokio::test(start_paused = true)]
    async fn rows_are_leased_only_if_there_is_room_and_are_finished_at_shutdown() {
        let counts = run(2, ROWS).await;
        assert_eq!(counts.most_leased, 2);
        assert_eq!(counts.handled, ROWS);
    }

    #[tokio::test(start_paused = true)]
    async fn a_single_row_costs_one_claim() {
        let work = one_connection(1);
        work.counts.lock().claimed = ROWS - 2;
        let runner = Runner {
            at_once: 8,
            pause_min: Duration::from_secs(1),
            poll_interval: Duration::from_secs(3_600),
            clock: Clock::system(),
            wake: Arc::default(),
        };
        let all = runner.run(&work, &work.shutdown);
        time::timeout(Duration::from_secs(60), all)
            .await
            .unwrap_err();
        assert_eq!(work.counts.lock().claimed, ROWS - 1);
    }

    #[tokio::test(start_paused = true)]
    async fn a_clock_that_is_set_back_does_not_stop_the_work() {
        let began = Timestamp::UNIX_EPOCH;
        let (clock, manual) = Clock::manual(began);
        let work = one_connection(ROWS);
        // A claim finds nothing while more than all rows count as claimed.
        work.counts.lock().claimed = ROWS + 1;
        let runner = Runner {
            at_once: 8,
            pause_min: Duration::from_secs(1),
            poll_interval: Duration::from_secs(1),
            clock,
            wake: Arc::default(),
        };
        let step = async {
            time::sleep(Duration::from_millis(100)).await;
            work.counts.lock().claimed = 0;
            manual.set(began - Duration::from_secs(300));
        };
        let all = async { tokio::join!(runner.run(&work, &work.shutdown), step) };
        time::timeout(Duration::from_secs(60), all).await.unwrap();
        assert_eq!(work.counts.lock().handled, ROWS);
    }

    #[test]
    fn delays_double_up_to_their_maximum_and_jitter_only_shortens_them() {
        let backoff = Duration::from_secs(2)..=Duration::from_secs(60);
        for (attempt, full_s) in [(0, 2), (1, 2), (2, 4), (5, 32), (6, 60), (i32::MAX, 60)] {
            let full = Duration::from_secs(full_s);
            let delays: Vec<_> = (0..100).map(|_| retry_delay(&backoff, attempt)).collect();
            assert!(delays.iter().all(|delay| (full / 2..=full).contains(delay)));
            assert!(delays.iter().any(|delay| *delay != delays[0]));
        }
    }
}
