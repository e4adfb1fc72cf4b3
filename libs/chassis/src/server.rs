//! The gRPC server of every service, with health checks (whole server and per service), reflection
//! (v1 and v1alpha), and the [`middleware`] for all calls.

mod acceptor;
mod callers;
mod connection;
mod lazy;
mod middleware;
mod tls;

pub use acceptor::accept;
pub(crate) use middleware::code_name;
pub use tls::{MaybeTls, Tls};

use std::{
    collections::BTreeMap,
    future::pending,
    net::{IpAddr, SocketAddr},
    path::PathBuf,
    sync::Arc,
    time::Duration,
};

use anyhow::Context as _;
use futures::{FutureExt as _, Stream, StreamExt as _, future::BoxFuture};
use serde::{Deserialize, Serialize};
use tokio::net::{TcpListener, TcpSocket, TcpStream};
use tokio_util::sync::CancellationToken;
use tonic::{
    body::Body,
    codec::CompressionEncoding,
    server::NamedService,
    service::{Routes, RoutesBuilder},
    transport::Server,
};
use tonic_health::ServingStatus;
use tonic_reflection::pb::{v1, v1alpha};
use tower::Service;

use self::{connection::ConnectionLimits, lazy::LazyService};
use crate::{
    DEPENDENCIES_HEALTH, Readiness, Secret,
    credentials::{self, KnownCallers},
    readiness::Availability,
};

/// Interval of HTTP/2 keepalive pings.
const KEEPALIVE_INTERVAL: Duration = Duration::from_secs(30);
/// Time without a response to a ping after which the connection is closed.
const KEEPALIVE_TIMEOUT: Duration = Duration::from_secs(10);

/// Length of the kernel's queue of connections that are not accepted yet.
const BACKLOG: u32 = 1024;

/// The services that every port has.
const STANDARD_SERVICES: [&str; 3] = [
    tonic_health::pb::health_server::SERVICE_NAME,
    v1::server_reflection_server::SERVICE_NAME,
    v1alpha::server_reflection_server::SERVICE_NAME,
];

/// The address and the limits of a server.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct ServerConfig {
    /// IP address and port. Port 0 selects a free one.
    pub listen: SocketAddr,
    /// Maximum number of concurrent calls. Further ones fail with RESOURCE_EXHAUSTED.
    pub max_concurrent_calls: usize,
    /// Milliseconds within which most calls should be done. When more than a tenth take longer, the
    /// server has too much work, and rejects the least important calls with RESOURCE_EXHAUSTED.
    pub expected_ms: u64,
    /// Seconds after which a connection is closed gracefully; 0 for never. Its calls and streams
    /// are completed. Clients then reconnect, possibly to another replica, which moves load to new
    /// replicas.
    pub max_connection_age_s: u64,
    /// A token of the operator's tools that allows every call, as `authorization: Bearer …`. It is
    /// not needed with `caller_hashes`, which has its hash.
    pub service_token: Option<Secret>,
    /// The hashes of the other services' credentials, and of the operator's token. Set
    /// `caller_hashes_file` to the file `caller-hashes` of the keys. A service other than the gateway
    /// does not start without it or `service_token`.
    pub caller_hashes: Option<String>,
    /// The server's certificate chain in PEM. With it, all calls but health checks and reflection
    /// need TLS.
    pub tls_certificate: Option<String>,
    /// A file with that chain instead. New connections get a renewed certificate within ten seconds.
    pub tls_certificate_file: Option<PathBuf>,
    /// The certificate's private key in PEM.
    pub tls_key: Option<Secret>,
    /// A file with that key instead.
    pub tls_key_file: Option<PathBuf>,
    /// Whether a server with a certificate also answers calls in clear text, such as those through
    /// `kubectl port-forward`, or of callers that a rollout has not switched yet.
    pub accepts_clear_text: bool,
    /// Whether other processes of the same user may listen on the same port. During an upgrade the
    /// new process does so before the old one stops. The kernel distributes new connections between
    /// them.
    pub share_port: bool,
    /// A file to which the process id is written when the process is ready. A launcher waits for it
    /// before it stops the previous process.
    pub ready_file: Option<PathBuf>,
}

impl Default for ServerConfig {
    fn default() -> Self {
        Self {
            listen: SocketAddr::from(([127, 0, 0, 1], 0)),
            max_concurrent_calls: 1024,
            expected_ms: 500,
            max_connection_age_s: 0,
            service_token: None,
            caller_hashes: None,
            tls_certificate: None,
            tls_certificate_file: None,
            tls_key: None,
            tls_key_file: None,
            accepts_clear_text: false,
            share_port: false,
            ready_file: None,
        }
    }
}

impl ServerConfig {
    /// Checks that the server can tell its callers from strangers.
    ///
    /// # Errors
    /// If it knows no token.
    pub fn require_callers(&self) -> anyhow::Result<()> {
        KnownCallers::new(self.caller_hashes.as_deref(), self.service_token.as_ref())?
            .map(drop)
            .context(
                "this service cannot check its callers: run `hexcab cluster keys --dir KEYS`, and \
                 set server.caller_hashes_file to KEYS/caller-hashes",
            )
    }

    const fn has_tls(&self) -> bool {
        self.tls_certificate.is_some() || self.tls_certificate_file.is_some()
    }
}

pub struct GrpcServer {
    service: &'static str,
    config: ServerConfig,
    readiness: Readiness,
    routes: RoutesBuilder,
    names: Vec<&'static str>,
    quiet: Vec<&'static str>,
    self_admitting: BTreeMap<&'static str, Duration>,
    extra_health: Vec<(&'static str, Readiness)>,
    descriptors: &'static [u8],
    limits: ConnectionLimits,
}

impl GrpcServer {
    /// Creates a server without services. `service` is its name, and `descriptors` is
    /// `hexcab_proto::FILE_DESCRIPTOR_SET`.
    pub fn new(
        service: &'static str,
        config: &ServerConfig,
        readiness: Readiness,
        descriptors: &'static [u8],
    ) -> Self {
        let mut extra_health = vec![(DEPENDENCIES_HEALTH, readiness.clone())];
        if config.caller_hashes.is_some() {
            extra_health.push((credentials::HEALTH, Readiness::new()));
        }
        Self {
            service,
            config: config.clone(),
            extra_health,
            readiness,
            routes: RoutesBuilder::default(),
            names: Vec::new(),
            quiet: Vec::new(),
            self_admitting: BTreeMap::new(),
            descriptors,
            limits: ConnectionLimits::default(),
        }
    }

    /// Adds a gRPC service with its own health status.
    #[expect(
        clippy::should_implement_trait,
        reason = "adds a service, like tonic's builder"
    )]
    pub fn add<S>(mut self, service: S) -> Self
    where
        S: Service<
                http::Request<Body>,
                Response = http::Response<Body>,
                Error = std::convert::Infallible,
            >,
        S: NamedService + Clone + Send + Sync + 'static,
        S::Future: Send + 'static,
    {
        self.names.push(S::NAME);
        self.routes.add_service(service);
        self
    }

    /// Leaves the load limit and the span to a public service, which knows the caller only once the
    /// message has arrived. Its requests have their [`http::Uri`] as an extension. The time limit
    /// ends when the response begins.
    pub fn self_admitting(mut self, service: &'static str, time_limit: Duration) -> Self {
        self.self_admitting.insert(service, time_limit);
        self
    }

    /// Traces calls of this method only if the caller sent a trace. For methods that are called
    /// very often.
    pub fn quiet(mut self, method: &'static str) -> Self {
        self.quiet.push(method);
        self
    }

    /// Adds a name to the health service with a separate readiness. For an optional dependency: its
    /// failure becomes visible while the server stays ready.
    pub fn extra_health(mut self, name: &'static str, readiness: Readiness) -> Self {
        self.extra_health.push((name, readiness));
        self
    }

    /// For a public port. A client has `greeting` to begin HTTP/2. Its connection is closed unless
    /// `admit` returns a permit for its address, which is dropped with the connection.
    pub fn limit_connections<P: Send + 'static>(
        mut self,
        greeting: Duration,
        admit: impl Fn(IpAddr) -> Option<P> + Send + Sync + 'static,
    ) -> Self {
        self.limits = ConnectionLimits {
            greeting,
            admit: Arc::new(move |address| Some(Box::new(admit(address)?))),
        };
        self
    }

    /// Binds the port. Calls are accepted later, by [`crate::App::run`].
    ///
    /// # Errors
    /// If the address is in use.
    pub fn bind(self) -> BoxFuture<'static, anyhow::Result<BoundServer>> {
        // A boxed future is compiled once, in this crate, and not again in each service.
        Box::pin(self.bind_port())
    }

    async fn bind_port(mut self) -> anyhow::Result<BoundServer> {
        let listener = listen(self.config.listen, self.config.share_port)
            .with_context(|| format!("cannot listen on {} (server.listen)", self.config.listen))?;
        let (reporter, health) = tonic_health::server::health_reporter();
        // In the health protocol, the empty name stands for the whole server.
        let mut names: Vec<&'static str> = vec![""];
        names.extend(&self.names);
        set_health(&reporter, &names, ServingStatus::NotServing).await;
        let [for_v1, for_v1alpha] = [self.reflection(), self.reflection()];
        let reflection_v1 = LazyService::new(|| {
            let service = for_v1.build_v1();
            service.map(|service| service.accept_compressed(CompressionEncoding::Gzip))
        });
        let reflection_v1alpha = LazyService::new(|| {
            let service = for_v1alpha.build_v1alpha();
            service.map(|service| service.accept_compressed(CompressionEncoding::Gzip))
        });
        // The servers of `hexcab_proto` accept gzip by default.
        self.routes
            .add_service(health.accept_compressed(CompressionEncoding::Gzip))
            .add_service(reflection_v1)
            .add_service(reflection_v1alpha);
        let open =
            callers::open_to_users(self.descriptors).context("cannot read the descriptors")?;
        let middleware = middleware::MiddlewareLayer::new(
            self.service,
            &self.config,
            self.quiet,
            open,
            self.self_admitting,
        )?;
        let mut transport = Server::builder()
            .http2_keepalive_interval(Some(KEEPALIVE_INTERVAL))
            .http2_keepalive_timeout(Some(KEEPALIVE_TIMEOUT));
        if self.config.max_connection_age_s > 0 {
            transport =
                transport.max_connection_age(Duration::from_secs(self.config.max_connection_age_s));
        }
        Ok(BoundServer {
            service: self.service,
            addr: listener.local_addr()?,
            listener,
            routes: self.routes.routes(),
            middleware,
            reporter,
            names,
            readiness: self.readiness,
            extra_health: self.extra_health,
            tls: Tls::open(&self.config).await?.map(Arc::new),
            limits: self.limits,
            transport: Box::new(transport),
            ready_file: self.config.ready_file,
        })
    }

    /// Reflection that lists only the services of this port. The descriptors have those of all
    /// ports.
    fn reflection(&self) -> tonic_reflection::server::Builder<'static> {
        let builder = tonic_reflection::server::Builder::configure()
            .register_encoded_file_descriptor_set(self.descriptors)
            .register_encoded_file_descriptor_set(tonic_health::pb::FILE_DESCRIPTOR_SET)
            .register_encoded_file_descriptor_set(v1::FILE_DESCRIPTOR_SET)
            .register_encoded_file_descriptor_set(v1alpha::FILE_DESCRIPTOR_SET)
            // With these descriptors grpcurl can print ErrorInfo.
            .register_encoded_file_descriptor_set(tonic_types::pb::FILE_DESCRIPTOR_SET);
        self.names
            .iter()
            .chain(&STANDARD_SERVICES)
            .fold(builder, |builder, name| builder.with_service_name(*name))
    }
}

pub struct BoundServer {
    service: &'static str,
    addr: SocketAddr,
    listener: TcpListener,
    routes: Routes,
    middleware: middleware::MiddlewareLayer,
    reporter: tonic_health::server::HealthReporter,
    names: Vec<&'static str>,
    readiness: Readiness,
    extra_health: Vec<(&'static str, Readiness)>,
    transport: Box<Server>,
    tls: Option<Arc<Tls>>,
    limits: ConnectionLimits,
    ready_file: Option<PathBuf>,
}

impl BoundServer {
    pub fn addr(&self) -> SocketAddr {
        self.addr
    }

    pub(crate) fn service(&self) -> &'static str {
        self.service
    }

    /// Serves until `stop`. Then it reports NOT_SERVING and completes the calls in progress.
    pub(crate) async fn serve(self, stop: CancellationToken) -> anyhow::Result<()> {
        let incoming = accept_until(self.listener, stop.clone());
        let announced = write_ready_file(self.ready_file, self.readiness.clone(), stop.clone());
        let own = std::iter::once((
            self.names,
            self.readiness,
            Readiness::is_serving as IsHealthy,
        ));
        let extra_health = self
            .extra_health
            .into_iter()
            .map(|(name, of)| (vec![name], of, Readiness::is_ready as IsHealthy));
        let reporting = own.chain(extra_health).map(|(names, of, is_healthy)| {
            report_health(self.reporter.clone(), names, of, is_healthy, stop.clone())
        });
        let reporting = futures::future::join_all(reporting);
        let router = || {
            let transport = Server::clone(&self.transport);
            transport
                .layer(self.middleware.clone())
                .add_routes(self.routes.clone())
        };
        // A server shuts down when its stream of connections ends.
        let serve_clear = |connections: tls::Connections<TcpStream>| {
            router()
                .serve_with_incoming_shutdown(self.limits.apply(connections), pending())
                .boxed()
        };
        let serving = match self.tls {
            None => serve_clear(incoming.boxed()),
            Some(tls) => {
                let (sorting, clear, encrypted) = tls.sort(incoming.boxed());
                let encrypted =
                    router().serve_with_incoming_shutdown(self.limits.apply(encrypted), pending());
                futures::future::join3(sorting, serve_clear(clear), encrypted)
                    .map(|((), clear, encrypted)| clear.and(encrypted))
                    .boxed()
            }
        };
        let (_, (), served) = tokio::join!(reporting, announced, serving);
        served.context("the gRPC server failed")
    }
}

/// Listens on an address. If `shared` is true, other processes of the same user can listen on it,
/// too, and the kernel distributes new connections between them.
///
/// # Errors
/// If the address is in use.
pub fn listen(addr: SocketAddr, shared: bool) -> std::io::Result<TcpListener> {
    let socket = match addr {
        SocketAddr::V4(_) => TcpSocket::new_v4()?,
        SocketAddr::V6(_) => TcpSocket::new_v6()?,
    };
    // Otherwise the connections of the previous process block the port while they are in TIME_WAIT.
    socket.set_reuseaddr(true)?;
    if shared {
        socket.set_reuseport(true)?;
    }
    socket.bind(addr)?;
    socket.listen(BACKLOG)
}

/// Accepts connections until `stop`, and afterwards those that the kernel has already queued,
/// because they would be reset. Sets TCP_NODELAY: without it every response waits 40 ms for an ACK,
/// and the builder's own `tcp_nodelay` applies only to sockets that it binds itself.
fn accept_until(
    listener: TcpListener,
    stop: CancellationToken,
) -> impl Stream<Item = std::io::Result<TcpStream>> {
    let accepted = futures::stream::unfold((listener, stop), async |(listener, stop)| {
        tokio::select! {
            biased;
            (connection, _) = accept(&listener) => Some((connection, (listener, stop))),
            () = stop.cancelled() => None,
        }
    });
    accepted.map(|connection| connection.set_nodelay(true).map(|()| connection))
}

/// Writes the process id to the file when the process becomes ready for the first time.
async fn write_ready_file(file: Option<PathBuf>, readiness: Readiness, stop: CancellationToken) {
    let Some(file) = file else { return };
    let mut changes = readiness.changes();
    let is_ready = changes.wait_for(|parts| parts.values().all(|it| *it == Availability::Up));
    let was_ready = stop.run_until_cancelled(is_ready).await.is_some();
    if was_ready && let Err(error) = tokio::fs::write(&file, std::process::id().to_string()).await {
        tracing::error!(file = %file.display(), %error, "cannot write the ready file; the launcher will keep waiting");
    }
}

type IsHealthy = fn(&Readiness) -> bool;

/// Reports the readiness in the health service until `stop`.
async fn report_health(
    reporter: tonic_health::server::HealthReporter,
    names: Vec<&'static str>,
    readiness: Readiness,
    is_healthy: IsHealthy,
    stop: CancellationToken,
) {
    let mut changes = readiness.changes();
    loop {
        // Before the state is read, so that a change in between ends the wait below.
        changes.mark_unchanged();
        let status = if is_healthy(&readiness) {
            ServingStatus::Serving
        } else {
            ServingStatus::NotServing
        };
        set_health(&reporter, &names, status).await;
        tokio::select! {
            changed = changes.changed() => if changed.is_err() { break },
            () = stop.cancelled() => break,
        }
    }
    set_health(&reporter, &names, ServingStatus::NotServing).await;
}

async fn set_health(
    reporter: &tonic_health::server::HealthReporter,
    names: &[&'static str],
    status: ServingStatus,
) {
    for name in names {
        reporter.set_service_status(*name, status).await;
    }
}

#[cfg(test)]
mod tests {
    use std::net::Ipv4Addr;

    use super::*;

    fn here(port: u16) -> SocketAddr {
        (Ipv4Addr::LOCALHOST, port).into()
    }

    #[tokio::test]
    async fn accepted_connections_have_nodelay() {
        let listener = listen(here(0), false).unwrap();
        let addr = listener.local_addr().unwrap();
        let mut incoming = Box::pin(accept_until(listener, CancellationToken::new()));
        let (_client, accepted) = tokio::join!(TcpStream::connect(addr), incoming.next());
        assert!(accepted.unwrap().unwrap().nodelay().unwrap());
    }

    #[tokio::test]
    async fn a_port_is_shared_only_if_both_sides_allow_it() {
        let alone = listen(here(0), false).unwrap();
        assert!(listen(alone.local_addr().unwrap(), true).is_err());
        let first = listen(here(0), true).unwrap();
        let own = first.local_addr().unwrap();
        assert!(listen(own, false).is_err());
        let _second = listen(own, true).unwrap();
        drop(first);
        TcpStream::connect(own).await.unwrap();
    }

    #[tokio::test]
    async fn queued_connections_are_accepted_after_the_stop() {
        let listener = listen(here(0), false).unwrap();
        let addr = listener.local_addr().unwrap();
        let stop = CancellationToken::new();
        let mut clients = Vec::new();
        for _ in 0..5 {
            clients.push(TcpStream::connect(addr).await.unwrap());
        }
        stop.cancel();
        let taken = accept_until(listener, stop).count().await;
        assert_eq!(taken, clients.len());
        assert!(
            TcpStream::connect(addr).await.is_err(),
            "the port must be closed"
        );
    }

    #[tokio::test]
    async fn the_ready_file_is_written_when_all_components_are_ready() {
        let dir = tempfile::tempdir().unwrap();
        let file = dir.path().join("ready");
        let readiness = Readiness::new();
        let stop = CancellationToken::new();
        let store = readiness.component("store");
        let said = write_ready_file(Some(file.clone()), readiness, stop);
        futures::pin_mut!(said);
        assert!(futures::poll!(said.as_mut()).is_pending() && !file.exists());
        store.set(true);
        said.await;
        let pid = std::fs::read_to_string(file).unwrap();
        assert_eq!(pid, std::process::id().to_string());
    }
}
