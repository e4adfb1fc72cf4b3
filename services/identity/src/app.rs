//! Starts the identity service and connects its parts: keys, sender, store and gRPC server.

use std::sync::Arc;

use anyhow::Context as _;
use futures::future::BoxFuture;
use hexcab_bus::Relay;
use hexcab_chassis::{App, Clock, GrpcServer, Readiness, Service, Tasks};
use hexcab_proto::FILE_DESCRIPTOR_SET;
use hexcab_sender::mail::Mailer;

use crate::{
    access, cleanup,
    config::Config,
    context::Context,
    customers,
    database::{DATABASE, Database},
    directory,
    domain::hash_key::HashKey,
    drivers::{self, Drivers, grpc::drivers::DriverApi},
    operators::{self, invitation_mail::InvitationMail, openid::Provider, webauthn::RelyingParty},
    privacy, restores,
    sign_in::{
        self, phone_notice::PhoneNotice, sender::CodeSender, sessions::Sessions,
        signing_keys::SigningKeys,
    },
};

/// The process of this service: `hexcab service identity`.
pub const SERVICE: Service<Config> = Service {
    name: "identity",
    about: "accounts of riders and drivers, sign-in by phone, sessions",
    common: |config| (config.telemetry.clone(), Clock::system()),
    check_credentials: |config| config.server.require_callers(),
    build,
    migrate: Some(|config| {
        Box::pin(async move {
            let migrated = DATABASE.connect_and_migrate(&config.postgres).await;
            migrated.context("cannot migrate the database")
        })
    }),
};

/// Reads the keys, connects to Postgres, updates its tables or waits for another process to do so,
/// and binds the port. Requests are served only after [`App::run`] is called. `clock` must show the
/// machine's time.
///
/// # Errors
/// Returns an error when a key or the sender's configuration is invalid, or when the database or
/// the port is not available.
pub fn build(config: Config, clock: Clock) -> BoxFuture<'static, anyhow::Result<App>> {
    Box::pin(assemble(config, clock))
}

async fn assemble(config: Config, clock: Clock) -> anyhow::Result<App> {
    let hash_key = HashKey::new(config.secret.expose())
        .context("secret_file must name a file with the service's secret")?;
    let mailer = Mailer::new(&config.mail)?.map(Arc::new);
    let sender = CodeSender::new(&config.sender, &clock, mailer.clone())?;
    let phone_notice = PhoneNotice::new(
        &config.sender,
        &config.phone_changed_text,
        &clock,
        mailer.clone(),
    )?;
    let invitation_mail = InvitationMail::new(mailer, &config.mail)?;
    let relying_party = RelyingParty::new(&config.passkeys).context("passkeys")?;
    let provider = match config.single_sign_on.issuer.as_str() {
        "" => None,
        _ => Some(
            Provider::new(config.single_sign_on.clone(), clock.clone())
                .context("single_sign_on")?,
        ),
    };
    let pg = DATABASE
        .connect(&config.postgres)
        .await
        .context("cannot use the database in postgres.url")?;
    let store = Database::new(pg.clone()).with_unused_number_days(config.riders.unused_number_days);
    operators::replace_assumed_roles(&store, &config.single_sign_on, clock.now())
        .await
        .context("cannot apply single_sign_on.domain_role")?;

    let keys = SigningKeys::new(
        store.clone(),
        clock.clone(),
        hash_key.clone(),
        &config.user_private_key,
    )?;
    let sessions = Sessions {
        store: store.clone(),
        clock: clock.clone(),
        hash_key: hash_key.clone(),
        signing_keys: keys.clone(),
        drivers: config.drivers.clone(),
    };
    let drivers = DriverApi(Drivers {
        store: store.clone(),
        clock: clock.clone(),
        config: config.drivers.clone(),
    });
    restores::repeat_withdrawals(&drivers.0)
        .await
        .context("cannot repeat what was withdrawn after the restored backup")?;
    let context = &Context {
        config,
        db: store.clone(),
        clock: clock.clone(),
        hash_key,
    };
    let config = &context.config;

    let readiness = Readiness::new();
    let server = GrpcServer::new(
        "identity",
        &config.server,
        readiness.clone(),
        FILE_DESCRIPTOR_SET,
    )
    .quiet("RefreshOnlineDrivers")
    .quiet("RecordWork")
    .quiet("ReportVehicleUse");
    let server = sign_in::start(context, server, sessions.clone(), sender, phone_notice);
    let server = operators::start(
        context,
        server,
        sessions,
        invitation_mail,
        relying_party,
        provider,
    );
    let server = drivers::start(context, server, drivers.clone());
    let server = customers::start(context, server);
    let server = directory::start(context, server);
    let tasks = Tasks::new();
    let server = access::start(context, server, drivers.clone(), &tasks);
    let server = privacy::start(context, server, drivers).bind().await?;

    let shutdown = tasks.shutdown();
    Relay::new(pg.clone(), &config.kafka).start(&tasks);
    tasks.spawn(
        "postgres",
        pg.watch(readiness.component("postgres"), shutdown.clone()),
    );
    let rotation = cleanup::Rotation {
        keys,
        days: config.signing_key_days,
    };
    cleanup::start(store, clock, rotation, &tasks);
    Ok(App::new(server, tasks))
}
