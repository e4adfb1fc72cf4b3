//! Decides whether a ride may be ordered at a customer's cost, and what its invoice line says.
//! Payment checks the credit limit and the uses of a voucher, because it knows the other rides.

#[cfg(test)]
mod tests;

use chrono::{NaiveDate, NaiveDateTime};
use hexcab_types::{BillingField, CityId, Point};

use super::{
    customer::{CostCentre, Customer},
    customer_field::CustomerField,
    orderer::{Desk, Member, OrdererLimits, Voucher},
};

/// Who orders.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Orderer {
    /// An operator or API key of the house.
    Operator,
    Member(Member),
    Desk(Desk),
    Voucher(Voucher),
}

/// A customer, as one of its orderers may use it.
#[derive(Debug, Clone, PartialEq)]
pub struct Payer {
    pub customer: Customer,
    pub orderer: Orderer,
}

#[derive(Debug, Clone, PartialEq)]
pub struct Order {
    pub city: CityId,
    /// The local time of the city.
    pub pickup_at: NaiveDateTime,
    pub pickup: Point,
    pub dropoff: Option<Point>,
    pub amount_minor: i64,
    pub is_for_other_passenger: bool,
    pub details: InvoiceDetails,
}

/// What the invoice says about a ride, besides its way and its price.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct InvoiceDetails {
    /// Empty for none.
    pub cost_centre: String,
    pub fields: Vec<BillingField>,
}

/// Why an order is refused. No message repeats the value of a field, which can identify a patient.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum OrderRefused {
    #[error("the customer's account is blocked; pay in another way, or ask the office")]
    Blocked,
    #[error("the customer's account is only for rides in {0}; pay in another way")]
    OtherCity(CityId),
    #[error("the customer pays only for pickups at these times: {0}")]
    OutsideHours(String),
    #[error("the customer pays only for rides from or to these places: {0}")]
    OutsideAreas(String),
    #[error("the ride costs more than the customer allows for one ride; pay in another way")]
    OverLimit,
    #[error("you may order only your own rides at this customer's cost")]
    ForOthers,
    #[error("the voucher is only for pickups from {0} on")]
    VoucherNotYetValid(NaiveDate),
    #[error("the voucher is only for pickups until {0}")]
    VoucherExpired(NaiveDate),
    #[error("the customer needs a cost centre for each ride; choose one")]
    CostCentreMissing,
    #[error("the customer has no such cost centre, or you may not use it; choose another one")]
    CostCentreNotAllowed,
    #[error("the customer has removed the only cost centre that you may use; ask the office")]
    CostCentreRemoved,
    #[error("the customer has no field {0:?}, or it is there twice; remove it")]
    FieldUnknown(String),
    #[error("the customer needs the field {0:?} for each ride; fill it in")]
    FieldMissing(String),
    #[error("the field {label:?} has a wrong form; it must look like {example:?}")]
    FieldForm { label: String, example: String },
}

impl Payer {
    /// The cost centres that the orderer may use.
    pub fn cost_centres(&self) -> Vec<&CostCentre> {
        let only = self.limits().and_then(|limits| limits.cost_centre.as_ref());
        self.customer
            .account
            .cost_centres
            .iter()
            .filter(|centre| only.is_none_or(|code| *code == centre.code))
            .collect()
    }

    /// The customer's fields. A guest with a voucher does not know them, and need not fill any in.
    pub fn fields(&self) -> Vec<CustomerField> {
        let is_guest = matches!(self.orderer, Orderer::Voucher(_));
        let for_orderer = |field: &CustomerField| CustomerField {
            is_required: field.is_required && !is_guest,
            ..field.clone()
        };
        self.customer
            .account
            .fields
            .iter()
            .map(for_orderer)
            .collect()
    }

    pub fn max_ride_minor(&self) -> Option<i64> {
        let own = self.limits().and_then(|limits| limits.max_ride_minor);
        own.into_iter()
            .chain(self.customer.account.rules.max_ride_minor)
            .min()
    }

    pub fn orders_for_others(&self) -> bool {
        match &self.orderer {
            Orderer::Member(member) => member.orders_for_others,
            Orderer::Operator | Orderer::Desk(_) | Orderer::Voucher(_) => true,
        }
    }

    pub fn desk(&self) -> Option<&Desk> {
        match &self.orderer {
            Orderer::Desk(desk) => Some(desk),
            Orderer::Operator | Orderer::Member(_) | Orderer::Voucher(_) => None,
        }
    }

    pub fn voucher(&self) -> Option<&Voucher> {
        match &self.orderer {
            Orderer::Voucher(voucher) => Some(voucher),
            Orderer::Operator | Orderer::Member(_) | Orderer::Desk(_) => None,
        }
    }

    /// # Errors
    /// If the customer accepts no orders at all.
    pub fn check_open(&self) -> Result<(), OrderRefused> {
        if self.customer.account.is_blocked {
            return Err(OrderRefused::Blocked);
        }
        Ok(())
    }

    /// Returns the details for the invoice, with the fields in the customer's order.
    ///
    /// # Errors
    /// The first rule that the order breaks.
    pub fn authorize(&self, order: &Order) -> Result<InvoiceDetails, OrderRefused> {
        self.check_rules(order)?;
        Ok(InvoiceDetails {
            cost_centre: self.cost_centre(&order.details.cost_centre)?,
            fields: self.field_values(&order.details.fields)?,
        })
    }

    /// Checks all of an order but its details for the invoice, which a change leaves as they are.
    ///
    /// # Errors
    /// The first rule that the order breaks.
    pub fn check_rules(&self, order: &Order) -> Result<(), OrderRefused> {
        self.check_open()?;
        self.check_voucher(order.pickup_at.date())?;
        self.check_ride(order)
    }

    fn limits(&self) -> Option<&OrdererLimits> {
        match &self.orderer {
            Orderer::Operator => None,
            Orderer::Member(member) => Some(&member.limits),
            Orderer::Desk(desk) => Some(&desk.limits),
            Orderer::Voucher(voucher) => Some(&voucher.limits),
        }
    }

    fn check_voucher(&self, date: NaiveDate) -> Result<(), OrderRefused> {
        let Some(voucher) = self.voucher() else {
            return Ok(());
        };
        if let Some(first) = voucher.first_date.filter(|first| date < *first) {
            return Err(OrderRefused::VoucherNotYetValid(first));
        }
        if let Some(last) = voucher.last_date.filter(|last| date > *last) {
            return Err(OrderRefused::VoucherExpired(last));
        }
        Ok(())
    }

    fn check_ride(&self, order: &Order) -> Result<(), OrderRefused> {
        let rules = &self.customer.account.rules;
        if order.city != self.customer.city {
            return Err(OrderRefused::OtherCity(self.customer.city.clone()));
        }
        if order.is_for_other_passenger && !self.orders_for_others() {
            return Err(OrderRefused::ForOthers);
        }
        if !rules.allows_time(order.pickup_at) {
            let hours = rules.hours.iter().map(ToString::to_string);
            return Err(OrderRefused::OutsideHours(short_list(hours)));
        }
        if !rules.allows_way(order.pickup, order.dropoff) {
            let titles = rules.areas.iter().map(|area| area.title.clone());
            return Err(OrderRefused::OutsideAreas(short_list(titles)));
        }
        if self
            .max_ride_minor()
            .is_some_and(|max| order.amount_minor > max)
        {
            return Err(OrderRefused::OverLimit);
        }
        Ok(())
    }

    fn cost_centre(&self, named: &str) -> Result<String, OrderRefused> {
        let allowed = self.cost_centres();
        if !named.is_empty() {
            let found = allowed.iter().find(|centre| centre.code == named);
            return found
                .map(|centre| centre.code.clone())
                .ok_or(OrderRefused::CostCentreNotAllowed);
        }
        match allowed.as_slice() {
            [] if self.customer.account.cost_centres.is_empty() => Ok(String::new()),
            [] => Err(OrderRefused::CostCentreRemoved),
            [only] => Ok(only.code.clone()),
            [_, _, ..] => Err(OrderRefused::CostCentreMissing),
        }
    }

    fn field_values(&self, given: &[BillingField]) -> Result<Vec<BillingField>, OrderRefused> {
        let mut left: Vec<&BillingField> =
            given.iter().filter(|one| !one.value.is_empty()).collect();
        let mut values = Vec::new();
        for field in self.fields() {
            let Some(index) = left.iter().position(|one| one.label == field.label) else {
                if field.is_required {
                    return Err(OrderRefused::FieldMissing(field.label));
                }
                continue;
            };
            let value = left.remove(index);
            if field.matches(&value.value) != Ok(true) {
                let CustomerField { label, example, .. } = field;
                return Err(OrderRefused::FieldForm { label, example });
            }
            values.push(value.clone());
        }
        match left.first() {
            Some(unknown) => Err(OrderRefused::FieldUnknown(unknown.label.clone())),
            None => Ok(values),
        }
    }
}

/// The first items. A message travels in a header, so it must be short.
fn short_list(items: impl ExactSizeIterator<Item = String>) -> String {
    const SHOWN: usize = 3;
    let more = items.len().saturating_sub(SHOWN);
    let list = items.take(SHOWN).collect::<Vec<_>>().join("; ");
    if more == 0 {
        list
    } else {
        format!("{list}; and {more} more")
    }
}
