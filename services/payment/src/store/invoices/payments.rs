//! Records the payments of invoices. One transaction stores a payment, lowers what is open of its
//! invoice, and posts its transfer.

use hexcab_pg::named;
use hexcab_types::{
    Money, OperatorId, RequestKey, Timestamp,
    id::{BankEntryId, CustomerId, InvoiceId},
};
use sqlx::PgConnection;
use uuid::Uuid;

use super::{InvoiceError, bank_entries, earlier_answer, reads, store_answer};
use crate::{
    domain::invoice::payment::{self, InvoicePayment, InvoicePaymentMethod},
    journal,
    store::{Store, StoreError, postgres::submit},
};

impl Store {
    /// Records a payment that an operator enters.
    ///
    /// # Errors
    /// The refusals of [`payment::check`].
    pub async fn record_invoice_payment(
        &self,
        key: &RequestKey,
        payment: &InvoicePayment,
    ) -> Result<(), InvoiceError> {
        let answer = self.in_turn("payment.invoice_paid", |mut tx| async move {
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
        note: String::new(),
        operator: None,
        paid_on: payment::default_date(None, &invoice, now),
        created_at: now,
    };
    add(conn, &payment).await
}

/// Records a payment and posts it. It refuses none, because the money has already moved.
pub(super) async fn add(
    conn: &mut PgConnection,
    payment: &InvoicePayment,
) -> Result<(), StoreError> {
    named!(
        query,
        "INSERT INTO invoice_payments (id, invoice, amount_minor, method, bank_entry, note, operator, paid_on, created_at)
         VALUES ($id, $invoice, $amount_minor, $method, $bank_entry, $note, $operator, $paid_on, $created_at)",
        id = payment.id,
        invoice = payment.invoice.uuid(),
        amount_minor = payment.amount.minor,
        method = payment.method.as_str(),
        bank_entry = payment.bank_entry.map(BankEntryId::uuid),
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
    submit(conn, &journal::invoices::paid(payment, customer)).await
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
