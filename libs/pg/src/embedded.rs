//! Runs a private Postgres server from installed binaries, for the local city and for tests.
//!
//! - It creates the cluster in its own folder, or reuses an existing one.
//! - The server listens only on 127.0.0.1 and requires a random password (SCRAM). It never runs as
//!   root.
//! - The server stops when its owner ends, even by `kill -9`: a supervisor holds a pipe from the
//!   owner.
//! - A folder has at most one server. A new start first kills the processes that a killed server
//!   left behind.

mod account;
mod binaries;
mod cluster;
mod processes;
mod supervised;
mod verifier;

use std::{
    net::{Ipv4Addr, TcpListener},
    path::{Path, PathBuf},
    time::Duration,
};

use nix::sys::signal::Signal;
use sqlx::{AssertSqlSafe, ConnectOptions, Connection, PgConnection, postgres::PgConnectOptions};

pub use account::Account;
pub use binaries::Binaries;
use cluster::Cluster;
use supervised::SupervisedProcess;

/// The superuser of the private cluster. Services connect as this user.
pub const USER: &str = "hexcab";
/// Time limit until a server accepts connections, including crash recovery. It is long because busy
/// machines are slow; a server that exits fails the start at once.
const START_TIMEOUT: Duration = Duration::from_secs(300);
/// Pause between two connection attempts while the server starts.
const START_POLL: Duration = Duration::from_millis(25);
/// Number of attempts with different free ports, if another process takes the port first.
const PORT_TRIES: u32 = 5;

/// Which failures a committed transaction survives.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Durability {
    /// Commits survive a crash of the machine.
    #[default]
    Durable,
    /// Commits survive a crash of the server but not of the machine. For tests.
    Test,
}

/// Settings of a private server.
#[derive(Debug, Clone)]
pub struct Options {
    /// The folder for all files of this server. It is created if it does not exist.
    pub dir: PathBuf,
    /// The TCP port on 127.0.0.1, or `None` for a free one.
    pub port: Option<u16>,
    /// Which failures a commit survives.
    pub durability: Durability,
    /// Additional Postgres settings (`name=value`). They override the defaults of a small server.
    pub settings: Vec<String>,
}

impl Options {
    /// A durable server in this folder on a free port.
    pub fn new(dir: impl Into<PathBuf>) -> Self {
        Self {
            dir: dir.into(),
            port: None,
            durability: Durability::Durable,
            settings: Vec::new(),
        }
    }

    /// The same server without `fsync`, for several test binaries at once. Each test has a database
    /// of its own with little data, so most of the server's time is spent on what it does once for
    /// each database or connection.
    pub fn for_tests(dir: impl Into<PathBuf>) -> Self {
        let settings = [
            "max_connections=400",
            // By default, a connection plans the first five executions of each statement, those in
            // triggers included.
            "plan_cache_mode=force_generic_plan",
            "autovacuum=off",
            // After each new database, the log would get a copy of every page that changes.
            "full_page_writes=off",
        ];
        Self {
            durability: Durability::Test,
            settings: settings.map(str::to_owned).into(),
            ..Self::new(dir)
        }
    }
}

/// Why the private server cannot run.
#[derive(Debug, thiserror::Error)]
pub enum EmbeddedError {
    /// This machine has no Postgres server binaries.
    #[error(
        "no Postgres server found (looked in PATH, `pg_config --bindir` and /usr/lib/postgresql/*/bin); \
         install it with `apt-get install -y postgresql` (Debian, Ubuntu), `dnf install postgresql-server` or \
         `brew install postgresql@17`"
    )]
    NotInstalled,
    /// The folder belongs to another major version.
    #[error(
        "{dir} holds data of Postgres {wanted}, but only {found} is installed; install postgresql-{wanted}. \
         docs/operate/upgrades.md#postgresql says where to get it, and how to move the data to a newer version"
    )]
    WrongVersion {
        dir: PathBuf,
        /// The major version of its data.
        wanted: String,
        /// The versions installed on this machine.
        found: String,
    },
    /// The process runs as root and there is no unprivileged user.
    #[error(
        "Postgres cannot run as root, and this machine has neither a user `postgres` nor `nobody`; add one with `useradd --system postgres`"
    )]
    NoUnprivilegedUser,
    /// The unprivileged user has no access to the folder.
    #[error(
        "user {user} cannot enter {blocked}, so Postgres cannot use {dir}; choose another directory or run `chmod o+x {blocked}`"
    )]
    Unreachable {
        dir: PathBuf,
        /// The parent folder without access.
        blocked: PathBuf,
        user: String,
    },
    #[error(
        "another Postgres (pid {pid}) is running in {dir}; stop it or choose another directory"
    )]
    InUse {
        dir: PathBuf,
        /// The process id of the other server.
        pid: u32,
    },
    /// A file operation failed.
    #[error("cannot {what} {path}")]
    Io {
        what: &'static str,
        /// The file or folder.
        path: PathBuf,
        #[source]
        source: std::io::Error,
    },
    #[error("initdb failed: {0}")]
    Initdb(String),
    /// The server exited or did not answer in time. Contains the end of its log.
    #[error("Postgres did not start: {0}")]
    NotStarted(String),
    /// The database name needs quoting.
    #[error("{0:?} is not a valid database name: use a-z, 0-9 and _, and start with a letter")]
    BadName(String),
    #[error("cannot {0}")]
    Sql(&'static str, #[source] sqlx::Error),
}

/// A running private server. Dropping it stops the server in the background; [`Postgres::stop`]
/// waits for that.
#[derive(Debug)]
pub struct Postgres {
    cluster: Cluster,
    port: u16,
    pid: u32,
    supervised: SupervisedProcess,
}

impl Postgres {
    /// Starts a server in the folder and waits until it accepts connections. Creates the cluster if
    /// there is none.
    ///
    /// # Errors
    /// If Postgres is not installed, the folder cannot be used, or the server does not start.
    pub async fn start(options: Options) -> Result<Self, EmbeddedError> {
        let cluster = Cluster::prepare(&options.dir, options.durability).await?;
        let mut tries = 0;
        loop {
            let port = options.port.map_or_else(free_port, Ok)?;
            tries += 1;
            match Self::serve(&cluster, port, &options).await {
                Err(EmbeddedError::NotStarted(log))
                    if log.contains("Address already in use")
                        && options.port.is_none()
                        && tries < PORT_TRIES => {}
                Err(error) => return Err(error),
                Ok((supervised, pid)) => {
                    return Ok(Self {
                        cluster,
                        port,
                        pid,
                        supervised,
                    });
                }
            }
        }
    }

    /// The connection URL of a database, including the password.
    pub fn url(&self, database: &str) -> String {
        self.cluster.url(self.port, database)
    }

    /// The port on 127.0.0.1.
    pub fn port(&self) -> u16 {
        self.port
    }

    pub fn pid(&self) -> u32 {
        self.pid
    }

    /// The folder with all files of this server.
    pub fn dir(&self) -> &Path {
        &self.cluster.dir
    }

    /// A handle to send signals to the server's processes.
    pub fn processes(&self) -> Processes {
        Processes {
            data: self.cluster.data(),
        }
    }

    /// Creates a database if it does not exist.
    ///
    /// # Errors
    /// If the name needs quoting or a statement fails.
    pub async fn create_database(&self, name: &str) -> Result<(), EmbeddedError> {
        let plain = name.starts_with(|c: char| c.is_ascii_lowercase())
            && name
                .bytes()
                .all(|b| b.is_ascii_lowercase() || b.is_ascii_digit() || b == b'_');
        if !plain {
            return Err(EmbeddedError::BadName(name.to_owned()));
        }
        let failed = |source| EmbeddedError::Sql("create a database", source);
        let mut admin = self
            .cluster
            .options(self.port, "postgres")
            .connect()
            .await
            .map_err(failed)?;
        let there: bool =
            sqlx::query_scalar("SELECT EXISTS (SELECT FROM pg_database WHERE datname = $1)")
                .bind(name)
                .fetch_one(&mut admin)
                .await
                .map_err(failed)?;
        if !there {
            // The name was checked above and needs no quoting.
            sqlx::query(AssertSqlSafe(format!("CREATE DATABASE {name}")))
                .execute(&mut admin)
                .await
                .map_err(failed)?;
        }
        admin.close().await.map_err(failed)
    }

    /// Returns when the server has exited by itself.
    pub async fn ended(&mut self) {
        self.supervised.ended().await;
    }

    /// Stops the server and waits until it has exited. Open transactions are rolled back.
    pub async fn stop(mut self) {
        // A suspended process cannot shut down.
        self.processes().signal(Signal::SIGCONT);
        self.supervised.stop().await;
    }

    async fn serve(
        cluster: &Cluster,
        port: u16,
        options: &Options,
    ) -> Result<(SupervisedProcess, u32), EmbeddedError> {
        cluster.truncate_log()?;
        let mut supervised = cluster.spawn(port, options.durability, &options.settings)?;
        let deadline = tokio::time::Instant::now() + START_TIMEOUT;
        loop {
            let answer = PgConnection::connect_with(&cluster.options(port, "postgres")).await;
            if let Ok(connection) = answer {
                drop(connection);
                // Another server may use the port. This one writes its pid file before it accepts
                // connections.
                if let Some(pid) = cluster.running_pid() {
                    return Ok((supervised, pid));
                }
            }
            if supervised.has_ended() || tokio::time::Instant::now() > deadline {
                supervised.stop().await;
                return Err(EmbeddedError::NotStarted(cluster.log_tail()));
            }
            tokio::time::sleep(START_POLL).await;
        }
    }
}

/// The current processes of the server in a folder.
#[derive(Debug, Clone)]
pub struct Processes {
    data: PathBuf,
}

impl Processes {
    /// Sends a signal to the server and its child processes. Returns false if there are none.
    pub fn signal(&self, signal: Signal) -> bool {
        let all = processes::server_processes(&self.data);
        for pid in &all {
            processes::signal(*pid, signal);
        }
        !all.is_empty()
    }
}

impl Cluster {
    fn url(&self, port: u16, database: &str) -> String {
        format!(
            "postgres://{USER}:{}@127.0.0.1:{port}/{database}",
            self.password
        )
    }

    fn options(&self, port: u16, database: &str) -> PgConnectOptions {
        PgConnectOptions::new_without_pgpass()
            .host("127.0.0.1")
            .port(port)
            .username(USER)
            .password(&self.password)
            .database(database)
            .ssl_mode(sqlx::postgres::PgSslMode::Disable)
            .disable_statement_logging()
    }
}

/// Finds a TCP port that is currently free on 127.0.0.1.
fn free_port() -> Result<u16, EmbeddedError> {
    TcpListener::bind((Ipv4Addr::LOCALHOST, 0))
        .and_then(|listener| listener.local_addr())
        .map(|address| address.port())
        .map_err(|source| EmbeddedError::Io {
            what: "find a free port on",
            path: "127.0.0.1".into(),
            source,
        })
}

#[cfg(test)]
mod tests;
