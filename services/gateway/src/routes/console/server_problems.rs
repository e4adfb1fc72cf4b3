//! What a fleet's server needs help with. `hexcab up` finds it, and writes it into a file.

use std::io::ErrorKind;

use axum::{Json, extract::State};
use hexcab_types::Timestamp;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    api::problem::Problem,
    callers::access::{Access, Scope},
    rest::{
        Shared,
        input::Operator,
        route::{Route, get},
    },
};

pub fn routes() -> Vec<Route> {
    vec![
        get(
            "/v1/operator/server-problems",
            Access::Operator(Scope::StatusRead),
            list,
            "List what the server needs help with",
        )
        .details("The list is empty in Compose and Kubernetes, which have Prometheus for this."),
    ]
}

#[derive(Default, Serialize, Deserialize, JsonSchema)]
pub struct ServerProblems {
    /// The oldest first.
    problems: Vec<ServerProblem>,
    /// When a backup was last restored for practice, and found to be whole.
    restore_checked_at: Option<Timestamp>,
}

/// A problem that lasts.
#[derive(Serialize, Deserialize, JsonSchema)]
struct ServerProblem {
    /// What it is about.
    #[schemars(example = &"backup")]
    subject: String,
    /// What is wrong, and the remedy, in English.
    #[schemars(example = &"the newest one is 2 days old; make one, and see whether it fails: sudo hexcab backup")]
    message: String,
    /// When it was found.
    since: Timestamp,
}

/// `GET /v1/operator/server-problems`
pub async fn list(
    State(gateway): Shared,
    Operator(_): Operator,
) -> Result<Json<ServerProblems>, Problem> {
    let Some(path) = &gateway.config.problems_file else {
        return Ok(Json(ServerProblems::default()));
    };
    let read = match tokio::fs::read(path).await {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(ServerProblems::default()),
        read => read.and_then(|json| Ok(serde_json::from_slice(&json)?)),
    };
    read.map(Json).map_err(|error| {
        tracing::warn!(%error, path = %path.display(), "cannot read the problems of the server");
        Problem::internal()
    })
}
