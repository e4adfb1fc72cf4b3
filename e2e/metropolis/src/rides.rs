//! Publishes the events of many rides that overlap.

use std::time::Duration;

use futures::{StreamExt as _, TryStreamExt as _, stream};
use hexcab_bench::ride::{EVENTS, Ride};
use hexcab_bus::Producer;
use hexcab_chassis::Clock;
use tokio::time::{Instant, sleep_until};
use uuid::Uuid;

use crate::fleet::place;

const PUBLISHED_AT_ONCE: usize = 1_000;

/// Rides all over the city. Each has its own rider and driver.
pub(crate) fn rides(count: usize) -> Vec<Ride> {
    let ride = |number| {
        let mut ride = Ride::new(Uuid::now_v7().into(), Uuid::now_v7().into());
        ride.route = Some([place(number), place(number + 1)]);
        ride
    };
    (0..count).map(ride).collect()
}

/// Between two events of a ride, this many other rides begin.
pub(crate) struct Traffic<'a> {
    pub rides: &'a [Ride],
    pub rides_between_events: usize,
}

impl Traffic<'_> {
    /// Publishes all events at this rate, or at once if it is infinite. `on_event` gets the number
    /// of a ride and of its event, and the time at which that is due.
    pub async fn publish(
        &self,
        producer: &Producer,
        clock: &Clock,
        events_per_s: f64,
        on_event: impl Fn(usize, usize, Instant),
    ) -> anyhow::Result<()> {
        let began = Instant::now();
        let ticks = self.rides.len() + (EVENTS - 1) * self.rides_between_events;
        let on_event = &on_event;
        stream::iter(0..ticks * EVENTS)
            .filter_map(|slot| async move {
                let event = slot % EVENTS;
                let ride = (slot / EVENTS).checked_sub(event * self.rides_between_events)?;
                let of_ride = self.rides.get(ride)?;
                let due = began + Duration::from_secs_f64(slot as f64 / events_per_s);
                if due > Instant::now() {
                    sleep_until(due).await;
                }
                on_event(ride, event, due);
                Some(producer.publish(of_ride.event(event, clock.now())))
            })
            .buffered(PUBLISHED_AT_ONCE)
            .try_collect::<()>()
            .await?;
        Ok(())
    }
}
