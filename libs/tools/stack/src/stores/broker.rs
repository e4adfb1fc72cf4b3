//! The embedded stack's broker: the mock cluster of librdkafka, which speaks Kafka's protocol over
//! TCP. It runs in its own process (`hexcab broker`), so that tests can kill and pause it like a
//! real broker.
//!
//! Invariants: all topics exist before the first client can connect. The broker keeps about 5 MB
//! per partition in memory and nothing on disk; the services' outboxes are the durable copy.
//! Clients reach each new broker at the same port. They notice that its log is new by the leader
//! epoch ([`generation`](Broker::start)).
//!
//! The broker has no replication and no access control.
//!
//! The mock cluster listens on a port that the system chooses. The [`proxy`] listens on the
//! configured port and forwards to it. The cluster needs its own thread, because its handle is not
//! `Send`.

mod fetch_hold;
mod message;
mod proxy;
mod replacements;
mod tails;

use std::{
    net::{Ipv4Addr, SocketAddr},
    sync::mpsc,
    time::Duration,
};

use anyhow::Context as _;
use rdkafka::{mocking::MockCluster, producer::DefaultProducerContext, types::RDKafkaApiKey};
use tokio::{net::TcpStream, sync::oneshot};

use super::kafka::topics;
use proxy::BrokerProxy;

/// The id of the cluster's only broker.
const BROKER: i32 = 1;

/// How long to wait for the cluster to create the topics before it is woken up.
const WAKE_UP_DELAY: Duration = Duration::from_millis(2);

/// A running broker. It stops when this value is dropped.
#[derive(Debug)]
pub struct Broker {
    proxy: BrokerProxy,
    stop: Option<mpsc::Sender<()>>,
    thread: Option<std::thread::JoinHandle<()>>,
}

impl Broker {
    /// Starts an empty broker on `port` (0 for a free port). `generation` must be higher than that
    /// of every earlier broker on this port. It becomes the leader epoch of the partitions. A
    /// client whose offset belongs to the log of an earlier broker detects the new epoch and starts
    /// at the first record (KIP-320).
    ///
    /// # Errors
    /// Fails when librdkafka refuses, or when the port is in use.
    pub async fn start(port: u16, generation: u32) -> anyhow::Result<Self> {
        let (stop, stopped) = mpsc::channel::<()>();
        let (address_sender, address) = oneshot::channel();
        let (ready, created) = oneshot::channel();
        let thread = std::thread::Builder::new()
            .name("broker".into())
            .spawn(move || {
                // Prevents OpenSSL's exit handler, under which librdkafka's threads crash.
                openssl_sys::init();
                let cluster = MockCluster::new(BROKER).context("cannot start the embedded broker");
                let cluster = match cluster {
                    Ok(cluster) => {
                        let _owner_gone = address_sender.send(Ok(cluster.bootstrap_servers()));
                        cluster
                    }
                    Err(error) => {
                        let _owner_gone = address_sender.send(Err(error));
                        return;
                    }
                };
                let _owner_gone = ready.send(create_topics(&cluster, generation));
                let _ended = stopped.recv();
            })?;
        let cluster: SocketAddr = address
            .await??
            .parse()
            .context("cannot parse the address of the mock cluster")?;
        wait_until_created(created, cluster).await?;
        let listen = (Ipv4Addr::LOCALHOST, port).into();
        let proxy = BrokerProxy::start(listen, cluster, generation.try_into()?)
            .await
            .with_context(|| format!("cannot listen on port {port}"))?;
        Ok(Self {
            proxy,
            stop: Some(stop),
            thread: Some(thread),
        })
    }

    pub fn address(&self) -> SocketAddr {
        self.proxy.address()
    }
}

impl Drop for Broker {
    fn drop(&mut self) {
        self.stop = None;
        if let Some(thread) = self.thread.take() {
            let _panicked = thread.join();
        }
    }
}

type Cluster = MockCluster<'static, DefaultProducerContext>;

fn create_topics(cluster: &Cluster, generation: u32) -> anyhow::Result<()> {
    for (api, version) in [
        (RDKafkaApiKey::Produce, message::PRODUCE_VERSION),
        (RDKafkaApiKey::Fetch, message::FETCH_VERSION),
    ] {
        cluster
            .apiversion(api, Some(0), Some(version))
            .context("cannot limit the versions of requests")?;
    }
    for (topic, partitions) in topics::all() {
        cluster
            .create_topic(&topic, partitions, 1)
            .with_context(|| format!("cannot create the topic {topic}"))?;
        for partition in 0..partitions {
            // Each call increases the leader epoch by one.
            for _ in 0..generation {
                cluster
                    .partition_leader(&topic, partition, Some(BROKER))
                    .with_context(|| format!("cannot set the leader of {topic}"))?;
            }
        }
    }
    Ok(())
}

/// Waits until the topics exist. The mock cluster can miss a request while it handles its
/// connections. It then continues after a second, or as soon as a client connects.
async fn wait_until_created(
    mut created: oneshot::Receiver<anyhow::Result<()>>,
    cluster: SocketAddr,
) -> anyhow::Result<()> {
    loop {
        match tokio::time::timeout(WAKE_UP_DELAY, &mut created).await {
            Ok(created) => return created?,
            Err(_) => drop(TcpStream::connect(cluster).await),
        }
    }
}

#[cfg(test)]
mod order_tests;
#[cfg(test)]
mod tests;
