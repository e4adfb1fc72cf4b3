//! Starts what is measured: a private Postgres with fsync on, identity in this process, and a
//! gateway.

use std::{collections::HashMap, sync::Arc, time::Duration};

use hexcab_bench::{Process, Server};
use hexcab_chassis::{
    App, Clock, GrpcServer, Readiness, Secret, ServerConfig, Tasks,
    client::{Channel, ClientConfig, channel},
    token::{Signer, generate_keys},
};
use hexcab_identity::{
    database::{DATABASE, Database},
    domain::hash_key::HashKey,
    sign_in::{
        SignIn,
        domain::limits::CodeLimits,
        grpc::{IdentityApi, sessions::SessionApi},
        sender::{CodeMessage, Sender},
        sessions::Sessions,
        signing_keys::SigningKeys,
    },
};
use hexcab_pg::PgConfig;
use hexcab_proto::{
    FILE_DESCRIPTOR_SET,
    identity::v1::{
        identity_service_server::IdentityServiceServer,
        session_service_server::SessionServiceServer,
    },
};
use hexcab_sender::SendError;
use hexcab_testkit::{Broker, ReservedPort};
use parking_lot::Mutex;
use sqlx::{Connection as _, PgConnection};

use super::PEOPLE;

const DATABASE_NAME: &str = "identity";
/// The number of gRPC connections. In production a few gateways send many calls each.
const CHANNELS: usize = 4;
const CALL_TIMEOUT_MS: u64 = 10_000;
/// The maximum time until the gateway answers.
const START_TIMEOUT: Duration = Duration::from_secs(30);
/// More than anybody reaches, so that each limit is checked and none refuses a code.
const LIMITS: CodeLimits = CodeLimits {
    per_number_per_hour: 100,
    per_number_per_day: 100,
    per_address_per_hour: 10_000_000,
    per_prefix_per_hour: 10_000_000,
    per_day: 100_000_000,
};

/// Keeps the code of each phone, like the phone itself.
#[derive(Clone, Default)]
pub struct Phones(Arc<Mutex<HashMap<String, String>>>);

#[async_trait::async_trait]
impl Sender for Phones {
    async fn send(&self, message: &CodeMessage) -> Result<(), SendError> {
        let code = message.code.as_str().to_owned();
        self.0
            .lock()
            .insert(message.phone.as_str().to_owned(), code);
        Ok(())
    }
}

impl Phones {
    pub fn read(&self, phone: &str) -> Option<String> {
        self.0.lock().remove(phone)
    }
}

/// Creates a database of identity with the accounts of all people. They live in 100 areas.
async fn create_database(server: &Server, name: &str) -> anyhow::Result<Database> {
    server.postgres.create_database(name).await?;
    let config = PgConfig {
        url: Secret::new(server.url(name)),
        ..PgConfig::default()
    };
    let store = Database::new(DATABASE.connect(&config).await?);
    let mut database = PgConnection::connect(&server.url(name)).await?;
    sqlx::query(
        "INSERT INTO accounts (account_id, role, phone, create_time) \
         SELECT gen_random_uuid(), 'RIDER', '+1' || 200 + n % 100 || 5550000 + n, now() FROM generate_series(0, $1) n",
    )
    .bind(PEOPLE as i32 - 1)
    .execute(&mut database)
    .await?;
    // Not the empty tables. Postgres would plan to scan them, until autovacuum notices their rows.
    sqlx::raw_sql("ANALYZE accounts")
        .execute(&mut database)
        .await?;
    Ok(store)
}

pub struct Stack {
    pub hash_key: HashKey,
    pub signer: Signer,
    pub phones: Phones,
    pub channels: Vec<Channel>,
    pub gateway_url: String,
    pub server: Server,
    running: Tasks,
    gateway: Process,
    _broker: Broker,
}

impl Stack {
    pub async fn start() -> anyhow::Result<Self> {
        let server = Server::start().await?;
        let store = create_database(&server, DATABASE_NAME).await?;

        let (private, public) = generate_keys()?;
        let clock = Clock::system();
        let phones = Phones::default();
        let hash_key = HashKey::new(&"s".repeat(32))?;
        let sessions = Sessions {
            store: store.clone(),
            clock: clock.clone(),
            hash_key: hash_key.clone(),
            signing_keys: SigningKeys::new(
                store.clone(),
                clock.clone(),
                hash_key.clone(),
                &Secret::new(private.clone()),
            )?,
            drivers: hexcab_identity::drivers::DriversConfig::default(),
        };
        let sign_in = SignIn {
            store,
            clock,
            hash_key: hash_key.clone(),
            limits: LIMITS,
            sender: Arc::new(phones.clone()),
        };
        // A slow machine must give a low figure, and not refuse the clients as overload.
        let server_config = ServerConfig {
            expected_ms: CALL_TIMEOUT_MS,
            ..ServerConfig::default()
        };
        let grpc = GrpcServer::new(
            "identity",
            &server_config,
            Readiness::new(),
            FILE_DESCRIPTOR_SET,
        )
        .add(SessionServiceServer::new(SessionApi(sessions.clone())))
        .add(IdentityServiceServer::new(IdentityApi::new(
            sign_in, sessions,
        )))
        .bind()
        .await?;
        let identity_url = format!("http://{}", grpc.addr());
        let app = App::new(grpc, Tasks::new());
        let running = Tasks::new();
        running.spawn("identity", app.run(running.shutdown().cancelled_owned()));

        let broker = Broker::start();
        for topic in hexcab_bus::topic::ALL {
            broker.create_topic(topic, 1);
        }
        let port = ReservedPort::reserve();
        let gateway_url = format!("http://{}", port.addr());
        let sections = format!(
            "[rate]\nper_second = 1000000\nburst = 1000000\n\
             [peers]\nidentity = {identity_url:?}\n[kafka]\nbrokers = {:?}\n",
            broker.brokers(),
        );
        let gateway = Process::start_gateway(&server, port.addr(), &public, &sections)?;
        let config = ClientConfig {
            timeout_ms: CALL_TIMEOUT_MS,
            ..ClientConfig::default()
        };
        let channels = (0..CHANNELS).map(|_| channel(&identity_url, &config));
        Ok(Self {
            channels: channels.collect::<Result<_, _>>()?,
            hash_key,
            signer: Signer::from_pem(&private)?,
            phones,
            gateway_url,
            server,
            running,
            gateway,
            _broker: broker,
        })
    }

    /// Waits until the gateway answers.
    pub async fn gateway_is_ready(&self) -> anyhow::Result<()> {
        let url = format!("{}/readyz", self.gateway_url);
        let is_ready = async || {
            let answer = reqwest::get(&url).await;
            answer.is_ok_and(|answer| answer.status().is_success())
        };
        self.gateway.wait_until(START_TIMEOUT, is_ready).await
    }

    /// Creates another database with the same tables and accounts.
    pub async fn create_database(&self, name: &str) -> anyhow::Result<()> {
        create_database(&self.server, name).await?;
        Ok(())
    }

    pub fn identity_url(&self) -> String {
        self.server.url(DATABASE_NAME)
    }

    /// Stops everything and removes the folder.
    pub async fn stop(self) -> anyhow::Result<()> {
        drop(self.gateway);
        self.running.stop(START_TIMEOUT).await;
        self.server.stop().await
    }
}
