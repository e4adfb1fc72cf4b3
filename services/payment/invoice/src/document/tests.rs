//! The order, the period and the arithmetic of documents.

use proptest::prelude::*;

use super::*;
use crate::samples::{self, day, header, ride};

#[test]
fn vat_is_calculated_on_the_total_of_a_rate() {
    // Each ride alone contains 0.65 of VAT, which would give 195.00.
    let document = Document::new(header(), vec![ride(3, 700, 1000); 300]).unwrap();
    assert_eq!(document.gross_minor, 300_000);
    assert_eq!(document.tax_minor, 19_626);
    assert_eq!(document.net_minor, 280_374);
}

#[test]
fn lines_are_sorted_by_cost_centre_and_time_and_extras_follow_their_ride() {
    let order: Vec<_> = samples::invoice()
        .lines
        .iter()
        .map(|line| line.item.gross_minor)
        .collect();
    assert_eq!(order, [500, 2140, 350, 11_900, 1999]);
}

#[test]
fn the_period_contains_every_ride() {
    let mut header = header();
    header.period = Period {
        first_day: day(10),
        last_day: day(11),
    };
    let document = Document::new(header, vec![ride(3, 700, 1), ride(20, 700, 1)]).unwrap();
    assert_eq!(document.header.period.first_day, day(3));
    assert_eq!(document.header.period.last_day, day(20));
}

#[test]
fn impossible_items_are_refused() {
    let cases = [
        (vec![], DocumentError::NoItems),
        (vec![ride(3, 700, -1)], DocumentError::NegativeAmount),
        (
            vec![ride(3, 700, i64::MAX), ride(3, 0, 1)],
            MoneyError::Overflow.into(),
        ),
    ];
    for (items, error) in cases {
        assert_eq!(Document::new(header(), items), Err(error));
    }
}

#[test]
fn a_tax_id_is_a_vat_id_if_it_begins_with_a_country() {
    for (country, tax_id, vat_id) in [
        ("DE", "de 123 456 789", Some("DE123456789")),
        ("GR", "EL123456789", Some("EL123456789")),
        ("GB", "GB123456789", Some("GB123456789")),
        ("DE", "12/345/67890", None),
        ("US", "TIN 12-3456789", None),
        ("DE", "", None),
    ] {
        let party = Party {
            country: country.to_owned(),
            tax_id: tax_id.to_owned(),
            ..Party::default()
        };
        assert_eq!(party.vat_id().as_deref(), vat_id);
    }
}

#[test]
fn a_language_without_a_translation_is_english() {
    assert_eq!(Language::from_tag("de-AT"), Language::German);
    assert_eq!(Language::from_tag("fr"), Language::English);
}

/// Issued documents are kept for years, so this text must stay readable.
#[test]
fn a_stored_document_can_be_read() {
    let stored: Document = serde_json::from_str(include_str!("stored.json")).unwrap();
    assert_eq!(stored, samples::credit_note());
}

proptest! {
    #[test]
    fn the_sums_agree_and_every_rounding_is_below_one_unit(
        amounts in prop::collection::vec((prop::sample::select(vec![0, 700, 810, 1900, 2700]), 0..50_000_i64), 1..60),
    ) {
        let items = amounts.iter().map(|&(rate, gross)| ride(3, rate, gross)).collect();
        let document = Document::new(header(), items).unwrap();
        prop_assert_eq!(document.gross_minor, amounts.iter().map(|(_, gross)| gross).sum::<i64>());
        prop_assert_eq!(document.net_minor + document.tax_minor, document.gross_minor);
        prop_assert_eq!(document.net_minor, document.lines.iter().map(|line| line.net_minor).sum::<i64>());
        for total in &document.rates {
            prop_assert!((total.net_minor * i64::from(total.rate.0) - total.tax_minor * 10_000).abs() < 10_000);
        }
        for line in &document.lines {
            let divisor = 10_000 + i64::from(line.item.tax_rate.0);
            prop_assert!((line.net_minor * divisor - line.item.gross_minor * 10_000).abs() < divisor);
        }
    }
}
