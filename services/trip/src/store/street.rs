//! Saves a ride from the street: the end of the driver's open offer, if they have one, and the new
//! trip with its four events, in one SERIALIZABLE transaction.

use hexcab_types::{RequestKey, Timestamp};

use super::{
    CommandResult, ExecuteError, command_batch::Changes, fetch, postgres::TripStore, requests, save,
};
use crate::domain::{
    Event, Refusal, Trip,
    order::street::{self, StreetRide},
};

/// What a ride from the street writes, in this order.
struct StreetChanges {
    /// The end of the driver's offer for another trip.
    declined: Changes,
    requested: (Trip, Event),
    started: Changes,
}

impl TripStore {
    /// Creates a trip that is in progress.
    ///
    /// # Errors
    /// See [`ExecuteError`]. A refusal is stored under the key.
    pub async fn start_street_ride(
        &self,
        key: RequestKey,
        new: StreetRide,
    ) -> Result<CommandResult, ExecuteError> {
        let key = &key;
        let new = &new;
        let result = self.pg.idempotent("trip.street_ride", |mut tx| async move {
            let now = self.clock.now();
            if !requests::claim(&mut tx, key, now).await? {
                let result = requests::replay(&mut tx, key).await?;
                return Ok(result.map(|result| (result, None)));
            }
            let other = fetch::engagement(&mut tx, new.driver).await?;
            let changes = match self.decide_street_ride(new, other, now) {
                Ok(changes) => changes,
                Err(refusal) => return self.record_refusal(&mut tx, key, refusal).await,
            };
            self.write_all(&mut tx, changes.declined, None).await?;
            let (trip, event) = &changes.requested;
            save::insert(&mut tx, &self.change(trip, event, None)).await?;
            self.execute_all(&mut tx, Ok(changes.started), key).await
        });
        self.finish(key, result.await).await
    }

    /// `other` is the trip that the driver has, or has an offer for.
    fn decide_street_ride(
        &self,
        new: &StreetRide,
        other: Option<Trip>,
        now: Timestamp,
    ) -> Result<StreetChanges, Refusal> {
        let quote = &new.trip.quote;
        let rules = self.rules(&quote.city, &quote.product)?;
        let (trip, event) = street::request(new.clone(), &rules, now)?;
        let declined = match other {
            Some(other) => {
                let decline = street::leave(&other)?;
                self.decide_in_order(other, &[decline], now)?
            }
            None => Changes::new(),
        };
        let commands = street::commands(&trip, new.driver);
        Ok(StreetChanges {
            declined,
            started: self.decide_in_order(trip.clone(), &commands, now)?,
            requested: (trip, event),
        })
    }
}
