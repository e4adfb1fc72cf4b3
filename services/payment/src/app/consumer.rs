//! Consumes the events of trips and accounts. For the events of trips it stores the required work
//! in the database (phase A) and continues with the next events; the workers carry out the work.
//! When an account is erased, it removes cards and bank accounts.

use std::{slice, sync::Arc};

use async_trait::async_trait;
use hexcab_bus::{Failure, Handler, Incoming, topic};
use hexcab_ledger::LedgerError;
use hexcab_proto::erased::ErasedPerson;
use tokio::sync::Notify;

use crate::{
    cards::store::CardStore,
    config::cities::Cities,
    database::{Database, StoreError},
    intents::{events, store::IntentStore},
    payouts::store::PayoutStore,
};

/// The handler for the topics [`topic::TRIP`] and [`topic::IDENTITY`].
pub struct TripListener {
    store: Database,
    wake: Arc<Notify>,
    cities: Cities,
}

impl TripListener {
    /// Creates a handler that stores work in `store` and notifies the workers through `wake`.
    /// `cities` decide about the tax in fees, if a trip does not say whether they include tax. In
    /// other cities such fees include none.
    pub fn new(store: Database, wake: Arc<Notify>, cities: Cities) -> Self {
        Self {
            store,
            wake,
            cities,
        }
    }

    fn has_taxed_fees(&self, city: &str) -> bool {
        let rules = self.cities.get(city);
        rules.is_some_and(|rules| rules.get().company().taxed_fees)
    }
}

#[async_trait]
impl Handler for TripListener {
    async fn handle(&self, event: &Incoming) -> Result<(), Failure> {
        self.handle_together(slice::from_ref(event)).await
    }

    async fn handle_together(&self, events: &[Incoming]) -> Result<(), Failure> {
        let mut updates = Vec::new();
        let mut assigned = Vec::new();
        for event in events {
            if event.topic == topic::IDENTITY {
                self.erase(event).await?;
            } else {
                let update = events::read(event, |city| self.has_taxed_fees(city))?;
                updates.extend(update.map(|update| (event, update)));
                assigned.extend(events::assigned_card_trip(event));
            }
        }
        let store = IntentStore::new(self.store.clone());
        if !updates.is_empty() {
            store.apply_trip_updates(&updates).await.map_err(failure)?;
            self.wake.notify_one();
        }
        if !assigned.is_empty() {
            let moved = store.prioritize_holds(&assigned).await;
            moved.map_err(|error| Failure::Dependency(error.into()))?;
        }
        Ok(())
    }
}

impl TripListener {
    /// Repeating this does no harm, so the inbox has no record of it.
    async fn erase(&self, event: &Incoming) -> Result<(), Failure> {
        let person = ErasedPerson::from_event(&event.decode()?);
        let erased = match person.map_err(|error| Failure::Poison(error.to_string()))? {
            Some(ErasedPerson::Rider(rider)) => {
                CardStore::new(self.store.clone()).erase_rider(rider).await
            }
            Some(ErasedPerson::Driver(driver)) => {
                PayoutStore::new(self.store.clone())
                    .erase_driver(driver)
                    .await
            }
            None => return Ok(()),
        };
        erased.map_err(failure)?;
        tracing::info!(
            account = event.subject,
            "removed the cards and bank accounts of an erased account"
        );
        Ok(())
    }
}

/// Sends errors that a retry cannot resolve to the dead letters; all others are retried.
fn failure(error: StoreError) -> Failure {
    match error {
        StoreError::Settlement(_)
        | StoreError::Refused(_)
        | StoreError::Ledger(LedgerError::Refused(_))
        | StoreError::Amount(_) => Failure::Poison(format!("{:#}", anyhow::Error::from(error))),
        StoreError::Pg(_)
        | StoreError::LeaseLost
        | StoreError::Ledger(_)
        | StoreError::Unreadable(_) => Failure::Dependency(error.into()),
    }
}
