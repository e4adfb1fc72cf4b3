//! The bodies with which an operator prices and saves the correction of a booking.

use hexcab_proto::trip::v1::PaymentMethod;
use hexcab_types::{CardId, Timestamp};
use schemars::JsonSchema;
use serde::Deserialize;
use uuid::Uuid;

use crate::{
    api::{
        billing::BillingBody,
        order::{PassengerBody, PlaceBody, present},
        text::{EnumName, FreeText, Label, optional_enum_value},
    },
    views::{PointView, money::AmountParam, quote::QuotedStop},
};

/// The changes that affect the price. What is left out stays as the trip has it.
#[derive(Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RideChanges {
    /// The product.
    #[serde(default)]
    pub product: Option<Label>,
    /// Where the ride begins.
    #[serde(default)]
    pub pickup: Option<PointView>,
    /// Where the ride ends; `null` makes it an open order.
    #[serde(default, deserialize_with = "present")]
    #[schemars(with = "Option<PointView>")]
    pub dropoff: Option<Option<PointView>>,
    /// All stops, in order. At most 4.
    #[serde(default)]
    pub stops: Option<Vec<QuotedStop>>,
    /// The number of passengers.
    #[serde(default)]
    #[schemars(example = 2)]
    pub passengers: Option<u8>,
    /// The number of pieces of luggage.
    #[serde(default)]
    #[schemars(example = 1)]
    pub luggage: Option<u8>,
    /// All that the vehicle must offer.
    #[serde(default)]
    #[schemars(example = ["child_seat"])]
    pub needs: Option<Vec<Label>>,
    /// The pickup time. `null` is as soon as possible; save that quote with `is_for_now`.
    #[serde(default, deserialize_with = "present")]
    #[schemars(with = "Option<Timestamp>")]
    pub pickup_at: Option<Option<Timestamp>>,
    /// Another customer or voucher that pays; `null` if the rider pays.
    #[serde(default, deserialize_with = "present")]
    #[schemars(with = "Option<BillingBody>")]
    pub billing: Option<Option<BillingBody>>,
    /// The whole price, with tax, instead of the tariff; `null` ends an agreed price. Without it, an
    /// agreed price stays unless a place moves by more than 500 m.
    #[serde(default, deserialize_with = "present")]
    #[schemars(with = "Option<AmountParam>")]
    pub agreed_price: Option<Option<AmountParam>>,
}

/// The changes to a booking. What is left out stays as it is.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct EditBody {
    /// The `version` of the trip that these changes are based on.
    #[schemars(example = 1)]
    pub version: i64,
    /// The `token` from `…/edit/quote`, for changes that affect the price.
    #[serde(default)]
    #[schemars(example = &"eyJ0eXAiOiJxdW90ZStqd3QiLCJhbGciOiJFZERTQSJ9.…")]
    pub quote_token: Option<String>,
    /// Gives up the pickup time. It needs a quote without one.
    #[serde(default)]
    pub is_for_now: bool,
    /// Whether the search begins only when the passenger is ready.
    #[serde(default)]
    pub waits_for_call: Option<bool>,
    /// What the driver should know. At most 200 characters; an empty text removes it.
    #[serde(default)]
    #[schemars(example = &"rings at the back door")]
    pub note: Option<FreeText>,
    /// Who rides; `null` if the one who ordered does.
    #[serde(default, deserialize_with = "present")]
    #[schemars(with = "Option<PassengerBody>")]
    pub passenger: Option<Option<PassengerBody>>,
    /// The words for the pickup; `{}` removes them. A point that the quote moves loses its words.
    #[serde(default)]
    pub pickup_place: Option<PlaceBody>,
    /// The words for the destination.
    #[serde(default)]
    pub dropoff_place: Option<PlaceBody>,
    /// The words for all stops, in their order.
    #[serde(default)]
    pub stop_places: Vec<Option<PlaceBody>>,
    /// How the ride is paid. A hold is released. If a new card is declined, the ride goes on.
    #[serde(default, deserialize_with = "optional_enum_value")]
    #[schemars(with = "Option<EnumName<PaymentMethod>>")]
    pub payment_method: Option<PaymentMethod>,
    /// The id of the rider's card that pays.
    #[serde(default)]
    #[schemars(with = "Option<Uuid>")]
    pub card: Option<CardId>,
    /// Another payer, which needs a quote. Without `customer` and `voucher` the payer stays, and
    /// only the cost centre or the fields change.
    #[serde(default)]
    pub billing: Option<BillingBody>,
}
