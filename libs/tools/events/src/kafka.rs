//! Reads and writes Kafka records for the commands, which get the broker as an argument. The
//! functions that read take topics without the prefix of the cell, and return records with it.
//!
//! `brokers` is `HOST:PORT`, after `USER:PASSWORD@` for the Kafka of a fleet's server.

use anyhow::Context as _;
pub use hexcab_bus::records::Record;
use hexcab_bus::{
    BusConfig, Detached, SecurityProtocol,
    records::{BROKER_TIMEOUT, fold_newest, partitions, settings},
};
use hexcab_chassis::Secret;
use rdkafka::{
    Offset, TopicPartitionList,
    consumer::{BaseConsumer, Consumer as _, StreamConsumer},
    message::{Header, OwnedHeaders},
    producer::{FutureProducer, FutureRecord},
};

fn config(brokers: &str) -> anyhow::Result<BusConfig> {
    let Some((login, brokers)) = brokers.rsplit_once('@') else {
        return BusConfig::for_command(brokers);
    };
    let (user, password) = login.split_once(':').unwrap_or((login, ""));
    Ok(BusConfig {
        security_protocol: SecurityProtocol::SaslPlaintext,
        sasl_username: user.to_owned(),
        sasl_password: Secret::new(password.to_owned()),
        ..BusConfig::for_command(brokers)?
    })
}

pub async fn read_all(brokers: &str, topics: Vec<String>) -> anyhow::Result<Vec<Record>> {
    read_newest(brokers, topics, usize::MAX).await
}

/// Reads the newest records of each partition, at most `newest` per partition.
pub async fn read_newest(
    brokers: &str,
    topics: Vec<String>,
    newest: usize,
) -> anyhow::Result<Vec<Record>> {
    let config = config(brokers)?;
    fold_newest(&config, topics, newest, Vec::new(), Vec::push).await
}

/// Passes each record that the broker stores for these topics to `each`, without keeping them all
/// in memory.
pub async fn fold_all<T: Send + 'static>(
    brokers: &str,
    topics: Vec<String>,
    into: T,
    each: fn(&mut T, Record),
) -> anyhow::Result<T> {
    let config = config(brokers)?;
    fold_newest(&config, topics, usize::MAX, into, each).await
}

/// Creates a consumer that receives only new records of these topics.
pub async fn follow(brokers: &str, topics: Vec<String>) -> anyhow::Result<StreamConsumer> {
    let config = config(brokers)?;
    let settings = settings(&config);
    let with_prefix = |topic: String| config.prefix.topic(&topic);
    let topics: Vec<String> = topics.into_iter().map(with_prefix).collect();
    // librdkafka blocks the thread while it fetches the partitions.
    tokio::task::spawn_blocking(move || {
        let client: BaseConsumer = settings.create().context("cannot connect to the broker")?;
        let all = partitions(&Detached::new(client), &topics)?;
        let consumer: StreamConsumer = settings.create()?;
        let mut list = TopicPartitionList::new();
        for partition in &all {
            list.add_partition_offset(&partition.topic, partition.number, Offset::End)?;
        }
        // Not `subscribe`, which would join a consumer group.
        consumer.assign(&list)?;
        Ok(consumer)
    })
    .await?
}

/// Writes records one after another.
pub struct Writer(Detached<FutureProducer>);

impl Writer {
    /// Creates a writer for this broker.
    ///
    /// # Errors
    /// Fails when librdkafka refuses the settings.
    pub fn new(brokers: &str) -> anyhow::Result<Self> {
        let mut settings = config(brokers)?.client();
        settings
            .set("enable.idempotence", "true")
            .set("message.timeout.ms", "10000");
        let producer = settings.create().context("cannot connect to the broker")?;
        Ok(Self(Detached::new(producer)))
    }

    /// Writes a record to a topic, named as on the broker, and waits for the confirmation.
    ///
    /// # Errors
    /// Fails when the broker does not accept the record.
    pub async fn write(&self, topic: &str, record: &Record) -> anyhow::Result<()> {
        let mut headers = OwnedHeaders::new();
        for (key, value) in &record.headers {
            headers = headers.insert(Header {
                key,
                value: Some(value),
            });
        }
        let out = FutureRecord::to(topic)
            .key(&record.key)
            .payload(&record.payload)
            .headers(headers);
        self.0
            .send(out, BROKER_TIMEOUT)
            .await
            .map_err(|(error, _)| error)
            .with_context(|| format!("cannot write to {topic}"))?;
        Ok(())
    }
}
