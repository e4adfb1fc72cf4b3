//! Writes `services/web/shared/api.json`, from which the build of the web apps makes their types:
//! the routes that the apps use, and the messages of the WebSockets.

use std::{collections::BTreeSet, path::Path};

use hexcab_gateway::routes::{
    groups,
    reference::{document, sessions},
};
use serde_json::{Map, Value, json};

const SCHEMAS: &str = "#/components/schemas/";
/// The content of WebSocket messages that no route of the apps returns.
const MESSAGES: [&str; 9] = [
    "CityUpdate",
    "DriverPositionView",
    "ErrorView",
    "FiguresView",
    "MessageView",
    "ResultView",
    "ShiftView",
    "SuggestionOverView",
    "SuggestionView",
];

fn sources(folder: &Path, text: &mut String) {
    for entry in std::fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            sources(&path, text);
        } else if path
            .extension()
            .is_some_and(|ending| ending == "ts" || ending == "tsx")
        {
            text.push_str(&std::fs::read_to_string(path).unwrap());
        }
    }
}

/// Removes what types do not need, and collects the names of the schemas that a value refers to.
fn strip(value: &mut Value, names: &mut BTreeSet<String>) {
    match value {
        Value::Object(fields) => {
            // A field can have the name `description` or `example`. Its value is then a schema.
            fields.retain(|name, value| {
                let is_field = value.get("type").is_some() && value.get("description").is_some();
                let is_example = matches!(name.as_str(), "example" | "examples") && !is_field;
                !(is_example || name == "description" && value.is_string())
            });
            if let Some(name) = fields
                .get("$ref")
                .and_then(|name| name.as_str()?.strip_prefix(SCHEMAS))
            {
                names.insert(name.to_owned());
            }
            fields.values_mut().for_each(|field| strip(field, names));
        }
        Value::Array(items) => items.iter_mut().for_each(|item| strip(item, names)),
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {}
    }
}

fn types_for_web_apps(apps: &str) -> Value {
    let reference = document(&groups());
    let live = sessions::document();
    let mut names = BTreeSet::from(MESSAGES.map(str::to_owned));
    let mut paths = Map::new();
    for (path, methods) in reference["paths"].as_object().unwrap() {
        if !apps.contains(&format!("'{path}'")) {
            continue;
        }
        let methods = methods
            .as_object()
            .unwrap()
            .iter()
            .map(|(method, operation)| {
                let mut kept = json!({"parameters": operation["parameters"], "responses": {}});
                if let Some(body) = operation.get("requestBody") {
                    kept["requestBody"] = body.clone();
                }
                let responses = operation["responses"].as_object().unwrap().iter();
                for (status, response) in responses.filter(|(status, _)| status.starts_with('2')) {
                    kept["responses"][status] = response.clone();
                    strip(&mut kept, &mut names);
                    // OpenAPI requires it.
                    kept["responses"][status]["description"] = json!("");
                }
                (method.clone(), kept)
            });
        paths.insert(path.clone(), methods.collect::<Map<_, _>>().into());
    }
    let mut schemas = Map::new();
    while let Some(name) = names.pop_first() {
        if !schemas.contains_key(&name) {
            let known =
                [&reference, &live].map(|document| &document["components"]["schemas"][&name]);
            let mut schema = known
                .into_iter()
                .find(|schema| !schema.is_null())
                .unwrap_or_else(|| panic!("no schema {name}"))
                .clone();
            strip(&mut schema, &mut names);
            schemas.insert(name, schema);
        }
    }
    json!({
        "openapi": "3.1.0",
        "info": {"title": "The part of the API that the web apps use", "version": "1"},
        "paths": paths,
        "components": {"schemas": schemas},
    })
}

/// If the file is out of date, the test replaces it and fails.
#[test]
fn the_web_apps_have_the_types_of_the_current_api() {
    let web = Path::new(env!("CARGO_MANIFEST_DIR")).join("../web");
    let mut apps = String::new();
    for folder in ["shared/src", "console/src", "rider/src", "driver/src"] {
        let folder = web.join(folder);
        if folder.exists() {
            sources(&folder, &mut apps);
        }
    }
    let expected = format!("{:#}\n", types_for_web_apps(&apps));
    let file = web.join("shared/api.json");
    if std::fs::read_to_string(&file).unwrap_or_default() != expected {
        std::fs::write(&file, expected).unwrap();
        panic!(
            "services/web/shared/api.json was out of date. This test has replaced it: run it again, and commit the file"
        );
    }
}
