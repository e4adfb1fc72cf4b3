//! Tests which drivers a batch pays, and its CSV file.

use std::time::Duration;

use proptest::prelude::*;
use uuid::Uuid;

use super::*;
use crate::payouts::domain::payout_account::{AccountInput, PayoutAccount};

const GERMAN: &str = "DE89370400440532013000";

fn driver(id: u128) -> DriverId {
    Uuid::from_u128(id).into()
}

fn yen(minor: i64) -> Money {
    Money::new(minor, Currency::Jpy)
}

fn batch(lines: Vec<Line>) -> Batch {
    Batch {
        id: Uuid::from_u128(5).into(),
        currency: Currency::Jpy,
        as_of: Timestamp::UNIX_EPOCH,
        created_at: Timestamp::UNIX_EPOCH,
        confirmed_at: None,
        sha256: [0; 32],
        lines,
        accounts: None,
        left_out: Vec::new(),
    }
}

/// An account of this holder, which was entered a number of seconds after the epoch.
fn saved(holder: &str, iban: &str, at: u64) -> SavedAccount {
    let input = AccountInput {
        holder,
        iban,
        country: if iban.is_empty() { "GB" } else { "" },
        bank_code: if iban.is_empty() { "20-00-00" } else { "" },
        account_number: if iban.is_empty() { "55779911" } else { "" },
        ..AccountInput::default()
    };
    SavedAccount {
        id: Uuid::from_u128(9),
        account: PayoutAccount::new(input).unwrap(),
        changed_by: driver(1).name(),
        changed_at: Timestamp::UNIX_EPOCH + Duration::from_secs(at),
        is_replacement: false,
    }
}

#[test]
fn drivers_who_are_owed_the_minimum_are_paid_in_the_order_of_their_ids() {
    let owed = [
        (driver(3), yen(500)),
        (driver(1), yen(499)),
        (driver(2), yen(700)),
        (driver(4), yen(-5)),
        (driver(5), yen(0)),
    ];
    let paid = |minimum| {
        lines(owed, minimum)
            .into_iter()
            .map(|line| (line.number, line.driver))
            .collect::<Vec<_>>()
    };
    assert_eq!(paid(500), [(1, driver(2)), (2, driver(3))]);
    let everybody = [(1, driver(1)), (2, driver(2)), (3, driver(3))];
    assert_eq!(paid(1), everybody);
    assert_eq!(paid(0), everybody, "nothing is never paid out");
}

#[test]
fn a_payout_file_has_a_header_and_control_totals() {
    let made = batch(lines([(driver(2), yen(700)), (driver(1), yen(30))], 1));
    let id = "00000000-0000-0000-0000-00000000000";
    let expected = format!(
        "record,batch,number,driver,amount_minor,currency,exponent,as_of\n\
         payout,{id}5,1,{id}1,30,JPY,0,1970-01-01T00:00:00.000000Z\n\
         payout,{id}5,2,{id}2,700,JPY,0,1970-01-01T00:00:00.000000Z\n\
         total,{id}5,2,,730,JPY,0,1970-01-01T00:00:00.000000Z\n"
    );
    assert_eq!(made.file().unwrap(), expected);
}

#[test]
fn the_file_of_a_batch_with_accounts_has_them_in_further_columns() {
    let mut made = batch(lines([(driver(2), yen(700)), (driver(1), yen(30))], 1));
    made.accounts = Some(AccountRule::Any);
    made.lines[0].account = Some(saved("Lee, Ann", GERMAN, 0));
    made.lines[1].account = Some(saved("Bob Ray", "", 0));
    let id = "00000000-0000-0000-0000-00000000000";
    let reference = "00000000000000000000000000000005";
    let expected = format!(
        "record,batch,number,driver,amount_minor,currency,exponent,as_of,holder,country,bank_code,account,reference\n\
         payout,{id}5,1,{id}1,30,JPY,0,1970-01-01T00:00:00.000000Z,\"Lee, Ann\",DE,,{GERMAN},{reference}001\n\
         payout,{id}5,2,{id}2,700,JPY,0,1970-01-01T00:00:00.000000Z,Bob Ray,GB,20-00-00,55779911,{reference}002\n\
         total,{id}5,2,,730,JPY,0,1970-01-01T00:00:00.000000Z,,,,,\n"
    );
    assert_eq!(made.file().unwrap(), expected);
}

#[test]
fn a_driver_is_left_out_without_an_account_that_the_batch_can_pay() {
    let settled_since = Timestamp::UNIX_EPOCH + Duration::from_secs(100);
    let rules = |accounts| PayableRules {
        accounts,
        settled_since,
        has_payer_address: false,
    };
    let left_out = |rule, account| payable(rules(rule), account).err();
    let replaced = |at| SavedAccount {
        is_replacement: true,
        ..saved("Ann", GERMAN, at)
    };
    for rule in AccountRule::ALL {
        assert_eq!(left_out(rule, None), Some(LeftOutReason::NoAccount));
        let first = saved("Ann", GERMAN, 101);
        assert_eq!(left_out(rule, Some(first)), None, "the first account");
        let changed = Some(LeftOutReason::AccountChanged);
        assert_eq!(left_out(rule, Some(replaced(101))), changed);
        assert_eq!(left_out(rule, Some(replaced(100))), None);
    }
    let arab = saved("Cem", "AE07 0331 2345 6789 0123 456", 0);
    for outside in [saved("Bob", "", 0), arab] {
        assert_eq!(left_out(AccountRule::Any, Some(outside.clone())), None);
        let not_sepa = Some(LeftOutReason::NotSepa);
        assert_eq!(left_out(AccountRule::Sepa, Some(outside)), not_sepa);
    }
    let swiss = || Some(saved("Urs", "CH93 0076 2011 6238 5295 7", 0));
    let no_address = Some(LeftOutReason::PayerAddressMissing);
    assert_eq!(left_out(AccountRule::Sepa, swiss()), no_address);
    assert_eq!(left_out(AccountRule::Any, swiss()), None);
    let with_address = PayableRules {
        has_payer_address: true,
        ..rules(AccountRule::Sepa)
    };
    assert!(payable(with_address, swiss()).is_ok());
}

#[test]
fn a_payout_file_does_not_depend_on_the_state_of_its_lines() {
    let made = batch(lines([(driver(1), yen(30))], 1));
    let mut later = made.clone();
    later.confirmed_at = Some(Timestamp::UNIX_EPOCH);
    later.lines[0].state = LineState::Failed { reason: "x".into() };
    assert_eq!(made.file(), later.file());
}

proptest! {
    #[test]
    fn a_batch_pays_exactly_what_drivers_are_owed(
        owed in prop::collection::hash_map(1_u128..1_000, -5_000_i64..5_000, 0..50), minimum in 1_i64..3_000,
    ) {
        let made = lines(owed.iter().map(|(id, minor)| (driver(*id), yen(*minor))), minimum);
        let expected: i64 = owed.values().filter(|minor| **minor >= minimum).sum();
        prop_assert_eq!(total(Currency::Jpy, &made).unwrap().minor, expected);
        prop_assert!(made.iter().all(|line| owed.values().any(|minor| *minor == line.amount.minor)));
        prop_assert!(made.is_sorted_by(|a, b| a.driver < b.driver && a.number + 1 == b.number));
    }
}
