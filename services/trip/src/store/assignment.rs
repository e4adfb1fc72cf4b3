//! Saves an operator's choice of a driver: the change that takes the trip from its current driver,
//! if there is one, and the offer to the new driver, in one SERIALIZABLE transaction.

use hexcab_types::{RequestKey, TripId};

use super::{
    CommandResult, ExecuteError,
    postgres::TripStore,
    requests::{self, Claim},
};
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
            let trip = match requests::claim_trip(&mut tx, key, id, now).await? {
                Claim::New(trip) => trip,
                Claim::Repeated(result) => return Ok(result),
            };
            let changes = assignment::commands(&trip, assignment)
                .and_then(|commands| self.decide_in_order(trip, &commands, now));
            self.execute_all(&mut tx, changes, key).await
        });
        self.finish_all(id, key, result.await).await
    }
}
