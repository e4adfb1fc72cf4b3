//! Inspects and restarts the city of a fleet's server, for commands that run as root.

use std::{
    ffi::OsStr,
    os::unix::fs::MetadataExt as _,
    path::{Path, PathBuf},
    process::Stdio,
    time::Duration,
};

use anyhow::{Context as _, bail, ensure};
use hexcab_stack::{control::StatusView, folder::CityFile};
use tokio::process::Command;

use crate::server::{Account, Layout, SERVICE, by_hand, systemctl};

/// The running binary. With this path, a user can run it who cannot enter its folder.
pub const THIS_PROGRAM: &str = "/proc/self/exe";
/// The health checks of all services take less.
const STATUS_TIMEOUT: Duration = Duration::from_secs(20);
/// An error message has at most this many lines, with the end of a service's log.
const ERROR_LINES_MAX: usize = 30;
/// The lines that are shown of a log that does not end with an error.
const TAIL_LINES: usize = 4;

/// A call of a `hexcab` binary as the server's user.
pub fn as_user(account: Account, program: impl AsRef<OsStr>) -> Command {
    let mut command = Command::new(program);
    command
        .arg0("hexcab")
        .env_clear()
        .env("PATH", "/usr/local/bin:/usr/bin:/bin")
        .current_dir("/")
        .uid(account.uid)
        .gid(account.gid)
        .stdin(Stdio::null())
        .kill_on_drop(true);
    command
}

/// Runs the command and returns its result. If it fails, the error is its own message.
pub async fn output(mut command: Command) -> anyhow::Result<String> {
    let output = command.output().await.context("cannot run hexcab")?;
    if !output.status.success() {
        let said = String::from_utf8_lossy(&output.stderr);
        bail!("{}", last_error(&said).trim_start_matches("! "));
    }
    Ok(String::from_utf8_lossy(&output.stdout).trim().to_owned())
}

/// The binary that a city runs, also after its file was replaced.
pub fn program_of(city: &CityFile) -> PathBuf {
    format!("/proc/{}/exe", city.pid).into()
}

/// Whether the city runs this very file. Two builds can have the same version.
pub fn runs(city: &CityFile, program: &Path) -> bool {
    is_same_file(&program_of(city), program)
}

pub fn is_same_file(one: &Path, other: &Path) -> bool {
    let id = |path: &Path| path.metadata().ok().map(|file| (file.dev(), file.ino()));
    id(one).is_some() && id(one) == id(other)
}

/// What a binary says about itself, such as `hexcab 1.2.3`.
pub async fn version(program: &Path) -> String {
    let ask = async {
        // The server's user can choose which binary this is, so root must not run it.
        let mut command = as_user(Account::find().ok()??, program);
        command.arg("--version");
        output(command).await.ok()
    };
    ask.await.unwrap_or_else(|| "an unknown version".to_owned())
}

/// A property of a unit, such as `ActiveState`. It is empty if systemd does not answer.
pub fn unit_property(unit: &str, name: &str) -> String {
    let value = systemctl(&["show", "--value", "--property", name, unit]);
    value.unwrap_or_default().trim().to_owned()
}

pub async fn status(city: &CityFile) -> anyhow::Result<StatusView> {
    let ask = async {
        let client = reqwest::Client::builder().no_proxy().build()?;
        let request = client.get(format!("{}/status", city.control));
        let response = request.timeout(STATUS_TIMEOUT).send().await?;
        response.json::<StatusView>().await
    };
    // The URL contains a secret.
    ask.await
        .map_err(reqwest::Error::without_url)
        .context("hexcab does not answer")
}

/// One line for each service that is not healthy.
pub fn complaints(status: &StatusView) -> Vec<String> {
    status
        .services
        .iter()
        .filter_map(|service| {
            let complaint = service.complaint.as_ref()?;
            Some(format!(
                "{}: {complaint}; its log is {}",
                service.name, service.log
            ))
        })
        .collect()
}

/// Restarts the unit, and returns when all services are healthy. The error names the cause.
pub async fn restart(layout: &Layout) -> anyhow::Result<()> {
    systemctl(&["daemon-reload"])?;
    // `hexcab up` tells systemd when it is ready, and this call waits for that.
    if systemctl(&["restart", SERVICE]).is_err() {
        bail!("hexcab does not start. {}", last_messages(layout));
    }
    let (_, city) = CityFile::find(Some(&layout.data()))?;
    let complaints = complaints(&status(&city).await?);
    ensure!(complaints.is_empty(), "{}", complaints.join("\n"));
    Ok(())
}

/// The command that stops a city which systemd has not started, and waits for its end.
pub fn stop_by_hand(layout: &Layout) -> String {
    match CityFile::find(Some(&layout.data())) {
        Ok((_, city)) => format!("kill {0} && tail --pid {0} -f /dev/null", city.pid),
        Err(_) => "end the process `hexcab up`".to_owned(),
    }
}

pub fn restart_advice(layout: &Layout) -> String {
    if layout.has_systemd() {
        format!("restart it: sudo systemctl restart {SERVICE}")
    } else {
        let stop = stop_by_hand(layout);
        format!(
            "restart it as root:\n{stop}\n{}",
            by_hand::start_city(layout)
        )
    }
}

/// The end of what `hexcab up` has printed, with a heading. It is empty if there is no log.
pub fn last_messages(layout: &Layout) -> String {
    let log = if layout.has_systemd() {
        std::process::Command::new("journalctl")
            .args(["--quiet", "--no-pager", "--output=cat", "--unit", SERVICE])
            .arg(format!("--lines={ERROR_LINES_MAX}"))
            .output()
            .map(|output| output.stdout)
    } else {
        std::fs::read(by_hand::log(layout))
    };
    let end = last_error(&String::from_utf8_lossy(&log.unwrap_or_default()));
    if end.is_empty() {
        end
    } else {
        format!("Its log ends with:\n{end}")
    }
}

/// The end of a log, from its last warning or error if that is near the end.
fn last_error(log: &str) -> String {
    let lines: Vec<&str> = log.lines().collect();
    let end = &lines[lines.len().saturating_sub(ERROR_LINES_MAX)..];
    let first = end
        .iter()
        .rposition(|line| line.starts_with("! "))
        .unwrap_or(end.len().saturating_sub(TAIL_LINES));
    end[first..].join("\n")
}

/// The path of a page of the manual: the installed one, or else that in the sources.
pub fn documentation(page: &str) -> String {
    let program = std::env::current_exe().unwrap_or_default();
    let prefix = program.ancestors().nth(2);
    prefix
        .map(|prefix| prefix.join("share/doc/hexcab/docs").join(page))
        .filter(|path| path.is_file())
        .map_or_else(|| format!("docs/{page}"), |path| path.display().to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_log_is_shown_from_its_last_error() {
        let log = "! old\nhexcab: starting\n! trip did not start\nits last line\n";
        assert_eq!(last_error(log), "! trip did not start\nits last line");
        let long_ago = format!("! old\n{}", "fine\n".repeat(ERROR_LINES_MAX));
        assert_eq!(last_error(&long_ago), ["fine"; TAIL_LINES].join("\n"));
    }

    #[test]
    fn a_replaced_program_is_not_the_one_that_runs() {
        let city = CityFile {
            pid: std::process::id(),
            ..CityFile::default()
        };
        assert!(runs(&city, &std::env::current_exe().unwrap()));
        assert!(!runs(&city, tempfile::NamedTempFile::new().unwrap().path()));
        assert!(!runs(&CityFile::default(), Path::new("/nowhere")));
    }
}
