//! The folder of a private server: `data/` (the Postgres cluster), `password` and `postgres.log`.
//!
//! - An incomplete cluster is created again. The file `made` marks a complete one, and reaches the
//!   disk after it.
//! - Files that root has copied without their owner are given back to the server's user.
//! - A pid file without a running server is removed. If the server runs, its owner may just have
//!   been killed, so it gets time to stop before the start fails.
//! - Processes that a killed server left behind are killed, because Postgres does not start beside
//!   them.

use std::{
    io::Write,
    os::unix::fs::{MetadataExt, OpenOptionsExt, PermissionsExt},
    path::{Path, PathBuf},
    time::Duration,
};

use nix::sys::signal::Signal;

use super::{
    Account, Binaries, Durability, EmbeddedError, USER, processes, supervised::SupervisedProcess,
    verifier::verifier,
};

/// How long a server whose owner died may take to stop. Its supervisor kills it after 23 s.
const HANDOVER_TIMEOUT: Duration = Duration::from_secs(30);
/// Pause between two checks for leftover processes.
const LEFTOVER_POLL: Duration = Duration::from_millis(10);
const LOG_TAIL_LINES: usize = 12;

/// Settings of a small server, because many of them run on one machine.
const SETTINGS: [&str; 14] = [
    "listen_addresses=127.0.0.1",
    "unix_socket_directories=",
    "max_connections=120",
    "shared_buffers=32MB",
    "huge_pages=off",
    "jit=off",
    "max_pred_locks_per_transaction=256",
    "max_parallel_workers_per_gather=0",
    "wal_level=minimal",
    "max_wal_senders=0",
    "max_wal_size=256MB",
    "random_page_cost=1.1",
    "timezone=UTC",
    "log_timezone=UTC",
];

/// A folder with a cluster, and how to run it.
#[derive(Debug)]
pub struct Cluster {
    pub dir: PathBuf,
    pub password: String,
    account: Option<Account>,
    binaries: Binaries,
}

impl Cluster {
    /// Prepares the folder: afterwards it has a cluster of an installed version and no server.
    pub async fn prepare(dir: &Path, durability: Durability) -> Result<Self, EmbeddedError> {
        std::fs::create_dir_all(dir).map_err(io("create the directory", dir))?;
        let dir = dir.canonicalize().map_err(io("find", dir))?;
        let account = Account::unprivileged(&dir)?;
        if let Some(account) = &account {
            account.chown(&dir)?;
            if dir
                .join("data")
                .metadata()
                .is_ok_and(|data| data.uid() == 0)
            {
                chown_content(account, &dir)?;
            }
            account.check_access(&dir)?;
        }
        std::fs::set_permissions(&dir, std::fs::Permissions::from_mode(0o700))
            .map_err(io("set the permissions of", &dir))?;
        let made = read_made(&dir.join("made"))?;
        let wanted = made.as_deref().map(str::trim);
        let binaries = Binaries::find(wanted.map(|major| (major, dir.as_path())))?;
        let password = if made.is_some() {
            let file = dir.join("password");
            std::fs::read_to_string(&file).map_err(io("read", &file))?
        } else {
            hex(&rand::random::<[u8; 24]>())
        };
        let cluster = Self {
            dir,
            password,
            account,
            binaries,
        };
        if made.is_none() {
            cluster.init(durability).await?;
        }
        cluster.wait_until_free().await?;
        Ok(cluster)
    }

    /// Without preloading, each connection loads plpgsql from the disk, where an update of the
    /// package can have put one that does not fit the running server. The command line overrides
    /// the configuration files, so it repeats the libraries that an administrator has set there.
    fn preloaded_libraries(&self) -> String {
        const SETTING: &str = "shared_preload_libraries";
        let files = ["postgresql.conf", "postgresql.auto.conf"]
            .map(|file| std::fs::read_to_string(self.data().join(file)).unwrap_or_default());
        let configured = files
            .iter()
            .flat_map(|text| text.lines())
            .filter_map(|line| line.split('#').next()?.trim().strip_prefix(SETTING))
            .map(|value| value.trim_matches([' ', '\t', '=', '\'']))
            .next_back();
        match configured {
            None | Some("") => format!("{SETTING}=plpgsql"),
            Some(libraries) => format!("{SETTING}=plpgsql,{libraries}"),
        }
    }

    /// Starts a supervised server on this port. `settings` override the defaults.
    pub fn spawn(
        &self,
        port: u16,
        durability: Durability,
        settings: &[String],
    ) -> Result<SupervisedProcess, EmbeddedError> {
        let mut arguments = vec!["-D".to_owned(), self.data().display().to_string()];
        let durable: &[&str] = match durability {
            Durability::Durable => &["fsync=on", "synchronous_commit=on"],
            // Without fsync but with synchronous commits: a killed server loses nothing, because
            // the kernel has the data.
            Durability::Test => &["fsync=off", "synchronous_commit=on"],
        };
        let port = format!("port={port}");
        let libraries = self.preloaded_libraries();
        let own = SETTINGS
            .iter()
            .chain(durable)
            .copied()
            .chain([&*port, &*libraries]);
        // If a setting occurs twice, Postgres uses the last one.
        for setting in own.chain(settings.iter().map(String::as_str)) {
            arguments.extend(["-c".to_owned(), setting.to_owned()]);
        }
        let path = self.log();
        let log = std::fs::OpenOptions::new()
            .append(true)
            .create(true)
            .open(&path)
            .map_err(io("open", &path))?;
        SupervisedProcess::spawn(
            &self.binaries.program("postgres"),
            &arguments,
            self.account.as_ref(),
            log,
        )
        .map_err(io("run a server in", &self.dir))
    }

    /// The server's process id from its pid file, if the server accepts connections.
    pub fn running_pid(&self) -> Option<u32> {
        let file = std::fs::read_to_string(self.data().join("postmaster.pid")).ok()?;
        let mut lines = file.lines();
        let pid = lines.next()?.trim().parse().ok()?;
        lines.any(|line| line.trim() == "ready").then_some(pid)
    }

    /// Deletes the log of earlier servers.
    pub fn truncate_log(&self) -> Result<(), EmbeddedError> {
        let path = self.log();
        std::fs::write(&path, "").map_err(io("write", &path))
    }

    /// The end of the server's log.
    pub fn log_tail(&self) -> String {
        let log = std::fs::read(self.log()).unwrap_or_default();
        let log = String::from_utf8_lossy(&log);
        let lines: Vec<&str> = log.lines().collect();
        lines[lines.len().saturating_sub(LOG_TAIL_LINES)..].join("\n")
    }

    pub fn data(&self) -> PathBuf {
        self.dir.join("data")
    }

    fn log(&self) -> PathBuf {
        self.dir.join("postgres.log")
    }

    async fn init(&self, durability: Durability) -> Result<(), EmbeddedError> {
        let data = self.data();
        if data.exists() {
            // The server of an interrupted initdb may still write to the folder.
            self.kill_leftovers(tokio::time::Instant::now() + HANDOVER_TIMEOUT)
                .await?;
            std::fs::remove_dir_all(&data).map_err(io("remove the incomplete cluster", &data))?;
        }
        self.write_secret("password", &self.password)?;
        // initdb passes the verifier to the server, which stores it as it is.
        self.write_secret("verifier", &verifier(&self.password))?;
        let mut initdb = tokio::process::Command::new(self.binaries.program("initdb"));
        initdb
            .arg("--pgdata")
            .arg(&data)
            .arg("--username")
            .arg(USER);
        initdb
            .arg("--pwfile")
            .arg(self.dir.join("verifier"))
            .arg("--auth=scram-sha-256");
        initdb.args(["--encoding=UTF8", "--locale=C", "--no-instructions"]);
        if durability == Durability::Test {
            initdb.arg("--no-sync");
        }
        initdb
            .env_clear()
            .env("PATH", "/usr/bin:/bin:/usr/local/bin")
            .env("LC_ALL", "C")
            .current_dir("/");
        initdb.kill_on_drop(true);
        if let Some(account) = &self.account {
            initdb.uid(account.uid).gid(account.gid);
        }
        let output = initdb
            .output()
            .await
            .map_err(io("run initdb in", &self.dir))?;
        if !output.status.success() {
            let said = [output.stderr, output.stdout].concat();
            return Err(EmbeddedError::Initdb(
                String::from_utf8_lossy(&said).trim().to_owned(),
            ));
        }
        let verifier = self.dir.join("verifier");
        std::fs::remove_file(&verifier).map_err(io("remove", &verifier))?;
        let made = self.dir.join("made");
        std::fs::write(&made, &self.binaries.major).map_err(io("write", &made))?;
        match durability {
            Durability::Durable => [self.dir.join("password"), made, self.dir.clone()]
                .iter()
                .try_for_each(|path| sync(path)),
            Durability::Test => Ok(()),
        }
    }

    /// Writes a file that only the server's user can read.
    fn write_secret(&self, name: &str, secret: &str) -> Result<(), EmbeddedError> {
        let path = self.dir.join(name);
        let opened = std::fs::OpenOptions::new()
            .write(true)
            .create(true)
            .truncate(true)
            .mode(0o600)
            .open(&path);
        opened
            .and_then(|mut file| file.write_all(secret.as_bytes()))
            .map_err(io("write", &path))?;
        self.account
            .as_ref()
            .map_or(Ok(()), |account| account.chown(&path))
    }

    /// Waits for a server that is stopping, and removes a pid file whose server does not run.
    async fn wait_until_free(&self) -> Result<(), EmbeddedError> {
        let file = self.data().join("postmaster.pid");
        let deadline = tokio::time::Instant::now() + HANDOVER_TIMEOUT;
        while let Some(pid) = pid_in(&file) {
            if !serves(pid, &self.data()) {
                std::fs::remove_file(&file).map_err(io("remove the stale pid file", &file))?;
                break;
            }
            if tokio::time::Instant::now() > deadline {
                return Err(EmbeddedError::InUse {
                    dir: self.dir.clone(),
                    pid,
                });
            }
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
        self.kill_leftovers(deadline).await?;
        // A power cut can leave the file empty, and Postgres then refuses to start.
        if file.exists() && pid_in(&file).is_none() {
            std::fs::remove_file(&file).map_err(io("remove the empty pid file", &file))?;
        }
        Ok(())
    }

    /// Kills the child processes of a killed server. A busy one would exit only after its query,
    /// and a suspended one (SIGSTOP) never.
    async fn kill_leftovers(&self, deadline: tokio::time::Instant) -> Result<(), EmbeddedError> {
        let data = self.data();
        loop {
            let left = processes::server_processes(&data);
            let Some(pid) = left.first() else {
                return Ok(());
            };
            if tokio::time::Instant::now() > deadline {
                return Err(EmbeddedError::InUse {
                    dir: self.dir.clone(),
                    pid: pid.unsigned_abs(),
                });
            }
            for pid in left {
                processes::signal(pid, Signal::SIGKILL);
            }
            tokio::time::sleep(LEFTOVER_POLL).await;
        }
    }
}

/// The major version of a complete cluster. Only a missing or empty file means that the cluster is
/// incomplete, because such a cluster is deleted.
fn read_made(file: &Path) -> Result<Option<String>, EmbeddedError> {
    match std::fs::read_to_string(file) {
        Ok(major) => Ok(Some(major).filter(|major| !major.is_empty())),
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(io("read", file)(error)),
    }
}

fn sync(path: &Path) -> Result<(), EmbeddedError> {
    std::fs::File::open(path)
        .and_then(|file| file.sync_all())
        .map_err(io("write", path))
}

/// Changes the owner of a folder after that of its content, so that an interrupted change is
/// repeated. Links are not followed.
fn chown_content(account: &Account, dir: &Path) -> Result<(), EmbeddedError> {
    for entry in std::fs::read_dir(dir).map_err(io("read", dir))? {
        let path = entry.map_err(io("read", dir))?.path();
        if path.is_dir() && !path.is_symlink() {
            chown_content(account, &path)?;
        }
        std::os::unix::fs::lchown(&path, Some(account.uid), Some(account.gid))
            .map_err(io("change the owner of", &path))?;
    }
    Ok(())
}

fn pid_in(file: &Path) -> Option<u32> {
    std::fs::read_to_string(file)
        .ok()?
        .lines()
        .next()?
        .trim()
        .parse()
        .ok()
}

/// Whether this process is a server of this folder. Without `/proc` the answer is no, and Postgres'
/// own check applies.
fn serves(pid: u32, data: &Path) -> bool {
    let command = std::fs::read(format!("/proc/{pid}/cmdline")).unwrap_or_default();
    String::from_utf8_lossy(&command)
        .split('\0')
        .any(|argument| Path::new(argument) == data)
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

fn io<'a>(what: &'static str, path: &'a Path) -> impl FnOnce(std::io::Error) -> EmbeddedError + 'a {
    move |source| EmbeddedError::Io {
        what,
        path: path.to_owned(),
        source,
    }
}
