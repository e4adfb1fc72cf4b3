//! Selects the policy of each request: the city's policy, or the policy of the request's arm in an
//! experiment.
//!
//! Invariant: the arm depends on where and when the trip was requested and never changes. Exchanges
//! happen only between trips of the same arm.

use std::{collections::HashMap, sync::Arc};

use hexcab_market::window::{Request, exchanges, plan::RequestCandidates};
use hexcab_matching::{Policy, Slot, Switchback, TwoArms};

/// The policies of a city. See the module.
#[derive(Clone)]
pub enum Policies {
    One(Arc<dyn Policy>),
    /// An experiment with one policy per arm.
    Experiment {
        /// Assigns requests to arms.
        switchback: Arc<Switchback>,
        /// The policies of the arms A and B.
        arms: [Arc<dyn Policy>; 2],
    },
}

/// The arm of a request in an experiment.
#[derive(Debug, Clone, PartialEq)]
pub struct Trial {
    pub experiment: Arc<Switchback>,
    pub slot: Slot,
}

impl Policies {
    /// The arm of a request, if the city runs an experiment.
    pub fn trial(&self, request: &Request) -> Option<Trial> {
        match self {
            Self::One(_) => None,
            Self::Experiment { switchback, .. } => Some(Trial {
                experiment: switchback.clone(),
                slot: slot(switchback, request),
            }),
        }
    }

    pub fn for_request(&self, request: &Request) -> &dyn Policy {
        match self {
            Self::One(policy) => policy.as_ref(),
            Self::Experiment { switchback, arms } => {
                arms[slot(switchback, request).arm.index()].as_ref()
            }
        }
    }

    pub fn for_window(&self, found: &[RequestCandidates]) -> Arc<dyn Policy> {
        match self {
            Self::One(policy) => policy.clone(),
            Self::Experiment { switchback, arms } => {
                let arm_of_trip: HashMap<_, _> = found
                    .iter()
                    .map(|found| &found.request)
                    .map(|request| (request.trip, slot(switchback, request).arm))
                    .collect();
                Arc::new(TwoArms::new(arms.clone(), arm_of_trip))
            }
        }
    }

    /// Whether any policy exchanges trips between drivers.
    pub fn has_exchanges(&self) -> bool {
        match self {
            Self::One(policy) => exchanges::exchanges_trips(policy.name()),
            Self::Experiment { arms, .. } => arms
                .iter()
                .any(|policy| exchanges::exchanges_trips(policy.name())),
        }
    }

    /// The names of the policies: `swaps`, or `batched, swaps` for the arms A and B.
    pub fn name(&self) -> String {
        match self {
            Self::One(policy) => policy.name().to_owned(),
            Self::Experiment { arms, .. } => arms.each_ref().map(|policy| policy.name()).join(", "),
        }
    }

    /// The id of the experiment, if there is one.
    pub fn experiment(&self) -> Option<&str> {
        match self {
            Self::One(_) => None,
            Self::Experiment { switchback, .. } => Some(switchback.id()),
        }
    }
}

fn slot(switchback: &Switchback, request: &Request) -> Slot {
    switchback.slot(request.created_at, request.pickup)
}

#[cfg(test)]
mod tests;
