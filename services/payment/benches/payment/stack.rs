//! Starts what is measured: a private Postgres with fsync on, a broker, payment in this process,
//! and the sandbox as its processor.

use hexcab_bench::{STOP_TIMEOUT, Server};
use hexcab_bus::{BusConfig, Producer, topic};
use hexcab_chassis::{Clock, Secret, Tasks};
use hexcab_payment::{
    app,
    config::{Config, ProcessorConfig, WebhookConfig},
};
use hexcab_payment_sandbox as sandbox;
use hexcab_pg::{Pg, PgConfig};
use hexcab_testkit::{Broker, ReservedPort};

const DATABASE: &str = "payment";
const SANDBOX_DATABASE: &str = "sandbox";
/// Each of two replicas gets one. The events of a city are in one partition.
const PARTITIONS: i32 = 2;
const WEBHOOK_SECRET: &str = "whsec_bench";

pub struct Stack {
    pub producer: Producer,
    pub server: Server,
    pub sandbox_url: String,
    pub running: Tasks,
    kafka: BusConfig,
    webhooks: ReservedPort,
    has_payment: bool,
    _broker: Broker,
}

impl Stack {
    pub async fn start() -> anyhow::Result<Self> {
        let mut stack = Self::without_payment().await?;
        let sandbox = stack.sandbox_url.clone();
        stack.add_payment(&sandbox, 0).await?;
        Ok(stack)
    }

    pub async fn without_payment() -> anyhow::Result<Self> {
        let server = Server::start().await?;
        for database in [DATABASE, SANDBOX_DATABASE] {
            server.postgres.create_database(database).await?;
        }
        let broker = Broker::start();
        for name in topic::ALL {
            broker.create_topic(name, PARTITIONS);
            broker.create_topic(&topic::dead_letters(name), 1);
        }
        let kafka = BusConfig {
            brokers: broker.brokers(),
            ..BusConfig::default()
        };
        let webhooks = ReservedPort::reserve();
        let running = Tasks::new();
        let processor = sandbox::Config {
            postgres: config(&server, SANDBOX_DATABASE),
            webhooks: sandbox::config::WebhookConfig {
                url: Some(format!("http://{}/webhooks", webhooks.addr())),
                secret: Secret::new(WEBHOOK_SECRET),
                ..sandbox::config::WebhookConfig::default()
            },
            ..sandbox::Config::default()
        };
        let processor = sandbox::build(processor, Clock::system()).await?;
        let url = format!("http://{}", processor.addr());
        let stopped = running.shutdown().cancelled_owned();
        running.spawn("sandbox", processor.run(stopped));
        Ok(Self {
            producer: Producer::connect(&kafka)?,
            server,
            sandbox_url: url,
            running,
            kafka,
            webhooks,
            has_payment: false,
            _broker: broker,
        })
    }

    /// Starts a replica of payment. The first one gets the webhooks.
    pub async fn add_payment(
        &mut self,
        processor: &str,
        requests_per_s: u32,
    ) -> anyhow::Result<()> {
        let mut webhook = WebhookConfig::default();
        if !self.has_payment {
            webhook.listen = self.webhooks.addr();
            webhook.secrets = Secret::new(WEBHOOK_SECRET);
        }
        let service = Config {
            trial: true,
            postgres: config(&self.server, DATABASE),
            kafka: self.kafka.clone(),
            processor: ProcessorConfig {
                url: processor.to_owned(),
                requests_per_s,
                ..ProcessorConfig::for_tests()
            },
            webhook,
            ..Config::default()
        };
        let payment = app::build(service, Clock::system()).await?;
        let stopped = self.running.shutdown().cancelled_owned();
        self.running.spawn("payment", payment.run(stopped));
        self.has_payment = true;
        Ok(())
    }

    pub async fn create_database(&self, name: &str) -> anyhow::Result<()> {
        self.server.postgres.create_database(name).await?;
        app::migrate(&Pg::connect(&config(&self.server, name), "bench").await?).await
    }

    pub fn payment_url(&self) -> String {
        self.server.url(DATABASE)
    }

    /// Stops everything and removes the folder.
    pub async fn stop(self) -> anyhow::Result<()> {
        self.running.stop(STOP_TIMEOUT).await;
        self.server.stop().await
    }
}

fn config(server: &Server, database: &str) -> PgConfig {
    PgConfig {
        url: Secret::new(server.url(database)),
        ..PgConfig::default()
    }
}
