//! A customer in JSON. Requests and answers have the same form, so a client can send back what it
//! got. Identity checks the values.

use hexcab_proto::{common::v1 as common, identity::v1 as pb};
use hexcab_types::Timestamp;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    api::problem::Problem,
    views::{PointView, instant, resource_id},
};

/// The payment terms of a customer for whom none are given.
pub const PAYMENT_DAYS: i32 = 14;

/// A company or institution whose rides are paid by invoice. Amounts are in minor units of the
/// city's currency, and a text is one line of at most 100 characters.
#[derive(Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct CustomerData {
    /// The id. Requests ignore it.
    #[serde(default)]
    #[schemars(example = &"7f1f3a52-6f3e-4f43-8e3a-1a2b3c4d5e6f")]
    id: String,
    /// The number in the books, 10001 to 69999. With 0, a new customer gets the next one. It never
    /// changes.
    #[serde(default)]
    #[schemars(example = 10_001)]
    number: i32,
    /// The id of the city. It never changes.
    #[schemars(example = &"sf")]
    city: String,
    /// The legal name.
    #[schemars(example = &"Bay Clinic")]
    title: String,
    /// The address on invoices.
    address: CustomerAddress,
    /// The VAT id with the prefix of its country, or empty.
    #[serde(default)]
    #[schemars(example = &"DE123456789")]
    vat_id: String,
    /// The address that gets invoices and reminders. If it is empty, none are sent.
    #[serde(default)]
    #[schemars(example = &"accounts@example.com")]
    invoice_email: String,
    /// The language of invoices and e-mails: `en`, `de`, or empty for that of the city.
    #[serde(default)]
    #[schemars(example = &"en")]
    language: String,
    /// A reference on each invoice, such as the Leitweg-ID of a German authority.
    #[serde(default)]
    buyer_reference: String,
    /// Days from the date of an invoice until it is due, 0 to 365.
    #[serde(default = "payment_days")]
    payment_days: i32,
    /// How often the customer gets an invoice.
    #[serde(default)]
    invoice_period: InvoicePeriod,
    /// Whether invoices name passengers.
    #[serde(default)]
    shows_passengers: bool,
    /// The limit for unpaid and ordered rides together; null for none.
    #[serde(default)]
    #[schemars(example = 500_000)]
    credit_limit_minor: Option<i64>,
    /// At most 200. If there are any, each ride names one.
    #[serde(default)]
    cost_centres: Vec<CostCentre>,
    /// What the customer needs to know about each ride; at most 10.
    #[serde(default)]
    fields: Vec<CustomerField>,
    /// What may be ordered, also by operators.
    #[serde(default)]
    rules: OrderRules,
    /// The customer's own prices.
    #[serde(default)]
    price_terms: PriceTerms,
    /// Whether new orders are rejected. Rides that were ordered are driven and invoiced.
    #[serde(default)]
    is_blocked: bool,
    /// Counts the changes. A change is rejected if the customer has another version; 0 fits any.
    #[serde(default)]
    version: i32,
    /// When it was created. Requests ignore it.
    #[serde(default)]
    created_at: Option<Timestamp>,
}

const fn payment_days() -> i32 {
    PAYMENT_DAYS
}

/// A postal address.
#[derive(Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct CustomerAddress {
    /// The street with the house number.
    #[schemars(example = &"1 Main St")]
    street: String,
    /// A second line, such as a department.
    #[serde(default)]
    addition: String,
    /// The post code.
    #[schemars(example = &"94105")]
    post_code: String,
    /// The town.
    #[schemars(example = &"San Francisco")]
    town: String,
    /// The two letters of the country (ISO 3166-1).
    #[schemars(example = &"US")]
    country: String,
}

/// How often a customer gets an invoice.
#[derive(Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
#[schemars(inline)]
enum InvoicePeriod {
    #[default]
    #[serde(alias = "monthly")]
    Monthly,
    #[serde(alias = "weekly")]
    Weekly,
    #[serde(alias = "by_ride")]
    ByRide,
}

/// A part of a customer whose rides are grouped on invoices.
#[derive(Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct CostCentre {
    /// The code that orders name, at most 40 characters.
    #[schemars(example = &"4100")]
    code: String,
    /// What it is.
    #[serde(default)]
    #[schemars(example = &"Dialysis")]
    title: String,
}

/// Something that a customer needs to know about each ride.
#[derive(Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct CustomerField {
    /// Its name, at most 40 characters.
    #[schemars(example = &"Patient number")]
    label: String,
    /// Whether an order without it is rejected.
    #[serde(default)]
    is_required: bool,
    /// A regular expression that the whole value must match, or empty.
    #[serde(default)]
    #[schemars(example = &"P-[0-9]{6}")]
    pattern: String,
    /// A valid value, which forms and errors show. It is required with a pattern.
    #[serde(default)]
    #[schemars(example = &"P-123456")]
    example: String,
}

/// What may be ordered at a customer's cost.
#[derive(Default, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
struct OrderRules {
    /// At most 20. If there are any, the pickup is within one of them.
    hours: Vec<OrderHours>,
    /// At most 50. If there are any, the pickup or the destination is in one of them.
    areas: Vec<OrderArea>,
    /// The highest price of a ride when it is ordered; null for no limit.
    #[schemars(example = 8_000)]
    max_ride_minor: Option<i64>,
}

/// Local times of the city.
#[derive(Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct OrderHours {
    /// The days on which the hours begin, from 1 for Monday to 7; empty for all.
    #[serde(default)]
    #[schemars(example = [1, 2, 3, 4, 5])]
    weekdays: Vec<i32>,
    /// The beginning.
    #[schemars(example = &"06:00")]
    from: String,
    /// The end, excluded. If it is not after `from`, it is on the next day.
    #[schemars(example = &"20:00")]
    to: String,
}

/// A circle on the map.
#[derive(Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct OrderArea {
    /// Its name, which a rejection shows.
    #[schemars(example = &"Bay Clinic")]
    title: String,
    /// Its centre.
    centre: PointView,
    /// Its radius in metres, 50 to 200,000.
    #[schemars(example = 300)]
    radius_m: i32,
}

/// The prices that a customer has agreed on. With a discount or a rate, a ride has no surge.
#[derive(Default, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
struct PriceTerms {
    /// The discount in hundredths of a percent, below 10,000. It also applies to `rates`.
    #[schemars(example = 500)]
    discount_bp: i32,
    /// At most one for each vehicle type. Other classes have the city's prices.
    rates: Vec<AgreedRate>,
}

/// Replaces the prices and tariffs of a vehicle type. It includes tax if the city's prices do.
#[derive(Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct AgreedRate {
    /// The vehicle type.
    #[schemars(example = &"standard")]
    product: String,
    /// The price of each ride.
    #[serde(default)]
    #[schemars(example = 300)]
    base_minor: i64,
    /// The price of a kilometre.
    #[serde(default)]
    #[schemars(example = 180)]
    per_km_minor: i64,
    /// The price of a minute.
    #[serde(default)]
    per_minute_minor: i64,
    /// The lowest price of a ride.
    #[serde(default)]
    minimum_minor: i64,
}

/// A limit for identity, where 0 means none.
///
/// # Errors
/// 400 FIELD_INVALID for 0, because whoever writes it means that nothing is allowed.
pub(super) fn limit<T: Default + PartialEq>(given: Option<T>, field: &str) -> Result<T, Problem> {
    if given == Some(T::default()) {
        return Err(Problem::field(
            field,
            "must be positive, or null for no limit",
        ));
    }
    Ok(given.unwrap_or_default())
}

/// A limit of identity, where 0 means none.
pub(super) fn shown_limit<T: Default + PartialEq>(limit: T) -> Option<T> {
    (limit != T::default()).then_some(limit)
}

impl CustomerData {
    /// The customer with this resource name, which is empty for a new one.
    pub(super) fn into_proto(self, name: String) -> Result<pb::Customer, Problem> {
        let CustomerAddress {
            street,
            addition,
            post_code,
            town,
            country,
        } = self.address;
        let invoice_period = match self.invoice_period {
            InvoicePeriod::Monthly => pb::InvoicePeriod::Monthly,
            InvoicePeriod::Weekly => pb::InvoicePeriod::Weekly,
            InvoicePeriod::ByRide => pb::InvoicePeriod::ByRide,
        };
        let cost_centre = |CostCentre { code, title }| pb::CostCentre { code, title };
        let field = |field: CustomerField| pb::CustomerField {
            label: field.label,
            is_required: field.is_required,
            pattern: field.pattern,
            example: field.example,
        };
        Ok(pb::Customer {
            name,
            number: self.number,
            city: self.city,
            title: self.title,
            address: Some(pb::PostalAddress {
                street,
                addition,
                post_code,
                town,
                country,
            }),
            vat_id: self.vat_id,
            invoice_email: self.invoice_email,
            language: self.language,
            buyer_reference: self.buyer_reference,
            payment_days: self.payment_days,
            invoice_period: invoice_period.into(),
            shows_passengers: self.shows_passengers,
            credit_limit_minor: self.credit_limit_minor,
            cost_centres: self.cost_centres.into_iter().map(cost_centre).collect(),
            fields: self.fields.into_iter().map(field).collect(),
            rules: Some(self.rules.into_proto()?),
            price_terms: Some(self.price_terms.into()),
            is_blocked: self.is_blocked,
            version: self.version,
            create_time: None,
        })
    }
}

impl From<pb::Customer> for CustomerData {
    fn from(customer: pb::Customer) -> Self {
        let invoice_period = match customer.invoice_period() {
            pb::InvoicePeriod::Unspecified | pb::InvoicePeriod::Monthly => InvoicePeriod::Monthly,
            pb::InvoicePeriod::Weekly => InvoicePeriod::Weekly,
            pb::InvoicePeriod::ByRide => InvoicePeriod::ByRide,
        };
        let pb::PostalAddress {
            street,
            addition,
            post_code,
            town,
            country,
        } = customer.address.unwrap_or_default();
        Self {
            id: resource_id(&customer.name),
            number: customer.number,
            city: customer.city,
            title: customer.title,
            address: CustomerAddress {
                street,
                addition,
                post_code,
                town,
                country,
            },
            vat_id: customer.vat_id,
            invoice_email: customer.invoice_email,
            language: customer.language,
            buyer_reference: customer.buyer_reference,
            payment_days: customer.payment_days,
            invoice_period,
            shows_passengers: customer.shows_passengers,
            credit_limit_minor: customer.credit_limit_minor,
            cost_centres: customer.cost_centres.into_iter().map(Into::into).collect(),
            fields: customer.fields.into_iter().map(Into::into).collect(),
            rules: customer.rules.unwrap_or_default().into(),
            price_terms: customer.price_terms.unwrap_or_default().into(),
            is_blocked: customer.is_blocked,
            version: customer.version,
            created_at: instant(customer.create_time),
        }
    }
}

impl From<pb::CostCentre> for CostCentre {
    fn from(pb::CostCentre { code, title }: pb::CostCentre) -> Self {
        Self { code, title }
    }
}

impl From<pb::CustomerField> for CustomerField {
    fn from(field: pb::CustomerField) -> Self {
        Self {
            label: field.label,
            is_required: field.is_required,
            pattern: field.pattern,
            example: field.example,
        }
    }
}

impl OrderRules {
    fn into_proto(self) -> Result<pb::OrderRules, Problem> {
        let hours = |OrderHours { weekdays, from, to }| pb::OrderHours { weekdays, from, to };
        let area = |(index, area): (usize, OrderArea)| {
            let centre = area.centre.point(&format!("rules.areas[{index}].centre"))?;
            Ok(pb::OrderArea {
                title: area.title,
                centre: Some(centre.into()),
                radius_m: area.radius_m,
            })
        };
        Ok(pb::OrderRules {
            hours: self.hours.into_iter().map(hours).collect(),
            areas: self
                .areas
                .into_iter()
                .enumerate()
                .map(area)
                .collect::<Result<_, Problem>>()?,
            max_ride_minor: limit(self.max_ride_minor, "rules.max_ride_minor")?,
        })
    }
}

impl From<pb::OrderRules> for OrderRules {
    fn from(rules: pb::OrderRules) -> Self {
        let hours = |pb::OrderHours { weekdays, from, to }| OrderHours { weekdays, from, to };
        let area = |area: pb::OrderArea| OrderArea {
            title: area.title,
            centre: area.centre.unwrap_or_default().into(),
            radius_m: area.radius_m,
        };
        Self {
            hours: rules.hours.into_iter().map(hours).collect(),
            areas: rules.areas.into_iter().map(area).collect(),
            max_ride_minor: shown_limit(rules.max_ride_minor),
        }
    }
}

impl From<PriceTerms> for common::PriceTerms {
    fn from(terms: PriceTerms) -> Self {
        let rate = |rate: AgreedRate| common::AgreedRate {
            product: rate.product,
            base_minor: rate.base_minor,
            per_km_minor: rate.per_km_minor,
            per_minute_minor: rate.per_minute_minor,
            minimum_minor: rate.minimum_minor,
        };
        Self {
            discount_bp: terms.discount_bp,
            rates: terms.rates.into_iter().map(rate).collect(),
        }
    }
}

impl From<common::PriceTerms> for PriceTerms {
    fn from(terms: common::PriceTerms) -> Self {
        let rate = |rate: common::AgreedRate| AgreedRate {
            product: rate.product,
            base_minor: rate.base_minor,
            per_km_minor: rate.per_km_minor,
            per_minute_minor: rate.per_minute_minor,
            minimum_minor: rate.minimum_minor,
        };
        Self {
            discount_bp: terms.discount_bp,
            rates: terms.rates.into_iter().map(rate).collect(),
        }
    }
}
