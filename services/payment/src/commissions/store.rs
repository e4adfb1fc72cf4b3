//! Reads the commissions between fleets from the ledger.

use hexcab_ledger::{Account, AccountError, Period, TransferPurpose};
use hexcab_types::{
    Currency, Money, Timestamp, TripId,
    id::{FleetId, HandoverId},
};
use uuid::Uuid;

use super::domain::account;
use crate::database::{Database, StoreError};

const LINES_MAX: usize = 10_000;

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum StatementOf {
    /// The commissions between all fleets and the house.
    All,
    /// What this fleet owes and is owed; `None` for the house.
    Fleet(Option<FleetId>),
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PostedCommission {
    /// The hand-over, which gave the transfer its id.
    pub handover: HandoverId,
    pub trip: TripId,
    /// City time.
    pub at: Timestamp,
    /// The account of the fleet that took the trip over.
    pub debtor: Account,
    /// The account of the fleet that had it before.
    pub creditor: Account,
    pub amount: Money,
    /// What the trip cost the rider, without extras and rounding.
    pub charge: Money,
}

#[derive(sqlx::FromRow)]
struct Row {
    id: Uuid,
    reference: Uuid,
    at: Timestamp,
    debit: String,
    credit: String,
    amount_minor: i64,
    currency: String,
    charge_minor: i64,
}

impl Row {
    fn read(self) -> Result<PostedCommission, StoreError> {
        let currency: Currency = self.currency.parse()?;
        let unreadable = |error: AccountError| StoreError::Unreadable(error.to_string());
        Ok(PostedCommission {
            handover: self.id.into(),
            trip: self.reference.into(),
            at: self.at,
            debtor: self.debit.parse().map_err(unreadable)?,
            creditor: self.credit.parse().map_err(unreadable)?,
            amount: Money::new(self.amount_minor, currency),
            charge: Money::new(self.charge_minor, currency),
        })
    }
}

/// The commissions in the ledger.
#[derive(Debug, Clone)]
pub struct CommissionStore {
    db: Database,
}

impl CommissionStore {
    pub const fn new(db: Database) -> Self {
        Self { db }
    }

    /// Returns the commissions that were posted in a period, oldest first; `None` if there are more
    /// than the maximum.
    pub async fn commissions(
        &self,
        of: &StatementOf,
        period: Period,
    ) -> Result<Option<Vec<PostedCommission>>, StoreError> {
        let accounts: Vec<String> = match of {
            StatementOf::Fleet(fleet) => vec![account(fleet.as_ref()).to_string()],
            // Each commission is owed by or to a partner fleet.
            StatementOf::All => {
                let sql = "SELECT DISTINCT account::text FROM ledger.balances WHERE account LIKE 'fleets/%'";
                sqlx::query_scalar(sql).fetch_all(self.db.pg.pool()).await?
            }
        };
        let rows: Vec<Row> = sqlx::query_as(
            "SELECT DISTINCT t.id, t.reference, t.at, t.debit::text, t.credit::text, t.amount_minor, t.currency::text,
                    coalesce(i.charge_minor - i.extras_minor - i.rounding_minor, 0) AS charge_minor
             FROM ledger.entries e JOIN ledger.transfers t ON t.id = e.transfer
                  LEFT JOIN intents i ON i.trip = t.reference AND NOT i.is_superseded
             WHERE e.account = ANY ($1) AND e.posted_minor > 0 AND e.at >= $2 AND e.at < $3 AND t.code = $4
             ORDER BY t.at, t.id LIMIT $5",
        )
        .bind(accounts)
        .bind(period.from)
        .bind(period.to)
        .bind(TransferPurpose::Commission.as_str())
        .bind(i64::try_from(LINES_MAX).unwrap_or(i64::MAX) + 1)
        .fetch_all(self.db.pg.pool())
        .await?;
        if rows.len() > LINES_MAX {
            return Ok(None);
        }
        rows.into_iter()
            .map(Row::read)
            .collect::<Result<_, _>>()
            .map(Some)
    }
}
