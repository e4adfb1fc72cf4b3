//! Connects the parts of dispatch, and starts and stops them.

use std::{sync::Arc, time::Duration};

use anyhow::Context as _;
use futures::future::BoxFuture;
use hexcab_bus::{Consumer, Producer, topic};
use hexcab_chassis::{App, Clock, GrpcServer, Readiness, Service, Tasks};
use hexcab_cities::{CityList, RULES_HEALTH};
use hexcab_proto::{
    FILE_DESCRIPTOR_SET, dispatch::v1::dispatch_service_server::DispatchServiceServer,
};
use tokio::sync::mpsc;

use crate::{
    city_adder::CityAdder,
    city_state::Cities,
    config::Config,
    events::{self, TripEvents},
    grpc::Dispatch,
    peers::{Location, Trips, location_streams},
    replicas::Replicas,
    resync::Resync,
    window::WindowRunner,
};

/// The Kafka consumer group. The member that has the partition of a city owns the city; see
/// [`events`].
pub const GROUP: &str = "dispatch";
/// Maximum number of decision events that wait to be published. More are dropped.
const DECISION_QUEUE_MAX: usize = 4_096;

/// The process of this service: `hexcab service dispatch`.
pub const SERVICE: Service<Config> = Service {
    name: "dispatch",
    about: "matches riders with drivers",
    common: |config| (config.telemetry.clone(), config.clock.clock()),
    check_credentials: |config| {
        config.server.require_callers()?;
        hexcab_chassis::credentials::require_own("dispatch", config.peers_token.as_ref())
    },
    build,
    migrate: None,
};

/// Loads the cities, binds the port and starts to dispatch. Connections to other services are
/// opened when they are first used.
///
/// # Errors
/// Fails when a city, its street graph or an endpoint is invalid, or when the address is in use.
pub fn build(config: Config, clock: Clock) -> BoxFuture<'static, anyhow::Result<App>> {
    Box::pin(assemble(config, clock))
}

async fn assemble(config: Config, clock: Clock) -> anyhow::Result<App> {
    let cities = Cities::default();
    let trips = Trips::new(&config)?;
    let location = Location::new(&config)?;
    let tasks = Tasks::new();
    let readiness = Readiness::new();
    let rules_in_use = Readiness::new();
    let kafka = readiness.component("kafka");
    let trips_loaded = readiness.component("books");
    let producer = Producer::connect(&config.kafka).context("cannot create the Kafka producer")?;
    let listener = Arc::new(TripEvents::new(
        cities.clone(),
        trips.clone(),
        clock.clone(),
        producer.clone(),
        trips_loaded.clone(),
    ));
    let (publish, decisions) = mpsc::channel(DECISION_QUEUE_MAX);
    let windows = WindowRunner::new(
        clock.clone(),
        trips.clone(),
        location.clone(),
        publish.clone(),
    );
    let resync = Resync {
        trips: trips.clone(),
        clock: clock.clone(),
        longest: Duration::from_secs(config.resync_s.into()),
        trips_loaded,
        cities: cities.clone(),
    };
    let adder = CityAdder {
        config: config.clone(),
        clock: clock.clone(),
        trips,
        location,
        location_streams: location_streams(&config)?,
        events: listener.clone(),
        windows: windows.clone(),
        resync,
        decisions: publish,
        tasks: tasks.clone(),
        rules_in_use: rules_in_use.clone(),
    };
    CityList::new(&config.cities, config.city_list.as_deref())
        .serve(adder, &tasks, &rules_in_use)
        .await?;
    let api = Dispatch::new(cities, clock, Replicas::new(&config)?, windows);
    let server = GrpcServer::new("dispatch", &config.server, readiness, FILE_DESCRIPTOR_SET)
        .add(DispatchServiceServer::new(api))
        .extra_health(RULES_HEALTH, rules_in_use)
        .bind()
        .await?;

    let consumer = Consumer::new(&config.kafka, GROUP, &[topic::TRIP], listener, kafka);
    tasks.spawn("consumer", consumer.run(tasks.shutdown()));
    tasks.spawn(
        "decisions",
        events::publish_decisions(producer, decisions, tasks.shutdown()),
    );
    Ok(App::new(server, tasks))
}
