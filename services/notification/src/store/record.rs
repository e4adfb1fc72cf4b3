//! Records events in one statement: the inbox rows, the messages with their numbers, the push
//! notifications, the text messages and e-mails, and the deliveries to webhooks. An event that was
//! recorded before changes nothing.
//!
//! One statement records many events, because most of its cost does not depend on their number.

use std::{collections::HashSet, time::Duration};

use hexcab_bus::Incoming;
use hexcab_chassis::Clock;
use hexcab_pg::{PgError, named};
use hexcab_types::{Timestamp, TripId};
use sqlx::FromRow as _;
use uuid::Uuid;

use super::{Store, streams::SEEN_WITHIN};
use crate::{
    consumer::CONSUMER,
    domain::{
        channel::Channel,
        message::{Kind, NewMessage},
        user::User,
        webhook_event::WebhookEvent,
    },
    events::TripNews,
    text_drivers::TextDrivers,
    wake_ups::CHANNEL,
};

/// How long a user with an open session has time to acknowledge a message before their devices are
/// notified.
pub(super) const ACKNOWLEDGE_WITHIN: Duration = Duration::from_secs(2);
/// How long push services have time to accept a notification before its user gets a text message.
pub(super) const PUSH_WITHIN: Duration = Duration::from_secs(10);

#[derive(Debug, Clone, PartialEq)]
pub struct EventNews<'a> {
    pub event_id: Uuid,
    pub kind: &'a str,
    pub subject: &'a str,
    pub news: TripNews,
}

impl<'a> EventNews<'a> {
    pub fn new(event: &'a Incoming, news: TripNews) -> Self {
        Self {
            event_id: event.id.uuid(),
            kind: &event.kind,
            subject: &event.subject,
            news,
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq, sqlx::FromRow)]
pub struct Recorded {
    /// The events that were not recorded before.
    pub new_events: Vec<Uuid>,
    pub pushes: i64,
    pub deliveries: i64,
    /// The number of text messages and e-mails.
    pub notices: i64,
}

#[derive(Default)]
struct EventColumns<'a> {
    event_id: Vec<Uuid>,
    kind: Vec<&'a str>,
    subject: Vec<&'a str>,
    /// The trip whose offer has ended, if any.
    ended_offer: Vec<Option<Uuid>>,
    webhook_event: Vec<&'static str>,
    body: Vec<String>,
}

/// The columns of the messages, in their order. The times of push notifications are machine time.
#[derive(Default)]
struct MessageColumns {
    event_id: Vec<Uuid>,
    user_name: Vec<String>,
    kind: Vec<&'static str>,
    trip_id: Vec<Uuid>,
    offer_number: Vec<i32>,
    reason: Vec<&'static str>,
    amount_minor: Vec<Option<i64>>,
    currency: Vec<Option<&'static str>>,
    create_time: Vec<Timestamp>,
    expire_time: Vec<Option<Timestamp>>,
    push_until: Vec<Option<Timestamp>>,
    notice_channel: Vec<Option<&'static str>>,
    notice_until: Vec<Option<Timestamp>>,
    notice_city: Vec<String>,
    notice_about: Vec<String>,
    pickup_eta_s: Vec<i32>,
    /// Whether the passenger gets a text message, too.
    tells_passenger: Vec<bool>,
    /// Whether earlier text messages to the user about the trip are outdated.
    outdates: Vec<bool>,
}

/// `event` has only the events that the inbox does not have yet (as in `hexcab_bus::inbox`), and
/// nothing is written for others. `later` counts the messages of the same user that follow in this
/// statement. Logs are updated in the order of their names, so that two statements do not wait for
/// each other. Listeners are notified when the transaction commits.
///
/// The conditions with `IS TRUE` are looked up in a hash table. As joins, Postgres could compare
/// every row with every other, because it does not know how many rows there are.
const RECORD: &str = "\
WITH event AS (
    INSERT INTO inbox (consumer, event_id, kind, subject)
    SELECT $consumer, event_id, kind, subject
    FROM unnest($event_ids::uuid[], $event_kinds::text[], $subjects::text[]) AS e (event_id, kind, subject)
    ON CONFLICT DO NOTHING
    RETURNING event_id
), new AS (
    SELECT *, row_number() OVER (PARTITION BY user_name ORDER BY position DESC) - 1 AS later
    FROM unnest($message_events::uuid[], $user_names::text[], $kinds::text[], $trip_ids::uuid[],
                $offer_numbers::integer[], $reasons::text[], $amounts_minor::bigint[], $currencies::text[],
                $create_times::timestamptz[], $expire_times::timestamptz[], $push_until::timestamptz[],
                $notice_channels::text[], $notice_until::timestamptz[], $notice_cities::text[],
                $notice_about::text[], $outdates::boolean[], $pickup_etas_s::integer[], $tells_passenger::boolean[])
         WITH ORDINALITY
         AS m (event_id, user_name, kind, trip_id, offer_number, reason, amount_minor, currency, create_time, expire_time,
               push_until, notice_channel, notice_until, notice_city, notice_about, outdates, pickup_eta_s, tells_passenger,
               position)
    WHERE (event_id IN (SELECT event_id FROM event)) IS TRUE
), log AS (
    INSERT INTO logs (user_name, last_seq) SELECT user_name, count(*) FROM new GROUP BY user_name ORDER BY user_name
    ON CONFLICT ON CONSTRAINT logs_one_per_user DO UPDATE SET last_seq = logs.last_seq + excluded.last_seq
    RETURNING log_id, user_name, last_seq
), message AS (
    INSERT INTO messages (log_id, seq, kind, trip_id, offer_number, reason, amount_minor, currency, create_time,
                          expire_time, write_time)
    SELECT log_id, last_seq - later, kind, trip_id, offer_number, reason, amount_minor, currency, create_time, expire_time, $now
    FROM new JOIN log USING (user_name)
), ended AS (
    DELETE FROM pushes WHERE kind = 'OFFER_MADE' AND trip_id IN (
        SELECT trip_id FROM unnest($event_ids::uuid[], $ended_offers::uuid[]) AS e (event_id, trip_id)
        WHERE trip_id IS NOT NULL AND (event_id IN (SELECT event_id FROM event)) IS TRUE)
), outdated AS (
    DELETE FROM notices WHERE channel IN ('SMS', 'PASSENGER_SMS') AND NOT handed_over AND kind NOT IN ('LINE_WRITTEN', 'CONFIRMATION_REQUIRED')
                              AND (trip_id, user_name) IN (SELECT trip_id, user_name FROM new WHERE outdates)
), push AS (
    INSERT INTO pushes (device_id, log_id, seq, kind, trip_id, offer_number, expire_time, due_time)
    SELECT device_id, log_id, last_seq - later, kind, trip_id, offer_number, push_until,
           $now + CASE WHEN EXISTS (SELECT FROM stream_users s JOIN streams USING (stream_id)
                                   WHERE s.user_name = new.user_name AND seen_time > $seen_after)
                 THEN $acknowledge_within_s::float8 * interval '1 second' ELSE interval '0' END
    FROM new JOIN log USING (user_name) JOIN devices USING (user_name)
    WHERE push_until > $now
    RETURNING push_id
), notice AS (
    INSERT INTO notices (notice_id, channel, user_name, log_id, seq, kind, trip_id, city, about, pickup_eta_s, due_time, expire_time)
    SELECT gen_random_uuid(), notice_channel, user_name, log_id, last_seq - later, kind, trip_id, notice_city, notice_about, pickup_eta_s,
           $now + CASE WHEN notice_channel = 'EMAIL' THEN interval '0'
                 WHEN EXISTS (SELECT FROM devices d WHERE d.user_name = new.user_name) THEN $push_within_s::float8 * interval '1 second'
                 WHEN EXISTS (SELECT FROM stream_users s JOIN streams USING (stream_id)
                              WHERE s.user_name = new.user_name AND seen_time > $seen_after)
                 THEN $acknowledge_within_s::float8 * interval '1 second' ELSE interval '0' END,
           notice_until
    FROM new JOIN log USING (user_name)
    WHERE notice_until > $now
          AND (notice_channel <> 'EMAIL' OR EXISTS (SELECT FROM emails e WHERE e.user_name = new.user_name AND confirmed))
    RETURNING notice_id
), passenger AS (
    INSERT INTO notices (notice_id, channel, user_name, log_id, seq, kind, trip_id, city, about, pickup_eta_s, due_time, expire_time)
    SELECT gen_random_uuid(), 'PASSENGER_SMS', user_name, log_id, last_seq - later, kind, trip_id, notice_city, notice_about, pickup_eta_s,
           $now, notice_until
    FROM new JOIN log USING (user_name)
    WHERE tells_passenger AND notice_until > $now
), delivery AS (
    INSERT INTO deliveries (webhook_id, event_id, event, body, create_time, next_attempt_time)
    SELECT webhook_id, event_id, event, body, $now, $now
    FROM webhooks JOIN unnest($event_ids::uuid[], $webhook_events::text[], $bodies::text[]) AS e (event_id, event, body)
                  ON events = '{}' OR event = ANY (events)
    WHERE event <> '' AND end_time IS NULL AND (event_id IN (SELECT event_id FROM event)) IS TRUE
    RETURNING delivery_id
)
SELECT ARRAY (SELECT event_id FROM event) AS new_events,
       (SELECT count(*) FROM push) AS pushes,
       (SELECT count(*) FROM delivery) AS deliveries,
       (SELECT count(*) FROM notice) AS notices,
       (SELECT count(pg_notify($notify_channel, user_name)) FROM log) AS notified";

impl Store {
    /// Records events in their order. `now` is the machine's time.
    ///
    /// # Errors
    /// Returns the error of Postgres. Then nothing was recorded, unless the outcome is unknown.
    pub async fn record(
        &self,
        events: &[EventNews<'_>],
        city: &Clock,
        now: Timestamp,
    ) -> Result<Recorded, PgError> {
        let (columns, messages) = columns(events, &self.channels, &self.text_drivers, city, now);
        let row = self
            .pg
            .single_statement("notification.record", || {
                named!(
                    query,
                    RECORD,
                    consumer = CONSUMER,
                    event_ids = &columns.event_id,
                    event_kinds = &columns.kind,
                    subjects = &columns.subject,
                    ended_offers = &columns.ended_offer,
                    webhook_events = &columns.webhook_event,
                    bodies = &columns.body,
                    message_events = &messages.event_id,
                    user_names = &messages.user_name,
                    kinds = &messages.kind,
                    trip_ids = &messages.trip_id,
                    offer_numbers = &messages.offer_number,
                    reasons = &messages.reason,
                    amounts_minor = &messages.amount_minor,
                    currencies = &messages.currency,
                    create_times = &messages.create_time,
                    expire_times = &messages.expire_time,
                    push_until = &messages.push_until,
                    now,
                    seen_after = now - SEEN_WITHIN,
                    acknowledge_within_s = ACKNOWLEDGE_WITHIN.as_secs_f64(),
                    notify_channel = CHANNEL,
                    notice_channels = &messages.notice_channel,
                    notice_until = &messages.notice_until,
                    notice_cities = &messages.notice_city,
                    notice_about = &messages.notice_about,
                    push_within_s = PUSH_WITHIN.as_secs_f64(),
                    outdates = &messages.outdates,
                    pickup_etas_s = &messages.pickup_eta_s,
                    tells_passenger = &messages.tells_passenger,
                )
            })
            .await?
            .ok_or(PgError::Sql(sqlx::Error::RowNotFound))?;
        Ok(Recorded::from_row(&row)?)
    }
}

fn columns<'a>(
    events: &'a [EventNews<'a>],
    channels: &[Channel],
    text_drivers: &TextDrivers,
    city: &Clock,
    now: Timestamp,
) -> (EventColumns<'a>, MessageColumns) {
    let mut columns = EventColumns::default();
    let mut messages = MessageColumns::default();
    // Kafka may deliver an event twice in a row.
    let mut seen = HashSet::new();
    let all: Vec<_> = events
        .iter()
        .filter(|event| seen.insert(event.event_id))
        .collect();
    for (number, event) in all.iter().enumerate() {
        let news = &event.news;
        let ended_offer = news.ends_offer.then(|| news.trip.uuid());
        columns.event_id.push(event.event_id);
        columns.kind.push(event.kind);
        columns.subject.push(event.subject);
        columns.ended_offer.push(ended_offer);
        let webhook_event = news.webhook_event.map_or("", WebhookEvent::as_str);
        columns.webhook_event.push(webhook_event);
        columns.body.push(news.body.to_string());
        for message in &news.messages {
            // The statement deletes only push notifications and text messages that existed before
            // it. Those that a later event of this batch ends must be left out here.
            let is_answered = message.kind == Kind::OfferMade
                && ends_offer(all.iter().skip(number + 1), news.trip);
            let notifies = !is_answered && !message.is_silent();
            let push_until = push_until(message, news, city, now).filter(|_| notifies);
            messages.push(event, message, push_until);
            let channel = Channel::for_message(message.kind, message.user)
                .or_else(|| text_drivers.channel(message.kind, message.user))
                .filter(|channel| {
                    let is_outdated = *channel == Channel::Sms
                        && is_outdated(all.iter().skip(number + 1), news.trip, message.user);
                    channels.contains(channel) && !is_outdated
                });
            messages.push_notice(news, message, channel.filter(|_| notifies), city, now);
        }
    }
    (columns, messages)
}

fn ends_offer<'a>(mut events: impl Iterator<Item = &'a &'a EventNews<'a>>, trip: TripId) -> bool {
    events.any(|event| event.news.ends_offer && event.news.trip == trip)
}

/// Whether one of these events changes the trip, and the user gets a message about that.
fn is_outdated<'a>(
    mut events: impl Iterator<Item = &'a &'a EventNews<'a>>,
    trip: TripId,
    user: User,
) -> bool {
    events.any(|event| {
        event.news.trip == trip
            && event.news.changes_trip()
            && event.news.messages.iter().any(|newer| newer.user == user)
    })
}

/// Until when devices are notified about a message. A message that is useless already is in the
/// log, but nobody is notified about it.
fn push_until(
    message: &NewMessage,
    news: &TripNews,
    city: &Clock,
    now: Timestamp,
) -> Option<Timestamp> {
    let age = age(news, city);
    let expires_in = message
        .expires_at
        .map(|at| city.to_real((at - city.now()).to_std().unwrap_or_default()));
    let useful = message.kind.push_for(expires_in, age)?;
    Some(now + useful)
}

/// The time since the event, which is long after an outage.
fn age(news: &TripNews, city: &Clock) -> Duration {
    city.to_real((city.now() - news.at).to_std().unwrap_or_default())
}

impl MessageColumns {
    fn push_notice(
        &mut self,
        news: &TripNews,
        message: &NewMessage,
        channel: Option<Channel>,
        city: &Clock,
        now: Timestamp,
    ) {
        let expires_in = message.expires_at.map_or(Duration::MAX, |at| {
            city.to_real((at - city.now()).to_std().unwrap_or_default())
        });
        let useful = |channel: Channel| channel.useful_for(age(news, city)).min(expires_in);
        let until = channel.map(|channel| now + useful(channel));
        self.notice_channel.push(channel.map(Channel::as_str));
        self.notice_until.push(until);
        self.notice_city.push(news.city.clone());
        self.pickup_eta_s.push(news.pickup_eta_s);
        let is_to_rider = matches!(message.user, User::Rider(_));
        self.tells_passenger
            .push(news.tells_passenger && is_to_rider && channel == Some(Channel::Sms));
        self.notice_about.push(match message.user {
            User::Driver(_) => message.offer_number.to_string(),
            User::Rider(_) => news.about.clone(),
        });
    }

    fn push(&mut self, event: &EventNews<'_>, message: &NewMessage, push_until: Option<Timestamp>) {
        self.event_id.push(event.event_id);
        self.user_name.push(message.user.to_string());
        self.kind.push(message.kind.as_str());
        self.trip_id.push(event.news.trip.uuid());
        self.offer_number.push(message.offer_number);
        self.reason.push(message.reason);
        self.amount_minor
            .push(message.amount.map(|amount| amount.minor));
        self.currency
            .push(message.amount.map(|amount| amount.currency.code()));
        self.create_time.push(event.news.at);
        self.expire_time.push(message.expires_at);
        self.push_until.push(push_until);
        self.outdates.push(event.news.changes_trip());
    }
}
