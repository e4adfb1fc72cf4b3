//! Lets a process exit at a crash point, and waits until that has happened.
//!
//! Invariant: when the value is dropped, no process will exit there any more. If the process ends
//! for another reason before, the next one will exit at the point. The supervisor restarts the
//! process.

use std::time::Duration;

use hexcab_stack::{Stack, services::Service};
use tokio::time::Instant;

use super::{CHECK_INTERVAL, FaultResult, events};
use crate::{log_watcher::LogWatcher, points};

/// How often an invalid event is published for crash points that need one.
const INVALID_EVENT_INTERVAL: Duration = Duration::from_secs(2);

/// A service that will exit at a crash point.
pub struct ArmedPoint<'a> {
    stack: &'a Stack,
    service: Service,
    point: &'a str,
    /// The crash point as written to the service's file: `name:n`, see [`Stack::arm`].
    order: String,
}

impl<'a> ArmedPoint<'a> {
    /// Prepares the crash point without activating it.
    pub fn new(stack: &'a Stack, service: Service, point: &'a str, nth: u32) -> Self {
        Self {
            stack,
            service,
            point,
            order: format!("{point}:{nth}"),
        }
    }

    /// Activates the crash point and waits until a process has exited there, for at most `timeout`.
    pub async fn wait_until_reached(self, timeout: Duration) -> FaultResult {
        let started_at = Instant::now();
        // Before the point is armed, because the process can reach it at once.
        let log = LogWatcher::at_end(&self.stack.log(self.service));
        if let Err(error) = self.stack.arm(self.service, &self.order) {
            return FaultResult::not_injected(format!("cannot activate the crash point: {error}"));
        }
        let reached = tokio::time::timeout(timeout, self.watch(&log)).await;
        drop(self);
        if reached.is_err() {
            return FaultResult::not_injected(format!(
                "not reached within {} s",
                timeout.as_secs()
            ));
        }
        let after = started_at.elapsed().as_secs_f64();
        FaultResult::injected(format!("the process exited there within {after:.1} s"))
    }

    /// Returns when a process has exited at the crash point.
    async fn watch(&self, log: &LogWatcher) {
        let reached = format!("crash point {} reached", self.point);
        let needs_poison = points::needs_poison(self.service, self.point);
        let mut last_published: Option<Instant> = None;
        while !log.contains(&reached) {
            if needs_poison
                && last_published.is_none_or(|at| at.elapsed() >= INVALID_EVENT_INTERVAL)
            {
                // The broker may be down because of another fault. The next attempt follows.
                let _unavailable = events::publish_invalid(self.stack).await;
                last_published = Some(Instant::now());
            }
            tokio::time::sleep(CHECK_INTERVAL).await;
        }
    }
}

impl Drop for ArmedPoint<'_> {
    fn drop(&mut self) {
        self.stack.disarm(self.service);
    }
}
