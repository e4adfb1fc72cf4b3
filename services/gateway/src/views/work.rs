//! What a driver sees of their work: the limits of the shift, the place in a queue, and the rides
//! that others got.

use hexcab_cities::WorkLeft;
use hexcab_proto::{
    convert::EnumText as _,
    dispatch::v1::{DriverQueue, MissedReason, MissedRide, QueuedDriverState},
};
use hexcab_types::Timestamp;
use schemars::JsonSchema;
use serde::Serialize;

use super::instant;
use crate::api::text::EnumName;

/// How long the driver may still work.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct ShiftView {
    /// The limit that is reached first: ONLINE (time online within 24 hours or in a week) or
    /// DRIVING (time of driving without a rest, within 24 hours or in a week).
    #[schemars(example = &"ONLINE")]
    pub limit: &'static str,
    /// The time until then, seconds. With 0 the driver finishes the current ride and gets no new
    /// offer.
    #[schemars(example = 5_400)]
    pub left_s: u32,
    /// When the limit is reached: the earliest time at which the driver gets offers again, if they
    /// rest from now on.
    pub continue_at: Option<Timestamp>,
}

impl From<WorkLeft> for ShiftView {
    fn from(left: WorkLeft) -> Self {
        Self {
            limit: left.limit.as_str(),
            left_s: left.left_s,
            continue_at: left.continue_at,
        }
    }
}

/// The driver's place in the queue at a rank or an airport.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct QueuePlaceView {
    /// The id of the queue.
    #[schemars(example = &"airport")]
    pub queue: String,
    /// The name of the place.
    #[schemars(example = &"Airport")]
    pub name: String,
    /// The number of drivers before this one who can get a ride; 0 for the first driver.
    #[schemars(example = 3)]
    pub before: usize,
    /// WAITING, AWAY or ON_RIDE. Only a driver who is WAITING gets rides.
    #[schemars(with = "EnumName<QueuedDriverState>")]
    pub state: &'static str,
    /// Until when the place is kept for a driver who is AWAY or ON_RIDE.
    pub kept_until: Option<Timestamp>,
}

impl QueuePlaceView {
    pub fn find(queues: &[DriverQueue], driver: &str) -> Option<Self> {
        queues.iter().find_map(|queue| {
            let at = queue.drivers.iter().position(|it| it.driver == driver)?;
            let before = queue.drivers.iter().take(at);
            let is_waiting = |it: &&hexcab_proto::dispatch::v1::QueuedDriver| {
                it.state() == QueuedDriverState::Waiting
            };
            let own = &queue.drivers[at];
            Some(Self {
                queue: queue.queue.clone(),
                name: queue.display_name.clone(),
                before: before.filter(is_waiting).count(),
                state: own.state().text(),
                kept_until: instant(own.keep_time),
            })
        })
    }
}

/// A ride near the driver that another driver got.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct MissedRideView {
    /// When the other driver was chosen, by the city's clock.
    pub at: Option<Timestamp>,
    /// Why: FARTHER (the other driver could be there sooner), OTHER_RIDE (this driver was chosen
    /// for another ride), SHORTER_IN_TOTAL (all riders together waited less), QUEUE (the other
    /// driver was first in a queue), KEPT (the vehicle is kept for riders who need it) or NOT_TAKEN
    /// (this driver had declined the ride).
    #[schemars(with = "EnumName<MissedReason>")]
    pub reason: &'static str,
    /// The reason as a sentence.
    #[schemars(example = &"The other driver could be at the pickup sooner.")]
    pub text: String,
    /// The distance to the pickup, in steps of 100 metres.
    #[schemars(example = 800)]
    pub distance_m: i32,
    /// The estimated drive to the pickup, seconds.
    #[schemars(example = 240)]
    pub eta_s: i32,
    /// The estimated drive of the other driver, seconds.
    #[schemars(example = 120)]
    pub chosen_eta_s: i32,
}

impl From<MissedRide> for MissedRideView {
    fn from(missed: MissedRide) -> Self {
        Self {
            at: instant(missed.occur_time),
            reason: missed.reason().text(),
            text: missed.reason_text,
            distance_m: missed.distance_m,
            eta_s: missed.eta_s,
            chosen_eta_s: missed.chosen_eta_s,
        }
    }
}

#[cfg(test)]
mod tests {
    use hexcab_proto::dispatch::v1::QueuedDriver;

    use super::*;

    #[test]
    fn only_drivers_who_can_get_a_ride_are_before_somebody() {
        let drivers = [
            ("drivers/1", QueuedDriverState::Waiting),
            ("drivers/2", QueuedDriverState::Away),
            ("drivers/3", QueuedDriverState::Waiting),
        ]
        .map(|(driver, state)| QueuedDriver {
            driver: driver.to_owned(),
            state: state.into(),
            ..QueuedDriver::default()
        });
        let queues = [DriverQueue {
            queue: "airport".to_owned(),
            display_name: "Airport".to_owned(),
            drivers: drivers.to_vec(),
        }];
        let place = |driver| QueuePlaceView::find(&queues, driver);
        assert_eq!(place("drivers/3").unwrap().before, 1);
        assert_eq!(place("drivers/2").unwrap().state, "AWAY");
        assert_eq!(place("drivers/4"), None);
    }
}
