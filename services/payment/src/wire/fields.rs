//! Fields of requests, responses and events that several capabilities have.

use chrono::{Datelike as _, NaiveDate};
use hexcab_proto::convert::{self, FieldError};
use hexcab_types::{Money, time::parse_date};

/// Maximum length of a reason in characters.
const REASON_MAX: usize = 500;

pub fn positive(
    amount: Option<hexcab_proto::common::v1::Money>,
    field: &str,
) -> Result<Money, FieldError> {
    let amount = convert::money(amount, field)?;
    if amount.minor > 0 {
        Ok(amount)
    } else {
        Err(FieldError::new(field, "must be more than zero"))
    }
}

pub fn text(text: String, field: &str) -> Result<String, FieldError> {
    match text.chars().count() {
        0 => Err(FieldError::new(field, "is required")),
        count if count > REASON_MAX => Err(FieldError::new(
            field,
            format!("must have at most {REASON_MAX} characters"),
        )),
        _ => Ok(text),
    }
}

pub type WireMoney = Option<hexcab_proto::common::v1::Money>;

pub fn some(money: Money) -> WireMoney {
    Some(money.into())
}

/// A day in the books. One before 1970 is a typing error.
pub fn day(text: &str, field: &str) -> Result<NaiveDate, FieldError> {
    parse_date(text)
        .filter(|day| day.year() >= 1970)
        .ok_or_else(|| FieldError::new(field, "must be a date such as 2026-12-31"))
}

pub fn or_zero(
    money: Option<hexcab_proto::common::v1::Money>,
    like: Money,
    field: &str,
) -> Result<Money, FieldError> {
    if money.is_none() {
        Ok(Money::zero(like.currency))
    } else {
        convert::money(money, field)
    }
}
