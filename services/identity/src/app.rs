//! Starts the identity service and connects its parts: keys, sender, store and gRPC server.

use std::sync::Arc;

use anyhow::Context as _;
use futures::future::BoxFuture;
use hexcab_bus::Relay;
use hexcab_chassis::{App, Clock, GrpcServer, Readiness, Service, Tasks};
use hexcab_proto::{
    FILE_DESCRIPTOR_SET,
    identity::v1::{
        api_key_service_server::ApiKeyServiceServer, audit_service_server::AuditServiceServer,
        contact_service_server::ContactServiceServer,
        customer_service_server::CustomerServiceServer,
        directory_service_server::DirectoryServiceServer,
        driver_count_service_server::DriverCountServiceServer,
        driver_service_server::DriverServiceServer, fleet_service_server::FleetServiceServer,
        identity_service_server::IdentityServiceServer,
        operator_service_server::OperatorServiceServer,
        orderer_service_server::OrdererServiceServer, passkey_service_server::PasskeyServiceServer,
        photo_service_server::PhotoServiceServer,
        position_key_service_server::PositionKeyServiceServer,
        privacy_service_server::PrivacyServiceServer,
        recovery_code_service_server::RecoveryCodeServiceServer,
        rider_service_server::RiderServiceServer, session_service_server::SessionServiceServer,
        shift_service_server::ShiftServiceServer,
        signing_key_service_server::SigningKeyServiceServer,
        single_sign_on_service_server::SingleSignOnServiceServer,
    },
};
use hexcab_sender::mail::Mailer;

use crate::{
    cleanup,
    config::Config,
    customers::grpc::{customers::CustomerApi, orderers::OrdererApi},
    database::{DATABASE, Database},
    directory::grpc::{directory::DirectoryApi, riders::RiderApi},
    domain::hash_key::HashKey,
    drivers::{
        Drivers,
        grpc::{
            driver_counts::DriverCountApi, drivers::DriverApi, fleets::FleetApi, photos::PhotoApi,
            position_keys::PositionKeyApi, shifts::ShiftApi,
        },
    },
    operators::{
        Operators,
        grpc::{
            api_keys::ApiKeyApi, audit::AuditApi, operators::OperatorApi, passkeys::PasskeyApi,
            recovery_codes::RecoveryCodeApi, single_sign_on::SingleSignOnApi,
        },
        invitation_mail::InvitationMail,
        openid::Provider,
        passkeys::Passkeys,
        passwords::Passwords,
        recovery_codes::RecoveryCodes,
        single_sign_on::SingleSignOns,
        webauthn::RelyingParty,
    },
    privacy::{Privacy, grpc::PrivacyApi},
    sign_in::{
        SignIn,
        domain::session::session_max,
        grpc::{
            IdentityApi, contacts::ContactApi, sessions::SessionApi, signing_keys::SigningKeyApi,
        },
        phone_notice::PhoneNotice,
        phones::Phones,
        sender::CodeSender,
        sessions::Sessions,
        signing_keys::SigningKeys,
    },
};

/// The process of this service: `hexcab service identity` or `hexcab-identity`.
pub const SERVICE: Service<Config> = Service {
    name: "identity",
    about: "accounts of riders and drivers, sign-in by phone, sessions",
    common: |config| (config.telemetry.clone(), Clock::system()),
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
    let sender = Arc::new(CodeSender::new(&config.sender, &clock, mailer.clone())?);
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
        _ => Some(Provider::new(config.single_sign_on, clock.clone()).context("single_sign_on")?),
    };
    let pg = DATABASE
        .connect(&config.postgres)
        .await
        .context("cannot use the database in postgres.url")?;
    let store = Database::new(pg.clone()).with_unused_number_days(config.riders.unused_number_days);

    let readiness = Readiness::new();
    let signing_keys = SigningKeys::new(
        store.clone(),
        clock.clone(),
        hash_key.clone(),
        &config.user_private_key,
    )?;
    let sessions = Sessions {
        store: store.clone(),
        clock: clock.clone(),
        hash_key: hash_key.clone(),
        signing_keys: signing_keys.clone(),
    };
    let operator_session_max = session_max(config.operators.session_hours);
    let operators = Operators {
        store: store.clone(),
        clock: clock.clone(),
        hash_key: hash_key.clone(),
        passwords: Passwords::default(),
        session_max: operator_session_max,
    };
    let passkeys = Passkeys {
        store: store.clone(),
        clock: clock.clone(),
        hash_key: hash_key.clone(),
        relying_party: Arc::new(relying_party),
        session_max: operator_session_max,
    };
    let single_sign_ons = SingleSignOns {
        store: store.clone(),
        clock: clock.clone(),
        hash_key: hash_key.clone(),
        provider: provider.map(Arc::new),
    };
    let recovery_codes = RecoveryCodes {
        store: store.clone(),
        clock: clock.clone(),
        hash_key: hash_key.clone(),
    };
    let sign_in = SignIn {
        store: store.clone(),
        clock: clock.clone(),
        hash_key: hash_key.clone(),
        limits: config.codes,
        sender,
    };
    let drivers = DriverApi(Drivers {
        store: store.clone(),
        clock: clock.clone(),
        config: config.drivers,
    });
    let phones = Phones {
        store: store.clone(),
        clock: clock.clone(),
        hash_key: hash_key.clone(),
        notice: phone_notice,
    };
    let orderers = OrdererApi {
        store: store.clone(),
        clock: clock.clone(),
        hash_key: hash_key.clone(),
    };
    let privacy = Privacy {
        store: store.clone(),
        clock: clock.clone(),
        hash_key: hash_key.clone(),
    };
    let server = GrpcServer::new(
        "identity",
        &config.server,
        readiness.clone(),
        FILE_DESCRIPTOR_SET,
    )
    .add(OperatorServiceServer::new(OperatorApi {
        operators,
        sessions: sessions.clone(),
        mail: invitation_mail,
    }))
    .add(PasskeyServiceServer::new(PasskeyApi {
        passkeys,
        sessions: sessions.clone(),
    }))
    .add(SingleSignOnServiceServer::new(SingleSignOnApi {
        single_sign_ons,
        sessions: sessions.clone(),
    }))
    .add(RecoveryCodeServiceServer::new(RecoveryCodeApi(
        recovery_codes,
    )))
    .add(ApiKeyServiceServer::new(ApiKeyApi {
        store: store.clone(),
        clock: clock.clone(),
    }))
    .add(FleetServiceServer::new(FleetApi {
        store: store.clone(),
        clock: clock.clone(),
    }))
    .add(PositionKeyServiceServer::new(PositionKeyApi {
        store: store.clone(),
        clock: clock.clone(),
    }))
    .add(CustomerServiceServer::new(CustomerApi {
        store: store.clone(),
        clock: clock.clone(),
    }))
    .add(OrdererServiceServer::new(orderers))
    .add(DirectoryServiceServer::new(DirectoryApi(store.clone())))
    .add(DriverCountServiceServer::new(DriverCountApi {
        store: store.clone(),
    }))
    .add(ContactServiceServer::new(ContactApi(phones)))
    .add(RiderServiceServer::new(RiderApi {
        store: store.clone(),
        clock: clock.clone(),
        hash_key,
    }))
    .add(ShiftServiceServer::new(ShiftApi {
        store: store.clone(),
        clock: clock.clone(),
    }))
    .add(AuditServiceServer::new(AuditApi {
        store: store.clone(),
        clock: clock.clone(),
    }))
    .add(SessionServiceServer::new(SessionApi(sessions.clone())))
    .add(SigningKeyServiceServer::new(SigningKeyApi(
        signing_keys.clone(),
    )))
    .add(IdentityServiceServer::new(IdentityApi::new(
        sign_in, sessions,
    )))
    .add(PrivacyServiceServer::new(PrivacyApi {
        privacy,
        drivers: drivers.clone(),
    }))
    .add(PhotoServiceServer::new(PhotoApi(drivers.clone())))
    .add(DriverServiceServer::new(drivers))
    .bind()
    .await?;

    let tasks = Tasks::new();
    let shutdown = tasks.shutdown();
    tasks.spawn(
        "relay",
        Relay::new(pg.clone(), &config.kafka).run(shutdown.clone()),
    );
    tasks.spawn(
        "postgres",
        pg.watch(readiness.component("postgres"), shutdown.clone()),
    );
    let rotation = cleanup::Rotation {
        keys: signing_keys,
        days: config.signing_key_days,
    };
    tasks.spawn("cleanup", cleanup::run(store, clock, rotation, shutdown));
    Ok(App::new(server, tasks))
}
