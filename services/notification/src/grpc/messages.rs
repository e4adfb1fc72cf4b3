//! The gRPC API for users' messages.

use std::sync::Arc;

use futures::StreamExt as _;
use hexcab_chassis::Clock;
use hexcab_proto::{
    convert::{EnumText as _, FieldError, name, optional_name, page, parsed, to_timestamp},
    notification::v1::{self as pb, notification_service_server::NotificationService},
};
use hexcab_types::{RequestId, TripId};
use tokio::sync::Notify;
use tokio_util::sync::CancellationToken;
use tonic::{Request, Response, Status, Streaming, codegen::BoxStream};

use crate::domain::message::{NEW_PHONE, PART_SEPARATOR};
use crate::{
    alerts::not_reached::NotReached,
    domain::{
        message::{Kind, Message},
        operator_text::{fleet_title, operator_text},
        user::User,
    },
    status::Failure,
    store::{Store, operator_messages::OperatorMessage},
    wake_ups::WakeUps,
    watch::Watch,
};

/// Implements the gRPC service `NotificationService`.
#[derive(Clone)]
pub struct MessageApi {
    pub store: Store,
    /// The machine's time.
    pub clock: Clock,
    /// The city's time.
    pub city: Clock,
    /// Wakes the task that sends push notifications.
    pub pushes: Arc<Notify>,
    /// Tells streams about new messages.
    pub wake_ups: WakeUps,
    pub not_reached: NotReached,
    pub shutdown: CancellationToken,
}

#[tonic::async_trait]
impl NotificationService for MessageApi {
    async fn list_messages(
        &self,
        request: Request<pb::ListMessagesRequest>,
    ) -> Result<Response<pb::ListMessagesResponse>, Status> {
        let request = request.get_ref();
        let user: User = name(&request.user, "user")?;
        let since = seq(request.since, "since")?;
        let size = page(request.page_size, "")?.size;
        // Read first, so that `last_seq` is never lower than the last message.
        let read = self
            .store
            .messages(&[(user.to_string(), since)], size)
            .await;
        let messages = read
            .map_err(Failure::from)?
            .into_iter()
            .flat_map(|(_, of_user)| of_user);
        let state = self.store.log_state(user).await.map_err(Failure::from)?;
        Ok(Response::new(pb::ListMessagesResponse {
            messages: messages.map(message_to_proto).collect(),
            last_seq: state.last_seq,
            acknowledged_seq: state.acknowledged_seq,
        }))
    }

    async fn acknowledge_messages(
        &self,
        request: Request<pb::AcknowledgeMessagesRequest>,
    ) -> Result<Response<pb::AcknowledgeMessagesResponse>, Status> {
        let request = request.get_ref();
        // Acknowledging a message twice has the effect of once, so the id is only checked.
        let _: RequestId = parsed(&request.request_id, "request_id")?;
        let user = name(&request.user, "user")?;
        let seq = seq(request.seq, "seq")?;
        let acknowledged = self
            .store
            .acknowledge(user, seq)
            .await
            .map_err(Failure::from)?;
        Ok(Response::new(pb::AcknowledgeMessagesResponse {
            acknowledged_seq: acknowledged.ok_or(Failure::SeqUnknown)?,
        }))
    }

    async fn report_undelivered_text(
        &self,
        request: Request<pb::ReportUndeliveredTextRequest>,
    ) -> Result<Response<pb::ReportUndeliveredTextResponse>, Status> {
        let request = request.get_ref();
        // A second report has no effect, so the id is only checked.
        let _: RequestId = parsed(&request.request_id, "request_id")?;
        let id = parsed(&request.text_id, "text_id")?;
        let text = self.store.text_was_not_delivered(id, request.landline);
        if let Some(text) = text.await.map_err(Failure::from)? {
            self.not_reached.raise(text).await.map_err(Failure::from)?;
        }
        Ok(Response::new(pb::ReportUndeliveredTextResponse {}))
    }

    async fn send_message(
        &self,
        request: Request<pb::SendMessageRequest>,
    ) -> Result<Response<pb::SendMessageResponse>, Status> {
        let request = request.get_ref();
        let new = OperatorMessage {
            request: parsed(&request.request_id, "request_id")?,
            user: name(&request.user, "user")?,
            text: operator_text(&request.text)?,
            fleet_title: fleet_title(&request.fleet_title)?,
            trip: optional_name(&request.trip, "trip")?,
            at: self.city.now(),
        };
        let sent = self
            .store
            .send(Kind::OperatorMessage, &new, self.clock.now())
            .await;
        let message = message_to_proto(sent.map_err(Failure::from)?);
        self.pushes.notify_one();
        Ok(Response::new(pb::SendMessageResponse {
            message: Some(message),
        }))
    }

    async fn report_paused_driver(
        &self,
        request: Request<pb::ReportPausedDriverRequest>,
    ) -> Result<Response<pb::ReportPausedDriverResponse>, Status> {
        let request = request.get_ref();
        let new = OperatorMessage {
            request: parsed(&request.request_id, "request_id")?,
            user: User::Driver(name(&request.driver, "driver")?),
            text: String::new(),
            fleet_title: String::new(),
            trip: None,
            at: self.city.now(),
        };
        self.store
            .send(Kind::DriverPaused, &new, self.clock.now())
            .await
            .map_err(Failure::from)?;
        self.pushes.notify_one();
        Ok(Response::new(pb::ReportPausedDriverResponse {}))
    }

    async fn watch_messages(
        &self,
        request: Request<Streaming<pb::WatchMessagesRequest>>,
    ) -> Result<Response<BoxStream<pb::WatchMessagesResponse>>, Status> {
        let watch = Watch::new(
            self.store.clone(),
            self.clock.clone(),
            self.shutdown.clone(),
            request.into_inner(),
            self.wake_ups.subscribe(),
        );
        Ok(Response::new(watch.responses().boxed()))
    }
}

fn seq(seq: i64, field: &str) -> Result<i64, FieldError> {
    if seq < 0 {
        return Err(FieldError::new(field, "must not be negative"));
    }
    Ok(seq)
}

pub fn message_to_proto(message: Message) -> pb::Message {
    let kind = message
        .kind
        .map(Kind::as_str)
        .and_then(pb::MessageKind::from_text);
    pb::Message {
        seq: message.seq,
        kind: kind.unwrap_or_default().into(),
        trip: Some(message.trip)
            .filter(|trip| !trip.uuid().is_nil())
            .map(TripId::name)
            .unwrap_or_default(),
        epoch: message.offer_number,
        // The reason of an edit is its most important part.
        reason: message
            .reason
            .split(PART_SEPARATOR)
            .next()
            .unwrap_or_default()
            .to_owned(),
        edited_parts: message
            .reason
            .split(PART_SEPARATOR)
            .filter(|part| message.kind == Some(Kind::RideEdited) && *part != NEW_PHONE)
            .map(str::to_owned)
            .collect(),
        text: message.text,
        fleet_title: message.fleet_title,
        amount: message.amount.map(Into::into),
        create_time: Some(to_timestamp(message.created_at)),
        expire_time: message.expires_at.map(to_timestamp),
    }
}
