//! Serves the web apps and the map of the city. These are no routes of the API: they have no access
//! check, because the files are the same for everybody, and the apps get all data from the API.
//!
//! - `brand`: the fleet's name, colour and logo in the apps
//! - `manual`: the manual at `/manual/`
//! - [`start_page`]: the page at `/`
//! - `visit`: what a page needs to know before somebody signs in

mod brand;
mod manual;
pub mod start_page;
mod visit;

use std::{
    io::{self, SeekFrom},
    sync::{Arc, LazyLock},
};

use axum::{
    Router,
    extract::{Path, Query, State},
    response::{IntoResponse, Redirect, Response},
    routing::get,
};
use base64::{Engine as _, engine::general_purpose::STANDARD};
use hexcab_basemap::{MapFile, TileId};
use http::{
    HeaderMap, HeaderName, HeaderValue, StatusCode,
    header::{
        ACCEPT_RANGES, CACHE_CONTROL, CONTENT_ENCODING, CONTENT_RANGE, CONTENT_SECURITY_POLICY,
        CONTENT_TYPE, ETAG, IF_NONE_MATCH, RANGE, REFERRER_POLICY, VARY, X_CONTENT_TYPE_OPTIONS,
    },
};
use serde::Deserialize;
use sha2::{Digest as _, Sha256};
use tokio::{
    fs::File,
    io::{AsyncReadExt as _, AsyncSeekExt as _},
};

use crate::{
    api::{encoding, problem::Problem},
    gateway::Gateway,
    pages::web::WebFile,
    rest::Shared,
};

/// The apps load only files of the gateway, and no other site can show them in a frame.
const POLICY: &str = "default-src 'none'; script-src 'self'; worker-src 'self'; style-src 'self'; \
                      img-src 'self' data: blob:; connect-src 'self'; manifest-src 'self'; base-uri 'none'; \
                      form-action 'self'; frame-ancestors 'none'";
/// Names of files in this folder contain a hash of their content, so they never change.
const HASHED: &str = "/assets/";
/// The apps for operators, riders and drivers. Each is served at the path with its name, from the
/// folder with the same name.
const APPS: [&str; 3] = ["console", "ride", "drive"];
/// The page in place of an app that was not built.
const MISSING: &str = concat!(
    "<!doctype html><html lang=\"en\"><meta charset=\"utf-8\">",
    "<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\"><title>hexcab</title><style>",
    include_str!("web/missing.css"),
    "</style>",
    include_str!("web/missing.html")
);
/// Maximum size of a part of the map. Apps read one tile at a time.
const PART_MAX: u64 = 8 * 1024 * 1024;

/// The routes of the apps.
pub fn router() -> Router<Arc<Gateway>> {
    let apps = APPS.into_iter().fold(Router::new(), |router, name| {
        let start =
            async move |state: Shared, headers: HeaderMap| app(&state, name, "", &headers).await;
        let file = async move |state: Shared, Path(path): Path<String>, headers: HeaderMap| {
            app(&state, name, &path, &headers).await
        };
        router
            .route(
                &format!("/{name}"),
                get(async move || Redirect::permanent(&format!("/{name}/"))),
            )
            .route(&format!("/{name}/"), get(start))
            .route(&format!("/{name}/{{*path}}"), get(file))
    });
    apps.merge(manual::router())
        .route("/visit.json", get(visit::visit))
        // Browsers ask for it on every page without an icon of its own, such as a receipt.
        .route("/favicon.ico", get(icon))
        .route("/map.pmtiles", get(map))
        .route("/map/{zoom}/{x}/{y}", get(map_image))
        // People open a one-time link in a browser. The browser adds the part after `#`, which has
        // the secret.
        .route(
            "/v1/operator/link",
            get(|| async { Redirect::to("/console/set-up") }),
        )
}

async fn icon() -> Response {
    let cache = [(CACHE_CONTROL, "public, max-age=86400")];
    secured("icon.svg", (cache, include_str!("web/icon.svg")))
}

/// A file of an app. The paths of its pages have no file, and get the app.
async fn app(State(gateway): &Shared, name: &str, path: &str, headers: &HeaderMap) -> Response {
    let is_page = !path.rsplit('/').next().unwrap_or_default().contains('.');
    let path = if is_page {
        format!("{name}/index.html")
    } else {
        format!("{name}/{path}")
    };
    let Some(file) = gateway.web.file(&path) else {
        return if is_page {
            missing(&path)
        } else {
            StatusCode::NOT_FOUND.into_response()
        };
    };
    let branded = brand::apply(gateway, &path, file).await;
    let file = branded.as_ref().unwrap_or(file);
    let compressed = file
        .compressed
        .iter()
        .find(|(name, _)| encoding::accepts(headers, name));
    let mut response = if is_cached(file, headers) {
        StatusCode::NOT_MODIFIED.into_response()
    } else if let Some((name, content)) = compressed {
        ([(CONTENT_ENCODING, *name)], content.clone()).into_response()
    } else {
        file.content.clone().into_response()
    };
    let cache = if path.contains(HASHED) {
        "public, max-age=31536000, immutable"
    } else {
        "no-cache"
    };
    let headers = response.headers_mut();
    headers.insert(CACHE_CONTROL, HeaderValue::from_static(cache));
    headers.insert(VARY, HeaderValue::from_static("accept-encoding"));
    if let Ok(etag) = HeaderValue::from_str(&file.etag) {
        headers.insert(ETAG, etag);
    }
    let server = visit::sign_in_server(gateway);
    allow_calls_to(server.as_deref(), secured(&path, response))
}

/// Whether the browser already has this version of the file.
fn is_cached(file: &WebFile, headers: &HeaderMap) -> bool {
    let etags = headers.get(IF_NONE_MATCH).and_then(|it| it.to_str().ok());
    etags
        .unwrap_or_default()
        .split(',')
        .any(|etag| etag.trim().trim_start_matches("W/") == file.etag)
}

/// Lets the apps of a test city call its sign-in server.
fn allow_calls_to(server: Option<&str>, mut response: Response) -> Response {
    let policy = server.map(|it| POLICY.replace("connect-src", &format!("connect-src {it}")));
    if let Some(policy) = policy.and_then(|policy| HeaderValue::try_from(policy).ok()) {
        response
            .headers_mut()
            .insert(CONTENT_SECURITY_POLICY, policy);
    }
    response
}

/// The page in place of an app that was not built. It has its style in itself, because there are no
/// files.
fn missing(path: &str) -> Response {
    static POLICY: LazyLock<HeaderValue> = LazyLock::new(|| {
        let hash = STANDARD.encode(Sha256::digest(include_str!("web/missing.css")));
        let policy = format!(
            "default-src 'none'; style-src 'sha256-{hash}'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'"
        );
        HeaderValue::try_from(policy).expect("base64 is valid in a header")
    });
    let mut response = secured(path, (StatusCode::SERVICE_UNAVAILABLE, MISSING));
    let headers = response.headers_mut();
    headers.insert(CONTENT_SECURITY_POLICY, POLICY.clone());
    response
}

/// Adds the type of the content, and the headers that restrict the page.
fn secured(path: &str, response: impl IntoResponse) -> Response {
    let content_type = match path.rsplit_once('.').map_or("", |(_, ending)| ending) {
        "html" => "text/html; charset=utf-8",
        "js" | "mjs" => "text/javascript; charset=utf-8",
        "css" => "text/css; charset=utf-8",
        "svg" => "image/svg+xml",
        "png" => "image/png",
        "json" | "webmanifest" => "application/json",
        _ => "text/plain; charset=utf-8",
    };
    let opener = HeaderName::from_static("cross-origin-opener-policy");
    let headers = [
        (CONTENT_TYPE, content_type),
        (CONTENT_SECURITY_POLICY, POLICY),
        (REFERRER_POLICY, "no-referrer"),
        (X_CONTENT_TYPE_OPTIONS, "nosniff"),
        (opener, "same-origin"),
    ];
    let mut response = response.into_response();
    for (name, value) in headers {
        response
            .headers_mut()
            .insert(name, HeaderValue::from_static(value));
    }
    response
}

#[derive(Deserialize)]
struct MapQuery {
    city: Option<String>,
}

/// `GET /map.pmtiles`: a part of the map. Its readers always ask for a range.
async fn map(
    State(gateway): Shared,
    Query(query): Query<MapQuery>,
    headers: HeaderMap,
) -> Result<Response, Problem> {
    let file = gateway
        .street_map
        .file(query.city.as_deref())
        .ok_or_else(|| {
            let detail =
                "there is no map: import the city with `hexcab city import`, or set web.map";
            Problem::new(StatusCode::NOT_FOUND, "MAP_NOT_CONFIGURED", detail)
        })?;
    let failed = |error: io::Error| {
        tracing::warn!(%error, path = ?file, "cannot read the map");
        Problem::internal()
    };
    let size = match file {
        MapFile::Disk(path) => tokio::fs::metadata(path).await.map_err(failed)?.len(),
        MapFile::BuiltIn(bytes) => bytes.len() as u64,
    };
    let range = headers.get(RANGE).and_then(|range| range.to_str().ok());
    let Some((from, to)) = range.and_then(|range| part(range, size)) else {
        let all = [(CONTENT_RANGE, format!("bytes */{size}"))];
        return Ok((StatusCode::RANGE_NOT_SATISFIABLE, all).into_response());
    };
    let content = read(file, from, to).await.map_err(failed)?;
    let headers = [
        (CONTENT_RANGE, format!("bytes {from}-{to}/{size}")),
        (CONTENT_TYPE, "application/octet-stream".to_owned()),
        (ACCEPT_RANGES, "bytes".to_owned()),
        (CACHE_CONTROL, "public, max-age=3600".to_owned()),
    ];
    Ok((StatusCode::PARTIAL_CONTENT, headers, content).into_response())
}

/// From the first byte to the last one, which must both be in the file.
async fn read(file: &MapFile, from: u64, to: u64) -> io::Result<Vec<u8>> {
    match file {
        MapFile::BuiltIn(bytes) => Ok(bytes[from as usize..=to as usize].to_vec()),
        MapFile::Disk(path) => {
            let mut file = File::open(path).await?;
            file.seek(SeekFrom::Start(from)).await?;
            let mut content = Vec::new();
            file.take(to - from + 1).read_to_end(&mut content).await?;
            Ok(content)
        }
    }
}

/// `GET /map/14/2620/6332.svg`: a tile of the map as an image, for pages without a map library.
async fn map_image(
    State(gateway): Shared,
    Path((zoom, x, y)): Path<(u8, u32, String)>,
) -> Result<Response, Problem> {
    let row = y.strip_suffix(".svg").and_then(|y| y.parse().ok());
    let id = row.map(|y| TileId { zoom, x, y });
    let image = match id {
        Some(id) => gateway.street_map.image(id).await.map_err(|error| {
            tracing::warn!(%error, "cannot draw the map");
            Problem::internal()
        })?,
        None => None,
    };
    let Some(image) = image else {
        return Ok(StatusCode::NOT_FOUND.into_response());
    };
    let cache = [(CACHE_CONTROL, "public, max-age=86400")];
    Ok(secured("tile.svg", (cache, image)))
}

/// The first and the last byte of a range such as `bytes=0-16383`. Ranges that begin at the end are
/// not supported.
fn part(range: &str, size: u64) -> Option<(u64, u64)> {
    let (from, to) = range.strip_prefix("bytes=")?.split_once('-')?;
    let from: u64 = from.trim().parse().ok()?;
    let asked_to = match to.trim() {
        "" => u64::MAX,
        to => to.parse().ok()?,
    };
    let to = asked_to
        .min(size.checked_sub(1)?)
        .min(from.saturating_add(PART_MAX - 1));
    (from <= to).then_some((from, to))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_range_stays_within_the_file() {
        for (range, expected) in [
            ("bytes=0-99", Some((0, 99))),
            ("bytes=990-2000", Some((990, 999))),
            ("bytes=5-", Some((5, 999))),
            ("bytes=1000-1001", None),
            ("bytes=9-3", None),
            ("bytes=-5", None),
            ("lines=0-9", None),
        ] {
            assert_eq!(part(range, 1_000), expected, "{range}");
        }
    }
}
