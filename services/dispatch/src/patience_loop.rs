//! Learns from the trips that have ended last how long a city's riders wait. The trip service keeps
//! them, so a new owner of the city knows as much as the last one.

use std::{sync::Arc, time::Duration};

use chrono::TimeDelta;
use hexcab_chassis::{Clock, Periodic, Schedule, Tasks};
use hexcab_market::patience::{LEARNING_INTERVAL, Patience, WAITS_MAX, Wait};
use hexcab_proto::{
    convert::timestamp,
    trip::v1::{CancelledBy, Trip},
};
use hexcab_types::Timestamp;

use crate::{city_state::CityState, peers::Trips};

/// The time until a new owner learns, or a failed call is retried. City clock.
const CHECK_INTERVAL: Duration = Duration::from_secs(60);

pub(crate) struct PatienceLoop {
    state: Arc<CityState>,
    clock: Clock,
    trips: Trips,
    learned_at: Timestamp,
}

impl PatienceLoop {
    pub fn start(state: Arc<CityState>, clock: Clock, trips: Trips, tasks: &Tasks) {
        let schedule = Schedule::every(CHECK_INTERVAL).on(&clock).delayed();
        tasks.every(
            "patience",
            schedule,
            Self {
                state,
                clock,
                trips,
                learned_at: Timestamp::MIN_UTC,
            },
        );
    }
}

impl Periodic for PatienceLoop {
    async fn run_once(&mut self) {
        let now = self.clock.now();
        let is_recent = (self.learned_at..self.learned_at + LEARNING_INTERVAL).contains(&now);
        if is_recent || !self.state.is_owned() {
            return;
        }
        match self
            .trips
            .list_ended(self.state.id.as_str(), WAITS_MAX)
            .await
        {
            Ok(trips) => {
                self.state.set_patience(learn(&trips, now));
                self.learned_at = now;
            }
            Err(error) => {
                tracing::warn!(city = %self.state.id, %error, "cannot read how long riders wait, continuing with the last estimate");
            }
        }
    }
}

fn learn(trips: &[Trip], now: Timestamp) -> Patience {
    let waits: Vec<Wait> = trips.iter().filter_map(wait).collect();
    let in_last_hour = trips
        .iter()
        .filter_map(|trip| timestamp(trip.end_time, "end_time").ok())
        .filter(|ended_at| now - *ended_at < TimeDelta::hours(1))
        .count();
    Patience::learn(&waits, in_last_hour)
}

/// Pre-bookings and street hails say nothing about riders who order for now.
fn wait(trip: &Trip) -> Option<Wait> {
    if trip.pickup_time.is_some() || trip.is_street_ride {
        return None;
    }
    let ordered_at = timestamp(trip.create_time, "create_time").ok()?;
    let until = timestamp(trip.arrive_time.or(trip.end_time), "end_time").ok()?;
    let seconds = (until - ordered_at).as_seconds_f64();
    let by_rider = trip
        .cancellation
        .as_ref()
        .is_some_and(|it| it.by() == CancelledBy::Rider);
    Some(if by_rider && trip.arrive_time.is_none() {
        Wait::GaveUp(seconds)
    } else {
        Wait::Stayed(seconds)
    })
}

#[cfg(test)]
mod tests {
    use hexcab_proto::{convert::to_timestamp, trip::v1::Cancellation};

    use super::*;

    #[test]
    fn only_a_rider_who_cancels_before_the_car_arrives_has_given_up() {
        let at = |seconds| Timestamp::from_timestamp(seconds, 0).map(to_timestamp);
        for (by, arrive_time, pickup_time, expected) in [
            (CancelledBy::Rider, None, None, Some(Wait::GaveUp(400.0))),
            (CancelledBy::Rider, at(300), None, Some(Wait::Stayed(300.0))),
            (CancelledBy::Operator, None, None, Some(Wait::Stayed(400.0))),
            (CancelledBy::Rider, None, at(900), None),
        ] {
            let trip = Trip {
                create_time: at(0),
                end_time: at(400),
                arrive_time,
                pickup_time,
                cancellation: Some(Cancellation {
                    by: by.into(),
                    ..Cancellation::default()
                }),
                ..Trip::default()
            };
            assert_eq!(wait(&trip), expected);
        }
    }
}
