//! A file changes what its cells change, and its mistakes name their line.

use hexcab_proto::identity::v1::{CostCentre, CustomerField, PostalAddress};

use super::*;

fn known() -> [Customer; 1] {
    [Customer {
        name: "customers/1".into(),
        number: 10_001,
        city: "sf".into(),
        title: "=Müller; \"Bay\", Inc.".into(),
        address: Some(PostalAddress {
            post_code: "01067".into(),
            ..PostalAddress::default()
        }),
        payment_days: 30,
        invoice_period: InvoicePeriod::ByRide.into(),
        credit_limit_minor: Some(0),
        cost_centres: vec![CostCentre {
            code: "A".into(),
            title: "Ward 1|2".into(),
        }],
        fields: vec![CustomerField {
            label: "Patient".into(),
            is_required: true,
            pattern: "P-[0-9]+|none".into(),
            example: "P-1".into(),
        }],
        version: 3,
        ..Customer::default()
    }]
}

#[test]
fn an_exported_file_has_no_formula_and_changes_nothing() {
    for separator in [Separator::Comma, Separator::Semicolon] {
        let file = write(&known(), separator);
        assert!(file.contains("\"'=Müller; \"\"Bay\"\", Inc.\""), "{file}");
        let changes = read(&file, "", &known()).unwrap();
        assert_eq!(
            (changes.unchanged, changes.customers, changes.mistakes),
            (1, vec![], vec![])
        );
    }
}

#[test]
fn a_row_keeps_what_has_no_column() {
    let file = "Number;title;cost_centres;is_blocked\n10001;Bay;A=Ward | B;ja\n;;;\n;School;;\n";
    let changes = read(file, "la", &known()).unwrap();
    let [
        Change {
            line: 2,
            customer: changed,
            title_before,
            columns,
        },
        Change {
            line: 4,
            customer: new,
            ..
        },
    ] = &changes.customers[..]
    else {
        panic!("{changes:?}");
    };
    assert_eq!(title_before.as_ref(), Some(&known()[0].title));
    assert_eq!(columns, &["title", "cost_centres", "is_blocked"]);
    let [stored] = known();
    let expected = Customer {
        title: "Bay".into(),
        cost_centres: lists::cost_centres("A=Ward|B"),
        is_blocked: true,
        ..stored
    };
    assert_eq!(changed, &expected);
    assert_eq!(changed.cost_centres[1].code, "B");
    assert_eq!(
        (&*new.name, &*new.city, new.payment_days),
        ("", "la", PAYMENT_DAYS)
    );
}

#[test]
fn a_row_sets_rates_and_fields_and_a_field_keeps_its_pattern() {
    let file = "number,rates,fields\n10001,standard=300/180/0/800|van=1/2/3/4,Room*|Patient\n";
    let changed = read(file, "", &known())
        .unwrap()
        .customers
        .remove(0)
        .customer;
    let rates = &changed.price_terms.as_ref().unwrap().rates;
    assert_eq!([rates[0].per_km_minor, rates[1].minimum_minor], [180, 4]);
    let fields = changed.fields.iter();
    assert!(
        fields
            .map(|field| (&*field.label, field.is_required, &*field.pattern))
            .eq([("Room", true, ""), ("Patient", false, "P-[0-9]+|none")])
    );
    let exported = write(&[changed], Separator::Comma);
    assert!(exported.contains(",standard=300/180/0/800|van=1/2/3/4,"));
    assert!(exported.contains(",Room*|Patient,"));

    for cell in ["standard", "standard=1/2/3", "standard=3.00/2/3/4"] {
        let changes = read(&format!("number,rates\n10001,{cell}"), "", &known()).unwrap();
        assert_eq!(changes.mistakes[0].column.as_deref(), Some("rates"));
    }
}

#[test]
fn a_row_without_a_number_is_the_customer_with_its_title_in_its_city() {
    let mut known = known().to_vec();
    known[0].title = "Bay".into();
    let file = "city,title,payment_days\nsf,Bay,30\nla,Bay,30\n";
    let changes = read(file, "", &known).unwrap();
    assert_eq!((changes.unchanged, changes.customers.len()), (1, 1));
    known.extend_from_within(..);
    let ambiguous = read(file, "", &known).unwrap().mistakes;
    assert_eq!(ambiguous[0].column.as_deref(), Some("number"));
}

#[test]
fn a_mistake_names_its_line_and_column() {
    let file = "title,credit_limit_minor,invoice_period\nA,1.000,\nB,,daily\nC,,\nc,,\nD,1,2,3\n";
    let mistakes = read(file, "sf", &[]).unwrap().mistakes;
    let places: Vec<_> = mistakes
        .iter()
        .map(|one| (one.line, one.column.as_deref()))
        .collect();
    let expected = [
        (2, Some("credit_limit_minor")),
        (3, Some("invoice_period")),
        (5, None),
        (6, None),
    ];
    assert_eq!(places, expected);
    for names in [
        "",
        "title,titel",
        "title,title",
        "title,Credit limit",
        "town",
    ] {
        assert!(read(names, "sf", &[]).is_err(), "{names}");
    }
    assert_eq!(column_of("cost_centres[2].title").unwrap(), "cost_centres");
    assert_eq!(column_of("address.town").unwrap(), "town");
}

#[test]
fn a_table_is_read_as_spreadsheets_save_it() {
    for (file, unused) in [
        ("Company;ZIP code;\nBay;94105;\n", vec![]),
        (
            "sep=;\nCustomers 2026;;\n;;\ntitle;Post code;vat_id\nBay;94105\n",
            vec![],
        ),
        (
            "title\tpost_code\tRemarks\nBay\t94105\tpays late\n",
            vec!["Remarks"],
        ),
    ] {
        let changes = read(file, "sf", &[]).unwrap();
        let customer = &changes.customers[0].customer;
        assert_eq!(customer.title, "Bay", "{file}");
        assert_eq!(customer.address.as_ref().unwrap().post_code, "94105");
        assert_eq!(changes.unused_columns, unused);
    }
    let damaged = read("title\nMÃ¼ller\n", "sf", &[]).unwrap().mistakes;
    assert!(damaged[0].problem.contains("wrong encoding"), "{damaged:?}");
}

#[test]
fn a_value_that_has_lost_its_leading_zero_is_refused() {
    let file = "number;title;post_code;country\n;Elbe;1067;DE\n;Donau;3500;AT\n10001;Known;1067;\n";
    let changes = read(file, "sf", &known()).unwrap();
    let lines: Vec<_> = changes
        .mistakes
        .iter()
        .map(|it| (it.line, it.column.as_deref()))
        .collect();
    assert_eq!(lines, [(2, Some("post_code")), (4, Some("post_code"))]);
}
