//! What the page of a document says.

use super::*;
use crate::{Language, samples};

fn text(document: &Document) -> String {
    page(document, &PageOptions::default()).replace('\u{a0}', " ")
}

fn assert_has(html: &str, parts: &[&str]) {
    for part in parts {
        assert!(html.contains(part), "{part} is missing in {html}");
    }
}

#[test]
fn an_invoice_shows_its_rides_by_cost_centre_and_its_vat_by_rate() {
    let html = text(&samples::invoice());
    assert_has(
        &html,
        &[
            "<h1>Invoice</h1>",
            "Without cost centre",
            "Cost centre 4100 – Dialysis",
            "3 Mar 2027 08:05",
            "1 Station Road → Example Clinic",
            "Order number: A-17",
            "Subtotal</th><td class=\"net\">123.50</td><td class=\"gross\">143.90</td>",
            "VAT 19 % of 100.00 EUR</th><td>19.00 EUR",
            "VAT 7 % of 38.68 EUR</th><td>2.71 EUR",
            "VAT 0 % of 8.50 EUR</th><td>0.00 EUR",
            "Please pay 168.89 EUR by 15 Apr 2027",
            "DE02 1203 0000 0000 2020 51",
            "VAT id DE123456789",
        ],
    );
    assert!(!html.contains("Passenger"));
    assert_eq!(html.matches("12345 Exampletown").count(), 1);
}

#[test]
fn a_german_credit_note_names_its_invoice_and_asks_for_no_payment() {
    let mut document = samples::credit_note();
    document.header.language = Language::German;
    let html = text(&document);
    assert_has(
        &html,
        &[
            "lang=\"de\"",
            "<h1>Rechnungskorrektur</h1>",
            "EX-INV-2027-000001 (01.04.2027)",
            "Nichterscheinen: 1 Station Road → Pharmacy → Bakery → Example Clinic",
            "Grund: The car was late",
            "vermindert sich um 26,40 EUR",
        ],
    );
    assert!(!html.contains("IBAN"));
}

#[test]
fn only_an_open_invoice_can_be_paid() {
    for (document, open_minor, can_be_paid) in [
        (samples::invoice(), 100, true),
        (samples::invoice(), 0, false),
        (samples::credit_note(), 100, false),
    ] {
        let options = PageOptions {
            open_minor: Some(open_minor),
            pay_action: Some("/pay".to_owned()),
            downloads: Vec::new(),
        };
        let html = page(&document, &options);
        assert_eq!(html.contains("<form"), can_be_paid);
        assert_eq!(html.contains("Still to pay: 1.00"), can_be_paid);
    }
}

#[test]
fn entered_text_stays_text() {
    let text = "\"><script>";
    let options = PageOptions {
        open_minor: None,
        pay_action: Some(text.to_owned()),
        downloads: vec![Download {
            format: Format::Pdf,
            href: text.to_owned(),
        }],
    };
    for document in samples::with_every_text(text) {
        assert!(!page(&document, &options).contains("<script"));
    }
}
