//! Reads the fields of a driver's line. Errors name the line and what is expected.

use std::collections::HashMap;

use chrono::NaiveDate;
use hexcab_phone::Phone;
use hexcab_road::{
    ReadError,
    rows::{Column, Row, Rows},
};

use super::{
    DocumentFields, DriverLine, VehicleFields,
    header::{Columns, DocumentColumns, VehicleColumns},
};
use crate::recording::{
    DateOrder,
    header::known,
    times::{self, TimeProblem},
};

impl Columns {
    /// Reads the driver on a line. `lines` has the line of each phone number that was read.
    pub fn driver(
        &self,
        row: &Row<'_>,
        order: Option<DateOrder>,
        country: Option<&str>,
        lines: &mut HashMap<Phone, u64>,
    ) -> Result<DriverLine, ReadError> {
        let phone = phone(row, &self.phone, country)?;
        let first = *lines.entry(phone.clone()).or_insert_with(|| row.line());
        if first != row.line() {
            let expected = format!(
                "one line for each driver, but line {first} has the same phone; drivers can add further vehicles in their app"
            );
            return Err(row.field_error(&self.phone, &expected));
        }
        let vehicle = self.vehicle.as_ref();
        let documents = self
            .documents
            .iter()
            .filter_map(|columns| columns.document(row, order).transpose());
        Ok(DriverLine {
            line: row.line(),
            phone: phone.to_string(),
            first_name: text(row, Some(&self.first_name)),
            last_name: text(row, self.last_name.as_ref()),
            vehicle: vehicle
                .and_then(|columns| columns.vehicle(row).transpose())
                .transpose()?,
            documents: documents.collect::<Result<_, _>>()?,
        })
    }
}

impl VehicleColumns {
    /// The vehicle, or none if the line has no plate.
    fn vehicle(&self, row: &Row<'_>) -> Result<Option<VehicleFields>, ReadError> {
        let Some(plate) = known(row, &self.plate) else {
            return Ok(None);
        };
        let expected = "a whole number of seats";
        let seats: f64 = row.get(&self.seats, expected)?;
        if seats.fract() != 0.0 || !(0.0..1_000.0).contains(&seats) {
            return Err(row.field_error(&self.seats, expected));
        }
        let wheelchair_access = self.wheelchair_access.as_ref();
        Ok(Some(VehicleFields {
            plate: plate.to_owned(),
            make: text(row, Some(&self.make)),
            model: text(row, Some(&self.model)),
            colour: text(row, Some(&self.colour)),
            // The number is small and has no fraction.
            seats: seats as i32,
            products: names(row, self.products.as_ref()),
            wheelchair_access: wheelchair_access
                .map_or(Ok(false), |column| yes_or_no(row, column))?,
            features: names(row, self.features.as_ref()),
        }))
    }
}

impl DocumentColumns {
    /// The document, or none if the line has neither a number nor a date.
    fn document(
        &self,
        row: &Row<'_>,
        order: Option<DateOrder>,
    ) -> Result<Option<DocumentFields>, ReadError> {
        let expires = self.expires.as_ref();
        let expires_on = expires.map_or(Ok(None), |column| date(row, column, order))?;
        let number = text(row, Some(&self.number));
        if number.is_empty() && expires_on.is_none() {
            return Ok(None);
        }
        if number.is_empty() {
            let expected = "the number of the document, because its date of expiry is known";
            return Err(row.field_error(&self.number, expected));
        }
        Ok(Some(DocumentFields {
            kind: self.kind.clone(),
            number,
            expires_on,
        }))
    }
}

/// The names in a field, with any separator between them.
fn names(row: &Row<'_>, column: Option<&Column>) -> Vec<String> {
    let text = text(row, column).to_lowercase();
    text.split(|letter: char| !letter.is_alphanumeric() && letter != '_')
        .filter(|name| !name.is_empty())
        .map(str::to_owned)
        .collect()
}

/// The text of a field. Unknown values such as N/A are empty.
fn text(row: &Row<'_>, column: Option<&Column>) -> String {
    let known = column.and_then(|column| known(row, column));
    known.unwrap_or_default().to_owned()
}

/// The phone number. Spreadsheets turn long numbers into `4.91512E+12`, which has lost digits.
fn phone(row: &Row<'_>, column: &Column, country: Option<&str>) -> Result<Phone, ReadError> {
    let phone = text(row, Some(column));
    if phone.is_empty() {
        return Err(row.field_error(column, "a phone number, because drivers sign in with it"));
    }
    let is_rounded =
        phone.to_uppercase().contains("E+") && phone.replace(',', ".").parse::<f64>().is_ok();
    if is_rounded {
        let expected = "all digits; the spreadsheet has rounded the number, so format the column as text and enter it again";
        return Err(row.field_error(column, expected));
    }
    Phone::parse(&phone, country).map_err(|_| {
        let expected = match country {
            Some(country) => format!("a number of {country} with its area code, or one with a country code such as +14155550100"),
            None => "a number with a country code, such as +14155550100, because city.toml names no country".to_owned(),
        };
        row.field_error(column, &expected)
    })
}

fn yes_or_no(row: &Row<'_>, column: &Column) -> Result<bool, ReadError> {
    match text(row, Some(column)).to_lowercase().as_str() {
        "yes" | "y" | "ja" | "j" | "true" | "wahr" | "1" | "x" => Ok(true),
        "" | "no" | "n" | "nein" | "false" | "falsch" | "0" => Ok(false),
        _ => Err(row.field_error(column, "yes or no")),
    }
}

fn date(
    row: &Row<'_>,
    column: &Column,
    order: Option<DateOrder>,
) -> Result<Option<NaiveDate>, ReadError> {
    let Some(text) = known(row, column) else {
        return Ok(None);
    };
    let read = times::read_date(text, order);
    read.map(Some).map_err(|problem| {
        let expected = match problem {
            TimeProblem::DateNumber => {
                "a date; the value is an Excel date number, so format the column as text (2027-05-30)"
            }
            TimeProblem::Unknown | TimeProblem::DateOnly | TimeProblem::Order => {
                "a date such as 2027-05-30"
            }
        };
        row.field_error(column, expected)
    })
}

/// The order of day, month and year in the dates of a file. None if no date needs it.
pub fn date_order(mut rows: Rows, columns: &Columns) -> Result<Option<DateOrder>, ReadError> {
    let mut left = DateOrder::ALL.to_vec();
    let mut first = None;
    loop {
        let row = match rows.next_row() {
            Ok(Some(row)) => row,
            Ok(None) => break,
            Err(ReadError::Row { .. }) => continue,
            Err(error) => return Err(error),
        };
        let dates = columns.documents.iter();
        for column in dates.filter_map(|document| document.expires.as_ref()) {
            let text = text(&row, Some(column));
            let Some(numbers) = times::ordered(&text) else {
                continue;
            };
            let fits = |order: &DateOrder| numbers.date(*order).is_some();
            // A date that does not exist in any order is reported with its line.
            if DateOrder::ALL.iter().any(fits) {
                left.retain(fits);
                first.get_or_insert(format!("line {} has {text:?}", row.line()));
            }
        }
    }
    let Some(first) = first else {
        return Ok(None);
    };
    match left[..] {
        [order] => Ok(Some(order)),
        [] => Err(rows.file_error(
            "day and month do not have the same order in all dates; write them as 2027-05-30",
        )),
        _ => {
            let ways: Vec<&str> = left.iter().map(|order| order.name()).collect();
            Err(rows.file_error(format!(
                "{first}, and no date in the file shows whether the day or the month is first; use --dates {}",
                ways.join(" or --dates ")
            )))
        }
    }
}
