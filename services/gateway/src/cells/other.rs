//! Another cell: the client for its gateways, the clients for its services, and its cities.

use std::{
    net::IpAddr,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use anyhow::{Context as _, ensure};
use axum::{
    body::{Body, to_bytes},
    extract::Request,
    response::Response,
};
use http::{HeaderValue, StatusCode, Uri, Version};
use hyper_rustls::{HttpsConnector, HttpsConnectorBuilder};
use hyper_util::{
    client::legacy::{Client, connect::HttpConnector},
    rt::{TokioExecutor, TokioTimer},
};
use parking_lot::Mutex;
use rustls::{ClientConfig, RootCertStore, crypto::aws_lc_rs};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use tokio::sync::{Semaphore, SemaphorePermit};

use super::{
    PREFIX,
    directory::{Address, Entry},
};
use crate::{
    api::problem::Problem,
    callers::limits::{ConcurrencyLimit, Permit, WAITING_FACTOR, network, rate_limited},
    config::{Config, PeersConfig},
    peers::Peers,
};

/// The header of every request between gateways.
pub const KEY_HEADER: &str = "x-hexcab-cell-key";
/// The path at which a gateway tells other gateways its [`CityLists`].
pub const CITIES_PATH: &str = "/cell.json";

const CITIES_MAX_BYTES: usize = 64 << 20;
/// How long an unused connection is kept. It is shorter than the default of `http.idle_ms`, after
/// which the other gateway closes it.
const IDLE: Duration = Duration::from_secs(30);
/// One address may use one in this many of the requests in progress for a cell. The other cell
/// limits a client only after the request is here.
const ADDRESS_SHARE: usize = 4;
const RETRY: Duration = Duration::from_secs(1);

/// The cities of one cell, as the routes show them. They are plain JSON, so that a gateway also
/// passes on the fields of a later release.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct CityLists {
    /// For `GET /v1/cities`.
    pub served: Vec<Value>,
    /// For `GET /v1/operator/cities`.
    pub on_map: Vec<Value>,
}

pub struct OtherCell {
    pub name: String,
    entry: Entry,
    key: HeaderValue,
    client: GatewayClient,
    requests: RequestLimit,
    /// Long polls and uploads.
    waiting_requests: RequestLimit,
    cities: Mutex<Arc<CityLists>>,
    is_down: AtomicBool,
}

struct RequestLimit {
    all: Semaphore,
    per_address: Arc<ConcurrencyLimit<IpAddr>>,
}

impl RequestLimit {
    fn new(max: usize) -> Self {
        let max = max.clamp(1, Semaphore::MAX_PERMITS);
        Self {
            all: Semaphore::new(max),
            per_address: ConcurrencyLimit::new(max.div_ceil(ADDRESS_SHARE)),
        }
    }
}

/// The permits that a request for another cell holds until its response begins.
pub struct RequestPermits<'a> {
    _of_cell: SemaphorePermit<'a>,
    _of_address: Permit<IpAddr>,
}

type GatewayClient = Client<HttpsConnector<HttpConnector>, Body>;

/// The client for the gateways of other cells.
pub fn client(config: &Config, trusted: RootCertStore) -> GatewayClient {
    let mut tcp = HttpConnector::new();
    tcp.enforce_http(false);
    tcp.set_nodelay(true);
    tcp.set_connect_timeout(Some(Duration::from_millis(config.peers_timeout_ms)));
    // This ends a download from a machine that has disappeared.
    tcp.set_keepalive(Some(IDLE));
    let tls = ClientConfig::builder_with_provider(Arc::new(aws_lc_rs::default_provider()))
        .with_safe_default_protocol_versions()
        .expect("the provider supports the default versions")
        .with_root_certificates(trusted)
        .with_no_client_auth();
    let connector = HttpsConnectorBuilder::new()
        .with_tls_config(tls)
        .https_or_http()
        .enable_http1()
        .wrap_connector(tcp);
    Client::builder(TokioExecutor::new())
        .pool_timer(TokioTimer::new())
        .pool_idle_timeout(IDLE)
        .build(connector)
}

impl OtherCell {
    pub fn new(entry: Entry, key: HeaderValue, config: &Config) -> Self {
        let mut trusted = RootCertStore::empty();
        trusted.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
        let max = config.http.max_concurrent;
        Self {
            name: entry.name.as_str().to_owned(),
            entry,
            key,
            client: client(config, trusted),
            requests: RequestLimit::new(max),
            waiting_requests: RequestLimit::new(max.saturating_mul(WAITING_FACTOR)),
            cities: Mutex::default(),
            is_down: AtomicBool::new(false),
        }
    }

    pub const fn entry(&self) -> &Entry {
        &self.entry
    }

    /// The cities that the cell had when it last answered.
    pub fn cities(&self) -> Arc<CityLists> {
        self.cities.lock().clone()
    }

    /// New clients for the cell's services, and for the common identity. Few requests need them, so
    /// no connections are kept.
    ///
    /// # Errors
    /// 500 INTERNAL when a client cannot be created.
    pub fn peers(&self, config: &Config) -> Result<Arc<Peers>, Problem> {
        let entry = &self.entry;
        let notification = entry.notification.as_ref();
        let config = Config {
            peers: PeersConfig {
                trip: entry.trip.url(),
                pricing: entry.pricing.url(),
                location: entry.location.url(),
                dispatch: entry.dispatch.url(),
                payment: entry.payment.url(),
                identity: config.peers.identity.clone(),
                notification: notification.map(Address::url).unwrap_or_default(),
            },
            ..config.clone()
        };
        Peers::new(&config).map(Arc::new).map_err(|error| {
            tracing::error!(cell = self.name, %error, "cannot create the clients for a cell");
            Problem::internal()
        })
    }

    /// Reserves capacity for a request. Each cell has its own, so one that hangs uses up none of
    /// the others.
    ///
    /// # Errors
    /// 429 RATE_LIMITED or 503 CELL_UNAVAILABLE.
    pub fn admit(&self, client: IpAddr) -> Result<RequestPermits<'_>, Problem> {
        self.acquire(&self.requests, client)
    }

    /// Like [`Self::admit`], for a long poll or an upload. These leave the room to other requests.
    ///
    /// # Errors
    /// As [`Self::admit`].
    pub fn admit_waiting(&self, client: IpAddr) -> Result<RequestPermits<'_>, Problem> {
        self.acquire(&self.waiting_requests, client)
    }

    fn acquire<'a>(
        &self,
        limit: &'a RequestLimit,
        client: IpAddr,
    ) -> Result<RequestPermits<'a>, Problem> {
        let Some(of_address) = limit.per_address.acquire(network(client)) else {
            let detail = "this address has too many requests in progress; wait for their answers";
            return Err(rate_limited(detail, RETRY));
        };
        Ok(RequestPermits {
            _of_cell: limit.all.try_acquire().map_err(|_| self.unavailable())?,
            _of_address: of_address,
        })
    }

    /// The error 503 CELL_UNAVAILABLE.
    pub fn unavailable(&self) -> Problem {
        let detail = format!("the cell {} does not answer; try again", self.name);
        Problem::new(StatusCode::SERVICE_UNAVAILABLE, "CELL_UNAVAILABLE", detail).retry_after(RETRY)
    }

    /// Sends a request to one of the cell's gateways, and waits for the head of the response.
    ///
    /// # Errors
    /// Fails when the connection fails.
    pub async fn send(&self, mut request: Request) -> anyhow::Result<Response> {
        let mut uri = request.uri().clone().into_parts();
        uri.scheme = Some(self.entry.gateway.scheme.clone());
        uri.authority = Some(self.entry.gateway.authority.clone());
        *request.uri_mut() = Uri::from_parts(uri)?;
        *request.version_mut() = Version::HTTP_11;
        request.headers_mut().insert(KEY_HEADER, self.key.clone());
        Ok(self.client.request(request).await?.map(Body::new))
    }

    /// Asks the cell for its cities, and logs when it stops or begins to answer.
    pub async fn read_cities(&self, timeout: Duration) {
        let read = tokio::time::timeout(timeout, self.request_cities()).await;
        match read.context("timeout").and_then(|answer| answer) {
            Ok(cities) => {
                *self.cities.lock() = Arc::new(cities);
                if self.is_down.swap(false, Ordering::Relaxed) {
                    tracing::info!(cell = self.name, "a cell answers again");
                }
            }
            Err(error) => {
                if !self.is_down.swap(true, Ordering::Relaxed) {
                    let error = format!("{error:#}");
                    tracing::warn!(cell = self.name, error, "a cell does not answer");
                }
            }
        }
    }

    async fn request_cities(&self) -> anyhow::Result<CityLists> {
        let path = format!("{PREFIX}{}{CITIES_PATH}", self.name);
        let response = self.send(Request::get(path).body(Body::empty())?).await?;
        ensure!(
            response.status() == StatusCode::OK,
            "its gateway answered {}; check its address in cell.directory, and that it has this \
             cell.name, a directory and the same peers_token",
            response.status()
        );
        let body = to_bytes(response.into_body(), CITIES_MAX_BYTES).await?;
        Ok(serde_json::from_slice(&body)?)
    }
}
