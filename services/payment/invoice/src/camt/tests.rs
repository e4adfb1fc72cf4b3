//! Which payments are read from bank files.

use super::*;

const IBAN: &str = "DE02120300000000202051";

fn read_payments(file: &[u8]) -> Result<Vec<Entry>, ReadError> {
    let bookings = read(file, &mut Vec::new())?;
    Ok(bookings
        .iter()
        .flat_map(bank::Booking::payments)
        .cloned()
        .collect())
}

fn statement(entries: &str) -> String {
    format!(
        "<?xml version=\"1.0\"?><Document xmlns=\"urn:iso:std:iso:20022:tech:xsd:camt.053.001.08\">\
         <BkToCstmrStmt><Stmt><Acct><Id><IBAN>{IBAN}</IBAN></Id></Acct>{entries}</Stmt>\
         </BkToCstmrStmt></Document>"
    )
}

fn credit(amount: &str, content: &str) -> String {
    format!(
        "<Ntry><Amt Ccy=\"EUR\">{amount}</Amt><CdtDbtInd>CRDT</CdtDbtInd><Sts><Cd>BOOK</Cd></Sts>\
         <BookgDt><Dt>2027-04-12</Dt></BookgDt>{content}</Ntry>"
    )
}

fn transaction(amount: &str, text: &str) -> String {
    format!(
        "<NtryDtls><TxDtls><Refs><EndToEndId>NOTPROVIDED</EndToEndId></Refs>\
         <Amt Ccy=\"EUR\">{amount}</Amt><RltdPties><Dbtr><Pty><Nm>Süd &amp; Nord&#33;</Nm></Pty></Dbtr>\
         </RltdPties><RmtInf><Ustrd>{text}</Ustrd></RmtInf></TxDtls></NtryDtls>"
    )
}

fn entries(entries: &str) -> Vec<Entry> {
    read_payments(statement(entries).as_bytes()).unwrap()
}

fn keys(content: &str) -> Vec<String> {
    entries(content).into_iter().map(|it| it.key).collect()
}

#[test]
fn a_transfer_is_read_with_its_payer_and_text() {
    let expected = Entry {
        key: "5732389ef86c103d286244172134c8b334acf4497cf68ae3ed22790afdc9277e".to_owned(),
        account: IBAN.to_owned(),
        booked_on: NaiveDate::from_ymd_opt(2027, 4, 12).unwrap(),
        amount: Money::new(16_890, Currency::Eur),
        direction: Direction::Credit,
        is_reversal: false,
        counterparty: "Süd & Nord!".to_owned(),
        remittance: "EX-1".to_owned(),
    };
    let file = statement(&credit("168.9", &transaction("168.9", "EX-1")));
    let latin_1: Vec<u8> = file.chars().map(|c| u8::try_from(c).unwrap()).collect();
    let with_mark = format!("\u{feff}{file}").into_bytes();
    for bytes in [file.into_bytes(), latin_1, with_mark] {
        assert_eq!(read_payments(&bytes), Ok(vec![expected.clone()]));
    }
}

#[test]
fn an_account_report_has_the_booked_entries_and_the_keys_of_a_statement() {
    let report = |entries: &str| {
        let file = format!(
            "<Document xmlns=\"urn:iso:std:iso:20022:tech:xsd:camt.052.001.08\"><BkToCstmrAcctRpt>\
             <GrpHdr><CreDtTm>2027-04-13T09:00:00+02:00</CreDtTm></GrpHdr>\
             <Rpt><Acct><Id><IBAN>{IBAN}</IBAN></Id></Acct>{entries}</Rpt></BkToCstmrAcctRpt></Document>"
        );
        read_payments(file.as_bytes()).unwrap()
    };
    let booked = credit("5.00", &transaction("5.00", "EX-1"));
    let pending = credit("7.00", "").replace("BOOK", "PDNG");
    assert_eq!(report(&format!("{booked}{pending}")), entries(&booked));
    let undated = booked.replace("<BookgDt><Dt>2027-04-12</Dt></BookgDt>", "");
    assert_eq!(report(&undated)[0].booked_on.to_string(), "2027-04-13");
}

#[test]
fn a_notification_of_version_2_has_the_key_of_the_same_payment_in_a_statement() {
    let notification = format!(
        "<c:Document xmlns:c=\"urn:iso:std:iso:20022:tech:xsd:camt.054.001.02\"><c:BkToCstmrDbtCdtNtfctn>\
         <c:Ntfctn><c:Acct><c:Id><c:IBAN>{IBAN}</c:IBAN></c:Id></c:Acct><c:Ntry><c:Amt Ccy=\"EUR\">5</c:Amt>\
         <c:CdtDbtInd>CRDT</c:CdtDbtInd><c:Sts>BOOK</c:Sts><c:BookgDt><c:DtTm>2027-04-12T23:30:00+02:00</c:DtTm>\
         </c:BookgDt><c:AcctSvcrRef>R1</c:AcctSvcrRef><c:NtryDtls><c:TxDtls><c:RltdPties><c:Dbtr><c:Nm>Hotel</c:Nm>\
         </c:Dbtr></c:RltdPties><c:RmtInf><c:Strd><c:CdtrRefInf><c:Ref>EX-1</c:Ref></c:CdtrRefInf></c:Strd></c:RmtInf>\
         </c:TxDtls></c:NtryDtls></c:Ntry></c:Ntfctn></c:BkToCstmrDbtCdtNtfctn></c:Document>"
    );
    let entry = read_payments(notification.as_bytes()).unwrap().remove(0);
    assert_eq!(entry.counterparty, "Hotel");
    assert_eq!(entry.remittance, "EX-1");
    assert_eq!(
        keys(&credit("5.00", "<AcctSvcrRef>R1</AcctSvcrRef>")),
        [entry.key]
    );
}

#[test]
fn payments_that_look_the_same_have_different_keys_that_other_entries_do_not_change() {
    let twice = credit("5", &transaction("5", "EX-1")).repeat(2);
    let other = credit("5", &transaction("5", "EX-2"));
    assert_eq!(keys(&twice).len(), 2);
    assert_eq!(keys(&twice), keys(&(other + &twice))[1..]);
    let with_reference = |text| keys(&credit("5", &format!("<AcctSvcrRef>{text}</AcctSvcrRef>")));
    assert_ne!(with_reference("R1"), with_reference("R2"));
    assert_eq!(with_reference("NONREF"), keys(&credit("5", "")));
}

#[test]
fn an_entry_without_a_date_has_that_of_its_file_and_one_key_in_every_download() {
    let [first, second] = ["2027-04-13", "2027-04-14"].map(|day| {
        let header = format!("<GrpHdr><CreDtTm>{day}T08:00:00</CreDtTm></GrpHdr><Stmt>");
        let file = statement(&credit("5", ""))
            .replace("<BookgDt><Dt>2027-04-12</Dt></BookgDt>", "")
            .replace("<Stmt>", &header);
        read_payments(file.as_bytes()).unwrap().remove(0)
    });
    assert_eq!(first.booked_on.to_string(), "2027-04-13");
    assert_eq!(first.key, second.key);
}

#[test]
fn a_batch_is_split_only_if_its_transactions_add_up() {
    let transactions = transaction("3", "EX-1") + &transaction("4", "EX-2");
    let payments = |total| -> Vec<(i64, String)> {
        entries(&credit(total, &transactions))
            .into_iter()
            .map(|entry| (entry.amount.minor, entry.remittance))
            .collect()
    };
    assert_eq!(
        payments("7"),
        [(300, "EX-1".to_owned()), (400, "EX-2".to_owned())]
    );
    assert_eq!(payments("6.50"), [(650, "EX-1 EX-2".to_owned())]);
}

#[test]
fn pending_entries_and_those_without_money_are_left_out() {
    let pending = credit("5", "").replace(">BOOK<", ">PDNG<");
    assert_eq!(entries(&(pending + &credit("0.00", ""))), []);
}

#[test]
fn reversals_and_returned_payments_are_marked() {
    for content in [
        "<RvslInd>true</RvslInd>",
        "<NtryDtls><TxDtls><RtrInf/></TxDtls></NtryDtls>",
    ] {
        let entry = entries(&credit("5", content).replace("CRDT", "DBIT")).remove(0);
        assert!(entry.is_reversal);
        assert_eq!(entry.direction, Direction::Debit);
    }
}

#[test]
fn an_amount_is_read_exactly_or_the_file_is_refused() {
    for (text, minor) in [(".5", 50), ("12.34000", 1234), (" 100 ", 10_000)] {
        assert_eq!(entries(&credit(text, ""))[0].amount.minor, minor);
    }
    let too_large = "9".repeat(18);
    for text in ["", ".", "-5", "1,50", "1.005", "1e3", &too_large] {
        let file = statement(&(credit("1", "") + &credit(text, "")));
        let error = ReadError::InvalidEntry {
            number: 2,
            element: "Amt",
        };
        assert_eq!(read_payments(file.as_bytes()), Err(error), "{text}");
    }
}

#[test]
fn other_files_are_refused_with_their_cause() {
    let whole = statement(&credit("5", ""));
    for (file, cause) in [
        (" ".repeat(FILE_BYTES_MAX + 1), "more than"),
        ("PK\x03\x04".to_owned(), "ZIP"),
        ("date;amount".to_owned(), "not a bank statement"),
        (format!("<!DOCTYPE a>{whole}"), "not a bank statement"),
        (whole.replace("</Document>", ""), "ends too early"),
        (whole.replace("</Ntry>", ""), "not well-formed"),
        (statement("&other;"), "entity"),
        ("<a>".repeat(100), "too deeply"),
        (whole.replace("2027-04-12", "12.04.2027"), "<BookgDt>"),
        (whole.replace("CRDT", "C"), "<CdtDbtInd>"),
    ] {
        let error = read_payments(file.as_bytes()).unwrap_err().to_string();
        assert!(error.contains(cause), "{error}");
    }
}

#[test]
fn a_long_text_is_cut() {
    let entry = entries(&credit("5", &transaction("5", &"ä".repeat(2000)))).remove(0);
    assert_eq!(entry.remittance.chars().count(), TEXT_CHARS_MAX);
}

#[test]
fn a_number_is_found_however_it_was_typed_but_not_inside_another() {
    for (text, is_mentioned) in [
        ("EX-INV-2027-000001", true),
        ("Rg. ex inv 2027/000001 168,89", true),
        ("RechnungEXINV2027000 001vom 1.4.", true),
        ("EX-INV-2027-000002", false),
        ("EX-INV-2027-0000011", false),
        ("APEX-INV-2027-000001", false),
    ] {
        let entry = entries(&credit("5", &transaction("5", text))).remove(0);
        assert_eq!(entry.mentions("EX-INV-2027-000001"), is_mentioned, "{text}");
        assert!(!entry.mentions("-"));
    }
}
