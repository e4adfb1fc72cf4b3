//! Plans which drivers are online when: a fixed number for the whole window, or those of the
//! recorded shifts. The periods of a driver are in order and do not overlap, so one task can
//! simulate the driver.

use std::{collections::BTreeMap, ops::Range};

use chrono::TimeDelta;
use hexcab_cities::{
    City, Profile,
    replay::{LastPositions, Shift},
};
use hexcab_types::{Point, Timestamp};
use rand::RngExt;

use crate::{
    demand,
    random::{SeededRandom, Stream},
};

/// Maximum change of the times of a copied driver, in seconds.
const COPY_JITTER_S: i64 = 900;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct OnlinePeriod {
    /// The start, in the recorded time of the window.
    pub from: Timestamp,
    /// The driver goes offline after this time, once no trip is active; `None` means never.
    pub until: Option<Timestamp>,
    pub start: Point,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DriverPlan {
    pub number: u64,
    /// When the driver is online, in order.
    pub periods: Vec<OnlinePeriod>,
}

/// Drivers who are online from the start to the end. Their starting points are drawn from the
/// profile.
pub fn permanent_drivers(
    profile: &Profile,
    count: usize,
    from: Timestamp,
    random: SeededRandom,
) -> Vec<DriverPlan> {
    let start = |number: u64| {
        let mut rng = random.stream(Stream::Supply, number, 0);
        let cell = profile.draw_start(&mut rng)?;
        profile.draw_place(cell, &mut rng)
    };
    let period = |start| OnlinePeriod {
        from,
        until: None,
        start,
    };
    let plan = |number| {
        Some(DriverPlan {
            number,
            periods: vec![period(start(number)?)],
        })
    };
    (0..count as u64).filter_map(plan).collect()
}

/// Lets the drivers who are online at `start` begin one after the other during the `warm_up` before
/// it. If all signed in at the same moment, the platform would refuse them and the first riders.
pub fn begin_before(drivers: &mut [DriverPlan], start: Timestamp, warm_up: TimeDelta) {
    let first_periods: Vec<&mut OnlinePeriod> = drivers
        .iter_mut()
        .filter_map(|plan| plan.periods.first_mut())
        .filter(|period| period.from <= start)
        .collect();
    let count = i32::try_from(first_periods.len()).unwrap_or(i32::MAX);
    for (period, nth) in first_periods.into_iter().zip(0..count) {
        period.from = start - warm_up + warm_up / count * nth;
    }
}

/// Drivers of recorded shifts. A driver who is on shift at the start of the window starts where
/// they were last seen, if that is known and within the area; others start where their shift
/// starts. With `count`, drivers are left out or copied to get about that many at the start.
pub fn from_shifts(
    shifts: impl Iterator<Item = Shift>,
    seen: &LastPositions,
    city: &City,
    window: &Range<Timestamp>,
    count: Option<usize>,
    random: SeededRandom,
) -> Vec<DriverPlan> {
    let mut drivers: BTreeMap<u32, Vec<OnlinePeriod>> = BTreeMap::new();
    for shift in shifts {
        let period = OnlinePeriod {
            from: shift.start_at.max(window.start),
            until: Some(shift.end_at),
            start: seen.start(&shift, window.start, &city.area),
        };
        add_period(drivers.entry(shift.driver).or_default(), period);
    }
    let online_at_start = drivers
        .values()
        .filter(|periods| periods[0].from <= window.start)
        .count();
    let scale = count.map_or(1.0, |count| count as f64 / online_at_start.max(1) as f64);
    let mut plans = Vec::new();
    for (driver, periods) in drivers {
        let mut rng = random.stream(Stream::Supply, u64::from(driver), 1);
        for copy in 0..demand::copies(scale, &mut rng) {
            let periods = if copy == 0 {
                periods.clone()
            } else {
                copy_periods(&periods, city, window, &mut rng)
            };
            plans.push(DriverPlan {
                number: plans.len() as u64,
                periods,
            });
        }
    }
    plans
}

/// Adds a period, or extends the last one when the two touch.
fn add_period(periods: &mut Vec<OnlinePeriod>, period: OnlinePeriod) {
    match periods.last_mut() {
        Some(last) if last.until.is_none_or(|until| until >= period.from) => {
            last.until = last.until.max(period.until);
        }
        Some(_) | None => periods.push(period),
    }
}

fn copy_periods(
    periods: &[OnlinePeriod],
    city: &City,
    window: &Range<Timestamp>,
    rng: &mut impl rand::Rng,
) -> Vec<OnlinePeriod> {
    let shift = TimeDelta::seconds(rng.random_range(-COPY_JITTER_S..COPY_JITTER_S));
    let moved = periods.iter().map(|period| OnlinePeriod {
        // Copies of a driver who is online at the start are online at the start, too.
        from: if period.from <= window.start {
            period.from
        } else {
            (period.from + shift).max(window.start)
        },
        until: period.until.map(|until| until + shift),
        start: demand::nearby_point(period.start, city, rng),
    });
    moved
        .filter(|period| period.until.is_none_or(|until| until > period.from))
        .collect()
}

#[cfg(test)]
mod tests {
    use hexcab_cities::replay::Ride;

    use super::*;

    fn at(minutes: i64) -> Timestamp {
        "2008-05-31T00:00:00Z".parse::<Timestamp>().unwrap() + TimeDelta::minutes(minutes)
    }

    fn point(lat: f64) -> Point {
        Point::from_degrees(lat, -122.42).unwrap()
    }

    fn shift(driver: u32, start: i64, end: i64) -> Shift {
        Shift {
            driver,
            start_at: at(start),
            start: point(37.75),
            end_at: at(end),
            end: point(37.70),
        }
    }

    #[test]
    fn drivers_of_the_start_sign_in_one_after_the_other_before_it() {
        let mut drivers = [0, 30, -5, 0].map(|from| DriverPlan {
            number: 0,
            periods: vec![OnlinePeriod {
                from: at(from),
                until: None,
                start: point(37.75),
            }],
        });
        begin_before(&mut drivers, at(0), TimeDelta::minutes(3));
        let begins = drivers.map(|plan| plan.periods[0].from);
        assert_eq!(begins, [at(-3), at(30), at(-2), at(-1)]);
    }

    fn plans(shifts: &[Shift], count: Option<usize>) -> Vec<DriverPlan> {
        let ride = |driver: u32, minutes: i64, lat| Ride {
            trip: driver.into(),
            driver,
            pickup_at: at(minutes - 10),
            pickup: point(37.72),
            dropoff: point(lat),
            duration_s: 600,
            in_graph: true,
        };
        let rides = [ride(2, -500, 37.71), ride(1, -5, 37.79)];
        let seen = LastPositions::new(&rides, at(0));
        let city = City::load("sf").unwrap();
        from_shifts(
            shifts.iter().copied(),
            &seen,
            &city,
            &(at(0)..at(60)),
            count,
            SeededRandom::new(7),
        )
    }

    #[test]
    fn a_driver_on_shift_starts_where_they_were_last_seen() {
        let plans = plans(
            &[shift(1, -60, 30), shift(2, -60, 30), shift(3, 20, 90)],
            None,
        );
        let starts: Vec<_> = plans.iter().map(|plan| plan.periods[0]).collect();
        let period = |from, until, lat| OnlinePeriod {
            from: at(from),
            until: Some(at(until)),
            start: point(lat),
        };
        // Driver 2 was last seen before this shift, so that position is not used.
        assert_eq!(
            starts,
            [
                period(0, 30, 37.79),
                period(0, 30, 37.75),
                period(20, 90, 37.75)
            ]
        );
    }

    #[test]
    fn shifts_of_one_driver_become_one_plan_without_overlaps() {
        let plans = plans(
            &[shift(1, -60, 10), shift(1, 10, 20), shift(1, 40, 50)],
            None,
        );
        assert_eq!(plans.len(), 1);
        let times: Vec<_> = plans[0].periods.iter().map(|s| (s.from, s.until)).collect();
        assert_eq!(times, [(at(0), Some(at(20))), (at(40), Some(at(50)))]);
    }

    #[test]
    fn shifts_are_left_out_or_copied_to_reach_the_number_of_drivers() {
        let shifts: Vec<_> = (0..400).map(|driver| shift(driver, -60, 90)).collect();
        assert!((160..240).contains(&plans(&shifts, Some(200)).len()));
        assert_eq!(plans(&shifts, Some(1_200)).len(), 1_200);
        assert_eq!(plans(&shifts, Some(600)), plans(&shifts, Some(600)));
        let copies = plans(&shifts, Some(800));
        assert!(
            copies
                .iter()
                .enumerate()
                .all(|(i, plan)| plan.number == i as u64)
        );
        assert!(copies.iter().all(|plan| plan.periods[0].from == at(0)));
    }

    #[test]
    fn permanent_drivers_start_within_the_city_and_depend_on_the_seed() {
        let city = City::load("sf").unwrap();
        let profile = Profile::load("sf").unwrap();
        let plans = permanent_drivers(&profile, 300, at(0), SeededRandom::new(7));
        assert_eq!(plans.len(), 300);
        assert!(
            plans
                .iter()
                .all(|plan| city.area.contains(plan.periods[0].start))
        );
        assert_eq!(
            plans,
            permanent_drivers(&profile, 300, at(0), SeededRandom::new(7))
        );
        assert_ne!(
            plans,
            permanent_drivers(&profile, 300, at(0), SeededRandom::new(8))
        );
    }
}
