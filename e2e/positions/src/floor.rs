//! The least that a position can cost: a WebSocket server that parses it and drops it.

use std::hint::black_box;

use futures::{SinkExt as _, TryStreamExt as _};
use tokio::{
    net::{TcpListener, TcpStream},
    task::JoinSet,
};
use tokio_tungstenite::tungstenite::{Bytes, Message};

use crate::{Ping, buffers};

/// As often as the gateway, and without the cost of a timer.
const POSITIONS_PER_KEEPALIVE: u32 = 5;

/// Prints its URL.
pub(crate) async fn serve(has_keepalives: bool) -> anyhow::Result<()> {
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    println!("ws://{}", listener.local_addr()?);
    let mut sessions = JoinSet::new();
    loop {
        sessions.spawn(read(listener.accept().await?.0, has_keepalives));
    }
}

async fn read(stream: TcpStream, has_keepalives: bool) -> anyhow::Result<()> {
    let mut socket = tokio_tungstenite::accept_async_with_config(stream, Some(buffers())).await?;
    let mut positions = 0_u32;
    while let Some(message) = socket.try_next().await? {
        let Message::Text(text) = message else {
            continue;
        };
        black_box(serde_json::from_str::<Ping<'_>>(&text)?);
        positions += 1;
        if has_keepalives && positions.is_multiple_of(POSITIONS_PER_KEEPALIVE) {
            socket.send(Message::Ping(Bytes::new())).await?;
        }
    }
    Ok(())
}
