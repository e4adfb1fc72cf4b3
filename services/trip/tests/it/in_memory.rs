//! A second implementation of the store, in memory and over the same `decide`. Random histories run
//! on it without a database, and Postgres must give the same answers.

use std::collections::{BTreeMap, HashMap, HashSet};

use hexcab_trip::domain::{
    Command, Event, Exchange, NewTrip, Refusal, State, Trip,
    booked::booking::{self, SearchStart},
    deadline, decide,
    reassignment::exchange,
    request,
};
use hexcab_types::{DriverId, RiderId, Timestamp, TripId};

use crate::fixture::rules;

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Request {
    Create(Box<NewTrip>),
    Execute(TripId, Command),
    Exchange(Exchange),
}

pub type HistoryEntry = (TripId, Event, Trip);

#[derive(Debug, Default)]
pub struct InMemoryStore {
    pub trips: BTreeMap<TripId, Trip>,
    pub history: Vec<HistoryEntry>,
    wrong_codes: HashMap<TripId, i32>,
    answers: HashMap<usize, Result<Trip, Refusal>>,
}

impl InMemoryStore {
    /// Executes a request. A repeated request id gets the stored result (I6).
    pub fn handle(
        &mut self,
        id: usize,
        request: &Request,
        now: Timestamp,
    ) -> Result<Trip, Refusal> {
        if let Some(answer) = self.answers.get(&id) {
            return answer.clone();
        }
        let answer = match request {
            Request::Create(new) => self.create(new, now),
            Request::Execute(trip, command) => self.execute(*trip, command, now),
            Request::Exchange(exchange) => self.exchange(exchange, now),
        };
        let kept = match &answer {
            Ok(_) => true,
            Err(refusal) => refusal.is_stored(),
        };
        if kept {
            self.answers.insert(id, answer.clone());
        }
        answer
    }

    /// Executes all deadlines that have passed, and returns their number.
    pub fn sweep(&mut self, now: Timestamp) -> usize {
        let is_due = |trip: &Trip| deadline(trip).filter(|deadline| deadline.due_at < now);
        let mut due: Vec<(Timestamp, TripId)> = self
            .trips
            .values()
            .filter_map(|trip| Some((is_due(trip)?.due_at, trip.id)))
            .collect();
        due.sort_unstable();
        due.iter()
            .filter(|(_, id)| {
                is_due(&self.trips[id])
                    .and_then(|_| hexcab_trip::domain::due_command(&self.trips[id], now))
                    .is_some_and(|command| self.execute_deadline(*id, command, now))
            })
            .count()
    }

    /// Returns false if nothing can be done yet.
    fn execute_deadline(&mut self, id: TripId, command: Command, now: Timestamp) -> bool {
        let commands = if command == Command::Activate {
            booking::search_commands(&self.trips[&id], SearchStart::WithPromisedDriver)
        } else {
            vec![command]
        };
        let mut executed = self.execute_in_order(id, &commands, now);
        if executed == Err(Refusal::DriverBusy) {
            let commands = booking::commands_if_busy(&self.trips[&id], now);
            executed = self.execute_in_order(id, &commands, now);
        }
        executed.unwrap_or(false)
    }

    /// Executes all commands or none. Returns false if there are none.
    fn execute_in_order(
        &mut self,
        id: TripId,
        commands: &[Command],
        now: Timestamp,
    ) -> Result<bool, Refusal> {
        let mut trip = self.trips[&id].clone();
        let mut changes = Vec::new();
        for command in commands {
            let event = decide(&trip, command, &rules(), now)?;
            trip = trip.apply(&event, now);
            self.check_engagements(&trip)?;
            changes.push((trip.clone(), event));
        }
        let is_changed = !changes.is_empty();
        for (after, event) in changes {
            self.save(after, event);
        }
        Ok(is_changed)
    }

    /// Completes the rider's overdue ride. Returns false if there is none.
    fn complete_overdue_ride(&mut self, rider: RiderId, now: Timestamp) -> bool {
        let is_ride = |trip: &&Trip| {
            trip.order.rider == rider
                && is_only_trip(trip)
                && matches!(trip.state, State::InProgress(_))
        };
        let ride = self.trips.values().find(is_ride).map(|trip| trip.id);
        ride.is_some_and(|ride| self.execute(ride, &Command::OrderAgain, now).is_ok())
    }

    fn create(&mut self, new: &NewTrip, now: Timestamp) -> Result<Trip, Refusal> {
        let (trip, event) = request(new.clone(), &rules(), now)?;
        if self
            .trips
            .values()
            .any(|other| other.order.quote == trip.order.quote)
        {
            return Err(Refusal::QuoteUsed);
        }
        if self.check_engagements(&trip) == Err(Refusal::RiderBusy) {
            self.complete_overdue_ride(trip.order.rider, now);
        }
        self.check_engagements(&trip)?;
        Ok(self.save(trip, event))
    }

    fn execute(&mut self, id: TripId, command: &Command, now: Timestamp) -> Result<Trip, Refusal> {
        let mut trip = self.trips[&id].clone();
        let wrong = self.wrong_codes.entry(id).or_default();
        if let Command::Start { .. } = command {
            trip.wrong_codes = *wrong;
        }
        let decided = decide(&trip, command, &rules(), now);
        if decided == Err(Refusal::WrongStartCode) {
            *wrong += 1;
        }
        let event = decided?;
        let after = trip.apply(&event, now);
        self.check_engagements(&after)?;
        Ok(self.save(after, event))
    }

    /// Changes all trips of the exchange or none, and returns the first one.
    fn exchange(&mut self, exchange: &Exchange, now: Timestamp) -> Result<Trip, Refusal> {
        let commands = exchange::commands(exchange)?;
        let trips: Vec<Trip> = commands
            .iter()
            .map(|(trip, _)| self.trips[trip].clone())
            .collect();
        let mut changed = Vec::new();
        for ((_, command), trip) in commands.iter().zip(&trips) {
            let event = decide(trip, command, &rules(), now)?;
            exchange::check_city_rules(exchange, &trips, &rules())?;
            changed.push((trip.clone().apply(&event, now), event));
        }
        let part = |other: &&Trip| changed.iter().any(|(after, _)| after.id == other.id);
        let mut busy: HashSet<DriverId> = self
            .trips
            .values()
            .filter(|other| !part(other))
            .filter_map(engaged_driver)
            .collect();
        if !changed
            .iter()
            .all(|(after, _)| engaged_driver(after).is_none_or(|driver| busy.insert(driver)))
        {
            return Err(Refusal::DriverBusy);
        }
        let first = changed[0].0.clone();
        for (after, event) in changed {
            self.save(after, event);
        }
        Ok(first)
    }

    /// Checks I1 like the unique indexes.
    fn check_engagements(&self, after: &Trip) -> Result<(), Refusal> {
        for other in self.trips.values().filter(|other| other.id != after.id) {
            if is_only_trip(after) && is_only_trip(other) && after.order.rider == other.order.rider
            {
                return Err(Refusal::RiderBusy);
            }
            if engaged_driver(after).is_some() && engaged_driver(after) == engaged_driver(other) {
                return Err(Refusal::DriverBusy);
            }
        }
        Ok(())
    }

    fn save(&mut self, trip: Trip, event: Event) -> Trip {
        self.history.push((trip.id, event, trip.clone()));
        self.trips.insert(trip.id, trip.clone());
        trip
    }
}

/// Whether the trip keeps its rider from ordering another one like it.
pub fn is_only_trip(trip: &Trip) -> bool {
    trip.order.is_limited_to_one() && trip.state.ended_at().is_none()
}

/// The driver who has the trip or an open offer for it.
pub fn engaged_driver(trip: &Trip) -> Option<DriverId> {
    match &trip.state {
        State::Offered(offer) => Some(offer.driver),
        State::EnRoute(_) | State::Arrived(_) | State::InProgress(_) => trip.driver(),
        State::Scheduled(_)
        | State::Requested
        | State::Completed { .. }
        | State::Cancelled { .. }
        | State::Expired { .. } => None,
    }
}
