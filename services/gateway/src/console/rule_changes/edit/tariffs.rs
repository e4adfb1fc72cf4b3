//! Adds, changes, moves and removes tariffs, at once or from a later day.

use chrono::NaiveDate;
use hexcab_cities::{City, city::CITY_FILE};
use toml_edit::{Array, ArrayOfTables, DocumentMut, Table, Value};

use super::{Refusal, Start, TariffView, invalid, tables};

/// How many places from the top are tried for a new tariff. Each try checks the whole file.
const PLACES_TRIED_MAX: usize = 20;

pub(super) fn add(file: &mut DocumentMut, new: &TariffView, start: Start) -> Result<(), Refusal> {
    let table = new_table(&beginning(new, start));
    let count = list(file)?.len();
    // All surcharges that fit are added, so their order does not matter.
    let is_surcharge = new.surcharge_minor.is_some() || new.surcharge_bp.is_some();
    let tried = if is_surcharge { 0 } else { count };
    for index in 0..tried.min(PLACES_TRIED_MAX) {
        let mut changed = file.clone();
        tables::insert(list(&mut changed)?, index, table.clone());
        if City::parse(CITY_FILE, &changed.to_string()).is_ok() {
            *file = changed;
            return Ok(());
        }
    }
    tables::insert(list(file)?, count, table);
    Ok(())
}

pub(super) fn replace(
    file: &mut DocumentMut,
    position: usize,
    old: &TariffView,
    new: &TariffView,
    start: Start,
) -> Result<(), Refusal> {
    let tariffs = list(file)?;
    let successor = beginning(new, start);
    match ending(old, start) {
        Some(ended) => {
            write(at(tariffs, position)?, Some(old), &ended);
            tables::insert(tariffs, position + 1, new_table(&successor));
        }
        None => write(at(tariffs, position)?, Some(old), &successor),
    }
    Ok(())
}

pub(super) fn remove(
    file: &mut DocumentMut,
    position: usize,
    old: &TariffView,
    start: Start,
) -> Result<(), Refusal> {
    let tariffs = list(file)?;
    let table = at(tariffs, position)?;
    match ending(old, start) {
        Some(ended) => write(table, Some(old), &ended),
        None => drop(tariffs.remove(position)),
    }
    Ok(())
}

pub(super) fn move_up(
    file: &mut DocumentMut,
    position: usize,
    above: usize,
) -> Result<(), Refusal> {
    if above >= position {
        return Err(invalid("above must be smaller than position"));
    }
    let tariffs = list(file)?;
    // Steps in the form of tables would stay at their old place in the file.
    if let Some(steps) = at(tariffs, position)?.get_mut("steps") {
        steps.make_value();
    }
    let table = tariffs.remove(position);
    tables::insert(tariffs, above, table);
    Ok(())
}

fn list(file: &mut DocumentMut) -> Result<&mut ArrayOfTables, Refusal> {
    tables::list(file.as_table_mut(), "tariffs")
}

fn at(tariffs: &mut ArrayOfTables, position: usize) -> Result<&mut Table, Refusal> {
    let found = tariffs.get_mut(position);
    found.ok_or_else(|| invalid(format!("there is no tariff at position {position}")))
}

/// The tariff, which does not begin before the start.
fn beginning(tariff: &TariffView, start: Start) -> TariffView {
    TariffView {
        from: tariff.from.max(start.later),
        ..tariff.clone()
    }
}

/// The tariff, which ends on the day before the start. `None` if no day of it remains.
fn ending(tariff: &TariffView, start: Start) -> Option<TariffView> {
    let last = start.later?.pred_opt()?;
    let until = tariff.until.map_or(last, |until| until.min(last));
    tariff
        .from
        .is_none_or(|from| from <= until)
        .then(|| TariffView {
            until: Some(until),
            ..tariff.clone()
        })
}

fn new_table(tariff: &TariffView) -> Table {
    let mut table = Table::new();
    write(&mut table, None, tariff);
    table
}

/// Writes the fields that differ from the old tariff. The others keep their form.
fn write(table: &mut Table, old: Option<&TariffView>, new: &TariffView) {
    let text = |value: &Option<Value>| value.as_ref().map(ToString::to_string);
    let old_fields = old.map(fields).unwrap_or_default();
    for (name, value) in fields(new) {
        let is_same = old_fields
            .iter()
            .any(|(old_name, old_value)| *old_name == name && text(old_value) == text(&value));
        match value {
            _ if is_same => {}
            Some(value) => tables::set(table, name, value),
            None => drop(table.remove(name)),
        }
    }
}

/// The fields in the order in which a new tariff has them.
fn fields(tariff: &TariffView) -> Vec<(&'static str, Option<Value>)> {
    let date = |date: Option<NaiveDate>| date.map(|date| Value::from(date.to_string()));
    let amount = |minor: Option<i64>| minor.map(Value::from);
    let texts = |texts: &[String]| match texts {
        [] => None,
        [one] => Some(Value::from(one)),
        several => Some(Value::from(several.iter().collect::<Array>())),
    };
    let share = tariff.surcharge_bp.map(|share| tables::share(share.into()));
    vec![
        ("name", Some(Value::from(&tariff.name))),
        ("products", texts(&tariff.products)),
        ("from", date(tariff.from)),
        ("until", date(tariff.until)),
        ("days", texts(&tariff.days)),
        ("hours", texts(&tariff.hours)),
        ("pickup", texts(&tariff.pickup)),
        ("dropoff", texts(&tariff.dropoff)),
        ("both_ways", tariff.both_ways.then(|| Value::from(true))),
        ("needs", texts(&tariff.needs)),
        ("base_minor", amount(tariff.base_minor)),
        ("per_km_minor", amount(tariff.per_km_minor)),
        ("steps", tariff.steps.as_deref().map(tables::steps)),
        ("per_minute_minor", amount(tariff.per_minute_minor)),
        ("minimum_minor", amount(tariff.minimum_minor)),
        ("surcharge_minor", amount(tariff.surcharge_minor)),
        ("surcharge", share),
        ("price_minor", amount(tariff.price_minor)),
    ]
}
