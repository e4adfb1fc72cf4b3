//! Creates and connects the sandbox's components: the database, the HTTP server and the webhook
//! senders.

use std::sync::Arc;

use anyhow::Context as _;
use futures::future::BoxFuture;
use hexcab_chassis::{App, Clock, Readiness, Service, Tasks};
use hexcab_pg::Pg;
use tokio::{net::TcpListener, sync::Notify};

use super::{
    Config,
    api::{Sandbox, router},
    faults::Faults,
    store::Store,
    webhooks::Sender,
};

/// The name of the service, also in Postgres.
const NAME: &str = "payment-sandbox";
static MIGRATOR: sqlx::migrate::Migrator = sqlx::migrate!("./migrations");

/// The process of this service: `hexcab service payment-sandbox` or `hexcab-payment-sandbox`.
pub const SERVICE: Service<Config> = Service {
    name: NAME,
    about: "simulates a payment processor for cities without real money",
    common: |config| (config.telemetry.clone(), Clock::system()),
    // It holds no money, and is not part of a real installation.
    check_credentials: |_| Ok(()),
    build,
    migrate: Some(|config| Box::pin(migrate_database(config))),
};

/// Connects to the database, makes sure that it is migrated, binds the port and starts the tasks.
/// `clock` returns real time, or a test's time.
///
/// # Errors
/// Fails if the database is not available or the address is in use.
pub fn build(config: Config, clock: Clock) -> BoxFuture<'static, anyhow::Result<App>> {
    Box::pin(assemble(config, clock))
}

async fn assemble(config: Config, clock: Clock) -> anyhow::Result<App> {
    let pg = Pg::connect_service(&config.postgres, NAME, &[&MIGRATOR])
        .await
        .context("cannot connect to Postgres")?;
    if config.postgres.migrate_at_start {
        migrate(&pg).await?;
    }
    let listener = TcpListener::bind(config.listen)
        .await
        .with_context(|| format!("listen {}", config.listen))?;
    let addr = listener.local_addr()?;
    let pages_url = config.pages_url.unwrap_or_else(|| format!("http://{addr}"));
    let store = Store::new(pg.clone(), config.webhooks.url.is_some(), &pages_url);
    let faults = Arc::new(Faults::new(config.seed));
    let wake = Arc::new(Notify::new());
    let sender = Sender::new(
        &config.webhooks,
        store.clone(),
        faults.clone(),
        clock.clone(),
        wake.clone(),
    )?;

    let tasks = Tasks::new();
    let postgres = Readiness::new().component("postgres");
    tasks.spawn("postgres", pg.watch(postgres, tasks.shutdown()));
    if let Some(sender) = sender {
        tasks.spawn("webhooks", sender.run(tasks.shutdown()));
    }
    let sandbox = Sandbox {
        store,
        faults,
        clock,
        api_key: config.api_key,
        latency_ms: config.latency_ms,
        in_flight: parking_lot::Mutex::default(),
        tasks: tasks.clone(),
        changed: wake,
    };
    let routes = router(Arc::new(sandbox)).layer(axum::Extension(config.account));
    Ok(App::with_server(NAME, addr, tasks, |stop| async move {
        axum::serve(hexcab_chassis::http_listener!(listener), routes)
            .with_graceful_shutdown(stop.cancelled_owned())
            .await
            .context("cannot serve HTTP")
    }))
}

/// Runs `hexcab-payment-sandbox migrate`.
///
/// # Errors
/// Fails if the database does not accept connections in time, or if a migration fails.
pub async fn migrate_database(config: &Config) -> anyhow::Result<()> {
    let pg = Pg::connect_to_migrate(&config.postgres, NAME).await;
    migrate(&pg.context("cannot connect to Postgres")?).await
}

/// Creates or updates the tables.
///
/// # Errors
/// Fails if a migration fails.
pub async fn migrate(pg: &Pg) -> anyhow::Result<()> {
    let migrated = pg.migrate(&MIGRATOR).await;
    migrated.context("cannot migrate the sandbox's database")
}
