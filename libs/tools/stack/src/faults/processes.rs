//! Stops and starts the services and stores of a running city from outside: through the control
//! endpoint of `hexcab up`, or through Docker.

use std::{collections::BTreeMap, process::Stdio, sync::LazyLock, time::Duration};

use anyhow::{Context as _, ensure};
use reqwest::{Client, Method, Response};
use tokio::process::Command;

use crate::endpoints::control::StatusView;

const TIMEOUT: Duration = Duration::from_secs(300);
/// A new client for each request would read the system's certificates each time.
static CLIENT: LazyLock<Client> = LazyLock::new(Client::new);

#[derive(Debug, Clone)]
pub enum Processes {
    /// The URL of the control endpoint.
    Launcher(String),
    /// The name of the Compose project.
    Compose(String),
}

impl Processes {
    /// Ends a process as if its machine had failed, until [`Self::bring_back`].
    pub async fn take_down(&self, name: &str) -> anyhow::Result<()> {
        // Docker does not restart a container that was killed through its API.
        self.command(name, "away", "kill").await
    }

    /// Returns before the process is healthy.
    pub async fn bring_back(&self, name: &str) -> anyhow::Result<()> {
        self.command(name, "back", "start").await
    }

    async fn command(&self, name: &str, route: &str, verb: &str) -> anyhow::Result<()> {
        match self {
            Self::Launcher(url) => call(Method::POST, format!("{url}/services/{name}/{route}"))
                .await
                .map(drop),
            Self::Compose(project) => docker(&[verb, &format!("{project}-{name}-1")])
                .await
                .map(drop),
        }
    }

    /// Whether each process is healthy. Containers that have ended or have no health check are missing.
    pub async fn health(&self) -> anyhow::Result<BTreeMap<String, bool>> {
        match self {
            Self::Launcher(url) => {
                let status: StatusView = call(Method::GET, format!("{url}/status"))
                    .await?
                    .json()
                    .await?;
                Ok(status
                    .services
                    .into_iter()
                    .map(|service| (service.name, service.complaint.is_none()))
                    .collect())
            }
            Self::Compose(project) => {
                let filter = format!("--filter=label=com.docker.compose.project={project}");
                let format = r#"--format={{.Label "com.docker.compose.service"}} {{.Status}}"#;
                Ok(docker(&["ps", &filter, format])
                    .await?
                    .lines()
                    .filter_map(|line| line.split_once(' '))
                    .filter(|(_, status)| status.contains("health"))
                    .map(|(name, status)| (name.to_owned(), status.contains("(healthy)")))
                    .collect())
            }
        }
    }
}

async fn call(method: Method, url: String) -> anyhow::Result<Response> {
    CLIENT
        .request(method, url)
        .timeout(TIMEOUT)
        .send()
        .await
        .and_then(Response::error_for_status)
        .context("cannot use the control endpoint of `hexcab up`")
}

/// Runs a Docker command, and returns its output.
pub async fn docker(arguments: &[&str]) -> anyhow::Result<String> {
    // Ctrl-C must not interrupt a command that undoes a fault.
    let running = Command::new("docker")
        .args(arguments)
        .stdin(Stdio::null())
        .process_group(0)
        .output();
    let output = tokio::time::timeout(TIMEOUT, running)
        .await
        .context("docker does not respond")?
        .context("cannot run docker; is it installed?")?;
    ensure!(
        output.status.success(),
        "docker {}: {}",
        arguments.join(" "),
        String::from_utf8_lossy(&output.stderr).trim()
    );
    Ok(String::from_utf8_lossy(&output.stdout).into_owned())
}
