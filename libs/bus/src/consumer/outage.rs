//! Notices that no broker answers. One that hangs keeps its connections open, and librdkafka reports
//! it only after a minute.

use std::{convert::Infallible, time::Duration};

use super::{Consumer, client::Client, disconnection, watchdog::Watchdog};

/// People wait for the events of a tail, so it checks more often than a member of a group.
const TAIL_INTERVAL: Duration = Duration::from_secs(2);

impl Consumer {
    pub(super) async fn watch_for_outage(
        &self,
        client: &Client,
        watchdog: &Watchdog,
    ) -> Infallible {
        let interval = match self.group {
            Some(_) => disconnection::CHECK_INTERVAL,
            None => TAIL_INTERVAL,
        };
        loop {
            tokio::time::sleep(interval).await;
            let client = client.clone();
            let topic = self.topics.first().cloned();
            // Requests to the broker block their thread.
            let answer = tokio::task::spawn_blocking(move || {
                disconnection::reaches_broker(&*client, topic.as_deref())
            });
            if matches!(answer.await, Ok(false)) {
                watchdog.excuse(interval);
                self.handler.interrupted();
            }
        }
    }
}
