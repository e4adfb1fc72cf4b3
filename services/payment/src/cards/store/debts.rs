//! What riders owe: the negative balance of their account in the ledger, without what is still
//! being charged.
//!
//! The amount of a trip above its hold is charged after the capture. If a rider could pay it as a
//! debt meanwhile, they would pay it twice.

use hexcab_ledger::Account;
use hexcab_types::{Currency, Money, RiderId};

use super::CardStore;
use crate::database::StoreError;

impl CardStore {
    /// Returns what a rider owes, one amount for each currency.
    pub async fn debts(&self, rider: RiderId) -> Result<Vec<Money>, StoreError> {
        let rows: Vec<(String, i64)> = sqlx::query_as(
            "SELECT currency, owed FROM (
                 SELECT b.currency::text AS currency, (b.debits_posted - b.credits_posted - coalesce((
                            SELECT sum(x.amount_minor) FROM intents i JOIN extras x ON x.intent = i.id
                            WHERE i.rider = $2 AND i.currency = b.currency AND x.kind = 'REST' AND x.state IN ('AWAITED', 'UNKNOWN')
                        ), 0))::bigint AS owed
                 FROM ledger.balances b WHERE b.account = $1 AND b.debits_posted > b.credits_posted
             ) AS debts
             WHERE owed > 0 ORDER BY currency",
        )
        .bind(Account::Rider(rider).to_string())
        .bind(rider.uuid())
        .fetch_all(self.db.pg.pool())
        .await?;
        let money = |(currency, minor): (String, i64)| {
            let unreadable = |_| StoreError::Unreadable(format!("currency {currency}"));
            let currency: Currency = currency.parse().map_err(unreadable)?;
            Ok(Money::new(minor, currency))
        };
        rows.into_iter().map(money).collect()
    }
}
