//! Passes events from Kafka to a handler, at least once and in order per partition. It handles one
//! event at a time, or with [`Consumer::max_together`] several events of a partition in one step,
//! such as one transaction.
//!
//! What happens to an event depends on the handler's result:
//! - Success: the consumer stores the offset, and the client commits it within a second.
//! - [`Failure::Poison`]: the event goes to the topic `<topic>.dlq` with its original bytes and
//!   counts as handled.
//! - [`Failure::Dependency`]: the partition pauses, with a backoff of up to 30 s, and resumes with
//!   the same event. No event is lost or reordered, and other partitions continue.
//! - The inbox has already deleted its record of the event ([`crate::inbox`]): the event goes to
//!   the dead-letter topic, because handling it could apply its effect twice.
//! - The database rejects the event with a constraint violation several times in a row: the event
//!   goes to the dead-letter topic. A single violation can come from a race, but a repeated one
//!   does not go away by waiting.
//!
//! When a broker comes back without its data, the consumer reads the new log from its beginning
//! (`origins`). A consumer that makes no progress although a broker is available gets a new
//! client (`watchdog`, `outage`). After an upgrade, it first handles the events whose kind its
//! predecessor did not know (`catch_up`). Open dead letters outlast Kafka's retention (`keeper`).

mod broker_health;
mod catch_up;
mod client;
mod depth;
mod disconnection;
mod handling;
mod keeper;
mod kinds;
mod lag;
mod origins;
mod outage;
mod paused;
mod positions;
mod refused;
mod span;
mod tail;
mod watchdog;

use std::{collections::HashMap, sync::Arc, time::Duration};

use anyhow::Context as _;
use async_trait::async_trait;
use backon::BackoffBuilder as _;
use futures::{
    FutureExt as _,
    future::{BoxFuture, try_join_all},
};
use hexcab_chassis::{Component, crash};
use hexcab_pg::Pg;
use rdkafka::{
    Message as _, consumer::Consumer as _, error::KafkaError, message::BorrowedMessage,
    types::RDKafkaErrorCode,
};
use tokio::sync::mpsc;
use tokio_util::sync::CancellationToken;

use crate::{BusConfig, Incoming, Producer};
use broker_health::BrokerHealth;
use catch_up::Backlog;
use client::{Change, Client, Partition};
use handling::RecordResult;
use origins::Origins;
use paused::PausedPartitions;
use positions::Positions;
pub(crate) use refused::has_database_error;
use refused::is_constraint_violation;
use tail::{Edge, Tail};
use watchdog::Watchdog;

/// Longest wait before the handler is asked again to accept assigned partitions. It is short,
/// because each attempt resets the watchdog.
const ASSIGN_WAIT_MAX: Duration = Duration::from_secs(5);

/// Why a handler did not handle an event.
#[derive(Debug, thiserror::Error)]
pub enum Failure {
    /// The event can never be handled. It goes to the dead-letter topic.
    #[error("the event cannot be handled: {0}")]
    Poison(String),
    /// A dependency is unavailable. The consumer retries the same event.
    #[error("a dependency is unavailable: {0:#}")]
    Dependency(anyhow::Error),
}

#[async_trait]
pub trait Handler: Send + Sync {
    /// Handles one event, inside its consume span. The same event may be delivered more than once.
    async fn handle(&self, event: &Incoming) -> Result<(), Failure>;

    /// Handles consecutive events of one partition in their order, for a consumer with
    /// [`Consumer::max_together`]. After any failure the consumer passes the same events to
    /// [`Handler::handle`], one after the other. So a bad event affects no other, and the reason of
    /// its failure is known.
    async fn handle_together(&self, events: &[Incoming]) -> Result<(), Failure> {
        for event in events {
            self.handle(event).await?;
        }
        Ok(())
    }

    /// Called when these partitions (topic, number) are assigned to this process, before their
    /// first event.
    async fn assigned(&self, _partitions: &[(String, i32)]) -> Result<(), Failure> {
        Ok(())
    }

    /// Whether events have effects that outlast the process. A handler that rebuilds its state in
    /// [`Handler::assigned`] returns false, and gets no past events after an upgrade.
    fn keeps_effects(&self) -> bool {
        true
    }

    /// Called when these partitions are taken from this process.
    async fn revoked(&self, _partitions: &[(String, i32)]) {}

    /// Called repeatedly while no broker answers: for a tail, every four seconds.
    fn interrupted(&self) {}
}

/// Consumes a set of topics.
pub struct Consumer {
    config: BusConfig,
    // These three are the names on the broker and in metrics, with the prefix of the cell.
    group: Option<String>,
    name: String,
    topics: Vec<String>,
    handler: Arc<dyn Handler>,
    component: Component,
    max_together: usize,
    /// Has the copies of the open dead letters.
    database: Option<Pg>,
}

struct State {
    backlogs: HashMap<Partition, Backlog>,
    paused: PausedPartitions,
    positions: Positions,
    origins: Origins,
    broker_health: BrokerHealth,
    /// Set only for a consumer without a group.
    tail: Option<Tail>,
    watchdog: Watchdog,
}

impl Consumer {
    /// A member of a consumer group: Kafka divides the partitions among the members and keeps their
    /// offsets.
    pub fn new(
        config: &BusConfig,
        group: &str,
        topics: &[&str],
        handler: Arc<dyn Handler>,
        component: Component,
    ) -> Self {
        Self::with(
            config,
            Some(config.prefix.group(group)),
            group,
            topics,
            handler,
            component,
        )
    }

    /// A consumer without a group, which receives every new event regardless of other replicas. For
    /// pushing updates to connected users.
    pub fn tail(
        config: &BusConfig,
        name: &str,
        topics: &[&str],
        handler: Arc<dyn Handler>,
        component: Component,
    ) -> Self {
        Self::with(config, None, name, topics, handler, component)
    }

    fn with(
        config: &BusConfig,
        group: Option<String>,
        name: &str,
        topics: &[&str],
        handler: Arc<dyn Handler>,
        component: Component,
    ) -> Self {
        let topics = topics.iter().map(|topic| config.prefix.topic(topic));
        Self {
            config: config.clone(),
            group,
            name: config.prefix.group(name),
            topics: topics.collect(),
            handler,
            component,
            max_together: 1,
            database: None,
        }
    }

    /// Passes up to this many events to [`Handler::handle_together`] at once, if they have already
    /// arrived. So a single event never waits for others. Different partitions are handled at the
    /// same time.
    pub fn max_together(mut self, max_together: usize) -> Self {
        self.max_together = max_together.max(1);
        self
    }

    /// Keeps open dead letters in the service's database, however long Kafka keeps them. For a
    /// handler whose effects are in that database, which `pg` must own.
    #[must_use]
    pub fn keep_dead_letters(mut self, pg: Pg) -> Self {
        self.database = Some(pg);
        self
    }

    /// Consumes until shutdown.
    ///
    /// # Errors
    /// If the client cannot be created or fails permanently, or if continuing would lose or reorder
    /// events. A restarted consumer continues at the stored offsets.
    pub fn run(self, shutdown: CancellationToken) -> BoxFuture<'static, anyhow::Result<()>> {
        // A boxed future is compiled once, in this crate, and not again in each service.
        Box::pin(async move {
            tokio::select! {
                result = self.run_until(shutdown) => result,
                never = self.keep_letters() => match never {},
            }
        })
    }

    async fn run_until(&self, shutdown: CancellationToken) -> anyhow::Result<()> {
        loop {
            self.run_client(shutdown.clone()).await?;
            if shutdown.is_cancelled() {
                return Ok(());
            }
        }
    }

    /// Consumes with one client, until shutdown or until that client must be replaced.
    async fn run_client(&self, shutdown: CancellationToken) -> anyhow::Result<()> {
        let (changes, changed) = mpsc::unbounded_channel();
        let group = self
            .group
            .clone()
            // librdkafka needs a group id also for partitions that it is given without a group.
            .unwrap_or_else(|| format!("{}-{}", self.name, uuid::Uuid::new_v4()));
        let mut settings = self.config.consumer(&group);
        if self.group.is_none() {
            // Nobody reads the committed offsets of a tail, and revoking a partition would wait
            // until the broker has them.
            settings.set("enable.auto.commit", "false");
        }
        let watchdog = Watchdog::new(self.group.is_some());
        let client = Client::create(&settings, &self.name, changes, watchdog.clone())?;
        let stall_timeout = self.config.stall_timeout();
        let result = tokio::select! {
            result = self.consume(&client, changed, &watchdog, shutdown) => result,
            () = watchdog.stalled(stall_timeout) => {
                tracing::warn!(consumer = self.name, ?stall_timeout, "the consumer has made no progress; replacing its client");
                self.give_up_partitions(&client).await
            }
            never = self.watch_for_outage(&client, &watchdog) => match never {},
            () = disconnection::detect(&self.config, &self.topics, &client, disconnection::CHECK_INTERVAL) => {
                tracing::warn!(consumer = self.name, "the Kafka client has not reconnected, although a broker answers; replacing it");
                self.give_up_partitions(&client).await
            }
            never = depth::watch(&self.config, &self.name, &self.topics, &client) => match never {},
        };
        self.component.set(false);
        client.close().await;
        result
    }

    /// Another member of the group may get them.
    async fn give_up_partitions(&self, client: &Client) -> anyhow::Result<()> {
        let partitions = client::names(&client.assignment()?);
        lag::forget(&self.name, &partitions);
        self.handler
            .revoked(&self.without_prefix(&partitions))
            .await;
        Ok(())
    }

    async fn consume(
        &self,
        client: &Client,
        mut changed: mpsc::UnboundedReceiver<Change>,
        watchdog: &Watchdog,
        shutdown: CancellationToken,
    ) -> anyhow::Result<()> {
        let producer = Producer::connect(&self.config)?;
        let mut state = State {
            backlogs: HashMap::new(),
            paused: PausedPartitions::new(&self.name, self.config.backoff()),
            positions: Positions::default(),
            origins: Origins::default(),
            broker_health: BrokerHealth::new(self.component.clone()),
            tail: None,
            watchdog: watchdog.clone(),
        };
        if self.group.is_some() {
            let topics: Vec<&str> = self.topics.iter().map(String::as_str).collect();
            client.subscribe(&topics)?;
        } else {
            self.tail_from(Edge::End, client, &mut state, &shutdown)
                .await?;
        }
        loop {
            tokio::select! {
                // In this order: a shutdown or a rebalance must not wait behind a steady flow of
                // records.
                biased;
                () = shutdown.cancelled() => return Ok(()),
                Some(change) = changed.recv() => self.on_change(client, change, &mut state, &shutdown).await,
                () = state.paused.next_due() => state.paused.resume_due(client),
                () = state.broker_health.recovered() => self.on_broker_answer(client, &mut state, &shutdown).await?,
                record = client.recv() => match record {
                    Ok(record) => {
                        let (records, error) = self.take_ready(client, record);
                        // A rebalance that arrived together with the records must be applied before
                        // them.
                        while let Some(change) = changed.recv().now_or_never().flatten() {
                            self.on_change(client, change, &mut state, &shutdown).await;
                        }
                        if shutdown.is_cancelled() {
                            return Ok(());
                        }
                        self.on_records(client, &producer, records, &mut state).await?;
                        if let Some(error) = error {
                            self.on_error(client, error, &mut state)?;
                        }
                    }
                    Err(error) => self.on_error(client, error, &mut state)?,
                },
            }
        }
    }

    /// The partitions as the handler knows them.
    fn without_prefix(&self, partitions: &[Partition]) -> Vec<Partition> {
        let prefix = &self.config.prefix;
        partitions
            .iter()
            .map(|(topic, number)| (prefix.strip(topic).to_owned(), *number))
            .collect()
    }

    async fn on_change(
        &self,
        client: &Client,
        change: Change,
        state: &mut State,
        shutdown: &CancellationToken,
    ) {
        match change {
            Change::Assigned(partitions) => {
                tracing::info!(consumer = self.name, ?partitions, "partitions assigned");
                state.positions.forget(&partitions);
                state.origins.assigned(&partitions, &client.cluster_id());
                state.paused.assigned(&partitions);
                let accepted = self.accept(client, &partitions, &state.watchdog);
                // After shutdown no event of these partitions is handled.
                if let Some(backlogs) = shutdown.run_until_cancelled(accepted).await {
                    state.backlogs.extend(backlogs);
                    state.broker_health.mark_up();
                }
            }
            Change::Revoked(partitions) => {
                tracing::info!(consumer = self.name, ?partitions, "partitions revoked");
                state.positions.forget(&partitions);
                state.backlogs.retain(|key, _| !partitions.contains(key));
                state.origins.revoked(&partitions);
                state.paused.revoked(&partitions);
                lag::forget(&self.name, &partitions);
                let partitions = self.without_prefix(&partitions);
                self.handler.revoked(&partitions).await;
            }
        }
        state.paused.resume_due(client);
    }

    /// Prepares the handler for newly assigned partitions, and retries until that succeeds. Returns
    /// their backlogs.
    async fn accept(
        &self,
        client: &Client,
        partitions: &[Partition],
        watchdog: &Watchdog,
    ) -> HashMap<Partition, Backlog> {
        let mut waits = self.config.backoff().build();
        loop {
            let attempt = async {
                self.handler
                    .assigned(&self.without_prefix(partitions))
                    .await?;
                self.begin_catch_up(client, partitions).await
            };
            let error = match attempt.await {
                Ok(backlogs) => return backlogs,
                Err(error) => error,
            };
            let wait = waits.next().unwrap_or(Duration::MAX).min(ASSIGN_WAIT_MAX);
            tracing::warn!(
                consumer = self.name,
                error = format!("{error:#}"),
                ?wait,
                "the handler cannot accept the partitions yet; retrying"
            );
            watchdog.reset();
            tokio::time::sleep(wait).await;
        }
    }

    /// Returns this record and those that the client has already fetched, up to the limit for one
    /// step, and the error that follows them.
    fn take_ready<'c>(
        &self,
        client: &'c Client,
        first: BorrowedMessage<'c>,
    ) -> (Vec<BorrowedMessage<'c>>, Option<KafkaError>) {
        let mut records = vec![first];
        while records.len() < self.max_together {
            match client.recv().now_or_never() {
                Some(Ok(record)) => records.push(record),
                Some(Err(error)) => return (records, Some(error)),
                None => break,
            }
        }
        (records, None)
    }

    async fn on_records(
        &self,
        client: &Client,
        producer: &Producer,
        records: Vec<BorrowedMessage<'_>>,
        state: &mut State,
    ) -> anyhow::Result<()> {
        if state.tail.as_ref().is_some_and(|tail| !tail.is_assigned()) {
            // These were fetched before the broker was lost. The next assignment reads them again.
            return Ok(());
        }
        state.broker_health.mark_up();
        let mut queues: HashMap<Partition, Vec<BorrowedMessage<'_>>> = HashMap::new();
        for record in records {
            let partition = (record.topic().to_owned(), record.partition());
            if state
                .origins
                .has_changed(&partition, || client.cluster_id())
            {
                self.start_over(client, &partition, state).await?;
            }
            // Skip a record that was fetched before the pause took effect: the seek delivers it
            // again.
            if !state.paused.is_paused(&partition)
                && !self
                    .catch_up(client, producer, &partition, &record, state)
                    .await?
            {
                queues.entry(partition).or_default().push(record);
            }
        }
        let outcomes = try_join_all(queues.iter().map(|(partition, queue)| {
            self.handle_queue(producer, queue, state.paused.refusals(partition))
        }))
        .await?;
        // Offsets are stored in the order of the log, or a crash could skip an unhandled event.
        for ((partition, queue), outcomes) in queues.iter().zip(outcomes) {
            for (record, outcome) in queue.iter().zip(outcomes) {
                self.store_result(client, partition, record, outcome, state)
                    .await?;
            }
        }
        Ok(())
    }

    /// Moves back to the beginning of a partition whose offset belongs to the log of another
    /// cluster.
    async fn start_over(
        &self,
        client: &Client,
        partition: &Partition,
        state: &mut State,
    ) -> anyhow::Result<()> {
        let (topic, number) = partition;
        tracing::warn!(
            consumer = self.name,
            topic,
            partition = number,
            "a different Kafka cluster answers; reading the partition from the beginning"
        );
        state.positions.forget(std::slice::from_ref(partition));
        state.backlogs.remove(partition);
        state.paused.forget(partition);
        // If the log begins later, the client continues there.
        state.paused.pause(client, partition, 0, false).await?;
        Ok(())
    }

    /// Stores the offset of a handled record, or pauses the partition to retry the record.
    async fn store_result(
        &self,
        client: &Client,
        partition: &Partition,
        record: &BorrowedMessage<'_>,
        outcome: RecordResult,
        state: &mut State,
    ) -> anyhow::Result<()> {
        state
            .positions
            .received(&self.name, partition, record.offset());
        match outcome {
            Ok(()) => {
                state.paused.forget(partition);
                state.positions.handled(partition, record.offset());
                let stored = kinds::Progress::complete()
                    .at(partition, record.offset() + 1)
                    .and_then(|offset| client.store_offsets(&offset));
                if let Err(error) = stored {
                    // The partition was reassigned in the meantime: its new owner handles the event
                    // again.
                    tracing::debug!(%error, "offset not stored");
                }
                crash::point("consumer.stored");
            }
            Err(cause) => self.pause(client, partition, record, &cause, state).await?,
        }
        Ok(())
    }

    /// Pauses the partition, which resumes with this record.
    async fn pause(
        &self,
        client: &Client,
        partition: &Partition,
        record: &BorrowedMessage<'_>,
        cause: &anyhow::Error,
        state: &mut State,
    ) -> anyhow::Result<()> {
        let is_refused = is_constraint_violation(cause);
        let wait = state
            .paused
            .pause(client, partition, record.offset(), is_refused)
            .await?;
        tracing::warn!(consumer = self.name, topic = record.topic(), partition = record.partition(), %cause, ?wait, "partition paused");
        Ok(())
    }

    fn on_error(
        &self,
        client: &Client,
        error: KafkaError,
        state: &mut State,
    ) -> anyhow::Result<()> {
        let code = error.rdkafka_error_code();
        if matches!(error, KafkaError::MessageConsumptionFatal(_))
            || code == Some(RDKafkaErrorCode::Fatal)
        {
            return Err(anyhow::Error::new(error).context("the Kafka client failed permanently"));
        }
        if code == Some(RDKafkaErrorCode::AllBrokersDown) {
            self.on_broker_loss(client, state)?;
        }
        // librdkafka recovers from most other errors, and the watchdog finds the rest.
        tracing::debug!(consumer = self.name, %error, "Kafka client error");
        Ok(())
    }

    fn on_broker_loss(&self, client: &Client, state: &mut State) -> anyhow::Result<()> {
        state.origins.on_broker_loss();
        if !state.broker_health.mark_down(client) {
            return Ok(());
        }
        if let Some(tail) = &mut state.tail {
            state.paused.revoked(&tail.partitions());
            tail.release(client)
                .context("cannot release the partitions after the broker was lost")?;
        }
        Ok(())
    }
}
