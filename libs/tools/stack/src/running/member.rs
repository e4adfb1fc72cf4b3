//! A process of a city: a service or a store.

use std::{path::PathBuf, sync::Arc, time::Instant};

use anyhow::bail;

use super::{MAX_CRASHES, READY_POLL, READY_TIMEOUT};
use crate::{
    child::Child,
    health::{self, Probe},
    machine::logs,
    process::Process,
};

/// A store or a service.
#[derive(Clone)]
pub struct Member {
    pub(crate) name: &'static str,
    pub(crate) process: Arc<dyn Process>,
    pub(crate) probe: Probe,
    pub(crate) log: PathBuf,
}

impl Member {
    pub fn supervised(name: &'static str, child: Arc<Child>, probe: Probe) -> Self {
        Self {
            name,
            log: child.log(),
            process: child,
            probe,
        }
    }
}

pub async fn wait_until_member_healthy(member: &Member) -> anyhow::Result<()> {
    let started_at = Instant::now();
    let name = member.name;
    // This is also called after a restart, when earlier crashes must not count.
    let crashes_before = member.process.status().restarts;
    loop {
        let Some(problem) = health::problem(&member.probe).await else {
            return Ok(());
        };
        let crashes = member.process.status().restarts - crashes_before;
        if crashes >= MAX_CRASHES || started_at.elapsed() > READY_TIMEOUT {
            let what = if crashes >= MAX_CRASHES {
                format!("it crashed {crashes} times")
            } else {
                problem
            };
            bail!(
                "{name} is not healthy: {what}; the last lines of {}:\n{}",
                member.log.display(),
                logs::tail(&member.log)
            );
        }
        tokio::time::sleep(READY_POLL).await;
    }
}
