//! What a scenario requires of the city in addition to the public API, and whether the city has it.

use super::environment::{
    CITY_DIR, COMPOSE_PROJECT, GATEWAY, JAEGER, MONTH, OLD_RELEASE, PROMETHEUS, REPLICAS, STACK,
    variable,
};

/// What a scenario requires of the city in addition to the public API.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Requirement {
    /// Nothing.
    Api,
    /// The addresses of its services and stores.
    Services,
    Spans,
    /// Its metrics and log lines. Only a city that the tests start exports them to the tests.
    Metrics,
    /// Control of its processes: they can be stopped and started.
    Processes,
    /// Control of the processes of a city with one replica of each service, so that a stopped
    /// service is unavailable.
    SingleReplicas,
    /// Control of the processes of a city that stores positions in ScyllaDB or Cassandra.
    PositionStore,
    /// The launcher `hexcab up`. It can also disturb connections and replace a process without an
    /// interruption.
    Launcher,
    /// A Prometheus with its metrics.
    Prometheus,
    /// Control of its processes, with two replicas of each service.
    TwoReplicas,
    /// The binaries of the last release. `./dev upgrade-test` builds them.
    OldRelease,
    /// A folder for the files of a simulated month, which takes minutes. `./dev month` names it.
    Month,
}

impl Requirement {
    /// Whether the kind of city can have this at all. If not, the scenario is ignored. For
    /// example, `hexcab up` starts one replica of each service and no Prometheus.
    pub fn is_possible(self) -> bool {
        let has = |name| variable(name).is_some();
        match self {
            Self::Api
            | Self::Services
            | Self::Spans
            | Self::Metrics
            | Self::Processes
            | Self::Launcher => true,
            Self::SingleReplicas => !has(REPLICAS),
            Self::PositionStore => {
                let is_local = variable(STACK).as_deref() == Some("local");
                !has(REPLICAS) && (is_local || has(GATEWAY))
            }
            Self::Prometheus => has(PROMETHEUS),
            Self::TwoReplicas => has(REPLICAS),
            Self::OldRelease => has(OLD_RELEASE),
            Self::Month => has(MONTH),
        }
    }

    /// Why a scenario with this requirement is skipped, or `None` if it can run.
    pub fn missing(self) -> Option<String> {
        variable(GATEWAY)?;
        let needed: &[&str] = match self {
            Self::Api | Self::Prometheus => &[],
            Self::Services => &[CITY_DIR],
            Self::Spans => &[CITY_DIR, JAEGER],
            Self::Metrics | Self::Launcher | Self::OldRelease | Self::Month => {
                return Some("needs a city that the tests start".to_owned());
            }
            Self::Processes | Self::SingleReplicas | Self::PositionStore | Self::TwoReplicas => {
                &[CITY_DIR, COMPOSE_PROJECT]
            }
        };
        needed
            .iter()
            .find(|name| variable(name).is_none())
            .map(|name| format!("needs {name}, which is not set"))
    }
}
