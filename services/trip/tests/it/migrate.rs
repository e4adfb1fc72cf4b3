//! The command `hexcab-trip migrate`, and a service that waits for its tables.

use std::{
    path::Path,
    process::{Child, Command, ExitStatus, Stdio},
    time::Duration,
};

use hexcab_chassis::{Clock, token::generate_keys};
use hexcab_pg::Pg;
use hexcab_testkit::{Broker, ReservedPort, TestDb, eventually};
use hexcab_trip::app;
use hexcab_types::TripId;
use sqlx::migrate::Migrator;
use uuid::Uuid;

use crate::fixture::{Store, complete_ride, config_with_long_timeouts, driver, key, start, usd};

/// Settings for a service that does not migrate its database.
struct ServiceSettings {
    db: TestDb,
    _broker: Broker,
    _port: ReservedPort,
    dir: tempfile::TempDir,
    settings: Vec<(&'static str, String)>,
}

impl ServiceSettings {
    async fn new() -> Self {
        let db = TestDb::create("trip_migrate").await;
        let broker = Broker::start();
        for topic in hexcab_bus::topic::ALL {
            broker.create_topic(topic, 1);
        }
        let (_, public) = generate_keys().unwrap();
        let port = ReservedPort::reserve();
        let postgres = config_with_long_timeouts(&db);
        let settings = vec![
            ("HEXCAB_POSTGRES__URL", db.url()),
            ("HEXCAB_POSTGRES__MIGRATE_AT_START", "false".to_owned()),
            ("HEXCAB_KAFKA__BROKERS", broker.brokers()),
            ("HEXCAB_QUOTE_PUBLIC_KEY", public),
            ("HEXCAB_SERVER__SERVICE_TOKEN", "of the operator".to_owned()),
            ("HEXCAB_SERVER__LISTEN", port.addr().to_string()),
            (
                "HEXCAB_POSTGRES__ACQUIRE_TIMEOUT_MS",
                postgres.acquire_timeout_ms.to_string(),
            ),
            (
                "HEXCAB_POSTGRES__STATEMENT_TIMEOUT_MS",
                postgres.statement_timeout_ms.to_string(),
            ),
        ];
        Self {
            db,
            _broker: broker,
            _port: port,
            dir: tempfile::tempdir().unwrap(),
            settings,
        }
    }

    fn command(&self, arguments: &[&str]) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_hexcab-trip"));
        command
            .args(arguments)
            .env_clear()
            .env("HEXCAB_EXIT_WITH_PARENT", std::process::id().to_string())
            .envs(self.settings.iter().map(|(name, value)| (*name, value)))
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(Stdio::null());
        command
    }

    fn run(&self, arguments: &[&str]) -> ExitStatus {
        self.command(arguments).status().unwrap()
    }

    fn serve(&self) -> RunningService {
        let log = std::fs::File::create(self.log()).unwrap();
        RunningService(self.command(&[]).stderr(log).spawn().unwrap())
    }

    fn log(&self) -> std::path::PathBuf {
        self.dir.path().join("log")
    }

    fn is_healthy(&self) -> bool {
        self.run(&["--healthcheck"]).success()
    }
}

/// A running service. It is killed when this value is dropped.
struct RunningService(Child);

impl RunningService {
    async fn stop(mut self) -> ExitStatus {
        let result = Command::new("kill").arg(self.0.id().to_string()).status();
        assert!(result.unwrap().success());
        eventually(|| {
            let ended = self.0.try_wait().unwrap();
            async move { ended }
        })
        .await
    }
}

impl Drop for RunningService {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

async fn wait_for_log(log: &Path, text: &str) {
    eventually(|| async {
        let logged = std::fs::read_to_string(log).unwrap_or_default();
        logged.contains(text).then_some(())
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_service_that_does_not_migrate_waits_for_its_tables() {
    let service = ServiceSettings::new().await;
    let mut running = service.serve();
    wait_for_log(&service.log(), "lacks migration 1").await;
    assert!(!service.is_healthy(), "it has no tables");
    assert_eq!(running.0.try_wait().unwrap(), None, "it waits");
    let tables = async || -> i64 {
        let count = "SELECT count(*) FROM pg_tables WHERE schemaname = 'public'";
        let pg = service.db.connect().await;
        sqlx::query_scalar(count)
            .fetch_one(pg.pool())
            .await
            .unwrap()
    };
    assert_eq!(tables().await, 0, "it made some by itself");

    assert!(service.run(&["migrate"]).success());
    let made = tables().await;
    eventually(|| async { service.is_healthy().then_some(()) }).await;
    assert!(
        service.run(&["migrate"]).success(),
        "once more does no harm"
    );
    assert_eq!(tables().await, made);
    assert!(running.stop().await.success());
}

#[test]
fn a_service_that_cannot_check_its_callers_does_not_start() {
    let output = Command::new(env!("CARGO_BIN_EXE_hexcab-trip"))
        .env_clear()
        .output()
        .unwrap();
    let error = String::from_utf8_lossy(&output.stderr);
    assert!(!output.status.success());
    assert!(error.contains("server.caller_hashes_file"), "{error}");
}

/// An earlier release had no deadline for these states. The migration adds one to existing trips.
#[tokio::test]
async fn an_upgrade_adds_deadlines_to_active_trips() {
    let db = TestDb::create("upgrade").await;
    let pg = Pg::connect(&config_with_long_timeouts(&db), "test")
        .await
        .unwrap();
    hexcab_bus::migrate(&pg).await.unwrap();
    let before = Migrator {
        migrations: app::DATABASE.migrations.migrations[..2].to_vec().into(),
        ..Migrator::DEFAULT
    };
    pg.migrate(&before).await.unwrap();
    sqlx::raw_sql(UNDER_WAY).execute(pg.pool()).await.unwrap();
    app::DATABASE.migrate(&pg).await.unwrap();

    let (clock, manual_clock) = Clock::manual(start());
    let trips = Store::client(&pg, clock);
    let due = async || {
        let due = trips.due(9, &[]).await.unwrap();
        due.into_iter().map(|it| it.trip).collect::<Vec<_>>()
    };
    let [there, riding] = [1, 2].map(|n| TripId::from(Uuid::from_u128(n)));
    manual_clock.advance(Duration::from_secs(300 + 900));
    assert_eq!(due().await, []);
    manual_clock.advance(Duration::from_secs(1));
    assert_eq!(due().await, [there]);
    let waits = trips.execute_due_deadline(there).await.unwrap().unwrap();
    assert_eq!(waits.state.name(), "REQUESTED");
    let complete = complete_ride(driver(2));
    let done = trips.execute(key(), riding, complete).await.unwrap();
    assert_eq!(done.charge(), Some(usd(1840)));
}

/// Driver 1 arrived at the pickup at [`start`], and driver 2 started a ride at the same time.
const UNDER_WAY: &str = "SET session_replication_role = replica;
    INSERT INTO trips (id, version, epoch, state, last_event, rider, city, product, pickup_lat_e7, pickup_lon_e7,
        dropoff_lat_e7, dropoff_lon_e7, quote, currency, fare_minor, driver_pay_minor, tax_minor, cancellation_minor,
        duration_s, distance_m, start_code, payment_method, created_at, request_expires_at, excluded_drivers,
        excluded_epochs, excluded_reasons, driver, accepted_epoch, accepted_at, stalls_at, exchange_until, arrived_at,
        no_show_from, started_at, waiting_fee_minor, updated_at)
    SELECT ('00000000-0000-0000-0000-00000000000' || n)::uuid, 4 + n, 1, state, event, gen_random_uuid(), 'sf', 'standard',
        377749000, -1224194000, 377955000, -1223937000, gen_random_uuid(), 'USD', 1840, 1120, 58, 500, 720, 4100, '4711',
        'CARD', at, at, '{}', '{}', '{}', ('00000000-0000-0000-0000-00000000d00' || n)::uuid, 1, at, at + interval '15 min', at,
        at, at + interval '5 min', CASE n WHEN 2 THEN at END, CASE n WHEN 2 THEN 0 END, at
    FROM (VALUES (1, 'ARRIVED', 'DriverArrived'), (2, 'IN_PROGRESS', 'TripStarted')) AS trip (n, state, event),
        (VALUES ('2026-06-05T18:00:00Z'::timestamptz)) AS start (at);
    RESET session_replication_role";

#[tokio::test(flavor = "multi_thread")]
async fn a_service_that_waits_for_its_tables_stops_on_sigterm() {
    let service = ServiceSettings::new().await;
    let running = service.serve();
    wait_for_log(&service.log(), "lacks migration").await;
    assert!(running.stop().await.success());
}

#[tokio::test(flavor = "multi_thread")]
async fn migrate_accepts_the_settings_of_the_service() {
    let service = ServiceSettings::new().await;
    assert!(service.run(&["migrate", "--help"]).success());
    assert!(
        !service
            .run(&["migrate", "--set", "postgres.ulr=x"])
            .success()
    );
    let url = format!("postgres.url={}", service.db.url());
    let mut nowhere = service.command(&["migrate", "--set", &url]);
    let closed_port = ReservedPort::reserve();
    let unreachable = format!("postgres://{}/x", closed_port.addr());
    let migrated = nowhere.env("HEXCAB_POSTGRES__URL", unreachable);
    assert!(migrated.status().unwrap().success(), "a flag wins");
}
