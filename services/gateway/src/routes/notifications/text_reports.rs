//! The route at which the provider of text messages reports whether a message has arrived.
//!
//! The provider does not sign in. The address contains the random id of the message, which only the
//! provider has got.

use std::sync::Arc;

use axum::{
    extract::{FromRequest, Request, State},
    response::NoContent,
};
use hexcab_proto::notification::v1::ReportUndeliveredTextRequest;
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::Value;
use uuid::Uuid;

use crate::{
    api::{
        operation::{Describe, Operation},
        problem::Problem,
    },
    call,
    callers::access::Access,
    gateway::Gateway,
    rest::{
        Shared,
        errors::NO_NOTIFICATION,
        input::read_body,
        route::{Route, post},
        secret_page::PageKey,
    },
};

/// What Twilio and Vonage call a message that will not arrive.
const UNDELIVERED: [&str; 5] = [
    "undelivered",
    "undeliverable",
    "failed",
    "rejected",
    "expired",
];
/// Twilio's error for a landline, or for a network that takes no text messages.
const LANDLINE: &str = "30006";

pub fn routes() -> Vec<Route> {
    const PATH: &str = "/v1/text-reports/{key}";
    vec![
        post(PATH, Access::Everybody, report, "Report whether an SMS was delivered")
            .details(
                "For the SMS provider. `key` is the `{id}` of the message. The body can also be a form, with the \
                 fields `MessageStatus` and `ErrorCode`. Reports about unknown messages are ignored.",
            )
            .calls(&["NotificationService/ReportUndeliveredText"])
            .fails(NO_NOTIFICATION),
    ]
}

/// What became of an SMS. Other fields are ignored.
#[derive(Debug, Deserialize, JsonSchema)]
pub struct TextReport {
    /// `undelivered`, `undeliverable`, `failed`, `rejected` and `expired` alert the operators.
    #[schemars(example = &"undelivered")]
    status: String,
    /// `30006` says that the number is a landline.
    #[schemars(example = &"30006")]
    error_code: Option<String>,
}

impl TextReport {
    fn read(body: &[u8]) -> Option<Self> {
        if let Ok(json) = serde_json::from_slice::<Value>(body) {
            return json.is_object().then(|| Self::deserialize(json).ok())?;
        }
        let field = |name: &str| {
            let found = form_urlencoded::parse(body).find(|(key, _)| key == name);
            found.map(|(_, value)| value.into_owned())
        };
        Some(Self {
            status: field("MessageStatus").or_else(|| field("status"))?,
            error_code: field("ErrorCode"),
        })
    }
}

impl FromRequest<Arc<Gateway>> for TextReport {
    type Rejection = Problem;
    async fn from_request(request: Request, gateway: &Arc<Gateway>) -> Result<Self, Problem> {
        let body = read_body(request.into_body(), gateway.config.http.max_body_bytes).await?;
        let problem = "is required, as a text in a JSON object or as MessageStatus in a form";
        Self::read(&body).ok_or_else(|| Problem::field("status", problem))
    }
}

impl Describe for TextReport {
    fn describe(operation: &mut Operation<'_>) {
        operation.body::<Self>();
    }
}

/// `POST /v1/text-reports/{key}`
pub async fn report(
    State(gateway): Shared,
    PageKey(key): PageKey,
    report: TextReport,
) -> Result<NoContent, Problem> {
    let messages = &gateway.peers.notification()?.messages;
    if let Ok(text_id) = Uuid::try_parse(&key)
        && UNDELIVERED.contains(&report.status.to_lowercase().as_str())
    {
        let request = ReportUndeliveredTextRequest {
            request_id: Uuid::now_v7().to_string(),
            text_id: text_id.to_string(),
            landline: report.error_code.as_deref() == Some(LANDLINE),
        };
        call!(messages, report_undelivered_text(request)).await?;
    }
    Ok(NoContent)
}
