//! Money that drivers pay to the platform, for example its part of cash fares. An operator records
//! it.

use hexcab_types::{DriverId, Money, OperatorId, Timestamp};
use uuid::Uuid;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DriverPayment {
    /// The id, which its transfer in the ledger has too.
    pub id: Uuid,
    pub driver: DriverId,
    /// More than zero.
    pub amount: Money,
    /// For example the number of the receipt.
    pub note: String,
    pub operator: OperatorId,
    /// City time.
    pub created_at: Timestamp,
}

/// The driver owes less than the payment. A larger amount is probably mistyped, and would be paid
/// out again.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("the driver owes less than this amount")]
pub struct MoreThanOwed;

/// Checks a payment. `balance` is what the driver is owed; it is negative if the driver owes the
/// platform.
///
/// # Errors
/// Fails if the payment exceeds the debt.
pub(crate) const fn check(amount: Money, balance: i64) -> Result<(), MoreThanOwed> {
    if balance.saturating_add(amount.minor) > 0 {
        return Err(MoreThanOwed);
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use hexcab_types::Currency;

    use super::*;

    #[test]
    fn a_driver_pays_at_most_what_they_owe() {
        let pay = |minor, balance| check(Money::new(minor, Currency::Usd), balance);
        assert_eq!(pay(600, -600), Ok(()));
        assert_eq!(pay(599, -600), Ok(()));
        assert_eq!(pay(601, -600), Err(MoreThanOwed));
        assert_eq!(pay(1, 0), Err(MoreThanOwed));
        assert_eq!(pay(1, 1_400), Err(MoreThanOwed));
    }
}
