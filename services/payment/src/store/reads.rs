//! Read-only queries: intents, the trial balance, and drivers' statements. They take no locks.

use hexcab_ledger::{Account, Balance, Period, TransferPurpose};
use hexcab_types::{
    Currency, DriverId, Money, Page, PageToken, PayoutId, RiderId, Timestamp, TripId,
};
use sqlx::PgConnection;
use uuid::Uuid;

use super::{
    charges_and_refunds::{self, IntentDetails},
    intents,
};
use crate::{
    database::{Database, StoreError},
    domain::Intent,
};

const LINES_MAX: u32 = 10_000;

/// The payment of a trip with its charges, refunds and disputes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct IntentWithDetails {
    pub intent: Intent,
    /// The additional charges, refunds and disputes of the intent.
    pub details: IntentDetails,
}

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

impl Database {
    /// Returns the intent of a trip with its charges, refunds and disputes.
    pub async fn intent_with_details(
        &self,
        trip: TripId,
    ) -> Result<Option<IntentWithDetails>, StoreError> {
        let conn = &mut *self.pg.pool().acquire().await?;
        let Some(intent) = intents::by_trip(conn, trip).await? else {
            return Ok(None);
        };
        let details = charges_and_refunds::fetch(conn, &intent).await?;
        Ok(Some(IntentWithDetails { intent, details }))
    }

    /// Lists a page of intents, newest first, and returns the token of the next page. An empty
    /// `states` selects all states.
    pub async fn list(
        &self,
        states: &[&str],
        page: Page,
    ) -> Result<(Vec<Intent>, Option<PageToken>), StoreError> {
        intents::list(&mut *self.pg.pool().acquire().await?, None, states, page).await
    }

    /// Lists a page of a rider's intents in the same way, with their charges, refunds and disputes.
    pub async fn list_of_rider(
        &self,
        rider: RiderId,
        states: &[&str],
        page: Page,
    ) -> Result<(Vec<IntentWithDetails>, Option<PageToken>), StoreError> {
        let conn = &mut *self.pg.pool().acquire().await?;
        let (intents, next) = intents::list(conn, Some(rider), states, page).await?;
        let mut details = charges_and_refunds::fetch_all(conn, &intents).await?;
        let with_details = |intent: Intent| IntentWithDetails {
            details: details.remove(&intent.id.uuid()).unwrap_or_default(),
            intent,
        };
        Ok((intents.into_iter().map(with_details).collect(), next))
    }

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
            to: to.unwrap_or_else(|| self.clock.now()),
        };
        let conn = &mut *self.pg.pool().acquire().await?;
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
