//! Completes an overdue ride when its rider needs a new trip.
//!
//! A rider can have one immediate trip for themselves (I1). If the driver never completed the last
//! one, the index refuses the rider's next request. Then the overdue ride is completed in a
//! transaction of its own, and the caller tries again. The domain decides whether the ride is
//! overdue.

use hexcab_types::{Page, RiderId};

use super::{ExecuteError, TripFilter, fetch, guards, postgres::TripStore};
use crate::domain::{Command, Refusal, Submission};

/// How many rides in progress of one rider are read. With more, the deadline ends the overdue one.
const RIDES_MAX: u32 = 200;

impl TripStore {
    /// Returns true if the command failed because of an overdue ride of this rider, and this ride
    /// is now completed.
    pub(super) async fn completed_overdue_ride<T>(
        &self,
        rider: RiderId,
        refused: &Result<T, ExecuteError>,
    ) -> Result<bool, ExecuteError> {
        let Err(ExecuteError::Pg(error)) = refused else {
            return Ok(false);
        };
        if guards::refusal(error) != Some(Refusal::RiderBusy) {
            return Ok(false);
        }
        let under_way = TripFilter {
            rider: Some(rider),
            states: vec!["IN_PROGRESS"],
            page: Page::first(RIDES_MAX),
            ..TripFilter::default()
        };
        let (rides, _) = self.list(&under_way).await?;
        let Some(ride) = rides
            .iter()
            .find(|ride| ride.order.is_limited_to_one())
            .map(|ride| ride.id)
        else {
            return Ok(false);
        };
        let written = self
            .pg
            .serializable("trip.order_again", |mut tx| async move {
                let now = self.clock.now();
                let Some(trip) = fetch::fetch(&mut tx, ride).await? else {
                    return Ok(None);
                };
                let applied = self
                    .apply_command(
                        &mut tx,
                        trip,
                        Submission::from(&Command::OrderAgain),
                        now,
                        None,
                    )
                    .await?;
                Ok::<_, ExecuteError>(applied.ok())
            });
        let Some((ride, location)) = written.await? else {
            return Ok(false);
        };
        tracing::info!(trip.id = %ride.id, "completed an overdue ride because its rider needs a new trip");
        self.after_commit(&ride, Some(location));
        Ok(true)
    }
}
