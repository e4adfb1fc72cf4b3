//! Serves the OpenAPI and AsyncAPI documents, and a page that shows them. The page loads nothing
//! from another host.

use std::sync::{LazyLock, OnceLock};

use axum::{
    body::Bytes,
    response::{Html, IntoResponse, Response},
};
use base64::{Engine as _, engine::general_purpose::STANDARD};
use http::header::{
    CONTENT_SECURITY_POLICY, CONTENT_TYPE, REFERRER_POLICY, X_CONTENT_TYPE_OPTIONS,
};
use sha2::{Digest as _, Sha256};

use super::{document, sessions};
use crate::{
    api::operation::{Describe, Operation},
    callers::access::Access,
    rest::route::{Route, get},
    routes::groups,
};

const STYLE: &str = include_str!("page/style.css");
const SCRIPT: &str = include_str!("page/script.js");

pub fn routes() -> Vec<Route> {
    vec![
        get(
            "/v1/openapi.json",
            Access::Everybody,
            openapi,
            "Get the API reference as OpenAPI 3.1",
        )
        .details("Generators create clients and types from it."),
        get(
            "/v1/asyncapi.json",
            Access::Everybody,
            asyncapi,
            "Get the messages of the WebSockets as AsyncAPI 3.0",
        ),
        get("/docs", Access::Everybody, page, "Read the API reference"),
    ]
}

pub struct Document(Bytes);

impl Describe for Document {
    fn describe(operation: &mut Operation<'_>) {
        operation.result::<serde_json::Map<String, serde_json::Value>>(http::StatusCode::OK);
    }
}

impl IntoResponse for Document {
    fn into_response(self) -> Response {
        ([(CONTENT_TYPE, "application/json")], self.0).into_response()
    }
}

/// `GET /v1/openapi.json`
pub async fn openapi() -> Document {
    // Every binary of this crate contains its statics. With a `LazyLock`, the one of the unit tests
    // would also contain all handlers, and take twice as long to compile.
    static TEXT: OnceLock<Bytes> = OnceLock::new();
    let text = TEXT.get_or_init(|| document(&groups()).to_string().into());
    Document(text.clone())
}

/// `GET /v1/asyncapi.json`
pub async fn asyncapi() -> Document {
    static TEXT: LazyLock<Bytes> = LazyLock::new(|| sessions::document().to_string().into());
    Document(TEXT.clone())
}

pub struct Page;

impl Describe for Page {
    fn describe(operation: &mut Operation<'_>) {
        operation.result_file(&["text/html"], "A page with all routes.");
    }
}

impl IntoResponse for Page {
    fn into_response(self) -> Response {
        static HTML: LazyLock<Bytes> = LazyLock::new(|| {
            let page = include_str!("page/index.html")
                .replace("{style}", STYLE)
                .replace("{script}", SCRIPT);
            page.into()
        });
        static POLICY: LazyLock<String> = LazyLock::new(|| {
            let hash = |text: &str| STANDARD.encode(Sha256::digest(text));
            format!(
                "default-src 'none'; connect-src 'self'; style-src 'sha256-{}'; script-src 'sha256-{}'; \
                 base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
                hash(STYLE),
                hash(SCRIPT)
            )
        });
        let headers = [
            (CONTENT_SECURITY_POLICY, POLICY.as_str()),
            (REFERRER_POLICY, "no-referrer"),
            (X_CONTENT_TYPE_OPTIONS, "nosniff"),
        ];
        (headers, Html(HTML.clone())).into_response()
    }
}

/// `GET /docs`
pub async fn page() -> Page {
    Page
}
