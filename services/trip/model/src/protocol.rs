//! The model: the state of all trips, the messages on their way, and every possible next step.
//!
//! [`Snapshot::messages`] has the messages that can still arrive. A message can arrive at any later
//! time, several times, or never, so this covers lost, repeated and reordered messages. Each
//! arrival counts as a request with a new id; with the same id it would have no effect (I6). A
//! sender can crash at any time. It then forgets its messages and reads the trips again.
//!
//! Dispatch can request any valid exchange ([`ExchangePlan::all`]), useful or not.
//!
//! Time is counted in ticks. Two snapshots are equal if all their deadlines are equally far away
//! ([`Row::digest`]), so the number of states is finite.

use std::{
    collections::BTreeSet,
    hash::{Hash, Hasher},
    sync::Mutex,
};

use hexcab_types::DriverId;
use stateright::{Model, Property};

use crate::{
    messages::{Message, MessageSet, Sender, deadline_message, id_of, possible_messages},
    monitor::{self, Monitor},
    plan::ExchangePlan,
    row::{Digest, Mistake, Row, at, decide_with, exchange_with},
    service::domain::{Command, Deadline, Event, Exchanged, Refusal, State, deadline},
};

#[derive(Debug, Clone, Copy)]
pub struct Bounds {
    /// The number of trips. Each has its own rider.
    pub trips: usize,
    pub drivers: u8,
    pub offers: i32,
    pub crashes: bool,
    /// Whether messages can arrive after the state that they refer to has changed.
    pub late: bool,
    /// Whether an operator can reassign and settle the trip.
    pub operator: bool,
    /// Whether an operator can send one edit.
    pub edit: bool,
    /// The maximum number of exchanges on their way at the same time.
    pub exchanges: usize,
}

#[derive(Debug)]
pub struct Protocol {
    bounds: Bounds,
    mistake: Mistake,
    answers: Mutex<BTreeSet<(&'static str, &'static str)>>,
}

#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum Action {
    Tick,
    RiderCancels {
        trip: usize,
    },
    SweeperReads {
        trip: usize,
    },
    DispatchPlans(Message),
    OperatorEdits(Message),
    /// A message arrives at the trip service. It can arrive again later.
    Deliver(Message),
    Crash(Sender),
}

/// The state of the model at one moment.
#[derive(Debug, Clone)]
pub struct Snapshot {
    now: u8,
    rows: Vec<Row>,
    messages: MessageSet,
    /// What the sweeper has read, for the mistake of writing without comparing the version.
    stale: Vec<Option<Row>>,
    monitors: Vec<Monitor>,
}

impl Protocol {
    pub fn new(bounds: Bounds, mistake: Mistake) -> Self {
        Self {
            bounds,
            mistake,
            answers: Mutex::default(),
        }
    }

    /// The answers to each command during the check.
    pub fn answers(&self) -> BTreeSet<(&'static str, &'static str)> {
        self.answers.lock().unwrap().clone()
    }

    /// A message arrives. The service decides and saves the result.
    fn deliver(&self, snapshot: &mut Snapshot, message: Message) {
        if let Message::Exchange(plan) = message {
            return self.deliver_exchange(snapshot, plan);
        }
        let trip = message.trip();
        let row = match (message, self.mistake, &snapshot.stale[trip]) {
            (Message::Deadline { .. }, Mistake::SweepsWithoutVersion, Some(read)) => read.clone(),
            _ => snapshot.rows[trip].clone(),
        };
        let command = message.command(&row.0);
        let answer = decide_with(self.mistake, &row.0, &command, snapshot.now).and_then(|event| {
            let after = row.after(&event, snapshot.now);
            self.check_drivers(snapshot, [(trip, &after)])?;
            Ok((event, after))
        });
        let result = match &answer {
            Ok((event, _)) => event.kind(),
            Err(refusal) => refusal.reason(),
        };
        self.record_answer(command.name(), result);
        match answer {
            Ok((event, after)) => {
                if let Some(Sender::Driver(driver)) = message.sender() {
                    snapshot.monitors[trip].check_driver(id_of(driver), &command);
                }
                self.apply_change(snapshot, trip, (&command, &event), after);
            }
            Err(refusal) => {
                if let Command::Accept(answer) | Command::Decline(answer) = command
                    && refusal != Refusal::DriverBusy
                {
                    snapshot.monitors[trip].check_refusal(&answer, refusal);
                }
            }
        }
    }

    /// A request for an exchange arrives. The service changes all trips in one transaction.
    fn deliver_exchange(&self, snapshot: &mut Snapshot, plan: ExchangePlan) {
        let exchange = plan.exchange(&snapshot.rows);
        let answer = exchange_with(self.mistake, &snapshot.rows, &exchange, snapshot.now).and_then(
            |changes| {
                let after = changes.iter().map(|it| (it.trip, &it.after));
                self.check_drivers(snapshot, after)?;
                Ok(changes)
            },
        );
        match answer {
            Ok(changes) => {
                for it in &changes {
                    self.record_answer(plan.name(), it.event.kind());
                    let change = (&it.command, &it.event);
                    self.apply_change(snapshot, it.trip, change, it.after.clone());
                }
                for it in &changes {
                    if let Event::Exchanged(exchanged) = &it.event {
                        let is_atomic = snapshot.is_consistent(exchanged);
                        snapshot.monitors[it.trip].check_atomic(is_atomic);
                    }
                }
            }
            Err(refusal) => self.record_answer(plan.name(), refusal.reason()),
        }
    }

    fn record_answer(&self, what: &'static str, result: &'static str) {
        self.answers.lock().unwrap().insert((what, result));
    }

    /// Saves a change, and adds the messages that can follow.
    fn apply_change(
        &self,
        snapshot: &mut Snapshot,
        trip: usize,
        what: (&Command, &Event),
        after: Row,
    ) {
        snapshot.monitors[trip].step(what.0, what.1, after.0.version);
        snapshot.rows[trip] = after;
        if !self.bounds.late {
            let messages = &mut snapshot.messages;
            messages.retain(|message| !message.is_about(trip) || message.is_spontaneous());
        }
        snapshot.add_messages(self.bounds, trip, None);
    }

    /// Checks I1 after all changes of a transaction, like the unique index.
    fn check_drivers<'a>(
        &self,
        snapshot: &Snapshot,
        changes: impl IntoIterator<Item = (usize, &'a Row)>,
    ) -> Result<(), Refusal> {
        let mut rows: Vec<&Row> = snapshot.rows.iter().collect();
        for (trip, after) in changes {
            rows[trip] = after;
        }
        if each_driver_has_one_trip(rows) || self.mistake == Mistake::NoDriverIndex {
            Ok(())
        } else {
            Err(Refusal::DriverBusy)
        }
    }

    fn ends_by_deadlines(&self, row: &Row, mut now: u8) -> bool {
        /// The limit of steps. No trip needs that many.
        const STEPS: usize = 20;
        let mut row = row.clone();
        for _ in 0..STEPS {
            let Some(Deadline { due_at, command }) = deadline(&row.0) else {
                return row.is_over();
            };
            if due_at >= at(now) {
                now += 1;
            } else if self.mistake == Mistake::NeverSweeps {
                return false;
            } else if let Ok(event) = decide_with(self.mistake, &row.0, &command, now) {
                row = row.after(&event, now);
            } else {
                return false;
            }
        }
        false
    }
}

impl Model for Protocol {
    type State = Snapshot;
    type Action = Action;

    fn init_states(&self) -> Vec<Snapshot> {
        let trips = 0..self.bounds.trips;
        let (rows, monitors) = trips
            .clone()
            .map(|trip| {
                let (row, event) = Row::requested(trip);
                let mut monitor = Monitor::default();
                monitor.step(&Command::Activate, &event, row.0.version);
                (row, monitor)
            })
            .unzip();
        let mut snapshot = Snapshot {
            now: 0,
            rows,
            messages: MessageSet::default(),
            stale: vec![None; self.bounds.trips],
            monitors,
        };
        for trip in trips {
            if self.bounds.operator {
                snapshot.messages.insert(Message::Reassign { trip });
                for driver in [None, Some(0)] {
                    snapshot.messages.insert(Message::Settle { trip, driver });
                }
            }
            snapshot.add_messages(self.bounds, trip, None);
        }
        vec![snapshot]
    }

    fn actions(&self, snapshot: &Snapshot, actions: &mut Vec<Action>) {
        let messages = snapshot.messages.iter().copied();
        actions.extend(
            messages
                .filter(|message| snapshot.is_canonical(*message))
                .map(Action::Deliver),
        );
        if snapshot.rows.iter().all(Row::is_over) {
            return;
        }
        let deadlines = || snapshot.rows.iter().map(|row| deadline(&row.0));
        if deadlines()
            .flatten()
            .any(|it| it.due_at >= at(snapshot.now))
        {
            actions.push(Action::Tick);
        }
        for (trip, due) in deadlines().enumerate() {
            if due.is_some_and(|it| it.due_at < at(snapshot.now))
                && self.mistake != Mistake::NeverSweeps
            {
                actions.push(Action::SweeperReads { trip });
            }
            if !snapshot.messages.contains(&Message::Cancel { trip }) {
                actions.push(Action::RiderCancels { trip });
            }
        }
        if snapshot.plans().count() < self.bounds.exchanges {
            let plans = ExchangePlan::all(&snapshot.rows, self.bounds.drivers)
                .into_iter()
                .map(Message::Exchange)
                .filter(|message| snapshot.is_canonical(*message));
            actions.extend(plans.map(Action::DispatchPlans));
        }
        if self.bounds.edit
            && !snapshot
                .messages
                .iter()
                .any(|it| matches!(it, Message::Edit { .. }))
        {
            actions.extend([false, true].map(|moves_pickup| {
                Action::OperatorEdits(Message::Edit {
                    trip: 0,
                    version: snapshot.rows[0].0.version,
                    moves_pickup,
                })
            }));
        }
        if self.bounds.crashes {
            let senders: BTreeSet<Sender> = snapshot
                .messages
                .iter()
                .filter_map(|it| it.sender())
                .collect();
            actions.extend(senders.into_iter().map(Action::Crash));
        }
    }

    fn next_state(&self, before: &Snapshot, action: Action) -> Option<Snapshot> {
        let mut snapshot = before.clone();
        match action {
            Action::Tick => {
                snapshot.now += 1;
                snapshot.monitors.iter_mut().for_each(Monitor::tick);
            }
            Action::RiderCancels { trip } => {
                snapshot.messages.insert(Message::Cancel { trip });
            }
            Action::SweeperReads { trip } => {
                let row = &snapshot.rows[trip];
                snapshot.messages.insert(deadline_message(trip, row)?);
                if self.mistake == Mistake::SweepsWithoutVersion {
                    snapshot.stale[trip] = Some(row.clone());
                }
            }
            Action::DispatchPlans(message) | Action::OperatorEdits(message) => {
                snapshot.messages.insert(message);
            }
            Action::Deliver(message) => self.deliver(&mut snapshot, message),
            Action::Crash(sender) => {
                snapshot
                    .messages
                    .retain(|message| message.sender() != Some(sender));
                if sender == Sender::Sweeper {
                    snapshot.stale.fill(None);
                }
                for trip in 0..snapshot.rows.len() {
                    snapshot.add_messages(self.bounds, trip, Some(sender));
                }
            }
        }
        Some(snapshot)
    }

    fn properties(&self) -> Vec<Property<Self>> {
        vec![
            Property::always(monitor::I1, |_: &Self, snapshot: &Snapshot| {
                each_driver_has_one_trip(&snapshot.rows)
            }),
            Property::always(monitor::I3, |_: &Self, snapshot: &Snapshot| {
                snapshot.holds(monitor::I3)
            }),
            Property::always(monitor::I4, |_: &Self, snapshot: &Snapshot| {
                snapshot.holds(monitor::I4)
            }),
            Property::always(monitor::I5, |_: &Self, snapshot: &Snapshot| {
                snapshot.holds(monitor::I5)
            }),
            Property::always(monitor::I8, |_: &Self, snapshot: &Snapshot| {
                snapshot.holds(monitor::I8)
            }),
            Property::always(monitor::ATOMIC, |_: &Self, snapshot: &Snapshot| {
                snapshot.holds(monitor::ATOMIC)
            }),
            Property::always(monitor::I9, |protocol: &Self, snapshot: &Snapshot| {
                snapshot
                    .rows
                    .iter()
                    .all(|row| protocol.ends_by_deadlines(row, snapshot.now))
            }),
        ]
    }
}

impl Snapshot {
    fn holds(&self, property: &'static str) -> bool {
        self.monitors.iter().all(|monitor| monitor.holds(property))
    }

    /// Skips states that differ only in the names of drivers or trips. A new driver must be the
    /// first unused one, and the first trip must change first.
    fn is_canonical(&self, message: Message) -> bool {
        let is_known = |driver| {
            self.monitors.iter().any(|it| it.had_offer(id_of(driver)))
                || self.plans().any(|plan| plan.involves(driver))
        };
        let in_order = match message {
            Message::Offer { driver, .. } => is_known(driver) || (0..driver).all(is_known),
            Message::Exchange(plan) => plan.new_drivers().all(|driver| {
                is_known(driver) || (0..driver).all(|it| is_known(it) || plan.involves(it))
            }),
            Message::Accept { .. }
            | Message::Decline { .. }
            | Message::Arrive { .. }
            | Message::Start { .. }
            | Message::NoShow { .. }
            | Message::Release { .. }
            | Message::Complete { .. }
            | Message::Cancel { .. }
            | Message::Reassign { .. }
            | Message::Edit { .. }
            | Message::Settle { .. }
            | Message::Deadline { .. } => true,
        };
        in_order && (message.trip() == 0 || self.rows[0].0.version > 1)
    }

    /// The exchanges on their way.
    fn plans(&self) -> impl Iterator<Item = ExchangePlan> {
        self.messages.iter().filter_map(|message| match message {
            Message::Exchange(plan) => Some(*plan),
            Message::Offer { .. }
            | Message::Accept { .. }
            | Message::Decline { .. }
            | Message::Arrive { .. }
            | Message::Start { .. }
            | Message::NoShow { .. }
            | Message::Release { .. }
            | Message::Complete { .. }
            | Message::Cancel { .. }
            | Message::Reassign { .. }
            | Message::Edit { .. }
            | Message::Settle { .. }
            | Message::Deadline { .. } => None,
        })
    }

    /// Whether each trip of an exchange has the version and driver that the event names.
    fn is_consistent(&self, exchanged: &Exchanged) -> bool {
        exchanged.trips.iter().all(|(trip, version, driver)| {
            self.rows
                .iter()
                .map(|row| &row.0)
                .any(|row| (row.id, row.version, row.driver()) == (*trip, *version, Some(*driver)))
        })
    }

    /// Adds the messages that can be sent in the trip's current state, from all senders or from
    /// one.
    fn add_messages(&mut self, bounds: Bounds, trip: usize, sender: Option<Sender>) {
        let row = &self.rows[trip].0;
        if row.state == State::Requested && row.offer_number >= bounds.offers {
            return;
        }
        let possible = possible_messages(trip, row, bounds.drivers);
        for message in possible {
            if sender.is_none() || message.sender() == sender {
                self.messages.insert(message);
            }
        }
    }

    /// The data that distinguishes two snapshots.
    fn digests(&self) -> impl Iterator<Item = Option<Digest>> {
        let rows = self.rows.iter().map(Some);
        let stale = self.stale.iter().map(Option::as_ref);
        rows.chain(stale)
            .map(|row| row.map(|row| row.digest(self.now)))
    }
}

fn each_driver_has_one_trip<'a>(rows: impl IntoIterator<Item = &'a Row>) -> bool {
    let mut engaged: Vec<DriverId> = rows.into_iter().filter_map(Row::engaged).collect();
    let drivers = engaged.len();
    engaged.sort_unstable();
    engaged.dedup();
    engaged.len() == drivers
}

impl PartialEq for Snapshot {
    fn eq(&self, other: &Self) -> bool {
        self.messages == other.messages
            && self.monitors == other.monitors
            && self.digests().eq(other.digests())
    }
}

impl Eq for Snapshot {}

impl Hash for Snapshot {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        self.messages.hash(hasher);
        self.monitors.hash(hasher);
        self.digests().for_each(|digest| digest.hash(hasher));
    }
}
