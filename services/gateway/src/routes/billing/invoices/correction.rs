//! The route that replaces an invoice with a wrong address.

use axum::extract::State;
use hexcab_proto::payment::v1::CorrectInvoiceRequest;
use hexcab_types::id::InvoiceId;
use schemars::JsonSchema;
use serde::Deserialize;
use uuid::Uuid;

use super::{WRITE, view};
use crate::{
    api::{problem::Problem, text::Line},
    call,
    rest::{
        Shared,
        input::{Body, InvoiceInPath, Operator, RequiredKey},
        output::Created,
        route::{Route, post},
    },
    views::payments::invoice::InvoiceView,
};

pub fn routes() -> Vec<Route> {
    vec![
        post(
            "/v1/operator/invoices/{id}/correct",
            WRITE,
            correct,
            "Replace an invoice that has a wrong address",
        )
        .details(
            "Change the customer first. A credit note cancels what is left of the invoice, and a new invoice has these lines with \
             the customer's current details. Payments move to the new invoice, which is the response.",
        )
        .calls(&["InvoiceService/CorrectInvoice"]),
    ]
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct NewInvoiceCorrection {
    /// Why the invoice is cancelled. It appears on the credit note.
    #[schemars(example = &"The address was wrong")]
    reason: Line<200>,
    /// The ids of earlier credit notes of the invoice whose amounts are billed again. The customer
    /// keeps all other credit.
    #[serde(default)]
    #[schemars(with = "Vec<Uuid>")]
    rebilled_credit_notes: Vec<InvoiceId>,
}

/// `POST /v1/operator/invoices/{id}/correct`
async fn correct(
    State(gateway): Shared,
    Operator(operator): Operator,
    InvoiceInPath(invoice): InvoiceInPath,
    key: RequiredKey,
    Body(body): Body<NewInvoiceCorrection>,
) -> Result<Created<InvoiceView>, Problem> {
    let request = CorrectInvoiceRequest {
        request_id: key.id()?.to_string(),
        invoice: invoice.name(),
        reason: body.reason.into(),
        operator: operator.name(),
        rebilled_credit_notes: body
            .rebilled_credit_notes
            .into_iter()
            .map(InvoiceId::name)
            .collect(),
    };
    let response = call!(gateway.peers.invoices, correct_invoice(request)).await?;
    view(response.invoice).map(Created)
}
