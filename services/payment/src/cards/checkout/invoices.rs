//! Paying an invoice by card. Whoever has the secret link of the invoice pays its open amount on a
//! page of the processor.
//!
//! Invariant: an invoice has at most one open page, so two people with the link cannot both pay it.

use std::time::Duration;

use hexcab_chassis::{Schedule, Tasks};
use hexcab_stripe::card;
use hexcab_types::{RequestKey, id::InvoiceId};

use super::{ATTEMPTS_MAX, Checkout, CheckoutError, REFRESH_TIMEOUT};
use crate::{
    cards::{domain::debt_payment::Payer, store::checkout::StartedSession},
    database::{RequestError, StoreError},
    invoices::hooks::{InvoiceKey, IssuedInvoice, find_invoice},
    processor::{Failure, checkout::SessionRequest},
};

/// The constraint that is violated if a concurrent request has opened a page for the same invoice.
const ONE_PAGE: &str = "one_open_invoice_page";
/// How often open pages are read from the processor. Stripe limits the number of reads, and a page
/// that nobody uses stays open for a day.
const FOLLOW_INTERVAL: Duration = Duration::from_secs(3_600);
/// How many open pages are read in one round.
const FOLLOWED_PAGES_MAX: i64 = 100;

impl Checkout {
    /// Returns the page on which the open amount of an invoice is paid.
    pub async fn pay_invoice(
        &self,
        key: &RequestKey,
        invoice: &InvoiceKey,
        return_url: &str,
    ) -> Result<StartedSession, CheckoutError> {
        if let Some(started) = self.store.started_session(key).await? {
            return Ok(started);
        }
        let id = self.invoice(invoice).await?.id;
        for _ in 1..ATTEMPTS_MAX {
            match self.page_for_invoice(key, id, return_url).await {
                Ok(Some(page)) => return Ok(page),
                Ok(None) => {}
                Err(CheckoutError::Request(RequestError::Store(error)))
                    if error.constraint() == Some(ONE_PAGE) => {}
                Err(error) => return Err(error),
            }
        }
        let why = "the open amount changed several times while its page was opened".to_owned();
        Err(Failure::Unanswered(why).into())
    }

    /// Returns `None` if the open amount has changed in the meantime.
    async fn page_for_invoice(
        &self,
        key: &RequestKey,
        id: InvoiceId,
        return_url: &str,
    ) -> Result<Option<StartedSession>, CheckoutError> {
        self.refresh_invoice(id).await?;
        // The page is read first. If it is paid between the two reads, the amount shows that.
        let page = self.store.open_invoice_page(id).await?;
        let invoice = self.invoice(&InvoiceKey::Id(id)).await?;
        match page {
            // Otherwise somebody with the link could choose where the next payer is sent.
            Some((page, continues_at))
                if page.price == Some(invoice.open) && continues_at == return_url =>
            {
                Ok(Some(page))
            }
            Some((outdated, _)) => {
                self.close_page(&outdated).await?;
                Ok(None)
            }
            None if invoice.open.minor <= 0 => Err(CheckoutError::InvoicePaid),
            None if card::is_too_small(invoice.open) => {
                let minimum = card::minimum_charge(invoice.open.currency);
                Err(CheckoutError::DebtTooSmall(minimum))
            }
            None => {
                let payer = Payer::Customer {
                    customer: invoice.customer,
                    invoice: id,
                };
                let request = SessionRequest {
                    customer: None,
                    return_url: return_url.to_owned(),
                    price: Some(invoice.open),
                    item: invoice.number,
                };
                self.create_page(key, payer, &request).await.map(Some)
            }
        }
    }

    async fn invoice(&self, key: &InvoiceKey) -> Result<IssuedInvoice, CheckoutError> {
        let invoice = find_invoice(self.store.database(), key).await?;
        invoice.ok_or(CheckoutError::NoInvoice)
    }

    /// Records the payment on the open page of an invoice, if there was one.
    async fn refresh_invoice(&self, invoice: InvoiceId) -> Result<(), CheckoutError> {
        if let Some((page, _)) = self.store.open_invoice_page(invoice).await? {
            self.refresh(&page.id).await?;
        }
        Ok(())
    }

    /// Records a payment by card that was just made, unless the processor does not respond in time.
    /// The payer returns to the invoice before the webhook arrives.
    pub async fn refresh_invoice_if_possible(&self, invoice: InvoiceId) {
        match tokio::time::timeout(REFRESH_TIMEOUT, self.refresh_invoice(invoice)).await {
            Ok(Ok(())) => {}
            Ok(Err(error)) => tracing::warn!(%error, "cannot read the page that pays an invoice"),
            Err(_) => tracing::warn!("the processor took too long for the page of an invoice"),
        }
    }

    /// Reads the open pages of invoices at intervals. Without this, a customer whose webhook was
    /// lost would get a reminder for an invoice that they have paid.
    pub fn start_following_invoice_pages(self, tasks: &Tasks) {
        tasks.every(
            "invoice pages",
            Schedule::every(FOLLOW_INTERVAL),
            move || self.clone().try_refresh_invoice_pages(),
        );
    }

    async fn try_refresh_invoice_pages(self) {
        if let Err(error) = self.refresh_invoice_pages().await {
            tracing::warn!(%error, "cannot read the open pages of invoices; retrying");
        }
    }

    /// Records the payments on all open pages of invoices.
    pub async fn refresh_invoice_pages(&self) -> Result<(), StoreError> {
        for page in self.store.open_invoice_pages(FOLLOWED_PAGES_MAX).await? {
            if let Err(error) = self.refresh(&page).await {
                tracing::warn!(%error, page, "cannot read the page that pays an invoice");
            }
        }
        Ok(())
    }
}
