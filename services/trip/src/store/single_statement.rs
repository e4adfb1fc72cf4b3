//! Executes a command in one round trip (ADR 0008). The decision uses the cached trip, and one
//! statement writes the change as a SERIALIZABLE transaction of its own.
//!
//! The cached trip can be outdated, so the statement compares the version and changes nothing if it
//! differs. It also claims the request, so a request that already has a result changes nothing
//! either. Only successful changes are answered here. In all other cases the caller runs a
//! transaction, which first looks for the stored result and then reads the trip again.
//!
//! The path of a single statement is finished. Its speed is a headline figure in
//! docs/reference/benchmarks.md. Change it only to correct a fault, and run `./dev bench trip` before and
//! after.

use std::sync::Arc;

use hexcab_pg::PgError;
use hexcab_types::{RequestKey, TripId};

use super::{ExecuteError, postgres::TripStore, save, trip_cache::CachedTrip};
use crate::domain::{self, NewTrip, Submission, Trip};

impl TripStore {
    /// Creates a trip. Returns `None` if the caller must run a transaction.
    pub(super) async fn create_in_one_statement(
        &self,
        key: &RequestKey,
        new: &NewTrip,
    ) -> Result<Option<Arc<Trip>>, ExecuteError> {
        let now = self.clock.now();
        let requested = self
            .rules(&new.quote.city, &new.quote.product)
            .and_then(|rules| domain::request(new.clone(), &rules, now));
        // The transaction stores the refusal, or finds that the request has another result.
        let Ok((trip, event)) = requested else {
            return Ok(None);
        };
        // Other trips need the count of the rider's trips.
        if !trip.order.is_limited_to_one() {
            return Ok(None);
        }
        let change = self.change(&trip, &event, Some(key));
        let row = self
            .pg
            .single_statement("trip.create", || save::insert_and_claim(&change, key))
            .await;
        match row {
            Ok(Some(row)) => {
                let location = save::row_location(&row)?;
                let trip = Arc::new(trip);
                self.after_commit(&trip, Some(location));
                Ok(Some(trip))
            }
            Ok(None) => Ok(None),
            Err(error) => retry_in_transaction(error),
        }
    }

    /// Executes the command on the cached trip. Returns `None` if the caller must run a
    /// transaction.
    pub(super) async fn execute_in_one_statement(
        &self,
        key: &RequestKey,
        id: TripId,
        submission: &Submission,
    ) -> Result<Option<Arc<Trip>>, ExecuteError> {
        let Some(CachedTrip { trip, location }) = self.cache.get(id) else {
            return Ok(None);
        };
        let now = self.clock.now();
        // An outdated trip can refuse a command that the current one allows.
        let Ok(event) = self.decide(&trip, submission, now) else {
            return Ok(None);
        };
        // This statement does not write the order.
        if event.changes_order() {
            return Ok(None);
        }
        let after = self.apply(Trip::clone(&trip), submission.into(), &event, now);
        let change = self.change(&after, &event, Some(key));
        let row = self
            .pg
            .single_statement("trip.execute", || {
                save::update_and_claim(&change, key, &location)
            })
            .await;
        match row {
            Ok(Some(row)) => {
                let location = save::row_location(&row)?;
                let after = Arc::new(after);
                self.after_commit(&after, Some(location));
                Ok(Some(after))
            }
            // Another replica has changed the trip.
            Ok(None) => {
                self.cache.remove(id);
                Ok(None)
            }
            Err(error) => {
                // The change may have been committed, so the cached version may be outdated.
                self.cache.remove(id);
                retry_in_transaction(error)
            }
        }
    }
}

/// Returns `None` if a transaction can find the answer: a constraint refused the change, a lock was
/// not free, or the outcome is not known. Returns any other error.
fn retry_in_transaction<T>(error: PgError) -> Result<Option<T>, ExecuteError> {
    let answerable = matches!(error, PgError::OutcomeUnknown(_))
        || error.constraint().is_some()
        || error.is_lock_timeout();
    if answerable {
        tracing::debug!(%error, "the statement failed; a transaction follows");
        Ok(None)
    } else {
        Err(error.into())
    }
}
