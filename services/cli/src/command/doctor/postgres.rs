//! Checks whether the running PostgreSQL has the updates that are installed. The package restarts
//! only the clusters that it has created itself.

use std::{fmt, process::Command, time::Duration};

use hexcab_pg::embedded::Binaries;

use super::finding::Finding;
use crate::{
    backup::server::Server,
    server::{Layout, SERVICE, by_hand, programs},
    supervision::stop_by_hand,
};

const SUBJECT: &str = "postgres update";
const QUERY_TIMEOUT: Duration = Duration::from_secs(10);

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Version {
    major: u32,
    minor: u32,
}

impl Version {
    /// Finds the first version in a text such as `postgres (PostgreSQL) 15.18 (Debian 15.18-1)`.
    fn find(text: &str) -> Option<Self> {
        text.split_whitespace().find_map(|word| {
            let (major, minor) = word.split_once('.')?;
            Some(Self {
                major: major.parse().ok()?,
                minor: minor.parse().ok()?,
            })
        })
    }
}

impl fmt::Display for Version {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}.{}", self.major, self.minor)
    }
}

/// Returns nothing if the server does not answer or its programs are missing, which other checks
/// report.
pub async fn check(layout: &Layout, url: &str) -> Option<Finding> {
    let running = tokio::time::timeout(QUERY_TIMEOUT, running_version(url))
        .await
        .ok()??;
    Some(compare(layout, running, installed_version(running.major)?))
}

async fn running_version(url: &str) -> Option<Version> {
    let server = Server::open(url).await.ok()?;
    let mut connection = server.connect("postgres").await.ok()?;
    let text: String = sqlx::query_scalar("SHOW server_version")
        .fetch_one(&mut connection)
        .await
        .ok()?;
    Version::find(&text)
}

/// The version that the next start uses.
fn installed_version(major: u32) -> Option<Version> {
    let binaries = Binaries::installed()
        .into_iter()
        .find(|binaries| binaries.major == major.to_string())?;
    let text = programs::output(Command::new(binaries.program("postgres")).arg("--version"));
    Version::find(&text.ok()?)
}

fn compare(layout: &Layout, running: Version, installed: Version) -> Finding {
    if running >= installed {
        return Finding::good(SUBJECT, format!("{running} runs, and none is waiting"));
    }
    let restart = if layout.has_systemd() {
        format!("sudo systemctl restart {SERVICE}")
    } else {
        format!("{}\n{}", stop_by_hand(layout), by_hand::start_city(layout))
    };
    Finding::note(
        SUBJECT,
        format!(
            "{running} runs, but {installed} is installed. Its security fixes apply after a \
             restart:\n{restart}"
        ),
    )
}

#[cfg(test)]
mod tests {
    use hexcab_pg::embedded::{Options, Postgres};

    use super::{
        super::finding::Severity::{Good, Note},
        *,
    };

    #[test]
    fn an_older_running_version_is_named_with_the_command_that_restarts_it() {
        let root = tempfile::tempdir().unwrap();
        let layout = Layout::under(root.path());
        std::fs::create_dir_all(layout.path("run/systemd/system")).unwrap();
        let installed = Version::find("postgres (PostgreSQL) 15.10 (Debian 15.10-0+deb12u1)");
        let check = |running| compare(&layout, Version::find(running).unwrap(), installed.unwrap());
        assert_eq!(check("15.10").severity, Good);
        let older = check("15.9 (Debian 15.9-0+deb12u1)");
        assert_eq!(older.severity, Note);
        assert!(older.message.starts_with("15.9 runs, but 15.10 is"));
        assert!(older.message.ends_with("systemctl restart hexcab.service"));
    }

    #[tokio::test]
    async fn a_server_that_has_just_started_has_the_installed_version() {
        let dir = tempfile::tempdir().unwrap();
        let postgres = Postgres::start(Options::for_tests(dir.path()))
            .await
            .unwrap();
        let running = running_version(&postgres.url("postgres")).await.unwrap();
        assert_eq!(installed_version(running.major), Some(running));
        postgres.stop().await;
    }
}
