//! Checks a customer of a request. Errors name a field by its path in the customer.

use std::{collections::HashSet, fmt::Display, ops::RangeInclusive};

use chrono::{NaiveTime, Weekday};
use hexcab_proto::{
    billing::price_terms,
    common::v1 as common,
    convert::{FieldError, optional_name, parsed, point},
    identity::v1 as pb,
};
use hexcab_types::{AgreedRate, Billing, Email, PriceTerms};

use crate::{
    customers::{
        domain::{
            country::{is_country, is_vat_prefix},
            customer::{CostCentre, CustomerAccount, InvoicePeriod, NUMBERS, PostalAddress},
            customer_field::CustomerField,
            order_rules::{OrderArea, OrderHours, OrderRules},
        },
        store::customers::CustomerChange,
    },
    fields::{optional, text},
};

/// Maximum length of a title or another line, characters.
pub const LINE_MAX: usize = 100;
/// Maximum length of the code of a cost centre and the label of a field, characters.
pub const LABEL_MAX: usize = Billing::LABEL_MAX;
pub const FIELDS_MAX: usize = Billing::FIELDS_MAX;
const COST_CENTRES_MAX: usize = 200;
const HOURS_MAX: usize = 20;
const AREAS_MAX: usize = 50;
const LANGUAGES: [&str; 2] = ["de", "en"];
/// Amounts in minor units. Sums of them stay far below 64 bits.
pub const AMOUNTS: RangeInclusive<i64> = 0..=1_000_000_000_000;

pub fn customer(customer: &pb::Customer) -> Result<CustomerChange, FieldError> {
    let number = Some(customer.number).filter(|number| *number != 0);
    Ok(CustomerChange {
        id: optional_name(&customer.name, "name")?,
        number: number
            .map(|number| within(number, NUMBERS, "number"))
            .transpose()?,
        city: parsed(&customer.city, "city")?,
        version: Some(customer.version).filter(|version| *version != 0),
        account: account(customer)?,
    })
}

fn account(customer: &pb::Customer) -> Result<CustomerAccount, FieldError> {
    let email = optional::<Email>(&customer.invoice_email, "invoice_email")?;
    let credit_limit = customer
        .credit_limit_minor
        .map(|limit| within(limit, AMOUNTS, "credit_limit_minor"));
    let cost_centres = list(
        &customer.cost_centres,
        "cost_centres",
        COST_CENTRES_MAX,
        cost_centre,
    )?;
    unique(
        cost_centres.iter().map(|one| &*one.code),
        "cost_centres",
        "code",
    )?;
    let fields = list(&customer.fields, "fields", FIELDS_MAX, field)?;
    unique(fields.iter().map(|one| &*one.label), "fields", "label")?;
    Ok(CustomerAccount {
        title: required_text(&customer.title, "title", LINE_MAX)?,
        address: inside(
            "address",
            address(&customer.address.clone().unwrap_or_default()),
        )?,
        vat_id: vat_id(&customer.vat_id)?,
        invoice_email: email.map_or_else(String::new, |email| email.as_str().to_owned()),
        language: language(&customer.language)?,
        buyer_reference: text(&customer.buyer_reference, "buyer_reference", LINE_MAX)?,
        payment_days: within(customer.payment_days, 0..=365, "payment_days")?,
        invoice_period: invoice_period(customer.invoice_period)?,
        shows_passengers: customer.shows_passengers,
        credit_limit_minor: credit_limit.transpose()?,
        cost_centres,
        fields,
        rules: inside("rules", rules(&customer.rules.clone().unwrap_or_default()))?,
        prices: prices(&customer.price_terms.clone().unwrap_or_default())?,
        is_blocked: customer.is_blocked,
    })
}

fn address(address: &pb::PostalAddress) -> Result<PostalAddress, FieldError> {
    let read = PostalAddress {
        street: required_text(&address.street, "street", LINE_MAX)?,
        addition: text(&address.addition, "addition", LINE_MAX)?,
        post_code: required_text(&address.post_code, "post_code", LINE_MAX)?,
        town: required_text(&address.town, "town", LINE_MAX)?,
        country: address.country.trim().to_ascii_uppercase(),
    };
    if !is_country(&read.country) {
        let problem = "must be the two letters of a country (ISO 3166-1), such as DE, GB or US";
        return Err(FieldError::new("country", problem));
    }
    Ok(read)
}

/// EN 16931 requires the prefix of the country (rule BR-CO-09).
fn vat_id(written: &str) -> Result<String, FieldError> {
    let id = written.replace([' ', '.', '-'], "").to_ascii_uppercase();
    let is_valid = (4..=20).contains(&id.len())
        && id.get(..2).is_some_and(is_vat_prefix)
        && id.bytes().all(|one| one.is_ascii_alphanumeric());
    if !id.is_empty() && !is_valid {
        let problem = "must begin with the two letters of its country, such as DE123456789";
        return Err(FieldError::new("vat_id", problem));
    }
    Ok(id)
}

fn language(written: &str) -> Result<String, FieldError> {
    let language = written.trim().to_ascii_lowercase();
    if !language.is_empty() && !LANGUAGES.contains(&language.as_str()) {
        let problem = format!("must be {}, or empty", LANGUAGES.join(" or "));
        return Err(FieldError::new("language", problem));
    }
    Ok(language)
}

fn invoice_period(value: i32) -> Result<InvoicePeriod, FieldError> {
    use pb::InvoicePeriod as P;
    match P::try_from(value) {
        Ok(P::Unspecified | P::Monthly) => Ok(InvoicePeriod::Monthly),
        Ok(P::Weekly) => Ok(InvoicePeriod::Weekly),
        Ok(P::ByRide) => Ok(InvoicePeriod::ByRide),
        Err(error) => Err(FieldError::new("invoice_period", error.to_string())),
    }
}

fn cost_centre(centre: &pb::CostCentre) -> Result<CostCentre, FieldError> {
    Ok(CostCentre {
        code: required_text(&centre.code, "code", LABEL_MAX)?,
        title: text(&centre.title, "title", LINE_MAX)?,
    })
}

fn field(field: &pb::CustomerField) -> Result<CustomerField, FieldError> {
    let field = CustomerField {
        label: required_text(&field.label, "label", LABEL_MAX)?,
        is_required: field.is_required,
        pattern: text(&field.pattern, "pattern", LINE_MAX)?,
        example: text(&field.example, "example", LINE_MAX)?,
    };
    // The example proves that orders are possible with the pattern.
    let is_match = field
        .matches(&field.example)
        .map_err(|error| FieldError::new("pattern", error.to_string()))?;
    if !is_match || (field.example.is_empty() && !field.pattern.is_empty()) {
        let problem = "must be a value that matches the pattern";
        return Err(FieldError::new("example", problem));
    }
    Ok(field)
}

fn rules(rules: &pb::OrderRules) -> Result<OrderRules, FieldError> {
    Ok(OrderRules {
        hours: list(&rules.hours, "hours", HOURS_MAX, hours)?,
        areas: list(&rules.areas, "areas", AREAS_MAX, area)?,
        max_ride_minor: limit(rules.max_ride_minor, "max_ride_minor")?,
    })
}

fn hours(hours: &pb::OrderHours) -> Result<OrderHours, FieldError> {
    for day in &hours.weekdays {
        within(*day, 1..=7, "weekdays")?;
    }
    let week = std::iter::successors(Some(Weekday::Mon), |day| Some(day.succ()));
    let weekdays = (1..=7)
        .zip(week)
        .filter_map(|(number, day)| hours.weekdays.contains(&number).then_some(day));
    Ok(OrderHours {
        weekdays: weekdays.collect(),
        from: time(&hours.from, "from")?,
        to: match hours.to.as_str() {
            "24:00" => NaiveTime::MIN,
            to => time(to, "to")?,
        },
    })
}

fn time(text: &str, field: &str) -> Result<NaiveTime, FieldError> {
    NaiveTime::parse_from_str(text, "%H:%M")
        .map_err(|_| FieldError::new(field, "must be a time of day, such as 06:30"))
}

fn area(area: &pb::OrderArea) -> Result<OrderArea, FieldError> {
    Ok(OrderArea {
        title: required_text(&area.title, "title", LINE_MAX)?,
        centre: point(area.centre, "centre")?,
        radius_m: within(area.radius_m, 50..=200_000, "radius_m")?,
    })
}

fn prices(given: &common::PriceTerms) -> Result<Option<PriceTerms>, FieldError> {
    let terms = price_terms(given)?;
    let is_free = |rate: &AgreedRate| rate.base_minor == 0 && rate.minimum_minor == 0;
    if let Some(index) = terms.rates.iter().position(is_free) {
        let problem = "is required if there is no base price, so that no ride is free";
        return Err(FieldError::new(
            format!("price_terms.rates[{index}].minimum_minor"),
            problem,
        ));
    }
    Ok((terms != PriceTerms::default()).then_some(terms))
}

pub fn required_text(written: &str, field: &str, max: usize) -> Result<String, FieldError> {
    Some(text(written, field, max)?)
        .filter(|line| !line.is_empty())
        .ok_or_else(|| FieldError::new(field, "is required"))
}

pub fn within<T: PartialOrd + Display>(
    value: T,
    range: RangeInclusive<T>,
    field: &str,
) -> Result<T, FieldError> {
    if range.contains(&value) {
        return Ok(value);
    }
    let problem = format!("must be {} to {}", range.start(), range.end());
    Err(FieldError::new(field, problem))
}

/// An amount for which 0 means that there is no limit.
pub fn limit(minor: i64, field: &str) -> Result<Option<i64>, FieldError> {
    Ok(Some(within(minor, AMOUNTS, field)?).filter(|minor| *minor > 0))
}

pub fn list<P, T>(
    items: &[P],
    field: &str,
    max: usize,
    read: impl Fn(&P) -> Result<T, FieldError>,
) -> Result<Vec<T>, FieldError> {
    if items.len() > max {
        return Err(FieldError::new(
            field,
            format!("can have at most {max} items"),
        ));
    }
    items
        .iter()
        .enumerate()
        .map(|(index, item)| inside(&format!("{field}[{index}]"), read(item)))
        .collect()
}

/// Refuses a list in which two items have the same value in the field `key`.
pub fn unique<'a>(
    mut values: impl Iterator<Item = &'a str>,
    list: &str,
    key: &str,
) -> Result<(), FieldError> {
    let mut seen = HashSet::new();
    match values.position(|value| !seen.insert(value)) {
        Some(index) => Err(FieldError::new(
            format!("{list}[{index}].{key}"),
            "is there twice",
        )),
        None => Ok(()),
    }
}

/// Puts the path of a message in front of the field of its error.
fn inside<T>(path: &str, read: Result<T, FieldError>) -> Result<T, FieldError> {
    read.map_err(|error| FieldError::new(format!("{path}.{}", error.field), error.problem))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn valid() -> pb::Customer {
        pb::Customer {
            city: "sf".into(),
            title: "Bay Clinic".into(),
            address: Some(pb::PostalAddress {
                street: "1 Main St".into(),
                post_code: "94105".into(),
                town: "San Francisco".into(),
                country: "us".into(),
                ..pb::PostalAddress::default()
            }),
            vat_id: "de 123.456.789".into(),
            cost_centres: vec![pb::CostCentre {
                code: "A".into(),
                title: String::new(),
            }],
            fields: vec![pb::CustomerField {
                label: "Patient".into(),
                is_required: true,
                pattern: "P-[0-9]+".into(),
                example: "P-1".into(),
            }],
            rules: Some(pb::OrderRules {
                hours: vec![pb::OrderHours {
                    weekdays: vec![7, 1, 1],
                    from: "06:00".into(),
                    to: "24:00".into(),
                }],
                ..pb::OrderRules::default()
            }),
            price_terms: Some(common::PriceTerms::default()),
            ..pb::Customer::default()
        }
    }

    #[test]
    fn a_customer_is_stored_in_one_form() {
        let account = customer(&valid()).unwrap().account;
        assert_eq!(account.vat_id, "DE123456789");
        assert_eq!(account.address.country, "US");
        assert_eq!(account.rules.hours[0].to_string(), "Mon Sun 06:00 to 00:00");
        assert_eq!(account.prices, None);
    }

    #[test]
    fn an_error_names_the_invalid_field() {
        type Case = (&'static str, fn(&mut pb::Customer));
        let cases: [Case; 16] = [
            ("number", |it| it.number = 70_000),
            ("title", |it| it.title = " ".into()),
            ("title", |it| it.title = "Bay\r\nBcc: x".into()),
            ("address.street", |it| it.address = None),
            ("address.country", |it| {
                it.address.as_mut().unwrap().country = "UK".into()
            }),
            ("vat_id", |it| it.vat_id = "UK123456789".into()),
            ("invoice_email", |it| it.invoice_email = "office".into()),
            ("language", |it| it.language = "fr".into()),
            ("payment_days", |it| it.payment_days = -1),
            ("credit_limit_minor", |it| it.credit_limit_minor = Some(-1)),
            ("cost_centres[1].code", |it| {
                it.cost_centres.extend_from_within(..)
            }),
            ("fields[0].pattern", |it| it.fields[0].pattern.push('(')),
            ("fields[0].example", |it| it.fields[0].example.push('x')),
            ("rules.hours[0].weekdays", |it| {
                it.rules.as_mut().unwrap().hours[0].weekdays.push(0)
            }),
            ("price_terms.discount_bp", |it| {
                it.price_terms.as_mut().unwrap().discount_bp = 10_000
            }),
            ("price_terms.rates[0].minimum_minor", |it| {
                it.price_terms
                    .as_mut()
                    .unwrap()
                    .rates
                    .push(common::AgreedRate {
                        product: "standard".into(),
                        ..common::AgreedRate::default()
                    });
            }),
        ];
        for (field, change) in cases {
            let mut invalid = valid();
            change(&mut invalid);
            assert_eq!(customer(&invalid).unwrap_err().field, field);
        }
    }
}
