//! Accepts HTTP connections, and shuts down without failed requests.
//!
//! After the shutdown signal, the server works as before for
//! [`HttpConfig::leave_ms`](crate::config::HttpConfig), but every response has `Connection: close`.
//! The client's next request then uses a new connection, which the load balancer sends to another
//! replica. After that time the server accepts only connections that the kernel has already
//! accepted, finishes the requests in progress, and closes idle connections.
//!
//! The server also closes connections with an incomplete request or without any request
//! ([`connection`](super::connection)), and limits the connections per address.
//!
//! Invariant: every request that was read gets a response. A client can still lose a request that
//! it sends at the moment when its idle connection is closed. HTTP/1.1 cannot prevent that, so the
//! client must retry with the same idempotency key.

use std::{
    io::{self, Write as _},
    net::{IpAddr, SocketAddr},
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use anyhow::Context as _;
use axum::{
    Extension, Router,
    extract::{ConnectInfo, Request, State, connect_info::Connected},
    middleware::{self, Next},
    response::Response,
    serve::{IncomingStream, Listener},
};
use hexcab_chassis::{Component, MaybeTls, Tls};
use http::{HeaderValue, StatusCode, header::CONNECTION};
use tokio::{
    net::{TcpListener, TcpStream},
    task::JoinSet,
};
use tokio_util::sync::CancellationToken;

use super::connection::{Connection, RequestCounter, Timeouts};
use crate::{
    callers::limits::{ConcurrencyLimit, network},
    config::HttpConfig,
};

/// The response to a connection above the limit of its address.
const TOO_MANY_CONNECTIONS: &[u8] = b"HTTP/1.1 429 Too Many Requests\r\n\
    content-type: application/problem+json\r\ncontent-length: 157\r\nretry-after: 10\r\nconnection: close\r\n\r\n\
    {\"type\":\"urn:hexcab:problem:rate_limited\",\"title\":\"Too Many Requests\",\"status\":429,\
    \"detail\":\"too many connections from this address\",\"reason\":\"RATE_LIMITED\"}";

/// Serves requests until `shutdown` is cancelled, then drains for as long as the future `drain`
/// takes. `open` is this server's part of the readiness check. With `tls`, the port serves both
/// HTTPS and clear text.
///
/// # Errors
/// Fails when the server fails.
pub async fn serve(
    listener: TcpListener,
    tls: Option<Tls>,
    router: Router,
    config: &HttpConfig,
    open: Component,
    drain: impl Future<Output = ()>,
    shutdown: CancellationToken,
) -> anyhow::Result<()> {
    let closing = CancellationToken::new();
    let closed = CancellationToken::new();
    let acceptor = Acceptor {
        listener,
        tls: tls.map(Arc::new),
        handshakes: JoinSet::new(),
        timeouts: Timeouts {
            head: Duration::from_millis(config.head_ms),
            idle: Duration::from_millis(config.idle_ms),
        },
        connections: connection_limit(config),
        closing: closing.clone(),
        closed: closed.clone(),
    };
    let is_draining = Draining::default();
    let router = router.layer(middleware::from_fn_with_state(
        is_draining.clone(),
        close_while_draining,
    ));
    let draining = async {
        shutdown.cancelled().await;
        open.withdraw();
        is_draining.0.store(true, Ordering::Relaxed);
        drain.await;
        closing.cancel();
    };
    open.set(true);
    let service = router.into_make_service_with_connect_info::<PeerConnection>();
    let serving = axum::serve(acceptor, service).with_graceful_shutdown(closed.cancelled_owned());
    let (served, ()) = tokio::join!(serving.into_future(), draining);
    served.context("the HTTP server failed")
}

/// The limit of connections per address, for one port.
pub(crate) fn connection_limit(config: &HttpConfig) -> Arc<ConcurrencyLimit<IpAddr>> {
    ConcurrencyLimit::new(match config.connections_per_address {
        0 => usize::MAX,
        // Behind a proxy, the connections of all clients come from its address.
        _ if config.proxies > 0 => usize::MAX,
        max => max,
    })
}

#[derive(Debug, Clone)]
pub struct PeerConnection {
    pub address: IpAddr,
    requests: Arc<RequestCounter>,
}

impl Connected<IncomingStream<'_, Acceptor>> for PeerConnection {
    fn connect_info(stream: IncomingStream<'_, Acceptor>) -> Self {
        Self {
            address: stream.remote_addr().ip(),
            requests: stream.io().requests().clone(),
        }
    }
}

#[derive(Debug, Clone, Default)]
struct Draining(Arc<AtomicBool>);

/// Adds `Connection: close` to responses while the server drains. WebSockets are excluded, because
/// they are closed with a close frame.
async fn close_while_draining(
    State(draining): State<Draining>,
    Extension(ConnectInfo(connection)): Extension<ConnectInfo<PeerConnection>>,
    request: Request,
    next: Next,
) -> Response {
    let in_progress = connection.requests.begin();
    let mut response = next.run(request).await;
    if response.status() == StatusCode::SWITCHING_PROTOCOLS {
        in_progress.keep_forever();
    } else if draining.0.load(Ordering::Relaxed) {
        let close = HeaderValue::from_static("close");
        response.headers_mut().insert(CONNECTION, close);
    }
    response
}

type Accepted = (Connection<MaybeTls>, SocketAddr);

/// Accepts connections until the server is closing and the kernel has no more, and then cancels
/// `closed`.
struct Acceptor {
    listener: TcpListener,
    tls: Option<Arc<Tls>>,
    /// They run beside the listener, so that a slow client delays no other.
    handshakes: JoinSet<io::Result<Accepted>>,
    timeouts: Timeouts,
    connections: Arc<ConcurrencyLimit<IpAddr>>,
    closing: CancellationToken,
    closed: CancellationToken,
}

impl Acceptor {
    /// Applies the limit of the address. Returns the connection if it needs no handshake.
    fn admit(&mut self, stream: TcpStream, from: SocketAddr) -> Option<Accepted> {
        if let Err(error) = stream.set_nodelay(true) {
            tracing::debug!(%error, "cannot set TCP_NODELAY");
        }
        let Some(permit) = self.connections.acquire(network(from.ip())) else {
            // This write does not wait. If the socket is not writable, the client gets no response.
            let _ = stream
                .into_std()
                .and_then(|mut stream| stream.write(TOO_MANY_CONNECTIONS));
            return None;
        };
        let timeouts = self.timeouts;
        let open = move |stream| (Connection::new(stream, timeouts, Some(permit)), from);
        let Some(tls) = self.tls.clone() else {
            return Some(open(MaybeTls::Left(stream)));
        };
        self.handshakes
            .spawn(async move { tls.accept(stream).await.map(open) });
        None
    }
}

impl Listener for Acceptor {
    type Io = Connection<MaybeTls>;
    type Addr = SocketAddr;

    async fn accept(&mut self) -> Accepted {
        loop {
            let accepted = tokio::select! {
                // Connections that the kernel has accepted come first. Closing the listener would
                // reset them.
                biased;
                Some(handshake) = self.handshakes.join_next() => handshake.ok().and_then(Result::ok),
                (stream, from) = hexcab_chassis::accept(&self.listener) => self.admit(stream, from),
                () = self.closing.cancelled() => break,
            };
            if let Some(accepted) = accepted {
                return accepted;
            }
        }
        while let Some(handshake) = self.handshakes.join_next().await {
            if let Ok(Ok(accepted)) = handshake {
                return accepted;
            }
        }
        self.closed.cancel();
        // axum's `accept` cannot say that there are no more connections. `closed` ends the server
        // instead.
        std::future::pending().await
    }

    fn local_addr(&self) -> io::Result<SocketAddr> {
        self.listener.local_addr()
    }
}

#[cfg(test)]
mod tests {
    use std::{future::ready, net::Ipv4Addr, time::Duration};

    use axum::routing::get;
    use hexcab_chassis::{Readiness, Secret, ServerConfig, Tasks};
    use rustls::{
        RootCertStore,
        pki_types::{CertificateDer, pem::PemObject as _},
    };
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

    use super::*;
    use crate::{cells::other::client, config::Config};

    /// Maximum time for the server to stop.
    const TEST_TIMEOUT: Duration = Duration::from_secs(90);

    struct Served {
        addr: SocketAddr,
        readiness: Readiness,
        tasks: Tasks,
        /// Ends the drain time.
        left: CancellationToken,
    }

    fn serve_here(config: HttpConfig) -> Served {
        let listener =
            hexcab_chassis::listen((Ipv4Addr::LOCALHOST, 0).into(), false).expect("a free port");
        let addr = listener.local_addr().expect("the listener has an address");
        let readiness = Readiness::new();
        let tasks = Tasks::new();
        let router = Router::new().route("/", get(async || "here"));
        let open = readiness.component("open");
        let left = CancellationToken::new();
        let drain = left.clone().cancelled_owned();
        let shutdown = tasks.shutdown();
        tasks.spawn("http", async move {
            serve(listener, None, router, &config, open, drain, shutdown).await
        });
        Served {
            addr,
            readiness,
            tasks,
            left,
        }
    }

    async fn ask(connection: &mut TcpStream) -> String {
        let request = b"GET / HTTP/1.1\r\nhost: here\r\n\r\n";
        connection
            .write_all(request)
            .await
            .expect("the request can be sent");
        let mut response = Vec::new();
        while !response.ends_with(b"here") {
            let many = connection
                .read_buf(&mut response)
                .await
                .expect("the response can be read");
            assert!(
                many > 0,
                "the connection was closed before the whole response arrived"
            );
        }
        String::from_utf8_lossy(&response).to_lowercase()
    }

    #[tokio::test]
    async fn requests_while_draining_are_answered_and_close_their_connection() {
        let served = serve_here(HttpConfig::default());
        let mut before = TcpStream::connect(served.addr).await.unwrap();
        assert!(!ask(&mut before).await.contains("connection: close"));
        served.tasks.shutdown().cancel();
        let draining = || async { (!served.readiness.is_ready()).then_some(()) };
        hexcab_testkit::eventually(draining).await;
        let mut during = TcpStream::connect(served.addr).await.unwrap();
        for connection in [&mut before, &mut during] {
            let response = ask(connection).await;
            assert!(response.starts_with("http/1.1 200"), "{response}");
            assert!(response.contains("connection: close"), "{response}");
            assert_eq!(connection.read(&mut [0; 8]).await.unwrap(), 0);
        }
        served.left.cancel();
        served.tasks.stop(TEST_TIMEOUT).await;
        // Another test can get the port for a while.
        let closed = async || TcpStream::connect(served.addr).await.err();
        hexcab_testkit::eventually(closed).await;
    }

    async fn read_to_end(connection: &mut TcpStream) -> String {
        let mut response = Vec::new();
        let read = connection.read_to_end(&mut response);
        let ended = tokio::time::timeout(TEST_TIMEOUT, read).await;
        ended
            .expect("the connection is closed in time")
            .expect("the connection is not reset");
        String::from_utf8(response).expect("the response is UTF-8")
    }

    #[tokio::test]
    async fn an_incomplete_request_gets_408_and_its_connection_is_closed() {
        let served = serve_here(HttpConfig {
            head_ms: 1,
            ..HttpConfig::default()
        });
        let mut connection = TcpStream::connect(served.addr).await.unwrap();
        connection.write_all(b"GET / HTTP/1.1\r\n").await.unwrap();
        let response = read_to_end(&mut connection).await;
        assert!(response.starts_with("HTTP/1.1 408 "), "{response}");
        assert!(
            response.contains(r#""reason":"REQUEST_TIMEOUT""#),
            "{response}"
        );
    }

    #[tokio::test]
    async fn connections_per_address_are_limited() {
        let served = serve_here(HttpConfig {
            connections_per_address: 1,
            ..HttpConfig::default()
        });
        let mut first = TcpStream::connect(served.addr).await.unwrap();
        ask(&mut first).await;
        let mut second = TcpStream::connect(served.addr).await.unwrap();
        let response = read_to_end(&mut second).await;
        let (head, body) = response.split_once("\r\n\r\n").unwrap();
        assert!(head.starts_with("HTTP/1.1 429 "), "{head}");
        assert!(head.contains(&format!("content-length: {}\r\n", body.len())));
        assert!(body.contains(r#""reason":"RATE_LIMITED""#), "{body}");
        drop(first);
        let again = || async {
            let mut next = TcpStream::connect(served.addr).await.ok()?;
            next.write_all(b"GET / HTTP/1.0\r\n\r\n").await.ok()?;
            let mut response = Vec::new();
            next.read_to_end(&mut response).await.ok()?;
            response.starts_with(b"HTTP/1.0 200").then_some(())
        };
        hexcab_testkit::eventually(again).await;
    }

    const AUTHORITY: &[u8] =
        include_bytes!("../../../../libs/testkit/src/smtp_server/authority.pem");
    const CERTIFICATE: &str = include_str!("../../../../libs/testkit/src/smtp_server/server.pem");
    const KEY: &str = include_str!("../../../../libs/testkit/src/smtp_server/server.key");

    #[tokio::test]
    async fn one_port_serves_clear_text_and_https_whose_certificate_is_verified() {
        let server = ServerConfig {
            tls_certificate: Some(CERTIFICATE.to_owned()),
            tls_key: Some(Secret::new(KEY)),
            ..ServerConfig::default()
        };
        let tls = Tls::open(&server).await.unwrap();
        let listener = hexcab_chassis::listen((Ipv4Addr::LOCALHOST, 0).into(), false).unwrap();
        let address = listener.local_addr().unwrap();
        let tasks = Tasks::new();
        let shutdown = tasks.shutdown();
        tasks.spawn("http", async move {
            let router = Router::new().route("/", get(async || "here"));
            let open = Readiness::new().component("open");
            let config = HttpConfig::default();
            serve(listener, tls, router, &config, open, ready(()), shutdown).await
        });

        let authority = CertificateDer::from_pem_slice(AUTHORITY).unwrap();
        for (scheme, authority, is_answered) in [
            ("https", Some(authority), true),
            ("https", None, false),
            ("http", None, true),
        ] {
            let mut trusted = RootCertStore::empty();
            trusted.add_parsable_certificates(authority);
            let url = format!("{scheme}://{address}/").parse().unwrap();
            let response = client(&Config::default(), trusted).get(url).await;
            assert_eq!(response.is_ok(), is_answered, "{scheme}: {response:?}");
        }
    }
}
