//! A TCP proxy that delays every reply. It uses threads, because tokio's timers, and so those of the
//! fault proxy, round up to the next millisecond.

mod serial;

use std::{
    io::{self, Read as _, Write as _},
    net::{Ipv4Addr, Shutdown, SocketAddr, TcpListener, TcpStream},
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
        mpsc,
    },
    thread,
    time::{Duration, Instant},
};

use self::serial::SerialRoundTrips;

const CHUNK_BYTES: usize = 64 * 1024;

pub(crate) struct Link {
    pub address: SocketAddr,
    serial_round_trips: Arc<AtomicU64>,
}

impl Link {
    pub fn new(server: SocketAddr, delay: Duration) -> io::Result<Self> {
        Self::start(server, delay, false)
    }

    pub fn to_postgres(server: SocketAddr, delay: Duration) -> io::Result<Self> {
        Self::start(server, delay, true)
    }

    fn start(server: SocketAddr, delay: Duration, is_postgres: bool) -> io::Result<Self> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
        let link = Self {
            address: listener.local_addr()?,
            serial_round_trips: Arc::default(),
        };
        let total = is_postgres.then(|| link.serial_round_trips.clone());
        thread::spawn(move || {
            for client in listener.incoming().flatten() {
                let counter = total.clone().map(SerialRoundTrips::new);
                thread::spawn(move || forward(&client, server, delay, counter));
            }
        });
        Ok(link)
    }

    /// The round trips of the transactions that payment runs one at a time.
    pub fn serial_round_trips(&self) -> u64 {
        self.serial_round_trips.load(Ordering::Relaxed)
    }
}

fn forward(
    mut client: &TcpStream,
    server: SocketAddr,
    delay: Duration,
    mut counter: Option<SerialRoundTrips>,
) -> io::Result<()> {
    let mut server = &TcpStream::connect(server)?;
    client.set_nodelay(true)?;
    server.set_nodelay(true)?;
    let (delayed, replies) = mpsc::channel::<(Instant, Vec<u8>)>();
    thread::scope(|threads| {
        threads.spawn(move || {
            read_chunks(server, |chunk| {
                delayed
                    .send((Instant::now() + delay, chunk.to_vec()))
                    .is_ok()
            });
        });
        threads.spawn(move || {
            for (due, reply) in replies {
                thread::sleep(due.saturating_duration_since(Instant::now()));
                let _ = client.write_all(&reply);
            }
            let _ = client.shutdown(Shutdown::Both);
        });
        read_chunks(client, |chunk| {
            if let Some(counter) = &mut counter {
                counter.observe(chunk);
            }
            server.write_all(chunk).is_ok()
        });
        server.shutdown(Shutdown::Both)
    })
}

/// Reads until the stream ends, or `take` returns false.
fn read_chunks(mut stream: &TcpStream, mut take: impl FnMut(&[u8]) -> bool) {
    let mut chunk = vec![0; CHUNK_BYTES];
    while let Ok(length @ 1..) = stream.read(&mut chunk)
        && take(&chunk[..length])
    {}
}
