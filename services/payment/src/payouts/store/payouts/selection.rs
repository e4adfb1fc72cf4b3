//! Chooses the drivers of a new payout batch: those who are owed the minimum, and whose bank
//! account the batch can pay.

use std::collections::HashMap;

use hexcab_types::{DriverId, Money, Timestamp};
use sqlx::PgConnection;
use uuid::Uuid;

use super::PayoutRequest;
use crate::{
    database::StoreError,
    payouts::{
        domain::{
            payout::{LeftOut, PayableRules, payable},
            payout_account::SavedAccount,
        },
        store::payout_accounts,
    },
};

/// Maximum number of lines in a batch, which limits the duration of its transaction. The remaining
/// drivers are paid with the next batch.
const LINES_MAX: usize = 2_000;
/// Maximum number of drivers that a batch lists because it cannot pay them.
const LEFT_OUT_MAX: usize = 2_000;

#[derive(Default)]
pub(super) struct Selection {
    pub owed: Vec<(DriverId, Money)>,
    /// Where each driver is paid; empty without a rule for accounts.
    pub accounts: HashMap<DriverId, SavedAccount>,
    /// The drivers whose account the batch cannot pay.
    pub left_out: Vec<LeftOut>,
}

/// Chooses the drivers who were owed `minimum` at `as_of`. Without `rules`, their accounts do not
/// matter.
pub(super) async fn choose(
    conn: &mut PgConnection,
    request: &PayoutRequest,
    as_of: Timestamp,
    minimum: i64,
    rules: Option<PayableRules>,
) -> Result<Selection, StoreError> {
    let owed = owed(conn, request, as_of, minimum).await?;
    match rules {
        None => Ok(Selection {
            owed,
            ..Selection::default()
        }),
        Some(rules) => select(conn, rules, &owed).await,
    }
}

/// Returns what drivers can be paid: the lower one of their balance at `as_of` and their current
/// balance. Drivers in an open batch are left out. Without a rule for accounts, no more drivers are
/// read than a batch can have.
async fn owed(
    conn: &mut PgConnection,
    request: &PayoutRequest,
    as_of: Timestamp,
    minimum: i64,
) -> Result<Vec<(DriverId, Money)>, StoreError> {
    let currency = request.currency;
    let limit = match request.accounts {
        None => i64::try_from(LINES_MAX).ok(),
        Some(_) => None,
    };
    let rows: Vec<(Uuid, i64)> = sqlx::query_as(
        "SELECT driver, least(available, settled) AS owed FROM (
             SELECT split_part(b.account, '/', 2)::uuid AS driver, b.credits_posted - b.debits_posted - b.debits_pending AS available,
                    b.credits_posted - b.debits_posted - coalesce((
                        SELECT sum(CASE e.side WHEN 'credit' THEN e.posted_minor ELSE -e.posted_minor END) FROM ledger.entries e
                        WHERE e.account = b.account AND e.currency = b.currency AND e.posted_minor > 0 AND e.at >= $2
                    ), 0)::bigint AS settled
             FROM ledger.balances b
             WHERE b.account LIKE 'drivers/%' AND b.currency = $1 AND b.credits_posted - b.debits_posted - b.debits_pending >= $3
         ) AS drivers
         WHERE least(available, settled) >= $3
           AND NOT EXISTS (SELECT FROM payout_lines l WHERE l.driver = drivers.driver AND l.currency = $1 AND l.state = 'PENDING')
         ORDER BY driver LIMIT $4",
    )
    .bind(currency.code())
    .bind(as_of)
    .bind(minimum)
    .bind(limit)
    .fetch_all(conn)
    .await?;
    let owed = |(driver, minor): (Uuid, i64)| (driver.into(), Money::new(minor, currency));
    Ok(rows.into_iter().map(owed).collect())
}

/// Selects the drivers whose account the batch can pay, until the batch is full.
async fn select(
    conn: &mut PgConnection,
    rules: PayableRules,
    owed: &[(DriverId, Money)],
) -> Result<Selection, StoreError> {
    let mut selection = Selection::default();
    for owed in owed.chunks(LINES_MAX) {
        let drivers: Vec<DriverId> = owed.iter().map(|(driver, _)| *driver).collect();
        let mut accounts = payout_accounts::of_drivers(conn, &drivers).await?;
        for (driver, amount) in owed.iter().copied() {
            if selection.owed.len() == LINES_MAX {
                return Ok(selection);
            }
            match payable(rules, accounts.remove(&driver)) {
                Ok(account) => {
                    selection.owed.push((driver, amount));
                    selection.accounts.insert(driver, account);
                }
                Err(reason) if selection.left_out.len() < LEFT_OUT_MAX => {
                    let left_out = LeftOut {
                        driver,
                        amount,
                        reason,
                    };
                    selection.left_out.push(left_out);
                }
                Err(_) => {}
            }
        }
    }
    Ok(selection)
}
