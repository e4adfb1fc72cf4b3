//! How long drivers may work: the limits of a city, and what is left of them.

use crate::Tz;
use chrono::{Datelike as _, Days, NaiveDate, TimeDelta, TimeZone as _};
use hexcab_types::Timestamp;
use serde::{Deserialize, Serialize};

use super::check::{CheckResult, within};

const DAY_S: u32 = 86_400;
const WEEK_S: u32 = 7 * DAY_S;
/// A driver who has reached the limit continues when they may work at least this long. Otherwise
/// they could work for a second, and then for another one.
const CONTINUE_S: i64 = 3_600;

/// The limits for shifts and rests. By default there are none. Waiting for a ride counts for the
/// limits of the time online. Only the time with a trip counts for those of driving.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct ShiftRules {
    /// How long a driver may be online within 24 hours, in seconds. 0: no limit.
    pub online_max_s: u32,
    /// How long a driver may be online in a calendar week from Monday on, in seconds. 0: no limit.
    pub online_week_max_s: u32,
    /// How long a driver may drive without a rest, in seconds. 0: no limit.
    pub driving_max_s: u32,
    /// How long a driver may drive within 24 hours, in seconds. 0: no limit.
    pub driving_day_max_s: u32,
    /// How long a driver may drive in a calendar week from Monday on, in seconds. 0: no limit.
    pub driving_week_max_s: u32,
    /// The length of a rest, in seconds. A driver rests while they are offline.
    pub rest_s: u32,
    /// Whether a driver also rests from driving while they are online without a trip.
    pub waiting_is_rest: bool,
    /// The driver is warned this long before a limit, in seconds.
    pub warning_s: u32,
    /// A shift ends when the driver was offline for this long, in seconds. Documents that expire
    /// during a shift are checked when the next one begins.
    pub ends_after_s: u32,
}

impl Default for ShiftRules {
    fn default() -> Self {
        Self {
            online_max_s: 0,
            online_week_max_s: 0,
            driving_max_s: 0,
            driving_day_max_s: 0,
            driving_week_max_s: 0,
            rest_s: 1_800,
            waiting_is_rest: false,
            warning_s: 1_800,
            ends_after_s: 3_600,
        }
    }
}

/// A time in which a driver was online.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct WorkSpan {
    pub start: Timestamp,
    pub end: Timestamp,
    /// Whether the driver drove to or with a rider all the time.
    pub driving: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ShiftLimit {
    /// The time online within 24 hours, or in a week.
    Online,
    /// The time of driving without a rest, within 24 hours, or in a week.
    Driving,
}

impl ShiftLimit {
    /// The name in messages to drivers' apps.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Online => "ONLINE",
            Self::Driving => "DRIVING",
        }
    }
}

/// What is left of the limit that is reached first.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct WorkLeft {
    pub limit: ShiftLimit,
    /// The time until it is reached, seconds; 0 when it is reached.
    pub left_s: u32,
    /// When the limit is reached: the earliest time at which the driver may continue, if they rest
    /// from now on.
    pub continue_at: Option<Timestamp>,
}

impl ShiftRules {
    pub const fn has_limits(&self) -> bool {
        self.online_max_s > 0
            || self.driving_max_s > 0
            || self.driving_day_max_s > 0
            || self.limits_week()
    }

    const fn limits_week(&self) -> bool {
        self.online_week_max_s > 0 || self.driving_week_max_s > 0
    }

    /// How far the limits look back.
    pub const fn history(&self) -> TimeDelta {
        // The week in which the clocks are set back is an hour longer.
        TimeDelta::days(if self.limits_week() { 8 } else { 2 })
    }

    /// What a driver may still work, from their work in the [`Self::history`]. None if the city has
    /// no limits.
    pub fn left(&self, work: &[WorkSpan], now: Timestamp, zone: Tz) -> Option<WorkLeft> {
        let online = union(work.iter());
        let driving = union(work.iter().filter(|span| span.driving));
        let without_rest = if self.waiting_is_rest {
            &driving
        } else {
            &online
        };
        let day =
            |limit, max_s: u32, spans| (max_s > 0).then(|| day_left(limit, max_s, spans, now));
        let week = |limit, max_s: u32, spans| {
            (max_s > 0).then(|| week_left(limit, max_s, spans, now, zone))
        };
        let limits = [
            day(ShiftLimit::Online, self.online_max_s, online.as_slice()),
            week(
                ShiftLimit::Online,
                self.online_week_max_s,
                online.as_slice(),
            ),
            (self.driving_max_s > 0).then(|| self.driving_left(without_rest, &driving, now)),
            day(
                ShiftLimit::Driving,
                self.driving_day_max_s,
                driving.as_slice(),
            ),
            week(
                ShiftLimit::Driving,
                self.driving_week_max_s,
                driving.as_slice(),
            ),
        ];
        // When several limits are reached, the latest end of the rest counts.
        let order = |left: &WorkLeft| (left.left_s, left.continue_at.map(|at| -at.timestamp()));
        limits.into_iter().flatten().min_by_key(order)
    }

    /// When the current shift began. None if the driver is not in a shift.
    pub fn shift_start(&self, work: &[WorkSpan], now: Timestamp) -> Option<Timestamp> {
        let online = union(work.iter());
        let gap = seconds(self.ends_after_s.into());
        let mut start = now;
        for (from, to) in online.iter().rev() {
            if start - *to >= gap {
                break;
            }
            start = *from;
        }
        (start < now).then_some(start)
    }

    fn driving_left(
        &self,
        without_rest: &[(Timestamp, Timestamp)],
        driving: &[(Timestamp, Timestamp)],
        now: Timestamp,
    ) -> WorkLeft {
        let rest = seconds(self.rest_s.into());
        let shift = since_rest(without_rest, rest, now);
        let driven_s = shift
            .first()
            .map_or(0, |(start, _)| total_s(driving, *start, now));
        let left_s = (i64::from(self.driving_max_s) - driven_s).max(0);
        let last = shift.last().map_or(now, |(_, end)| *end);
        WorkLeft {
            limit: ShiftLimit::Driving,
            left_s: u32::try_from(left_s).unwrap_or_default(),
            continue_at: (left_s == 0).then_some(last + rest),
        }
    }
}

/// What is left of `max_s` within 24 hours, if these spans count as work.
fn day_left(
    limit: ShiftLimit,
    max_s: u32,
    spans: &[(Timestamp, Timestamp)],
    now: Timestamp,
) -> WorkLeft {
    let max_s = i64::from(max_s);
    // After a rest of this length, any 24 hours contain at most `max_s` of work, so the work
    // before it does not matter.
    let long_rest = seconds(i64::from(DAY_S) - max_s);
    let shift = since_rest(spans, long_rest, now);
    let at = |now: Timestamp| {
        let day_ago = now - seconds(DAY_S.into());
        total_s(shift, day_ago, now)
    };
    let last = shift.last().map_or(now, |(_, end)| *end);
    // The work of the last minute decides, so that the limit stays reached during the rest.
    let reached = at(last) >= max_s && max_s - at(now) < CONTINUE_S.min(max_s);
    if !reached {
        return WorkLeft {
            limit,
            left_s: u32::try_from((max_s - at(now)).max(0)).unwrap_or_default(),
            continue_at: None,
        };
    }
    // The work of a day ago leaves the period minute by minute.
    let until = last + long_rest;
    let mut continue_at = now;
    while continue_at < until && max_s - at(continue_at) < CONTINUE_S.min(max_s) {
        continue_at += seconds(60);
    }
    WorkLeft {
        limit,
        left_s: 0,
        continue_at: Some(continue_at.min(until)),
    }
}

/// What is left of `max_s` in the calendar week, if these spans count as work.
fn week_left(
    limit: ShiftLimit,
    max_s: u32,
    spans: &[(Timestamp, Timestamp)],
    now: Timestamp,
    zone: Tz,
) -> WorkLeft {
    let today = now.with_timezone(&zone).date_naive();
    let monday = today - Days::new(today.weekday().num_days_from_monday().into());
    let worked_s = total_s(spans, start_of(monday, zone), now);
    let left_s = (i64::from(max_s) - worked_s).max(0);
    WorkLeft {
        limit,
        left_s: u32::try_from(left_s).unwrap_or_default(),
        continue_at: (left_s == 0).then(|| start_of(monday + Days::new(7), zone)),
    }
}

fn start_of(day: NaiveDate, zone: Tz) -> Timestamp {
    // Some zones set their clocks forward at midnight, so that the day begins at 1:00.
    (0..24)
        .filter_map(|hour| day.and_hms_opt(hour, 0, 0))
        .find_map(|time| zone.from_local_datetime(&time).earliest())
        .map_or(Timestamp::MIN_UTC, |start| start.to_utc())
}

const fn seconds(seconds: i64) -> TimeDelta {
    TimeDelta::seconds(seconds)
}

/// The spans without overlaps, sorted.
fn union<'a>(work: impl Iterator<Item = &'a WorkSpan>) -> Vec<(Timestamp, Timestamp)> {
    let mut spans: Vec<_> = work.map(|span| (span.start, span.end)).collect();
    spans.sort_unstable();
    let mut all: Vec<(Timestamp, Timestamp)> = Vec::new();
    for (start, end) in spans {
        match all.last_mut() {
            Some(last) if start <= last.1 => last.1 = last.1.max(end),
            _ => all.push((start, end)),
        }
    }
    all
}

/// The spans after the last rest of at least this length; none if the driver rests that long now.
fn since_rest(
    online: &[(Timestamp, Timestamp)],
    rest: TimeDelta,
    now: Timestamp,
) -> &[(Timestamp, Timestamp)] {
    let mut next = now;
    let mut first = online.len();
    for (at, (start, end)) in online.iter().enumerate().rev() {
        if next - *end >= rest {
            break;
        }
        (next, first) = (*start, at);
    }
    &online[first..]
}

/// The seconds of the spans between two times.
fn total_s(spans: &[(Timestamp, Timestamp)], from: Timestamp, to: Timestamp) -> i64 {
    let inside = |(start, end): &(Timestamp, Timestamp)| {
        ((*end).min(to) - (*start).max(from)).num_seconds().max(0)
    };
    spans.iter().map(inside).sum()
}

pub(super) fn check(rules: &ShiftRules) -> CheckResult {
    let ShiftRules {
        online_max_s,
        online_week_max_s,
        driving_max_s,
        driving_day_max_s,
        driving_week_max_s,
        rest_s,
        waiting_is_rest: _,
        warning_s,
        ends_after_s,
    } = *rules;
    within("shifts.online_max_s", online_max_s, 0, DAY_S)?;
    within("shifts.online_week_max_s", online_week_max_s, 0, WEEK_S)?;
    within("shifts.driving_max_s", driving_max_s, 0, DAY_S)?;
    within("shifts.driving_day_max_s", driving_day_max_s, 0, DAY_S)?;
    within("shifts.driving_week_max_s", driving_week_max_s, 0, WEEK_S)?;
    within("shifts.rest_s", rest_s, 60, DAY_S)?;
    within("shifts.warning_s", warning_s, 0, DAY_S)?;
    within("shifts.ends_after_s", ends_after_s, 60, DAY_S)
}

#[cfg(test)]
mod tests {
    use super::*;

    const RULES: ShiftRules = ShiftRules {
        online_max_s: 36_000,
        online_week_max_s: 0,
        driving_max_s: 16_200,
        driving_day_max_s: 0,
        driving_week_max_s: 0,
        rest_s: 1_800,
        waiting_is_rest: false,
        warning_s: 1_800,
        ends_after_s: 3_600,
    };

    /// A time in minutes after midnight of the first day.
    fn at(hour: i64, minute: i64) -> Timestamp {
        Timestamp::UNIX_EPOCH + seconds(hour * 3_600 + minute * 60)
    }

    fn span(from: (i64, i64), to: (i64, i64), driving: bool) -> WorkSpan {
        WorkSpan {
            start: at(from.0, from.1),
            end: at(to.0, to.1),
            driving,
        }
    }

    fn online(from: i64, to: i64) -> WorkSpan {
        span((from, 0), (to, 0), false)
    }

    #[test]
    fn a_city_without_limits_has_nothing_to_show() {
        let left = ShiftRules::default().left(&[online(0, 23)], at(23, 0), Tz::UTC);
        assert_eq!(left, None);
    }

    #[test]
    fn a_driver_works_ten_hours_and_rests() {
        let left = |work: &[WorkSpan], now| {
            let left = RULES.left(work, now, Tz::UTC).unwrap();
            (left.limit, left.left_s, left.continue_at)
        };
        assert_eq!(left(&[], at(8, 0)).1, 16_200);
        let day = [online(8, 17)];
        assert_eq!(left(&day, at(17, 0)), (ShiftLimit::Online, 3_600, None));
        let day = [online(8, 18)];
        let next_morning = Some(at(32, 0));
        assert_eq!(left(&day, at(18, 0)), (ShiftLimit::Online, 0, next_morning));
        assert_eq!(left(&day, at(31, 0)), (ShiftLimit::Online, 0, next_morning));
        // The same shift on every day is allowed.
        let days = [online(8, 18), online(32, 41)];
        assert_eq!(left(&days, at(41, 0)), (ShiftLimit::Online, 3_600, None));
    }

    #[test]
    fn two_short_shifts_count_together() {
        let work = [online(0, 6), online(12, 16)];
        let left = RULES.left(&work, at(16, 0), Tz::UTC).unwrap();
        // From the next midnight on, the work of this day counts less and less. At 1:00 the driver
        // may work for an hour again.
        assert_eq!((left.left_s, left.continue_at), (0, Some(at(25, 0))));
        assert_eq!(RULES.left(&work, at(25, 0), Tz::UTC).unwrap().left_s, 3_600);
    }

    #[test]
    fn only_a_rest_ends_the_time_of_driving() {
        let morning = [
            online(8, 14),
            span((8, 0), (10, 0), true),
            span((10, 40), (13, 0), true),
        ];
        let left = RULES.left(&morning, at(13, 0), Tz::UTC).unwrap();
        // Waiting online for a ride is not a rest.
        assert_eq!((left.limit, left.left_s), (ShiftLimit::Driving, 600));
        let tired = [online(8, 14), span((8, 0), (12, 30), true)];
        let left = RULES.left(&tired, at(14, 10), Tz::UTC).unwrap();
        assert_eq!((left.left_s, left.continue_at), (0, Some(at(14, 30))));
        let rested = RULES.left(&tired, at(14, 30), Tz::UTC).unwrap();
        assert_eq!(rested.left_s, 14_400, "four hours online are left");
    }

    #[test]
    fn the_driving_of_a_week_counts_from_monday_in_the_city() {
        let rules = ShiftRules {
            driving_week_max_s: 20 * 3_600,
            ..ShiftRules::default()
        };
        // The first day is a Thursday, so Monday begins in New York at hour 101.
        let work = [0, 24].map(|start| span((start, 0), (start + 10, 0), true));
        let left = |now| {
            rules
                .left(&work, now, Tz::named("America/New_York"))
                .unwrap()
        };
        assert_eq!(left(at(33, 0)).left_s, 3_600);
        let reached = left(at(100, 0));
        assert_eq!((reached.left_s, reached.continue_at), (0, Some(at(101, 0))));
        assert_eq!(left(at(101, 0)).left_s, 20 * 3_600);
    }

    #[test]
    fn waiting_counts_for_the_week_online() {
        let rules = ShiftRules {
            online_week_max_s: 20 * 3_600,
            ..ShiftRules::default()
        };
        assert!(rules.has_limits() && rules.history() > TimeDelta::days(7));
        let work = [online(0, 10), online(24, 34)];
        let left = rules.left(&work, at(40, 0), Tz::UTC).unwrap();
        let monday = Some(at(96, 0));
        assert_eq!(
            (left.limit, left.left_s, left.continue_at),
            (ShiftLimit::Online, 0, monday)
        );
    }

    #[test]
    fn only_the_time_with_a_trip_counts_for_the_driving_of_a_day() {
        let rules = ShiftRules {
            driving_day_max_s: 9 * 3_600,
            ..ShiftRules::default()
        };
        let work = [
            online(0, 14),
            span((0, 0), (4, 0), true),
            span((9, 0), (14, 0), true),
        ];
        let left = |now| rules.left(&work, now, Tz::UTC).unwrap();
        assert_eq!(
            (left(at(13, 0)).limit, left(at(13, 0)).left_s),
            (ShiftLimit::Driving, 3_600)
        );
        let reached = left(at(14, 0));
        assert_eq!((reached.left_s, reached.continue_at), (0, Some(at(25, 0))));
    }

    #[test]
    fn a_city_can_count_waiting_as_a_rest() {
        let rules = ShiftRules {
            waiting_is_rest: true,
            ..RULES
        };
        let work = [
            online(8, 13),
            span((8, 0), (10, 0), true),
            span((10, 40), (13, 0), true),
        ];
        let left = rules.left(&work, at(13, 0), Tz::UTC).unwrap();
        assert_eq!((left.limit, left.left_s), (ShiftLimit::Driving, 7_800));
    }

    #[test]
    fn time_that_two_replicas_record_counts_once() {
        let twice = [online(8, 12), online(9, 13), online(8, 12)];
        assert_eq!(
            RULES.left(&twice, at(13, 0), Tz::UTC).unwrap().left_s,
            16_200
        );
        let more = [online(8, 16), online(9, 17)];
        assert_eq!(RULES.left(&more, at(17, 0), Tz::UTC).unwrap().left_s, 3_600);
    }

    #[test]
    fn a_short_break_does_not_end_a_shift() {
        let work = [online(0, 2), online(8, 10), span((10, 30), (12, 0), false)];
        assert_eq!(RULES.shift_start(&work, at(12, 20)), Some(at(8, 0)));
        assert_eq!(RULES.shift_start(&work, at(13, 0)), None);
        assert_eq!(RULES.shift_start(&[], at(13, 0)), None);
    }
}
