//! The processes of a running city.

mod launch;
pub(crate) mod member;

use std::{
    sync::Arc,
    time::{Duration, Instant},
};

use hexcab_chassis::{ClockConfig, Tasks};
use parking_lot::Mutex;

use self::member::Member;
use crate::{
    Options,
    child::Child,
    endpoints::{access::Access, receiver::Receiver},
    faults::links::Links,
    fleet,
    folder::{CityFile, Folder},
    machine::{disk, ports::Ports},
    rules,
    services::{PortPlan, replacement},
    stores::RunningStores,
};

/// The longest time until a store or a service must be healthy. Kafka and Cassandra usually take
/// 10 s, but minutes on a busy machine. A process that ends again and again fails the start
/// earlier.
pub(crate) const READY_TIMEOUT: Duration = Duration::from_secs(600);
/// The pause between two checks of the health during the start. Each service is checked, while all
/// of them need the processors.
pub(crate) const READY_POLL: Duration = Duration::from_millis(200);
/// The start fails when a service has crashed this often before it became healthy.
const MAX_CRASHES: u32 = 4;

/// The state that the control endpoint also uses.
pub(crate) struct Running {
    pub(crate) options: Options,
    pub(crate) plan: PortPlan,
    pub(crate) access: Access,
    pub(crate) folder: Folder,
    pub(crate) file: Mutex<CityFile>,
    /// Reserves the ports until this value is dropped.
    pub(crate) _ports: Ports,
    pub(crate) clock: Mutex<ClockConfig>,
    pub(crate) started: Instant,
    pub(crate) links: Links,
    pub(crate) receiver: Receiver,
    pub(crate) running_stores: RunningStores,
    /// The stores and the services, in the order in which they start.
    pub(crate) members: Vec<Member>,
    pub(crate) services: Vec<Arc<Child>>,
    /// The tasks of the sign-in, control and receiver endpoints.
    pub(crate) endpoints: Tasks,
    pub(crate) supervisors: Tasks,
}

impl Running {
    /// What the operator should know although all processes may be healthy.
    pub(crate) fn notices(&self) -> Vec<String> {
        let mut notices = Vec::new();
        if self.options.public_url.is_some() {
            notices.extend(self.refusal_of_orders());
            notices.extend(fleet::notices(&self.options.settings));
        }
        notices.extend(disk::fullness(self.folder.path()));
        notices.extend(replacement().map(|program| {
            format!(
                "{} was replaced, but the city runs the earlier program ({}) until you restart it",
                program.display(),
                env!("CARGO_PKG_VERSION")
            )
        }));
        notices
    }

    fn refusal_of_orders(&self) -> Option<String> {
        let city = rules::present(&self.options.city, self.folder.path()).ok()?;
        let missing = fleet::missing_setup(&city)?;
        Some(format!("orders are refused, because\n{missing}"))
    }

    pub(crate) fn update_process_ids(&self) -> CityFile {
        let mut file = self.file.lock();
        for member in &self.members {
            let pid = member.process.status().pid;
            if let Some(entry) = file.services.get_mut(member.name) {
                entry.pid = pid;
            }
            if let Some(entry) = file.stores.get_mut(member.name) {
                entry.pid = pid;
            }
        }
        file.clone()
    }

    pub(crate) fn member(&self, name: &str) -> Option<&Member> {
        self.members.iter().find(|member| member.name == name)
    }
}
