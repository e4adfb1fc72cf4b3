//! Adding, listing and detaching cards. The database alone is enough to choose a default card and
//! to remove one ([`crate::cards::store::cards`]).

use std::time::Duration;

use hexcab_types::{RequestKey, RiderId};
use tokio_util::sync::CancellationToken;

use super::{Checkout, CheckoutError};
use crate::{
    cards::{domain::card::Card, store::cards::CARDS_MAX},
    database::StoreError,
};

/// How often removed cards and erased customers are looked for.
const DETACH_INTERVAL: Duration = Duration::from_secs(60);

impl Checkout {
    /// Starts a page on which the rider enters a card, and returns its address.
    pub async fn add_card(
        &self,
        key: &RequestKey,
        rider: RiderId,
        return_url: &str,
    ) -> Result<String, CheckoutError> {
        if let Some(started) = self.store.started_session(key).await? {
            return Ok(started.url);
        }
        if self.store.cards(rider).await?.len() >= CARDS_MAX {
            return Err(CheckoutError::TooManyCards);
        }
        Ok(self.start(key, rider, None, return_url).await?.url)
    }

    /// Returns a rider's cards, oldest first, with a card that the rider has just entered.
    pub async fn cards(&self, rider: RiderId) -> Result<Vec<Card>, StoreError> {
        self.refresh_if_possible(rider).await;
        self.store.cards(rider).await
    }

    /// Reads the number and the expiry date of a card that its bank has replaced. Returns false if
    /// no rider has the card.
    ///
    /// # Errors
    /// Fails if the processor or the database does not respond.
    pub async fn refresh_card(&self, payment_method: &str) -> Result<bool, CheckoutError> {
        let Some((id, charged)) = self.store.card_by_method(payment_method).await? else {
            return Ok(false);
        };
        let current = self.processor.saved_card(&charged).await?;
        self.store.update_card(id, &current).await?;
        Ok(true)
    }

    /// Detaches removed cards and deletes erased customers at the processor until `shutdown` is
    /// cancelled.
    pub async fn detach_removed(self, shutdown: CancellationToken) -> anyhow::Result<()> {
        while !shutdown.is_cancelled() {
            let detached = self.detach_one().await.inspect_err(
                |error| tracing::warn!(%error, "cannot detach a removed card; retrying"),
            );
            let deleted = self.delete_one_customer().await.inspect_err(
                |error| tracing::warn!(%error, "cannot delete the customer of an erased rider; retrying"),
            );
            if let (Ok(true), Ok(_)) | (Ok(_), Ok(true)) = (detached, deleted) {
                continue;
            }
            tokio::select! {
                () = shutdown.cancelled() => {}
                () = tokio::time::sleep(DETACH_INTERVAL) => {}
            }
        }
        Ok(())
    }

    /// Detaches one removed card that no trip needs any more. Returns false if there is none.
    ///
    /// # Errors
    /// Fails if the processor or the database does not respond.
    pub async fn detach_one(&self) -> Result<bool, CheckoutError> {
        let Some(removed) = self.store.card_to_detach().await? else {
            return Ok(false);
        };
        self.processor.detach(&removed.charged).await?;
        self.store.card_detached(removed.id).await?;
        Ok(true)
    }

    /// Deletes the customer of one erased rider, with the name and the e-mail address that they
    /// entered on pages of the processor. Returns false if there is none.
    ///
    /// # Errors
    /// Fails if the processor or the database does not respond.
    pub async fn delete_one_customer(&self) -> Result<bool, CheckoutError> {
        let Some((rider, customer)) = self.store.customer_to_delete().await? else {
            return Ok(false);
        };
        self.processor.delete_customer(&customer).await?;
        self.store.customer_deleted(rider).await?;
        Ok(true)
    }
}
