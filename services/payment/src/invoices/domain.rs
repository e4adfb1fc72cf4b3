//! The rules for invoices to customers. `hexcab_invoice` calculates their tax and writes their
//! files.
//!
//! - [`period`]: when rides are invoiced; [`draft`]: what their invoice says
//! - [`credit`]: what a credit note gives back; [`correction`]: what a replacement bills again
//! - [`payment`]: which payments an invoice accepts, and which invoices a transfer pays
//! - [`movement`]: when two bank files mean the same money
//! - [`reminder`]: when a customer is reminded

use chrono::NaiveDate;
use hexcab_cities::Tz;
use hexcab_types::{
    Money, Timestamp,
    id::{CustomerId, InvoiceId},
};

pub(crate) mod correction;
pub mod credit;
pub mod draft;
pub(crate) mod movement;
pub mod payment;
pub mod period;
pub mod reminder;
#[cfg(test)]
mod samples;

/// The most rides on one invoice. Its XML file then has some megabytes, and is sent by e-mail.
pub(crate) const RIDES_MAX: usize = 2_000;

/// An invoice or a credit note without its lines, and what is open of it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct IssuedInvoice {
    pub id: InvoiceId,
    pub kind: InvoiceKind,
    pub number: String,
    pub customer: CustomerId,
    pub customer_name: String,
    pub city: String,
    pub time_zone: Tz,
    pub issued_at: Timestamp,
    /// With tax. It is also positive for a credit note.
    pub total: Money,
    pub tax: Money,
    /// Negative if the customer has paid too much, and zero for a credit note.
    pub open: Money,
    /// How many reminders were sent.
    pub reminders: i16,
    /// The secret part of the page's address.
    pub page_key: String,
    /// The invoice whose correction issued this one.
    pub replaces: Option<InvoiceId>,
    pub replaced_by: Option<InvoiceId>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum InvoiceKind {
    Invoice { due_on: NaiveDate },
    CreditNote { corrects: InvoiceId, reason: String },
}

impl IssuedInvoice {
    pub fn is_overdue(&self, now: Timestamp) -> bool {
        match self.kind {
            InvoiceKind::Invoice { due_on } => {
                self.open.minor > 0 && due_on < local_date(now, self.time_zone)
            }
            InvoiceKind::CreditNote { .. } => false,
        }
    }

    /// Refuses a credit note, which can neither be paid nor credited.
    pub const fn require_invoice(&self) -> Result<(), InvoiceRefusal> {
        match self.kind {
            InvoiceKind::Invoice { .. } => Ok(()),
            InvoiceKind::CreditNote { .. } => Err(InvoiceRefusal::NotAnInvoice),
        }
    }
}

pub(crate) fn local_date(at: Timestamp, time_zone: Tz) -> NaiveDate {
    at.with_timezone(&time_zone).date_naive()
}

hexcab_types::text_enum! {
    /// Why a request about an invoice is refused. The text is the reason of the error.
    pub enum InvoiceRefusal {
        InvoiceNotFound = "INVOICE_NOT_FOUND",
        BankEntryNotFound = "BANK_ENTRY_NOT_FOUND",
        NothingToInvoice = "NOTHING_TO_INVOICE",
        NoEmail = "CUSTOMER_HAS_NO_EMAIL",
        NotAnInvoice = "NOT_AN_INVOICE",
        RideNotOnInvoice = "RIDE_NOT_ON_INVOICE",
        CreditTooHigh = "CREDIT_TOO_HIGH",
        CurrencyDiffers = "CURRENCY_DIFFERS",
        MoreThanOpen = "MORE_THAN_OPEN",
        MoreThanPaid = "MORE_THAN_PAID",
        MoreThanBankEntry = "MORE_THAN_BANK_ENTRY",
        Replaced = "INVOICE_REPLACED",
        Credited = "INVOICE_CREDITED",
        CreditNoteNotOfInvoice = "CREDIT_NOTE_NOT_OF_INVOICE",
        NothingToCorrect = "NOTHING_TO_CORRECT",
    }
}

impl InvoiceRefusal {
    pub const fn message(self) -> &'static str {
        match self {
            Self::InvoiceNotFound => "there is no such invoice",
            Self::BankEntryNotFound => "no imported statement has this transfer",
            Self::NothingToInvoice => {
                "every ride of this customer that has ended is already on an invoice"
            }
            Self::NoEmail => "the customer has no e-mail address for invoices; add one first",
            Self::NotAnInvoice => "this is a credit note; use the invoice that it corrects",
            Self::RideNotOnInvoice => "a trip is not on this invoice; use the invoice that has it",
            Self::CreditTooHigh => {
                "the credit is more than what earlier credit notes have left of the ride or the invoice"
            }
            Self::CurrencyDiffers => {
                "the invoice, the amount and the transfer must have the same currency"
            }
            Self::MoreThanOpen => {
                "the amount is more than what is open; record the rest for another invoice, or pay it back"
            }
            Self::MoreThanPaid => "at most what was paid for this invoice can be taken back",
            Self::MoreThanBankEntry => {
                "the amount is more than what is left of the transfer, or than what it has paid of this invoice"
            }
            Self::Replaced => "this invoice was already corrected; use the one that replaces it",
            Self::Credited => {
                "the invoice is credited in full; name the credit notes to bill again in `rebilled_credit_notes`"
            }
            Self::CreditNoteNotOfInvoice => {
                "`rebilled_credit_notes` names a document that is no credit note of this invoice; remove it"
            }
            Self::NothingToCorrect => {
                "the invoice has the current details of the customer and the company; change these first"
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::samples::*;

    #[test]
    fn an_invoice_is_overdue_from_the_day_after_its_due_date_in_its_city() {
        for (now, open, expected) in [
            ("2026-06-15T21:59:59Z", 100, false),
            ("2026-06-15T22:00:00Z", 100, true),
            ("2026-06-15T22:00:00Z", 0, false),
            ("2026-06-15T22:00:00Z", -100, false),
        ] {
            assert_eq!(issued(open).is_overdue(time(now)), expected, "{now} {open}");
        }
    }
}
