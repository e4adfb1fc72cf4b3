//! Collects the events that dispatch publishes.

use std::sync::Arc;

use async_trait::async_trait;
use hexcab_bus::{Consumer, Failure, Handler, Incoming, topic};
use hexcab_chassis::Readiness;
use hexcab_proto::dispatch::v1::SwapOffered;
use hexcab_testkit::eventually;
use parking_lot::Mutex;

use crate::Harness;

#[derive(Default)]
pub struct PublishedEvents(Mutex<Vec<Incoming>>);

#[async_trait]
impl Handler for PublishedEvents {
    async fn handle(&self, event: &Incoming) -> Result<(), Failure> {
        self.0.lock().push(event.clone());
        Ok(())
    }
}

impl PublishedEvents {
    pub fn swaps(&self) -> Vec<SwapOffered> {
        self.0
            .lock()
            .iter()
            .filter(|event| event.kind.ends_with("SwapOffered"))
            .map(|event| event.decode().unwrap())
            .collect()
    }

    pub async fn first(&self) -> Incoming {
        eventually(|| async { self.0.lock().first().cloned() }).await
    }
}

impl Harness {
    pub fn listen(&self) -> Arc<PublishedEvents> {
        let published = Arc::new(PublishedEvents::default());
        let component = Readiness::new().component("kafka");
        let consumer = Consumer::new(
            &self.bus(),
            "test",
            &[topic::DISPATCH],
            published.clone(),
            component,
        );
        self.tasks
            .spawn("consumer", consumer.run(self.tasks.shutdown()));
        published
    }
}
