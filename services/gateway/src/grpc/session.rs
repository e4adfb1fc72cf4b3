//! The gRPC service `hexcab.gateway.v1.DriverAppService`: a driver's session over a bidirectional
//! stream. It has the same messages as the WebSocket.
//!
//! The stream ends with OK when the app closes it. Otherwise its status has a reason code.

use std::{net::IpAddr, sync::Arc};

use futures::{Stream, StreamExt as _, stream};
use hexcab_proto::gateway::v1::{
    OpenSessionRequest, OpenSessionResponse, driver_app_service_server::DriverAppService,
};
use tokio::sync::mpsc;
use tonic::{Code, Request, Response, Status, Streaming, metadata::MetadataMap};

use super::{requests::session::parse, responses::session::message_to_proto};
use crate::{
    api::problem::Problem,
    callers::{
        access::Access,
        auth::{self, Login},
        limits::forwarded_address,
    },
    gateway::Gateway,
    sessions::{
        driver::{DriverSession, message::Received},
        registry::{CloseReason, CloseSignal},
    },
    views::message::DriverMessage,
};

/// Who may call each RPC that has no REST route.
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
        let (mut session, messages) = opened.map_err(|problem| problem.grpc())?;
        session.allow_renewal(self.0.user_keys.clone());
        let close_signal = session.close_signal();
        let incoming = incoming_messages(request.into_inner(), close_signal.clone());
        // Commands that have arrived before are completed: the driver may be in a car without a
        // network.
        let closed = close_signal.clone();
        let incoming = incoming.take_until(async move { closed.closed().await });
        // In a task, because tonic drops the response stream when the app leaves.
        self.0.tasks.spawn("driver-session", async move {
            session.handle_received(incoming.boxed()).await;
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
) -> impl Stream<Item = Received> {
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
        match reason.problem() {
            Some(problem) => Some((Err(problem.grpc()), None)),
            None => messages.recv().await.map(|message| {
                (
                    Ok(message_to_proto(*message)),
                    Some((messages, close_signal)),
                )
            }),
        }
    })
}
