//! The gateway's public gRPC API: calls with a user's token, and a driver's session.

mod messages;

use std::time::Duration;

use anyhow::Context as _;
use futures::{SinkExt as _, channel::mpsc, future::BoxFuture};
use hexcab_chassis::status;
use hexcab_proto::gateway::v1::{
    GetCurrentOfferRequest, OpenSessionRequest, OpenSessionResponse, ReportPingsRequest,
    driver_app_service_client::DriverAppServiceClient,
    driver_trip_service_client::DriverTripServiceClient,
};
use serde::de::IgnoredAny;
use tonic::{
    Code, Request, Response, Status, Streaming,
    metadata::AsciiMetadataValue,
    service::{Interceptor, interceptor::InterceptedService},
    transport::{Channel, Endpoint},
};

use crate::{
    CallError, Client, ride,
    wire::{AppMessage, CurrentWork, Ping, ServerMessage},
};

const QUEUED_MESSAGES_MAX: usize = 16;

/// What a generated client needs to call the gateway as one user.
pub type Connection = InterceptedService<Channel, Bearer>;
/// One attempt of a call.
pub type Attempt<T> = BoxFuture<'static, Result<Response<T>, Status>>;

#[derive(Debug)]
pub(crate) struct Port {
    endpoint: Endpoint,
    channel: Channel,
}

/// Adds an access token to each request.
#[derive(Debug, Clone)]
pub struct Bearer(AsciiMetadataValue);

impl Interceptor for Bearer {
    fn call(&mut self, mut request: Request<()>) -> Result<Request<()>, Status> {
        request
            .metadata_mut()
            .insert("authorization", self.0.clone());
        Ok(request)
    }
}

fn authorize(channel: Channel, token: &str) -> Result<Connection, CallError> {
    let value = format!("Bearer {token}")
        .parse()
        .map_err(|_| CallError::Unauthorized)?;
    Ok(InterceptedService::new(channel, Bearer(value)))
}

fn call_error(status: Status) -> CallError {
    const TEMPORARY: [Code; 5] = [
        Code::Unavailable,
        Code::DeadlineExceeded,
        Code::ResourceExhausted,
        Code::Aborted,
        Code::Internal,
    ];
    match status::reason(&status) {
        _ if status.code() == Code::Unauthenticated => CallError::Unauthorized,
        // Every error of the gateway has a reason.
        None => CallError::NO_ANSWER,
        Some(reason) if TEMPORARY.contains(&status.code()) => CallError::Temporary(reason),
        Some(reason) => CallError::Refused(reason),
    }
}

impl Client {
    /// Enables [`Client::rpc`], and lets drivers use gRPC instead of REST and WebSockets.
    pub fn with_grpc(mut self, url: &str) -> anyhow::Result<Self> {
        let endpoint = Endpoint::from_shared(url.to_owned())
            .with_context(|| format!("{url:?} is not the URL of a gRPC port"))?
            .connect_timeout(self.timeout)
            .timeout(self.timeout);
        let channel = endpoint.connect_lazy();
        self.grpc = Some(Port { endpoint, channel });
        Ok(self)
    }

    pub const fn uses_grpc(&self) -> bool {
        self.grpc.is_some()
    }

    fn port(&self) -> Result<&Port, CallError> {
        self.grpc
            .as_ref()
            .ok_or_else(|| CallError::Refused("BAD_ADDRESS".to_owned()))
    }

    /// Calls an RPC once, as the user with this token.
    pub async fn rpc<T, F>(
        &self,
        token: &str,
        call: impl FnOnce(Connection) -> F,
    ) -> Result<T, CallError>
    where
        F: Future<Output = Result<Response<T>, Status>>,
    {
        let connection = authorize(self.port()?.channel.clone(), token)?;
        Ok(call(connection).await.map_err(call_error)?.into_inner())
    }

    /// A driver's offer and trip.
    pub async fn current_work(&self, token: &str) -> Result<CurrentWork, CallError> {
        if !self.uses_grpc() {
            return self
                .call(&crate::Request::get("/v1/driver/current").token(token))
                .await;
        }
        let call = |connection| async {
            DriverTripServiceClient::new(connection)
                .get_current_offer(GetCurrentOfferRequest {})
                .await
        };
        let current = self.rpc(token, call).await?;
        Ok(CurrentWork {
            offer: current.offer.and_then(messages::read_offer),
            trip: current.trip.and_then(messages::read_trip),
        })
    }

    /// Returns when the platform has the positions.
    pub async fn report_pings(
        &self,
        token: &str,
        city: &str,
        pings: &[Ping],
    ) -> Result<(), CallError> {
        if !self.uses_grpc() {
            let request = ride::report_pings(city, pings).token(token);
            return self.call::<IgnoredAny>(&request).await.map(drop);
        }
        let request = ReportPingsRequest {
            city: city.to_owned(),
            pings: pings.iter().map(|&ping| ping.into()).collect(),
        };
        let call = |connection| async {
            DriverTripServiceClient::new(connection)
                .report_pings(request)
                .await
        };
        self.rpc(token, call).await.map(drop)
    }

    pub(crate) async fn open_grpc_session(
        &self,
        token: &str,
        city: &str,
    ) -> Result<Session, CallError> {
        // A connection has a limited number of streams, so each phone has its own.
        let connection = authorize(self.port()?.endpoint.connect_lazy(), token)?;
        let (requests, queued) = mpsc::channel(QUEUED_MESSAGES_MAX);
        let mut request = Request::new(queued);
        request.metadata_mut().insert(
            "hexcab-city",
            city.parse().expect("the id of a city is ASCII"),
        );
        let responses = DriverAppServiceClient::new(connection)
            .open_session(request)
            .await
            .map_err(call_error)?
            .into_inner();
        Ok(Session {
            requests,
            responses,
            timeout: self.timeout,
        })
    }
}

pub struct Session {
    requests: mpsc::Sender<OpenSessionRequest>,
    responses: Streaming<OpenSessionResponse>,
    timeout: Duration,
}

impl Session {
    /// The next message; `None` when the session has ended. Cancel safe.
    pub async fn next(&mut self) -> Option<ServerMessage> {
        let response = self.responses.message().await.ok()??;
        Some(
            response
                .message
                .and_then(messages::read)
                .unwrap_or(ServerMessage::Other),
        )
    }

    pub async fn send(&mut self, message: AppMessage) -> Result<(), CallError> {
        match tokio::time::timeout(self.timeout, self.requests.send(message.into())).await {
            Ok(Ok(())) => Ok(()),
            Ok(Err(_)) | Err(_) => Err(CallError::CUT),
        }
    }

    /// Waits until the gateway has read everything. Dropping the session would lose what is queued.
    pub async fn close(mut self) {
        self.requests.close_channel();
        let timeout = self.timeout;
        let drained = async { while self.next().await.is_some() {} };
        let _ = tokio::time::timeout(timeout, drained).await;
    }
}
