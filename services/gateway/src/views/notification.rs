//! Users' messages, lines of conversations and devices, and webhooks with their deliveries.

use hexcab_proto::{
    convert::EnumText as _,
    notification::v1::{
        CreateWebhookResponse, Delivery, DeliveryState, Device, Line, Message, MessageKind,
        PushProvider, Sentence, Webhook,
    },
};
use hexcab_types::Timestamp;
use schemars::JsonSchema;
use serde::Serialize;
use uuid::Uuid;

use super::{MoneyView, instant, optional_resource_id, resource_id};
use crate::api::text::{EnumName, non_empty};

/// A message of a user's log.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
pub struct MessageView {
    /// The number of the message: 1 for the user's first one, without gaps.
    #[schemars(example = 12)]
    pub seq: i64,
    /// What happened.
    #[schemars(with = "EnumName<MessageKind>")]
    pub kind: &'static str,
    /// The id of the trip; null if an operator's message is about none.
    #[schemars(with = "Option<Uuid>")]
    pub trip: Option<String>,
    /// The number of the offer; null if the message is not about one.
    #[schemars(example = 1)]
    pub epoch: Option<i32>,
    /// Why the trip was cancelled or taken from the driver, such as `NO_SHOW`; `EXCHANGED` if the
    /// rider's car has changed; the ready sentence of a line, such as `HERE`; otherwise null.
    #[schemars(example = &"NO_SHOW")]
    pub reason: Option<String>,
    /// Of RIDE_EDITED: all that has changed, such as PICKUP and PAYMENT.
    #[schemars(example = ["PICKUP"])]
    pub edited_parts: Vec<String>,
    /// What the rider pays or the driver gets, when a trip has ended. The new fare, when it has
    /// another destination.
    pub amount: Option<MoneyView>,
    /// What an operator or the other side of the trip wrote, as plain text; otherwise null.
    #[schemars(example = &"Please call the office.")]
    pub text: Option<String>,
    /// The name of the partner fleet whose operator wrote an `OPERATOR_MESSAGE`. Show it as the
    /// sender. It is missing if the host fleet's office wrote, and in other kinds.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(example = &"Acme Taxi")]
    pub fleet_name: Option<String>,
    /// When it happened, by the city's clock.
    pub at: Option<Timestamp>,
    /// When the message becomes useless, by the city's clock; null if it does not.
    pub expires_at: Option<Timestamp>,
}

impl From<&Message> for MessageView {
    fn from(message: &Message) -> Self {
        Self {
            seq: message.seq,
            kind: message.kind().text(),
            trip: optional_resource_id(&message.trip),
            epoch: Some(message.epoch).filter(|epoch| *epoch != 0),
            reason: non_empty(message.reason.clone()),
            edited_parts: message.edited_parts.clone(),
            amount: message.amount.clone().map(Into::into),
            text: non_empty(message.text.clone()),
            fleet_name: non_empty(message.fleet_title.clone()),
            at: instant(message.create_time),
            expires_at: instant(message.expire_time),
        }
    }
}

/// What the rider or the driver of a trip wrote to the other one.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct ConversationLineView {
    /// The number of the line in its conversation, from 1.
    #[schemars(example = 1)]
    pub number: i32,
    /// Who wrote it.
    pub from: Writer,
    /// The ready sentence, which the app shows in its language; null if the line has `text`.
    #[schemars(with = "Option<EnumName<Sentence>>")]
    pub sentence: Option<&'static str>,
    /// Plain text; null if the line has `sentence`.
    #[schemars(example = &"I am at the red door.")]
    pub text: Option<String>,
    /// When it was written, by the city's clock.
    pub at: Option<Timestamp>,
}

/// A side of a conversation.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Writer {
    Rider,
    Driver,
}

impl From<Line> for ConversationLineView {
    fn from(line: Line) -> Self {
        let sentence = line.sentence();
        Self {
            number: line.number,
            from: if line.is_from_driver {
                Writer::Driver
            } else {
                Writer::Rider
            },
            sentence: (sentence != Sentence::Unspecified).then(|| sentence.text()),
            text: non_empty(line.text),
            at: instant(line.create_time),
        }
    }
}

/// A device that gets push notifications.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct DeviceView {
    /// The id of the device.
    #[schemars(with = "Uuid")]
    pub id: String,
    /// The name of the device.
    #[schemars(example = &"Firefox")]
    pub title: String,
    /// Who passes notifications to it.
    #[schemars(with = "EnumName<PushProvider>")]
    pub provider: &'static str,
    /// When it was added.
    pub created_at: Option<Timestamp>,
}

impl From<Device> for DeviceView {
    fn from(device: Device) -> Self {
        Self {
            id: resource_id(&device.name),
            provider: device.provider().text(),
            title: device.title,
            created_at: instant(device.create_time),
        }
    }
}

/// A webhook.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct WebhookView {
    /// The id of the webhook.
    #[schemars(with = "Uuid")]
    pub id: String,
    /// What it is for.
    #[schemars(example = &"accounting")]
    pub title: String,
    /// The URL that gets the events.
    #[schemars(example = &"https://accounting.example/hexcab")]
    pub url: String,
    /// The events that it gets; all if empty.
    #[schemars(example = ["trip.completed"])]
    pub events: Vec<String>,
    /// When it was created.
    pub created_at: Option<Timestamp>,
    /// When it ended; null while it works.
    pub ended_at: Option<Timestamp>,
    /// Whether it ended because its URL responded with `410 Gone`.
    pub gone: bool,
}

impl From<Webhook> for WebhookView {
    fn from(webhook: Webhook) -> Self {
        Self {
            id: resource_id(&webhook.name),
            title: webhook.title,
            url: webhook.url,
            events: webhook.events,
            created_at: instant(webhook.create_time),
            ended_at: instant(webhook.end_time),
            gone: webhook.gone,
        }
    }
}

/// A new webhook with its secret.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct NewWebhookView {
    /// The secret with which the receiver checks signatures.
    #[schemars(example = &"whsec_C2FVsBQIhrscChlQIMV+b5sSYspob7oD")]
    pub secret: String,
    /// The webhook.
    #[serde(flatten)]
    pub webhook: WebhookView,
}

impl From<CreateWebhookResponse> for NewWebhookView {
    fn from(created: CreateWebhookResponse) -> Self {
        Self {
            secret: created.secret,
            webhook: created.webhook.unwrap_or_default().into(),
        }
    }
}

/// An event on its way to a webhook.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct DeliveryView {
    /// The id of the delivery.
    #[schemars(with = "Uuid")]
    pub id: String,
    /// The event.
    #[schemars(example = &"trip.completed")]
    pub event: String,
    /// The header `webhook-id`, which is the same for all attempts.
    #[schemars(with = "Uuid")]
    pub event_id: String,
    /// The body of the request.
    #[schemars(example = r#"{"type":"trip.completed"}"#)]
    pub body: String,
    /// How far it is.
    #[schemars(with = "EnumName<DeliveryState>")]
    pub state: &'static str,
    /// The number of attempts.
    #[schemars(example = 1)]
    pub attempts: i32,
    /// The HTTP status of the last attempt; null if there was no response.
    #[schemars(example = 200)]
    pub status: Option<i32>,
    /// Why the last attempt failed; null if it did not.
    #[schemars(example = &"the response is 500 Internal Server Error")]
    pub error: Option<String>,
    /// When the event was recorded.
    pub created_at: Option<Timestamp>,
    /// When the last attempt began.
    pub attempted_at: Option<Timestamp>,
    /// When the next attempt begins; null if there is none.
    pub next_attempt_at: Option<Timestamp>,
}

impl From<Delivery> for DeliveryView {
    fn from(delivery: Delivery) -> Self {
        Self {
            id: resource_id(&delivery.name),
            state: delivery.state().text(),
            event: delivery.event,
            event_id: delivery.event_id,
            body: delivery.body,
            attempts: delivery.attempts,
            status: Some(delivery.http_status).filter(|status| *status != 0),
            error: non_empty(delivery.error),
            created_at: instant(delivery.create_time),
            attempted_at: instant(delivery.attempt_time),
            next_attempt_at: instant(delivery.next_attempt_time),
        }
    }
}
