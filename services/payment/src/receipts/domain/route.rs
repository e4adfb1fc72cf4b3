//! Where a ride went, who rode and who drove. This is the personal part of a receipt: it is stored
//! beside the [`Document`](super::Document), and removed when the rider's account is erased.

use hexcab_types::{DriverId, Point};
use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Route {
    pub pickup: Point,
    /// Where the ride was to end. Of a ride without a destination it is where the ride ended, and
    /// `None` if that is unknown.
    pub dropoff: Option<Point>,
    /// The driven way; empty if it is unknown.
    pub line: Vec<Point>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pickup_place: Option<Place>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub dropoff_place: Option<Place>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub stops: Vec<Stop>,
    /// Empty unless the order names who rides.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub passenger_name: String,
    /// It is also removed when the driver's account is erased.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub driver: Option<RideDriver>,
}

/// What the rider saw of the driver.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RideDriver {
    /// The erasure finds the driver's receipts by it.
    pub id: DriverId,
    pub first_name: String,
    /// Empty if it is unknown.
    pub plate: String,
}

/// What was chosen for a point. The note for the driver is left out: receipts are forwarded, and a
/// note can have the code of a door.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Place {
    pub name: String,
    pub address: String,
    pub entrance: String,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Stop {
    pub point: Point,
    pub place: Option<Place>,
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_stored_route_needs_only_its_points() {
        let point = Point::from_e7(1, 2).unwrap();
        let stored = json!({"pickup": point, "dropoff": point, "line": []});
        let route: Route = serde_json::from_value(stored.clone()).unwrap();
        assert_eq!(route.dropoff, Some(point));
        assert_eq!(serde_json::to_value(route).unwrap(), stored);
    }
}
