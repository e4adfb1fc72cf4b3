//! Customers, their cards, and the pages on which they enter a card or pay.
//!
//! Invariants: a page is used once; a detached card cannot be used or attached again.

use hexcab_pg::{PgError, named};
use hexcab_types::Timestamp;
use sqlx::{PgConnection, types::Json};

use super::{ChangeResult, Ids, Store, events, events::NewEvent, payments};
use crate::{
    operation::{Cardholder, Metadata, NewPayment, NewSession, fields::invalid},
    response::ApiResponse,
    test_card::TestCard,
};

#[derive(Debug, Clone, PartialEq, Eq, sqlx::FromRow)]
pub struct PaymentMethod {
    /// The id: `pm_…`.
    pub id: String,
    /// The customer; `None` if the card was detached.
    pub customer: Option<String>,
    /// Stripe's test payment method that the card behaves like.
    pub test_card: String,
    /// 1 to 12.
    pub exp_month: i16,
    /// Four digits.
    pub exp_year: i16,
    /// Real time.
    pub created_at: Timestamp,
}

/// A page on which a customer enters a card or pays.
#[derive(Debug, Clone, PartialEq, Eq, sqlx::FromRow)]
pub struct Session {
    /// The id: `cs_…`.
    pub id: String,
    /// `setup` or `payment`.
    pub mode: String,
    /// `open`, `complete` or `expired`.
    pub status: String,
    /// `None` for a guest.
    pub customer: Option<String>,
    pub url: String,
    /// Where the customer continues afterwards.
    pub success_url: String,
    /// Where the customer continues if they change their mind.
    pub cancel_url: Option<String>,
    /// What the customer has to pay, in minor units.
    pub amount: Option<i64>,
    /// The ISO 4217 code in lower case.
    pub currency: Option<String>,
    pub description: Option<String>,
    pub metadata: Json<Metadata>,
    /// The card that the customer entered on a page with the mode `setup`.
    pub payment_method: Option<String>,
    /// The payment that the customer made on a page with the mode `payment`.
    pub payment_intent: Option<String>,
    /// Real time.
    pub created_at: Timestamp,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct EnteredCard {
    pub card: TestCard,
    /// 1 to 12.
    pub exp_month: i16,
    /// Four digits.
    pub exp_year: i16,
}

/// What happened to the card that a customer entered.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum PageResult {
    /// It was accepted. The customer continues at this address.
    Done(String),
    /// The payment was declined with this code. The customer can enter another card.
    Declined(String),
    /// The page was used before, or has expired.
    Closed,
}

/// The columns of [`Session`]. A page expires after a day.
const SESSION: &str = "id, mode, customer, url, success_url, cancel_url, amount, currency, description, metadata, \
    payment_method, payment_intent, created_at, \
    CASE WHEN status = 'open' AND created_at < now() - interval '1 day' THEN 'expired' ELSE status END AS status";
const METHOD: &str = "id, customer, test_card, exp_month, exp_year, created_at";

impl Store {
    pub async fn session(&self, id: &str) -> Result<Option<Session>, PgError> {
        session(&mut *self.pg.pool().acquire().await?, id, "").await
    }

    pub async fn payment_method(&self, id: &str) -> Result<Option<PaymentMethod>, PgError> {
        payment_method(&mut *self.pg.pool().acquire().await?, id).await
    }

    /// Saves or charges the card that a customer entered on a page. Returns `None` if there is no
    /// such page.
    pub async fn submit(
        &self,
        page: &str,
        entered: EnteredCard,
        now: Timestamp,
    ) -> Result<Option<PageResult>, PgError> {
        let ids = &Ids::new();
        self.transaction("sandbox.submit", |mut tx| async move {
            let Some(open) = session(&mut tx, page, "FOR UPDATE").await? else {
                return Ok(None);
            };
            if open.status != "open" {
                return Ok(Some(PageResult::Closed));
            }
            let result = match open.amount {
                None => save_card(&mut tx, &open, entered, ids, now).await?,
                Some(amount) => match pay(&mut tx, &open, amount, entered, ids, now).await? {
                    Ok(payment) => ("payment_intent", payment),
                    Err(code) => return Ok(Some(PageResult::Declined(code))),
                },
            };
            let (column, id) = result;
            let sql = format!(
                "UPDATE checkout_sessions SET status = 'complete', {column} = $2 WHERE id = $1"
            );
            sqlx::query(sqlx::AssertSqlSafe(sql))
                .bind(page)
                .bind(id)
                .execute(&mut *tx)
                .await?;
            let done = session(&mut tx, page, "").await?.unwrap_or(open);
            let event = NewEvent::of_session("checkout.session.completed", done.json(None));
            events::append(&mut tx, ids, event, self.sends_webhooks, now).await?;
            Ok(Some(PageResult::Done(done.success_url)))
        })
        .await
    }
}

async fn session(
    conn: &mut PgConnection,
    id: &str,
    lock: &str,
) -> Result<Option<Session>, PgError> {
    let sql = format!("SELECT {SESSION} FROM checkout_sessions WHERE id = $1 {lock}");
    Ok(sqlx::query_as(sqlx::AssertSqlSafe(sql))
        .bind(id)
        .fetch_optional(conn)
        .await?)
}

pub(super) async fn payment_method(
    conn: &mut PgConnection,
    id: &str,
) -> Result<Option<PaymentMethod>, PgError> {
    let sql = format!("SELECT {METHOD} FROM payment_methods WHERE id = $1");
    Ok(sqlx::query_as(sqlx::AssertSqlSafe(sql))
        .bind(id)
        .fetch_optional(conn)
        .await?)
}

/// Saves the card for the customer of the page. Returns the column of the session and the card's
/// id.
async fn save_card(
    conn: &mut PgConnection,
    page: &Session,
    entered: EnteredCard,
    ids: &Ids,
    now: Timestamp,
) -> Result<(&'static str, String), PgError> {
    let id = ids.object("pm");
    sqlx::query(
        "INSERT INTO payment_methods (id, customer, test_card, exp_month, exp_year, created_at) VALUES ($1, $2, $3, $4, $5, $6)",
    )
    .bind(&id)
    .bind(&page.customer)
    .bind(entered.card.method)
    .bind(entered.exp_month)
    .bind(entered.exp_year)
    .bind(now)
    .execute(conn)
    .await?;
    Ok(("payment_method", id))
}

/// Charges the card. Returns the payment's id, or the decline code.
async fn pay(
    conn: &mut PgConnection,
    page: &Session,
    amount: i64,
    entered: EnteredCard,
    ids: &Ids,
    now: Timestamp,
) -> Result<Result<String, String>, PgError> {
    let new = NewPayment {
        amount,
        currency: page.currency.clone().unwrap_or_default(),
        payment_method: entered.card.method.to_owned(),
        customer: page.customer.clone(),
        cardholder: Cardholder::Confirmed,
        manual: false,
        can_increment: false,
        metadata: page.metadata.0.clone(),
        decline: None,
    }
    .with_test_card(entered.card.method);
    payments::create(conn, &new, ids, "", now).await?;
    Ok(match new.decline {
        Some(code) => Err(code),
        None => Ok(ids.object("pi")),
    })
}

pub(super) async fn create_customer(
    conn: &mut PgConnection,
    metadata: &Metadata,
    ids: &Ids,
    now: Timestamp,
) -> Result<ChangeResult, PgError> {
    let id = ids.object("cus");
    sqlx::query("INSERT INTO customers (id, metadata, created_at) VALUES ($1, $2, $3)")
        .bind(&id)
        .bind(Json(metadata))
        .bind(now)
        .execute(conn)
        .await?;
    let customer = serde_json::json!({
        "id": id,
        "object": "customer",
        "created": now.timestamp(),
        "livemode": false,
        "metadata": metadata,
    });
    Ok(ApiResponse::ok(customer).into())
}

pub(super) async fn delete_customer(
    conn: &mut PgConnection,
    id: &str,
    now: Timestamp,
) -> Result<ChangeResult, PgError> {
    let deleted = sqlx::query(
        "UPDATE customers SET deleted_at = $2, metadata = '{}' WHERE id = $1 AND deleted_at IS NULL",
    )
    .bind(id)
    .bind(now)
    .execute(&mut *conn)
    .await?;
    if deleted.rows_affected() == 0 {
        return Ok(ApiResponse::missing("customer", id).into());
    }
    sqlx::query("UPDATE payment_methods SET customer = NULL WHERE customer = $1")
        .bind(id)
        .execute(conn)
        .await?;
    let answer = serde_json::json!({"id": id, "object": "customer", "deleted": true});
    Ok(ApiResponse::ok(answer).into())
}

pub(super) async fn create_session(
    conn: &mut PgConnection,
    new: &NewSession,
    ids: &Ids,
    pages_url: &str,
    now: Timestamp,
) -> Result<ChangeResult, PgError> {
    if let Some(customer) = &new.customer {
        let known: Option<String> =
            sqlx::query_scalar("SELECT id FROM customers WHERE id = $1 AND deleted_at IS NULL")
                .bind(customer)
                .fetch_optional(&mut *conn)
                .await?;
        if known.is_none() {
            return Ok(ApiResponse::missing("customer", customer).into());
        }
    }
    let id = ids.object("cs_test");
    let price = new.price.as_ref();
    named!(
        query,
        "INSERT INTO checkout_sessions (id, mode, customer, url, success_url, cancel_url, amount, currency, description, metadata,
                                        created_at)
         VALUES ($id, $mode, $customer, $url, $success_url, $cancel_url, $amount, $currency, $description, $metadata, $now)",
        id = &id,
        mode = if price.is_some() { "payment" } else { "setup" },
        customer = &new.customer,
        url = format!("{pages_url}/checkout/{id}"),
        success_url = &new.success_url,
        cancel_url = &new.cancel_url,
        amount = price.map(|price| price.amount),
        currency = price.map(|price| &price.currency),
        description = price.map(|price| &price.description),
        metadata = Json(&new.metadata),
        now,
    )
    .execute(&mut *conn)
    .await?;
    answer(conn, &id).await
}

pub(super) async fn expire_session(
    conn: &mut PgConnection,
    id: &str,
) -> Result<ChangeResult, PgError> {
    let expired = sqlx::query(
        "UPDATE checkout_sessions SET status = 'expired' WHERE id = $1 AND status = 'open'",
    )
    .bind(id)
    .execute(&mut *conn)
    .await?;
    match session(conn, id, "").await? {
        Some(page) if expired.rows_affected() == 0 => {
            Ok(ApiResponse::unexpected_state("expire", &page.status).into())
        }
        Some(_) | None => answer(conn, id).await,
    }
}

async fn answer(conn: &mut PgConnection, id: &str) -> Result<ChangeResult, PgError> {
    Ok(match session(conn, id, "").await? {
        Some(page) => ApiResponse::ok(page.json(None)).into(),
        None => ApiResponse::missing("checkout.session", id).into(),
    })
}

pub(super) async fn detach(conn: &mut PgConnection, id: &str) -> Result<ChangeResult, PgError> {
    let detached = sqlx::query(
        "UPDATE payment_methods SET customer = NULL WHERE id = $1 AND customer IS NOT NULL",
    )
    .bind(id)
    .execute(&mut *conn)
    .await?;
    Ok(match payment_method(conn, id).await? {
        Some(method) if detached.rows_affected() == 1 => ApiResponse::ok(method.json()).into(),
        Some(_) => {
            let problem = "is not attached to a customer, so it cannot be detached";
            invalid("payment_method", problem).into()
        }
        None => ApiResponse::missing("payment_method", id).into(),
    })
}
