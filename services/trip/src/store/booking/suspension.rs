//! Takes the bookings that a suspended driver has accepted from them. They would otherwise see the
//! riders' addresses, and keep other drivers from accepting.

use hexcab_bus::{Incoming, inbox};
use hexcab_types::DriverId;

use super::bookings::rides_of;
use crate::{
    domain::{Command, PromiseEnd, booked::booking},
    store::{
        ExecuteError,
        postgres::{CONSUMER, TripStore},
    },
};

impl TripStore {
    /// A repeated event has no effect, so it ends no promise from after a new approval.
    pub(crate) async fn end_promises(
        &self,
        event: &Incoming,
        driver: DriverId,
    ) -> Result<(), ExecuteError> {
        let by = PromiseEnd::Withdrawn;
        let command = &Command::EndPromise { driver, by };
        let ended = self
            .pg
            .idempotent("trip.end_promises", |mut tx| async move {
                let mut ended = Vec::new();
                if !inbox::first_time(&mut tx, CONSUMER, event).await? {
                    return Ok::<_, ExecuteError>(ended);
                }
                for trip in rides_of(&mut tx, driver).await? {
                    if booking::promised_driver(&trip) == Some(driver) {
                        ended.extend(
                            self.apply_command(&mut tx, trip, command, self.clock.now(), None)
                                .await?,
                        );
                    }
                }
                Ok(ended)
            });
        for (trip, location) in ended.await? {
            self.after_commit(&trip, Some(location));
        }
        Ok(())
    }
}
