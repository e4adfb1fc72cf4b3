//! The transfers of invoices, credit notes and their payments. The rides of an invoice were posted
//! when they ended.

use hexcab_ledger::{Account, Action, Movement, Transfer, TransferId, TransferPurpose};
use hexcab_types::{Money, Timestamp, id::CustomerId};
use uuid::Uuid;

use super::domain::{
    IssuedInvoice,
    payment::{InvoicePayment, InvoicePaymentMethod},
};

/// An invoice calculates its tax from the sum of each rate, and the ledger has that of each ride.
/// What is owed to the tax office is the amount on the invoice.
pub fn issued(invoice: &IssuedInvoice, tax_of_rides_minor: i64) -> Vec<Transfer> {
    let rounding = Movement {
        debit: Account::Revenue,
        credit: Account::Tax,
        amount: Money::new(invoice.tax.minor - tax_of_rides_minor, invoice.tax.currency),
    };
    let code = TransferPurpose::TaxRounding;
    transfers(invoice.id.uuid(), code, invoice.issued_at, &[rounding])
}

pub fn credited(note: &IssuedInvoice) -> Vec<Transfer> {
    let net = Money::new(note.total.minor - note.tax.minor, note.total.currency);
    let parts = [(Account::Revenue, net), (Account::Tax, note.tax)];
    let movements = parts.map(|(debit, amount)| Movement {
        debit,
        credit: Account::Customer(note.customer),
        amount,
    });
    let code = TransferPurpose::CreditNote;
    transfers(note.id.uuid(), code, note.issued_at, &movements)
}

/// A replacement bills again what credit notes gave back. Drivers are not paid again.
pub fn rebilled(invoice: &IssuedInvoice) -> Vec<Transfer> {
    let net = Money::new(
        invoice.total.minor - invoice.tax.minor,
        invoice.tax.currency,
    );
    let parts = [(Account::Revenue, net), (Account::Tax, invoice.tax)];
    let movements = parts.map(|(debit, amount)| Movement {
        debit,
        credit: Account::Customer(invoice.customer),
        // The id of a transfer follows from its debit account, so this is a negative credit.
        amount: Money::new(-amount.minor, amount.currency),
    });
    let code = TransferPurpose::Receivable;
    transfers(invoice.id.uuid(), code, invoice.issued_at, &movements)
}

pub fn paid(payment: &InvoicePayment, customer: CustomerId) -> Vec<Transfer> {
    let movement = Movement {
        debit: match payment.method {
            // A moved payment is a pair of transfers, which leaves the bank's balance unchanged.
            InvoicePaymentMethod::Bank | InvoicePaymentMethod::Moved => Account::Bank,
            // The dispute has already moved the money between the processor and the losses.
            InvoicePaymentMethod::Card if payment.dispute.is_some() => Account::Losses,
            InvoicePaymentMethod::Card => Account::Processor,
        },
        credit: Account::Customer(customer),
        amount: payment.amount,
    };
    let code = TransferPurpose::InvoicePayment;
    transfers(payment.id, code, payment.created_at, &[movement])
}

/// A negative amount moves the other way, and zero does not move.
fn transfers(
    reference: Uuid,
    code: TransferPurpose,
    at: Timestamp,
    movements: &[Movement],
) -> Vec<Transfer> {
    movements
        .iter()
        .filter(|movement| movement.amount.minor != 0)
        .map(|movement| Transfer {
            id: TransferId::derive(reference, &format!("{}/{}", code.as_str(), movement.debit)),
            action: Action::Post(forwards(*movement)),
            code,
            reference,
            at,
        })
        .collect()
}

const fn forwards(movement: Movement) -> Movement {
    if movement.amount.minor > 0 {
        return movement;
    }
    let amount = movement.amount;
    Movement {
        debit: movement.credit,
        credit: movement.debit,
        amount: Money::new(amount.minor.saturating_neg(), amount.currency),
    }
}
