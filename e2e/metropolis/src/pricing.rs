//! How far pricing is behind the trip events: the age of the oldest order that it has not counted.

use std::{path::Path, time::Duration};

use anyhow::ensure;
use hexcab_bench::ride::REQUESTED;
use parking_lot::Mutex;
use tokio::time::{Instant, sleep};

use crate::{
    Figure,
    city::{City, WARM_UP},
    rides::{Traffic, rides},
};

const EVENTS_PER_S: f64 = 1_000.0;
/// A minute of orders.
const RIDES: usize = 10_000;
const RIDES_BETWEEN_EVENTS: usize = 200;
const POLL_INTERVAL: Duration = Duration::from_millis(50);
const LIMIT: Duration = Duration::from_secs(600);

pub(crate) async fn measure(hexcab: &Path) -> anyhow::Result<Figure> {
    let city = City::start(hexcab, &[]).await?;
    let _pricing = city.run("pricing", &[]).await?;
    sleep(WARM_UP).await;
    let rides = rides(RIDES);
    let traffic = Traffic {
        rides: &rides,
        rides_between_events: RIDES_BETWEEN_EVENTS,
    };
    let ordered_at = Mutex::new(Vec::new());
    let producer = city.producer()?;
    let publishing = traffic.publish(&producer, &city.clock, EVENTS_PER_S, |_, event, due| {
        if event == REQUESTED {
            ordered_at.lock().push(due);
        }
    });
    let ((), lag) = tokio::try_join!(publishing, longest_lag(&city, &ordered_at))?;
    Ok(Figure {
        load: format!("{EVENTS_PER_S} trip events a second"),
        result: format!("at most {:.2} s behind", lag.as_secs_f64()),
    })
}

async fn longest_lag(city: &City, ordered_at: &Mutex<Vec<Instant>>) -> anyhow::Result<Duration> {
    let mut database = city.database("pricing").await?;
    let mut longest = Duration::ZERO;
    loop {
        sleep(POLL_INTERVAL).await;
        let counted: i64 = sqlx::query_scalar("SELECT count(*) FROM inbox")
            .fetch_one(&mut database)
            .await?;
        let counted = usize::try_from(counted)?;
        if counted == RIDES {
            return Ok(longest);
        }
        let lag = ordered_at.lock().get(counted).map(Instant::elapsed);
        longest = longest.max(lag.unwrap_or_default());
        ensure!(
            longest < LIMIT,
            "pricing has stopped after {counted} orders"
        );
    }
}
