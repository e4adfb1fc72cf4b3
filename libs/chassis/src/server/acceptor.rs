//! Accepts connections, for gRPC and HTTP servers alike, within the limit of open files.

use std::{io, net::SocketAddr, time::Duration};

use tokio::net::{TcpListener, TcpStream};

use crate::open_files::{self, Shortage};

/// The pause while no connection can be accepted. An immediate retry would fail in a busy loop.
const RETRY_PAUSE: Duration = Duration::from_millis(100);

/// Returns the next connection. While the process lacks file descriptors, new connections stay in
/// the kernel's queue. Cancelling this future loses no connection.
pub async fn accept(listener: &TcpListener) -> (TcpStream, SocketAddr) {
    loop {
        match open_files::check_reserve(listener) {
            Ok(()) => match listener.accept().await {
                Ok(accepted) => return accepted,
                Err(error) if has_client_left(&error) => continue,
                Err(error) => match Shortage::find(&error) {
                    Some(shortage) => shortage.report(),
                    None => tracing::warn!(%error, "cannot accept a connection; retrying"),
                },
            },
            Err(shortage) => shortage.report(),
        }
        tokio::time::sleep(RETRY_PAUSE).await;
    }
}

fn has_client_left(error: &io::Error) -> bool {
    matches!(
        error.kind(),
        io::ErrorKind::ConnectionAborted | io::ErrorKind::ConnectionReset
    )
}

/// Wraps a `TcpListener` so that `axum::serve` uses [`accept`]. It is a macro because this crate
/// does not depend on axum.
#[macro_export]
macro_rules! http_listener {
    ($listener:expr) => {{
        struct HttpListener(::tokio::net::TcpListener);

        impl ::axum::serve::Listener for HttpListener {
            type Io = ::tokio::net::TcpStream;
            type Addr = ::std::net::SocketAddr;

            async fn accept(&mut self) -> (Self::Io, Self::Addr) {
                $crate::accept(&self.0).await
            }

            fn local_addr(&self) -> ::std::io::Result<Self::Addr> {
                self.0.local_addr()
            }
        }

        HttpListener($listener)
    }};
}
