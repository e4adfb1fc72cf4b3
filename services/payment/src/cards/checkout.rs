//! What riders do on pages of the processor: they enter a card, or pay a debt. hexcab never sees a
//! card number.
//!
//! - [`cards`]: adding, listing and detaching cards; [`debts`]: paying a debt; [`refunds`]:
//!   refunding such a payment
//! - [`invoices`]: customers pay invoices by card on the same kind of page
//! - [`trip_payment`]: checks a rider's card and debts before they request a trip
//!
//! Invariants:
//! - The processor is called outside of any transaction, with a key that depends only on the
//!   request.
//! - The effect of a page is read from the processor, and not from a webhook or from the address to
//!   which it sends the rider. It is read when a webhook arrives, and when the rider asks for their
//!   cards or debts, so that a lost webhook has no effect.

use std::{sync::Arc, time::Duration};

use hexcab_pg::PgError;
use hexcab_types::{Money, RequestKey, RiderId};
use tokio::sync::Notify;

use super::{
    domain::debt_payment::Payer,
    store::{CardStore, checkout::StartedSession},
};
use crate::{
    database::{Database, RequestError, StoreError},
    processor::{
        Failure,
        checkout::{SessionRequest, SessionState},
        http::HttpProcessor,
    },
};

mod cards;
mod debts;
mod invoices;
mod refunds;
mod trip_payment;

/// How many open pages of a rider are read from the processor when the rider asks for their cards
/// or debts.
const OPEN_SESSIONS_READ: i64 = 3;
/// How long a request waits for the processor if it can also be answered with what is known here.
const REFRESH_TIMEOUT: Duration = Duration::from_secs(3);
/// What riders see on the page on which they pay a debt.
const DEBT: &str = "Rides that are not paid yet";
/// How often a page is chosen again because of concurrent requests or a payment at the same moment.
const ATTEMPTS_MAX: usize = 4;

/// Cards and debts of riders.
#[derive(Debug, Clone)]
pub struct Checkout {
    store: CardStore,
    processor: Arc<HttpProcessor>,
    /// Notified when an operator has requested the refund of a debt payment.
    refund_requested: Arc<Notify>,
}

/// Why a rider cannot start a page, or cannot pay for a trip.
#[derive(Debug, thiserror::Error)]
pub enum CheckoutError {
    #[error("the rider has too many cards; remove one first")]
    TooManyCards,
    #[error("the card was removed; choose another one")]
    CardRemoved,
    /// The card has expired, and the processor knows no successor.
    #[error("the card has expired; choose another one")]
    CardExpired,
    #[error("the rider owes nothing in this currency")]
    NoDebt,
    #[error("the debt is less than {0}, the least amount that a card can be charged")]
    DebtTooSmall(Money),
    #[error("the invoice does not exist; check the link")]
    NoInvoice,
    #[error("nothing of this invoice is left to pay")]
    InvoicePaid,
    /// The processor did not carry out the request.
    #[error("the payment processor did not create the page: {0}")]
    Processor(Failure),
    /// The database request failed, or the request's key belongs to another request.
    #[error(transparent)]
    Request(#[from] RequestError),
}

impl From<StoreError> for CheckoutError {
    fn from(error: StoreError) -> Self {
        Self::Request(error.into())
    }
}

impl From<PgError> for CheckoutError {
    fn from(error: PgError) -> Self {
        Self::Request(error.into())
    }
}

impl From<Failure> for CheckoutError {
    fn from(failure: Failure) -> Self {
        Self::Processor(failure)
    }
}

impl Checkout {
    pub fn new(store: Database, processor: Arc<HttpProcessor>) -> Self {
        Self {
            store: CardStore::new(store),
            processor,
            refund_requested: Arc::default(),
        }
    }

    async fn start(
        &self,
        key: &RequestKey,
        rider: RiderId,
        price: Option<Money>,
        return_url: &str,
    ) -> Result<StartedSession, CheckoutError> {
        let request = SessionRequest {
            customer: Some(self.customer(key, rider).await?),
            return_url: return_url.to_owned(),
            price,
            item: DEBT.to_owned(),
        };
        self.create_page(key, Payer::Rider(rider), &request).await
    }

    async fn create_page(
        &self,
        key: &RequestKey,
        payer: Payer,
        request: &SessionRequest,
    ) -> Result<StartedSession, CheckoutError> {
        let price = request.price;
        // The amount is a part of the key, because a repeated request may have to pay another debt.
        let amount = price.map_or(0, |price| price.minor);
        let key_of_page = format!("hexcab-{}-page-{amount}", key.id);
        let session = self.processor.create_session(&key_of_page, request).await?;
        let SessionState::Open { url } = session.state else {
            let why = format!("the new page {} is not open", session.id);
            return Err(Failure::Rejected(why).into());
        };
        let started = StartedSession {
            id: session.id,
            url,
            price,
        };
        Ok(self
            .store
            .insert_session(key, payer, &started, &request.return_url)
            .await?)
    }

    /// Closes a page that asks for an outdated amount, and applies what was done on it.
    async fn close_page(&self, page: &StartedSession) -> Result<(), CheckoutError> {
        match self.processor.expire_session(&page.id).await {
            // The payer is using the page at this moment.
            Ok(()) | Err(Failure::Rejected(_) | Failure::Missing(_)) => {}
            Err(failure) => return Err(failure.into()),
        }
        self.refresh(&page.id).await?;
        Ok(())
    }

    /// Returns the customer as whom the processor knows the rider. Creates one for the first page.
    async fn customer(&self, key: &RequestKey, rider: RiderId) -> Result<String, CheckoutError> {
        if let Some(customer) = self.store.customer(rider).await? {
            return Ok(customer);
        }
        let key = format!("hexcab-{}-customer", key.id);
        let created = self.processor.create_customer(&key, rider).await?;
        Ok(self.store.insert_customer(rider, &created).await?)
    }

    /// Reads a page from the processor and applies what the rider did on it. Returns whether this
    /// changed anything.
    ///
    /// # Errors
    /// Fails if the processor or the database does not respond.
    pub async fn refresh(&self, session: &str) -> Result<bool, CheckoutError> {
        let read = self.processor.session(session).await?;
        Ok(self.store.apply_session(session, &read.state).await?)
    }

    /// Reads the pages that the rider may have used since the last time, and applies what the rider
    /// did on them.
    async fn refresh_open(&self, rider: RiderId) -> Result<(), CheckoutError> {
        for open in self.store.open_sessions(rider, OPEN_SESSIONS_READ).await? {
            self.refresh(&open.id).await?;
        }
        Ok(())
    }

    /// Reads the open pages of the rider, unless the processor does not respond in time.
    async fn refresh_if_possible(&self, rider: RiderId) {
        match tokio::time::timeout(REFRESH_TIMEOUT, self.refresh_open(rider)).await {
            Ok(Ok(())) => {}
            Ok(Err(error)) => {
                tracing::warn!(%error, "cannot read the pages that the rider may have used");
            }
            Err(_) => tracing::warn!("the processor took too long for a rider's pages"),
        }
    }
}
