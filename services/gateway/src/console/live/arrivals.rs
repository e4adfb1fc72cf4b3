//! Keeps the arrival times on a map current, with the estimate that riders see in their app.

use std::time::Duration;

use chrono::TimeDelta;
use hexcab_types::Timestamp;
use tokio::{task::spawn_blocking, time::sleep};

use super::{
    LiveMap, LiveMaps,
    picture::arrivals::{DrivingCar, Estimates},
};
use crate::cities::ShownCities;

/// Pause between two rounds. A trip without an arrival time gets one in the next round.
const ROUND_EVERY: Duration = Duration::from_millis(500);
/// The other trips are estimated again once in this many rounds.
const ROUNDS_PER_ESTIMATE: usize = 10;

impl LiveMaps {
    /// Estimates the arrival times of a map's trips again and again. It calls no other service.
    pub async fn follow_arrivals(&self, map: &LiveMap) {
        for round in (0..ROUNDS_PER_ESTIMATE).cycle() {
            sleep(ROUND_EVERY).await;
            let wanted = if round == 0 {
                Estimates::All
            } else {
                Estimates::Missing
            };
            let mut cars = Vec::new();
            map.with(|picture| cars = picture.cars(wanted));
            if !cars.is_empty() {
                self.estimate_arrivals(map, cars).await;
            }
        }
    }

    async fn estimate_arrivals(&self, map: &LiveMap, cars: Vec<DrivingCar>) {
        let cities = self.cities.clone();
        let now = self.follower.clock.now();
        // The first estimate of a city reads its driving times from a file.
        let estimated = spawn_blocking(move || {
            cars.into_iter()
                .map(|car| {
                    (
                        expected_at(&car, &cities, now),
                        late_after(&car, &cities),
                        car,
                    )
                })
                .collect::<Vec<_>>()
        });
        match estimated.await {
            Ok(arrivals) => map.with(|picture| {
                for (at, late_after, car) in &arrivals {
                    picture.see_late_after(car, *late_after);
                    picture.see_arrival(car, *at);
                }
            }),
            Err(error) => tracing::warn!(%error, "cannot estimate arrival times for the live map"),
        }
    }
}

fn expected_at(car: &DrivingCar, cities: &ShownCities, now: Timestamp) -> Option<Timestamp> {
    let eta_s = car
        .drive
        .next_stop
        .arrival_s(cities, car.position?, car.heading_deg, 0, now)?;
    Some(now + TimeDelta::seconds(eta_s.into()))
}

fn late_after(car: &DrivingCar, cities: &ShownCities) -> Option<Timestamp> {
    let city = cities.get(car.drive.next_stop.city())?;
    car.drive.announced?.late_after(&city.rules())
}
