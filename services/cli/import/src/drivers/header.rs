//! Finds the columns of a fleet's file by their names, of which people use several.

use hexcab_road::{
    ReadError,
    rows::{Column, Rows},
};

use crate::recording::ColumnName;

/// The accepted names of a column. The first one is that of docs/drivers.md.
type Names = &'static [&'static str];

const PHONE: Names = &[
    "phone",
    "phone_number",
    "mobile",
    "mobile_number",
    "telephone",
    "cell",
];
const FIRST_NAME: Names = &["first_name", "given_name", "forename"];
const LAST_NAME: Names = &["last_name", "surname", "family_name"];
const PLATE: Names = &[
    "plate",
    "number_plate",
    "licence_plate",
    "license_plate",
    "registration",
    "registration_number",
];
const MAKE: Names = &["make", "manufacturer", "brand"];
const MODEL: Names = &["model"];
const COLOUR: Names = &["colour", "color"];
const SEATS: Names = &["seats", "passenger_seats"];
const PRODUCTS: Names = &["products", "product", "vehicle_class"];
const WHEELCHAIR: Names = &["wheelchair_access", "wheelchair", "wav"];
const FEATURES: Names = &["features", "equipment"];
pub const ALL: [Names; 11] = [
    PHONE, FIRST_NAME, LAST_NAME, PLATE, MAKE, MODEL, COLOUR, SEATS, PRODUCTS, WHEELCHAIR, FEATURES,
];

/// The ends of the names of a document's columns.
const NUMBER: &str = "_number";
const EXPIRES: [&str; 4] = ["_expires", "_expiry", "_expiry_date", "_valid_until"];

pub struct Columns {
    pub phone: Column,
    pub first_name: Column,
    pub last_name: Option<Column>,
    pub vehicle: Option<VehicleColumns>,
    pub documents: Vec<DocumentColumns>,
}

pub struct VehicleColumns {
    pub plate: Column,
    pub make: Column,
    pub model: Column,
    pub colour: Column,
    pub seats: Column,
    pub products: Option<Column>,
    pub wheelchair_access: Option<Column>,
    pub features: Option<Column>,
}

pub struct DocumentColumns {
    pub kind: String,
    pub number: Column,
    pub expires: Option<Column>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum DocumentPart {
    Number,
    Expires,
}

/// The kind and the part of a document's column: `Insurance number` becomes `insurance` and the
/// number.
pub fn document_column(name: &str) -> Option<(String, DocumentPart)> {
    let words: Vec<String> = name
        .split(|letter: char| !letter.is_ascii_alphanumeric())
        .filter(|word| !word.is_empty())
        .map(str::to_lowercase)
        .collect();
    let name = words.join("_");
    let expires = EXPIRES
        .iter()
        .find_map(|end| Some((name.strip_suffix(end)?, DocumentPart::Expires)));
    let number = || Some((name.strip_suffix(NUMBER)?, DocumentPart::Number));
    let (kind, part) = expires.or_else(number)?;
    (!kind.is_empty()).then(|| (kind.to_owned(), part))
}

impl Columns {
    pub fn find(rows: &Rows, renamed: &[ColumnName]) -> Result<Self, ReadError> {
        let find = |names: Names| -> Result<Option<Column>, ReadError> {
            if let Some(renamed) = renamed.iter().find(|it| names.contains(&it.ours.as_str())) {
                return rows.column(&renamed.theirs).map(Some);
            }
            for name in names {
                match rows.column(name) {
                    Err(ReadError::MissingColumn { .. }) => {}
                    found => return found.map(Some),
                }
            }
            Ok(None)
        };
        let plate = find(PLATE)?;
        let of_vehicle = [MAKE, MODEL, COLOUR, SEATS]
            .into_iter()
            .filter(|_| plate.is_some());
        let mut missing = Vec::new();
        for names in [PHONE, FIRST_NAME].into_iter().chain(of_vehicle) {
            if find(names)?.is_none() {
                missing.push(names[0]);
            }
        }
        // The error for one column names all missing ones, so that the file is corrected once.
        let required = |names: Names| find(names)?.ok_or_else(|| missing_columns(rows, &missing));
        let vehicle = match plate {
            None => None,
            Some(plate) => Some(VehicleColumns {
                plate,
                make: required(MAKE)?,
                model: required(MODEL)?,
                colour: required(COLOUR)?,
                seats: required(SEATS)?,
                products: find(PRODUCTS)?,
                wheelchair_access: find(WHEELCHAIR)?,
                features: find(FEATURES)?,
            }),
        };
        Ok(Self {
            phone: required(PHONE)?,
            first_name: required(FIRST_NAME)?,
            last_name: find(LAST_NAME)?,
            vehicle,
            documents: documents(rows, renamed)?,
        })
    }
}

fn missing_columns(rows: &Rows, missing: &[&str]) -> ReadError {
    let columns = rows.columns();
    let there: Vec<&str> = columns.iter().map(Column::name).collect();
    rows.file_error(format!(
        "there is no column {}, only {}; if your file uses other names, specify them with --columns {}=NAME",
        missing.join(", no column "),
        there.join(", "),
        missing.join("=NAME,")
    ))
}

fn documents(rows: &Rows, renamed: &[ColumnName]) -> Result<Vec<DocumentColumns>, ReadError> {
    let mut parts: Vec<(String, DocumentPart, Column)> = Vec::new();
    for column in renamed {
        if let Some((kind, part)) = document_column(&column.ours) {
            parts.push((kind, part, rows.column(&column.theirs)?));
        }
    }
    for column in rows.columns() {
        let is_other = ALL.iter().any(|names| {
            names
                .iter()
                .filter_map(|name| rows.column(name).ok())
                .any(|other| other.name() == column.name())
        });
        let is_renamed = parts
            .iter()
            .any(|(.., known)| known.name() == column.name());
        if let Some((kind, part)) = document_column(column.name())
            && !is_other
            && !is_renamed
        {
            parts.push((kind, part, column));
        }
    }
    let expires = |kind: &str| {
        let found = parts
            .iter()
            .find(|(other, part, _)| other == kind && *part == DocumentPart::Expires);
        found.map(|(.., column)| column.clone())
    };
    let numbers = parts
        .iter()
        .filter(|(_, part, _)| *part == DocumentPart::Number);
    let documents: Vec<DocumentColumns> = numbers
        .map(|(kind, _, number)| DocumentColumns {
            kind: kind.clone(),
            number: number.clone(),
            expires: expires(kind),
        })
        .collect();
    let mut parts = parts.iter();
    if let Some((kind, ..)) = parts.find(|(kind, ..)| documents.iter().all(|it| it.kind != *kind)) {
        return Err(rows.file_error(format!(
            "the document {kind} has a date of expiry but no number; add the column {kind}{NUMBER}"
        )));
    }
    Ok(documents)
}
