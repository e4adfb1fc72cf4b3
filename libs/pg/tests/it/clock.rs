//! Clocks that follow the database.

use std::{convert::Infallible, future::ready, time::Duration};

use hexcab_chassis::Clock;
use hexcab_pg::Pg;
use hexcab_testkit::eventually;
use hexcab_types::Timestamp;
use tokio_util::sync::CancellationToken;

use crate::counter;

const DAY: Duration = Duration::from_secs(24 * 3_600);
const HOUR: Duration = Duration::from_secs(3_600);

async fn clock_at(time: Timestamp) -> Clock {
    let clock = Clock::steady();
    let Ok(()) = clock.synchronize(ready(Ok::<_, Infallible>(time))).await;
    clock
}

async fn database_time(pg: &Pg) -> Timestamp {
    let now = sqlx::query_scalar("SELECT now()").fetch_one(pg.pool());
    now.await.unwrap()
}

fn is_near(clock: &Clock, time: Timestamp) -> bool {
    (time - HOUR..time + HOUR).contains(&clock.now())
}

#[tokio::test]
async fn a_clock_that_is_ahead_or_behind_gets_the_time_of_the_database() {
    let (_db, pg) = counter().await;
    let now = database_time(&pg).await;
    for wrong in [now + DAY, now - DAY] {
        let clock = clock_at(wrong).await;
        assert!(is_near(&clock, wrong));
        pg.synchronize(&clock).await.unwrap();
        assert!(is_near(&clock, now), "{} at {now}", clock.now());
    }
}

#[tokio::test]
async fn a_clock_follows_the_database_until_shutdown() {
    let (_db, pg) = counter().await;
    let now = database_time(&pg).await;
    let clock = clock_at(now + DAY).await;
    let shutdown = CancellationToken::new();
    let corrected = async {
        eventually(|| async { is_near(&clock, now).then_some(()) }).await;
        shutdown.cancel();
    };
    let following = hexcab_chassis::Tasks::run_until(shutdown.clone(), |tasks| {
        pg.keep_synchronized(clock.clone(), tasks)
    });
    tokio::join!(following, corrected).0.unwrap();
}
