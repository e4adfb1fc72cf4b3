//! Reads and writes learned driving times as a CSV file with the columns `kind,key,value`.
//! docs/operate/driving-times.md describes the rows.

use std::{
    collections::BTreeMap,
    fs::{self, File},
    io::{self, BufWriter, Write},
    ops::RangeInclusive,
    path::Path,
};

use hexcab_table::{Column, ReadError, Row, Rows};
use hexcab_types::Timestamp;

use super::{Group, LearnedTimes};
use crate::hours::{HourFactors, HourOfWeek};

/// The file beside the street graph.
pub const LEARNED_FILE: &str = "learned-times.csv";

const FACTORS: RangeInclusive<f64> = 0.01..=100.0;

impl LearnedTimes {
    /// Reads [`LEARNED_FILE`] from a folder, or returns `None` if the folder has none.
    ///
    /// # Errors
    /// Fails if the file is invalid or incomplete. The error names the line and the field.
    pub fn read(dir: &Path) -> Result<Option<Self>, ReadError> {
        let path = dir.join(LEARNED_FILE);
        path.is_file()
            .then(|| Self::from_rows(Rows::open(&path, &[])?))
            .transpose()
    }

    /// Replaces [`LEARNED_FILE`] in one step, so that no service reads half of it.
    ///
    /// # Errors
    /// Fails if the file cannot be written.
    pub fn write(&self, dir: &Path) -> io::Result<()> {
        let path = dir.join(LEARNED_FILE);
        let partial = path.with_extension("partial");
        let mut out = BufWriter::new(File::create(&partial)?);
        self.write_rows(&mut out)?;
        out.into_inner()?.sync_all()?;
        fs::rename(partial, path)
    }

    /// Writes the content of [`LEARNED_FILE`].
    ///
    /// # Errors
    /// Those of `out`.
    pub fn write_rows(&self, out: &mut impl Write) -> io::Result<()> {
        writeln!(out, "kind,key,value")?;
        writeln!(out, "promise,,{:.4}", self.promise_factor)?;
        for hour in HourOfWeek::all() {
            writeln!(out, "hour,{},{:.4}", hour.get(), self.hours.at(hour))?;
        }
        for (group, factor) in &self.streets {
            match group {
                Group::City => write!(out, "city,"),
                Group::Class(class) => write!(out, "class,\"{}\"", class.replace('"', "\"\"")),
                Group::Cell(cell) => write!(out, "cell,{cell}"),
                Group::Street([from, to]) => {
                    write!(out, "street,{} {} {} {}", from.0, from.1, to.0, to.1)
                }
            }?;
            writeln!(out, ",{factor:.4}")?;
        }
        // A file that was cut off lacks this row.
        writeln!(out, "until,,{}", self.until.to_rfc3339())
    }

    fn from_rows(mut rows: Rows) -> Result<Self, ReadError> {
        let columns = Columns::find(&rows)?;
        let mut streets = BTreeMap::new();
        let mut hours = BTreeMap::new();
        let mut promise_factor = None;
        let mut until: Option<Timestamp> = None;
        while let Some(row) = rows.next_row()? {
            match row.text(&columns.kind) {
                "until" => until = Some(row.get(&columns.value, "a time in RFC 3339")?),
                "promise" => promise_factor = Some(columns.factor(&row)?),
                "hour" => {
                    hours.insert(columns.hour(&row)?, columns.factor(&row)?);
                }
                _ => {
                    streets.insert(columns.group(&row)?, columns.factor(&row)?);
                }
            }
        }
        let missing = |row: &str| {
            rows.file_error(format!(
                "the row `{row}` is missing; delete the file and run `hexcab city learn` again"
            ))
        };
        if let Some(hour) = HourOfWeek::all().find(|hour| !hours.contains_key(hour)) {
            return Err(missing(&format!("hour,{}", hour.get())));
        }
        Ok(Self {
            streets,
            hours: HourFactors::from_fn(|hour| hours[&hour]),
            promise_factor: promise_factor.ok_or_else(|| missing("promise"))?,
            until: until.ok_or_else(|| missing("until"))?,
        })
    }
}

struct Columns {
    kind: Column,
    key: Column,
    value: Column,
}

impl Columns {
    fn find(rows: &Rows) -> Result<Self, ReadError> {
        Ok(Self {
            kind: rows.column("kind")?,
            key: rows.column("key")?,
            value: rows.column("value")?,
        })
    }

    fn factor(&self, row: &Row<'_>) -> Result<f64, ReadError> {
        let expected = "a factor from 0.01 to 100";
        Some(row.get(&self.value, expected)?)
            .filter(|factor| FACTORS.contains(factor))
            .ok_or_else(|| row.field_error(&self.value, expected))
    }

    fn hour(&self, row: &Row<'_>) -> Result<HourOfWeek, ReadError> {
        let expected = "an hour of the week, 0 to 167";
        HourOfWeek::new(row.get(&self.key, expected)?)
            .ok_or_else(|| row.field_error(&self.key, expected))
    }

    fn group(&self, row: &Row<'_>) -> Result<Group, ReadError> {
        let key = row.text(&self.key);
        match row.text(&self.kind) {
            "city" => Ok(Group::City),
            "class" => Ok(Group::Class(key.to_owned())),
            "cell" => Ok(Group::Cell(row.get(&self.key, "an H3 cell")?)),
            "street" => parse_street(key).ok_or_else(|| {
                row.field_error(&self.key, "four whole numbers with spaces between them")
            }),
            _ => Err(row.field_error(
                &self.kind,
                "until, promise, hour, city, class, cell or street",
            )),
        }
    }
}

fn parse_street(key: &str) -> Option<Group> {
    let numbers: Vec<i32> = key
        .split(' ')
        .map(|number| number.parse().ok())
        .collect::<Option<_>>()?;
    let [from_lat, from_lon, to_lat, to_lon] = numbers.try_into().ok()?;
    Some(Group::Street([(from_lat, from_lon), (to_lat, to_lon)]))
}

#[cfg(test)]
mod tests {
    use hexcab_types::Point;

    use super::*;
    use crate::learned::Link;

    fn times() -> LearnedTimes {
        let link = Link {
            class: "a \"fast\", wide road",
            from: Point::from_degrees(-33.9, 18.4).unwrap(),
            to: Point::from_degrees(-33.901, 18.4).unwrap(),
        };
        LearnedTimes {
            streets: (0..crate::learned::LEVELS)
                .map(|level| (link.group(level), 1.25))
                .collect(),
            hours: HourFactors::from_fn(|hour| 0.5 + f64::from(hour.get()) / 4.0),
            promise_factor: 1.375,
            until: "2024-05-30T08:00:00Z".parse().unwrap(),
        }
    }

    fn error_after(change: impl Fn(&str) -> String) -> String {
        let mut text = Vec::new();
        times().write_rows(&mut text).unwrap();
        let text = change(&String::from_utf8(text).unwrap());
        let rows = Rows::from_text(LEARNED_FILE, &text).unwrap();
        LearnedTimes::from_rows(rows).unwrap_err().to_string()
    }

    #[test]
    fn written_times_are_read_unchanged() {
        let dir = tempfile::tempdir().unwrap();
        assert_eq!(LearnedTimes::read(dir.path()).unwrap(), None);
        times().write(dir.path()).unwrap();
        assert_eq!(LearnedTimes::read(dir.path()).unwrap(), Some(times()));
    }

    #[test]
    fn a_file_that_was_cut_off_is_refused() {
        let error = error_after(|text| text[..text.find("cell,").unwrap()].to_owned());
        assert!(error.contains("`until` is missing; delete"), "{error}");
    }

    #[test]
    fn errors_name_the_row() {
        for (right, wrong, expected) in [
            ("hour,1,0.7500", "hour,1,0", ":4: field \"value\""),
            ("hour,1,0.7500", "hour,1,NaN", ":4: field \"value\""),
            ("hour,1,", "hour,168,", ":4: field \"key\""),
            ("hour,1,", "hour,2,", "`hour,1` is missing"),
            ("city,", "town,", ":171: field \"kind\""),
            ("street,", "street,1 ", ":176: field \"key\""),
        ] {
            let error = error_after(|text| text.replace(right, wrong));
            assert!(error.contains(expected), "{error}");
        }
    }
}
