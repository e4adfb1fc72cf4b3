//! Sets single values of the rules, and those of fares also from a later day.

use chrono::NaiveDate;
use toml_edit::{DocumentMut, Item, Table, TableLike, Value};

use super::{NewProduct, NewSteps, NewValue, Refusal, Start, invalid, tables};

pub(super) fn set(file: &mut DocumentMut, new: &NewValue, start: Start) -> Result<(), Refusal> {
    let key = new.key.as_str();
    let path: Vec<&str> = key.split('.').collect();
    let (table, name): (&mut dyn TableLike, &str) = match *path.as_slice() {
        ["products", id, "fare", name] => {
            let fare = fare(product(file, id)?, start)?;
            tables::set(fare, name, parse(name, &new.value));
            return Ok(());
        }
        ["products", id, name @ ("name" | "seats")] => (product(file, id)?, name),
        ["products", id, "meter", name] => (tables::table(product(file, id)?, "meter")?, name),
        ["company", name] if name != "receipt_prefix" && name != "taxed_fees" => {
            start.require_at_once(key)?;
            // A postcode is text, even if it has only digits.
            let value = match name {
                "address" => Value::from_iter(new.value.lines().map(str::trim)),
                _ => new.value.trim().into(),
            };
            tables::set(tables::table(file.as_table_mut(), "company")?, name, value);
            return Ok(());
        }
        ["dispatch", "exchange", name] => {
            let dispatch = tables::table(file.as_table_mut(), "dispatch")?;
            (tables::table(dispatch, "exchange")?, name)
        }
        [
            group @ ("surge" | "dispatch" | "fairness" | "trip" | "shifts" | "reposition"
            | "confirmed"),
            name,
        ] => (tables::table(file.as_table_mut(), group)?, name),
        [name @ "quote_ttl_s"] => (file.as_table_mut(), name),
        _ => return Err(invalid(format!("{key} can be changed only in city.toml"))),
    };
    start.require_at_once(key)?;
    if name == "name" && new.value.trim().is_empty() {
        return Err(invalid(format!("{key} must not be empty")));
    }
    tables::set(table, name, parse(name, &new.value));
    Ok(())
}

pub(super) fn set_steps(
    file: &mut DocumentMut,
    new: &NewSteps,
    start: Start,
) -> Result<(), Refusal> {
    let fare = fare(product(file, &new.product)?, start)?;
    tables::set(fare, "steps", tables::steps(&new.steps));
    Ok(())
}

/// The caller checks the rules, and so the id.
pub(super) fn add_product(file: &mut DocumentMut, new: &NewProduct) -> Result<(), Refusal> {
    let model = product(file, &new.like)?;
    let mut added = Table::new();
    tables::set(&mut added, "id", new.id.as_str().into());
    tables::set(&mut added, "name", new.name.trim().into());
    tables::set(&mut added, "seats", i64::from(new.seats).into());
    // Inline tables have no position in the file, which a copy would share with its original.
    for (name, item) in model
        .iter()
        .filter(|(name, _)| ["fare", "meter", "changes"].contains(name))
    {
        if let Ok(value) = item.clone().into_value() {
            tables::set(&mut added, name, value);
        }
    }
    let products = tables::list(file.as_table_mut(), "products")?;
    tables::insert(products, products.len(), added);
    Ok(())
}

pub(super) fn cancel_planned(
    file: &mut DocumentMut,
    id: &str,
    date: NaiveDate,
    today: NaiveDate,
) -> Result<(), Refusal> {
    let changes = tables::list(product(file, id)?, "changes")?;
    let planned = changes
        .iter()
        .position(|change| date > today && first_day(change) == Some(date))
        .ok_or_else(|| invalid(format!("no change of {id} is planned for {date}")))?;
    changes.remove(planned);
    Ok(())
}

/// A value of the type that the text has. The check of the rules refuses a wrong type.
fn parse(name: &str, text: &str) -> Value {
    let text = text.trim();
    match (name, text.parse::<i64>(), text.parse::<bool>()) {
        ("name", _, _) | (_, Err(_), Err(_)) => text.into(),
        ("tax" | "driver_share", Ok(share), _) => tables::share(share),
        (_, Ok(number), _) => number.into(),
        (_, Err(_), Ok(is_on)) => is_on.into(),
    }
}

fn product<'a>(file: &'a mut DocumentMut, id: &str) -> Result<&'a mut Table, Refusal> {
    tables::list(file.as_table_mut(), "products")?
        .iter_mut()
        .find(|product| product.get("id").and_then(Item::as_str) == Some(id))
        .ok_or_else(|| invalid(format!("there is no product {id:?}")))
}

/// The table whose amounts count from the start. A change of an earlier day would hide a value in
/// the fare itself, so the latest of them gets a value that counts at once.
fn fare(product: &mut Table, start: Start) -> Result<&mut dyn TableLike, Refusal> {
    let date = start.later.unwrap_or(start.today);
    let changes = tables::list(product, "changes")?;
    let begun: Vec<NaiveDate> = changes
        .iter()
        .filter_map(first_day)
        .filter(|first| *first <= date)
        .collect();
    let index = if start.later.is_some() && begun.last() != Some(&date) {
        let mut change = Table::new();
        tables::set(&mut change, "from", date.to_string().into());
        tables::insert(changes, begun.len(), change);
        Some(begun.len())
    } else {
        begun.len().checked_sub(1)
    };
    let Some(index) = index else {
        return tables::table(product, "fare");
    };
    let change = tables::list(product, "changes")?.get_mut(index);
    Ok(change.expect("the change was found or inserted above"))
}

fn first_day(change: &Table) -> Option<NaiveDate> {
    let from = change.get("from")?;
    let text = from.as_str().map(str::to_owned);
    text.or_else(|| from.as_datetime().map(ToString::to_string))?
        .parse()
        .ok()
}
