//! Creates and connects the service's components: database, processor client, consumer, workers,
//! relay and gRPC server.

use std::{sync::Arc, time::Duration};

use anyhow::Context as _;
use futures::future::BoxFuture;
use hexcab_bus::{Consumer, Relay, topic};
use hexcab_chassis::{App, Clock, GrpcServer, Readiness, Service, Tasks};
use hexcab_cities::{CityList, RULES_HEALTH};
use hexcab_pg::{Pg, PgConfig};
use hexcab_proto::{
    FILE_DESCRIPTOR_SET,
    payment::v1::{
        books_service_server::BooksServiceServer,
        commission_service_server::CommissionServiceServer,
        compensation_service_server::CompensationServiceServer,
        credit_service_server::CreditServiceServer, debt_service_server::DebtServiceServer,
        invoice_service_server::InvoiceServiceServer,
        payment_method_service_server::PaymentMethodServiceServer,
        payment_service_server::PaymentServiceServer, receipt_service_server::ReceiptServiceServer,
        reconciliation_service_server::ReconciliationServiceServer,
    },
};
use tokio::sync::Notify;

use crate::{
    backups,
    books::grpc::Books,
    cards::{checkout::Checkout, grpc::RiderPayments},
    cities::{Cities, CityAdder, RulesReader},
    commissions::grpc::Commissions,
    config::Config,
    consumer::TripListener,
    database::Database,
    grpc::Payments,
    intents::{store::CONSUMER, worker::Worker},
    invoices::{InvoiceWorker, directory::Directory, grpc::Invoices},
    months::LedgerMonths,
    on_account::{
        grpc::Credit,
        plates::PlateReader,
        reservations,
        rider_names::{self, RiderNameReader},
    },
    payouts::grpc::compensations::Compensations,
    processor::{Processor, http::HttpProcessor},
    processor_balance::BalanceReader,
    receipts::{ReceiptIssuer, grpc::Receipts, rides::RideServices},
    reconciler::{Reconciler, grpc::Reconciliations},
    webhook::{WebhookInbox, WebhookServer, WebhookWorker},
};

/// The migrations of the service's own tables.
pub static MIGRATOR: sqlx::migrate::Migrator = sqlx::migrate!("./migrations");

/// How many events are handled in one transaction at most. A third of them concerns payments, and
/// each of these needs up to four round trips to Postgres. Results of the processor are recorded
/// between these transactions.
const EVENTS_TOGETHER: usize = 64;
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
    sqlx::raw_sql(include_str!("rights.sql"))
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
    let tasks = Tasks::new();
    let cities = Cities::default();
    let rules_in_use = Readiness::new();
    let adder = CityAdder {
        cities: cities.clone(),
        reader: RulesReader::new(&config.kafka.prefix),
        tasks: tasks.clone(),
        rules_in_use: rules_in_use.clone(),
    };
    CityList::new(&config.cities, config.city_list.as_deref())
        .serve(adder, &tasks, &rules_in_use)
        .await?;
    let rides = RideServices::new(&config, clock.clone())?;
    let riders = rider_names::connect(&config)?;
    let directory = Directory::connect(&config, cities.clone())?;
    let reminders = config.invoices.reminder_steps()?;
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
        clock: clock.clone(),
    };
    // A month whose first entry is in the default partition cannot get its own.
    months.prepare().await;
    // The service's role cannot update or delete ledger entries.
    let pg = Pg::connect_as(&config.postgres, "payment", hexcab_ledger::ROLE)
        .await
        .context("cannot connect to Postgres as the service's role")?;
    let currency = cities.values().next().map(|city| city.get().currency);
    let client = Arc::new(HttpProcessor::new(&config.processor)?.with_setup_currency(currency));
    let processor: Arc<dyn Processor> = client.clone();
    let store = Database::new(pg.clone(), clock.clone(), config.rules());
    let books = Books::new(store.clone(), cities.clone(), clock.clone(), &config)?;
    let checkout = Checkout::new(store.clone(), client.clone());
    let rider_payments = RiderPayments::new(checkout.clone(), store.clone());
    let reconciler = Reconciler::new(
        pg.clone(),
        store.clone(),
        processor.clone(),
        &config.reconciler,
        clock,
    );
    let readiness = Readiness::new();
    let server = GrpcServer::new(
        "payment",
        &config.server,
        readiness.clone(),
        FILE_DESCRIPTOR_SET,
    )
    .add(PaymentServiceServer::new(Payments::new(
        store.clone(),
        debtor,
    )))
    .add(PaymentMethodServiceServer::new(rider_payments.clone()))
    .add(DebtServiceServer::new(rider_payments))
    .add(ReceiptServiceServer::new(Receipts::new(store.clone())))
    .add(InvoiceServiceServer::new(Invoices::new(
        store.clone(),
        directory.clone(),
        reminders.clone(),
        checkout.clone(),
    )))
    .add(CompensationServiceServer::new(Compensations::new(
        store.clone(),
        config.compensation_max_minor,
    )))
    .add(CreditServiceServer::new(Credit::new(store.clone())))
    .add(BooksServiceServer::new(books))
    .add(CommissionServiceServer::new(Commissions::new(
        store.clone(),
    )))
    .add(ReconciliationServiceServer::new(Reconciliations::new(
        reconciler.clone(),
        tasks.clone(),
    )))
    .extra_health(RULES_HEALTH, rules_in_use)
    .bind()
    .await?;
    let inbox = WebhookInbox::new(pg.clone());
    let webhook_stored = Arc::new(Notify::new());
    // Webhook signatures contain real time, so the city's clock, which may run faster, cannot be
    // used.
    let real = Clock::system();
    let webhook_server =
        WebhookServer::bind(&config.webhook, real, inbox.clone(), webhook_stored.clone()).await?;

    for (pg, component) in [(&owner, "postgres (owner)"), (&pg, "postgres")] {
        let watching = pg
            .clone()
            .watch(readiness.component(component), tasks.shutdown());
        tasks.spawn("postgres", watching);
    }
    tasks.spawn("backups", backups::report_age(pg.clone(), tasks.shutdown()));
    tasks.spawn("months", months.run(tasks.shutdown()));
    let cleaning = reservations::clean_up(owner.clone(), tasks.shutdown());
    tasks.spawn("credit reservations", cleaning);
    if config.processor.balance_interval_s > 0 {
        let reader = BalanceReader {
            store: store.clone(),
            processor: client,
            interval: Duration::from_secs(config.processor.balance_interval_s.into()),
        };
        tasks.spawn("processor's balance", reader.run(tasks.shutdown()));
    }
    let wake = Arc::new(Notify::new());
    let listener = TripListener::new(store.clone(), wake.clone()).with_cities(cities.clone());
    let listener = Arc::new(listener);
    let component = readiness.component("kafka");
    let consumer = Consumer::new(
        &config.kafka,
        CONSUMER,
        &[topic::TRIP, topic::IDENTITY],
        listener,
        component,
    )
    .max_together(EVENTS_TOGETHER);
    tasks.spawn("consumer", consumer.run(tasks.shutdown()));
    tasks.spawn(
        "relay",
        Relay::new(owner, &config.kafka).run(tasks.shutdown()),
    );
    match rides {
        Some(rides) => {
            let rides = Arc::new(rides);
            let plates = PlateReader {
                store: store.clone(),
                rides: rides.clone(),
            };
            tasks.spawn("plates", plates.run(tasks.shutdown()));
            let issuer = ReceiptIssuer::new(store.clone(), rides, cities);
            tasks.spawn("receipts", issuer.run(tasks.shutdown()));
        }
        None => tracing::warn!("no receipts are issued, because peers.trip is not set"),
    }
    if let Some(riders) = riders {
        let store = store.clone();
        tasks.spawn(
            "rider names",
            RiderNameReader { store, riders }.run(tasks.shutdown()),
        );
    }
    let invoices = InvoiceWorker::new(store.clone(), directory, reminders);
    tasks.spawn("invoices", invoices.run(tasks.shutdown()));
    let worker = Worker::new(store.clone(), processor.clone(), wake.clone());
    let poll = Duration::from_millis(config.poll_ms);
    tasks.spawn("worker", worker.run(config.workers, poll, tasks.shutdown()));
    let webhook_worker = WebhookWorker::new(
        inbox,
        store,
        processor,
        reconciler.clone(),
        checkout.clone(),
        webhook_stored,
        wake,
    );
    tasks.spawn(
        "hints",
        webhook_worker.run(config.webhook.followers, tasks.shutdown()),
    );
    if let Some(webhook_server) = webhook_server {
        tasks.spawn("webhooks", webhook_server.run(tasks.shutdown()));
    }
    let refunds = checkout.clone().refund_debt_payments(tasks.shutdown());
    tasks.spawn("debt refunds", refunds);
    let invoice_pages = checkout.clone().follow_invoice_pages(tasks.shutdown());
    tasks.spawn("invoice pages", invoice_pages);
    tasks.spawn("cards", checkout.detach_removed(tasks.shutdown()));
    tasks.spawn("reconciler", reconciler.job(tasks.shutdown()));
    Ok(App::new(server, tasks))
}
