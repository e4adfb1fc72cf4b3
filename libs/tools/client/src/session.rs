//! A driver's session with the gateway, over a WebSocket or over gRPC.

use crate::{
    CallError, Client, Socket,
    grpc::Session,
    wire::{AppMessage, ServerMessage},
};

pub enum DriverSession {
    WebSocket(Box<Socket>),
    Grpc(Box<Session>),
}

impl Client {
    /// Uses gRPC after [`Client::with_grpc`], and otherwise a WebSocket.
    pub async fn open_driver_session(
        &self,
        token: &str,
        city: &str,
    ) -> Result<DriverSession, CallError> {
        Ok(if self.uses_grpc() {
            DriverSession::Grpc(self.open_grpc_session(token, city).await?.into())
        } else {
            DriverSession::WebSocket(self.open_driver_socket(token, city).await?.into())
        })
    }
}

impl DriverSession {
    /// The next message; `None` when the session has ended. Cancel safe.
    pub async fn next(&mut self) -> Option<ServerMessage> {
        match self {
            Self::WebSocket(socket) => socket.next().await,
            Self::Grpc(session) => session.next().await,
        }
    }

    pub async fn send(&mut self, message: AppMessage) -> Result<(), CallError> {
        match self {
            Self::WebSocket(socket) => socket.send(message.to_json()).await,
            Self::Grpc(session) => session.send(message).await,
        }
    }

    pub async fn close(self) {
        match self {
            Self::WebSocket(mut socket) => socket.close().await,
            Self::Grpc(session) => session.close().await,
        }
    }
}
