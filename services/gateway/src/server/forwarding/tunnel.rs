//! Copies the bytes of a WebSocket between an app and the gateway of another cell. It does not read
//! the frames, so pings and the limits of a session are those of that gateway.

use std::{io, time::Duration};

use hyper::upgrade::OnUpgrade;
use hyper_util::rt::TokioIo;
use tokio::{
    io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _, split},
    time::timeout,
};
use tokio_util::sync::CancellationToken;

/// Each session has two buffers, so they are small. Most messages fit in one.
const BUFFER_BYTES: usize = 2_048;

/// Runs until one side closes or is silent for `idle`, or until shutdown. Apps then connect again.
pub async fn run(
    app: OnUpgrade,
    cell: OnUpgrade,
    idle: Duration,
    shutdown: CancellationToken,
) -> anyhow::Result<()> {
    let session = async {
        let (app, cell) = tokio::try_join!(app, cell).map_err(io::Error::other)?;
        connect(TokioIo::new(app), TokioIo::new(cell), idle).await
    };
    if let Some(Err(error)) = shutdown.run_until_cancelled(session).await {
        tracing::debug!(%error, "a session with another cell was interrupted");
    }
    Ok(())
}

/// `tokio::io::copy_bidirectional` waits until both sides have closed, and a phone without a
/// network never does.
async fn connect<S: AsyncRead + AsyncWrite>(app: S, cell: S, idle: Duration) -> io::Result<()> {
    let (from_app, to_app) = split(app);
    let (from_cell, to_cell) = split(cell);
    tokio::select! {
        ended = copy(from_app, to_cell, idle) => ended,
        ended = copy(from_cell, to_app, idle) => ended,
    }
}

async fn copy(
    mut from: impl AsyncRead + Unpin,
    mut to: impl AsyncWrite + Unpin,
    idle: Duration,
) -> io::Result<()> {
    let mut buffer = vec![0; BUFFER_BYTES];
    loop {
        let count = timeout(idle, from.read(&mut buffer)).await??;
        if count == 0 {
            return Ok(());
        }
        timeout(idle, to.write_all(&buffer[..count])).await??;
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::duplex;

    use super::*;

    const IDLE: Duration = Duration::from_secs(60);

    #[tokio::test(start_paused = true)]
    async fn the_app_gets_the_last_bytes_of_a_cell_that_closes() {
        let (mut app, to_app) = duplex(64);
        let (mut cell, to_cell) = duplex(64);
        cell.write_all(b"closed").await.unwrap();
        drop(cell);
        connect(to_app, to_cell, IDLE).await.unwrap();
        let mut received = String::new();
        app.read_to_string(&mut received).await.unwrap();
        assert_eq!(received, "closed");
    }

    #[tokio::test(start_paused = true)]
    async fn a_silent_session_is_closed() {
        let (_app, to_app) = duplex(64);
        let (_cell, to_cell) = duplex(64);
        let error = connect(to_app, to_cell, IDLE).await.unwrap_err();
        assert_eq!(error.kind(), io::ErrorKind::TimedOut);
    }
}
