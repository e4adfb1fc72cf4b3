//! The gRPC service `hexcab.gateway.v1.DriverAppService`: a driver's session over a bidirectional
//! stream. It has the same messages as the WebSocket.
//!
//! Apps may call only the RPCs in [`ACCESS`]. The stream ends with OK when the app closes it.
//! Otherwise its status has a reason code.

use std::{net::IpAddr, sync::Arc};

use futures::{Stream, StreamExt as _, stream};
use hexcab_proto::{
    common::v1::{LatLng, Money},
    convert::{self, EnumText as _, FieldError, parsed},
    gateway::v1::{
        CommandResult, DriverOffer, DriverOrder, DriverPing, DriverShift, DriverSuggestion,
        DriverTrip, OpenSessionRequest, OpenSessionResponse, PingInterval, SessionError,
        SuggestionAnswer, SuggestionOver, TripAction, driver_app_service_server::DriverAppService,
        open_session_request::Message as Up, open_session_response::Message as Down, trip_action,
    },
    location::v1::DriverStatus,
    notification::v1::{Message, MessageKind},
    trip::v1::{PaymentMethod, Stop},
};
use hexcab_types::{SuggestionId, TripId};
use http::StatusCode;
use tokio::sync::mpsc;
use tonic::{Code, Request, Response, Status, Streaming, metadata::MetadataMap};

use crate::{
    api::{problem::Problem, text::Label},
    callers::{
        access::Access,
        auth::{self, Login},
        limits::forwarded_address,
    },
    gateway::Gateway,
    sessions::{
        driver::{
            DriverSession,
            command::{Command, Completion, Step},
            message::{DriverInput, PingMessage, invalid},
            suggestion::SuggestionReply,
        },
        registry::{CloseReason, CloseSignal},
    },
    views::{
        MoneyView, PointView,
        message::{DriverMessage, OfferView, ResultView},
        notification::MessageView,
        place::{OrderView, StopView},
        suggestion::SuggestionView,
        trip::TripView,
    },
};

/// Who may call each RPC.
pub const ACCESS: [(&str, Access); 1] = [(OPEN_SESSION, Access::Driver)];
const OPEN_SESSION: &str = "DriverAppService/OpenSession";
/// Metadata key with the driver's city.
const CITY: &str = "hexcab-city";

/// The gRPC service for driver apps.
pub struct DriverApp(pub Arc<Gateway>);

#[tonic::async_trait]
impl DriverAppService for DriverApp {
    type OpenSessionStream = stream::BoxStream<'static, Result<OpenSessionResponse, Status>>;

    async fn open_session(
        &self,
        request: Request<Streaming<OpenSessionRequest>>,
    ) -> Result<Response<Self::OpenSessionStream>, Status> {
        let (driver, until) = self
            .caller(OPEN_SESSION, &request)
            .and_then(|login| Ok((login.user.driver()?, login.until)))
            .map_err(|problem| problem.grpc())?;
        let city = self
            .city(request.metadata())
            .map_err(|problem| problem.grpc())?;
        let opened = DriverSession::open(self.0.driver_context.clone(), driver, until, &city).await;
        let (session, messages) = opened.map_err(|problem| problem.grpc())?;
        let close_signal = session.close_signal();
        let incoming = incoming_messages(request.into_inner(), close_signal.clone());
        // Commands that have arrived before are completed: the driver may be in a car without a
        // network.
        let closed = close_signal.clone();
        let incoming = incoming.take_until(async move { closed.closed().await });
        // In a task, because tonic drops the response stream when the app leaves.
        self.0.tasks.spawn("driver-session", async move {
            session.handle_messages(incoming.boxed()).await;
            Ok(())
        });
        Ok(Response::new(
            outgoing_messages(messages, close_signal).boxed(),
        ))
    }
}

impl DriverApp {
    /// Authenticates the caller of an RPC, counts the call for the rate limits, and checks that the
    /// caller may make it.
    fn caller<T>(&self, rpc: &str, request: &Request<T>) -> Result<Login, Problem> {
        let headers = request.metadata().as_ref();
        let login = auth::login(&self.0.user_keys, auth::bearer(headers));
        match &login {
            Ok(login) => self.0.limits.count(login.user)?,
            Err(_) => {
                let forwarded = forwarded_address(headers, self.0.config.http.proxies);
                let direct = || request.remote_addr().map(|address| address.ip());
                let address = forwarded.or_else(direct);
                let unknown = IpAddr::from([0, 0, 0, 0]);
                self.0
                    .limits
                    .count_unauthenticated(address.unwrap_or(unknown))?;
            }
        }
        let declared = ACCESS.iter().find(|(known, _)| *known == rpc);
        let (_, access) = declared.ok_or_else(Problem::internal)?;
        access.check(&login)?;
        login
    }

    fn city(&self, metadata: &MetadataMap) -> Result<String, Problem> {
        let given = metadata
            .get(CITY)
            .and_then(|city| city.to_str().ok())
            .map(str::to_owned);
        match (given, self.0.shown_cities.served_ids().as_slice()) {
            (Some(city), _) => Ok(city),
            (None, [only]) => Ok((*only).to_owned()),
            (None, _) => Err(Problem::field(
                CITY,
                "is required in the metadata of the call",
            )),
        }
    }
}

/// The messages of the app. There is no idle timeout, because HTTP/2 keepalive detects apps that
/// have disconnected.
fn incoming_messages(
    incoming: Streaming<OpenSessionRequest>,
    close_signal: CloseSignal,
) -> impl Stream<Item = DriverInput> {
    stream::unfold(
        (incoming, close_signal),
        |(mut incoming, close_signal)| async move {
            match incoming.message().await {
                Ok(Some(request)) => Some((parse(request), (incoming, close_signal))),
                Ok(None) => None,
                Err(status) => {
                    // When the app has disconnected, the reason has no effect.
                    let is_too_long =
                        matches!(status.code(), Code::OutOfRange | Code::ResourceExhausted);
                    close_signal.close(if is_too_long {
                        CloseReason::MessageTooLong
                    } else {
                        CloseReason::MessageBroken
                    });
                    None
                }
            }
        },
    )
}

/// The messages to the app, followed by an error status unless the app closed the session.
fn outgoing_messages(
    messages: mpsc::Receiver<Box<DriverMessage>>,
    close_signal: CloseSignal,
) -> impl Stream<Item = Result<OpenSessionResponse, Status>> {
    stream::unfold(Some((messages, close_signal)), |state| async move {
        let (mut messages, close_signal) = state?;
        let reason = tokio::select! {
            biased;
            reason = close_signal.closed() => reason,
            message = messages.recv() => return Some((Ok(message_to_proto(*message?)), Some((messages, close_signal)))),
        };
        match close_status(reason) {
            Some(status) => Some((Err(status), None)),
            None => messages.recv().await.map(|message| {
                (
                    Ok(message_to_proto(*message)),
                    Some((messages, close_signal)),
                )
            }),
        }
    })
}

/// The status with which the stream ends, or `None` when the app closed the session.
fn close_status(reason: CloseReason) -> Option<Status> {
    let problem = |status, detail: &str| Some(Problem::new(status, reason.as_str(), detail).grpc());
    match reason {
        CloseReason::Left => None,
        CloseReason::SlowClient => problem(
            StatusCode::TOO_MANY_REQUESTS,
            "the app did not read its messages fast enough; open another session",
        ),
        CloseReason::Idle => problem(
            StatusCode::SERVICE_UNAVAILABLE,
            "the app sent nothing for too long; open another session",
        ),
        CloseReason::Replaced => problem(
            StatusCode::TOO_MANY_REQUESTS,
            "the driver opened too many sessions, and the oldest one was closed",
        ),
        CloseReason::TokenExpired => problem(
            StatusCode::UNAUTHORIZED,
            "the token has expired; open another session with a new token",
        ),
        CloseReason::MessageTooLong => problem(
            StatusCode::BAD_REQUEST,
            "a message was longer than the limit, session.message_max_bytes",
        ),
        CloseReason::MessageBroken => {
            problem(StatusCode::BAD_REQUEST, "a message could not be read")
        }
        CloseReason::ShuttingDown => problem(
            StatusCode::SERVICE_UNAVAILABLE,
            "the gateway is shutting down; open another session",
        ),
    }
}

fn parse(request: OpenSessionRequest) -> DriverInput {
    let read = match request.message {
        Some(Up::Ping(ping)) => parse_ping(ping).map(DriverInput::Ping),
        Some(Up::Answer(answer)) => {
            let epoch = answer.epoch;
            let step = if answer.accept {
                Step::Accept { epoch }
            } else {
                Step::Decline { epoch }
            };
            command(&answer.request_id, &answer.trip, Ok(step)).map(DriverInput::Command)
        }
        Some(Up::Action(action)) => {
            let step = parse_step(&action);
            command(&action.request_id, &action.trip, step).map(DriverInput::Command)
        }
        Some(Up::SuggestionAnswer(answer)) => {
            parse_answer(&answer).map(DriverInput::SuggestionReply)
        }
        Some(Up::Listen(listen)) => Ok(DriverInput::Listen(listen.since)),
        Some(Up::Acknowledge(acknowledge)) => Ok(DriverInput::Acknowledge(acknowledge.seq)),
        None => Err(invalid("the message is empty; set one of its fields")),
    };
    read.unwrap_or_else(DriverInput::Invalid)
}

fn command(request: &str, trip: &str, step: Result<Step, Problem>) -> Result<Command, Problem> {
    let trip: TripId = convert::name(trip, "trip")?;
    Ok(Command {
        request: parsed(request, "request_id")?,
        trip,
        step: step?,
    })
}

fn parse_answer(answer: &SuggestionAnswer) -> Result<SuggestionReply, Problem> {
    Ok(SuggestionReply {
        request: parsed(&answer.request_id, "request_id")?,
        suggestion: convert::name(&answer.suggestion, "suggestion")?,
        follow: answer.follow,
    })
}

fn parse_step(action: &TripAction) -> Result<Step, Problem> {
    Ok(match action.step.clone() {
        Some(trip_action::Step::Arrive(at)) => Step::Arrive {
            position: convert::point(Some(at), "arrive")?,
            accuracy_m: 0,
        },
        Some(trip_action::Step::Start(code)) => Step::Start { code },
        Some(trip_action::Step::Complete(at)) => Step::Complete(Completion {
            position: Some(convert::point(Some(at), "complete")?),
            metered: action.metered.clone(),
            extras: action.extras.clone(),
            paid_with: action.paid_with(),
        }),
        Some(trip_action::Step::GiveBack(_)) => Step::Release,
        Some(trip_action::Step::NoShow(_)) => Step::NoShow,
        None => return Err(FieldError::new("step", "is required").into()),
    })
}

fn parse_ping(ping: DriverPing) -> Result<PingMessage, Problem> {
    let status = ping.status();
    if status == DriverStatus::Unspecified {
        return Err(FieldError::new("status", "is required").into());
    }
    let at = convert::point(ping.position, "position")?;
    let product = Label::try_from(ping.product.clone())
        .map_err(|error| Problem::field("product", error.to_string()))?;
    // Phones use -1 for unknown values. As an unsigned number that is the largest one.
    let known = |value: u32| (value != u32::MAX).then(|| f64::from(value));
    Ok(PingMessage {
        lat: at.lat(),
        lon: at.lon(),
        recorded_at_ms: ping.record_time_ms,
        status,
        heading_deg: known(ping.heading_deg),
        speed_cm_s: known(ping.speed_cm_s),
        accuracy_m: known(ping.accuracy_m),
        product,
        is_mock: ping.is_mock,
    })
}

fn message_to_proto(message: DriverMessage) -> OpenSessionResponse {
    let message = match message {
        DriverMessage::Offer(offer) => Down::Offer(offer_to_proto(*offer)),
        DriverMessage::Trip { trip, yours } => Down::Trip(trip_to_proto(&trip, yours)),
        DriverMessage::Suggestion(suggestion) => Down::Suggestion(suggestion_to_proto(*suggestion)),
        DriverMessage::SuggestionOver(over) => Down::SuggestionOver(SuggestionOver {
            suggestion: format!("{}/{}", SuggestionId::COLLECTION, over.suggestion),
            outcome: over.outcome.to_owned(),
        }),
        DriverMessage::Shift(shift) => Down::Shift(DriverShift {
            limit: shift.limit.to_owned(),
            left_s: i32::try_from(shift.left_s).unwrap_or(i32::MAX),
            continue_time: shift.continue_at.map(convert::to_timestamp),
        }),
        DriverMessage::PingInterval(ping) => Down::PingInterval(PingInterval {
            interval_s: ping.interval_s,
        }),
        DriverMessage::Notification(message) => Down::Notification(notification_to_proto(message)),
        DriverMessage::Result(result) => Down::Result(result_to_proto(result)),
        DriverMessage::Error(error) => Down::Error(SessionError {
            reason: error.reason,
            detail: error.detail,
        }),
    };
    OpenSessionResponse {
        message: Some(message),
    }
}

fn offer_to_proto(offer: OfferView) -> DriverOffer {
    DriverOffer {
        trip: format!("{}/{}", TripId::COLLECTION, offer.trip),
        epoch: offer.epoch,
        expire_time: offer.expires_at.map(convert::to_timestamp),
        pickup: lat_lng(offer.pickup),
        dropoff: lat_lng(offer.dropoff),
        pickup_eta_s: offer.pickup_eta_s,
        trip_duration_s: offer.duration_s,
        trip_distance_m: offer.distance_m,
        driver_pay: offer.driver_pay.map(money),
        traceparent: offer.traceparent,
        needs: offer.needs,
        note: offer.note_to_driver.unwrap_or_default(),
        order: Some(order_to_proto(offer.order)),
    }
}

fn order_to_proto(order: OrderView) -> DriverOrder {
    let stop = |stop: StopView| Stop {
        point: lat_lng(Some(PointView {
            lat: stop.lat,
            lon: stop.lon,
        })),
        wait_s: stop.wait_s,
        place: stop.place.map(Into::into),
    };
    DriverOrder {
        pickup_place: order.pickup_place.map(Into::into),
        dropoff_place: order.dropoff_place.map(Into::into),
        stops: order.stops.into_iter().map(stop).collect(),
        passenger_count: order.passengers.unwrap_or_default(),
        luggage_count: order.luggage,
    }
}

fn suggestion_to_proto(suggestion: SuggestionView) -> DriverSuggestion {
    DriverSuggestion {
        suggestion: format!("{}/{}", SuggestionId::COLLECTION, suggestion.suggestion),
        expire_time: suggestion.expires_at.map(convert::to_timestamp),
        destination: lat_lng(Some(suggestion.destination)),
        cell: suggestion.cell,
        reason: suggestion.reason.to_owned(),
        text: suggestion.text,
        drive_s: suggestion.drive_s,
    }
}

fn trip_to_proto(trip: &TripView, yours: bool) -> DriverTrip {
    DriverTrip {
        trip: format!("{}/{}", TripId::COLLECTION, trip.id),
        version: trip.version,
        state: trip.state.to_owned(),
        yours,
        pickup: lat_lng(trip.pickup),
        dropoff: lat_lng(trip.dropoff),
        needs: trip.needs.clone(),
        note: trip.note_to_driver.clone().unwrap_or_default(),
        order: Some(order_to_proto(trip.order.clone())),
        passenger_name: trip.passenger_name.clone().unwrap_or_default(),
        starts_without_code: !trip.needs_code,
        payment_method: PaymentMethod::from_text(trip.payment_method)
            .unwrap_or_default()
            .into(),
        needs_metered: trip.meter.as_ref().is_some_and(|meter| !meter.is_by_way),
    }
}

fn result_to_proto(result: ResultView) -> CommandResult {
    CommandResult {
        request_id: result.request_id,
        reason: result.reason.unwrap_or_default(),
        detail: result.detail.unwrap_or_default(),
        state: result
            .trip
            .map(|trip| trip.state.to_owned())
            .unwrap_or_default(),
    }
}

fn notification_to_proto(message: MessageView) -> Message {
    let kind = MessageKind::from_text(message.kind).unwrap_or_default();
    Message {
        seq: message.seq,
        kind: kind.into(),
        trip: message
            .trip
            .map(|trip| format!("{}/{trip}", TripId::COLLECTION))
            .unwrap_or_default(),
        epoch: message.epoch.unwrap_or_default(),
        reason: message.reason.unwrap_or_default(),
        text: message.text.unwrap_or_default(),
        fleet_title: message.fleet_name.unwrap_or_default(),
        amount: message.amount.map(money),
        create_time: message.at.map(convert::to_timestamp),
        expire_time: message.expires_at.map(convert::to_timestamp),
    }
}

fn lat_lng(point: Option<PointView>) -> Option<LatLng> {
    point?.point("").ok().map(Into::into)
}

fn money(money: MoneyView) -> Money {
    Money {
        currency_code: money.currency,
        amount_minor: money.amount_minor,
    }
}
