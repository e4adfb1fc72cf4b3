//! Phase A: stores what events of trips require. Many events share a transaction, because most of
//! the time of a single one goes to round trips and the commit. After an outage, payment therefore
//! works off its backlog faster than new events arrive.

use std::collections::{HashMap, HashSet};

use hexcab_bus::Incoming;
use hexcab_ledger::GROUP_MAX;
use hexcab_pg::PgError;
use hexcab_types::{IntentId, Money, Timestamp, TripId};
use sqlx::PgConnection;
use uuid::Uuid;

use super::{IntentStore, corrections, intents, steps::apply_event, work};
use crate::{
    commissions::hooks::{Commission, commission_transfers},
    database::{StoreError, submit},
    intents::{
        crash,
        domain::{
            Charge, Ending, HoldStep, Intent, Method, State, Step,
            decide::{Command, decide},
            settlement::{self, EndingKind, SettlementSteps, TripNotice, TripProgress},
        },
        events::{TripUpdate, UnpaidTrip},
        journal,
    },
    on_account::hooks::{AccountRide, remove_account_ride, write_account_ride},
    payouts::hooks::compensation_transfers,
};

/// The same row as that of `hexcab_bus::inbox`, for many events.
const RECORD_NEW: &str = "\
    INSERT INTO inbox (consumer, event_id, kind, subject)
    SELECT $1, event_id, kind, subject FROM unnest($2::uuid[], $3::text[], $4::text[]) AS e (event_id, kind, subject)
    ON CONFLICT DO NOTHING
    RETURNING event_id";

impl IntentStore {
    /// Phase A: stores the steps that events of trips require, of all events or of none. The event
    /// that ends a trip also posts what fleets owe each other for it, and an exchange the
    /// compensation_transfers of the former driver. A repeated event has no effect.
    ///
    /// # Errors
    /// Fails if an event is invalid or a database request fails.
    pub async fn apply_trip_updates(
        &self,
        updates: &[(&Incoming, TripUpdate)],
    ) -> Result<(), StoreError> {
        let now = self.db.clock.now();
        let current_trace = &hexcab_telemetry::current_traceparent();
        let begun = self
            .db
            .in_turn("payment.note", |mut tx| async move {
                let mut new = record_new(&mut tx, updates).await?;
                let mut known = known_intents(&mut tx, updates).await?;
                let mut begun = Vec::new();
                for (event, update) in updates {
                    // `remove` also skips the second copy of an event that is in this batch twice.
                    if !new.remove(&event.id.uuid()) {
                        continue;
                    }
                    let trace = current_trace.as_deref().or(event.traceparent.as_deref());
                    match update {
                        TripUpdate::Payment(notice, commissions, account_ride) => {
                            let notice =
                                &notice.with_waiting_reserve(self.db.rules.waiting_reserve_minor);
                            let before = known.remove(&notice.trip);
                            let before =
                                release_unused_hold(&mut tx, before, notice, false, trace, now)
                                    .await?;
                            let (after, steps) = self
                                .apply_notice(&mut tx, before, notice, commissions, trace, now)
                                .await?;
                            if let Some(ride) = account_ride {
                                save_account_ride(&mut tx, ride, notice, after.as_ref()).await?;
                            }
                            // A later event of the same trip in this batch must see this change.
                            known.extend(after.map(|intent| (notice.trip, intent)));
                            begun.extend(steps);
                        }
                        TripUpdate::Edited(edited) => {
                            let notice = &edited.notice;
                            match &edited.account_ride {
                                Some(ride) => write_account_ride(&mut tx, ride, None).await?,
                                None => {
                                    remove_account_ride(&mut tx, notice.trip, edited.version)
                                        .await?
                                }
                            }
                            let before = known.remove(&notice.trip);
                            let mut intent = release_unused_hold(
                                &mut tx,
                                before,
                                notice,
                                edited.has_other_payment,
                                trace,
                                now,
                            )
                            .await?;
                            if !edited.is_scheduled {
                                let (after, steps) = self
                                    .apply_notice(&mut tx, intent, notice, &[], trace, now)
                                    .await?;
                                intent = after;
                                begun.extend(steps);
                            }
                            known.extend(intent.map(|intent| (notice.trip, intent)));
                        }
                        TripUpdate::Unpaid(unpaid) => {
                            let notice = &unpaid.notice;
                            let before = known.remove(&notice.trip);
                            let before =
                                release_unused_hold(&mut tx, before, notice, false, trace, now)
                                    .await?;
                            let after = self
                                .apply_unpaid(&mut tx, before, unpaid, trace, now)
                                .await?;
                            known.extend(after.map(|intent| (notice.trip, intent)));
                        }
                        TripUpdate::Booked(ride) => {
                            write_account_ride(&mut tx, ride, None).await?;
                        }
                        TripUpdate::Exchanged(Some(owed)) => {
                            submit(&mut tx, &compensation_transfers(owed, now)).await?;
                        }
                        TripUpdate::Exchanged(None) => {}
                    }
                }
                Ok::<_, StoreError>(begun)
            })
            .await?;
        for step in begun {
            crash::point(Step::Hold(step).kind(), crash::CrashPoint::Noted);
        }
        Ok(())
    }

    /// Stores what a trip event requires: the intent, its pending transfers and its steps. Returns
    /// the intent after that, and the steps.
    pub(super) async fn apply_notice(
        &self,
        conn: &mut PgConnection,
        known: Option<Intent>,
        notice: &TripNotice,
        commissions: &[Commission],
        traceparent: Option<&str>,
        now: Timestamp,
    ) -> Result<(Option<Intent>, Vec<HoldStep>), StoreError> {
        let required = self.required_steps(known.as_ref(), notice)?;
        apply_steps(conn, known, notice, required, commissions, traceparent, now).await
    }

    /// Like [`Self::apply_notice`]. What was not collected becomes the rider's debt.
    async fn apply_unpaid(
        &self,
        conn: &mut PgConnection,
        known: Option<Intent>,
        unpaid: &UnpaidTrip,
        traceparent: Option<&str>,
        now: Timestamp,
    ) -> Result<Option<Intent>, StoreError> {
        let UnpaidTrip {
            notice,
            commissions,
            city,
            collected,
        } = unpaid;
        let mut required = self.required_steps(known.as_ref(), notice)?;
        let is_collected = required.command == Some(Command::CollectInCar);
        if is_collected && collected.minor == 0 {
            required.command = Some(Command::Owe);
        }
        let (intent, _) =
            apply_steps(conn, known, notice, required, commissions, traceparent, now).await?;
        if let Some(intent) = intent
            .as_ref()
            .filter(|_| is_collected && collected.minor > 0)
        {
            corrections::record_part_payment(conn, intent, *collected, city, now).await?;
        }
        Ok(intent)
    }

    fn required_steps(
        &self,
        known: Option<&Intent>,
        notice: &TripNotice,
    ) -> Result<SettlementSteps, StoreError> {
        let mut required = settlement::required_steps(known, notice)?;
        if let Some(intent) = known
            && let Some(steps) = settlement::steps_of_other_method(intent, notice)?
        {
            required = steps;
        }
        if !self.db.rules.incremental_authorization {
            // What exceeds the hold is charged as the remainder when the trip ends.
            required
                .steps
                .retain(|step| !matches!(step, HoldStep::IncrementAuthorization { .. }));
        }
        warn_about_second_ending(known, notice);
        Ok(required)
    }
}

/// Releases the hold of a trip that is now paid in another way. Returns the intent if it stays.
async fn release_unused_hold(
    conn: &mut PgConnection,
    known: Option<Intent>,
    notice: &TripNotice,
    has_other_payment: bool,
    traceparent: Option<&str>,
    now: Timestamp,
) -> Result<Option<Intent>, StoreError> {
    let Some(intent) = known
        .as_ref()
        .filter(|intent| settlement::is_superseded(intent, notice, has_other_payment))
    else {
        return Ok(known);
    };
    let ending = Ending {
        charge: Charge::new(Money::zero(intent.amount.currency)),
        kind: EndingKind::Cancelled,
        at: now,
    };
    intents::save_ending(conn, intent, &ending, notice.event).await?;
    intents::supersede(conn, intent.id).await?;
    work::add(conn, intent.id, &Step::Hold(HoldStep::Void), traceparent).await?;
    Ok(None)
}

async fn apply_steps(
    conn: &mut PgConnection,
    known: Option<Intent>,
    notice: &TripNotice,
    required: SettlementSteps,
    commissions: &[Commission],
    traceparent: Option<&str>,
    now: Timestamp,
) -> Result<(Option<Intent>, Vec<HoldStep>), StoreError> {
    let mut intent = match (known, required.open) {
        (known, Some(amount)) => open(conn, known.as_ref(), notice, amount, now).await?,
        (Some(intent), None) => intent,
        (None, None) => return Ok((None, Vec::new())),
    };
    if let Some(ending) = required.ending {
        if let Some(method) = required.other_method {
            intent.method = method;
            intent.state = State::AwaitsPaymentInCar;
        }
        intents::save_ending(conn, &intent, &ending, notice.event).await?;
        let price = ending.charge.price();
        let owed = commission_transfers(notice.trip, price, commissions, now)?;
        for group in owed.chunks(GROUP_MAX) {
            submit(conn, group).await?;
        }
        intent.ending = Some(ending);
        intent.trip_event = Some(notice.event);
    }
    for step in &required.steps {
        let added = work::add(conn, intent.id, &Step::Hold(*step), traceparent).await?;
        // An intent has one increase. If it exists already, its amount and its pending transfer
        // stay.
        if let HoldStep::IncrementAuthorization { to } = step
            && added
        {
            intent.increment = to.minus(intent.amount)?;
            intents::save_increment(conn, intent.id, intent.increment, notice.event).await?;
            intent.trip_event = Some(notice.event);
            submit(conn, &journal::increment_authorization(&intent, now)).await?;
        }
    }
    if let Some(command) = required.command {
        let event = decide(&intent, command)?;
        intent = apply_event(conn, intent, &event, now).await?;
    }
    Ok((Some(intent), required.steps))
}

/// Records the events in the inbox, and returns the ids of those that it did not have yet.
async fn record_new(
    conn: &mut PgConnection,
    updates: &[(&Incoming, TripUpdate)],
) -> Result<HashSet<Uuid>, PgError> {
    let events = updates.iter().map(|(event, _)| event);
    let ids: Vec<Uuid> = events.clone().map(|event| event.id.uuid()).collect();
    let kinds: Vec<&str> = events.clone().map(|event| &*event.kind).collect();
    let subjects: Vec<&str> = events.map(|event| &*event.subject).collect();
    let new: Vec<Uuid> = sqlx::query_scalar(RECORD_NEW)
        .bind(CONSUMER)
        .bind(ids)
        .bind(kinds)
        .bind(subjects)
        .fetch_all(conn)
        .await?;
    Ok(new.into_iter().collect())
}

async fn known_intents(
    conn: &mut PgConnection,
    updates: &[(&Incoming, TripUpdate)],
) -> Result<HashMap<TripId, Intent>, StoreError> {
    let trips = updates.iter().filter_map(|(_, update)| match update {
        TripUpdate::Payment(notice, ..) => Some(notice.trip),
        TripUpdate::Edited(edited) => Some(edited.notice.trip),
        TripUpdate::Unpaid(unpaid) => Some(unpaid.notice.trip),
        TripUpdate::Booked(_) | TripUpdate::Exchanged(_) => None,
    });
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

/// Creates the intent, or lets the known one begin again with another method.
async fn open(
    conn: &mut PgConnection,
    known: Option<&Intent>,
    notice: &TripNotice,
    amount: Money,
    now: Timestamp,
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
        created_at: known.map_or(now, |known| known.created_at),
        updated_at: now,
    };
    if known.is_some() {
        intents::save_method(conn, &intent, notice.card).await?;
    } else {
        intents::insert(conn, &intent, notice.card, notice.is_rider_absent).await?;
    }
    if intent.method == Method::Card {
        submit(conn, &journal::hold(&intent, now)).await?;
    }
    Ok(intent)
}

/// The name of this consumer in the inbox and in Kafka.
pub const CONSUMER: &str = "payment";
