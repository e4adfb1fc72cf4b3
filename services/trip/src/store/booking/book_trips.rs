//! Creates several trips of a rider in one transaction, such as the rides of a series.
//!
//! A process can end while it books half a year of rides to the dialysis. Then either all of them
//! are stored or none, and a repeated request gets the results of the first one. Each trip has a
//! savepoint, because Postgres can refuse one of them, for example because its quote was used, and
//! the others must stay.

use hexcab_chassis::crash;
use hexcab_types::RequestKey;
use sqlx::{Connection as _, PgConnection};

use crate::{
    domain::{NewTrip, Refusal, order::trip_limit::CountedTrip},
    store::{
        CommandResult, ExecuteError, guards,
        postgres::{NewTripDecision, TransactionResult, TripStore},
        save,
        trip_limit::rider_lock::begin_order,
    },
};

/// What to do if the rider has an active trip.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum IfBusy {
    /// Fail, so that an overdue ride can be completed first.
    Fail,
    /// Refuse the trip, and create the others.
    Refuse,
}

impl TripStore {
    /// Creates trips of the same rider. The results are in the order of the requests.
    ///
    /// # Errors
    /// See [`ExecuteError`]. Then no trip was created. Refusals are results, and are stored under
    /// their keys.
    pub async fn book_trips(
        &self,
        new: &[(RequestKey, NewTrip)],
    ) -> Result<Vec<Result<CommandResult, Refusal>>, ExecuteError> {
        let mut results = self.create_together(new, IfBusy::Fail).await;
        if let (Some((_, first)), Err(ExecuteError::Pg(error))) = (new.first(), &results)
            && guards::refusal(error) == Some(Refusal::RiderBusy)
        {
            self.completed_overdue_ride(first.rider, &results).await?;
            results = self.create_together(new, IfBusy::Refuse).await;
        }
        let results = results?;
        crash::point("trip.committed");
        let answers = results.into_iter().map(|result| {
            let (answer, location) = result?;
            if let CommandResult::Executed(trip) = &answer {
                self.after_commit(trip, location);
            }
            Ok(answer)
        });
        let answers: Vec<_> = answers.collect();
        let refused = answers.iter().filter(|answer| answer.is_err()).count();
        tracing::info!(trips = answers.len(), refused, "booked several trips");
        Ok(answers)
    }

    async fn create_together(
        &self,
        new: &[(RequestKey, NewTrip)],
        if_busy: IfBusy,
    ) -> Result<Vec<TransactionResult>, ExecuteError> {
        let Some((_, first)) = new.first() else {
            return Ok(Vec::new());
        };
        let created = self.pg.idempotent("trip.book_trips", |mut tx| async move {
            let mut counted = begin_order(&mut tx, first.rider).await?;
            let mut results = Vec::with_capacity(new.len());
            for (key, new) in new {
                let result = self
                    .create_or_refuse(&mut tx, key, new, &counted, if_busy)
                    .await?;
                if let Ok((CommandResult::Executed(trip), _)) = &result {
                    counted.push(CountedTrip::from(trip.as_ref()));
                }
                results.push(result);
            }
            Ok(results)
        });
        created.await
    }

    async fn create_or_refuse(
        &self,
        conn: &mut PgConnection,
        key: &RequestKey,
        new: &NewTrip,
        counted: &[CountedTrip],
        if_busy: IfBusy,
    ) -> Result<TransactionResult, ExecuteError> {
        let (trip, event) = match self.claim_and_decide(conn, key, new, counted).await? {
            NewTripDecision::Create(trip, event) => (trip, event),
            NewTripDecision::Answered(result) => return Ok(result),
        };
        let change = self.change(&trip, &event, Some(key));
        // The request was claimed before the savepoint, so its refusal can be stored after a
        // rollback.
        let mut savepoint = conn.begin().await?;
        let error = match save::insert(&mut savepoint, &change).await {
            Ok(location) => {
                savepoint.commit().await?;
                return Ok(Ok((CommandResult::Executed(trip), Some(location))));
            }
            Err(ExecuteError::Pg(error)) => error,
            Err(other) => return Err(other),
        };
        match guards::refusal(&error) {
            Some(refusal) if refusal != Refusal::RiderBusy || if_busy == IfBusy::Refuse => {
                savepoint.rollback().await?;
                self.record_refusal(conn, key, refusal).await
            }
            Some(_) | None => Err(error.into()),
        }
    }
}
