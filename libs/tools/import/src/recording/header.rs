//! Finds the columns in the header of a file.

use hexcab_table::{Column, ReadError, Row, Rows};
use hexcab_types::Point;

use super::{RecordingError, columns::AcceptedNames, reading::Reading};

/// The header of a file, with what the user has said about it.
#[derive(Clone, Copy)]
pub struct Header<'a> {
    pub rows: &'a Rows,
    pub file: &'a str,
    pub reading: &'a Reading,
}

impl Header<'_> {
    /// Finds a column: the one that the user specified, or else the first accepted name that exists
    /// and that the user has not assigned to another column.
    pub(super) fn optional(&self, names: &AcceptedNames) -> Result<Option<Column>, ReadError> {
        Ok(self.first_of(&[names])?.map(|(_, column)| column))
    }

    /// Finds the first of several alternative columns. Returns its index in `alternatives` as well.
    pub(super) fn first_of(
        &self,
        alternatives: &[&AcceptedNames],
    ) -> Result<Option<(usize, Column)>, ReadError> {
        for (at, names) in alternatives.iter().enumerate() {
            let Some(renamed) = self
                .reading
                .columns
                .iter()
                .find(|it| names.own.contains(&it.ours.as_str()))
            else {
                continue;
            };
            let column = self.rows.column(&renamed.theirs);
            // If there are two files, the name for the cab column may apply to only one of them.
            if column.is_ok() || !names.own.contains(&"cab") {
                return column.map(|column| Some((at, column)));
            }
        }
        for (at, names) in alternatives.iter().enumerate() {
            for name in names.own.iter().chain(names.published) {
                match self.rows.column(name) {
                    Err(ReadError::MissingColumn { .. }) => (),
                    Ok(column) if self.is_renamed(&column) => (),
                    column => return column.map(|column| Some((at, column))),
                }
            }
        }
        Ok(None)
    }

    fn is_renamed(&self, column: &Column) -> bool {
        self.reading
            .columns
            .iter()
            .map(|it| it.theirs.as_str())
            .filter_map(|name| self.rows.column(name).ok())
            .any(|own| own.name() == column.name())
    }

    /// Finds a column that must exist.
    pub(super) fn required(&self, names: &AcceptedNames) -> Result<Column, RecordingError> {
        self.optional(names)?.ok_or_else(|| self.missing(&[names]))
    }

    /// Finds the columns for latitude and longitude.
    pub(super) fn place(
        &self,
        lat: &AcceptedNames,
        lon: &AcceptedNames,
    ) -> Result<CoordinateColumns, RecordingError> {
        Ok(CoordinateColumns {
            lat: self.required(lat)?,
            lon: self.required(lon)?,
        })
    }

    pub(super) fn missing(&self, names: &[&AcceptedNames]) -> RecordingError {
        let columns = self.rows.columns();
        let there: Vec<&str> = columns.iter().map(Column::name).collect();
        let has = |part: &str| {
            there
                .iter()
                .map(|name| name.to_lowercase())
                .any(|name| name.contains(part))
        };
        let is_row = there.iter().any(|name| name.parse::<f64>().is_ok());
        let remedy = if is_row {
            "the first line must have the column names"
        } else if has("locationid") || has("zone") || has("community area") {
            "it has zone numbers, but hexcab needs coordinates"
        } else {
            "if the column has another name, specify it with --columns"
        };
        let wanted = names.iter().flat_map(|names| names.own);
        RecordingError::MissingColumn {
            file: self.file.to_owned(),
            wanted: wanted.copied().collect::<Vec<_>>().join(" or "),
            there: there.join(", "),
            remedy,
        }
    }
}

#[derive(Debug, Clone)]
pub struct CoordinateColumns {
    pub lat: Column,
    pub lon: Column,
}

impl CoordinateColumns {
    /// Reads the coordinates. 0, 0 is refused, because devices without a position report it.
    pub(super) fn read(&self, row: &Row<'_>) -> Result<Point, ReadError> {
        let point = row.point(&self.lat, &self.lon)?;
        if (point.lat_e7(), point.lon_e7()) == (0, 0) {
            return Err(row.field_error(&self.lat, "coordinates other than 0, 0"));
        }
        Ok(point)
    }

    pub(super) fn has_comma(&self, row: &Row<'_>) -> bool {
        row.text(&self.lat).contains(',')
    }
}
