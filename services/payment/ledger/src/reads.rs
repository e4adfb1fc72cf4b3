//! Reads balances and the trial balance.
//!
//! Call these functions outside of a SERIALIZABLE transaction, or in a read-only one. They read all
//! rows of an account, so they would conflict with every group that changes it.

use hexcab_types::{Currency, Money};
use sqlx::PgConnection;

use crate::{Account, LedgerError, Totals, rows::account_key};

/// The totals of an account in one currency.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Balance {
    pub account: Account,
    pub currency: Currency,
    pub totals: Totals,
}

impl Balance {
    /// Posted credits minus posted debits.
    pub const fn net(&self) -> Money {
        Money::new(self.totals.net(), self.currency)
    }
}

/// Reads the totals of one account in every currency in which it was used.
pub async fn balances(
    conn: &mut PgConnection,
    account: Account,
) -> Result<Vec<Balance>, LedgerError> {
    let rows: Vec<(String, String, [i64; 4])> = sqlx::query_as(
        "SELECT account, currency, ARRAY[debits_posted, credits_posted, debits_pending, credits_pending]
         FROM ledger.trial_balance WHERE account = $1 ORDER BY currency",
    )
    .bind(account.to_string())
    .fetch_all(conn)
    .await?;
    rows.into_iter().map(balance_from_row).collect()
}

/// Reads the totals of every account that was used.
pub async fn trial_balance(conn: &mut PgConnection) -> Result<Vec<Balance>, LedgerError> {
    let rows: Vec<(String, String, [i64; 4])> = sqlx::query_as(
        "SELECT account, currency, ARRAY[debits_posted, credits_posted, debits_pending, credits_pending]
         FROM ledger.trial_balance ORDER BY account, currency",
    )
    .fetch_all(conn)
    .await?;
    rows.into_iter().map(balance_from_row).collect()
}

/// Like [`trial_balance`], without the riders whose posted and pending balances are zero.
pub async fn unsettled_balances(conn: &mut PgConnection) -> Result<Vec<Balance>, LedgerError> {
    // The account of a rider is one row, so it can be left out before the rows are grouped.
    // Without MATERIALIZED, Postgres reads all riders through the index to save the sort.
    let rows: Vec<(String, String, [i64; 4])> = sqlx::query_as(
        "WITH unsettled AS MATERIALIZED (
             SELECT * FROM ledger.balances
             WHERE debits_posted <> credits_posted OR debits_pending <> credits_pending OR account NOT LIKE 'riders/%')
         SELECT account::text, currency::text,
                ARRAY[sum(debits_posted), sum(credits_posted), sum(debits_pending), sum(credits_pending)]::bigint[]
         FROM unsettled GROUP BY 1, 2 ORDER BY 1, 2",
    )
    .fetch_all(conn)
    .await?;
    rows.into_iter().map(balance_from_row).collect()
}

fn balance_from_row(
    (account, currency, sums): (String, String, [i64; 4]),
) -> Result<Balance, LedgerError> {
    let (account, currency) = account_key(&account, &currency)?;
    Ok(Balance {
        account,
        currency,
        totals: totals_from_sums(sums),
    })
}

const fn totals_from_sums(
    [
        debits_posted,
        credits_posted,
        debits_pending,
        credits_pending,
    ]: [i64; 4],
) -> Totals {
    Totals {
        debits_posted,
        credits_posted,
        debits_pending,
        credits_pending,
    }
}
