//! Creates a trip and cancels the one that it replaces, in one SERIALIZABLE transaction.

use std::sync::Arc;

use hexcab_types::{OperatorId, RequestKey, TripId};
use sqlx::PgConnection;

use crate::{
    domain::{Command, NewTrip, Refusal, Trip},
    store::{
        CommandResult, ExecuteError, fetch,
        postgres::{NewTripDecision, TransactionResult, TripStore},
        save,
        trip_limit::rider_lock::lock_and_count,
    },
};

impl TripStore {
    /// Returns the new trip. It takes over the series, the tracking link and the fleet.
    ///
    /// # Errors
    /// See [`ExecuteError`]. A refusal of either half is stored under the key, and changes nothing.
    pub async fn replace(
        &self,
        key: RequestKey,
        old: TripId,
        new: &NewTrip,
        operator: OperatorId,
    ) -> Result<CommandResult, ExecuteError> {
        let key = &key;
        let result = self.pg.idempotent("trip.replace", |mut tx| async move {
            self.write_replacement(&mut tx, key, old, new, operator)
                .await
        });
        self.finish_all(old, key, result.await).await
    }

    async fn write_replacement(
        &self,
        conn: &mut PgConnection,
        key: &RequestKey,
        old: TripId,
        new: &NewTrip,
        operator: OperatorId,
    ) -> Result<TransactionResult, ExecuteError> {
        let mut counted = lock_and_count(conn, new.rider).await?;
        counted.retain(|trip| trip.id != old);
        let old = fetch::fetch(conn, old)
            .await?
            .ok_or(ExecuteError::NoSuchTrip)?;
        let new = NewTrip {
            series: new.series.or(old.order.series),
            ..carried_over(&old, new)
        };
        let (trip, created) = match self.claim_and_decide(conn, key, &new, &counted).await? {
            NewTripDecision::Create(trip, event) => (trip, event),
            NewTripDecision::Answered(result) => return Ok(result),
        };
        if old.order.rider != new.rider {
            return self.record_refusal(conn, key, Refusal::NotYourTrip).await;
        }
        if let Err(refusal) = old.order.ensure_quote_is(new.quote.former) {
            return Err(refusal.into());
        }
        let trip = Arc::new(Trip {
            commissions: old.commissions.clone(),
            ..Trip::clone(&trip)
        });
        let command = Command::Replace {
            operator,
            replacement: trip.id,
        };
        let cancelled = match self.decide_in_order(old.clone(), &[command], trip.created_at) {
            Ok(changes) => changes,
            Err(refusal) => return self.record_refusal(conn, key, refusal).await,
        };
        // In this order, one of the trips counts against the credit limit at every moment.
        let location = save::insert(conn, &self.change(&trip, &created, Some(key))).await?;
        self.write_all(conn, cancelled, None).await?;
        sqlx::query("UPDATE links SET trip = $2 WHERE trip = $1 AND driver IS NULL")
            .bind(old.id.uuid())
            .bind(trip.id.uuid())
            .execute(conn)
            .await?;
        Ok(Ok((CommandResult::Executed(trip), Some(location))))
    }
}

fn carried_over(old: &Trip, new: &NewTrip) -> NewTrip {
    let order = &old.order;
    let mut new = new.clone();
    // A fleet is a need of the quote.
    for need in old
        .needs()
        .iter()
        .filter(|need| !order.needs.iter().any(|own| own == *need))
    {
        new.quote.needs.insert(need.clone());
    }
    new
}
