//! A wrapper of the store for tests. It returns a trip also if the request was repeated and the
//! store returned an event. Like the gateway, it repeats a request whose attempts all lost against
//! other transactions, which can happen at any time on a busy machine.

use std::{
    collections::HashMap,
    ops::Deref,
    sync::{Arc, Mutex},
};

use hexcab_pg::PgError;
use hexcab_proto::{convert, trip::v1 as proto};
use hexcab_trip::{
    domain::{Actor, Exchange, NewPromise, NewTime, NewTrip, Submission, Trip},
    store::{CommandResult, ExchangeResult, ExecuteError, TripStore},
    wire,
};
use hexcab_types::{RequestKey, TripId};

/// The trips of all results so far, by name and version. All clients share them, because a test may
/// repeat a request on another client.
static RESULTS: Mutex<Option<HashMap<(String, i64), Trip>>> = Mutex::new(None);

#[derive(Clone)]
pub struct TripClient(pub TripStore);

impl Deref for TripClient {
    type Target = TripStore;
    fn deref(&self) -> &TripStore {
        &self.0
    }
}

impl TripClient {
    pub async fn create(&self, key: RequestKey, new: NewTrip) -> Result<Trip, ExecuteError> {
        let created = until_not_contended(async || self.0.create(key, new.clone()).await);
        self.trip(created.await?).await
    }

    pub async fn execute(
        &self,
        key: RequestKey,
        id: TripId,
        submission: impl Into<Submission>,
    ) -> Result<Trip, ExecuteError> {
        let submission = submission.into();
        let executed =
            until_not_contended(async || self.0.execute(key, id, submission.clone()).await);
        self.trip(executed.await?).await
    }

    pub async fn promise(
        &self,
        key: RequestKey,
        id: TripId,
        new: NewPromise,
    ) -> Result<Trip, ExecuteError> {
        let promised = until_not_contended(async || self.0.promise(key, id, new.clone()).await);
        self.trip(promised.await?).await
    }

    pub async fn move_to(
        &self,
        key: RequestKey,
        id: TripId,
        new: NewTime,
    ) -> Result<Trip, ExecuteError> {
        let moved = until_not_contended(async || self.0.move_to(key, id, new.clone(), None).await);
        self.trip(moved.await?).await
    }

    pub async fn call(&self, key: RequestKey, id: TripId, by: Actor) -> Result<Trip, ExecuteError> {
        let called = until_not_contended(async || self.0.call(key, id, by, None).await);
        self.trip(called.await?).await
    }

    pub async fn execute_due_deadline(
        &self,
        id: TripId,
    ) -> Result<Option<Arc<Trip>>, ExecuteError> {
        until_not_contended(async || self.0.execute_due_deadline(id).await).await
    }

    /// Moves trips to other drivers. For a repeated request it returns the trips as the exchange
    /// left them.
    pub async fn exchange(
        &self,
        key: RequestKey,
        exchange: Exchange,
    ) -> Result<Vec<Trip>, ExecuteError> {
        let exchanged = until_not_contended(async || self.0.exchange(key, exchange.clone()).await);
        let event = match exchanged.await? {
            ExchangeResult::Executed(trips) => {
                let trips: Vec<Trip> = trips.into_iter().map(Arc::unwrap_or_clone).collect();
                trips.iter().for_each(record_result);
                return Ok(trips);
            }
            ExchangeResult::Replayed(event) => event,
        };
        let mut trips = Vec::new();
        for (trip, version) in wire::exchanged_trips(&event).unwrap() {
            let event = self.0.event(trip, version).await?;
            trips.push(self.trip(CommandResult::Replayed(event)).await?);
        }
        Ok(trips)
    }

    /// Returns the trip of a result, and checks that a repeated request gets exactly the first
    /// result.
    async fn trip(&self, answer: CommandResult) -> Result<Trip, ExecuteError> {
        let event = match answer {
            CommandResult::Executed(trip) => {
                let trip = Arc::unwrap_or_clone(trip);
                record_result(&trip);
                return Ok(trip);
            }
            CommandResult::Replayed(event) => event,
        };
        let replayed = wire::trip_after(&event).unwrap();
        let first = match recorded_result(&replayed) {
            Some(first) => first,
            // The first result has not reached its caller yet, so the trip has not changed since.
            None => {
                self.0
                    .get(convert::name(&replayed.name, "name").unwrap())
                    .await?
            }
        };
        assert_eq!(proto::Trip::from(&first), replayed);
        Ok(first)
    }
}

async fn until_not_contended<T>(
    request: impl AsyncFn() -> Result<T, ExecuteError>,
) -> Result<T, ExecuteError> {
    loop {
        match request().await {
            Err(ExecuteError::Pg(PgError::Contended { .. })) => {}
            result => return result,
        }
    }
}

fn record_result(trip: &Trip) {
    let mut results = RESULTS.lock().unwrap();
    results
        .get_or_insert_default()
        .insert((trip.id.name(), trip.version), trip.clone());
}

fn recorded_result(replayed: &proto::Trip) -> Option<Trip> {
    let results = RESULTS.lock().unwrap();
    results
        .as_ref()?
        .get(&(replayed.name.clone(), replayed.version))
        .cloned()
}
