//! Collects what the types of a handler say about its request and its result.

use std::{
    collections::{BTreeMap, BTreeSet},
    future::Future,
};

use axum::{
    Json,
    extract::{State, WebSocketUpgrade, ws::rejection::WebSocketUpgradeRejection},
    response::NoContent,
};
use http::StatusCode;
use schemars::{JsonSchema, SchemaGenerator};
use serde_json::{Value, json};

use super::problem::Problem;

pub struct Schemas {
    pub requests: SchemaGenerator,
    pub responses: SchemaGenerator,
}

/// The request and the result of a route.
pub struct Operation<'a> {
    schemas: &'a mut Schemas,
    /// Parameter Objects.
    pub parameters: Vec<Value>,
    /// The Media Type Objects of the body, by content type.
    pub body: Option<Value>,
    /// The status and the Response Object of a success.
    pub result: (u16, Value),
    /// The Response Objects of errors that are pages for people, by status.
    pub error_pages: BTreeMap<u16, Value>,
    /// The errors that the arguments cause.
    pub errors: BTreeSet<(u16, String)>,
}

/// An argument or a result of a handler that describes itself. Arguments that are not part of the
/// request, such as the state, add nothing.
pub trait Describe {
    fn describe(_: &mut Operation<'_>) {}
}

/// A handler whose arguments and result describe themselves. `I` are the arguments.
pub trait HasOperation<I> {
    fn describe(operation: &mut Operation<'_>);
}

macro_rules! handlers {
    ($(($($argument:ident)*))*) => {$(
        impl<F, R, $($argument),*> HasOperation<($($argument,)*)> for F
        where
            F: Fn($($argument),*) -> R,
            R: Future<Output: Describe>,
            $($argument: Describe,)*
        {
            fn describe(operation: &mut Operation<'_>) {
                $($argument::describe(operation);)*
                <R::Output as Describe>::describe(operation);
            }
        }
    )*};
}
handlers! { () (A) (A B) (A B C) (A B C D) (A B C D E) (A B C D E G) (A B C D E G H) }

impl<'a> Operation<'a> {
    /// An operation without arguments.
    pub fn new(schemas: &'a mut Schemas) -> Self {
        Self {
            schemas,
            parameters: Vec::new(),
            body: None,
            result: (200, json!({"description": "Done."})),
            error_pages: BTreeMap::new(),
            errors: BTreeSet::new(),
        }
    }

    pub fn may_fail(&mut self, status: StatusCode, reason: &str) {
        self.errors.insert((status.as_u16(), reason.to_owned()));
    }

    /// Adds a UUID in the path.
    pub fn id(&mut self, name: &str, description: &str) {
        self.parameter::<uuid::Uuid>("path", name, description, true);
    }

    pub fn text_in_path(&mut self, name: &str, description: &str, example: &str) {
        self.parameter::<String>("path", name, description, true);
        if let Some(added) = self.parameters.last_mut() {
            added["schema"]["examples"] = json!([example]);
        }
    }

    pub fn header<T: JsonSchema>(&mut self, name: &str, description: &str, required: bool) {
        self.parameter::<T>("header", name, description, required);
    }

    fn parameter<T: JsonSchema>(&mut self, place: &str, name: &str, text: &str, required: bool) {
        let schema = self.schemas.requests.subschema_for::<T>();
        self.parameters.push(json!({
            "name": name, "in": place, "description": text, "required": required, "schema": schema,
        }));
        self.may_fail(StatusCode::BAD_REQUEST, "FIELD_INVALID");
    }

    /// Adds the fields of a type as parameters of the query.
    pub fn query<T: JsonSchema>(&mut self) {
        let schema = self.schemas.requests.subschema_for::<T>().to_value();
        self.add_query(&schema);
    }

    fn add_query(&mut self, schema: &Value) {
        let required = schema["required"].as_array().cloned().unwrap_or_default();
        let fields = schema["properties"]
            .as_object()
            .cloned()
            .unwrap_or_default();
        for (name, mut schema) in fields {
            let description = schema
                .as_object_mut()
                .and_then(|schema| schema.remove("description"));
            self.parameters.push(json!({
                "name": name, "in": "query", "description": description,
                "required": required.contains(&json!(name)), "schema": schema,
            }));
        }
        self.may_fail(StatusCode::BAD_REQUEST, "FIELD_INVALID");
    }

    pub fn body<T: JsonSchema>(&mut self) {
        let schema = self.schemas.requests.subschema_for::<T>().to_value();
        self.set_body(json!({"application/json": {"schema": schema}}));
        self.may_fail(StatusCode::BAD_REQUEST, "FIELD_INVALID");
        self.may_fail(StatusCode::BAD_REQUEST, "BODY_NOT_JSON");
    }

    pub fn body_file(&mut self) {
        let file = json!({"schema": {"type": "string", "format": "binary"}, "example": ""});
        self.set_body(json!({"application/octet-stream": file}));
    }

    fn set_body(&mut self, content: Value) {
        self.body = Some(content);
        for (status, reason) in [
            (StatusCode::BAD_REQUEST, "BODY_BROKEN"),
            (StatusCode::REQUEST_TIMEOUT, "REQUEST_TIMEOUT"),
            (StatusCode::PAYLOAD_TOO_LARGE, "BODY_TOO_LARGE"),
        ] {
            self.may_fail(status, reason);
        }
    }

    /// Sets the status and the type of a success.
    pub fn result<T: JsonSchema>(&mut self, status: StatusCode) {
        let schema = self.schemas.responses.subschema_for::<T>().to_value();
        self.set_result(status, &schema);
    }

    fn set_result(&mut self, status: StatusCode, schema: &Value) {
        let response = json!({
            "description": "Done.",
            "content": {"application/json": {"schema": schema}},
        });
        self.result = (status.as_u16(), response);
    }

    /// Sets the status of a success without a body.
    pub fn result_without_body(&mut self, status: StatusCode, description: &str) {
        self.result = (status.as_u16(), json!({"description": description}));
    }

    /// Sets the result to a file with one of these content types.
    pub fn result_file(&mut self, content_types: &[&str], description: &str) {
        self.result = (StatusCode::OK.as_u16(), file(content_types, description));
    }

    pub fn error_page(&mut self, status: StatusCode, description: &str) {
        let page = file(&["text/html"], description);
        self.error_pages.insert(status.as_u16(), page);
    }
}

fn file(content_types: &[&str], description: &str) -> Value {
    let media = json!({"schema": {"type": "string"}, "example": ""});
    let content: Value = content_types
        .iter()
        .map(|content_type| (*content_type, media.clone()))
        .collect();
    json!({"description": description, "content": content})
}

impl<S> Describe for State<S> {}

impl<T: Describe> Describe for Result<T, Problem> {
    fn describe(operation: &mut Operation<'_>) {
        T::describe(operation);
    }
}

impl<T: JsonSchema> Describe for Json<T> {
    fn describe(operation: &mut Operation<'_>) {
        operation.result::<T>(StatusCode::OK);
    }
}

impl Describe for NoContent {
    fn describe(operation: &mut Operation<'_>) {
        operation.result_without_body(StatusCode::NO_CONTENT, "Done.");
    }
}

impl Describe for Result<WebSocketUpgrade, WebSocketUpgradeRejection> {
    fn describe(operation: &mut Operation<'_>) {
        operation.may_fail(StatusCode::BAD_REQUEST, "WEBSOCKET_WANTED");
    }
}
