//! Finds the columns of a fleet's file by their names, of which people use several.

use hexcab_table::{Column, Important, ReadError, Rows};

use crate::{Options, Renamed};

/// The accepted names of a column. The first one is that of docs/fleet/drivers.md.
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
const WHEELCHAIR: Names = &[
    "wheelchair_access",
    "wheelchair",
    "wheelchair_accessible",
    "wav",
];
const FEATURES: Names = &["features", "equipment"];
pub const ALL: [Names; 11] = [
    PHONE, FIRST_NAME, LAST_NAME, PLATE, MAKE, MODEL, COLOUR, SEATS, PRODUCTS, WHEELCHAIR, FEATURES,
];

/// The ends of the names of a document's columns.
const NUMBER: &str = "_number";
const EXPIRES: [&str; 9] = [
    "_expires",
    "_expires_on",
    "_expiry",
    "_expiry_date",
    "_expiration",
    "_expiration_date",
    "_exp",
    "_exp_date",
    "_valid_until",
];

/// Other names of the kind `driving_licence`.
const DRIVING_LICENCE: [&str; 5] = [
    "driving_license",
    "driver_license",
    "drivers_license",
    "driver_s_license",
    "drivers_licence",
];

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
    let kind = if DRIVING_LICENCE.contains(&kind) {
        "driving_licence"
    } else {
        kind
    };
    (!kind.is_empty()).then(|| (kind.to_owned(), part))
}

impl Columns {
    pub fn find(rows: &Rows, options: &Options) -> Result<Self, ReadError> {
        let renamed = &options.renamed;
        let find = |names: Names| match renamed.iter().find(|it| names.contains(&it.ours.as_str()))
        {
            Some(renamed) => rows.column(&renamed.theirs).map(Some),
            None => rows.find(names),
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
        let required =
            |names: Names| find(names)?.ok_or_else(|| missing_columns(rows, &missing, options));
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

    /// The columns without which a driver would be approved for more than the file says.
    pub fn important(&self) -> Vec<Important> {
        let mut important = vec![
            Important {
                stems: &["expir", "valid", "until", "renewal", "ablauf", "gültig"],
                column: "the expiry of a document, such as insurance_expires",
            },
            Important {
                stems: &["blocked", "suspended", "gesperrt"],
                column: "a suspension, and every imported driver is approved",
            },
        ];
        let vehicle = self.vehicle.as_ref();
        if vehicle.is_some_and(|vehicle| vehicle.wheelchair_access.is_none()) {
            important.push(Important {
                stems: &["wheelchair", "rollstuhl"],
                column: WHEELCHAIR[0],
            });
        }
        important
    }
}

fn missing_columns(rows: &Rows, missing: &[&str], options: &Options) -> ReadError {
    let columns = rows.columns();
    let there: Vec<&str> = columns.iter().map(Column::name).collect();
    let remedy = if options.is_command_line {
        format!(
            "specify them with --columns {}=NAME",
            missing.join("=NAME,")
        )
    } else {
        "rename them".to_owned()
    };
    rows.file_error(format!(
        "there is no column {}, only {}; if your file uses other names, {remedy}",
        missing.join(", no column "),
        there.join(", "),
    ))
}

/// Call it after the other columns were found, of which `phone_number` looks like a document's.
fn documents(rows: &Rows, renamed: &[Renamed]) -> Result<Vec<DocumentColumns>, ReadError> {
    let mut parts: Vec<(String, DocumentPart, Column)> = Vec::new();
    for column in renamed {
        if let Some((kind, part)) = document_column(&column.ours) {
            parts.push((kind, part, rows.column(&column.theirs)?));
        }
    }
    for column in rows.unused_columns() {
        let Some((kind, part)) = document_column(column.name()) else {
            continue;
        };
        let is_other = ALL.concat().contains(&format!("{kind}{NUMBER}").as_str())
            && part == DocumentPart::Number;
        let is_repeated = parts
            .iter()
            .any(|(other, known, _)| *other == kind && *known == part);
        if !is_other && !is_repeated {
            parts.push((kind, part, rows.column(column.name())?));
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
