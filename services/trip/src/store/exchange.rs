//! Saves an exchange: all its trips, events and outbox rows in one SERIALIZABLE transaction.
//!
//! The unique index of I1 allows a driver one trip at any moment. So the drivers are first detached
//! from their old trips (`changes_hands`), and then each trip gets its new driver. A trigger
//! refuses to commit a trip that was only detached. The trips are locked in the order of their ids
//! to avoid deadlocks. The result is stored with the first trip, whose event names the others (I6).

use std::sync::Arc;

use hexcab_telemetry::annotate;
use hexcab_types::{RequestKey, Timestamp, TripId};
use sqlx::PgConnection;

use super::{
    CommandResult, ExchangeResult, ExecuteError, fetch, postgres::TripStore, queries::list,
    requests, save,
};
use crate::domain::{
    Command, Event, Exchange, Refusal, Trip,
    reassignment::exchange::{self, has_driver},
};

type TransactionResult = Result<ExchangeTransaction, Refusal>;

enum ExchangeTransaction {
    Committed(Vec<(Arc<Trip>, save::RowLocation)>),
    Replayed(Vec<u8>),
}

impl TripStore {
    /// Moves trips to other drivers: all of them, or none.
    ///
    /// # Errors
    /// See [`ExecuteError`]. A refusal is stored under the key, unless the caller can retry with
    /// newer versions.
    pub async fn exchange(
        &self,
        key: RequestKey,
        exchange: Exchange,
    ) -> Result<ExchangeResult, ExecuteError> {
        let key = &key;
        let exchange = &exchange;
        annotate("hexcab.exchange.id", exchange.id.to_string());
        annotate("hexcab.exchange.trips", exchange.legs.len() as i64);
        let result = self.pg.idempotent("trip.exchange", |mut tx| async move {
            if !requests::claim(&mut tx, key, self.clock.now()).await? {
                return Ok(match requests::replay(&mut tx, key).await? {
                    Ok(CommandResult::Replayed(event)) => Ok(ExchangeTransaction::Replayed(event)),
                    Ok(CommandResult::Executed(trip)) => {
                        return Err(ExecuteError::Unreadable(format!(
                            "the stored result of an exchange of {}",
                            trip.id
                        )));
                    }
                    Err(refusal) => Err(refusal),
                });
            }
            match self.exchange_in_transaction(&mut tx, key, exchange).await? {
                Ok(written) => Ok(Ok(ExchangeTransaction::Committed(written))),
                Err(refusal) => self
                    .record_refusal(&mut tx, key, refusal)
                    .await?
                    .err()
                    .map_or_else(
                        || Err(ExecuteError::Refused(refusal)),
                        |stored| Ok(Err(stored)),
                    ),
            }
        });
        // If the outcome is unknown, the trips may have changed although `after_commit` is not
        // called.
        for leg in &exchange.legs {
            self.cache.remove(leg.trip);
        }
        match self.finish_exchange(key, result.await).await?? {
            ExchangeTransaction::Committed(written) => {
                for (trip, location) in &written {
                    self.after_commit(trip, Some(location.clone()));
                }
                tracing::info!(exchange = %exchange.id, trips = written.len(), "exchanged trips");
                Ok(ExchangeResult::Executed(
                    written.into_iter().map(|(trip, _)| trip).collect(),
                ))
            }
            ExchangeTransaction::Replayed(event) => Ok(ExchangeResult::Replayed(event)),
        }
    }

    /// Returns the encoded event of a trip at this version.
    ///
    /// # Errors
    /// Returns `NoSuchTrip` if the trip or the version does not exist, or an error of Postgres.
    pub async fn event(&self, trip: TripId, version: i64) -> Result<Vec<u8>, ExecuteError> {
        list::event(self.pg.pool(), trip, version).await
    }

    async fn exchange_in_transaction(
        &self,
        conn: &mut PgConnection,
        key: &RequestKey,
        exchange: &Exchange,
    ) -> Result<Result<Vec<(Arc<Trip>, save::RowLocation)>, Refusal>, ExecuteError> {
        let commands = match exchange::commands(exchange) {
            Ok(commands) => commands,
            Err(refusal) => return Ok(Err(refusal)),
        };
        let trips = lock_trips(conn, &commands).await?;
        // Read after the locks, because waiting for them takes time.
        let now = self.clock.now();
        let changes = match self.decide_all(exchange, &commands, &trips, now) {
            Ok(changes) => changes,
            Err(refusal) => return Ok(Err(refusal)),
        };
        let with_driver: Vec<_> = trips.iter().filter(|trip| has_driver(trip)).collect();
        save::detach_drivers(conn, &with_driver).await?;
        let mut written = Vec::new();
        for (nth, (after, event)) in changes.into_iter().enumerate() {
            // A request has one result, so only the first trip stores it.
            let change = self.change(&after, &event, (nth == 0).then_some(key));
            let location = save::update(conn, &change).await?;
            written.push((Arc::new(after), location));
        }
        Ok(Ok(written))
    }

    /// Decides the change of every trip. If one trip refuses, the exchange is refused.
    fn decide_all(
        &self,
        exchange: &Exchange,
        commands: &[(TripId, Command)],
        trips: &[Trip],
        now: Timestamp,
    ) -> Result<Vec<(Trip, Event)>, Refusal> {
        exchange::check_city_rules(exchange, trips, &self.rules_of(&trips[0])?)?;
        let legs = commands.iter().zip(trips);
        legs.map(|((_, command), trip)| {
            let event = self.decide(trip, command, now)?;
            Ok((trip.clone().apply(&event, now), event))
        })
        .collect()
    }

    /// Handles the result of the transaction. If a constraint refused it, the transaction was
    /// rolled back, so the refusal is stored in a new one.
    async fn finish_exchange(
        &self,
        key: &RequestKey,
        result: Result<TransactionResult, ExecuteError>,
    ) -> Result<Result<ExchangeTransaction, ExecuteError>, ExecuteError> {
        let refusal = match result {
            Ok(Ok(transaction)) => return Ok(Ok(transaction)),
            Ok(Err(refusal)) => refusal,
            Err(ExecuteError::Pg(error)) => match super::guards::refusal(&error) {
                Some(refusal) => {
                    match self.record_refusal_in_new_transaction(key, refusal).await? {
                        Ok((CommandResult::Replayed(event), _)) => {
                            return Ok(Ok(ExchangeTransaction::Replayed(event)));
                        }
                        Ok((CommandResult::Executed(_), _)) => return Err(ExecuteError::Pg(error)),
                        Err(stored) => stored,
                    }
                }
                None => return Err(ExecuteError::Pg(error)),
            },
            Err(other) => return Err(other),
        };
        Ok(Err(refusal.into()))
    }
}

/// Locks the trips in the order of their ids, and returns them in the order of the commands.
async fn lock_trips(
    conn: &mut PgConnection,
    commands: &[(TripId, Command)],
) -> Result<Vec<Trip>, ExecuteError> {
    let ids: Vec<TripId> = commands.iter().map(|(trip, _)| *trip).collect();
    let mut found = fetch::lock_all(conn, &ids).await?;
    let mut trips = Vec::with_capacity(ids.len());
    for id in ids {
        let at = found
            .iter()
            .position(|trip| trip.id == id)
            .ok_or(ExecuteError::NoSuchTrip)?;
        trips.push(found.swap_remove(at));
    }
    Ok(trips)
}
