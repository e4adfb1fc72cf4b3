//! Opens 10,000 sessions with a real gateway, half of riders and half of drivers, and reads how
//! much memory its process has.
//!
//! Each session listens to its user's messages, and gets one. The other services are replaced by a
//! server that answers every call with an empty message, so nobody has a trip.

use std::{
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
    time::Duration,
};

use anyhow::{Context as _, ensure};
use axum::{
    Router,
    body::Body,
    http::{HeaderMap, HeaderValue, header::CONTENT_TYPE},
    response::{IntoResponse as _, Response},
};
use futures::{SinkExt as _, StreamExt as _, TryStreamExt as _, future::try_join_all, stream};
use hexcab_bench::Process;
use hexcab_chassis::{
    Clock,
    token::{Signer, USER_TOKEN_TYPE, generate_keys, user_claims},
};
use hexcab_testkit::ReservedPort;
use http_body_util::{BodyExt as _, Full};
use sqlx::{Connection as _, PgConnection};
use tokio::{
    net::TcpListener,
    time::{Instant, sleep},
};
use tokio_stream::wrappers::TcpListenerStream;
use tokio_tungstenite::{
    connect_async_with_config,
    tungstenite::{Message, protocol::WebSocketConfig},
};

use super::{
    rides::{Ride, driver, rider},
    stack::Stack,
};

pub const SESSIONS: u128 = 10_000;
/// Their users have higher numbers than those of other measurements.
const FIRST_USER: u128 = 1 << 65;
/// How many phones connect at the same time.
const AT_ONCE: usize = 32;
const PUBLISHED_AT_ONCE: u128 = 500;
/// The longest time for each step.
const TIMEOUT: Duration = Duration::from_secs(300);

/// The resident memory of the gateway, in megabytes (10^6 bytes).
pub struct Memory {
    /// Without a session.
    pub idle: f64,
    /// With all sessions.
    pub open: f64,
    /// After each session got a message.
    pub notified: f64,
}

fn resident_mb(gateway: &Process) -> anyhow::Result<f64> {
    let status = std::fs::read_to_string(format!("/proc/{}/status", gateway.id()))?;
    let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:"));
    let kibibytes: f64 = line
        .and_then(|line| line.split_whitespace().next())
        .context("the gateway has ended")?
        .parse()?;
    Ok(kibibytes * 1_024.0 / 1e6)
}

pub async fn run(stack: &Stack) -> anyhow::Result<Memory> {
    let others = answer_all_calls(stack).await?;
    let (private, public) = generate_keys()?;
    let signer = Signer::from_pem(&private)?;
    let port = ReservedPort::reserve();
    let gateway = start_gateway(stack, &port, &others, &public)?;
    until_ready(&gateway, &port).await?;
    let idle = resident_mb(&gateway)?;

    let received = Arc::new(AtomicUsize::new(0));
    let now_s = Clock::system().now().timestamp();
    stream::iter(0..SESSIONS)
        .map(|number| {
            let (user, path) = match number % 2 {
                0 => (rider(FIRST_USER + number), "rider/ws?"),
                _ => (driver(FIRST_USER + number), "driver/ws?city=sf&"),
            };
            let claims = user_claims(user, now_s, 3_600);
            let token = signer.sign(USER_TOKEN_TYPE, &claims);
            let address = port.addr();
            let received = received.clone();
            async move {
                let url = format!("ws://{address}/v1/{path}access_token={}", token?);
                open_session(stack, url, received).await
            }
        })
        .buffer_unordered(AT_ONCE)
        .try_collect::<Vec<()>>()
        .await?;
    let mut database = PgConnection::connect(&stack.notification_url()).await?;
    let until = Instant::now() + TIMEOUT;
    loop {
        let sql = "SELECT count(*) FROM stream_users";
        let listening: i64 = sqlx::query_scalar(sql).fetch_one(&mut database).await?;
        if u128::try_from(listening)? >= SESSIONS {
            break;
        }
        ensure!(Instant::now() < until, "only {listening} sessions listen");
        sleep(Duration::from_millis(100)).await;
    }
    let open = resident_mb(&gateway)?;

    let now = Clock::system().now();
    for first in (0..SESSIONS).step_by(PUBLISHED_AT_ONCE as usize) {
        let users = first..first + PUBLISHED_AT_ONCE;
        let events = users.map(|number| match number % 2 {
            0 => Ride::with(rider(FIRST_USER + number), String::new(), now).arrival(),
            _ => Ride::with(rider(0), driver(FIRST_USER + number), now).offer(),
        });
        try_join_all(events.map(|event| stack.producer.publish(event))).await?;
        let until = Instant::now() + TIMEOUT;
        while (received.load(Ordering::Relaxed) as u128) < first + PUBLISHED_AT_ONCE {
            ensure!(Instant::now() < until, "only {received:?} messages arrived");
            sleep(Duration::from_millis(5)).await;
        }
    }
    Ok(Memory {
        idle,
        open,
        notified: resident_mb(&gateway)?,
    })
}

/// Connects a phone, which then counts its messages until the gateway ends.
async fn open_session(
    stack: &Stack,
    url: String,
    received: Arc<AtomicUsize>,
) -> anyhow::Result<()> {
    let config = WebSocketConfig::default()
        .read_buffer_size(1_024)
        .write_buffer_size(0);
    let (mut socket, _) = connect_async_with_config(url, Some(config), true).await?;
    let listen = r#"{"type":"listen","since":0}"#;
    socket.send(Message::text(listen)).await?;
    stack.tasks().spawn("phone", async move {
        while let Some(Ok(message)) = socket.next().await {
            let text = message.to_text().unwrap_or_default();
            if text.starts_with(r#"{"type":"notification""#) {
                received.fetch_add(1, Ordering::Relaxed);
            }
        }
        Ok(())
    });
    Ok(())
}

/// Starts a server that answers every gRPC call with an empty message. Returns its URL.
async fn answer_all_calls(stack: &Stack) -> anyhow::Result<String> {
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let url = format!("http://{}", listener.local_addr()?);
    let routes = tonic::service::Routes::from(Router::new().fallback(answer));
    let stop = stack.tasks().shutdown().cancelled_owned();
    stack.tasks().spawn("other services", async move {
        let server = tonic::transport::Server::builder().add_routes(routes);
        let incoming = TcpListenerStream::new(listener);
        Ok(server.serve_with_incoming_shutdown(incoming, stop).await?)
    });
    Ok(url)
}

async fn answer() -> Response {
    let mut trailers = HeaderMap::new();
    trailers.insert("grpc-status", HeaderValue::from_static("0"));
    // A message begins with a flag for compression and its length.
    let message = Full::new(bytes::Bytes::from_static(&[0; 5]));
    let body = message.with_trailers(async { Some(Ok(trailers)) });
    ([(CONTENT_TYPE, "application/grpc")], Body::new(body)).into_response()
}

fn start_gateway(
    stack: &Stack,
    port: &ReservedPort,
    others: &str,
    public_key: &str,
) -> anyhow::Result<Process> {
    let peers: String = ["trip", "pricing", "location", "dispatch", "payment"]
        .map(|peer| format!("{peer} = {others:?}\n"))
        .concat();
    let sections = format!(
        "[peers]\n{peers}notification = {:?}\n[kafka]\nbrokers = {:?}\n",
        stack.endpoint,
        stack.broker.brokers()
    );
    Process::start_gateway(&stack.server, port.addr(), public_key, &sections)
}

async fn until_ready(gateway: &Process, port: &ReservedPort) -> anyhow::Result<()> {
    let url = format!("http://{}/readyz", port.addr());
    let is_ready = async || {
        let answer = reqwest::get(&url).await;
        answer.is_ok_and(|answer| answer.status().is_success())
    };
    gateway.wait_until(TIMEOUT, is_ready).await
}
