//! The routes that show what would be printed, before it cannot be changed.

use axum::{Json, extract::State};
use chrono::NaiveDate;
use hexcab_proto::payment::v1::{GetInvoicePreviewRequest, GetPrintedNameRequest};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{READ, WRITE};
use crate::{
    api::{problem::Problem, text::Line},
    call,
    rest::{
        Shared,
        input::{CustomerInPath, Operator, Query},
        route::{Route, get},
    },
    views::{MoneyView, payments::invoice::InvoicedRideView},
};

pub fn routes() -> Vec<Route> {
    vec![
        get(
            "/v1/operator/customers/{id}/invoice-preview",
            WRITE,
            preview,
            "Preview the invoice that would be issued now",
        )
        .calls(&["InvoiceService/GetInvoicePreview"]),
        get(
            "/v1/operator/printed-name",
            READ,
            printed_name,
            "Get how files print a name",
        )
        .details("Each format spells the letters that it lacks with Latin ones.")
        .calls(&["InvoiceService/GetPrintedName"]),
    ]
}

/// An invoice that is not issued.
#[derive(Serialize, JsonSchema)]
struct InvoicePreview {
    /// The lines of the company's name and address.
    seller: Vec<String>,
    /// Those of the customer.
    buyer: Vec<String>,
    /// The rides, oldest first.
    rides: Vec<InvoicedRideView>,
    /// The total with tax.
    total: Option<MoneyView>,
    /// The tax in `total`.
    tax: Option<MoneyView>,
    /// The day by which the customer must pay.
    #[schemars(with = "NaiveDate")]
    due_on: String,
    /// Whether the company has a name and an address. A fleet's server issues no invoice without.
    is_company_complete: bool,
    /// Whether the company has a tax id.
    has_tax_id: bool,
    /// Whether the invoice says where to pay.
    has_bank_account: bool,
}

/// `GET /v1/operator/customers/{id}/invoice-preview`
async fn preview(
    State(gateway): Shared,
    Operator(_): Operator,
    CustomerInPath(customer): CustomerInPath,
) -> Result<Json<InvoicePreview>, Problem> {
    let request = GetInvoicePreviewRequest {
        customer: customer.name(),
    };
    let preview = call!(gateway.peers.invoices, get_invoice_preview(request)).await?;
    Ok(Json(InvoicePreview {
        seller: preview.seller,
        buyer: preview.buyer,
        rides: preview.rides.into_iter().map(Into::into).collect(),
        total: preview.total.map(Into::into),
        tax: preview.tax.map(Into::into),
        due_on: preview.due_date,
        is_company_complete: preview.is_company_complete,
        has_tax_id: preview.has_tax_id,
        has_bank_account: preview.has_bank_account,
    }))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct PrintedNameQuery {
    /// The name of a company.
    #[schemars(example = &"Łódź Travel")]
    text: Line<200>,
}

/// A name in the letters that each format has.
#[derive(Serialize, JsonSchema)]
struct PrintedName {
    /// On the PDF of an invoice.
    #[schemars(example = &"Łódź Travel")]
    pdf: String,
    /// In the DATEV file.
    #[schemars(example = &"Lódz Travel")]
    datev: String,
}

/// `GET /v1/operator/printed-name`
async fn printed_name(
    State(gateway): Shared,
    Operator(_): Operator,
    Query(query): Query<PrintedNameQuery>,
) -> Result<Json<PrintedName>, Problem> {
    let request = GetPrintedNameRequest {
        text: query.text.into(),
    };
    let printed = call!(gateway.peers.invoices, get_printed_name(request)).await?;
    Ok(Json(PrintedName {
        pdf: printed.pdf,
        datev: printed.datev,
    }))
}
