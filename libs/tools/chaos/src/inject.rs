//! Injects one fault into a running city, removes it after its duration, and reports the result.
//!
//! - [`events`] publishes duplicate and invalid events; [`point`] lets a service exit at a crash
//!   point.
//!
//! Invariant: a lasting fault is removed when its guard value is dropped. The rules of the payment
//! processor's sandbox are an exception; they are removed by a request at the end of the fault, and
//! by [`remove_all_faults`].

pub mod events;
pub mod increases;
mod point;

use std::{
    sync::Arc,
    time::{Duration, Instant},
};

use hexcab_proxy::{Mode, Proxy, Trap};
use hexcab_stack::{
    SandboxRules, Stack,
    node::{Link, Node},
    process::{self, Process},
    services::Service,
};
use serde_json::{Value, json};

use super::{fault::Fault, log_watcher::LogWatcher};

/// The longest time for which a process is observed after a fault.
const RECOVERY_TIMEOUT: Duration = Duration::from_secs(30);
const CHECK_INTERVAL: Duration = Duration::from_millis(100);
/// The SQL command that commits a transaction.
const COMMIT: &[u8] = b"COMMIT";

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FaultResult {
    pub injected: bool,
    pub details: String,
}

impl FaultResult {
    fn injected(details: impl Into<String>) -> Self {
        Self {
            injected: true,
            details: details.into(),
        }
    }

    fn not_injected(details: impl Into<String>) -> Self {
        Self {
            injected: false,
            details: details.into(),
        }
    }
}

/// Injects the fault and removes it after `lasts`. `seed` decides random details.
pub async fn inject(stack: &Stack, fault: &Fault, lasts: Duration, seed: u64) -> FaultResult {
    match fault {
        Fault::Kill { node } => kill(stack, *node).await,
        Fault::Pause { node } => pause(stack, *node, lasts).await,
        Fault::Cut { link } => disturb(stack, *link, Mode::Refuse, lasts).await,
        Fault::Slow { link, latency_ms } => {
            let latency = Duration::from_millis(*latency_ms);
            disturb(stack, *link, Mode::Slow(latency), lasts).await
        }
        Fault::HalfOpen { link, forgotten } => {
            let result = disturb(stack, *link, Mode::HalfOpen, lasts).await;
            if *forgotten && let Some(proxy) = stack.links().proxy(*link) {
                proxy.cut();
            }
            result
        }
        Fault::LostCommit { link } => lose_commit(stack, *link, lasts).await,
        Fault::ClockStep { service, seconds } => step_clock(stack, *service, *seconds, lasts).await,
        Fault::Processor { kind, rate } => break_processor(stack, kind, *rate, lasts).await,
        Fault::Echo { newest } => result_of(events::redeliver(stack, *newest, seed).await),
        Fault::Republish { since_s } => result_of(events::publish_again(stack, *since_s).await),
        Fault::Poison => result_of(events::publish_invalid(stack).await),
        Fault::CrashPoint {
            service,
            point,
            nth,
        } => {
            let crash_point = point::ArmedPoint::new(stack, *service, point, *nth);
            crash_point.wait_until_reached(lasts).await
        }
    }
}

/// Removes all faults: connections work again, clocks are right, no process is paused, and the
/// processor's sandbox has no rules.
///
/// # Errors
/// Fails when the sandbox does not answer within the timeout.
pub async fn remove_all_faults(stack: &Stack, timeout: Duration) -> anyhow::Result<()> {
    for link in stack.links().all() {
        if let Some(proxy) = stack.links().proxy(link) {
            proxy.set(Mode::Pass);
            proxy.disarm();
        }
    }
    for service in Service::ALL {
        // Dropping the guard removes the file that shifts the clock.
        drop(SteppedClock(stack.clock_file(service)));
        stack.disarm(service);
    }
    for node in stack.nodes() {
        if let Some(process) = stack.process(node) {
            process.inject_fault(process::Fault::Continue);
        }
    }
    // The sandbox may still be restarting.
    let started_at = Instant::now();
    loop {
        match remove_rules(stack).await {
            Ok(()) => return Ok(()),
            Err(error) if started_at.elapsed() >= timeout => {
                return Err(
                    error.context("cannot remove the rules of the payment processor's sandbox")
                );
            }
            Err(_) => tokio::time::sleep(CHECK_INTERVAL).await,
        }
    }
}

/// Describes how long a service needs to become healthy after a crash point. It is observed for at
/// most `timeout`.
pub async fn describe_recovery(stack: &Stack, service: Service, timeout: Duration) -> String {
    let started_at = Instant::now();
    let timeout = timeout.min(RECOVERY_TIMEOUT);
    let problem = stack
        .wait_until_healthy(&[Node::Service(service)], timeout)
        .await;
    let took = started_at.elapsed().as_secs_f64();
    match problem {
        None => format!(", healthy after {took:.1} s"),
        Some(problem) => format!(", not healthy after {took:.1} s: {problem}"),
    }
}

fn result_of(done: anyhow::Result<String>) -> FaultResult {
    match done {
        Ok(what) => FaultResult::injected(what),
        Err(error) => FaultResult::not_injected(format!("{error:#}")),
    }
}

async fn kill(stack: &Stack, node: Node) -> FaultResult {
    let Some(process) = stack.process(node) else {
        return FaultResult::not_injected("the process does not exist");
    };
    // The next process may have started when the signal has been sent.
    let pid = process.status().pid;
    if !process.inject_fault(process::Fault::Kill) {
        return FaultResult::not_injected("the process was not running");
    }
    let back = wait_until_recovered(stack, node, pid).await;
    FaultResult::injected(format!("killed, {back}"))
}

async fn pause(stack: &Stack, node: Node, lasts: Duration) -> FaultResult {
    let Some(process) = stack.process(node) else {
        return FaultResult::not_injected("the process does not exist");
    };
    if !process.inject_fault(process::Fault::Stop) {
        return FaultResult::not_injected("the process was not running");
    }
    let paused = Paused(process);
    tokio::time::sleep(lasts).await;
    drop(paused);
    let back = wait_until_recovered(stack, node, None).await;
    FaultResult::injected(format!("paused, {back}"))
}

/// Describes how long a process needs to become healthy. If `previous_pid` is given, another
/// process must have replaced it.
async fn wait_until_recovered(stack: &Stack, node: Node, previous_pid: Option<u32>) -> String {
    let started_at = Instant::now();
    if previous_pid.is_some() {
        let another = async {
            while stack
                .process(node)
                .is_some_and(|process| process.status().pid == previous_pid)
            {
                tokio::time::sleep(CHECK_INTERVAL).await;
            }
        };
        let _still_there = tokio::time::timeout(RECOVERY_TIMEOUT, another).await;
    }
    let left = RECOVERY_TIMEOUT.saturating_sub(started_at.elapsed());
    match stack.wait_until_healthy(&[node], left).await {
        None => format!("healthy after {:.1} s", started_at.elapsed().as_secs_f64()),
        Some(problem) => format!(
            "not healthy after {} s: {problem}",
            RECOVERY_TIMEOUT.as_secs()
        ),
    }
}

async fn disturb(stack: &Stack, link: Link, mode: Mode, lasts: Duration) -> FaultResult {
    let Some(proxy) = stack.links().proxy(link) else {
        return FaultResult::not_injected("this connection has no proxy");
    };
    let disturbed = Disturbed(proxy);
    proxy.set(mode);
    tokio::time::sleep(lasts).await;
    drop(disturbed);
    FaultResult::injected("disturbed, then restored")
}

async fn lose_commit(stack: &Stack, link: Link, lasts: Duration) -> FaultResult {
    let Some(proxy) = stack.links().proxy(link) else {
        return FaultResult::not_injected("this connection has no proxy");
    };
    let started_at = Instant::now();
    proxy.trap(Trap::BeforeReply(COMMIT.to_vec()));
    while !proxy.has_fired() && started_at.elapsed() < lasts {
        tokio::time::sleep(CHECK_INTERVAL.min(lasts)).await;
    }
    let committed = proxy.has_fired();
    proxy.disarm();
    if committed {
        let after = started_at.elapsed().as_secs_f64();
        FaultResult::injected(format!("a reply to COMMIT was lost within {after:.1} s"))
    } else {
        FaultResult::not_injected("no transaction was committed on this connection")
    }
}

async fn step_clock(stack: &Stack, service: Service, seconds: i64, lasts: Duration) -> FaultResult {
    let file = stack.clock_file(service);
    let log = LogWatcher::at_end(&stack.log(service));
    if let Err(error) = std::fs::write(&file, seconds.to_string()) {
        return FaultResult::not_injected(format!("cannot write {}: {error}", file.display()));
    }
    let stepped = SteppedClock(file);
    tokio::time::sleep(lasts).await;
    drop(stepped);
    // Only the log shows whether a running process has read the file.
    if log.contains(&format!("off by {seconds} s")) {
        FaultResult::injected("shifted, then corrected")
    } else {
        FaultResult::not_injected("the process was not running")
    }
}

async fn break_processor(stack: &Stack, kind: &str, rate: f64, lasts: Duration) -> FaultResult {
    if let Err(error) = set_rule(stack, json!({ "kind": kind, "rate": rate })).await {
        return FaultResult::not_injected(format!("{error:#}"));
    }
    tokio::time::sleep(lasts).await;
    match remove_rules(stack).await {
        Ok(()) => FaultResult::injected("active, then removed"),
        // The sandbox was killed in the meantime, or does not answer. [`remove_all_faults`] repeats
        // the request at the end.
        Err(error) => FaultResult::injected(format!("active, but not removed yet: {error:#}")),
    }
}

/// Returns the active rules of the payment processor's sandbox.
pub async fn rules(stack: &Stack) -> anyhow::Result<Vec<Value>> {
    SandboxRules::new(&stack.file())?.list().await
}

pub async fn set_rule(stack: &Stack, rule: Value) -> anyhow::Result<()> {
    SandboxRules::new(&stack.file())?.add(&rule).await
}

async fn remove_rules(stack: &Stack) -> anyhow::Result<()> {
    SandboxRules::new(&stack.file())?.clear().await
}

/// Continues a paused process when it is dropped.
struct Paused(Arc<dyn Process>);

impl Drop for Paused {
    fn drop(&mut self) {
        self.0.inject_fault(process::Fault::Continue);
    }
}

/// Restores a connection when it is dropped.
struct Disturbed<'a>(&'a Proxy);

impl Drop for Disturbed<'_> {
    fn drop(&mut self) {
        self.0.set(Mode::Pass);
    }
}

/// Corrects a shifted clock when it is dropped.
struct SteppedClock(std::path::PathBuf);

impl Drop for SteppedClock {
    fn drop(&mut self) {
        let _was_right = std::fs::remove_file(&self.0);
    }
}
