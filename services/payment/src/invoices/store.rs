//! Invoices and credit notes. One transaction gives a document its number, marks its rides, posts
//! its transfers and writes the event for its e-mail. If it fails, no number is used.
//!
//! - [`issue`]: invoices; [`credit_notes`]: credit notes; [`numbers`]: their common series
//! - [`corrections`]: a credit note and a new invoice that replace a wrong one
//! - [`payments`]: payments by hand and by card; [`chargebacks`]: those that a bank takes back
//! - `bank_import`, `bank_entries`, `reversals`, `bank_layouts`: transfers in bank statements
//! - [`mails`]: reminders, and sending a document again
//! - [`reads`]: what requests and lists read

use hexcab_pg::PgError;
use hexcab_types::{RequestKey, Timestamp};
use sqlx::PgConnection;
use uuid::Uuid;

use super::domain::InvoiceRefusal;
use crate::database::{Database, StoreError};
pub use issue::UninvoicedRides;
pub use reads::{InvoiceDetails, InvoiceFilter, InvoiceKey, InvoiceState};

mod bank_entries;
mod bank_import;
mod bank_layouts;
pub(super) mod chargebacks;
pub(crate) mod corrections;
pub(crate) mod credit_notes;
pub(crate) mod issue;
mod mails;
mod numbers;
pub(super) mod payments;
pub(crate) mod reads;
mod reversals;

pub use corrections::NewCorrection;
pub use credit_notes::NewCreditNote;

/// The invoices in the database.
#[derive(Debug, Clone)]
pub struct InvoiceStore {
    db: Database,
}

impl InvoiceStore {
    pub const fn new(db: Database) -> Self {
        Self { db }
    }

    /// The city's time.
    pub fn now(&self) -> Timestamp {
        self.db.now()
    }
}

/// Why a request about an invoice failed.
#[derive(Debug, thiserror::Error)]
pub enum InvoiceError {
    /// The refusal is stored, so a repeated request is refused in the same way.
    #[error("{}", .0.message())]
    Refused(InvoiceRefusal),
    #[error(transparent)]
    Store(#[from] StoreError),
}

impl From<InvoiceRefusal> for InvoiceError {
    fn from(refusal: InvoiceRefusal) -> Self {
        Self::Refused(refusal)
    }
}

impl From<sqlx::Error> for InvoiceError {
    fn from(error: sqlx::Error) -> Self {
        Self::Store(error.into())
    }
}

/// The id of what a request has created or changed, or its refusal.
type RequestAnswer = Result<Uuid, InvoiceRefusal>;

/// Claims the request. Returns the answer if the request was made before.
async fn earlier_answer(
    conn: &mut PgConnection,
    key: &RequestKey,
    now: Timestamp,
) -> Result<Option<RequestAnswer>, PgError> {
    if hexcab_pg::requests::claim(conn, key, now).await? {
        return Ok(None);
    }
    let query = "SELECT body_hash, refusal, made[1] FROM requests WHERE request_id = $1";
    let answer = hexcab_pg::requests::replay(conn, key, query, InvoiceRefusal::parse);
    answer.await.map(Some)
}

/// Stores the answer to a claimed request. The transaction is also committed after a refusal, so
/// nothing may be written before one.
async fn store_answer(
    conn: &mut PgConnection,
    key: &RequestKey,
    result: Result<Uuid, InvoiceError>,
) -> Result<RequestAnswer, StoreError> {
    match result {
        Ok(id) => {
            sqlx::query("UPDATE requests SET made = ARRAY[$2] WHERE request_id = $1")
                .bind(key.id.uuid())
                .bind(id)
                .execute(conn)
                .await?;
            Ok(Ok(id))
        }
        Err(InvoiceError::Refused(refusal)) => {
            hexcab_pg::requests::store_refusal(conn, key, refusal.as_str()).await?;
            Ok(Err(refusal))
        }
        Err(InvoiceError::Store(error)) => Err(error),
    }
}

fn unreadable(error: impl std::fmt::Display) -> StoreError {
    StoreError::Unreadable(format!("an invoice: {error}"))
}
