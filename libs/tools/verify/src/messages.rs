//! Compares the messages to riders and drivers with the events of trips: who must have been
//! notified was, once and in order. [`payments`] does the same for events of payments.
//!
//! Only events that notification has recorded count here. [`super::across`] finds those that did
//! not arrive.
//!
//! Rows are deleted after some time: events from the outbox, and messages from the beginning of a
//! log. So the messages of a user are compared from the newest one back. At the beginning only as
//! many may be missing as the log has deleted.
//!
//! Kafka keeps the order of the events of one city. A driver who works in two cities has messages
//! from both, in any order.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

use anyhow::Context as _;
use futures::TryStreamExt as _;
use hexcab_proto::trip::v1::{
    CancelledBy, EditedPart, PromiseEndReason, ReleaseReason, State, Trip, TripEdited, TripEvent,
    trip_event::Event,
};
use prost::Message as _;
use sqlx::{Connection as _, PgConnection};
use uuid::Uuid;

use super::{CheckResult, Databases, Finding, across::KEPT_FROM};
use payments::{ExpectedPayments, TripMessageCounts};

mod catch_up;
mod payments;

/// The kinds of messages that follow from events of trips.
const KINDS: [&str; 18] = [
    "OFFER_MADE",
    "OFFER_WITHDRAWN",
    "TRIP_ASSIGNED",
    "TRIP_TAKEN",
    "SEARCH_STARTED",
    "DRIVER_FOUND",
    "DRIVER_LOST",
    "DRIVER_ARRIVED",
    "RIDE_STARTED",
    "RIDE_COMPLETED",
    "TRIP_CANCELLED",
    "NO_DRIVER_FOUND",
    "PICKUP_REMINDER",
    "RIDE_PROMISED",
    "PROMISE_ENDED",
    "RIDE_MOVED",
    "RIDE_EDITED",
    "DESTINATION_CHANGED",
];

/// A message, without its number.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Message {
    trip: Uuid,
    kind: String,
}

/// A message that follows from an event.
#[derive(Debug)]
struct ExpectedMessage {
    message: Message,
    /// See [`catch_up`].
    may_be_late: bool,
    /// Stored logs have it or not: the refusal of an amount below the minimum charge.
    is_optional: bool,
    /// For a message about a payment, the event of the trip that it follows.
    trip_event: Option<Uuid>,
}

#[derive(Debug, Default)]
pub struct Log {
    /// Its number of deleted messages, which are always the oldest ones.
    deleted: i64,
    messages: Vec<(i64, Message)>,
    /// The numbers of its messages about trips that [may be late](catch_up).
    may_be_late: HashSet<i64>,
}

/// A user, and the city of their trips.
type UserInCity = (String, String);

/// Runs the checks, if the city has the service notification.
pub async fn run(databases: &mut Databases) -> anyhow::Result<Vec<CheckResult>> {
    let Some(notification) = &mut databases.notification else {
        return Ok(Vec::new());
    };
    let (recorded, mut logs, numbered) = read_logs(notification)
        .await
        .context("cannot read the messages of users")?;
    let payments = ExpectedPayments::read(&mut databases.payment, &recorded).await?;
    let (expected, counts) = Expected::read(&mut databases.trip, &recorded, &payments).await?;
    let sent = expected.compare(&mut logs);
    Ok(vec![numbered, payments.compare(&logs, &counts), sent])
}

/// Reads all logs and the ids of the events that were recorded until then, and checks the numbers
/// of the messages.
async fn read_logs(
    notification: &mut PgConnection,
) -> Result<(HashSet<Uuid>, HashMap<String, Log>, CheckResult), sqlx::Error> {
    const RECORDED: &str = "SELECT event_id FROM inbox WHERE consumer = 'notification'";
    // After a restore from a backup, the numbers continue after these.
    const RESTORED: &str = "SELECT last_seq FROM restores";
    const LOGS: &str = "SELECT log_id, user_name, last_seq FROM logs";
    const MESSAGES: &str = "SELECT log_id, seq, trip_id, kind FROM messages ORDER BY log_id, seq";
    // All queries must see the same events.
    let mut snapshot = notification
        .begin_with("BEGIN ISOLATION LEVEL REPEATABLE READ")
        .await?;
    let recorded: Vec<Uuid> = sqlx::query_scalar(RECORDED)
        .fetch_all(&mut *snapshot)
        .await?;
    let users: Vec<(i64, String, i64)> = sqlx::query_as(LOGS).fetch_all(&mut *snapshot).await?;
    let restored: Vec<i64> = sqlx::query_scalar(RESTORED)
        .fetch_all(&mut *snapshot)
        .await?;
    let mut by_log: HashMap<i64, Log> = HashMap::new();
    {
        let mut rows =
            sqlx::query_as::<_, (i64, i64, Uuid, String)>(MESSAGES).fetch(&mut *snapshot);
        while let Some((log, seq, trip, kind)) = rows.try_next().await? {
            let messages = &mut by_log.entry(log).or_default().messages;
            messages.push((seq, Message { trip, kind }));
        }
    }
    snapshot.rollback().await?;

    let mut logs = HashMap::new();
    let mut findings = Vec::new();
    let checked = by_log.values().map(|log| log.messages.len()).sum();
    for (id, user, last_seq) in users {
        let mut log = by_log.remove(&id).unwrap_or_default();
        let first = log.messages.first().map_or(last_seq + 1, |(seq, _)| *seq);
        log.deleted = first - 1;
        let seqs: Vec<i64> = log.messages.iter().map(|(seq, _)| *seq).collect();
        if !are_without_gaps(&seqs, last_seq, &restored) {
            let many = log.messages.len();
            let detail = format!("has {many} messages from {first} to {last_seq}");
            findings.push(Finding {
                id: user.clone(),
                detail,
            });
        }
        logs.insert(user, log);
    }
    findings.extend(by_log.keys().map(|id| Finding {
        id: id.to_string(),
        detail: "has messages but no log".to_owned(),
    }));
    let rule = "the messages of a user are numbered without gaps";
    let numbered = CheckResult::new("messages numbered", rule, checked, findings);
    Ok((recorded.into_iter().collect(), logs, numbered))
}

/// Whether each number follows the one before it, and the last one is that of the log. After a
/// restore they may continue with a higher number.
fn are_without_gaps(seqs: &[i64], last_seq: i64, restored: &[i64]) -> bool {
    let follows = |pair: &[i64]| match pair {
        [one, next] => *next == one + 1 || (next > one && restored.contains(&(next - 1))),
        _ => true,
    };
    let is_last = |seq: &i64| *seq == last_seq || (*seq < last_seq && restored.contains(&last_seq));
    seqs.windows(2).all(follows) && seqs.last().is_none_or(is_last)
}

/// The messages that follow from the recorded events, in the order in which the events were
/// published.
#[derive(Debug, Default)]
struct Expected {
    by_user: BTreeMap<UserInCity, Vec<ExpectedMessage>>,
    city_of: HashMap<Uuid, String>,
    has_deleted_events: bool,
}

impl Expected {
    async fn read(
        trip: &mut PgConnection,
        recorded: &HashSet<Uuid>,
        payments: &ExpectedPayments,
    ) -> anyhow::Result<(Self, TripMessageCounts)> {
        const EVENTS: &str = "SELECT event_id, kind, payload FROM outbox WHERE topic = 'hexcab.trip.v1' ORDER BY tx_id, seq";
        let kept_from: Uuid = sqlx::query_scalar(KEPT_FROM).fetch_one(&mut *trip).await?;
        let mut expected = Self {
            has_deleted_events: !kept_from.is_nil(),
            ..Self::default()
        };
        let mut counts = TripMessageCounts::default();
        let mut events = sqlx::query_as::<_, (Uuid, String, Vec<u8>)>(EVENTS).fetch(trip);
        while let Some((id, kind, payload)) =
            events.try_next().await.context("cannot read trip events")?
        {
            let may_be_late = catch_up::may_be_late(&kind);
            // The check `I2 readable` reports events that cannot be decoded.
            if recorded.contains(&id)
                && let Ok(event) = TripEvent::decode(payload.as_slice())
                && let Some((trip, messages)) = expected.add(&event, may_be_late)
            {
                let punctual = if may_be_late { 0 } else { messages };
                payments.count(id, trip, punctual, &mut counts);
            }
        }
        Ok((expected, counts))
    }

    /// Adds the messages that follow from this event. Returns the trip, and the number of messages
    /// for its rider.
    fn add(&mut self, event: &TripEvent, may_be_late: bool) -> Option<(Uuid, usize)> {
        let trip: Uuid = event.trip.strip_prefix("trips/")?.parse().ok()?;
        let city = event
            .after
            .as_ref()
            .map(|after| after.city.clone())
            .unwrap_or_default();
        let mut for_rider = 0;
        for (user, kind) in notified(event) {
            for_rider += usize::from(user.starts_with("riders/"));
            let kind = kind.to_owned();
            let messages = self.by_user.entry((user, city.clone())).or_default();
            messages.push(ExpectedMessage {
                message: Message { trip, kind },
                may_be_late,
                is_optional: false,
                trip_event: None,
            });
        }
        self.city_of.insert(trip, city);
        Some((trip, for_rider))
    }

    /// Also marks the messages that may be late in their logs.
    fn compare(mut self, logs: &mut HashMap<String, Log>) -> CheckResult {
        let mut found: BTreeMap<UserInCity, Vec<(i64, Message)>> = BTreeMap::new();
        let mut deleted = HashMap::new();
        for (user, log) in &*logs {
            for (seq, message) in log.messages.iter().cloned() {
                // Events of older trips are not in the outbox any more.
                if let Some(city) = self.city_of.get(&message.trip)
                    && KINDS.contains(&message.kind.as_str())
                {
                    let key = (user.clone(), city.clone());
                    found.entry(key).or_default().push((seq, message));
                }
            }
            deleted.insert(user.clone(), log.deleted);
        }
        for (key, found) in &found {
            if let Some(expected) = self.by_user.get_mut(key)
                && let Some(log) = logs.get_mut(&key.0)
            {
                catch_up::move_late_messages(expected, found);
                log.may_be_late
                    .extend(catch_up::late_numbers(expected, found));
            }
        }
        let users: BTreeSet<&UserInCity> = self.by_user.keys().chain(found.keys()).collect();
        let findings = users.into_iter().filter_map(|key| {
            let expected = self.by_user.get(key).map_or(&[][..], Vec::as_slice);
            let found = found.get(key).map_or(&[][..], Vec::as_slice);
            let deleted = deleted.get(&key.0).copied().unwrap_or_default();
            Some(Finding {
                id: key.0.clone(),
                detail: difference(expected, found, deleted, self.has_deleted_events)?,
            })
        });
        let rule = "every user got the messages that follow from the events of their trips, each once and in order";
        let checked = self.by_user.values().map(Vec::len).sum();
        CheckResult::new("messages sent", rule, checked, findings.collect())
    }
}

/// Describes the newest difference between the expected and the found messages.
fn difference(
    expected: &[ExpectedMessage],
    found: &[(i64, Message)],
    deleted: i64,
    has_deleted_events: bool,
) -> Option<String> {
    let pairs = expected.iter().rev().zip(found.iter().rev());
    for (expected, (seq, found)) in pairs {
        let expected = &expected.message;
        if expected != found {
            return Some(format!(
                "message {seq} is {} of trip {}, but must be {} of trip {}",
                found.kind, found.trip, expected.kind, expected.trip
            ));
        }
    }
    let missing = expected.len().saturating_sub(found.len());
    if i64::try_from(missing).is_ok_and(|missing| missing > deleted) {
        return Some(format!("{missing} messages are missing"));
    }
    let (seq, extra) = found.get(found.len().checked_sub(expected.len() + 1)?)?;
    (!has_deleted_events).then(|| {
        format!(
            "message {seq}, {} of trip {}, follows from no event",
            extra.kind, extra.trip
        )
    })
}

/// Who is notified about an event, and the kind of the message. A test compares this with the rules
/// of notification.
fn notified(event: &TripEvent) -> Vec<(String, &'static str)> {
    let (Some(what), Some(after)) = (&event.event, &event.after) else {
        return Vec::new();
    };
    let mut all = notified_of_order(event, what, after);
    if after.is_street_ride {
        all.retain(|(user, kind)| *user != after.rider && *kind != "OFFER_MADE");
    }
    all
}

fn notified_of_edit(edited: &TripEdited, after: &Trip) -> Vec<(String, &'static str)> {
    let mut all = former_driver(&edited.former_driver, edited.former_state());
    let Some(part) = edited.parts().next() else {
        return all;
    };
    match &after.promise {
        Some(promise) if part == EditedPart::Time => {
            all.push((promise.driver.clone(), "RIDE_MOVED"))
        }
        Some(promise) => all.push((promise.driver.clone(), "RIDE_EDITED")),
        None if after.driver.is_empty() => {}
        None => all.push((after.driver.clone(), "RIDE_EDITED")),
    }
    if !edited.is_further_trip {
        all.push((after.rider.clone(), "RIDE_EDITED"));
    }
    all
}

fn former_driver(driver: &str, state: State) -> Vec<(String, &'static str)> {
    let kind = match state.as_str_name() {
        _ if driver.is_empty() => return Vec::new(),
        "STATE_SCHEDULED" => "PROMISE_ENDED",
        "STATE_OFFERED" => "OFFER_WITHDRAWN",
        _ => "TRIP_TAKEN",
    };
    vec![(driver.to_owned(), kind)]
}

/// Who is notified if the trip is no street ride.
fn notified_of_order(event: &TripEvent, what: &Event, after: &Trip) -> Vec<(String, &'static str)> {
    let rider = |kind| (after.rider.clone(), kind);
    match what {
        Event::Requested(_)
        | Event::Scheduled(_)
        | Event::OfferDeclined(_)
        | Event::PromiseConfirmed(_)
        | Event::DriverKept(_)
        | Event::StopReached(_)
        | Event::StopLeft(_)
        | Event::Doubted(_)
        | Event::PaymentUnconfirmed(_)
        | Event::HandedOver(_) => Vec::new(),
        Event::PaymentMethodChanged(_) if after.driver.is_empty() => Vec::new(),
        Event::PaymentMethodChanged(_) => vec![(after.driver.clone(), "RIDE_EDITED")],
        Event::DestinationChanged(changed) => [&after.rider, &after.driver]
            .into_iter()
            .filter(|user| **user != changed.by)
            .map(|user| (user.clone(), "DESTINATION_CHANGED"))
            .collect(),
        Event::Edited(edited) => notified_of_edit(edited, after),
        Event::Overdue(overdue) => former_driver(&overdue.former_driver, overdue.former_state()),
        Event::Promised(promised) => {
            let mut all = vec![rider("RIDE_PROMISED")];
            if !promised.operator.is_empty() {
                all.push((promised.driver.clone(), "RIDE_PROMISED"));
            }
            all
        }
        Event::PromiseEnded(ended) => {
            let mut all = vec![rider("PROMISE_ENDED")];
            if ended.reason() != PromiseEndReason::Withdrawn {
                all.push((ended.driver.clone(), "PROMISE_ENDED"));
            }
            all
        }
        Event::Moved(moved) => {
            let by_operator = (!moved.operator.is_empty()).then(|| rider("RIDE_MOVED"));
            let asked =
                Some((moved.driver.clone(), "RIDE_MOVED")).filter(|(driver, _)| !driver.is_empty());
            let offered = Some((moved.offered_driver.clone(), "OFFER_WITHDRAWN"))
                .filter(|(driver, _)| !driver.is_empty() && *driver != moved.driver);
            by_operator
                .into_iter()
                .chain(asked)
                .chain(offered)
                .collect()
        }
        Event::PickupReminded(reminded) => {
            let mut all = vec![rider("PICKUP_REMINDER")];
            if !reminded.driver.is_empty() {
                all.push((reminded.driver.clone(), "PICKUP_REMINDER"));
            }
            all
        }
        Event::OfferExpired(expired) if expired.operator.is_empty() => Vec::new(),
        Event::OfferExpired(expired) => vec![(expired.driver.clone(), "OFFER_WITHDRAWN")],
        // Before that time, only the driver who promised the trip can get it.
        Event::Activated(_) if is_before(event.occur_time, after.activate_time) => Vec::new(),
        Event::Activated(_) => vec![rider("SEARCH_STARTED")],
        Event::OfferMade(made) => vec![(made.driver.clone(), "OFFER_MADE")],
        Event::OfferAccepted(_) => vec![rider("DRIVER_FOUND")],
        Event::DriverArrived(_) => vec![rider("DRIVER_ARRIVED")],
        Event::Started(started) => [
            former_driver(&event.displaced_driver, started.former_state()),
            vec![rider("RIDE_STARTED")],
        ]
        .concat(),
        Event::Expired(_) => vec![rider("NO_DRIVER_FOUND")],
        Event::Completed(completed) => {
            let mut all = former_driver(&event.displaced_driver, completed.former_state());
            all.extend([
                rider("RIDE_COMPLETED"),
                (after.driver.clone(), "RIDE_COMPLETED"),
            ]);
            all
        }
        Event::Released(released) => {
            let mut all = vec![rider("DRIVER_LOST")];
            if released.reason() != ReleaseReason::Driver {
                all.push((released.driver.clone(), "TRIP_TAKEN"));
            }
            all
        }
        Event::Exchanged(exchanged) => {
            let mut all = vec![
                rider("DRIVER_FOUND"),
                (exchanged.driver.clone(), "TRIP_ASSIGNED"),
            ];
            if !exchanged.former_driver.is_empty() {
                all.push((exchanged.former_driver.clone(), "TRIP_TAKEN"));
            }
            all
        }
        Event::Cancelled(cancelled) => {
            let by = after.cancellation.as_ref().map(|cancelled| cancelled.by());
            let mut all = Vec::new();
            if by != Some(CancelledBy::Rider) && !hexcab_proto::replacement::was_replaced(after) {
                all.push(rider("TRIP_CANCELLED"));
            }
            if !cancelled.driver.is_empty() {
                if after.driver.is_empty() {
                    let has_offer_ended =
                        after.exclusions.iter().any(|one| one.epoch == after.epoch);
                    let kind = if after.epoch == 0 || has_offer_ended {
                        "PROMISE_ENDED"
                    } else {
                        "OFFER_WITHDRAWN"
                    };
                    all.push((cancelled.driver.clone(), kind));
                } else if by != Some(CancelledBy::Driver) {
                    all.push((cancelled.driver.clone(), "TRIP_CANCELLED"));
                }
            }
            all
        }
    }
}

/// Whether an event happened until this time, if there is one.
fn is_before(
    happened: Option<prost_types::Timestamp>,
    time: Option<prost_types::Timestamp>,
) -> bool {
    let order = |at: prost_types::Timestamp| (at.seconds, at.nanos);
    time.is_some_and(|time| happened.map(order) <= Some(order(time)))
}

#[cfg(test)]
mod tests;
