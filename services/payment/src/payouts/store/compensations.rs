//! Compensations that an operator grants to drivers. The id of the transfer follows from the
//! request, so a repeated request has no further effect.

use super::PayoutStore;
use crate::{
    database::{StoreError, submit},
    payouts::{domain::compensation::GrantedCompensation, journal::granted_compensation},
};

impl PayoutStore {
    /// Credits the amount to the driver's account.
    ///
    /// # Errors
    /// Fails if the database request fails, or if the same request had another amount.
    pub async fn grant_compensation(&self, granted: GrantedCompensation) -> Result<(), StoreError> {
        let transfer = granted_compensation(&granted, self.db.clock.now());
        let transfer = std::slice::from_ref(&transfer);
        self.db
            .pg
            .idempotent("payment.grant_compensation", |mut tx| async move {
                submit(&mut tx, transfer).await
            })
            .await
    }
}
