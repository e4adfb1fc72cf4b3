//! Decides whether a ride on account fits the customer's credit limit and the limits of its
//! voucher.
//!
//! The limits are checked once, with the price of the quote. A ride that gets more expensive on the
//! way can exceed them, because no passenger is refused at the door.

use hexcab_types::{
    Money, QuoteId, RequestId,
    id::{CustomerId, VoucherId},
};

/// A ride that is about to be ordered. All amounts have one currency.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CreditRequest {
    pub id: RequestId,
    pub quote: QuoteId,
    pub customer: CustomerId,
    /// Zero or more.
    pub amount: Money,
    pub credit_limit: Option<Money>,
    pub voucher: Option<VoucherLimits>,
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
        "the ride would exceed the customer's credit limit; pay in another way, or ask the dispatch office"
    )]
    CreditLimit,
    #[error("the voucher was used as often as it allows; pay in another way")]
    VoucherUsedUp,
    #[error("the ride costs more than is left on the voucher; pay in another way")]
    VoucherBudget,
}

impl CreditRequest {
    /// `balance` is that without this ride.
    pub fn check_credit_limit(&self, balance: &CustomerBalance) -> Result<(), CreditRefusal> {
        if self.exceeds(balance.total(), self.credit_limit) {
            return Err(CreditRefusal::CreditLimit);
        }
        Ok(())
    }

    /// `used` is without this ride.
    pub fn check_voucher(&self, used: &VoucherUse) -> Result<(), CreditRefusal> {
        let Some(voucher) = self.voucher else {
            return Ok(());
        };
        if voucher.max_uses.is_some_and(|max| used.ride_count >= max) {
            return Err(CreditRefusal::VoucherUsedUp);
        }
        if self.exceeds(used.amount, voucher.budget) {
            return Err(CreditRefusal::VoucherBudget);
        }
        Ok(())
    }

    fn exceeds(&self, used: Money, limit: Option<Money>) -> bool {
        limit.is_some_and(|limit| used.minor.saturating_add(self.amount.minor) > limit.minor)
    }
}

#[cfg(test)]
mod tests {
    use uuid::Uuid;

    use super::*;
    use crate::domain::samples::{customer, usd};

    fn ride_for_2000() -> CreditRequest {
        CreditRequest {
            id: Uuid::from_u128(1).into(),
            quote: Uuid::from_u128(2).into(),
            customer: customer(),
            amount: usd(2_000),
            credit_limit: None,
            voucher: None,
        }
    }

    #[test]
    fn a_ride_may_reach_the_credit_limit_but_not_exceed_it() {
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
                ..ride_for_2000()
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
    fn a_voucher_pays_a_whole_ride_within_its_uses_and_budget() {
        let used = VoucherUse {
            ride_count: 2,
            amount: usd(3_000),
        };
        for (max_uses, budget, expected) in [
            (None, None, Ok(())),
            (Some(3), Some(5_000), Ok(())),
            (Some(2), None, Err(CreditRefusal::VoucherUsedUp)),
            (None, Some(4_999), Err(CreditRefusal::VoucherBudget)),
        ] {
            let voucher = VoucherLimits {
                id: Uuid::from_u128(3).into(),
                max_uses,
                budget: budget.map(usd),
            };
            let request = CreditRequest {
                voucher: Some(voucher),
                ..ride_for_2000()
            };
            assert_eq!(request.check_voucher(&used), expected, "{voucher:?}");
        }
    }
}
