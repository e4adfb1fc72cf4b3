//! The processor's pages on which riders enter a card or pay a debt, or on which an invoice is paid,
//! and the customers as whom the processor knows riders.
//!
//! Invariant: a page has its effect once, however often it is reported: one card, or one payment in
//! the ledger.

use hexcab_pg::named;
use hexcab_types::{Currency, Money, RequestKey, RiderId, Timestamp, id::InvoiceId};
use sqlx::PgConnection;
use uuid::Uuid;

use super::{CardStore, cards};
use crate::{
    cards::{domain::debt_payment::Payer, journal},
    database::{RequestError, StoreError, requests, submit},
    intents::domain::ProcessorId,
    invoices::hooks::record_card_payment,
    processor::checkout::{EnteredCard, SessionState},
};

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StartedSession {
    pub id: String,
    pub url: String,
    /// What the rider has to pay; `None` if they enter a card.
    pub price: Option<Money>,
}

/// The columns that say who uses a page.
#[derive(Clone, Copy, Default, sqlx::FromRow)]
pub(super) struct PayerColumns {
    rider: Option<Uuid>,
    customer: Option<Uuid>,
    invoice: Option<Uuid>,
}

impl PayerColumns {
    fn new(payer: Payer) -> Self {
        match payer {
            Payer::Rider(rider) => Self {
                rider: Some(rider.uuid()),
                ..Self::default()
            },
            Payer::Customer { customer, invoice } => Self {
                rider: None,
                customer: Some(customer.uuid()),
                invoice: Some(invoice.uuid()),
            },
        }
    }

    pub(super) fn payer(self) -> Result<Payer, StoreError> {
        match (self.rider, self.customer.zip(self.invoice)) {
            (Some(rider), _) => Ok(Payer::Rider(rider.into())),
            (None, Some((customer, invoice))) => Ok(Payer::Customer {
                customer: customer.into(),
                invoice: invoice.into(),
            }),
            (None, None) => Err(StoreError::Unreadable("a page without a payer".to_owned())),
        }
    }
}

#[derive(sqlx::FromRow)]
struct Row {
    id: Uuid,
    #[sqlx(flatten)]
    payer: PayerColumns,
    processor_id: String,
    url: String,
    return_url: String,
    currency: Option<String>,
    amount_minor: Option<i64>,
    ended_at: Option<Timestamp>,
}

const COLUMNS: &str =
    "id, rider, customer, invoice, processor_id, url, return_url, currency, amount_minor, ended_at";

impl Row {
    fn started(self) -> Result<StartedSession, StoreError> {
        let price = self
            .amount_minor
            .zip(self.currency)
            .map(|(minor, currency)| {
                let currency: Currency = currency
                    .parse()
                    .map_err(|_| StoreError::Unreadable(format!("session {}", self.id)))?;
                Ok::<_, StoreError>(Money::new(minor, currency))
            });
        Ok(StartedSession {
            id: self.processor_id,
            url: self.url,
            price: price.transpose()?,
        })
    }
}

impl CardStore {
    /// Returns the customer as whom the processor knows a rider.
    pub async fn customer(&self, rider: RiderId) -> Result<Option<String>, StoreError> {
        let customer = sqlx::query_scalar("SELECT processor_id FROM customers WHERE rider = $1")
            .bind(rider.uuid())
            .fetch_optional(self.db.pg.pool())
            .await?;
        Ok(customer)
    }

    /// Stores the customer of a rider, and returns the one that counts, because a concurrent
    /// request may have created another one.
    pub async fn insert_customer(
        &self,
        rider: RiderId,
        customer: &str,
    ) -> Result<String, StoreError> {
        let stored = sqlx::query_scalar(
            "INSERT INTO customers (rider, processor_id) VALUES ($1, $2)
             ON CONFLICT ON CONSTRAINT one_customer_per_rider DO UPDATE SET rider = excluded.rider RETURNING processor_id",
        )
        .bind(rider.uuid())
        .bind(customer)
        .fetch_one(self.db.pg.pool())
        .await?;
        Ok(stored)
    }

    /// Returns the page that an earlier request with this key started.
    ///
    /// # Errors
    /// Fails if the key belongs to another request, or the database request fails.
    pub async fn started_session(
        &self,
        key: &RequestKey,
    ) -> Result<Option<StartedSession>, RequestError> {
        let mut conn = self.db.pg.pool().acquire().await?;
        let Some(row) = by_request(&mut conn, key.id.uuid()).await? else {
            return Ok(None);
        };
        requests::replay(&mut conn, key).await??;
        Ok(Some(row.started()?))
    }

    /// Stores a page that the processor has created for a request.
    ///
    /// # Errors
    /// Fails if the key belongs to another request, or the database request fails.
    pub async fn insert_session(
        &self,
        key: &RequestKey,
        payer: Payer,
        session: &StartedSession,
        return_url: &str,
    ) -> Result<StartedSession, RequestError> {
        let now = self.db.clock.now();
        let payer = PayerColumns::new(payer);
        self.db.pg
            .idempotent("payment.checkout", |mut tx| async move {
                if requests::claim(&mut tx, key, now).await? {
                    named!(
                        query,
                        "INSERT INTO checkout_sessions (id, rider, customer, invoice, processor_id, url, return_url, currency, amount_minor)
                         VALUES ($id, $rider, $customer, $invoice, $processor_id, $url, $return_url, $currency, $amount_minor)",
                        id = key.id.uuid(),
                        rider = payer.rider,
                        customer = payer.customer,
                        invoice = payer.invoice,
                        processor_id = &session.id,
                        url = &session.url,
                        return_url,
                        currency = session.price.map(|price| price.currency.code()),
                        amount_minor = session.price.map(|price| price.minor),
                    )
                    .execute(&mut *tx)
                    .await?;
                    requests::store_created(&mut tx, key, &[key.id.uuid()]).await?;
                    return Ok(session.clone());
                }
                requests::replay(&mut tx, key).await??;
                let stored = by_request(&mut tx, key.id.uuid()).await?;
                let missing = || StoreError::Unreadable(format!("session of request {}", key.id));
                Ok(stored.ok_or_else(missing)?.started()?)
            })
            .await
    }

    /// Returns the pages of a rider that may still be used, at most `limit`: those for debts first,
    /// because a paid debt counts until its page is read, and then the newest.
    pub async fn open_sessions(
        &self,
        rider: RiderId,
        limit: i64,
    ) -> Result<Vec<StartedSession>, StoreError> {
        let sql = format!(
            "SELECT {COLUMNS} FROM checkout_sessions WHERE rider = $1 AND ended_at IS NULL
             ORDER BY amount_minor IS NULL, created_at DESC LIMIT $2"
        );
        let rows: Vec<Row> = sqlx::query_as(sqlx::AssertSqlSafe(sql))
            .bind(rider.uuid())
            .bind(limit)
            .fetch_all(self.db.pg.pool())
            .await?;
        rows.into_iter().map(Row::started).collect()
    }

    /// Returns the page on which a rider can pay their debt in this currency.
    pub async fn open_debt_page(
        &self,
        rider: RiderId,
        currency: Currency,
    ) -> Result<Option<StartedSession>, StoreError> {
        let sql = format!(
            "SELECT {COLUMNS} FROM checkout_sessions WHERE rider = $1 AND currency = $2 AND ended_at IS NULL"
        );
        let row: Option<Row> = sqlx::query_as(sqlx::AssertSqlSafe(sql))
            .bind(rider.uuid())
            .bind(currency.code())
            .fetch_optional(self.db.pg.pool())
            .await?;
        row.map(Row::started).transpose()
    }

    /// Returns the page on which an invoice can be paid, and where the payer continues afterwards.
    pub async fn open_invoice_page(
        &self,
        invoice: InvoiceId,
    ) -> Result<Option<(StartedSession, String)>, StoreError> {
        let sql = format!(
            "SELECT {COLUMNS} FROM checkout_sessions WHERE invoice = $1 AND ended_at IS NULL"
        );
        let row: Option<Row> = sqlx::query_as(sqlx::AssertSqlSafe(sql))
            .bind(invoice.uuid())
            .fetch_optional(self.db.pg.pool())
            .await?;
        let page = row.map(|row| {
            let return_url = row.return_url.clone();
            Ok((row.started()?, return_url))
        });
        page.transpose()
    }

    /// Returns the processor's ids of open pages for invoices, at most `limit`, in random order.
    pub async fn open_invoice_pages(&self, limit: i64) -> Result<Vec<String>, StoreError> {
        let pages = sqlx::query_scalar(
            "SELECT processor_id FROM checkout_sessions WHERE invoice IS NOT NULL AND ended_at IS NULL ORDER BY random() LIMIT $1",
        )
        .bind(limit)
        .fetch_all(self.db.pg.pool())
        .await?;
        Ok(pages)
    }

    /// Applies the state of a page that was read from the processor. Returns whether this changed
    /// anything.
    pub async fn apply_session(
        &self,
        processor_id: &str,
        state: &SessionState,
    ) -> Result<bool, StoreError> {
        let now = self.db.clock.now();
        let card = Uuid::now_v7();
        self.db
            .pg
            .serializable("payment.apply_checkout", |mut tx| async move {
                let sql = format!(
                    "SELECT {COLUMNS} FROM checkout_sessions WHERE processor_id = $1 FOR UPDATE"
                );
                let row: Option<Row> = sqlx::query_as(sqlx::AssertSqlSafe(sql))
                    .bind(processor_id)
                    .fetch_optional(&mut *tx)
                    .await?;
                let Some(row) = row.filter(|row| row.ended_at.is_none()) else {
                    return Ok(false);
                };
                let payment = match state {
                    SessionState::Open { .. } => return Ok(false),
                    SessionState::Expired => None,
                    SessionState::CardSaved(entered) => {
                        save_card(&mut tx, &row, entered, card).await?;
                        None
                    }
                    SessionState::Paid { payment, amount } => {
                        save_payment(&mut tx, &row, *amount, now).await?;
                        Some(payment)
                    }
                };
                end(&mut tx, row.id, payment).await?;
                Ok(true)
            })
            .await
    }
}

async fn by_request(conn: &mut PgConnection, id: Uuid) -> Result<Option<Row>, StoreError> {
    let sql = format!("SELECT {COLUMNS} FROM checkout_sessions WHERE id = $1");
    Ok(sqlx::query_as(sqlx::AssertSqlSafe(sql))
        .bind(id)
        .fetch_optional(conn)
        .await?)
}

async fn save_payment(
    conn: &mut PgConnection,
    session: &Row,
    amount: Money,
    now: Timestamp,
) -> Result<(), StoreError> {
    match session.payer.payer()? {
        Payer::Rider(rider) => {
            let transfers = journal::paid(session.id.into(), rider, amount, now);
            submit(conn, &transfers).await
        }
        Payer::Customer { invoice, .. } => {
            record_card_payment(conn, session.id, invoice, amount, now).await
        }
    }
}

async fn save_card(
    conn: &mut PgConnection,
    session: &Row,
    entered: &EnteredCard,
    id: Uuid,
) -> Result<(), StoreError> {
    let unreadable = || StoreError::Unreadable(format!("session {}", session.id));
    let rider = session.payer.rider.ok_or_else(unreadable)?;
    sqlx::query(
        "INSERT INTO cards (id, rider, processor_id, brand, last4, expiry_month, expiry_year, return_url)
         VALUES ($1, $2, $3, $4, $5, $6, $7, $8) ON CONFLICT ON CONSTRAINT one_card_per_processor_method DO NOTHING",
    )
    .bind(id)
    .bind(rider)
    .bind(&entered.id)
    .bind(&entered.brand)
    .bind(&entered.last4)
    .bind(entered.expiry_month)
    .bind(entered.expiry_year)
    .bind(&session.return_url)
    .execute(&mut *conn)
    .await?;
    cards::choose_default(conn, rider.into()).await
}

async fn end(
    conn: &mut PgConnection,
    id: Uuid,
    payment: Option<&ProcessorId>,
) -> Result<(), StoreError> {
    sqlx::query("UPDATE checkout_sessions SET ended_at = now(), payment = $2 WHERE id = $1")
        .bind(id)
        .bind(payment.map(|payment| payment.0.as_str()))
        .execute(conn)
        .await?;
    Ok(())
}
