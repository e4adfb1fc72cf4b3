//! Prints the progress: on a terminal one line that is updated, otherwise a new line every ten
//! seconds.

use std::{
    io::{IsTerminal as _, Write as _},
    time::Duration,
};

use hexcab_cities::Tz;
use hexcab_types::Timestamp;

use crate::{simulation::Simulation, statistics::Snapshot};

const TERMINAL_INTERVAL: Duration = Duration::from_secs(2);
const FILE_INTERVAL: Duration = Duration::from_secs(10);
/// The share of the wanted speed from which on the clock is not called slow.
const FULL_SPEED: f64 = 0.95;

/// Prints the progress until the future is dropped. `speed` is the speed that the user wants, and
/// `offset` the difference between the city's clock and the window's recorded time.
pub async fn print(simulation: &Simulation, speed: f64, offset: chrono::TimeDelta) {
    let terminal = std::io::stdout().is_terminal();
    let mut ticks = tokio::time::interval(if terminal {
        TERMINAL_INTERVAL
    } else {
        FILE_INTERVAL
    });
    ticks.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Skip);
    loop {
        ticks.tick().await;
        let text = line(
            &simulation.statistics.snapshot(),
            simulation.clock.now() - offset,
            simulation.city.time_zone,
        ) + &slowed(simulation.clock.speed(), speed);
        write_line(&text, terminal);
    }
}

/// Ends the line that is updated in place.
pub fn end() {
    if std::io::stdout().is_terminal() {
        write_line("\n", false);
    }
}

fn write_line(text: &str, in_place: bool) {
    let mut out = std::io::stdout().lock();
    // The simulation continues when the reader of stdout is gone.
    let _ = if in_place {
        write!(out, "\r\x1b[2K{text}")
    } else {
        writeln!(out, "{text}")
    };
    let _ = out.flush();
}

fn line(snapshot: &Snapshot, at: Timestamp, zone: Tz) -> String {
    let matching = snapshot
        .match_p50_s
        .map_or_else(|| "–".to_owned(), |s| format!("{s:.0} s"));
    format!(
        "{}  online {}  waiting {}  on the way {}  riding {}  done {}  cancelled {}  expired {}  match p50 {matching}",
        at.with_timezone(&zone).format("%a %H:%M:%S"),
        snapshot.online,
        snapshot.waiting,
        snapshot.driver_coming,
        snapshot.riding,
        snapshot.done,
        snapshot.cancelled,
        snapshot.expired,
    )
}

/// Says that the clock is slower than the user wants, if it is.
fn slowed(speed: f64, wanted: f64) -> String {
    if speed > wanted * FULL_SPEED {
        return String::new();
    }
    format!("  ×{speed:.1} instead of ×{wanted}, because this machine is too busy for more")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_slow_clock_is_explained() {
        assert_eq!(slowed(19.8, 20.0), "");
        assert_eq!(
            slowed(6.04, 20.0),
            "  ×6.0 instead of ×20, because this machine is too busy for more"
        );
    }

    #[test]
    fn the_progress_line_has_the_city_time_and_the_current_numbers() {
        let snapshot = Snapshot {
            online: 321,
            waiting: 4,
            done: 7,
            match_p50_s: Some(6.4),
            ..Snapshot::default()
        };
        let at = "2008-05-31T00:02:03Z".parse().unwrap();
        assert_eq!(
            line(&snapshot, at, Tz::named("America/Los_Angeles")),
            "Fri 17:02:03  online 321  waiting 4  on the way 0  riding 0  done 7  cancelled 0  expired 0  match p50 6 s"
        );
    }
}
