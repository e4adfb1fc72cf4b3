//! Pairs the fields of a protobuf message with the properties of a JSON schema.

use std::collections::{BTreeMap, BTreeSet};

use prost_reflect::{FieldDescriptor, MessageDescriptor, MethodDescriptor};
use serde_json::Value;

/// Fields, and the other names that they can have in JSON.
const JSON_NAMES: &[(&str, &str)] = &[
    ("accept_time", "accepted_at"),
    ("arrive_time", "arrived_at"),
    ("caller_name", "name"),
    ("confirm_until_time", "confirm_until"),
    ("continue_time", "continue_at"),
    ("create_time", "created_at"),
    ("create_time", "at"),
    ("currency_code", "currency"),
    ("current_time", "now"),
    ("destination", "to"),
    ("details", "trip"),
    ("end_time", "ended_at"),
    ("expire_date", "expires_on"),
    ("expire_time", "expires_at"),
    ("extras", "costs"),
    ("fleet_title", "fleet_name"),
    ("issue_time", "issued_at"),
    ("keep_until_time", "kept_until"),
    ("lat_e7", "lat"),
    ("lon_e7", "lon"),
    ("luggage_count", "luggage"),
    ("name", "id"),
    ("no_show_time", "no_show_at"),
    ("note", "note_to_driver"),
    ("origin", "from"),
    ("paid_waiting_time", "paid_waiting_at"),
    ("passenger_count", "passengers"),
    ("pickup_time", "pickup_at"),
    ("record_time_ms", "recorded_at_ms"),
    ("request_expire_time", "request_expires_at"),
    ("request_id", "Idempotency-Key"),
    ("start", "code"),
    ("start_time", "started_at"),
    ("states", "state"),
    ("trip", "id"),
    ("trip_distance_m", "distance_m"),
    ("trip_duration_s", "duration_s"),
    ("update_time", "updated_at"),
    ("with_turns", "turns"),
];

type Properties<'a> = BTreeMap<&'a str, &'a Value>;

pub(super) struct Shape {
    pub(super) message: MessageDescriptor,
    pub(super) properties: Vec<Property>,
    /// Messages whose fields stand directly in the JSON object, such as a `LatLng`.
    pub(super) flattened: Vec<(FieldDescriptor, Shape)>,
}

pub(super) struct Property {
    pub(super) name: String,
    pub(super) field: FieldDescriptor,
    pub(super) shape: Option<Shape>,
    /// A UUID in JSON, and a resource name in protobuf.
    pub(super) is_id: bool,
    pub(super) is_nullable: bool,
}

pub(super) struct Operation {
    pub(super) request: Shape,
    pub(super) response: Shape,
    pub(super) status: u16,
}

pub(super) struct Pairing<'a> {
    document: &'a Value,
    /// Such as `REST: Trip.fare`, for what only that transport has.
    pub(super) unpaired: BTreeSet<String>,
}

impl<'a> Pairing<'a> {
    /// Takes an OpenAPI or AsyncAPI document.
    pub(super) fn new(document: &'a Value) -> Self {
        Self {
            document,
            unpaired: BTreeSet::new(),
        }
    }

    pub(super) fn operation(
        &mut self,
        rpc: &MethodDescriptor,
        method: &str,
        route: &str,
    ) -> Operation {
        let operation = &self.document["paths"][route][method.to_lowercase()];
        let mut sent =
            self.properties(&operation["requestBody"]["content"]["application/json"]["schema"]);
        for parameter in operation["parameters"].as_array().expect("parameters") {
            sent.insert(
                parameter["name"].as_str().expect("a name"),
                &parameter["schema"],
            );
        }
        let responses = operation["responses"].as_object().expect("responses");
        let (status, response) = responses
            .iter()
            .find(|(status, _)| status.starts_with('2'))
            .expect("a success");
        Operation {
            request: self.pair(&rpc.input(), sent),
            response: self.pair(
                &rpc.output(),
                self.properties(&response["content"]["application/json"]["schema"]),
            ),
            status: status.parse().expect("a status"),
        }
    }

    /// Takes a case of `OpenSessionRequest` or `OpenSessionResponse`.
    pub(super) fn session_message(&mut self, field: &FieldDescriptor) -> Shape {
        let messages = &self.document["channels"]["driver"]["messages"];
        let mut properties: Properties<'_> = websocket_types(field)
            .flat_map(|name| self.properties(&messages[name]["payload"]))
            .collect();
        properties.remove("type");
        self.pair(&message_of(field).expect("a message"), properties)
    }

    fn pair(&mut self, message: &MessageDescriptor, mut properties: Properties<'a>) -> Shape {
        let shape = self.take(message, &mut properties);
        self.unpaired.extend(
            properties
                .keys()
                .map(|name| format!("REST: {}.{name}", message.name())),
        );
        shape
    }

    /// Removes the properties that it pairs.
    fn take(&mut self, message: &MessageDescriptor, left: &mut Properties<'a>) -> Shape {
        let mut shape = Shape {
            message: message.clone(),
            properties: Vec::new(),
            flattened: Vec::new(),
        };
        let mut others = Vec::new();
        // The other fields of `DriverTrip` repeat its `details`.
        let fields = message.fields().filter(|field| {
            message.name() != "DriverTrip" || ["details", "yours"].contains(&field.name())
        });
        for field in fields {
            let other_names = JSON_NAMES
                .iter()
                .filter(|(own, _)| *own == field.name())
                .map(|(_, name)| *name);
            // The `trip` of a response is no id.
            let found = std::iter::once(field.name())
                .chain(other_names)
                .filter(|name| *name != "id" || message_of(&field).is_none())
                .find_map(|name| left.remove_entry(name));
            match found {
                Some((name, schema)) => shape.properties.push(self.property(name, field, schema)),
                None => others.push(field),
            }
        }
        for field in others {
            match message_of(&field).filter(|_| !field.is_list()) {
                Some(inner) if self.fits(&inner, left) => {
                    shape.flattened.push((field, self.take(&inner, left)))
                }
                _ => drop(self.unpaired.insert(format!(
                    "gRPC: {}.{}",
                    message.name(),
                    field.name()
                ))),
            }
        }
        shape
    }

    fn fits(&self, message: &MessageDescriptor, properties: &Properties<'a>) -> bool {
        !Self::new(self.document)
            .take(message, &mut properties.clone())
            .properties
            .is_empty()
    }

    fn property(&mut self, name: &str, field: FieldDescriptor, schema: &'a Value) -> Property {
        let parts = self.parts(schema);
        let inner = self.properties(schema);
        Property {
            name: name.to_owned(),
            is_id: parts.iter().any(|part| part["format"] == "uuid"),
            is_nullable: parts
                .iter()
                .any(|part| part["type"].to_string().contains("null")),
            shape: message_of(&field)
                .filter(|_| !inner.is_empty())
                .map(|message| self.pair(&message, inner)),
            field,
        }
    }

    fn properties(&self, schema: &'a Value) -> Properties<'a> {
        self.parts(schema)
            .into_iter()
            .filter_map(|part| part["properties"].as_object())
            .flatten()
            .map(|(name, schema)| (name.as_str(), schema))
            .collect()
    }

    /// A schema, what it refers to, its alternatives, and the schema of its items.
    pub(super) fn parts(&self, schema: &'a Value) -> Vec<&'a Value> {
        let target = schema["$ref"]
            .as_str()
            .and_then(|path| self.document.pointer(path.strip_prefix('#')?));
        let inner = ["allOf", "anyOf", "oneOf"]
            .into_iter()
            .filter_map(|key| schema[key].as_array())
            .flatten()
            .chain(target)
            .chain(schema.get("items"));
        inner
            .flat_map(|part| self.parts(part))
            .chain([schema])
            .collect()
    }
}

/// The messages of the WebSocket that a case of the gRPC session stands for.
pub(super) fn websocket_types(field: &FieldDescriptor) -> impl Iterator<Item = &str> {
    let types = match field.name() {
        "answer" => "accept decline",
        "action" => "arrive start complete release no_show",
        "suggestion_answer" => "follow dismiss",
        same => same,
    };
    types.split(' ')
}

fn message_of(field: &FieldDescriptor) -> Option<MessageDescriptor> {
    field
        .kind()
        .as_message()
        .filter(|message| message.name() != "Timestamp")
        .cloned()
}
