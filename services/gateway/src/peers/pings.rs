//! Sends drivers' pings to the location service, with one queue and one stream per city.
//!
//! Invariant: a ping never waits and never fails a session. While location is unavailable or slow,
//! a full queue drops its oldest pings; newer ones follow within seconds. The pings of trips that a
//! failed stream has taken are sent again, because they can decide a price. The location service
//! validates the positions. Its rejections are sent to the driver's sessions.

mod stream;

use std::{
    collections::{HashMap, VecDeque},
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use hexcab_cities::PerCity;
use hexcab_proto::location::v1::{DriverStatus, FeatureSet, Ping, StreamPingsRequest};
use hexcab_track::{Fix, Quality};
use hexcab_types::{DriverId, Point};
use parking_lot::Mutex;
use tokio::{
    sync::{Notify, watch},
    time::{Instant, timeout},
};

use crate::config::PingConfig;

/// Maximum number of pings that location accepts in one batch.
const BATCH_LIMIT: usize = 1_000;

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
