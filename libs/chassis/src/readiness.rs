//! The readiness of a process. It is *ready* when all of its stores and consumers are available.
//!
//! It *serves* once each of them has been available. Its replicas share them, so if an outage took
//! one replica out of the load balancer, it would take out all, with the calls that still work.

use std::{collections::BTreeMap, sync::Arc};

use tokio::sync::watch;

/// The name under which the health service says whether the process is ready. The empty name says
/// whether it serves.
pub const DEPENDENCIES_HEALTH: &str = "hexcab.dependencies";

#[derive(Debug, Clone)]
pub struct Readiness(Arc<watch::Sender<BTreeMap<String, Availability>>>);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Availability {
    /// It has not been available yet, or the process is stopping.
    OutOfService,
    Up,
    Down,
}

impl Default for Readiness {
    fn default() -> Self {
        Self::new()
    }
}

impl Readiness {
    /// Ready until a component reports otherwise.
    pub fn new() -> Self {
        Self(Arc::new(watch::channel(BTreeMap::new()).0))
    }

    /// Adds a component. It is not ready until it reports so.
    pub fn component(&self, name: &str) -> Component {
        let component = Component {
            all: self.clone(),
            name: name.to_owned(),
        };
        component.withdraw();
        component
    }

    pub fn is_ready(&self) -> bool {
        self.0.borrow().values().all(|it| *it == Availability::Up)
    }

    /// Whether a load balancer may send calls.
    pub fn is_serving(&self) -> bool {
        self.0
            .borrow()
            .values()
            .all(|it| *it != Availability::OutOfService)
    }

    /// The components that are not ready.
    pub fn missing(&self) -> Vec<String> {
        self.0
            .borrow()
            .iter()
            .filter(|(_, it)| **it != Availability::Up)
            .map(|(name, _)| name.clone())
            .collect()
    }

    pub(crate) fn changes(&self) -> watch::Receiver<BTreeMap<String, Availability>> {
        self.0.subscribe()
    }
}

#[derive(Debug, Clone)]
pub struct Component {
    all: Readiness,
    name: String,
}

impl Component {
    /// Reports whether the dependency is available.
    pub fn set(&self, ready: bool) {
        self.change(|before| match before {
            _ if ready => Availability::Up,
            Some(Availability::Up | Availability::Down) => Availability::Down,
            Some(Availability::OutOfService) | None => Availability::OutOfService,
        });
    }

    /// Asks load balancers to send no calls, until the component is available again.
    pub fn withdraw(&self) {
        self.change(|_| Availability::OutOfService);
    }

    fn change(&self, to: impl FnOnce(Option<Availability>) -> Availability) {
        let mut ready = false;
        let changed = self.all.0.send_if_modified(|all| {
            let after = to(all.get(&self.name).copied());
            ready = after == Availability::Up;
            all.insert(self.name.clone(), after) != Some(after)
        });
        if changed {
            tracing::info!(component = self.name, ready, "readiness changed");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_process_is_ready_when_all_components_are() {
        let readiness = Readiness::new();
        assert!(readiness.is_ready());
        let postgres = readiness.component("postgres");
        let kafka = readiness.component("kafka");
        assert!(!readiness.is_ready());
        postgres.set(true);
        assert_eq!(readiness.missing(), ["kafka"]);
        kafka.set(true);
        assert!(readiness.is_ready());
    }

    #[test]
    fn a_process_serves_from_its_start_through_an_outage_until_it_withdraws() {
        let readiness = Readiness::new();
        let kafka = readiness.component("kafka");
        let after = |is_up| {
            kafka.set(is_up);
            (readiness.is_serving(), readiness.is_ready())
        };
        assert_eq!(
            [false, true, false].map(after),
            [(false, false), (true, true), (true, false)]
        );
        kafka.withdraw();
        assert!(!readiness.is_serving());
    }
}
