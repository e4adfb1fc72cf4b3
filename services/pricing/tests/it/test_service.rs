//! Runs the pricing service for a test, with a client, a manual clock, a database and a broker.

use std::time::Duration;

use hexcab_bus::{BusConfig, Outgoing, Producer, topic};
use hexcab_chassis::{
    Clock, ManualClock, Secret, Tasks,
    client::{Channel, ClientConfig, channel},
    token::{Verifier, generate_keys},
};
use hexcab_market::surge::surge_cell;
use hexcab_pricing::{Config, app, store::DATABASE};
use hexcab_proto::{
    common::v1::LatLng,
    convert::to_timestamp,
    location::v1::{SupplyCell, SupplyCounted},
    pricing::v1::{
        CreateQuoteRequest, GetSurgeRequest, GetSurgeResponse, Quote,
        pricing_service_client::PricingServiceClient,
    },
    trip::v1::{Trip, TripEvent, TripRequested, trip_event::Event},
};
use hexcab_testkit::{Broker, TEST_TIMEOUT, TestDb};
use hexcab_types::{Point, QUOTE_TOKEN_TYPE, QuoteClaims, RiderId, Timestamp, TripId};
use prost::Message as _;
use tempfile::TempDir;
use tonic::{Code, Status};
use uuid::Uuid;

pub type Client = PricingServiceClient<Channel>;

/// The pickup is downtown. The destination is in the Sunset district, five kilometres west of it.
pub const PICKUP: LatLng = LatLng {
    lat_e7: 377_879_000,
    lon_e7: -1_224_074_000,
};
pub const DROPOFF: LatLng = LatLng {
    lat_e7: 377_600_000,
    lon_e7: -1_224_650_000,
};

/// How long a supply count of [`TestService::publish_supply`] stays fresh.
pub const SUPPLY_FRESH: Duration = Duration::from_secs(3_600);

/// The running pricing service. It stops with `tasks.stop`, or at the end of the test.
pub struct TestService {
    pub client: Client,
    pub channel: Channel,
    pub clock: Clock,
    pub manual_clock: ManualClock,
    verifier: Verifier,
    pub config: Config,
    pub db: TestDb,
    pub producer: Producer,
    pub tasks: Tasks,
    broker: Broker,
    /// The folder of the city, unless it is a built-in one.
    pub city: Option<TempDir>,
}

impl TestService {
    pub async fn start() -> Self {
        Self::start_in(None).await
    }

    /// Starts the service for San Francisco with another `city.toml`.
    pub async fn start_with_city(rules: &str) -> Self {
        let folder = folder_with(rules);
        let profile = concat!(env!("CARGO_MANIFEST_DIR"), "/../../infra/cities/sf/profile");
        std::os::unix::fs::symlink(profile, folder.path().join("profile")).unwrap();
        Self::start_in(Some(folder)).await
    }

    /// Starts the service for a city whose folder contains nothing but this `city.toml`.
    pub async fn start_with_rules_only(rules: &str) -> Self {
        Self::start_in(Some(folder_with(rules))).await
    }

    /// Starts the service for a city with these further files in its folder.
    pub async fn start_with_files(rules: &str, files: &[(&str, &str)]) -> Self {
        let folder = folder_with(rules);
        for (name, text) in files {
            std::fs::write(folder.path().join(name), text).unwrap();
        }
        Self::start_in(Some(folder)).await
    }

    async fn start_in(city: Option<TempDir>) -> Self {
        hexcab_testkit::telemetry();
        let broker = Broker::for_consumers();
        let db = migrated_database().await;
        for topic in [
            topic::TRIP,
            topic::IDENTITY,
            topic::SUPPLY,
            topic::SURGE,
            topic::DEMAND,
        ] {
            broker.create_topic(topic, 1);
        }
        let kafka = BusConfig::for_tests(broker.brokers());
        let (private, public) = generate_keys().unwrap();
        let config = Config {
            trial: true,
            postgres: db.config(),
            kafka: kafka.clone(),
            quote_private_key: Secret::new(private),
            ..Config::default()
        };
        let config = match &city {
            Some(folder) => Config {
                cities: vec![folder.path().display().to_string()],
                ..config
            },
            None => config,
        };
        let (clock, manual_clock) =
            Clock::manual(Timestamp::from_timestamp(1_212_192_000, 0).unwrap());
        let (channel, tasks) = run(&config, &clock).await;
        let producer = Producer::connect(&kafka).unwrap();
        let verifier = Verifier::from_pem(&public).unwrap();
        Self {
            client: Client::new(channel.clone()),
            channel,
            clock,
            manual_clock,
            verifier,
            config,
            db,
            producer,
            tasks,
            broker,
            city,
        }
    }

    pub fn kafka(&self) -> BusConfig {
        BusConfig::for_tests(self.broker.brokers())
    }

    /// Stops the service and starts it again on the same database.
    pub async fn restart(&mut self) {
        self.tasks.stop(TEST_TIMEOUT).await;
        (self.channel, self.tasks) = run(&self.config, &self.clock).await;
        self.client = Client::new(self.channel.clone());
    }

    pub async fn quote(&mut self, request: CreateQuoteRequest) -> Result<Quote, Status> {
        Ok(self
            .client
            .create_quote(request)
            .await?
            .into_inner()
            .quote
            .unwrap())
    }

    /// Verifies the token of a quote.
    pub fn claims(&self, quote: &Quote) -> QuoteClaims {
        self.verifier
            .verify(QUOTE_TOKEN_TYPE, &quote.token)
            .unwrap()
    }

    pub async fn surge(&mut self) -> GetSurgeResponse {
        self.client
            .get_surge(GetSurgeRequest { city: "sf".into() })
            .await
            .unwrap()
            .into_inner()
    }

    /// Publishes a supply count like the location service does, with this many available drivers at
    /// the pickup. Its time is ahead of the city's clock, so that it is still fresh if the clock
    /// has advanced when the event arrives.
    pub async fn publish_supply(&self, available: i32) {
        self.publish_recent_supply(available, 0).await;
    }

    pub async fn publish_recent_supply(&self, available: i32, recently_available: i32) {
        let cells = vec![SupplyCell {
            recently_available,
            cell: pickup_cell(),
            available,
        }];
        let counted = self.clock.now() + SUPPLY_FRESH;
        let event = SupplyCounted {
            city: "sf".into(),
            occur_time: Some(to_timestamp(counted)),
            cells,
        };
        let kind = "hexcab.location.v1.SupplyCounted";
        self.publish(topic::SUPPLY, kind, event.encode_to_vec())
            .await;
    }

    pub async fn publish(&self, topic: &'static str, kind: &str, payload: Vec<u8>) {
        let event = Outgoing {
            topic,
            key: "sf".into(),
            kind: kind.into(),
            source: "test",
            subject: "cities/sf".into(),
            time: self.clock.now(),
            payload,
            traceparent: None,
        };
        self.producer.publish(event).await.unwrap();
    }
}

pub async fn migrated_database() -> TestDb {
    TestDb::copy_of("pricing", async |pg| DATABASE.migrate(&pg).await.unwrap()).await
}

fn folder_with(rules: &str) -> TempDir {
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("city.toml"), rules).unwrap();
    folder
}

async fn run(config: &Config, clock: &Clock) -> (Channel, Tasks) {
    let app = app::build(config.clone(), clock.clone()).await.unwrap();
    let endpoint = format!("http://{}", app.addr());
    let tasks = Tasks::new();
    tasks.spawn("pricing", app.run(tasks.shutdown().cancelled_owned()));
    let config = ClientConfig::default().with_timeout(TEST_TIMEOUT);
    (channel(&endpoint, &config).unwrap(), tasks)
}

pub fn pickup_cell() -> u64 {
    surge_cell(Point::from_e7(PICKUP.lat_e7, PICKUP.lon_e7).unwrap()).to_u64()
}

pub fn quote_request() -> CreateQuoteRequest {
    CreateQuoteRequest {
        request_id: Uuid::new_v4().to_string(),
        rider: RiderId::from(Uuid::new_v4()).name(),
        city: "sf".into(),
        pickup: Some(PICKUP),
        dropoff: Some(DROPOFF),
        ..CreateQuoteRequest::default()
    }
}

pub fn price(quote: &Quote) -> i64 {
    quote.price.as_ref().unwrap().amount_minor
}

/// The event that the trip service publishes when a rider requests a trip.
pub fn trip_requested(trip: TripId, at: Timestamp) -> TripEvent {
    TripEvent {
        displaced_driver: String::new(),
        trip: trip.name(),
        version: 1,
        occur_time: Some(to_timestamp(at)),
        after: Some(Trip {
            name: trip.name(),
            city: "sf".into(),
            rider: RiderId::from(trip.uuid()).name(),
            pickup: Some(PICKUP),
            dropoff: Some(DROPOFF),
            ..Trip::default()
        }),
        event: Some(Event::Requested(TripRequested {})),
    }
}

/// Returns the reason, code and message of an error.
pub fn refusal<T: std::fmt::Debug>(answer: Result<T, Status>) -> (String, Code, String) {
    let status = answer.unwrap_err();
    let reason = hexcab_chassis::status::reason(&status).unwrap_or_default();
    (reason, status.code(), status.message().to_owned())
}
