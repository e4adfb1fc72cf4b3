//! Records events of payments, each after the event of the trip that it follows. See
//! [`early_events`](crate::store::early_events).

use std::{collections::HashSet, sync::Arc, time::Duration};

use hexcab_bus::{Failure, Incoming};
use hexcab_proto::payment::v1::{PaymentEvent, payment_event::Event};
use prost::Message as _;
use tokio_util::sync::CancellationToken;
use uuid::Uuid;

use super::{TripEvents, dependency, poison};
use crate::{
    events::payments,
    store::{early_events::PaymentNews, record::EventNews},
};

/// How often events are looked up that have waited for too long.
const OVERDUE_INTERVAL: Duration = Duration::from_secs(30);

impl TripEvents {
    /// Records events of payments. Those whose trip event is not recorded yet are stored until it
    /// is.
    pub(super) async fn handle_payment_events(&self, events: &[Incoming]) -> Result<(), Failure> {
        let mut all = Vec::with_capacity(events.len());
        for event in events {
            let payment: PaymentEvent = event.decode()?;
            if let Some(Event::InvoiceMailRequested(request)) = &payment.event {
                self.add_invoice_mail(event, request).await?;
                continue;
            }
            let news = payments::read(&payment, &self.city, &self.clock).map_err(poison)?;
            let trip_event = payments::trip_event(&payment).map_err(poison)?;
            all.extend(news.map(|news| PaymentNews {
                event: EventNews::new(event, news),
                trip_event,
                rider: payment.rider,
                payload: &event.payload,
            }));
        }
        if all.is_empty() {
            return Ok(());
        }
        let must_wait = self.store.must_wait(&all).await.map_err(dependency)?;
        let mut now = Vec::new();
        let mut later = Vec::new();
        let mut trips = HashSet::new();
        for (payment, must_wait) in all.into_iter().zip(must_wait) {
            // An event that follows one that waits must wait too.
            if must_wait || trips.contains(&payment.trip()) {
                trips.insert(payment.trip());
                later.push(payment);
            } else {
                now.push(payment.event);
            }
        }
        if !later.is_empty() {
            let kept = self.store.keep_for_later(&later, self.clock.now()).await;
            kept.map_err(dependency)?;
        }
        self.record(&now).await?;
        // The events of the trips may have been recorded in the meantime. Nobody else would look
        // for these events then.
        self.record_early(trips).await?;
        Ok(())
    }

    /// Records the events of payments that do not have to wait for these trips any more, and
    /// returns their number.
    pub(super) async fn record_early(&self, trips: HashSet<Uuid>) -> Result<usize, Failure> {
        if trips.is_empty() {
            return Ok(0);
        }
        let trips: Vec<Uuid> = trips.into_iter().collect();
        let ready = self
            .store
            .ready_early_events(&trips, self.clock.now())
            .await
            .map_err(dependency)?;
        if ready.is_empty() {
            return Ok(0);
        }
        let mut all = Vec::with_capacity(ready.len());
        for event in &ready {
            if !event.follows_trip {
                tracing::warn!(event.id = %event.event_id, trip.id = %event.trip_id, "a message about a payment does not wait any more for the event of its trip, which did not arrive");
            }
            // It was readable when it was stored.
            let payment = PaymentEvent::decode(&*event.payload)
                .map_err(|error| Failure::Poison(error.to_string()))?;
            let news = payments::read(&payment, &self.city, &self.clock).map_err(poison)?;
            all.extend(news.map(|news| EventNews {
                event_id: event.event_id,
                kind: &event.kind,
                subject: &event.subject,
                news,
            }));
        }
        self.record(&all).await?;
        // They are deleted after they were recorded. After a crash in between, the inbox prevents a
        // second message.
        let deleted = self.store.delete_early_events(&ready).await;
        deleted.map_err(dependency)?;
        Ok(ready.len())
    }

    /// Records events of payments that have waited for too long, until shutdown.
    pub async fn record_overdue(
        self: Arc<Self>,
        shutdown: CancellationToken,
    ) -> anyhow::Result<()> {
        loop {
            // An event that becomes overdue during this look-up is found by the next one in time.
            let began = self.clock.now();
            if let Err(error) = self.overdue().await {
                tracing::warn!(%error, "cannot record events that have waited for their trip; trying again");
            }
            let pause = self.clock.pause(began, began + OVERDUE_INTERVAL);
            if shutdown.run_until_cancelled(pause).await.is_none() {
                return Ok(());
            }
        }
    }

    async fn overdue(&self) -> Result<(), Failure> {
        loop {
            let trips: HashSet<Uuid> = self
                .store
                .trips_with_overdue_events(self.clock.now())
                .await
                .map_err(dependency)?
                .into_iter()
                .collect();
            if self.record_early(trips).await? == 0 {
                return Ok(());
            }
        }
    }
}
