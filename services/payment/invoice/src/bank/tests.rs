//! Which files of banks are read, and what the others are told.

use std::io::Write as _;

use zip::{ZipWriter, write::SimpleFileOptions};

use super::*;
use crate::camt::Direction;

const CAMT: &str = "<Document><BkToCstmrStmt><Stmt><Ntry><Amt Ccy=\"EUR\">5.00</Amt><CdtDbtInd>CRDT</CdtDbtInd>\
    <Sts>BOOK</Sts><BookgDt><Dt>2027-04-12</Dt></BookgDt></Ntry></Stmt></BkToCstmrStmt></Document>";

fn archive(files: &[(&str, &str)]) -> Vec<u8> {
    let mut zip = ZipWriter::new(Cursor::new(Vec::new()));
    for (name, content) in files {
        zip.start_file(*name, SimpleFileOptions::default()).unwrap();
        zip.write_all(content.as_bytes()).unwrap();
    }
    zip.finish().unwrap().into_inner()
}

/// The day, the signed amount and the texts of each row, read with the suggested layout.
fn rows(file: &str) -> Vec<String> {
    let layout = csv::Layout {
        currency: "EUR".to_owned(),
        ..csv::describe(file.as_bytes(), &[]).unwrap().layout
    };
    assert_eq!(layout.problem(), None, "{layout:?}");
    let (upload, _) = read(file.as_bytes(), &[layout]).unwrap();
    upload.statements[0]
        .iter()
        .map(|Booking { total, .. }| {
            let sign = match (total.direction, total.is_reversal) {
                (Direction::Credit, _) => "+",
                (Direction::Debit, false) => "-",
                (Direction::Debit, true) => "reversed ",
            };
            format!(
                "{} {sign}{} {}|{}",
                total.booked_on, total.amount.minor, total.counterparty, total.remittance
            )
        })
        .collect()
}

#[test]
fn an_archive_is_read_without_the_files_that_are_no_statements() {
    let file = archive(&[
        ("a.xml", CAMT),
        ("letter.pdf", "%PDF-1.7"),
        ("__MACOSX/._a.xml", "x"),
        ("b.xml", CAMT),
    ]);
    let (upload, _) = read(&file, &[]).unwrap();
    assert_eq!(upload.statements.len(), 2);
    let [skipped] = &upload.skipped[..] else {
        panic!("{upload:?}");
    };
    assert!(skipped.starts_with("letter.pdf: "), "{skipped}");
    let refused = read(&archive(&[("letter.pdf", "%PDF-1.7")]), &[]).unwrap_err();
    assert!(refused.to_string().contains("letter.pdf"), "{refused}");
}

#[test]
fn another_format_is_not_called_damaged() {
    for file in [
        "OFXHEADER:100\n<OFX><A>1",
        "<?xml version=\"1.0\"?><OFX>",
        ":20:STARTUMS",
        "Date,Name,Amount\n1,B&B,2",
    ] {
        let error = read(file.as_bytes(), &[]).unwrap_err().to_string();
        assert!(
            error.contains("camt") && !error.contains("damaged"),
            "{error}"
        );
    }
}

#[test]
fn an_export_with_signs_is_read() {
    let file = "Date,Description,Amount,Status\n06/13/2026,LINDEN B&B,\"1,042.00\",Posted\n06/14/2026,Fuel,-60.00,Posted\n\
        06/15/2026,Returned item,-5.00,Posted\n06/16/2026,Later,7.00,Pending\nTotal,,977.00,\n";
    let expected = [
        "2026-06-13 +104200 |LINDEN B&B",
        "2026-06-14 -6000 |Fuel",
        "2026-06-15 reversed 500 |Returned item",
    ];
    assert_eq!(rows(file), expected);
}

#[test]
fn a_column_without_a_name_gives_the_direction() {
    let file = "Konto;123\n\nBuchungstag;Auftraggeber/Empfänger;Verwendungszweck;Umsatz;\n\
        12.04.2027;Hotel;RE 1;1.042,00;H\n13.04.2027;Werkstatt;;60,00;S\n";
    assert_eq!(
        rows(file),
        [
            "2027-04-12 +104200 Hotel|RE 1",
            "2027-04-13 -6000 Werkstatt|"
        ]
    );
}

#[test]
fn dates_that_do_not_show_their_order_are_not_guessed() {
    let file = b"Date,Description,Amount\n03/06/2026,Hotel,42.00\n";
    let layout = csv::Layout {
        currency: "USD".to_owned(),
        ..csv::describe(file, &[]).unwrap().layout
    };
    let error = read(file, &[layout]).unwrap_err().to_string();
    assert!(error.contains("order of day and month"), "{error}");
}

#[test]
fn an_export_without_a_header_is_refused_so_that_its_first_row_is_not_lost() {
    let error =
        csv::describe(b"16.10.2017;Hotel;30,01\n18.10.2017;Clinic;27,54\n", &[]).unwrap_err();
    assert!(
        error.to_string().contains("add a line with names"),
        "{error}"
    );
}

#[test]
fn each_row_is_a_booking_a_debit_or_skipped_with_a_reason() {
    let all_rows = |file: &str| {
        let layout = csv::Layout {
            currency: "EUR".to_owned(),
            ..csv::describe(file.as_bytes(), &[]).unwrap().layout
        };
        let (upload, others) = read(file.as_bytes(), &[layout]).unwrap();
        assert_eq!(
            upload.statements[0].len() + others.debits + others.skipped.len(),
            file.lines().count() - 1
        );
        (rows(file), others.debits, others.skipped)
    };
    let (read, _, skipped) = all_rows(
        "Date,Name,Description,Amount,Debit/Credit\n2027-04-12,Fuel,Diesel,61.00,Debit\n\
        2027-04-12,Hotel,Rides,15.00,Credit\n2027-04-12,,Balance,900.00,\n2027-04-12,School,Rides,#DIV/0!,Credit\n,,Sum,76.00,",
    );
    assert_eq!(
        read,
        [
            "2027-04-12 -6100 Fuel|Diesel",
            "2027-04-12 +1500 Hotel|Rides"
        ]
    );
    assert_eq!(
        skipped,
        [
            "line 4: it is marked neither as a debit nor as a credit",
            "line 5: its amount is \"#DIV/0!\"",
            "line 6: it has no date"
        ]
    );

    let (read, debits, skipped) = all_rows(
        "Date,Description,Paid in,Paid out\n2027-04-12,Rides,15.00,\n2027-04-12,Diesel,,61.00",
    );
    assert_eq!((read.len(), debits, skipped.len()), (1, 1, 0));

    let (read, ..) = all_rows(
        "Kind,Date,Description,Amount\nDEBIT,2027-04-12,Diesel,-61.00\nDSLIP,2027-04-12,Deposit,15.00",
    );
    assert_eq!(
        read,
        ["2027-04-12 -6100 |Diesel", "2027-04-12 +1500 |Deposit"]
    );
}

/// The amounts of the credits in a file of a dollar account, and the skipped rows.
fn credits(header: &str, amounts: &[&str]) -> (Vec<String>, Vec<String>) {
    let rows = amounts.iter().map(|it| format!("\n2027-04-12;Rides;{it}"));
    let file = format!("Date;Description;{header}{}", String::from_iter(rows));
    let suggested = csv::describe(file.as_bytes(), &[]).unwrap().layout;
    let layout = csv::Layout {
        currency: "USD".to_owned(),
        amount: suggested.header[2].clone(),
        ..suggested
    };
    let (upload, others) = read(file.as_bytes(), &[layout]).unwrap();
    let credits = upload.statements[0]
        .iter()
        .filter(|booking| booking.total.direction == Direction::Credit)
        .map(|booking| booking.total.amount.to_string());
    (credits.collect(), others.skipped)
}

#[test]
fn an_amount_that_is_not_understood_skips_only_its_row() {
    let (read, skipped) = credits("Amount", &["61.00 Dr", "69.00 EUR", "7 x", "15.00"]);
    assert_eq!(read, ["15.00 USD"]);
    assert_eq!(
        skipped,
        [
            "line 3: its amount \"69.00 EUR\" is not in USD, the currency of the account",
            "line 4: its amount \"7 x\" has a word or sign that is neither USD nor a known mark of a debit or credit"
        ]
    );
}

#[test]
fn a_row_is_read_in_the_notation_of_its_file() {
    for (header, amounts, expected) in [
        (
            "Amount",
            &["12.500", "0.500"][..],
            &["12.50 USD", "0.50 USD"][..],
        ),
        ("Amount", &["12.500", "0,50"], &["12500.00 USD", "0.50 USD"]),
        ("Amount", &["12.500"], &[]),
        // Where only credits have a mark, the other rows are debits.
        ("Amount", &["15.00 CR", "61.00"], &["15.00 USD"]),
        ("Amount", &["15.00", "61.00 DR"], &["15.00 USD"]),
        ("Amount (EUR)", &["15.00"], &["15.00 EUR"]),
        (
            "Amount;Ccy",
            &["15.00;eur", "16.00;$", "17.00;kr"],
            &["15.00 EUR", "16.00 USD"],
        ),
        (
            "Amount;Type",
            &["15.00;Deposit", "61.00;Withdrawal"],
            &["15.00 USD"],
        ),
        (
            "Paid in;Paid out;Type",
            &["15.00;0.00;Giro", "0.00;61.00;Debit"],
            &["15.00 USD"],
        ),
    ] {
        assert_eq!(credits(header, amounts).0, expected, "{header} {amounts:?}");
    }
}
