//! Finds the rules that an owner must still enter before a new town's first real ride.

use super::{City, FarePolicy};

/// The base, kilometre, minute and minimum of an imported town's fare. The import converts them
/// to the town's currency.
pub const EXAMPLE_FARE_CENTS: [i64; 4] = [250, 100, 40, 700];

impl City {
    /// Some of `COMPANY`, `FARES`, `TAX` and `SOS_CONTACT`.
    pub fn missing_setup(&self) -> Vec<&'static str> {
        let company = &self.company;
        let unchanged = self
            .products
            .first()
            .filter(|product| product.changes.is_empty());
        [
            (
                "COMPANY",
                company.name.is_empty()
                    || (company.address.is_empty() && company.street.is_empty()),
            ),
            (
                "FARES",
                unchanged.is_some_and(|product| is_example(&product.fare)),
            ),
            (
                "TAX",
                unchanged.is_some_and(|product| {
                    product.fare.tax.0 == 0 && product.fare.tax_rates.is_empty()
                }),
            ),
            (
                "SOS_CONTACT",
                self.safety.phones.is_empty() && self.safety.emails.is_empty(),
            ),
        ]
        .into_iter()
        .filter_map(|(step, is_missing)| is_missing.then_some(step))
        .collect()
    }
}

/// The amounts depend on the currency, but their ratios do not.
fn is_example(fare: &FarePolicy) -> bool {
    let [_, km_cents, ..] = EXAMPLE_FARE_CENTS;
    [
        fare.base_minor,
        fare.per_km_minor,
        fare.per_minute_minor,
        fare.minimum_minor,
    ] == EXAMPLE_FARE_CENTS.map(|cents| cents * fare.per_km_minor / km_cents)
}
