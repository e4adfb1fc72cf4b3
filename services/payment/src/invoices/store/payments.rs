//! Records the payments of invoices. One transaction stores a payment, lowers what is open of its
//! invoice, and posts its transfer.

use hexcab_pg::named;
use hexcab_types::{
    Money, OperatorId, RequestKey, Timestamp,
    id::{BankEntryId, CustomerId, InvoiceId},
};
use sqlx::PgConnection;
use uuid::Uuid;

use super::{InvoiceError, InvoiceStore, bank_entries, earlier_answer, reads, store_answer};
use crate::{
    database::{StoreError, submit},
    invoices::{
        domain::{
            correction,
            payment::{self, InvoicePayment, InvoicePaymentMethod},
        },
        journal,
    },
};

impl InvoiceStore {
    /// Records a payment that an operator enters.
    ///
    /// # Errors
    /// The refusals of [`payment::check`].
    pub async fn record_invoice_payment(
        &self,
        key: &RequestKey,
        payment: &InvoicePayment,
    ) -> Result<(), InvoiceError> {
        let answer = self
            .db
            .in_turn("payment.invoice_paid", |mut tx| async move {
                if let Some(answer) = earlier_answer(&mut tx, key, payment.created_at).await? {
                    return Ok(answer);
                }
                let result = check_and_add(&mut tx, payment).await;
                store_answer(&mut tx, key, result).await
            });
        answer.await??;
        Ok(())
    }
}

async fn check_and_add(
    conn: &mut PgConnection,
    payment: &InvoicePayment,
) -> Result<Uuid, InvoiceError> {
    let invoice = reads::required(conn, payment.invoice).await?;
    let entry = match payment.bank_entry {
        Some(id) => Some(bank_entries::required(conn, id).await?),
        None => None,
    };
    let earlier = reads::payments(conn, &invoice).await?;
    payment::check(payment.amount, entry.as_ref(), &invoice, &earlier)?;
    add(conn, payment).await?;
    Ok(payment.id)
}

/// Records what was paid on a page of the processor. The payment gets the id of the page, because
/// `debt_payment_story` looks for transfers that refer to it.
pub async fn add_by_card(
    conn: &mut PgConnection,
    page: Uuid,
    invoice: InvoiceId,
    amount: Money,
    now: Timestamp,
) -> Result<(), StoreError> {
    let invoice = reads::stored(conn, invoice).await?;
    let payment = InvoicePayment {
        id: page,
        invoice: invoice.id,
        amount,
        method: InvoicePaymentMethod::Card,
        bank_entry: None,
        dispute: None,
        note: String::new(),
        operator: None,
        paid_on: payment::default_date(None, &invoice, now),
        created_at: now,
    };
    add(conn, &payment).await?;
    // The page can have been opened before the invoice was corrected.
    move_to_replacement(conn, invoice.id, None, now).await
}

/// Moves what was paid for an invoice to its newest replacement, if it has one.
pub(super) async fn move_to_replacement(
    conn: &mut PgConnection,
    invoice: InvoiceId,
    operator: Option<OperatorId>,
    now: Timestamp,
) -> Result<(), StoreError> {
    let mut from = reads::stored(conn, invoice).await?;
    while let Some(replacement) = from.replaced_by {
        let to = reads::stored(conn, replacement).await?;
        let paid = reads::payments(conn, &from).await?;
        for (bank_entry, minor) in correction::paid_by_bank_entry(&paid) {
            // The negative row is first, because an imported transfer cannot be assigned twice.
            for (invoice, amount_minor) in [(from.id, -minor), (to.id, minor)] {
                let payment = InvoicePayment {
                    id: Uuid::now_v7(),
                    invoice,
                    amount: Money::new(amount_minor, to.total.currency),
                    method: InvoicePaymentMethod::Moved,
                    bank_entry,
                    dispute: None,
                    note: format!("Moved from {} to {}", from.number, to.number),
                    operator,
                    paid_on: payment::default_date(None, &to, now),
                    created_at: now,
                };
                add(conn, &payment).await?;
            }
        }
        from = to;
    }
    Ok(())
}

/// Records a payment and posts it. It refuses none, because the money has already moved.
pub(super) async fn add(
    conn: &mut PgConnection,
    payment: &InvoicePayment,
) -> Result<(), StoreError> {
    // A moved payment is stored as a bank payment with a flag.
    let is_moved = payment.method == InvoicePaymentMethod::Moved;
    let method = if is_moved {
        InvoicePaymentMethod::Bank
    } else {
        payment.method
    };
    named!(
        query,
        "INSERT INTO invoice_payments (id, invoice, amount_minor, method, is_moved, bank_entry, dispute, note, operator, paid_on,
                                       created_at)
         VALUES ($id, $invoice, $amount_minor, $method, $is_moved, $bank_entry, $dispute, $note, $operator, $paid_on, $created_at)",
        id = payment.id,
        invoice = payment.invoice.uuid(),
        amount_minor = payment.amount.minor,
        method = method.as_str(),
        is_moved = is_moved,
        bank_entry = payment.bank_entry.map(BankEntryId::uuid),
        dispute = payment.dispute.as_deref(),
        note = &payment.note,
        operator = payment.operator.map(OperatorId::uuid),
        paid_on = payment.paid_on,
        created_at = payment.created_at,
    )
    .execute(&mut *conn)
    .await?;
    if let Some(entry) = payment.bank_entry {
        bank_entries::assign(conn, entry, payment.amount.minor).await?;
    }
    let customer = lower_open_amount(conn, payment.invoice, payment.amount.minor).await?;
    submit(conn, &journal::paid(payment, customer)).await
}

/// Returns the customer of the invoice.
pub(super) async fn lower_open_amount(
    conn: &mut PgConnection,
    invoice: InvoiceId,
    by_minor: i64,
) -> Result<CustomerId, StoreError> {
    let customer: Uuid = sqlx::query_scalar(
        "UPDATE invoice_balances SET open_minor = open_minor - $2 WHERE invoice = $1
         RETURNING (SELECT customer FROM invoices WHERE id = $1)",
    )
    .bind(invoice.uuid())
    .bind(by_minor)
    .fetch_one(conn)
    .await?;
    Ok(customer.into())
}
