//! Starts the pricing service and connects its parts: cities, store, gRPC server and background
//! tasks.

use anyhow::{Context as _, ensure};
use futures::future::BoxFuture;
use hexcab_bus::{Consumer, Relay, topic};
use hexcab_chassis::{
    App, Clock, GrpcServer, Readiness, Service, Tasks,
    token::{Signer, keys::KeyPair},
};
use hexcab_cities::{CityList, RULES_HEALTH};
use hexcab_proto::{
    FILE_DESCRIPTOR_SET, pricing::v1::pricing_service_server::PricingServiceServer,
};

use crate::{
    Config,
    city_adder::CityAdder,
    city_state::Cities,
    events,
    grpc::PricingApi,
    quote_service::QuoteService,
    store::{DATABASE, Store},
};

/// On the busiest night, a city of 80,000 cars has this many trip events in a third of a second.
const EVENTS_TOGETHER: usize = 256;

/// The process of this service: `hexcab service pricing`.
pub const SERVICE: Service<Config> = Service {
    name: "pricing",
    about: "fares, upfront quotes, surge per cell",
    common: |config| (config.telemetry.clone(), config.clock.clock()),
    check_credentials: |config| config.server.require_callers(),
    build,
    migrate: Some(|config| {
        Box::pin(async move {
            let migrated = DATABASE.connect_and_migrate(&config.postgres).await;
            migrated.context("cannot migrate the database")
        })
    }),
};

/// Reads the signing key and the cities, connects to Postgres, updates its tables or waits for
/// another process to do so, and binds the port. Requests are served only after [`App::run`] is
/// called.
///
/// # Errors
/// Returns an error when the key or a city is invalid, or when the database or the port is not
/// available.
pub fn build(config: Config, clock: Clock) -> BoxFuture<'static, anyhow::Result<App>> {
    Box::pin(assemble(config, clock))
}

async fn assemble(config: Config, clock: Clock) -> anyhow::Result<App> {
    ensure!(
        !config.quote_private_key.is_empty(),
        "quote_private_key_file is not set; it must name the PEM file of the Ed25519 key that signs quotes"
    );
    let private_key = config.quote_private_key.expose();
    // The signer of a `KeyPair` adds the key's id, which tokens of quotes do not have. A retry
    // must get the same token as the first request.
    let signer = Signer::from_pem(private_key).context("quote_private_key")?;
    let key_pair = KeyPair::from_pem(private_key).context("quote_private_key")?;
    let pg = DATABASE
        .connect(&config.postgres)
        .await
        .context("cannot use the database in postgres.url")?;
    let store = Store::new(pg.clone());
    let tasks = Tasks::new();
    let cities = Cities::default();
    let rules_in_use = Readiness::new();
    let adder = CityAdder {
        cities: cities.clone(),
        data: config.data.clone(),
        store: store.clone(),
        clock: clock.clone(),
        tasks: tasks.clone(),
        rules_in_use: rules_in_use.clone(),
    };
    CityList::new(&config.cities, config.city_list.as_deref())
        .serve(adder, &tasks, &rules_in_use)
        .await?;

    let readiness = Readiness::new();
    let quote_service = QuoteService {
        cities: cities.clone(),
        store: store.clone(),
        clock,
        is_trial: config.trial,
        signer,
        public_key: key_pair.public_key,
    };
    let server = GrpcServer::new(
        "pricing",
        &config.server,
        readiness.clone(),
        FILE_DESCRIPTOR_SET,
    )
    .add(PricingServiceServer::new(PricingApi::new(quote_service)))
    .extra_health(RULES_HEALTH, rules_in_use)
    .bind()
    .await?;

    let kafka = &config.kafka;
    let shutdown = tasks.shutdown();
    let (trips, supply) = events::handlers(&cities, &store);
    let trips = Consumer::new(
        kafka,
        events::TRIP_CONSUMER,
        &[topic::TRIP, topic::IDENTITY],
        trips,
        readiness.component("trips"),
    )
    .max_together(EVENTS_TOGETHER)
    .keep_dead_letters(pg.clone());
    // Every replica needs all supply events, but only new ones. So this consumer stores no offsets.
    let supply_health = readiness.component("supply");
    let supply = Consumer::tail(
        kafka,
        events::SUPPLY_CONSUMER,
        &[topic::SUPPLY],
        supply,
        supply_health,
    );
    tasks.spawn("trips", trips.run(shutdown.clone()));
    tasks.spawn("supply", supply.run(shutdown.clone()));
    Relay::new(pg.clone(), kafka).start(&tasks);
    tasks.spawn(
        "postgres",
        pg.watch(readiness.component("postgres"), shutdown),
    );
    Ok(App::new(server, tasks))
}
