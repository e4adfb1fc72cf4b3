//! Checks a rider's payment before they request a trip: the card that they chose, and their debts.
//!
//! The check belongs here, because payment owns cards and debts, and a trip does not call payment.
//! The gateway asks before it requests the trip. An outdated answer does no harm: a card that is
//! removed in the meantime still pays for the trip or is replaced by the default card, a refused
//! card ends the trip like every refused hold, and a new debt counts for the next trip.

use hexcab_stripe::card;
use hexcab_types::{CardId, Money, RiderId};

use super::{Checkout, CheckoutError};
use crate::{
    database::{RequestError, StoreError},
    processor::Failure,
};

impl Checkout {
    /// Checks whether a rider can pay for a new trip with this card.
    ///
    /// # Errors
    /// [`RequestError::NoCard`], [`CheckoutError::CardRemoved`] or [`CheckoutError::CardExpired`],
    /// or an error of the database.
    pub async fn check_card(&self, rider: RiderId, id: CardId) -> Result<(), CheckoutError> {
        let chosen = self
            .store
            .chosen_card(rider, id)
            .await?
            .ok_or(RequestError::NoCard)?;
        if chosen.is_removed {
            return Err(CheckoutError::CardRemoved);
        }
        if !chosen.is_expired {
            return Ok(());
        }
        // The bank may have replaced the card and told the processor.
        match self.processor.saved_card(&chosen.charged).await {
            Ok(current) => {
                self.store.update_card(id, &current).await?;
                match self.store.chosen_card(rider, id).await? {
                    Some(chosen) if chosen.is_expired => Err(CheckoutError::CardExpired),
                    Some(_) | None => Ok(()),
                }
            }
            Err(Failure::Missing(_)) => Err(CheckoutError::CardRemoved),
            Err(failure) => {
                tracing::warn!(%failure, "cannot read an expired card; the hold will show whether it is valid");
                Ok(())
            }
        }
    }

    /// Returns what a rider has to pay before a trip in a city that requires this. Debts below the
    /// minimum charge of cards are left out, because nobody can pay them.
    pub async fn debts_before_trip(&self, rider: RiderId) -> Result<Vec<Money>, StoreError> {
        if self.store.debts(rider).await?.is_empty() {
            return Ok(Vec::new());
        }
        self.refresh_if_possible(rider).await;
        Ok(self
            .store
            .debts(rider)
            .await?
            .into_iter()
            .filter(|debt| !card::is_too_small(*debt))
            .collect())
    }
}
