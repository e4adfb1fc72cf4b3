//! Detects a consumer that makes no progress. The Kafka client reports statistics at an interval
//! while it is polled, and a group member soon joins its group and fetches its partitions.
//!
//! A consumer that stalls although a broker is available starts over with a new client. Without
//! this check, a client that was lost in a rebalance or a handler that never returns would leave a
//! service that looks healthy and does nothing. The process goes on, because the cause can be one
//! that all replicas share, such as a database that hangs. An unavailable broker and a handler that
//! reports that it is waiting do not count as a stall.
//!
//! One known cause is that librdkafka 2.12 never starts a partition whose committed offset it has
//! failed to read, as after a pause of the broker. A broker that hangs keeps its connections open,
//! so only its response to a request shows that it is available. A needless new client does no
//! harm, because the inbox ignores handled events. A handler is cancelled with its client, so it
//! must end within `kafka.stands_still_ms`.

use std::{sync::Arc, time::Duration};

use parking_lot::Mutex;
use rdkafka::Statistics;
use tokio::time::{Instant, sleep, sleep_until};

/// Extra time for a sign of progress after the process itself was suspended.
const GRACE: Duration = Duration::from_secs(1);

/// The time of the last sign of progress. Clones share it.
#[derive(Debug, Clone)]
pub struct Watchdog {
    last: Arc<Mutex<Instant>>,
    is_member: bool,
}

impl Watchdog {
    /// Starts the timer for a group member or a tail.
    pub fn new(is_member: bool) -> Self {
        Self {
            last: Arc::new(Mutex::new(Instant::now())),
            is_member,
        }
    }

    /// Records a sign of progress.
    pub fn reset(&self) {
        *self.last.lock() = Instant::now();
    }

    /// No broker answers, and the next check follows after this time.
    pub fn excuse(&self, interval: Duration) {
        *self.last.lock() = Instant::now() + interval;
    }

    /// The client reported its statistics, which shows that it is polled.
    pub fn on_statistics(&self, statistics: &Statistics) {
        if !self.is_member || !is_stuck(statistics) {
            self.reset();
        }
    }

    /// Returns after no progress for `limit` and the grace period. A process that was suspended
    /// shows progress in that period.
    pub async fn stalled(&self, limit: Duration) {
        loop {
            let last = *self.last.lock();
            sleep_until(last + limit).await;
            sleep(GRACE).await;
            if *self.last.lock() == last {
                return;
            }
        }
    }
}

/// Whether the client is still joining its group or has not started all its partitions, although a
/// broker is available. If librdkafka 2.12 cannot read the committed offsets after a rebalance, it
/// reports an error once and then never fetches these partitions.
fn is_stuck(statistics: &Statistics) -> bool {
    // Bootstrap addresses have the node id -1, and are not the brokers of the group.
    let is_there =
        |broker: &rdkafka::statistics::Broker| broker.nodeid >= 0 && broker.state == "UP";
    let Some(group) = &statistics.cgrp else {
        return false;
    };
    let is_fetching = group.join_state == "steady"
        && usize::try_from(group.assignment_size).is_ok_and(|size| started(statistics) >= size);
    !is_fetching && statistics.brokers.values().any(is_there)
}

/// The number of partitions that the client has started to fetch. A paused one stays started.
fn started(statistics: &Statistics) -> usize {
    let topics = statistics.topics.values();
    topics
        .flat_map(|topic| topic.partitions.values())
        .filter(|known| !matches!(&*known.fetch_state, "none" | "stopping" | "stopped"))
        .count()
}

#[cfg(test)]
mod tests {
    use hexcab_testkit::eventually;
    use rdkafka::{
        consumer::Consumer as _,
        statistics::{Broker, ConsumerGroup},
    };
    use tokio::{sync::mpsc, time::timeout};

    use super::*;
    use crate::{BusConfig, consumer::client::Client};

    const LIMIT: Duration = Duration::from_secs(30);

    #[tokio::test(start_paused = true)]
    async fn a_suspended_process_has_a_grace_period() {
        let watchdog = Watchdog::new(true);
        let stalled = watchdog.stalled(LIMIT);
        tokio::pin!(stalled);
        let past = LIMIT + GRACE / 2;
        assert!(timeout(past, &mut stalled).await.is_err());
        watchdog.reset();
        assert!(
            timeout(LIMIT, &mut stalled).await.is_err(),
            "there was progress in time"
        );
        assert!(timeout(2 * GRACE, &mut stalled).await.is_ok());
    }

    /// The client joins its group and then reports its statistics repeatedly.
    #[tokio::test(flavor = "multi_thread")]
    async fn a_group_member_without_events_resets_the_watchdog() {
        let broker = hexcab_testkit::Broker::start();
        broker.create_topic("quiet", 1);
        let config = BusConfig {
            measure_ms: 50,
            ..BusConfig::for_tests(broker.brokers())
        };
        let watchdog = Watchdog::new(true);
        let (changes, _changed) = mpsc::unbounded_channel();
        let settings = config.consumer("quiet");
        let client = Client::create(&settings, "quiet", changes, watchdog.clone()).unwrap();
        client.subscribe(&["quiet"]).unwrap();
        let polled = async {
            loop {
                let _nothing = client.recv().await;
            }
        };
        let signs = async {
            for _ in 0..3 {
                let last = *watchdog.last.lock();
                eventually(|| async { (*watchdog.last.lock() > last).then_some(()) }).await;
            }
        };
        tokio::select! {
            () = polled => {}
            () = signs => {}
        }
    }

    #[tokio::test(start_paused = true)]
    async fn only_a_member_stuck_joining_beside_a_broker_does_not_reset_the_watchdog() {
        let statistics = |join_state: &str, broker: &str| {
            let mut statistics = Statistics {
                cgrp: Some(ConsumerGroup {
                    join_state: join_state.to_owned(),
                    ..ConsumerGroup::default()
                }),
                ..Statistics::default()
            };
            let broker = Broker {
                nodeid: 1,
                state: broker.to_owned(),
                ..Broker::default()
            };
            statistics.brokers.insert("one".to_owned(), broker);
            statistics
        };
        for (is_member, statistics, resets) in [
            (true, statistics("wait-sync", "UP"), false),
            (true, statistics("wait-sync", "DOWN"), true),
            (true, statistics("steady", "UP"), true),
            (false, statistics("wait-sync", "UP"), true),
        ] {
            let watchdog = Watchdog::new(is_member);
            let begun = *watchdog.last.lock();
            tokio::time::advance(Duration::from_secs(1)).await;
            watchdog.on_statistics(&statistics);
            assert_eq!(*watchdog.last.lock() > begun, resets, "{statistics:?}");
        }
    }
}
