//! December. The clinic gets a credit note and pays by transfer, the hotel pays by card and by
//! transfer, and the school pays after a reminder.

use std::path::Path;

use hexcab_e2e::eventually;
use hexcab_testkit::SmtpServer;
use reqwest::{Client, redirect::Policy};
use serde_json::{Value, json};

use super::{advance_to, customers::Customers, files::save, rides::CLINIC_RIDES};
use crate::{
    cards,
    customers::{Office, bank_statement, id},
    payments::minor,
};

const DECEMBER: u32 = 12;
/// Four whole weeks, and the one that begins on 30 November.
const HOTEL_INVOICES: usize = 5;

pub async fn play_december(
    office: &Office<'_>,
    customers: &Customers,
    mail: &SmtpServer,
    folder: &Path,
) {
    let city = office.city;
    advance_to(city, DECEMBER, 1, 8).await;
    city.kill("payment").await;
    let of_clinic = only_invoice(office, &customers.clinic).await;
    let of_school = only_invoice(office, &customers.school).await;
    let rides = of_clinic["rides"].as_array().expect("rides");
    assert_eq!(rides.len(), CLINIC_RIDES);
    pay_drivers(office).await;
    wait_for_mails(mail, "klinik", 1).await;
    wait_for_mails(mail, "schule", 1).await;
    wait_for_mails(mail, "hotel", HOTEL_INVOICES - 1).await;

    advance_to(city, DECEMBER, 8, 9).await;
    let credit = json!({"reason": "Der Wagen kam zu spät.", "rides": [{"trip": rides[0]["trip"]}]});
    let path = format!("invoices/{}/credit-notes", id(&of_clinic));
    office.post(&path, credit).await;
    let mut transferred = invoices(office, &customers.hotel, HOTEL_INVOICES).await;
    pay_by_card(office, &transferred.pop().expect("an invoice")).await;
    wait_for_mails(mail, "klinik", 2).await;
    wait_for_mails(mail, "hotel", HOTEL_INVOICES).await;

    advance_to(city, DECEMBER, 14, 9).await;
    transferred.push(office.read_again(&of_clinic).await);
    let statement = bank_statement("2026-12-14", &transferred);
    save(&folder.join("bank/camt.053.xml"), statement.as_bytes());
    office.import_statement(&statement).await;
    let open = office.get("invoices?state=open").await;
    let open: Vec<&str> = open["invoices"]
        .as_array()
        .expect("invoices")
        .iter()
        .map(id)
        .collect();
    assert_eq!(open, [id(&of_school)]);

    advance_to(city, DECEMBER, 23, 9).await;
    eventually("the school is reminded", || async {
        let invoice = office.read_again(&of_school).await;
        (invoice["overdue"] == true && invoice["reminders"] == 1).then_some(())
    })
    .await;
    wait_for_mails(mail, "schule", 2).await;
    advance_to(city, DECEMBER, 28, 9).await;
    let payment = json!({"amount": of_school["total"], "note": "nach der Erinnerung"});
    let path = format!("invoices/{}/payments", id(&of_school));
    let paid = office.post(&path, payment).await;
    assert_eq!(minor(&paid["open"]), 0, "{paid}");
}

/// Waits until the customer has so many invoices. Returns them, the newest first.
async fn invoices(office: &Office<'_>, customer: &str, count: usize) -> Vec<Value> {
    let path = format!("invoices?customer={customer}");
    let invoices = eventually(&format!("{path} has {count} invoices"), || async {
        let invoices = office.get(&path).await["invoices"].as_array()?.clone();
        (invoices.len() >= count).then_some(invoices)
    })
    .await;
    assert_eq!(invoices.len(), count, "{invoices:?}");
    invoices
}

/// Waits for the customer's monthly invoice, and returns it with its rides.
async fn only_invoice(office: &Office<'_>, customer: &str) -> Value {
    let listed = invoices(office, customer, 1).await;
    office.read_again(&listed[0]).await
}

/// Notification drops an e-mail that has waited for a week, and the reminder of a paid invoice. So
/// the month continues only when they are sent.
async fn wait_for_mails(server: &SmtpServer, customer: &str, count: usize) {
    let domain = format!("@{customer}.example");
    eventually(&format!("{domain} has {count} e-mails"), || async {
        let mails = server.received();
        let arrived = mails.iter().filter(|mail| mail.to.contains(&domain));
        (arrived.count() >= count).then_some(())
    })
    .await;
}

async fn pay_drivers(office: &Office<'_>) {
    let batch = office.post("payouts", json!({"currency": "EUR"})).await;
    let path = format!("payouts/{}/confirm", id(&batch));
    office.post(&path, json!({})).await;
}

/// Presses the button on the invoice's page, and enters a card on the page of the processor.
async fn pay_by_card(office: &Office<'_>, invoice: &Value) {
    let city = office.city;
    let page = invoice["url"].as_str().expect("a page");
    let page = format!("{}{page}", city.api.gateway());
    let browser = Client::builder().redirect(Policy::none()).build().unwrap();
    let checkout = eventually("the page leads to the processor", || async {
        let response = browser.post(format!("{page}/pay")).send().await.ok()?;
        let next = response.headers().get("location")?.to_str().ok()?;
        Some(next.to_owned())
    })
    .await;
    cards::submit(city, &checkout, ("card", "4242424242424242"), &page).await;
    eventually("the invoice is paid", || async {
        (minor(&office.read_again(invoice).await["open"]) == 0).then_some(())
    })
    .await;
}
