//! Corrects how a trip that has ended is settled: who drove, the fare, and what was collected in the
//! car. The intent stays as it is, and the ledger gets the difference.
//!
//! Invariants:
//! - After the correction and its refund, the trip costs exactly the given fare and its extras.
//! - A card never pays more than is left of the charge after the payment in the car.
//! - The driver's share and the tax are the same parts of the fare as before.

use hexcab_types::{DriverId, Money, MoneyError, OperatorId, Timestamp};
use uuid::Uuid;

use super::{Charge, DriverPay, Intent, Method, Refund, State};

/// What a trip costs, who receives it, and what was paid in the car. Amounts are in minor units.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Settled {
    pub(crate) charge: i64,
    pub(crate) tax: i64,
    pub(crate) driver: Option<DriverId>,
    pub(crate) due: i64,
    pub(crate) cash: i64,
    pub(crate) terminal: i64,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Correction {
    pub(crate) id: Uuid,
    pub(crate) former: Settled,
    /// Before the correction's refund, which lowers the charge and the tax like any other.
    pub(crate) settled: Settled,
    pub(crate) refunded_minor: i64,
    /// `None` if the driver reported it.
    pub(crate) operator: Option<OperatorId>,
    pub(crate) note: String,
    pub(crate) created_at: Timestamp,
}

/// What an operator enters. What is `None` stays.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Entered {
    pub(crate) driver: Option<DriverId>,
    /// Without extras.
    pub(crate) fare: Option<Money>,
    pub(crate) collected: Option<Money>,
    pub(crate) paid_with: Option<Method>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum EntryError {
    NoDriver,
    CollectedTooMuch,
    CollectedOnAccount,
    OutOfRange,
}

impl From<MoneyError> for EntryError {
    fn from(_: MoneyError) -> Self {
        Self::OutOfRange
    }
}

/// An intent that has ended, with all that has changed its charge since.
#[derive(Debug, Clone, Copy)]
pub(crate) struct History<'a> {
    pub(crate) intent: &'a Intent,
    pub(crate) refunds: &'a [Refund],
    pub(crate) corrections: &'a [Correction],
}

impl Settled {
    pub(crate) const fn collected(&self) -> i64 {
        self.cash + self.terminal
    }

    pub(crate) const fn paid_in_car(self, method: Method, minor: i64) -> Self {
        let is_terminal = matches!(method, Method::Terminal);
        Self {
            cash: if is_terminal { 0 } else { minor },
            terminal: if is_terminal { minor } else { 0 },
            ..self
        }
    }
}

impl From<&Charge> for Settled {
    fn from(charge: &Charge) -> Self {
        Self {
            charge: charge.amount.minor,
            tax: charge.tax.minor,
            driver: charge.driver.map(|pay| pay.driver),
            due: charge.driver_due().minor,
            ..Self::default()
        }
    }
}

impl History<'_> {
    /// The state after all corrections, and all refunds that have not failed.
    pub(crate) fn settled(&self) -> Settled {
        let mut settled = self.before_refunds();
        for refund in self.refunds.iter().filter(|refund| refund.answer.counts()) {
            settled.charge -= refund.amount.minor;
            settled.tax -= refund.tax_part.minor;
            settled.due -= refund.driver_part.minor;
        }
        settled
    }

    pub(crate) fn before_refunds(&self) -> Settled {
        let intent = self.intent;
        let mut settled = intent
            .ending
            .map(|ending| Settled::from(&ending.charge))
            .unwrap_or_default();
        if intent.state == State::PaidInCar {
            settled = settled.paid_in_car(intent.method, settled.charge);
        }
        self.corrections.iter().fold(
            settled,
            |sum,
             Correction {
                 former, settled, ..
             }| Settled {
                charge: sum.charge + settled.charge - former.charge,
                tax: sum.tax + settled.tax - former.tax,
                due: sum.due + settled.due - former.due,
                ..*settled
            },
        )
    }

    /// What the card has paid, and has not got back.
    fn paid_by_card_minor(&self) -> i64 {
        let taken = self
            .intent
            .state
            .taken()
            .map_or(0, |taken| taken.captured.minor + taken.remainder.minor);
        taken - (self.before_refunds().charge - self.settled().charge)
    }

    /// The part of this state's charge that nobody has paid. It is negative if the card has paid
    /// too much.
    pub(crate) fn unpaid_minor(&self, settled: &Settled) -> i64 {
        if self.intent.method == Method::Account {
            return 0;
        }
        settled.charge - settled.collected() - self.paid_by_card_minor()
    }

    /// The state that the operator wants. `quoted` has the shares of a trip that had no ride.
    pub(crate) fn corrected(
        &self,
        entered: &Entered,
        quoted: &Charge,
    ) -> Result<Settled, EntryError> {
        let former = self.settled();
        let driven = self
            .intent
            .ending
            .filter(|ending| ending.is_driven() && ending.charge.price().minor > 0);
        let model = driven.map_or(*quoted, |ending| ending.charge);
        let mut settled = entered
            .fare
            .filter(|fare| driven.is_none() || fare.minor + model.extras.minor != former.charge)
            .map(|fare| with_fare(&model, fare))
            .transpose()?
            .map_or(former, |charge| Settled::from(&charge));
        settled.driver = entered.driver.or(former.driver);
        let was_paid_in_car = former.collected() > 0 && former.collected() == former.charge;
        let collected = match entered.collected {
            Some(collected) => collected.minor,
            None if was_paid_in_car => settled.charge,
            None => former.collected().min(settled.charge),
        };
        check(&settled, collected, self.intent.method)?;
        let former_method = if former.terminal > 0 {
            Method::Terminal
        } else {
            self.intent.method
        };
        Ok(settled.paid_in_car(entered.paid_with.unwrap_or(former_method), collected))
    }
}

pub(crate) fn check(
    settled: &Settled,
    collected_minor: i64,
    method: Method,
) -> Result<(), EntryError> {
    if settled.driver.is_none() && (settled.due != 0 || collected_minor > 0) {
        return Err(EntryError::NoDriver);
    }
    if collected_minor > 0 && method == Method::Account {
        return Err(EntryError::CollectedOnAccount);
    }
    if collected_minor > settled.charge {
        return Err(EntryError::CollectedTooMuch);
    }
    Ok(())
}

/// The charge with another price. It keeps the extras, and is not rounded to a coin.
pub(crate) fn with_fare(charge: &Charge, fare: Money) -> Result<Charge, MoneyError> {
    let scale = |part: Money| part.per(fare.minor, charge.price().minor.max(1))?.payable();
    let driver = charge.driver.map(|pay| {
        Ok(DriverPay {
            amount: scale(pay.amount.minus(charge.extras)?)?.plus(charge.extras)?,
            ..pay
        })
    });
    Ok(Charge {
        amount: fare.plus(charge.extras)?,
        driver: driver.transpose()?,
        tax: scale(charge.tax)?,
        extras: charge.extras,
        rounding: Money::zero(fare.currency),
    })
}
