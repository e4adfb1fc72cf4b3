//! Creates and connects the service's components: database, processor client, consumer, workers,
//! relay and gRPC server.

pub mod consumer;
pub mod grpc;
mod pruning;

use std::sync::Arc;

use anyhow::Context as _;
use futures::future::BoxFuture;
use hexcab_bus::{Consumer, Reader, Relay, topic};
use hexcab_chassis::{App, Clock, GrpcServer, Readiness, Service, Tasks};
use hexcab_cities::{CityList, RULES_HEALTH};
use hexcab_pg::{Pg, PgConfig};
use hexcab_proto::{
    FILE_DESCRIPTOR_SET, payment::v1::payment_service_server::PaymentServiceServer,
};
use tokio::sync::Notify;

use crate::{
    app::{consumer::TripListener, grpc::Payments},
    books,
    cards::{self, checkout::Checkout},
    commissions,
    config::{
        Config,
        cities::{Cities, CityAdder, RulesReader},
    },
    context::Context,
    database::{Database, backups, months::LedgerMonths},
    intents::{self, store::CONSUMER},
    invoices, on_account, payouts,
    processor::http::HttpProcessor,
    processor_balance,
    receipts::{self, rides::RideServices},
    reconciler, webhook,
};

/// The migrations of the service's own tables.
pub static MIGRATOR: sqlx::migrate::Migrator = sqlx::migrate!("./migrations");

/// How many events are handled in one transaction at most. A third of them concerns payments.
/// Results of the processor are recorded between these transactions.
const EVENTS_TOGETHER: usize = 256;
/// Size of the connection pool that uses the table owner's role, for the relay and the ledger's
/// months.
const OWNER_CONNECTIONS: u32 = 3;

/// Migrates the database as the owner of its tables: first the ledger (which creates the service's
/// role), then the service's own tables, then the outbox and inbox.
///
/// # Errors
/// Returns an error that names the migration that failed.
pub async fn migrate(owner: &Pg) -> anyhow::Result<()> {
    hexcab_ledger::migrate(owner)
        .await
        .context("cannot migrate the ledger")?;
    owner
        .migrate(&MIGRATOR)
        .await
        .context("cannot migrate payment's database")?;
    hexcab_bus::migrate(owner)
        .await
        .context("cannot migrate outbox and inbox")?;
    sqlx::raw_sql(include_str!("database/rights.sql"))
        .execute(owner.pool())
        .await
        .context("cannot give the service's database role its rights")?;
    Ok(())
}

/// Runs `hexcab-payment migrate`.
///
/// # Errors
/// Fails if the database does not accept connections in time, or if a migration fails.
pub async fn migrate_database(config: &Config) -> anyhow::Result<()> {
    let owner = Pg::connect_to_migrate(&config.postgres, "payment").await;
    migrate(&owner.context("cannot connect to Postgres")?).await
}

/// The process of this service: `hexcab service payment` or `hexcab-payment`.
pub const SERVICE: Service<Config> = Service {
    name: "payment",
    about: "takes payments for trips and keeps the ledger",
    common: |config| (config.telemetry.clone(), config.clock.clock()),
    check_credentials: |config| {
        config.server.require_callers()?;
        hexcab_chassis::credentials::require_own("payment", config.peers_token.as_ref())
    },
    build,
    migrate: Some(|config| Box::pin(migrate_database(config))),
};

/// Connects to the database, makes sure that it is migrated, binds the ports and starts the tasks.
///
/// # Errors
/// Fails if a dependency is missing or a port is in use; the error names it.
pub fn build(config: Config, clock: Clock) -> BoxFuture<'static, anyhow::Result<App>> {
    Box::pin(assemble(config, clock))
}

async fn assemble(config: Config, clock: Clock) -> anyhow::Result<App> {
    let debtor = config.payouts.debtor()?;
    let reminders = config.invoices.reminder_steps()?;
    let rides = RideServices::new(&config, clock.clone())?.map(Arc::new);
    let tasks = Tasks::new();
    let readiness = Readiness::new();
    let rules_in_use = Readiness::new();
    let cities = follow_cities(&config, &tasks, &rules_in_use).await?;
    let owner = connect_as_owner(&config, clock.clone(), &tasks).await?;
    // The service's role cannot update or delete ledger entries.
    let pg = Pg::connect_as(&config.postgres, "payment", hexcab_ledger::ROLE)
        .await
        .context("cannot connect to Postgres as the service's role")?;
    for (pg, component) in [(&owner, "postgres (owner)"), (&pg, "postgres")] {
        let watching = pg
            .clone()
            .watch(readiness.component(component), tasks.shutdown());
        tasks.spawn("postgres", watching);
    }
    backups::start(pg.clone(), &tasks);
    let currency = cities.values().next().map(|city| city.get().currency);
    let context = &Context {
        processor: Arc::new(
            HttpProcessor::new(&config.processor_in_use())?.with_setup_currency(currency),
        ),
        db: Database::new(pg, clock, config.rules()),
        config,
        cities,
        tasks: tasks.clone(),
    };

    let checkout = Checkout::new(context.db.clone(), context.processor.clone());
    let payments = Payments::new(context.db.clone(), debtor);
    let server = GrpcServer::new(
        "payment",
        &context.config.server,
        readiness.clone(),
        FILE_DESCRIPTOR_SET,
    )
    .extra_health(RULES_HEALTH, rules_in_use)
    .add(PaymentServiceServer::new(payments));
    let server = cards::start(context, server, &checkout);
    let server = receipts::start(context, server, rides.clone());
    let server = invoices::start(context, server, reminders, checkout.clone())?;
    let server = payouts::start(context, server);
    let server = on_account::start(context, server, owner.clone(), rides)?;
    let server = books::start(context, server)?;
    let server = commissions::start(context, server);
    let (server, reconciler) = reconciler::start(context, server);
    let server = server.bind().await?;
    processor_balance::start(context);
    pruning::start(context.db.pg.clone(), &tasks);
    let wake = intents::start(context);
    webhook::start(context, reconciler, checkout, wake.clone()).await?;
    exchange_events(context, owner, wake, &readiness);
    Ok(App::new(server, tasks))
}

async fn follow_cities(
    config: &Config,
    tasks: &Tasks,
    rules_in_use: &Readiness,
) -> anyhow::Result<Cities> {
    let cities = Cities::default();
    let adder = CityAdder {
        cities: cities.clone(),
        reader: RulesReader::new(&config.kafka.prefix),
        tasks: tasks.clone(),
        rules_in_use: rules_in_use.clone(),
    };
    CityList::new(&config.cities, config.city_list.as_deref())
        .serve(adder, tasks, rules_in_use)
        .await?;
    Ok(cities)
}

/// Connects as the owner of the tables, and makes sure that the schema and the ledger's months
/// exist.
async fn connect_as_owner(config: &Config, clock: Clock, tasks: &Tasks) -> anyhow::Result<Pg> {
    let owner = PgConfig {
        max_connections: OWNER_CONNECTIONS,
        ..config.postgres.clone()
    };
    let ledger = hexcab_ledger::migrator();
    let bus = hexcab_bus::migrator();
    let owner = Pg::connect_service(&owner, "payment", &[&ledger, &MIGRATOR, &bus])
        .await
        .context("cannot connect to Postgres")?;
    if config.postgres.migrate_at_start {
        migrate(&owner).await?;
    }
    let months = LedgerMonths {
        owner: owner.clone(),
        clock,
    };
    // A month whose first entry is in the default partition cannot get its own.
    months.prepare().await;
    months.start(tasks);
    Ok(owner)
}

/// Starts the consumer, which wakes the workers, and the relay.
fn exchange_events(context: &Context, owner: Pg, wake: Arc<Notify>, readiness: &Readiness) {
    let Context { config, tasks, .. } = context;
    let listener = TripListener::new(context.db.clone(), wake, context.cities.clone());
    let consumer = Consumer::new(
        &config.kafka,
        CONSUMER,
        &[topic::TRIP, topic::IDENTITY],
        Arc::new(listener),
        readiness.component("kafka"),
    )
    .max_together(EVENTS_TOGETHER)
    .keep_dead_letters(owner.clone());
    tasks.spawn("consumer", consumer.run(tasks.shutdown()));
    let reader = Reader {
        group: "trip",
        topic: topic::PAYMENT,
    };
    Relay::new(owner, &config.kafka)
        .keep_for(reader)
        .start(tasks);
}
