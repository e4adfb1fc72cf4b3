//! Converts the messages of `billing.proto` to the types of `hexcab-types` and back, and checks
//! their limits.

use hexcab_types::{AgreedRate, BasisPoints, Billing, BillingField, PriceTerms};

use crate::{
    common::v1 as common,
    convert::{FieldError, name, optional_name, parsed},
};

/// Reads the field `billing` of a request or an event.
///
/// # Errors
/// If a name is invalid, or a text exceeds its limit.
pub fn billing(given: &common::Billing) -> Result<Billing, FieldError> {
    if given.fields.len() > Billing::FIELDS_MAX {
        let problem = format!("must be at most {}", Billing::FIELDS_MAX);
        return Err(FieldError::new("billing.fields", problem));
    }
    let field = |field: &common::BillingField| {
        Ok(BillingField {
            label: line(&field.label, Billing::LABEL_MAX, "billing.fields.label")?,
            value: line(&field.value, Billing::VALUE_MAX, "billing.fields.value")?,
        })
    };
    Ok(Billing {
        customer: name(&given.customer, "billing.customer")?,
        cost_centre: line(
            &given.cost_centre,
            Billing::LABEL_MAX,
            "billing.cost_centre",
        )?,
        fields: given
            .fields
            .iter()
            .map(field)
            .collect::<Result<_, FieldError>>()?,
        voucher: optional_name(&given.voucher, "billing.voucher")?,
        desk: optional_name(&given.desk, "billing.desk")?,
    })
}

fn line(text: &str, most: usize, field: &str) -> Result<String, FieldError> {
    if text.chars().count() > most || text.contains(char::is_control) {
        let problem = format!("must be one line of at most {most} characters");
        return Err(FieldError::new(field, problem));
    }
    Ok(text.to_owned())
}

/// Reads the field `price_terms` of a request.
///
/// # Errors
/// If a number is out of its range, or a product has two rates.
pub fn price_terms(given: &common::PriceTerms) -> Result<PriceTerms, FieldError> {
    let discount = u32::try_from(given.discount_bp)
        .ok()
        .filter(|discount| *discount < BasisPoints::ONE.0)
        .ok_or_else(|| FieldError::new("price_terms.discount_bp", "must be 0 to 9999"))?;
    if given.rates.len() > PriceTerms::RATES_MAX {
        let problem = format!("must be at most {}", PriceTerms::RATES_MAX);
        return Err(FieldError::new("price_terms.rates", problem));
    }
    let mut terms = PriceTerms {
        is_street_hail: false,
        agreed_price: None,
        discount: BasisPoints(discount),
        rates: Vec::new(),
    };
    for rate in &given.rates {
        let rate = agreed_rate(rate)?;
        if terms.rate(&rate.product).is_some() {
            let problem = format!("have {} twice; remove one rate", rate.product);
            return Err(FieldError::new("price_terms.rates", problem));
        }
        terms.rates.push(rate);
    }
    Ok(terms)
}

fn agreed_rate(given: &common::AgreedRate) -> Result<AgreedRate, FieldError> {
    let amount = |minor: i64, field: &str| {
        if (0..=AgreedRate::AMOUNT_MAX).contains(&minor) {
            return Ok(minor);
        }
        let problem = format!("must be 0 to {}", AgreedRate::AMOUNT_MAX);
        Err(FieldError::new(
            format!("price_terms.rates.{field}"),
            problem,
        ))
    };
    Ok(AgreedRate {
        product: parsed(&given.product, "price_terms.rates.product")?,
        base_minor: amount(given.base_minor, "base_minor")?,
        per_km_minor: amount(given.per_km_minor, "per_km_minor")?,
        per_minute_minor: amount(given.per_minute_minor, "per_minute_minor")?,
        minimum_minor: amount(given.minimum_minor, "minimum_minor")?,
    })
}

impl From<&Billing> for common::Billing {
    fn from(billing: &Billing) -> Self {
        let field = |field: &BillingField| common::BillingField {
            label: field.label.clone(),
            value: field.value.clone(),
        };
        Self {
            customer: billing.customer.name(),
            cost_centre: billing.cost_centre.clone(),
            fields: billing.fields.iter().map(field).collect(),
            voucher: billing.voucher.map(|id| id.name()).unwrap_or_default(),
            desk: billing.desk.map(|id| id.name()).unwrap_or_default(),
        }
    }
}

impl From<&PriceTerms> for common::PriceTerms {
    fn from(terms: &PriceTerms) -> Self {
        let rate = |rate: &AgreedRate| common::AgreedRate {
            product: rate.product.to_string(),
            base_minor: rate.base_minor,
            per_km_minor: rate.per_km_minor,
            per_minute_minor: rate.per_minute_minor,
            minimum_minor: rate.minimum_minor,
        };
        Self {
            discount_bp: terms.discount.0.cast_signed(),
            rates: terms.rates.iter().map(rate).collect(),
        }
    }
}
