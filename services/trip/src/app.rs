//! Builds the service: connects to the database, migrates it, binds the server and starts the
//! background tasks.

use std::sync::Arc;

use anyhow::Context as _;
use futures::future::BoxFuture;
use hexcab_bus::{Consumer, Reader, Relay, ServiceDatabase, topic};
use hexcab_chassis::{App, Clock, GrpcServer, Readiness, Service, Tasks, token::Verifier};
use hexcab_cities::{CityList, RULES_HEALTH};
use hexcab_proto::trip::v1::{
    block_service_server::BlockServiceServer, booking_service_server::BookingServiceServer,
    handover_service_server::HandoverServiceServer, link_service_server::LinkServiceServer,
    objection_service_server::ObjectionServiceServer, queue_service_server::QueueServiceServer,
    rating_service_server::RatingServiceServer, report_service_server::ReportServiceServer,
    trip_search_service_server::TripSearchServiceServer, trip_service_server::TripServiceServer,
};

use crate::{
    city_rules::{CityAdder, CityRules},
    config::Config,
    events::{self, PaymentEvents},
    grpc::{
        TripApi, blocks::BlockApi, bookings::BookingApi, handovers::HandoverApi, links::LinkApi,
        objections::ObjectionApi, queues::QueueApi, ratings::RatingApi, report::ReportApi,
        trip_search::TripSearchApi,
    },
    months,
    store::TripStore,
    sweeper, text_offers,
};

pub static DATABASE: ServiceDatabase = ServiceDatabase {
    service: "trip",
    migrations: sqlx::migrate!("./migrations"),
};

/// The process of this service: `hexcab service trip` or `hexcab-trip`.
pub const SERVICE: Service<Config> = Service {
    name: "trip",
    about: "manages trips, from the request to the end of the ride",
    // The clock follows the database. Otherwise a replica whose machine is five minutes ahead would
    // store deadlines that are five minutes late, and end the offers of other replicas at once.
    common: |config| (config.telemetry.clone(), config.clock.clock().into_steady()),
    check_credentials: |config| config.server.require_callers(),
    build,
    migrate: Some(|config| {
        Box::pin(async move {
            let migrated = DATABASE.connect_and_migrate(&config.postgres).await;
            migrated.context("cannot migrate the database")
        })
    }),
};

/// Connects to Postgres, migrates it or waits until it is migrated, and binds the port.
/// [`App::run`] starts to serve.
///
/// # Errors
/// Fails when a setting is invalid, or when Postgres or the port is not available. The error names
/// the setting.
pub fn build(config: Config, clock: Clock) -> BoxFuture<'static, anyhow::Result<App>> {
    Box::pin(assemble(config, clock))
}

async fn assemble(config: Config, clock: Clock) -> anyhow::Result<App> {
    let quotes = Verifier::from_pem(&config.quote_public_key).context(
        "quote_public_key is not a PEM Ed25519 public key; set it, or quote_public_key_file, to pricing's key",
    )?;
    let tasks = Tasks::new();
    let rules = CityRules::default();
    let rules_in_use = Readiness::new();
    let adder = CityAdder {
        rules: rules.clone(),
        tasks: tasks.clone(),
        rules_in_use: rules_in_use.clone(),
    };
    CityList::new(&config.cities, config.city_list.as_deref())
        .serve(adder, &tasks, &rules_in_use)
        .await?;
    let pg = DATABASE
        .connect(&config.postgres)
        .await
        .context("cannot use the database in postgres.url")?;
    pg.synchronize(&clock)
        .await
        .context("cannot read the clock of the database in postgres.url")?;

    let trips = TripStore::new(pg.clone(), clock.clone(), rules, events::encode)
        .with_cache_size(config.trips_remembered);
    let doubted = trips
        .doubt_restored_trips()
        .await
        .context("cannot put the trips of a restored backup in doubt")?;
    if doubted > 0 {
        tracing::warn!(
            trips = doubted,
            "the open trips of a restored backup are in doubt"
        );
    }
    let readiness = Readiness::new();
    let server = GrpcServer::new(
        "trip",
        &config.server,
        readiness.clone(),
        hexcab_proto::FILE_DESCRIPTOR_SET,
    )
    .quiet("SaveFairShares")
    .quiet("SaveQueues")
    .add(TripServiceServer::new(TripApi::new(
        trips.clone(),
        quotes.clone(),
    )))
    .add(TripSearchServiceServer::new(TripSearchApi::new(
        trips.clone(),
    )))
    .add(ReportServiceServer::new(ReportApi::new(trips.clone())))
    .add(BlockServiceServer::new(BlockApi::new(trips.clone())))
    .add(RatingServiceServer::new(RatingApi::new(trips.clone())))
    .add(QueueServiceServer::new(QueueApi::new(trips.clone())))
    .add(BookingServiceServer::new(BookingApi::new(
        trips.clone(),
        quotes,
    )))
    .add(ObjectionServiceServer::new(ObjectionApi::new(
        trips.clone(),
    )))
    .add(LinkServiceServer::new(LinkApi::new(trips.clone())))
    .add(HandoverServiceServer::new(HandoverApi::new(trips.clone())))
    .extra_health(RULES_HEALTH, rules_in_use)
    .bind()
    .await?;

    let payment = Consumer::new(
        &config.kafka,
        "trip",
        &[topic::PAYMENT, topic::IDENTITY],
        Arc::new(PaymentEvents::new(trips.clone())),
        readiness.component("kafka"),
    )
    .keep_dead_letters(pg.clone());
    tasks.spawn(
        "postgres",
        pg.clone()
            .watch(readiness.component("postgres"), tasks.shutdown()),
    );
    pg.clone().keep_synchronized(clock.clone(), &tasks);
    let reader = Reader {
        group: "payment",
        topic: topic::TRIP,
    };
    Relay::new(pg, &config.kafka).keep_for(reader).start(&tasks);
    tasks.spawn("payment events", payment.run(tasks.shutdown()));
    text_offers::start(trips.clone(), &tasks);
    tasks.spawn("months", months::run(trips.clone(), tasks.shutdown()));
    tasks.spawn("deadlines", sweeper::run(trips, clock, tasks.shutdown()));
    Ok(App::new(server, tasks))
}
