//! The decision about one request in one window, and its reasons.

use hexcab_market::window::{Considered, Rival};
use hexcab_types::{DecisionId, DriverId, ExchangeId, FeatureSet, RequestId, Timestamp, TripId};
use sha2::{Digest as _, Sha256};

use super::policies::Trial;

#[derive(Debug, Clone, PartialEq)]
pub struct Decision {
    /// The id. The offer has it, too.
    pub id: DecisionId,
    pub trip: TripId,
    /// The version of the trip that dispatch saw.
    pub trip_version: i64,
    /// When the decision was made, city clock.
    pub at: Timestamp,
    pub policy: &'static str,
    pub policy_version: u32,
    pub window: u64,
    pub window_requests: usize,
    /// The chosen driver; `None` when the request stays open.
    pub driver: Option<DriverId>,
    /// The drivers that were considered, with the lowest cost first. Drivers whom the policy may
    /// not choose are left out, for example because they are too far away.
    pub considered: Vec<Considered>,
    /// Further data for an explanation.
    pub reasons: DecisionReasons,
    /// What the vehicle must offer.
    pub needs: FeatureSet,
    /// The arm of the request, if the city runs an experiment.
    pub trial: Option<Trial>,
}

#[derive(Debug, Clone, Default, PartialEq)]
pub struct DecisionReasons {
    /// The driver who had the trip before; `None` for an open request.
    pub held: Option<DriverId>,
    pub exchange: Option<ExchangeId>,
    /// Driving time to riders that the whole exchange saves, milliseconds.
    pub saved_ms: i64,
    /// Drivers who were closer than the chosen one, nearest first.
    pub rivals: Vec<Rival>,
    /// Drivers who must not get the trip again.
    pub excluded: Vec<DriverId>,
    /// Drivers who declined the trip, missed its offer, gave it back or did not come.
    pub refused: Vec<DriverId>,
    /// The id of the queue whose first driver gets the trip.
    pub queue: Option<String>,
    /// The drivers near the pickup who did not get the trip because of the queue, with their
    /// distance in metres.
    pub passed: Vec<(DriverId, f64)>,
}

impl Decision {
    pub fn chosen(&self) -> Option<&Considered> {
        let driver = self.driver?;
        self.considered
            .iter()
            .find(|considered| considered.driver == driver)
    }

    /// The approximate memory use, bytes.
    pub fn bytes(&self) -> usize {
        // The maps and the queue of the decision log need about as much memory per decision as the
        // struct itself.
        2 * size_of::<Self>()
            + self.considered.capacity() * size_of::<Considered>()
            + self.reasons.rivals.capacity() * size_of::<Rival>()
            + self.reasons.excluded.capacity() * size_of::<DriverId>()
            + self.reasons.refused.capacity() * size_of::<DriverId>()
    }
}

/// The request id of a decision's offer. If the offer is sent again, it has the same id and is made
/// only once.
///
/// The id includes the decision because the trip service also stores refusals by request id. With
/// only the trip and its version in the id, a request whose first driver turned out to be busy
/// could never be offered to another driver. The version in the offer ensures that a trip gets only
/// one offer per version.
pub fn offer_request_id(trip: TripId, version: i64, decision: DecisionId) -> RequestId {
    let mut hash = Sha256::new();
    hash.update(b"hexcab.dispatch.offer");
    hash.update(trip.uuid().as_bytes());
    hash.update(version.to_be_bytes());
    hash.update(decision.uuid().as_bytes());
    let digest = hash.finalize();
    let mut bytes = [0; 16];
    bytes.copy_from_slice(&digest[..16]);
    uuid::Builder::from_custom_bytes(bytes).into_uuid().into()
}

#[cfg(test)]
mod tests {
    use uuid::Uuid;

    use super::*;

    #[test]
    fn each_decision_has_its_own_stable_request_id() {
        let trip = TripId::from(Uuid::from_u128(1));
        let decision = DecisionId::from(Uuid::from_u128(2));
        let id = offer_request_id(trip, 3, decision);
        assert_eq!(id, offer_request_id(trip, 3, decision));
        assert_ne!(id, offer_request_id(trip, 4, decision));
        assert_ne!(
            id,
            offer_request_id(TripId::from(Uuid::from_u128(9)), 3, decision)
        );
        assert_ne!(
            id,
            offer_request_id(trip, 3, DecisionId::from(Uuid::from_u128(9)))
        );
    }
}
