//! Gives an invoice or a credit note the next number of its series, and stores it.

use chrono::Datelike as _;
use hexcab_invoice::{Document, Kind};
use hexcab_pg::named;
use hexcab_types::{OperatorId, Timestamp, id::InvoiceId};
use sqlx::{PgConnection, types::Json};
use uuid::Uuid;

use crate::{
    database::{StoreError, numbers::next_number},
    invoices::domain::{
        draft::{Numbering, Parties},
        local_date,
    },
    receipts::domain as receipt,
};

const NEXT_NUMBER: &str = next_number!("invoice_series");

/// A number that this transaction has counted. It cannot commit without a document for it.
pub struct CountedNumber<'a> {
    parties: &'a Parties,
    prefix: String,
    year: i32,
    number: i64,
    issued_at: Timestamp,
}

impl<'a> CountedNumber<'a> {
    pub async fn next(
        conn: &mut PgConnection,
        parties: &'a Parties,
        now: Timestamp,
    ) -> Result<Self, StoreError> {
        let year = local_date(now, parties.issuer.time_zone).year();
        let (prefix, number, issued_at) = sqlx::query_as(NEXT_NUMBER)
            .bind(&parties.issuer.prefix)
            .bind(year)
            .bind(now)
            .fetch_one(conn)
            .await?;
        Ok(Self {
            parties,
            prefix,
            year,
            number,
            issued_at,
        })
    }

    pub fn numbering(&self) -> Numbering {
        Numbering {
            number: receipt::number(&self.prefix, self.year, self.number),
            issued_on: local_date(self.issued_at, self.parties.issuer.time_zone),
        }
    }

    /// Stores the document with this number. `earlier` is the invoice that a credit note corrects,
    /// or that an invoice replaces.
    pub async fn insert(
        self,
        conn: &mut PgConnection,
        document: &Document,
        earlier: Option<InvoiceId>,
        operator: Option<OperatorId>,
    ) -> Result<InvoiceId, StoreError> {
        let id = Uuid::now_v7();
        let (due_on, reason, corrects, replaces) = match &document.header.kind {
            Kind::Invoice { due_on } => (Some(*due_on), "", None, earlier),
            Kind::CreditNote { reason, .. } => (None, reason.as_str(), earlier, None),
        };
        named!(
            query,
            "INSERT INTO invoices (id, corrects, customer, customer_name, city, time_zone, prefix, year, number, issued_at, due_on,
                                   currency, total_minor, tax_minor, reason, operator, page_key, document, replaces)
             VALUES ($id, $corrects, $customer, $customer_name, $city, $time_zone, $prefix, $year, $number, $issued_at, $due_on,
                     $currency, $total_minor, $tax_minor, $reason, $operator, $page_key, $document, $replaces)",
            id = id,
            corrects = corrects.map(InvoiceId::uuid),
            customer = self.parties.customer.id.uuid(),
            customer_name = &document.header.buyer.name,
            city = &self.parties.customer.city,
            time_zone = self.parties.issuer.time_zone.name(),
            prefix = &self.prefix,
            year = self.year,
            number = self.number,
            issued_at = self.issued_at,
            due_on = due_on,
            currency = document.header.currency.code(),
            total_minor = document.gross_minor,
            tax_minor = document.tax_minor,
            reason = reason,
            operator = operator.map(OperatorId::uuid),
            // The key is the only secret in the address of the page, so it must not be guessable.
            page_key = hex::encode(rand::random::<[u8; 16]>()),
            document = Json(document),
            replaces = replaces.map(InvoiceId::uuid),
        )
        .execute(conn)
        .await?;
        Ok(id.into())
    }
}
