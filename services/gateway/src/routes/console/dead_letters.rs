//! The events that a service could not handle. `hexcab events dlq` replays or drops them.

use axum::{Json, extract::State};
use hexcab_bus::{
    dlq::{self, DeadLetters},
    records::{Record, fold_newest},
    topic,
};
use hexcab_types::Timestamp;
use http::StatusCode;
use schemars::JsonSchema;
use serde::Serialize;

use crate::{
    api::problem::Problem,
    callers::access::{Access, Scope},
    rest::{
        Shared,
        input::Operator,
        route::{Route, get},
    },
};

/// Maximum number of records that are read from each partition. A city without problems has none.
const NEWEST: usize = 500;

pub fn routes() -> Vec<Route> {
    const READ: Access = Access::Operator(Scope::StatusRead);
    vec![
        get(
            "/v1/operator/dead-letters",
            READ,
            letters,
            "List the events that a service could not handle",
        )
        .details("Replay or drop them with `hexcab events dlq`.")
        .fails(&[(StatusCode::SERVICE_UNAVAILABLE, "DEPENDENCY_UNAVAILABLE")]),
    ]
}

#[derive(Serialize, JsonSchema)]
pub struct Letters {
    /// The events, the newest first.
    letters: Vec<LetterView>,
}

/// An event that a service could not handle.
#[derive(Serialize, JsonSchema)]
struct LetterView {
    /// Its name for `hexcab events dlq`: topic, partition and offset.
    #[schemars(example = &"hexcab.trip.v1.dlq:0:12")]
    letter: String,
    /// The type of the event.
    #[schemars(example = &"hexcab.trip.v1.TripCompleted")]
    kind: String,
    /// What the event is about.
    #[schemars(example = &"trips/7f1f3a52-6f3e-4f43-8e3a-1a2b3c4d5e6f")]
    subject: String,
    /// The consumer that could not handle it.
    #[schemars(example = &"payment")]
    consumer: String,
    /// Why.
    #[schemars(example = &"the event has no fare")]
    reason: String,
    /// When, by the city's clock.
    at: Option<Timestamp>,
}

impl From<&Record> for LetterView {
    fn from(letter: &Record) -> Self {
        Self {
            letter: letter.position(),
            kind: letter.header("ce_type"),
            subject: letter.header("ce_subject"),
            consumer: letter.header(dlq::CONSUMER),
            reason: letter.header(dlq::REASON),
            at: letter.header(dlq::TIME).parse().ok(),
        }
    }
}

/// `GET /v1/operator/dead-letters`
pub async fn letters(
    State(gateway): Shared,
    Operator(_): Operator,
) -> Result<Json<Letters>, Problem> {
    let topics = topic::ALL.map(topic::dead_letters).into();
    let kafka = &gateway.config.kafka;
    let records = fold_newest(kafka, topics, NEWEST, Vec::new(), Vec::push)
        .await
        .map_err(|error| {
            let error = format!("{error:#}");
            tracing::warn!(%error, "cannot read the dead letters");
            let detail = "Kafka does not answer; try again";
            Problem::new(
                StatusCode::SERVICE_UNAVAILABLE,
                "DEPENDENCY_UNAVAILABLE",
                detail,
            )
        })?;
    let mut letters: Vec<LetterView> = DeadLetters::new(records)
        .open
        .iter()
        .map(Into::into)
        .collect();
    letters.sort_by_key(|letter| std::cmp::Reverse(letter.at));
    Ok(Json(Letters { letters }))
}
