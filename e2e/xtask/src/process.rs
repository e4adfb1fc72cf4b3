//! Runs other programs, and passes their exit codes on.

use std::{
    fmt,
    os::unix::process::{CommandExt as _, ExitStatusExt as _},
    path::Path,
    process::{Child, Command, ExitStatus, Stdio},
    time::{Duration, Instant},
};

use anyhow::{Context as _, ensure};

use crate::{cleanup::Watchdog, environment, workspace::Workspace};

const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// A program has failed and has said why. xtask ends with the same code and adds no message.
#[derive(Debug)]
pub struct Failed {
    pub exit_code: u8,
}

impl fmt::Display for Failed {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "exit code {}", self.exit_code)
    }
}

impl std::error::Error for Failed {}

/// The exit code as a shell reports it: 128 + N if signal N has ended the process.
pub fn exit_code(status: ExitStatus) -> u8 {
    let code = status.code().or(status.signal().map(|signal| 128 + signal));
    code.and_then(|code| u8::try_from(code).ok()).unwrap_or(1)
}

pub fn spawn(command: &mut Command) -> anyhow::Result<Child> {
    command.spawn().with_context(|| cannot_run(command))
}

/// Runs a program to its end. If xtask ends first, the program is stopped.
///
/// # Errors
/// [`Failed`] if the exit code is not 0.
pub fn run(workspace: &Workspace, command: &mut Command) -> anyhow::Result<()> {
    let mut child = spawn(command)?;
    let _watchdog = Watchdog::for_process(workspace, &child)?;
    let exit_code = exit_code(child.wait()?);
    ensure!(exit_code == 0, Failed { exit_code });
    Ok(())
}

/// `None` if the program still runs after this time.
pub(crate) fn wait_for(child: &mut Child, time: Duration) -> std::io::Result<Option<ExitStatus>> {
    let deadline = Instant::now() + time;
    while child.try_wait()?.is_none() && Instant::now() < deadline {
        std::thread::sleep(POLL_INTERVAL);
    }
    child.try_wait()
}

/// Runs a short program and returns what it has printed.
pub fn stdout(command: &mut Command) -> anyhow::Result<String> {
    let output = spawn(command.stdout(Stdio::piped()))?.wait_with_output()?;
    ensure!(
        output.status.success(),
        "{} ended with {}",
        command.get_program().display(),
        output.status
    );
    Ok(String::from_utf8(output.stdout)?)
}

/// Replaces xtask by the program, which then gets the signals. Returns only if that fails.
pub fn exec(command: &mut Command) -> anyhow::Result<()> {
    Err(command.exec()).with_context(|| cannot_run(command))
}

/// Removes a folder if it exists. Unlike `remove_dir_all`, `rm` continues after an error.
pub fn remove(folder: &Path) -> anyhow::Result<()> {
    let status = spawn(environment::command("rm").arg("-rf").arg(folder))?.wait()?;
    ensure!(status.success(), "cannot remove {}", folder.display());
    Ok(())
}

fn cannot_run(command: &Command) -> String {
    format!("cannot run {}", command.get_program().display())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_signal_has_the_exit_code_that_a_shell_reports() {
        assert_eq!(exit_code(ExitStatus::from_raw(0)), 0);
        assert_eq!(exit_code(ExitStatus::from_raw(101 << 8)), 101);
        assert_eq!(exit_code(ExitStatus::from_raw(9)), 137);
    }
}
