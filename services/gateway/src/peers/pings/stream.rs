//! Empties a city's queue into a stream to location, and opens another when it fails.
//!
//! A stream stays with one replica of location. It is replaced after `pings.stream_ms`, when all
//! its batches are answered, so that new replicas get pings, too.

use std::{sync::Arc, time::Duration};

use anyhow::{Context as _, bail};
use hexcab_proto::location::v1::{RejectedPing, StreamPingsResponse};
use hexcab_types::DriverId;
use tokio::{
    sync::{Semaphore, mpsc},
    time::{Instant, timeout},
};
use tokio_stream::wrappers::ReceiverStream;
use tokio_util::sync::CancellationToken;

use super::PingQueue;
use crate::peers::PingStreams;

/// First and longest wait before the stream is opened again.
const REOPEN_FIRST: Duration = Duration::from_millis(50);
const REOPEN_LONGEST: Duration = Duration::from_secs(2);

impl PingQueue {
    /// Sends pings to location until shutdown. `refused` is called for every ping that location
    /// rejects.
    pub async fn forward(
        self: Arc<Self>,
        location: PingStreams,
        refused: impl Fn(DriverId, RejectedPing) + Send + Sync,
        shutdown: CancellationToken,
    ) -> anyhow::Result<()> {
        let mut wait = REOPEN_FIRST;
        let mut failing_since = Instant::now();
        loop {
            let opened = Instant::now();
            let stream = Stream {
                queue: &self,
                refused: &refused,
            };
            let broken = match shutdown.run_until_cancelled(stream.run(&location)).await {
                None => return Ok(()),
                Some(Ok(())) => {
                    wait = REOPEN_FIRST;
                    continue;
                }
                Some(Err(broken)) => broken,
            };
            tracing::warn!(
                city = self.city,
                error = format!("{broken:#}"),
                "the ping stream to location failed, opening it again"
            );
            // A stream that has worked for a while begins a new series of attempts.
            if opened.elapsed() > REOPEN_LONGEST {
                wait = REOPEN_FIRST;
            }
            if wait == REOPEN_FIRST {
                failing_since = Instant::now();
            }
            self.settle_after_failure(failing_since.elapsed());
            // All replicas lose their streams when location restarts. They must not return at the
            // same moment.
            let jittered = wait.mul_f64(0.5 + rand::random::<f64>() / 2.0);
            if shutdown
                .run_until_cancelled(tokio::time::sleep(jittered))
                .await
                .is_none()
            {
                return Ok(());
            }
            wait = (wait * 2).min(REOPEN_LONGEST);
        }
    }
}

struct Stream<'a, F> {
    queue: &'a PingQueue,
    refused: &'a F,
}

impl<F: Fn(DriverId, RejectedPing)> Stream<'_, F> {
    /// Sends batches until the stream has reached its age and all of them are answered.
    async fn run(&self, location: &PingStreams) -> anyhow::Result<()> {
        let in_flight_max = self.queue.config.in_flight_max.max(1);
        let capacity = Semaphore::new(in_flight_max);
        let answer_timeout = self.answer_timeout();
        let (batches, outgoing) = mpsc::channel(1);
        let mut client = location.connect()?;
        // Pings stay in the queue until the stream is open, so a failed attempt loses none.
        let opening = client.stream_pings(ReceiverStream::new(outgoing));
        let mut answers = timeout(answer_timeout, opening)
            .await
            .context("location did not accept the stream in time")??
            .into_inner();
        let opened = Instant::now();
        let answered = async {
            loop {
                match timeout(answer_timeout, answers.message()).await {
                    Ok(Ok(Some(answer))) => {
                        self.handle_answer(answer);
                        capacity.add_permits(1);
                    }
                    Ok(Ok(None)) => bail!("location closed the stream"),
                    Ok(Err(status)) => return Err(status.into()),
                    Err(_) if self.is_overdue() => {
                        bail!("a batch was not answered within {answer_timeout:?}")
                    }
                    // No batch is overdue: a city without pings gets no answers.
                    Err(_) => {}
                }
            }
        };
        let sent = async {
            while let Some(left) = self.age_max().checked_sub(opened.elapsed()) {
                // The answer returns the permit. While location is slow, pings stay in the queue,
                // which can drop the oldest ones.
                let permit = capacity.acquire().await?;
                let Ok((senders, batch)) = timeout(left, self.queue.next_batch()).await else {
                    break;
                };
                permit.forget();
                // Before the batch is sent, so that its answer always finds it.
                self.queue
                    .unanswered
                    .lock()
                    .push_back((Instant::now(), senders));
                batches.send(batch).await?;
            }
            // All permits are back when the last batch is answered.
            let _all = capacity.acquire_many(u32::try_from(in_flight_max)?).await?;
            anyhow::Ok(())
        };
        tokio::select! {
            ended = answered => ended,
            ended = sent => ended,
        }
    }

    fn age_max(&self) -> Duration {
        let config = &self.queue.config;
        match config.stream_ms {
            0 => Duration::MAX,
            // A stream that ends while its first batch is collected would send nothing.
            ms => Duration::from_millis(ms.max(config.linger_ms.saturating_mul(2))),
        }
    }

    /// Reports the rejected pings of the oldest unanswered batch.
    fn handle_answer(&self, answer: StreamPingsResponse) {
        let Some((_, senders)) = self.queue.unanswered.lock().pop_front() else {
            return;
        };
        self.queue.settle(senders.pings_so_far);
        for rejected in answer.rejected {
            let index = usize::try_from(rejected.index).unwrap_or(usize::MAX);
            if let Some(driver) = senders.drivers.get(index) {
                (self.refused)(*driver, rejected);
            }
        }
    }

    /// Maximum time for location to answer a batch.
    fn answer_timeout(&self) -> Duration {
        Duration::from_millis(self.queue.config.answer_ms)
    }

    fn is_overdue(&self) -> bool {
        self.queue
            .unanswered
            .lock()
            .front()
            .is_some_and(|(sent, _)| sent.elapsed() >= self.answer_timeout())
    }
}
