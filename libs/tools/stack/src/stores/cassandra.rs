//! Runs Cassandra in the local stack. The location service stores positions in it.
//!
//! Invariant: address and data stay the same after a restart, so clients only need to reconnect.
//! Location creates the keyspace and its tables. The embedded stack has no Cassandra; it keeps
//! positions only in memory.

use std::{path::PathBuf, sync::Arc};

use hexcab_chassis::Tasks;
use hexcab_jars::cassandra::{Ports, Program};

use crate::{
    child::{Child, Spec},
    folder::Folder,
    health::Probe,
    services::{Environment, PortPlan},
};
pub use hexcab_jars::cassandra::{Installed, NAME};

#[derive(Debug)]
pub struct Cassandra {
    child: Arc<Child>,
    address: String,
    log: PathBuf,
}

/// Prepares a Cassandra node without starting it.
///
/// # Errors
/// Fails when its folder cannot be prepared.
pub fn child(installed: &Installed, folder: &Folder, ports: &PortPlan) -> anyhow::Result<Child> {
    let own = Ports {
        clients: ports.cassandra,
        nodes: ports.cassandra_nodes,
    };
    let Program { program, arguments } = installed.program(&folder.path().join(NAME), own)?;
    Ok(Child::new(Spec {
        name: NAME.to_owned(),
        program,
        arguments,
        environment: Environment::inherited().into(),
        log: folder.log(NAME),
        ready: None,
    }))
}

impl Cassandra {
    /// Starts the process without waiting until it is ready.
    pub fn start(child: Child, address: String, log: PathBuf, tasks: &Tasks) -> Self {
        let child = Arc::new(child);
        child.run_in_task(NAME, tasks);
        Self {
            child,
            address,
            log,
        }
    }

    pub fn child(&self) -> Arc<Child> {
        self.child.clone()
    }

    /// Returns the `host:port` for clients.
    pub fn address(&self) -> &str {
        &self.address
    }

    pub fn probe(&self) -> Probe {
        Probe::Cassandra(self.address.clone())
    }

    pub fn log(&self) -> PathBuf {
        self.log.clone()
    }
}
