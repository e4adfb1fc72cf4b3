//! A gRPC channel to another service. Each call passes on the trace, the deadline and the service
//! token.
//!
//! The channel connects on first use and reconnects after a failure. If the connection cannot be
//! made or breaks before the response is complete, the call fails with UNAVAILABLE and the reason
//! DEPENDENCY_UNAVAILABLE, whatever status the transport reports. The channel does not retry; the
//! gateway and the event consumers do.

use std::{
    collections::BTreeMap,
    future::{Future, poll_fn, ready},
    net::SocketAddr,
    pin::Pin,
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
    task::{Context, Poll},
    time::Duration,
};

use anyhow::Context as _;
use http::{HeaderValue, Request, Response, Uri, header::AUTHORIZATION};
use http_body_util::BodyExt as _;
use hyper_util::{
    client::legacy::connect::{HttpConnector, dns::Name},
    rt::TokioIo,
};
use serde::{Deserialize, Serialize};
use tokio::net::TcpStream;
use tonic::{Code, Status, TimeoutExpired, body::Body, transport::Endpoint};
use tower::Service;
use tracing::{Instrument as _, Span, field::Empty};

use crate::{Priority, Secret, credentials, deadline, server::code_name, status};

/// Settings for calls to other services.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct ClientConfig {
    /// Time limit of a call, milliseconds. 0 is for streams that stay open.
    pub timeout_ms: u64,
    /// The service's own credential, or the operator's service token.
    pub service_token: Option<Secret>,
}

impl Default for ClientConfig {
    fn default() -> Self {
        Self {
            timeout_ms: 2_000,
            service_token: None,
        }
    }
}

impl ClientConfig {
    /// The same settings with another time limit.
    pub fn with_timeout(&self, timeout: Duration) -> Self {
        Self {
            timeout_ms: timeout.as_millis() as u64,
            ..self.clone()
        }
    }
}

/// A channel to one service. Clones share its connections.
#[derive(Debug, Clone)]
pub struct Channel {
    connections: Arc<Connections>,
    timeout: Option<Duration>,
    authorization: Option<Arc<Authorization>>,
}

#[derive(Debug)]
enum Authorization {
    Shared(HeaderValue),
    ByServer(BTreeMap<&'static str, HeaderValue>),
}

impl Authorization {
    fn new(secret: &Secret) -> anyhow::Result<Self> {
        let Some(tokens) = credentials::tokens_by_server(secret.expose()) else {
            return bearer(secret.expose()).map(Self::Shared);
        };
        tokens
            .map(|(server, token)| Ok((server, bearer(&token)?)))
            .collect::<anyhow::Result<_>>()
            .map(Self::ByServer)
    }

    fn header(&self, rpc: &str) -> Option<&HeaderValue> {
        match self {
            Self::Shared(value) => Some(value),
            Self::ByServer(values) => values.get(credentials::server_of(rpc)),
        }
    }
}

fn bearer(token: &str) -> anyhow::Result<HeaderValue> {
    let mut value = HeaderValue::from_str(&format!("Bearer {token}"))
        .context("the service token is not a valid header value")?;
    value.set_sensitive(true);
    Ok(value)
}

/// One or more connections, which are used in turn.
#[derive(Debug)]
struct Connections {
    address: Uri,
    all: Vec<tonic::transport::Channel>,
    calls: AtomicUsize,
}

impl Connections {
    fn next(&self) -> tonic::transport::Channel {
        let call = self.calls.fetch_add(1, Ordering::Relaxed);
        self.all[call % self.all.len()].clone()
    }
}

/// Time limit for connecting, including the name lookup. A host that is down does not refuse
/// connections but stays silent. With this limit, three attempts fit into the 2 s of a call, so the
/// caller gets UNAVAILABLE instead of DEADLINE_EXCEEDED.
const CONNECT_TIMEOUT: Duration = Duration::from_millis(500);

/// The silence after which a connection gets a ping, and the time for its answer.
///
/// A replica whose machine has vanished closes no connection, and a call that times out does not
/// replace one. Both times follow the limit of the calls: a server that takes longer for a ping
/// fails them anyway, so a busy one loses nothing. Streams have no limit, and get the longest.
fn keepalive(call_timeout: Option<Duration>) -> (Duration, Duration) {
    let limit = call_timeout.unwrap_or(Duration::MAX);
    (
        limit.clamp(Duration::from_secs(1), Duration::from_secs(30)),
        limit.clamp(Duration::from_secs(3), Duration::from_secs(10)),
    )
}

/// Creates a channel to `endpoint`, such as `http://127.0.0.1:50051`. Must be called inside a Tokio
/// runtime.
///
/// # Errors
/// If the endpoint is not a valid URL or the token is not a valid header value.
pub fn channel(endpoint: &str, config: &ClientConfig) -> anyhow::Result<Channel> {
    pooled_channel(endpoint, config, 1)
}

/// Creates a channel whose calls use this number of connections in turn, and at least one.
///
/// A Kubernetes Service chooses a replica for each connection, not for each call, so the calls of
/// one connection all reach the same replica.
///
/// # Errors
/// If the endpoint is not a valid URL or the token is not a valid header value.
pub fn pooled_channel(
    endpoint: &str,
    config: &ClientConfig,
    connections: usize,
) -> anyhow::Result<Channel> {
    channel_with_connector(HttpConnector::new(), endpoint, config, connections)
}

/// Creates a channel to one of the addresses of the name in `endpoint`. With TLS, the certificate
/// must have that name.
///
/// # Errors
/// If the endpoint is not a valid URL or the token is not a valid header value.
pub fn replica_channel(
    endpoint: &str,
    replica: SocketAddr,
    config: &ClientConfig,
) -> anyhow::Result<Channel> {
    let resolver =
        tower::service_fn(move |_: Name| ready(std::io::Result::Ok(std::iter::once(replica))));
    channel_with_connector(
        HttpConnector::new_with_resolver(resolver),
        endpoint,
        config,
        1,
    )
}

/// Creates a channel with this connector. With tonic's own connector the time limit would apply to
/// each TCP connection only, and a name lookup could take forever.
fn channel_with_connector<R>(
    mut connector: HttpConnector<R>,
    endpoint: &str,
    config: &ClientConfig,
    connections: usize,
) -> anyhow::Result<Channel>
where
    HttpConnector<R>: Service<Uri, Response = TokioIo<TcpStream>> + Clone + Send + 'static,
    <HttpConnector<R> as Service<Uri>>::Error: std::error::Error + Send + Sync,
    <HttpConnector<R> as Service<Uri>>::Future: Send,
{
    connector.enforce_http(false);
    connector.set_nodelay(true);
    let timeout = (config.timeout_ms > 0).then(|| Duration::from_millis(config.timeout_ms));
    let (ping_after, ping_timeout) = keepalive(timeout);
    let endpoint = Endpoint::new(endpoint.to_owned())
        .with_context(|| format!("invalid endpoint {endpoint:?} of a service"))?
        .connect_timeout(CONNECT_TIMEOUT)
        .http2_keep_alive_interval(ping_after)
        .keep_alive_timeout(ping_timeout)
        // Otherwise each service on a ride's way would notice a silent replica only in its turn.
        .keep_alive_while_idle(true);
    let all = std::iter::repeat_n(connector, connections.max(1))
        .map(|connector| endpoint.connect_with_connector_lazy(connector))
        .collect();
    let authorization = match &config.service_token {
        Some(token) if !token.is_empty() => Some(Arc::new(Authorization::new(token)?)),
        Some(_) | None => None,
    };
    Ok(Channel {
        connections: Arc::new(Connections {
            address: endpoint.uri().clone(),
            all,
            calls: AtomicUsize::new(0),
        }),
        timeout,
        authorization,
    })
}

impl Service<Request<Body>> for Channel {
    type Response = Response<Body>;
    type Error = tonic::transport::Error;
    type Future = Pin<Box<dyn Future<Output = Result<Response<Body>, Self::Error>> + Send>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Self::Error>> {
        // A call waits for room in its own connection, within its time limit.
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, mut request: Request<Body>) -> Self::Future {
        let connection = self.connections.next();
        let span = span(&request, &self.connections.address);
        if let Some(authorization) = &self.authorization
            && let Some(value) = authorization.header(request.uri().path())
        {
            request
                .headers_mut()
                .entry(AUTHORIZATION)
                .or_insert_with(|| value.clone());
        }
        if let Some(value) = hexcab_telemetry::traceparent_of(&span)
            .and_then(|text| HeaderValue::from_str(&text).ok())
        {
            request.headers_mut().insert("traceparent", value);
        }
        // A channel without a limit is for streams, which outlive the call that has opened them.
        let left = match (
            self.timeout,
            self.timeout.and_then(|_| deadline::remaining()),
        ) {
            (Some(own), Some(inherited)) => Some(own.min(inherited)),
            (own, _) => own,
        };
        if let Some(value) =
            left.and_then(|left| HeaderValue::from_str(&deadline::format_grpc_timeout(left)).ok())
        {
            request.headers_mut().entry("grpc-timeout").or_insert(value);
        }
        Priority::current().write(request.headers_mut());
        let recorded = span.clone();
        let peer = peer(&request);
        Box::pin(
            async move {
                let answer = async {
                    match send(connection, request).await {
                        Ok(response) => map_body_errors(response, peer.clone()),
                        Err(error) => connection_error(&peer, &error).into_http(),
                    }
                };
                let response = match left {
                    None => answer.await,
                    Some(left) => tokio::time::timeout(left, answer)
                        .await
                        .unwrap_or_else(|_| deadline_exceeded(&peer).into_http()),
                };
                let code = Status::from_header_map(response.headers())
                    .map_or(Code::Ok, |status| status.code());
                recorded.record("rpc.status_code", code_name(code));
                recorded.record("rpc.response.status_code", code_name(code));
                // The semantic conventions of OpenTelemetry for RPC clients count every code but OK
                // as an error.
                if code != Code::Ok {
                    recorded.record("otel.status_code", "ERROR");
                    recorded.record("error.type", code_name(code));
                }
                Ok(response)
            }
            .instrument(span),
        )
    }
}

async fn send(
    mut connection: tonic::transport::Channel,
    request: Request<Body>,
) -> Result<Response<Body>, tonic::transport::Error> {
    poll_fn(|cx| connection.poll_ready(cx)).await?;
    connection.call(request).await
}

/// The domain of errors about the called service, such as `trip.hexcab` for
/// `/hexcab.trip.v1.TripService/…`.
fn peer(request: &Request<Body>) -> String {
    let path = request.uri().path();
    format!("{}.hexcab", path.split('.').nth(1).unwrap_or("peer"))
}

/// The status after a connection error or after the time limit, which tonic enforces, too. The
/// cause is only logged, because it contains addresses.
fn connection_error(peer: &str, error: &(dyn std::error::Error + 'static)) -> Status {
    let causes = std::iter::successors(Some(error), |error| error.source());
    if causes.clone().any(|cause| cause.is::<TimeoutExpired>()) {
        return deadline_exceeded(peer);
    }
    let text: Vec<String> = causes.map(ToString::to_string).collect();
    // Unlike an outage, this does not end by itself.
    if let Some(cause) = text.iter().find(|cause| cause.contains("certificate")) {
        tracing::warn!(
            peer,
            cause,
            "cannot verify the TLS certificate of a service; see docs/operate/trust.md"
        );
    }
    tracing::debug!(
        peer,
        error = text.join(": "),
        "the connection to a service broke"
    );
    status::unavailable(
        peer,
        "the connection broke before the response was complete; retry",
    )
}

/// Converts connection errors in the response body to a gRPC status. A status that the service
/// itself sent comes in the trailers and is unchanged.
fn map_body_errors(response: Response<Body>, peer: String) -> Response<Body> {
    response.map(|body| Body::new(body.map_err(move |error| connection_error(&peer, &error))))
}

fn deadline_exceeded(peer: &str) -> Status {
    let message = "no response within the deadline";
    status::error(Code::DeadlineExceeded, "DEADLINE_EXCEEDED", peer, message)
}

/// Creates a client span in the current trace. Calls outside of a span are not traced.
fn span(request: &Request<Body>, server: &Uri) -> Span {
    if Span::current().is_none() {
        return Span::none();
    }
    let path = request.uri().path().trim_start_matches('/');
    tracing::info_span!(
        "rpc.client",
        otel.name = path,
        otel.kind = "client",
        otel.status_code = Empty,
        error.type = Empty,
        rpc.system.name = "grpc",
        rpc.method = path,
        server.address = server.host(),
        server.port = server.port_u16().map(i64::from),
        rpc.status_code = Empty,
        // The deprecated name, which dashboards may still use.
        rpc.response.status_code = Empty,
    )
}

#[cfg(test)]
mod tests {
    use std::{
        io::{Read, Write},
        net::{SocketAddr, TcpListener, TcpStream},
    };

    use futures::StreamExt as _;
    use tokio::net::TcpSocket;
    use tonic::transport::{Server, server::TcpIncoming};
    use tonic_health::pb::{HealthCheckRequest, health_client::HealthClient};

    use super::*;

    /// A time limit that no call reaches, even on a slow machine.
    const TEST_TIMEOUT: Duration = Duration::from_secs(300);
    /// An empty SETTINGS frame.
    const SETTINGS: [u8; 9] = [0, 0, 0, 4, 0, 0, 0, 0, 0];
    /// A HEADERS frame on stream 1 with `:status: 200` that leaves the stream open.
    const OK_HEADERS: [u8; 10] = [0, 0, 1, 1, 4, 0, 0, 0, 1, 0x88];

    #[tokio::test]
    async fn a_connection_that_is_dropped_at_once_is_unavailable() {
        is_unavailable(&call(drop).await);
    }

    #[tokio::test]
    async fn a_connection_that_breaks_while_the_call_is_in_flight_is_unavailable() {
        is_unavailable(&call(|mut connection| read_call(&mut connection)).await);
    }

    #[tokio::test]
    async fn a_connection_that_breaks_within_the_answer_is_unavailable() {
        let status = call(|mut connection| {
            read_call(&mut connection);
            connection.write_all(&OK_HEADERS).unwrap();
        });
        is_unavailable(&status.await);
    }

    #[tokio::test]
    async fn a_closed_port_is_unavailable() {
        // The port is bound but not listening, so that no other process can use it.
        let reserved = TcpSocket::new_v4().unwrap();
        reserved.bind("127.0.0.1:0".parse().unwrap()).unwrap();
        let addr = reserved.local_addr().unwrap();
        is_unavailable(&check(&format!("http://{addr}"), TEST_TIMEOUT).await);
    }

    #[tokio::test(start_paused = true)]
    async fn a_name_lookup_without_a_response_is_unavailable() {
        let silent = tower::service_fn(|_name| {
            std::future::pending::<std::io::Result<std::vec::IntoIter<SocketAddr>>>()
        });
        let connector = HttpConnector::new_with_resolver(silent);
        let config = ClientConfig::default();
        let channel = channel_with_connector(connector, "http://trip:50051", &config, 1).unwrap();
        is_unavailable(&check_error(channel).await);
    }

    /// With paused time the call's limit ends before the limit for connecting, even on a slow
    /// machine.
    #[tokio::test(start_paused = true)]
    async fn a_late_response_is_deadline_exceeded() {
        let silent = TcpListener::bind("127.0.0.1:0").unwrap();
        let endpoint = format!("http://{}", silent.local_addr().unwrap());
        let status = check(&endpoint, Duration::from_millis(50)).await;
        assert_eq!(status.code(), Code::DeadlineExceeded);
        assert_eq!(
            status::reason(&status).as_deref(),
            Some("DEADLINE_EXCEEDED")
        );
    }

    #[tokio::test]
    async fn the_calls_of_a_pooled_channel_use_each_of_its_connections() {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let endpoint = format!("http://{}", listener.local_addr().unwrap());
        let accepted = Arc::new(AtomicUsize::new(0));
        let counted = accepted.clone();
        let incoming = TcpIncoming::from(listener).inspect(move |_| {
            counted.fetch_add(1, Ordering::Relaxed);
        });
        let (_reporter, health) = tonic_health::server::health_reporter();
        let server = Server::builder().add_service(health);
        let mut serving = tokio::task::JoinSet::new();
        serving.spawn(server.serve_with_incoming(incoming));
        let config = ClientConfig::default().with_timeout(TEST_TIMEOUT);
        let channel = pooled_channel(&endpoint, &config, 3).unwrap();
        for _ in 0..7 {
            // Clients are cloned for each call, so clones must share the turn.
            let mut client = HealthClient::new(channel.clone());
            client.check(HealthCheckRequest::default()).await.unwrap();
        }
        assert_eq!(accepted.load(Ordering::Relaxed), 3);
    }

    #[tokio::test]
    async fn a_silent_connection_is_replaced() {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let endpoint = format!("http://{}", listener.local_addr().unwrap());
        let config = ClientConfig::default().with_timeout(Duration::from_millis(500));
        let channel = channel(&endpoint, &config).unwrap();
        let calls = async {
            loop {
                check_error(channel.clone()).await;
            }
        };
        let two_connections = async {
            let _silent = listener.accept().await.unwrap();
            listener.accept().await.unwrap();
        };
        tokio::select! {
            () = calls => {}
            () = hexcab_testkit::within_timeout(two_connections) => {}
        }
    }

    #[tokio::test]
    async fn a_silent_connection_is_closed_without_a_further_call() {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let endpoint = format!("http://{}", listener.local_addr().unwrap());
        let config = ClientConfig::default().with_timeout(Duration::from_millis(500));
        let channel = channel(&endpoint, &config).unwrap();
        check_error(channel.clone()).await;
        let (mut silent, _) = listener.accept().await.unwrap();
        let mut sink = tokio::io::sink();
        hexcab_testkit::within_timeout(tokio::io::copy(&mut silent, &mut sink))
            .await
            .unwrap();
    }

    #[test]
    fn a_silent_replica_is_given_up_after_five_seconds_unless_calls_may_take_longer() {
        let noticed_s = [Some(500), Some(2_000), Some(300_000), None].map(|timeout_ms| {
            let (ping_after, ping_timeout) = keepalive(timeout_ms.map(Duration::from_millis));
            (ping_after + ping_timeout).as_secs()
        });
        assert_eq!(noticed_s, [4, 5, 40, 40]);
    }

    fn is_unavailable(status: &Status) {
        assert_eq!(status.code(), Code::Unavailable, "{status:?}");
        let reason = status::reason(status);
        assert_eq!(reason.as_deref(), Some("DEPENDENCY_UNAVAILABLE"));
    }

    /// The status of a call to a server that runs `serve` with each connection and then closes it.
    async fn call(serve: impl Fn(TcpStream) + Send + 'static) -> Status {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let endpoint = format!("http://{}", listener.local_addr().unwrap());
        std::thread::spawn(move || listener.incoming().flatten().for_each(serve));
        check(&endpoint, TEST_TIMEOUT).await
    }

    async fn check(endpoint: &str, timeout: Duration) -> Status {
        let config = ClientConfig::default().with_timeout(timeout);
        check_error(channel(endpoint, &config).unwrap()).await
    }

    async fn check_error(channel: Channel) -> Status {
        let mut client = HealthClient::new(channel);
        let answer = client.check(HealthCheckRequest::default()).await;
        answer.expect_err("the call must fail")
    }

    /// Completes the HTTP/2 handshake and reads until the HEADERS frame of the call.
    fn read_call(connection: &mut TcpStream) {
        connection.write_all(&SETTINGS).unwrap();
        connection.read_exact(&mut [0; 24]).unwrap();
        loop {
            let mut head = [0; 9];
            connection.read_exact(&mut head).unwrap();
            let length = u32::from_be_bytes([0, head[0], head[1], head[2]]);
            let mut payload = vec![0; length as usize];
            connection.read_exact(&mut payload).unwrap();
            if head[3] == 1 {
                return;
            }
        }
    }
}
