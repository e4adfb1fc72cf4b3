//! Runs the programs with which a server is administered.

use std::{
    path::PathBuf,
    process::{Command, Stdio},
};

use anyhow::{Context as _, bail, ensure};
use hexcab_stack::terminal;

/// `su` without a dash leaves the folders `sbin` out of `PATH`.
const SYSTEM_PATH: &str = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
/// The number of lines at the end of a program's messages that an error shows.
const LINES_SHOWN: usize = 5;

/// Returns the path of a program of the system, if it is installed.
pub fn find(name: &str) -> Option<PathBuf> {
    which::which_in(name, Some(SYSTEM_PATH), "/").ok()
}

/// A call of a program of the system, which reads nothing from the terminal.
pub fn command(name: &str) -> Command {
    let mut command = Command::new(name);
    command
        .env("PATH", SYSTEM_PATH)
        .current_dir("/")
        .stdin(Stdio::null());
    command
}

/// Runs the program, and returns what it has printed.
///
/// # Errors
/// Fails with the program's last messages if its exit code is not 0.
pub fn output(command: &mut Command) -> anyhow::Result<String> {
    let words: Vec<_> = std::iter::once(command.get_program())
        .chain(command.get_args())
        .map(|word| word.to_string_lossy().into_owned())
        .collect();
    let call = words.join(" ");
    let output = command
        .output()
        .with_context(|| format!("cannot run `{call}`"))?;
    if !output.status.success() {
        let messages = String::from_utf8_lossy(&output.stderr);
        // Caddy writes its log as JSON, before the error.
        let lines: Vec<&str> = messages
            .lines()
            .filter(|line| !line.starts_with('{'))
            .collect();
        let last = lines[lines.len().saturating_sub(LINES_SHOWN)..].join("\n");
        bail!("`{call}` failed ({}): {last}", output.status);
    }
    Ok(String::from_utf8_lossy(&output.stdout).into_owned())
}

/// Runs `systemctl`, and returns what it has printed.
///
/// # Errors
/// Fails like [`output`].
pub fn systemctl(arguments: &[&str]) -> anyhow::Result<String> {
    output(command("systemctl").args(arguments))
}

/// Installs a Debian package.
pub(crate) fn install(package: &str) -> anyhow::Result<()> {
    ensure!(find("apt-get").is_some(), "this machine has no apt");
    terminal::step(format_args!("installing {package}"));
    let apt = |arguments: &[&str]| {
        let mut apt = command("apt-get");
        // A new machine is often busy with its automatic updates.
        apt.args(["--yes", "-o", "DPkg::Lock::Timeout=300"])
            .args(["-o", "Dpkg::Options::=--force-confold"])
            .args(arguments)
            .env("DEBIAN_FRONTEND", "noninteractive")
            // Otherwise Ubuntu restarts other services after the installation.
            .env("NEEDRESTART_MODE", "l");
        output(&mut apt)
    };
    let install = ["install", "--no-install-recommends", "--no-remove", package];
    if apt(&install).is_err() {
        apt(&["update"])?;
        apt(&install)?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_error_of_a_program_has_its_call_and_its_message() {
        let script = "echo '{log}' >&2; echo no room >&2; exit 3";
        let error = output(command("sh").args(["-c", script]))
            .unwrap_err()
            .to_string();
        assert!(error.starts_with("`sh -c"), "{error}");
        assert!(error.ends_with("(exit status: 3): no room"), "{error}");
    }
}
