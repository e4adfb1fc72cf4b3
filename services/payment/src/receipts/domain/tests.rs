//! The lines of receipts, credit notes and debit notes.

use hexcab_types::Currency;
use proptest::prelude::*;

use super::*;
use crate::intents::domain::Charge;

fn usd(minor: i64) -> Money {
    Money::new(minor, Currency::Usd)
}

fn ending(kind: EndingKind, amount: i64, tax: i64) -> Ending {
    Ending {
        charge: Charge {
            tax: usd(tax),
            ..Charge::new(usd(amount))
        },
        kind,
        at: Timestamp::UNIX_EPOCH,
    }
}

fn quoted(lines: &[(&str, i64)]) -> QuotedFare {
    let line = |(label, minor): &(&str, i64)| Line {
        label: (*label).to_owned(),
        amount: usd(*minor),
        extra_kind: None,
    };
    QuotedFare {
        lines: lines.iter().map(line).collect(),
        tax_rate: BasisPoints(325),
    }
}

fn shown(lines: &[Line]) -> Vec<(&str, i64)> {
    lines
        .iter()
        .map(|line| (&*line.label, line.amount.minor))
        .collect()
}

#[test]
fn the_lines_say_how_the_charge_was_formed() {
    let fare = quoted(&[("base", 220), ("distance", 780), ("tax", 32)]);
    let driven = |amount, waiting, fare| {
        let lines = charge_lines(
            &ending(EndingKind::Driven, amount, 32),
            usd(waiting),
            fare,
            &[],
        );
        lines.unwrap()
    };
    let as_quoted = driven(1_032, 0, Some(&fare));
    assert_eq!(as_quoted, fare.lines);
    let waited = driven(1_122, 90, Some(&fare));
    assert_eq!(shown(&waited)[2..], [("waiting", 90), ("tax", 32)]);
    let taxed = charge_lines(
        &ending(EndingKind::Driven, 1_122, 35),
        usd(90),
        Some(&fare),
        &[],
    );
    assert_eq!(shown(&taxed.unwrap())[2..], [("waiting", 87), ("tax", 35)]);
    let reduced = driven(800, 0, Some(&fare));
    assert_eq!(shown(&reduced)[3..], [("adjustment", -232)]);
    let without_quote = driven(1_122, 90, None);
    let expected = [("ride", 1_003), ("waiting", 87), ("tax", 32)];
    assert_eq!(shown(&without_quote), expected);
    for (kind, label) in [
        (EndingKind::Cancelled, "cancellation"),
        (EndingKind::NoShow, "no_show"),
    ] {
        let fee = charge_lines(&ending(kind, 500, 0), usd(0), Some(&fare), &[]).unwrap();
        assert_eq!(shown(&fee), [(label, 500)]);
        let taxed = charge_lines(&ending(kind, 500, 80), usd(0), None, &[]).unwrap();
        assert_eq!(shown(&taxed), [(label, 420), ("tax", 80)]);
    }
}

fn toll(minor: i64) -> Line {
    Line {
        label: "Toll".to_owned(),
        amount: usd(minor),
        extra_kind: Some("toll".to_owned()),
    }
}

#[test]
fn extras_and_rounding_are_lines_of_their_own_after_the_tax() {
    let fare = quoted(&[("base", 1_000), ("tax", 100)]);
    // The fare of 11.00, a waiting fee of 1.10, a toll of 8.77, and 0.02 less for the coins.
    let mut ending = ending(EndingKind::Driven, 2_085, 110);
    ending.charge.extras = usd(877);
    ending.charge.rounding = usd(-2);
    let rest = [
        ("waiting", 100),
        ("tax", 110),
        ("Toll", 877),
        ("rounding", -2),
    ];
    for (fare, first) in [(Some(&fare), "base"), (None, "ride")] {
        let lines = charge_lines(&ending, usd(110), fare, &[toll(877)]).unwrap();
        assert_eq!(shown(&lines)[0], (first, 1_000));
        assert_eq!(shown(&lines)[1..], rest);
    }
}

proptest! {
    #[test]
    fn the_lines_add_up_to_the_charge(
        charge in 1..100_000_i64, tax in 0..5_000_i64, waiting in 0..2_000_i64,
        extra in 0..3_000_i64, rounding in -50..50_i64,
        lines in proptest::option::of(proptest::collection::vec(-500..50_000_i64, 1..7)),
    ) {
        let fare = lines.map(|lines| {
            quoted(&lines.iter().map(|minor| ("base", *minor)).collect::<Vec<_>>())
        });
        let mut ending = ending(EndingKind::Driven, charge, tax.min(charge));
        ending.charge.extras = usd(extra);
        ending.charge.rounding = usd(rounding);
        let lines = charge_lines(&ending, usd(waiting), fare.as_ref(), &[toll(extra)]).unwrap();
        prop_assert_eq!(lines.iter().map(|line| line.amount.minor).sum::<i64>(), charge);
        prop_assert!(lines.iter().all(|line| line.amount.minor != 0));
    }
}

#[test]
fn a_credit_note_has_negative_amounts_and_a_debit_note_reverses_it() {
    let company = Company {
        name: "Cabs".into(),
        address: vec![],
        tax_id: String::new(),
        contact: String::new(),
    };
    let receipt = Document {
        city: CityId::new("sf").unwrap(),
        time_zone: "America/Los_Angeles".into(),
        company: company.clone(),
        carrier: None,
        lines: vec![],
        total: usd(1_032),
        tax: usd(32),
        taxed: Some(usd(1_000)),
        tax_rate: BasisPoints(325),
        owed: usd(32),
        receipt_number: None,
        ride: RideSummary {
            city_name: "San Francisco".into(),
            product_name: "Standard".into(),
            started_at: None,
            ended_at: Timestamp::UNIX_EPOCH,
            distance_m: 0,
            duration_s: 0,
            surge: BasisPoints::ONE,
            priced_by: None,
        },
    };
    let number = number("SF", 2026, 42);
    assert_eq!(number, "SF-2026-000042");
    let renamed = Company {
        name: "New Cabs".into(),
        ..company
    };
    let note = receipt
        .credit_note(number, renamed.clone(), usd(516), usd(16))
        .unwrap();
    assert_eq!(shown(&note.lines), [("refund", -500), ("tax", -16)]);
    assert_eq!(
        (note.total, note.tax, note.owed),
        (usd(-516), usd(-16), usd(0))
    );
    assert_eq!(note.taxed, Some(usd(-500)));
    assert_eq!(note.receipt_number.as_deref(), Some("SF-2026-000042"));
    assert_eq!((note.company, &note.ride), (renamed.clone(), &receipt.ride));
    let reversal = receipt
        .debit_note("SF-2026-000043".into(), renamed, usd(516), usd(16))
        .unwrap();
    let lines = shown(&reversal.lines);
    assert_eq!(lines, [("refund_returned", 500), ("tax", 16)]);
    assert_eq!((reversal.total, reversal.tax), (usd(516), usd(16)));
    assert_eq!(reversal.receipt_number.as_deref(), Some("SF-2026-000043"));
}
