//! The lines of a document as CSV, with one column for each of the customer's fields.
//!
//! Delimiter, decimal mark and dates are those that Excel expects in the document's language. The
//! amounts of a credit note are negative, so that the rows of several files can be added up.

use hexcab_text::{
    csv::{self, BYTE_ORDER_MARK, Cell},
    joined,
};

use crate::{
    Document, Kind, Line,
    locale::{Locale, decimal, percent},
};

pub fn write(document: &Document) -> Vec<u8> {
    let locale = Locale::get(document.header.language);
    let labels = field_labels(document);
    let mut text = BYTE_ORDER_MARK.to_owned();
    text += &csv::line(headings(locale, &labels), locale.csv_separator);
    for (position, line) in (1..).zip(&document.lines) {
        text += &csv::line(row(document, position, line, &labels), locale.csv_separator);
    }
    text.into_bytes()
}

/// In the order in which they first occur.
fn field_labels(document: &Document) -> Vec<&str> {
    let mut labels = Vec::new();
    for field in document
        .lines
        .iter()
        .flat_map(|line| &line.item.ride.fields)
    {
        if !labels.contains(&field.label.as_str()) {
            labels.push(field.label.as_str());
        }
    }
    labels
}

fn headings(locale: &Locale, labels: &[&str]) -> Vec<Cell> {
    let fixed = [
        locale.number,
        locale.position,
        locale.cost_centre,
        locale.cost_centre_name,
        locale.description,
        locale.vat_rate,
        locale.net,
        locale.vat,
        locale.gross,
        locale.currency,
        locale.date,
        locale.time,
        locale.pickup,
        locale.stops,
        locale.destination,
        locale.passenger,
        locale.trip,
    ];
    fixed
        .iter()
        .chain(labels)
        .copied()
        .map(Cell::text)
        .collect()
}

fn row(document: &Document, position: usize, line: &Line, labels: &[&str]) -> Vec<Cell> {
    let header = &document.header;
    let locale = Locale::get(header.language);
    let item = &line.item;
    let ride = &item.ride;
    let sign = match header.kind {
        Kind::Invoice { .. } => 1,
        Kind::CreditNote { .. } => -1,
    };
    let amount =
        |minor: i64| Cell::Value(decimal(sign * minor, header.currency, locale.decimal_mark));
    let mut cells = vec![
        Cell::text(&header.number),
        Cell::value(position),
        Cell::text(&item.cost_centre.code),
        Cell::text(&item.cost_centre.name),
        Cell::text(locale.item_name(item.kind)),
        Cell::Value(percent(item.tax_rate, locale.decimal_mark)),
        amount(line.net_minor),
        amount(item.gross_minor - line.net_minor),
        amount(item.gross_minor),
        Cell::value(header.currency),
        Cell::value(ride.local_time.format(locale.csv_date_format)),
        Cell::value(ride.local_time.format("%H:%M")),
        Cell::text(&ride.pickup),
        Cell::text(joined(&ride.stops, " → ")),
        Cell::text(&ride.destination),
        Cell::text(&ride.passenger),
        Cell::value(ride.trip),
    ];
    cells.extend(labels.iter().map(|label| {
        let values = ride
            .fields
            .iter()
            .filter(|field| field.label == *label)
            .map(|field| &field.value);
        Cell::text(joined(values, ", "))
    }));
    cells
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Language, samples};

    fn rows(document: &Document) -> Vec<String> {
        let text = String::from_utf8(write(document)).unwrap();
        text.strip_prefix(BYTE_ORDER_MARK)
            .unwrap()
            .split_terminator("\r\n")
            .map(|row| row.replace('"', ""))
            .collect()
    }

    #[test]
    fn a_german_file_has_semicolons_decimal_commas_and_a_column_for_each_field() {
        let mut document = samples::invoice();
        document.header.language = Language::German;
        let rows = rows(&document);
        assert!(rows[0].ends_with(";Fahrgast;Auftrag;Order number"));
        assert_eq!(
            rows[2],
            "EX-INV-2027-000001;2;4100;Dialysis;Fahrt;7;20,00;1,40;21,40;EUR;03.03.2027;08:05;\
             1 Station Road;;Example Clinic;;00000000-0000-7000-8000-000000000003;A-17"
        );
    }

    #[test]
    fn the_amounts_of_a_credit_note_are_negative() {
        assert_eq!(
            rows(&samples::credit_note())[1],
            "EX-INV-2027-000002,1,,,No-show fee,19,-4.20,-0.80,-5.00,EUR,2027-03-04,08:05,\
             1 Station Road,Pharmacy → Bakery,Example Clinic,,00000000-0000-7000-8000-000000000004,A-17"
        );
    }

    #[test]
    fn no_cell_is_a_formula() {
        for document in samples::with_every_text("\n=1+1") {
            let text = String::from_utf8(write(&document)).unwrap();
            assert!(
                text.contains("'=1+1")
                    && !["\"=", ",=", ";=", "\n="]
                        .iter()
                        .any(|start| text.contains(start)),
                "{text}"
            );
        }
    }
}
