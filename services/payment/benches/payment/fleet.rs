//! `./dev bench payment fleet`: the rides of 50,000 cars in real time, with a processor that is slow
//! and has a rate limit. It shows whether the workers keep up, and how long a hold takes.

use std::time::Duration;

use futures::future::try_join_all;
use hexcab_bench::{
    machine,
    ride::{EVENTS, REQUESTED},
};
use hexcab_chassis::Clock;
use rand::{RngExt as _, SeedableRng as _, rngs::StdRng};
use sqlx::{Connection as _, PgConnection};
use tokio::time::{Instant, sleep, sleep_until};

use super::{
    load::until_settled,
    rides::ride,
    slow_processor::{REQUESTS_PER_S, SlowProcessor},
    stack::Stack,
};

/// 85,000 requests per hour, all paid by card.
const RIDES_PER_S: f64 = 85_000.0 / 3_600.0;
const CITIES: u128 = 10;
/// How long new rides arrive.
const LENGTH: Duration = Duration::from_secs(60);
/// The time from the request to the other events. The hold is placed by then, as in a real ride.
const RIDE_LENGTH: Duration = Duration::from_secs(5);
/// Time for the consumers to join their group.
const WARM_UP: Duration = Duration::from_secs(10);
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// The median and the 99th percentile of the seconds from the creation of a step to its result.
const DURATIONS: &str = "SELECT percentile_cont(ARRAY[0.5, 0.99]) WITHIN GROUP
    (ORDER BY extract(epoch FROM finished_at - created_at)::float8) FROM work WHERE step = $1";
/// Pools keep their connections for minutes, so this is also the highest number.
const CONNECTIONS: &str = "SELECT count(*) FROM pg_stat_activity
    WHERE datname = current_database() AND backend_type = 'client backend' AND pid <> pg_backend_pid()";

pub async fn run() -> anyhow::Result<()> {
    println!(
        "| replicas | rides/s | hold: median, 99 % | capture: median, 99 % | requests per ride | refused with 429 \
         | connections | processors: Postgres, the rest |\n|---:|---:|---:|---:|---:|---:|---:|---:|"
    );
    let mut description = String::new();
    for replicas in [1, 2] {
        let mut stack = Stack::without_payment().await?;
        let processor = SlowProcessor::start(stack.sandbox_url.clone(), &stack.running).await?;
        for _ in 0..replicas {
            stack.add_payment(&processor.url, REQUESTS_PER_S).await?;
        }
        println!("| {replicas} {}", measure(&stack, &processor).await?);
        description = machine(&stack.payment_url()).await?;
        stack.stop().await?;
    }
    println!("\n{description}");
    Ok(())
}

/// Returns the columns of the table after the first one.
async fn measure(stack: &Stack, processor: &SlowProcessor) -> anyhow::Result<String> {
    let mut database = PgConnection::connect(&stack.payment_url()).await?;
    sleep(WARM_UP).await;
    let before = stack.server.used();
    let begun = Instant::now();
    let rides = (0..)
        .zip(arrivals())
        .map(|(number, after)| publish(stack, number, begun + after));
    let count = try_join_all(rides).await?.len();
    while ended_rides(&mut database).await? < count {
        sleep(POLL_INTERVAL).await;
    }
    until_settled(&mut database).await?;
    let percent = stack
        .server
        .used()
        .since(before, LENGTH.as_secs_f64() * 1e4);
    let requests = processor.requests();
    let connections: i64 = sqlx::query_scalar(CONNECTIONS)
        .fetch_one(&mut database)
        .await?;
    Ok(format!(
        "| {:.1} | {} | {} | {:.2} | {} | {connections} | {:.0} %, {:.0} % |",
        count as f64 / LENGTH.as_secs_f64(),
        durations(&mut database, "hold").await?,
        durations(&mut database, "capture").await?,
        f64::from(requests.admitted) / count as f64,
        requests.refused,
        percent.postgres,
        percent.here,
    ))
}

/// The times of the requests. Riders order independently of each other, so there are bursts.
fn arrivals() -> Vec<Duration> {
    let mut chance = StdRng::seed_from_u64(1);
    let count = (RIDES_PER_S * LENGTH.as_secs_f64()) as usize;
    let mut times: Vec<Duration> = (0..count)
        .map(|_| LENGTH.mul_f64(chance.random()))
        .collect();
    times.sort_unstable();
    times
}

async fn publish(stack: &Stack, number: u128, at: Instant) -> anyhow::Result<()> {
    sleep_until(at).await;
    let now = Clock::system().now();
    let mut ride = ride(number);
    ride.key = format!("city-{}", number % CITIES);
    stack.producer.publish(ride.event(REQUESTED, now)).await?;
    sleep(RIDE_LENGTH).await;
    for event in 1..EVENTS {
        stack.producer.publish(ride.event(event, now)).await?;
    }
    Ok(())
}

async fn ended_rides(database: &mut PgConnection) -> anyhow::Result<usize> {
    let count: i64 = sqlx::query_scalar("SELECT count(*) FROM intents WHERE ended_at IS NOT NULL")
        .fetch_one(database)
        .await?;
    Ok(count.try_into()?)
}

async fn durations(database: &mut PgConnection, step: &str) -> anyhow::Result<String> {
    let seconds: Vec<f64> = sqlx::query_scalar(DURATIONS)
        .bind(step)
        .fetch_one(database)
        .await?;
    Ok(format!("{:.1} s, {:.1} s", seconds[0], seconds[1]))
}
