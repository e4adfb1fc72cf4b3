//! Reads the recording and finds its gaps.
//!
//! A *hole* is a gap of at least four minutes without a pickup, in which at least twenty pickups
//! would be normal for the busiest such hour of the week. This does not happen by chance. The
//! recording drops rides that were in progress when a hole of more than ten minutes began. So the
//! twenty minutes before such a hole are left out, too, because most rides are shorter. Minutes
//! that are left out count neither for the number of rides nor for the time.
//!
//! Shifts continue during a short hole. A hole of more than two days means that nothing was
//! recorded, so it is also left out of the average number of drivers.

use std::{ops::Range, path::Path};

use chrono::{Duration, Timelike as _};
use hexcab_road::HourOfWeek;
use hexcab_types::Timestamp;

use crate::{
    City,
    replay::{self, ReplayError, Ride, Shift},
};

const HOLE_MIN: Duration = Duration::minutes(4);
const HOLE_EXPECTED_RIDES: f64 = 20.0;
const HOLE_DROPS_RIDES_MIN: Duration = Duration::minutes(10);
const DROPPED_RIDES_BEFORE_HOLE: Duration = Duration::minutes(20);
const UNRECORDED_DAYS_MIN: Duration = Duration::days(2);

/// All rides and shifts of a data folder, sorted by time.
pub(super) struct Recording {
    pub(super) rides: Vec<Ride>,
    pub(super) shifts: Vec<Shift>,
}

impl Recording {
    pub(super) fn read(dir: &Path) -> Result<Self, ReplayError> {
        let always = Timestamp::MIN_UTC..Timestamp::MAX_UTC;
        Ok(Self {
            rides: replay::rides(dir, always.clone())?.collect::<Result<_, _>>()?,
            shifts: replay::shifts(dir, always)?.collect::<Result<_, _>>()?,
        })
    }
}

#[derive(Debug, Clone, Copy)]
pub(super) struct Minute {
    pub(super) hour: HourOfWeek,
    /// Whether pickups were recorded in this minute. If not, it is left out of the averages for
    /// rides.
    pub(super) observed: bool,
    /// Whether anything was recorded on this day. If not, it is left out of the averages for
    /// drivers.
    pub(super) recorded: bool,
}

/// The recorded time in whole hours, from the first pickup to the last one.
pub(super) struct Feed {
    pub(super) recorded: Range<Timestamp>,
    pub(super) holes: Vec<Range<Timestamp>>,
    pub(super) minutes: Vec<Minute>,
}

impl Feed {
    /// Returns `None` if there are no rides.
    pub(super) fn new(city: &City, recording: &Recording) -> Option<Self> {
        let first = recording.rides.first()?.pickup_at;
        let last = recording.rides.last()?.pickup_at;
        // Hours begin at the full hour of local time, which differs from UTC by half an hour in
        // some cities.
        let hour = |at: Timestamp| {
            let local = at.with_timezone(&city.time_zone);
            let into =
                Duration::minutes(local.minute().into()) + Duration::seconds(local.second().into());
            at - into
        };
        let recorded = hour(first)..hour(last) + Duration::hours(1);
        let hours: Vec<HourOfWeek> = (0..(recorded.end - recorded.start).num_minutes())
            .map(|minute| city.hour_of_week(recorded.start + Duration::minutes(minute)))
            .collect();
        let mut feed = Self {
            recorded,
            holes: Vec::new(),
            minutes: hours
                .into_iter()
                .map(|hour| Minute {
                    hour,
                    observed: true,
                    recorded: true,
                })
                .collect(),
        };
        feed.holes = feed.find_holes(&recording.rides);
        for hole in feed.holes.clone() {
            let lost = if hole.end - hole.start > HOLE_DROPS_RIDES_MIN {
                DROPPED_RIDES_BEFORE_HOLE
            } else {
                Duration::zero()
            };
            feed.mark_minutes(hole.start - lost..hole.end, |minute| {
                minute.observed = false
            });
            if hole.end - hole.start > UNRECORDED_DAYS_MIN {
                feed.mark_minutes(hole, |minute| minute.recorded = false);
            }
        }
        Some(feed)
    }

    pub(super) fn minute(&self, at: Timestamp) -> Option<&Minute> {
        self.minutes.get(self.index(at)?)
    }

    pub(super) fn index(&self, at: Timestamp) -> Option<usize> {
        usize::try_from((at - self.recorded.start).num_seconds().div_euclid(60)).ok()
    }

    /// The number of minutes in each hour of the week for which `wanted` is true.
    pub(super) fn minutes_by_hour(&self, wanted: impl Fn(&Minute) -> bool) -> Vec<u32> {
        let mut sums = vec![0; HourOfWeek::all().count()];
        for minute in self.minutes.iter().filter(|minute| wanted(minute)) {
            sums[minute.hour.index()] += 1;
        }
        sums
    }

    fn find_holes(&self, rides: &[Ride]) -> Vec<Range<Timestamp>> {
        let busiest = self.busiest_hours(rides);
        let gaps = rides
            .windows(2)
            .map(|pair| pair[0].pickup_at..pair[1].pickup_at);
        gaps.filter(|gap| {
            let length = gap.end - gap.start;
            let middle = self.minute(gap.start + length / 2);
            let usual = middle.map_or(0.0, |minute| f64::from(busiest[minute.hour.index()]));
            length >= HOLE_MIN
                && usual * length.num_seconds() as f64 / 3600.0 >= HOLE_EXPECTED_RIDES
        })
        .collect()
    }

    /// The highest number of pickups for each hour of the week.
    fn busiest_hours(&self, rides: &[Ride]) -> Vec<u32> {
        let mut hours = vec![0_u32; self.minutes.len() / 60];
        for hour in rides
            .iter()
            .filter_map(|ride| Some(self.index(ride.pickup_at)? / 60))
        {
            hours[hour] += 1;
        }
        let mut busiest = vec![0; HourOfWeek::all().count()];
        for (hour, pickups) in hours.into_iter().enumerate() {
            let most = &mut busiest[self.minutes[hour * 60].hour.index()];
            *most = pickups.max(*most);
        }
        busiest
    }

    /// Changes every minute that overlaps with this time range.
    fn mark_minutes(&mut self, time: Range<Timestamp>, mark_minutes: impl Fn(&mut Minute)) {
        let from = self.index(time.start.max(self.recorded.start));
        let to = self.index(time.end);
        if let (Some(from), Some(to)) = (from, to) {
            self.minutes
                .iter_mut()
                .take(to + 1)
                .skip(from)
                .for_each(mark_minutes);
        }
    }
}

#[cfg(test)]
mod tests {
    use chrono::DateTime;
    use hexcab_types::Point;

    use super::*;

    /// Two weeks in San Francisco that start on Sunday at 00:00. There is a ride every `every`
    /// seconds, except in the `silent` range of seconds.
    fn feed(every: usize, silent: Range<i64>) -> Feed {
        let start = DateTime::from_timestamp(1_211_094_000, 0).unwrap();
        let point = Point::from_degrees(37.77, -122.41).unwrap();
        let rides = (0..14 * 86_400)
            .step_by(every)
            .filter(|second| !silent.contains(second))
            .map(|second| Ride {
                trip: 0,
                driver: 0,
                pickup_at: start + Duration::seconds(second),
                pickup: point,
                dropoff: point,
                duration_s: 60,
                in_graph: true,
            });
        Feed::new(
            &City::built_in("sf").unwrap(),
            &Recording {
                rides: rides.collect(),
                shifts: Vec::new(),
            },
        )
        .unwrap()
    }

    #[test]
    fn a_complete_recording_has_no_hole() {
        let feed = feed(10, 0..0);
        assert!(feed.holes.is_empty());
        assert!(
            feed.minutes_by_hour(|minute| minute.observed)
                .iter()
                .all(|minutes| *minutes == 120)
        );
    }

    #[test]
    fn a_gap_in_a_busy_hour_is_a_hole_and_is_left_out() {
        let feed = feed(10, 36_000..36_300);
        assert_eq!(feed.holes.len(), 1);
        let observed = feed.minutes_by_hour(|minute| minute.observed);
        assert_eq!(
            (observed[9], observed[10]),
            (119, 114),
            "the hole has five minutes, plus the minutes in which it begins and ends"
        );
    }

    #[test]
    fn the_twenty_minutes_before_a_long_hole_are_left_out() {
        let feed = feed(10, 36_000..39_600);
        let observed = feed.minutes_by_hour(|minute| minute.observed);
        assert_eq!((observed[9], observed[10], observed[11]), (99, 60, 119));
    }

    #[test]
    fn days_without_any_recording_are_left_out_for_drivers() {
        let day = 86_400;
        for (silent, recorded) in [(day..2 * day, 14 * 1_440), (day..5 * day, 10 * 1_440)] {
            let feed = feed(10, silent);
            let minutes: u32 = feed.minutes_by_hour(|minute| minute.recorded).iter().sum();
            // The minutes in which the gap begins and ends belong to it.
            assert!((recorded - 2..=recorded).contains(&minutes), "{minutes}");
        }
    }

    #[test]
    fn a_gap_in_a_quiet_hour_is_not_a_hole() {
        assert!(feed(120, 36_000..36_600).holes.is_empty());
    }

    #[test]
    fn a_recording_without_rides_is_refused() {
        let city = City::built_in("sf").unwrap();
        assert!(
            Feed::new(
                &city,
                &Recording {
                    rides: Vec::new(),
                    shifts: Vec::new()
                }
            )
            .is_none()
        );
    }
}
