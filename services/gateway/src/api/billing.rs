//! What an order says about the customer who pays for it by invoice.

use hexcab_proto::common::v1::BillingField;
use hexcab_types::id::CustomerId;
use schemars::JsonSchema;
use serde::Deserialize;
use uuid::Uuid;

use super::text::{Label, Line};

/// To whom a ride is billed: a `customer`, or the customer of a `voucher`. Send the same with the
/// quote and with the order.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct BillingBody {
    /// The id of the customer. A rider must be one of its members.
    #[serde(default)]
    #[schemars(with = "Option<Uuid>")]
    pub customer: Option<CustomerId>,
    /// The code of a voucher.
    #[serde(default)]
    #[schemars(example = &"GALA-2026")]
    pub voucher: Option<Label>,
    /// The code of a cost centre. An order needs it if there are several to choose from.
    #[serde(default)]
    #[schemars(example = &"DIALYSIS")]
    pub cost_centre: Option<Line<40>>,
    /// The values of the customer's fields, at most 10. An order needs those that are required.
    #[serde(default)]
    pub fields: Vec<BillingFieldBody>,
}

/// The value of one of the customer's fields.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct BillingFieldBody {
    /// The label of the field.
    #[schemars(example = &"Order number")]
    pub(crate) label: Line<40>,
    /// The value.
    #[schemars(example = &"P-104711")]
    pub(crate) value: Line<100>,
}

impl From<BillingFieldBody> for BillingField {
    fn from(field: BillingFieldBody) -> Self {
        Self {
            label: field.label.into(),
            value: field.value.into(),
        }
    }
}
