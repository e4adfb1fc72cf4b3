//! The gRPC API for webhooks.

use std::{collections::BTreeSet, sync::Arc};

use hexcab_chassis::Clock;
use hexcab_proto::{
    convert::{EnumText as _, FieldError, name, page, parsed, to_timestamp},
    notification::v1::{self as pb, webhook_service_server::WebhookService},
};
use hexcab_types::{RequestId, id::WebhookId};
use tokio::sync::Notify;
use tonic::{Request, Response, Status};

use crate::{
    channels::outgoing::Outgoing,
    domain::{alert::AlertKind, title::title, webhook_event::WebhookEvent},
    keys::Keys,
    status::Failure,
    store::{
        Store,
        deliveries::{Delivery, Replay, State},
        webhooks::{NewWebhook, Webhook},
    },
};

/// Implements the gRPC service `WebhookService`.
#[derive(Clone)]
pub struct WebhookApi {
    pub store: Store,
    /// The machine's time.
    pub clock: Clock,
    pub keys: Keys,
    /// Checks URLs.
    pub outgoing: Outgoing,
    /// Wakes the sender.
    pub deliveries: Arc<Notify>,
}

#[tonic::async_trait]
impl WebhookService for WebhookApi {
    async fn create_webhook(
        &self,
        request: Request<pb::CreateWebhookRequest>,
    ) -> Result<Response<pb::CreateWebhookResponse>, Status> {
        let request = request.into_inner();
        let title = title(&request.title)?;
        if title.is_empty() {
            return Err(FieldError::new("title", "is required").into());
        }
        self.outgoing
            .check(&request.url)
            .map_err(Failure::UrlInvalid)?;
        let new = NewWebhook {
            request: parsed(&request.request_id, "request_id")?,
            title,
            url: request.url,
            events: events(request.events)?,
        };
        let webhook = self
            .store
            .create_webhook(&new, self.clock.now())
            .await
            .map_err(Failure::from)?
            .ok_or(Failure::TooManyWebhooks)?;
        Ok(Response::new(pb::CreateWebhookResponse {
            secret: self.keys.webhook_secret(webhook.id, 0).to_string(),
            webhook: Some(webhook.into()),
        }))
    }

    async fn list_webhooks(
        &self,
        request: Request<pb::ListWebhooksRequest>,
    ) -> Result<Response<pb::ListWebhooksResponse>, Status> {
        let request = request.get_ref();
        let page = page(request.page_size, &request.page_token)?;
        let (webhooks, next) = self.store.webhooks(&page).await.map_err(Failure::from)?;
        Ok(Response::new(pb::ListWebhooksResponse {
            webhooks: webhooks.into_iter().map(Into::into).collect(),
            next_page_token: next.map_or_else(String::new, |token| token.to_string()),
        }))
    }

    async fn list_deliveries(
        &self,
        request: Request<pb::ListDeliveriesRequest>,
    ) -> Result<Response<pb::ListDeliveriesResponse>, Status> {
        let request = request.get_ref();
        let webhook: WebhookId = name(&request.webhook, "webhook")?;
        let page = page(request.page_size, &request.page_token)?;
        let state = State::parse(request.state().text());
        let read = self.store.deliveries(webhook, state, &page).await;
        let (deliveries, next) = read.map_err(Failure::from)?;
        if deliveries.is_empty() {
            let exists = self.store.has_webhook(webhook).await;
            if !exists.map_err(Failure::from)? {
                return Err(Failure::WebhookNotFound.into());
            }
        }
        Ok(Response::new(pb::ListDeliveriesResponse {
            deliveries: deliveries.into_iter().map(Into::into).collect(),
            next_page_token: next.map_or_else(String::new, |token| token.to_string()),
        }))
    }

    async fn replay_delivery(
        &self,
        request: Request<pb::ReplayDeliveryRequest>,
    ) -> Result<Response<pb::ReplayDeliveryResponse>, Status> {
        let request = request.get_ref();
        let id = parsed(&request.request_id, "request_id")?;
        let delivery = name(&request.delivery, "delivery")?;
        let replay = self.store.replay(delivery, id, self.clock.now()).await;
        match replay.map_err(Failure::from)? {
            Replay::Started(delivery) => {
                self.deliveries.notify_one();
                Ok(Response::new(pb::ReplayDeliveryResponse {
                    delivery: Some(delivery.into()),
                }))
            }
            Replay::NotFound => Err(Failure::DeliveryNotFound.into()),
            Replay::Ended => Err(Failure::WebhookEnded.into()),
        }
    }

    async fn replace_webhook_secret(
        &self,
        request: Request<pb::ReplaceWebhookSecretRequest>,
    ) -> Result<Response<pb::ReplaceWebhookSecretResponse>, Status> {
        let request = request.get_ref();
        let id = parsed(&request.request_id, "request_id")?;
        let webhook = name(&request.webhook, "webhook")?;
        let replaced = self.store.replace_secret(webhook, id, self.clock.now());
        if let Some(number) = replaced.await.map_err(Failure::from)? {
            let secret = self.keys.webhook_secret(webhook, number).to_string();
            return Ok(Response::new(pb::ReplaceWebhookSecretResponse { secret }));
        }
        let exists = self.store.has_webhook(webhook).await;
        if exists.map_err(Failure::from)? {
            Err(Failure::WebhookEnded.into())
        } else {
            Err(Failure::WebhookNotFound.into())
        }
    }

    async fn end_webhook(
        &self,
        request: Request<pb::EndWebhookRequest>,
    ) -> Result<Response<pb::EndWebhookResponse>, Status> {
        let request = request.get_ref();
        // Ending a webhook twice has the effect of once, so the id is only checked.
        let _: RequestId = parsed(&request.request_id, "request_id")?;
        let webhook = name(&request.webhook, "webhook")?;
        let ended = self.store.end_webhook(webhook, false, self.clock.now());
        if ended.await.map_err(Failure::from)? {
            Ok(Response::new(pb::EndWebhookResponse {}))
        } else {
            Err(Failure::WebhookNotFound.into())
        }
    }
}

fn is_alert(name: &str) -> bool {
    AlertKind::ALL
        .iter()
        .any(|kind| kind.webhook_event() == name)
}

fn events(names: Vec<String>) -> Result<Vec<String>, Failure> {
    let names: BTreeSet<String> = names.into_iter().collect();
    match names
        .iter()
        .find(|name| WebhookEvent::parse(name).is_none() && !is_alert(name))
    {
        Some(unknown) => Err(Failure::EventUnknown(unknown.clone())),
        None => Ok(names.into_iter().collect()),
    }
}

impl From<Webhook> for pb::Webhook {
    fn from(webhook: Webhook) -> Self {
        Self {
            name: webhook.id.name(),
            title: webhook.title,
            url: webhook.url,
            events: webhook.events,
            create_time: Some(to_timestamp(webhook.created_at)),
            end_time: webhook.ended_at.map(to_timestamp),
            gone: webhook.is_gone,
        }
    }
}

impl From<Delivery> for pb::Delivery {
    fn from(delivery: Delivery) -> Self {
        let state = pb::DeliveryState::from_text(delivery.state.as_str());
        Self {
            name: delivery.id.name(),
            webhook: delivery.webhook.name(),
            event: delivery.event,
            event_id: delivery.event_id.to_string(),
            body: delivery.body,
            state: state.unwrap_or_default().into(),
            attempts: delivery.attempts,
            http_status: delivery.http_status.unwrap_or_default(),
            error: delivery.error,
            create_time: Some(to_timestamp(delivery.created_at)),
            attempt_time: delivery.attempted_at.map(to_timestamp),
            next_attempt_time: delivery.next_attempt_at.map(to_timestamp),
        }
    }
}
