//! Settings of the Kafka clients, the outbox relay and the inbox.

use std::time::Duration;

use anyhow::ensure;
use backon::ExponentialBuilder;
use hexcab_chassis::{Secret, network};
use rdkafka::ClientConfig;
use serde::{Deserialize, Serialize};

use crate::Prefix;

/// The time range of one outbox partition. A row is deleted with its partition, so up to this much
/// later than configured.
const PARTITION_HOURS: u32 = 24;

/// Settings for Kafka and event delivery.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct BusConfig {
    /// Brokers as `host:port`, separated by commas.
    pub brokers: String,
    /// The name of the cell, if cells share a Kafka cluster. With `north`, topics and consumer
    /// groups begin with `north.`, except the topic of identity. Empty: no prefix.
    pub prefix: Prefix,
    /// `plaintext`, `ssl`, `sasl_plaintext` or `sasl_ssl`. The `ssl` values encrypt connections;
    /// the `sasl` values authenticate with a user name and password. `auto` is `plaintext` for
    /// brokers on this machine, and otherwise `ssl`, or `sasl_ssl` with a user name.
    pub security_protocol: SecurityProtocol,
    /// `PLAIN`, `SCRAM-SHA-256` or `SCRAM-SHA-512`.
    pub sasl_mechanism: SaslMechanism,
    /// User name for SASL.
    pub sasl_username: String,
    /// Password for SASL.
    pub sasl_password: Secret,
    /// PEM file with the CAs that sign the brokers' certificates. Empty: the system's CAs.
    pub ssl_ca_location: String,
    /// PEM file with this client's certificate, if the brokers require one.
    pub ssl_certificate_location: String,
    /// PEM file with the private key of that certificate.
    pub ssl_key_location: String,
    /// Milliseconds without a heartbeat after which Kafka reassigns a consumer's partitions. After
    /// the same silence, another replica takes over the relay of the outbox.
    pub session_timeout_ms: u32,
    /// Milliseconds that a broker may wait for more records before it answers a fetch. The default
    /// is short because the embedded broker always waits for the full time.
    pub fetch_wait_ms: u32,
    /// Maximum number of events that the relay publishes in one batch.
    pub relay_batch_max: u32,
    /// Minimum milliseconds between two reads of the outbox. The relay reads when its process has
    /// committed an event, and otherwise once a second. If the service has other replicas, it polls
    /// at this interval, and four times a second while the outbox stays empty.
    pub relay_idle_ms: u64,
    /// Milliseconds that a partition pauses when a dependency is unavailable for the first time.
    /// The pause doubles with every further failure.
    pub backoff_ms: u64,
    /// Longest pause of a partition, milliseconds.
    pub backoff_max_ms: u64,
    /// Milliseconds after which a consumer starts over with a new client, if it makes no
    /// progress or cannot join its group although a broker is available. Must be longer than any
    /// handler and any rebalance takes.
    pub stands_still_ms: u32,
    /// Milliseconds between two measurements of the outbox's age and the consumers' lag. 0 disables
    /// them and `stands_still_ms`.
    pub measure_ms: u32,
    /// Hours that published events stay in the outbox. `republish` can send these events again.
    /// Events of trips and payments also stay until payment and the trip service have read them.
    pub outbox_keep_hours: u32,
    /// Hours that the inbox remembers a handled event, counted from the event's creation, and longer
    /// while a dead letter needs it. Older events go to the dead letters, because nobody knows
    /// whether they had their effect. Must be longer than the outbox and the Kafka topics are kept.
    pub inbox_keep_hours: u32,
    /// Milliseconds within which the broker must acknowledge an event. Not a configuration key,
    /// because only tests change it.
    #[serde(skip)]
    pub acknowledge_timeout_ms: u32,
    /// Milliseconds without a poll after which the client of a consumer leaves its group. An
    /// unanswered request to join the group is repeated 3 s later than that. Not a configuration
    /// key, because only tests change it.
    #[serde(skip)]
    pub poll_timeout_ms: u32,
    /// Milliseconds between two checks for open dead letters and unread events, which are kept
    /// beyond their retention. Not a configuration key, because only tests change it.
    #[serde(skip)]
    pub keep_interval_ms: u32,
}

impl Default for BusConfig {
    fn default() -> Self {
        Self {
            brokers: "127.0.0.1:9092".to_owned(),
            prefix: Prefix::default(),
            security_protocol: SecurityProtocol::Auto,
            sasl_mechanism: SaslMechanism::Plain,
            sasl_username: String::new(),
            sasl_password: Secret::default(),
            ssl_ca_location: String::new(),
            ssl_certificate_location: String::new(),
            ssl_key_location: String::new(),
            session_timeout_ms: 6_000,
            fetch_wait_ms: 10,
            relay_batch_max: 500,
            relay_idle_ms: 20,
            backoff_ms: 100,
            backoff_max_ms: 30_000,
            stands_still_ms: 30_000,
            measure_ms: 5_000,
            outbox_keep_hours: 7 * 24,
            inbox_keep_hours: 45 * 24,
            acknowledge_timeout_ms: 10_000,
            poll_timeout_ms: 300_000,
            keep_interval_ms: 60_000,
        }
    }
}

/// How connections to brokers are secured. The upper-case names of Kafka's documentation are
/// accepted, too.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum SecurityProtocol {
    /// Connections that leave this machine are encrypted and verified.
    Auto,
    /// No encryption and no authentication.
    #[serde(alias = "PLAINTEXT")]
    Plaintext,
    /// Encryption (TLS).
    #[serde(alias = "SSL")]
    Ssl,
    /// Authentication without encryption.
    #[serde(alias = "SASL_PLAINTEXT")]
    SaslPlaintext,
    /// Encryption and authentication.
    #[serde(alias = "SASL_SSL")]
    SaslSsl,
}

/// The SASL mechanism that authenticates a client.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum SaslMechanism {
    /// Sends the password itself; use it only with encryption.
    #[serde(rename = "PLAIN")]
    Plain,
    /// Proves knowledge of the password without sending it, with SHA-256.
    #[serde(rename = "SCRAM-SHA-256")]
    ScramSha256,
    /// The same with SHA-512.
    #[serde(rename = "SCRAM-SHA-512")]
    ScramSha512,
}

/// Time limits for tests, which no client reaches on a slow machine.
const TEST_TIMEOUT_MS: u32 = 300_000;

impl BusConfig {
    /// Settings for a test with the embedded broker. No time limit ends the test on a slow machine,
    /// so no event is delivered twice. Each consumer group may have only one member: after any
    /// change of the members the embedded broker waits for the session timeout less one second.
    pub fn for_tests(brokers: String) -> Self {
        Self {
            brokers,
            session_timeout_ms: TEST_TIMEOUT_MS,
            stands_still_ms: TEST_TIMEOUT_MS,
            acknowledge_timeout_ms: TEST_TIMEOUT_MS,
            // Many services run at the same time, and most of them wait. Polling more often would
            // cost more processor time than the tests themselves.
            fetch_wait_ms: 50,
            relay_idle_ms: 50,
            ..Self::default()
        }
    }

    /// Settings for a test in which members join, leave or restart. On a slow machine the broker
    /// can remove a member from its group, so the test must accept repeated events.
    ///
    /// The embedded broker also forgets a member if it answers the request to join more than a
    /// second late. The member would wait for this answer longer than any test, so here it soon
    /// repeats its request.
    pub fn with_changing_members(self) -> Self {
        Self {
            session_timeout_ms: 3_000,
            poll_timeout_ms: 10_000,
            ..self
        }
    }

    /// Settings for a command that gets the brokers as an argument. The prefix and the security
    /// settings come from the environment (`HEXCAB_KAFKA__…`).
    ///
    /// # Errors
    /// If the environment has invalid settings.
    pub fn for_command(brokers: &str) -> anyhow::Result<Self> {
        let config: Self = hexcab_chassis::config::section("kafka")?;
        Ok(Self {
            brokers: brokers.to_owned(),
            ..config
        })
    }

    /// Checks that the retention times fit together.
    ///
    /// # Errors
    /// If the inbox would delete its records before the outbox does.
    pub(crate) fn validate(&self) -> anyhow::Result<()> {
        ensure!(
            self.inbox_keep_hours > self.outbox_keep_hours + PARTITION_HOURS,
            "kafka.inbox_keep_hours ({}) must be at least 25 hours more than kafka.outbox_keep_hours ({}): otherwise the inbox rejects \
                         old events that `hexcab events republish` sends again",
            self.inbox_keep_hours,
            self.outbox_keep_hours,
        );
        Ok(())
    }

    /// Time without progress after which a consumer starts over. Unlimited if nothing is measured, because
    /// progress is then unknown.
    pub(crate) fn stall_timeout(&self) -> Duration {
        match self.measure_ms {
            0 => Duration::from_secs(u32::MAX.into()),
            _ => Duration::from_millis(self.stands_still_ms.into()),
        }
    }

    pub(crate) fn keep_interval(&self) -> Duration {
        Duration::from_millis(self.keep_interval_ms.into())
    }

    /// The pauses of a partition whose dependency is unavailable.
    pub(crate) fn backoff(&self) -> ExponentialBuilder {
        ExponentialBuilder::new()
            .with_min_delay(Duration::from_millis(self.backoff_ms))
            .with_max_delay(Duration::from_millis(self.backoff_max_ms))
            .without_max_times()
    }

    /// Settings that all clients share: the brokers, encryption and authentication.
    pub fn client(&self) -> ClientConfig {
        let (protocol, has_sasl) = match self.security_protocol {
            SecurityProtocol::Auto if network::are_loopback(&self.brokers) => ("plaintext", false),
            SecurityProtocol::Auto if self.sasl_username.is_empty() => ("ssl", false),
            SecurityProtocol::Auto => ("sasl_ssl", true),
            SecurityProtocol::Plaintext => ("plaintext", false),
            SecurityProtocol::Ssl => ("ssl", false),
            SecurityProtocol::SaslPlaintext => ("sasl_plaintext", true),
            SecurityProtocol::SaslSsl => ("sasl_ssl", true),
        };
        // Each new thread of librdkafka asks OpenSSL for a seed, also while the process exits. That
        // crashes once OpenSSL's exit handler has run. Initialised like this, it installs none.
        openssl_sys::init();
        let mut client = ClientConfig::new();
        client.set("security.protocol", protocol);
        if has_sasl {
            let mechanism = match self.sasl_mechanism {
                SaslMechanism::Plain => "PLAIN",
                SaslMechanism::ScramSha256 => "SCRAM-SHA-256",
                SaslMechanism::ScramSha512 => "SCRAM-SHA-512",
            };
            client
                .set("sasl.mechanism", mechanism)
                .set("sasl.username", &self.sasl_username)
                .set("sasl.password", self.sasl_password.expose());
        }
        for (name, file) in [
            ("ssl.ca.location", &self.ssl_ca_location),
            ("ssl.certificate.location", &self.ssl_certificate_location),
            ("ssl.key.location", &self.ssl_key_location),
        ] {
            if !file.is_empty() {
                client.set(name, file);
            }
        }
        client
            .set("bootstrap.servers", &self.brokers)
            .set("socket.keepalive.enable", "true")
            .set("reconnect.backoff.ms", "50")
            .set("reconnect.backoff.max.ms", "2000")
            .set("topic.metadata.refresh.interval.ms", "10000");
        client
    }

    /// Settings of a producer.
    pub(crate) fn producer(&self) -> ClientConfig {
        let mut client = self.client();
        client
            .set("enable.idempotence", "true")
            // `Producer::partition_of` computes partitions in the same way.
            .set("partitioner", "consistent_random")
            .set("linger.ms", "1")
            .set(
                "message.timeout.ms",
                self.acknowledge_timeout_ms.to_string(),
            )
            .set("queue.buffering.max.messages", "50000")
            .set("queue.buffering.max.kbytes", "65536");
        client
    }

    /// Settings of a consumer that reads at given offsets and commits none.
    pub(crate) fn reader(&self) -> ClientConfig {
        let mut client = self.client();
        client
            .set("group.id", "hexcab-reader")
            .set("enable.auto.commit", "false")
            .set("auto.offset.reset", "earliest")
            .set("queued.max.messages.kbytes", "1024");
        client
    }

    /// Settings of a consumer in a group.
    pub(crate) fn consumer(&self, group: &str) -> ClientConfig {
        let mut client = self.client();
        client
            .set("group.id", group)
            .set("enable.auto.commit", "true")
            .set("auto.commit.interval.ms", "1000")
            .set("enable.auto.offset.store", "false")
            .set("auto.offset.reset", "earliest")
            .set("allow.auto.create.topics", "true")
            // librdkafka announces `consumer` (KIP-848) as its default, which rejects the next three.
            .set("group.protocol", "classic")
            .set("partition.assignment.strategy", "cooperative-sticky")
            .set("session.timeout.ms", self.session_timeout_ms.to_string())
            .set(
                "heartbeat.interval.ms",
                (self.session_timeout_ms / 4).to_string(),
            )
            .set("max.poll.interval.ms", self.poll_timeout_ms.to_string())
            .set("fetch.wait.max.ms", self.fetch_wait_ms.to_string())
            .set("fetch.error.backoff.ms", "50")
            // By default the client pauses for a second whenever its queue is full, as in a catch-up.
            .set("fetch.queue.backoff.ms", "20")
            .set("statistics.interval.ms", self.measure_ms.to_string())
            .set("queued.max.messages.kbytes", "8192");
        client
    }
}

#[cfg(test)]
mod tests {
    use backon::BackoffBuilder as _;
    use rdkafka::consumer::BaseConsumer;

    use super::*;

    /// A dependency that is unavailable for a minute is tried ten times, then every 30 s.
    #[test]
    fn a_pause_doubles_from_100_ms_to_30_s() {
        let pauses = BusConfig::default().backoff().build();
        let ms: Vec<u128> = pauses.take(11).map(|pause| pause.as_millis()).collect();
        let expected = [
            100, 200, 400, 800, 1_600, 3_200, 6_400, 12_800, 25_600, 30_000, 30_000,
        ];
        assert_eq!(ms, expected);
    }

    /// librdkafka accepts these settings only if it was built with TLS and SASL.
    #[test]
    fn clients_use_the_configured_encryption_and_authentication() {
        let config: BusConfig = serde_json::from_value(serde_json::json!({
            "security_protocol": "SASL_SSL",
            "sasl_mechanism": "SCRAM-SHA-512",
            "sasl_username": "hexcab",
            "sasl_password": "a#b",
        }))
        .unwrap();
        for settings in [config.producer(), config.consumer("trips"), config.reader()] {
            for (name, value) in [
                ("security.protocol", "sasl_ssl"),
                ("sasl.mechanism", "SCRAM-SHA-512"),
                ("sasl.username", "hexcab"),
                ("sasl.password", "a#b"),
            ] {
                assert_eq!(settings.get(name), Some(value));
            }
            let client: Result<BaseConsumer, _> = settings.create();
            assert!(client.is_ok(), "{:?}", client.err());
        }
        let plain = BusConfig::default().client();
        assert_eq!(plain.get("security.protocol"), Some("plaintext"));
        assert_eq!(plain.get("sasl.password"), None);
        assert!(!format!("{config:?}").contains("a#b"));
    }

    #[test]
    fn brokers_on_another_machine_are_verified_by_default() {
        for (user, protocol) in [("", "ssl"), ("hexcab", "sasl_ssl")] {
            let config = BusConfig {
                brokers: "kafka.example:9093".to_owned(),
                sasl_username: user.to_owned(),
                ..BusConfig::default()
            };
            assert_eq!(config.client().get("security.protocol"), Some(protocol));
        }
    }

    #[test]
    fn an_inbox_with_a_shorter_retention_than_the_outbox_is_refused() {
        let keeps = |outbox_keep_hours, inbox_keep_hours| BusConfig {
            outbox_keep_hours,
            inbox_keep_hours,
            ..BusConfig::default()
        };
        assert!(BusConfig::default().validate().is_ok());
        assert!(keeps(10, 35).validate().is_ok());
        let refused = keeps(10, 34).validate().unwrap_err().to_string();
        assert!(refused.contains("inbox_keep_hours (34)"), "{refused}");
    }
}
