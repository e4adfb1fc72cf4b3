//! Tests what the bank reads in a pain.001 file. `tests/it/pain001.rs` validates a file against the
//! schema.

use hexcab_types::Money;
use uuid::Uuid;

use super::*;
use crate::payouts::domain::{
    payout::LineState,
    payout_account::{ERASED_HOLDER, SavedAccount},
};

const DEBTOR: &str = "FR14 2004 1010 0505 0001 3M02 606";

fn at(time: &str) -> Timestamp {
    time.parse().unwrap()
}

fn debtor() -> Debtor {
    Debtor::new("Fleet & Søn", DEBTOR, "PSSTFRPP")
        .unwrap()
        .unwrap()
}

/// A batch with one line of 14.05 euros.
fn batch() -> Batch {
    let input = AccountInput {
        holder: "Jörg Weiß",
        iban: "DE89 3704 0044 0532 0130 00",
        ..AccountInput::default()
    };
    let account = SavedAccount {
        id: Uuid::from_u128(9),
        account: PayoutAccount::new(input).unwrap(),
        changed_by: "drivers/x".into(),
        changed_at: Timestamp::UNIX_EPOCH,
        is_replacement: false,
    };
    Batch {
        id: Uuid::from_u128(5).into(),
        currency: Currency::Eur,
        as_of: at("2026-12-20T23:00:00Z"),
        created_at: at("2026-12-21T08:00:00Z"),
        confirmed_at: None,
        sha256: [0; 32],
        lines: vec![Line {
            number: 17,
            driver: Uuid::from_u128(1).into(),
            amount: Money::new(1_405, Currency::Eur),
            state: LineState::Pending,
            account: Some(account),
        }],
        accounts: Some(AccountRule::Sepa),
        left_out: Vec::new(),
    }
}

#[test]
fn a_file_has_the_values_that_sepa_requires() {
    let file = file(&batch(), &debtor(), at("2026-12-21T09:00:00Z")).unwrap();
    for part in [
        "urn:iso:std:iso:20022:tech:xsd:pain.001.001.09",
        "<MsgId>00000000000000000000000000000005</MsgId>",
        "<CreDtTm>2026-12-21T08:00:00",
        "<NbOfTxs>1</NbOfTxs>",
        "<CtrlSum>14.05</CtrlSum>",
        "<SvcLvl><Cd>SEPA</Cd></SvcLvl>",
        "<ReqdExctnDt><Dt>2026-12-21</Dt></ReqdExctnDt>",
        "<Nm>Fleet + Son</Nm>",
        "<IBAN>FR1420041010050500013M02606</IBAN>",
        "<BICFI>PSSTFRPP</BICFI>",
        "<ChrgBr>SLEV</ChrgBr>",
        "<EndToEndId>00000000000000000000000000000005011</EndToEndId>",
        "<InstdAmt Ccy=\"EUR\">14.05</InstdAmt>",
        "<Nm>Joerg Weiss</Nm>",
        "<IBAN>DE89370400440532013000</IBAN>",
        "<Ustrd>Rides until 2026-12-20</Ustrd>",
    ] {
        assert!(file.contains(part), "{part} is not in {file}");
    }
}

#[test]
fn a_later_download_changes_only_the_execution_date() {
    let on = |time| file(&batch(), &debtor(), at(time)).unwrap();
    let monday = on("2026-12-21T09:00:00Z");
    // It is Tuesday in Brussels.
    let tuesday = on("2026-12-21T23:30:00Z");
    assert_ne!(monday, tuesday);
    assert_eq!(monday.replace("<Dt>2026-12-21", "<Dt>2026-12-22"), tuesday);
}

#[test]
fn a_batch_that_pays_other_accounts_has_no_file() {
    for accounts in [None, Some(AccountRule::Any)] {
        let other = Batch {
            accounts,
            ..batch()
        };
        let refused = file(&other, &debtor(), at("2026-12-21T09:00:00Z"));
        assert_eq!(refused, Err(Pain001Error::NotSepa));
    }
}

#[test]
fn a_wrong_setting_of_the_debtor_is_named() {
    assert_eq!(Debtor::new("", " ", ""), Ok(None));
    let wrong = |name, iban, bic| Debtor::new(name, iban, bic).unwrap_err().0;
    assert_eq!(wrong("", DEBTOR, ""), "debtor_name");
    assert_eq!(wrong("Fleet", "", ""), "debtor_iban");
    assert_eq!(wrong("Fleet", "FR14", ""), "debtor_iban");
    assert_eq!(wrong("Fleet", DEBTOR, "PSST"), "debtor_bic");
    let arab = "AE07 0331 2345 6789 0123 456";
    assert_eq!(wrong("Fleet", arab, ""), "debtor_iban");
}

#[test]
fn a_file_has_the_address_of_the_payer_if_it_is_configured() {
    let address = AddressInput {
        street: "Königstraße 7",
        postcode: "10115",
        town: "Berlin",
        country: "DE",
    };
    let written = |address| {
        let debtor = debtor().with_address(address).unwrap();
        file(&batch(), &debtor, at("2026-12-21T09:00:00Z")).unwrap()
    };
    let file = written(address);
    for part in [
        "<StrtNm>Koenigstrasse 7</StrtNm>",
        "<PstCd>10115</PstCd>",
        "<TwnNm>Berlin</TwnNm>",
        "<Ctry>DE</Ctry>",
    ] {
        assert!(file.contains(part), "{part} is not in {file}");
    }
    assert!(!written(AddressInput::default()).contains("PstlAdr"));
    let wrong = |address| debtor().with_address(address).unwrap_err().0;
    assert_eq!(
        wrong(AddressInput {
            town: "",
            ..address
        }),
        "debtor_town"
    );
    assert_eq!(
        wrong(AddressInput {
            country: "ZZ",
            ..address
        }),
        "debtor_country"
    );
    assert_eq!(
        wrong(AddressInput {
            street: "東京",
            ..address
        }),
        "debtor_street"
    );
}

#[test]
fn the_line_of_an_erased_driver_keeps_its_amount_and_names_nobody() {
    let mut batch = batch();
    batch.lines[0].account.as_mut().unwrap().account = PayoutAccount {
        holder: ERASED_HOLDER.to_owned(),
        number: AccountNumber::Local {
            country: "DE".to_owned(),
            bank_code: None,
            number: "3000".to_owned(),
        },
    };
    let file = file(&batch, &debtor(), batch.created_at).unwrap();
    for part in ["<Nm>(erased)</Nm>", ERASED_IBAN, ">14.05</InstdAmt>"] {
        assert!(file.contains(part), "{part}: {file}");
    }
}
