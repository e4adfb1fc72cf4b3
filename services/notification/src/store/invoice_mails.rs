//! E-mails with invoices that wait to be sent. The replica that sends one holds a lease on it.

use std::time::Duration;

use hexcab_bus::Incoming;
use hexcab_pg::{PgError, Tx};
use hexcab_proto::payment::v1::InvoiceMailRequested;
use hexcab_types::Timestamp;
use prost::Message as _;
use uuid::Uuid;

use super::{Store, invalid_row, readable};
use crate::{consumer::CONSUMER, domain::channel::Channel};

/// How long attempts are repeated. After that, an operator must send the invoice again.
const KEPT: Duration = Duration::from_secs(7 * 24 * 3_600);

/// An e-mail that must be sent now.
#[derive(Debug, Clone, PartialEq)]
pub struct InvoiceMail {
    /// Its id, which is the same in all attempts.
    pub id: Uuid,
    pub request: InvoiceMailRequested,
    /// The number of this attempt, from 1.
    pub attempt: i32,
    pub expires_at: Timestamp,
}

#[derive(sqlx::FromRow)]
struct MailRow {
    event_id: Uuid,
    request: Vec<u8>,
    attempts: i32,
    expire_time: Timestamp,
}

impl TryFrom<MailRow> for InvoiceMail {
    type Error = PgError;

    fn try_from(row: MailRow) -> Result<Self, PgError> {
        Ok(Self {
            id: row.event_id,
            request: InvoiceMailRequested::decode(&*row.request).map_err(invalid_row)?,
            attempt: row.attempts,
            expires_at: row.expire_time,
        })
    }
}

impl Store {
    /// Whether a server for e-mail is configured.
    pub fn sends_mail(&self) -> bool {
        self.channels.contains(&Channel::Email)
    }

    /// Stores the e-mail of an event. An event that was handled before changes nothing.
    pub async fn add_invoice_mail(
        &self,
        event: &Incoming,
        request: &InvoiceMailRequested,
        now: Timestamp,
    ) -> Result<(), PgError> {
        let request = request.encode_to_vec();
        self.pg
            .single_statement("notification.add_invoice_mail", || {
                sqlx::query(
                    "WITH event AS (INSERT INTO inbox (consumer, event_id, kind, subject) VALUES ($1, $2, $3, $4) \
                     ON CONFLICT DO NOTHING RETURNING event_id) \
                     INSERT INTO invoice_mails (event_id, request, due_time, expire_time) SELECT event_id, $5, $6, $7 FROM event",
                )
                .bind(CONSUMER)
                .bind(event.id.uuid())
                .bind(&event.kind)
                .bind(&event.subject)
                .bind(&request)
                .bind(now)
                .bind(now + KEPT)
            })
            .await?;
        Ok(())
    }

    /// Takes up to `many` e-mails that are due. Nobody else gets them during the lease.
    pub async fn claim_invoice_mails(
        &self,
        now: Timestamp,
        lease: Duration,
        many: i64,
    ) -> Result<Vec<InvoiceMail>, PgError> {
        let claim = |mut tx: Tx| async move {
            let rows: Vec<MailRow> = sqlx::query_as(
                "WITH taken AS MATERIALIZED (SELECT event_id FROM invoice_mails WHERE due_time <= $1 \
                 ORDER BY due_time LIMIT $3 FOR UPDATE SKIP LOCKED) \
                 UPDATE invoice_mails m SET due_time = $2, attempts = attempts + 1 FROM taken WHERE m.event_id = taken.event_id \
                 RETURNING m.event_id, m.request, m.attempts, m.expire_time",
            )
            .bind(now)
            .bind(now + lease)
            .bind(many)
            .fetch_all(&mut *tx)
            .await?;
            Ok::<_, PgError>(rows)
        };
        let claimed = self
            .pg
            .serializable("notification.claim_invoice_mails", claim);
        Ok(readable(claimed.await?))
    }

    pub async fn next_invoice_mail(&self) -> Result<Option<Timestamp>, PgError> {
        let next = sqlx::query_scalar("SELECT min(due_time) FROM invoice_mails");
        Ok(next.fetch_one(self.pg.pool()).await?)
    }

    /// Sends an e-mail again at this time.
    pub async fn retry_invoice_mail(&self, id: Uuid, at: Timestamp) -> Result<(), PgError> {
        sqlx::query("UPDATE invoice_mails SET due_time = $2 WHERE event_id = $1")
            .bind(id)
            .bind(at)
            .execute(self.pg.pool())
            .await?;
        Ok(())
    }

    pub async fn delete_invoice_mail(&self, id: Uuid) -> Result<(), PgError> {
        sqlx::query("DELETE FROM invoice_mails WHERE event_id = $1")
            .bind(id)
            .execute(self.pg.pool())
            .await?;
        Ok(())
    }
}
