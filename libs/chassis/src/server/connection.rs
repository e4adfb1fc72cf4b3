//! Limits the connections of a gRPC port: their number per address, and the time for a client's
//! greeting. hyper's keepalive begins only after that greeting.

use std::{
    io,
    net::{IpAddr, SocketAddr},
    pin::Pin,
    sync::Arc,
    task::{Context, Poll},
    time::Duration,
};

use futures::{StreamExt as _, TryStreamExt as _, future::ready};
use tokio::{
    io::{AsyncRead, AsyncWrite, ReadBuf},
    net::TcpStream,
    time::{Sleep, sleep},
};
use tokio_rustls::server::TlsStream;
use tonic::transport::server::Connected;

use super::tls::Connections;

/// The length of HTTP/2's connection preface (RFC 9113, section 3.4).
const PREFACE_BYTES: usize = 24;
/// For internal ports, whose clients can be slow on a busy machine.
const GREETING_TIMEOUT: Duration = Duration::from_secs(60);

type Permit = Box<dyn Send>;

#[derive(Clone)]
pub(super) struct ConnectionLimits {
    pub(super) greeting: Duration,
    pub(super) admit: Arc<dyn Fn(IpAddr) -> Option<Permit> + Send + Sync>,
}

impl Default for ConnectionLimits {
    fn default() -> Self {
        Self {
            greeting: GREETING_TIMEOUT,
            admit: Arc::new(|_| Some(Box::new(()))),
        }
    }
}

impl ConnectionLimits {
    pub(super) fn apply<S: Socket>(&self, all: Connections<S>) -> Connections<Limited<S>> {
        let limits = self.clone();
        all.try_filter_map(move |stream| ready(Ok(limits.admit(stream))))
            .boxed()
    }

    fn admit<S: Socket>(&self, stream: S) -> Option<Limited<S>> {
        Some(Limited {
            _permit: (self.admit)(stream.peer().ok()?.ip())?,
            stream,
            missing_bytes: PREFACE_BYTES,
            deadline: Box::pin(sleep(self.greeting)),
        })
    }
}

pub(super) trait Socket: Send + 'static {
    fn peer(&self) -> io::Result<SocketAddr>;
}

impl Socket for TcpStream {
    fn peer(&self) -> io::Result<SocketAddr> {
        self.peer_addr()
    }
}

impl Socket for TlsStream<TcpStream> {
    fn peer(&self) -> io::Result<SocketAddr> {
        self.get_ref().0.peer_addr()
    }
}

pub(super) struct Limited<S> {
    stream: S,
    /// Of the preface.
    missing_bytes: usize,
    deadline: Pin<Box<Sleep>>,
    _permit: Permit,
}

impl<S: Connected> Connected for Limited<S> {
    type ConnectInfo = S::ConnectInfo;

    fn connect_info(&self) -> Self::ConnectInfo {
        self.stream.connect_info()
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for Limited<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        let before = buffer.filled().len();
        let read = Pin::new(&mut self.stream).poll_read(context, buffer);
        self.missing_bytes = self
            .missing_bytes
            .saturating_sub(buffer.filled().len() - before);
        if read.is_pending() && self.missing_bytes > 0 {
            let deadline = self.deadline.as_mut().poll(context);
            return deadline.map(|()| Err(io::ErrorKind::TimedOut.into()));
        }
        read
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for Limited<S> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write(context, bytes)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
        parts: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.stream).poll_write_vectored(context, parts)
    }

    fn is_write_vectored(&self) -> bool {
        self.stream.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_flush(context)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.stream).poll_shutdown(context)
    }
}

#[cfg(test)]
mod tests {
    use tokio::{
        io::{AsyncReadExt as _, AsyncWriteExt as _, DuplexStream, duplex},
        sync::Semaphore,
        time::timeout,
    };

    use super::*;

    impl Socket for DuplexStream {
        fn peer(&self) -> io::Result<SocketAddr> {
            Ok(([192, 0, 2, 1], 50_000).into())
        }
    }

    #[tokio::test(start_paused = true)]
    async fn only_a_connection_with_half_a_greeting_is_closed() {
        for (sent_bytes, expected) in [(23, Some(io::ErrorKind::TimedOut)), (24, None)] {
            let (mut client, server) = duplex(64);
            let mut server = ConnectionLimits::default().admit(server).unwrap();
            client.write_all(&vec![0; sent_bytes]).await.unwrap();
            let read = timeout(10 * GREETING_TIMEOUT, server.read_to_end(&mut Vec::new())).await;
            assert_eq!(read.ok().map(|read| read.unwrap_err().kind()), expected);
        }
    }

    #[tokio::test]
    async fn a_connection_holds_its_permit_until_it_ends() {
        let permits = Arc::new(Semaphore::new(1));
        let limits = ConnectionLimits {
            admit: Arc::new(move |_| Some(Box::new(permits.clone().try_acquire_owned().ok()?))),
            ..ConnectionLimits::default()
        };
        let first = limits.admit(duplex(1).0);
        assert!(first.is_some() && limits.admit(duplex(1).0).is_none());
        drop(first);
        assert!(limits.admit(duplex(1).0).is_some());
    }
}
