//! Saves an operator's choice of a driver: the change that takes the trip from its current driver,
//! if there is one, and the offer to the new driver, in one SERIALIZABLE transaction.

use hexcab_types::{RequestKey, TripId};

use super::{CommandResult, ExecuteError, fetch, postgres::TripStore, requests};
use crate::domain::{Assignment, reassignment::assignment};

impl TripStore {
    /// Offers a trip to the driver whom an operator chose. Another driver loses it.
    ///
    /// # Errors
    /// See [`ExecuteError`]. A refusal is stored under the key.
    pub async fn assign(
        &self,
        key: RequestKey,
        id: TripId,
        assignment: Assignment,
    ) -> Result<CommandResult, ExecuteError> {
        let key = &key;
        let assignment = &assignment;
        let result = self.pg.idempotent("trip.assign", |mut tx| async move {
            let now = self.clock.now();
            let (claimed, trip) = fetch::claim_and_fetch(&mut tx, key, id, now).await?;
            if !claimed {
                let result = requests::replay(&mut tx, key).await?;
                return Ok(result.map(|result| (result, None)));
            }
            let trip = trip.ok_or(ExecuteError::NoSuchTrip)?;
            let changes = assignment::commands(&trip, assignment)
                .and_then(|commands| self.decide_in_order(trip, &commands, now));
            self.execute_all(&mut tx, changes, key).await
        });
        self.finish_all(id, key, result.await).await
    }
}
