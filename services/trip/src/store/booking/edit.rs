//! Edits one trip or the rides of a series in one SERIALIZABLE transaction: all of them, or none.

use std::{collections::HashSet, sync::Arc};

use hexcab_chassis::crash;
use hexcab_types::{RequestKey, Timestamp, TripId};
use sqlx::PgConnection;

use super::bookings::rides_of;
use crate::store::records::links::end_tracking_link;
use crate::{
    domain::{Command, Edit, Event, Trip, booked::booking},
    store::{
        CommandResult, ExecuteError, fetch, guards,
        postgres::{TripStore, Written},
        requests, save,
        trip_limit::rider_lock::lock_and_count,
    },
};

impl TripStore {
    /// Returns a result for each edit, in their order.
    ///
    /// # Errors
    /// See [`ExecuteError`]. The first refusal is stored under the key, except for `TRIP_CHANGED`.
    pub async fn edit(
        &self,
        key: RequestKey,
        edits: &[(TripId, Edit)],
    ) -> Result<Vec<CommandResult>, ExecuteError> {
        let key = &key;
        let transaction = self.pg.idempotent("trip.edit", |mut tx| async move {
            let now = self.clock.now();
            if !requests::claim(&mut tx, key, now).await? {
                requests::replay(&mut tx, key).await??;
                return Ok(None);
            }
            self.write_edits(&mut tx, key, edits, now).await.map(Some)
        });
        // A refusal rolls back the edits before it, so it is stored in a transaction of its own.
        let refusal = match transaction.await {
            Ok(Some(written)) => return Ok(self.committed_edits(written)),
            Ok(None) => return self.replayed_edits(edits).await,
            Err(ExecuteError::Refused(refusal)) => refusal,
            Err(ExecuteError::Pg(error)) => guards::refusal(&error).ok_or(error)?,
            Err(error) => return Err(error),
        };
        self.record_refusal_in_new_transaction(key, refusal)
            .await??;
        // Another attempt with this key has succeeded meanwhile.
        self.replayed_edits(edits).await
    }

    async fn write_edits(
        &self,
        conn: &mut PgConnection,
        key: &RequestKey,
        edits: &[(TripId, Edit)],
        now: Timestamp,
    ) -> Result<Vec<Written>, ExecuteError> {
        let mut written = Vec::new();
        let mut riders = HashSet::new();
        for (id, edit) in edits {
            let trip = fetch::fetch(conn, *id)
                .await?
                .ok_or(ExecuteError::NoSuchTrip)?;
            let edit = Edit {
                is_further_trip: !riders.insert(trip.order.rider),
                ..edit.clone()
            };
            let event = self.decide_edit(conn, &trip, edit, now).await?;
            let after = trip.apply(&event, now);
            let change = self.change(&after, &event, written.is_empty().then_some(key));
            let location = save::update(conn, &change).await?;
            if matches!(&event, Event::Edited(edited) if edited.has_new_phone) {
                end_tracking_link(&mut *conn, *id).await?;
            }
            written.push((Arc::new(after), location));
        }
        Ok(written)
    }

    /// Adds the rules that depend on other trips: the rider's limit, and the driver's other rides.
    async fn decide_edit(
        &self,
        conn: &mut PgConnection,
        trip: &Trip,
        edit: Edit,
        now: Timestamp,
    ) -> Result<Event, ExecuteError> {
        let event = self.decide(trip, &Command::Edit(Box::new(edit.clone())), now)?;
        let after = trip.clone().apply(&event, now);
        if after.order.activates_at != trip.order.activates_at {
            let counted = lock_and_count(conn, trip.order.rider).await?;
            self.check_limit(&after, &counted, true, now)?;
        }
        let Some(quote) = &edit.quote else {
            return Ok(event);
        };
        self.rules(&quote.city, &quote.product)?;
        if let Some(driver) = booking::promised_driver(&after)
            && self
                .check_time(&after, &rides_of(conn, driver).await?)
                .is_err()
        {
            let edit = Edit {
                ends_promise: true,
                ..edit
            };
            return Ok(self.decide(trip, &Command::Edit(Box::new(edit)), now)?);
        }
        Ok(event)
    }

    fn committed_edits(&self, written: Vec<Written>) -> Vec<CommandResult> {
        crash::point("trip.committed");
        let mut results = Vec::new();
        for (trip, location) in written {
            self.after_commit(&trip, Some(location));
            results.push(CommandResult::Executed(trip));
        }
        results
    }

    /// An edit is one event, so its result is the version after the expected one.
    async fn replayed_edits(
        &self,
        edits: &[(TripId, Edit)],
    ) -> Result<Vec<CommandResult>, ExecuteError> {
        let mut results = Vec::new();
        for (id, edit) in edits {
            results.push(CommandResult::Replayed(
                self.event(*id, edit.version + 1).await?,
            ));
        }
        Ok(results)
    }
}
