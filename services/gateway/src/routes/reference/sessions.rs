//! Describes the messages of the WebSockets as an AsyncAPI 3.0 document.

use schemars::generate::SchemaSettings;
use serde_json::{Map, Value, json};

use super::{SCHEMAS, example::Examples};
use crate::{
    sessions::{driver::message::MessageJson, heartbeat::HeartbeatMessage, rider::RiderInput},
    views::{
        console::{dry_run::DryRunMessage, live::LiveMessage},
        message::{DriverMessage, RiderMessage},
    },
};

pub fn document() -> Value {
    // Tools for AsyncAPI read schemas of draft 7 without further settings.
    let settings = SchemaSettings::draft07().with(|settings| {
        settings.definitions_path = SCHEMAS.into();
        settings.meta_schema = None;
    });
    let mut received = settings
        .clone()
        .with(|settings| settings.inline_subschemas = true)
        .into_generator();
    let mut sent = settings.for_serialize().into_generator();
    let schemas = [
        sent.root_schema_for::<RiderMessage>().to_value(),
        sent.root_schema_for::<DriverMessage>().to_value(),
        sent.root_schema_for::<LiveMessage>().to_value(),
        sent.root_schema_for::<DryRunMessage>().to_value(),
        sent.root_schema_for::<HeartbeatMessage>().to_value(),
        received.root_schema_for::<MessageJson>().to_value(),
        received.root_schema_for::<RiderInput>().to_value(),
    ];
    let known = sent.take_definitions(true);
    let [
        to_rider,
        to_driver,
        to_operator,
        of_dry_run,
        heartbeat,
        from_driver,
        from_rider,
    ] = schemas.map(|schema| messages(&schema, &known));
    let mut operations = Map::new();
    let mut channels = Map::new();
    let mut add =
        |channel: &str, path: &str, mut sent: Map<String, Value>, received: Map<String, Value>| {
            sent.extend(heartbeat.clone());
            for (action, messages) in [("send", &sent), ("receive", &received)] {
                if !messages.is_empty() {
                    let messages = messages.keys().map(
                        |name| json!({"$ref": format!("#/channels/{channel}/messages/{name}")}),
                    );
                    operations.insert(
                        format!("{action}_{channel}"),
                        json!({
                            "action": action,
                            "channel": {"$ref": format!("#/channels/{channel}")},
                            "messages": messages.collect::<Vec<_>>(),
                        }),
                    );
                }
            }
            let messages: Map<String, Value> = sent.into_iter().chain(received).collect();
            channels.insert(
                channel.to_owned(),
                json!({"address": path, "messages": messages}),
            );
        };
    add("rider", "/v1/rider/ws", to_rider, from_rider);
    add("driver", "/v1/driver/ws", to_driver, from_driver);
    add("operator", "/v1/operator/live", to_operator, Map::new());
    add("dry_run", "/v1/operator/dry-run", of_dry_run, Map::new());
    json!({
        "asyncapi": "3.0.0",
        "info": {
            "title": "hexcab WebSockets",
            "version": env!("CARGO_PKG_VERSION"),
            "description": "The messages of the WebSockets for riders, drivers and operators. `send` is what the gateway sends.",
        },
        "defaultContentType": "application/json",
        "channels": channels,
        "operations": operations,
        "components": {"schemas": known},
    })
}

/// A Message Object for each variant of an enum, by its `type`.
fn messages(schema: &Value, known: &Map<String, Value>) -> Map<String, Value> {
    let variants = schema["oneOf"].as_array().into_iter().flatten();
    let described = variants.map(|variant| {
        let mut payload = variant.clone();
        let summary = payload
            .as_object_mut()
            .and_then(|payload| payload.remove("description"));
        let name = variant["properties"]["type"]["const"]
            .as_str()
            .unwrap_or_default()
            .to_owned();
        let message = json!({
            "name": name,
            "summary": summary,
            "examples": [{"payload": Examples::all(known).for_schema(&payload, 0)}],
            "payload": payload,
        });
        (name, message)
    });
    described.collect()
}
