//! Rides on account as those see them who order: what a customer asks for, and to whom a trip is
//! billed.

use hexcab_proto::{common::v1::Billing, identity::v1::Payer};
use schemars::JsonSchema;
use serde::Serialize;
use uuid::Uuid;

use super::{optional_resource_id, resource_id};
use crate::api::text::non_empty;

/// A customer on whose account somebody may order, and what an order must say.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct OrderFormView {
    /// The id of the customer.
    #[schemars(with = "Uuid")]
    pub id: String,
    /// The name of the customer.
    #[schemars(example = &"Bay Clinic")]
    pub name: String,
    /// The id of the only city in which it pays for rides.
    #[schemars(example = &"sf")]
    pub city: String,
    /// The cost centres that this member, desk or voucher may use. An order need not name the only
    /// one.
    pub cost_centres: Vec<OrderFormCostCentre>,
    /// What the customer needs to know about each ride.
    pub fields: Vec<OrderFormField>,
    /// The highest price of a ride, in minor units of the city's currency; null without a limit.
    #[schemars(example = 8_000)]
    pub max_ride_minor: Option<i64>,
    /// Whether an order may name another passenger.
    pub orders_for_others: bool,
}

/// A cost centre that an order can name.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct OrderFormCostCentre {
    /// The code, for `billing.cost_centre`.
    #[schemars(example = &"DIALYSIS")]
    pub code: String,
    /// The name; it can be empty.
    #[schemars(example = &"Dialysis ward")]
    pub name: String,
}

/// A field that an order can or must fill.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct OrderFormField {
    /// The label, for `billing.fields`.
    #[schemars(example = &"Order number")]
    pub label: String,
    /// Whether an order without it is rejected.
    pub is_required: bool,
    /// A regular expression that the whole value must match.
    #[schemars(example = &"P-[0-9]{6}")]
    pub pattern: Option<String>,
    /// A valid value.
    #[schemars(example = &"P-104711")]
    pub example: Option<String>,
}

impl From<Payer> for OrderFormView {
    fn from(payer: Payer) -> Self {
        let cost_centres = payer
            .cost_centres
            .into_iter()
            .map(|centre| OrderFormCostCentre {
                code: centre.code,
                name: centre.title,
            });
        let fields = payer.fields.into_iter().map(|field| OrderFormField {
            label: field.label,
            is_required: field.is_required,
            pattern: non_empty(field.pattern),
            example: non_empty(field.example),
        });
        Self {
            id: resource_id(&payer.customer),
            name: payer.title,
            city: payer.city,
            cost_centres: cost_centres.collect(),
            fields: fields.collect(),
            max_ride_minor: (payer.max_ride_minor > 0).then_some(payer.max_ride_minor),
            orders_for_others: payer.orders_for_others,
        }
    }
}

/// To whom a trip is billed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct BillingView {
    /// The id of the customer.
    #[schemars(with = "Uuid")]
    pub customer: String,
    /// The code of the cost centre.
    #[schemars(example = &"DIALYSIS")]
    pub cost_centre: Option<String>,
    /// The values of the customer's fields.
    pub fields: Vec<BillingFieldView>,
    /// The id of the voucher with which the trip was ordered.
    #[schemars(with = "Option<Uuid>")]
    pub voucher: Option<String>,
    /// The id of the desk that ordered the trip.
    #[schemars(with = "Option<Uuid>")]
    pub desk: Option<String>,
}

/// The value of one of the customer's fields.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct BillingFieldView {
    /// The label of the field.
    #[schemars(example = &"Order number")]
    pub label: String,
    /// The value.
    #[schemars(example = &"P-104711")]
    pub value: String,
}

impl From<&Billing> for BillingView {
    fn from(billing: &Billing) -> Self {
        let fields = billing.fields.iter().map(|field| BillingFieldView {
            label: field.label.clone(),
            value: field.value.clone(),
        });
        Self {
            customer: resource_id(&billing.customer),
            cost_centre: non_empty(billing.cost_centre.clone()),
            fields: fields.collect(),
            voucher: optional_resource_id(&billing.voucher),
            desk: optional_resource_id(&billing.desk),
        }
    }
}
