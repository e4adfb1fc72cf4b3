//! The Postgres server and the temporary folders that all test binaries of a run share.

use std::{
    fs::{self, File},
    io::{BufRead as _, BufReader, Write as _},
    os::unix::fs::MetadataExt as _,
    path::{Path, PathBuf},
    process::{Command, Stdio},
};

use anyhow::{Context as _, ensure};
use nix::{
    sys::statvfs::statvfs,
    unistd::{AccessFlags, access, geteuid},
};

use crate::{
    cleanup::{Background, Folders},
    environment, process, terminal,
    workspace::{self, Workspace, unique_folder},
};

/// A database has 300 files, and deleting those of all tests from a disk takes minutes.
const MEMORY: &str = "/dev/shm";
/// With less free space in [`MEMORY`], the databases are on the disk.
const MEMORY_NEEDED_BYTES: u128 = 4_096_000_000;
const PREFIX: &str = "hexcab-test";

/// Dropping it stops the server, and removes the folders.
#[derive(Debug)]
pub struct Postgres {
    /// The `TMPDIR` of the tests.
    temporary: PathBuf,
    url: String,
    server: Background,
}

impl Postgres {
    pub fn start(workspace: &Workspace) -> anyhow::Result<Self> {
        remove_abandoned_folders();
        let mut folders = Folders::default();
        let temporary = unique_folder(&workspace::temporary(), PREFIX)?;
        folders.add(&temporary);
        let databases = if has_room_in_memory() {
            let prefix = format!("{PREFIX}.{}", std::process::id());
            unique_folder(Path::new(MEMORY), &prefix)?
        } else {
            unique_folder(&temporary, "databases")?
        };
        folders.add(&databases);

        let mut command = environment::command(workspace.binary("hexcab"));
        command
            .args(["postgres", "--fast", "--dir"])
            .arg(databases.join("pg"))
            .env("TMPDIR", &temporary)
            .stdout(Stdio::piped());
        let mut server = Background::start(workspace, command, folders)?;
        let stdout = server.leader.stdout.take().expect("stdout is a pipe");
        let url = BufReader::new(stdout)
            .lines()
            .next()
            .context("Postgres did not start")??;
        Ok(Self {
            temporary,
            url,
            server,
        })
    }

    /// Lets a command use this server.
    pub fn connect(&self, command: &mut Command) {
        command
            .env("HEXCAB_TEST_POSTGRES", &self.url)
            .env("TMPDIR", &self.temporary);
    }

    /// Drops the databases of a test process, whose id is in their names. Without psql they stay
    /// until the end of the run.
    pub fn drop_databases(&self, process_id: u32, output: &File) -> anyhow::Result<()> {
        let Ok(psql) = which::which("psql") else {
            return Ok(());
        };
        let mut command = environment::command(psql);
        command
            .args(["--quiet", "--no-psqlrc", "--output", "/dev/null"])
            .arg(format!("{}/postgres", self.url.trim_end_matches('/')))
            .env("PGCONNECT_TIMEOUT", "300")
            .env("PGOPTIONS", "-c statement_timeout=5min")
            .stdin(Stdio::piped())
            .stdout(output.try_clone()?)
            .stderr(output.try_clone()?);
        self.server.adopt(&mut command);
        let mut psql = process::spawn(&mut command)?;
        // `--command` does not accept SQL together with `\gexec`.
        let written = writeln!(
            psql.stdin.take().expect("stdin is a pipe"),
            "SELECT format('DROP DATABASE %I WITH (FORCE)', datname) FROM pg_database \
             WHERE datname ~ '^test_.*_{process_id}_[0-9]+$' \\gexec"
        );
        let status = psql.wait()?;
        ensure!(status.success(), "psql ended with {status}");
        Ok(written?)
    }
}

fn has_room_in_memory() -> bool {
    access(MEMORY, AccessFlags::W_OK).is_ok()
        && statvfs(MEMORY).is_ok_and(|memory| {
            u128::from(memory.blocks_available()) * u128::from(memory.fragment_size())
                >= MEMORY_NEEDED_BYTES
        })
}

/// Frees the memory of runs that were killed together with their watchdog.
fn remove_abandoned_folders() {
    for entry in fs::read_dir(MEMORY).into_iter().flatten().flatten() {
        let is_ours = entry
            .metadata()
            .is_ok_and(|metadata| metadata.uid() == geteuid().as_raw());
        let has_ended = owner(&entry.file_name().to_string_lossy())
            .is_some_and(|id| !Path::new(&format!("/proc/{id}")).exists());
        if is_ours
            && has_ended
            && let Err(error) = process::remove(&entry.path())
        {
            terminal::error(&error);
        }
    }
}

/// The id of the process that has created a folder in [`MEMORY`].
fn owner(folder: &str) -> Option<u32> {
    let (id, _random) = folder
        .strip_prefix(PREFIX)?
        .strip_prefix('.')?
        .split_once('.')?;
    id.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_folders_of_databases_have_an_owner() {
        assert_eq!(owner("hexcab-test.4711.a1B2c3"), Some(4711));
        for other in ["hexcab-test.123456", "hexcab-tests.1.a", "PostgreSQL.4711"] {
            assert_eq!(owner(other), None, "{other}");
        }
    }
}
