//! The routes with which operators manage webhooks, see their deliveries, and send events again.

use axum::{Json, extract::State, response::NoContent};
use hexcab_proto::{
    convert::EnumText as _,
    notification::v1::{
        CreateWebhookRequest, DeliveryState, EndWebhookRequest, ListDeliveriesRequest,
        ListWebhooksRequest, ReplaceWebhookSecretRequest, ReplayDeliveryRequest,
    },
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    api::{
        problem::Problem,
        text::{EnumName, FreeText, non_empty},
    },
    call,
    callers::{access::Access, audit::ActionDetails},
    rest::{
        Shared,
        errors::NO_NOTIFICATION,
        input::{Body, DeliveryInPath, IdempotencyKey, Query, WebhookInPath},
        output::Created,
        paging::PageQuery,
        route::{Route, delete, get, post},
    },
    views::notification::{DeliveryView, NewWebhookView, WebhookView},
};

pub fn routes() -> Vec<Route> {
    // A webhook gets all trips, so an API key with fewer rights must not create one.
    const ACCESS: Access = Access::OperatorInPerson;
    vec![
        get("/v1/operator/webhooks", ACCESS, list, "List webhooks")
            .details("Also those that have ended; the newest first, 100 per page.")
            .calls(&["WebhookService/ListWebhooks"])
            .fails(NO_NOTIFICATION),
        post("/v1/operator/webhooks", ACCESS, create, "Create a webhook")
            .details("Its URL gets all events from now on. A retry returns the same secret.")
            .calls(&["WebhookService/CreateWebhook"])
            .fails(NO_NOTIFICATION),
        delete("/v1/operator/webhooks/{id}", ACCESS, end, "End a webhook")
            .calls(&["WebhookService/EndWebhook"])
            .fails(NO_NOTIFICATION),
        post(
            "/v1/operator/webhooks/{id}/secret",
            ACCESS,
            replace_secret,
            "Replace the secret of a webhook",
        )
        .details("For a day, requests are signed with the secret before it, too.")
        .calls(&["WebhookService/ReplaceWebhookSecret"])
        .fails(NO_NOTIFICATION),
        get(
            "/v1/operator/webhooks/{id}/deliveries",
            ACCESS,
            deliveries,
            "List the deliveries of a webhook",
        )
        .details("The newest first, 100 per page.")
        .calls(&["WebhookService/ListDeliveries"])
        .fails(NO_NOTIFICATION),
        post(
            "/v1/operator/deliveries/{id}/replay",
            ACCESS,
            replay,
            "Send an event to a webhook again",
        )
        .calls(&["WebhookService/ReplayDelivery"])
        .fails(NO_NOTIFICATION),
    ]
}

fn next_page(token: String) -> Option<String> {
    non_empty(token)
}

#[derive(Serialize, JsonSchema)]
pub struct Webhooks {
    /// The webhooks, the newest first.
    webhooks: Vec<WebhookView>,
    /// The token of the next page; null on the last one.
    next_page_token: Option<String>,
}

/// `GET /v1/operator/webhooks`
pub async fn list(
    State(gateway): Shared,
    Query(query): Query<PageQuery>,
) -> Result<Json<Webhooks>, Problem> {
    let request = ListWebhooksRequest {
        page_token: query.page_token,
        ..ListWebhooksRequest::default()
    };
    let webhooks = &gateway.peers.notification()?.webhooks;
    let page = call!(webhooks, list_webhooks(request)).await?;
    Ok(Json(Webhooks {
        webhooks: page.webhooks.into_iter().map(Into::into).collect(),
        next_page_token: next_page(page.next_page_token),
    }))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct WebhookBody {
    /// What the webhook is for, at most 60 characters.
    #[schemars(example = &"accounting")]
    title: FreeText,
    /// The URL that gets the events.
    #[schemars(example = &"https://accounting.example/hexcab")]
    url: String,
    /// The events that it gets; all if empty.
    #[serde(default)]
    #[schemars(example = ["trip.completed"])]
    events: Vec<String>,
}

/// `POST /v1/operator/webhooks`
pub async fn create(
    State(gateway): Shared,
    key: IdempotencyKey,
    details: ActionDetails,
    Body(body): Body<WebhookBody>,
) -> Result<Created<NewWebhookView>, Problem> {
    let request = CreateWebhookRequest {
        request_id: key.or_generate().to_string(),
        title: body.title.into(),
        url: body.url,
        events: body.events,
    };
    let webhooks = &gateway.peers.notification()?.webhooks;
    let created = call!(webhooks, create_webhook(request)).await?;
    if let Some(webhook) = &created.webhook {
        details.set_object(&webhook.name);
    }
    Ok(Created(created.into()))
}

#[derive(Serialize, JsonSchema)]
pub struct NewSecret {
    /// The secret with which the receiver checks signatures.
    #[schemars(example = &"whsec_C2FVsBQIhrscChlQIMV+b5sSYspob7oD")]
    secret: String,
}

/// `POST /v1/operator/webhooks/{id}/secret`
pub async fn replace_secret(
    State(gateway): Shared,
    WebhookInPath(webhook): WebhookInPath,
    key: IdempotencyKey,
) -> Result<Json<NewSecret>, Problem> {
    let request = ReplaceWebhookSecretRequest {
        request_id: key.or_generate().to_string(),
        webhook: webhook.name(),
    };
    let webhooks = &gateway.peers.notification()?.webhooks;
    let replaced = call!(webhooks, replace_webhook_secret(request)).await?;
    Ok(Json(NewSecret {
        secret: replaced.secret,
    }))
}

/// `DELETE /v1/operator/webhooks/{id}`
pub async fn end(
    State(gateway): Shared,
    WebhookInPath(webhook): WebhookInPath,
    key: IdempotencyKey,
) -> Result<NoContent, Problem> {
    let request = EndWebhookRequest {
        request_id: key.or_generate().to_string(),
        webhook: webhook.name(),
    };
    let webhooks = &gateway.peers.notification()?.webhooks;
    call!(webhooks, end_webhook(request)).await?;
    Ok(NoContent)
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct DeliveryQuery {
    /// Only deliveries in this state.
    #[schemars(with = "Option<EnumName<DeliveryState>>")]
    state: Option<String>,
    /// `next_page_token` of the previous page.
    #[serde(default)]
    page_token: String,
}

#[derive(Serialize, JsonSchema)]
pub struct Deliveries {
    /// The deliveries, the newest first.
    deliveries: Vec<DeliveryView>,
    /// The token of the next page; null on the last one.
    next_page_token: Option<String>,
}

/// `GET /v1/operator/webhooks/{id}/deliveries`
pub async fn deliveries(
    State(gateway): Shared,
    WebhookInPath(webhook): WebhookInPath,
    Query(query): Query<DeliveryQuery>,
) -> Result<Json<Deliveries>, Problem> {
    let state = query.state.map(|text| {
        let state = DeliveryState::from_text(&text.to_uppercase());
        state.ok_or_else(|| Problem::field("state", "is not pending, delivered or failed"))
    });
    let request = ListDeliveriesRequest {
        webhook: webhook.name(),
        state: state.transpose()?.unwrap_or_default().into(),
        page_token: query.page_token,
        ..ListDeliveriesRequest::default()
    };
    let webhooks = &gateway.peers.notification()?.webhooks;
    let page = call!(webhooks, list_deliveries(request)).await?;
    Ok(Json(Deliveries {
        deliveries: page.deliveries.into_iter().map(Into::into).collect(),
        next_page_token: next_page(page.next_page_token),
    }))
}

/// `POST /v1/operator/deliveries/{id}/replay`
pub async fn replay(
    State(gateway): Shared,
    DeliveryInPath(delivery): DeliveryInPath,
    key: IdempotencyKey,
) -> Result<Json<DeliveryView>, Problem> {
    let request = ReplayDeliveryRequest {
        request_id: key.or_generate().to_string(),
        delivery: delivery.name(),
    };
    let webhooks = &gateway.peers.notification()?.webhooks;
    let response = call!(webhooks, replay_delivery(request)).await?;
    let delivery = response.delivery.ok_or_else(Problem::internal)?;
    Ok(Json(delivery.into()))
}
