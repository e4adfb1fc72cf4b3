//! Finds out what a file does to the customers that exist.

use std::collections::HashMap;

use hexcab_proto::identity::v1::Customer;
use hexcab_table::{Important, LineProblem, ReadError, Row, Rows};
use hexcab_text::{csv::unguarded, plain};

use super::{COLUMNS, Column, PAYMENT_DAYS};
use crate::views::table::FILE_NAME;

const LOST_ZEROS: &str =
    "has lost its leading zeros; format the column as text, and enter them again";

/// The other names of a column.
const SYNONYMS: [(&str, &[&str]); 11] = [
    (
        "number",
        &["customer_number", "customer_no", "kundennummer"],
    ),
    (
        "title",
        &[
            "company",
            "company_name",
            "customer_name",
            "customer",
            "name",
            "firma",
        ],
    ),
    (
        "street",
        &["street_address", "address", "straße", "strasse"],
    ),
    ("addition", &["department", "abteilung"]),
    (
        "post_code",
        &["postal_code", "zip", "zip_code", "plz", "postleitzahl"],
    ),
    ("town", &["ort"]),
    ("country", &["country_code", "land"]),
    ("vat_id", &["vat_number", "tax_id", "ust_idnr"]),
    (
        "invoice_email",
        &["billing_email", "email", "email_address"],
    ),
    ("payment_days", &["days_to_pay", "zahlungsziel"]),
    ("is_blocked", &["blocked", "gesperrt"]),
];

/// What a customer would lose silently if the file had it under another name.
const IMPORTANT: [Important; 5] = [
    Important {
        stems: &["block", "suspend", "sperr"],
        column: "is_blocked",
    },
    Important {
        stems: &["limit", "kreditlimit"],
        column: "credit_limit_minor",
    },
    Important {
        stems: &["discount", "rabatt"],
        column: "discount_bp",
    },
    Important {
        stems: &["mail", "email"],
        column: "invoice_email",
    },
    Important {
        stems: &["vat", "ust"],
        column: "vat_id",
    },
];

#[derive(Debug, Default)]
pub struct Changes {
    /// The new and the changed customers.
    pub customers: Vec<Change>,
    pub unchanged: usize,
    pub mistakes: Vec<LineProblem>,
    pub unused_columns: Vec<String>,
}

#[derive(Debug, Clone, PartialEq)]
pub struct Change {
    pub line: u64,
    pub customer: Customer,
    /// The title before the import; `None` for a new customer.
    pub title_before: Option<String>,
    /// The columns in which an existing customer changes.
    pub columns: Vec<&'static str>,
}

/// One of our columns, and where the file has it.
type Found = (&'static Column, hexcab_table::Column);

/// A row is the customer with its number, or without one the customer with its title and city.
/// `city` is for rows that name none.
///
/// # Errors
/// If the file is no table of customers, or has an unknown column that looks important.
pub fn read(text: &str, city: &str, known: &[Customer]) -> Result<Changes, ReadError> {
    let all_names: Vec<&str> = COLUMNS.iter().flat_map(names).collect();
    let mut rows = Rows::from_bytes(FILE_NAME, text.as_bytes(), &all_names)?;
    let columns = find_columns(&rows)?;
    let mut important = IMPORTANT.to_vec();
    important.retain(|kind| columns.iter().all(|(ours, _)| ours.name != kind.column));
    let mut changes = Changes {
        unused_columns: rows.check_unused(&all_names, &important)?,
        ..Changes::default()
    };
    let mut lines_by_customer = HashMap::new();
    loop {
        let change = match rows.next_row() {
            Ok(None) => return Ok(changes),
            Ok(Some(row)) => apply(&row, &columns, city, known),
            Err(error) => Err(error.into_line_problem()?),
        };
        match change.and_then(|change| require_first(change, &mut lines_by_customer)) {
            Ok(change) if change.title_before.is_some() && change.columns.is_empty() => {
                changes.unchanged += 1
            }
            Ok(change) => changes.customers.push(change),
            Err(mistake) => changes.mistakes.push(mistake),
        }
    }
}

fn names(column: &Column) -> Vec<&'static str> {
    let synonyms = SYNONYMS.iter().filter(|(name, _)| *name == column.name);
    std::iter::once(column.name)
        .chain(synonyms.flat_map(|(_, others)| others.iter().copied()))
        .collect()
}

fn find_columns(rows: &Rows) -> Result<Vec<Found>, ReadError> {
    let mut found = Vec::new();
    for ours in &COLUMNS {
        found.extend(rows.find(&names(ours))?.map(|theirs| (ours, theirs)));
    }
    if !found
        .iter()
        .any(|(ours, _)| ["number", "title"].contains(&ours.name))
    {
        let all = COLUMNS.each_ref().map(|column| column.name).join(", ");
        return Err(rows.file_error(format!(
            "there is no column number or title; the first line must name some of these columns: {all}"
        )));
    }
    Ok(found)
}

/// A spreadsheet can have no-break spaces.
fn comparable(title: &str) -> String {
    title
        .split_whitespace()
        .collect::<Vec<_>>()
        .join(" ")
        .to_lowercase()
}

fn require_first(change: Change, lines: &mut HashMap<String, u64>) -> Result<Change, LineProblem> {
    let customer = &change.customer;
    let identity = match customer.number {
        0 => format!("{} {}", customer.city, comparable(&customer.title)),
        number => number.to_string(),
    };
    let Some(first) = lines.insert(identity, change.line) else {
        return Ok(change);
    };
    Err(LineProblem {
        line: change.line,
        column: None,
        problem: format!(
            "line {first} has the same customer; if these are two customers, give them different numbers or titles"
        ),
    })
}

fn apply(
    row: &Row<'_>,
    columns: &[Found],
    city: &str,
    known: &[Customer],
) -> Result<Change, LineProblem> {
    let blank = Customer {
        city: city.to_owned(),
        payment_days: PAYMENT_DAYS,
        ..Customer::default()
    };
    let new = fill(row, columns, blank)?;
    let title = comparable(&new.title);
    let mut same = known.iter().filter(|customer| match new.number {
        0 => customer.city == new.city && comparable(&customer.title) == title,
        number => customer.number == number,
    });
    let Some(stored) = same.next() else {
        check_post_code(row, &new)?;
        return Ok(Change {
            line: row.line(),
            customer: new,
            title_before: None,
            columns: Vec::new(),
        });
    };
    if same.next().is_some() {
        return Err(mistake(
            row,
            "number",
            "is required, because several customers have this title",
        ));
    }
    let customer = fill(row, columns, stored.clone())?;
    if customer.address != stored.address {
        check_post_code(row, &customer)?;
    }
    let changed = COLUMNS
        .iter()
        .filter(|column| (column.get)(&customer) != (column.get)(stored));
    Ok(Change {
        line: row.line(),
        columns: changed.map(|column| column.name).collect(),
        title_before: Some(stored.title.clone()),
        customer,
    })
}

fn fill(row: &Row<'_>, columns: &[Found], mut customer: Customer) -> Result<Customer, LineProblem> {
    for (ours, theirs) in columns {
        let cell = &*unguarded(row.text(theirs));
        let keeps_identity = cell.is_empty() && ["number", "city"].contains(&ours.name);
        // An unchanged cell is not read, because a cost centre can contain the separators.
        if keeps_identity || plain(cell) == plain(&(ours.get)(&customer)) {
            continue;
        }
        if let Err(Ok(damaged)) = row.intact(theirs).map_err(ReadError::into_line_problem) {
            return Err(damaged);
        }
        let before = (ours.get)(&customer);
        if !cell.is_empty() && before.trim_start_matches('0') == cell {
            return Err(mistake(row, ours.name, LOST_ZEROS));
        }
        (ours.set)(&mut customer, cell).map_err(|problem| mistake(row, ours.name, problem))?;
    }
    Ok(customer)
}

fn check_post_code(row: &Row<'_>, customer: &Customer) -> Result<(), LineProblem> {
    let Some(address) = &customer.address else {
        return Ok(());
    };
    // The countries whose numeric post codes can begin with a zero.
    let digits = match address.country.to_uppercase().as_str() {
        "AU" | "NO" | "NZ" | "ZA" => 4,
        "DE" | "ES" | "FI" | "FR" | "IT" | "KR" | "LT" | "MX" | "MY" | "SK" | "TR" | "UA"
        | "US" => 5,
        "RO" | "SG" => 6,
        _ => return Ok(()),
    };
    if address.post_code.len() < digits && address.post_code.parse::<u32>().is_ok() {
        return Err(mistake(row, "post_code", LOST_ZEROS));
    }
    Ok(())
}

fn mistake(row: &Row<'_>, column: &str, problem: &str) -> LineProblem {
    LineProblem {
        line: row.line(),
        column: Some(column.to_owned()),
        problem: problem.to_owned(),
    }
}
