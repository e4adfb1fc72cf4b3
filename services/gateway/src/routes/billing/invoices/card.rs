//! The route behind the button "Pay by card" on the page of an invoice. Card numbers never come
//! here: the payer enters them on a page of the processor.

use axum::{
    extract::{FromRequestParts, State},
    response::{IntoResponse, Redirect, Response},
};
use hexcab_proto::payment::v1::PayInvoiceRequest;
use http::{
    StatusCode,
    header::{CACHE_CONTROL, REFERRER_POLICY},
    request::Parts,
};
use uuid::Uuid;

use super::files::InvoicePage;
use crate::{
    api::{
        operation::{Describe, Operation},
        problem::Problem,
        scheme::came_through_https,
    },
    call,
    callers::{access::Access, browser},
    gateway::Gateway,
    pages::language::Language,
    rest::{
        Shared,
        route::{Route, post},
        secret_page::PageKey,
    },
    workflows::trip_payment::check_cards_taken,
};

pub fn routes() -> Vec<Route> {
    vec![
        post("/invoices/{key}/pay", Access::Everybody, pay, "Pay an invoice by card").details(
            "For the form on the page of the invoice. The browser is sent to a page of the processor that asks for the open amount, \
             and from there back to the invoice. If nothing is open, it is sent back immediately.",
        ),
    ]
}

/// The scheme, host and port that the browser has called.
struct OwnOrigin(String);

impl<S: Sync> FromRequestParts<S> for OwnOrigin {
    type Rejection = Problem;
    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, Problem> {
        // The header `Origin` is `null`, because the page of the invoice sends no referrer.
        let host = browser::host(&parts.headers, &parts.uri).unwrap_or_default();
        let scheme = if came_through_https(&parts.headers) {
            "https"
        } else {
            "http"
        };
        Ok(Self(format!("{scheme}://{host}")))
    }
}

impl Describe for OwnOrigin {}

enum NextPage {
    Address(String),
    Refusal(InvoicePage),
}

impl IntoResponse for NextPage {
    fn into_response(self) -> Response {
        match self {
            Self::Address(url) => {
                let headers = [
                    (REFERRER_POLICY, "no-referrer"),
                    (CACHE_CONTROL, "private, no-store"),
                ];
                (headers, Redirect::to(&url)).into_response()
            }
            Self::Refusal(page) => page.into_response(),
        }
    }
}

impl Describe for NextPage {
    fn describe(operation: &mut Operation<'_>) {
        operation.result_without_body(StatusCode::SEE_OTHER, "`Location` has the next page.");
        for status in [StatusCode::NOT_FOUND, StatusCode::CONFLICT] {
            operation.error_page(
                status,
                "A page that says that the invoice cannot be paid by card.",
            );
        }
    }
}

/// `POST /invoices/{key}/pay`
async fn pay(
    State(gateway): Shared,
    PageKey(page_key): PageKey,
    OwnOrigin(origin): OwnOrigin,
    language: Language,
) -> NextPage {
    let path = gateway.cells.path(&format!("/invoices/{page_key}"));
    let request = PayInvoiceRequest {
        request_id: Uuid::now_v7().to_string(),
        page_key,
        return_url: format!("{origin}{path}"),
    };
    match processor_page(&gateway, request).await {
        Ok(url) => NextPage::Address(url),
        Err(problem) if problem.reason == "INVOICE_ALREADY_PAID" => NextPage::Address(path),
        Err(problem) => NextPage::Refusal(refusal(&problem, language)),
    }
}

async fn processor_page(gateway: &Gateway, request: PayInvoiceRequest) -> Result<String, Problem> {
    check_cards_taken(gateway)?;
    Ok(call!(gateway.peers.debts, pay_invoice(request)).await?.url)
}

fn refusal(problem: &Problem, language: Language) -> InvoicePage {
    let (code, title, advice) = match language {
        Language::English => (
            "en",
            "This invoice cannot be paid by card now",
            "Nothing was charged. Go back to the invoice and pay it by bank transfer, or try again later.",
        ),
        Language::German => (
            "de",
            "Diese Rechnung kann gerade nicht mit Karte bezahlt werden",
            "Es wurde nichts abgebucht. Gehen Sie zurück zur Rechnung und überweisen Sie den Betrag, oder versuchen Sie es später.",
        ),
    };
    let status = match problem.status {
        StatusCode::NOT_FOUND => StatusCode::NOT_FOUND,
        status if status.is_client_error() => StatusCode::CONFLICT,
        status => status,
    };
    InvoicePage::refusal(status, code, title, advice)
}
