//! Imports the incoming transfers in statements of the bank. Each is imported in a transaction of
//! its own, so that a long statement does not hold up the payments of trips. An import that was
//! interrupted continues when the file is sent again.

use hexcab_invoice::camt::Entry;
use hexcab_ledger::TransferId;
use hexcab_pg::{named, push_page};
use hexcab_types::{
    OperatorId, Page, PageToken, RequestId, RequestKey, Timestamp,
    id::{BankEntryId, InvoiceId},
};
use sqlx::{PgConnection, QueryBuilder};
use uuid::Uuid;

use super::{
    InvoiceError, InvoiceStore,
    bank_entries::{Row, SELECT, find, required},
    earlier_answer, payments, reads, store_answer,
};
use crate::{
    database::StoreError,
    invoices::domain::{
        InvoiceRefusal,
        payment::{
            BankEntry, InvoicePayment, InvoicePaymentMethod, default_date, paid_by_transfer,
        },
    },
};

pub struct NewEntry<'a> {
    id: BankEntryId,
    entry: &'a Entry,
    /// The open invoices whose numbers it names.
    named: Vec<InvoiceId>,
    operator: OperatorId,
    now: Timestamp,
}

impl InvoiceStore {
    /// Imports incoming transfers, and records those that pay invoices. Returns those that no other
    /// request has imported.
    pub async fn import_bank_entries(
        &self,
        request: RequestId,
        entries: &[Entry],
        operator: OperatorId,
    ) -> Result<Vec<BankEntry>, StoreError> {
        let open = reads::open_numbers(&mut *self.db.pg.pool().acquire().await?).await?;
        let mut imported: Vec<BankEntry> = Vec::new();
        for entry in entries {
            // A reversal is money of ours that comes back, and repeats our own text.
            let mut named: Vec<InvoiceId> = open
                .iter()
                .filter(|(_, number)| !entry.is_reversal && entry.mentions(number))
                .map(|(id, _)| *id)
                .collect();
            // A payer can name both an invoice and the one that it replaces.
            named.dedup();
            let new = &NewEntry {
                // A repeated request so recognises its own rows.
                id: TransferId::derive(request.uuid(), &entry.key).uuid().into(),
                entry,
                named,
                operator,
                now: self.db.now(),
            };
            let stored = self
                .db
                .in_turn("payment.import_bank_entry", |mut tx| async move {
                    import(&mut tx, new).await?;
                    find(&mut tx, new.id).await
                });
            let is_repeated = imported.iter().any(|known| known.id == new.id);
            imported.extend(stored.await?.filter(|_| !is_repeated));
            hexcab_chassis::crash::point("payment.bank_entry.recorded");
        }
        Ok(imported)
    }

    /// # Errors
    /// A refusal if there is no such transfer.
    pub async fn bank_entry(&self, id: BankEntryId) -> Result<BankEntry, InvoiceError> {
        required(&mut *self.db.pg.pool().acquire().await?, id).await
    }

    pub async fn bank_entries(
        &self,
        only_unmatched: bool,
        page: Page,
    ) -> Result<(Vec<BankEntry>, Option<PageToken>), StoreError> {
        let mut query = QueryBuilder::new(SELECT);
        if only_unmatched {
            query.push(" AND e.unassigned_minor > 0 AND e.dismissed_by IS NULL");
        }
        push_page(&mut query, &page, "e.imported_at", "e.id");
        let mut rows: Vec<Row> = query.build_query_as().fetch_all(self.db.pg.pool()).await?;
        let next = page.next_token(&mut rows, |last| PageToken {
            created_at: last.imported_at,
            id: last.id,
        });
        let entries: Result<_, _> = rows.into_iter().map(Row::entry).collect();
        Ok((entries?, next))
    }

    /// Records that the rest of a transfer pays no invoice.
    ///
    /// # Errors
    /// A refusal if there is no such transfer.
    pub async fn dismiss_bank_entry(
        &self,
        key: &RequestKey,
        id: BankEntryId,
        operator: OperatorId,
    ) -> Result<BankEntry, InvoiceError> {
        let now = self.db.now();
        let answer = self.db.in_turn("payment.dismiss_bank_entry", |mut tx| async move {
            if let Some(answer) = earlier_answer(&mut tx, key, now).await? {
                return Ok(answer);
            }
            let dismissed: Option<Uuid> = sqlx::query_scalar(
                "UPDATE bank_entries SET dismissed_by = coalesce(dismissed_by, $2) WHERE id = $1 RETURNING id",
            )
            .bind(id.uuid())
            .bind(operator.uuid())
            .fetch_optional(&mut *tx)
            .await?;
            let result = dismissed.ok_or(InvoiceRefusal::BankEntryNotFound.into());
            store_answer(&mut tx, key, result).await
        });
        answer.await??;
        self.bank_entry(id).await
    }
}

pub async fn import(conn: &mut PgConnection, new: &NewEntry<'_>) -> Result<(), StoreError> {
    let entry = new.entry;
    let inserted = named!(
        query,
        "INSERT INTO bank_entries (id, entry_key, booked_on, currency, amount_minor, unassigned_minor, payer, remittance,
                                   imported_at, imported_by)
         VALUES ($id, $key, $booked_on, $currency, $amount, $amount, $payer, $remittance, $now, $operator)
         ON CONFLICT DO NOTHING",
        id = new.id.uuid(),
        key = &entry.key,
        booked_on = entry.booked_on,
        currency = entry.amount.currency.code(),
        amount = entry.amount.minor,
        payer = &entry.counterparty,
        remittance = &entry.remittance,
        now = new.now,
        operator = new.operator.uuid(),
    )
    .execute(&mut *conn)
    .await?;
    if inserted.rows_affected() == 0 {
        return Ok(());
    }
    let mut named = Vec::new();
    for id in &new.named {
        named.push(reads::stored(conn, *id).await?);
    }
    for invoice in paid_by_transfer(entry.amount, &named) {
        let payment = InvoicePayment {
            id: Uuid::now_v7(),
            invoice: invoice.id,
            amount: invoice.open,
            method: InvoicePaymentMethod::Bank,
            bank_entry: Some(new.id),
            note: String::new(),
            operator: Some(new.operator),
            paid_on: default_date(Some(entry.booked_on), invoice, new.now),
            created_at: new.now,
        };
        payments::add(conn, &payment).await?;
    }
    Ok(())
}
