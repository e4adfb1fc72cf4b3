//! Saves the call of a passenger who is ready: the beginning of the search, and the offer to the
//! driver who promised the trip or the end of their promise, in one SERIALIZABLE transaction.

use hexcab_types::{QuoteId, RequestKey, TripId};

use crate::{
    domain::{
        Actor,
        booked::{
            booking::{self, SearchStart},
            call,
        },
    },
    store::{
        CommandResult, ExecuteError, fetch, postgres::TripStore, records::blocks, requests,
        trip_limit::rider_lock::lock_and_count,
    },
};

impl TripStore {
    /// Begins the search for the driver of a booked trip.
    ///
    /// # Errors
    /// See [`ExecuteError`]. A refusal is stored under the key.
    pub async fn call(
        &self,
        key: RequestKey,
        id: TripId,
        by: Actor,
    ) -> Result<CommandResult, ExecuteError> {
        self.call_checked(key, id, by, None).await
    }

    /// Like [`Self::call`], if the trip still has the quote that the caller has checked.
    ///
    /// # Errors
    /// See [`ExecuteError`]. `TRIP_CHANGED` is not stored under the key.
    pub async fn call_checked(
        &self,
        key: RequestKey,
        id: TripId,
        by: Actor,
        checked_quote: Option<QuoteId>,
    ) -> Result<CommandResult, ExecuteError> {
        let key = &key;
        let is_by_operator = matches!(by, Actor::Operator(_));
        let result = self.pg.idempotent("trip.call", |mut tx| async move {
            let now = self.clock.now();
            let (claimed, trip) = fetch::claim_and_fetch(&mut tx, key, id, now).await?;
            if !claimed {
                let result = requests::replay(&mut tx, key).await?;
                return Ok(result.map(|result| (result, None)));
            }
            let trip = trip.ok_or(ExecuteError::NoSuchTrip)?;
            trip.order.ensure_quote_is(checked_quote)?;
            let counted = lock_and_count(&mut tx, trip.order.rider).await?;
            let start = if let Some(driver) = booking::promised_driver(&trip)
                && (fetch::engagement(&mut tx, driver).await?.is_some()
                    || blocks::is_blocked(&mut tx, trip.order.rider, driver).await?)
            {
                SearchStart::WithoutPromisedDriver
            } else {
                SearchStart::WithPromisedDriver
            };
            let commands = call::commands(&trip, by, start);
            let changes = self
                .decide_in_order(trip, &commands, now)
                .and_then(|changes| self.within_limit(changes, &counted, is_by_operator, now));
            self.execute_all(&mut tx, changes, key).await
        });
        self.finish_all(id, key, result.await).await
    }
}
