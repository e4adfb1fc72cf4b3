//! A service that runs as its own process, with its configuration and log in the server's folder.

use std::{
    net::SocketAddr,
    path::PathBuf,
    process::{Child, Command, Stdio},
    time::Duration,
};

use anyhow::{Context as _, ensure};
use tokio::time::{Instant, sleep};

use crate::Server;

const READY_POLL_INTERVAL: Duration = Duration::from_millis(50);

/// The process is killed when this is dropped, so it also ends when the benchmark fails.
pub struct Process {
    child: Child,
    log: PathBuf,
}

impl Process {
    /// Starts a service with this TOML text as its configuration.
    ///
    /// # Errors
    /// Fails if the program cannot be started.
    pub fn start(
        server: &Server,
        name: &str,
        command: &mut Command,
        config: &str,
    ) -> anyhow::Result<Self> {
        let file = server.folder().join(format!("{name}.toml"));
        let log = server.folder().join(format!("{name}.log"));
        std::fs::write(&file, config)?;
        let child = command
            .arg("--config")
            .arg(&file)
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(std::fs::File::create(&log)?)
            .spawn()
            .with_context(|| format!("cannot start hexcab-{name}"))?;
        Ok(Self { child, log })
    }

    /// Starts a gateway that verifies tokens with this key. `sections` are its other settings.
    ///
    /// # Errors
    /// Fails if the gateway has not been built, or cannot be started.
    pub fn start_gateway(
        server: &Server,
        listen: SocketAddr,
        public_key: &str,
        sections: &str,
    ) -> anyhow::Result<Self> {
        let binary = std::env::current_exe()?
            .ancestors()
            .nth(2)
            .context("the folder of the binaries")?
            .join("hexcab-gateway");
        ensure!(
            binary.is_file(),
            "{} is missing: use ./dev bench",
            binary.display()
        );
        let key = server.folder().join("user.pem");
        std::fs::write(&key, public_key)?;
        let config =
            format!("[http]\nlisten = \"{listen}\"\n[auth]\npublic_key_file = {key:?}\n{sections}");
        Self::start(server, "gateway", &mut Command::new(binary), &config)
    }

    pub fn id(&self) -> u32 {
        self.child.id()
    }

    /// Waits until `is_ready` returns true.
    ///
    /// # Errors
    /// Fails with the log of the process after the timeout.
    pub async fn wait_until(
        &self,
        timeout: Duration,
        mut is_ready: impl AsyncFnMut() -> bool,
    ) -> anyhow::Result<()> {
        let until = Instant::now() + timeout;
        while !is_ready().await {
            ensure!(
                Instant::now() < until,
                "the process did not become ready: {}",
                std::fs::read_to_string(&self.log).unwrap_or_default()
            );
            sleep(READY_POLL_INTERVAL).await;
        }
        Ok(())
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
