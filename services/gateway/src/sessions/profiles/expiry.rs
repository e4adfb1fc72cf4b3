//! Ends a document at midnight of the city in which its driver goes online. Identity knows no
//! city, and reports the expiry up to 26 hours later.

use chrono::NaiveDate;
use hexcab_cities::Tz;
use hexcab_types::Timestamp;

use super::{DOCUMENT_EXPIRED, refused};
use crate::api::problem::Problem;

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Expiry {
    kind: String,
    last_day: NaiveDate,
}

impl Expiry {
    pub(super) fn new(kind: &str, last_day: &str) -> Option<Self> {
        Some(Self {
            kind: kind.to_owned(),
            last_day: last_day.parse().ok()?,
        })
    }

    /// Checks that the present shift began on a valid day. Every position passes here, so the
    /// time_zone and the shift are read only from the last day on.
    pub(super) fn check(
        &self,
        now: Timestamp,
        time_zone: impl FnOnce() -> Option<Tz>,
        shift_start: impl FnOnce() -> Option<Timestamp>,
    ) -> Result<(), Problem> {
        let Self { kind, last_day } = self;
        if now.date_naive() >= *last_day
            && let Some(time_zone) = time_zone()
            && shift_start()
                .unwrap_or(now)
                .min(now)
                .with_timezone(&time_zone)
                .date_naive()
                > *last_day
        {
            let detail = format!("the {kind} expired on {last_day}; submit the new one");
            return Err(refused(DOCUMENT_EXPIRED, detail));
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {

    use super::*;

    #[test]
    fn no_shift_begins_after_the_citys_midnight() {
        let expiry = Expiry {
            kind: "insurance".to_owned(),
            last_day: "2025-12-31".parse().unwrap(),
        };
        for (zone, now, shift_start, may_drive) in [
            (
                Tz::named("Pacific/Auckland"),
                "2025-12-31T10:59:00Z",
                None,
                true,
            ),
            (
                Tz::named("Pacific/Auckland"),
                "2025-12-31T11:00:00Z",
                None,
                false,
            ),
            (
                Tz::named("Pacific/Auckland"),
                "2025-12-31T13:00:00Z",
                Some("2025-12-31T08:00:00Z"),
                true,
            ),
            (
                Tz::named("America/Los_Angeles"),
                "2026-01-01T07:59:00Z",
                None,
                true,
            ),
            (
                Tz::named("America/Los_Angeles"),
                "2026-01-01T08:00:00Z",
                None,
                false,
            ),
        ] {
            let start = shift_start.map(|at| at.parse().unwrap());
            let checked = expiry.check(now.parse().unwrap(), || Some(zone), || start);
            assert_eq!(checked.is_ok(), may_drive, "{zone} {now}");
        }
    }
}
