//! Writes values and tables into a TOML document, and keeps the comments around them.

use toml_edit::{Array, ArrayOfTables, InlineTable, Item, Table, TableLike, Value};

use super::{DistanceStepView, Refusal, invalid};

/// Shares up to this many basis points look like percent, and `city.toml` refuses them as numbers.
const UNCLEAR_SHARE_MAX: i64 = 100;

/// Sets a value. The comments above and behind an old one stay.
pub(super) fn set(table: &mut dyn TableLike, name: &str, mut value: Value) {
    if let Some(old) = table.get_mut(name).and_then(Item::as_value_mut) {
        *value.decor_mut() = old.decor().clone();
        *old = value;
    } else {
        table.insert(name, Item::Value(value));
    }
}

/// The table with this name. It is created if there is none.
pub(super) fn table<'a>(
    parent: &'a mut dyn TableLike,
    name: &str,
) -> Result<&'a mut dyn TableLike, Refusal> {
    if !parent.contains_key(name) {
        // It is the only form that fits into every other table.
        parent.insert(name, Item::Value(InlineTable::new().into()));
    }
    let found = parent.get_mut(name).and_then(Item::as_table_like_mut);
    found.ok_or_else(|| invalid(format!("{name} is not a table")))
}

/// The list of tables with this name, in the form `[[name]]`. It is created if there is none.
pub(super) fn list<'a>(
    parent: &'a mut Table,
    name: &str,
) -> Result<&'a mut ArrayOfTables, Refusal> {
    if !parent.contains_array_of_tables(name) {
        // In a checked file it is missing, empty, or a list of inline tables.
        let inline = parent.remove(name);
        let tables = inline.and_then(|item| item.into_array_of_tables().ok());
        parent.insert(name, Item::ArrayOfTables(tables.unwrap_or_default()));
    }
    let found = parent.get_mut(name).and_then(Item::as_array_of_tables_mut);
    found.ok_or_else(|| invalid(format!("{name} is not a list")))
}

/// Inserts a table that has no tables in it.
pub(super) fn insert(list: &mut ArrayOfTables, index: usize, mut table: Table) {
    // Tables are written by their positions. One without a position follows the table before it.
    table.set_position(list.get(index).and_then(Table::position));
    list.insert(index, table);
}

pub(super) fn share(basis_points: i64) -> Value {
    if (1..=UNCLEAR_SHARE_MAX).contains(&basis_points) {
        format!("{}.{:02} %", basis_points / 100, basis_points % 100).into()
    } else {
        basis_points.into()
    }
}

pub(super) fn steps(steps: &[DistanceStepView]) -> Value {
    let step = |step: &DistanceStepView| {
        InlineTable::from_iter([
            ("from_m", i64::from(step.from_m)),
            ("per_km_minor", step.per_km_minor),
        ])
    };
    steps.iter().map(step).collect::<Array>().into()
}
