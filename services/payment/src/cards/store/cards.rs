//! Riders' cards: the list, the default, and removal.
//!
//! Invariants:
//! - A rider who has a card has exactly one default card.
//! - A trip keeps its card, also when the rider removes it. The card is detached at the processor
//!   only when all of its trips are settled.

use hexcab_types::{CardId, IntentId, RequestKey, RiderId};
use sqlx::PgConnection;
use uuid::Uuid;

use super::CardStore;
use crate::{
    cards::domain::card::{Card, ChargedCard},
    database::{RequestError, StoreError, requests},
    intents::domain::{Intent, Method},
    processor::checkout::EnteredCard,
};

pub const CARDS_MAX: usize = 20;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RemovedCard {
    pub id: CardId,
    pub charged: ChargedCard,
}

/// The card that a rider chose for a new trip.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ChosenCard {
    pub charged: ChargedCard,
    pub is_removed: bool,
    /// Whether its expiry date has passed.
    pub is_expired: bool,
}

#[derive(sqlx::FromRow)]
struct Row {
    id: Uuid,
    brand: String,
    last4: String,
    expiry_month: i16,
    expiry_year: i16,
    is_default: bool,
}

impl From<Row> for Card {
    fn from(row: Row) -> Self {
        Self {
            id: row.id.into(),
            brand: row.brand,
            last4: row.last4,
            expiry_month: row.expiry_month,
            expiry_year: row.expiry_year,
            is_default: row.is_default,
        }
    }
}

impl CardStore {
    /// Returns a rider's cards, oldest first.
    pub async fn cards(&self, rider: RiderId) -> Result<Vec<Card>, StoreError> {
        let rows: Vec<Row> = sqlx::query_as(
            "SELECT id, brand, last4, expiry_month, expiry_year, is_default FROM cards
             WHERE rider = $1 AND removed_at IS NULL ORDER BY created_at, id",
        )
        .bind(rider.uuid())
        .fetch_all(self.db.pg.pool())
        .await?;
        Ok(rows.into_iter().map(Card::from).collect())
    }

    /// Returns the rider's card that pays for a trip, also if they have removed it.
    pub async fn card_of(&self, intent: IntentId) -> Result<Option<Card>, StoreError> {
        let row: Option<Row> = sqlx::query_as(
            "SELECT id, brand, last4, expiry_month, expiry_year, is_default FROM cards
             WHERE id = (SELECT card FROM intents WHERE id = $1)",
        )
        .bind(intent.uuid())
        .fetch_optional(self.db.pg.pool())
        .await?;
        Ok(row.map(Card::from))
    }

    /// Returns a card of a rider, also if they have removed it.
    pub async fn chosen_card(
        &self,
        rider: RiderId,
        card: CardId,
    ) -> Result<Option<ChosenCard>, StoreError> {
        // The last month of a card ends last in the time zone UTC-12.
        let row: Option<(String, String, String, bool, bool)> = sqlx::query_as(
            "SELECT u.processor_id, c.processor_id, c.return_url, c.removed_at IS NOT NULL,
                    (c.expiry_year::int, c.expiry_month::int) < (extract(year FROM today)::int, extract(month FROM today)::int)
             FROM cards c JOIN customers u ON u.rider = c.rider, (SELECT now() AT TIME ZONE 'UTC' - interval '12 hours') AS t (today)
             WHERE c.id = $1 AND c.rider = $2",
        )
        .bind(card.uuid())
        .bind(rider.uuid())
        .fetch_optional(self.db.pg.pool())
        .await?;
        let chosen = |(customer, payment_method, return_url, is_removed, is_expired)| ChosenCard {
            charged: ChargedCard {
                customer,
                payment_method,
                return_url,
            },
            is_removed,
            is_expired,
        };
        Ok(row.map(chosen))
    }

    /// Returns the card with this id at the processor, unless the rider has removed it.
    pub async fn card_by_method(
        &self,
        payment_method: &str,
    ) -> Result<Option<(CardId, ChargedCard)>, StoreError> {
        let row: Option<(Uuid, String, String)> = sqlx::query_as(
            "SELECT c.id, u.processor_id, c.return_url FROM cards c JOIN customers u ON u.rider = c.rider
             WHERE c.processor_id = $1 AND c.removed_at IS NULL",
        )
        .bind(payment_method)
        .fetch_optional(self.db.pg.pool())
        .await?;
        Ok(row.map(|(id, customer, return_url)| {
            let charged = ChargedCard {
                customer,
                payment_method: payment_method.to_owned(),
                return_url,
            };
            (id.into(), charged)
        }))
    }

    /// Stores the number's end and the expiry date that a card has at the processor now.
    pub async fn update_card(&self, card: CardId, current: &EnteredCard) -> Result<(), StoreError> {
        sqlx::query(
            "UPDATE cards SET brand = $2, last4 = $3, expiry_month = $4, expiry_year = $5 WHERE id = $1",
        )
        .bind(card.uuid())
        .bind(&current.brand)
        .bind(&current.last4)
        .bind(current.expiry_month)
        .bind(current.expiry_year)
        .execute(self.db.pg.pool())
        .await?;
        Ok(())
    }

    /// Makes a card the one that pays for the rider's next trips.
    ///
    /// # Errors
    /// [`RequestError::NoCard`] if the rider has no such card, or an error of the database.
    pub async fn set_default_card(
        &self,
        key: &RequestKey,
        rider: RiderId,
        card: CardId,
    ) -> Result<Card, RequestError> {
        let now = self.db.clock.now();
        self.db.pg
            .idempotent("payment.default_card", |mut tx| async move {
                let is_new = requests::claim(&mut tx, key, now).await?;
                if !is_new {
                    requests::replay(&mut tx, key).await??;
                }
                // A repeated request gets the first answer, also if the card was removed or
                // replaced as the default since.
                let row: Option<Row> = sqlx::query_as(
                    "SELECT id, brand, last4, expiry_month, expiry_year, true AS is_default FROM cards
                     WHERE id = $1 AND rider = $2 AND (removed_at IS NULL OR $3)",
                )
                .bind(card.uuid())
                .bind(rider.uuid())
                .bind(!is_new)
                .fetch_optional(&mut *tx)
                .await?;
                let chosen = row.ok_or(RequestError::NoCard)?;
                if is_new {
                    clear_default(&mut tx, rider).await?;
                    sqlx::query("UPDATE cards SET is_default = true WHERE id = $1")
                        .bind(card.uuid())
                        .execute(&mut *tx)
                        .await?;
                    requests::store_created(&mut tx, key, &[card.uuid()]).await?;
                }
                Ok(chosen.into())
            })
            .await
    }

    /// Removes a card. If it was the default, the newest other card becomes the default. A card
    /// that was already removed is no error.
    ///
    /// # Errors
    /// [`RequestError::NoCard`] if the rider never had such a card, or an error of the database.
    pub async fn remove_card(
        &self,
        key: &RequestKey,
        rider: RiderId,
        card: CardId,
    ) -> Result<(), RequestError> {
        let now = self.db.clock.now();
        self.db.pg
            .idempotent("payment.remove_card", |mut tx| async move {
                if !requests::claim(&mut tx, key, now).await? {
                    requests::replay(&mut tx, key).await??;
                    return Ok(());
                }
                let removed = sqlx::query(
                    "UPDATE cards SET removed_at = coalesce(removed_at, now()), is_default = false WHERE id = $1 AND rider = $2",
                )
                .bind(card.uuid())
                .bind(rider.uuid())
                .execute(&mut *tx)
                .await?;
                if removed.rows_affected() == 0 {
                    return Err(RequestError::NoCard);
                }
                choose_default(&mut tx, rider).await?;
                requests::store_created(&mut tx, key, &[card.uuid()]).await
            })
            .await
    }

    /// Returns a removed card that no trip and no tip needs any more, if the processor still has
    /// it.
    pub async fn card_to_detach(&self) -> Result<Option<RemovedCard>, StoreError> {
        // A trip that was requested a moment before the removal may not be committed yet, so there
        // is a pause. The order is random, so that a card that cannot be detached does not delay
        // the others.
        let row: Option<(Uuid, String, String, String)> = sqlx::query_as(
            "SELECT c.id, u.processor_id, c.processor_id, c.return_url FROM cards c JOIN customers u ON u.rider = c.rider
             WHERE c.removed_at < now() - interval '5 minutes' AND c.detached_at IS NULL
               AND NOT EXISTS (SELECT FROM intents i WHERE i.card = c.id AND (i.ended_at IS NULL
                               OR EXISTS (SELECT FROM work w WHERE w.intent = i.id AND w.finished_at IS NULL)))
               AND NOT EXISTS (SELECT FROM extras x JOIN work w ON w.extra = x.id
                               WHERE x.card = c.id AND w.finished_at IS NULL)
             ORDER BY random() LIMIT 1",
        )
        .fetch_optional(self.db.pg.pool())
        .await?;
        let removed = |(id, customer, payment_method, return_url): (Uuid, _, _, _)| RemovedCard {
            id: id.into(),
            charged: ChargedCard {
                customer,
                payment_method,
                return_url,
            },
        };
        Ok(row.map(removed))
    }

    pub async fn card_detached(&self, card: CardId) -> Result<(), StoreError> {
        sqlx::query("UPDATE cards SET detached_at = now() WHERE id = $1")
            .bind(card.uuid())
            .execute(self.db.pg.pool())
            .await?;
        Ok(())
    }
}

async fn clear_default(conn: &mut PgConnection, rider: RiderId) -> Result<(), StoreError> {
    sqlx::query("UPDATE cards SET is_default = false WHERE rider = $1 AND is_default")
        .bind(rider.uuid())
        .execute(conn)
        .await?;
    Ok(())
}

/// Makes the newest card the default, if the rider has none.
pub(super) async fn choose_default(
    conn: &mut PgConnection,
    rider: RiderId,
) -> Result<(), StoreError> {
    sqlx::query(
        "UPDATE cards SET is_default = true
         WHERE id = (SELECT id FROM cards WHERE rider = $1 AND removed_at IS NULL ORDER BY created_at DESC, id DESC LIMIT 1)
           AND NOT EXISTS (SELECT FROM cards WHERE rider = $1 AND is_default)",
    )
    .bind(rider.uuid())
    .execute(conn)
    .await?;
    Ok(())
}

/// Whether something pays a tip for this trip: a card of the rider, or the payment method in the
/// configuration if that has paid the trip, too.
pub(crate) async fn can_pay_tip(
    conn: &mut PgConnection,
    intent: &Intent,
) -> Result<bool, StoreError> {
    let can_pay = sqlx::query_scalar(
        "SELECT ($2 AND i.card IS NULL) OR EXISTS (
             SELECT FROM cards c WHERE c.rider = i.rider AND c.removed_at IS NULL AND (c.id = i.card OR c.is_default))
         FROM intents i WHERE i.id = $1",
    )
    .bind(intent.id.uuid())
    .bind(intent.method == Method::Card)
    .fetch_one(conn)
    .await?;
    Ok(can_pay)
}
