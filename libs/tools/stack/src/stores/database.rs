//! Supervises the city's Postgres: one server with one database per service.
//!
//! Invariant: port and data stay the same after a restart, so services only need to reconnect. Each
//! service creates its own tables.

use std::path::{Path, PathBuf};

use anyhow::Context as _;
use async_trait::async_trait;
use hexcab_chassis::Tasks;
use hexcab_pg::embedded::{Durability, Options, Postgres, Processes};
use nix::sys::signal::Signal;
use tokio::sync::{mpsc, watch};
use tokio_util::sync::CancellationToken;

use crate::{
    child::STOP_TIMEOUT,
    machine::disk,
    process::{Fault, Process, ProcessStatus, signal},
    services::Service,
    stop::Stop,
    terminal,
};

/// The delay between two attempts to restart the server.
const RETRY_DELAY: std::time::Duration = std::time::Duration::from_secs(1);

/// The longest time to wait for the server during an immediate stop.
const IMMEDIATE_STOP_TIMEOUT: std::time::Duration = std::time::Duration::from_secs(2);
/// The longest time to wait for a server that is starting when a stop is requested.
const START_TIMEOUT: std::time::Duration = std::time::Duration::from_secs(10);
/// How often to check whether the server has ended.
const END_POLL: std::time::Duration = std::time::Duration::from_millis(25);

pub const NAME: &str = "postgres";

/// A running and supervised server.
#[derive(Debug)]
pub struct Database {
    url: String,
    log: PathBuf,
    processes: Processes,
    restart_requests: mpsc::Sender<()>,
    may_run: watch::Sender<bool>,
    status: watch::Receiver<ProcessStatus>,
    tasks: Tasks,
}

impl Database {
    /// Starts the server and creates the databases. If the start fails or `stop` is requested, no
    /// server remains.
    ///
    /// # Errors
    /// Fails when Postgres is missing, does not start, or a stop was requested.
    pub async fn start(
        dir: PathBuf,
        port: u16,
        durability: Durability,
        settings: Vec<String>,
        stop: &Stop,
    ) -> anyhow::Result<Self> {
        let options = Options {
            port: Some(port),
            durability,
            settings,
            ..Options::new(dir)
        };
        let postgres = match start_unless_stopped(stop, &options).await {
            Ok(postgres) => postgres,
            Err(error) => {
                wait_until_ended(&options.dir).await;
                return Err(error);
            }
        };
        let url = postgres.url("");
        let processes = postgres.processes();
        let tasks = Tasks::new();
        let log = postgres.dir().join("postgres.log");
        let (restart_requests, incoming) = mpsc::channel(8);
        let (status_sender, status) = watch::channel(ProcessStatus {
            pid: Some(postgres.pid()),
            ..ProcessStatus::default()
        });
        let may_run = watch::Sender::new(true);
        let supervisor = Supervisor {
            options,
            restart_requests: incoming,
            may_run: may_run.subscribe(),
            status: status_sender,
            stop: tasks.shutdown(),
        };
        tasks.spawn(NAME, supervisor.run(postgres));
        Ok(Self {
            url,
            log,
            processes,
            restart_requests,
            may_run,
            status,
            tasks,
        })
    }

    /// Returns the server's URL with the password, ending in `/`.
    pub fn url(&self) -> &str {
        &self.url
    }

    pub fn log(&self) -> PathBuf {
        self.log.clone()
    }
}

#[async_trait]
impl Process for Database {
    fn status(&self) -> ProcessStatus {
        *self.status.borrow()
    }

    /// A kill reaches only the main process, as in a crash; its child processes notice and end. A
    /// pause must reach all processes, because otherwise open connections would still be served.
    fn inject_fault(&self, fault: Fault) -> bool {
        match fault {
            Fault::Kill => self
                .status()
                .pid
                .is_some_and(|pid| signal(pid, fault.signal())),
            Fault::Stop | Fault::Continue => self.processes.signal(fault.signal()),
        }
    }

    /// This also kills the processes that serve connections. Otherwise they would complete their
    /// running queries.
    async fn take_down(&self) {
        self.may_run.send_replace(false);
        self.inject_fault(Fault::Kill);
        while self.processes.signal(Signal::SIGKILL) {
            tokio::time::sleep(END_POLL).await;
        }
        let mut status = self.status.clone();
        let _result = status.wait_for(|status| status.pid.is_none()).await;
    }

    fn allow_restart(&self) {
        self.may_run.send_replace(true);
    }

    async fn restart(&self) {
        let mut status = self.status.clone();
        let before = self.status().pid;
        if self.restart_requests.send(()).await.is_ok() {
            let replaced = |status: &ProcessStatus| {
                status.stopped || (status.pid.is_some() && status.pid != before)
            };
            let _result = status.wait_for(replaced).await;
        }
    }

    async fn stop(&self) {
        self.tasks.stop(STOP_TIMEOUT * 2).await;
    }

    /// If the graceful stop takes too long, the server ends together with this process.
    async fn stop_immediately(&self) {
        let _result = tokio::time::timeout(IMMEDIATE_STOP_TIMEOUT, self.stop()).await;
    }
}

/// The task that restarts the server.
struct Supervisor {
    options: Options,
    restart_requests: mpsc::Receiver<()>,
    may_run: watch::Receiver<bool>,
    status: watch::Sender<ProcessStatus>,
    stop: CancellationToken,
}

impl Supervisor {
    async fn run(mut self, mut postgres: Postgres) -> anyhow::Result<()> {
        loop {
            let crashed = tokio::select! {
                () = self.stop.cancelled() => {
                    postgres.stop().await;
                    break;
                }
                Some(()) = self.restart_requests.recv() => false,
                () = postgres.ended() => true,
            };
            self.status.send_modify(|status| {
                status.pid = None;
                status.restarts += u32::from(crashed);
            });
            if !crashed {
                postgres.stop().await;
            } else if *self.may_run.borrow() {
                terminal::warn("postgres ended; restarting it");
            }
            let Some(restarted) = self.restart_server().await else {
                break;
            };
            postgres = restarted;
            self.status
                .send_modify(|status| status.pid = Some(postgres.pid()));
        }
        self.status.send_modify(|status| {
            status.pid = None;
            status.stopped = true;
        });
        Ok(())
    }

    /// Starts the server on the same folder and port, and retries until it succeeds. Returns `None`
    /// when a stop is requested.
    async fn restart_server(&mut self) -> Option<Postgres> {
        let mut logged = String::new();
        loop {
            tokio::select! {
                () = self.stop.cancelled() => return None,
                // The sender is dropped only after the stop, so this cannot fail before.
                _ = self.may_run.wait_for(|may_run| *may_run) => {}
            }
            let started = tokio::select! {
                () = self.stop.cancelled() => None,
                started = Postgres::start(self.options.clone()) => Some(started),
            };
            match started {
                None => {
                    wait_until_ended(&self.options.dir).await;
                    return None;
                }
                Some(Ok(postgres)) => return Some(postgres),
                Some(Err(error)) => {
                    let cause =
                        disk::fullness(&self.options.dir).unwrap_or_else(|| error.to_string());
                    if cause != logged {
                        terminal::warn(format_args!("postgres does not start: {cause}; retrying"));
                        logged = cause;
                    }
                }
            }
            tokio::select! {
                () = self.stop.cancelled() => return None,
                () = tokio::time::sleep(RETRY_DELAY) => {}
            }
        }
    }
}

/// Starts the server unless a stop is requested. Creating the data folder can be interrupted,
/// because the next start repeats it. A server that is starting can be stopped only after it has
/// started, which takes little time.
async fn start_unless_stopped(stop: &Stop, options: &Options) -> anyhow::Result<Postgres> {
    let mut start_with_databases = std::pin::pin!(start_with_databases(options.clone()));
    tokio::select! {
        biased;
        () = stop.cancelled() => {}
        started = &mut start_with_databases => return started,
    }
    // This file marks a complete data folder, so the server may be starting already.
    if options.dir.join("made").exists() {
        tokio::select! {
            started = start_with_databases => if let Ok(postgres) = started { postgres.stop().await },
            () = tokio::time::sleep(START_TIMEOUT) => {}
            () = stop.immediate_stop_requested() => {}
        }
    }
    anyhow::bail!("stopped before Postgres was ready")
}

async fn start_with_databases(options: Options) -> anyhow::Result<Postgres> {
    let dir = options.dir.clone();
    let postgres = Postgres::start(options).await.with_context(|| {
        let cause = disk::fullness(&dir).map(|cause| format!(": {cause}"));
        format!("cannot start Postgres{}", cause.unwrap_or_default())
    })?;
    for name in Service::ALL.into_iter().filter_map(Service::database) {
        postgres.create_database(name).await?;
    }
    Ok(postgres)
}

/// Waits until the server's pid file is gone. A server whose start was interrupted is stopped by
/// its own watcher process.
async fn wait_until_ended(dir: &Path) {
    let file = dir.join("data").join("postmaster.pid");
    let gone = async {
        while file.exists() {
            tokio::time::sleep(END_POLL).await;
        }
    };
    if tokio::time::timeout(STOP_TIMEOUT, gone).await.is_err() {
        terminal::warn(format_args!(
            "Postgres in {} has not stopped after {} s; stop the process that the first line of data/postmaster.pid names",
            dir.display(),
            STOP_TIMEOUT.as_secs()
        ));
    }
}

#[cfg(test)]
mod tests {
    use sqlx::Connection as _;

    use super::*;
    use crate::machine::ports::Ports;

    async fn start_until(appears: &str) -> (tempfile::TempDir, anyhow::Result<Database>) {
        let dir = tempfile::tempdir().unwrap();
        let stop = Stop::default();
        let mut ports = Ports::default();
        let home = dir.path().join("postgres");
        let port = ports.take(None).unwrap();
        let sign = home.join(appears);
        let query = async {
            hexcab_testkit::eventually(|| async { sign.exists().then_some(()) }).await;
            stop.cancel();
        };
        let start = Database::start(home.clone(), port, Durability::Test, Vec::new(), &stop);
        let (started, ()) = tokio::join!(start, query);
        (dir, started)
    }

    /// Starts a server with a table that contains the number 7, and connects to it.
    async fn server_with_a_row(
        ports: &mut Ports,
    ) -> (tempfile::TempDir, Database, sqlx::PgConnection) {
        let dir = tempfile::tempdir().unwrap();
        let port = ports.take(None).unwrap();
        let home = dir.path().join("postgres");
        let stop = Stop::default();
        let database = Database::start(home, port, Durability::Test, Vec::new(), &stop)
            .await
            .unwrap();
        let url = format!("{}trip", database.url());
        let mut connection = sqlx::PgConnection::connect(&url).await.unwrap();
        sqlx::raw_sql("CREATE TABLE t (n int); INSERT INTO t VALUES (7)")
            .execute(&mut connection)
            .await
            .unwrap();
        (dir, database, connection)
    }

    async fn read_row(url: &str) -> Option<i32> {
        let mut connection = sqlx::PgConnection::connect(&format!("{url}trip"))
            .await
            .ok()?;
        sqlx::query_scalar("SELECT n FROM t")
            .fetch_one(&mut connection)
            .await
            .ok()
    }

    #[tokio::test]
    async fn a_killed_server_is_restarted_with_its_data_and_port() {
        let mut ports = Ports::default();
        let (_dir, database, _connection) = server_with_a_row(&mut ports).await;
        let first = database.status().pid.unwrap();
        // The child processes are paused, so they do not notice the end of the server.
        assert!(database.inject_fault(Fault::Stop) && database.inject_fault(Fault::Kill));
        let mut status = database.status.clone();
        let second = status
            .wait_for(|status| status.restarts == 1 && status.pid.is_some())
            .await
            .unwrap()
            .pid
            .unwrap();
        assert_ne!(first, second);
        assert_eq!(read_row(database.url()).await, Some(7));
        database.restart().await;
        assert!(database.status().pid.is_some_and(|pid| pid != second));
        assert_eq!(
            database.status().restarts,
            1,
            "a requested restart does not count as a crash"
        );
        assert_eq!(read_row(database.url()).await, Some(7));
        database.stop().await;
        assert_eq!(read_row(database.url()).await, None);
    }

    #[tokio::test]
    async fn missing_databases_are_created_at_the_next_start() {
        let mut ports = Ports::default();
        let (dir, database, mut connection) = server_with_a_row(&mut ports).await;
        sqlx::raw_sql("DROP DATABASE identity")
            .execute(&mut connection)
            .await
            .unwrap();
        database.stop().await;
        let port = ports.take(None).unwrap();
        let home = dir.path().join("postgres");
        let stop = Stop::default();
        let again = Database::start(home, port, Durability::Test, Vec::new(), &stop)
            .await
            .unwrap();
        let identity = format!("{}identity", again.url());
        sqlx::PgConnection::connect(&identity).await.unwrap();
        assert_eq!(read_row(again.url()).await, Some(7));
        again.stop().await;
    }

    #[tokio::test]
    async fn a_server_that_is_taken_down_completes_no_query() {
        let mut ports = Ports::default();
        let (_dir, database, mut connection) = server_with_a_row(&mut ports).await;
        // This query runs for a minute or more, so that it does not end before the server is
        // killed.
        let long = "SELECT count(*) FROM generate_series(1, 100000) a, generate_series(1, 10000) b";
        let counted = sqlx::query_scalar::<_, i64>(long).fetch_one(&mut connection);
        let taking = async {
            let url = format!("{}trip", database.url());
            let mut other = sqlx::PgConnection::connect(&url).await.unwrap();
            let is_running = "SELECT 1 FROM pg_stat_activity WHERE state = 'active' AND query = $1";
            while sqlx::query(is_running)
                .bind(long)
                .fetch_optional(&mut other)
                .await
                .unwrap()
                .is_none()
            {}
            database.take_down().await;
            assert_eq!(read_row(database.url()).await, None);
        };
        let (counted, ()) = tokio::join!(counted, taking);
        counted.expect_err("the server was killed");
        assert_eq!(database.status().pid, None);
        database.allow_restart();
        hexcab_testkit::eventually(|| read_row(database.url())).await;

        // A server that is just starting must be taken down, too.
        database.take_down().await;
        database.allow_restart();
        let is_starting = || async { database.processes.signal(Signal::SIGCONT).then_some(()) };
        hexcab_testkit::eventually(is_starting).await;
        database.take_down().await;
        let comes = hexcab_testkit::eventually(|| read_row(database.url()));
        tokio::time::timeout(RETRY_DELAY * 2, comes)
            .await
            .expect_err("the server must not start while it is taken down");
        database.allow_restart();
        hexcab_testkit::eventually(|| read_row(database.url())).await;
        database.stop().await;
    }

    #[tokio::test]
    async fn an_interrupted_start_leaves_no_server() {
        for appears in ["data/PG_VERSION", "data/postmaster.pid"] {
            let (dir, started) = start_until(appears).await;
            let error = started.unwrap_err().to_string();
            assert!(
                error.contains("stopped before Postgres was ready"),
                "{appears}: {error}"
            );
            assert!(!dir.path().join("postgres/data/postmaster.pid").exists());
        }
    }
}
