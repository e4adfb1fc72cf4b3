//! Runs `hexcab up` and other commands for the city in a folder.

use std::{
    path::Path,
    process::{Output, Stdio},
    time::Duration,
};

use hexcab_stack::folder::CityFile;
use tokio::process::{Child, Command};

pub const HEXCAB: &str = env!("CARGO_BIN_EXE_hexcab");
const POLL: Duration = Duration::from_millis(100);

pub fn command(program: &Path, dir: &Path, line: &str) -> Command {
    let mut command = Command::new(program);
    command
        .args(line.split(' '))
        .arg("--dir")
        .arg(dir)
        .env_remove("HEXCAB_STACK")
        .env_remove("HEXCAB_DATA")
        // Other tests must not find this city as the one that was started last.
        .env_remove("HOME")
        .env("HEXCAB_EXIT_WITH_PARENT", std::process::id().to_string())
        .stdin(Stdio::null())
        .kill_on_drop(true);
    command
}

pub async fn run(dir: &Path, line: &str) -> Output {
    let mut command = command(Path::new(HEXCAB), dir, line);
    command.output().await.unwrap()
}

/// `hexcab up` has its own time limit, and ends when it is over.
pub async fn wait_until_started(mut up: Command, dir: &Path) -> (Child, CityFile) {
    let mut launcher = up.spawn().unwrap();
    loop {
        if let Ok((_, city)) = CityFile::find(Some(dir)) {
            return (launcher, city);
        }
        assert_eq!(launcher.try_wait().unwrap(), None, "hexcab up has ended");
        tokio::time::sleep(POLL).await;
    }
}
