//! Tests of the journal and of the files.

use hexcab_cities::{BooksRules, Chart};

use super::{
    datev::Batch,
    journal::{Booking, Documents, Transfers, bookings},
    reports::{DocumentKind, Taxed},
    *,
};

fn day(text: &str) -> NaiveDate {
    text.parse().unwrap()
}

fn clinic() -> Debtor {
    Debtor {
        number: "10001".to_owned(),
        name: "=Klinik \"Süd\"; Łódź".to_owned(),
    }
}

fn document(kind: DocumentKind, rate: u32, gross_minor: i64, tax_minor: i64) -> Documents {
    Documents {
        day: day("2026-12-05"),
        kind,
        first_number: "B-INV-2026-000001".to_owned(),
        last_number: "B-INV-2026-000001".to_owned(),
        credited_invoice: (kind == DocumentKind::CreditNote).then(|| "B-INV-2025-000009".into()),
        service_day: (kind == DocumentKind::Invoice).then(|| day("2026-11-30")),
        debtor: Some(clinic()),
        sum: Taxed {
            rate: BasisPoints(rate),
            gross_minor,
            tax_minor,
        },
    }
}

/// An invoice with a German rate, and a credit note with another one.
fn journal() -> Vec<Booking> {
    let documents = vec![
        document(DocumentKind::Invoice, 700, 107_000, 7_000),
        document(DocumentKind::CreditNote, 325, -10_325, -325),
    ];
    bookings(documents, Vec::new())
}

fn datev(rules: &BooksRules, first_day: &str, last_day: &str) -> Result<String, InvalidPeriod> {
    let batch = Batch {
        rules,
        period: Period::new(day(first_day), day(last_day))?,
        currency: Currency::Eur,
        created_at: day("2027-01-02").and_hms_opt(8, 30, 0).unwrap(),
    };
    let file = batch.file(&journal())?;
    Ok(file.into_iter().map(char::from).collect())
}

#[test]
fn documents_replace_the_transfers_that_they_explain() {
    #[rustfmt::skip]
    let cases = [
        ("platform_fee",    "riders",           "platform:revenue",   true,  None),
        ("tax",             "riders",           "platform:tax",       true,  None),
        ("refund",          "platform:tax",     "riders",             true,  None),
        ("receivable",      "customers",        "riders",             true,  None),
        ("credit_note",     "platform:revenue", "customers",          false, None),
        ("tax_rounding",    "platform:revenue", "platform:tax",       false, None),
        ("driver_share",    "riders",           "drivers",            true,  Some(["driver_pay", "drivers"])),
        ("refund",          "drivers",          "riders",             true,  Some(["drivers", "driver_pay"])),
        ("refund",          "riders",           "processor",          true,  Some(["riders", "processor"])),
        ("tip",             "riders",           "drivers",            true,  Some(["riders", "drivers"])),
        ("cash_collected",  "drivers",          "riders",             true,  Some(["drivers", "riders"])),
        // The refund of a debt's payment has no credit note.
        ("refund",          "platform:revenue", "riders",             false, Some(["other", "riders"])),
        ("invoice_payment", "bank",             "customers",          false, Some(["bank", "10001"])),
        ("payout",          "drivers",          "platform:payouts",   false, None),
        ("payout",          "platform:payouts", "bank",               false, Some(["drivers", "bank"])),
        ("chargeback",      "platform:losses",  "processor:disputes", true,  Some(["losses", "processor"])),
    ];
    for (code, debit, credit, has_document, expected) in cases {
        let transfers = Transfers {
            day: day("2026-12-05"),
            code: code.to_owned(),
            debit: debit.to_owned(),
            credit: credit.to_owned(),
            has_document,
            debtor: Some(clinic()),
            invoice: String::new(),
            amount_minor: 100,
        };
        let found: Vec<_> = bookings(Vec::new(), vec![transfers.clone(), transfers])
            .iter()
            .map(|it| ([it.debit.key(), it.credit.key()], it.amount_minor))
            .collect();
        let expected = Vec::from_iter(expected.map(|keys| (keys.map(str::to_owned), 200)));
        assert_eq!(found, expected, "{code}: {debit} to {credit}");
    }
}

#[test]
fn payments_of_invoices_end_their_day_in_the_order_in_which_they_were_recorded() {
    let transfers = |code: &str, invoice: &str| Transfers {
        day: day("2026-12-05"),
        code: code.to_owned(),
        debit: "bank".to_owned(),
        credit: "customers".to_owned(),
        has_document: false,
        debtor: Some(clinic()),
        invoice: invoice.to_owned(),
        amount_minor: 100,
    };
    let payments = ["2", "1", "2"].map(|invoice| transfers("invoice_payment", invoice));
    let all = payments.into_iter().chain([transfers("write_off", "")]);
    let numbers: Vec<String> = bookings(Vec::new(), all.collect())
        .into_iter()
        .map(|booking| booking.document)
        .collect();
    assert_eq!(numbers, ["", "2", "1", "2"]);
}

#[test]
fn a_spreadsheet_gets_the_numbers_and_dates_of_its_language() {
    for (language, expected) in [
        (
            Language::German,
            "\u{feff}Datum;Belegnummer;Buchungstext;Soll;Haben;Betrag;darin USt;Währung\r\n\
             05.12.2026;B-INV-2026-000001;\"Rechnungskorrektur =Klinik \"\"Süd\"\"; Łódź\";\"Erlöse 3,25%\";\"10001 =Klinik \"\"Süd\"\"; Łódź\";103,25;3,25;EUR\r\n",
        ),
        (
            Language::English,
            "\u{feff}Date,Number,Text,Debit,Credit,Amount,VAT in it,Currency\r\n\
             2026-12-05,B-INV-2026-000001,\"Credit note =Klinik \"\"Süd\"\"; Łódź\",Sales 3.25%,\"10001 =Klinik \"\"Süd\"\"; Łódź\",103.25,3.25,EUR\r\n",
        ),
    ] {
        let file = table::file(&journal()[1..], language, Currency::Eur);
        assert_eq!(String::from_utf8(file).unwrap(), expected);
    }
}

#[test]
fn a_name_in_a_spreadsheet_is_no_formula() {
    let item = reports::OpenItem {
        debtor: clinic(),
        number: String::new(),
        issued_on: day("2026-12-05"),
        due_on: day("2026-12-19"),
        days_overdue: 12,
        total_minor: 1_000,
        credited_minor: 100,
        paid_minor: 1_000,
    };
    let file = String::from_utf8(table::file(&[item], Language::German, Currency::Eur)).unwrap();
    assert!(file.contains("\r\n10001;\"'=Klinik"), "{file}");
    assert!(
        file.ends_with(";12;10,00;1,00;10,00;-1,00;EUR\r\n"),
        "{file}"
    );
}

#[test]
fn datev_gets_gross_amounts_only_for_accounts_that_take_out_the_vat() {
    let file = datev(&BooksRules::default(), "2026-12-01", "2026-12-31").unwrap();
    let lines: Vec<&str> = file.split_terminator("\r\n").collect();
    assert_eq!(
        lines[0],
        r#""EXTF";700;21;"Buchungsstapel";13;20270102083000000;;"RE";"hexcab";"";1001;1;20260101;4;20261201;20261231;"hexcab";"";1;0;0;"EUR";;"";;;"03";;;"";"""#
    );
    assert_eq!([0, 1].map(|n| lines[n].split(';').count()), [31, 125]);
    let invoice = r#"1070,00;"S";"EUR";;;;10001;8300;;0512;"B-INV-2026-000001";;;"Rechnung =Klinik ""Süd""; Lódz""#;
    assert_eq!(
        lines[2],
        format!(
            "{invoice}{}0;30112026;30112026{}",
            ";".repeat(100),
            ";".repeat(9)
        )
    );
    assert!(lines[3].starts_with(r#"100,00;"S";"EUR";;;;8200;10001;"#));
    assert!(lines[4].starts_with(r#"3,25;"S";"EUR";;;;1770;10001;"#));

    let rules = BooksRules {
        chart: Chart::Skr04,
        first_month: 7,
        datev_accounts: [("sales_3.25".to_owned(), 4250)].into(),
        ..BooksRules::default()
    };
    let file = datev(&rules, "2026-03-01", "2026-03-31").unwrap();
    for expected in [
        ";20250701;4;",
        ";10001;4300;",
        "103,25;\"S\";\"EUR\";;;;4250;10001;",
    ] {
        assert!(file.contains(expected), "{expected}: {file}");
    }
}

#[test]
fn a_credit_note_clears_its_invoice_in_datev_and_counts_on_its_own_day() {
    let file = datev(&BooksRules::default(), "2026-12-01", "2026-12-31").unwrap();
    let lines: Vec<&str> = file.lines().skip(3).collect();
    assert_eq!(lines.len(), 2);
    for line in lines {
        let numbers =
            r#";0512;"B-INV-2025-000009";;;"B-INV-2026-000001 Rechnungskorrektur =Klinik"#;
        assert!(line.contains(numbers), "{line}");
        assert!(line.ends_with(";0;;;;;;;;;;;"), "{line}");
    }
}

#[test]
fn a_period_is_short_and_a_datev_batch_is_within_a_year() {
    let rules = BooksRules {
        first_month: 7,
        ..BooksRules::default()
    };
    for (first_day, last_day, expected) in [
        ("2026-07-01", "2026-10-01", None),
        ("2026-07-01", "2026-10-02", Some(InvalidPeriod::TooLong)),
        ("2026-07-02", "2026-07-01", Some(InvalidPeriod::Reversed)),
        ("2026-06-30", "2026-07-01", Some(InvalidPeriod::TwoYears)),
        ("2026-12-31", "2027-01-01", Some(InvalidPeriod::TwoYears)),
    ] {
        assert_eq!(datev(&rules, first_day, last_day).err(), expected);
    }
}

#[test]
fn quickbooks_gets_balanced_entries_with_the_vat_apart() {
    let rules = BooksRules {
        quickbooks_accounts: [("tax".to_owned(), "Taxes:VAT".to_owned())].into(),
        ..BooksRules::default()
    };
    let file = String::from_utf8(quickbooks::file(&journal(), &rules, Currency::Eur)).unwrap();
    let lines: Vec<&str> = file.lines().collect();
    let expected = [
        "Journal No,Journal Date,Account Name,Debits,Credits,",
        "20261205-1,12/05/2026,Accounts Receivable (A/R),1000.00,,",
        "20261205-1,12/05/2026,Sales 7%,,1000.00,",
        "20261205-1,12/05/2026,Accounts Receivable (A/R),70.00,,",
        "20261205-1,12/05/2026,Taxes:VAT,,70.00,",
        "20261205-2,12/05/2026,Sales 3.25%,100.00,,",
    ];
    for (line, expected) in lines.iter().zip(expected) {
        assert!(line.starts_with(expected), "{line}");
    }
    assert_eq!(lines.len(), 9);
    assert!(lines[1].ends_with(r#","'=Klinik ""Süd""; Łódź""#), "{file}");
}
