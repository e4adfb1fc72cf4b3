//! Constraints for rides on account, their reservations, and the pages on which invoices are paid.

use super::{check, set};
use crate::{
    invoice_cards::{issue, pay},
    on_account::OnAccount,
    rig::{Ride, Rig},
};

#[tokio::test]
async fn a_ride_on_account_is_billed_to_its_customer_and_invoiced_once() {
    let rig = Rig::start().await;
    let account = OnAccount::new();
    let invoiced = account.completed_ride(&rig).await;
    let invoice = issue(&rig, account).await;
    pay(&rig, invoice).await.unwrap();
    let open = Ride::new();
    rig.deliver(&account.event(&open.requested())).await;
    let intent = rig.intent(&open).await.id.uuid();
    let change = |ride: &Ride, what: &str| {
        format!(
            "UPDATE account_rides SET {what} WHERE trip = '{}'",
            ride.trip
        )
    };
    let reservation = format!("('{intent}', NULL, gen_random_uuid(), NULL, 'USD', 1, now())");
    let page = |what: &str| format!("UPDATE checkout_sessions SET {what}");
    check(
        &rig,
        &[
            (change(&open, "customer = gen_random_uuid()"), "account_ride_final"),
            (change(&invoiced, "charge_minor = 1"), "account_ride_final"),
            (change(&invoiced, "invoice = NULL"), "ride_invoiced_once"),
            (change(&open, &format!("invoice = '{invoice}'")), "invoiced_ride_has_charge"),
            (change(&open, "charge_minor = 1"), "account_ride_ending_whole"),
            ("DELETE FROM account_rides".to_owned(), "account_rides_kept"),
            (
                "INSERT INTO account_rides SELECT * FROM account_rides".to_owned(),
                "one_account_ride_per_trip",
            ),
            (
                format!("INSERT INTO credit_reservations VALUES {reservation}, {reservation}"),
                "one_reservation_per_quote",
            ),
            (set(intent, "state = 'BILLED'"), "intent_settled_as_charged"),
            (set(intent, "state = 'OWED'"), "intent_transition_allowed"),
            (page("invoice = NULL"), "session_has_one_payer"),
            (
                "INSERT INTO checkout_sessions (id, customer, invoice, processor_id, url, return_url, currency, amount_minor)
                 SELECT gen_random_uuid(), customer, invoice, 'cs_2', '', '', currency, 1 FROM checkout_sessions"
                    .to_owned(),
                "one_open_invoice_page",
            ),
        ],
    )
    .await;
}
