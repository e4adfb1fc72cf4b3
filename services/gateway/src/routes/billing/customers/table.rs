//! Customers as the rows of a CSV file. A row changes only what its cells change, so the rules
//! of a customer, which have no columns, survive an import.

mod import;
mod lists;

use hexcab_proto::{
    convert::EnumText as _,
    identity::v1::{Customer, InvoicePeriod},
};
use hexcab_text::csv::{self, BYTE_ORDER_MARK, Cell, Separator};

pub use self::import::{Change, Changes, read};
use super::view::PAYMENT_DAYS;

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

pub fn write(customers: &[Customer], separator: Separator) -> String {
    let names = COLUMNS.iter().map(|column| Cell::text(column.name));
    let mut text = BYTE_ORDER_MARK.to_owned() + &csv::line(names, separator);
    for customer in customers {
        let cells = COLUMNS
            .iter()
            .map(|column| Cell::Text((column.get)(customer)));
        text += &csv::line(cells, separator);
    }
    text
}

/// The column of a field of identity's errors, such as `address.town` or `cost_centres[2].code`.
pub fn column_of(field: &str) -> Option<String> {
    let is_column = |part: &&str| COLUMNS.iter().any(|column| column.name == *part);
    field.split(['.', '[']).find(is_column).map(str::to_owned)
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
    hexcab_table::yes_or_no(cell).ok_or("must be yes or no")
}

fn invoice_period(cell: &str) -> Result<InvoicePeriod, &'static str> {
    if cell.is_empty() {
        return Ok(InvoicePeriod::Monthly);
    }
    InvoicePeriod::from_text(&cell.to_uppercase()).ok_or("must be monthly, weekly or by_ride")
}

#[cfg(test)]
mod tests;
