//! The routes for invoices to customers, their credit notes and payments. The rules are in the
//! payment service.
//!
//! - [`balance`]: what a customer owes and has ordered
//! - [`bank`]: statements of the bank; [`card`]: payments by card
//! - [`preview`]: what an invoice would say; [`correction`]: replacing one
//! - [`files`]: the files of an invoice, and its page for the customer

mod balance;
mod bank;
mod card;
mod correction;
mod files;
mod preview;

use std::num::NonZeroU32;

use axum::{Json, extract::State, response::NoContent};
use chrono::NaiveDate;
use hexcab_proto::payment::v1::{
    CreateCreditNoteRequest, CreditedRide, GetInvoiceRequest, Invoice, InvoiceState,
    IssueInvoiceRequest, ListInvoicesRequest, RecordInvoicePaymentRequest, SendInvoiceRequest,
};
use hexcab_types::{
    TripId,
    id::{BankEntryId, CustomerId},
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use crate::{
    api::{
        problem::Problem,
        text::{EnumName, Label, Line, non_empty, optional_enum_value},
    },
    call,
    callers::{
        access::{Access, Scope},
        auth::Login,
    },
    rest::{
        Shared,
        input::{Body, CustomerInPath, InvoiceInPath, LoggedIn, Operator, Query, RequiredKey},
        output::Created,
        route::{Route, get, post},
    },
    views::{
        money::AmountParam,
        payments::invoice::{InvoiceSummary, InvoiceView},
    },
};

const READ: Access = Access::Operator(Scope::PaymentsRead);
const WRITE: Access = Access::Operator(Scope::PaymentsWrite);
/// The document itself has the customer's fields, such as patients' numbers.
const DOCUMENTS: Access = Access::OperatorOrKey {
    role: Scope::PaymentsWrite,
    key: Scope::PaymentsRead,
};

pub fn routes() -> Vec<Route> {
    let own = [
        post(
            "/v1/operator/customers/{id}/invoices",
            WRITE,
            issue,
            "Issue an invoice now",
        )
        .details(
            "It has the customer's rides that have ended and are on no invoice, at most the oldest 2,000. Without this, invoices \
             are issued at the end of the customer's period.",
        )
        .calls(&["InvoiceService/IssueInvoice"]),
        get(
            "/v1/operator/invoices",
            READ,
            list,
            "List invoices and credit notes",
        )
        .details("The newest first, 100 per page.")
        .calls(&["InvoiceService/ListInvoices"]),
        get(
            "/v1/operator/invoices/{id}",
            READ,
            invoice,
            "Get an invoice or a credit note",
        )
        .calls(&["InvoiceService/GetInvoice"]),
        post(
            "/v1/operator/invoices/{id}/send",
            WRITE,
            send,
            "Send an invoice or a credit note again",
        )
        .details("The e-mail goes to the address that the customer has today.")
        .calls(&["InvoiceService/SendInvoice"]),
        post(
            "/v1/operator/invoices/{id}/credit-notes",
            WRITE,
            credit,
            "Issue a credit note for rides of an invoice",
        )
        .details("The platform bears it, and the drivers keep their pay.")
        .calls(&["InvoiceService/CreateCreditNote"]),
        post(
            "/v1/operator/invoices/{id}/payments",
            WRITE,
            record_payment,
            "Record a payment of an invoice",
        )
        .details("For money that has arrived in your bank account, or that you have paid back.")
        .calls(&["InvoiceService/RecordInvoicePayment"]),
    ];
    own.into_iter()
        .chain(preview::routes())
        .chain(correction::routes())
        .chain(files::routes())
        .chain(card::routes())
        .chain(bank::routes())
        .chain(balance::routes())
        .collect()
}

fn view(invoice: Option<Invoice>) -> Result<InvoiceView, Problem> {
    invoice.map(Into::into).ok_or_else(Problem::internal)
}

/// Removes the links to the documents, unless the caller may read them.
fn hide_links(invoice: &mut Invoice, caller: &Login) {
    if DOCUMENTS.check(&Ok(caller.clone())).is_err() {
        invoice.page_path.clear();
        for credit_note in &mut invoice.credit_notes {
            credit_note.page_path.clear();
        }
    }
}

/// `POST /v1/operator/customers/{id}/invoices`
async fn issue(
    State(gateway): Shared,
    Operator(operator): Operator,
    CustomerInPath(customer): CustomerInPath,
    key: RequiredKey,
) -> Result<Created<InvoiceView>, Problem> {
    let request = IssueInvoiceRequest {
        request_id: key.id()?.to_string(),
        customer: customer.name(),
        operator: operator.name(),
    };
    let response = call!(gateway.peers.invoices, issue_invoice(request)).await?;
    view(response.invoice).map(Created)
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct InvoicesQuery {
    /// Only those of the customer with this id.
    #[serde(default)]
    #[schemars(with = "Option<Uuid>")]
    customer: Option<CustomerId>,
    /// Only those of this city.
    #[serde(default)]
    city: Label,
    /// Only those whose number contains this text.
    #[serde(default)]
    number: Label,
    /// Only invoices in this state, and no credit notes. Overdue invoices are also open.
    #[serde(default, deserialize_with = "optional_enum_value")]
    #[schemars(with = "Option<EnumName<InvoiceState>>")]
    state: Option<InvoiceState>,
    /// `next_page_token` of the previous page.
    #[serde(default)]
    page_token: String,
}

#[derive(Serialize, JsonSchema)]
struct Invoices {
    /// The invoices and credit notes.
    invoices: Vec<InvoiceSummary>,
    /// The token of the next page, if there is one.
    next_page_token: Option<String>,
}

/// `GET /v1/operator/invoices`
async fn list(
    State(gateway): Shared,
    Operator(_): Operator,
    LoggedIn(caller): LoggedIn,
    Query(query): Query<InvoicesQuery>,
) -> Result<Json<Invoices>, Problem> {
    let request = ListInvoicesRequest {
        customer: query.customer.map(CustomerId::name).unwrap_or_default(),
        city: query.city.into(),
        number: query.number.into(),
        state: query.state.unwrap_or_default().into(),
        page_size: 0,
        page_token: query.page_token,
    };
    let mut page = call!(gateway.peers.invoices, list_invoices(request)).await?;
    for invoice in &mut page.invoices {
        hide_links(invoice, &caller);
    }
    Ok(Json(Invoices {
        invoices: page.invoices.into_iter().map(Into::into).collect(),
        next_page_token: non_empty(page.next_page_token),
    }))
}

/// `GET /v1/operator/invoices/{id}`
async fn invoice(
    State(gateway): Shared,
    Operator(_): Operator,
    LoggedIn(caller): LoggedIn,
    InvoiceInPath(invoice): InvoiceInPath,
) -> Result<Json<InvoiceView>, Problem> {
    let request = GetInvoiceRequest {
        name: invoice.name(),
        page_key: String::new(),
    };
    let mut response = call!(gateway.peers.invoices, get_invoice(request)).await?;
    if let Some(invoice) = &mut response.invoice {
        hide_links(invoice, &caller);
    }
    view(response.invoice).map(Json)
}

/// `POST /v1/operator/invoices/{id}/send`
async fn send(
    State(gateway): Shared,
    Operator(_): Operator,
    InvoiceInPath(invoice): InvoiceInPath,
    key: RequiredKey,
) -> Result<NoContent, Problem> {
    let request = SendInvoiceRequest {
        request_id: key.id()?.to_string(),
        invoice: invoice.name(),
    };
    call!(gateway.peers.invoices, send_invoice(request)).await?;
    Ok(NoContent)
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct NewCreditNote {
    /// Why the customer gets credit. It appears on the credit note.
    #[schemars(example = &"The ride was billed by mistake")]
    reason: Line<200>,
    /// Credits everything that is not credited yet. Exactly one of this, `rides` and `amount` is
    /// required.
    #[serde(default)]
    #[schemars(example = true)]
    whole_invoice: bool,
    /// The rides to credit, each once.
    #[serde(default)]
    rides: Vec<RideCredit>,
    /// An amount with tax that belongs to no ride, such as a deducted discount or a bank fee.
    #[serde(default)]
    amount: Option<AmountParam>,
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct RideCredit {
    /// The id of the trip.
    #[schemars(with = "Uuid")]
    trip: TripId,
    /// The amount with tax, in the currency's minor unit. Without it, all of the ride that is not
    /// credited yet.
    #[serde(default)]
    amount_minor: Option<NonZeroU32>,
}

/// `POST /v1/operator/invoices/{id}/credit-notes`
async fn credit(
    State(gateway): Shared,
    Operator(operator): Operator,
    InvoiceInPath(invoice): InvoiceInPath,
    key: RequiredKey,
    Body(body): Body<NewCreditNote>,
) -> Result<Created<InvoiceView>, Problem> {
    let rides = body.rides.into_iter().map(|ride| CreditedRide {
        trip: ride.trip.name(),
        amount_minor: ride.amount_minor.map_or(0, |amount| amount.get().into()),
    });
    let request = CreateCreditNoteRequest {
        request_id: key.id()?.to_string(),
        invoice: invoice.name(),
        rides: rides.collect(),
        whole_invoice: body.whole_invoice,
        amount: body.amount.map(Into::into),
        reason: body.reason.into(),
        operator: operator.name(),
    };
    let response = call!(gateway.peers.invoices, create_credit_note(request)).await?;
    view(response.credit_note).map(Created)
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct NewInvoicePayment {
    /// At most what is open. It is negative for money that you paid back, or to correct an error.
    amount: AmountParam,
    /// The id of the imported transfer of which this payment is a part.
    #[serde(default)]
    #[schemars(with = "Option<Uuid>")]
    bank_entry: Option<BankEntryId>,
    /// The day on which the money arrived, in the city's time zone. The books have this day. By
    /// default that of `bank_entry`, or today.
    #[serde(default)]
    pay_date: Option<NaiveDate>,
    /// A note for other operators.
    #[serde(default)]
    note: Line<200>,
}

/// `POST /v1/operator/invoices/{id}/payments`
async fn record_payment(
    State(gateway): Shared,
    Operator(operator): Operator,
    InvoiceInPath(invoice): InvoiceInPath,
    key: RequiredKey,
    Body(body): Body<NewInvoicePayment>,
) -> Result<Json<InvoiceView>, Problem> {
    let request = RecordInvoicePaymentRequest {
        request_id: key.id()?.to_string(),
        invoice: invoice.name(),
        amount: Some(body.amount.into()),
        bank_entry: body.bank_entry.map(BankEntryId::name).unwrap_or_default(),
        pay_date: body.pay_date.map(|day| day.to_string()).unwrap_or_default(),
        note: body.note.into(),
        operator: operator.name(),
    };
    let response = call!(gateway.peers.invoices, record_invoice_payment(request)).await?;
    view(response.invoice).map(Json)
}

#[cfg(test)]
mod tests {
    use hexcab_types::{OperatorId, OperatorRole};
    use tokio::time::Instant;

    use super::*;
    use crate::callers::auth::User;

    #[test]
    fn a_viewer_gets_no_link_to_an_invoice_or_its_credit_notes() {
        let document = || Invoice {
            page_path: "/invoices/key".to_owned(),
            ..Invoice::default()
        };
        for (operator_role, expected) in [
            (OperatorRole::Accountant, "/invoices/key"),
            (OperatorRole::Viewer, ""),
        ] {
            let caller = Login {
                user: User::Operator(OperatorId::from(Uuid::nil())),
                fleet: None,
                operator_role: Some(operator_role),
                approval: None,
                scopes: None,
                session: None,
                until: Instant::now(),
            };
            let mut invoice = Invoice {
                credit_notes: vec![document()],
                ..document()
            };
            hide_links(&mut invoice, &caller);
            assert_eq!(invoice.page_path, expected);
            assert_eq!(invoice.credit_notes[0].page_path, expected);
        }
    }
}
