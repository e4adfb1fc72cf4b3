//! `hexcab cluster`: creates what a cluster needs before its services start. Every subcommand can
//! be repeated safely.

mod certificate;
mod pod;

use std::{net::SocketAddr, path::Path, process::ExitCode, time::Duration};

use anyhow::{Context as _, ensure};
use hexcab_bus::BusConfig;
use hexcab_chassis::Tasks;
use hexcab_stack::{
    folder::keys::{Keys, credentials},
    kafka::topics::{self, NewTopics},
    sign_in::{self, Issuer},
    stop::Stop,
    terminal,
};

use crate::cli::ClusterCommand;

/// The longest time that open requests may take at shutdown.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(5);
const HEALTH_TIMEOUT: Duration = Duration::from_secs(2);

/// Runs the subcommand.
///
/// # Errors
/// Fails when a folder cannot be written, Kafka does not answer, or a port is in use.
pub async fn run(command: ClusterCommand, stop: Stop) -> anyhow::Result<ExitCode> {
    match command {
        ClusterCommand::Keys { dir } => {
            std::fs::create_dir_all(&dir)
                .with_context(|| format!("cannot create the directory {}", dir.display()))?;
            Keys::create_missing(&dir)?;
            terminal::step(format_args!(
                "{}: all keys and secrets exist",
                dir.display()
            ));
        }
        ClusterCommand::Credentials { dir, share_to } => {
            ensure!(
                dir.is_dir(),
                "{} is no directory; name the one with your keys",
                dir.display()
            );
            Keys::create_missing(&dir)?;
            if let Some(shares) = share_to {
                credentials::share(&dir, &shares)?;
            }
            terminal::step(format_args!(
                "{}: all keys and credentials exist",
                dir.display()
            ));
        }
        ClusterCommand::PodCredentials {
            service,
            dir,
            to,
            host,
            server,
        } => {
            pod::write_credentials(&service, host.as_deref(), &dir, &to)?;
            let upgraded = pod::wait_for_servers(&server);
            stop.or("the other services were upgraded", upgraded)
                .await?;
            terminal::step(format_args!("{}: the credentials exist", to.display()));
        }
        ClusterCommand::Topics {
            brokers,
            replicas,
            trip_partitions,
        } => {
            let new = NewTopics {
                replicas,
                trip_partitions,
            };
            topics::create_missing(&BusConfig::for_command(&brokers)?, new).await?;
            terminal::step(format_args!("{brokers}: all topics exist"));
        }
        ClusterCommand::Program { to } => {
            let program = std::env::current_exe().context("cannot find this program")?;
            // The copy can be executed, too.
            std::fs::copy(program, &to)
                .with_context(|| format!("cannot write {}", to.display()))?;
            terminal::step(format_args!("{}: the program is copied", to.display()));
        }
        ClusterCommand::SignIn {
            listen,
            healthcheck: true,
            ..
        } => is_serving(listen).await?,
        ClusterCommand::SignIn { listen, key, .. } => sign_in(listen, &key, &stop).await?,
    }
    Ok(ExitCode::SUCCESS)
}

async fn sign_in(listen: SocketAddr, key: &Path, stop: &Stop) -> anyhow::Result<()> {
    let pem =
        std::fs::read_to_string(key).with_context(|| format!("cannot read {}", key.display()))?;
    let tasks = Tasks::new();
    sign_in::serve(listen, Issuer::new(&pem)?, None, &tasks).await?;
    terminal::warn(format_args!(
        "everyone who can connect to {listen} can sign in as any rider, driver or operator"
    ));
    stop.cancelled().await;
    tasks.stop(DRAIN_TIMEOUT).await;
    Ok(())
}

async fn is_serving(listen: SocketAddr) -> anyhow::Result<()> {
    let url = format!("http://127.0.0.1:{}/healthz", listen.port());
    let request = reqwest::Client::new().get(&url).timeout(HEALTH_TIMEOUT);
    let status = request.send().await.with_context(|| url.clone())?.status();
    ensure!(status.is_success(), "{url}: {status}");
    Ok(())
}
