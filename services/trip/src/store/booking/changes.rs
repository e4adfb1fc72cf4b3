//! Cancels or moves several trips in one SERIALIZABLE transaction, so that a crash cannot leave half
//! of a series behind. Each change has a savepoint, because a refused one must not stop the others.

use hexcab_chassis::crash;
use hexcab_types::{QuoteId, RequestKey, TripId};
use sqlx::{Connection as _, PgConnection};

use crate::{
    domain::{NewTime, Submission},
    store::{
        CommandResult, ExecuteError, guards,
        postgres::{TransactionResult, TripStore},
    },
};

pub(crate) struct BookingChange {
    pub key: RequestKey,
    pub trip: TripId,
    pub action: BookingAction,
}

pub(crate) enum BookingAction {
    End(Box<Submission>),
    Move {
        to: Box<NewTime>,
        checked_quote: Option<QuoteId>,
    },
}

impl TripStore {
    /// Returns a result for each change, in their order. After the outer error, no trip has changed.
    pub(crate) async fn change_bookings(
        &self,
        changes: &[BookingChange],
    ) -> Result<Vec<Result<CommandResult, ExecuteError>>, ExecuteError> {
        let transaction = self
            .pg
            .idempotent("trip.change_bookings", |mut tx| async move {
                let mut results = Vec::new();
                for change in changes {
                    results.push(self.change_or_refuse(&mut tx, change).await?);
                }
                Ok::<_, ExecuteError>(results)
            });
        let results = transaction.await?;
        crash::point("trip.committed");
        let answers = results.into_iter().map(|result| {
            let (answer, location) = result??;
            if let CommandResult::Executed(trip) = &answer {
                self.after_commit(trip, location);
            }
            Ok(answer)
        });
        Ok(answers.collect())
    }

    /// The inner error concerns only this change.
    async fn change_or_refuse(
        &self,
        conn: &mut PgConnection,
        change: &BookingChange,
    ) -> Result<Result<TransactionResult, ExecuteError>, ExecuteError> {
        let BookingChange { key, trip, action } = change;
        let mut savepoint = conn.begin().await?;
        let result = match action {
            BookingAction::End(submission) => {
                self.claim_and_execute(&mut savepoint, key, *trip, submission)
                    .await
            }
            BookingAction::Move { to, checked_quote } => {
                self.claim_and_move(&mut savepoint, key, *trip, to, *checked_quote)
                    .await
            }
        };
        let refused = match result {
            Ok(result) => {
                savepoint.commit().await?;
                return Ok(Ok(result));
            }
            Err(ExecuteError::Pg(error)) => guards::refusal(&error).ok_or(error)?.into(),
            Err(error @ (ExecuteError::Refused(_) | ExecuteError::NoSuchTrip)) => error,
            Err(error) => return Err(error),
        };
        savepoint.rollback().await?;
        Ok(Err(refused))
    }
}
