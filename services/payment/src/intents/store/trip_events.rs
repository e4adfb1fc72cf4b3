//! Phase A: stores what events of trips require. Many events share a transaction, because most of
//! the time of a single one goes to round trips and the commit. After an outage, payment therefore
//! works off its backlog faster than new events arrive.

use std::collections::{HashMap, HashSet, hash_map::Entry};

use hexcab_bus::{Incoming, inbox};
use hexcab_ledger::GROUP_MAX;
use hexcab_pg::column;
use hexcab_types::{IntentId, Money, Timestamp, TripId};
use sqlx::PgConnection;
use uuid::Uuid;

use super::{
    IntentStore, corrections,
    intent_rows::{self, EndedIntent, NewIntent},
    intents,
    work::{self, NewStep},
    writes::Writes,
};
use crate::{
    commissions::hooks::{Commission, commission_transfers},
    database::{Rules, StoreError},
    intents::{
        crash,
        domain::{
            Charge, Ending, HoldStep, Intent, Method, State, Step,
            decide::{Command, decide},
            settlement::{self, EndingKind, SettlementSteps, TripNotice, TripProgress},
        },
        events::{EditedTrip, TripUpdate, UnpaidTrip},
        journal,
    },
    on_account::hooks::{AccountRide, remove_account_ride, write_account_ride},
    payouts::hooks::compensation_transfers,
};

impl IntentStore {
    /// Phase A: stores the steps that events of trips require, of all events or of none. The event
    /// that ends a trip also posts what fleets owe each other for it, and an exchange the
    /// compensation of the former driver. A repeated event has no effect.
    ///
    /// # Errors
    /// Fails if an event is invalid or a database request fails.
    pub async fn apply_trip_updates(
        &self,
        updates: &[(&Incoming, TripUpdate)],
    ) -> Result<(), StoreError> {
        let now = self.db.clock.now();
        let current_trace = &hexcab_telemetry::current_traceparent();
        let events = &column(updates, |(event, _)| *event);
        let begun = self
            .db
            .in_turn("payment.note", |mut tx| async move {
                let mut new = inbox::record_new(&mut tx, CONSUMER, events).await?;
                let known = known_intents(&mut tx, updates).await?;
                let mut batch = Batch::new(&mut tx, self.db.rules, known, now);
                for (event, update) in updates {
                    // `remove` also skips the second copy of an event that is in this batch twice.
                    if new.remove(&event.id) {
                        let trace = current_trace.as_deref().or(event.traceparent.as_deref());
                        batch.apply(update, trace).await?;
                    }
                }
                batch.flush().await?;
                Ok::<_, StoreError>(batch.begun)
            })
            .await?;
        for step in begun {
            crash::point(Step::Hold(step).kind(), crash::CrashPoint::Noted);
        }
        Ok(())
    }

    /// Stores a new intent for a trip that has ended, with its transfers and steps.
    pub(super) async fn open_settled(
        &self,
        conn: &mut PgConnection,
        notice: &TripNotice,
        trace: Option<&str>,
        now: Timestamp,
    ) -> Result<Option<Intent>, StoreError> {
        let mut batch = Batch::new(conn, self.db.rules, HashMap::new(), now);
        batch.apply_notice(notice, &[], trace).await?;
        batch.flush().await?;
        Ok(batch.known.remove(&notice.trip))
    }
}

/// The events of one transaction.
struct Batch<'a> {
    conn: &'a mut PgConnection,
    rules: Rules,
    now: Timestamp,
    /// The intents after the events so far.
    known: HashMap<TripId, Intent>,
    writes: Writes,
    /// The trips that have had an event since the last flush.
    unflushed: HashSet<TripId>,
    begun: Vec<HoldStep>,
}

impl<'a> Batch<'a> {
    fn new(
        conn: &'a mut PgConnection,
        rules: Rules,
        known: HashMap<TripId, Intent>,
        now: Timestamp,
    ) -> Self {
        Self {
            conn,
            rules,
            now,
            known,
            writes: Writes::default(),
            unflushed: HashSet::new(),
            begun: Vec::new(),
        }
    }

    async fn flush(&mut self) -> Result<(), StoreError> {
        self.unflushed.clear();
        self.writes.flush(self.conn).await
    }

    async fn apply(&mut self, update: &TripUpdate, trace: Option<&str>) -> Result<(), StoreError> {
        let trip = paid_trip(update);
        if trip.is_some_and(|trip| self.unflushed.contains(&trip)) {
            self.flush().await?;
        }
        match update {
            TripUpdate::Payment(notice, commissions, account_ride) => {
                let notice = &notice.with_waiting_reserve(self.rules.waiting_reserve_minor);
                self.release_unused_hold(notice, false, trace).await?;
                self.apply_notice(notice, commissions, trace).await?;
                if let Some(ride) = account_ride {
                    save_account_ride(self.conn, ride, notice, self.known.get(&notice.trip))
                        .await?;
                }
            }
            TripUpdate::Edited(edited) => self.apply_edit(edited, trace).await?,
            TripUpdate::Unpaid(unpaid) => self.apply_unpaid(unpaid, trace).await?,
            TripUpdate::Booked(ride) => write_account_ride(self.conn, ride, None).await?,
            TripUpdate::Exchanged(Some(owed)) => {
                self.writes.submit(&compensation_transfers(owed, self.now));
            }
            TripUpdate::Exchanged(None) => {}
        }
        self.unflushed.extend(trip);
        Ok(())
    }

    async fn apply_edit(
        &mut self,
        edited: &EditedTrip,
        trace: Option<&str>,
    ) -> Result<(), StoreError> {
        let notice = &edited.notice;
        match &edited.account_ride {
            Some(ride) => write_account_ride(self.conn, ride, None).await?,
            None => remove_account_ride(self.conn, notice.trip, edited.version).await?,
        }
        self.release_unused_hold(notice, edited.has_other_payment, trace)
            .await?;
        if !edited.is_scheduled {
            self.apply_notice(notice, &[], trace).await?;
        }
        Ok(())
    }

    /// Adds what a trip event requires: the intent, its pending transfers and its steps.
    async fn apply_notice(
        &mut self,
        notice: &TripNotice,
        commissions: &[Commission],
        trace: Option<&str>,
    ) -> Result<(), StoreError> {
        let required = self.required_steps(notice)?;
        self.apply_steps(notice, required, commissions, trace).await
    }

    /// What was not collected becomes the rider's debt.
    async fn apply_unpaid(
        &mut self,
        unpaid: &UnpaidTrip,
        trace: Option<&str>,
    ) -> Result<(), StoreError> {
        let UnpaidTrip {
            notice,
            commissions,
            city,
            collected,
        } = unpaid;
        self.release_unused_hold(notice, false, trace).await?;
        let mut required = self.required_steps(notice)?;
        let is_collected = required.command == Some(Command::CollectInCar);
        if is_collected && collected.minor == 0 {
            required.command = Some(Command::Owe);
        }
        self.apply_steps(notice, required, commissions, trace)
            .await?;
        if is_collected && collected.minor > 0 {
            self.flush().await?;
            if let Some(intent) = self.known.get(&notice.trip) {
                corrections::record_part_payment(self.conn, intent, *collected, city, self.now)
                    .await?;
            }
        }
        Ok(())
    }

    fn required_steps(&self, notice: &TripNotice) -> Result<SettlementSteps, StoreError> {
        let known = self.known.get(&notice.trip);
        let mut required = settlement::required_steps(known, notice)?;
        if let Some(intent) = known
            && let Some(steps) = settlement::steps_of_other_method(intent, notice)?
        {
            required = steps;
        }
        if !self.rules.incremental_authorization {
            // What exceeds the hold is charged as the remainder when the trip ends.
            required
                .steps
                .retain(|step| !matches!(step, HoldStep::IncrementAuthorization { .. }));
        }
        warn_about_second_ending(known, notice);
        Ok(required)
    }

    /// Releases the hold of a trip that is now paid in another way, and forgets its intent.
    async fn release_unused_hold(
        &mut self,
        notice: &TripNotice,
        has_other_payment: bool,
        trace: Option<&str>,
    ) -> Result<(), StoreError> {
        let Entry::Occupied(known) = self.known.entry(notice.trip) else {
            return Ok(());
        };
        if !settlement::is_superseded(known.get(), notice, has_other_payment) {
            return Ok(());
        }
        let intent = known.remove();
        let id = intent.id;
        self.writes.ended.push(EndedIntent {
            ending: Ending {
                charge: Charge::new(Money::zero(intent.amount.currency)),
                kind: EndingKind::Cancelled,
                at: self.now,
            },
            event: notice.event,
            intent,
        });
        self.writes
            .steps
            .push(NewStep::new(id, &Step::Hold(HoldStep::Void), trace));
        self.flush().await?;
        intent_rows::supersede(self.conn, id).await
    }

    async fn apply_steps(
        &mut self,
        notice: &TripNotice,
        required: SettlementSteps,
        commissions: &[Commission],
        trace: Option<&str>,
    ) -> Result<(), StoreError> {
        let mut intent = match (self.known.remove(&notice.trip), required.open) {
            (known, Some(amount)) => self.open(known.as_ref(), notice, amount).await?,
            (Some(intent), None) => intent,
            (None, None) => return Ok(()),
        };
        if let Some(ending) = required.ending {
            if let Some(method) = required.other_method {
                intent.method = method;
                intent.state = State::AwaitsPaymentInCar;
            }
            intent.ending = Some(ending);
            intent.trip_event = Some(notice.event);
            self.writes.ended.push(EndedIntent {
                intent: intent.clone(),
                ending,
                event: notice.event,
            });
            let owed =
                commission_transfers(notice.trip, ending.charge.price(), commissions, self.now)?;
            for group in owed.chunks(GROUP_MAX) {
                self.writes.submit(group);
            }
        }
        for step in &required.steps {
            if let HoldStep::IncrementAuthorization { to } = step {
                self.increase_hold(&mut intent, *to, notice, trace).await?;
            } else {
                self.writes
                    .steps
                    .push(NewStep::new(intent.id, &Step::Hold(*step), trace));
            }
        }
        if let Some(command) = required.command {
            let event = decide(&intent, command)?;
            intent = self.writes.apply_event(intent, &event, self.now)?;
        }
        self.known.insert(notice.trip, intent);
        self.begun.extend(required.steps);
        Ok(())
    }

    /// An intent has one increase. If it exists already, its amount and its pending transfer stay.
    async fn increase_hold(
        &mut self,
        intent: &mut Intent,
        to: Money,
        notice: &TripNotice,
        trace: Option<&str>,
    ) -> Result<(), StoreError> {
        self.flush().await?;
        let step = Step::Hold(HoldStep::IncrementAuthorization { to });
        if work::add(self.conn, intent.id, &step, trace).await? {
            intent.increment = to.minus(intent.amount)?;
            intent.trip_event = Some(notice.event);
            intent_rows::save_increment(self.conn, intent.id, intent.increment, notice.event)
                .await?;
            self.writes
                .submit(&journal::increment_authorization(intent, self.now));
        }
        Ok(())
    }

    /// Creates the intent, or lets the known one begin again with another method.
    async fn open(
        &mut self,
        known: Option<&Intent>,
        notice: &TripNotice,
        amount: Money,
    ) -> Result<Intent, StoreError> {
        let intent = Intent {
            id: known.map_or_else(|| IntentId::from(Uuid::now_v7()), |known| known.id),
            trip: notice.trip,
            rider: notice.rider,
            method: notice.method,
            amount,
            increment: Money::zero(amount.currency),
            state: match notice.method {
                Method::Card => State::RequiresHold,
                Method::Cash | Method::Terminal => State::AwaitsPaymentInCar,
                Method::Account => State::AwaitsBilling,
            },
            ending: None,
            version: 0,
            trip_event: Some(notice.event),
            created_at: known.map_or(self.now, |known| known.created_at),
            updated_at: self.now,
        };
        if known.is_some() {
            intent_rows::save_method(self.conn, &intent, notice.card).await?;
        } else {
            self.writes.opened.push(NewIntent {
                intent: intent.clone(),
                chosen_card: notice.card,
                is_rider_absent: notice.is_rider_absent,
            });
        }
        if intent.method == Method::Card {
            self.writes.submit(&journal::hold(&intent, self.now));
        }
        Ok(intent)
    }
}

/// The trip whose intent an update can change.
fn paid_trip(update: &TripUpdate) -> Option<TripId> {
    match update {
        TripUpdate::Payment(notice, ..) => Some(notice.trip),
        TripUpdate::Edited(edited) => Some(edited.notice.trip),
        TripUpdate::Unpaid(unpaid) => Some(unpaid.notice.trip),
        TripUpdate::Booked(_) | TripUpdate::Exchanged(_) => None,
    }
}

async fn known_intents(
    conn: &mut PgConnection,
    updates: &[(&Incoming, TripUpdate)],
) -> Result<HashMap<TripId, Intent>, StoreError> {
    let trips = updates.iter().filter_map(|(_, update)| paid_trip(update));
    let known = intents::by_trips(conn, trips).await?;
    Ok(known
        .into_iter()
        .map(|intent| (intent.trip, intent))
        .collect())
}

/// The row gets the ending of the intent, because that is the one in the ledger.
async fn save_account_ride(
    conn: &mut PgConnection,
    ride: &AccountRide,
    notice: &TripNotice,
    intent: Option<&Intent>,
) -> Result<(), StoreError> {
    let ending = match (intent, notice.progress) {
        (Some(intent), _) => intent.ending,
        // A free trip has no intent.
        (None, TripProgress::Ended(ending)) => Some(ending),
        (None, TripProgress::Begun | TripProgress::Repriced { .. }) => None,
    };
    write_account_ride(conn, ride, ending.as_ref()).await
}

fn warn_about_second_ending(known: Option<&Intent>, notice: &TripNotice) {
    let (Some(before), TripProgress::Ended(ending)) =
        (known.and_then(|one| one.ending), notice.progress)
    else {
        return;
    };
    if (before.charge, before.kind) != (ending.charge, ending.kind) {
        tracing::error!(trip.id = %notice.trip, ?before, ?ending, "a second event ended the trip with another charge; the first one counts");
    }
}

/// The name of this consumer in the inbox and in Kafka.
pub const CONSUMER: &str = "payment";
