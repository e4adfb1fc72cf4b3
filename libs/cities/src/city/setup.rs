//! Finds what an owner must enter or confirm before a real installation sells a ride: the company,
//! the fares and the tax. A receipt never changes, so a later correction would come too late.

mod exchange_rates;

use std::sync::LazyLock;

use hexcab_types::{Currency, ProductId, Timestamp};
use serde::{Deserialize, Serialize};

use super::{City, FarePolicy, Product, tariffs::Effect};
use crate::BUILT_IN;

/// The base, kilometre, minute and minimum of an imported town's fare, in US cents.
pub const EXAMPLE_FARE_CENTS: [i64; 4] = [250, 100, 40, 700];

static BUILT_IN_FARES: LazyLock<Vec<[i64; 4]>> = LazyLock::new(|| {
    BUILT_IN
        .iter()
        .flat_map(|id| {
            City::built_in(id)
                .expect("a built-in city is valid")
                .products
        })
        .map(|product| main_amounts(&product.fare))
        .collect()
});

/// The owner's confirmation of values that look as if nobody had entered them.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Confirmed {
    /// Whether fares that equal the examples of the import or of a built-in city are yours.
    pub fares: bool,
    /// Whether a tax of 0 is right. The import writes `false`. Without this key, it is right unless
    /// the fare equals the example.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub no_tax: Option<bool>,
}

impl Confirmed {
    pub(super) fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

/// Something without which a real installation takes no orders.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum MissingSetup {
    #[error(
        "the company has no name or no address: enter them in the console under City, Company, or \
         under [company] in city.toml"
    )]
    Company,
    #[error(
        "the fare of {0} is the example: enter yours in the console under Tariffs, or set fares = \
         true under [confirmed] in city.toml"
    )]
    Fare(ProductId),
    #[error(
        "the fare of {0} has no tax: enter the rate in the console under Tariffs, or, if none is \
         due, set no_tax = true under [confirmed] in city.toml"
    )]
    Tax(ProductId),
}

impl MissingSetup {
    /// The name in the API.
    pub const fn name(&self) -> &'static str {
        match self {
            Self::Company => "COMPANY",
            Self::Fare(_) => "FARES",
            Self::Tax(_) => "TAX",
        }
    }
}

impl City {
    /// What is missing for a ride of any product at this time.
    pub fn missing_setup(&self, at: Timestamp) -> Vec<MissingSetup> {
        self.missing_setup_for(&self.products, at)
    }

    /// What is missing for a ride of these products at this time.
    pub fn missing_setup_for(&self, products: &[Product], at: Timestamp) -> Vec<MissingSetup> {
        let date = self.local_time(at).date;
        let mut missing = Vec::new();
        if !self.company.can_issue_receipts() {
            missing.push(MissingSetup::Company);
        }
        for product in products {
            let fare = product.fare_on(date);
            let is_example = self.is_example(product, &fare);
            if is_example && !self.confirmed.fares {
                missing.push(MissingSetup::Fare(product.id.clone()));
            }
            let has_tax = fare.tax.0 > 0 || !fare.tax_rates.is_empty();
            if !has_tax && !self.confirmed.no_tax.unwrap_or(!is_example) {
                missing.push(MissingSetup::Tax(product.id.clone()));
            }
        }
        missing
    }

    /// A fleet whose taximeter or tariffs decide the price may never have edited the fare itself.
    fn is_example(&self, product: &Product, fare: &FarePolicy) -> bool {
        let amounts = main_amounts(fare);
        let imported = EXAMPLE_FARE_CENTS.map(|cents| example_amount(cents, self.currency));
        (amounts == imported || BUILT_IN_FARES.contains(&amounts))
            && product.meter.is_none()
            && !self.tariffs.iter().any(|tariff| {
                tariff.is_for(&product.id) && matches!(tariff.effect(), Effect::Rates(_))
            })
    }
}

/// An example amount in the minor units of a currency.
pub fn example_amount(us_cents: i64, currency: Currency) -> i64 {
    us_cents * exchange_rates::cent(currency) / 100
}

const fn main_amounts(fare: &FarePolicy) -> [i64; 4] {
    [
        fare.base_minor,
        fare.per_km_minor,
        fare.per_minute_minor,
        fare.minimum_minor,
    ]
}

#[cfg(test)]
mod tests {
    use super::*;

    const SF: &str = include_str!("../../../../infra/cities/sf/city.toml");

    /// What the last product of San Francisco lacks, with this base fare, this tax and more tables.
    fn missing(base_minor: i64, tax: u32, tables: &str) -> Vec<&'static str> {
        let text = format!("{SF}\n[company]\nname = 'Cabs'\naddress = ['1 Road, Town']\n{tables}");
        let mut city = City::parse("city.toml", &text).unwrap();
        city.products[2].fare.base_minor = base_minor;
        city.products[2].fare.tax.0 = tax;
        city.missing_setup_for(&city.products[2..], "2027-06-01T12:00:00Z".parse().unwrap())
            .iter()
            .map(MissingSetup::name)
            .collect()
    }

    #[test]
    fn the_built_in_city_has_no_company_and_only_example_fares() {
        let missing = City::built_in("sf")
            .unwrap()
            .missing_setup(Timestamp::UNIX_EPOCH);
        let names: Vec<_> = missing.iter().map(MissingSetup::name).collect();
        assert_eq!(names, ["COMPANY", "FARES", "FARES", "FARES"]);
    }

    #[test]
    fn a_fare_and_its_tax_are_entered_or_confirmed() {
        let change = |from| format!("[[products.changes]]\nfrom = {from}\nbase_minor = 300");
        for (base_minor, tax, tables, expected) in [
            (220, 0, "", &["FARES", "TAX"][..]),
            (220, 0, "[confirmed]\nfares = true", &["TAX"]),
            (220, 0, "[confirmed]\nfares = true\nno_tax = true", &[]),
            (300, 0, "[confirmed]\nno_tax = false", &["TAX"]),
            (300, 700, "[confirmed]\nno_tax = false", &[]),
            (300, 0, "", &[]),
            (220, 700, &change("2027-06-01"), &[]),
            (220, 700, &change("2027-06-02"), &["FARES"]),
            (220, 700, "[products.meter]", &[]),
            (220, 700, "[[tariffs]]\nname = 'A'\nbase_minor = 1", &[]),
            (
                220,
                700,
                "[[tariffs]]\nname = 'A'\nsurcharge_minor = 1",
                &["FARES"],
            ),
        ] {
            assert_eq!(
                missing(base_minor, tax, tables),
                expected,
                "{base_minor} {tax} {tables}"
            );
        }
    }
}
