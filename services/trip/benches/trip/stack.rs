//! Starts what is measured: a private Postgres with fsync on, a broker, and the service as its own
//! process.

use std::{
    net::{Ipv4Addr, TcpListener},
    path::PathBuf,
    process::Command,
    time::Duration,
};

use anyhow::Context as _;
use hexcab_bench::{Process, Server};
use hexcab_chassis::{
    client::{self, Channel},
    token::{Signer, generate_keys},
};
use hexcab_proto::trip::v1::{ListTripsRequest, trip_service_client::TripServiceClient};
use hexcab_testkit::Broker;
use sqlx::{Connection as _, PgConnection};

use super::CLIENTS;

const DATABASE: &str = "trip";
/// The number of gRPC connections. In production a few gateways and dispatchers send many calls
/// each.
const CHANNELS: usize = 4;
/// The maximum time until the service answers.
const START_TIMEOUT: Duration = Duration::from_secs(30);
const SERVICE_TOKEN: &str = "of the operator";

pub struct Stack {
    pub server: Server,
    pub pricing: Signer,
    broker: Broker,
    public_key: String,
    service: Option<(Process, u16)>,
}

impl Stack {
    /// Starts Postgres and the broker. Call [`Self::serve`] to start the service.
    pub async fn start() -> anyhow::Result<Self> {
        let server = Server::start().await?;
        server.postgres.create_database(DATABASE).await?;
        let broker = Broker::start();
        for topic in hexcab_bus::topic::ALL {
            broker.create_topic(topic, 1);
        }
        let (private, public_key) = generate_keys()?;
        Ok(Self {
            server,
            pricing: Signer::from_pem(&private)?,
            broker,
            public_key,
            service: None,
        })
    }

    /// Starts or restarts the service.
    pub async fn serve(&mut self) -> anyhow::Result<()> {
        self.service = None;
        let port = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?
            .local_addr()?
            .port();
        let key = self.server.folder().join("quote.pem");
        std::fs::write(&key, &self.public_key)?;
        let config = format!(
            "quote_public_key_file = {key:?}\n\
             trips_remembered = 200000\n\
             [server]\nlisten = \"127.0.0.1:{port}\"\n\
             [postgres]\nurl = {:?}\n\
             [kafka]\nbrokers = {:?}\n",
            self.server.url(DATABASE),
            self.broker.brokers(),
        );
        let mut command = Command::new(env!("CARGO_BIN_EXE_hexcab-trip"));
        command.env("HEXCAB_SERVER__SERVICE_TOKEN", SERVICE_TOKEN);
        let process = Process::start(&self.server, "trip", &mut command, &config)?;
        let mut client = create_clients(port)?.remove(0);
        let is_ready = async || client.list_trips(ListTripsRequest::default()).await.is_ok();
        process.wait_until(START_TIMEOUT, is_ready).await?;
        self.service = Some((process, port));
        Ok(())
    }

    /// Returns a client for each caller. The clients share a few connections.
    pub fn clients(&self) -> anyhow::Result<Vec<TripServiceClient<Channel>>> {
        let (_, port) = self.service.as_ref().context("nothing is served")?;
        create_clients(*port)
    }

    pub async fn connect(&self) -> anyhow::Result<PgConnection> {
        Ok(PgConnection::connect(&self.url()).await?)
    }

    pub fn url(&self) -> String {
        self.server.url(DATABASE)
    }

    pub fn service_pid(&self) -> Option<u32> {
        self.service.as_ref().map(|(process, _)| process.id())
    }

    pub fn postgres_log(&self) -> PathBuf {
        self.server.postgres.dir().join("postgres.log")
    }

    /// Stops everything and removes the folder.
    pub async fn stop(mut self) -> anyhow::Result<()> {
        self.service = None;
        self.server.stop().await
    }
}

fn create_clients(port: u16) -> anyhow::Result<Vec<TripServiceClient<Channel>>> {
    let config = client::ClientConfig {
        timeout_ms: 10_000,
        service_token: Some(hexcab_chassis::Secret::new(SERVICE_TOKEN)),
    };
    let channels = (0..CHANNELS)
        .map(|_| client::channel(&format!("http://127.0.0.1:{port}"), &config))
        .collect::<Result<Vec<_>, _>>()?;
    Ok((0..CLIENTS)
        .map(|n| TripServiceClient::new(channels[n % CHANNELS].clone()))
        .collect())
}
