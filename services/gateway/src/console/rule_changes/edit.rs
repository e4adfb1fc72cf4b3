//! What an operator can change, and the text of `city.toml` after it. Comments and order stay.
//!
//! A date becomes a part of the rules: `[[products.changes]]` for fares, `from` and `until` for
//! tariffs. So nothing has to happen on that day, and a ride that is booked for it gets its price.

use chrono::NaiveDate;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use toml_edit::DocumentMut;

use super::{
    Change, Refusal, RulesText,
    tariff::{DistanceStepView, TariffView},
};

mod tables;
mod tariffs;
mod values;

/// One change of the rules.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "type", rename_all = "snake_case", deny_unknown_fields)]
pub enum Edit {
    /// Sets values. Only those of fares can count from a later day.
    SetValues {
        /// The new values.
        values: Vec<NewValue>,
        /// The new distance steps of fares.
        #[serde(default)]
        steps: Vec<NewSteps>,
    },
    /// Adds a vehicle type. The services reject the file until they are restarted, and keep the
    /// rules before it.
    AddProduct {
        /// The new vehicle type.
        product: NewProduct,
    },
    /// Adds a tariff. One with other rates or a fixed price goes above the others, except for those
    /// that could then never apply.
    AddTariff {
        /// The new tariff.
        tariff: TariffView,
    },
    /// Changes a tariff. With a later day, the old one stays until the day before.
    ReplaceTariff {
        /// Its place in the list of tariffs, from 0.
        position: usize,
        /// The whole changed tariff.
        tariff: TariffView,
    },
    /// Removes a tariff. With a later day, it stays until the day before.
    RemoveTariff {
        /// Its place in the list of tariffs, from 0.
        position: usize,
    },
    /// Moves a tariff above another one, so that it applies where both fit.
    MoveTariff {
        /// Its place in the list of tariffs, from 0.
        position: usize,
        /// The place of the other one, which is smaller.
        above: usize,
    },
    /// Removes the changes of a fare that are planned for a later day.
    CancelPlanned {
        /// The id of the product.
        #[schemars(example = &"standard")]
        product: String,
        /// The first day of the planned changes.
        date: NaiveDate,
    },
    /// Returns to the file as it was before a change, which also undoes all later ones.
    Undo {
        /// The number of the change.
        number: u32,
    },
}

/// A rule with its new value.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NewValue {
    /// Its place in `city.toml`: a name, the seats, the fare or the meter of a product,
    /// `quote_ttl_s`, or a rule of `surge`, `dispatch`, `fairness`, `trip`, `shifts`, `reposition`,
    /// `company` or `confirmed`.
    /// `company.address` has one line of the address on each line.
    #[schemars(example = &"products.standard.fare.base_minor")]
    pub key: String,
    /// The value. The unit is the last part of the key, and shares are in basis points.
    #[schemars(example = &"250")]
    pub value: String,
}

/// A vehicle type with the prices of another one.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NewProduct {
    /// Its id in the API and in files.
    #[schemars(example = &"van")]
    pub id: String,
    /// The name that riders see.
    #[schemars(example = &"Van")]
    pub name: String,
    /// The number of seats for riders.
    #[schemars(example = 8)]
    pub seats: u8,
    /// The id of the product whose fare it gets.
    #[schemars(example = &"standard")]
    pub like: String,
}

/// All distance steps of a fare.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NewSteps {
    /// The id of the product.
    #[schemars(example = &"standard")]
    pub product: String,
    /// The steps, in the order of their distances. Without any, all kilometres have one price.
    pub steps: Vec<DistanceStepView>,
}

/// When a change begins to count.
#[derive(Debug, Clone, Copy)]
struct Start {
    today: NaiveDate,
    /// A day after today. `None` means at once.
    later: Option<NaiveDate>,
}

impl Start {
    fn new(from: Option<NaiveDate>, today: NaiveDate) -> Result<Self, Refusal> {
        if from.is_some_and(|from| from < today) {
            return Err(invalid(format!("from must not be before today, {today}")));
        }
        let later = from.filter(|from| *from > today);
        Ok(Self { today, later })
    }

    fn require_at_once(self, what: &str) -> Result<(), Refusal> {
        if self.later.is_some() {
            let problem = format!("{what} counts at once; only fares and tariffs can have a date");
            return Err(invalid(problem));
        }
        Ok(())
    }
}

fn invalid(problem: impl Into<String>) -> Refusal {
    Refusal::Invalid(problem.into())
}

/// The text after a change. The caller checks the rules in it. `text_before` finds the text before
/// the change with a number.
///
/// # Errors
/// If the change names something that does not exist or cannot be changed.
pub fn apply(
    present: &RulesText,
    change: &Change,
    today: NaiveDate,
    text_before: impl FnOnce(u32) -> Result<Option<String>, Refusal>,
) -> Result<String, Refusal> {
    let start = Start::new(change.from, today)?;
    let mut document = present
        .text
        .parse::<DocumentMut>()
        .map_err(|error| Refusal::FileRefused(error.to_string()))?;
    let file = &mut document;
    let old_tariff = |position: usize| {
        let found = present.city.tariffs.get(position).map(TariffView::from);
        found.ok_or_else(|| invalid(format!("there is no tariff at position {position}")))
    };
    match &change.edit {
        Edit::SetValues { values, steps } => {
            for value in values {
                values::set(file, value, start)?;
            }
            for of_product in steps {
                values::set_steps(file, of_product, start)?;
            }
        }
        Edit::AddProduct { product } => {
            start.require_at_once("a new vehicle type")?;
            values::add_product(file, product)?;
        }
        Edit::AddTariff { tariff } => tariffs::add(file, tariff, start)?,
        Edit::ReplaceTariff { position, tariff } => {
            tariffs::replace(file, *position, &old_tariff(*position)?, tariff, start)?;
        }
        Edit::RemoveTariff { position } => {
            tariffs::remove(file, *position, &old_tariff(*position)?, start)?;
        }
        Edit::MoveTariff { position, above } => {
            start.require_at_once("the order of tariffs")?;
            tariffs::move_up(file, *position, *above)?;
        }
        Edit::CancelPlanned { product, date } => {
            start.require_at_once("the removal of a planned change")?;
            values::cancel_planned(file, product, *date, today)?;
        }
        Edit::Undo { number } => {
            start.require_at_once("an undo")?;
            let text = text_before(*number)?;
            return text.ok_or_else(|| invalid(format!("there is no change {number}")));
        }
    }
    Ok(document.to_string())
}
