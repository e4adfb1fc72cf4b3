//! A TCP proxy between Kafka clients and the mock cluster. It listens on the port that clients
//! know.
//!
//! The proxy changes some messages. Without these changes, clients of an earlier broker could not
//! continue with a new one:
//!
//! - **Broker addresses.** Responses that contain the address of a broker get the address of the
//!   proxy. Otherwise clients would connect to the cluster's own port, which changes with each
//!   broker. librdkafka also keeps the address of a group's coordinator as long as the
//!   coordinator's id is the same.
//! - **Old offsets.** A consumer may commit an offset before anyone has joined its group on this
//!   broker. Such an offset belongs to the log of an earlier broker. Kafka would refuse it, but the
//!   mock cluster would store it. The proxy stores it under an unused group name instead.
//! - **Lost members.** When the connection of a group member ends, the proxy sends a LeaveGroup
//!   request for it. The mock cluster does not notice closed connections. It could choose the lost
//!   member as the leader of the group, and the other members would wait for 20 seconds or more. To
//!   know the members, the proxy gives an id to each member that joins without one. A member that
//!   only lost its connection gets the error "unknown member" and joins again.
//! - **Lost responses.** The proxy closes a connection when a JoinGroup request gets no response
//!   within the session timeout. It closes the connections of group members after this process was
//!   paused, because the mock cluster then forgets waiting members and never answers them.
//!   Otherwise clients would wait for five minutes (`max.poll.interval.ms`). They handle a closed
//!   connection at once and join again. Other connections stay open: a busy machine pauses
//!   processes, too, and clients without any connection report an outage.
//!
//! It also holds back fetches that would find nothing ([`super::fetch_hold`]), and answers those
//! for the newest records itself ([`super::tails`]).
//!
//! Invariants: nothing else is changed, messages keep their order, and when one side of a
//! connection ends, the other side ends, too. [`message`] parses the protocol as far as necessary.

use std::{
    collections::{BTreeMap, BTreeSet},
    io,
    net::SocketAddr,
    sync::{
        Arc,
        atomic::{AtomicUsize, Ordering},
    },
    time::Duration,
};

use hexcab_chassis::Tasks;
use parking_lot::Mutex;
use tokio::{
    io::{AsyncBufReadExt as _, AsyncRead, AsyncReadExt as _, AsyncWriteExt as _, BufReader},
    net::{
        TcpListener, TcpStream,
        tcp::{ReadHalf, WriteHalf},
    },
    sync::{Mutex as AsyncMutex, Notify},
    time::Instant,
};
use tokio_util::sync::DropGuard;
use uuid::Uuid;

use super::{
    fetch_hold::FetchHold,
    message::{self, CorrelationId, LENGTH, Request, fetch::Fetch},
    replacements::Replacements,
    tails::Tails,
};

/// The largest message that librdkafka sends or accepts, in bytes.
const MESSAGE_MAX: usize = 100_000_000;
const READ_BUFFER: usize = 16 * 1024;
const WATCHDOG_INTERVAL: Duration = Duration::from_millis(250);
/// A watchdog interval that is late by more than this means that the process was paused. It must be
/// less than a second, which is the time between a rebalance and the end of the members' sessions.
const PAUSE_TOLERANCE: Duration = Duration::from_millis(750);
/// How often a connection with an open JoinGroup request looks for late responses.
const RESPONSE_CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// Additional time for responses on a busy machine.
const RESPONSE_TOLERANCE: Duration = Duration::from_secs(2);
/// The byte that overwrites the group name of an old offset.
const UNUSED_GROUP_BYTE: u8 = b'-';

/// A running proxy. It stops when this value is dropped.
#[derive(Debug)]
pub struct BrokerProxy {
    address: SocketAddr,
    _closes: DropGuard,
}

impl BrokerProxy {
    /// Listens on an address (port 0 for a free port), and forwards connections to the cluster,
    /// whose partitions have this leader epoch.
    ///
    /// # Errors
    /// Fails when the port is in use.
    pub async fn start(
        listen: SocketAddr,
        cluster: SocketAddr,
        leader_epoch: i32,
    ) -> io::Result<Self> {
        let listener = TcpListener::bind(listen).await?;
        let address = listener.local_addr()?;
        let state = ProxyState {
            cluster,
            replacements: Replacements::new(cluster, address),
            joined: Arc::default(),
            tails: Tails::new(leader_epoch),
            resumed: Arc::default(),
        };
        let tasks = Tasks::new();
        let closes = tasks.shutdown().drop_guard();
        let closed = tasks.shutdown();
        let connections = tasks.clone();
        let watchdog = watchdog(state.resumed.clone());
        tasks.spawn("proxy", async move {
            tokio::select! {
                () = accept_connections(listener, state, &connections) => {}
                () = watchdog => {}
                () = closed.cancelled() => {}
            }
            Ok(())
        });
        Ok(Self {
            address,
            _closes: closes,
        })
    }

    pub fn address(&self) -> SocketAddr {
        self.address
    }
}

#[derive(Debug, Clone)]
struct ProxyState {
    cluster: SocketAddr,
    replacements: Replacements,
    /// The groups that a member has joined on this broker.
    joined: Arc<Mutex<BTreeSet<Vec<u8>>>>,
    tails: Tails,
    /// Signals the end of a pause of this process.
    resumed: Arc<Notify>,
}

async fn watchdog(resumed: Arc<Notify>) {
    loop {
        let before = Instant::now();
        tokio::time::sleep(WATCHDOG_INTERVAL).await;
        if before.elapsed() > WATCHDOG_INTERVAL + PAUSE_TOLERANCE {
            resumed.notify_waiters();
        }
    }
}

async fn accept_connections(listener: TcpListener, state: ProxyState, connections: &Tasks) {
    loop {
        let (client, _) = hexcab_chassis::accept(&listener).await;
        let state = state.clone();
        let closed = connections.shutdown();
        connections.spawn("connection", async move {
            tokio::select! {
                // The client sees a closed connection, whatever the reason is.
                _ended = forward(client, &state) => {}
                () = closed.cancelled() => {}
            }
            Ok(())
        });
    }
}

/// Forwards one connection until it ends.
async fn forward(mut client: TcpStream, state: &ProxyState) -> io::Result<()> {
    // The connection to the cluster is closed before the client's, and with a reset. Otherwise the
    // cluster could still wait for the old member when it joins again.
    let mut server = TcpStream::connect(state.cluster).await?;
    client.set_nodelay(true)?;
    server.set_nodelay(true)?;
    server.set_zero_linger()?;
    let connection = Connection::default();
    let gone = {
        let (from_client, to_client) = client.split();
        let to_client = AsyncMutex::new(to_client);
        let (from_server, to_server) = server.split();
        tokio::select! {
            _ended = forward_requests(from_client, to_server, &to_client, &connection, state) => true,
            _ended = forward_responses(from_server, &to_client, &connection, state) => false,
            () = connection.response_is_late() => false,
            () = connection.may_be_forgotten(&state.resumed) => false,
        }
    };
    drop(server);
    // Only if the client has ended the connection. Otherwise it still runs and joins again.
    if gone {
        // Members that sent LeaveGroup themselves are included, because the cluster may not have
        // read that request.
        for (group, member) in connection.members.into_inner() {
            leave_group(state.cluster, &group, &member).await?;
        }
    }
    Ok(())
}

async fn leave_group(cluster: SocketAddr, group: &[u8], member: &[u8]) -> io::Result<()> {
    let (from, mut to) = TcpStream::connect(cluster).await?.into_split();
    to.write_all(&message::leave(group, member)).await?;
    // The cluster may ignore the request if the connection closes before the response.
    read_message(&mut BufReader::new(from), &mut Vec::new()).await
}

#[derive(Debug, Default)]
struct Connection {
    /// What to do with the responses to open requests, by correlation id.
    pending: Mutex<BTreeMap<CorrelationId, ExpectedResponse>>,
    /// The number of forwarded requests whose response the client does not have yet.
    unanswered: AtomicUsize,
    /// The group and the id of each member that joined over this connection.
    members: Mutex<BTreeSet<(Vec<u8>, Vec<u8>)>>,
    /// Signals a JoinGroup request, so that other connections need no timer.
    join_sent: Notify,
}

#[derive(Debug)]
enum ExpectedResponse {
    BrokerAddresses,
    Produced { batch: Vec<u8> },
    Joined { group: Vec<u8>, by: Instant },
}

impl Connection {
    /// Changes a request, and remembers what to do with its response.
    fn on_request(&self, message: &mut Vec<u8>, state: &ProxyState) {
        match message::parse_request(message) {
            Request::Produce { id, batch } => {
                let batch = message[batch].to_vec();
                self.pending
                    .lock()
                    .insert(id, ExpectedResponse::Produced { batch });
            }
            Request::BrokerAddresses { id } => {
                let expected = ExpectedResponse::BrokerAddresses;
                self.pending.lock().insert(id, expected);
            }
            Request::Join {
                id,
                group,
                session_ms,
                member,
            } => {
                let group = message[group].to_vec();
                let by =
                    Instant::now() + Duration::from_millis(session_ms.into()) + RESPONSE_TOLERANCE;
                if let Some(member) = member {
                    let mut name = message[member.clone()].to_vec();
                    if name.is_empty() {
                        let given = format!("member-{}", Uuid::new_v4());
                        message::set_member_id(message, &member, &given);
                        name = given.into_bytes();
                    }
                    self.members.lock().insert((group.clone(), name));
                }
                let joined = ExpectedResponse::Joined { group, by };
                self.pending.lock().insert(id, joined);
                self.join_sent.notify_one();
            }
            Request::CommitAsMember { group } => {
                if !state.joined.lock().contains(&message[group.clone()]) {
                    // The name keeps its length, so no length field of the message changes.
                    message[group].fill(UNUSED_GROUP_BYTE);
                }
            }
            Request::Other => {}
        }
    }

    fn on_response(&self, message: &mut [u8], state: &ProxyState) {
        let id = message::correlation_id(message);
        match id.and_then(|id| self.pending.lock().remove(&id)) {
            Some(ExpectedResponse::BrokerAddresses) => state.replacements.replace(message),
            Some(ExpectedResponse::Produced { batch }) => state.tails.append(batch, message),
            Some(ExpectedResponse::Joined { group, .. }) => {
                state.joined.lock().insert(group);
            }
            None => {}
        }
    }

    /// Returns when a JoinGroup request has not been answered in time.
    async fn response_is_late(&self) {
        loop {
            match self.join_deadline() {
                Some(by) if by < Instant::now() => return,
                Some(_) => tokio::time::sleep(RESPONSE_CHECK_INTERVAL).await,
                None => self.join_sent.notified().await,
            }
        }
    }

    /// Returns after a pause of this process, if a member has joined over this connection.
    async fn may_be_forgotten(&self, resumed: &Notify) {
        loop {
            resumed.notified().await;
            if !self.members.lock().is_empty() {
                return;
            }
        }
    }

    /// The earliest time by which an open JoinGroup request must be answered.
    fn join_deadline(&self) -> Option<Instant> {
        let deadline = |expected: &ExpectedResponse| match expected {
            ExpectedResponse::Joined { by, .. } => Some(*by),
            ExpectedResponse::BrokerAddresses | ExpectedResponse::Produced { .. } => None,
        };
        self.pending.lock().values().filter_map(deadline).min()
    }
}

/// Forwards requests of a client until one side ends.
async fn forward_requests(
    from: ReadHalf<'_>,
    mut to: WriteHalf<'_>,
    to_client: &AsyncMutex<WriteHalf<'_>>,
    connection: &Connection,
    state: &ProxyState,
) -> io::Result<()> {
    let mut from = BufReader::with_capacity(READ_BUFFER, from);
    let mut message = Vec::new();
    let mut hold = FetchHold::new(&state.tails);
    loop {
        read_message(&mut from, &mut message).await?;
        if let Some(fetch) = Fetch::parse(&message) {
            let next_request = async {
                // The next read reports an error.
                let _ = from.fill_buf().await;
            };
            hold.wait(&fetch, next_request).await;
            // Clients expect the responses in the order of their requests.
            if connection.unanswered.load(Ordering::Relaxed) == 0
                && let Some(response) = state.tails.respond(&fetch)
            {
                to_client.lock().await.write_all(&response).await?;
                continue;
            }
        }
        connection.unanswered.fetch_add(1, Ordering::Relaxed);
        connection.on_request(&mut message, state);
        to.write_all(&message).await?;
    }
}

/// Forwards responses of the cluster until one side ends.
async fn forward_responses(
    from: ReadHalf<'_>,
    to: &AsyncMutex<WriteHalf<'_>>,
    connection: &Connection,
    state: &ProxyState,
) -> io::Result<()> {
    let mut from = BufReader::with_capacity(READ_BUFFER, from);
    let mut message = Vec::new();
    loop {
        read_message(&mut from, &mut message).await?;
        connection.on_response(&mut message, state);
        to.lock().await.write_all(&message).await?;
        connection.unanswered.fetch_sub(1, Ordering::Relaxed);
    }
}

/// Reads the next message including its length.
async fn read_message<R: AsyncRead + Unpin>(
    from: &mut BufReader<R>,
    message: &mut Vec<u8>,
) -> io::Result<()> {
    let length = usize::try_from(from.read_u32().await?).unwrap_or(usize::MAX);
    if length > MESSAGE_MAX {
        return Err(io::ErrorKind::InvalidData.into());
    }
    message.clear();
    message.extend_from_slice(&u32::try_from(length).unwrap_or_default().to_be_bytes());
    message.resize(LENGTH + length, 0);
    from.read_exact(&mut message[LENGTH..]).await?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// JoinGroup in version 0: the member `m` joins the group `g`, with a session of weeks.
    const JOIN: &[u8] = b"\0\0\0\x14\0\x0b\0\0\0\0\0\x07\0\0\0\x01g\x7f\0\0\0\0\x01m";
    const OTHER: &[u8] = &[0, 0, 0, 4, 1, 2, 3, 4];

    async fn assert_forwarded(message: &[u8], client: &mut TcpStream, server: &mut TcpStream) {
        let mut passed = vec![0; message.len()];
        client.write_all(message).await.unwrap();
        server.read_exact(&mut passed).await.unwrap();
        assert_eq!(passed, message);
    }

    #[tokio::test(start_paused = true)]
    async fn a_pause_of_this_process_closes_only_the_connections_of_members() {
        let here = || SocketAddr::from(([127, 0, 0, 1], 0));
        let cluster = TcpListener::bind(here()).await.unwrap();
        let proxy = BrokerProxy::start(here(), cluster.local_addr().unwrap(), 0)
            .await
            .unwrap();
        let mut member = TcpStream::connect(proxy.address()).await.unwrap();
        let (mut from_member, _) = cluster.accept().await.unwrap();
        let mut producer = TcpStream::connect(proxy.address()).await.unwrap();
        let (mut from_producer, _) = cluster.accept().await.unwrap();
        for _ in 0..3 {
            assert_forwarded(JOIN, &mut member, &mut from_member).await;
            assert_forwarded(OTHER, &mut producer, &mut from_producer).await;
            tokio::time::sleep(WATCHDOG_INTERVAL * 2).await;
        }

        tokio::time::advance(WATCHDOG_INTERVAL + PAUSE_TOLERANCE * 2).await;

        let read = tokio::time::timeout(Duration::from_hours(24), member.read_u8()).await;
        assert!(
            read.expect("the connection ends before the session")
                .is_err()
        );
        assert_forwarded(OTHER, &mut producer, &mut from_producer).await;
    }

    /// Builds a JoinGroup request for the group "it" with this session timeout and member id, and
    /// some following bytes.
    fn join(session_ms: u32, name: &[u8]) -> Vec<u8> {
        let length = u16::try_from(name.len()).unwrap().to_be_bytes();
        let rest = [
            b"\0\x0b\0\x05\0\0\0\x09\0\x02me\0\x02it".as_slice(),
            &session_ms.to_be_bytes(),
            b"\0\0\0\0",
            &length,
            name,
            b"...",
        ]
        .concat();
        let size = u32::try_from(rest.len()).unwrap().to_be_bytes();
        [size.as_slice(), &rest].concat()
    }

    async fn next(from: &mut TcpStream) -> Vec<u8> {
        let mut message = Vec::new();
        let mut from = BufReader::with_capacity(1, from);
        read_message(&mut from, &mut message).await.unwrap();
        message
    }

    /// Time is paused, so that the proxy cannot take a busy machine for a paused process. While the
    /// test waits for data, the paused time runs ahead, which a session of several weeks outlasts.
    #[tokio::test(start_paused = true)]
    async fn a_member_leaves_its_group_when_its_connection_ends() {
        const SESSION_MS: u32 = u32::MAX;
        let here = || SocketAddr::from(([127, 0, 0, 1], 0));
        let cluster = TcpListener::bind(here()).await.unwrap();
        let proxy = BrokerProxy::start(here(), cluster.local_addr().unwrap(), 0)
            .await
            .unwrap();
        let mut client = TcpStream::connect(proxy.address()).await.unwrap();
        let (mut server, _) = cluster.accept().await.unwrap();
        client.write_all(&join(SESSION_MS, b"")).await.unwrap();
        let joined = next(&mut server).await;
        let Request::Join {
            member: Some(member),
            ..
        } = message::parse_request(&joined)
        else {
            panic!("{joined:?}");
        };
        let name = &joined[member];
        assert_eq!(
            joined,
            join(SESSION_MS, name),
            "only the member id is added"
        );
        assert!(!name.is_empty());
        drop(client);
        let (mut other, _) = cluster.accept().await.unwrap();
        assert_eq!(next(&mut other).await, message::leave(b"it", name));
        let closed = server.read_u8().await.unwrap_err().kind();
        assert_eq!(
            closed,
            io::ErrorKind::ConnectionReset,
            "the connection is reset"
        );
    }

    #[tokio::test(start_paused = true)]
    async fn a_connection_is_closed_when_a_join_request_gets_no_response() {
        let here = || SocketAddr::from(([127, 0, 0, 1], 0));
        let cluster = TcpListener::bind(here()).await.unwrap();
        let proxy = BrokerProxy::start(here(), cluster.local_addr().unwrap(), 0)
            .await
            .unwrap();
        let mut client = TcpStream::connect(proxy.address()).await.unwrap();
        let (_server, _) = cluster.accept().await.unwrap();
        client.write_all(&join(6_000, b"m-1")).await.unwrap();
        assert_eq!(client.read(&mut [0]).await.unwrap_or(0), 0);
    }

    #[tokio::test(start_paused = true)]
    async fn a_join_request_may_take_as_long_as_the_session() {
        let address = SocketAddr::from(([127, 0, 0, 1], 0));
        let state = ProxyState {
            cluster: address,
            replacements: Replacements::new(address, address),
            joined: Arc::default(),
            tails: Tails::new(0),
            resumed: Arc::default(),
        };
        let connection = Connection::default();
        let sent_at = Instant::now();
        connection.on_request(&mut join(6_000, b"m-1"), &state);
        connection.response_is_late().await;
        let waited = sent_at.elapsed();
        assert!(waited >= Duration::from_secs(6) && waited < Duration::from_secs(10));
    }
}
