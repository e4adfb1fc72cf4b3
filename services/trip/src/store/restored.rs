//! Puts the trips in doubt that a restore has listed in `restored_trips`.

use hexcab_types::TripId;
use uuid::Uuid;

use super::{ExecuteError, fetch, postgres::TripStore};
use crate::domain::Command;

/// Replicas that start together share the list.
const TAKE_NEXT: &str = "DELETE FROM restored_trips
    WHERE trip = (SELECT trip FROM restored_trips ORDER BY trip LIMIT 1 FOR UPDATE SKIP LOCKED) RETURNING trip";

impl TripStore {
    /// Call it before any deadline or command is executed. Returns the number of trips.
    ///
    /// # Errors
    /// If Postgres fails. The remaining trips stay listed.
    pub async fn doubt_restored_trips(&self) -> Result<usize, ExecuteError> {
        let mut count = 0;
        while self.doubt_next().await? {
            count += 1;
        }
        Ok(count)
    }

    async fn doubt_next(&self) -> Result<bool, ExecuteError> {
        let transaction = self.pg.serializable("trip.doubt", |mut tx| async move {
            let next: Option<Uuid> = sqlx::query_scalar(TAKE_NEXT)
                .fetch_optional(&mut *tx)
                .await?;
            let Some(id) = next.map(TripId::from) else {
                return Ok(false);
            };
            let Some(trip) = fetch::fetch(&mut tx, id).await? else {
                return Ok(true);
            };
            let now = self.clock.now();
            // A trip that has ended refuses it, and so does one of a city that is no longer served.
            let mut changes = self
                .decide_in_order(trip, &[Command::NoteRestore], now)
                .unwrap_or_default();
            if let Some((doubted, _)) = changes.last()
                && doubted.seeks_second_car()
            {
                let held = self.decide_in_order(doubted.clone(), &[Command::NoteOverdue], now);
                changes.extend(held.unwrap_or_default());
            }
            self.write_all(&mut tx, changes, None).await?;
            self.cache.remove(id);
            Ok(true)
        });
        transaction.await
    }
}
