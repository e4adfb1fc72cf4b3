//! The gRPC service `hexcab.gateway.v1.DriverAppService`: a driver's session over a bidirectional
//! stream. It has the same messages as the WebSocket.
//!
//! The stream ends with OK when the app closes it. Otherwise its status has a reason code.

use std::{net::IpAddr, sync::Arc, time::Duration};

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
        driver::{DriverSession, PING_INTERVAL_S, message::Received},
        registry::{CloseReason, CloseSignal},
    },
    views::message::{DriverMessage, PingIntervalView},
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
    async fn open_session(
        &self,
        request: Request<Streaming<OpenSessionRequest>>,
    ) -> Result<Response<stream::BoxStream<'static, Result<OpenSessionResponse, Status>>>, Status>
    {
        let (driver, login) = self
            .caller(OPEN_SESSION, &request)
            .and_then(|login| Ok((login.user.driver()?, login)))
            .map_err(|problem| problem.grpc())?;
        let city = self
            .city(request.metadata())
            .map_err(|problem| problem.grpc())?;
        let opened =
            DriverSession::open(self.0.driver_context.clone(), driver, login.until, &city).await;
        let (session, messages) = opened.map_err(|problem| problem.grpc())?;
        let close_signal = session.close_signal();
        let incoming = incoming_messages(request.into_inner(), close_signal.clone());
        // Commands that have arrived before are completed: the driver may be in a car without a
        // network.
        let closed = close_signal.clone();
        let withdrawals = self.0.withdrawals.clone();
        let incoming = incoming.take_until(async move {
            tokio::select! {
                _ = closed.closed() => {}
                () = withdrawals.outdated(&login) => closed.close(CloseReason::TokenExpired),
            }
        });
        // In a task, because tonic drops the response stream when the app leaves.
        self.0.tasks.spawn("driver-session", async move {
            session.handle_messages(incoming.boxed()).await;
            Ok(())
        });
        Ok(Response::new(
            Outgoing {
                messages,
                close_signal,
                keepalive: self.0.config.session.keepalive(),
                ping_interval_s: PING_INTERVAL_S,
            }
            .into_stream()
            .boxed(),
        ))
    }
}

impl DriverApp {
    /// Authenticates the caller of an RPC, counts the call for the rate limits, and checks that the
    /// caller may make it.
    fn caller<T>(&self, rpc: &str, request: &Request<T>) -> Result<Login, Problem> {
        let headers = request.metadata().as_ref();
        let login = auth::login(&self.0.user_keys, auth::bearer(headers))
            .and_then(|login| self.0.withdrawals.apply(login))
            .inspect(|login| self.0.profiles.note_token(login));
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
    .filter_map(std::future::ready)
}

/// The messages to the app, followed by an error status unless the app closed the session.
struct Outgoing {
    messages: mpsc::Receiver<Box<DriverMessage>>,
    close_signal: CloseSignal,
    keepalive: Duration,
    /// What the app was last told.
    ping_interval_s: u32,
}

impl Outgoing {
    fn into_stream(self) -> impl Stream<Item = Result<OpenSessionResponse, Status>> {
        stream::unfold(Some(self), |outgoing| async move {
            let mut outgoing = outgoing?;
            match outgoing.next().await {
                Ok(message) => Some((Ok(message_to_proto(message?)), Some(outgoing))),
                Err(problem) => Some((Err(problem.grpc()), None)),
            }
        })
    }

    async fn next(&mut self) -> Result<Option<DriverMessage>, Problem> {
        let message = tokio::select! {
            biased;
            reason = self.close_signal.closed() => match reason.problem() {
                Some(problem) => return Err(problem),
                None => self.messages.recv().await,
            },
            message = self.messages.recv() => message,
            // A proxy resets a stream on which the server is silent. HTTP/2's pings do not help:
            // only a silent client gets them, and a driver sends positions.
            () = tokio::time::sleep(self.keepalive) => {
                let interval_s = self.ping_interval_s;
                return Ok(Some(DriverMessage::PingInterval(PingIntervalView { interval_s })));
            }
        };
        if let Some(DriverMessage::PingInterval(told)) = message.as_deref() {
            self.ping_interval_s = told.interval_s;
        }
        Ok(message.map(|message| *message))
    }
}

#[cfg(test)]
mod tests {
    use hexcab_types::DriverId;
    use tokio::time::Instant;

    use super::*;
    use crate::{config::SessionConfig, sessions::registry::DriverSessions};

    #[tokio::test(start_paused = true)]
    async fn a_quiet_session_repeats_the_last_interval_of_positions() {
        let config = SessionConfig::default();
        let began = Instant::now();
        let sessions = Arc::new(DriverSessions::new(&config));
        let driver = DriverId::from(uuid::Uuid::from_u128(1));
        let connected = sessions.connect(driver, began + Duration::from_secs(600));
        let mut outgoing = Outgoing {
            messages: connected.messages,
            close_signal: connected.guard.close_signal(),
            keepalive: config.keepalive(),
            ping_interval_s: PING_INTERVAL_S,
        };
        let busy = DriverMessage::PingInterval(PingIntervalView { interval_s: 8 });
        connected.guard.session().send(busy);
        for at_s in [0, 20, 40] {
            let sent = outgoing.next().await;
            assert!(
                matches!(sent, Ok(Some(DriverMessage::PingInterval(told))) if told.interval_s == 8)
            );
            assert_eq!(began.elapsed().as_secs(), at_s);
        }
    }
}
