//! Paying a debt: everything that a rider owes in a currency, with any card, on a page of the
//! processor.
//!
//! Invariant: a rider has at most one open page for a debt in each currency, and it asks for the
//! current amount, so that nobody pays a debt twice.

use hexcab_stripe::card;
use hexcab_types::{Currency, Money, RequestKey, RiderId};

use super::{ATTEMPTS_MAX, Checkout, CheckoutError};
use crate::{cards::store::checkout::StartedSession, database::RequestError, processor::Failure};

/// The constraint that is violated if a concurrent request has opened a page for the same debt.
const ONE_PAGE: &str = "one_open_debt_page";

impl Checkout {
    /// Returns what a rider owes, one amount for each currency, without what they have just paid.
    ///
    /// # Errors
    /// Fails if the processor or the database does not respond.
    pub async fn debts(&self, rider: RiderId) -> Result<Vec<Money>, CheckoutError> {
        self.refresh_open(rider).await?;
        Ok(self.store.debts(rider).await?)
    }

    /// Returns the page on which the rider pays everything that they owe in a currency, with its
    /// amount.
    pub async fn pay_debt(
        &self,
        key: &RequestKey,
        rider: RiderId,
        currency: Currency,
        return_url: &str,
    ) -> Result<StartedSession, CheckoutError> {
        if let Some(started) = self.store.started_session(key).await? {
            return Ok(started);
        }
        for _ in 1..ATTEMPTS_MAX {
            match self.page_for_debt(key, rider, currency, return_url).await {
                Ok(Some(page)) => return Ok(page),
                Ok(None) => {}
                Err(CheckoutError::Request(RequestError::Store(error)))
                    if error.constraint() == Some(ONE_PAGE) => {}
                Err(error) => return Err(error),
            }
        }
        let why = "the debt changed several times while its page was opened".to_owned();
        Err(Failure::Unanswered(why).into())
    }

    /// Returns `None` if the debt has changed in the meantime.
    async fn page_for_debt(
        &self,
        key: &RequestKey,
        rider: RiderId,
        currency: Currency,
        return_url: &str,
    ) -> Result<Option<StartedSession>, CheckoutError> {
        let debts = self.debts(rider).await?;
        let debt = debts
            .into_iter()
            .find(|debt| debt.currency == currency)
            .ok_or(CheckoutError::NoDebt)?;
        if card::is_too_small(debt) {
            let minimum = card::minimum_charge(currency);
            return Err(CheckoutError::DebtTooSmall(minimum));
        }
        let open = self.store.open_debt_page(rider, currency).await?;
        match open {
            Some(open) if open.price == Some(debt) => Ok(Some(open)),
            Some(outdated) => {
                self.close_page(&outdated).await?;
                Ok(None)
            }
            None => {
                let started = self.start(key, rider, Some(debt), return_url).await?;
                Ok(Some(started))
            }
        }
    }
}
