//! Reads columns with dates and times. Values without an offset are in the city's time zone.
//!
//! The order of day and month in a date such as 05/06/2024 is found from the other dates of the
//! file, or the user specifies it. If it stays unclear, the file is refused. A local time that
//! occurs twice when the clocks change gives two possible times. A local time that does not exist
//! is an error.

use std::{
    cell::{Cell, OnceCell},
    path::Path,
};

use chrono::{LocalResult, TimeZone as _};
use hexcab_cities::Tz;
use hexcab_table::{
    Column, DateOrders, ReadError, Row,
    times::{self, DateOrder, ParsedTime, TimeProblem},
};
use hexcab_types::Timestamp;

use super::{RecordingError, columns::AcceptedNames, header::Header, reading::Reading};

/// 2100-01-01. Later times are refused.
const END_OF_TIME_S: i64 = 4_102_444_800;

/// The name of a column in the data of Chicago, which has times such as 05/30/2024 08:00:00 AM.
const MONTH_FIRST: &str = "trip start timestamp";

#[derive(Debug)]
pub(super) struct TimeColumn {
    column: Column,
    /// The time zone of values without an offset.
    zone: Tz,
    repeated: Cell<u64>,
}

/// The time of a value, or two possible times if the clocks were set back.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct PossibleTimes {
    pub first: Timestamp,
    pub second: Option<Timestamp>,
}

impl PossibleTimes {
    pub(super) fn all(self) -> impl Iterator<Item = Timestamp> + Clone {
        std::iter::once(self.first).chain(self.second)
    }
}

impl TimeColumn {
    /// Finds the column in UTC, or else the one in the city's time zone.
    pub(super) fn optional(
        header: &Header<'_>,
        utc: &AcceptedNames,
        time: &AcceptedNames,
        zone: Tz,
    ) -> Result<Option<Self>, ReadError> {
        let new = |column, zone| Self {
            column,
            zone,
            repeated: Cell::default(),
        };
        let found = header.first_of(&[utc, time])?;
        Ok(found.map(|(at, column)| new(column, if at == 0 { Tz::UTC } else { zone })))
    }

    pub(super) fn required(
        header: &Header<'_>,
        utc: &AcceptedNames,
        time: &AcceptedNames,
        zone: Tz,
    ) -> Result<Self, RecordingError> {
        let found = Self::optional(header, utc, time, zone)?;
        found.ok_or_else(|| header.missing(&[utc, time]))
    }

    pub(super) fn column(&self) -> &Column {
        &self.column
    }

    /// The number of values with two possible times.
    pub(super) fn repeated(&self) -> u64 {
        self.repeated.get()
    }

    /// Reads a value, in whole seconds.
    pub(super) fn read(
        &self,
        row: &Row<'_>,
        dates: &DateOrderDetector<'_>,
    ) -> Result<PossibleTimes, ReadError> {
        let text = row.text(&self.column);
        let refuse = |expected: &str| Err(row.field_error(&self.column, expected));
        let moment = match times::read(text, dates.known()) {
            Err(TimeProblem::Order) => times::read(text, Some(dates.find()?)),
            read => read,
        };
        let instants = match moment {
            Ok(ParsedTime::Instant(at)) => PossibleTimes {
                first: at,
                second: None,
            },
            Ok(ParsedTime::Local(local)) => match self.zone.from_local_datetime(&local) {
                LocalResult::Single(at) => PossibleTimes {
                    first: at.to_utc(),
                    second: None,
                },
                LocalResult::Ambiguous(first, second) => {
                    self.repeated.set(self.repeated.get() + 1);
                    PossibleTimes {
                        first: first.to_utc(),
                        second: Some(second.to_utc()),
                    }
                }
                LocalResult::None => {
                    let zone = self.zone;
                    return refuse(&format!(
                        "a time that exists; the clocks in {zone} were moved forward then"
                    ));
                }
            },
            Err(TimeProblem::DateNumber) => {
                return refuse(
                    "a date and time; the value is an Excel date number, so format the column as text (2024-05-30 08:00:00)",
                );
            }
            Err(TimeProblem::DateOnly) => {
                return refuse("a date with a time of day, such as 2024-05-30 08:00:00");
            }
            Err(TimeProblem::Unknown | TimeProblem::Order) => return refuse(&self.example()),
        };
        if !(0..END_OF_TIME_S).contains(&instants.first.timestamp()) {
            return refuse(&self.example());
        }
        Ok(instants)
    }

    fn example(&self) -> String {
        if self.zone == Tz::UTC {
            "seconds since 1970-01-01 UTC, or a time such as 2024-05-30T08:00:00Z".to_owned()
        } else {
            format!("a time in {}, such as 2024-05-30 08:00:00", self.zone)
        }
    }
}

/// The order of day, month and year in a file. It is determined when it is first needed.
pub(super) struct DateOrderDetector<'a> {
    path: &'a Path,
    reading: &'a Reading,
    columns: Vec<Column>,
    found: OnceCell<DateOrder>,
}

impl<'a> DateOrderDetector<'a> {
    pub(super) fn new<'b>(
        path: &'a Path,
        reading: &'a Reading,
        times: impl IntoIterator<Item = &'b TimeColumn>,
    ) -> Self {
        Self {
            path,
            reading,
            columns: times.into_iter().map(|when| when.column.clone()).collect(),
            found: reading.dates.map_or_else(OnceCell::new, OnceCell::from),
        }
    }

    fn known(&self) -> Option<DateOrder> {
        self.found.get().copied()
    }

    /// Reads all dates of the file. A single date such as 05/30/2024 shows the order for all
    /// others.
    fn find(&self) -> Result<DateOrder, ReadError> {
        // The caller is in the middle of the file, so it is opened a second time.
        let mut rows = self.reading.open(self.path)?;
        let orders = rows.date_orders(&self.columns)?.unwrap_or(DateOrders {
            possible: DateOrder::ALL.to_vec(),
            example: String::new(),
        });
        let is_chicago = || {
            self.columns
                .iter()
                .map(Column::name)
                .any(|name| name.replace('_', " ").eq_ignore_ascii_case(MONTH_FIRST))
        };
        let order = if orders.possible.contains(&DateOrder::MonthFirst) && is_chicago() {
            DateOrder::MonthFirst
        } else {
            orders
                .single(|order| format!("--dates {}", order.name()))
                .map_err(|problem| rows.file_error(problem))?
        };
        Ok(*self.found.get_or_init(|| order))
    }
}
