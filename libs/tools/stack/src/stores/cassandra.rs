//! Runs Cassandra in the local stack. The location service stores positions in it.
//!
//! Invariant: address and data stay the same after a restart, so clients only need to reconnect.
//! Location creates the keyspace and its tables. The embedded stack has no Cassandra; it keeps
//! positions only in memory.

use std::sync::Arc;

use hexcab_chassis::Tasks;
use hexcab_jars::cassandra::{Ports, Program};

use crate::{
    child::{Child, Spec},
    folder::Folder,
    health::Probe,
    running::member::Member,
    services::{Environment, PortPlan, listen},
};
pub use hexcab_jars::cassandra::{Installed, NAME};

/// Prepares a Cassandra node without starting it.
///
/// # Errors
/// Fails when its folder cannot be prepared.
pub(crate) fn child(
    installed: &Installed,
    folder: &Folder,
    ports: &PortPlan,
) -> anyhow::Result<Child> {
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

/// Starts the process without waiting until it is ready.
pub(crate) fn start(child: Child, port: u16, tasks: &Tasks) -> Member {
    let child = Arc::new(child);
    child.run_in_task(NAME, tasks);
    Member::supervised(NAME, child, Probe::Cassandra(listen(port)))
}
