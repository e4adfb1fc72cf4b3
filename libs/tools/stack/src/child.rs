//! Supervises one program: prepares and starts it, restarts it after a crash, and stops it.
//!
//! Invariants: there is at most one process at a time, except during a handover ([`successor`]). A
//! process that ends by itself is restarted with a growing delay. To stop a process, it gets
//! SIGTERM, and SIGKILL after [`STOP_TIMEOUT`]. It ends with `hexcab up`, even if that process is
//! killed. It has its own process group, so Ctrl-C in the terminal reaches only `hexcab up`.
//!
//! This module does not check the health of the program.

mod successor;

use std::{
    path::PathBuf,
    process::{ExitStatus, Stdio},
    sync::Arc,
    time::Duration,
};

use async_trait::async_trait;
use backon::{BackoffBuilder as _, ExponentialBackoff, ExponentialBuilder};
use hexcab_chassis::Tasks;
use nix::sys::signal::Signal;
use parking_lot::Mutex;
use tokio::{
    io::AsyncWriteExt as _,
    process::{Child as TokioChild, ChildStdin, Command},
    sync::{mpsc, watch},
    time::Instant,
};

use self::successor::Handover;
use super::process::{Fault, Process, ProcessStatus, signal};
use crate::terminal;

/// The longest time between SIGTERM and the end of a service: 20 s for open requests, then its
/// consumers and its last spans.
pub const STOP_TIMEOUT: Duration = Duration::from_secs(30);
/// The delay before the first restart. It doubles with each further restart.
const BACKOFF_FIRST: Duration = Duration::from_millis(100);
/// The longest delay before a restart.
const BACKOFF_MAX: Duration = Duration::from_secs(5);
/// After this running time the delay starts again at [`BACKOFF_FIRST`].
const STABLE_AFTER: Duration = Duration::from_secs(10);

/// How often SIGKILL is repeated during an immediate stop.
const KILL_POLL: Duration = Duration::from_millis(50);

/// Shell script that starts the program and a watcher next to it. The watcher reads from a pipe
/// that `hexcab up` holds open. When `hexcab up` ends, the pipe closes and the watcher kills the
/// program. This works even if the program is stopped by SIGSTOP and could not watch its parent
/// itself. A line in the pipe tells the watcher that the program has ended.
const WATCHER_SCRIPT: &str = r#"
exec 3<&0 </dev/null
( read -r _ <&3 || kill -KILL "$$" ) >/dev/null 2>&1 &
exec "$@" 3<&-
"#;

/// How to start a program.
#[derive(Debug, Clone)]
pub(crate) struct Spec {
    pub name: String,
    pub program: PathBuf,
    pub arguments: Vec<String>,
    /// The complete environment.
    pub environment: Vec<(String, String)>,
    /// The file to which the output is appended.
    pub log: PathBuf,
    /// The file to which the program writes its process id when it is ready. `None` if the program
    /// cannot share its ports with a successor.
    pub ready: Option<PathBuf>,
}

/// Work that must be done before each start of a program.
#[async_trait]
pub(crate) trait Prepare: std::fmt::Debug + Send + Sync {
    /// Prepares the start, and returns additional arguments. `previous_starts` counts the earlier
    /// attempts. A failure is handled like a crash of the program.
    async fn prepare(&self, previous_starts: u32) -> anyhow::Result<Vec<String>>;
}

#[derive(Debug)]
enum Request {
    Restart,
    Stop,
}

/// A supervised process. Its owner calls [`Child::run_in_task`].
#[derive(Debug)]
pub struct Child {
    spec: Mutex<Spec>,
    prepare: Option<Box<dyn Prepare>>,
    requests: mpsc::Sender<Request>,
    incoming: Mutex<Option<mpsc::Receiver<Request>>>,
    may_run: watch::Sender<bool>,
    status: watch::Sender<ProcessStatus>,
    /// The time between SIGTERM and SIGKILL.
    stop_timeout: Duration,
}

/// A running process, and the pipe to its watcher.
struct Running {
    process: TokioChild,
    pipe: Option<ChildStdin>,
}

impl Running {
    /// Tells the watcher that the process has ended.
    async fn notify_watcher(self) {
        if let Some(mut reader) = self.pipe {
            // The write fails if the watcher has already ended.
            let _result = reader.write_all(b"\n").await;
        }
    }
}

impl Child {
    /// Creates the supervisor without starting the program.
    pub(crate) fn new(spec: Spec) -> Self {
        let (requests, incoming) = mpsc::channel(8);
        Self {
            spec: Mutex::new(spec),
            prepare: None,
            requests,
            incoming: Mutex::new(Some(incoming)),
            may_run: watch::Sender::new(true),
            status: watch::Sender::default(),
            stop_timeout: STOP_TIMEOUT,
        }
    }

    /// Adds work that must be done before each start.
    #[must_use]
    pub(crate) fn prepared_by(self, prepare: impl Prepare + 'static) -> Self {
        Self {
            prepare: Some(Box::new(prepare)),
            ..self
        }
    }

    pub fn name(&self) -> String {
        self.spec.lock().name.clone()
    }

    pub(crate) fn log(&self) -> PathBuf {
        self.spec.lock().log.clone()
    }

    /// Sets the program for the next start.
    pub(crate) fn set_program(&self, program: PathBuf) {
        self.spec.lock().program = program;
    }

    /// Sets an environment variable for the next start.
    pub fn set(&self, variable: &str, value: &str) {
        let mut spec = self.spec.lock();
        spec.environment.retain(|(name, _)| name != variable);
        spec.environment
            .push((variable.to_owned(), value.to_owned()));
    }

    pub(crate) fn run_in_task(self: &Arc<Self>, task: &'static str, tasks: &Tasks) {
        let child = self.clone();
        tasks.spawn(task, async move {
            child.run().await;
            Ok(())
        });
    }

    /// Starts the program, and restarts it until it is stopped.
    pub async fn run(&self) {
        // `stop` takes the receiver if it comes first, and then the program must not start.
        let Some(mut incoming) = self.incoming.lock().take() else {
            return;
        };
        let mut delays = restart_delays();
        let mut previous_starts = 0;
        loop {
            if !self.wait_until_allowed(&mut incoming).await {
                break;
            }
            let started_at = Instant::now();
            let reason = self.run_once(previous_starts, &mut incoming).await;
            previous_starts = previous_starts.saturating_add(1);
            let how = match reason {
                EndReason::Stopped => break,
                // A requested restart is not a crash: it has no delay and is not counted.
                EndReason::Restarted => continue,
                EndReason::Exited(how) => how,
            };
            let pause = next_delay(&mut delays, started_at.elapsed());
            self.report(&how, pause);
            self.status.send_modify(|status| status.restarts += 1);
            tokio::select! {
                () = tokio::time::sleep(pause) => {}
                request = incoming.recv() => match request {
                    Some(Request::Restart) => {}
                    Some(Request::Stop) | None => break,
                }
            }
        }
        self.status.send_modify(|status| status.stopped = true);
    }

    /// Prepares, starts and supervises one process until it ends.
    async fn run_once(
        &self,
        previous_starts: u32,
        incoming: &mut mpsc::Receiver<Request>,
    ) -> EndReason {
        let extra_arguments = tokio::select! {
            prepared = self.prepare(previous_starts) => match prepared {
                Ok(extra_arguments) => extra_arguments,
                Err(error) => return EndReason::Exited(format!("could not be prepared: {error:#}")),
            },
            request = incoming.recv() => return EndReason::by(request),
        };
        let mut running = match self.spawn(&extra_arguments) {
            Ok(running) => running,
            Err(error) => return EndReason::Exited(format!("could not be started: {error}")),
        };
        self.status
            .send_modify(|status| status.pid = running.process.id());
        if !*self.may_run.borrow() {
            // The process was taken down while it was being prepared.
            self.inject_fault(Fault::Kill);
        }
        let reason = self
            .supervise(&mut running, previous_starts, incoming)
            .await;
        self.status.send_modify(|status| status.pid = None);
        // Otherwise the watcher would kill this process id, which another process may have by then.
        running.notify_watcher().await;
        reason
    }

    /// Waits until the process ends or a request arrives. During a handover the successor replaces
    /// `running`.
    async fn supervise(
        &self,
        running: &mut Running,
        previous_starts: u32,
        incoming: &mut mpsc::Receiver<Request>,
    ) -> EndReason {
        loop {
            let request = tokio::select! {
                status = running.process.wait() => return EndReason::Exited(match status {
                    Ok(status) => describe(status),
                    Err(error) => format!("could not be supervised: {error}"),
                }),
                request = incoming.recv() => request,
            };
            let request = match request {
                Some(Request::Restart) => {
                    match self.hand_over(running, previous_starts, incoming).await {
                        Handover::Yes => continue,
                        Handover::No(request) => request,
                    }
                }
                Some(Request::Stop) | None => request,
            };
            terminate(&mut running.process, self.stop_timeout).await;
            return EndReason::by(request);
        }
    }

    /// Waits until the process may run. Returns false when a stop is requested first.
    async fn wait_until_allowed(&self, incoming: &mut mpsc::Receiver<Request>) -> bool {
        let mut may_run = self.may_run.subscribe();
        loop {
            tokio::select! {
                _ = may_run.wait_for(|may_run| *may_run) => return true,
                request = incoming.recv() => match request {
                    Some(Request::Restart) => {}
                    Some(Request::Stop) | None => return false,
                }
            }
        }
    }

    async fn prepare(&self, previous_starts: u32) -> anyhow::Result<Vec<String>> {
        match &self.prepare {
            Some(prepare) => prepare.prepare(previous_starts).await,
            None => Ok(Vec::new()),
        }
    }

    fn spawn(&self, extra_arguments: &[String]) -> std::io::Result<Running> {
        let spec = self.spec.lock();
        let log = std::fs::OpenOptions::new()
            .append(true)
            .create(true)
            .open(&spec.log)?;
        // The script ends with `exec`, so the id of this process is that of the program.
        let mut process = Command::new("sh")
            .args(["-c", WATCHER_SCRIPT, "hexcab-watcher"])
            .arg(&spec.program)
            .args(&spec.arguments)
            .args(extra_arguments)
            .env_clear()
            .envs(spec.environment.iter().map(|(name, value)| (name, value)))
            .stdin(Stdio::piped())
            .stdout(log.try_clone()?)
            .stderr(log)
            .process_group(0)
            .kill_on_drop(true)
            .spawn()?;
        // The pipe is kept separately, because `wait()` closes the standard input of the process.
        let pipe = process.stdin.take();
        Ok(Running { process, pipe })
    }

    fn report(&self, how: &str, pause: Duration) {
        // It was taken down on purpose, and stays down.
        if !*self.may_run.borrow() {
            return;
        }
        let spec = self.spec.lock();
        let name = &spec.name;
        let log = spec.log.display();
        terminal::warn(format_args!(
            "{name} {how}; restarting it in {:.1} s (log: {log})",
            pause.as_secs_f64()
        ));
    }
}

#[async_trait]
impl Process for Child {
    fn status(&self) -> ProcessStatus {
        *self.status.borrow()
    }

    fn inject_fault(&self, fault: Fault) -> bool {
        self.status()
            .pid
            .is_some_and(|pid| signal(pid, fault.signal()))
    }

    async fn take_down(&self) {
        // Before the kill, or the supervisor could restart the process in between.
        self.may_run.send_replace(false);
        self.inject_fault(Fault::Kill);
        let mut status = self.status.subscribe();
        let _result = status.wait_for(|status| status.pid.is_none()).await;
    }

    fn allow_restart(&self) {
        self.may_run.send_replace(true);
    }

    async fn restart(&self) {
        let mut status = self.status.subscribe();
        let previous_pid = self.status().pid;
        if self.requests.send(Request::Restart).await.is_ok() {
            let replaced = |status: &ProcessStatus| {
                status.stopped || (status.pid.is_some() && status.pid != previous_pid)
            };
            let _result = status.wait_for(replaced).await;
        }
    }

    /// A process whose loop has not started yet will not start any more.
    async fn stop(&self) {
        let never_ran = self.incoming.lock().take().is_some();
        if never_ran {
            self.status.send_modify(|status| status.stopped = true);
            return;
        }
        let _result = self.requests.send(Request::Stop).await;
        let mut status = self.status.subscribe();
        let _result = status.wait_for(|status| status.stopped).await;
    }

    async fn stop_immediately(&self) {
        let kill_what_runs = async {
            let mut status = self.status.subscribe();
            // One SIGKILL is not enough: a successor can replace the process meanwhile.
            while let Ok(status) = status
                .wait_for(|status| status.pid.is_some())
                .await
                .map(|status| *status)
            {
                if let Some(pid) = status.pid {
                    signal(pid, Signal::SIGKILL);
                }
                tokio::time::sleep(KILL_POLL).await;
            }
        };
        tokio::select! {
            () = self.stop() => {}
            () = kill_what_runs => {}
        }
    }
}

enum EndReason {
    Exited(String),
    Restarted,
    Stopped,
}

impl EndReason {
    fn by(request: Option<Request>) -> Self {
        match request {
            Some(Request::Restart) => Self::Restarted,
            Some(Request::Stop) | None => Self::Stopped,
        }
    }
}

/// Sends SIGTERM, and SIGKILL after the timeout. SIGCONT lets a process that was stopped by SIGSTOP
/// handle the signal.
pub async fn terminate(process: &mut TokioChild, timeout: Duration) {
    let Some(pid) = process.id() else { return };
    signal(pid, Signal::SIGTERM);
    signal(pid, Signal::SIGCONT);
    if tokio::time::timeout(timeout, process.wait()).await.is_err() {
        terminal::warn(format_args!(
            "process {pid} did not stop within {} s; killing it",
            timeout.as_secs()
        ));
        let _result = process.kill().await;
    }
}

fn describe(status: ExitStatus) -> String {
    use std::os::unix::process::ExitStatusExt as _;
    match (status.code(), status.signal()) {
        (Some(code), _) => format!("ended with exit code {code}"),
        (None, Some(signal)) => format!("was killed by signal {signal}"),
        (None, None) => "ended".to_owned(),
    }
}

fn restart_delays() -> ExponentialBackoff {
    ExponentialBuilder::new()
        .with_min_delay(BACKOFF_FIRST)
        .with_max_delay(BACKOFF_MAX)
        .without_max_times()
        .build()
}

fn next_delay(delays: &mut ExponentialBackoff, lived: Duration) -> Duration {
    if lived >= STABLE_AFTER {
        *delays = restart_delays();
    }
    delays.next().unwrap_or(BACKOFF_MAX)
}

#[cfg(test)]
mod tests;
