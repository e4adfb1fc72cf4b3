//! Finds the processes of a server by their working directory. It considers only programs named
//! `postgres`, so that other programs in that folder are never signalled. Without `/proc` it finds
//! none.

use std::{fs, os::unix::fs::MetadataExt as _, path::Path};

use nix::{
    sys::signal::{Signal, kill},
    unistd::Pid,
};

/// The server of this data folder and its child processes, including those that outlived it.
pub fn server_processes(data: &Path) -> Vec<i32> {
    let Ok(all) = fs::read_dir("/proc") else {
        return Vec::new();
    };
    let pids = all
        .flatten()
        .filter_map(|entry| entry.file_name().to_str()?.parse().ok());
    pids.filter(|pid| serves(*pid, data)).collect()
}

fn serves(pid: i32, data: &Path) -> bool {
    let is_postgres = |program: &Path| {
        let name = program.file_name().unwrap_or_default();
        // The kernel appends " (deleted)" if the file was replaced.
        name.to_string_lossy().split(' ').next() == Some("postgres")
    };
    let process = Path::new("/proc").join(pid.to_string());
    fs::read_link(process.join("exe")).is_ok_and(|program| is_postgres(&program))
        && identity(data).is_some_and(|data| identity(&process.join("cwd")) == Some(data))
}

/// Device and inode. The path would not do: in another mount namespace, such as a container, the
/// same path is another folder.
fn identity(folder: &Path) -> Option<(u64, u64)> {
    let metadata = fs::metadata(folder).ok()?;
    Some((metadata.dev(), metadata.ino()))
}

/// Sends a signal. Does nothing if the process has exited.
pub fn signal(pid: i32, signal: Signal) {
    let _gone = kill(Pid::from_raw(pid), signal);
}
