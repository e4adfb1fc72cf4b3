//! Records the messages and webhook events that follow from events of trips and payments, and
//! forgets what there is about an erased account.

use std::{collections::HashSet, sync::Arc};

use async_trait::async_trait;
use hexcab_bus::{Failure, Handler, Incoming, topic};
use hexcab_chassis::Clock;
use hexcab_cities::PerCity;
use hexcab_pg::PgError;
use hexcab_proto::{
    convert::{name, timestamp},
    identity::v1::{IdentityEvent, identity_event::Event as AccountEvent},
    payment::v1::InvoiceMailRequested,
    trip::v1::{TripEvent, trip_event::Event as Happened},
};
use hexcab_telemetry::metrics::{Counter, KeyValue};
use hexcab_types::Named as _;
use tokio::sync::Notify;
use uuid::Uuid;

use crate::{
    alerts::{Alerts, reviews},
    domain::{channel::Channel, user::User},
    events::TripNews,
    store::{Store, record::EventNews},
};

mod early;

static MESSAGES: Counter = Counter::new(
    "hexcab.notification.messages",
    "{message}",
    "messages written to the logs of riders and drivers, by kind",
);

/// The consumer group, which is also the consumer's name in the inbox.
pub const CONSUMER: &str = "notification";

/// How many events are recorded in one transaction at most. A statement for this many takes some
/// ten milliseconds.
pub const EVENTS_TOGETHER: usize = 256;

/// Handles events of trips, payments and accounts. Events of a city must arrive in order, so that
/// no message overtakes another. Events of payments can arrive in any order with those of trips.
pub struct TripEvents {
    pub store: Store,
    /// The city's clock.
    pub city: Clock,
    /// The machine's clock.
    pub clock: Clock,
    /// Wakes the sender of push notifications.
    pub pushes: Arc<Notify>,
    /// Wakes the sender of webhooks.
    pub deliveries: Arc<Notify>,
    /// Wakes the sender of text messages.
    pub texts: Arc<Notify>,
    /// Wakes the sender of e-mails.
    pub emails: Arc<Notify>,
    /// Wakes the sender of invoices.
    pub invoices: Arc<Notify>,
}

#[async_trait]
impl Handler for TripEvents {
    async fn handle(&self, event: &Incoming) -> Result<(), Failure> {
        self.handle_together(std::slice::from_ref(event)).await
    }

    async fn handle_together(&self, events: &[Incoming]) -> Result<(), Failure> {
        // They have all come from one partition.
        match events.first().map(|event| &*event.topic) {
            Some(topic::IDENTITY) => {
                for event in events {
                    self.handle_account_event(event).await?;
                }
                Ok(())
            }
            Some(topic::PAYMENT) => self.handle_payment_events(events).await,
            Some(_) | None => self.handle_trip_events(events).await,
        }
    }
}

impl TripEvents {
    /// Records events of trips, and then the events of payments that have waited for them.
    async fn handle_trip_events(&self, events: &[Incoming]) -> Result<(), Failure> {
        let mut all = Vec::with_capacity(events.len());
        let mut trips = HashSet::new();
        for event in events {
            let decoded = event.decode()?;
            let Some(news) = TripNews::read(&decoded).map_err(poison)? else {
                continue;
            };
            // Before the event is recorded, so that a crash repeats it. A trip gets it only once.
            if let Some(alert) = reviews::alert(&decoded) {
                self.alerts().raise(&alert).await.map_err(dependency)?;
            }
            if may_concern_payment(&decoded) {
                trips.insert(news.trip.uuid());
            }
            all.push(EventNews::new(event, news));
        }
        self.record(&all).await?;
        self.record_early(trips).await?;
        Ok(())
    }

    /// Raises alerts other than an SOS, which need no contacts.
    fn alerts(&self) -> Alerts {
        Alerts {
            store: self.store.clone(),
            clock: self.clock.clone(),
            rules: PerCity::default(),
            contacts: Arc::default(),
            deliveries: self.deliveries.clone(),
        }
    }

    pub(crate) async fn record(&self, all: &[EventNews<'_>]) -> Result<(), Failure> {
        if all.is_empty() {
            return Ok(());
        }
        let recorded = self
            .store
            .record(all, &self.city, self.clock.now())
            .await
            .map_err(dependency)?;
        let new: HashSet<Uuid> = recorded.new_events.into_iter().collect();
        // Events that Kafka delivers again are not counted.
        for event in all.iter().filter(|event| new.contains(&event.event_id)) {
            for message in &event.news.messages {
                let kind = KeyValue::new("hexcab.message.kind", message.kind.as_str());
                MESSAGES.add(1, &[kind]);
            }
        }
        if recorded.pushes > 0 {
            self.pushes.notify_one();
        }
        if recorded.deliveries > 0 {
            self.deliveries.notify_one();
        }
        if recorded.notices > 0 {
            self.texts.notify_one();
            let mut messages = all.iter().flat_map(|event| &event.news.messages);
            if messages.any(|it| Channel::for_message(it.kind, it.user) == Some(Channel::Email)) {
                self.emails.notify_one();
            }
        }
        Ok(())
    }

    async fn add_invoice_mail(
        &self,
        event: &Incoming,
        request: &InvoiceMailRequested,
    ) -> Result<(), Failure> {
        if !self.store.sends_mail() {
            let number = request.invoice.as_ref().map(|invoice| &*invoice.number);
            tracing::warn!(
                invoice.number = number,
                "an invoice or reminder is not sent, because mail.url or public_url is not set"
            );
            return Ok(());
        }
        let added = self
            .store
            .add_invoice_mail(event, request, self.clock.now());
        added.await.map_err(dependency)?;
        self.invoices.notify_one();
        Ok(())
    }

    async fn handle_account_event(&self, event: &Incoming) -> Result<(), Failure> {
        let event: IdentityEvent = event.decode()?;
        let user = || User::from_name(&event.account).map_err(poison);
        match event.event {
            Some(AccountEvent::AccountErased(_)) => {
                let user = user()?;
                self.store.erase(user).await.map_err(dependency)?;
                self.forget_number(user).await?;
                self.store.erase_alerts_of(user).await.map_err(dependency)
            }
            Some(AccountEvent::PhoneChanged(changed)) => {
                let user = user()?;
                self.forget_number(user).await?;
                // While a lost phone gets notifications, text messages would not be sent.
                if changed.signed_out {
                    let at = timestamp(event.occur_time, "occur_time").map_err(poison)?;
                    let removed = self.store.remove_devices(user, at).await;
                    removed.map_err(dependency)?;
                }
                Ok(())
            }
            Some(AccountEvent::SessionsEnded(ended)) => {
                let removed = if ended.all {
                    // Also those that were added without a session.
                    let at = timestamp(event.occur_time, "occur_time").map_err(poison)?;
                    self.store.remove_devices(user()?, at).await
                } else {
                    let sessions: Vec<_> = ended
                        .sessions
                        .iter()
                        .map(|one| name(one, "sessions"))
                        .collect::<Result<_, _>>()
                        .map_err(poison)?;
                    self.store
                        .remove_devices_of_sessions(user()?, &sessions)
                        .await
                };
                removed.map_err(dependency)
            }
            Some(
                AccountEvent::AccountCreated(_)
                | AccountEvent::DriverSubmitted(_)
                | AccountEvent::DriverApproved(_)
                | AccountEvent::DriverSuspended(_)
                | AccountEvent::DriverMoved(_),
            )
            | None => Ok(()),
        }
    }

    /// Forgets what the provider of text messages has reported about the user's number.
    async fn forget_number(&self, user: User) -> Result<(), Failure> {
        match user {
            User::Rider(rider) => self
                .store
                .forget_sent_texts(rider)
                .await
                .map_err(dependency),
            User::Driver(_) => Ok(()),
        }
    }
}

/// False for the frequent events that payment ignores, so that none of its events waits for them.
fn may_concern_payment(event: &TripEvent) -> bool {
    if let Some(Happened::Started(_)) = event.event {
        let fee = event
            .after
            .as_ref()
            .and_then(|trip| trip.waiting_fee.as_ref());
        return fee.is_some_and(|fee| fee.amount_minor > 0);
    }
    !matches!(
        event.event,
        Some(Happened::OfferMade(_) | Happened::OfferAccepted(_) | Happened::DriverArrived(_))
    )
}

fn poison(error: impl std::error::Error) -> Failure {
    Failure::Poison(error.to_string())
}

fn dependency(error: PgError) -> Failure {
    Failure::Dependency(error.into())
}
