//! Publishes events of rides faster than the service handles them, and waits until all payments are
//! settled.

use std::{collections::VecDeque, time::Duration};

use futures::future::try_join_all;
use hexcab_bench::{
    Speed,
    ride::{EVENTS, Ride},
};
use hexcab_chassis::Clock;
use hexcab_types::TripId;
use sqlx::{Connection as _, PgConnection};
use tokio::time::{Instant, sleep};

use super::{rides::ride, stack::Stack};

/// Rides that are published at once. A broker in memory keeps 5 MB.
const RIDES: u128 = 50;
/// How often the database is asked whether the service is done.
const POLL_INTERVAL: Duration = Duration::from_millis(20);
/// How many groups of rides can wait for the service.
const WAITING: usize = 3;

/// What the service did after the events had arrived.
pub struct WorkedOff {
    /// The rides whose events were handled and whose payments were settled.
    pub rides: Speed,
    /// The events that were handled while new ones arrived.
    pub events_per_second: f64,
    /// The steps that the workers have carried out, while events were handled and after that.
    pub steps_per_second: f64,
}

/// Handles events for some seconds, and then carries out the steps that are left.
pub async fn run(stack: &Stack, seconds: u64) -> anyhow::Result<WorkedOff> {
    let mut database = PgConnection::connect(&stack.payment_url()).await?;
    let steps_before = finished_steps(&mut database).await?;
    let before = stack.server.used();
    let begun = Instant::now();
    let mut waiting = VecDeque::new();
    let mut count = 0;
    while begun.elapsed() < Duration::from_secs(seconds) {
        let now = Clock::system().now();
        let rides: Vec<Ride> = (count..count + RIDES).map(ride).collect();
        count += RIDES;
        // The events of a city arrive in their order, and those of its rides are mixed.
        for number in 0..EVENTS {
            let events = rides.iter().map(|ride| ride.event(number, now));
            try_join_all(events.map(|event| stack.producer.publish(event))).await?;
        }
        waiting.extend(rides.last().map(|ride| ride.trip));
        if waiting.len() >= WAITING
            && let Some(trip) = waiting.pop_front()
        {
            until_ended(&mut database, trip).await?;
        }
    }
    for trip in waiting {
        until_ended(&mut database, trip).await?;
    }
    let events_per_second = count as f64 * EVENTS as f64 / begun.elapsed().as_secs_f64();
    until_settled(&mut database).await?;
    let steps = finished_steps(&mut database).await? - steps_before;
    let seconds = begun.elapsed().as_secs_f64();
    Ok(WorkedOff {
        rides: Speed {
            per_second: count as f64 / seconds,
            used: stack.server.used().since(before, count as f64),
        },
        events_per_second,
        steps_per_second: steps as f64 / seconds,
    })
}

async fn until_ended(database: &mut PgConnection, trip: TripId) -> anyhow::Result<()> {
    let ended = "SELECT EXISTS (SELECT FROM intents WHERE trip = $1 AND ended_at IS NOT NULL)";
    while !sqlx::query_scalar(ended)
        .bind(trip.uuid())
        .fetch_one(&mut *database)
        .await?
    {
        sleep(POLL_INTERVAL).await;
    }
    Ok(())
}

pub async fn until_settled(database: &mut PgConnection) -> anyhow::Result<()> {
    let is_open = "SELECT EXISTS (SELECT FROM work WHERE finished_at IS NULL)";
    while sqlx::query_scalar(is_open)
        .fetch_one(&mut *database)
        .await?
    {
        sleep(POLL_INTERVAL).await;
    }
    Ok(())
}

async fn finished_steps(database: &mut PgConnection) -> anyhow::Result<i64> {
    let count = sqlx::query_scalar("SELECT count(*) FROM work WHERE finished_at IS NOT NULL");
    Ok(count.fetch_one(database).await?)
}
