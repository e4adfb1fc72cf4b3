//! Connects the parts of the gateway, and starts and stops them.
//!
//! The shutdown order is: readiness turns off, sessions close (WebSocket code 1001, gRPC
//! UNAVAILABLE), both servers finish their open requests ([`server::graceful_shutdown`]),
//! background tasks stop.

mod city_adder;
pub mod monitoring;

use std::{ffi::OsString, net::SocketAddr, sync::Arc, time::Duration};

use anyhow::Context as _;
use hexcab_bus::{Consumer, topic};
use hexcab_chassis::{
    App, Clock, GrpcServer, Readiness, Schedule, Service, Tasks, Tls, load::LoadLimit,
    token::keys::PublicKey,
};
use hexcab_cities::RULES_HEALTH;
use hexcab_telemetry::metrics::{Gauge, KeyValue};
use tokio::{net::TcpListener, sync::Notify};
use tokio_util::sync::CancellationToken;

use crate::{
    Config,
    app::{
        city_adder::serve_cities,
        monitoring::{certificates, disk},
    },
    callers::{
        api_keys::ApiKeys,
        audit::AuditLog,
        browser::BrowserSessions,
        limits::{self, RateLimits},
        position_keys::PositionKeys,
        quote_token::QuoteVerifier,
        user_keys::UserKeys,
        withdrawals::Withdrawals,
    },
    cells::Cells,
    cities::ShownCities,
    console::{
        dry_run::DryRuns,
        learning::{Learning, worker},
        live::{Follower, LiveMaps},
        recording::Recorder,
        traces::Traces,
    },
    events::{self, TripEvents},
    gateway::Gateway,
    grpc,
    pages::{street_map::StreetMap, web::WebApps},
    peers::Peers,
    server,
    sessions::tracks::faked::FakedPositions,
    sessions::{
        driver::DriverContext,
        driver_trips::DriverTrips,
        message_feed::MessageFeed,
        positions::{PositionFeed, Positions},
        profiles::{Profiles, REFRESH_INTERVAL},
        push::Push,
        registry::Sessions,
        rider::RiderContext,
        rider_names::RiderNames,
        shifts::Shifts,
        snapshot::Snapshots,
        trip_cache::TripCache,
        watches::TripWatches,
    },
    workflows::unfinished::{self, UnfinishedWorkflows},
};

static SESSIONS: Gauge = Gauge::new(
    "hexcab.gateway.sessions",
    "{session}",
    "open sessions of apps (WebSocket or gRPC), by role",
);

/// Interval of the session metric.
const COUNT_EVERY: Duration = Duration::from_secs(2);

/// The process of this service: `hexcab service gateway` or `hexcab-gateway`.
const SERVICE: Service<Config> = Service {
    name: "gateway",
    about: "the public API for apps: REST, WebSocket and gRPC",
    common: |config| (config.telemetry.clone(), config.clock.clock()),
    // Its own callers are users, whose tokens it verifies.
    check_credentials: |config| {
        hexcab_chassis::credentials::require_own("gateway", config.peers_token.as_ref())
    },
    build: |config, clock| Box::pin(async move { Ok(build(config, clock).await?.0) }),
    migrate: None,
};

/// Runs [`SERVICE`], or with the argument `learn`, its nightly learning. `arguments` are the name of
/// the program and the end of this process's command line.
///
/// # Errors
/// If the configuration is invalid, or if the service cannot start or fails.
pub async fn main(arguments: Vec<OsString>) -> anyhow::Result<()> {
    worker::remember_command(arguments.len().saturating_sub(1));
    match &arguments[..] {
        [_, role] if role == worker::ARGUMENT => worker::work(),
        [_, role, socket]
            if role == worker::ARGUMENT && !socket.as_encoded_bytes().starts_with(b"-") =>
        {
            tokio::select! {
                failed = worker::listen(socket.as_ref()) => failed,
                () = hexcab_chassis::shutdown_signal() => Ok(()),
            }
        }
        [_, role, socket, flag] if role == worker::ARGUMENT && flag == "--healthcheck" => {
            worker::check_listener(socket.as_ref())
        }
        _ => SERVICE.main(arguments).await,
    }
}

/// Binds both ports, creates the clients for the other services and starts the tasks. Also returns
/// the address of the server for REST and WebSockets.
///
/// # Errors
/// Fails when the public key or an endpoint is invalid, or when an address is in use.
pub async fn build(config: Config, clock: Clock) -> anyhow::Result<(App, SocketAddr)> {
    let readiness = Readiness::new();
    let tasks = Tasks::new();
    let rules_in_use = Readiness::new();
    let kafka = readiness.component("kafka");
    let gateway = Arc::new(connect(config, clock, readiness.clone(), tasks.clone())?);
    serve_cities(&gateway, &rules_in_use).await?;
    let config = &gateway.config;
    let listener = hexcab_chassis::listen(config.http.listen, config.server.share_port)
        .with_context(|| format!("http.listen {}", config.http.listen))?;
    let http_addr = listener.local_addr()?;
    let server = GrpcServer::new(
        "gateway",
        &config.server,
        readiness,
        hexcab_proto::FILE_DESCRIPTOR_SET,
    )
    .extra_health(RULES_HEALTH, rules_in_use);
    let (router, admission) = server::router(gateway.clone());
    let server = grpc::add_services(server, admission)?.bind().await?;

    let shutdown = tasks.shutdown();
    tracing::info!(addr = %http_addr, "serving HTTP");
    tasks.spawn(
        "http",
        serve_http(listener, router, gateway.clone(), shutdown.clone()),
    );
    tasks.spawn(
        "sessions",
        close_sessions(gateway.clone(), shutdown.clone()),
    );
    let missed = Arc::new(Notify::new());
    let events = Arc::new(TripEvents::new(gateway.clone(), missed.clone()));
    let topics = [topic::TRIP, topic::DISPATCH];
    let consumer = Consumer::tail(&config.kafka, "gateway", &topics, events, kafka);
    tasks.spawn("trip-events", consumer.run(shutdown.clone()));
    tasks.spawn(
        "snapshots",
        gateway.snapshots.clone().resend(missed, shutdown.clone()),
    );
    tasks.spawn(
        "positions",
        gateway.position_feed.clone().run(shutdown.clone()),
    );
    tasks.spawn(
        "watches",
        gateway
            .watches
            .clone()
            .run(gateway.position_feed.clone(), shutdown.clone()),
    );
    let notification = gateway.peers.notification().ok();
    let stream = notification.map(|peers| peers.stream.clone());
    tasks.spawn(
        "messages",
        gateway.messages.clone().run(stream, shutdown.clone()),
    );
    let interval = Duration::from_millis(config.auth.keys_interval_ms);
    tasks.spawn(
        "user-keys",
        gateway
            .user_keys
            .clone()
            .follow(gateway.peers.clone(), interval, shutdown.clone()),
    );
    tasks.spawn(
        "access-changes",
        events::access::follow(gateway.clone(), shutdown.clone()),
    );
    let quote_verifier = gateway.quote_verifier.clone();
    tasks.spawn(
        "quote-key",
        quote_verifier.follow(interval, shutdown.clone()),
    );
    tasks.spawn(
        "alerts",
        gateway
            .alerts
            .clone()
            .follow(gateway.peers.clone(), shutdown.clone()),
    );
    tasks.spawn(
        "audit-log",
        gateway.audit.clone().record_waiting(shutdown.clone()),
    );
    start_upkeep(&gateway)?;
    Ok((App::new(server, tasks), http_addr))
}

/// Creates the parts, each after those that it needs.
fn connect(
    config: Config,
    clock: Clock,
    readiness: Readiness,
    tasks: Tasks,
) -> anyhow::Result<Gateway> {
    let public_key = PublicKey::from_pem(config.auth.public_key.expose()).context(
        "auth.public_key (or auth.public_key_file) must be an Ed25519 public key in PEM",
    )?;
    let cities = ShownCities::new(&config.cities);
    let peers = Arc::new(Peers::new(&config)?);
    let limits = Arc::new(RateLimits::new(&config.rate));
    let expected = Duration::from_millis(config.http.expected_ms);
    let load = LoadLimit::new("http", config.http.max_concurrent, expected);

    let user_keys = Arc::new(UserKeys::new(public_key));
    let withdrawals = Arc::new(Withdrawals::new(&config.auth));

    let riders = Arc::new(Sessions::new(&config.session));
    let drivers = Arc::new(Sessions::new(&config.session));
    let messages = Arc::new(MessageFeed::default());
    let trip_cache = Arc::new(TripCache::new(config.rides_remembered));
    let positions = Arc::new(Positions::default());
    let pings = peers.pings.clone();
    let shifts = Arc::new(Shifts::new(
        drivers.clone(),
        peers.clone(),
        cities.clone(),
        clock.clone(),
    ));
    let profiles = Arc::new(Profiles::new(peers.clone(), shifts.clone(), tasks.clone()));
    let push = Arc::new(Push {
        riders: riders.clone(),
        drivers: drivers.clone(),
        profiles: profiles.clone(),
        positions: positions.clone(),
        rider_names: RiderNames::new(peers.clone()),
    });
    let snapshots = Arc::new(Snapshots {
        push: push.clone(),
        peers: peers.clone(),
        trip_cache: trip_cache.clone(),
    });
    let position_feed = Arc::new(PositionFeed {
        positions: positions.clone(),
        riders: riders.clone(),
        peers: peers.clone(),
        cities: cities.clone(),
        clock: clock.clone(),
    });
    let rider_context = Arc::new(RiderContext {
        riders: riders.clone(),
        snapshots: snapshots.clone(),
        messages: messages.clone(),
        peers: peers.clone(),
        limits: limits.clone(),
    });
    let driver_context = Arc::new(DriverContext {
        user_keys: user_keys.clone(),
        withdrawals: withdrawals.clone(),
        stops: Default::default(),
        drivers: drivers.clone(),
        snapshots: snapshots.clone(),
        messages: messages.clone(),
        pings: pings.clone(),
        profiles: profiles.clone(),
        positions: positions.clone(),
        trip_cache: trip_cache.clone(),
        peers: peers.clone(),
        limits: limits.clone(),
        load: load.clone(),
        cities: cities.clone(),
        clock: clock.clone(),
        faked: FakedPositions::default(),
        swaps: Default::default(),
        commands_max: config.session.commands_max,
    });

    let follower = Follower {
        peers: peers.clone(),
        clock: clock.clone(),
    };
    let live = Arc::new(LiveMaps::new(
        cities.clone(),
        follower.clone(),
        tasks.clone(),
    ));
    let recorder = Arc::new(Recorder {
        config: config.recording.clone(),
        live: live.clone(),
        follower,
        clock: clock.clone(),
    });

    Ok(Gateway {
        user_keys,
        withdrawals,
        api_keys: ApiKeys::new(Duration::from_millis(config.auth.api_key_cache_ms)),
        browsers: BrowserSessions::new(Duration::from_millis(config.auth.session_cache_ms)),
        position_keys: PositionKeys::default(),
        quote_verifier: Arc::new(QuoteVerifier::new(peers.clone())),
        limits,
        audit: Arc::new(AuditLog::new(peers.clone())),
        riders,
        drivers,
        rider_context,
        driver_context,
        push,
        snapshots,
        messages,
        trip_cache,
        positions,
        position_feed,
        driver_trips: DriverTrips::default(),
        profiles,
        shifts,
        pings,
        watches: Arc::new(TripWatches::new(&config.session, peers.clone())),
        operators: Arc::new(Sessions::new(&config.session)),
        live,
        recorder,
        dry_runs: DryRuns::new(&config.dry_run, &config.session),
        learning: Arc::new(Learning::new(
            peers.clone(),
            clock.clone(),
            tasks.clone(),
            config.learning_socket.clone(),
        )),
        traces: Traces::new(&config.traces)?,
        alerts: Arc::default(),
        web: WebApps::load(config.web.dir.as_deref())?,
        street_map: Arc::new(StreetMap::new(config.web.map.as_deref())),
        cells: Cells::load(&config)?,
        config,
        clock,
        peers,
        shown_cities: cities,
        load,
        readiness,
        tasks,
    })
}

async fn serve_http(
    listener: TcpListener,
    router: axum::Router,
    gateway: Arc<Gateway>,
    shutdown: CancellationToken,
) -> anyhow::Result<()> {
    let config = &gateway.config.http;
    let open = gateway.readiness.component("http");
    let drain = async { tokio::time::sleep(Duration::from_millis(config.leave_ms)).await };
    let tls = Tls::open(&gateway.config.server).await?;
    server::graceful_shutdown::serve(listener, tls, router, config, open, drain, shutdown).await
}

fn count_sessions(gateway: &Gateway) {
    for (role, many) in [
        ("rider", gateway.riders.count()),
        ("driver", gateway.drivers.count()),
        ("operator", gateway.operators.count()),
        ("watch", gateway.watches.sessions.count()),
    ] {
        SESSIONS.set(many as f64, &[KeyValue::new("hexcab.role", role)]);
    }
}

/// Closes all sessions at shutdown.
async fn close_sessions(gateway: Arc<Gateway>, shutdown: CancellationToken) -> anyhow::Result<()> {
    shutdown.cancelled().await;
    tokio::join!(
        gateway.riders.close(),
        gateway.drivers.close(),
        gateway.operators.close(),
        gateway.dry_runs.sessions.close()
    );
    Ok(())
}

/// Starts the periodic work.
fn start_upkeep(gateway: &Arc<Gateway>) -> anyhow::Result<()> {
    let Gateway { config, tasks, .. } = &**gateway;
    let profiles = gateway.profiles.clone();
    tasks.every(
        "online-drivers",
        Schedule::every(REFRESH_INTERVAL),
        move || profiles.clone().refresh(),
    );
    let counted = gateway.clone();
    tasks.every(
        "session-count",
        Schedule::every(COUNT_EVERY).delayed(),
        move || {
            count_sessions(&counted);
            async {}
        },
    );
    let limited = gateway.clone();
    tasks.every("rate-limits", limits::CLEANUP, move || {
        limited.limits.remove_idle()
    });
    if let Some(schedule) = Cells::schedule(config) {
        let gateway = gateway.clone();
        tasks.every("cells", schedule, move || refresh_cells(gateway.clone()));
    }
    tasks.every(
        "unfinished-workflows",
        unfinished::SCHEDULE,
        UnfinishedWorkflows::new(gateway.clone()),
    );
    disk::start(config.recording.dir.clone(), tasks);
    certificates::start(config.certificates.clone(), tasks)
}

async fn refresh_cells(gateway: Arc<Gateway>) {
    gateway.cells.refresh(&gateway.config).await;
}
