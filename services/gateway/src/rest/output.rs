//! The results of handlers that are neither `Json` nor `NoContent`.

use axum::{
    Json,
    response::{IntoResponse, Response},
};
use http::StatusCode;
use schemars::JsonSchema;
use serde::Serialize;

use crate::api::operation::{Describe, Operation};

/// 201 with the new object.
pub struct Created<T>(pub T);

impl<T: Serialize> IntoResponse for Created<T> {
    fn into_response(self) -> Response {
        (StatusCode::CREATED, Json(self.0)).into_response()
    }
}

impl<T: JsonSchema> Describe for Created<T> {
    fn describe(operation: &mut Operation<'_>) {
        operation.result::<T>(StatusCode::CREATED);
    }
}

/// 101: the connection becomes a WebSocket.
pub struct Upgraded(pub Response);

impl IntoResponse for Upgraded {
    fn into_response(self) -> Response {
        self.0
    }
}

impl Describe for Upgraded {
    fn describe(operation: &mut Operation<'_>) {
        operation.result_without_body(
            StatusCode::SWITCHING_PROTOCOLS,
            "The connection is a WebSocket.",
        );
    }
}
