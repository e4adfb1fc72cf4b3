//! Starts what is measured: a private Postgres with fsync on, a broker, notification in this
//! process, and a push service.

use hexcab_bench::{STOP_TIMEOUT, Server};
use hexcab_bus::{BusConfig, Producer, Relay, topic};
use hexcab_chassis::{
    Clock, Secret, Tasks,
    client::{Channel, ClientConfig, channel},
};
use hexcab_notification::{
    app,
    config::{Config, RequestConfig},
    store::schema,
};
use hexcab_pg::{Pg, PgConfig};
use hexcab_proto::notification::v1::device_service_client::DeviceServiceClient;
use hexcab_testkit::Broker;

use super::offers::PushService;

const DATABASE_NAME: &str = "notification";

pub struct Stack {
    pub producer: Producer,
    pub devices: DeviceServiceClient<Channel>,
    pub endpoint: String,
    /// A database with an outbox, like that of the trip service.
    pub trip: Pg,
    pub push_service: PushService,
    pub broker: Broker,
    pub server: Server,
    running: Tasks,
}

impl Stack {
    pub async fn start() -> anyhow::Result<Self> {
        let server = Server::start().await?;
        for database in [DATABASE_NAME, "trip"] {
            server.postgres.create_database(database).await?;
        }
        let broker = Broker::start();
        for name in topic::ALL {
            broker.create_topic(name, 1);
            broker.create_topic(&topic::dead_letters(name), 1);
        }
        let kafka = BusConfig {
            brokers: broker.brokers(),
            ..BusConfig::default()
        };
        let running = Tasks::new();
        let trip = Pg::connect(&config(&server, "trip"), "bench").await?;
        hexcab_bus::migrate(&trip).await?;
        let relay = Relay::new(trip.clone(), &kafka);
        running.spawn("relay", relay.run(running.shutdown()));
        let push_service = PushService::start(&running).await?;

        let service = Config {
            postgres: config(&server, DATABASE_NAME),
            kafka: kafka.clone(),
            secret: Secret::new("s".repeat(32)),
            requests: RequestConfig {
                allow_private: true,
                ..RequestConfig::default()
            },
            ..Config::default()
        };
        let app = app::build(service, Clock::system()).await?;
        let endpoint = format!("http://{}", app.addr());
        running.spawn(
            "notification",
            app.run(running.shutdown().cancelled_owned()),
        );
        let channel = channel(&endpoint, &ClientConfig::default())?;
        Ok(Self {
            producer: Producer::connect(&kafka)?,
            devices: DeviceServiceClient::new(channel),
            endpoint,
            trip,
            push_service,
            broker,
            server,
            running,
        })
    }

    /// Creates another database with the tables of notification.
    pub async fn create_database(&self, name: &str) -> anyhow::Result<()> {
        self.server.postgres.create_database(name).await?;
        schema::connect_and_migrate(&config(&self.server, name)).await?;
        Ok(())
    }

    pub fn notification_url(&self) -> String {
        self.server.url(DATABASE_NAME)
    }

    pub fn tasks(&self) -> &Tasks {
        &self.running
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
