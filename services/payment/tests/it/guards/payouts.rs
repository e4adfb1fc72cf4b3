//! Constraints for payout accounts and the payments of drivers.

use hexcab_payment::payouts::{
    domain::{
        payout::AccountRule,
        payout_account::{AccountInput, Editor, PayoutAccount},
    },
    store::{driver_payments::NewDriverPayment, payouts::PayoutRequest},
};
use hexcab_types::{Currency, DriverId, Money};
use uuid::Uuid;

use super::{check, refused_by};
use crate::rig::{Ride, Rig, request_key};

async fn store_account(rig: &Rig, driver: DriverId) -> Uuid {
    let input = AccountInput {
        holder: "Ann Lee",
        iban: "DE89370400440532013000",
        ..AccountInput::default()
    };
    let account = PayoutAccount::new(input).unwrap();
    let by = Editor::Driver(driver);
    rig.payouts
        .set_payout_account(&request_key(), driver, &account, by)
        .await
        .unwrap()
        .id
}

#[tokio::test]
async fn a_payout_account_belongs_to_one_driver_and_cannot_change() {
    let rig = Rig::start().await;
    let paid = rig.completed_ride(2_000).await.driver;
    let account = store_account(&rig, paid).await;
    let other = store_account(&rig, Ride::new().driver).await;
    let request = PayoutRequest {
        currency: Currency::Usd,
        as_of: None,
        minimum: None,
        accounts: Some(AccountRule::Any),
    };
    rig.payouts.pay_out(&request_key(), request).await.unwrap();
    let set = |what: &str| format!("UPDATE payout_accounts SET {what} WHERE id = '{account}'");
    let columns =
        "id, driver, holder, iban, bic, country, bank_code, account_number, changed_by, created_at";
    let insert = |values: &str| {
        format!(
            "INSERT INTO payout_accounts ({columns}) SELECT gen_random_uuid(), {values}, 'x', now() FROM payout_accounts WHERE id = '{account}'"
        )
    };
    check(
        &rig,
        &[
            (set("iban = 'DE00'"), "payout_account_fixed"),
            (set("driver = gen_random_uuid()"), "payout_account_fixed"),
            (
                set("holder = '(erased)', iban = NULL, account_number = '3000', replaced_at = now()"),
                "payout_account_erased_after_payouts",
            ),
            ("DELETE FROM payout_accounts".to_owned(), "payout_accounts_kept"),
            (
                insert("driver, 'x', 'DE1', NULL, 'DE', NULL, NULL"),
                "one_payout_account_per_driver",
            ),
            (
                insert("gen_random_uuid(), '', 'DE1', NULL, 'DE', NULL, NULL"),
                "payout_account_has_holder",
            ),
            (
                insert("gen_random_uuid(), 'x', 'DE1', NULL, 'FR', NULL, NULL"),
                "payout_account_is_iban_or_local",
            ),
            (
                insert("gen_random_uuid(), 'x', NULL, NULL, 'US', '1', NULL"),
                "payout_account_is_iban_or_local",
            ),
            (
                insert("gen_random_uuid(), 'x', NULL, NULL, 'us', NULL, '1'"),
                "payout_account_country_iso",
            ),
            (
                insert("gen_random_uuid(), 'x', 'DE1', NULL, 'DE', NULL, NULL")
                    .replace("created_at)", "created_at, replaces)")
                    .replace("now()", "now(), gen_random_uuid()"),
                "payout_accounts_replaces_fkey",
            ),
            (
                format!("UPDATE payout_lines SET account = '{other}'"),
                "payout_fixed",
            ),
            (
                "INSERT INTO payouts SELECT gen_random_uuid(), currency, as_of, minimum_minor, line_count, total_minor, sha256, state, created_at, confirmed_at, 'x' FROM payouts".to_owned(),
                "payout_accounts_known",
            ),
            (
                "INSERT INTO payout_left_out VALUES (gen_random_uuid(), gen_random_uuid(), 1, 'NO_ACCOUNT')".to_owned(),
                "payout_left_out_payout_fkey",
            ),
            (
                "INSERT INTO payout_left_out SELECT id, gen_random_uuid(), 1, 'x' FROM payouts".to_owned(),
                "payout_left_out_reason_known",
            ),
        ],
    )
    .await;
    // Without the trigger that fixes lines, a line could still not be paid to another driver's
    // account.
    let redirected = [
        "ALTER TABLE payout_lines DISABLE TRIGGER payout_lines_are_fixed".to_owned(),
        format!("UPDATE payout_lines SET account = '{other}'"),
    ];
    let by = refused_by(&rig, &redirected).await;
    assert_eq!(by, "payout_line_account_of_driver");
}

#[tokio::test]
async fn a_driver_payment_is_in_the_ledger_and_cannot_change() {
    let rig = Rig::start().await;
    let ride = Ride::new();
    for event in [ride.requested(), ride.completed(2_000)] {
        rig.deliver(&Ride::in_cash(&event)).await;
    }
    let payment = NewDriverPayment {
        driver: ride.driver,
        amount: Money::new(600, Currency::Usd),
        note: "x".into(),
        operator: Uuid::from_u128(7).into(),
    };
    rig.payouts
        .record_driver_payment(&request_key(), payment)
        .await
        .unwrap();
    let kept = "driver_payments_kept";
    check(
        &rig,
        &[
            ("UPDATE driver_payments SET amount_minor = 1".to_owned(), kept),
            ("DELETE FROM driver_payments".to_owned(), kept),
            (
                "INSERT INTO driver_payments SELECT gen_random_uuid(), driver, currency, amount_minor, note, operator, created_at FROM driver_payments".to_owned(),
                "driver_payment_agrees_with_ledger",
            ),
        ],
    )
    .await;
}
