//! Runs Kafka as a supervised process.
//!
//! - [`topics`] creates the topics.
//! - [`embedded`] runs `hexcab broker`, which loses its data at each restart; [`local`] runs Apache
//!   Kafka. `change` moves a city from one to the other.
//!
//! Invariant: the address stays the same after a restart, so clients only need to reconnect.

pub(crate) mod change;
pub mod embedded;
pub mod local;
pub mod topics;

use std::sync::Arc;

use hexcab_bus::{BusConfig, SecurityProtocol};
use hexcab_chassis::{Secret, Tasks};

use crate::{child::Child, health::Probe};

pub const NAME: &str = "kafka";
/// The only user of a Kafka with a password.
pub const USER: &str = "hexcab";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Topics {
    /// The broker creates them at each start.
    CreatedByBroker,
    /// `hexcab up` creates them once.
    CreatedByLauncher,
}

#[derive(Debug)]
pub struct Kafka {
    child: Arc<Child>,
    topics: Topics,
    bootstrap: String,
    password: Option<Secret>,
}

impl Kafka {
    /// Starts the process without waiting until it is ready.
    pub fn start(
        child: Child,
        topics: Topics,
        bootstrap: String,
        password: Option<String>,
        tasks: &Tasks,
    ) -> Self {
        let child = Arc::new(child);
        child.run_in_task(NAME, tasks);
        Self {
            child,
            topics,
            bootstrap,
            password: password.map(Secret::new),
        }
    }

    /// Creates missing topics. Kafka must be healthy.
    ///
    /// # Errors
    /// Fails when Kafka does not create them.
    pub async fn create_topics(&self) -> anyhow::Result<()> {
        match self.topics {
            Topics::CreatedByBroker => Ok(()),
            Topics::CreatedByLauncher => {
                let mut kafka = BusConfig {
                    brokers: self.bootstrap.clone(),
                    ..BusConfig::default()
                };
                if let Some(password) = &self.password {
                    kafka.security_protocol = SecurityProtocol::SaslPlaintext;
                    USER.clone_into(&mut kafka.sasl_username);
                    kafka.sasl_password = password.clone();
                }
                topics::create_missing(&kafka, topics::NewTopics::LOCAL).await
            }
        }
    }

    pub fn child(&self) -> Arc<Child> {
        self.child.clone()
    }

    /// Returns the `host:port` for clients.
    pub fn bootstrap(&self) -> &str {
        &self.bootstrap
    }

    pub(crate) fn password(&self) -> Option<&str> {
        self.password.as_ref().map(Secret::expose)
    }

    pub fn probe(&self) -> Probe {
        Probe::Kafka(self.bootstrap.clone())
    }
}
