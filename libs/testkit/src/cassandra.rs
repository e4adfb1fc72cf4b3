//! A Cassandra node for tests, run from the jars that `./dev setup local` downloads to the cache.
//!
//! The node of [`cassandra`] is shared by all tests of a process, so use separate keyspaces. It
//! stops when the process ends, even if that is killed. If Java or the jars are missing, there is
//! no node, and standard error says why. `HEXCAB_TEST_CASSANDRA=host:port` selects a running node
//! instead.

use std::{
    io::Read as _,
    net::{SocketAddr, TcpStream},
    process::{Child, Command, Stdio},
    sync::OnceLock,
    time::{Duration, Instant},
};

use hexcab_jars::cassandra::{Installed, Ports, Program};

use crate::{ReservedPort, leftovers};

/// Time limit for the start. It is long because the machine may be busy.
const START_TIMEOUT: Duration = Duration::from_secs(600);
/// Prefix of the node's folder. The process id follows.
const PREFIX: &str = "hexcab-test-cassandra-";
const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// Runs Java and kills it when standard input is closed, which happens when the test process ends.
/// A static value is never dropped, and a test process may be killed.
const SUPERVISOR: &str =
    r#""$@" </dev/null & java=$!; cat >/dev/null; kill -9 "$java"; wait "$java""#;

#[derive(Debug)]
pub struct Cassandra {
    addr: SocketAddr,
    /// None if another process runs the node.
    own: Option<OwnNode>,
}

#[derive(Debug)]
struct OwnNode {
    child: Option<Child>,
    program: Program,
    folder: tempfile::TempDir,
    /// The ports for clients and for other nodes. They stay reserved while the node is down.
    _ports: [ReservedPort; 2],
}

/// The shared node of this process, or none if Cassandra is not installed. The first call starts it
/// and blocks for about 30 s.
pub fn cassandra() -> Option<&'static Cassandra> {
    static SHARED: OnceLock<Option<Cassandra>> = OnceLock::new();
    let shared = SHARED.get_or_init(|| {
        #[expect(clippy::disallowed_methods, reason = "tests find their servers here")]
        let configured = std::env::var("HEXCAB_TEST_CASSANDRA").ok();
        match configured {
            Some(addr) => Some(Cassandra {
                addr: addr.parse().expect("HEXCAB_TEST_CASSANDRA is host:port"),
                own: None,
            }),
            None => Cassandra::start(),
        }
    });
    shared.as_ref()
}

impl Cassandra {
    /// Starts a separate node, for a test that stops it. Returns none if Cassandra is not
    /// installed. Blocks.
    pub fn start() -> Option<Self> {
        let installed = match Installed::find() {
            Ok(installed) => installed,
            Err(why) => {
                hexcab_fixtures::skip_named("the tests on Cassandra", format_args!("{why:#}"));
                return None;
            }
        };
        leftovers::remove(&std::env::temp_dir(), PREFIX);
        let folder = tempfile::Builder::new()
            .prefix(&format!("{PREFIX}{}-", std::process::id()))
            .tempdir()
            .expect("create a temporary directory");
        let reserved = [ReservedPort::reserve(), ReservedPort::reserve()];
        let [clients, nodes] = reserved.each_ref().map(ReservedPort::addr);
        let ports = Ports {
            clients: clients.port(),
            nodes: nodes.port(),
        };
        let program = installed.program(folder.path(), ports);
        let mut cassandra = Self {
            addr: clients,
            own: Some(OwnNode {
                child: None,
                program: program.expect("prepare Cassandra's folder"),
                folder,
                _ports: reserved,
            }),
        };
        cassandra.start_again();
        Some(cassandra)
    }

    pub fn addr(&self) -> SocketAddr {
        self.addr
    }

    /// Kills the node. Its data stays.
    ///
    /// # Panics
    /// If another process runs the node.
    pub fn kill(&mut self) {
        let own = self.own.as_mut().expect("this process runs the node");
        own.stop();
    }

    /// Starts the node again after [`Self::kill`], at the same address, and waits until it accepts
    /// connections.
    ///
    /// # Panics
    /// If it does not start. The message contains the end of its log.
    pub fn start_again(&mut self) {
        let own = self.own.as_mut().expect("this process runs the node");
        own.run();
        let begun = Instant::now();
        while TcpStream::connect(self.addr).is_err() {
            let ended = own.child.as_mut().and_then(|child| child.try_wait().ok()?);
            let spent = begun.elapsed() > START_TIMEOUT;
            let log = own.log();
            assert!(ended.is_none() && !spent, "Cassandra does not start: {log}");
            std::thread::sleep(POLL_INTERVAL);
        }
    }
}

impl OwnNode {
    fn run(&mut self) {
        let home = self.folder.path();
        let log = std::fs::File::options()
            .create(true)
            .append(true)
            .open(home.join("log"))
            .expect("open the log");
        let mut command = Command::new("sh");
        command
            .args(["-c", SUPERVISOR])
            .arg("cassandra-supervisor")
            .arg(&self.program.program)
            .args(&self.program.arguments)
            .stdin(Stdio::piped())
            .stdout(log.try_clone().expect("duplicate the log handle"))
            .stderr(log);
        self.child = Some(command.spawn().expect("start sh"));
    }

    fn stop(&mut self) {
        if let Some(mut child) = self.child.take() {
            drop(child.stdin.take());
            let _ = child.wait();
        }
    }

    fn log(&self) -> String {
        let mut text = Vec::new();
        if let Ok(mut file) = std::fs::File::open(self.folder.path().join("log")) {
            let _ = file.read_to_end(&mut text);
        }
        let text = String::from_utf8_lossy(&text).into_owned();
        let lines: Vec<&str> = text.lines().collect();
        lines[lines.len().saturating_sub(30)..].join("\n")
    }
}

impl Drop for OwnNode {
    fn drop(&mut self) {
        self.stop();
    }
}
