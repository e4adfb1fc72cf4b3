//! The topics of a city, their partitions, and how long they keep events.

use std::time::Duration;

use anyhow::{Context as _, bail};
use hexcab_bus::{BusConfig, Prefix, topic};
use rdkafka::{
    admin::{
        AdminClient, AdminOptions, AlterConfig, ConfigEntry, ConfigSource, NewTopic,
        ResourceSpecifier, TopicReplication,
    },
    client::DefaultClientContext,
    types::RDKafkaErrorCode,
};
use tokio::time::Instant;

/// The longest time until Kafka must have created the topics, counted from when it listens.
const CREATE_TIMEOUT: Duration = Duration::from_secs(60);
const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);
/// How long Kafka may have fewer brokers than replicas. The brokers of a cluster that is starting
/// register one after the other.
const BROKERS_TIMEOUT: Duration = Duration::from_secs(10);
/// With this many replicas, two store each event, and writes go on without one broker.
const REPLICAS_ENOUGH: i32 = 3;
const RETRY_DELAY: Duration = Duration::from_millis(200);
/// How long a topic keeps its events, milliseconds. Kafka's default of a week is too short for dead
/// letters.
const RETENTION: &str = "retention.ms";
/// 14 days: longer than outboxes keep events, and shorter than inboxes remember them.
const EVENTS_KEPT_MS: &str = "1209600000";
/// 45 days, as long as inboxes remember events. Services publish older open letters again.
const DEAD_LETTERS_KEPT_MS: &str = "3888000000";

/// Trip events are keyed by city. With a second partition, two cities can be processed in parallel.
/// A cluster has more: see [`NewTopics`].
const TOPICS: [(&str, i32); 7] = [
    (topic::TRIP, 2),
    (topic::PAYMENT, 1),
    (topic::IDENTITY, 1),
    (topic::DISPATCH, 1),
    (topic::SURGE, 1),
    (topic::SUPPLY, 1),
    (topic::DEMAND, 1),
];

/// The setting `retention.ms` of a new topic.
pub fn retention_ms(topic: &str) -> &'static str {
    if is_for_dead_letters(topic) {
        DEAD_LETTERS_KEPT_MS
    } else {
        EVENTS_KEPT_MS
    }
}

/// Returns every topic with the number of its partitions, including the topics for dead letters.
pub fn all() -> Vec<(String, i32)> {
    TOPICS
        .into_iter()
        .flat_map(|(topic, partitions)| {
            [
                (topic.to_owned(), partitions),
                (topic::dead_letters(topic), 1),
            ]
        })
        .collect()
}

/// How topics are created. Existing topics keep their partitions and replicas.
#[derive(Debug, Clone, Copy)]
pub struct NewTopics {
    /// Copies of each partition. `None` means one on each broker, up to [`REPLICAS_ENOUGH`].
    pub replicas: Option<i32>,
    pub trip_partitions: i32,
}

impl NewTopics {
    /// For the single broker of `hexcab up`.
    pub const LOCAL: Self = Self {
        replicas: Some(1),
        trip_partitions: TOPICS[0].1,
    };

    /// The topics of a cell as the broker names them, with the numbers of their partitions.
    fn in_cell(self, prefix: &Prefix) -> Vec<(String, i32)> {
        let on_broker = |(name, partitions): (String, i32)| {
            let partitions = if name == topic::TRIP {
                self.trip_partitions
            } else {
                partitions
            };
            (prefix.topic(&name), partitions)
        };
        all().into_iter().map(on_broker).collect()
    }
}

/// Kafka has refused a topic because it has fewer brokers than the topic has replicas.
#[derive(Debug, thiserror::Error)]
#[error(
    "Kafka cannot keep {0} replicas of each partition; start that many brokers, or lower \
     --replicas (kafka.replicas of the Helm chart) to their number"
)]
struct TooFewBrokers(i32);

/// Creates the missing topics of a cell, and the common one of identity. Existing topics for dead
/// letters get their retention, unless somebody has set another one.
///
/// # Errors
/// Fails when Kafka does not create or change them.
pub async fn create_missing(kafka: &BusConfig, new: NewTopics) -> anyhow::Result<()> {
    let admin = kafka
        .client()
        .create()
        .map(hexcab_bus::Detached::<AdminClient<DefaultClientContext>>::new)
        .context("cannot create a Kafka client")?;
    let created = retry(|| create_once(&admin, &kafka.prefix, new)).await;
    created.context("cannot create the topics")
}

async fn retry<F>(attempt: impl Fn() -> F) -> anyhow::Result<()>
where
    F: Future<Output = anyhow::Result<()>>,
{
    let mut deadline = Instant::now() + CREATE_TIMEOUT;
    while let Err(error) = attempt().await {
        if error.is::<TooFewBrokers>() {
            deadline = deadline.min(Instant::now() + BROKERS_TIMEOUT);
        }
        if Instant::now() > deadline {
            return Err(error);
        }
        tokio::time::sleep(RETRY_DELAY).await;
    }
    Ok(())
}

async fn create_once(
    admin: &AdminClient<DefaultClientContext>,
    prefix: &Prefix,
    new: NewTopics,
) -> anyhow::Result<()> {
    let replicas = match new.replicas {
        Some(replicas) => replicas,
        None => {
            let cluster = admin.inner().fetch_metadata(None, REQUEST_TIMEOUT)?;
            i32::try_from(cluster.brokers().len())?.min(REPLICAS_ENOUGH)
        }
    };
    let all = new.in_cell(prefix);
    let wanted: Vec<NewTopic<'_>> = all
        .iter()
        .map(|(name, partitions)| topic_of(name, *partitions, replicas))
        .collect();
    let options = AdminOptions::new()
        .request_timeout(Some(REQUEST_TIMEOUT))
        .operation_timeout(Some(REQUEST_TIMEOUT));
    let mut existing = Vec::new();
    for made in admin.create_topics(&wanted, &options).await? {
        match made {
            Ok(_) => {}
            Err((topic, RDKafkaErrorCode::TopicAlreadyExists)) => existing.push(topic),
            Err((_, RDKafkaErrorCode::InvalidReplicationFactor)) => bail!(TooFewBrokers(replicas)),
            Err((topic, code)) => bail!("{topic}: {code}"),
        }
    }
    existing.retain(|topic| is_for_dead_letters(topic));
    keep_dead_letters(admin, &existing, &options).await
}

fn is_for_dead_letters(name: &str) -> bool {
    TOPICS
        .iter()
        .any(|(topic, _)| name.ends_with(&topic::dead_letters(topic)))
}

/// Sets the retention of topics that were created without one.
async fn keep_dead_letters(
    admin: &AdminClient<DefaultClientContext>,
    topics: &[String],
    options: &AdminOptions,
) -> anyhow::Result<()> {
    for topic in topics {
        let resource = ResourceSpecifier::Topic(topic);
        let described = admin.describe_configs([&resource], options).await?;
        let Some(Ok(described)) = described.into_iter().next() else {
            bail!("{topic}: Kafka does not show its configuration");
        };
        // rdkafka drops the error of a broker that does not know a new topic yet. A known topic
        // always has entries, because they include the defaults.
        if described.entries.is_empty() {
            bail!("{topic}: Kafka does not show its configuration yet");
        }
        let is_own = |entry: &&ConfigEntry| entry.source == ConfigSource::DynamicTopic;
        let own: Vec<&ConfigEntry> = described.entries.iter().filter(is_own).collect();
        if own.iter().any(|entry| entry.name == RETENTION) {
            continue;
        }
        // This request replaces all settings of the topic.
        let kept = AlterConfig::new(resource).set(RETENTION, DEAD_LETTERS_KEPT_MS);
        let changed = own.iter().fold(kept, |changed, entry| {
            changed.set(&entry.name, entry.value.as_deref().unwrap_or_default())
        });
        for result in admin.alter_configs([&changed], options).await? {
            if let Err((_, code)) = result {
                bail!("{topic}: cannot set {RETENTION}: {code}");
            }
        }
    }
    Ok(())
}

/// With three replicas, two of them must have stored an event before it counts as published. One
/// broker may then be down, and another one may lose its data.
fn topic_of(name: &str, partitions: i32, replicas: i32) -> NewTopic<'_> {
    let kept = retention_ms(name);
    let topic =
        NewTopic::new(name, partitions, TopicReplication::Fixed(replicas)).set(RETENTION, kept);
    if replicas >= REPLICAS_ENOUGH {
        topic.set("min.insync.replicas", "2")
    } else {
        topic
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn two_of_three_replicas_must_store_an_event() {
        let in_sync = ("min.insync.replicas", "2");
        assert!(topic_of("trip", 2, 3).config.contains(&in_sync));
        assert!(!topic_of("trip", 2, 1).config.contains(&in_sync));
    }

    #[test]
    fn dead_letters_are_kept_as_long_as_they_can_be_replayed() {
        let hours = |text: &str| text.parse::<u64>().unwrap() / 3_600_000;
        let config = BusConfig::default();
        assert_eq!(
            hours(DEAD_LETTERS_KEPT_MS),
            u64::from(config.inbox_keep_hours)
        );
        assert!(hours(EVENTS_KEPT_MS) > u64::from(config.outbox_keep_hours));
        let letters = topic::dead_letters(topic::TRIP);
        for name in [format!("north.{letters}"), letters] {
            assert_eq!(
                topic_of(&name, 1, 1).config,
                [(RETENTION, DEAD_LETTERS_KEPT_MS)]
            );
        }
    }

    /// Owners copy these figures into their privacy notices.
    #[test]
    fn privacy_md_states_how_long_events_are_kept() {
        /// Kafka's default of `segment.ms`. It deletes only whole segments.
        const SEGMENT_DAYS: u64 = 7;
        let page = concat!(
            env!("CARGO_MANIFEST_DIR"),
            "/../../../docs/operate/privacy.md"
        );
        let page = std::fs::read_to_string(page).unwrap();
        let days = |ms: &str| ms.parse::<u64>().unwrap() / 86_400_000;
        let events = days(EVENTS_KEPT_MS);
        let letters = days(DEAD_LETTERS_KEPT_MS);
        let outbox = u64::from(BusConfig::default().outbox_keep_hours / 24);
        for (kept, delay, setting) in [
            (outbox, 1, "`kafka.outbox_keep_hours`"),
            (events, SEGMENT_DAYS, "`retention.ms` of each topic"),
            (letters, SEGMENT_DAYS, "`retention.ms` of `<topic>.dlq`"),
        ] {
            let row = format!("| {kept} days | {} days | {setting} |", kept + delay);
            assert!(page.contains(&row), "docs/operate/privacy.md needs: {row}");
        }
        let summary = format!(
            "up to {} days, dead letters up to {}",
            events + SEGMENT_DAYS,
            letters + SEGMENT_DAYS
        );
        assert!(
            page.contains(&summary),
            "docs/operate/privacy.md needs: {summary}"
        );
    }

    #[test]
    fn a_cell_has_its_own_topics_and_the_one_of_identity() {
        let new = NewTopics {
            replicas: Some(3),
            trip_partitions: 12,
        };
        let mut topics = new.in_cell(&"north".parse().unwrap());
        topics.retain(|(name, partitions)| *partitions > 1 || !name.starts_with("north."));
        let expected = [("north.hexcab.trip.v1", 12), ("hexcab.identity.v1", 1)];
        assert_eq!(topics, expected.map(|(name, n)| (name.to_owned(), n)));
    }

    #[tokio::test(start_paused = true)]
    async fn missing_brokers_are_reported_sooner_than_other_errors() {
        let too_few: fn() -> anyhow::Error = || TooFewBrokers(3).into();
        let other: fn() -> anyhow::Error = || anyhow::anyhow!("no answer");
        for (error, timeout) in [(too_few, BROKERS_TIMEOUT), (other, CREATE_TIMEOUT)] {
            let began = Instant::now();
            retry(|| std::future::ready(Err(error())))
                .await
                .unwrap_err();
            assert_eq!(began.elapsed().as_secs(), timeout.as_secs());
        }
    }
}
