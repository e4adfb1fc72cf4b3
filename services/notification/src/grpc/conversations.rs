//! The gRPC API with which the rider and the driver of a trip reach each other. Each request reads
//! the trip, so a driver who has lost it cannot reach its rider any more.

use std::sync::Arc;

use hexcab_chassis::Clock;
use hexcab_cities::{City, CurrentRules, PerCity};
use hexcab_proto::{
    convert::{EnumText as _, name, page, parsed, to_timestamp},
    notification::v1::{self as pb, conversation_service_server::ConversationService},
    trip::v1::GetTripRequest,
};
use hexcab_types::TripId;
use tokio::sync::Notify;
use tonic::{Code, Request, Response, Status};

use crate::{
    calls::Calls,
    domain::{
        conversation::{CallRoute, Conversation, Sentence, Words},
        user::User,
    },
    peers::Trips,
    status::Failure,
    store::{
        Store,
        lines::{Line, NewLine},
    },
};

/// Implements the gRPC service `ConversationService`.
pub struct ConversationApi {
    pub store: Store,
    /// The machine's time.
    pub clock: Clock,
    /// The city's time.
    pub city: Clock,
    pub rules: PerCity<CurrentRules<City>>,
    /// Without the trip service, no trip is found.
    pub trips: Option<Trips>,
    /// Without identity, nobody can call.
    pub calls: Option<Calls>,
    /// Wakes the sender of push notifications.
    pub pushes: Arc<Notify>,
    /// Wakes the sender of text messages.
    pub texts: Arc<Notify>,
}

impl ConversationApi {
    /// The conversation of a user's trip; `None` while it has no driver. Other people's trips are
    /// not found.
    async fn conversation(&self, trip: TripId, user: User) -> Result<Option<Conversation>, Status> {
        let mut trips = self.trips.clone().ok_or(Failure::TripNotFound)?;
        let found = trips
            .get_trip(GetTripRequest { name: trip.name() })
            .await
            .map_err(|status| {
                if status.code() == Code::NotFound {
                    Failure::TripNotFound.into()
                } else {
                    status
                }
            })?;
        let trip = found.into_inner().trip.unwrap_or_default();
        let user_name = user.to_string();
        if trip.rider != user_name && trip.driver != user_name {
            return Err(Failure::TripNotFound.into());
        }
        Ok(Conversation::new(&trip, user, self.city.now())?)
    }

    async fn open_conversation(&self, trip: TripId, user: User) -> Result<Conversation, Status> {
        let conversation = self.conversation(trip, user).await?;
        Ok(conversation
            .filter(|conversation| conversation.is_open)
            .ok_or(Failure::ConversationClosed)?)
    }

    fn call_route(&self, conversation: &Conversation) -> Option<CallRoute> {
        let has_provider = self.calls.as_ref()?.provider.is_some();
        let city = self.rules.get(&conversation.city).map(CurrentRules::get);
        conversation.call_route(has_provider, city.as_ref().map(|city| &city.trip))
    }
}

#[tonic::async_trait]
impl ConversationService for ConversationApi {
    async fn write_line(
        &self,
        request: Request<pb::WriteLineRequest>,
    ) -> Result<Response<pb::WriteLineResponse>, Status> {
        let request = request.get_ref();
        let trip = name(&request.trip, "trip")?;
        let writer = name(&request.writer, "writer")?;
        let new = NewLine {
            request: parsed(&request.request_id, "request_id")?,
            words: Words::new(Sentence::parse(request.sentence().text()), &request.text)?,
            conversation: self.open_conversation(trip, writer).await?,
            at: self.city.now(),
        };
        let written = self.store.write_line(&new, self.clock.now()).await;
        let line = written
            .map_err(Failure::from)?
            .ok_or(Failure::ConversationFull)?;
        self.pushes.notify_one();
        self.texts.notify_one();
        Ok(Response::new(pb::WriteLineResponse {
            line: Some(line_to_proto(line)),
        }))
    }

    async fn list_lines(
        &self,
        request: Request<pb::ListLinesRequest>,
    ) -> Result<Response<pb::ListLinesResponse>, Status> {
        let request = request.get_ref();
        let trip = name(&request.trip, "trip")?;
        let reader = name(&request.reader, "reader")?;
        let Some(conversation) = self.conversation(trip, reader).await? else {
            return Ok(Response::new(pb::ListLinesResponse::default()));
        };
        let lines = self
            .store
            .lines(&conversation)
            .await
            .map_err(Failure::from)?;
        Ok(Response::new(pb::ListLinesResponse {
            lines: lines.into_iter().map(line_to_proto).collect(),
            is_open: conversation.is_open,
            can_call: self.call_route(&conversation).is_some(),
        }))
    }

    async fn list_written_lines(
        &self,
        request: Request<pb::ListWrittenLinesRequest>,
    ) -> Result<Response<pb::ListWrittenLinesResponse>, Status> {
        let request = request.get_ref();
        let writer = name(&request.writer, "writer")?;
        let page = page(request.page_size, &request.page_token)?;
        let (lines, next) = self
            .store
            .written_lines(writer, &page)
            .await
            .map_err(Failure::from)?;
        Ok(Response::new(pb::ListWrittenLinesResponse {
            lines: lines.into_iter().map(line_to_proto).collect(),
            next_page_token: next.map_or_else(String::new, |token| token.to_string()),
        }))
    }

    async fn start_call(
        &self,
        request: Request<pb::StartCallRequest>,
    ) -> Result<Response<pb::StartCallResponse>, Status> {
        let request = request.get_ref();
        let id = parsed(&request.request_id, "request_id")?;
        let trip = name(&request.trip, "trip")?;
        let caller = name(&request.caller, "caller")?;
        let conversation = self.open_conversation(trip, caller).await?;
        let calls = self.calls.as_ref().ok_or(Failure::CallNotPossible)?;
        let phone = match self
            .call_route(&conversation)
            .ok_or(Failure::CallNotPossible)?
        {
            CallRoute::Direct => calls.other_phone(&conversation).await?,
            CallRoute::Masked => {
                calls.connect(id, &conversation, self.clock.now()).await?;
                String::new()
            }
        };
        Ok(Response::new(pb::StartCallResponse { phone }))
    }
}

fn line_to_proto(line: Line) -> pb::Line {
    pb::Line {
        number: line.number,
        is_from_driver: line.is_from_driver,
        sentence: pb::Sentence::from_text(&line.sentence)
            .unwrap_or_default()
            .into(),
        text: line.text,
        create_time: Some(to_timestamp(line.create_time)),
        trip: TripId::from(line.trip_id).name(),
    }
}
