//! A TCP proxy that injects faults between a client and a server, for tests and chaos runs.
//!
//! - [`Proxy::set`] changes how all connections are treated, including open ones: forward, delay,
//!   block or refuse.
//! - [`Proxy::cut`] closes the open connections.
//! - [`Proxy::trap`] closes one connection when a request contains certain bytes, for example after
//!   the request was delivered and before its reply arrives.
//!
//! The proxy knows no protocol. It forwards bytes unchanged and in order, and never loses bytes in
//! the middle of a stream, because TCP does not, either.

mod connection;

use std::{io, net::SocketAddr, sync::Arc, time::Duration};

use hexcab_chassis::Tasks;
use parking_lot::Mutex;
use tokio::{
    net::{TcpListener, TcpStream},
    sync::watch,
};
use tokio_util::sync::{CancellationToken, DropGuard};

/// Time limit for a connection to the server. A server that is starting may ignore connections for
/// minutes while clients keep reconnecting. Without the limit the pending connections would use up
/// this process's file descriptors.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(3);

/// How connections are treated.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Mode {
    /// Forward everything at once.
    Pass,
    /// Delay every chunk by this time, in both directions.
    Slow(Duration),
    /// Delay some chunks by a random time up to this one, so that connections overtake each other.
    Jitter(Duration),
    /// Accept connections but forward nothing, like a router that has lost its state.
    HalfOpen,
    /// Deliver requests but hold their replies until the mode changes.
    HoldReplies,
    /// Close new connections at once, and the open ones, too.
    Refuse,
}

/// Closes one connection at a certain moment. It fires once.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Trap {
    /// When a request contains these bytes: deliver it, wait for its reply and discard that. The
    /// client does not learn the outcome.
    BeforeReply(Vec<u8>),
    /// When a request contains these bytes: do not deliver it. The client does not learn the
    /// outcome, either.
    BeforeRequest(Vec<u8>),
    /// After this many bytes of a connection's requests.
    AtByte(u64),
}

/// A running proxy. It stops when it is dropped.
#[derive(Debug)]
pub struct Proxy {
    addr: SocketAddr,
    shared: Arc<Shared>,
    _ends: DropGuard,
}

#[derive(Debug)]
struct Shared {
    upstream: Mutex<SocketAddr>,
    mode: watch::Sender<Mode>,
    /// Cancelled to close the open connections, and then replaced.
    cut: Mutex<CancellationToken>,
    trap: Mutex<Option<Trap>>,
}

impl Proxy {
    /// Listens on an address (port 0 selects a free port) and forwards connections to `upstream`.
    ///
    /// # Errors
    /// If the address is in use.
    pub async fn start(listen: SocketAddr, upstream: SocketAddr) -> io::Result<Self> {
        let listener = TcpListener::bind(listen).await?;
        let addr = listener.local_addr()?;
        let shared = Arc::new(Shared {
            upstream: Mutex::new(upstream),
            mode: watch::Sender::new(Mode::Pass),
            cut: Mutex::new(CancellationToken::new()),
            trap: Mutex::new(None),
        });
        let tasks = Tasks::new();
        let ends = tasks.shutdown().drop_guard();
        let served = shared.clone();
        let connections = tasks.clone();
        tasks.spawn("proxy", async move {
            let ended = connections.shutdown();
            tokio::select! {
                () = accept(listener, served, &connections) => {}
                () = ended.cancelled() => {}
            }
            Ok(())
        });
        Ok(Self {
            addr,
            shared,
            _ends: ends,
        })
    }

    pub fn addr(&self) -> SocketAddr {
        self.addr
    }

    pub fn set(&self, mode: Mode) {
        self.shared.mode.send_replace(mode);
        if mode == Mode::Refuse {
            self.cut();
        }
    }

    /// Closes the open connections.
    pub fn cut(&self) {
        std::mem::take(&mut *self.shared.cut.lock()).cancel();
    }

    /// Sets a trap for the next matching request. It replaces an earlier trap.
    pub fn trap(&self, trap: Trap) {
        *self.shared.trap.lock() = Some(trap);
    }

    /// Removes a trap that has not fired.
    pub fn disarm(&self) {
        *self.shared.trap.lock() = None;
    }

    /// Whether the trap has fired. Also true if none was set.
    pub fn has_fired(&self) -> bool {
        self.shared.trap.lock().is_none()
    }

    /// Changes the server for new connections. Returns the previous address.
    pub fn set_upstream(&self, upstream: SocketAddr) -> SocketAddr {
        std::mem::replace(&mut *self.shared.upstream.lock(), upstream)
    }
}

async fn accept(listener: TcpListener, shared: Arc<Shared>, tasks: &Tasks) {
    loop {
        let (client, _) = hexcab_chassis::accept(&listener).await;
        if *shared.mode.borrow() == Mode::Refuse {
            continue;
        }
        let shared = shared.clone();
        let ended = tasks.shutdown();
        tasks.spawn("proxy.connection", async move {
            tokio::select! {
                () = serve(client, &shared) => {}
                () = ended.cancelled() => {}
            }
            Ok(())
        });
    }
}

async fn serve(client: TcpStream, shared: &Shared) {
    let upstream = *shared.upstream.lock();
    let cut = shared.cut.lock().clone();
    let connecting = tokio::time::timeout(CONNECT_TIMEOUT, TcpStream::connect(upstream));
    let server = tokio::select! {
        connected = connecting => match connected {
            Ok(Ok(server)) => server,
            Ok(Err(_)) | Err(_) => return,
        },
        () = cut.cancelled() => return,
    };
    let _ = (client.set_nodelay(true), server.set_nodelay(true));
    tokio::select! {
        _ended = connection::pass(client, server, shared) => {}
        () = cut.cancelled() => {}
    }
}
