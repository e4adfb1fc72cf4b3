//! Reads drivers' statements from the ledger. It takes no locks.

use hexcab_ledger::{Account, Period, TransferPurpose};
use hexcab_types::{Currency, DriverId, Money, PayoutId, Timestamp, TripId};
use sqlx::PgConnection;
use uuid::Uuid;

use super::PayoutStore;
use crate::database::StoreError;

const LINES_MAX: u32 = 10_000;

/// The statement of a driver's account in one currency for a period.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Statement {
    /// The balance at the beginning of the period: what the driver was owed.
    pub opening: Money,
    /// The balance at the end of the period.
    pub closing: Money,
    /// The posted transfers, oldest first; `None` if there are more than the maximum.
    pub lines: Option<Vec<StatementLine>>,
}

/// A posted transfer on a driver's account.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct StatementLine {
    /// City time.
    pub at: Timestamp,
    pub code: TransferPurpose,
    /// The change of the balance.
    pub amount: Money,
    /// The balance after the transfer.
    pub balance: Money,
    /// The trip or payout batch that the transfer belongs to.
    pub about: StatementSubject,
}

/// What a transfer on a driver's account belongs to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum StatementSubject {
    Trip(TripId),
    Payout(PayoutId),
    /// Neither, such as a correction.
    Other,
}

async fn statement(
    conn: &mut PgConnection,
    key: (Account, Currency),
    period: Period,
) -> Result<Statement, StoreError> {
    let read = hexcab_ledger::statement(conn, key, period, LINES_MAX + 1).await?;
    let closing = read.lines.last().map_or(read.opening, |line| line.balance);
    let too_long = read.lines.len() > LINES_MAX as usize;
    Ok(Statement {
        opening: read.opening,
        closing,
        lines: if too_long {
            None
        } else {
            Some(with_subjects(conn, read.lines).await?)
        },
    })
}

/// Adds the trip or payout batch to each line.
async fn with_subjects(
    conn: &mut PgConnection,
    lines: Vec<hexcab_ledger::StatementLine>,
) -> Result<Vec<StatementLine>, StoreError> {
    let references: Vec<Uuid> = lines.iter().map(|line| line.reference).collect();
    let trips: Vec<(Uuid, Uuid)> =
        sqlx::query_as("SELECT id, trip FROM intents WHERE id = ANY($1)")
            .bind(&references)
            .fetch_all(&mut *conn)
            .await?;
    let trips: std::collections::HashMap<Uuid, Uuid> = trips.into_iter().collect();
    let lines = lines.into_iter().map(|line| StatementLine {
        at: line.at,
        code: line.code,
        amount: line.amount,
        balance: line.balance,
        about: match (trips.get(&line.reference), line.code) {
            (Some(trip), _) => StatementSubject::Trip((*trip).into()),
            (None, TransferPurpose::Compensation) => StatementSubject::Trip(line.reference.into()),
            (None, TransferPurpose::Payout) => StatementSubject::Payout(line.reference.into()),
            (None, _) => StatementSubject::Other,
        },
    });
    Ok(lines.collect())
}

impl PayoutStore {
    /// Returns a driver's statements, one for each currency of the account. The period includes
    /// `from` and excludes `to`, which is the current time by default.
    pub async fn statements(
        &self,
        driver: DriverId,
        from: Timestamp,
        to: Option<Timestamp>,
    ) -> Result<Vec<Statement>, StoreError> {
        let period = Period {
            from,
            to: to.unwrap_or_else(|| self.db.clock.now()),
        };
        let conn = &mut *self.db.pg.pool().acquire().await?;
        let account = Account::Driver(driver);
        let currencies: Vec<String> = sqlx::query_scalar(
            "SELECT currency::text FROM ledger.balances WHERE account = $1 ORDER BY currency",
        )
        .bind(account.to_string())
        .fetch_all(&mut *conn)
        .await?;
        let mut statements = Vec::with_capacity(currencies.len());
        for currency in currencies {
            let unreadable = |_| StoreError::Unreadable(format!("currency {currency}"));
            let currency: Currency = currency.parse().map_err(unreadable)?;
            statements.push(statement(conn, (account, currency), period).await?);
        }
        Ok(statements)
    }
}
