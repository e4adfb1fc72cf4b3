//! The cells of a customer that hold a list. Its items are separated by `|`.

use hexcab_proto::{
    common::v1::{AgreedRate, PriceTerms},
    identity::v1::{CostCentre, CustomerField},
};

/// Follows the label of a field that is required.
const REQUIRED: char = '*';

/// Cost centres as `4100=Dialysis|4200`.
pub fn cost_centres_text(centres: &[CostCentre]) -> String {
    joined(centres, |centre| match centre.title.as_str() {
        "" => centre.code.clone(),
        title => format!("{}={title}", centre.code),
    })
}

pub fn cost_centres(cell: &str) -> Vec<CostCentre> {
    let centre = |text: &str| {
        let (code, title) = text.split_once('=').unwrap_or((text, ""));
        CostCentre {
            code: code.trim().to_owned(),
            title: title.trim().to_owned(),
        }
    };
    items(cell).map(centre).collect()
}

/// Fields as `Patient number*|Room`. A pattern can contain every separator, so it is left out.
pub fn fields_text(fields: &[CustomerField]) -> String {
    joined(fields, |field| {
        if field.is_required {
            format!("{}{REQUIRED}", field.label)
        } else {
            field.label.clone()
        }
    })
}

/// A field keeps the pattern and the example of the stored one with its label.
pub fn fields(cell: &str, stored: &[CustomerField]) -> Vec<CustomerField> {
    let field = |text: &str| {
        let label = text.strip_suffix(REQUIRED).unwrap_or(text).trim();
        let known = stored.iter().find(|field| field.label == label);
        CustomerField {
            label: label.to_owned(),
            is_required: text.ends_with(REQUIRED),
            ..known.cloned().unwrap_or_default()
        }
    };
    items(cell).map(field).collect()
}

/// Rates as `standard=300/180/0/800`: the base price, per km, per minute and the minimum.
pub fn rates_text(terms: Option<&PriceTerms>) -> String {
    let text = |rate: &AgreedRate| {
        format!(
            "{}={}/{}/{}/{}",
            rate.product,
            rate.base_minor,
            rate.per_km_minor,
            rate.per_minute_minor,
            rate.minimum_minor
        )
    };
    terms.map_or_else(String::new, |terms| joined(&terms.rates, text))
}

pub fn rates(cell: &str) -> Result<Vec<AgreedRate>, &'static str> {
    items(cell).map(rate).collect::<Option<_>>().ok_or(
        "must look like standard=300/180/0/800: the vehicle class, and in minor units the base \
         price, the prices per km and per minute, and the minimum",
    )
}

fn rate(text: &str) -> Option<AgreedRate> {
    let (product, amounts) = text.split_once('=')?;
    let parsed = amounts.split('/').map(|amount| amount.trim().parse().ok());
    let minor: [i64; 4] = parsed.collect::<Option<Vec<i64>>>()?.try_into().ok()?;
    let [base_minor, per_km_minor, per_minute_minor, minimum_minor] = minor;
    Some(AgreedRate {
        product: product.trim().to_owned(),
        base_minor,
        per_km_minor,
        per_minute_minor,
        minimum_minor,
    })
}

fn joined<T>(items: &[T], text: impl Fn(&T) -> String) -> String {
    items.iter().map(text).collect::<Vec<_>>().join("|")
}

fn items(cell: &str) -> impl Iterator<Item = &str> {
    cell.split('|')
        .map(str::trim)
        .filter(|text| !text.is_empty())
}
