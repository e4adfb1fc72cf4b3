//! Reads the fields of a driver's line. Errors name the line and what is expected.

use std::collections::HashMap;

use hexcab_phone::Phone;
use hexcab_table::{Column, ReadError, Row, times::DateOrder};

use super::{
    DocumentFields, DriverLine, VehicleFields,
    header::{Columns, DocumentColumns, VehicleColumns},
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
            first_name: text(row, Some(&self.first_name))?,
            last_name: text(row, self.last_name.as_ref())?,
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
        let Some(plate) = row.known(&self.plate) else {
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
            make: text(row, Some(&self.make))?,
            model: text(row, Some(&self.model))?,
            colour: text(row, Some(&self.colour))?,
            // The number is small and has no fraction.
            seats: seats as i32,
            products: names(row, self.products.as_ref()),
            wheelchair_access: wheelchair_access.map_or(Ok(false), |column| row.flag(column))?,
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
        let expires_on = expires.map_or(Ok(None), |column| row.date(column, order))?;
        let number = text(row, Some(&self.number))?;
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
    let text = column
        .and_then(|column| row.known(column))
        .unwrap_or_default()
        .to_lowercase();
    text.split(|letter: char| !letter.is_alphanumeric() && letter != '_')
        .filter(|name| !name.is_empty())
        .map(str::to_owned)
        .collect()
}

/// The text of a field. Unknown values such as N/A are empty.
fn text(row: &Row<'_>, column: Option<&Column>) -> Result<String, ReadError> {
    let known = column.filter(|column| row.known(column).is_some());
    let text = known.map(|column| row.intact(column)).transpose()?;
    Ok(text.unwrap_or_default().to_owned())
}

fn phone(row: &Row<'_>, column: &Column, country: Option<&str>) -> Result<Phone, ReadError> {
    let phone = text(row, Some(column))?;
    if phone.is_empty() {
        return Err(row.field_error(column, "a phone number, because drivers sign in with it"));
    }
    Phone::parse(&phone, country).map_err(|_| {
        let expected = match country {
            Some(country) => format!("a number of {country} with its area code, or one with a country code such as +14155550100"),
            None => "a number with a country code, such as +14155550100, because city.toml names no country".to_owned(),
        };
        row.field_error(column, &expected)
    })
}
