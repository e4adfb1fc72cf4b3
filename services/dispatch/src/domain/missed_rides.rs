//! Why other drivers got the rides near a driver, from the recorded decisions. The result says
//! nothing about the other drivers and the riders.

use hexcab_market::window::Considered;
use hexcab_types::{DriverId, Timestamp, text_enum};

use super::decision::Decision;

/// Distances are rounded to this, so that they do not reveal where the rider lives. Metres.
const DISTANCE_STEP_M: f64 = 100.0;

text_enum! {
    /// Why another driver got a ride.
    pub enum MissedReason {
        /// The other driver could reach the pickup sooner.
        Farther = "FARTHER",
        /// This driver was chosen for another ride at the same time.
        OtherRide = "OTHER_RIDE",
        /// This choice let all riders of the moment wait less in total.
        ShorterInTotal = "SHORTER_IN_TOTAL",
        /// The other driver was first in a queue.
        Queue = "QUEUE",
        /// This driver's vehicle is kept for riders who need it.
        Kept = "KEPT",
        /// This driver had refused the ride, missed its offer or given it back.
        NotTaken = "NOT_TAKEN",
    }
}

/// A ride near a driver that another driver got.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct MissedRide {
    /// When the other driver was chosen, city clock.
    pub at: Timestamp,
    pub reason: MissedReason,
    /// This driver's distance to the pickup, rounded, metres.
    pub distance_m: f64,
    /// This driver's ETA to the pickup, seconds; 0 if it was not calculated: for a ride that they
    /// had refused, or of a queue.
    pub eta_s: f64,
    /// The other driver's ETA, seconds.
    pub chosen_eta_s: f64,
}

impl MissedReason {
    pub const fn sentence(self) -> &'static str {
        match self {
            Self::Farther => "The other driver could be at the pickup sooner.",
            Self::OtherRide => "You were chosen for another ride at the same time.",
            Self::ShorterInTotal => {
                "You were closer, but this way all waiting riders together waited less."
            }
            Self::Queue => "The other driver was first in the queue at this place.",
            Self::Kept => {
                "Your vehicle is kept for riders who need its equipment, and another one was near."
            }
            Self::NotTaken => "You had declined this ride, missed its offer or given it back.",
        }
    }
}

/// What a decision means for this driver: a ride that they missed, or `None` if they were not near
/// or got it themselves.
pub fn missed(made: &Decision, driver: DriverId) -> Option<MissedRide> {
    let chosen = made.chosen().filter(|chosen| chosen.driver != driver)?;
    let own = made.considered.iter().find(|it| it.driver == driver);
    let passed = made
        .reasons
        .passed
        .iter()
        .find(|(passed, _)| *passed == driver);
    let reason = match own {
        _ if made.reasons.refused.contains(&driver) => MissedReason::NotTaken,
        Some(own) => reason(made, own, chosen),
        None if passed.is_some() => MissedReason::Queue,
        None => return None,
    };
    let distance_m = own
        .map(|own| own.distance_m)
        .or(passed.map(|(_, distance_m)| *distance_m))
        .unwrap_or_default();
    Some(MissedRide {
        at: made.at,
        reason,
        distance_m: (distance_m / DISTANCE_STEP_M).round() * DISTANCE_STEP_M,
        eta_s: own.map_or(0.0, |own| own.eta_s),
        chosen_eta_s: chosen.eta_s,
    })
}

fn reason(made: &Decision, own: &Considered, chosen: &Considered) -> MissedReason {
    let is_rival = |rival: &&hexcab_market::window::Rival| rival.driver == own.driver;
    let rival = made.reasons.rivals.iter().find(is_rival);
    if rival.is_some_and(|rival| rival.trip.is_some()) {
        MissedReason::OtherRide
    } else if chosen.eta_s <= own.eta_s {
        MissedReason::Farther
    } else if own.reserved_for.is_some() {
        MissedReason::Kept
    } else {
        MissedReason::ShorterInTotal
    }
}

#[cfg(test)]
mod tests {
    use hexcab_types::{FeatureSet, TripId};
    use uuid::Uuid;

    use super::*;
    use crate::domain::DecisionReasons;
    use hexcab_market::window::Rival;

    fn driver(n: u128) -> DriverId {
        Uuid::from_u128(n).into()
    }

    fn considered(n: u128, eta_s: f64) -> Considered {
        Considered {
            driver: driver(n),
            eta_s,
            distance_m: 1_234.0,
            position_age_ms: 0,
            cost_ms: 0,
            reserved_for: None,
            is_position_unsure: false,
        }
    }

    fn decision(considered: Vec<Considered>, reasons: DecisionReasons) -> Decision {
        Decision {
            id: Uuid::from_u128(1).into(),
            trip: Uuid::from_u128(1).into(),
            trip_version: 1,
            at: Timestamp::UNIX_EPOCH,
            policy: "batched",
            policy_version: 1,
            window: 1,
            window_requests: 1,
            driver: Some(driver(1)),
            considered,
            reasons,
            needs: FeatureSet::EMPTY,
            trial: None,
        }
    }

    #[test]
    fn each_missed_ride_has_its_reason() {
        let reason = |own: Considered, reasons: DecisionReasons| {
            let made = decision(vec![considered(1, 100.0), own], reasons);
            missed(&made, driver(2)).map(|missed| missed.reason)
        };
        let none = DecisionReasons::default;
        let rival = |trip: Option<TripId>| Rival {
            driver: driver(2),
            eta_s: 50.0,
            trip: trip.map(|trip| (trip, 10.0)),
            next_eta_s: None,
        };
        assert_eq!(
            reason(considered(2, 150.0), none()),
            Some(MissedReason::Farther)
        );
        let nearer = || considered(2, 50.0);
        assert_eq!(reason(nearer(), none()), Some(MissedReason::ShorterInTotal));
        let elsewhere = DecisionReasons {
            rivals: vec![rival(Some(Uuid::from_u128(9).into()))],
            ..none()
        };
        assert_eq!(reason(nearer(), elsewhere), Some(MissedReason::OtherRide));
        let kept = Considered {
            reserved_for: Some(0),
            ..nearer()
        };
        assert_eq!(reason(kept, none()), Some(MissedReason::Kept));
        let queue = DecisionReasons {
            queue: Some("station".to_owned()),
            passed: vec![(driver(2), 80.0)],
            ..none()
        };
        let first = decision(vec![considered(1, 100.0)], queue);
        let missed_in_queue = missed(&first, driver(2)).map(|missed| missed.reason);
        assert_eq!(missed_in_queue, Some(MissedReason::Queue));
        let refused = DecisionReasons {
            refused: vec![driver(2)],
            ..none()
        };
        assert_eq!(reason(nearer(), refused), Some(MissedReason::NotTaken));
    }

    #[test]
    fn a_driver_from_whom_an_operator_took_the_ride_has_not_refused_it() {
        let taken = DecisionReasons {
            excluded: vec![driver(2)],
            ..DecisionReasons::default()
        };
        assert_eq!(
            missed(&decision(vec![considered(1, 100.0)], taken), driver(2)),
            None
        );
    }

    #[test]
    fn own_rides_and_those_of_other_districts_are_not_missed() {
        let made = decision(
            vec![considered(1, 100.0), considered(2, 150.0)],
            DecisionReasons::default(),
        );
        assert_eq!(missed(&made, driver(1)), None);
        assert_eq!(missed(&made, driver(3)), None);
        let found = missed(&made, driver(2)).unwrap();
        assert_eq!((found.distance_m, found.chosen_eta_s), (1_200.0, 100.0));
        let open = Decision {
            driver: None,
            ..made
        };
        assert_eq!(missed(&open, driver(2)), None, "nobody got it");
    }
}
