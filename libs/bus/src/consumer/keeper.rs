//! Keeps a consumer's dead letters until they are replayed or dropped.
//!
//! Kafka deletes records by their age, which is right for settled letters. So each open letter has
//! a copy in the service's database, and is published again when Kafka no longer has it. The inbox
//! remembers as far back as the oldest letter, because it would otherwise reject the replay.

use std::{collections::HashSet, convert::Infallible, time::Duration};

use anyhow::Context as _;
use hexcab_pg::Pg;
use hexcab_types::Timestamp;
use rdkafka::message::{Header, OwnedHeaders};
use sqlx::{Connection as _, FromRow, PgConnection};
use uuid::Uuid;

use super::Consumer;
use crate::{
    Producer,
    dlq::{self, DeadLetters},
    records::{self, Record},
    retention::{self, Table},
    topic,
};

/// The key of the advisory lock that lets one replica compare at a time: "hexlettr" in ASCII.
const KEEPER_LOCK: i64 = 0x6865_786c_6574_7472;
/// A comparison that is interrupted keeps its progress, and the next one continues.
const COMPARISON_TIMEOUT: Duration = Duration::from_mins(5);

/// Moves the time from which the inbox must remember, but not past the oldest letter (`$1`).
///
/// It advances by ten minutes per comparison, not with the clock. A service that was stopped for
/// longer than the inbox's retention therefore has hours to handle the events that waited.
const HOLD_INBOX: &str = "
    UPDATE bus_tables SET needed_from = least(
        $1 - interval '1 day', needed_from + interval '10 minutes', now() - interval '7 days')
    WHERE name = 'inbox'";

/// Identifies the event of a letter. Unlike the offset, it stays when the letter is published again.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, FromRow)]
struct LetterId {
    event_id: Uuid,
    checksum: i32,
}

impl LetterId {
    fn new(letter: &Record) -> Self {
        Self {
            event_id: event_id(letter),
            checksum: crc32fast::hash(&letter.payload).cast_signed(),
        }
    }
}

#[derive(FromRow)]
struct StoredLetter {
    topic: String,
    key: Vec<u8>,
    payload: Vec<u8>,
    header_names: Vec<Vec<u8>>,
    header_values: Vec<Vec<u8>>,
}

/// The copies of one consumer's letters.
struct Copies<'a> {
    consumer: &'a Consumer,
    connection: PgConnection,
}

impl Consumer {
    /// Compares the copies with Kafka at an interval, for as long as the consumer runs.
    pub(super) async fn keep_letters(&self) -> Infallible {
        let Some(pg) = &self.database else {
            std::future::pending().await
        };
        let mut missing = HashSet::new();
        loop {
            tokio::time::sleep(self.config.keep_interval()).await;
            let compared = tokio::time::timeout(COMPARISON_TIMEOUT, self.compare(pg, &missing));
            missing = match compared.await.context("the time is up").flatten() {
                Ok(missing) => missing,
                Err(error) => {
                    tracing::warn!(
                        consumer = self.name,
                        error = format!("{error:#}"),
                        "cannot save the open dead letters; retrying later"
                    );
                    HashSet::new()
                }
            };
        }
    }

    /// Returns the letters that Kafka lacks. They are published if it lacked them in the previous
    /// comparison, too: a broker that is starting can report a topic as unknown.
    async fn compare(
        &self,
        pg: &Pg,
        missing_before: &HashSet<LetterId>,
    ) -> anyhow::Result<HashSet<LetterId>> {
        let Some(mut copies) = Copies::lock(self, pg).await? else {
            return Ok(HashSet::new());
        };
        let letters = self.dead_letters().await?;
        let own = |letter: &&Record| letter.header(dlq::CONSUMER) == self.name;
        let in_kafka: HashSet<LetterId> = letters.iter().filter(own).map(LetterId::new).collect();
        let stored = copies.ids().await?;

        // A replay reaches every consumer of the topic, so the letters of the others count, too.
        let events = letters.iter().map(event_id);
        hold_inbox(pg, events.chain(stored.iter().map(|id| id.event_id))).await?;

        let open = DeadLetters::new(letters).open;
        let mut unsettled = HashSet::new();
        let known: HashSet<&LetterId> = stored.iter().collect();
        for letter in open.iter().filter(own) {
            let id = LetterId::new(letter);
            if unsettled.insert(id) && !known.contains(&id) {
                copies.insert(id, letter).await?;
            }
        }
        let (present, missing): (Vec<_>, Vec<_>) =
            stored.into_iter().partition(|id| in_kafka.contains(id));
        for id in present.into_iter().filter(|id| !unsettled.contains(id)) {
            copies.delete(id).await?;
        }
        let (lost, suspect): (Vec<_>, Vec<_>) = missing
            .into_iter()
            .partition(|id| missing_before.contains(id));
        copies.publish(&lost).await?;
        copies.connection.close().await?;
        Ok(suspect.into_iter().collect())
    }

    /// All records in the dead-letter topics of this consumer's topics.
    pub(super) async fn dead_letters(&self) -> anyhow::Result<Vec<Record>> {
        let topics = self
            .topics
            .iter()
            .map(|source| topic::dead_letters(self.config.prefix.strip(source)))
            .collect();
        records::fold_newest(&self.config, topics, usize::MAX, Vec::new(), Vec::push).await
    }
}

impl<'a> Copies<'a> {
    /// Returns none while another replica compares. The lock ends with the connection.
    async fn lock(consumer: &'a Consumer, pg: &Pg) -> anyhow::Result<Option<Self>> {
        let mut connection = pg.session().await?;
        let is_locked: bool = sqlx::query_scalar("SELECT pg_try_advisory_lock($1)")
            .bind(KEEPER_LOCK)
            .fetch_one(&mut connection)
            .await?;
        Ok(is_locked.then_some(Self {
            consumer,
            connection,
        }))
    }

    async fn ids(&mut self) -> sqlx::Result<Vec<LetterId>> {
        sqlx::query_as(
            "SELECT event_id, checksum FROM bus_dead_letters WHERE consumer = $1 ORDER BY seq",
        )
        .bind(&self.consumer.name)
        .fetch_all(&mut self.connection)
        .await
    }

    async fn insert(&mut self, id: LetterId, letter: &Record) -> sqlx::Result<()> {
        let (names, values): (Vec<&[u8]>, Vec<&[u8]>) = letter
            .headers
            .iter()
            .map(|(name, value)| (name.as_bytes(), value.as_slice()))
            .unzip();
        sqlx::query(
            "INSERT INTO bus_dead_letters
                 (consumer, event_id, checksum, topic, key, payload, header_names, header_values)
             VALUES ($1, $2, $3, $4, $5, $6, $7, $8)",
        )
        .bind(&self.consumer.name)
        .bind(id.event_id)
        .bind(id.checksum)
        .bind(self.consumer.config.prefix.strip(&letter.topic))
        .bind(&letter.key)
        .bind(&letter.payload)
        .bind(names)
        .bind(values)
        .execute(&mut self.connection)
        .await?;
        Ok(())
    }

    async fn delete(&mut self, id: LetterId) -> sqlx::Result<()> {
        sqlx::query(
            "DELETE FROM bus_dead_letters WHERE (consumer, event_id, checksum) = ($1, $2, $3)",
        )
        .bind(&self.consumer.name)
        .bind(id.event_id)
        .bind(id.checksum)
        .execute(&mut self.connection)
        .await?;
        Ok(())
    }

    async fn publish(&mut self, ids: &[LetterId]) -> anyhow::Result<()> {
        if ids.is_empty() {
            return Ok(());
        }
        let producer = Producer::connect(&self.consumer.config)?;
        for id in ids {
            let letter: StoredLetter = sqlx::query_as(
                "SELECT topic, key, payload, header_names, header_values FROM bus_dead_letters
                 WHERE (consumer, event_id, checksum) = ($1, $2, $3)",
            )
            .bind(&self.consumer.name)
            .bind(id.event_id)
            .bind(id.checksum)
            .fetch_one(&mut self.connection)
            .await?;
            producer
                .publish_raw(
                    &letter.topic,
                    &letter.key,
                    &letter.payload,
                    letter.headers(),
                )
                .await?;
        }
        tracing::info!(
            consumer = self.consumer.name,
            letters = ids.len(),
            "Kafka has deleted open dead letters; they were published again"
        );
        Ok(())
    }
}

impl StoredLetter {
    fn headers(&self) -> OwnedHeaders {
        let fields = self.header_names.iter().zip(&self.header_values);
        fields.fold(OwnedHeaders::new(), |headers, (name, value)| {
            headers.insert(Header {
                key: &String::from_utf8_lossy(name),
                value: Some(value),
            })
        })
    }
}

fn event_id(letter: &Record) -> Uuid {
    letter.header("ce_id").parse().unwrap_or_default()
}

/// Makes the inbox remember as far back as the oldest of these events that it can still accept.
async fn hold_inbox(pg: &Pg, events: impl Iterator<Item = Uuid>) -> anyhow::Result<()> {
    let complete_since = retention::complete_since(pg, Table::Inbox).await?;
    let oldest: Option<Timestamp> = events
        .filter(|id| id.get_version_num() == 7)
        .filter_map(retention::creation_time)
        .filter(|time| Some(*time) >= complete_since)
        .min();
    sqlx::query(HOLD_INBOX)
        .bind(oldest)
        .execute(pg.pool())
        .await?;
    Ok(())
}
