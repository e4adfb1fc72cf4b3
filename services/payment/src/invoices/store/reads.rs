//! Reads invoices and credit notes.

use chrono::NaiveDate;
use hexcab_invoice::Document;
use hexcab_pg::push_page;
use hexcab_types::{
    CityId, Money, Page, PageToken, Timestamp,
    id::{CustomerId, InvoiceId},
};
use sqlx::{PgConnection, QueryBuilder, types::Json};
use uuid::Uuid;

use super::{InvoiceError, InvoiceStore, unreadable};
use crate::{
    database::StoreError,
    invoices::domain::{
        InvoiceKind, InvoiceRefusal, IssuedInvoice,
        credit::RideAmounts,
        payment::{InvoicePayment, InvoicePaymentMethod},
    },
    receipts::domain as receipt,
};

const SELECT: &str = "
    SELECT i.id, i.corrects, i.customer, i.customer_name, i.city, i.time_zone, i.prefix, i.year, i.number, i.issued_at, i.due_on,
           i.currency, i.total_minor, i.tax_minor, i.reason, i.page_key, b.open_minor, b.reminders,
           i.replaces, (SELECT id FROM invoices WHERE replaces = i.id) AS replaced_by
    FROM invoices i LEFT JOIN invoice_balances b ON b.invoice = i.id WHERE true";

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum InvoiceKey {
    Id(InvoiceId),
    /// The secret part of the page's address.
    Page(String),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum InvoiceState {
    /// Something is owed, by the customer or to them.
    Open,
    Overdue,
    Paid,
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct InvoiceFilter {
    /// A part of the number, or empty.
    pub number: String,
    pub customer: Option<CustomerId>,
    pub city: Option<CityId>,
    /// Credit notes have no state.
    pub state: Option<InvoiceState>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct InvoiceDetails {
    pub invoice: IssuedInvoice,
    pub document: Document,
    /// What credit notes have given back of each ride.
    pub credited: RideAmounts,
    pub credit_notes: Vec<IssuedInvoice>,
    pub payments: Vec<InvoicePayment>,
}

#[derive(sqlx::FromRow)]
struct Row {
    id: Uuid,
    corrects: Option<Uuid>,
    customer: Uuid,
    customer_name: String,
    city: String,
    time_zone: String,
    prefix: String,
    year: i32,
    number: i64,
    issued_at: Timestamp,
    due_on: Option<NaiveDate>,
    currency: String,
    total_minor: i64,
    tax_minor: i64,
    reason: String,
    page_key: String,
    open_minor: Option<i64>,
    reminders: Option<i16>,
    replaces: Option<Uuid>,
    replaced_by: Option<Uuid>,
}

impl Row {
    fn invoice(self) -> Result<IssuedInvoice, StoreError> {
        let currency = self.currency.parse().map_err(unreadable)?;
        let kind = match (self.corrects, self.due_on) {
            (Some(corrects), _) => InvoiceKind::CreditNote {
                corrects: corrects.into(),
                reason: self.reason,
            },
            (None, Some(due_on)) => InvoiceKind::Invoice { due_on },
            (None, None) => return Err(unreadable("it has no due date")),
        };
        Ok(IssuedInvoice {
            id: self.id.into(),
            kind,
            number: receipt::number(&self.prefix, self.year, self.number),
            customer: self.customer.into(),
            customer_name: self.customer_name,
            city: self.city,
            time_zone: self.time_zone.parse().map_err(unreadable)?,
            issued_at: self.issued_at,
            total: Money::new(self.total_minor, currency),
            tax: Money::new(self.tax_minor, currency),
            open: Money::new(self.open_minor.unwrap_or_default(), currency),
            reminders: self.reminders.unwrap_or_default(),
            page_key: self.page_key,
            replaces: self.replaces.map(Into::into),
            replaced_by: self.replaced_by.map(Into::into),
        })
    }
}

#[derive(sqlx::FromRow)]
struct PaymentRow {
    id: Uuid,
    amount_minor: i64,
    method: String,
    bank_entry: Option<Uuid>,
    dispute: Option<String>,
    note: String,
    operator: Option<Uuid>,
    paid_on: NaiveDate,
    created_at: Timestamp,
}

impl InvoiceStore {
    pub async fn invoice(&self, key: &InvoiceKey) -> Result<Option<IssuedInvoice>, StoreError> {
        find(&mut *self.db.pg.pool().acquire().await?, key).await
    }

    pub async fn invoice_document(&self, id: InvoiceId) -> Result<Document, StoreError> {
        document(&mut *self.db.pg.pool().acquire().await?, id).await
    }

    /// Reads everything from one snapshot, so that the open amount agrees with the payments.
    pub async fn invoice_details(
        &self,
        key: &InvoiceKey,
    ) -> Result<Option<InvoiceDetails>, StoreError> {
        let begin = "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY";
        let mut tx = self.db.pg.pool().begin_with(begin).await?;
        let Some(invoice) = find(&mut tx, key).await? else {
            return Ok(None);
        };
        let details = InvoiceDetails {
            document: document(&mut tx, invoice.id).await?,
            credited: credited(&mut tx, invoice.id).await?,
            credit_notes: credit_notes(&mut tx, invoice.id).await?,
            payments: payments(&mut tx, &invoice).await?,
            invoice,
        };
        tx.commit().await?;
        Ok(Some(details))
    }

    /// Reads a page, the newest first, and returns the token of the next one.
    pub async fn invoices(
        &self,
        filter: &InvoiceFilter,
        page: Page,
    ) -> Result<(Vec<IssuedInvoice>, Option<PageToken>), StoreError> {
        let mut query = QueryBuilder::new(SELECT);
        if let Some(customer) = filter.customer {
            query.push(" AND i.customer = ").push_bind(customer.uuid());
        }
        if !filter.number.is_empty() {
            query.push(" AND strpos(upper(i.prefix || '-' || i.year || '-' || to_char(i.number, 'FM999999000000')), ");
            query.push_bind(filter.number.to_uppercase()).push(") > 0");
        }
        if let Some(city) = &filter.city {
            query.push(" AND i.city = ").push_bind(city.as_str());
        }
        match filter.state {
            None => &mut query,
            Some(InvoiceState::Open) => query.push(" AND b.open_minor <> 0"),
            Some(InvoiceState::Paid) => query.push(" AND b.open_minor = 0"),
            Some(InvoiceState::Overdue) => query
                .push(" AND b.open_minor > 0 AND i.due_on < (")
                .push_bind(self.db.now())
                .push(" AT TIME ZONE i.time_zone)::date"),
        };
        push_page(&mut query, &page, "i.issued_at", "i.id");
        let mut rows: Vec<Row> = query.build_query_as().fetch_all(self.db.pg.pool()).await?;
        let next = page.next_token(&mut rows, |last| PageToken {
            created_at: last.issued_at,
            id: last.id,
        });
        let invoices: Result<_, _> = rows.into_iter().map(Row::invoice).collect();
        Ok((invoices?, next))
    }
}

async fn find(
    conn: &mut PgConnection,
    key: &InvoiceKey,
) -> Result<Option<IssuedInvoice>, StoreError> {
    let mut query = QueryBuilder::new(SELECT);
    match key {
        InvoiceKey::Id(id) => query.push(" AND i.id = ").push_bind(id.uuid()),
        InvoiceKey::Page(key) => query.push(" AND i.page_key = ").push_bind(key),
    };
    let row: Option<Row> = query.build_query_as().fetch_optional(conn).await?;
    row.map(Row::invoice).transpose()
}

/// An invoice that a request names.
pub(super) async fn required(
    conn: &mut PgConnection,
    id: InvoiceId,
) -> Result<IssuedInvoice, InvoiceError> {
    let found = find(conn, &InvoiceKey::Id(id)).await?;
    Ok(found.ok_or(InvoiceRefusal::InvoiceNotFound)?)
}

/// An invoice that is known to exist.
pub(super) async fn stored(
    conn: &mut PgConnection,
    id: InvoiceId,
) -> Result<IssuedInvoice, StoreError> {
    let found = find(conn, &InvoiceKey::Id(id)).await?;
    found.ok_or_else(|| unreadable(format_args!("{id} is missing")))
}

pub(super) async fn document(
    conn: &mut PgConnection,
    id: InvoiceId,
) -> Result<Document, StoreError> {
    let Json(document) = sqlx::query_scalar("SELECT document FROM invoices WHERE id = $1")
        .bind(id.uuid())
        .fetch_one(conn)
        .await?;
    Ok(document)
}

pub(super) async fn credited(
    conn: &mut PgConnection,
    invoice: InvoiceId,
) -> Result<RideAmounts, StoreError> {
    let rows: Vec<(Uuid, i64)> = sqlx::query_as(
        "SELECT r.trip, sum(r.amount_minor)::bigint FROM invoices n JOIN credited_rides r ON r.credit_note = n.id
         WHERE n.corrects = $1 GROUP BY r.trip",
    )
    .bind(invoice.uuid())
    .fetch_all(conn)
    .await?;
    let amounts = rows.into_iter().map(|(trip, amount)| (trip.into(), amount));
    Ok(amounts.collect())
}

pub(super) async fn credit_notes(
    conn: &mut PgConnection,
    invoice: InvoiceId,
) -> Result<Vec<IssuedInvoice>, StoreError> {
    let mut query = QueryBuilder::new(SELECT);
    query.push(" AND i.corrects = ").push_bind(invoice.uuid());
    query.push(" ORDER BY i.issued_at, i.number");
    let rows: Vec<Row> = query.build_query_as().fetch_all(conn).await?;
    rows.into_iter().map(Row::invoice).collect()
}

pub(super) async fn payments(
    conn: &mut PgConnection,
    invoice: &IssuedInvoice,
) -> Result<Vec<InvoicePayment>, StoreError> {
    let rows: Vec<PaymentRow> = sqlx::query_as(
        "SELECT id, amount_minor, CASE WHEN is_moved THEN 'moved' ELSE method END AS method, bank_entry, dispute, note, operator,
                paid_on, created_at
         FROM invoice_payments WHERE invoice = $1 ORDER BY created_at, id",
    )
    .bind(invoice.id.uuid())
    .fetch_all(conn)
    .await?;
    let payment = |row: PaymentRow| {
        let method = InvoicePaymentMethod::parse(&row.method);
        Ok(InvoicePayment {
            id: row.id,
            invoice: invoice.id,
            amount: Money::new(row.amount_minor, invoice.total.currency),
            method: method.ok_or_else(|| unreadable(&row.method))?,
            bank_entry: row.bank_entry.map(Into::into),
            dispute: row.dispute,
            note: row.note,
            operator: row.operator.map(Into::into),
            paid_on: row.paid_on,
            created_at: row.created_at,
        })
    };
    rows.into_iter().map(payment).collect()
}

/// The invoices that customers still have to pay, with their numbers. An invoice also has the
/// numbers of those that it replaces, in adjacent rows.
pub(super) async fn open_numbers(
    conn: &mut PgConnection,
) -> Result<Vec<(InvoiceId, String)>, StoreError> {
    let rows: Vec<(Uuid, String, i32, i64)> = sqlx::query_as(
        "WITH RECURSIVE numbers AS (
             SELECT i.id, i.issued_at, i.replaces, i.prefix, i.year, i.number
             FROM invoice_balances b JOIN invoices i ON i.id = b.invoice WHERE b.open_minor > 0
             UNION ALL
             SELECT n.id, n.issued_at, r.replaces, r.prefix, r.year, r.number FROM numbers n JOIN invoices r ON r.id = n.replaces)
         SELECT id, prefix, year, number FROM numbers ORDER BY issued_at, id",
    )
    .fetch_all(conn)
    .await?;
    let numbers = rows
        .into_iter()
        .map(|(id, prefix, year, number)| (id.into(), receipt::number(&prefix, year, number)));
    Ok(numbers.collect())
}
