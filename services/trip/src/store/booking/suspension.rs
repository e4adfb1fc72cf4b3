//! Takes their open offer and their accepted bookings from a suspended driver. They would otherwise
//! see the riders' addresses, and keep other drivers from accepting.

use hexcab_bus::{Incoming, inbox};
use hexcab_types::DriverId;

use super::bookings::rides_of;
use crate::{
    domain::{Command, PromiseEnd, Submission, booked::booking, order::street},
    store::{
        ExecuteError,
        postgres::{CONSUMER, TripStore},
    },
};

impl TripStore {
    /// A repeated event has no effect, so it ends no promise from after a new approval.
    pub(crate) async fn suspend_driver(
        &self,
        event: &Incoming,
        driver: DriverId,
    ) -> Result<(), ExecuteError> {
        let ended = self
            .pg
            .idempotent("trip.suspend_driver", |mut tx| async move {
                let mut ended = Vec::new();
                if !inbox::first_time(&mut tx, CONSUMER, event).await? {
                    return Ok::<_, ExecuteError>(ended);
                }
                for trip in rides_of(&mut tx, driver).await? {
                    let command = if booking::promised_driver(&trip) == Some(driver) {
                        let by = PromiseEnd::Withdrawn;
                        Command::EndPromise { driver, by }
                    } else if let Ok(decline) = street::leave(&trip) {
                        decline
                    } else {
                        continue;
                    };
                    ended.extend(
                        self.apply_command(
                            &mut tx,
                            trip,
                            Submission::from(&command),
                            self.clock.now(),
                            None,
                        )
                        .await?,
                    );
                }
                Ok(ended)
            });
        for (trip, location) in ended.await? {
            self.after_commit(&trip, Some(location));
        }
        Ok(())
    }
}
