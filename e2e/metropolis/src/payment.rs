//! How fast payment works off a backlog of card rides, from their events to their captures.

use std::{fmt, path::Path, time::Duration};

use anyhow::ensure;
use tokio::time::{Instant, sleep};

use crate::{
    Figure,
    city::City,
    rides::{Traffic, rides},
};

const RIDES: usize = 3_000;
const RIDES_BETWEEN_EVENTS: usize = 200;
const POLL_INTERVAL: Duration = Duration::from_millis(200);
/// The defaults, instead of the lower values of a trial city. Without peers there are no receipts,
/// because the trip service does not know these rides.
const SETTINGS: [(&str, &str); 8] = [
    ("WORKERS", ""),
    ("LEASE_S", ""),
    ("PROCESSOR__TIMEOUT_MS", ""),
    ("CITIES", ""),
    ("PEERS__TRIP", ""),
    ("PEERS__PRICING", ""),
    ("PEERS__LOCATION", ""),
    ("PEERS__IDENTITY", ""),
];
const IS_SETTLED: &str =
    "SELECT CASE WHEN EXISTS (SELECT FROM work WHERE finished_at IS NULL) THEN false
                                      ELSE (SELECT count(ended_at) FROM intents) = $1 END";
const CAPTURED: &str = "SELECT count(*) FROM intents WHERE state = 'CAPTURED'";
const SECONDS: &str =
    "SELECT extract(epoch FROM max(finished_at) - min(created_at))::float8 FROM work";
const LIMIT: Duration = Duration::from_secs(900);

struct Throughput {
    rides_per_s: f64,
    round_trips_per_ride: f64,
}

impl fmt::Display for Throughput {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "{:.0} rides a second, and {:.1} serial round trips a ride",
            self.rides_per_s, self.round_trips_per_ride
        )
    }
}

pub(crate) async fn measure(hexcab: &Path, against: Option<&Path>) -> anyhow::Result<Figure> {
    let own = throughput(hexcab).await?;
    let result = match against {
        Some(other) => {
            let other = throughput(other).await?;
            format!(
                "{own}; {:.2} × the other release's {other}",
                own.rides_per_s / other.rides_per_s
            )
        }
        None => own.to_string(),
    };
    Ok(Figure {
        load: format!("a backlog of {RIDES} card rides"),
        result,
    })
}

async fn throughput(hexcab: &Path) -> anyhow::Result<Throughput> {
    let city = City::start(hexcab, &[]).await?;
    let rides = rides(RIDES);
    let traffic = Traffic {
        rides: &rides,
        rides_between_events: RIDES_BETWEEN_EVENTS,
    };
    traffic
        .publish(&city.producer()?, &city.clock, f64::INFINITY, |_, _, _| {})
        .await?;
    let _payment = city.run("payment", &SETTINGS).await?;

    let mut database = city.database("payment").await?;
    let began = Instant::now();
    while !sqlx::query_scalar(IS_SETTLED)
        .bind(RIDES as i64)
        .fetch_one(&mut database)
        .await?
    {
        ensure!(
            began.elapsed() < LIMIT,
            "the rides are not settled after {LIMIT:?}"
        );
        sleep(POLL_INTERVAL).await;
    }
    let captured: i64 = sqlx::query_scalar(CAPTURED)
        .fetch_one(&mut database)
        .await?;
    ensure!(
        captured == RIDES as i64,
        "{captured} of {RIDES} rides are captured"
    );
    let seconds: f64 = sqlx::query_scalar(SECONDS).fetch_one(&mut database).await?;
    Ok(Throughput {
        rides_per_s: RIDES as f64 / seconds,
        round_trips_per_ride: city.postgres.serial_round_trips() as f64 / RIDES as f64,
    })
}
