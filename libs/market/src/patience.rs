//! Estimates from a city's last trips how long its riders wait, so that dispatch does not spend a
//! scarce car on a rider who will probably be gone.
//!
//! A rider who was picked up would have waited for an unknown time longer. The Kaplan-Meier
//! estimator uses these trips, too: for each half minute, it takes the share of cancellations among
//! the riders who were still waiting.
//!
//! The estimate limits drives. As a cost of the assignment it serves fewer riders, because a car is
//! then still sent whenever no better request is open.
//!
//! Invariant: no search expires because of the estimate.

use std::{ops::Range, time::Duration};

/// The number of trips to learn from.
pub const WAITS_MAX: usize = 1_000;
/// How often they are read again, by the city's clock.
pub const LEARNING_INTERVAL: Duration = Duration::from_secs(600);

const INTERVAL_S: f64 = 30.0;
const INTERVALS: usize = 120;
/// Each interval has this many imagined riders who behave as in the interval before. So few
/// cancellations mean little, and the estimate continues beyond the longest wait.
const PRIOR_RIDERS: f64 = 20.0;
/// The last interval's rate continues for all longer waits. Without this minimum, one cancellation
/// in a town with short waits would withhold every distant car.
const CANCELLATIONS_MIN: f64 = 10.0;
/// A rider who cancels sooner has changed their mind. Nor is a drive this short ever withheld.
const SHORT_WAIT_S: f64 = 120.0;
/// A scarce car is sent only if the rider stays with this probability.
const CHANCE_MIN: f64 = 0.6;
/// A rider who has outwaited all but this share of the others is not like them.
const OUTLIER_SHARE: f64 = 0.1;
/// With this many free cars in reach, one of them can be risked whatever the demand.
const PLENTY_OF_CARS: usize = 10;
/// A rider who is still there this shortly before the search ends gets any car.
const LAST_CALL_S: f64 = 30.0;

/// The time from an order to the end of the wait, in seconds.
#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Wait {
    GaveUp(f64),
    /// The car arrived, or somebody else ended the trip.
    Stayed(f64),
}

/// By default, nobody gives up.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Patience {
    /// The share of the riders who still wait at the start of each interval.
    survival: Vec<f64>,
    orders_per_s: f64,
}

impl Patience {
    pub fn learn(waits: &[Wait], orders_in_last_hour: usize) -> Self {
        let mut ended = [0.0; INTERVALS];
        let mut gave_up = [0.0; INTERVALS];
        for wait in waits {
            let (Wait::GaveUp(seconds) | Wait::Stayed(seconds)) = *wait;
            let interval = ((seconds / INTERVAL_S) as usize).min(INTERVALS - 1);
            ended[interval] += 1.0;
            if matches!(wait, Wait::GaveUp(_)) && seconds >= SHORT_WAIT_S {
                gave_up[interval] += 1.0;
            }
        }
        if gave_up.iter().sum::<f64>() < CANCELLATIONS_MIN {
            return Self::default();
        }
        let mut waiting = waits.len() as f64;
        let mut hazard = 0.0;
        let mut survival = vec![1.0];
        for interval in 0..INTERVALS {
            hazard = (gave_up[interval] + PRIOR_RIDERS * hazard) / (waiting + PRIOR_RIDERS);
            survival.push(survival[interval] * (1.0 - hazard));
            waiting -= ended[interval];
        }
        Self {
            survival,
            orders_per_s: orders_in_last_hour as f64 / 3_600.0,
        }
    }

    /// The longest drive that is worth sending a car on, in seconds. `search_s` is the rest of the
    /// search, counted from the order.
    pub fn longest_drive_s(&self, search_s: Range<f64>, free_cars: usize) -> f64 {
        if free_cars >= PLENTY_OF_CARS || search_s.end - search_s.start <= LAST_CALL_S {
            return f64::INFINITY;
        }
        // Until new orders have taken all free cars, nobody misses this one.
        let spare_s = free_cars.max(1) as f64 / self.orders_per_s;
        self.likely_to_stay_s(search_s.start)
            .max(spare_s)
            .max(SHORT_WAIT_S)
    }

    fn likely_to_stay_s(&self, waited_s: f64) -> f64 {
        let later = self
            .survival
            .get((waited_s / INTERVAL_S) as usize..)
            .filter(|later| later.first().is_some_and(|share| *share >= OUTLIER_SHARE))
            .unwrap_or_default();
        later
            .iter()
            .position(|share| *share < CHANCE_MIN * later[0])
            .map_or(f64::INFINITY, |intervals| {
                (intervals as f64 - 0.5) * INTERVAL_S
            })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const BUSY: usize = 600;

    /// Riders give up evenly between one and three times `shortest_s`. Most are picked up before.
    fn city(shortest_s: f64, orders_in_last_hour: usize) -> Patience {
        let mut waits = vec![Wait::Stayed(100.0); 700];
        waits.extend((0..300).map(|n| Wait::GaveUp(shortest_s * (1.0 + f64::from(n) / 150.0))));
        Patience::learn(&waits, orders_in_last_hour)
    }

    #[test]
    fn a_scarce_car_drives_as_far_as_most_riders_of_the_city_wait() {
        for (shortest_s, waited_s, expected_s) in [
            (240.0, 0.0, 432.0),
            (240.0, 240.0, 192.0),
            (900.0, 0.0, 1_620.0),
        ] {
            let drive_s = city(shortest_s, BUSY).longest_drive_s(waited_s..480.0, 1);
            assert!(
                (drive_s - expected_s).abs() <= INTERVAL_S,
                "{drive_s}, not {expected_s}"
            );
        }
    }

    #[test]
    fn a_remote_rider_gets_a_car_that_nobody_else_needs() {
        assert!(city(240.0, 4).longest_drive_s(0.0..480.0, 2) > 1_700.0);
        assert!(
            city(240.0, BUSY)
                .longest_drive_s(0.0..480.0, PLENTY_OF_CARS)
                .is_infinite()
        );
    }

    #[test]
    fn a_rider_who_has_outwaited_nearly_all_others_gets_any_car() {
        let patience = Patience::learn(&[Wait::GaveUp(130.0); 35], BUSY);
        assert!(patience.longest_drive_s(0.0..1_800.0, 2).is_finite());
        assert!(patience.longest_drive_s(240.0..1_800.0, 2).is_infinite());
    }

    #[test]
    fn a_rider_who_waits_to_the_end_of_the_search_gets_any_car() {
        assert!(
            city(240.0, BUSY)
                .longest_drive_s(455.0..480.0, 1)
                .is_infinite()
        );
    }

    #[test]
    fn nothing_is_limited_until_riders_have_given_up_waiting() {
        for patience in [
            Patience::default(),
            Patience::learn(&[Wait::Stayed(400.0); 50], BUSY),
            Patience::learn(&[Wait::GaveUp(20.0); 500], BUSY),
            Patience::learn(&[Wait::Stayed(5.0), Wait::GaveUp(130.0)], BUSY),
        ] {
            assert!(patience.longest_drive_s(0.0..480.0, 1).is_infinite());
        }
    }
}
