//! A driver's session with the gateway, over a WebSocket or over gRPC.

use hexcab_proto::{
    gateway::v1::{
        DriverPing, Renew, ReportPingsRequest, driver_trip_service_client::DriverTripServiceClient,
        open_session_request::Message,
    },
    location::v1::DriverStatus,
};
use hexcab_types::Timestamp;
use reqwest::Method;
use serde_json::{Value, json};
use uuid::Uuid;

use super::{COMMAND_TIMEOUT, drive::Motion, ping::Pinger, state_machine::Status};
use crate::api::{
    UserClient,
    error::CallError,
    grpc::{Session, messages},
    patience::Patience,
    socket::Socket,
    wire::{Command, CommandMessage, ServerMessage},
};

#[derive(Debug, Clone, Copy)]
pub(super) struct Position {
    pub motion: Motion,
    pub status: Status,
    pub at: Timestamp,
}

impl Position {
    fn to_proto(self) -> DriverPing {
        let status = match self.status {
            Status::Available => DriverStatus::Available,
            Status::EnRoute => DriverStatus::EnRoute,
            Status::OnTrip => DriverStatus::OnTrip,
            Status::Offline => DriverStatus::Offline,
        };
        DriverPing {
            position: Some(self.motion.at.into()),
            record_time_ms: self.at.timestamp_millis(),
            status: status.into(),
            heading_deg: self.motion.heading_deg.into(),
            speed_cm_s: self.motion.speed_cm_s,
            ..DriverPing::default()
        }
    }

    fn to_json(self) -> Value {
        json!({
            "lat": self.motion.at.lat(),
            "lon": self.motion.at.lon(),
            "recorded_at_ms": self.at.timestamp_millis(),
            "status": self.status.as_str(),
            "heading_deg": self.motion.heading_deg,
            "speed_cm_s": self.motion.speed_cm_s,
        })
    }
}

pub(super) enum Link {
    WebSocket(Box<Socket>),
    Grpc(Box<Session>),
}

impl Link {
    pub async fn open(client: &mut UserClient, city: &str) -> Result<Self, CallError> {
        let token = client.token().await?;
        let api = client.api();
        if api.uses_grpc() {
            return Ok(Self::Grpc(Box::new(api.open_session(&token, city).await?)));
        }
        let path = format!("/v1/driver/ws?city={city}");
        Ok(Self::WebSocket(Box::new(api.connect(&token, &path).await?)))
    }

    /// The next message; `None` when the session has ended. Cancel safe.
    pub async fn next(&mut self) -> Option<ServerMessage> {
        match self {
            Self::WebSocket(socket) => socket.next().await,
            Self::Grpc(session) => session.next().await,
        }
    }

    pub async fn ping(&mut self, pinger: &mut Pinger, position: Position) -> Result<(), CallError> {
        let Position { motion, status, at } = position;
        match self {
            Self::WebSocket(socket) => socket.send(pinger.ping(motion, status, at)).await,
            Self::Grpc(session) => session.send(Message::Ping(position.to_proto())).await,
        }
    }

    /// Without `tapped_at`, the command counts from its arrival.
    pub async fn command(
        &mut self,
        request_id: Uuid,
        command: &Command,
        tapped_at: Option<Timestamp>,
    ) -> Result<(), CallError> {
        match self {
            Self::WebSocket(socket) => {
                let mut message = json!(CommandMessage {
                    request_id,
                    command
                });
                if let Some(at) = tapped_at {
                    message["recorded_at_ms"] = at.timestamp_millis().into();
                }
                socket.send(message.to_string().into()).await
            }
            Self::Grpc(session) => {
                session
                    .send(messages::write(request_id, command.clone(), tapped_at))
                    .await
            }
        }
    }

    pub async fn renew(&mut self, token: String) -> Result<(), CallError> {
        let request_id = Uuid::new_v4().to_string();
        match self {
            Self::WebSocket(socket) => {
                let message = json!({"type": "renew", "request_id": request_id, "token": token});
                socket.send(message.to_string().into()).await
            }
            Self::Grpc(session) => {
                session
                    .send(Message::Renew(Renew { request_id, token }))
                    .await
            }
        }
    }

    pub async fn close(self) {
        match self {
            Self::WebSocket(socket) => socket.close().await,
            Self::Grpc(session) => session.close().await,
        }
    }
}

/// Unlike a ping in a session, this returns when the platform has the positions.
pub(super) async fn report(
    client: &mut UserClient,
    city: &str,
    positions: &[Position],
) -> Result<(), CallError> {
    if !client.api().uses_grpc() {
        let pings: Vec<Value> = positions.iter().map(|it| it.to_json()).collect();
        let body = json!({"city": city, "pings": pings});
        return client
            .call::<Value>(Method::POST, "/v1/driver/pings", None, Some(&body))
            .await
            .map(drop);
    }
    let request = ReportPingsRequest {
        city: city.to_owned(),
        pings: positions.iter().map(|it| it.to_proto()).collect(),
    };
    client
        .rpc(Patience::lasting(COMMAND_TIMEOUT), &|connection| {
            let request = request.clone();
            Box::pin(async {
                DriverTripServiceClient::new(connection)
                    .report_pings(request)
                    .await
            })
        })
        .await
        .map(drop)
}
