//! The tariffs of a city: what its `city.toml` says, and which of them apply on the days of a week.

use axum::{Json, extract::State};
use chrono::{Days, NaiveDate};
use hexcab_cities::{City, Product};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    api::{problem::Problem, text::Label},
    console::rule_changes::tariff::TariffView,
    lookups::city::shown_city,
    rest::{
        Shared,
        input::{Operator, Query},
    },
};

/// The number of days in an answer.
const DAYS: u64 = 7;

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct TariffsQuery {
    /// The id of the city.
    #[schemars(example = &"sf")]
    city: Label,
    /// The first of the seven days. The default is today.
    #[serde(default)]
    from: Option<NaiveDate>,
}

/// The tariffs of a city.
#[derive(Serialize, JsonSchema)]
pub struct TariffsView {
    /// The currency of all amounts.
    #[schemars(example = &"USD")]
    currency: String,
    /// The tariffs in the order of the file. Of those with other rates, the first that fits
    /// applies.
    tariffs: Vec<TariffView>,
    /// The changes of the products' fares on later dates.
    changes: Vec<FareChangeView>,
    /// Which tariffs apply on each day, for rides that need nothing special and whose zones do not
    /// matter.
    days: Vec<DayView>,
}

/// A change of a product's fare.
#[derive(Serialize, JsonSchema)]
struct FareChangeView {
    /// The id of the product.
    #[schemars(example = &"standard")]
    product: String,
    /// The first day of the change.
    from: NaiveDate,
    /// The fields of the fare that change.
    fields: Vec<ChangedField>,
}

/// A changed field of a fare.
#[derive(Serialize, JsonSchema)]
struct ChangedField {
    /// Its name in `products.fare`. The unit is the last part.
    #[schemars(example = &"per_km_minor")]
    field: String,
    /// The new value.
    #[schemars(example = 100)]
    value: i64,
}

/// The tariffs of a day.
#[derive(Serialize, JsonSchema)]
struct DayView {
    /// The date.
    date: NaiveDate,
    /// The name of the holiday, if it is one.
    #[schemars(example = &"Christmas")]
    holiday: Option<String>,
    /// The tariffs of each product.
    products: Vec<ProductDayView>,
}

/// The tariffs of a product on a day.
#[derive(Serialize, JsonSchema)]
struct ProductDayView {
    /// The id of the product.
    #[schemars(example = &"standard")]
    product: String,
    /// The periods from midnight to midnight, without gaps.
    periods: Vec<PeriodView>,
}

/// A time of day with the same tariffs.
#[derive(Serialize, JsonSchema)]
struct PeriodView {
    /// The first minute of the day.
    #[schemars(example = 360)]
    from_min: u16,
    /// The minute after the last one.
    #[schemars(example = 1_320)]
    until_min: u16,
    /// The tariff with the rates. It is null if they are those of the product's fare.
    #[schemars(example = &"Night")]
    rates: Option<String>,
    /// The surcharges.
    #[schemars(example = ["Weekend"])]
    surcharges: Vec<String>,
}

/// `GET /v1/operator/tariffs`
pub async fn tariffs(
    State(gateway): Shared,
    Operator(_): Operator,
    Query(query): Query<TariffsQuery>,
) -> Result<Json<TariffsView>, Problem> {
    let city = shown_city(&gateway, query.city.as_str())?.rules();
    let today = city.local_time(gateway.clock.now()).date;
    Ok(Json(TariffsView::new(&city, query.from.unwrap_or(today))))
}

impl TariffsView {
    /// The tariffs, with the week that begins on this day.
    pub fn new(city: &City, first: NaiveDate) -> Self {
        let dates = (0..DAYS).filter_map(|day| first.checked_add_days(Days::new(day)));
        Self {
            currency: city.currency.to_string(),
            tariffs: city.tariffs.iter().map(Into::into).collect(),
            changes: city.products.iter().flat_map(changes).collect(),
            days: dates.map(|date| day(city, date)).collect(),
        }
    }
}

fn changes(product: &Product) -> impl Iterator<Item = FareChangeView> {
    product.changes.iter().map(|change| {
        let fields = change.fields().into_iter();
        FareChangeView {
            product: product.id.to_string(),
            from: change.from.0,
            fields: fields
                .map(|(field, value)| ChangedField { field, value })
                .collect(),
        }
    })
}

fn day(city: &City, date: NaiveDate) -> DayView {
    let mut holiday = None;
    let products = city
        .products
        .iter()
        .map(|product| {
            let plan = city.day_plan(product, date);
            holiday = plan.holiday.map(str::to_owned);
            let periods = plan.periods.into_iter().map(|period| PeriodView {
                from_min: period.from_min,
                until_min: period.until_min,
                rates: period.rates.map(str::to_owned),
                surcharges: period.surcharges.into_iter().map(str::to_owned).collect(),
            });
            ProductDayView {
                product: product.id.to_string(),
                periods: periods.collect(),
            }
        })
        .collect();
    DayView {
        date,
        holiday,
        products,
    }
}
