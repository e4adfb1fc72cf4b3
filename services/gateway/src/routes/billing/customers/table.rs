//! Customers as the rows of a CSV file. A row changes only what its cells change, so the rules
//! of a customer, which have no columns, survive an import.

mod lists;

use std::collections::HashMap;

use hexcab_proto::{
    convert::EnumText as _,
    identity::v1::{Customer, InvoicePeriod},
};

use super::view::PAYMENT_DAYS;

/// Excel reads a file as UTF-8 only if it begins with this mark.
const BYTE_ORDER_MARK: char = '\u{feff}';
/// A spreadsheet runs a cell that begins with one of these as a formula.
const FORMULA_STARTS: [char; 4] = ['=', '+', '-', '@'];

struct Column {
    name: &'static str,
    get: fn(&Customer) -> String,
    set: fn(&mut Customer, &str) -> Result<(), &'static str>,
}

macro_rules! text_column {
    ($name:ident) => {
        Column {
            name: stringify!($name),
            get: |it| it.$name.clone(),
            set: |it, cell| put(&mut it.$name, cell.to_owned()),
        }
    };
    (address.$name:ident) => {
        Column {
            name: stringify!($name),
            get: |it| it.address.clone().unwrap_or_default().$name,
            set: |it, cell| {
                put(
                    &mut it.address.get_or_insert_default().$name,
                    cell.to_owned(),
                )
            },
        }
    };
}

static COLUMNS: [Column; 21] = [
    Column {
        name: "number",
        get: |it| it.number.to_string(),
        set: |it, cell| put(&mut it.number, number(cell)?.unwrap_or_default()),
    },
    text_column!(city),
    text_column!(title),
    text_column!(address.street),
    text_column!(address.addition),
    text_column!(address.post_code),
    text_column!(address.town),
    text_column!(address.country),
    text_column!(vat_id),
    text_column!(invoice_email),
    text_column!(language),
    text_column!(buyer_reference),
    Column {
        name: "payment_days",
        get: |it| it.payment_days.to_string(),
        set: |it, cell| put(&mut it.payment_days, number(cell)?.unwrap_or(PAYMENT_DAYS)),
    },
    Column {
        name: "invoice_period",
        get: |it| it.invoice_period().text().to_lowercase(),
        set: |it, cell| put(&mut it.invoice_period, invoice_period(cell)?.into()),
    },
    Column {
        name: "shows_passengers",
        get: |it| yes_or_no(it.shows_passengers),
        set: |it, cell| put(&mut it.shows_passengers, flag(cell)?),
    },
    Column {
        name: "credit_limit_minor",
        get: |it| {
            it.credit_limit_minor
                .map_or_else(String::new, |limit| limit.to_string())
        },
        set: |it, cell| put(&mut it.credit_limit_minor, number(cell)?),
    },
    Column {
        name: "discount_bp",
        get: |it| {
            it.price_terms
                .as_ref()
                .map_or(0, |terms| terms.discount_bp)
                .to_string()
        },
        set: |it, cell| {
            let terms = it.price_terms.get_or_insert_default();
            put(&mut terms.discount_bp, number(cell)?.unwrap_or_default())
        },
    },
    Column {
        name: "rates",
        get: |it| lists::rates_text(it.price_terms.as_ref()),
        set: |it, cell| {
            let terms = it.price_terms.get_or_insert_default();
            put(&mut terms.rates, lists::rates(cell)?)
        },
    },
    Column {
        name: "cost_centres",
        get: |it| lists::cost_centres_text(&it.cost_centres),
        set: |it, cell| put(&mut it.cost_centres, lists::cost_centres(cell)),
    },
    Column {
        name: "fields",
        get: |it| lists::fields_text(&it.fields),
        set: |it, cell| {
            let fields = lists::fields(cell, &it.fields);
            put(&mut it.fields, fields)
        },
    },
    Column {
        name: "is_blocked",
        get: |it| yes_or_no(it.is_blocked),
        set: |it, cell| put(&mut it.is_blocked, flag(cell)?),
    },
];

/// What is wrong with a line of a file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Mistake {
    /// From 1, which has the names of the columns.
    pub line: usize,
    pub column: Option<String>,
    pub problem: String,
}

/// What a file does to the customers that exist.
#[derive(Debug, Default)]
pub struct Changes {
    /// The new and the changed customers, with their lines.
    pub customers: Vec<(usize, Customer)>,
    pub unchanged: usize,
    pub mistakes: Vec<Mistake>,
}

pub fn write(customers: &[Customer], separator: char) -> String {
    let line = |cells: Vec<String>| cells.join(&separator.to_string()) + "\r\n";
    let names = line(
        COLUMNS
            .iter()
            .map(|column| column.name.to_owned())
            .collect(),
    );
    let rows = customers.iter().map(|customer| {
        line(
            COLUMNS
                .iter()
                .map(|column| quoted(&(column.get)(customer)))
                .collect(),
        )
    });
    [BYTE_ORDER_MARK.to_string(), names]
        .into_iter()
        .chain(rows)
        .collect()
}

/// Reads a file with commas, semicolons or tabs. A row is the customer with its number, or without
/// one the customer with its title and city. `city` is for rows that name none.
///
/// # Errors
/// If the line of names is wrong.
pub fn read(text: &str, city: &str, known: &[Customer]) -> Result<Changes, String> {
    let text = text.trim_start_matches(BYTE_ORDER_MARK);
    let names = text.lines().next().unwrap_or_default();
    let separator = names.bytes().find(|one| b",;\t".contains(one));
    let mut reader = csv::ReaderBuilder::new()
        .delimiter(separator.unwrap_or(b','))
        .trim(csv::Trim::All)
        .flexible(true)
        .from_reader(text.as_bytes());
    let columns = columns(reader.headers().map_err(|error| error.to_string())?)?;
    let mut changes = Changes::default();
    let mut lines_by_customer = HashMap::new();
    // A spreadsheet shows each record as one line, also if a cell has a line break.
    for (line, record) in (2..).zip(reader.records()) {
        let record = record.map_err(|error| error.to_string())?;
        if record.iter().all(str::is_empty) {
            continue;
        }
        let row = Row {
            line,
            columns: &columns,
            record: &record,
        };
        match row.apply(city, known) {
            Ok((customer, is_changed)) => {
                if let Some(first) = lines_by_customer.insert(identity(&customer), line) {
                    let problem = format!("line {first} has the same customer; remove one of them");
                    changes.mistakes.push(row.mistake(None, problem));
                } else if is_changed {
                    changes.customers.push((line, customer));
                } else {
                    changes.unchanged += 1;
                }
            }
            Err(mistake) => changes.mistakes.push(mistake),
        }
    }
    Ok(changes)
}

/// The column of a field of identity's errors, such as `address.town` or `cost_centres[2].code`.
pub fn column_of(field: &str) -> Option<String> {
    let is_column = |part: &&str| COLUMNS.iter().any(|column| column.name == *part);
    field.split(['.', '[']).find(is_column).map(str::to_owned)
}

fn columns(names: &csv::StringRecord) -> Result<Vec<&'static Column>, String> {
    let mut columns: Vec<&Column> = Vec::new();
    for (place, name) in (1..).zip(names) {
        let is_free = |column: &&Column| columns.iter().all(|used| used.name != column.name);
        let found = COLUMNS
            .iter()
            .filter(is_free)
            .find(|column| column.name.eq_ignore_ascii_case(name));
        columns.push(found.ok_or_else(|| {
            let all = COLUMNS.each_ref().map(|column| column.name).join(", ");
            format!("column {place} of the first line is unknown or is there twice; the columns are {all}")
        })?);
    }
    if columns.is_empty() {
        return Err("must begin with a line that names the columns".to_owned());
    }
    Ok(columns)
}

fn identity(customer: &Customer) -> String {
    match customer.number {
        0 => format!("{} {}", customer.city, customer.title.to_lowercase()),
        number => number.to_string(),
    }
}

struct Row<'a> {
    line: usize,
    columns: &'a [&'static Column],
    record: &'a csv::StringRecord,
}

impl Row<'_> {
    /// The customer after this row, and whether it is new or has changed.
    fn apply(&self, city: &str, known: &[Customer]) -> Result<(Customer, bool), Mistake> {
        if self.record.len() != self.columns.len() {
            let problem = format!(
                "has {} cells in place of {}; put quotes around a text that contains the separator",
                self.record.len(),
                self.columns.len()
            );
            return Err(self.mistake(None, problem));
        }
        let new = self.fill(Customer {
            city: city.to_owned(),
            payment_days: PAYMENT_DAYS,
            ..Customer::default()
        })?;
        let title = new.title.to_lowercase();
        let mut same = known.iter().filter(|customer| match new.number {
            0 => customer.city == new.city && customer.title.to_lowercase() == title,
            number => customer.number == number,
        });
        let Some(stored) = same.next() else {
            return Ok((new, true));
        };
        if same.next().is_some() {
            let problem = "is required, because several customers have this title";
            return Err(self.mistake(Some("number"), problem));
        }
        let changed = self.fill(stored.clone())?;
        let is_changed = COLUMNS
            .iter()
            .any(|column| (column.get)(&changed) != (column.get)(stored));
        Ok((changed, is_changed))
    }

    fn fill(&self, mut customer: Customer) -> Result<Customer, Mistake> {
        for (column, cell) in self.columns.iter().zip(self.record) {
            let cell = unquoted(cell);
            let keeps_identity = cell.is_empty() && ["number", "city"].contains(&column.name);
            // An unchanged cell is not read, because a cost centre can contain the separators.
            if !keeps_identity && cell != (column.get)(&customer) {
                (column.set)(&mut customer, cell)
                    .map_err(|problem| self.mistake(Some(column.name), problem))?;
            }
        }
        Ok(customer)
    }

    fn mistake(&self, column: Option<&str>, problem: impl Into<String>) -> Mistake {
        Mistake {
            line: self.line,
            column: column.map(str::to_owned),
            problem: problem.into(),
        }
    }
}

fn quoted(text: &str) -> String {
    let mark = if text.starts_with(FORMULA_STARTS) {
        "'"
    } else {
        ""
    };
    if text.contains([',', ';', '"']) {
        format!("\"{mark}{}\"", text.replace('"', "\"\""))
    } else {
        format!("{mark}{text}")
    }
}

/// Removes the apostrophe that keeps a cell from being a formula.
fn unquoted(cell: &str) -> &str {
    cell.strip_prefix('\'')
        .filter(|rest| rest.starts_with(FORMULA_STARTS))
        .unwrap_or(cell)
}

fn put<T>(place: &mut T, value: T) -> Result<(), &'static str> {
    *place = value;
    Ok(())
}

fn number<T: std::str::FromStr>(cell: &str) -> Result<Option<T>, &'static str> {
    let parsed = (!cell.is_empty()).then(|| cell.parse());
    parsed
        .transpose()
        .map_err(|_| "must be a whole number without separators")
}

fn yes_or_no(value: bool) -> String {
    if value { "yes" } else { "no" }.to_owned()
}

fn flag(cell: &str) -> Result<bool, &'static str> {
    match cell.to_lowercase().as_str() {
        "yes" | "true" | "ja" | "wahr" | "1" => Ok(true),
        "no" | "false" | "nein" | "falsch" | "0" | "" => Ok(false),
        _ => Err("must be yes or no"),
    }
}

fn invoice_period(cell: &str) -> Result<InvoicePeriod, &'static str> {
    if cell.is_empty() {
        return Ok(InvoicePeriod::Monthly);
    }
    InvoicePeriod::from_text(&cell.to_uppercase()).ok_or("must be monthly, weekly or by_ride")
}

#[cfg(test)]
mod tests;
