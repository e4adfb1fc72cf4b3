//! How many codes are sent. The limits also bound the cost of fraud: some people earn money from
//! messages to numbers that they own.

use std::time::Duration;

use hexcab_types::{Timestamp, text_enum};
use serde::{Deserialize, Serialize};

const HOUR: Duration = Duration::from_secs(3_600);
const DAY: Duration = Duration::from_secs(24 * 3_600);
/// The longest window of a limit. Codes are kept this long.
pub(crate) const WINDOW_MAX: Duration = DAY;

/// How many codes are sent.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct CodeLimits {
    /// Codes to one phone number within an hour.
    pub per_number_per_hour: u32,
    /// Codes to one phone number within 24 hours.
    pub per_number_per_day: u32,
    /// Codes requested from one address within an hour. Many phones of a mobile network share an
    /// address.
    pub per_address_per_hour: u32,
    /// Codes to numbers with one country code within an hour. Numbers with the country code 1 are
    /// counted per area code.
    pub per_prefix_per_hour: u32,
    /// Codes to all numbers within 24 hours.
    pub per_day: u32,
}

impl Default for CodeLimits {
    fn default() -> Self {
        Self {
            per_number_per_hour: 5,
            per_number_per_day: 10,
            per_address_per_hour: 50,
            per_prefix_per_hour: 500,
            per_day: 5_000,
        }
    }
}

text_enum! {
    /// Which codes a limit counts.
    #[derive(Hash)]
    pub enum Scope {
        /// Codes to the same phone number.
        Number = "NUMBER",
        /// Codes requested from the same address.
        Address = "ADDRESS",
        /// Codes to numbers with the same prefix.
        Prefix = "PREFIX",
        Service = "SERVICE",
    }
}

/// The maximum number of codes in a window of time.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Limit {
    pub scope: Scope,
    /// How many may be sent in the window.
    pub max: u32,
    /// The length of the window, which ends now.
    pub window: Duration,
}

/// A limit that allows no further code.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("{}", .scope.refusal())]
pub struct LimitReached {
    pub scope: Scope,
    /// When it allows the next code.
    pub retry_after: Duration,
}

impl Limit {
    /// Returns the limit if it allows no further code now. `newest` is the time of the `max`th
    /// newest code: the limit is reached while that code is in the window.
    pub fn reached(&self, newest: Timestamp, now: Timestamp) -> Option<LimitReached> {
        let left = newest - (now - self.window);
        let retry_after = left.to_std().ok().filter(|left| !left.is_zero())?;
        Some(LimitReached {
            scope: self.scope,
            retry_after,
        })
    }
}

/// How many codes were requested in an interval of time.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Interval {
    pub begin: Timestamp,
    pub codes: u32,
}

impl Interval {
    /// The length of each interval. The database counts with the same one.
    pub const LENGTH: Duration = Duration::from_secs(300);
}

/// The interval of the `nth` newest code, and how many newer ones this interval has. The newest
/// interval is the first one. `nth` is at least 1.
pub(crate) fn nth_newest(intervals: &[Interval], nth: u32) -> Option<(Interval, u32)> {
    let mut before = nth.checked_sub(1)?;
    for interval in intervals {
        if before < interval.codes {
            return Some((*interval, before));
        }
        before -= interval.codes;
    }
    None
}

impl CodeLimits {
    pub fn all(&self) -> [Limit; 5] {
        let limit = |scope, max, window| Limit { scope, max, window };
        [
            limit(Scope::Number, self.per_number_per_hour, HOUR),
            limit(Scope::Number, self.per_number_per_day, DAY),
            limit(Scope::Address, self.per_address_per_hour, HOUR),
            limit(Scope::Prefix, self.per_prefix_per_hour, HOUR),
            limit(Scope::Service, self.per_day, DAY),
        ]
    }
}

impl Scope {
    const fn refusal(self) -> &'static str {
        match self {
            Self::Number => "too many codes were requested for this phone number; retry later",
            Self::Address => "too many codes were requested from this address; retry later",
            Self::Prefix | Self::Service => "too many codes were requested; retry later",
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_code_is_found_by_its_number() {
        let at = |second| Timestamp::from_timestamp(second, 0).unwrap();
        let interval = |second, codes| Interval {
            begin: at(second),
            codes,
        };
        let newest = interval(900, 2);
        let empty = interval(600, 0);
        let oldest = interval(300, 3);
        let intervals = [newest, empty, oldest];
        for (nth, expected) in [
            (0, None),
            (1, Some((newest, 0))),
            (2, Some((newest, 1))),
            (3, Some((oldest, 0))),
            (5, Some((oldest, 2))),
            (6, None),
        ] {
            assert_eq!(nth_newest(&intervals, nth), expected, "{nth}");
        }
    }

    #[test]
    fn a_limit_is_reached_until_its_oldest_code_leaves_the_window() {
        let at = |second| Timestamp::from_timestamp(second, 0).unwrap();
        let limit = Limit {
            scope: Scope::Service,
            max: 1,
            window: HOUR,
        };
        for (second, left_s) in [(1_000, Some(3_600)), (4_599, Some(1)), (4_600, None)] {
            let reached = limit.reached(at(1_000), at(second));
            let left = reached.map(|reached| reached.retry_after.as_secs());
            assert_eq!(left, left_s, "{second}");
        }
    }
}
