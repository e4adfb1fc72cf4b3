//! Detects a client that stays disconnected from a cluster that is available.
//!
//! A fenced Kafka node lists topics, but no brokers. librdkafka then forgets its brokers, and can
//! fail to bootstrap again (its issue 5301). From inside, that looks like an outage. Only a new
//! client tells the two apart, and during a real outage the old one keeps its positions.

use std::time::Duration;

use rdkafka::consumer::{BaseConsumer, Consumer, ConsumerContext};

use super::client::Client;
use crate::{BusConfig, detached::Detached};

/// Not shorter than librdkafka's longest pause between two attempts to connect.
pub const CHECK_INTERVAL: Duration = Duration::from_secs(10);
const BROKER_TIMEOUT: Duration = Duration::from_secs(2);

/// Returns after two checks in a row in which only a new client has reached a broker.
pub async fn detect(config: &BusConfig, topics: &[String], client: &Client, interval: Duration) {
    let mut was_left_behind = false;
    loop {
        tokio::time::sleep(interval).await;
        let is_left_behind = is_left_behind(config, topics.first().cloned(), client.clone()).await;
        if is_left_behind && was_left_behind {
            return;
        }
        was_left_behind = is_left_behind;
    }
}

async fn is_left_behind(config: &BusConfig, topic: Option<String>, client: Client) -> bool {
    let settings = config.reader();
    // Requests to the broker block their thread.
    let checked = tokio::task::spawn_blocking(move || {
        let topic = topic.as_deref();
        !reaches_broker(&*client, topic)
            && settings
                .create()
                .map(Detached::<BaseConsumer>::new)
                .is_ok_and(|new| reaches_broker(&*new, topic))
    });
    checked.await.unwrap_or(false)
}

pub fn reaches_broker<C: ConsumerContext>(client: &impl Consumer<C>, topic: Option<&str>) -> bool {
    client
        .fetch_metadata(topic, BROKER_TIMEOUT)
        .is_ok_and(|metadata| !metadata.brokers().is_empty())
}

#[cfg(test)]
mod tests {
    use tokio::sync::mpsc;

    use super::*;
    use crate::consumer::watchdog::Watchdog;

    #[tokio::test(flavor = "multi_thread")]
    async fn a_silent_client_is_given_up_only_beside_a_broker_that_answers() {
        let silent = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let outage = BusConfig::for_tests(silent.local_addr().unwrap().to_string());
        let (changes, _changed) = mpsc::unbounded_channel();
        let client = Client::create(
            &outage.consumer("lost"),
            "lost",
            changes,
            Watchdog::new(true),
        )
        .unwrap();
        assert!(!is_left_behind(&outage, None, client.clone()).await);

        let broker = hexcab_testkit::Broker::start();
        let available = BusConfig::for_tests(broker.brokers());
        let detected = detect(&available, &[], &client, Duration::ZERO);
        assert!(
            tokio::time::timeout(Duration::from_secs(300), detected)
                .await
                .is_ok()
        );
    }
}
