//! Keeps a city's clock from starting behind its own trips.
//!
//! The folder has the last time of a simulated clock, from which the next start continues. The
//! trips in the database count too, because a restored folder has no such file.

use std::{io::ErrorKind, path::Path, sync::Arc, time::Duration};

use anyhow::{Context as _, bail, ensure};
use chrono::{DurationRound as _, TimeDelta};
use hexcab_chassis::{Clock, ClockConfig};
use hexcab_cities::City;
use hexcab_types::Timestamp;
use hexcab_verify::{database_url, has_table};
use sqlx::{Connection as _, FromRow, PgConnection, postgres::PgRow};
use uuid::Uuid;

use crate::{Options, Running, terminal};

const FILE: &str = "last-time";
const SAVE_INTERVAL: Duration = Duration::from_secs(2);
/// On the machine's clock, a quote's time and the time in its id differ by less than this.
const SAME_CLOCK_WITHIN: TimeDelta = TimeDelta::seconds(10);

/// `updated_at` has no index, so only the newest trips are read.
const LAST_TRIP_TIME: &str = "
    SELECT updated_at FROM (SELECT updated_at FROM trips ORDER BY created_at DESC LIMIT 10000) newest
    ORDER BY updated_at DESC LIMIT 1";
const LAST_QUOTE: &str = "SELECT quote_id, create_time FROM quotes ORDER BY quote_id DESC LIMIT 1";

/// What earlier runs of a city have left.
#[derive(Debug, Clone, Copy, Default)]
struct History {
    saved_time: Option<Timestamp>,
    last_trip_time: Option<Timestamp>,
    /// Whether the last quote was made on a clock that was ahead of the machine's.
    was_simulated: bool,
}

/// Returns the clock of the options, set forward if the city has been further.
///
/// # Errors
/// Fails when `--from` is before the last trip, or when a public address would take over a trial
/// whose trips are in the future.
pub(crate) async fn resume(
    options: &Options,
    city: &City,
    dir: &Path,
    postgres: &str,
) -> anyhow::Result<ClockConfig> {
    let history = History::read(dir, postgres)
        .await
        .context("cannot read the time of the city's last run")?;
    history.resume(options, city)
}

/// Saves the time until the city stops, so that a killed city also has it.
pub(crate) fn save_in_task(running: &Arc<Running>) {
    if running.folder.is_temporary() {
        return;
    }
    let city = running.clone();
    let shutdown = running.endpoints.shutdown();
    running.endpoints.spawn("clock", async move {
        while !shutdown.is_cancelled() {
            shutdown
                .run_until_cancelled(tokio::time::sleep(SAVE_INTERVAL))
                .await;
            let clock = city.clock.lock().clone();
            if clock == ClockConfig::default() {
                break;
            }
            let path = city.folder.path().join(FILE);
            let time = clock.clock().now().to_rfc3339();
            // If the file is lost, the next start continues from the last trip.
            let _unsaved = tokio::fs::write(path, time).await;
        }
        shutdown.cancelled().await;
        Ok(())
    });
}

impl History {
    async fn read(dir: &Path, postgres: &str) -> anyhow::Result<Self> {
        let saved_time = match std::fs::read_to_string(dir.join(FILE)) {
            Err(error) if error.kind() == ErrorKind::NotFound => None,
            text => text?.trim().parse().ok(),
        };
        let trip: Option<(Timestamp,)> =
            first_row(postgres, "trip", "trips", LAST_TRIP_TIME).await?;
        let quote: Option<(Uuid, Timestamp)> =
            first_row(postgres, "pricing", "quotes", LAST_QUOTE).await?;
        Ok(Self {
            saved_time,
            last_trip_time: trip.map(|(time,)| time),
            was_simulated: quote.is_some_and(|(id, created_at)| {
                machine_time(id).is_some_and(|made| created_at - made > SAME_CLOCK_WITHIN)
            }),
        })
    }

    fn resume(self, options: &Options, city: &City) -> anyhow::Result<ClockConfig> {
        let clock = options.clock.clone();
        let earliest = if let Some(from) = options.from {
            self.check_from(from, city)?;
            self.last_trip_time
        } else if options.public_url.is_some() && clock == ClockConfig::default() {
            self.check_machine_clock(city)?;
            None
        } else {
            self.last_trip_time.max(self.saved_time)
        };
        let Some(earliest) = earliest.filter(|earliest| *earliest > clock.clock().now()) else {
            return Ok(clock);
        };
        terminal::step(format_args!(
            "the city's clock continues from its last run, at {}",
            next_minute(earliest, city)
        ));
        // A clock starts at a whole millisecond.
        let start = earliest + TimeDelta::milliseconds(1);
        let resumed = ClockConfig::starting_now(start, clock.speed())?;
        Ok(match clock.pace_file() {
            Some(file) => resumed.paced_by(file.clone()),
            None => resumed,
        })
    }

    fn check_from(self, from: Timestamp, city: &City) -> anyhow::Result<()> {
        if let Some(last) = self.last_trip_time.filter(|last| *last > from) {
            bail!(
                "the city's clock would start before its last trip; the earliest start is --from {}. \
                 For an earlier time, choose an empty directory with --dir",
                next_minute(last, city)
            );
        }
        Ok(())
    }

    /// A fleet needs the real time. If its machine's clock was ahead and has been corrected, it
    /// starts anyway, because it would otherwise be down for as long as that error was.
    fn check_machine_clock(self, city: &City) -> anyhow::Result<()> {
        let now = Clock::system().now();
        let Some(last) = self.last_trip_time.filter(|last| *last > now) else {
            return Ok(());
        };
        let until = next_minute(last, city);
        ensure!(
            !self.was_simulated,
            "a public address needs the real time, but this directory has a trial's trips until \
             {until} in {}. Start after that time, or choose an empty directory with --dir (on a \
             server: sudo hexcab setup --start-over)",
            city.time_zone
        );
        terminal::warn(format_args!(
            "the machine's clock is behind the last trip, of {until} in {}; check it with timedatectl",
            city.time_zone
        ));
        Ok(())
    }
}

/// A service that never ran has no tables yet.
async fn first_row<T>(
    postgres: &str,
    database: &str,
    table: &str,
    query: &'static str,
) -> anyhow::Result<Option<T>>
where
    T: for<'row> FromRow<'row, PgRow> + Send + Unpin,
{
    let mut connection = PgConnection::connect(&database_url(postgres, database)).await?;
    let row = if has_table(&mut connection, table).await? {
        sqlx::query_as(query)
            .fetch_optional(&mut connection)
            .await?
    } else {
        None
    };
    connection.close().await?;
    Ok(row)
}

/// The machine's time at which a UUID of version 7 was made.
fn machine_time(id: Uuid) -> Option<Timestamp> {
    let (seconds, nanos) = id.get_timestamp()?.to_unix();
    Timestamp::from_timestamp(seconds.try_into().ok()?, nanos)
}

/// Rounds up, and writes the time as `--from` takes it. A local time that exists twice means the
/// earlier one, so the later one gets its offset.
fn next_minute(time: Timestamp, city: &City) -> String {
    let rounded = time
        .duration_round_up(TimeDelta::minutes(1))
        .unwrap_or(time);
    let local = rounded.with_timezone(&city.time_zone);
    let first = local
        .naive_local()
        .and_local_timezone(city.time_zone)
        .earliest();
    if first.is_some_and(|first| first == local) {
        local.format("%Y-%m-%dT%H:%M").to_string()
    } else {
        local.to_rfc3339()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// 08:00:30 in San Francisco.
    const LAST_TRIP: &str = "2100-01-04T16:00:30Z";

    fn history() -> History {
        History {
            last_trip_time: LAST_TRIP.parse().ok(),
            ..History::default()
        }
    }

    fn start(history: History, options: &Options) -> anyhow::Result<Timestamp> {
        let clock = history.resume(options, &City::built_in("sf").unwrap())?;
        Ok(clock.clock().now())
    }

    fn starting_at(from: Timestamp, head_start: TimeDelta) -> Options {
        Options {
            from: Some(from),
            clock: ClockConfig::starting_now(from - head_start, 1.0).unwrap(),
            ..Options::default()
        }
    }

    #[test]
    fn a_trial_continues_after_its_last_trip_and_its_saved_time() {
        let trip: Timestamp = LAST_TRIP.parse().unwrap();
        for saved_time in [
            None,
            Some(trip - TimeDelta::days(1)),
            Some(trip + TimeDelta::days(1)),
        ] {
            let history = History {
                saved_time,
                ..history()
            };
            let now = start(history, &Options::default()).unwrap();
            assert!(now > trip && Some(now) > saved_time, "{now}");
        }
    }

    #[test]
    fn a_city_whose_trips_are_in_the_past_has_the_machines_clock() {
        let history = History {
            saved_time: Some(Timestamp::UNIX_EPOCH),
            last_trip_time: Some(Timestamp::UNIX_EPOCH),
            was_simulated: true,
        };
        let clock = history.resume(&Options::default(), &City::built_in("sf").unwrap());
        assert_eq!(clock.unwrap(), ClockConfig::default());
    }

    #[test]
    fn an_earlier_start_is_refused_with_the_earliest_one() {
        let trip: Timestamp = LAST_TRIP.parse().unwrap();
        let earlier = starting_at(trip - TimeDelta::hours(12), TimeDelta::zero());
        let error = start(history(), &earlier).unwrap_err().to_string();
        assert!(error.contains("--from 2100-01-04T08:01."), "{error}");
        let evening = starting_at(trip + TimeDelta::seconds(30), TimeDelta::days(1));
        assert!(start(history(), &evening).unwrap() > trip);
    }

    #[test]
    fn a_public_address_keeps_the_real_time_and_refuses_a_trial_that_is_ahead() {
        let fleet = Options {
            public_url: "https://taxi.example".parse().ok(),
            ..Options::default()
        };
        assert!(start(history(), &fleet).unwrap() <= Clock::system().now());
        let trial = History {
            was_simulated: true,
            ..history()
        };
        let error = start(trial, &fleet).unwrap_err().to_string();
        assert!(error.contains("until 2100-01-04T08:01"), "{error}");
    }

    #[test]
    fn the_earliest_time_is_unambiguous_when_clocks_are_set_back() {
        let city = City::built_in("sf").unwrap();
        for (time, written) in [
            ("2026-11-01T08:30:00Z", "2026-11-01T01:30"),
            ("2026-11-01T09:30:00Z", "2026-11-01T01:30:00-08:00"),
        ] {
            assert_eq!(next_minute(time.parse().unwrap(), &city), written);
        }
    }
}
