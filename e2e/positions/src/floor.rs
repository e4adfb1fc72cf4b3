//! The least that a position can cost: a WebSocket server that parses it and drops it.

use std::hint::black_box;

use futures::TryStreamExt as _;
use tokio::{
    net::{TcpListener, TcpStream},
    task::JoinSet,
};

use crate::{Ping, buffers};

/// Prints its URL.
pub(crate) async fn serve() -> anyhow::Result<()> {
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    println!("ws://{}", listener.local_addr()?);
    let mut sessions = JoinSet::new();
    loop {
        sessions.spawn(read(listener.accept().await?.0));
    }
}

async fn read(stream: TcpStream) -> anyhow::Result<()> {
    let mut socket = tokio_tungstenite::accept_async_with_config(stream, Some(buffers())).await?;
    while let Some(message) = socket.try_next().await? {
        black_box(serde_json::from_str::<Ping<'_>>(message.to_text()?)?);
    }
    Ok(())
}
