//! The PostgreSQL server of a test process that has no shared one, as under plain `cargo test`.

use std::{
    fs::{self, Permissions},
    os::unix::{fs::PermissionsExt as _, process::CommandExt as _},
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
    sync::OnceLock,
};

use hexcab_pg::embedded;
use nix::{
    sys::statvfs::statvfs,
    unistd::{AccessFlags, access},
};

use crate::leftovers;

/// Prefix of the server's folder. The process id follows.
const PREFIX: &str = "hexcab-test-pg-";
/// A database has 300 files, and deleting those of one test binary from a disk takes minutes.
const MEMORY: &str = "/dev/shm";
/// With less free space in [`MEMORY`], the databases are on the disk.
const MEMORY_NEEDED_BYTES: u128 = 8_000_000_000;
/// Waits for the end of its input, and up to 30 s for the server, which stops at the same time.
const REMOVE_FOLDER: &str = r#"
read -r _
for _ in $(seq 300); do
  [ -e "$1/pg/data/postmaster.pid" ] || break
  sleep 0.1
done
rm -rf "$1"
"#;

/// Starts the server of this process once. It stops when the process ends. Blocks.
pub(crate) fn url() -> String {
    static OWN: OnceLock<(embedded::Postgres, Child)> = OnceLock::new();
    let (postgres, _remover) = OWN.get_or_init(|| {
        let folder = create_folder();
        let remover = remove_when_input_ends(&folder);
        // The server's handles need a runtime for as long as the process lives.
        let runtime = tokio::runtime::Builder::new_multi_thread()
            .worker_threads(1)
            .enable_all()
            .build()
            .expect("create a runtime");
        let options = embedded::Options::for_tests(folder.join("pg"));
        let postgres = runtime
            .block_on(embedded::Postgres::start(options))
            .expect("start Postgres");
        std::mem::forget(runtime);
        (postgres, remover)
    });
    postgres.url("")
}

fn create_folder() -> PathBuf {
    let parent = if has_room_in_memory() {
        PathBuf::from(MEMORY)
    } else {
        std::env::temp_dir()
    };
    // Those whose remover was killed.
    leftovers::remove(Path::new(MEMORY), PREFIX);
    leftovers::remove(&std::env::temp_dir(), PREFIX);
    let folder = tempfile::Builder::new()
        .prefix(&format!("{PREFIX}{}-", std::process::id()))
        .tempdir_in(parent)
        .expect("create a temporary directory")
        .keep();
    // A server that root starts runs as another user.
    fs::set_permissions(&folder, Permissions::from_mode(0o755)).expect("open the directory");
    folder
}

fn has_room_in_memory() -> bool {
    access(MEMORY, AccessFlags::W_OK).is_ok()
        && statvfs(MEMORY).is_ok_and(|memory| {
            u128::from(memory.blocks_available()) * u128::from(memory.fragment_size())
                >= MEMORY_NEEDED_BYTES
        })
}

/// The input of the returned process ends with this process, even after `kill -9`.
fn remove_when_input_ends(folder: &Path) -> Child {
    Command::new("sh")
        .args(["-c", REMOVE_FOLDER, "sh"])
        .arg(folder)
        .stdin(Stdio::piped())
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        // Ctrl-C signals the whole process group of the tests.
        .process_group(0)
        .spawn()
        .expect("start sh")
}
