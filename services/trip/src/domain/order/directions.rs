//! What a driver needs to find the right door and the right person. All of it is personal data,
//! which is erased with the account of the rider.

use hexcab_types::Stop;
use serde::{Deserialize, Serialize};

/// The person who rides, if that is not who orders.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Passenger {
    pub name: String,
    /// E.164, or empty.
    pub phone: String,
}

/// What was chosen for a point, in words. Every field may be empty.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Place {
    pub name: String,
    /// The street and the house number.
    pub address: String,
    pub entrance: String,
    pub note: String,
}

/// The places of a trip. A place is `None` if only its point is known.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Places {
    pub pickup: Option<Place>,
    pub dropoff: Option<Place>,
    /// In the order of the stops. The list can be shorter than theirs.
    pub stops: Vec<Option<Place>>,
}

impl Places {
    pub fn stop(&self, index: usize) -> Option<&Place> {
        self.stops.get(index)?.as_ref()
    }

    /// The places after a change of the destination. A stop that stays keeps its place.
    pub fn redirected(&self, dropoff: Option<Place>, before: &[Stop], after: &[Stop]) -> Self {
        let place = |stop: &Stop| {
            let index = before.iter().position(|old| old.point == stop.point)?;
            self.stop(index).cloned()
        };
        Self {
            pickup: self.pickup.clone(),
            dropoff,
            stops: after.iter().map(place).collect(),
        }
    }
}
