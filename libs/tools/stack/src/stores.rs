//! Starts and stops the stores of a city: Postgres, Kafka and, in the local stack, Cassandra.

pub mod broker;
pub mod cassandra;
pub mod database;
pub mod kafka;
pub mod outboxes;
pub(crate) mod stored_city;

use std::{path::Path, sync::Arc};

use anyhow::Context as _;
use hexcab_chassis::Tasks;
use hexcab_verify::database_url;

use self::{
    database::Database,
    kafka::{Kafka, Topics},
};
use crate::{
    Options, Stores,
    child::Child,
    folder::Folder,
    health::Probe,
    running::member::Member,
    services::{PortPlan, listen},
    terminal,
};

/// Apache Kafka and, for the local stack, Cassandra, as found on this machine.
#[derive(Debug, Clone)]
pub struct Programs {
    kafka: kafka::local::Installed,
    cassandra: Option<cassandra::Installed>,
}

impl Programs {
    /// Finds the programs of the local stack.
    ///
    /// # Errors
    /// Fails when a program is missing, and says how to install it.
    pub fn find() -> anyhow::Result<Self> {
        const NEEDS: &str =
            "--stack local needs Kafka and Cassandra, which only a checkout of hexcab installs";
        Ok(Self {
            kafka: kafka::local::Installed::find().context(NEEDS)?,
            cassandra: Some(cassandra::Installed::find().context(NEEDS)?),
        })
    }

    pub(crate) fn only_kafka() -> anyhow::Result<Self> {
        const NEEDS: &str = "this city's broker is Apache Kafka: install the package hexcab-kafka. \
            Only a city without a public address can use the built-in broker, with `--stack embedded`";
        Ok(Self {
            kafka: kafka::local::Installed::find().context(NEEDS)?,
            cassandra: None,
        })
    }

    /// Compares the checksum of every jar file, and returns where the files are. This call blocks
    /// the thread.
    ///
    /// # Errors
    /// Fails when a jar file has the wrong content, and names it.
    pub fn check(&self) -> anyhow::Result<String> {
        let of_cassandra = self.cassandra.as_ref().map(cassandra::Installed::jars);
        let each = [self.kafka.jars()]
            .into_iter()
            .chain(of_cassandra)
            .map(|jars| {
                jars.check()?;
                anyhow::Ok(format!(
                    "{} is complete in {}",
                    jars.name(),
                    jars.folder().display()
                ))
            });
        let descriptions: anyhow::Result<Vec<String>> = each.collect();
        Ok(descriptions?.join(", "))
    }
}

/// The processes of Kafka and Cassandra, before they are started.
pub(crate) struct StoreProcesses {
    kafka: Child,
    kafka_password: Option<String>,
    topics: Topics,
    cassandra: Option<Child>,
}

/// Prepares Kafka and Cassandra without starting them. Without `programs`, Kafka is the embedded
/// broker.
pub(crate) fn store_processes(
    programs: Option<&Programs>,
    options: &Options,
    folder: &Folder,
    binaries: &Path,
    ports: &PortPlan,
    database: &Database,
) -> anyhow::Result<StoreProcesses> {
    let log = folder.log(kafka::NAME);
    let Some(Programs { kafka, cassandra }) = programs else {
        let child = kafka::embedded::child(binaries, ports.kafka, database.url(), &log)?;
        return Ok(StoreProcesses {
            kafka: child,
            kafka_password: None,
            topics: Topics::CreatedByBroker,
            cassandra: None,
        });
    };
    let names: Vec<&str> = [kafka.name()]
        .into_iter()
        .chain(cassandra.as_ref().map(cassandra::Installed::name))
        .collect();
    terminal::step(format_args!("starting {}", names.join(" and ")));
    let has_password = options.stores == Stores::Kafka;
    let node = kafka::local::Node {
        client_port: ports.kafka,
        controller_port: ports.kafka_controller,
        password: has_password.then(|| folder.kafka_password()).transpose()?,
        durability: options.durability,
    };
    Ok(StoreProcesses {
        kafka: kafka.child(&folder.path().join(kafka::NAME), &node, &log)?,
        kafka_password: node.password,
        topics: Topics::CreatedByLauncher,
        cassandra: cassandra
            .as_ref()
            .map(|cassandra| cassandra::child(cassandra, folder, ports))
            .transpose()?,
    })
}

pub(crate) struct RunningStores {
    pub(crate) database: Arc<Database>,
    pub(crate) kafka: Kafka,
    /// Only in the local stack.
    pub(crate) cassandra: Option<Member>,
}

impl RunningStores {
    pub(crate) fn start(
        database: Arc<Database>,
        processes: StoreProcesses,
        ports: &PortPlan,
        tasks: &Tasks,
    ) -> Self {
        Self {
            database,
            kafka: Kafka::start(
                processes.kafka,
                processes.topics,
                listen(ports.kafka),
                processes.kafka_password,
                tasks,
            ),
            cassandra: processes
                .cassandra
                .map(|child| cassandra::start(child, ports.cassandra, tasks)),
        }
    }

    pub(crate) fn members(&self) -> Vec<Member> {
        let mut members = vec![
            Member {
                name: database::NAME,
                process: self.database.clone(),
                probe: Probe::Postgres(database_url(self.database.url(), "postgres")),
                log: self.database.log(),
            },
            Member::supervised(kafka::NAME, self.kafka.child(), self.kafka.probe()),
        ];
        members.extend(self.cassandra.clone());
        members
    }

    pub(crate) async fn stop(&self) {
        for member in self.members().iter().rev() {
            member.process.stop().await;
        }
    }
}
