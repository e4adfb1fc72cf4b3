//! Decides whether rides on account fit the customer's credit limit and the limits of their
//! voucher.
//!
//! The limits are checked with the price of the quote, and with the increase if a change makes a
//! ride dearer. Waiting and tolls can exceed them, because no passenger is refused at the door.

use hexcab_types::{
    Currency, Money, QuoteId, RequestId,
    id::{CustomerId, VoucherId},
};

/// Rides that are about to be ordered together. All amounts are in `currency`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CreditRequest {
    pub id: RequestId,
    pub customer: CustomerId,
    pub currency: Currency,
    /// Each quote once.
    pub rides: Vec<QuotedRide>,
    pub credit_limit: Option<Money>,
    pub voucher: Option<VoucherLimits>,
    /// The trips exist. Each amount is the increase of a price, and no further use of the voucher.
    pub is_change: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct QuotedRide {
    pub quote: QuoteId,
    /// Zero or more.
    pub amount: Money,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct VoucherLimits {
    pub id: VoucherId,
    pub max_uses: Option<i32>,
    /// For all rides together.
    pub budget: Option<Money>,
}

/// What counts against a customer's credit limit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CustomerBalance {
    /// Invoices less credit notes and payments; negative if the customer has paid too much.
    pub invoiced: Money,
    /// Trips that have ended and are on no invoice.
    pub uninvoiced: Money,
    /// Trips that have not ended, and reservations.
    pub ordered: Money,
}

impl CustomerBalance {
    pub const fn total(&self) -> Money {
        let ended_minor = self.invoiced.minor.saturating_add(self.uninvoiced.minor);
        let minor = ended_minor.saturating_add(self.ordered.minor);
        Money::new(minor, self.invoiced.currency)
    }
}

/// The rides of a voucher, with reservations and trips that have not ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct VoucherUse {
    pub ride_count: i32,
    pub amount: Money,
}

/// The messages have no amounts, because a guest with a voucher reads them, too.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum CreditRefusal {
    #[error(
        "the order would exceed the customer's credit limit; pay in another way, or ask the dispatch office"
    )]
    CreditLimit,
    #[error("the voucher has too few rides left; pay in another way")]
    VoucherUsedUp,
    #[error("the order costs more than is left on the voucher; pay in another way")]
    VoucherBudget,
}

impl CreditRequest {
    /// `balance` is that without these rides.
    pub fn check_credit_limit(&self, balance: &CustomerBalance) -> Result<(), CreditRefusal> {
        if self.exceeds(balance.total(), self.credit_limit) {
            return Err(CreditRefusal::CreditLimit);
        }
        Ok(())
    }

    /// `used` is without these rides.
    pub fn check_voucher(&self, used: &VoucherUse) -> Result<(), CreditRefusal> {
        let Some(voucher) = self.voucher else {
            return Ok(());
        };
        let added = i32::try_from(self.rides.len()).unwrap_or(i32::MAX);
        let ride_count = used.ride_count.saturating_add(added);
        if !self.is_change && voucher.max_uses.is_some_and(|max| ride_count > max) {
            return Err(CreditRefusal::VoucherUsedUp);
        }
        if self.exceeds(used.amount, voucher.budget) {
            return Err(CreditRefusal::VoucherBudget);
        }
        Ok(())
    }

    fn exceeds(&self, used: Money, limit: Option<Money>) -> bool {
        let prices = self.rides.iter().map(|ride| ride.amount.minor);
        let total_minor = prices.fold(used.minor, i64::saturating_add);
        limit.is_some_and(|limit| total_minor > limit.minor)
    }
}

#[cfg(test)]
mod tests {
    use uuid::Uuid;

    use super::*;
    use crate::intents::domain::samples::{customer, usd};

    fn two_rides_for_2000() -> CreditRequest {
        let ride = |quote: u128, minor: i64| QuotedRide {
            quote: Uuid::from_u128(quote).into(),
            amount: usd(minor),
        };
        CreditRequest {
            id: Uuid::from_u128(1).into(),
            customer: customer(),
            currency: Currency::Usd,
            rides: vec![ride(1, 1_200), ride(2, 800)],
            credit_limit: None,
            voucher: None,
            is_change: false,
        }
    }

    #[test]
    fn an_order_may_reach_the_credit_limit_but_not_exceed_it() {
        let refused = Err(CreditRefusal::CreditLimit);
        for (limit, [invoiced, uninvoiced, ordered], expected) in [
            (None, [i64::MAX, 1, 1], Ok(())),
            (Some(5_000), [1_000, 1_000, 1_000], Ok(())),
            (Some(4_999), [1_000, 1_000, 1_000], refused),
            (Some(0), [0, 0, 0], refused),
            // The customer has paid in advance.
            (Some(0), [-2_000, 0, 0], Ok(())),
        ] {
            let request = CreditRequest {
                credit_limit: limit.map(usd),
                ..two_rides_for_2000()
            };
            let balance = CustomerBalance {
                invoiced: usd(invoiced),
                uninvoiced: usd(uninvoiced),
                ordered: usd(ordered),
            };
            let checked = request.check_credit_limit(&balance);
            assert_eq!(checked, expected, "{limit:?}, {balance:?}");
        }
    }

    #[test]
    fn a_voucher_pays_a_whole_order_within_its_uses_and_budget() {
        let used = VoucherUse {
            ride_count: 2,
            amount: usd(3_000),
        };
        for (max_uses, budget, expected) in [
            (None, None, Ok(())),
            (Some(4), Some(5_000), Ok(())),
            (Some(3), None, Err(CreditRefusal::VoucherUsedUp)),
            (None, Some(4_999), Err(CreditRefusal::VoucherBudget)),
        ] {
            let voucher = VoucherLimits {
                id: Uuid::from_u128(3).into(),
                max_uses,
                budget: budget.map(usd),
            };
            let request = CreditRequest {
                voucher: Some(voucher),
                ..two_rides_for_2000()
            };
            assert_eq!(request.check_voucher(&used), expected, "{voucher:?}");
        }
    }
}
