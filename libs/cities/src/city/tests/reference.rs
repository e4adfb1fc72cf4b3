//! Generates the reference of `city.toml` from the rules' doc comments. The defaults are those that
//! the parser fills in.

use std::path::Path;

use hexcab_fixtures::{
    fields::{Field, Structs},
    generated::{assert_current, row},
};
use toml::Value;

use super::{City, SF};

/// The optional tables that San Francisco lacks.
const OTHER_TABLES: &str = r#"
    [dispatch.experiment]
    id = "a"
    arms = ["batched", "swaps"]
    period_s = 1
    cell_resolution = 6
    seed = 1
    [[tariffs]]
    name = "A"
    steps = [{ from_m = 1, per_km_minor = 1 }]
    [[queues]]
    id = "a"
    name = "A"
    waiting = { lat = 0.0, lon = 0.0, radius_m = 1 }
    pickups = { lat = 0.0, lon = 0.0, radius_m = 1 }
    [[needs]]
    id = "a"
    names = { en = "A" }
    [[extras]]
    id = "a"
    name = "A"
    max_minor = 1
"#;
const OTHER_TABLES_OF_A_PRODUCT: &str = "
    steps = [{ from_m = 1, per_km_minor = 1 }]
    tax_rates = [{ tax = 700 }]
    [products.meter]
";

/// The value at this path. Of a list of tables, it takes the first.
fn find<'a>(value: &'a mut Value, path: &str) -> Option<&'a mut Value> {
    path.split('.')
        .filter(|name| !name.is_empty())
        .try_fold(value, |parent, name| {
            let child = parent.get_mut(name)?;
            if child.get(0).is_some_and(Value::is_table) {
                child.get_mut(0)
            } else {
                Some(child)
            }
        })
}

/// Leaves the field out of a complete file, and returns what the parser makes of that.
fn default_value(complete: &Value, key: &str) -> String {
    let (parent, name) = key.rsplit_once('.').unwrap_or(("", key));
    let mut file = complete.clone();
    if let Some(table) = find(&mut file, parent).and_then(Value::as_table_mut) {
        table.remove(name);
    }
    let Ok(city) = toml::from_str::<City>(&toml::to_string(&file).unwrap()) else {
        return "required".to_owned();
    };
    let mut parsed = Value::try_from(city).unwrap();
    find(&mut parsed, key)
        .map(|value| value.to_string())
        .filter(|text| !["\"\"", "[]", "{}"].contains(&text.as_str()))
        .map_or_else(String::new, |text| format!("`{text}`"))
}

/// A table with the plain fields, and a section for each of the others.
fn write_fields(page: &mut String, fields: &[Field], complete: &Value) {
    page.push_str("| field | default | description |\n|---|---|---|\n");
    for field in fields.iter().filter(|field| field.fields.is_empty()) {
        let key = format!("`{}`", field.key);
        let default = default_value(complete, &field.key);
        page.push_str(&row(&[&key, &default, &field.description]));
    }
    for table in fields.iter().filter(|field| !field.fields.is_empty()) {
        let level = if table.key.contains('.') { "###" } else { "##" };
        let heading = format!("\n{level} `{}`\n{}\n\n", table.key, table.description);
        page.push_str(&heading);
        write_fields(page, &table.fields, complete);
    }
}

#[test]
fn the_reference_describes_every_field() {
    let mut structs = Structs::default();
    let sources = Path::new(env!("CARGO_MANIFEST_DIR")).join("src");
    structs.read(&sources).unwrap();
    let fields = structs.fields("City");
    for field in fields.iter().flat_map(Field::flatten) {
        let key = &field.key;
        assert!(!field.description.is_empty(), "{key} needs a doc comment");
    }
    let second_product = "\n[[products]]\nid = \"xl\"";
    let text = SF.replacen(
        second_product,
        &format!("{OTHER_TABLES_OF_A_PRODUCT}{second_product}"),
        1,
    );
    let complete: Value = toml::from_str(&format!("{text}{OTHER_TABLES}")).unwrap();
    complete.clone().try_into::<City>().unwrap();
    let mut page = "\n## Top level\n".to_owned();
    write_fields(&mut page, &fields, &complete);
    assert_current("docs/reference/city-toml.md", &page);
}
