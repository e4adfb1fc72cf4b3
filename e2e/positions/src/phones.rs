//! Available drivers all over San Francisco, whose positions are spread evenly over time.

use std::{
    sync::atomic::{AtomicU32, Ordering},
    time::Duration,
};

use anyhow::{Context as _, bail, ensure};
use futures::{SinkExt as _, StreamExt as _, TryStreamExt as _, stream};
use hexcab_bench::used;
use tokio::{
    net::TcpStream,
    task::JoinSet,
    time::{Instant, MissedTickBehavior, interval_at, sleep},
};
use tokio_tungstenite::{
    MaybeTlsStream, WebSocketStream, connect_async_with_config, tungstenite::Message,
};

use crate::{Ping, buffers};

const INTERVAL: Duration = Duration::from_secs(4);
const WARM_UP: Duration = Duration::from_secs(8);
/// Two rounds of the gateway's keepalives.
const MEASURED: Duration = Duration::from_secs(40);
const CONNECTING_MAX: usize = 8;

static SENT: AtomicU32 = AtomicU32::new(0);

/// The CPU time of the process `server` for one position, in microseconds.
pub(crate) async fn measure(
    url: &str,
    tokens: &[String],
    server: u32,
    now_ms: u64,
) -> anyhow::Result<f64> {
    let begun = Instant::now();
    let mut sockets = stream::iter(tokens)
        .map(|token| format!("{url}/v1/driver/ws?city=sf&access_token={token}"))
        .map(|url| connect_async_with_config(url, Some(buffers()), true))
        .buffer_unordered(CONNECTING_MAX);
    let mut phones = JoinSet::new();
    while let Some((socket, _)) = sockets.try_next().await? {
        let share = phones.len() as f64 / tokens.len() as f64;
        phones.spawn(drive(socket, share, begun, now_ms));
    }
    sleep(WARM_UP).await;
    SENT.store(0, Ordering::Relaxed);
    let before_us = used(server);
    sleep(MEASURED).await;
    if let Some(ended) = phones.try_join_next() {
        bail!("a phone has failed: {:?}", ended?);
    }
    Ok((used(server) - before_us) / f64::from(SENT.load(Ordering::Relaxed)))
}

/// `share`, from 0 to 1, gives each phone its own place and moment.
async fn drive(
    mut socket: WebSocketStream<MaybeTlsStream<TcpStream>>,
    share: f64,
    begun: Instant,
    begun_ms: u64,
) -> anyhow::Result<()> {
    let mut due = interval_at(begun + INTERVAL.mul_f64(share), INTERVAL);
    due.set_missed_tick_behavior(MissedTickBehavior::Skip);
    loop {
        tokio::select! {
            received = socket.try_next() => {
                let message = received?.context("the server has closed the session")?;
                ensure!(!message.to_text()?.contains(r#""type":"error""#), "{message}");
            }
            _ = due.tick() => {
                let ping = Ping {
                    r#type: "ping",
                    lat: 37.72 + 0.07 * share + 0.000_05 * begun.elapsed().as_secs_f64(),
                    lon: -122.5 + 0.1 * (share * 141.0).fract(),
                    recorded_at_ms: begun_ms + u64::try_from(begun.elapsed().as_millis())?,
                    status: "available",
                    heading_deg: 0,
                    speed_cm_s: 556,
                    accuracy_m: 10,
                };
                socket.send(Message::text(serde_json::to_string(&ping)?)).await?;
                SENT.fetch_add(1, Ordering::Relaxed);
            }
        }
    }
}
