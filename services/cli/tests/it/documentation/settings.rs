//! Generates the reference of the services' settings from their doc comments and `--print-config`.

use std::process::Command;

use hexcab_fixtures::{
    fields::{Field, Structs},
    generated::{assert_current, row},
};
use hexcab_stack::services::{Service, binaries, hexcab};
use hexcab_testkit::documentation::repository;
use serde_json::Value;

/// These groups are the same in every service that has them.
const COMMON: [&str; 4] = ["server", "postgres", "kafka", "telemetry"];
const TABLE_HEAD: &str = "| setting | default | description |\n|---|---|---|\n";

/// The settings of a service that is given none.
pub fn defaults(service: Service) -> Value {
    let output = Command::new(hexcab(&binaries().unwrap()).unwrap())
        .args(["service", service.program(), "--print-config"])
        .env_clear()
        .output()
        .unwrap();
    serde_json::from_slice(&output.stdout).unwrap()
}

fn fields(service: Service) -> Vec<Field> {
    let directory = if service == Service::Sandbox {
        "payment/sandbox"
    } else {
        service.name()
    };
    let mut structs = Structs::default();
    for sources in [&format!("services/{directory}/src"), "libs"] {
        structs.read(&repository().join(sources)).unwrap();
    }
    structs.fields("Config")
}

fn rows(field: &Field, defaults: &Value) -> String {
    let pointer = format!("/{}", field.key.replace('.', "/"));
    let value = defaults.pointer(&pointer);
    let default = match value.unwrap_or_else(|| panic!("{} is no setting", field.key)) {
        Value::Object(settings) => {
            assert_eq!(settings.len(), field.fields.len(), "{}", field.key);
            return field.fields.iter().map(|it| rows(it, defaults)).collect();
        }
        Value::Null => String::new(),
        // The second is a secret.
        Value::String(text) if text.is_empty() || text == "***" => String::new(),
        Value::String(text) => format!("`{text}`"),
        other @ (Value::Bool(_) | Value::Number(_) | Value::Array(_)) => format!("`{other}`"),
    };
    let key = format!("`{}`", field.key);
    assert!(!field.description.is_empty(), "{key} needs a doc comment");
    row(&[&key, &default, &field.description])
}

fn service_section(service: Service) -> String {
    let name = service.name();
    let defaults = defaults(service);
    let fields = fields(service);
    assert_eq!(fields.len(), defaults.as_object().unwrap().len(), "{name}");
    let mut common = Vec::new();
    let mut plain = String::new();
    let mut groups = String::new();
    for field in &fields {
        let key = field.key.as_str();
        let rows = rows(field, &defaults);
        if COMMON.contains(&key) {
            common.push(format!("[`{key}`](#{key})"));
        } else if defaults[key].is_object() {
            let description = &field.description;
            groups += &format!("\n### {name}: `{key}`\n{description}\n\n{TABLE_HEAD}{rows}");
        } else {
            plain += &rows;
        }
    }
    let common = common.join(", ");
    format!("\n## {name}\nIt also has the common settings {common}.\n\n{TABLE_HEAD}{plain}{groups}")
}

#[test]
fn the_reference_describes_every_setting() {
    let mut page = "\n## Common settings\n".to_owned();
    let defaults = defaults(Service::Trip);
    for group in fields(Service::Trip) {
        if COMMON.contains(&group.key.as_str()) {
            let rows = rows(&group, &defaults);
            page += &format!("\n### `{}`\n{TABLE_HEAD}{rows}", group.key);
        }
    }
    page.extend(Service::ALL.into_iter().rev().map(service_section));
    assert_current("docs/reference/settings.md", &page);
}
