//! The text of `options.toml`. Only the values that differ are changed in it.

use std::path::PathBuf;

use anyhow::Context as _;
use serde::{Deserialize as _, Deserializer, de::Error as _};
use toml_edit::{DocumentMut, Item, TableLike, Value};

use super::OptionsFile;
use crate::settings::ServiceSetting;

/// A new file. Its `city` only holds the place below the comment.
const TEMPLATE: &str = r#"# The options of this city. `hexcab up --dir` reads this file at each start, and saves the flags
# that you give it here. A change takes effect at the next start. `hexcab up --help` explains:
#
#   city        a built-in city, or the full path of a directory with a city.toml
#   public_url  the address at which phones reach the city, such as "https://taxi.example"
#   stack, data, forecast, policy, otlp
city = "sf"

# Fixed ports on 127.0.0.1, such as gateway_port = 8080. The others are chosen at each start.
[ports]

# Settings of single services, one in each line, such as "identity.sender.kind" = "http".
[set]
"#;

/// The keys at the top of the file, with their values.
pub(super) fn values(options: &OptionsFile) -> [(&'static str, Option<Value>); 7] {
    let path = |path: &Option<PathBuf>| path.as_ref().map(|path| path.display().to_string());
    [
        ("city", options.city.clone()),
        (
            "public_url",
            options.public_url.as_ref().map(ToString::to_string),
        ),
        ("stack", options.stack.map(|stack| stack.name().to_owned())),
        ("data", path(&options.data)),
        ("forecast", path(&options.forecast)),
        ("policy", options.policy.clone()),
        ("otlp", options.otlp.clone()),
    ]
    .map(|(key, text)| (key, text.map(Value::from)))
}

/// Changes the text of a file with the options `old`, so that it has the options `new`.
pub(super) fn changed(text: &str, old: &OptionsFile, new: &OptionsFile) -> anyhow::Result<String> {
    let mut document: DocumentMut = if text.is_empty() { TEMPLATE } else { text }.parse()?;
    let number = |port: Option<u16>| port.map(|port| Value::from(i64::from(port)));
    for (key, value) in values(new) {
        put(document.as_table_mut(), key, value);
    }
    let last_port = number(new.last_gateway_port);
    put(document.as_table_mut(), "last_gateway_port", last_port);
    let mut ports = new.ports;
    for (flag, port) in ports.by_flag() {
        let key = flag.replace('-', "_");
        put(table(&mut document, "ports")?, &key, number(*port));
    }
    let set = table(&mut document, "set")?;
    for gone in old.settings.iter().filter(|it| !new.settings.contains(it)) {
        remove(set, &gone.key());
    }
    for added in new.settings.iter().filter(|it| !old.settings.contains(it)) {
        put(set, &added.key(), Some(added.value.as_str().into()));
    }
    Ok(document.to_string())
}

fn table<'a>(document: &'a mut DocumentMut, name: &str) -> anyhow::Result<&'a mut dyn TableLike> {
    document
        .entry(name)
        .or_insert_with(toml_edit::table)
        .as_table_like_mut()
        .with_context(|| format!("{name} must be a table"))
}

/// Sets or removes a key. The comments around a key that stays are kept.
fn put(table: &mut dyn TableLike, key: &str, value: Option<Value>) {
    let Some(mut value) = value else {
        table.remove(key);
        return;
    };
    if let Some(old) = table.get_mut(key).and_then(Item::as_value_mut) {
        *value.decor_mut() = old.decor().clone();
        *old = value;
    } else {
        table.insert(key, Item::Value(value));
    }
}

/// Removes a setting. Without quotes, each dot of its key begins a table.
fn remove(table: &mut dyn TableLike, key: &str) {
    table.remove(key);
    for (at, _) in key.match_indices('.') {
        if let Some(inner) = table.get_mut(&key[..at]).and_then(Item::as_table_like_mut) {
            remove(inner, &key[at + 1..]);
        }
    }
}

/// Reads the table `set`. Keys may have quotes or not, and values may be numbers or lists, too.
pub(super) fn settings<'de, D: Deserializer<'de>>(
    from: D,
) -> Result<Vec<ServiceSetting>, D::Error> {
    let mut settings = Vec::new();
    flatten("", toml::Table::deserialize(from)?, &mut settings).map_err(D::Error::custom)?;
    Ok(settings)
}

fn flatten(prefix: &str, table: toml::Table, into: &mut Vec<ServiceSetting>) -> Result<(), String> {
    for (name, value) in table {
        let key = format!("{prefix}{name}");
        if let toml::Value::Table(inner) = value {
            flatten(&format!("{key}."), inner, into)?;
            continue;
        }
        let text = value
            .as_str()
            .map_or_else(|| value.to_string(), str::to_owned);
        let setting = format!("{key}={text}").parse();
        into.push(setting.map_err(|usage| format!("{key} in [set]: {usage}"))?);
    }
    Ok(())
}
