//! Creates the message with which notification sends an invoice, a credit note or a reminder. Its
//! key is the customer, so that their e-mails keep their order.

use hexcab_bus::Outgoing;
use hexcab_proto::{
    convert::to_timestamp,
    payment::v1::{self as proto, payment_event::Event as Body},
};
use hexcab_types::{Money, Timestamp, id::InvoiceId};

use super::domain::{InvoiceKind, IssuedInvoice, draft::Parties};
use crate::wire::envelope::outgoing;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MailOccasion {
    /// The customer gets the invoice or credit note itself.
    Document,
    /// The invoice already counts this reminder.
    Reminder { is_last: bool },
}

/// Returns `None` if the customer has no e-mail address.
pub fn mail(
    invoice: &IssuedInvoice,
    occasion: MailOccasion,
    parties: &Parties,
    now: Timestamp,
) -> Option<Outgoing> {
    let email = &parties.customer.buyer.email;
    if email.is_empty() {
        return None;
    }
    let issuer = &parties.issuer;
    let iban = issuer.bank_account.as_ref().map(|account| &account.iban);
    let requested = proto::InvoiceMailRequested {
        invoice: Some(summary(invoice, now)),
        reminder: match occasion {
            MailOccasion::Document => 0,
            MailOccasion::Reminder { .. } => invoice.reminders.into(),
        },
        is_last_reminder: occasion == MailOccasion::Reminder { is_last: true },
        email: email.clone(),
        language: parties.language().to_owned(),
        company_name: issuer.seller.name.clone(),
        company_email: issuer.seller.email.clone(),
        iban: iban.cloned().unwrap_or_default(),
    };
    let message = proto::PaymentEvent {
        version: 1,
        occur_time: Some(to_timestamp(now)),
        event: Some(Body::InvoiceMailRequested(requested)),
        ..proto::PaymentEvent::default()
    };
    let key = invoice.customer.to_string();
    let subject = invoice.id.name();
    Some(outgoing(
        &message,
        "InvoiceMailRequested",
        key,
        subject,
        now,
    ))
}

pub fn page_path(invoice: &IssuedInvoice) -> String {
    format!("/invoices/{}", invoice.page_key)
}

/// An invoice without its rides, credit notes and payments.
pub fn summary(invoice: &IssuedInvoice, now: Timestamp) -> proto::Invoice {
    let common = proto::Invoice {
        name: invoice.id.name(),
        number: invoice.number.clone(),
        customer: invoice.customer.name(),
        customer_name: invoice.customer_name.clone(),
        city: invoice.city.clone(),
        issue_time: Some(to_timestamp(invoice.issued_at)),
        open: Some(invoice.open.into()),
        is_overdue: invoice.is_overdue(now),
        reminder_count: invoice.reminders.into(),
        page_path: page_path(invoice),
        replaces: invoice.replaces.map(InvoiceId::name).unwrap_or_default(),
        replaced_by: invoice.replaced_by.map(InvoiceId::name).unwrap_or_default(),
        ..proto::Invoice::default()
    };
    let negative = |money: Money| Some(Money::new(-money.minor, money.currency).into());
    match &invoice.kind {
        InvoiceKind::Invoice { due_on } => proto::Invoice {
            kind: proto::InvoiceKind::Invoice.into(),
            due_date: due_on.to_string(),
            total: Some(invoice.total.into()),
            tax: Some(invoice.tax.into()),
            ..common
        },
        InvoiceKind::CreditNote { corrects, reason } => proto::Invoice {
            kind: proto::InvoiceKind::CreditNote.into(),
            corrects: corrects.name(),
            reason: reason.clone(),
            total: negative(invoice.total),
            tax: negative(invoice.tax),
            ..common
        },
    }
}
