//! A customer's ride is billed to their account, invoiced, partly credited, and paid by transfer.

use std::sync::Arc;

use chrono::TimeDelta;
use hexcab_client::Request;
use hexcab_e2e::{City, Driver};
use hexcab_proto::payment::v1::IntentState;
use serde_json::{Value, json};

use crate::{DROPOFF, PICKUP, payments::minor, sign_in::Phone, start_code, wait_for_payment};

/// An operator who keeps the accounts of customers.
pub struct Office<'a> {
    pub city: &'a City,
    pub token: String,
}

impl<'a> Office<'a> {
    pub async fn new(city: &'a City) -> Self {
        let (token, _) = city.api.sign_in("operator").await;
        Self { city, token }
    }

    /// Reads a path below `/v1/operator/`.
    pub async fn get(&self, path: &str) -> Value {
        let path = format!("/v1/operator/{path}");
        self.city.api.get(&self.token, &path).await.ok()
    }

    /// Posts to a path below `/v1/operator/`.
    pub async fn post(&self, path: &str, body: Value) -> Value {
        let path = format!("/v1/operator/{path}");
        self.city.api.post(&self.token, &path, &body).await.ok()
    }

    pub async fn download(&self, path: &str) -> Vec<u8> {
        self.city
            .api
            .download(Request::get(path).token(&self.token))
            .await
    }

    pub async fn import_statement(&self, statement: &str) -> Value {
        let request =
            Request::post_text("/v1/operator/bank-statements", "application/xml", statement);
        self.city.api.submit(&self.token, request).await.ok()
    }

    /// The invoice as it is now.
    pub async fn read_again(&self, invoice: &Value) -> Value {
        self.get(&format!("invoices/{}", id(invoice))).await
    }
}

pub fn id(resource: &Value) -> &str {
    resource["id"].as_str().expect("an id")
}

/// A statement of the bank (camt.053) with one transfer of the open amount for each invoice.
pub fn bank_statement(booked_on: &str, invoices: &[Value]) -> String {
    let entries: String = invoices
        .iter()
        .map(|invoice| transfer(booked_on, invoice))
        .collect();
    let currency = invoices[0]["open"]["currency"].as_str().expect("a code");
    format!(
        r#"<?xml version="1.0" encoding="UTF-8"?>
<Document xmlns="urn:iso:std:iso:20022:tech:xsd:camt.053.001.08"><BkToCstmrStmt>
<GrpHdr><MsgId>{booked_on}</MsgId><CreDtTm>{booked_on}T23:00:00</CreDtTm></GrpHdr>
<Stmt><Id>{booked_on}</Id><Acct><Id><IBAN>DE89370400440532013000</IBAN></Id></Acct>
<Bal><Tp><CdOrPrtry><Cd>OPBD</Cd></CdOrPrtry></Tp><Amt Ccy="{currency}">0.00</Amt><CdtDbtInd>CRDT</CdtDbtInd>
  <Dt><Dt>{booked_on}</Dt></Dt></Bal>
{entries}</Stmt>
</BkToCstmrStmt></Document>
"#
    )
}

fn transfer(booked_on: &str, invoice: &Value) -> String {
    let text = |value: &Value| value.as_str().expect("a text").to_owned();
    let cents = minor(&invoice["open"]);
    let amount = format!("{}.{:02}", cents / 100, cents % 100);
    let currency = text(&invoice["open"]["currency"]);
    let payer = text(&invoice["customer_name"]);
    let number = text(&invoice["number"]);
    format!(
        r#"<Ntry><Amt Ccy="{currency}">{amount}</Amt><CdtDbtInd>CRDT</CdtDbtInd><Sts><Cd>BOOK</Cd></Sts>
  <BookgDt><Dt>{booked_on}</Dt></BookgDt><BkTxCd/><NtryDtls><TxDtls>
  <RltdPties><Dbtr><Pty><Nm>{payer}</Nm></Pty></Dbtr></RltdPties><RmtInf><Ustrd>Re. {number}</Ustrd></RmtInf>
</TxDtls></NtryDtls></Ntry>
"#
    )
}

pub struct BilledRide {
    pub customer: String,
    trip: String,
    charge_minor: i64,
}

/// Creates a customer, books a ride on their account, and waits until it is billed. The driver must
/// be the only one online.
pub async fn bill_a_ride(city: &City, driver: &Driver) -> BilledRide {
    let office = Office::new(city).await;
    let clinic = json!({
        "city": "sf", "title": "Bay Clinic", "cost_centres": [{"code": "A", "title": "Dialysis"}],
        "address": {"street": "1 Main St", "post_code": "94105", "town": "San Francisco", "country": "US"},
    });
    let customer = id(&office.post("customers", clinic).await).to_owned();
    let phone = Phone::new("rider").number;
    let billing = json!({"customer": customer, "cost_centre": "A"});
    let ride = json!({"phone": phone, "city": "sf", "pickup": PICKUP.json(), "dropoff": DROPOFF.json(), "billing": billing});
    let quote = office.post("quotes", ride).await;
    let order = json!({"phone": phone, "quote_token": quote["token"], "billing": billing, "passenger": {"name": "Patient 17"}});
    let booked = office.post("trips", order).await;
    assert_eq!(booked["payment_method"], "ACCOUNT", "{booked}");
    let trip = id(&booked).to_owned();
    driver.take(&trip).await;
    driver.arrive(&trip, PICKUP).await.ok();
    driver.start(&trip, &start_code(&booked)).await.ok();
    let completed = driver.complete(&trip, DROPOFF).await.ok();
    wait_for_payment(city, &trip, IntentState::Billed).await;
    BilledRide {
        customer,
        trip,
        charge_minor: minor(&completed["charge"]),
    }
}

pub async fn get_an_invoice_and_pay_it_by_transfer(city: Arc<City>) {
    let driver = Driver::new(&city, PICKUP).await;
    let ride = bill_a_ride(&city, &driver).await;
    driver.go_offline(&city).await;

    let office = Office::new(&city).await;
    let customer = format!("customers/{}", ride.customer);
    let invoice = office
        .post(&format!("{customer}/invoices"), json!({}))
        .await;
    assert_eq!(minor(&invoice["total"]), ride.charge_minor, "{invoice}");
    let url = invoice["url"].as_str().expect("a page");
    let page = String::from_utf8(office.download(url).await).unwrap();
    assert!(page.contains("Dialysis"), "{page}");
    assert!(!page.contains("Patient 17"), "the customer wants no names");
    let pdf = office.download(&format!("{url}/file?format=pdf")).await;
    assert!(pdf.starts_with(b"%PDF"));

    let credit = json!({"reason": "late", "rides": [{"trip": ride.trip, "amount_minor": 200}]});
    let path = format!("invoices/{}/credit-notes", id(&invoice));
    office.post(&path, credit).await;
    let credited = office.read_again(&invoice).await;
    assert_eq!(minor(&credited["open"]), ride.charge_minor - 200);

    let mut moved = office.get(&customer).await;
    moved["address"]["street"] = json!("2 Harbour St");
    let path = format!("/v1/operator/{customer}");
    city.api.put(&office.token, &path, &moved).await.ok();
    let path = format!("invoices/{}/correct", id(&invoice));
    let replacement = office.post(&path, json!({"reason": "moved"})).await;
    assert_eq!(replacement["replaces"], invoice["id"]);
    assert_eq!(replacement["open"], credited["open"]);

    // The transfer names the replaced invoice. In the evening the date of UTC is in the future of
    // San Francisco.
    let today = (city.clock().now() - TimeDelta::hours(8)).date_naive();
    let statement = bank_statement(&today.to_string(), &[credited]);
    office.import_statement(&statement).await;
    let again = office.import_statement(&statement).await;
    assert_eq!(again["entries"], json!([]), "each transfer counts once");
    assert_eq!(minor(&office.read_again(&replacement).await["open"]), 0);
    let balance = office.get(&format!("{customer}/balance")).await;
    assert_eq!(minor(&balance["total"]), 0, "{balance}");

    let (exit, printed) = city.hexcab(&["ledger", "statement", &customer]).await;
    assert_eq!(exit, 0, "{printed}");
    for line in ["credit note", "bank transfer"] {
        assert!(printed.contains(line), "{printed}");
    }
}
