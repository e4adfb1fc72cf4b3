//! Serves the manual at `/manual/`: the site that `./dev manual` builds with mdBook.
//!
//! Its text files exist only compressed, which keeps the binary small.

use std::{io::Read as _, sync::Arc};

use axum::{
    Router,
    extract::{Path, State},
    response::{IntoResponse as _, Redirect, Response},
    routing::get,
};
use flate2::read::GzDecoder;
use http::{
    HeaderMap, HeaderValue, StatusCode,
    header::{CACHE_CONTROL, CONTENT_ENCODING, CONTENT_SECURITY_POLICY, ETAG, VARY},
};

use super::{is_cached, secured};
use crate::{
    api::{encoding, problem::Problem},
    gateway::Gateway,
    pages::web::WebFile,
    rest::Shared,
};

/// mdBook aligns table cells with `style` attributes, and shows the contents in a frame if scripts
/// are off.
const POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self' 'unsafe-inline'; \
                      img-src 'self' data:; frame-src 'self'; base-uri 'none'; form-action 'none'; \
                      frame-ancestors 'self'";

pub fn router() -> Router<Arc<Gateway>> {
    let index = async |State(gateway): Shared, headers: HeaderMap| serve(&gateway, "", &headers);
    let file = async |State(gateway): Shared, Path(path): Path<String>, headers: HeaderMap| {
        serve(&gateway, &path, &headers)
    };
    Router::new()
        .route("/manual", get(async || Redirect::permanent("/manual/")))
        .route("/manual/", get(index))
        .route("/manual/{*path}", get(file))
}

fn serve(gateway: &Gateway, path: &str, headers: &HeaderMap) -> Result<Response, Problem> {
    let is_directory = path.is_empty() || path.ends_with('/');
    let index = if is_directory { "index.html" } else { "" };
    let path = format!("manual/{path}{index}");
    let compressed = gateway.web.file(&format!("{path}.gz"));
    let Some(file) = compressed.or_else(|| gateway.web.file(&path)) else {
        return Ok(not_found(gateway));
    };
    let body = if is_cached(file, headers) {
        StatusCode::NOT_MODIFIED.into_response()
    } else if compressed.is_none() {
        file.content.clone().into_response()
    } else if encoding::accepts(headers, "gzip") {
        ([(CONTENT_ENCODING, "gzip")], file.content.clone()).into_response()
    } else {
        decompress(file)?.into_response()
    };
    let caching = [
        (CACHE_CONTROL, "no-cache"),
        (VARY, "accept-encoding"),
        (ETAG, &format!("W/{}", file.etag)),
    ];
    let mut response = secured(&path, (caching, body));
    let policy = HeaderValue::from_static(POLICY);
    response
        .headers_mut()
        .insert(CONTENT_SECURITY_POLICY, policy);
    Ok(response)
}

fn decompress(file: &WebFile) -> Result<Vec<u8>, Problem> {
    let mut content = Vec::new();
    GzDecoder::new(file.content.as_ref())
        .read_to_end(&mut content)
        .map_err(|error| {
            tracing::warn!(%error, "a file of the manual is damaged");
            Problem::internal()
        })?;
    Ok(content)
}

fn not_found(gateway: &Gateway) -> Response {
    let text = if gateway.web.file("manual/index.html.gz").is_some() {
        "The manual has no such page. It begins at /manual/.\n"
    } else {
        "This binary has no manual. Run ./dev manual, and build hexcab again.\n"
    };
    secured("missing.txt", (StatusCode::NOT_FOUND, text))
}
