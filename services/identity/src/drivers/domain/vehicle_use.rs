//! Decides who has a vehicle with which several drivers are online.
//!
//! A driver with a trip has it. Otherwise the one who went online last has it, because the other
//! one has usually forgotten to go offline. Only going online takes a vehicle, so a forgotten phone
//! that keeps reporting does not take it back.

use chrono::TimeDelta;
use hexcab_types::{DriverId, Timestamp};

/// A driver without a report for this long is offline, and their next report is a new start. A
/// shorter time would let a forgotten phone take the vehicle after each gap in its network.
pub const OFFLINE_AFTER: TimeDelta = TimeDelta::minutes(10);
/// A trip counts this long after its last report. An app that is closed at the end of the last trip
/// never reports that end, and the next driver waits.
const TRIP_COUNTS_FOR: TimeDelta = TimeDelta::minutes(2);

/// A driver who is online with a vehicle.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct VehicleUse {
    pub driver: DriverId,
    /// The letters and digits of the plate.
    pub plate: String,
    pub on_trip: bool,
    pub online_at: Timestamp,
    pub reported_at: Timestamp,
}

/// Who has a vehicle, and who does not.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Holder {
    pub driver: DriverId,
    pub on_trip: bool,
    /// The other drivers who wait for rides with this vehicle.
    pub displaced: Vec<DriverId>,
}

impl VehicleUse {
    fn has_trip(&self, now: Timestamp) -> bool {
        self.on_trip && now - self.reported_at < TRIP_COUNTS_FOR
    }
}

/// Who has the vehicle with these uses; none if all its drivers are offline.
pub fn holder(uses: &[VehicleUse], now: Timestamp) -> Option<Holder> {
    let online = || {
        uses.iter()
            .filter(|it| now - it.reported_at < OFFLINE_AFTER)
    };
    let holder = online().max_by_key(|it| (it.has_trip(now), it.online_at, it.driver.uuid()))?;
    Some(Holder {
        driver: holder.driver,
        on_trip: holder.has_trip(now),
        displaced: online()
            .filter(|it| it.driver != holder.driver && !it.has_trip(now))
            .map(|it| it.driver)
            .collect(),
    })
}

#[cfg(test)]
mod tests {
    use uuid::Uuid;

    use super::*;

    fn at(minute: i64) -> Timestamp {
        Timestamp::UNIX_EPOCH + TimeDelta::minutes(minute)
    }

    /// The use of a driver who went online at the first minute and reported at the second.
    fn waiting(online: i64, reported: i64) -> VehicleUse {
        VehicleUse {
            driver: Uuid::from_u128(online.unsigned_abs().into()).into(),
            plate: "SETX1".to_owned(),
            on_trip: false,
            online_at: at(online),
            reported_at: at(reported),
        }
    }

    fn driving(online: i64, reported: i64) -> VehicleUse {
        VehicleUse {
            on_trip: true,
            ..waiting(online, reported)
        }
    }

    #[test]
    fn a_driver_with_a_trip_has_the_vehicle_or_else_the_one_who_went_online_last() {
        for (uses, winner, displaced) in [
            ([waiting(1, 60), waiting(50, 55)], 1, Some(0)),
            ([driving(1, 59), waiting(50, 60)], 0, Some(1)),
            // The app was closed at the end of the trip.
            ([driving(1, 58), waiting(50, 60)], 1, Some(0)),
            // The later driver has stopped reporting.
            ([waiting(1, 60), waiting(40, 50)], 0, None),
            // Nobody is displaced during a trip.
            ([driving(1, 60), driving(50, 60)], 1, None),
        ] {
            let found = holder(&uses, at(60)).unwrap();
            assert_eq!(found.driver, uses[winner].driver, "{uses:?}");
            let expected = displaced.map(|index: usize| uses[index].driver);
            assert_eq!(found.displaced, Vec::from_iter(expected), "{uses:?}");
        }
        assert_eq!(holder(&[driving(1, 50)], at(60)), None);
    }
}
