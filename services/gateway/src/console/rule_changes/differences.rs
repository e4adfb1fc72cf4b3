//! Finds what differs between two sets of rules, as data from which the console makes sentences.

use std::collections::{BTreeMap, BTreeSet};

use chrono::NaiveDate;
use hexcab_cities::{City, CityError};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::tariff::TariffView;

/// What a change of the rules does.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "RuleDifferences")]
pub struct Differences {
    /// The values that differ, apart from tariffs.
    pub values: Vec<ValueDifference>,
    /// The tariffs that only the rules before it have. A changed tariff is removed and added.
    pub removed_tariffs: Vec<TariffView>,
    /// The tariffs that only the rules after it have.
    pub added_tariffs: Vec<TariffView>,
    /// Whether the other tariffs are in another order.
    pub is_reordered: bool,
}

/// A value that differs.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ValueDifference {
    /// Its place in `city.toml`. For a product it contains the id of the product.
    #[schemars(example = &"products.standard.fare.base_minor")]
    pub key: String,
    /// The first day on which it differs. It is null if it differs immediately.
    pub from: Option<NaiveDate>,
    /// The old value. It is null if it was not set.
    #[schemars(example = &"220")]
    pub before: Option<String>,
    /// The new value. It is null if it is not set.
    #[schemars(example = &"250")]
    pub after: Option<String>,
}

/// Values by their keys.
pub type Values = BTreeMap<String, String>;

impl Differences {
    /// Compares the rules from today on.
    ///
    /// # Errors
    /// If a rule cannot be written as TOML.
    pub fn new(before: &City, after: &City, today: NaiveDate) -> Result<Self, CityError> {
        let later = later_dates(&[before, after], today).into_iter().map(Some);
        let mut values = Vec::new();
        let mut day_before = Vec::new();
        for from in [None].into_iter().chain(later) {
            let date = from.unwrap_or(today);
            let of_day = compare(&values_on(before, date)?, &values_on(after, date)?);
            let new = of_day.iter().filter(|one| !day_before.contains(*one));
            values.extend(new.map(|one| ValueDifference {
                from,
                ..one.clone()
            }));
            day_before = of_day;
        }
        Ok(Self {
            values,
            removed_tariffs: tariffs(before, after, false),
            added_tariffs: tariffs(after, before, false),
            is_reordered: tariffs(before, after, true) != tariffs(after, before, true),
        })
    }

    /// The first day on which all of the change counts.
    pub fn complete_on(&self, today: NaiveDate) -> NaiveDate {
        let of_values = self.values.iter().filter_map(|value| value.from);
        let of_tariffs = self.added_tariffs.iter().filter_map(|tariff| tariff.from);
        of_values.chain(of_tariffs).fold(today, NaiveDate::max)
    }
}

/// The values that hold on a day, apart from tariffs.
///
/// # Errors
/// If a rule cannot be written as TOML.
pub fn values_on(city: &City, date: NaiveDate) -> Result<Values, CityError> {
    let mut on_day = city.clone();
    on_day.tariffs.clear();
    for product in &mut on_day.products {
        product.fare = product.fare_on(date);
        product.changes.clear();
    }
    let rules = on_day.rules()?.into_iter();
    Ok(rules.map(|rule| (rule.key, rule.value)).collect())
}

/// The changes of fares after today, each beside the value of the day before it.
///
/// # Errors
/// If a rule cannot be written as TOML.
pub fn planned(city: &City, today: NaiveDate) -> Result<Vec<ValueDifference>, CityError> {
    let mut planned = Vec::new();
    let mut before = values_on(city, today)?;
    for date in later_dates(&[city], today) {
        let after = values_on(city, date)?;
        let of_day = compare(&before, &after).into_iter();
        planned.extend(of_day.map(|one| ValueDifference {
            from: Some(date),
            ..one
        }));
        before = after;
    }
    Ok(planned)
}

fn later_dates(cities: &[&City], today: NaiveDate) -> BTreeSet<NaiveDate> {
    cities
        .iter()
        .flat_map(|city| &city.products)
        .flat_map(|product| &product.changes)
        .map(|change| change.from.0)
        .filter(|date| *date > today)
        .collect()
}

fn compare(before: &Values, after: &Values) -> Vec<ValueDifference> {
    let keys: BTreeSet<&String> = before.keys().chain(after.keys()).collect();
    keys.into_iter()
        .map(|key| ValueDifference {
            key: key.clone(),
            from: None,
            before: before.get(key).cloned(),
            after: after.get(key).cloned(),
        })
        .filter(|value| value.before != value.after)
        .collect()
}

/// The tariffs of a city that the other one has too, or those that it does not have.
fn tariffs(city: &City, other: &City, is_shared: bool) -> Vec<TariffView> {
    city.tariffs
        .iter()
        .filter(|tariff| other.tariffs.contains(tariff) == is_shared)
        .map(TariffView::from)
        .collect()
}
