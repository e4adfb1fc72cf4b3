//! Stops the processes and removes the folders of a task, however xtask ends.
//!
//! xtask handles no signals, because SIGKILL cannot be handled anyway. When a task returns or
//! panics, `Drop` cleans up. When a signal ends xtask, a watchdog does it: a second process of this
//! program, which waits for the end of a pipe that only xtask holds open.

use std::{
    io,
    os::unix::process::CommandExt as _,
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
    time::{Duration, Instant},
};

use anyhow::{Context as _, bail};
use nix::{
    sys::signal::{SigSet, Signal, kill, killpg},
    unistd::Pid,
};

use crate::{environment, process, terminal, workspace::Workspace};

/// The task of the watchdog. Its arguments are a process id, which is negative for a process group,
/// the seconds between SIGTERM and SIGKILL, and folders.
pub const TASK: &str = "watchdog";
/// The usual time between SIGTERM and SIGKILL.
const STOP_TIMEOUT: Duration = Duration::from_secs(20);
const STOP_POLL: Duration = Duration::from_millis(50);

/// Folders that are removed when this value is dropped.
#[derive(Debug, Default)]
pub struct Folders(Vec<PathBuf>);

impl Folders {
    pub fn add(&mut self, folder: &Path) {
        self.0.push(folder.to_owned());
    }

    fn remove(&mut self) {
        for folder in self.0.drain(..) {
            if let Err(error) = process::remove(&folder) {
                terminal::error(&error);
            }
        }
    }
}

impl Drop for Folders {
    fn drop(&mut self) {
        self.remove();
    }
}

/// A process in the background, with its folders and a process group that others can join.
#[derive(Debug)]
pub struct Background {
    pub leader: Child,
    folders: Folders,
    watchdog: Option<Watchdog>,
}

impl Background {
    /// Starts a command of `hexcab`.
    pub fn start(
        workspace: &Workspace,
        mut command: Command,
        folders: Folders,
    ) -> anyhow::Result<Self> {
        command
            .env(
                environment::EXIT_WITH_PARENT,
                std::process::id().to_string(),
            )
            .stdin(Stdio::null())
            .process_group(0);
        let mut background = Self {
            leader: process::spawn(&mut command)?,
            folders,
            watchdog: None,
        };
        let group = -pid(&background.leader).as_raw();
        let watchdog = Watchdog::start(workspace, group, STOP_TIMEOUT, &background.folders.0)?;
        background.watchdog = Some(watchdog);
        Ok(background)
    }

    /// Lets the command run in this process group, so that it is stopped with the group.
    pub fn adopt(&self, command: &mut Command) {
        command.process_group(pid(&self.leader).as_raw());
    }
}

impl Drop for Background {
    fn drop(&mut self) {
        let leader = pid(&self.leader);
        let _has_ended = killpg(leader, Signal::SIGTERM);
        // The leader stops its own children, which write to the folders until then.
        let _status = self.leader.wait();
        self.folders.remove();
    }
}

/// A program in a session of its own. What it has started is stopped when this value is dropped.
///
/// Linux's autogroups share the CPU among sessions, and each process of PostgreSQL has its own. In
/// the session of the user's shell, a test would share the part of one database connection with all
/// other tests, and with whatever else the user runs.
#[derive(Debug)]
pub struct Session {
    pub leader: Child,
    stop_timeout: Duration,
    _watchdog: Watchdog,
}

impl Session {
    /// `setsid` keeps the process id, unless the command is given a process group.
    pub fn command(program: &Path) -> Command {
        let mut command = environment::command("setsid");
        command.arg(program);
        command
    }

    /// `command` comes from [`Self::command`].
    pub fn start(workspace: &Workspace, command: &mut Command) -> anyhow::Result<Self> {
        Self::with_stop_timeout(workspace, command, STOP_TIMEOUT)
    }

    /// Like [`Self::start`], for a program that needs this time to clean up after SIGTERM.
    pub(crate) fn with_stop_timeout(
        workspace: &Workspace,
        command: &mut Command,
        stop_timeout: Duration,
    ) -> anyhow::Result<Self> {
        let leader = process::spawn(command)?;
        Ok(Self {
            _watchdog: Watchdog::start(workspace, -pid(&leader).as_raw(), stop_timeout, &[])?,
            stop_timeout,
            leader,
        })
    }

    /// Stops the program and what it has started, and waits for the program.
    pub(crate) fn stop(&mut self) -> io::Result<()> {
        let group = pid(&self.leader);
        let _has_ended = killpg(group, Signal::SIGTERM);
        if process::wait_for(&mut self.leader, self.stop_timeout)?.is_none() {
            let _has_ended = killpg(group, Signal::SIGKILL);
        }
        self.leader.wait().map(drop)
    }
}

impl Drop for Session {
    fn drop(&mut self) {
        let _has_ended = killpg(pid(&self.leader), Signal::SIGTERM);
    }
}

/// Cleans up if xtask ends while this value exists.
#[derive(Debug)]
pub struct Watchdog(Child);

impl Watchdog {
    pub fn for_process(workspace: &Workspace, child: &Child) -> anyhow::Result<Self> {
        Self::start(workspace, pid(child).as_raw(), STOP_TIMEOUT, &[])
    }

    fn start(
        workspace: &Workspace,
        target: i32,
        stop_timeout: Duration,
        folders: &[PathBuf],
    ) -> anyhow::Result<Self> {
        let mut command = environment::command(&workspace.xtask);
        command
            .args([TASK, &target.to_string()])
            .arg(stop_timeout.as_secs().to_string())
            .args(folders)
            .stdin(Stdio::piped())
            // Ctrl-C and the timeouts of CI signal the whole process group of xtask.
            .process_group(0);
        process::spawn(&mut command).map(Self)
    }
}

impl Drop for Watchdog {
    fn drop(&mut self) {
        // First the signal: `wait` closes the pipe, which would start the cleanup.
        let _has_ended = self.0.kill();
        let _status = self.0.wait();
    }
}

/// The watchdog's process.
pub fn after_parent(arguments: &[&str]) -> anyhow::Result<()> {
    let [target, seconds, folders @ ..] = arguments else {
        bail!("a process id or a timeout is missing");
    };
    let timeout = Duration::from_secs(seconds.parse().context("the timeout is not a number")?);
    let target = Pid::from_raw(target.parse().context("the process id is not a number")?);
    // Some supervisors send SIGTERM to every descendant of a job.
    SigSet::from_iter([Signal::SIGTERM, Signal::SIGINT, Signal::SIGHUP]).thread_block()?;
    io::copy(&mut io::stdin(), &mut io::sink())?;
    stop(target, timeout);
    Folders(folders.iter().map(PathBuf::from).collect()).remove();
    Ok(())
}

fn stop(target: Pid, timeout: Duration) {
    let began = Instant::now();
    let mut exists = kill(target, Signal::SIGTERM).is_ok();
    while exists && began.elapsed() < timeout {
        std::thread::sleep(STOP_POLL);
        exists = kill(target, None).is_ok();
    }
    if exists {
        let _has_ended = kill(target, Signal::SIGKILL);
    }
}

fn pid(child: &Child) -> Pid {
    Pid::from_raw(child.id().cast_signed())
}
