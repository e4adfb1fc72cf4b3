//! Reads what our rows say about the payments of an intent, and whether the ledger agrees with
//! them.
//!
//! Invariant: the data of one intent is read in one query, so it is consistent.

use std::collections::HashMap;

use hexcab_ledger::{Account, Balance};
use hexcab_pg::Pg;
use hexcab_types::{Currency, IntentId};
use serde::Deserialize;
use sqlx::types::Json;
use uuid::Uuid;

use super::compare::{ExpectedState, OurDispute, OurPayment, OurRecords, OurRefund};
use crate::{
    database::StoreError,
    intents::domain::{self, Purpose},
    processor::DisputeStatus,
};

#[derive(Debug, Clone)]
pub struct Books {
    pg: Pg,
}

#[derive(Debug, sqlx::FromRow)]
struct Row {
    id: Uuid,
    state: String,
    currency: String,
    held_minor: i64,
    captured_minor: i64,
    processor_id: Option<String>,
    busy: bool,
    extras: Json<Vec<AdditionalCharge>>,
    refunds: Json<Vec<Refund>>,
    disputes: Json<Vec<Dispute>>,
}

#[derive(Debug, Deserialize)]
struct AdditionalCharge {
    id: Uuid,
    kind: String,
    state: String,
    payment: Option<String>,
    amount: i64,
}

#[derive(Debug, Deserialize)]
pub(super) struct Refund {
    id: Uuid,
    state: String,
    refund: Option<String>,
    payment: Option<String>,
    amount: i64,
}

#[derive(Debug, Deserialize)]
pub(super) struct Dispute {
    id: String,
    state: String,
    amount: i64,
}

impl Books {
    pub const fn new(pg: Pg) -> Self {
        Self { pg }
    }

    pub(super) fn pool(&self) -> &sqlx::PgPool {
        self.pg.pool()
    }

    /// Returns our records of these trips and debt payments. Unknown ids are left out.
    ///
    /// # Errors
    /// Fails if the database request fails or a row is invalid.
    pub async fn records(
        &self,
        purposes: &[Purpose],
    ) -> Result<HashMap<Purpose, OurRecords>, StoreError> {
        let mut trips = Vec::new();
        let mut debts = Vec::new();
        for purpose in purposes {
            match purpose {
                Purpose::Trip(intent) => trips.push(intent.uuid()),
                Purpose::Debt(payment) => debts.push(payment.uuid()),
            }
        }
        let mut records = self.trip_records(trips).await?;
        if !debts.is_empty() {
            records.extend(self.debt_payment_records(debts).await?);
        }
        Ok(records
            .into_iter()
            .map(|ours| (ours.purpose, ours))
            .collect())
    }

    async fn trip_records(&self, ids: Vec<Uuid>) -> Result<Vec<OurRecords>, StoreError> {
        let rows: Vec<Row> = sqlx::query_as(
            "SELECT i.id, i.state, i.currency, i.held_minor, i.captured_minor, i.processor_id,
                    EXISTS (SELECT FROM work w WHERE w.intent = i.id AND w.finished_at IS NULL) AS busy,
                    coalesce((SELECT jsonb_agg(jsonb_build_object('id', x.id, 'kind', x.kind, 'state', x.state,
                                                                  'payment', x.processor_id, 'amount', x.amount_minor))
                              FROM extras x WHERE x.intent = i.id), '[]') AS extras,
                    coalesce((SELECT jsonb_agg(jsonb_build_object('id', r.id, 'state', r.state, 'refund', r.processor_id,
                                                                  'payment', coalesce(x.processor_id, i.processor_id),
                                                                  'amount', r.amount_minor))
                              FROM refunds r LEFT JOIN extras x ON x.id = r.rest WHERE r.intent = i.id), '[]') AS refunds,
                    coalesce((SELECT jsonb_agg(jsonb_build_object('id', d.id, 'state', d.state, 'amount', d.amount_minor))
                              FROM disputes d WHERE d.intent = i.id), '[]') AS disputes
             FROM intents i WHERE i.id = ANY($1)",
        )
        .bind(ids)
        .fetch_all(self.pg.pool())
        .await?;
        rows.into_iter().map(OurRecords::try_from).collect()
    }

    /// Returns the ledger balances of the processor's account, one per currency. The pending amount
    /// is on hold, the posted amount was charged.
    ///
    /// # Errors
    /// Fails if the database request fails or a row is invalid.
    pub async fn processor_balances(&self) -> Result<Vec<Balance>, StoreError> {
        let mut connection = self.pg.pool().acquire().await?;
        Ok(hexcab_ledger::balances(&mut connection, Account::Processor).await?)
    }

    /// Returns our records of one trip or debt payment.
    ///
    /// # Errors
    /// Fails if the database request fails or a row is invalid.
    pub async fn one(&self, purpose: Purpose) -> Result<Option<OurRecords>, StoreError> {
        Ok(self.records(&[purpose]).await?.remove(&purpose))
    }

    /// Returns what these payments at the processor belong to. Unknown payments are left out.
    pub async fn owners(
        &self,
        payments: &[String],
    ) -> Result<HashMap<String, Purpose>, StoreError> {
        let rows: Vec<(String, Uuid, bool)> = sqlx::query_as(
            "SELECT processor_id, id, false FROM intents WHERE processor_id = ANY($1)
             UNION ALL
             SELECT processor_id, intent, false FROM extras WHERE processor_id = ANY($1)
             UNION ALL
             SELECT payment, id, true FROM checkout_sessions WHERE payment = ANY($1)",
        )
        .bind(payments)
        .fetch_all(self.pg.pool())
        .await?;
        Ok(rows
            .into_iter()
            .map(|(payment, id, is_debt)| (payment, purpose(id, is_debt)))
            .collect())
    }

    /// Returns the intents or debt payments whose rows and ledger transfers differ, with a
    /// description of the differences. `story` is the database function that says what follows from
    /// the rows.
    pub async fn ledger_differs(
        &self,
        story: &'static str,
        ids: Vec<Uuid>,
    ) -> Result<Vec<(Uuid, String)>, StoreError> {
        let sql = format!(
            "SELECT i.id, string_agg(format('%s: rows %s/%s, ledger %s/%s', d.account, coalesce(d.posted, 0), coalesce(d.pending, 0),
                                            coalesce(d.booked, 0), coalesce(d.promised, 0)), '; ' ORDER BY d.account)
             FROM unnest($1::uuid[]) AS i (id) CROSS JOIN LATERAL (
                 SELECT account, s.posted, s.pending, l.posted AS booked, l.pending AS promised
                 FROM {story}(i.id) s FULL JOIN ledger_story(i.id) l USING (account)
                 WHERE (s.posted, s.pending) IS DISTINCT FROM (l.posted, l.pending)) d
             GROUP BY i.id"
        );
        Ok(sqlx::query_as(sqlx::AssertSqlSafe(sql))
            .bind(ids)
            .fetch_all(self.pg.pool())
            .await?)
    }
}

/// What a row belongs to, of which a query returns the id.
pub(super) fn purpose(id: Uuid, is_debt: bool) -> Purpose {
    if is_debt {
        Purpose::Debt(id.into())
    } else {
        Purpose::Trip(id.into())
    }
}

impl TryFrom<Row> for OurRecords {
    type Error = StoreError;
    fn try_from(row: Row) -> Result<Self, StoreError> {
        let unreadable =
            || StoreError::Unreadable(format!("intent {} in state {}", row.id, row.state));
        let intent = IntentId::from(row.id);
        let currency: Currency = row.currency.parse().map_err(|_| unreadable())?;
        let hold = OurPayment {
            expected: row.expected_state().ok_or_else(unreadable)?,
            id: row.processor_id,
            key: format!("hexcab-{intent}-hold"),
        };
        let mut payments = vec![hold];
        for extra in row.extras.0 {
            payments.push(extra.payment(intent)?);
        }
        let purpose = Purpose::Trip(intent);
        let refunds = row.refunds.0.into_iter().map(|refund| refund.ours(purpose));
        let disputes = row.disputes.0.into_iter().map(Dispute::ours);
        Ok(Self {
            purpose,
            currency,
            busy: row.busy,
            payments,
            refunds: refunds.collect::<Result<_, _>>()?,
            disputes: disputes.collect::<Result<_, _>>()?,
        })
    }
}

impl Row {
    /// What the state of the intent requires of the payment that holds the money.
    fn expected_state(&self) -> Option<ExpectedState> {
        match self.state.as_str() {
            "REQUIRES_HOLD" | "UNKNOWN" => Some(ExpectedState::Open),
            "HELD" => Some(ExpectedState::Held(self.held_minor)),
            "CAPTURED" | "PARTLY_REFUNDED" | "REFUNDED" => {
                Some(ExpectedState::Taken(self.captured_minor))
            }
            "VOIDED" if self.processor_id.is_some() => Some(ExpectedState::GivenBack),
            "DECLINED" | "CAPTURE_FAILED" => Some(ExpectedState::Refused),
            "VOIDED" | "AWAITS_CASH" | "CASH_COLLECTED" | "AWAITS_TERMINAL"
            | "TERMINAL_COLLECTED" | "OWED" | "AWAITS_BILLING" | "BILLED" => {
                Some(ExpectedState::Nothing)
            }
            _ => None,
        }
    }
}

impl AdditionalCharge {
    fn payment(self, intent: IntentId) -> Result<OurPayment, StoreError> {
        let unreadable =
            || StoreError::Unreadable(format!("extra {} in state {}", self.id, self.state));
        let expected = match answer(&self.state).ok_or_else(unreadable)? {
            None => ExpectedState::Open,
            Some(true) => ExpectedState::Taken(self.amount),
            Some(false) => ExpectedState::Refused,
        };
        let key = match self.kind.as_str() {
            "REST" => format!("hexcab-{intent}-charge"),
            "TIP" => format!("hexcab-{intent}-tip-{}", self.id),
            _ => return Err(unreadable()),
        };
        Ok(OurPayment {
            id: self.payment,
            key,
            expected,
        })
    }
}

impl Refund {
    /// Whether the processor has not answered yet.
    pub(super) fn is_outstanding(&self) -> bool {
        answer(&self.state) == Some(None)
    }

    pub(super) fn ours(self, purpose: Purpose) -> Result<OurRefund, StoreError> {
        let unreadable =
            || StoreError::Unreadable(format!("refund {} in state {}", self.id, self.state));
        Ok(OurRefund {
            done: answer(&self.state).ok_or_else(unreadable)?,
            payment: self.payment.clone().ok_or_else(unreadable)?,
            key: domain::Refund::key_of(self.id.into(), purpose),
            id: self.refund,
            amount: self.amount,
        })
    }
}

impl Dispute {
    pub(super) fn ours(self) -> Result<OurDispute, StoreError> {
        let status = match self.state.as_str() {
            "OPEN" => DisputeStatus::Open,
            "WON" => DisputeStatus::Won,
            "LOST" => DisputeStatus::Lost,
            _ => return Err(StoreError::Unreadable(format!("dispute {}", self.id))),
        };
        Ok(OurDispute {
            id: self.id,
            amount: self.amount,
            status,
        })
    }
}

/// Whether the request succeeded: `Some(None)` while this is unknown, and `None` for an invalid
/// state.
fn answer(state: &str) -> Option<Option<bool>> {
    match state {
        "AWAITED" | "UNKNOWN" => Some(None),
        "DONE" => Some(Some(true)),
        "REFUSED" => Some(Some(false)),
        _ => None,
    }
}
