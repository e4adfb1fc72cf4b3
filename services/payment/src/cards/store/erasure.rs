//! Removes personal data of people whose accounts were erased. Payments and the ledger keep their
//! amounts. Repeating this does no harm, and removes what could not be removed before.

use hexcab_types::RiderId;
use uuid::Uuid;

use super::CardStore;
use crate::database::{LONG_STATEMENTS, StoreError};

impl CardStore {
    /// Removes all cards of a rider, and the routes on their receipts with their places and
    /// passengers. Cards that are detached at the processor lose what is known of them. The rider's
    /// customer is deleted at the processor later. Rides on account lose their passenger and places,
    /// and their fields as soon as they are on an invoice.
    pub async fn erase_rider(&self, rider: RiderId) -> Result<(), StoreError> {
        self.db.pg
            .idempotent("payment.erase_rider", |mut tx| async move {
                sqlx::raw_sql(LONG_STATEMENTS).execute(&mut *tx).await?;
                for statement in [
                    "UPDATE customers SET erased_at = now() WHERE rider = $1 AND erased_at IS NULL",
                    "UPDATE cards SET removed_at = now(), is_default = false WHERE rider = $1 AND removed_at IS NULL",
                    "UPDATE cards SET brand = '', last4 = '0000', expiry_month = 1, expiry_year = 1970, return_url = ''
                     WHERE rider = $1 AND detached_at IS NOT NULL",
                    "UPDATE receipts SET route = NULL
                     WHERE route IS NOT NULL AND intent IN (SELECT id FROM intents WHERE rider = $1)",
                    // The trigger `account_rides_lose_personal_data` does the rest.
                    "UPDATE account_rides SET is_erased = true WHERE rider = $1 AND NOT is_erased",
                ] {
                    sqlx::query(statement)
                        .bind(rider.uuid())
                        .execute(&mut *tx)
                        .await?;
                }
                Ok(())
            })
            .await
    }

    /// Returns the customer of an erased rider whose cards are all detached, if the processor still
    /// has it.
    pub async fn customer_to_delete(&self) -> Result<Option<(RiderId, String)>, StoreError> {
        // The rider can add a card until their last token has expired, which takes 10 minutes.
        let row: Option<(Uuid, String)> = sqlx::query_as(
            "SELECT u.rider, u.processor_id FROM customers u
             WHERE u.erased_at < now() - interval '15 minutes' AND u.deleted_at IS NULL
               AND NOT EXISTS (SELECT FROM cards c WHERE c.rider = u.rider AND c.detached_at IS NULL)
             ORDER BY random() LIMIT 1",
        )
        .fetch_optional(self.db.pg.pool())
        .await?;
        Ok(row.map(|(rider, customer)| (rider.into(), customer)))
    }

    pub async fn customer_deleted(&self, rider: RiderId) -> Result<(), StoreError> {
        sqlx::query("UPDATE customers SET deleted_at = now(), processor_id = '' WHERE rider = $1")
            .bind(rider.uuid())
            .execute(self.db.pg.pool())
            .await?;
        Ok(())
    }
}
