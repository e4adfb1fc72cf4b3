//! The processes of a city: starts the services, and waits until all processes are healthy.

use std::{
    path::PathBuf,
    sync::Arc,
    time::{Duration, Instant},
};

use anyhow::bail;
use futures::future::join_all;
use hexcab_chassis::{ClockConfig, Tasks};
use parking_lot::Mutex;

use crate::{
    Options,
    child::Child,
    endpoints::{access::Access, control, receiver::Receiver},
    faults::links::Links,
    fleet,
    folder::{CityFile, Folder},
    health::{self, Probe},
    machine::{logs, ports::Ports},
    process::Process,
    services::{PortPlan, Service, replacement, url},
    stores::RunningStores,
    terminal,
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
pub struct Running {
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

/// A store or a service.
pub(crate) struct Member {
    pub(crate) name: &'static str,
    pub(crate) process: Arc<dyn Process>,
    pub(crate) probe: Probe,
    pub(crate) log: PathBuf,
}

impl Running {
    /// Waits for the stores, then starts the services and waits until they are healthy.
    pub(crate) async fn launch(self: &Arc<Self>, started_at: Instant) -> anyhow::Result<()> {
        let (stores, services) = self
            .members
            .split_at(self.members.len() - Service::ALL.len());
        self.wait_for_members(stores).await?;
        let RunningStores {
            kafka, cassandra, ..
        } = &self.running_stores;
        kafka.create_topics().await?;
        terminal::step(format_args!("kafka on {}", kafka.bootstrap()));
        if let Some(cassandra) = cassandra {
            terminal::step(format_args!("cassandra on {}", cassandra.address()));
        }
        for child in &self.services {
            child.run_in_task("child", &self.supervisors);
        }
        terminal::step(format_args!(
            "waiting until {} services are healthy",
            services.len()
        ));
        self.wait_for_members(services).await?;
        let file = self.update_process_ids();
        control::serve(self.plan.control, self.clone(), &self.endpoints).await?;
        if let Some(remembered) = &self.options.remembered {
            remembered.write(self.folder.path())?;
        }
        // Chaos runs read the logs while they grow.
        if !self.options.faults {
            let files = self.members.iter().map(|member| member.log.clone());
            logs::rotate_in_task(files.collect(), &self.endpoints);
        }
        // Last, because other programs take `city.json` as the sign that the city is ready.
        self.folder.publish(&file)?;
        terminal::step(format_args!(
            "{} services are healthy after {:.1} s",
            services.len(),
            started_at.elapsed().as_secs_f64()
        ));
        self.announce(&file);
        Ok(())
    }

    /// Prints the addresses, and what the operator should know.
    fn announce(&self, file: &CityFile) {
        terminal::title(format_args!(
            "hexcab: open {}/ in a browser",
            file.address()
        ));
        if file.public_url.is_some() {
            terminal::step(format_args!(
                "the proxy for this address forwards /webhooks to {}, and all other paths to {}",
                url(self.plan.webhook),
                file.gateway
            ));
        } else {
            terminal::step(format_args!(
                "gateway {}   gRPC {}   sign-in {}",
                file.gateway, file.gateway_grpc, file.sign_in
            ));
            terminal::step(format_args!(
                "console {}/console   (this link signs you in as an operator)",
                file.sign_in
            ));
        }
        let dir = self.folder.path().display();
        terminal::step(format_args!("folder {dir}   logs in {dir}/logs"));
        self.notices().iter().for_each(terminal::warn);
    }

    /// What the operator should know although all processes may be healthy.
    pub(crate) fn notices(&self) -> Vec<String> {
        let mut notices = Vec::new();
        if self.options.public_url.is_some() {
            notices = fleet::notices(&self.options.settings);
        }
        notices.extend(replacement().map(|program| {
            format!(
                "{} was replaced, but the city runs the earlier program ({}) until you restart it",
                program.display(),
                env!("CARGO_PKG_VERSION")
            )
        }));
        notices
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

    async fn wait_for_members(&self, which: &[Member]) -> anyhow::Result<()> {
        let waits = which.iter().map(wait_until_member_healthy);
        join_all(waits).await.into_iter().collect()
    }

    pub(crate) fn member(&self, name: &str) -> Option<&Member> {
        self.members.iter().find(|member| member.name == name)
    }
}

pub(crate) async fn wait_until_member_healthy(member: &Member) -> anyhow::Result<()> {
    let started_at = Instant::now();
    let name = member.name;
    // This is also called after a restart, when earlier crashes must not count.
    let crashes_before = member.process.status().restarts;
    loop {
        let Some(problem) = health::problem(&member.probe).await else {
            return Ok(());
        };
        let crashes = member.process.status().restarts - crashes_before;
        if crashes >= MAX_CRASHES || started_at.elapsed() > READY_TIMEOUT {
            let what = if crashes >= MAX_CRASHES {
                format!("it crashed {crashes} times")
            } else {
                problem
            };
            bail!(
                "{name} is not healthy: {what}; the last lines of {}:\n{}",
                member.log.display(),
                logs::tail(&member.log)
            );
        }
        tokio::time::sleep(READY_POLL).await;
    }
}
