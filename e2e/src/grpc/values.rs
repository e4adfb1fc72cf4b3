//! Translates between the JSON of REST and protobuf, by way of protobuf's own JSON mapping.

use prost_reflect::{DynamicMessage, EnumDescriptor, Kind, SerializeOptions};
use serde_json::{Map, Value, json};

use super::shape::{Property, Shape};

impl Shape {
    pub(super) fn to_proto(&self, rest: &Value) -> DynamicMessage {
        DynamicMessage::deserialize(self.message.clone(), self.proto_json(rest))
            .unwrap_or_else(|error| panic!("{rest} is no {}: {error}", self.message.name()))
    }

    pub(super) fn to_json(&self, message: &DynamicMessage) -> Value {
        let options = SerializeOptions::new()
            .use_proto_field_name(true)
            .skip_default_fields(false)
            .stringify_64_bit_integers(false);
        let proto = message.serialize_with_options(serde_json::value::Serializer, &options);
        self.rest_json(&proto.expect("a valid message")).into()
    }

    fn proto_json(&self, rest: &Value) -> Value {
        let own = self
            .properties
            .iter()
            .filter(|it| !rest[&it.name].is_null())
            .map(|it| (it.field.name(), it.proto_value(&rest[&it.name])));
        let flattened = self
            .flattened
            .iter()
            .map(|(field, shape)| (field.name(), shape.proto_json(rest)));
        own.chain(flattened).collect()
    }

    fn rest_json(&self, proto: &Value) -> Map<String, Value> {
        let own = self
            .properties
            .iter()
            .map(|it| (it.name.clone(), it.rest_value(&proto[it.field.name()])));
        let flattened = self
            .flattened
            .iter()
            .flat_map(|(field, shape)| shape.rest_json(&proto[field.name()]));
        own.chain(flattened).collect()
    }
}

impl Property {
    fn proto_value(&self, rest: &Value) -> Value {
        match rest.as_array() {
            Some(entries) => entries
                .iter()
                .map(|entry| self.proto_entry(entry))
                .collect(),
            // A list in a query.
            None if self.field.is_list() => text(rest)
                .split(',')
                .map(|entry| self.proto_entry(&json!(entry)))
                .collect(),
            None => self.proto_entry(rest),
        }
    }

    fn proto_entry(&self, rest: &Value) -> Value {
        if let Some(shape) = &self.shape {
            return shape.proto_json(rest);
        }
        if let Kind::Enum(values) = self.field.kind() {
            return json!(prefix(&values) + &text(rest).to_uppercase());
        }
        match &*self.name {
            "lat" | "lon" => {
                json!((text(rest).parse::<f64>().expect("degrees") * 1e7).round() as i64)
            }
            "id" | "replaces" => json!(format!("trips/{}", text(rest))),
            "card" | "customer" => json!(format!("{}s/{}", self.name, text(rest))),
            _ => rest.clone(),
        }
    }

    fn rest_value(&self, proto: &Value) -> Value {
        if let Some(entries) = proto.as_array() {
            return entries.iter().map(|entry| self.rest_value(entry)).collect();
        }
        if proto.is_null() || self.is_nullable && proto == "" {
            return Value::Null;
        }
        if let Some(shape) = &self.shape {
            return shape.rest_json(proto).into();
        }
        if let Kind::Enum(values) = self.field.kind() {
            return json!(
                text(proto)
                    .strip_prefix(&prefix(&values))
                    .filter(|name| *name != "UNSPECIFIED")
            );
        }
        match &*self.name {
            "lat" | "lon" => json!(proto.as_f64().map(|e7| e7 / 1e7)),
            _ if self.is_id => json!(text(proto).split_once('/').expect("a resource name").1),
            _ => proto.clone(),
        }
    }
}

fn text(value: &Value) -> String {
    value
        .as_str()
        .map_or_else(|| value.to_string(), str::to_owned)
}

fn prefix(values: &EnumDescriptor) -> String {
    values.default_value().name().replace("UNSPECIFIED", "")
}
