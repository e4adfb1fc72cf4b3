//! The two programs of `./dev bench positions`, which the script `run` starts: phones that send
//! positions, and a server that only parses them.

#![allow(clippy::print_stdout, reason = "the script reads the result")]

mod floor;
mod phones;

use serde::{Deserialize, Serialize};
use tokio_tungstenite::tungstenite::protocol::WebSocketConfig;

/// The gateway's allocator.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

#[derive(Serialize, Deserialize)]
struct Ping<'a> {
    r#type: &'a str,
    lat: f64,
    lon: f64,
    recorded_at_ms: u64,
    status: &'a str,
    heading_deg: u32,
    speed_cm_s: u32,
    accuracy_m: u32,
}

/// The gateway's buffers. The default would clear 128 kB for each read.
fn buffers() -> WebSocketConfig {
    WebSocketConfig::default()
        .read_buffer_size(512)
        .write_buffer_size(0)
}

#[tokio::main]
async fn main() -> anyhow::Result<()> {
    match Vec::from_iter(std::env::args().skip(1)).as_slice() {
        [] => floor::serve(false).await,
        [flag] if flag == "--keepalives" => floor::serve(true).await,
        [url, pid, now_ms] => {
            let tokens: Vec<String> = std::io::stdin().lines().collect::<Result<_, _>>()?;
            let cost_us = phones::measure(url, &tokens, pid.parse()?, now_ms.parse()?).await?;
            println!("{cost_us:.1}");
            Ok(())
        }
        _ => anyhow::bail!("usage: positions [--keepalives | URL SERVER_PID CITY_TIME_MS <TOKENS]"),
    }
}
