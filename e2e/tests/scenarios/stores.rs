//! A store crashes during a ride. Committed data is recovered, and lost events are sent again. The
//! scenario `invariants` finds what is missing or was processed twice.

use std::sync::Arc;

use hexcab_e2e::City;

use crate::accepted_trip;

/// Every consumer processes the events that it had not received, and none twice. No service is
/// restarted. A story shows this for the embedded broker, which restarts empty.
pub async fn a_crash_of_the_broker_only_delays_a_ride(city: Arc<City>) {
    crash_during_a_ride(&city, "kafka").await;
}

pub async fn a_crash_of_the_database_only_delays_a_ride(city: Arc<City>) {
    crash_during_a_ride(&city, "postgres").await;
}

async fn crash_during_a_ride(city: &City, store: &str) {
    let ride = accepted_trip(city).await;
    let run_ids = city.service_run_ids().await;
    city.kill(store).await;
    assert_eq!(city.service_run_ids().await, run_ids);

    ride.finish(city).await;
    ride.driver.go_offline(city).await;
}
