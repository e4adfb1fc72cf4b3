//! Tests of the routes for invoices and statements of the bank.

use hexcab_proto::payment::v1::{
    self as pb, InvoiceFormat, InvoiceKind, invoice_service_server::InvoiceService,
};
use serde_json::json;
use tonic::{Code, Request, Response};
use uuid::Uuid;

use crate::{
    harness::{Harness, read, usd},
    peers::{FakeServer, GrpcResult, refuse},
};

const PAGE_KEY: &str = "5c0f1e9a7b3d4a6f8e2c1b0a9d8e7f60";

#[tonic::async_trait]
impl InvoiceService for FakeServer {
    /// Answers with the rides of the request.
    async fn create_credit_note(
        &self,
        request: Request<pb::CreateCreditNoteRequest>,
    ) -> GrpcResult<pb::CreateCreditNoteResponse> {
        let request = self.0.record("create_credit_note", request)?;
        let rides = request.rides.into_iter().map(|ride| pb::InvoicedRide {
            trip: ride.trip,
            amount: Some(usd(ride.amount_minor)),
            ..pb::InvoicedRide::default()
        });
        let credit_note = pb::Invoice {
            name: format!("invoices/{}", Uuid::new_v4()),
            customer: format!("customers/{}", Uuid::new_v4()),
            kind: InvoiceKind::CreditNote.into(),
            corrects: request.invoice,
            reason: request.reason,
            rides: rides.collect(),
            ..pb::Invoice::default()
        };
        Ok(Response::new(pb::CreateCreditNoteResponse {
            credit_note: Some(credit_note),
        }))
    }

    async fn get_invoice_file(
        &self,
        request: Request<pb::GetInvoiceFileRequest>,
    ) -> GrpcResult<pb::GetInvoiceFileResponse> {
        let request = self.0.record("get_invoice_file", request)?;
        if request.page_key != PAGE_KEY {
            return Err(refuse(Code::NotFound, "INVOICE_NOT_FOUND"));
        }
        let is_page = request.format() == InvoiceFormat::Html;
        let content = if is_page {
            "<style>p{}</style>"
        } else {
            request.format().as_str_name()
        };
        Ok(Response::new(pb::GetInvoiceFileResponse {
            content: content.into(),
            content_type: "application/xml".to_owned(),
            file_name: "SF-INV-2026-000042.xml".to_owned(),
        }))
    }
}

async fn harness() -> Harness {
    Harness::with(|config| config.peers.payment = config.peers.trip.clone()).await
}

#[tokio::test]
async fn everybody_with_the_address_of_an_invoice_gets_its_page_and_files() {
    let harness = harness().await;
    let get = async |path: String| {
        let request = harness.client.get(harness.url(&path));
        request.send().await.unwrap()
    };
    let page = get(format!("/invoices/{PAGE_KEY}")).await;
    assert_eq!(page.status(), 200);
    let policy = page.headers()["content-security-policy"].to_str().unwrap();
    assert!(policy.contains("style-src 'sha256-"), "{policy}");
    assert_eq!(page.headers()["referrer-policy"], "no-referrer");

    let file = get(format!("/invoices/{PAGE_KEY}/file?format=xml")).await;
    assert_eq!(file.headers()["cache-control"], "private, no-store");
    let attachment = "attachment; filename=\"SF-INV-2026-000042.xml\"";
    assert_eq!(file.headers()["content-disposition"], attachment);
    assert_eq!(file.text().await.unwrap(), "INVOICE_FORMAT_XML");

    let missing = get("/invoices/0?lang=de".to_owned()).await;
    assert_eq!(missing.status(), 404);
    assert!(missing.text().await.unwrap().contains("Diese Rechnung"));
}

#[tokio::test]
async fn a_credit_of_zero_is_refused_and_does_not_stand_for_the_whole_ride() {
    let harness = harness().await;
    let invoice = Uuid::new_v4();
    let trip = Uuid::new_v4();
    let token = harness.token(&format!("operators/{}", Uuid::new_v4()));
    let credit = async |amount_minor: i64| {
        let path = format!("/v1/operator/invoices/{invoice}/credit-notes");
        let rides = [json!({"trip": trip, "amount_minor": amount_minor})];
        let request = harness
            .client
            .post(harness.url(&path))
            .bearer_auth(&token)
            .header("idempotency-key", Uuid::new_v4().to_string())
            .json(&json!({"reason": "A detour", "rides": rides}));
        read(request).await
    };
    credit(0).await.refused(400, "FIELD_INVALID");
    let note = credit(250).await;
    assert_eq!(note.status, 201, "{note:?}");
    assert_eq!(note.body["kind"], "CREDIT_NOTE");
    assert_eq!(note.body["corrects"], json!(invoice));
    assert_eq!(note.body["rides"][0]["trip"], json!(trip));
    assert_eq!(note.body["rides"][0]["amount"]["amount_minor"], 250);
}
