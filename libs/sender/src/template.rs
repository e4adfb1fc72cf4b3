//! Texts with placeholders, such as `{code}`.
//!
//! The body of a request is written as JSON and read as such before anything is filled in. So a
//! value can never change the structure of the body, whatever characters it contains.

use serde_json::Value;

pub type Values<'a> = [(&'static str, &'a str)];

/// The text has a placeholder without a value.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("has the unknown placeholder {{{name}}}; known are {known}")]
pub struct PlaceholderUnknown {
    name: String,
    known: String,
}

/// Checks that all placeholders of a text are known.
///
/// # Errors
/// If one is not.
pub fn check(text: &str, known: &[&str]) -> Result<(), PlaceholderUnknown> {
    let mut names = placeholders(text).into_iter();
    match names.find(|name| !known.contains(name)) {
        None => Ok(()),
        Some(name) => Err(PlaceholderUnknown {
            name: name.to_owned(),
            known: known
                .iter()
                .map(|name| format!("{{{name}}}"))
                .collect::<Vec<_>>()
                .join(", "),
        }),
    }
}

/// Replaces the placeholders. Placeholders in the values stay as they are.
pub fn fill(text: &str, values: &Values<'_>) -> String {
    let mut filled = String::with_capacity(text.len());
    for (before, name) in parts(text) {
        filled.push_str(before);
        let value = name.and_then(|name| values.iter().find(|(known, _)| *known == name));
        filled.push_str(value.map_or("", |(_, value)| value));
    }
    filled
}

/// Replaces the placeholders in all texts of a JSON value.
pub(crate) fn fill_json(template: &Value, values: &Values<'_>) -> Value {
    match template {
        Value::String(text) => Value::String(fill(text, values)),
        Value::Array(items) => items.iter().map(|item| fill_json(item, values)).collect(),
        Value::Object(fields) => fields
            .iter()
            .map(|(name, value)| (name.clone(), fill_json(value, values)))
            .collect(),
        Value::Null | Value::Bool(_) | Value::Number(_) => template.clone(),
    }
}

pub(crate) fn texts(template: &Value) -> Vec<&str> {
    match template {
        Value::String(text) => vec![text],
        Value::Array(items) => items.iter().flat_map(texts).collect(),
        Value::Object(fields) => fields.values().flat_map(texts).collect(),
        Value::Null | Value::Bool(_) | Value::Number(_) => Vec::new(),
    }
}

pub fn placeholders(text: &str) -> Vec<&str> {
    parts(text)
        .into_iter()
        .filter_map(|(_, name)| name)
        .collect()
}

/// Splits a text into pieces that are each followed by a placeholder, except for the last one.
/// Braces around anything else than a name are ordinary characters.
fn parts(text: &str) -> Vec<(&str, Option<&str>)> {
    let mut parts = Vec::new();
    let mut begin = 0;
    let mut at = 0;
    while let Some(open) = text[at..].find('{').map(|found| at + found) {
        at = open + 1;
        let Some(length) = text[at..].find('}') else {
            break;
        };
        let name = &text[at..at + length];
        let is_name = !name.is_empty()
            && name
                .bytes()
                .all(|one| one.is_ascii_lowercase() || one == b'_');
        if is_name {
            parts.push((&text[begin..open], Some(name)));
            at += length + 1;
            begin = at;
        }
    }
    parts.push((&text[begin..], None));
    parts
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    const VALUES: &Values<'_> = &[("code", "123456"), ("text", "\"quoted\" {code}\n")];

    #[test]
    fn placeholders_are_replaced_once() {
        for (text, expected) in [
            ("{code} is your code", "123456 is your code"),
            ("{{code}}", "{123456}"),
            ("{text}", "\"quoted\" {code}\n"),
            ("{ code } {} {Code} {", "{ code } {} {Code} {"),
            ("é{code}é", "é123456é"),
            ("", ""),
        ] {
            assert_eq!(fill(text, VALUES), expected, "{text}");
        }
    }

    #[test]
    fn a_value_cannot_change_the_structure_of_a_body() {
        let template =
            json!({"to": ["{code}"], "message": {"body": "{text}"}, "flash": false, "ttl": 300});
        let filled = fill_json(&template, VALUES);
        let sent: Value = serde_json::from_str(&filled.to_string()).unwrap();
        let body = "\"quoted\" {code}\n";
        let expected =
            json!({"to": ["123456"], "message": {"body": body}, "flash": false, "ttl": 300});
        assert_eq!(sent, expected);
        assert_eq!(texts(&template), ["{text}", "{code}"]);
    }

    #[test]
    fn an_unknown_placeholder_is_named() {
        assert_eq!(check("{code} {{code}} { x }", &["code"]), Ok(()));
        let error = check("{code} {kode}", &["code", "text"]).unwrap_err();
        let expected = "has the unknown placeholder {kode}; known are {code}, {text}";
        assert_eq!(error.to_string(), expected);
    }
}
