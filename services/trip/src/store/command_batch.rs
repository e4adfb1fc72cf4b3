//! Executes several commands to one trip in one transaction: all of them, or none.

use std::sync::Arc;

use hexcab_telemetry::annotate;
use hexcab_types::{RequestKey, Timestamp, TripId};
use sqlx::PgConnection;

use super::{
    CommandResult, ExecuteError,
    postgres::{TransactionResult, TripStore, Written},
    save,
};
use crate::domain::{Command, Event, Refusal, Trip};

/// The trip after each command, and what happened.
pub(super) type Changes = Vec<(Trip, Event)>;

impl TripStore {
    /// Decides on all commands before the first change is written, so that a refusal leaves the
    /// trip as it is.
    pub(super) fn decide_in_order(
        &self,
        mut trip: Trip,
        commands: &[Command],
        now: Timestamp,
    ) -> Result<Changes, Refusal> {
        let mut changes = Vec::new();
        for command in commands {
            let event = self.decide(&trip, command, now)?;
            trip = self.apply(trip, command.into(), &event, now);
            changes.push((trip.clone(), event));
        }
        Ok(changes)
    }

    /// Writes all changes. The last one is the result of the request, if there is one. Returns
    /// `None` without changes.
    pub(super) async fn write_all(
        &self,
        conn: &mut PgConnection,
        changes: Changes,
        key: Option<&RequestKey>,
    ) -> Result<Option<Written>, ExecuteError> {
        let count = changes.len();
        let mut written = None;
        for (number, (after, event)) in changes.into_iter().enumerate() {
            let change = self.change(&after, &event, key.filter(|_| number + 1 == count));
            let location = save::update(conn, &change).await?;
            written = Some((Arc::new(after), location));
        }
        Ok(written)
    }

    /// Writes all changes, of which there is at least one, or the refusal, as the result of the
    /// request.
    pub(super) async fn execute_all(
        &self,
        conn: &mut PgConnection,
        changes: Result<Changes, Refusal>,
        key: &RequestKey,
    ) -> Result<TransactionResult, ExecuteError> {
        let changes = match changes {
            Ok(changes) => changes,
            Err(refusal) => return self.record_refusal(conn, key, refusal).await,
        };
        let written = self.write_all(conn, changes, Some(key)).await?;
        let (trip, location) = written.ok_or(ExecuteError::NoSuchTrip)?;
        Ok(Ok((CommandResult::Executed(trip), Some(location))))
    }

    /// Turns the result of such a transaction into the answer, and records the trip's state in the
    /// current span.
    pub(super) async fn finish_all(
        &self,
        id: TripId,
        key: &RequestKey,
        result: Result<TransactionResult, ExecuteError>,
    ) -> Result<CommandResult, ExecuteError> {
        self.cache.remove(id);
        let answer = self.finish(key, result).await?;
        if let CommandResult::Executed(trip) = &answer {
            annotate("hexcab.trip.id", trip.id.to_string());
            annotate("hexcab.trip.state", trip.state.name());
        }
        Ok(answer)
    }
}
