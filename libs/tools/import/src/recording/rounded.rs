//! Spreads pickup times that were rounded, as Chicago does to quarters of an hour. Otherwise all
//! riders of a quarter would order in the same second, and need half as many cars again.

use chrono::TimeDelta;

use super::Ride;

/// The steps that are recognised, in minutes.
const STEPS_MIN: [i64; 5] = [60, 30, 15, 10, 5];
/// With fewer rides, round times can be chance, or bookings.
const RIDES_MIN: usize = 50;
const ROUND_SHARE_MIN: f64 = 0.95;

/// `rides` are sorted by time, and stay so. Returns a note if their times were changed.
pub(super) fn spread(rides: &mut [Ride]) -> Option<String> {
    let is_round = |ride: &Ride, minutes: i64| ride.at.timestamp() % (minutes * 60) == 0;
    let minutes = STEPS_MIN.into_iter().find(|minutes| {
        let round = rides.iter().filter(|ride| is_round(ride, *minutes)).count();
        rides.len() >= RIDES_MIN && round as f64 >= ROUND_SHARE_MIN * rides.len() as f64
    })?;
    for same_time in rides.chunk_by_mut(|a, b| a.at == b.at) {
        if !is_round(&same_time[0], minutes) {
            continue;
        }
        // The order of the file is the best guess for the true one.
        same_time.sort_by_key(|ride| ride.line);
        let count = same_time.len() as i64;
        for (number, ride) in (0..).zip(same_time) {
            ride.at += TimeDelta::seconds(minutes * 30 * (2 * number + 1 - count) / count);
        }
    }
    rides.sort_by_key(|ride| (ride.at, ride.cab));
    Some(format!(
        "the pickup times are rounded to {minutes} minutes, so the rides of each time were spread evenly around it"
    ))
}

#[cfg(test)]
mod tests {
    use hexcab_types::{Point, Timestamp};

    use super::*;

    /// A ride every five minutes and a second, with times rounded down to `step_s`.
    fn rides(step_s: i64) -> Vec<Ride> {
        let place = Point::from_degrees(52.5, 13.4).unwrap();
        let ride = |line: u32| Ride {
            at: Timestamp::from_timestamp(i64::from(line) * 301 / step_s * step_s, 0).unwrap(),
            from: place,
            to: place,
            duration_s: None,
            cab: line,
            has_cab: true,
            line,
        };
        (0..60).map(ride).collect()
    }

    #[test]
    fn rides_of_one_quarter_of_an_hour_are_spread_around_it() {
        let mut rounded = rides(900);
        assert!(spread(&mut rounded).unwrap().contains("15 minutes"));
        let seconds: Vec<i64> = rounded.iter().map(|ride| ride.at.timestamp()).collect();
        assert_eq!(seconds[..5], [-300, 0, 300, 600, 900]);

        let mut exact = rides(1);
        assert_eq!((spread(&mut exact), exact), (None, rides(1)));
    }
}
