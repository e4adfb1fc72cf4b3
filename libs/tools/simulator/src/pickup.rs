//! What a rider tells the driver at the pickup. The rider gets the start code from the API; telling
//! it to the driver is the only communication between the two that does not use the platform.

use std::collections::HashMap;

use chrono::TimeDelta;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};
use uuid::Uuid;

/// What the driver learns from the rider.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PickupDetails {
    /// The start code of the trip: four digits.
    pub code: String,
    /// The duration of the recorded ride in seconds; `None` for a random ride.
    pub ride_s: Option<u32>,
    /// How long the rider keeps the driver waiting, in city time.
    pub late: TimeDelta,
}

/// A trip, and the details of its rider; `None` when the rider has left.
pub(crate) type PickupChange = (Uuid, Option<PickupDetails>);

#[derive(Debug, Default)]
pub struct WaitingRiders {
    by_trip: Mutex<HashMap<Uuid, PickupDetails>>,
    subscribers: Mutex<Vec<UnboundedSender<PickupChange>>>,
}

impl WaitingRiders {
    /// Adds the rider of a trip, who is at the pickup or on the way there.
    pub fn add(&self, trip: Uuid, details: PickupDetails) {
        self.apply((trip, Some(details)));
    }

    pub fn remove(&self, trip: Uuid) {
        self.apply((trip, None));
    }

    pub(crate) fn apply(&self, change: PickupChange) {
        let mut by_trip = self.by_trip.lock();
        let before = match &change {
            (trip, Some(details)) => by_trip.insert(*trip, details.clone()),
            (trip, None) => by_trip.remove(trip),
        };
        if before != change.1 {
            self.subscribers
                .lock()
                .retain(|subscriber| subscriber.send(change.clone()).is_ok());
        }
    }

    /// All changes from now on: two for each ride.
    pub(crate) fn subscribe(&self) -> UnboundedReceiver<PickupChange> {
        let (sender, changes) = unbounded_channel();
        self.subscribers.lock().push(sender);
        changes
    }

    /// What the rider of this trip tells the driver; `None` if no rider of this simulation waits
    /// for the trip.
    pub fn get(&self, trip: Uuid) -> Option<PickupDetails> {
        self.by_trip.lock().get(&trip).cloned()
    }
}
