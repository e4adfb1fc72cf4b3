//! A running location service for San Francisco, and a client of it.

use hexcab_bus::BusConfig;
use hexcab_chassis::{
    Clock, ManualClock, Tasks,
    client::{Channel, ClientConfig, channel},
};
use hexcab_location::{Config, app, store::StoreConfig};
use hexcab_proto::{
    common::v1::LatLng,
    location::v1::{
        DriverStatus, FindNearbyRequest, GetDriverPositionRequest, GetDriverPositionResponse,
        NearbyDriver, Ping, ReportPingsRequest, ReportPingsResponse,
        location_service_client::LocationServiceClient,
    },
};
use hexcab_testkit::TEST_TIMEOUT;
use hexcab_types::{DriverId, Timestamp};
use uuid::Uuid;

pub type Client = LocationServiceClient<Channel>;

/// The location service in the background. It ends with [`Service::stop`] or with the test.
pub struct Service {
    pub client: Client,
    pub clock: Clock,
    pub manual_clock: ManualClock,
    pub endpoint: String,
    tasks: Tasks,
}

impl Service {
    /// Starts the service without a reachable broker.
    pub async fn start() -> Self {
        let kafka = BusConfig {
            brokers: "127.0.0.1:1".to_owned(),
            ..BusConfig::default()
        };
        let config = Config {
            kafka,
            ..Config::default()
        };
        let (clock, manual_clock) = Clock::manual(start());
        Self::build(config, clock, manual_clock).await
    }

    /// Starts a replica with a store. It publishes no supply.
    pub async fn with_store(store: StoreConfig, clocks: (Clock, ManualClock)) -> Self {
        let config = Config {
            store,
            supply_interval_ms: 0,
            ..Config::default()
        };
        let (clock, manual_clock) = clocks;
        Self::build(config, clock, manual_clock).await
    }

    /// Starts a replica with a store that publishes supply every second.
    pub async fn with_store_and_supply(
        store: StoreConfig,
        kafka: BusConfig,
        clocks: (Clock, ManualClock),
    ) -> Self {
        let config = Config {
            store,
            kafka,
            supply_interval_ms: 1_000,
            // The test advances the clock while it waits for the store and the broker.
            supply_max_age_ms: 170_000,
            ..Config::default()
        };
        let (clock, manual_clock) = clocks;
        Self::build(config, clock, manual_clock).await
    }

    async fn build(config: Config, clock: Clock, manual_clock: ManualClock) -> Self {
        hexcab_testkit::telemetry();
        let app = app::build(config, clock.clone()).await.unwrap();
        let endpoint = format!("http://{}", app.addr());
        let tasks = Tasks::new();
        tasks.spawn("location", app.run(tasks.shutdown().cancelled_owned()));
        let client = connect(&endpoint);
        Self {
            client,
            clock,
            manual_clock,
            endpoint,
            tasks,
        }
    }

    /// Shuts the service down as SIGTERM does.
    pub async fn stop(self) {
        self.tasks.stop(TEST_TIMEOUT).await;
    }

    pub fn now_ms(&self) -> i64 {
        self.clock.now().timestamp_millis()
    }

    /// A valid ping of a driver at the centre, recorded now.
    pub fn ping(&self, number: u128) -> Ping {
        Ping {
            driver: driver(number),
            lat_e7: CENTRE.lat_e7,
            lon_e7: CENTRE.lon_e7,
            record_time_ms: self.now_ms(),
            status: DriverStatus::Available.into(),
            ..Ping::default()
        }
    }

    pub async fn send(&mut self, batch: ReportPingsRequest) -> ReportPingsResponse {
        self.client.report_pings(batch).await.unwrap().into_inner()
    }

    pub async fn find(&self, request: FindNearbyRequest) -> Vec<NearbyDriver> {
        let found = self.client.clone().find_nearby(request).await;
        found.unwrap().into_inner().drivers
    }

    pub async fn position(
        &self,
        driver: String,
    ) -> Result<GetDriverPositionResponse, tonic::Status> {
        let request = GetDriverPositionRequest { driver };
        let found = self.client.clone().get_driver_position(request).await?;
        Ok(found.into_inner())
    }

    /// Sends pings and returns how many were accepted, stale and rejected.
    pub async fn report(&mut self, pings: Vec<Ping>) -> (i32, i32, usize) {
        let answer = self.send(batch(pings)).await;
        (answer.accepted, answer.stale, answer.rejected.len())
    }
}

/// What a process of the service accepts.
pub const SERVICE_TOKEN: &str = "of the operator";

pub fn connect(endpoint: &str) -> Client {
    Client::new(channel_to(endpoint))
}

/// Creates a channel with a time limit that no call reaches on a slow machine.
pub fn channel_to(endpoint: &str) -> Channel {
    let config = ClientConfig {
        service_token: Some(hexcab_chassis::Secret::new(SERVICE_TOKEN)),
        ..ClientConfig::default().with_timeout(TEST_TIMEOUT)
    };
    channel(endpoint, &config).unwrap()
}

pub fn start() -> Timestamp {
    Timestamp::from_timestamp(1_212_192_000, 0).unwrap()
}

pub const CENTRE: LatLng = LatLng {
    lat_e7: 377_749_000,
    lon_e7: -1_224_194_000,
};

pub fn driver(number: u128) -> String {
    DriverId::from(Uuid::from_u128(number)).name()
}

/// A point this many metres north of the centre.
pub fn north(metres: i32) -> LatLng {
    LatLng {
        lat_e7: CENTRE.lat_e7 + metres * 90,
        ..CENTRE
    }
}

pub fn batch(pings: Vec<Ping>) -> ReportPingsRequest {
    ReportPingsRequest {
        city: "sf".into(),
        pings,
        feature_sets: Vec::new(),
    }
}

pub fn around_centre() -> FindNearbyRequest {
    FindNearbyRequest {
        city: "sf".into(),
        point: Some(CENTRE),
        ..FindNearbyRequest::default()
    }
}

/// The reason, the status code and the message of an error.
pub fn refusal<T: std::fmt::Debug>(
    answer: Result<T, tonic::Status>,
) -> (String, tonic::Code, String) {
    let status = answer.unwrap_err();
    let reason = hexcab_chassis::status::reason(&status).unwrap_or_default();
    (reason, status.code(), status.message().to_owned())
}
