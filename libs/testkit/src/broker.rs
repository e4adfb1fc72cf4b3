//! An embedded Kafka broker: the mock cluster of librdkafka, which speaks the real protocol over
//! TCP.

use std::{
    sync::{OnceLock, mpsc},
    time::Duration,
};

use rdkafka::{mocking::MockCluster, producer::DefaultProducerContext};

use crate::port;

type Cluster = MockCluster<'static, DefaultProducerContext>;
type Command = Box<dyn FnOnce(&Cluster) + Send>;

/// An embedded broker. It stops when it is dropped. The one of [`broker`] is shared by all tests of
/// the process, so use separate keys, groups and databases.
pub struct Broker {
    brokers: String,
    commands: mpsc::Sender<Command>,
}

/// The shared broker of this process. The first call starts it.
pub fn broker() -> &'static Broker {
    static BROKER: OnceLock<Broker> = OnceLock::new();
    BROKER.get_or_init(Broker::start)
}

impl Broker {
    /// Starts a separate broker, for a test that cannot share one.
    pub fn start() -> Self {
        Self::start_with_grace(Duration::ZERO)
    }

    /// Starts a separate broker that outlives this value by some seconds. Consumers close in the
    /// background, and one that finds no broker keeps reconnecting until its session times out.
    pub fn for_consumers() -> Self {
        Self::start_with_grace(Duration::from_secs(10))
    }

    fn start_with_grace(grace: Duration) -> Self {
        let (commands, todo) = mpsc::channel::<Command>();
        let (started, address) = mpsc::channel();
        // The cluster cannot be moved to another thread.
        std::thread::spawn(move || {
            // Prevents OpenSSL's exit handler, under which librdkafka's threads crash.
            openssl_sys::init();
            let cluster = Cluster::new(1).expect("start the embedded broker");
            let brokers = cluster.bootstrap_servers();
            let addr = brokers.parse().expect("one broker has one address");
            started
                .send(brokers)
                .expect("the caller waits for the address");
            for command in todo {
                command(&cluster);
            }
            std::thread::sleep(grace);
            drop(cluster);
            // Clients can outlive their broker, and connect again. In another test's broker on this
            // port, they would create topics and publish their events.
            port::retire(addr);
        });
        Self {
            brokers: address.recv().expect("the embedded broker starts"),
            commands,
        }
    }

    /// The address, `host:port`.
    pub fn brokers(&self) -> String {
        self.brokers.clone()
    }

    pub fn create_topic(&self, topic: &str, partitions: i32) {
        let topic = topic.to_owned();
        self.with(move |cluster| {
            cluster
                .create_topic(&topic, partitions, 1)
                .expect("create a topic")
        });
    }

    /// Runs a function on the cluster, for example to inject a fault, and waits for it.
    pub fn with(&self, command: impl FnOnce(&Cluster) + Send + 'static) {
        let (done, wait) = mpsc::channel();
        let command: Command = Box::new(move |cluster| {
            command(cluster);
            let _ = done.send(());
        });
        self.commands
            .send(command)
            .expect("the broker's thread is running");
        wait.recv().expect("the command ran");
    }
}

#[cfg(test)]
mod tests {
    use std::net::SocketAddr;

    use tokio::net::{TcpSocket, TcpStream};

    use super::*;

    #[tokio::test]
    async fn the_port_of_a_stopped_broker_stays_taken_and_refuses_connections() {
        let broker = Broker::start();
        let addr: SocketAddr = broker.brokers().parse().unwrap();
        drop(broker);
        crate::eventually(|| async { port::is_retired(addr).then_some(()) }).await;
        assert!(TcpSocket::new_v4().unwrap().bind(addr).is_err());
        assert!(TcpStream::connect(addr).await.is_err());
    }
}
