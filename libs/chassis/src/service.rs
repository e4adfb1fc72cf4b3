//! The process of a service. It reads the configuration, starts telemetry, builds the [`App`], and
//! runs it until SIGTERM or Ctrl-C. With the argument `migrate` it only updates the database.

use std::{ffi::OsString, future::Future, net::SocketAddr, pin::pin, time::Duration};

use futures::future::BoxFuture;
use hexcab_telemetry::TelemetryConfig;
use serde::{Serialize, de::DeserializeOwned};
use tokio_util::sync::CancellationToken;

use crate::{
    Clock, Tasks,
    config::{self, Job},
    open_files,
    server::BoundServer,
};

/// Time limit for calls in progress at shutdown.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(20);
/// Time limit for tasks at shutdown.
const TASKS_STOP: Duration = DRAIN_TIMEOUT;

pub type Migrate<C> = fn(&C) -> BoxFuture<'_, anyhow::Result<()>>;

pub struct Service<C> {
    /// The name of the service. `hexcab service NAME` and the binary `hexcab-NAME` run it.
    pub name: &'static str,
    /// What the service does, for `--help`.
    pub about: &'static str,
    pub common: fn(&C) -> (TelemetryConfig, Clock),
    /// Refuses settings that lack a credential. It runs before the service waits for its stores.
    pub check_credentials: fn(&C) -> anyhow::Result<()>,
    /// Builds the service. This may wait for other processes. The future is boxed so that it is
    /// compiled once, in the service's crate, and not again in each binary and test.
    pub build: fn(C, Clock) -> BoxFuture<'static, anyhow::Result<App>>,
    /// Updates the database, if the service has one.
    pub migrate: Option<Migrate<C>>,
}

impl<C: Default + Serialize + DeserializeOwned> Service<C> {
    /// Runs the process. The first of the `arguments` is the name of the program.
    ///
    /// # Errors
    /// If the configuration is invalid, or if the service cannot start or fails.
    pub async fn main(self, arguments: impl IntoIterator<Item = OsString>) -> anyhow::Result<()> {
        let has_database = self.migrate.is_some();
        let command = config::command(self.name, self.about, has_database);
        let Some((job, config)) = config::from_args::<C>(command, arguments)? else {
            return Ok(());
        };
        if job == Job::Serve {
            (self.check_credentials)(&config)?;
        }
        // systemd and container runtimes start a process with a soft limit as low as 1,024.
        open_files::raise_soft_limit(open_files::SERVICE_MAX);
        let (telemetry, clock) = (self.common)(&config);
        let telemetry = hexcab_telemetry::init(self.name, &telemetry)?;
        let ended = match (job, self.migrate) {
            (Job::Migrate, Some(migrate)) => migrate(&config).await,
            _ => serve((self.build)(config, clock)).await,
        };
        // Also after an error, whose spans and log lines are the ones that somebody will look for.
        telemetry.shutdown().await;
        ended
    }
}

async fn serve(build: BoxFuture<'static, anyhow::Result<App>>) -> anyhow::Result<()> {
    let mut signal = pin!(shutdown_signal());
    // Building can wait for the database without a limit, and must not delay a shutdown.
    let app = tokio::select! {
        built = build => built?,
        () = &mut signal => return Ok(()),
    };
    app.run(signal).await
}

/// Returns on SIGTERM or Ctrl-C.
pub async fn shutdown_signal() {
    use tokio::signal::unix::{SignalKind, signal};
    let mut term = match signal(SignalKind::terminate()) {
        Ok(term) => term,
        Err(error) => {
            tracing::error!(%error, "cannot listen for SIGTERM");
            return;
        }
    };
    tokio::select! {
        _ = term.recv() => {}
        _ = tokio::signal::ctrl_c() => {}
    }
}

type Serve = Box<dyn FnOnce(CancellationToken) -> BoxFuture<'static, anyhow::Result<()>> + Send>;

/// A service with a bound port. It accepts calls once [`App::run`] is called.
pub struct App {
    name: &'static str,
    addr: SocketAddr,
    tasks: Tasks,
    serve: Serve,
}

impl App {
    /// A service with a gRPC server and background tasks.
    pub fn new(server: BoundServer, tasks: Tasks) -> Self {
        let name = server.service();
        let addr = server.addr();
        Self::with_server(name, addr, tasks, |stop| server.serve(stop))
    }

    /// A service with another server. `serve` must complete the calls in progress when its token is
    /// cancelled.
    pub fn with_server<F>(
        name: &'static str,
        addr: SocketAddr,
        tasks: Tasks,
        serve: impl FnOnce(CancellationToken) -> F + Send + 'static,
    ) -> Self
    where
        F: Future<Output = anyhow::Result<()>> + Send + 'static,
    {
        Self {
            name,
            addr,
            tasks,
            serve: Box::new(|stop| Box::pin(serve(stop))),
        }
    }

    /// The address on which the server listens.
    pub const fn addr(&self) -> SocketAddr {
        self.addr
    }

    /// Serves until the signal or the first failure of a task. Then it completes the calls in
    /// progress and stops the tasks.
    ///
    /// # Errors
    /// If a task or the server failed.
    pub fn run<'a>(
        self,
        signal: impl Future<Output = ()> + Send + 'a,
    ) -> BoxFuture<'a, anyhow::Result<()>> {
        // A boxed future is compiled once, in this crate, and not again in each binary and test.
        Box::pin(self.run_until(Box::pin(signal)))
    }

    async fn run_until(self, signal: BoxFuture<'_, ()>) -> anyhow::Result<()> {
        let Self {
            name, addr, tasks, ..
        } = self;
        tracing::info!(service = name, %addr, "serving");
        let stop = CancellationToken::new();
        let mut serving = (self.serve)(stop.clone());
        let ended = tokio::select! {
            () = signal => Ok(()),
            error = tasks.failed() => Err(error),
            ended = &mut serving => {
                tasks.stop(TASKS_STOP).await;
                return ended;
            }
        };
        tracing::info!(service = name, "shutting down");
        stop.cancel();
        let (drained, ()) = tokio::join!(
            tokio::time::timeout(DRAIN_TIMEOUT, &mut serving),
            tasks.stop(TASKS_STOP)
        );
        match drained {
            Ok(served) => ended.and(served),
            Err(_) => {
                tracing::warn!(
                    service = name,
                    "calls were still in progress after {DRAIN_TIMEOUT:?} and were cancelled"
                );
                ended
            }
        }
    }
}
