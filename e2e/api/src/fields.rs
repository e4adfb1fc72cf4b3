//! Flattens the gateway's OpenAPI and AsyncAPI documents into a list of routes and their fields.
//!
//! References are resolved, so a schema's name and the way it is composed do not matter.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

/// The keywords of JSON Schema that [`Field::keywords`] keeps.
const KEYWORDS: [&str; 9] = [
    "default",
    "format",
    "pattern",
    "minimum",
    "maximum",
    "minLength",
    "maxLength",
    "minItems",
    "maxItems",
];
const UUID_LENGTH: u8 = 36;

/// Each field by its path, such as `["POST /v1/quotes", "body", "application/json", "city"]`.
pub(crate) type Fields = BTreeMap<Vec<String>, Field>;

/// A route, message, parameter, body, property or variant.
#[derive(Default)]
pub(crate) struct Field {
    /// Whether the client sends it.
    pub is_input: bool,
    pub is_required: bool,
    /// Empty if every type is allowed.
    pub types: BTreeSet<String>,
    /// Empty if it is not an enum.
    pub values: BTreeSet<String>,
    pub keywords: BTreeMap<&'static str, Value>,
}

/// `reference` has the two documents, as `openapi` and `asyncapi`.
pub(crate) fn read(reference: &Value) -> Fields {
    let mut reader = Reader {
        document: &reference["openapi"],
        is_input: false,
        open_references: Vec::new(),
        fields: Fields::new(),
    };
    for (route, methods) in entries(&reader.document["paths"]) {
        for (method, operation) in entries(methods) {
            let path = [format!("{} {route}", method.to_uppercase())];
            reader.add_request(&path, operation);
            reader.add_responses(&path, operation);
        }
    }
    reader.document = &reference["asyncapi"];
    for (_, operation) in entries(&reader.document["operations"]) {
        reader.add_messages(operation);
    }
    reader.fields
}

struct Reader<'a> {
    document: &'a Value,
    is_input: bool,
    /// The schemas that contain the present one. A schema can contain itself.
    open_references: Vec<&'a str>,
    fields: Fields,
}

impl<'a> Reader<'a> {
    fn add_request(&mut self, route: &[String], operation: &'a Value) {
        self.is_input = true;
        self.field(route);
        for (role, _) in entries(&operation["x-access"]) {
            self.field(&child(route, &format!("access as {role}")));
        }
        for parameter in list(&operation["parameters"]) {
            let name = format!("{} {}", text(&parameter["in"]), text(&parameter["name"]));
            let path = child(route, &name);
            self.field(&path).is_required = parameter["required"] == true;
            self.add_schema(&path, &parameter["schema"]);
        }
        if let Some(body) = operation.get("requestBody") {
            let path = child(route, "body");
            self.field(&path).is_required = body["required"] == true;
            self.add_content(&path, body);
        }
    }

    fn add_responses(&mut self, route: &[String], operation: &'a Value) {
        self.is_input = false;
        for (status, response) in entries(&operation["responses"]) {
            // A route may stop failing in some way, so the errors of all routes are merged. A
            // reason that is renamed is still missing there.
            let path = if status.starts_with(['4', '5']) {
                vec![format!("error {status}")]
            } else {
                child(route, status)
            };
            self.field(&path);
            self.add_content(&path, self.resolve(response));
        }
    }

    fn add_messages(&mut self, operation: &'a Value) {
        let action = text(&operation["action"]);
        let address = text(&self.resolve(&operation["channel"])["address"]);
        self.is_input = action == "receive";
        for message in list(&operation["messages"]) {
            let message = self.resolve(message);
            let path = [format!("{address} {action}s {}", text(&message["name"]))];
            self.add_schema(&path, &message["payload"]);
        }
    }

    fn add_content(&mut self, path: &[String], body: &'a Value) {
        for (media_type, content) in entries(&body["content"]) {
            self.add_schema(&child(path, media_type), &content["schema"]);
        }
    }

    fn add_schema(&mut self, path: &[String], schema: &'a Value) {
        self.field(path).merge(schema);
        if let Some(reference) = schema["$ref"].as_str()
            && !self.open_references.contains(&reference)
        {
            self.open_references.push(reference);
            self.add_schema(path, self.resolve(schema));
            self.open_references.pop();
        }
        for part in list(&schema["allOf"]) {
            self.add_schema(path, part);
        }
        self.add_variants(path, schema);
        for (name, property) in entries(&schema["properties"]) {
            self.add_schema(&child(path, name), property);
        }
        for name in list(&schema["required"]) {
            self.field(&child(path, text(name))).is_required = true;
        }
        for keyword in ["items", "additionalProperties"] {
            if schema[keyword].is_object() {
                self.add_schema(&child(path, "*"), &schema[keyword]);
            }
        }
        // The two documents use different drafts for tuples.
        for (index, item) in list(&schema["prefixItems"])
            .chain(list(&schema["items"]))
            .enumerate()
        {
            self.add_schema(&child(path, &index.to_string()), item);
        }
    }

    fn add_variants(&mut self, path: &[String], schema: &'a Value) {
        let is_option = list(&schema["anyOf"])
            .filter(|it| it["type"] != "null")
            .count()
            == 1;
        for variant in list(&schema["oneOf"]).chain(list(&schema["anyOf"])) {
            match variant_name(self.resolve(variant)).filter(|_| !is_option) {
                Some(name) => {
                    self.field(path).types.insert("object".to_owned());
                    self.add_schema(&child(path, &format!("variant {name}")), variant);
                }
                None => self.add_schema(path, variant),
            }
        }
    }

    fn field(&mut self, path: &[String]) -> &mut Field {
        let field = self.fields.entry(path.to_vec()).or_default();
        field.is_input = self.is_input;
        field
    }

    fn resolve(&self, value: &'a Value) -> &'a Value {
        text(&value["$ref"])
            .strip_prefix('#')
            .and_then(|pointer| self.document.pointer(pointer))
            .unwrap_or(value)
    }
}

impl Field {
    fn merge(&mut self, schema: &Value) {
        let types = list(&schema["type"])
            .map(text)
            .chain(schema["type"].as_str());
        self.types.extend(types.map(str::to_owned));
        let values = list(&schema["enum"]).chain(schema.get("const"));
        self.values
            .extend(values.filter(|it| !it.is_null()).map(Value::to_string));
        // A UUID may become any text whose limits allow this length.
        if schema["format"] == "uuid" {
            self.keywords.insert("minLength", UUID_LENGTH.into());
            self.keywords.insert("maxLength", UUID_LENGTH.into());
        }
        for keyword in KEYWORDS {
            if !schema[keyword].is_null() {
                self.keywords.insert(keyword, schema[keyword].clone());
            }
        }
    }
}

/// The value of an object's tag, or else the name of its first required property.
fn variant_name(schema: &Value) -> Option<&str> {
    entries(&schema["properties"])
        .find_map(|(_, property)| property["const"].as_str())
        .or_else(|| schema["required"][0].as_str())
}

fn child(path: &[String], name: &str) -> Vec<String> {
    [path, &[name.to_owned()]].concat()
}

fn entries(value: &Value) -> impl Iterator<Item = (&String, &Value)> {
    value.as_object().into_iter().flatten()
}

fn list(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}
