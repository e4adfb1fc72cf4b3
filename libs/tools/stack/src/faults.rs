//! Injects faults into a city that was started for them: signals to processes, disturbed
//! connections, changed clocks and crash points.
//!
//! The crate `hexcab-chaos` chooses the faults.

pub mod links;
pub mod node;
pub mod processes;
pub mod sandbox;

use std::{
    path::PathBuf,
    sync::Arc,
    time::{Duration, Instant},
};

use anyhow::{Context as _, bail, ensure};
use chrono::TimeDelta;
use hexcab_chassis::ClockConfig;

use super::{
    Stack, health,
    process::Process,
    running::{READY_POLL, READY_TIMEOUT, Running},
    services::Service,
};
use crate::{
    faults::{links::Links, node::Node},
    running::member::Member,
};

impl Stack {
    /// Returns every process that can be killed or paused, in the order in which they start.
    pub fn nodes(&self) -> Vec<Node> {
        self.running
            .members
            .iter()
            .filter_map(|member| member.name.parse().ok())
            .collect()
    }

    pub fn process(&self, node: Node) -> Option<Arc<dyn Process>> {
        self.member(node).map(|member| member.process.clone())
    }

    /// Returns the connections that can be disturbed.
    pub fn links(&self) -> &Links {
        &self.running.links
    }

    /// Returns why a process is not ready, or `None` if it is ready or does not exist.
    pub async fn problem(&self, node: Node) -> Option<String> {
        health::problem(&self.member(node)?.probe).await
    }

    /// Waits until all these processes are ready. If that takes longer than `timeout`, returns why
    /// one of them is not.
    pub async fn wait_until_healthy(&self, nodes: &[Node], timeout: Duration) -> Option<String> {
        let started_at = Instant::now();
        for node in nodes {
            while let Some(problem) = self.problem(*node).await {
                if started_at.elapsed() >= timeout {
                    return Some(problem);
                }
                tokio::time::sleep(READY_POLL).await;
            }
        }
        None
    }

    /// Returns the value of `--stack`.
    pub fn kind(&self) -> &'static str {
        self.running.options.stores.name()
    }

    pub fn log(&self, service: Service) -> PathBuf {
        self.running.folder.log(service.name())
    }

    pub fn clock_file(&self, service: Service) -> PathBuf {
        self.running.folder.clock(service.name())
    }

    /// Makes a service exit at a crash point. `point` is `name:n`: the process exits when it
    /// reaches the point for the nth time. If the current process ends earlier, this applies to the
    /// next one.
    ///
    /// # Errors
    /// Fails when the order cannot be written.
    pub fn arm(&self, service: Service, point: &str) -> std::io::Result<()> {
        let file = self.running.folder.crash_point(service.name());
        let order = format!("{point}\n{}\n", uuid::Uuid::new_v4());
        // The file is replaced atomically, because the process may be reading it.
        let new_file = file.with_extension("new");
        std::fs::write(&new_file, order)?;
        std::fs::rename(new_file, file)
    }

    /// Removes the crash point of a service.
    pub fn disarm(&self, service: Service) {
        let file = self.running.folder.crash_point(service.name());
        let _result = std::fs::remove_file(file);
    }

    fn member(&self, node: Node) -> Option<&Member> {
        self.running.member(node.name())
    }
}

impl Running {
    /// Sets the clocks of all services and the clock in `city.json` forward. The sandbox payment
    /// processor keeps real time.
    pub(super) async fn set_clock_forward(&self, seconds: u32) -> anyhow::Result<ClockConfig> {
        ensure!(
            *self.clock.lock() != ClockConfig::default(),
            "this city uses the machine's clock, which cannot be changed; start the city with --from"
        );
        let mut files = Vec::new();
        for service in Service::ALL {
            if service == Service::Sandbox {
                continue;
            }
            let clock = self.folder.clock(service.name());
            let file = clock.with_extension("forward");
            let offset_s = read_offset_s(&file) + i64::from(seconds);
            // The file is replaced in one step. A service that found it empty would set its clock
            // back.
            let new = clock.with_extension("new");
            std::fs::write(&new, offset_s.to_string())
                .and_then(|()| std::fs::rename(&new, &file))
                .with_context(|| format!("cannot write {}", file.display()))?;
            files.push((clock.with_extension("at"), offset_s));
        }
        let started_at = Instant::now();
        for (applied, expected) in files {
            while read_offset_s(&applied) != expected {
                if started_at.elapsed() > READY_TIMEOUT {
                    bail!(
                        "{} was not updated by its service; start the city with --faults and use a build with the feature hexcab-chassis/crash-points",
                        applied.display()
                    );
                }
                tokio::time::sleep(READY_POLL).await;
            }
        }
        let clock = {
            let mut clock = self.clock.lock();
            *clock = clock
                .clone()
                .shifted(TimeDelta::seconds(i64::from(seconds)));
            clock.clone()
        };
        let mut file = self.update_process_ids();
        file.clock = clock.to_string();
        self.file.lock().clock.clone_from(&file.clock);
        self.folder.publish(&file)?;
        Ok(clock)
    }
}

/// Reads the number of seconds in a clock file. A missing file means 0.
fn read_offset_s(file: &std::path::Path) -> i64 {
    let text = std::fs::read_to_string(file).unwrap_or_default();
    text.trim().parse().unwrap_or(0)
}
