//! What an electronic invoice says. `./dev e-invoice` checks the same documents against the
//! official schemas and rules.

use std::{fs, path::Path};

use super::*;
use crate::{Format, PageOptions, samples};

type Change = fn(&mut Header);

/// Without one of these, an invoice follows only EN 16931.
const NEEDED_BY_XRECHNUNG: [Change; 5] = [
    |header| header.seller.phone.clear(),
    |header| header.seller.email.clear(),
    |header| header.seller.town.clear(),
    |header| header.buyer.post_code.clear(),
    |header| header.buyer.email.clear(),
];

fn changed(change: Change) -> Document {
    let mut document = samples::invoice();
    change(&mut document.header);
    document
}

fn without_iban(header: &mut Header) {
    let account = header.bank_account.as_mut().unwrap();
    account.iban.clear();
    account.details = "Routing 000000000, account 1234".into();
}

/// The XML without its indentation and prefixes.
fn compact(document: &Document) -> String {
    let xml: String = write(document).unwrap().lines().map(str::trim).collect();
    xml.replace("cbc:", "").replace("cac:", "")
}

fn assert_has(document: &Document, parts: &[&str]) {
    let xml = compact(document);
    for part in parts {
        assert!(xml.contains(part), "{part} is missing in {xml}");
    }
}

#[test]
fn an_invoice_has_its_vat_by_rate_and_its_cost_centres_and_fields_by_line() {
    assert_has(
        &samples::invoice(),
        &[
            XRECHNUNG,
            "<DueDate>2027-04-15</DueDate><InvoiceTypeCode>380<",
            "<BuyerReference>04011000-12345-03<",
            ">58</PaymentMeansCode><PaymentID>EX-INV-2027-000001<",
            ">38.68</TaxableAmount><TaxAmount currencyID=\"EUR\">2.71</TaxAmount>\
             <TaxCategory><ID>S</ID><Percent>7</Percent><TaxScheme>",
            "<TaxCategory><ID>E</ID><Percent>0</Percent><TaxExemptionReason>",
            ">168.89</PayableAmount>",
            ">20.00</LineExtensionAmount><AccountingCost>4100<",
            "<Name>Order number</Name><Value>A-17</Value>",
        ],
    );
}

#[test]
fn a_credit_note_names_its_invoice() {
    assert_has(
        &samples::credit_note(),
        &[
            "<CreditNoteTypeCode>381</CreditNoteTypeCode><Note>The car was late<",
            "<InvoiceDocumentReference><ID>EX-INV-2027-000001<",
            "<CreditNoteLine><ID>1</ID><CreditedQuantity",
            ">1</PaymentMeansCode></PaymentMeans>",
        ],
    );
}

#[test]
fn an_invoice_declares_xrechnung_only_if_it_has_all_that_this_demands() {
    for change in NEEDED_BY_XRECHNUNG {
        assert_has(&changed(change), &[&format!(">{EN_16931}<")]);
    }
}

#[test]
fn the_customer_number_stands_in_for_a_missing_buyer_reference() {
    let document = changed(|header| header.buyer_reference.clear());
    assert_has(&document, &[XRECHNUNG, "<BuyerReference>10001<"]);
}

#[test]
fn an_account_without_an_iban_stands_in_the_payment_terms_and_on_the_page() {
    let document = changed(without_iban);
    assert_has(&document, &[">1</PaymentMeansCode>", "account 1234</Note>"]);
    assert!(crate::page(&document, &PageOptions::default()).contains("account 1234"));
}

#[test]
fn a_national_tax_number_also_identifies_the_seller() {
    assert_has(
        &changed(|header| header.seller.tax_id = "12/345/67890".into()),
        &[
            "<PartyIdentification><ID>12/345/67890<",
            ">12/345/67890</CompanyID><TaxScheme><ID>FC<",
        ],
    );
}

#[test]
fn a_document_that_cannot_be_valid_has_no_electronic_invoice() {
    let cases: [(Change, FileError); 4] = [
        (|it| it.seller.tax_id.clear(), FileError::SellerIncomplete),
        (|it| it.seller.country.clear(), FileError::SellerIncomplete),
        (|it| it.buyer.country.clear(), FileError::BuyerIncomplete),
        (
            |it| it.currency = Currency::Kwd,
            FileError::TooManyDecimals(Currency::Kwd),
        ),
    ];
    for (change, error) in cases {
        assert_eq!(write(&changed(change)), Err(error));
    }
}

#[test]
fn entered_text_stays_text() {
    for document in samples::with_every_text("<x>&\u{1}#abc#") {
        let xml = compact(&document);
        assert!(xml.contains("<Value>&lt;x&gt;&amp; #abc#<"));
        assert!(!xml.contains("<x>"));
        assert!(!xml.contains("#abc#</Note><DocumentCurrencyCode>"));
    }
}

#[test]
#[ignore = "writes the files that ./dev e-invoice validates"]
fn samples_are_written() {
    let variants: [Change; 7] = [
        without_iban,
        |header| header.buyer_reference.clear(),
        |header| header.bank_account = None,
        |header| header.seller.tax_id = "12/345/67890".into(),
        |header| header.buyer.tax_id.clear(),
        |header| header.currency = Currency::Usd,
        |header| header.currency = Currency::Jpy,
    ];
    let documents = [samples::invoice(), samples::credit_note(), samples::month()]
        .into_iter()
        .chain(samples::with_every_text("<x> & \"Łódź\"\u{1} #abc# 北京"))
        .chain(variants.map(changed))
        .chain(NEEDED_BY_XRECHNUNG.map(changed));
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../target/e-invoice/samples");
    fs::create_dir_all(&folder).unwrap();
    for (number, document) in (1..).zip(documents) {
        let path = folder.join(format!("{number:02}"));
        for format in Format::ALL {
            let content = crate::file(&document, format).unwrap().content;
            fs::write(path.with_extension(format.as_str()), content).unwrap();
        }
        let page = crate::page(&document, &PageOptions::default());
        fs::write(path.with_extension("html"), page).unwrap();
    }
}
