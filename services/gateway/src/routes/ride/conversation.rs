//! The routes with which the rider and the driver of a trip write to each other and call each
//! other. The notification service checks that the trip is theirs.

use axum::{Json, extract::State};
use hexcab_proto::notification::v1::{
    ListLinesRequest, Sentence, StartCallRequest, WriteLineRequest,
};
use http::StatusCode;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    api::{
        problem::Problem,
        text::{EnumName, FreeText, non_empty, optional_enum_value},
    },
    call,
    callers::access::Access,
    rest::{
        Shared,
        input::{Body, Caller, IdempotencyKey, Trip},
        output::Created,
        route::{Route, get, post},
    },
    views::notification::ConversationLineView,
};

pub fn routes() -> Vec<Route> {
    const ACCESS: Access = Access::RiderOrDriver;
    const NOT_FOUND: &[(StatusCode, &str)] = &[
        (StatusCode::NOT_FOUND, "MESSAGES_NOT_CONFIGURED"),
        (StatusCode::NOT_FOUND, "TRIP_NOT_FOUND"),
    ];
    vec![
        get("/v1/trips/{id}/conversation", ACCESS, list, "List the messages of your trip")
            .details("A conversation belongs to the trip and its driver: another driver begins an empty one.")
            .calls(&["ConversationService/ListLines"])
            .fails(NOT_FOUND),
        post("/v1/trips/{id}/conversation", ACCESS, write, "Message the other party of your trip")
            .details("Send either `sentence` or `text`. The other side gets the message `LINE_WRITTEN`.")
            .calls(&["ConversationService/WriteLine"])
            .fails(NOT_FOUND),
        post("/v1/trips/{id}/call", ACCESS, start_call, "Call the other party of your trip")
            .details("With a provider for masked calls, it rings the caller and then the other side. Otherwise the app dials `phone`.")
            .calls(&["ConversationService/StartCall"])
            .fails(NOT_FOUND),
    ]
}

/// What the rider and the driver of a trip wrote to each other.
#[derive(Serialize, JsonSchema)]
pub struct ConversationView {
    /// The lines, the oldest first.
    lines: Vec<ConversationLineView>,
    /// Whether lines can be written: from the acceptance until 30 minutes after the trip's end.
    is_open: bool,
    /// Whether `POST /v1/trips/{id}/call` is possible.
    can_call: bool,
}

/// `GET /v1/trips/{id}/conversation`
pub async fn list(
    State(gateway): Shared,
    Caller(user): Caller,
    Trip(id): Trip,
) -> Result<Json<ConversationView>, Problem> {
    let request = ListLinesRequest {
        trip: id.name(),
        reader: user.to_string(),
    };
    let conversations = &gateway.peers.notification()?.conversations;
    let listed = call!(conversations, list_lines(request)).await?;
    Ok(Json(ConversationView {
        lines: listed.lines.into_iter().map(Into::into).collect(),
        is_open: listed.is_open,
        can_call: listed.can_call,
    }))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct LineRequest {
    /// A ready sentence, which each side reads in their own language.
    #[serde(default, deserialize_with = "optional_enum_value")]
    #[schemars(with = "Option<EnumName<Sentence>>")]
    sentence: Option<Sentence>,
    /// Own words on one line, at most 300 characters.
    #[serde(default)]
    #[schemars(example = &"I am at the red door.")]
    text: FreeText,
}

/// `POST /v1/trips/{id}/conversation`
pub async fn write(
    State(gateway): Shared,
    Caller(user): Caller,
    Trip(id): Trip,
    key: IdempotencyKey,
    Body(body): Body<LineRequest>,
) -> Result<Created<ConversationLineView>, Problem> {
    let request = WriteLineRequest {
        trip: id.name(),
        request_id: key.or_generate().to_string(),
        writer: user.to_string(),
        sentence: body.sentence.unwrap_or_default().into(),
        text: body.text.into(),
    };
    let conversations = &gateway.peers.notification()?.conversations;
    let written = call!(conversations, write_line(request)).await?;
    Ok(Created(written.line.ok_or_else(Problem::internal)?.into()))
}

/// How a call continues.
#[derive(Serialize, JsonSchema)]
pub struct CallView {
    /// The number to dial; null if the provider rings the caller.
    #[schemars(example = &"+14155550100")]
    phone: Option<String>,
}

/// `POST /v1/trips/{id}/call`
pub async fn start_call(
    State(gateway): Shared,
    Caller(user): Caller,
    Trip(id): Trip,
    key: IdempotencyKey,
) -> Result<Json<CallView>, Problem> {
    let request = StartCallRequest {
        trip: id.name(),
        request_id: key.or_generate().to_string(),
        caller: user.to_string(),
    };
    let conversations = &gateway.peers.notification()?.conversations;
    // If the provider has not answered, a retry would succeed although no phone may ring.
    let started = conversations
        .call_once(|mut client| async move { client.start_call(request).await })
        .await?;
    Ok(Json(CallView {
        phone: non_empty(started.phone),
    }))
}
