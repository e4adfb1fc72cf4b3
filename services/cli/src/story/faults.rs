//! Causes the faults of a story, and remembers them until they are undone.

use std::{collections::BTreeSet, time::Duration};

use anyhow::{Context as _, ensure};
use hexcab_stack::{SandboxRules, processes::Processes};
use serde_json::{Value, json};
use tokio::task::JoinSet;
use uuid::Uuid;

use super::{sentence::suggest, target::Target, tempo::wait_for};

/// The sandbox counts down from here, which shows that a rule has applied.
const HANGS_MAX: u32 = 1_000_000;
const HANG_MS: u64 = 3_600_000;

pub struct Faults {
    processes: Option<Processes>,
    /// The processes that ran at the start.
    parts: Vec<String>,
    down: BTreeSet<String>,
    /// In a task, so that Ctrl-C cannot let a kill overtake its undoing.
    kills: JoinSet<anyhow::Result<()>>,
    sandbox: SandboxRules,
    rules: Vec<Value>,
    patience: Duration,
}

impl Faults {
    pub async fn new(target: &Target, patience: Duration) -> anyhow::Result<Self> {
        let parts = match &target.processes {
            Some(processes) => processes.health().await?.into_keys().collect(),
            None => Vec::new(),
        };
        Ok(Self {
            processes: target.processes.clone(),
            parts,
            down: BTreeSet::new(),
            kills: JoinSet::new(),
            sandbox: SandboxRules::new(&target.file)?,
            rules: Vec::new(),
            patience,
        })
    }

    fn processes(&self) -> anyhow::Result<Processes> {
        self.processes.clone().context("the processes of this city cannot be stopped from here; use --compose on its Docker host, or a new city")
    }

    pub fn ensure_controllable(&self, part: &str) -> anyhow::Result<()> {
        self.processes()?;
        ensure!(
            !self.replicas(part).is_empty(),
            "this city runs no {part:?}; {}",
            suggest(
                part,
                self.parts
                    .iter()
                    .map(|name| if name == "sandbox" { "processor" } else { name })
            )
        );
        Ok(())
    }

    /// Compose calls the second replica `trip-2`.
    fn replicas(&self, part: &str) -> Vec<String> {
        self.parts
            .iter()
            .filter(|name| *name == part || name.strip_suffix("-2") == Some(part))
            .cloned()
            .collect()
    }

    pub fn has_outage(&self) -> bool {
        !self.down.is_empty()
    }

    pub async fn take_down(&mut self, part: &str) -> anyhow::Result<()> {
        // Two stories that took the same part down would end each other's outage.
        self.wait_until_healthy()
            .await
            .context("another story may have an outage")?;
        for name in self.replicas(part) {
            let processes = self.processes()?;
            self.down.insert(name.clone());
            self.kills
                .spawn(async move { processes.take_down(&name).await });
        }
        while let Some(killed) = self.kills.join_next().await {
            killed??;
        }
        Ok(())
    }

    pub async fn bring_back(&mut self, part: &str) -> anyhow::Result<()> {
        let processes = self.processes()?;
        for name in self.replicas(part) {
            processes.bring_back(&name).await?;
            self.down.remove(&name);
        }
        self.wait_until_healthy().await?;
        // A restarted sandbox has lost its rules.
        if !self.has_outage() && !self.rules.is_empty() && self.sandbox.list().await?.is_empty() {
            for rule in &self.rules {
                self.sandbox.add(rule).await?;
            }
        }
        Ok(())
    }

    async fn wait_until_healthy(&self) -> anyhow::Result<()> {
        let processes = self.processes()?;
        // A service is not healthy while a store is down.
        if self.has_outage() {
            return Ok(());
        }
        let is_healthy = async || {
            processes.health().await.is_ok_and(|health| {
                self.parts
                    .iter()
                    .all(|name| health.get(name) == Some(&true))
            })
        };
        ensure!(
            wait_for(self.patience, is_healthy).await,
            "the city is not healthy after {} s; on a busy machine, raise --patience",
            self.patience.as_secs()
        );
        Ok(())
    }

    pub async fn decline_card(&mut self, rider: Uuid) -> anyhow::Result<()> {
        self.add_rule(json!({"kind": "decline", "rider": rider}))
            .await?;
        self.add_rule(json!({"kind": "decline", "rider": rider, "on": "capture"}))
            .await
    }

    /// The processor takes the money, and payment has no way to learn that.
    pub async fn hang_at_capture(&mut self, rider: Uuid) -> anyhow::Result<()> {
        for verb in ["capture", "read"] {
            self.add_rule(json!({"kind": "timeout_after", "rider": rider, "on": verb, "count": HANGS_MAX, "delay_ms": HANG_MS})).await?;
        }
        self.add_rule(json!({"kind": "webhook_lost", "rider": rider}))
            .await
    }

    pub async fn has_received_capture(&self, rider: Uuid) -> anyhow::Result<bool> {
        Ok(self.sandbox.list().await?.iter().any(|rule| {
            rule["rider"] == json!(rider)
                && rule["on"] == "capture"
                && rule["count"]
                    .as_u64()
                    .is_some_and(|left| left < HANGS_MAX.into())
        }))
    }

    pub async fn let_processor_respond(&mut self) -> anyhow::Result<()> {
        self.remove_rules(|rule| rule["kind"] != "decline").await
    }

    async fn add_rule(&mut self, rule: Value) -> anyhow::Result<()> {
        self.rules.push(rule.clone());
        self.sandbox.add(&rule).await
    }

    /// The sandbox can only remove all rules, so the others are added again.
    async fn remove_rules(&mut self, is_over: fn(&Value) -> bool) -> anyhow::Result<()> {
        if !self.rules.iter().any(is_over) {
            return Ok(());
        }
        let mut kept = self.sandbox.list().await?;
        kept.retain(|rule| {
            !(is_over(rule) && self.rules.iter().any(|own| own["rider"] == rule["rider"]))
        });
        self.sandbox.clear().await?;
        self.rules.retain(|rule| !is_over(rule));
        for rule in &kept {
            self.sandbox.add(rule).await?;
        }
        Ok(())
    }

    /// Tries everything, and returns the first error.
    pub async fn undo(&mut self) -> anyhow::Result<()> {
        while self.kills.join_next().await.is_some() {}
        let mut result = Ok(());
        for part in self.down.clone() {
            result = result.and(self.bring_back(&part).await);
        }
        result.and(self.remove_rules(|_| true).await)
    }
}
