//! Sends drivers' pings to the location service, with one queue and one stream per city.
//!
//! A stream stays with one replica of location. It is replaced after `pings.stream_ms`, when all
//! its batches are answered, so that new replicas get pings, too.
//!
//! Invariant: a ping never waits and never fails a session. While location is unavailable or slow,
//! a full queue drops its oldest pings; newer ones follow within seconds. The pings of trips that a
//! failed stream has taken are sent again, because they can decide a price. The location service
//! validates the positions. Its rejections are sent to the driver's sessions.

use std::{
    collections::{HashMap, VecDeque},
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use anyhow::{Context as _, bail};
use hexcab_cities::PerCity;
use hexcab_proto::location::v1::{
    DriverStatus, FeatureSet, Ping, RejectedPing, StreamPingsRequest, StreamPingsResponse,
};
use hexcab_track::{Fix, Quality};
use hexcab_types::{DriverId, Point};
use parking_lot::Mutex;
use tokio::{
    sync::{Notify, Semaphore, mpsc, watch},
    time::{Instant, timeout},
};
use tokio_stream::wrappers::ReceiverStream;
use tokio_util::sync::CancellationToken;

use super::PingStreams;
use crate::config::PingConfig;

/// Maximum number of pings that location accepts in one batch.
const BATCH_LIMIT: usize = 1_000;
/// First and longest wait before the stream is opened again.
const REOPEN_FIRST: Duration = Duration::from_millis(50);
const REOPEN_LONGEST: Duration = Duration::from_secs(2);

#[derive(Debug, Default)]
pub struct PingQueues(PerCity<Arc<PingQueue>>);

impl PingQueues {
    /// Creates the empty queue of a city.
    pub fn add_city(&self, city: &str, config: &PingConfig) -> Arc<PingQueue> {
        let queue = Arc::new(PingQueue::new(city, config));
        self.0.add(city, queue.clone());
        queue
    }

    /// The queue of a city, if this gateway serves it.
    pub fn get(&self, city: &str) -> Option<Arc<PingQueue>> {
        self.0.get(city).cloned()
    }

    pub fn dropped(&self) -> u64 {
        self.0
            .values()
            .map(|queue| queue.dropped.load(Ordering::Relaxed))
            .sum()
    }

    /// A driver's positions on trips that location has not confirmed, with the times of the phone.
    pub(crate) fn undelivered(&self, driver: DriverId) -> Vec<Fix> {
        let queues = self.0.values();
        queues.flat_map(|queue| queue.undelivered(driver)).collect()
    }
}

#[derive(Debug, Clone)]
struct WaitingPing {
    driver: DriverId,
    ping: Ping,
    features: Arc<[String]>,
}

impl WaitingPing {
    fn is_on_trip(&self) -> bool {
        matches!(
            self.ping.status(),
            DriverStatus::EnRoute | DriverStatus::OnTrip
        )
    }

    fn fix(&self) -> Option<Fix> {
        let ping = &self.ping;
        Some(Fix {
            point: Point::from_e7(ping.lat_e7, ping.lon_e7).ok()?,
            recorded_ms: ping.record_time_ms,
            quality: Quality::new(ping.accuracy_m, ping.speed_cm_s, ping.is_mock),
        })
    }
}

/// Writes the features of the drivers into a batch: each set once, and in each ping the number of
/// its set.
pub fn number_features<'a>(
    pings: impl Iterator<Item = (&'a mut Ping, &'a Arc<[String]>)>,
) -> Vec<FeatureSet> {
    let mut sets = Vec::new();
    let mut numbers = HashMap::new();
    for (ping, features) in pings.filter(|(_, features)| !features.is_empty()) {
        ping.feature_set = *numbers.entry(features).or_insert_with(|| {
            let features = features.to_vec();
            sets.push(FeatureSet { features });
            // The numbers begin with 1, because 0 is the number of a ping without features.
            u32::try_from(sets.len()).unwrap_or_default()
        });
    }
    sets
}

/// Whose pings a batch has.
#[derive(Debug)]
struct Senders {
    drivers: Vec<DriverId>,
    on_trips: Vec<WaitingPing>,
    /// The number of pings of the queue, up to the last one of this batch.
    pings_so_far: u64,
}

/// The pings of one city that wait to be sent to location.
#[derive(Debug)]
pub struct PingQueue {
    city: String,
    config: PingConfig,
    waiting: Mutex<VecDeque<WaitingPing>>,
    /// The batches without an answer: when each was sent, and the drivers of its pings.
    unanswered: Mutex<VecDeque<(Instant, Senders)>>,
    filled: Notify,
    /// How many pings were pushed. It changes only while `waiting` is locked.
    taken: AtomicU64,
    /// How many of the first pings location has confirmed, or is not expected to.
    settled: watch::Sender<u64>,
    dropped: AtomicU64,
}

impl PingQueue {
    fn new(city: &str, config: &PingConfig) -> Self {
        Self {
            city: city.to_owned(),
            config: config.clone(),
            waiting: Mutex::default(),
            unanswered: Mutex::default(),
            filled: Notify::new(),
            taken: AtomicU64::new(0),
            settled: watch::Sender::new(0),
            dropped: AtomicU64::new(0),
        }
    }

    pub fn city(&self) -> &str {
        &self.city
    }

    /// Adds a ping. A full queue drops its oldest one. Every `span_one_in`-th ping gets a span.
    pub fn push(&self, driver: DriverId, ping: Ping, features: Arc<[String]>) {
        let number = self.taken.load(Ordering::Relaxed);
        let _sampled = (self.config.span_one_in > 0 && number.is_multiple_of(self.config.span_one_in))
            .then(|| tracing::info_span!(parent: None, "gateway.ping", hexcab.driver = %driver, hexcab.city = self.city).entered());
        let mut waiting = self.waiting.lock();
        self.taken.fetch_add(1, Ordering::Relaxed);
        if waiting.len() >= self.config.queue_max.max(1) {
            waiting.pop_front();
            self.dropped.fetch_add(1, Ordering::Relaxed);
        }
        waiting.push_back(WaitingPing {
            driver,
            ping,
            features,
        });
        drop(waiting);
        self.filled.notify_one();
    }

    /// Returns when location has the pings that were pushed before this call, also by a driver's
    /// former session. Rides go on without location, so it waits at most for the time of an
    /// answer, and only for the next attempt in a longer outage. The step then reads them from here.
    pub(crate) fn delivered(&self) -> impl Future<Output = ()> + Send + use<> {
        let pushed = self.taken.load(Ordering::Relaxed);
        let mut settled = self.settled.subscribe();
        let limit = Duration::from_millis(self.config.answer_ms);
        async move {
            let _ = timeout(limit, settled.wait_for(|settled| *settled >= pushed)).await;
        }
    }

    fn undelivered(&self, driver: DriverId) -> Vec<Fix> {
        let waiting = self.waiting.lock();
        let unanswered = self.unanswered.lock();
        unanswered
            .iter()
            .flat_map(|(_, senders)| &senders.on_trips)
            .chain(waiting.iter())
            .filter(|it| it.driver == driver && it.is_on_trip())
            .filter_map(WaitingPing::fix)
            .collect()
    }

    fn settle(&self, pings: u64) {
        self.settled
            .send_modify(|settled| *settled = pings.max(*settled));
    }

    /// Of the pings that a failed stream has taken, those of trips return to the queue. It can still
    /// reach another replica, unless no stream has worked for the time of an answer.
    fn settle_after_failure(&self, outage: Duration) {
        let mut waiting = self.waiting.lock();
        let unanswered = std::mem::take(&mut *self.unanswered.lock());
        for ping in unanswered.into_iter().flat_map(|(_, it)| it.on_trips).rev() {
            waiting.push_front(ping);
        }
        let is_brief = outage < Duration::from_millis(self.config.answer_ms);
        let expected = if is_brief { waiting.len() as u64 } else { 0 };
        self.settle(self.taken.load(Ordering::Relaxed) - expected);
    }

    /// Waits for a ping, collects more for the linger time, and returns the batch with the oldest
    /// first. If the future is dropped, the pings stay in the queue.
    async fn next_batch(&self) -> (Senders, StreamPingsRequest) {
        let batch_max = self.config.batch_max.clamp(1, BATCH_LIMIT);
        // `Notify` keeps a signal of a ping that an earlier batch has already taken, so the queue
        // can be empty after the wait.
        while self.waiting.lock().is_empty() {
            self.filled.notified().await;
        }
        if self.waiting.lock().len() < batch_max {
            tokio::time::sleep(Duration::from_millis(self.config.linger_ms)).await;
        }
        let mut waiting = self.waiting.lock();
        let size = waiting.len().min(batch_max);
        let mut batch: Vec<WaitingPing> = waiting.drain(..size).collect();
        let pings_so_far = self.taken.load(Ordering::Relaxed) - waiting.len() as u64;
        drop(waiting);
        let on_trips = batch.iter().filter(|it| it.is_on_trip()).cloned().collect();
        let features = batch.iter_mut().map(|it| (&mut it.ping, &it.features));
        let feature_sets = number_features(features);
        let (drivers, pings) = batch.into_iter().map(|it| (it.driver, it.ping)).unzip();
        let request = StreamPingsRequest {
            city: self.city.clone(),
            pings,
            feature_sets,
        };
        (
            Senders {
                drivers,
                on_trips,
                pings_so_far,
            },
            request,
        )
    }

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

#[cfg(test)]
mod tests {
    use uuid::Uuid;

    use super::*;

    fn queue(queue_max: usize) -> PingQueue {
        PingQueue::new(
            "sf",
            &PingConfig {
                queue_max,
                batch_max: 3,
                ..PingConfig::default()
            },
        )
    }

    fn push(queue: &PingQueue, times: std::ops::Range<i64>) {
        for record_time_ms in times {
            queue.push(
                DriverId::from(Uuid::from_u128(7)),
                Ping {
                    record_time_ms,
                    ..Ping::default()
                },
                Arc::default(),
            );
        }
    }

    async fn next(queue: &PingQueue) -> Vec<i64> {
        queue
            .next_batch()
            .await
            .1
            .pings
            .iter()
            .map(|ping| ping.record_time_ms)
            .collect()
    }

    #[tokio::test(start_paused = true)]
    async fn a_full_queue_drops_its_oldest_pings() {
        let queue = queue(4);
        push(&queue, 0..10);
        assert_eq!(next(&queue).await, [6, 7, 8]);
        assert_eq!(next(&queue).await, [9]);
        assert_eq!(queue.dropped.load(Ordering::Relaxed), 6);
    }

    #[tokio::test(start_paused = true)]
    async fn a_batch_contains_each_set_of_features_once() {
        let queue = queue(10);
        let features = |names: &[&str]| names.iter().map(ToString::to_string).collect();
        for (driver, names) in [(1, &["pets"][..]), (2, &[]), (3, &["pets"])] {
            let driver = DriverId::from(Uuid::from_u128(driver));
            queue.push(driver, Ping::default(), features(names));
        }
        let (_, batch) = queue.next_batch().await;
        let numbers: Vec<u32> = batch.pings.iter().map(|ping| ping.feature_set).collect();
        assert_eq!(numbers, [1, 0, 1]);
        assert_eq!(batch.feature_sets.len(), 1);
        assert_eq!(batch.feature_sets[0].features, ["pets"]);
    }

    #[tokio::test(start_paused = true)]
    async fn a_batch_includes_pings_that_arrive_within_the_linger_time() {
        let queue = queue(100);
        push(&queue, 0..1);
        let (batch, ()) = tokio::join!(next(&queue), async { push(&queue, 1..3) });
        assert_eq!(batch, [0, 1, 2]);
    }

    #[tokio::test(start_paused = true)]
    async fn a_step_waits_for_the_earlier_pings_only() {
        let queue = queue(100);
        push(&queue, 0..5);
        let mut delivered = Box::pin(queue.delivered());
        push(&queue, 5..9);
        for is_delivered in [false, true] {
            queue.settle(queue.next_batch().await.0.pings_so_far);
            assert_eq!(futures::poll!(&mut delivered).is_ready(), is_delivered);
        }
        let began = Instant::now();
        queue.delivered().await;
        assert_eq!(began.elapsed().as_millis(), queue.config.answer_ms.into());
    }

    #[tokio::test(start_paused = true)]
    async fn pings_of_trips_stay_undelivered_when_their_stream_fails() {
        let queue = queue(100);
        let driver = DriverId::from(Uuid::from_u128(7));
        let on_trip = |record_time_ms| Ping {
            record_time_ms,
            status: DriverStatus::OnTrip.into(),
            ..Ping::default()
        };
        push(&queue, 0..1);
        for record_time_ms in 1..4 {
            queue.push(driver, on_trip(record_time_ms), Arc::default());
        }
        let (senders, _) = queue.next_batch().await;
        queue.unanswered.lock().push_back((Instant::now(), senders));
        let undelivered = queue.undelivered(driver);
        assert!(undelivered.iter().map(|fix| fix.recorded_ms).eq(1..4));
        assert_eq!(queue.undelivered(DriverId::from(Uuid::from_u128(8))), []);
        queue.settle_after_failure(Duration::ZERO);
        assert_eq!(next(&queue).await, [1, 2, 3]);
    }

    #[tokio::test(start_paused = true)]
    async fn a_step_waits_for_queued_pings_only_while_an_outage_is_brief() {
        let queue = queue(100);
        push(&queue, 0..2);
        let mut delivered = Box::pin(queue.delivered());
        for (outage_s, is_released) in [(4, false), (5, true)] {
            queue.settle_after_failure(Duration::from_secs(outage_s));
            assert_eq!(futures::poll!(&mut delivered).is_ready(), is_released);
        }
    }
}
