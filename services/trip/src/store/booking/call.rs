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
        CommandResult, ExecuteError, fetch,
        postgres::TripStore,
        records::blocks,
        requests::{self, Claim},
        trip_limit::rider_lock::lock_and_count,
    },
};

impl TripStore {
    /// Begins the search for the driver of a booked trip.
    /// With `checked_quote`, the trip must still have that quote.
    ///
    /// # Errors
    /// See [`ExecuteError`]. A refusal is stored under the key, except for `TRIP_CHANGED`.
    pub async fn call(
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
            let trip = match requests::claim_trip(&mut tx, key, id, now).await? {
                Claim::New(trip) => trip,
                Claim::Repeated(result) => return Ok(result),
            };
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
