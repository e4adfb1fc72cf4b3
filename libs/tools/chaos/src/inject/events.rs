//! Publishes events again, in another order or completely, and publishes records that no consumer
//! can decode.
//!
//! Events that are published again keep their id and key.

use std::time::Duration;

use hexcab_bus::topic;
use hexcab_chassis::Clock;
use hexcab_events::kafka::{self, Record};
use hexcab_stack::{
    Stack,
    outboxes::{republish, summary},
};
use rand::{SeedableRng as _, rngs::StdRng, seq::SliceRandom as _};
use uuid::Uuid;

/// The topics whose consumers have an inbox.
const TOPICS: [&str; 2] = [topic::TRIP, topic::PAYMENT];
/// The subject of invalid records, by which their dead letters can be recognised.
pub const INVALID_SUBJECT: &str = "chaos/poison";

/// Publishes the latest events of each topic again, in random order.
pub async fn redeliver(stack: &Stack, newest: usize, seed: u64) -> anyhow::Result<String> {
    let brokers = stack.file().brokers_with_password();
    let topics = TOPICS.map(str::to_owned).to_vec();
    let mut records = kafka::read_newest(&brokers, topics, newest).await?;
    records.retain(|record| record.header("ce_subject") != INVALID_SUBJECT);
    records.shuffle(&mut StdRng::seed_from_u64(seed));
    let writer = kafka::Writer::new(&brokers)?;
    for record in &records {
        writer.write(&record.topic, record).await?;
    }
    Ok(format!("delivered {} events again", records.len()))
}

pub async fn publish_again(stack: &Stack, since_s: u64) -> anyhow::Result<String> {
    let since = Clock::system().now() - Duration::from_secs(since_s);
    let sent = republish(&stack.file().postgres, since).await?;
    Ok(format!("published again: {}", summary(&sent)))
}

/// Publishes an invalid record on each topic. Its headers describe an event, but its payload cannot
/// be decoded.
pub async fn publish_invalid(stack: &Stack) -> anyhow::Result<String> {
    let writer = kafka::Writer::new(&stack.file().brokers_with_password())?;
    for (topic, kind) in TOPICS
        .into_iter()
        .zip(["trip.v1.TripRequested", "payment.v1.Captured"])
    {
        writer.write(topic, &invalid_record(topic, kind)).await?;
    }
    Ok(format!("published one on each of {}", TOPICS.join(", ")))
}

fn invalid_record(topic: &str, kind: &str) -> Record {
    let headers = [
        ("ce_specversion", "1.0".to_owned()),
        ("ce_id", Uuid::now_v7().to_string()),
        ("ce_type", format!("hexcab.{kind}")),
        ("ce_source", "chaos".to_owned()),
        ("ce_subject", INVALID_SUBJECT.to_owned()),
        ("ce_time", Clock::system().now().to_rfc3339()),
    ];
    Record {
        topic: topic.to_owned(),
        partition: 0,
        offset: 0,
        key: b"sf".to_vec(),
        payload: vec![0xff; 7],
        headers: headers
            .map(|(key, value)| (key.to_owned(), value.into_bytes()))
            .to_vec(),
    }
}
