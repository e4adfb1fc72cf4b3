//! The recording of the live map, for replays in the console.

use axum::{
    Json,
    extract::State,
    response::{IntoResponse, Response},
};
use hexcab_types::Timestamp;
use http::{
    HeaderMap, StatusCode,
    header::{CACHE_CONTROL, CONTENT_ENCODING, CONTENT_TYPE, VARY},
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    api::{
        operation::{Describe, Operation},
        problem::Problem,
        text::Label,
    },
    callers::access::{Access, Scope},
    console::recording::{
        blocking,
        folder::{Content, Part},
        surge,
    },
    lookups::city::shown_city,
    rest::{
        Shared,
        input::{AcceptsGzip, Operator, Query},
        route::{Route, get},
    },
    views::console::live::CityUpdate,
};

pub fn routes() -> Vec<Route> {
    const READ: Access = Access::Operator(Scope::TripsRead);
    const UNKNOWN: (StatusCode, &str) = (StatusCode::BAD_REQUEST, "CITY_UNKNOWN");
    vec![
        get(
            "/v1/operator/recording",
            READ,
            parts,
            "List the recorded times of a city",
        )
        .details(
            "The live map is recorded in parts of about five minutes, if `recording.dir` is set.",
        )
        .fails(&[UNKNOWN]),
        get(
            "/v1/operator/recording/part",
            READ,
            part,
            "Get a part of a recording",
        )
        .details("It has the same messages as the live map. The first one has everything.")
        .fails(&[UNKNOWN, (StatusCode::NOT_FOUND, "NOT_RECORDED")]),
    ]
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RecordingQuery {
    /// The id of the city.
    #[schemars(example = &"sf")]
    city: Label,
}

/// The recorded times of a city.
#[derive(Serialize, JsonSchema)]
pub struct RecordingView {
    /// Whether this gateway records.
    is_on: bool,
    /// For how many days parts are kept.
    #[schemars(example = 7)]
    max_days: u32,
    /// The parts, the oldest first. There can be gaps between them.
    parts: Vec<PartView>,
}

/// A part of a recording.
#[derive(Serialize, JsonSchema)]
struct PartView {
    /// The time of its first message, by the city's clock.
    from: Timestamp,
    /// The time of its last message.
    until: Timestamp,
    /// How many riders waited for a driver at the same time, at most.
    #[schemars(example = 6)]
    waiting: usize,
    /// How many trips were open at the same time, at most.
    #[schemars(example = 140)]
    trips: usize,
    /// How many drivers were online at the same time, at most.
    #[schemars(example = 320)]
    drivers: usize,
}

impl PartView {
    fn new(part: &Part) -> Option<Self> {
        Some(Self {
            from: Timestamp::from_timestamp_millis(part.from_ms)?,
            until: Timestamp::from_timestamp_millis(part.until_ms)?,
            waiting: part.peak.waiting,
            trips: part.peak.trips,
            drivers: part.peak.drivers,
        })
    }
}

/// `GET /v1/operator/recording`
pub async fn parts(
    State(gateway): Shared,
    Operator(_): Operator,
    Query(query): Query<RecordingQuery>,
) -> Result<Json<RecordingView>, Problem> {
    let folder = gateway
        .recorder
        .recording(shown_city(&gateway, query.city.as_str())?);
    let is_on = folder.is_some();
    let parts = match folder {
        Some(folder) => blocking(move || folder.parts()).await.map_err(failed)?,
        None => Vec::new(),
    };
    Ok(Json(RecordingView {
        is_on,
        max_days: gateway.config.recording.max_days,
        parts: parts.iter().filter_map(PartView::new).collect(),
    }))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PartQuery {
    /// The id of the city.
    #[schemars(example = &"sf")]
    city: Label,
    /// A time within the part, by the city's clock.
    at: Timestamp,
}

/// The messages of a part.
#[derive(Serialize, JsonSchema)]
struct RecordedPart {
    /// The messages, the oldest first.
    updates: Vec<CityUpdate>,
}

/// `GET /v1/operator/recording/part`
pub async fn part(
    State(gateway): Shared,
    Operator(_): Operator,
    Query(query): Query<PartQuery>,
    AcceptsGzip(accepts_gzip): AcceptsGzip,
) -> Result<PartFile, Problem> {
    let missing = || {
        let detail = "nothing was recorded at this time, or it was deleted; choose a later time";
        Problem::new(StatusCode::NOT_FOUND, "NOT_RECORDED", detail)
    };
    let city = shown_city(&gateway, query.city.as_str())?;
    let folder = gateway.recorder.recording(city).ok_or_else(missing)?;
    let at_ms = query.at.timestamp_millis();
    let content = blocking(move || {
        let stored = folder.read(at_ms)?;
        stored
            .map(|stored| Content::encode(surge::restore(stored)?, accepts_gzip))
            .transpose()
    })
    .await
    .map_err(failed)?
    .ok_or_else(missing)?;
    let mut headers = HeaderMap::new();
    let mut add = |name, value| headers.insert(name, http::HeaderValue::from_static(value));
    add(CONTENT_TYPE, "application/json");
    add(VARY, "accept-encoding");
    add(CACHE_CONTROL, "no-store");
    Ok(PartFile(match content {
        Content::Plain(text) => (headers, text).into_response(),
        Content::Gzipped(bytes) => {
            headers.insert(CONTENT_ENCODING, http::HeaderValue::from_static("gzip"));
            (headers, bytes).into_response()
        }
    }))
}

pub struct PartFile(Response);

impl IntoResponse for PartFile {
    fn into_response(self) -> Response {
        self.0
    }
}

impl Describe for PartFile {
    fn describe(operation: &mut Operation<'_>) {
        operation.result::<RecordedPart>(StatusCode::OK);
    }
}

fn failed(error: std::io::Error) -> Problem {
    tracing::error!(%error, "cannot read a recording");
    Problem::internal()
}
