//! Tests how clients continue when a new broker replaces theirs. They need several threads, because
//! client calls block.

use std::time::Duration;

use hexcab_bus::topic;
use rdkafka::{
    ClientConfig, Message as _, Offset, TopicPartitionList,
    consumer::{BaseConsumer, CommitMode, Consumer as _},
    producer::{FutureProducer, FutureRecord},
};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

use super::*;
use crate::machine::ports::Ports;

const TIMEOUT: Duration = hexcab_testkit::TEST_TIMEOUT;
/// Longer than any test takes, in milliseconds.
const NEVER_MS: &str = "3600000";
/// The session timeout of a member without heartbeats. A member whose connection is lost while it
/// joins waits this long.
const SESSION_MS: &str = "60000";

fn settings(address: &str) -> ClientConfig {
    let mut settings = ClientConfig::new();
    settings
        .set("bootstrap.servers", address)
        .set("group.id", "it")
        .set("auto.offset.reset", "earliest")
        .set("enable.auto.commit", "false")
        .set("reconnect.backoff.max.ms", "100")
        .set("fetch.wait.max.ms", "10");
    settings
}

/// Starts the next broker on a port. The previous one closes its listener in the background.
async fn next_broker(port: u16) -> Broker {
    hexcab_testkit::eventually(|| async { Broker::start(port, 1).await.ok() }).await
}

async fn write(address: &str, count: usize) {
    let producer: FutureProducer = settings(address).create().unwrap();
    for _ in 0..count {
        let record = FutureRecord::<(), str>::to(topic::PAYMENT).payload("x");
        producer.send(record, TIMEOUT).await.unwrap();
    }
}

/// Reads records on another thread, because polling blocks, and returns their offsets.
async fn read(consumer: BaseConsumer, count: usize) -> (BaseConsumer, Vec<i64>) {
    let reading = move || {
        let until = std::time::Instant::now() + TIMEOUT;
        let mut offsets = Vec::new();
        while offsets.len() < count {
            assert!(std::time::Instant::now() < until, "only {offsets:?}");
            // An error here reports a change of the connection.
            if let Some(Ok(record)) = consumer.poll(Duration::from_millis(100)) {
                offsets.push(record.offset());
            }
        }
        (consumer, offsets)
    };
    tokio::task::spawn_blocking(reading).await.unwrap()
}

/// Commits an offset on another thread, because this blocks. Repeats it while the client
/// reconnects.
async fn commit(member: BaseConsumer, offset: Offset) -> BaseConsumer {
    let committing = move || {
        let until = std::time::Instant::now() + TIMEOUT;
        while let Err(error) = member.commit(&payments(offset), CommitMode::Sync) {
            assert!(std::time::Instant::now() < until, "{error}");
        }
        member
    };
    tokio::task::spawn_blocking(committing).await.unwrap()
}

fn payments(offset: Offset) -> TopicPartitionList {
    let mut list = TopicPartitionList::new();
    list.add_partition_offset(topic::PAYMENT, 0, offset)
        .unwrap();
    list
}

#[tokio::test(flavor = "multi_thread")]
async fn all_topics_exist_and_the_proxy_is_the_only_broker() {
    let broker = Broker::start(0, 1).await.unwrap();
    let address = broker.address();
    let client: BaseConsumer = settings(&address.to_string()).create().unwrap();
    for (topic, partitions) in topics::all() {
        let fetch = || async { client.fetch_metadata(Some(&topic), TIMEOUT).ok() };
        let meta = hexcab_testkit::eventually(fetch).await;
        let found = meta.topics()[0].partitions().len();
        assert_eq!(i32::try_from(found).unwrap(), partitions, "{topic}");
        assert_eq!(meta.brokers()[0].port(), i32::from(address.port()));
    }
}

/// Clients detect by the cluster id that their offset belongs to the log of another broker.
#[tokio::test(flavor = "multi_thread")]
async fn every_broker_has_a_different_cluster_id() {
    let mut names = std::collections::BTreeSet::new();
    for _ in 0..3 {
        let broker = Broker::start(0, 0).await.unwrap();
        let address = broker.address().to_string();
        let named = || -> String {
            let client: BaseConsumer = settings(&address).create().unwrap();
            client.client().fetch_cluster_id(TIMEOUT).unwrap()
        };
        let name = named();
        assert_eq!(name, named(), "every client gets the same id");
        names.insert(name);
    }
    assert_eq!(names.len(), 3, "{names:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn an_offset_of_an_earlier_broker_is_reset() {
    let mut ports = Ports::default();
    let port = ports.take(None).unwrap();
    let first = Broker::start(port, 0).await.unwrap();
    let address = format!("127.0.0.1:{port}");
    write(&address, 10).await;
    let consumer: BaseConsumer = settings(&address).create().unwrap();
    consumer.assign(&payments(Offset::Beginning)).unwrap();
    let (consumer, _) = read(consumer, 10).await;
    consumer.pause(&payments(Offset::Invalid)).unwrap();
    drop(first);

    let _second = next_broker(port).await;
    write(&address, 20).await;
    consumer.resume(&payments(Offset::Invalid)).unwrap();
    let (_consumer, offsets) = read(consumer, 1).await;
    assert_eq!(offsets, [0], "the consumer must not continue at offset 10");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_commit_for_an_earlier_brokers_log_is_not_stored() {
    let mut ports = Ports::default();
    let port = ports.take(None).unwrap();
    let first = Broker::start(port, 0).await.unwrap();
    let address = format!("127.0.0.1:{port}");
    write(&address, 10).await;
    // The member sends no heartbeat during the test, so it does not notice that its group is gone.
    let member: BaseConsumer = settings(&address)
        .set("heartbeat.interval.ms", NEVER_MS)
        .set("session.timeout.ms", SESSION_MS)
        .set("max.poll.interval.ms", NEVER_MS)
        .create()
        .unwrap();
    member.subscribe(&[topic::PAYMENT]).unwrap();
    let (member, _) = read(member, 10).await;
    let member = commit(member, Offset::Offset(10)).await;
    assert_eq!(
        committed(&address),
        Offset::Offset(10),
        "the offset of a member is stored"
    );
    drop(first);

    let _second = next_broker(port).await;
    let _member = commit(member, Offset::Offset(10)).await;
    assert_eq!(committed(&address), Offset::Invalid);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_proxy_answers_a_fetch_exactly_as_the_cluster_does() {
    // Prevents OpenSSL's exit handler, under which librdkafka's threads crash.
    openssl_sys::init();
    let cluster = MockCluster::new(BROKER).unwrap();
    create_topics(&cluster, 3).unwrap();
    let direct: SocketAddr = cluster.bootstrap_servers().parse().unwrap();
    let proxy = BrokerProxy::start((Ipv4Addr::LOCALHOST, 0).into(), direct, 3)
        .await
        .unwrap();
    write(&proxy.address().to_string(), 2).await;

    let last = fetch_payments(direct, 3, 1).await;
    assert_eq!(fetch_payments(proxy.address(), 3, 1).await, last);
    // The cluster returns one batch, so the longer response is the proxy's own.
    assert!(
        fetch_payments(proxy.address(), 3, 0).await.len()
            > fetch_payments(direct, 3, 0).await.len()
    );
    for (epoch, offset) in [(2, 0), (4, 0), (3, 2), (3, 9)] {
        let expected = fetch_payments(direct, epoch, offset).await;
        assert_eq!(
            fetch_payments(proxy.address(), epoch, offset).await,
            expected
        );
    }
}

/// Sends a Fetch request, version 11, that does not wait, and returns the response.
async fn fetch_payments(address: SocketAddr, leader_epoch: i32, offset: i64) -> Vec<u8> {
    let one = 1_i32.to_be_bytes();
    let megabyte = 1_000_000_i32.to_be_bytes();
    let request = [
        [0, 1, 0, 11, 0, 0, 0, 7, 0xff, 0xff].as_slice(),
        &[0; 12],
        &megabyte,
        &[0; 9],
        &one,
        &u16::try_from(topic::PAYMENT.len()).unwrap().to_be_bytes(),
        topic::PAYMENT.as_bytes(),
        &one,
        &[0; 4],
        &leader_epoch.to_be_bytes(),
        &offset.to_be_bytes(),
        &[0; 8],
        &megabyte,
        &[0; 6],
    ]
    .concat();
    let mut broker = TcpStream::connect(address).await.unwrap();
    broker
        .write_u32(request.len().try_into().unwrap())
        .await
        .unwrap();
    broker.write_all(&request).await.unwrap();
    let mut response = vec![0; broker.read_u32().await.unwrap().try_into().unwrap()];
    broker.read_exact(&mut response).await.unwrap();
    response
}

/// Without the proxy the lost member would stay in the group for a minute and could become its
/// leader.
#[tokio::test(flavor = "multi_thread")]
async fn a_member_that_is_lost_while_joining_does_not_block_the_group() {
    let broker = Broker::start(0, 1).await.unwrap();
    let address = broker.address().to_string();
    write(&address, 1).await;
    let mut lost_member = TcpStream::connect(broker.address()).await.unwrap();
    lost_member.write_all(&join_request()).await.unwrap();
    drop(lost_member);
    let next: BaseConsumer = settings(&address).create().unwrap();
    next.subscribe(&[topic::PAYMENT]).unwrap();
    let (_next, offsets) = read(next, 1).await;
    assert_eq!(offsets, [0]);
}

/// Builds a JoinGroup request, version 5, for the group "it" without a member id, with the default
/// assignment protocol.
fn join_request() -> Vec<u8> {
    let text = |text: &str| {
        let length = u16::try_from(text.len()).unwrap().to_be_bytes();
        [&length, text.as_bytes()].concat()
    };
    let minute_ms = 60_000_u32.to_be_bytes();
    let rest = [
        [0, 11, 0, 5, 0, 0, 0, 1].as_slice(),
        &text("lost_member"),
        &text("it"),
        &minute_ms,
        &minute_ms,
        &text(""),
        &u16::MAX.to_be_bytes(),
        &text("consumer"),
        &1_u32.to_be_bytes(),
        &text("range"),
        &0_u32.to_be_bytes(),
    ]
    .concat();
    let length = u32::try_from(rest.len()).unwrap().to_be_bytes();
    [length.as_slice(), &rest].concat()
}

/// Returns the offset at which a new member would start.
fn committed(address: &str) -> Offset {
    let other: BaseConsumer = settings(address).create().unwrap();
    let response = other.committed_offsets(payments(Offset::Invalid), TIMEOUT);
    response.unwrap().elements()[0].offset()
}
