//! An invoice is paid by card on a page of the processor. No webhook arrives in these tests.

use std::collections::BTreeMap;

use hexcab_invoice::Party;
use hexcab_payment::{
    cards::{checkout::CheckoutError, store::checkout::StartedSession},
    invoices::{
        domain::{
            draft::{BilledCustomer, Issuer, Parties},
            payment::{InvoicePayment, InvoicePaymentMethod},
            period::{InvoicePeriod, RideSelection},
            reminder::ReminderSteps,
        },
        store::InvoiceKey,
    },
};
use hexcab_types::{Currency, Money, OperatorId, id::InvoiceId};
use serde_json::json;
use uuid::Uuid;

use crate::{
    cards::VISA,
    credit::balance,
    on_account::OnAccount,
    rig::{RETURN_URL, Rig, request_key, submit},
};

/// Issues an invoice for all rides of the customer.
pub async fn issue(rig: &Rig, account: OnAccount) -> InvoiceId {
    let parties = Parties {
        issuer: Issuer {
            seller: Party::default(),
            bank_account: None,
            prefix: "SF-INV".to_owned(),
            time_zone: hexcab_cities::Tz::UTC,
            language: "en",
        },
        customer: BilledCustomer {
            id: account.customer,
            number: 10_001,
            city: "sf".to_owned(),
            buyer: Party::default(),
            language: String::new(),
            buyer_reference: String::new(),
            payment_days: 14,
            period: InvoicePeriod::Monthly,
            shows_passengers: true,
            cost_centres: BTreeMap::new(),
        },
    };
    let reminders = ReminderSteps::new(Vec::new()).unwrap();
    let issued = rig
        .invoices
        .issue_due_invoice(&parties, RideSelection::ALL, &reminders);
    issued.await.unwrap().unwrap()
}

pub async fn pay(rig: &Rig, invoice: InvoiceId) -> Result<StartedSession, CheckoutError> {
    let checkout = rig.checkout();
    checkout
        .pay_invoice(&request_key(), &InvoiceKey::Id(invoice), RETURN_URL)
        .await
}

async fn pay_by_bank(rig: &Rig, invoice: InvoiceId, amount_minor: i64) {
    let payment = InvoicePayment {
        id: Uuid::now_v7(),
        invoice,
        amount: Money::new(amount_minor, Currency::Usd),
        method: InvoicePaymentMethod::Bank,
        bank_entry: None,
        dispute: None,
        note: String::new(),
        operator: Some(OperatorId::from(Uuid::now_v7())),
        paid_on: rig.db.now().date_naive(),
        created_at: rig.db.now(),
    };
    let key = request_key();
    let recorded = rig.invoices.record_invoice_payment(&key, &payment);
    recorded.await.unwrap();
}

#[tokio::test]
async fn the_open_amount_of_an_invoice_is_paid_once_on_its_only_page() {
    let rig = Rig::start().await;
    let checkout = rig.checkout();
    let account = OnAccount::new();
    account.completed_ride(&rig).await;
    let invoice = issue(&rig, account).await;
    let first = pay(&rig, invoice).await.unwrap();
    assert_eq!(pay(&rig, invoice).await.unwrap(), first);

    let key = InvoiceKey::Id(invoice);
    let elsewhere = checkout
        .pay_invoice(&request_key(), &key, "https://example.org/")
        .await
        .unwrap();
    let whole = pay(&rig, invoice).await.unwrap();
    pay_by_bank(&rig, invoice, 500).await;
    let rest = pay(&rig, invoice).await.unwrap();
    assert_eq!(rest.price, Some(Money::new(1_500, Currency::Usd)));
    for replaced in [first, elsewhere, whole] {
        assert_eq!(submit(&replaced.url, &[("card", VISA)]).await.status, 410);
    }

    let shown = submit(&rest.url, &[("card", VISA)]).await;
    assert_eq!(shown.location.as_deref(), Some(RETURN_URL));
    assert_eq!(balance(&rig, account).await, [1_500, 0, 0, 1_500]);
    checkout.refresh_invoice_pages().await.unwrap();
    assert_eq!(balance(&rig, account).await, [0; 4]);
    let again = pay(&rig, invoice).await;
    assert!(
        matches!(again, Err(CheckoutError::InvoicePaid)),
        "{again:?}"
    );
    let balances = rig.all_balances().await;
    assert_eq!(balances["processor"], (-1_500, 0));
    assert_eq!(balances[&account.customer.name()], (0, 0));
    assert_eq!(rig.reconcile().await.open, 0);
    rig.assert_settled().await;
}

#[tokio::test]
async fn the_reconciler_finds_the_chargeback_of_an_invoice() {
    let rig = Rig::start().await;
    let account = OnAccount::new();
    account.completed_ride(&rig).await;
    let page = pay(&rig, issue(&rig, account).await).await.unwrap();
    submit(&page.url, &[("card", VISA)]).await;
    rig.checkout().refresh_invoice_pages().await.unwrap();
    let payment: String = sqlx::query_scalar("SELECT payment FROM checkout_sessions")
        .fetch_one(rig.pg.pool())
        .await
        .unwrap();

    let about = json!({"payment_intent": payment, "amount": 2_000});
    let dispute = rig.sandbox.trigger("disputes", about).await;
    assert_eq!(rig.reconcile().await.open, 1);
    let close = format!("disputes/{}/close", dispute["id"].as_str().unwrap());
    rig.sandbox.trigger(&close, json!({"status": "lost"})).await;
    assert_eq!(rig.reconcile().await.open, 0);
    assert_eq!(rig.all_balances().await["processor"], (0, 0));
    rig.assert_settled().await;
}
