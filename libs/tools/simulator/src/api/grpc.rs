//! The gateway's public gRPC API: calls with a user's token, and a driver's session.

pub(crate) mod messages;

use anyhow::Context as _;
use futures::{SinkExt as _, channel::mpsc, future::BoxFuture};
use hexcab_chassis::status;
use hexcab_proto::gateway::v1::{
    GetCurrentOfferRequest, OpenSessionRequest, OpenSessionResponse,
    driver_app_service_client::DriverAppServiceClient,
    driver_trip_service_client::DriverTripServiceClient, open_session_request::Message,
};
use reqwest::Method;
use tonic::{
    Code, Request, Response, Status, Streaming,
    metadata::AsciiMetadataValue,
    service::{Interceptor, interceptor::InterceptedService},
    transport::{Channel, Endpoint},
};

use super::{
    Api, CALL_TIMEOUT, UserClient,
    error::CallError,
    patience::Patience,
    wire::{CurrentWork, ServerMessage},
};

const QUEUED_MESSAGES_MAX: usize = 16;

/// What a generated client needs to call the gateway as one user.
pub type Connection = InterceptedService<Channel, Bearer>;
/// One attempt of a call.
pub type Attempt<T> = BoxFuture<'static, Result<Response<T>, Status>>;

#[derive(Debug)]
pub(super) struct Port {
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
        None => CallError::Network("NO_ANSWER".to_owned()),
        Some(reason) if TEMPORARY.contains(&status.code()) => CallError::Temporary(reason),
        Some(reason) => CallError::Refused(reason),
    }
}

impl Api {
    /// Enables [`UserClient::rpc`], and lets drivers use gRPC instead of REST and WebSockets.
    pub fn with_grpc(self, url: &str) -> anyhow::Result<Self> {
        let endpoint = Endpoint::from_shared(url.to_owned())
            .with_context(|| format!("{url:?} is not the URL of a gRPC port"))?
            .connect_timeout(CALL_TIMEOUT)
            .timeout(CALL_TIMEOUT);
        let channel = endpoint.connect_lazy();
        Ok(Self {
            grpc: Some(Port { endpoint, channel }),
            ..self
        })
    }

    pub(crate) const fn uses_grpc(&self) -> bool {
        self.grpc.is_some()
    }

    fn port(&self) -> Result<&Port, CallError> {
        self.grpc
            .as_ref()
            .ok_or_else(|| CallError::Refused("BAD_ADDRESS".to_owned()))
    }

    pub(crate) async fn current_work(&self, token: &str) -> Result<CurrentWork, CallError> {
        let Some(port) = &self.grpc else {
            return self
                .call(token, Method::GET, "/v1/driver/current", None, None)
                .await;
        };
        let current = DriverTripServiceClient::new(authorize(port.channel.clone(), token)?)
            .get_current_offer(GetCurrentOfferRequest {})
            .await
            .map_err(call_error)?
            .into_inner();
        Ok(CurrentWork {
            offer: current.offer.and_then(messages::read_offer),
            trip: current.trip.and_then(messages::read_trip),
        })
    }

    pub(crate) async fn open_session(&self, token: &str, city: &str) -> Result<Session, CallError> {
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
        })
    }
}

impl UserClient {
    /// Calls an RPC as this user, and retries temporary errors until `patience` is over.
    pub async fn rpc<T>(
        &mut self,
        mut patience: Patience,
        call: &(dyn Fn(Connection) -> Attempt<T> + Sync),
    ) -> Result<T, CallError> {
        let mut attempt = 0;
        loop {
            let connection = authorize(self.api.port()?.channel.clone(), &self.token().await?)?;
            let measured = self.api.response_times.begin();
            let error = match call(connection).await {
                Ok(response) => return Ok(response.into_inner()),
                Err(status) => call_error(status),
            };
            drop(measured);
            if error == CallError::Unauthorized {
                self.forget_token();
            }
            self.wait_for_retry(error, attempt, &mut patience).await?;
            attempt += 1;
        }
    }
}

pub(crate) struct Session {
    requests: mpsc::Sender<OpenSessionRequest>,
    responses: Streaming<OpenSessionResponse>,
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

    pub async fn send(&mut self, message: Message) -> Result<(), CallError> {
        let request = OpenSessionRequest {
            message: Some(message),
        };
        match tokio::time::timeout(CALL_TIMEOUT, self.requests.send(request)).await {
            Ok(Ok(())) => Ok(()),
            Ok(Err(_)) | Err(_) => Err(CallError::Network("CUT".to_owned())),
        }
    }

    /// Waits until the gateway has read everything. Dropping the session would lose what is queued.
    pub async fn close(mut self) {
        self.requests.close_channel();
        let drained = async { while self.next().await.is_some() {} };
        let _ = tokio::time::timeout(CALL_TIMEOUT, drained).await;
    }
}
