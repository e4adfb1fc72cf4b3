//! Invoices to customers, their credit notes and payments, and transfers in statements of the bank.

use chrono::NaiveDate;
use hexcab_proto::{convert::EnumText as _, payment::v1 as pb};
use hexcab_types::Timestamp;
use schemars::JsonSchema;
use serde::Serialize;
use uuid::Uuid;

use crate::{
    api::text::{EnumName, non_empty},
    views::{MoneyView, instant, optional_resource_id, resource_id},
};

/// An invoice or a credit note.
#[derive(Serialize, JsonSchema)]
pub struct InvoiceSummary {
    /// Its id.
    #[schemars(with = "Uuid")]
    id: String,
    /// Whether it is an invoice or a credit note.
    #[schemars(with = "EnumName<pb::InvoiceKind>")]
    kind: &'static str,
    /// The number on the document.
    #[schemars(example = &"SF-INV-2026-000042")]
    number: String,
    /// The id of the customer.
    #[schemars(with = "Uuid")]
    customer: String,
    /// The name of the customer, as on the document.
    #[schemars(example = &"Example Clinic")]
    customer_name: String,
    /// The id of the city.
    #[schemars(example = &"sf")]
    city: String,
    /// When it was issued.
    issued_at: Option<Timestamp>,
    /// The last day for the payment, in the city's time zone. A credit note has none.
    #[schemars(with = "Option<NaiveDate>")]
    due_on: Option<String>,
    /// The amount with tax. It is negative for a credit note.
    total: Option<MoneyView>,
    /// The tax in `total`.
    tax: Option<MoneyView>,
    /// `total` less credit notes and payments. It is negative if the customer has paid too much,
    /// and zero for a credit note.
    open: Option<MoneyView>,
    /// Whether something is open after `due_on`.
    overdue: bool,
    /// How many reminders were sent.
    reminders: i32,
    /// Of a credit note: the id of its invoice.
    #[schemars(with = "Option<Uuid>")]
    corrects: Option<String>,
    /// Of a credit note: why it was issued.
    reason: Option<String>,
    /// The id of the invoice whose correction issued this one.
    #[schemars(with = "Option<Uuid>")]
    replaces: Option<String>,
    /// The id of the invoice that the correction of this one issued.
    #[schemars(with = "Option<Uuid>")]
    replaced_by: Option<String>,
    /// The path of its page. Whoever has it can read the document without signing in. It is empty
    /// for an operator whose role lacks `payments:write`.
    #[schemars(example = &"/invoices/5c0f1e9a7b3d4a6f8e2c1b0a9d8e7f60")]
    url: String,
}

impl From<pb::Invoice> for InvoiceSummary {
    fn from(invoice: pb::Invoice) -> Self {
        Self {
            id: resource_id(&invoice.name),
            kind: invoice.kind().text(),
            number: invoice.number,
            customer: resource_id(&invoice.customer),
            customer_name: invoice.customer_name,
            city: invoice.city,
            issued_at: instant(invoice.issue_time),
            due_on: non_empty(invoice.due_date),
            total: invoice.total.map(Into::into),
            tax: invoice.tax.map(Into::into),
            open: invoice.open.map(Into::into),
            overdue: invoice.is_overdue,
            reminders: invoice.reminder_count,
            corrects: optional_resource_id(&invoice.corrects),
            reason: non_empty(invoice.reason),
            replaces: optional_resource_id(&invoice.replaces),
            replaced_by: optional_resource_id(&invoice.replaced_by),
            url: invoice.page_path,
        }
    }
}

/// An invoice or a credit note with all that belongs to it.
#[derive(Serialize, JsonSchema)]
pub struct InvoiceView {
    #[serde(flatten)]
    summary: InvoiceSummary,
    /// The rides, oldest first.
    rides: Vec<InvoicedRideView>,
    /// The credit notes of an invoice, oldest first.
    credit_notes: Vec<InvoiceSummary>,
    /// The payments, oldest first.
    payments: Vec<InvoicePaymentView>,
}

impl From<pb::Invoice> for InvoiceView {
    fn from(mut invoice: pb::Invoice) -> Self {
        Self {
            rides: invoice.rides.drain(..).map(Into::into).collect(),
            credit_notes: invoice.credit_notes.drain(..).map(Into::into).collect(),
            payments: invoice.payments.drain(..).map(Into::into).collect(),
            summary: invoice.into(),
        }
    }
}

/// A ride on an invoice or a credit note.
#[derive(Serialize, JsonSchema)]
pub struct InvoicedRideView {
    /// The id of the trip.
    #[schemars(with = "Uuid")]
    trip: String,
    /// When the ride began.
    at: Option<Timestamp>,
    /// The code of its cost centre.
    cost_centre: Option<String>,
    /// Where it began, as on the document.
    pickup: String,
    /// Where it ended, as on the document.
    dropoff: String,
    /// The amount with tax and extras. It is also positive on a credit note.
    amount: Option<MoneyView>,
    /// On an invoice: the part of `amount` that is on credit notes.
    credited: Option<MoneyView>,
}

impl From<pb::InvoicedRide> for InvoicedRideView {
    fn from(ride: pb::InvoicedRide) -> Self {
        Self {
            trip: resource_id(&ride.trip),
            at: instant(ride.time),
            cost_centre: non_empty(ride.cost_centre),
            pickup: ride.pickup,
            dropoff: ride.dropoff,
            amount: ride.amount.map(Into::into),
            credited: ride.credited.map(Into::into),
        }
    }
}

/// Money that a customer has paid for an invoice.
#[derive(Serialize, JsonSchema)]
pub struct InvoicePaymentView {
    /// The amount. It is negative if it was paid back.
    amount: Option<MoneyView>,
    /// How it was paid.
    #[schemars(with = "EnumName<pb::InvoicePaymentMethod>")]
    method: &'static str,
    /// The day on which the money arrived, in the city's time zone.
    #[schemars(with = "NaiveDate")]
    pay_date: String,
    /// When it was recorded.
    created_at: Option<Timestamp>,
    /// The id of the imported transfer of which it is a part.
    #[schemars(with = "Option<Uuid>")]
    bank_entry: Option<String>,
    /// The operator's note.
    note: Option<String>,
    /// The id of the operator who recorded or imported it.
    #[schemars(with = "Option<Uuid>")]
    operator: Option<String>,
}

impl From<pb::InvoicePayment> for InvoicePaymentView {
    fn from(payment: pb::InvoicePayment) -> Self {
        Self {
            method: payment.method().text(),
            amount: payment.amount.map(Into::into),
            pay_date: payment.pay_date,
            created_at: instant(payment.create_time),
            bank_entry: optional_resource_id(&payment.bank_entry),
            note: non_empty(payment.note),
            operator: optional_resource_id(&payment.operator),
        }
    }
}

/// An incoming transfer in a statement of the bank.
#[derive(Serialize, JsonSchema)]
pub struct BankEntryView {
    /// Its id.
    #[schemars(with = "Uuid")]
    id: String,
    /// The day on which the bank booked it.
    #[schemars(with = "NaiveDate")]
    booked_on: String,
    /// The amount. It is negative for a reversal, which takes a transfer back.
    amount: Option<MoneyView>,
    /// The name of the payer, as the bank has it.
    #[schemars(example = &"Example Clinic")]
    payer: String,
    /// What the payer wrote.
    #[schemars(example = &"Invoice SF-INV-2026-000042")]
    text: String,
    /// The part of `amount` that pays no invoice.
    unassigned: Option<MoneyView>,
    /// Whether an operator said that this part pays no invoice.
    dismissed: bool,
    /// The numbers of the invoices that it pays.
    invoice_numbers: Vec<String>,
}

impl From<pb::BankEntry> for BankEntryView {
    fn from(entry: pb::BankEntry) -> Self {
        Self {
            id: resource_id(&entry.name),
            booked_on: entry.booking_date,
            amount: entry.amount.map(Into::into),
            payer: entry.payer,
            text: entry.text,
            unassigned: entry.unassigned.map(Into::into),
            dismissed: entry.is_dismissed,
            invoice_numbers: entry.invoice_numbers,
        }
    }
}
