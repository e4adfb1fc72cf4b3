//! The rules for routes and WebSocket messages: every request of a released client stays valid,
//! and every field that it reads keeps its type. Responses may gain fields and enum values.

use serde_json::Value;

use crate::fields::{Field, Fields};

/// Describes each broken rule for which the release's `notes` have no upgrade step.
pub(crate) fn breaks(released: &Fields, present: &Fields, notes: &str) -> Vec<String> {
    let mut breaks = Vec::new();
    for (path, before) in released.iter().filter(|(path, _)| !is_named(path, notes)) {
        let changes = match present.get(path) {
            Some(now) if before.is_input => input_changes(before, now),
            Some(now) => output_changes(before, now),
            None if has_parent(present, path) => vec!["was removed".to_owned()],
            None => continue,
        };
        for change in changes.iter().filter(|change| !is_announced(change, notes)) {
            breaks.push(format!("{} {change}; restore it", path.join(" > ")));
        }
    }
    for (path, now) in present.iter().filter(|(path, _)| !is_named(path, notes)) {
        let was_required = released.get(path).is_some_and(|before| before.is_required);
        if now.is_input && now.is_required && !was_required && has_parent(released, path) {
            breaks.push(format!(
                "{} is required; make it optional",
                path.join(" > ")
            ));
        }
    }
    breaks
}

/// Whether one line names both the route and the field.
fn is_named(path: &[String], notes: &str) -> bool {
    let names = [path.first(), path.last()].map(|name| name.map(|name| format!("`{name}`")));
    notes
        .lines()
        .any(|line| names.iter().flatten().all(|name| line.contains(name)) && path.len() > 1)
}

/// Whether the notes say that a lost value is gone.
fn is_announced(change: &str, notes: &str) -> bool {
    change
        .strip_prefix("has lost the value ")
        .is_some_and(|value| notes.contains(&format!("`{}` is gone", value.trim_matches('"'))))
}

fn has_parent(fields: &Fields, path: &[String]) -> bool {
    path.split_last()
        .is_some_and(|(_, parent)| parent.is_empty() || fields.contains_key(parent))
}

fn input_changes(before: &Field, now: &Field) -> Vec<String> {
    let mut changes = lost_values(before, now);
    if !allows_types(now, before) {
        changes.push(format!(
            "accepts {:?} instead of {:?}",
            now.types, before.types
        ));
    }
    if before.values.is_empty() && !now.values.is_empty() {
        changes.push("has become an enum".to_owned());
    }
    for (keyword, value) in &now.keywords {
        if affects_requests(keyword, before.keywords.get(keyword), value) {
            changes.push(format!("has a new `{keyword}` of {value}"));
        }
    }
    changes
}

fn affects_requests(keyword: &str, before: Option<&Value>, now: &Value) -> bool {
    match before {
        None => keyword != "default",
        Some(before) if keyword.starts_with("min") => now.as_f64() > before.as_f64(),
        Some(before) if keyword.starts_with("max") => now.as_f64() < before.as_f64(),
        Some(before) => now != before,
    }
}

fn output_changes(before: &Field, now: &Field) -> Vec<String> {
    let mut changes = lost_values(before, now);
    if !allows_types(before, now) {
        changes.push(format!(
            "returns {:?} instead of {:?}",
            now.types, before.types
        ));
    }
    if before.is_required && !now.is_required {
        changes.push("has become optional".to_owned());
    }
    if let Some(format) = before.keywords.get("format")
        && now.keywords.get("format") != Some(format)
    {
        changes.push(format!("has lost the format {format}"));
    }
    changes
}

fn lost_values(before: &Field, now: &Field) -> Vec<String> {
    if now.values.is_empty() {
        return Vec::new();
    }
    before
        .values
        .difference(&now.values)
        .map(|value| format!("has lost the value {value}"))
        .collect()
}

fn allows_types(reader: &Field, writer: &Field) -> bool {
    reader.types.is_empty() || (!writer.types.is_empty() && writer.types.is_subset(&reader.types))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fields;

    const RELEASED: &str = r##"{
      "openapi": {
        "paths": {"/v1/trips": {"post": {
          "x-access": {"rider": "own"},
          "parameters": [{"in": "query", "name": "limit", "required": false,
                          "schema": {"type": "integer", "minimum": 1, "default": 20}}],
          "requestBody": {"required": true, "content": {"application/json": {"schema": {
            "required": ["pay"],
            "properties": {
              "key": {"format": "uuid"},
              "note": {"type": ["string", "null"], "maxLength": 200},
              "pay": {"oneOf": [{"properties": {"by": {"const": "CASH"}}, "required": ["by"]}]}
            }}}}},
          "responses": {
            "201": {"content": {"application/json": {"schema": {"$ref": "#/components/Trip"}}}},
            "409": {"content": {"application/json": {"schema": {"enum": ["QUOTE_USED"]}}}}
          }}}},
        "components": {"Trip": {"type": "object", "required": ["fare"], "properties": {
          "fare": {"type": "number", "format": "double"},
          "states": {"items": {"enum": ["OPEN", "ENDED"]}},
          "next": {"anyOf": [{"$ref": "#/components/Trip"}, {"type": "null"}]}
        }}}
      },
      "asyncapi": {"operations": {"receive_driver": {
        "action": "receive", "channel": {"address": "/ws"},
        "messages": [{"name": "ping", "payload": {"properties": {"lat": {}}, "required": []}}]
      }}}
    }"##;

    /// The arguments have single quotes in place of JSON's double ones.
    fn breaks_after(from: &str, to: &str, notes: &str) -> Vec<String> {
        let changed = RELEASED.replace(&from.replace('\'', "\""), &to.replace('\'', "\""));
        assert_ne!(changed, RELEASED, "{from}");
        let [released, present] =
            [RELEASED, &changed].map(|json| fields::read(&serde_json::from_str(json).unwrap()));
        breaks(&released, &present, notes)
    }

    #[test]
    fn each_change_that_breaks_a_client_is_named_once() {
        for (from, to, expected) in [
            ("'post'", "'put'", "POST /v1/trips was removed"),
            ("'rider'", "'driver'", "access as rider was removed"),
            ("'limit'", "'count'", "query limit was removed"),
            ("false", "true", "query limit is required"),
            ("'minimum': 1", "'minimum': 2", "`minimum` of 2"),
            ("'default': 20", "'default': 10", "`default` of 10"),
            ("200", "100", "note has a new `maxLength`"),
            ("200", "200, 'pattern': 'a'", "note has a new `pattern`"),
            ("200", "200, 'enum': ['a']", "note has become an enum"),
            ("['string', 'null']", "'string'", "note accepts"),
            ("['pay']", "['pay', 'tip']", "tip is required"),
            ("CASH", "COINS", "variant CASH was removed"),
            ("'201'", "'200'", "201 was removed"),
            ("QUOTE_USED", "USED", "lost the value \"QUOTE_USED\""),
            ("'fare'", "'price'", "fare was removed"),
            ("['fare']", "[]", "fare has become optional"),
            ("'number'", "['number', 'null']", "fare returns"),
            ("double", "float", "fare has lost the format"),
            ("ENDED", "DONE", "states > * has lost the value"),
            ("'ping'", "'position'", "/ws receives ping was removed"),
            ("[]", "['lat']", "ping > lat is required"),
        ] {
            let found = breaks_after(from, to, "");
            assert!(
                found.len() == 1 && found[0].contains(expected),
                "{to}: {found:?}"
            );
        }
    }

    #[test]
    fn an_upgrade_step_excuses_only_the_field_that_it_names() {
        let notes = "- `POST /v1/trips` needs `key`.\n- `note` is unchanged.";
        assert_eq!(breaks_after("['pay']", "['pay', 'key']", notes), [""; 0]);
        assert_eq!(breaks_after("['pay']", "['pay', 'note']", notes).len(), 1);
        assert_eq!(breaks_after("'post'", "'put'", notes).len(), 1);
        let notes = "The reason `QUOTE_USED` is gone.";
        assert_eq!(breaks_after("QUOTE_USED", "USED", notes), [""; 0]);
        assert_eq!(breaks_after("ENDED", "DONE", notes).len(), 1);
    }

    #[test]
    fn additions_wider_limits_and_renamed_schemas_are_compatible() {
        for (from, to) in [
            ("Trip", "Ride"),
            ("200", "300"),
            ("'format': 'uuid'", "'minLength': 1, 'maxLength': 255"),
            ("['pay']", "[]"),
            ("'note':", "'stop': {'required': ['lat']}, 'note':"),
            ("'oneOf': [", "'oneOf': [{'required': ['card']}, "),
            ("['fare']", "['tax', 'fare']"),
            ("'ENDED'", "'ENDED', 'PAID'"),
            (
                "'enum': ['QUOTE_USED']",
                "'oneOf': [{'const': 'QUOTE_USED'}]",
            ),
        ] {
            assert_eq!(breaks_after(from, to, ""), [""; 0], "{to}");
        }
    }
}
