//! Checks that hexcab and PostgreSQL agree about the city's local time. Bookings and tariffs use
//! the rules of the first, and the days of the books those of the second.

use std::time::Duration;

use chrono::NaiveDateTime;
use hexcab_cities::{City, Tz, calendar};
use hexcab_stack::folder::CityFile;
use hexcab_types::Timestamp;

use super::finding::Finding;
use crate::backup::server::Server;

const SUBJECT: &str = "time zone";
const QUERY_TIMEOUT: Duration = Duration::from_secs(10);

/// Returns nothing if the server does not answer or the rules are invalid, which other checks report.
pub(super) async fn check(city: &CityFile) -> Option<Finding> {
    let zone = City::load(&city.city).ok()?.time_zone;
    let times = tokio::time::timeout(QUERY_TIMEOUT, local_times(&city.postgres, zone))
        .await
        .ok()??;
    Some(match first_difference(&times, zone) {
        None => Finding::good(
            SUBJECT,
            format!("PostgreSQL agrees about {zone} ({})", calendar::source()),
        ),
        Some(at) => Finding::fault(
            SUBJECT,
            format!(
                "PostgreSQL and hexcab ({}) differ about the time in {zone} on {}. Update the package \
                 tzdata, and restart both:\nsudo apt-get update && sudo apt-get install tzdata",
                calendar::source(),
                at.date_naive()
            ),
        ),
    })
}

/// PostgreSQL's local time for each hour of the coming year.
async fn local_times(url: &str, zone: Tz) -> Option<Vec<(Timestamp, NaiveDateTime)>> {
    let server = Server::open(url).await.ok()?;
    let mut connection = server.connect("postgres").await.ok()?;
    sqlx::query_as(
        "SELECT t, t AT TIME ZONE $1 FROM generate_series(now(), now() + '1 year', '1 hour') t",
    )
    .bind(zone.name())
    .fetch_all(&mut connection)
    .await
    .ok()
}

fn first_difference(times: &[(Timestamp, NaiveDateTime)], zone: Tz) -> Option<Timestamp> {
    times
        .iter()
        .find(|(at, local)| at.with_timezone(&zone).naive_local() != *local)
        .map(|(at, _)| *at)
}

#[cfg(test)]
mod tests {
    use hexcab_pg::embedded::{Options, Postgres};

    use super::*;

    #[tokio::test]
    async fn other_rules_than_those_of_postgres_are_noticed() {
        let dir = tempfile::tempdir().unwrap();
        let postgres = Postgres::start(Options::for_tests(dir.path()))
            .await
            .unwrap();
        let times = local_times(&postgres.url("postgres"), Tz::named("Africa/Lagos"))
            .await
            .unwrap();
        assert_eq!(first_difference(&times, Tz::named("Africa/Lagos")), None);
        // Berlin has the same time only in winter.
        assert!(first_difference(&times, Tz::named("Europe/Berlin")).is_some());
        postgres.stop().await;
    }
}
