//! The rules of a city one by one, with what `docs/reference/city-toml.md` says about them, so that people
//! can read and change them.

use toml::Value;

use super::{City, CityError, percent};

/// A test generates this page from the doc comments, which do not exist at run time.
const PAGE: &str = include_str!("../../../../docs/reference/city-toml.md");

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Rule {
    /// Its place in `city.toml`. For a product it contains the product's id:
    /// `products.xl.fare.base_minor`.
    pub key: String,
    /// The value as text, without quotation marks.
    pub value: String,
    pub description: String,
}

impl City {
    /// All rules, sorted by their name. Rules without a value are left out.
    ///
    /// # Errors
    /// If a rule cannot be written as TOML.
    pub fn rules(&self) -> Result<Vec<Rule>, CityError> {
        let mut rules = Vec::new();
        add(&mut rules, "", "", &toml_of(self)?);
        Ok(rules)
    }

    /// A copy with other values for some rules, by their [`Rule::key`].
    ///
    /// # Errors
    /// If there is no such rule, or the value is not valid. The error names the rule.
    pub fn with_changes(&self, changes: &[(String, String)]) -> Result<Self, CityError> {
        let mut city = toml_of(self)?;
        for (key, value) in changes {
            let problem = |problem: &str| changed(format!("{key} {problem}"));
            let place = find(&mut city, key).ok_or_else(|| problem("does not exist"))?;
            let is_share = key.rsplit('.').next().is_some_and(percent::is_field);
            let parsed = if is_share {
                Some(parse_share(value))
            } else {
                parse(place, value)
            };
            *place = parsed.ok_or_else(|| {
                problem(&format!(
                    "must be of the type {}, but is {value:?}",
                    place.type_str()
                ))
            })?;
        }
        // A line of the written text would mean nothing to the reader.
        Self::checked_as_new(&written(&city)?).map_err(|problem| changed(problem.text))
    }

    /// The text of a `city.toml` with these rules.
    ///
    /// # Errors
    /// If a rule cannot be written as TOML.
    pub fn to_toml(&self) -> Result<String, CityError> {
        written(&toml_of(self)?)
    }
}

fn toml_of(city: &City) -> Result<Value, CityError> {
    let mut rules = Value::try_from(city).map_err(not_writable)?;
    percent::clarify(&mut rules);
    Ok(rules)
}

fn written(city: &Value) -> Result<String, CityError> {
    toml::to_string(city).map_err(not_writable)
}

fn not_writable(error: toml::ser::Error) -> CityError {
    changed(format!("a rule cannot be written as TOML: {error}"))
}

fn changed(problem: String) -> CityError {
    CityError::Invalid {
        place: "the changed rules".to_owned(),
        problem,
    }
}

/// Adds the rules below `key`. `described` is the name on the page, which has no ids of products.
fn add(rules: &mut Vec<Rule>, key: &str, described: &str, value: &Value) {
    let below = |before: &str, name: &str| match before {
        "" => name.to_owned(),
        before => format!("{before}.{name}"),
    };
    match value {
        Value::Table(fields) => {
            for (name, field) in fields {
                add(rules, &below(key, name), &below(described, name), field);
            }
        }
        Value::Array(items) if items.iter().any(Value::is_table) => {
            for item in items {
                add(rules, &below(key, &id(item)), described, item);
            }
        }
        Value::String(_)
        | Value::Integer(_)
        | Value::Float(_)
        | Value::Boolean(_)
        | Value::Datetime(_)
        | Value::Array(_) => rules.push(Rule {
            key: key.to_owned(),
            value: text(value),
            description: description(described),
        }),
    }
}

/// What identifies an item of a list: the id of a product, the name of a tariff, the date of a
/// change, the distance of a step, or the conditions of a tax rate.
fn id(item: &Value) -> String {
    let part = |name: &str| item.get(name).map(text);
    ["id", "name", "from", "from_m"]
        .into_iter()
        .find_map(part)
        .unwrap_or_else(|| {
            let conditions: Vec<String> =
                ["within", "above_m"].into_iter().filter_map(part).collect();
            conditions.join("-")
        })
}

fn text(value: &Value) -> String {
    match value {
        Value::String(text) => text.clone(),
        Value::Array(items) => items.iter().map(text).collect::<Vec<_>>().join(", "),
        Value::Integer(_)
        | Value::Float(_)
        | Value::Boolean(_)
        | Value::Datetime(_)
        | Value::Table(_) => value.to_string(),
    }
}

/// The last column of the row about a field, or else about the field that contains it, such as
/// `needs.names` for `needs.names.en`.
fn description(field: &str) -> String {
    let start = format!("| `{field}` |");
    match PAGE.lines().find(|line| line.starts_with(&start)) {
        Some(row) => {
            let last_column = row.rsplit('|').nth(1).unwrap_or_default();
            last_column.trim().replace('`', "")
        }
        None => field
            .rsplit_once('.')
            .map_or_else(String::new, |(parent, _)| description(parent)),
    }
}

fn find<'a>(city: &'a mut Value, key: &str) -> Option<&'a mut Value> {
    let mut place = city;
    for name in key.split('.') {
        place = match place {
            Value::Table(fields) => fields.get_mut(name)?,
            Value::Array(items) => items.iter_mut().find(|item| id(item) == name)?,
            Value::String(_)
            | Value::Integer(_)
            | Value::Float(_)
            | Value::Boolean(_)
            | Value::Datetime(_) => return None,
        };
    }
    (!place.is_table() && !place.is_array()).then_some(place)
}

/// Reads a share, which is a number or a text such as `19 %`.
fn parse_share(text: &str) -> Value {
    text.trim()
        .parse()
        .map_or_else(|_| Value::String(text.to_owned()), Value::Integer)
}

/// Reads a value of the same type.
fn parse(like: &Value, text: &str) -> Option<Value> {
    let text = text.trim();
    match like {
        Value::Integer(_) => text.parse().ok().map(Value::Integer),
        Value::Float(_) => text.parse().ok().map(Value::Float),
        Value::Boolean(_) => text.parse().ok().map(Value::Boolean),
        Value::String(_) => Some(Value::String(text.to_owned())),
        Value::Datetime(_) | Value::Array(_) | Value::Table(_) => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn change(key: &str, value: &str) -> Result<City, String> {
        let city = City::built_in("sf").unwrap();
        let changes = [(key.to_owned(), value.to_owned())];
        city.with_changes(&changes)
            .map_err(|error| error.to_string())
    }

    #[test]
    fn every_rule_has_a_value_and_a_description() {
        let rules = City::built_in("sf").unwrap().rules().unwrap();
        for rule in &rules {
            assert!(!rule.description.is_empty(), "{rule:?}");
        }
        let fare = rules
            .iter()
            .find(|rule| rule.key == "products.xl.fare.base_minor")
            .unwrap();
        assert_eq!(
            (fare.value.as_str(), fare.description.as_str()),
            ("385", "The base fare of every ride.")
        );
    }

    #[test]
    fn rules_can_be_changed_to_valid_values() {
        let city = City::built_in("sf").unwrap();
        assert_eq!(City::parse("", &city.to_toml().unwrap()).unwrap(), city);
        let changed = change("products.xl.fare.base_minor", " 400 ").unwrap();
        assert_eq!(changed.products[1].fare.base_minor, 400);
        assert_eq!(
            change("dispatch.policy", "batched")
                .unwrap()
                .dispatch
                .policy
                .as_str(),
            "batched"
        );
        for (key, value, problem) in [
            (
                "dispatch.windows_ms",
                "1",
                "dispatch.windows_ms does not exist",
            ),
            ("dispatch", "1", "dispatch does not exist"),
            (
                "dispatch.window_ms",
                "soon",
                "dispatch.window_ms must be of the type integer",
            ),
            (
                "dispatch.max_position_age_s",
                "999",
                "dispatch.max_position_age_s must",
            ),
        ] {
            let error = change(key, value).unwrap_err();
            assert!(error.contains(problem), "{error}");
        }
    }
}
