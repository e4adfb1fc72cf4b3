//! Replaces a running process without an interruption. The successor starts while the old process
//! still works, and listens on the same ports. When the successor is ready, the old process gets
//! SIGTERM and ends after its open work.
//!
//! Invariant: the old process is not stopped before the new one is ready. The processes share their
//! ports with `SO_REUSEPORT`, see `hexcab_chassis::listen`.
//!
//! A single machine has no load balancer, and a closed port refuses calls. Passing the socket on,
//! as systemd does, needs unsafe code, and calls to a dead service would wait instead of failing.
//! The price is a gap of some microseconds before the old port closes. A client that was silent for
//! longer than `http.leave_ms` can also lose a request as its connection closes, and must retry it.

use std::{path::Path, time::Duration};

use tokio::{sync::mpsc, time::Instant};

use super::{Child, Request, Running, terminate};
use crate::{running::READY_TIMEOUT, terminal};

/// How often to check whether the successor is ready.
const READY_POLL: Duration = Duration::from_millis(20);

pub(super) enum Handover {
    /// The successor has replaced the old process.
    Yes,
    /// Nothing has changed. The caller must handle this request instead.
    No(Option<Request>),
}

impl Child {
    /// Starts a successor of `running`, and replaces `running` with it when it is ready.
    pub(super) async fn hand_over(
        &self,
        running: &mut Running,
        previous_starts: u32,
        incoming: &mut mpsc::Receiver<Request>,
    ) -> Handover {
        let not_replaced = Handover::No(Some(Request::Restart));
        let Some(ready) = self.spec.lock().ready.clone() else {
            return not_replaced;
        };
        let Ok(extra_arguments) = self.prepare(previous_starts).await else {
            return not_replaced;
        };
        let Ok(mut next) = self.spawn(&extra_arguments) else {
            return not_replaced;
        };
        let failure = tokio::select! {
            is_ready = wait_until_ready(&mut next, &ready) => (!is_ready).then_some(Some(Request::Restart)),
            request = incoming.recv() => Some(request),
        };
        if let Some(request) = failure {
            let name = self.name();
            terminal::warn(format_args!(
                "{name}: the new process did not become ready; the old one keeps running until it is restarted"
            ));
            let _result = next.process.kill().await;
            next.notify_watcher().await;
            return Handover::No(request);
        }
        self.status
            .send_modify(|status| status.pid = next.process.id());
        let mut old = std::mem::replace(running, next);
        terminate(&mut old.process, self.stop_timeout).await;
        old.notify_watcher().await;
        Handover::Yes
    }
}

/// Waits until the successor is ready. Returns false when it ends first or takes longer than
/// [`READY_TIMEOUT`].
async fn wait_until_ready(next: &mut Running, ready: &Path) -> bool {
    let Some(pid) = next.process.id() else {
        return false;
    };
    let until = Instant::now() + READY_TIMEOUT;
    while Instant::now() < until {
        let log = std::fs::read_to_string(ready).unwrap_or_default();
        // The old process has written the same file, so only the id shows who is ready.
        if log.trim() == pid.to_string() {
            return true;
        }
        if !matches!(next.process.try_wait(), Ok(None)) {
            return false;
        }
        tokio::time::sleep(READY_POLL).await;
    }
    false
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use hexcab_chassis::Tasks;

    use super::{super::Spec, *};
    use crate::process::Process as _;

    /// A program that logs its start and its end, and reports that it is ready.
    fn logging_program(dir: &Path) -> Arc<Child> {
        let dir = dir.display();
        let script = format!(
            "trap 'echo end >>{dir}/events; exit 0' TERM; echo begin >>{dir}/events
             while :; do echo $$ >{dir}/ready; sleep 0.02; done"
        );
        let child = Child::new(Spec {
            name: "logging_program".into(),
            program: "/bin/sh".into(),
            arguments: vec!["-c".into(), script],
            environment: vec![("PATH".into(), "/usr/bin:/bin".into())],
            log: format!("{dir}/log").into(),
            ready: Some(format!("{dir}/ready").into()),
        });
        Arc::new(Child {
            stop_timeout: hexcab_testkit::TEST_TIMEOUT,
            ..child
        })
    }

    #[tokio::test]
    async fn the_old_process_ends_when_the_new_one_is_ready() {
        let dir = tempfile::tempdir().unwrap();
        let child = logging_program(dir.path());
        let tasks = Tasks::new();
        child.run_in_task("child", &tasks);
        let log = || std::fs::read_to_string(dir.path().join("events")).unwrap_or_default();
        let has = async |text: &str| {
            hexcab_testkit::eventually(|| async { (log() == text).then_some(()) }).await;
        };
        has("begin\n").await;
        child.restart().await;
        has("begin\nbegin\nend\n").await;
        assert_eq!(
            child.status().restarts,
            0,
            "a requested restart does not count as a crash"
        );

        child.take_down().await;
        assert_eq!(child.status().pid, None);
        child.allow_restart();
        has("begin\nbegin\nend\nbegin\n").await;
        child.stop().await;
        tasks.stop(Duration::from_secs(5)).await;
    }
}
