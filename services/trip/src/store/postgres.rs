//! The store of trips in Postgres. It decides on a command and saves the result in one SERIALIZABLE
//! transaction.
//!
//! A command takes one round trip if possible (see `single_statement`). Otherwise it takes four:
//! BEGIN, claim and read, write, COMMIT. An order that counts the rider's trips locks the rider
//! instead of being SERIALIZABLE (see `rider_lock`). The rules are in the domain and in the
//! constraints of the database.

use std::sync::Arc;

use hexcab_bus::{Incoming, inbox, outbox};
use hexcab_chassis::{Clock, crash};
use hexcab_pg::Pg;
use hexcab_telemetry::annotate;
use hexcab_types::{DriverId, PageToken, RequestKey, Timestamp, TripId};
use sqlx::PgConnection;

use super::{
    CommandResult, ConsumeResult, DueTrip, EncodeEvent, ExecuteError, TripFilter, fetch, guards,
    metrics,
    queries::list,
    requests::{self, Claim},
    save::{self, Change, RowLocation},
    shortage::Shortages,
    start_codes,
    trip_cache::TripCache,
    trip_limit::rider_lock::begin_order,
};
use crate::{
    city_rules::CityRules,
    domain::{
        self, Command, Event, NewTrip, Refusal, Rules, Submission, Trip,
        booked::booking::{self, SearchStart},
        decide,
        order::trip_limit::CountedTrip,
    },
    text_offers::TextOffers,
};

pub const CONSUMER: &str = "trip";
/// The default number of cached trips, at about 1 kB each.
pub const CACHED_TRIPS: u64 = 20_000;

/// A trip that was written, and the location of its row. It can be cached after the commit.
pub(super) type Written = (Arc<Trip>, RowLocation);
/// The result of a transaction. The location is `None` if nothing was written.
pub(super) type TransactionResult = Result<(CommandResult, Option<RowLocation>), Refusal>;

/// What a request for a trip leads to.
pub(super) enum NewTripDecision {
    /// The trip must be inserted with this event.
    Create(Arc<Trip>, Box<Event>),
    /// The request has its result: the one of an earlier attempt, or a refusal.
    Answered(TransactionResult),
}

/// The store of trips. Clones share its connections and its cache.
#[derive(Clone)]
pub struct TripStore {
    pub(super) pg: Pg,
    pub(super) clock: Clock,
    pub(super) cache: TripCache,
    pub(super) text_offers: Arc<TextOffers>,
    pub(super) shortages: Arc<Shortages>,
    pub(super) rules: CityRules,
    encode: EncodeEvent,
}

impl TripStore {
    pub fn new(pg: Pg, clock: Clock, rules: impl Into<CityRules>, encode: EncodeEvent) -> Self {
        Self {
            pg,
            clock,
            cache: TripCache::new(CACHED_TRIPS),
            text_offers: Arc::default(),
            shortages: Arc::default(),
            rules: rules.into(),
            encode,
        }
    }

    pub fn text_offer_drivers(&self) -> Vec<DriverId> {
        self.text_offers.drivers()
    }

    /// Sets the number of cached trips. With 0, every command takes several round trips.
    #[must_use]
    pub fn with_cache_size(self, trips: u64) -> Self {
        Self {
            cache: TripCache::new(trips),
            ..self
        }
    }

    /// Creates a trip.
    ///
    /// # Errors
    /// See [`ExecuteError`]. A refusal is stored under the key.
    pub async fn create(
        &self,
        key: RequestKey,
        new: NewTrip,
    ) -> Result<CommandResult, ExecuteError> {
        let key = &key;
        let new = &new;
        if let Some(trip) = self.create_in_one_statement(key, new).await? {
            return Ok(executed(trip));
        }
        let mut result = self.create_in_transaction(key, new).await;
        // A ride that its driver forgot to complete must not keep the rider from ordering.
        if self.completed_overdue_ride(new.rider, &result).await? {
            result = self.create_in_transaction(key, new).await;
        }
        self.finish(key, result).await
    }

    async fn create_in_transaction(
        &self,
        key: &RequestKey,
        new: &NewTrip,
    ) -> Result<TransactionResult, ExecuteError> {
        let result = self.pg.idempotent("trip.create", |mut tx| async move {
            let counted = begin_order(&mut tx, new.rider).await?;
            match self.claim_and_decide(&mut tx, key, new, &counted).await? {
                NewTripDecision::Create(trip, event) => {
                    let change = self.change(&trip, &event, Some(key));
                    let location = save::insert(&mut tx, &change).await?;
                    Ok(Ok((CommandResult::Executed(trip), Some(location))))
                }
                NewTripDecision::Answered(result) => Ok(result),
            }
        });
        result.await
    }

    /// Claims the request for a trip, and decides on it. A refusal is stored.
    pub(super) async fn claim_and_decide(
        &self,
        conn: &mut PgConnection,
        key: &RequestKey,
        new: &NewTrip,
        counted: &[CountedTrip],
    ) -> Result<NewTripDecision, ExecuteError> {
        let now = self.clock.now();
        if !requests::claim(conn, key, now).await? {
            let result = replayed(requests::replay(conn, key).await)?;
            return Ok(NewTripDecision::Answered(result));
        }
        let made = self
            .rules(&new.quote.city, &new.quote.product)
            .and_then(|rules| domain::request(new.clone(), &rules, now))
            .and_then(|(trip, event)| {
                self.check_limit(&trip, counted, false, now)?;
                Ok((trip, event))
            });
        Ok(match made {
            Ok((trip, event)) => NewTripDecision::Create(Arc::new(trip), Box::new(event)),
            Err(refusal) => {
                NewTripDecision::Answered(self.record_refusal(conn, key, refusal).await?)
            }
        })
    }

    /// Executes a command.
    ///
    /// # Errors
    /// See [`ExecuteError`]. A refusal is stored under the key, unless the caller can retry it.
    pub async fn execute(
        &self,
        key: RequestKey,
        id: TripId,
        submission: impl Into<Submission>,
    ) -> Result<CommandResult, ExecuteError> {
        let key = &key;
        let submission = &submission.into();
        if let Some(trip) = self.execute_in_one_statement(key, id, submission).await? {
            return Ok(executed(trip));
        }
        let result = self.pg.idempotent("trip.execute", |mut tx| async move {
            self.claim_and_execute(&mut tx, key, id, submission).await
        });
        self.finish(key, result.await).await
    }

    pub(super) async fn claim_and_execute(
        &self,
        conn: &mut PgConnection,
        key: &RequestKey,
        id: TripId,
        submission: &Submission,
    ) -> Result<TransactionResult, ExecuteError> {
        let now = self.clock.now();
        let mut trip = match requests::claim_trip(conn, key, id, now).await? {
            Claim::New(trip) => trip,
            Claim::Repeated(result) => return Ok(result),
        };
        // The wrong codes are in a table of their own, and only this command needs them.
        if let Command::Start { .. } = submission.command {
            trip.wrong_codes = start_codes::wrong_codes(conn, id).await?;
        }
        let wrong_codes = trip.wrong_codes;
        match self
            .apply_command(conn, trip, submission.into(), now, Some(key))
            .await?
        {
            Ok((trip, location)) => Ok(Ok((CommandResult::Executed(trip), Some(location)))),
            // A refusal is committed and not rolled back, so the wrong code counts. A repeated
            // request gets the stored refusal above and does not count again.
            Err(refusal) => {
                let is_guess = matches!(submission.command, Command::Start { code: Some(_), .. });
                if is_guess && refusal == Refusal::WrongStartCode {
                    start_codes::count_wrong_code(conn, id, wrong_codes).await?;
                }
                self.record_refusal(conn, key, refusal).await
            }
        }
    }

    /// Executes the command that follows from another service's event. The inbox row and the change
    /// are one transaction, so a repeated event has no effect. If the state does not allow the
    /// command, the event is consumed without effect.
    ///
    /// # Errors
    /// See [`ExecuteError`]. It never returns `Refused`.
    pub async fn consume(
        &self,
        event: &Incoming,
        command: Option<(TripId, Command)>,
    ) -> Result<ConsumeResult, ExecuteError> {
        let command = &command;
        if let Some((id, _)) = command {
            annotate("hexcab.trip.id", id.to_string());
        }
        let consumed = self.pg.idempotent("trip.consume", |mut tx| async move {
            if !inbox::first_time(&mut tx, CONSUMER, event).await? {
                return Ok::<_, ExecuteError>((ConsumeResult::Duplicate, None));
            }
            let Some((id, command)) = command else {
                return Ok((ConsumeResult::Ignored, None));
            };
            let trip = fetch::fetch(&mut tx, *id)
                .await?
                .ok_or(ExecuteError::NoSuchTrip)?;
            let applied = self
                .apply_command(&mut tx, trip, command.into(), self.clock.now(), None)
                .await?;
            Ok(applied.map_or_else(
                |refusal| (ConsumeResult::Refused(refusal), None),
                |(trip, location)| (ConsumeResult::Executed(trip), Some(location)),
            ))
        });
        let (consumed, location) = consumed.await?;
        if let ConsumeResult::Executed(trip) = &consumed {
            self.after_commit(trip, location);
            annotate("hexcab.trip.state", trip.state.name());
        }
        Ok(consumed)
    }

    /// Executes the command of a trip's deadline. Returns `None` if the trip is not due or another
    /// transaction has locked it. If the driver who promised a booked trip has another one, it
    /// stays booked until they are free or the search for others is due.
    ///
    /// # Errors
    /// See [`ExecuteError`]. It never returns `Refused`.
    pub async fn execute_due_deadline(
        &self,
        id: TripId,
    ) -> Result<Option<Arc<Trip>>, ExecuteError> {
        let result = match self
            .execute_deadline(id, SearchStart::WithPromisedDriver)
            .await
        {
            // The unique index (I1) or a block has aborted the transaction, so the other commands
            // need a new one. A blocked driver loses their promise like a busy one, and is not told
            // about the block.
            Err(ExecuteError::Pg(error))
                if matches!(
                    guards::refusal(&error),
                    Some(Refusal::DriverBusy | Refusal::DriverExcluded)
                ) =>
            {
                self.execute_deadline(id, SearchStart::WithoutPromisedDriver)
                    .await?
            }
            result => result?,
        };
        Ok(result.map(|(trip, location)| {
            self.after_commit(&trip, Some(location));
            annotate("hexcab.trip.state", trip.state.name());
            trip
        }))
    }

    /// Executes the commands of a deadline. `start` matters only for one that begins a search.
    async fn execute_deadline(
        &self,
        id: TripId,
        start: SearchStart,
    ) -> Result<Option<Written>, ExecuteError> {
        let transaction = self.pg.serializable("trip.expire", |mut tx| async move {
            let now = self.clock.now();
            let Some(trip) = fetch::lock_due(&mut tx, id, now).await? else {
                return Ok(None);
            };
            let Some(command) = domain::due_command(&trip, now) else {
                return Ok(None);
            };
            let commands = match (command, start) {
                (Command::Activate, SearchStart::WithPromisedDriver) => {
                    booking::search_commands(&trip, start)
                }
                (Command::Activate, SearchStart::WithoutPromisedDriver) => {
                    booking::commands_if_busy(&trip, now)
                }
                (command, _) => vec![command],
            };
            match self.decide_in_order(trip, &commands, now) {
                Ok(changes) => self.write_all(&mut tx, changes, None).await,
                Err(refusal) => {
                    tracing::warn!(trip.id = %id, reason = refusal.reason(), "the command of a deadline was refused");
                    Ok(None)
                }
            }
        });
        transaction.await
    }

    /// Finds trips whose deadline has passed, the longest overdue first. Leaves out the trips in
    /// `without`.
    pub async fn due(&self, limit: u32, without: &[TripId]) -> Result<Vec<DueTrip>, ExecuteError> {
        list::due(self.pg.pool(), self.clock.now(), limit, without).await
    }

    /// Reads a trip.
    ///
    /// # Errors
    /// Returns `NoSuchTrip`, or an error of Postgres.
    pub async fn get(&self, id: TripId) -> Result<Trip, ExecuteError> {
        list::get(self.pg.pool(), id).await
    }

    /// Reads a page of trips, newest first, and the token of the next page.
    pub async fn list(
        &self,
        filter: &TripFilter,
    ) -> Result<(Vec<Trip>, Option<PageToken>), ExecuteError> {
        list::list(self.pg.pool(), filter).await
    }

    /// Reads the encoded events of a trip, in order.
    ///
    /// # Errors
    /// Returns `NoSuchTrip`, or an error of Postgres.
    pub async fn events(&self, id: TripId) -> Result<Vec<Vec<u8>>, ExecuteError> {
        list::events(self.pg.pool(), id).await
    }

    pub(super) async fn apply_command(
        &self,
        conn: &mut PgConnection,
        trip: Trip,
        submission: Submission<&Command>,
        now: Timestamp,
        key: Option<&RequestKey>,
    ) -> Result<Result<Written, Refusal>, ExecuteError> {
        let event = match self.decide(&trip, submission, now) {
            Ok(event) => event,
            Err(refusal) => return Ok(Err(refusal)),
        };
        let after = self.apply(trip, submission, &event, now);
        let change = self.change(&after, &event, key);
        let location = save::update(conn, &change).await?;
        Ok(Ok((Arc::new(after), location)))
    }

    /// Decides on the command by the rules of the trip's city and product.
    pub(super) fn decide<'a>(
        &self,
        trip: &Trip,
        submission: impl Into<Submission<&'a Command>>,
        now: Timestamp,
    ) -> Result<Event, Refusal> {
        let submission = submission.into();
        let text_offer_ttl = self.rules.text_offer_ttl(&trip.order.city);
        let rules = self.rules_of(trip)?;
        let rules = self
            .text_offers
            .rules_for(submission.command, text_offer_ttl, rules);
        let event = decide(trip, submission, &rules, now)?;
        domain::tax::by_day_of_ride(trip, event, &rules, |started_at, distance_m| {
            self.rules.tax_rate(trip, started_at, distance_m)
        })
    }

    /// Applies the event that [`Self::decide`] has returned.
    pub(super) fn apply(
        &self,
        trip: Trip,
        submission: Submission<&Command>,
        event: &Event,
        now: Timestamp,
    ) -> Trip {
        domain::tax::by_day_of_fee(submission.apply(trip, event, now), |trip, at| {
            self.rules.tax_rate(trip, at, trip.order.distance_m)
        })
    }

    pub(super) fn change<'a>(
        &self,
        after: &'a Trip,
        event: &'a Event,
        key: Option<&'a RequestKey>,
    ) -> Change<'a> {
        Change {
            after,
            event,
            encoded: (self.encode)(after, event),
            event_id: outbox::new_id(),
            key,
            traceparent: traceparent_of(after),
        }
    }

    pub(super) fn rules_of(&self, trip: &Trip) -> Result<Rules, Refusal> {
        let rules = self.rules.of_trip(trip, self.clock.now());
        rules.ok_or(Refusal::CityNotServed)
    }

    pub(super) fn rules(
        &self,
        city: &hexcab_types::CityId,
        product: &hexcab_types::ProductId,
    ) -> Result<Rules, Refusal> {
        let rules = self.rules.get(city, product, self.clock.now());
        rules.ok_or(Refusal::CityNotServed)
    }

    /// Records metrics and caches the trip, if the transaction wrote one. Call it after the commit
    /// only.
    pub(super) fn after_commit(&self, trip: &Arc<Trip>, location: Option<RowLocation>) {
        if let Some(location) = location {
            metrics::record_change(trip);
            metrics::record_arrivals(trip, || self.rules_of(trip).ok());
            self.cache.insert(trip.clone(), location);
        }
    }

    /// Stores a refusal as the result of the request, unless the caller can retry it.
    pub(super) async fn record_refusal(
        &self,
        conn: &mut PgConnection,
        key: &RequestKey,
        refusal: Refusal,
    ) -> Result<TransactionResult, ExecuteError> {
        if !refusal.is_stored() {
            // The error rolls back the claim, so the caller can use the same key again.
            return Err(ExecuteError::Refused(refusal));
        }
        requests::store_refusal(conn, key, refusal.reason()).await?;
        Ok(Err(refusal))
    }

    /// Turns the result of a transaction into the answer. If a constraint refused it, the
    /// transaction was rolled back, so the refusal is stored in a new one.
    pub(super) async fn finish(
        &self,
        key: &RequestKey,
        result: Result<TransactionResult, ExecuteError>,
    ) -> Result<CommandResult, ExecuteError> {
        let result = match result {
            Err(ExecuteError::Pg(error)) => match guards::refusal(&error) {
                Some(refusal) => self.record_refusal_in_new_transaction(key, refusal).await?,
                None => return Err(ExecuteError::Pg(error)),
            },
            Err(other) => return Err(other),
            Ok(result) => result,
        };
        crash::point("trip.committed");
        match result? {
            (CommandResult::Executed(trip), location) => {
                self.after_commit(&trip, location);
                Ok(executed(trip))
            }
            (CommandResult::Replayed(event), _) => {
                tracing::info!("returned the stored result of a repeated request");
                Ok(CommandResult::Replayed(event))
            }
        }
    }

    pub(super) async fn record_refusal_in_new_transaction(
        &self,
        key: &RequestKey,
        refusal: Refusal,
    ) -> Result<TransactionResult, ExecuteError> {
        self.pg
            .idempotent("trip.refuse", |mut tx| async move {
                if !requests::claim(&mut tx, key, self.clock.now()).await? {
                    return replayed(requests::replay(&mut tx, key).await);
                }
                self.record_refusal(&mut tx, key, refusal).await
            })
            .await
    }
}

/// The trace context for a change. It is the current one if that belongs to the trip's own ride. An
/// exchange runs in the trace of one ride, so its other trips use their own.
fn traceparent_of(trip: &Trip) -> Option<String> {
    let own = &trip.order.traceparent;
    let ride = own.as_deref().and_then(hexcab_telemetry::trace_id);
    hexcab_telemetry::current_traceparent()
        .filter(|context| ride.is_none() || hexcab_telemetry::trace_id(context) == ride)
        .or_else(|| own.clone())
}

fn replayed(
    result: Result<Result<CommandResult, Refusal>, ExecuteError>,
) -> Result<TransactionResult, ExecuteError> {
    Ok(result?.map(|result| (result, None)))
}

fn executed(trip: Arc<Trip>) -> CommandResult {
    annotate("hexcab.trip.id", trip.id.to_string());
    annotate("hexcab.trip.state", trip.state.name());
    tracing::info!(trip.id = %trip.id, trip.state = trip.state.name(), trip.version = trip.version, "executed a command");
    CommandResult::Executed(trip)
}
